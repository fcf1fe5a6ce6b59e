/* SPDX-License-Identifier: Apache-2.0 */
/* An item names its question, and not the reverse, because an erasure or a shed
 * lane can free the item before the response. Times are monotonic, and signed,
 * since an event can be older than that clock. */
#include "src/node/sink/sink_hold.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/sink/sink_confirm.h"

#include <stdlib.h>
#include <string.h>

#define ROUND_MS 250
#define SOON_MS 25       /* with a backlog, or if no survey is free */
#define GIVE_UP_MS 2500  /* longer than a survey waits for a node */
#define QUESTIONS_MAX 12 /* for all rounds of that time */
#define SAMPLES_MAX 64   /* they span the delay at least */
#define SKEW_MS 1000     /* usual for clocks and replication together */
#define DIGEST_BYTES sizeof(uint32_t)
#define DIGESTS_MAX 32768

struct hold_question {
    struct sink_hold *hold;
    struct call *call; /* NULL: it has yet to be asked */
    uint64_t give_up_ms;
    bool lingers; /* until then, for what a stopping node hands over */
    size_t count; /* 0: it is free */
    struct vector_entry events[SINK_CONFIRM_EVENTS_MAX];
};

struct sink_hold {
    struct sink_sender *sender;
    struct shard *shard;
    int64_t delay_ms;
    int64_t begun_ms;
    uint64_t round_ms; /* of the next one */
    struct hold_sample {
        int64_t ms;
        struct vector *visible; /* compact; NULL: unused */
    } samples[SAMPLES_MAX];     /* the newest first */
    struct hold_question questions[QUESTIONS_MAX];
    struct sink_passed earlier; /* by the runs before this one; sorted */
    struct sink_passed passed;
};

static int64_t now_of(const struct sink_hold *h)
{
    return (int64_t)h->shard->now.mono_ms;
}

static struct sink_item *item_at(struct list *in_order)
{
    return list_entry(in_order, struct sink_item, in_order);
}

static bool covers(const struct vector *v, const struct event *event)
{
    return vector_get(v, event->origin) >= event->sequence;
}

static void take_sample(struct sink_hold *h)
{
    struct hold_sample *all = h->samples;

    free(all[SAMPLES_MAX - 1].visible);
    memmove(all + 1, all, (SAMPLES_MAX - 1) * sizeof(*all));
    all->ms = now_of(h);
    all->visible = vector_compact(&h->shard->fanout->vector);
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, DIGEST_BYTES);
}

static bool lists(const struct buffer *digests, uint32_t digest)
{
    size_t count = digests->len / DIGEST_BYTES;

    digest = htole32(digest);
    return count > 0 &&
           bsearch(&digest, digests->data, count, DIGEST_BYTES, compare) !=
               NULL;
}

static bool has_passed(const struct sink_passed *p, const struct event *e)
{
    return covers(&p->at, e) && !lists(&p->except, sink_queue_digest(e)) &&
           !lists(&p->except, (uint32_t)hash_checksum(e->channel));
}

/* The earlier runs count until this one has come as far as they did, within
 * what this node's log has. */
const struct sink_passed *sink_hold_passed(struct sink_hold *h)
{
    buffer_clear(&h->passed.except);
    sink_queue_passed(&h->sender->queue, &h->passed.at, &h->passed.except);
    vector_limit(&h->earlier.at, &h->shard->fanout->vector);
    return vector_covers(&h->passed.at, &h->earlier.at) ? &h->passed
                                                        : &h->earlier;
}

struct sink_hold *sink_hold_new(struct sink_sender *sender)
{
    struct sink_hold *h;
    struct buffer *digests;

    if (sender->options->unconfirmed_after_ms == 0) {
        return NULL;
    }
    h = alloc_zero(sizeof(*h));
    h->sender = sender;
    h->shard = sender->record->shard;
    h->delay_ms = (int64_t)sender->options->unconfirmed_after_ms;
    h->begun_ms = now_of(h);
    take_sample(h);
    sink_record_passed(sender->record, sender->options, &h->earlier);
    vector_limit(&h->earlier.at, &h->shard->fanout->vector);
    digests = &h->earlier.except;
    if (digests->len > 0) {
        qsort(
            digests->data, digests->len / DIGEST_BYTES, DIGEST_BYTES, compare);
    }
    h->passed.channels = h->earlier.channels;
    buffer_init(&h->passed.except, DIGESTS_MAX * DIGEST_BYTES);
    sender->queue.holds = true;
    sender->attempts->decisions.run++;
    return h;
}

static void cancel(const struct hold_question *q)
{
    if (q->call != NULL) {
        sink_confirm_cancel(q->call);
    }
}

void sink_hold_free(struct sink_hold *h)
{
    if (h == NULL) {
        return;
    }
    for (size_t i = 0; i < QUESTIONS_MAX; i++) {
        cancel(&h->questions[i]);
    }
    for (size_t i = 0; i < SAMPLES_MAX; i++) {
        free(h->samples[i].visible);
    }
    buffer_done(&h->earlier.except);
    buffer_done(&h->passed.except);
    free(h);
}

/* When the item's delay began. */
static int64_t start_of(const struct sink_hold *h, const struct sink_item *item)
{
    const struct event *e = item->event;
    uint64_t wall_ms = h->shard->now.wall_ms;
    uint64_t time_ms = event_time_ms(e->sequence, e->time_ms); /* 0: unknown */
    uint64_t age_ms = time_ms > 0 ? wall_ms - smaller(time_ms, wall_ms) : 0;
    int64_t own_ms = now_of(h) - (int64_t)age_ms;
    int64_t seen_ms = (int64_t)item->read_ms;

    for (size_t i = 0; i < SAMPLES_MAX && h->samples[i].visible != NULL; i++) {
        const struct hold_sample *s = &h->samples[i];

        if (!covers(s->visible, e)) {
            if (own_ms < s->ms) {
                own_ms = own_ms + SKEW_MS < s->ms ? seen_ms : s->ms;
            }
            break;
        }
        seen_ms = s->ms < seen_ms ? s->ms : seen_ms;
    }
    return own_ms < seen_ms ? own_ms : seen_ms;
}

/* New items are at the end. A backlog arrives a page at a time, and would drain
 * slowly if each page waited for a regular round. */
static void set_due_times(struct sink_hold *h)
{
    struct list *open = &h->sender->queue.open;

    for (struct list *node = open->prev;
         node != open && !item_at(node)->timed;) {
        struct sink_item *item = item_at(node);

        node = node->prev;
        item->due_ms = start_of(h, item) + h->delay_ms;
        item->timed = true;
        if (item->before == NULL && has_passed(&h->earlier, item->event)) {
            sink_queue_finish(&h->sender->queue, item);
        } else if (item->due_ms <= now_of(h)) {
            h->round_ms = smaller(h->round_ms, h->shard->now.mono_ms + SOON_MS);
        }
    }
}

/* A source's event from before this run may have arrived just then, whatever
 * its time says. */
static bool is_due(const struct sink_hold *h, const struct sink_item *item)
{
    return item->held && item->question == 0 && item->due_ms <= now_of(h) &&
           (now_of(h) >= h->begun_ms + SINK_UNCONFIRMED_MS_MIN ||
            !event_is_engine(item->event->sequence));
}

static void skip(const struct sink_hold *h, struct sink_item *item)
{
    struct sink_sender *s = h->sender;
    bool was_due = item->due_ms < h->begun_ms + SKEW_MS;

    sink_decisions_add(&s->attempts->decisions,
                       item->event,
                       was_due ? SINK_DECISION_CONFIRMED_LATE
                               : SINK_DECISION_CONFIRMED);
    s->totals[SINK_TOTAL_CONFIRMED]++;
    shard_count(h->shard, sink_confirmed, 1);
    sink_queue_finish(&s->queue, item);
}

/* Without a `response`, only this shard's confirmations count. */
static void decide(struct hold_question *q, const struct call *response)
{
    bool confirmed[SINK_CONFIRM_EVENTS_MAX] = {0};
    struct sink_hold *h = q->hold;
    size_t left = q->count;

    q->lingers =
        response != NULL && sink_confirm_read(response, q->count, confirmed);
    confirm_take_over(h->shard);
    list_each_safe(node, &h->sender->queue.open)
    {
        struct sink_item *item = item_at(node);

        if (!item->held || item->question != q - h->questions + 1) {
            continue;
        }
        if (confirmed[item->question_index] ||
            confirm_has(h->shard, q->events[item->question_index])) {
            skip(h, item);
        } else if (!q->lingers) {
            sink_queue_release(&h->sender->queue, item);
        }
        if (--left == 0) {
            break;
        }
    }
    q->count = q->lingers ? q->count : 0;
    q->call = NULL;
}

static void on_response(void *owner, const struct call *call)
{
    struct hold_question *q = owner;

    decide(q, call);
    q->hold->sender->answered(q->hold->sender);
}

static void fill_questions(struct sink_hold *h)
{
    struct list *open = &h->sender->queue.open;
    struct list *node = open->next;

    for (uint8_t i = 0; i < QUESTIONS_MAX; i++) {
        struct hold_question *q = &h->questions[i];

        if (q->count > 0) {
            continue;
        }
        q->hold = h;
        q->give_up_ms = h->shard->now.mono_ms + GIVE_UP_MS;
        for (; node != open && q->count < SINK_CONFIRM_EVENTS_MAX;
             node = node->next) {
            struct sink_item *item = item_at(node);

            if (is_due(h, item)) {
                item->question = i + 1;
                item->question_index = (uint16_t)q->count;
                q->events[q->count++] = (struct vector_entry){
                    item->event->origin, item->event->sequence};
            }
        }
    }
}

/* A paused sink goes on asking, because confirmations expire. */
void sink_hold_pump(struct sink_hold *h)
{
    uint64_t now_ms;
    uint64_t due_ms;

    if (h == NULL || h->sender->queue.closing) {
        return;
    }
    now_ms = h->shard->now.mono_ms;
    set_due_times(h);
    if (now_ms >= h->round_ms) {
        h->round_ms = now_ms + ROUND_MS;
        if (now_of(h) - h->samples->ms > h->delay_ms / (SAMPLES_MAX - 1)) {
            take_sample(h);
        }
        fill_questions(h);
    }
    due_ms = h->round_ms;
    for (size_t i = 0; i < QUESTIONS_MAX; i++) {
        struct hold_question *q = &h->questions[i];

        if (q->count > 0 && now_ms >= q->give_up_ms) {
            cancel(q);
            decide(q, NULL);
            due_ms = now_ms + 1; /* for the sender */
        } else if (q->count > 0 && q->call == NULL && !q->lingers) {
            q->call =
                sink_confirm_ask(h->shard, q->events, q->count, on_response, q);
            due_ms = smaller(due_ms, now_ms + SOON_MS);
        }
    }
    h->sender->due_ms = smaller(h->sender->due_ms, due_ms);
}

uint64_t sink_hold_lag_ms(const struct sink_hold *h)
{
    int64_t first_ms = now_of(h);

    list_each(node, &h->sender->queue.open)
    {
        if (item_at(node)->timed && item_at(node)->due_ms < first_ms) {
            first_ms = item_at(node)->due_ms;
        }
    }
    return (uint64_t)(now_of(h) - first_ms);
}
