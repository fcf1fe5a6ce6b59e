/* SPDX-License-Identifier: Apache-2.0 */
/* Its client is in no table, and its "socket" is the work. */
#include "src/node/sink/sink_work.h"

#include "base/alloc.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/larger.h"
#include "base/rc.h"
#include "cluster/shared/registry.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/shard_options.h"
#include "src/node/config/sink_loop.h"
#include "src/node/config/sink_options.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_find.h"
#include "src/node/replay/replay_page.h"
#include "src/node/replay/replay_queue.h"
#include "src/node/sink/sink_blame.h"
#include "src/node/sink/sink_call.h"
#include "src/node/sink/sink_copies.h"
#include "src/node/sink/sink_event.h"
#include "src/node/sink/sink_hold.h"
#include "src/node/sink/sink_outcome.h"
#include "src/node/sink/sink_queue.h"
#include "src/node/sink/sink_redact.h"
#include "src/node/sink/sink_refill.h"
#include "src/node/sink/sink_sender.h"
#include "src/node/sink/sink_start.h"

#include <stdlib.h>
#include <string.h>

/* How often a cursor is kept that only events of other channels have moved. */
#define QUIET_MS 5000
#define HOLD_QUIET_MS 500 /* or confirmed events, which a crash would send */

struct sink_work {
    struct config_sink *config;
    struct sink_sender sender;
    struct sink_refill refill;
    struct sink_hold *hold; /* may be NULL */
    struct client *client;
    struct subscription *subscription; /* NULL: it stops */
    bool halted;                       /* and not gently */
    uint64_t begin;
    uint64_t values; /* see struct sink_cursor, like the next */
    uint64_t sources;
    uint64_t resume; /* the version of that record that was seen last */
    uint64_t ledger; /* the version that it wrote last */
    uint64_t quiet_ms;
    uint64_t confirmed;   /* that total when it last stored the cursor */
    size_t counted_bytes; /* in the metric sink_queue_bytes */
};

static void count_bytes(struct sink_work *w, size_t bytes)
{
    shard_count(w->client->shard, sink_queue_bytes, bytes - w->counted_bytes);
    w->counted_bytes = bytes;
}

static void discard_erased(struct sink_sender *s)
{
    const struct erasure_table *erasures = sink_record_erasures(s->record);
    struct erasure_table newer;

    if (s->erased_edition == erasures->added_edition) {
        return;
    }
    newer = erasure_table_newer(erasures, s->erased_edition);
    s->erased_edition = erasures->added_edition;
    sink_check_erase(&s->check, erasures);
    if (sink_batch_erase(&s->batches, &newer, s->latest)) {
        sink_redact_cut(s->failure);
    }
    if (list_empty(&s->batches.failed)) {
        s->failure[0] = '\0';
        s->check.unanswered = 0;
    }
}

/* What an operator has said holds for the next request, not the next tending.
 */
void sink_work_pump(struct sink_work *w)
{
    const struct sink_record *r = w->sender.record;

    discard_erased(&w->sender);
    sink_sender_pause(&w->sender,
                      w->halted || w->sender.values.outdated ||
                          sink_record_has(r, SINK_RECORD_PAUSED, "") ||
                          sink_record_get(r, SINK_RECORD_BEGIN, "", NULL) !=
                              w->begin);
    sink_sender_pump(&w->sender);
    sink_hold_pump(w->hold);
    sink_refill_pump(&w->refill);
    count_bytes(w, w->sender.queue.bytes);
    w->client->sated = sink_queue_full(&w->sender.queue);
}

static void on_answered(struct sink_sender *sender)
{
    struct sink_work *w = list_entry(sender, struct sink_work, sender);

    sink_work_pump(w);
    replay_queue_offer(w->client);
}

void sink_work_stop(struct sink_work *w, bool gently)
{
    subscriber_drop_all(w->client);
    w->subscription = NULL;
    w->sender.queue.closing = true;
    w->halted |= !gently;
}

static void enqueue(struct client *client,
                    struct event *event,
                    const struct vector *at)
{
    struct sink_work *w = client->socket;

    /* The log may learn of a new source later than the shard. */
    if (w->sender.latest && event != NULL &&
        !scope_meets(w->subscription->scope, event->origin, event->sequence)) {
        event_unref(event);
        return;
    }
    sink_queue_add(&w->sender.queue, client->shard->now.mono_ms, event, at);
}

static void add(struct client *client, struct bytes text)
{
    const struct sink_work *w = client->socket;
    const struct sink_sender *s = &w->sender;

    enqueue(client, sink_record_read(s->record, text, s->latest), NULL);
}

/* A sink that keeps up takes events as a live subscriber does, so it gets those
 * that leave a small window before it could read them. */
static bool take(struct client *client, const struct event *event)
{
    struct sink_work *w = client->socket;
    struct event *copy;

    if (sink_queue_full(&w->sender.queue)) {
        client->sated = true;
        return false;
    }
    copy = event_new(event->channel, event->content);
    copy->origin = event->origin;
    copy->sequence = event->sequence;
    copy->time_ms = event->time_ms;
    copy->end = event->end;
    copy->key_digest = event_key_digest(event->channel, event->key);
    enqueue(client, copy, NULL);
    w->sender.due_ms = client->shard->now.mono_ms;
    return true;
}

static bool gap(struct subscription *s,
                struct moment now,
                const struct answer_gap *gap)
{
    struct sink_work *w = s->client->socket;

    (void)now;
    if (w->sender.latest) {
        sink_values_gap(&w->sender, s, gap);
        return true;
    }
    enqueue(s->client,
            sink_outcome_gap(&w->sender, gap, bytes_of(NULL, 0)),
            &gap->to.at);
    return true;
}

static bool page_end(struct subscription *s,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome)
{
    (void)present;
    (void)ret_outcome;
    enqueue(s->client, NULL, &page->at);
    sink_work_pump(s->client->socket);
    return true;
}

/* The log cannot be read, and has said so: it is tried again from the cursor.
 */
static void end(struct subscription *s, struct moment now, enum problem problem)
{
    (void)now;
    (void)problem;
    sink_work_stop(s->client->socket, true);
}

static const struct format format = {
    .print = sink_event_print_keyed,
    .cursors = true,
    .unscoped = true,
    .take = take,
    .add = add,
    .gap = gap,
    .page_end = page_end,
    .end = end,
};

/* No cursor can name a forgotten partition, so this gap ends where it begins.
 */
static void tell_forgotten(struct sink_work *w)
{
    const struct vector *read = &w->sender.queue.read;
    struct answer_gap lost = {.reason = "retention"};

    if (w->sender.latest) {
        sink_values_gap(&w->sender, NULL, &lost);
        return;
    }
    replay_cursor(w->subscription, read, &cursor_no_snapshot, &lost.from);
    lost.to = lost.from;
    (void)gap(w->subscription, w->client->shard->now, &lost);
}

void sink_work_forgotten(struct sink_work *w, const struct vector *ends)
{
    const struct subscription *s = w->subscription;

    if (s != NULL &&
        ((s->replay != NULL && !vector_covers(s->replay->at, ends)) ||
         !sink_refill_covers(&w->refill, ends))) {
        tell_forgotten(w);
    }
}

/* The very first reading skips what has expired by now without a gap, so the
 * ledger makes no claim about the events that exist already. */
static void open_ledger(struct sink_work *w,
                        struct sink_cursor *cursor,
                        bool first)
{
    const struct shard_lookup *lookup = &w->client->shard->options.lookup;
    struct sink_sender *s = &w->sender;

    (void)lookup->vector(lookup->context, &s->sent);
    sink_ledger_follow(&s->ledger, &s->sent);
    if (first) {
        sink_ledger_forget(&s->ledger, &s->sent);
        w->ledger = sink_record_put_ledger(s->record, &s->ledger, 0);
        cursor->ledger = w->ledger;
        sink_record_put_cursor(s->record, cursor);
    }
}

static struct sink_work *allocate(const struct sink_record *record,
                                  struct config_sink *config,
                                  const struct sink_cursor *cursor)
{
    struct sink_work *w = alloc_zero(sizeof(*w));

    w->config = config_sink_ref(config);
    w->begin = cursor->begin;
    w->values = cursor->values;
    w->sources = cursor->sources;
    sink_sender_init(&w->sender, record, &config->options, cursor);
    w->sender.answered = on_answered;
    w->confirmed = w->sender.totals[SINK_TOTAL_CONFIRMED];
    w->resume = sink_record_get(record, SINK_RECORD_RESUME, "", NULL);
    sink_refill_init(&w->refill, &w->sender);
    w->client = client_new(record->shard, 0, w);
    w->client->state = CLIENT_STREAM;
    return w;
}

struct sink_work *sink_work_new(const struct sink_record *record,
                                struct config_sink *config,
                                struct sink_attempts *attempts,
                                struct why *why)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const struct sink_options *options = &config->options;
    struct shard *shard = record->shard;
    struct replay_start start;
    struct sink_cursor cursor;
    struct sink_work *w;

    if (config->error != NULL) {
        (void)why_set(why, RC_MALFORMED, "%s", config->error);
        return NULL;
    }
    if (sink_loop_check(shard->options.config, options, why) != 0) {
        return NULL;
    }
    sink_options_patterns(options, patterns);
    if (sink_start_find(record, config, &cursor, &start) != 0) {
        (void)why_set(why, RC_IO, "the log cannot be read");
        return NULL;
    }
    w = allocate(record, config, &cursor);
    w->sender.attempts = attempts;
    w->hold = sink_hold_new(&w->sender);
    open_ledger(w,
                &cursor,
                start.position.only_retained || !sink_record_placed(record));
    w->subscription = subscriber_add(
        w->client,
        NULL,
        (struct subscriber_params){.format = &format,
                                   .patterns = patterns,
                                   .pattern_count = options->channels.count,
                                   .after_place = shard->fanout->place});
    w->sender.latest = w->subscription->latest;
    if (w->sender.latest) {
        sink_values_begin(&w->sender, w->subscription);
    }
    replay_begin(w->subscription, &start);
    if (replay_lacks_forgotten(w->subscription->replay, &start.at)) {
        tell_forgotten(w);
    }
    return w;
}

void sink_work_free(struct sink_work *w)
{
    if (w != NULL) {
        count_bytes(w, 0);
        subscriber_drop_all(w->client);
        client_free(w->client);
        sink_hold_free(w->hold);
        sink_refill_done(&w->refill);
        sink_sender_done(&w->sender);
        config_sink_unref(w->config);
        free(w);
    }
}

static void take_commands(struct sink_work *w)
{
    const struct sink_record *record = w->sender.record;
    uint64_t resume = sink_record_get(record, SINK_RECORD_RESUME, "", NULL);
    char id[REGISTRY_KEY_BYTES_MAX] = "";

    if (resume != w->resume) {
        w->resume = resume;
        sink_sender_wake(&w->sender);
    }
    while (sink_record_next(record, SINK_RECORD_SKIP, id)) {
        sink_sender_skip(&w->sender,
                         strcmp(id, SINK_RECORD_SKIP_ALL) == 0 ? NULL : id);
        sink_record_remove(record, SINK_RECORD_SKIP, id);
    }
}

/* A forgotten partition stays in the cursor until its gap is delivered, so that
 * the next node to work the sink finds it. True: `kept` has changed. */
static bool shed_partitions(struct sink_work *w, struct vector *kept)
{
    const struct shard *shard = w->client->shard;
    struct sink_queue *q = &w->sender.queue;
    size_t count = kept->count;

    if (q->gap == NULL && w->subscription != NULL) {
        scope_shed(shard->options.config, &shard->fanout->vector, kept);
        scope_shed(shard->options.config, &shard->fanout->vector, &q->read);
        scope_shed(shard->options.config, &shard->fanout->vector, &q->cursor);
    }
    return kept->count < count;
}

static void keep_cursor(struct sink_work *w)
{
    struct sink_sender *s = &w->sender;
    const struct shard *shard = w->client->shard;
    uint64_t now_ms = shard->now.mono_ms;
    const struct vector *mine;
    struct sink_cursor kept;
    bool shrunk;

    if (!sink_record_cursor(s->record, &kept)) {
        kept.at.count = 0;
    }
    shrunk = shed_partitions(w, &kept.at);
    mine = sink_queue_cursor(&s->queue);
    if (kept.begin != w->begin || !vector_covers(mine, &kept.at)) {
        sink_work_stop(w, false);
    }
    if (kept.begin == w->begin) {
        sink_record_raise_totals(s->record, s->totals);
    }
    if (s->latest) {
        sink_values_note(s, w->subscription == NULL && s->call_count == 0);
    }
    if (kept.begin != w->begin || (s->latest && w->halted) ||
        (!shrunk && s->delivered <= kept.delivered && s->gaps <= kept.gaps &&
         ((vector_covers(&kept.at, mine) &&
           w->confirmed == s->totals[SINK_TOTAL_CONFIRMED]) ||
          (now_ms < w->quiet_ms && w->subscription != NULL)))) {
        return;
    }
    if (vector_covers(mine, &kept.at)) {
        kept.at.count = 0; /* with origins that the log has forgotten */
    } else {
        sink_ledger_forget(&s->ledger, &kept.at);
    }
    if (w->hold != NULL) {
        sink_ledger_forget(&s->ledger, mine); /* it lists no confirmed events */
        kept.passed = sink_hold_passed(w->hold);
    }
    vector_merge(&kept.at, mine);
    kept.delivered = larger(kept.delivered, s->delivered);
    kept.gaps = larger(kept.gaps, s->gaps);
    kept.success_ms = larger(kept.success_ms, s->success_ms);
    w->ledger = sink_record_put_ledger(s->record, &s->ledger, w->ledger);
    kept.ledger = w->ledger;
    kept.values = w->values;
    kept.sources = w->sources;
    if (s->latest) {
        sink_values_note(s, true);
    }
    sink_record_put_cursor(s->record, &kept);
    w->confirmed = s->totals[SINK_TOTAL_CONFIRMED];
    w->quiet_ms = now_ms + (w->hold != NULL ? HOLD_QUIET_MS : QUIET_MS);
}

bool sink_work_tend(struct sink_work *w, bool keeps_cursor)
{
    struct sink_sender *s = &w->sender;

    if (w->refill.failed ||
        (w->subscription != NULL &&
         subscriber_review(w->subscription) != PROBLEM_NONE)) {
        sink_work_stop(w, true);
    }
    if (w->subscription != NULL && s->latest) {
        sink_values_tend(s);
    }
    if (s->values.outdated) {
        sink_work_stop(w, false);
    }
    if (w->subscription != NULL && w->subscription->replay == NULL) {
        vector_copy(&s->queue.read, &w->client->shard->fanout->vector);
    }
    if (w->subscription != NULL) {
        take_commands(w);
        sink_refill_tend(&w->refill);
    }
    if (keeps_cursor) {
        keep_cursor(w);
    }
    if (w->subscription != NULL && list_empty(&s->queue.again)) {
        sink_refill_retries(&w->refill);
    }
    on_answered(s);
    return w->subscription != NULL || s->call_count > 0;
}

uint64_t sink_work_due_ms(const struct sink_work *w)
{
    return w->sender.due_ms;
}

const struct sink_sender *sink_work_sender(const struct sink_work *w)
{
    return w->subscription != NULL ? &w->sender : NULL;
}

void sink_work_duplicate(const struct sink_work *w, const struct event *event)
{
    sink_copies_add(&w->sender.queue.keyed, event);
    sink_call_duplicate(&w->sender, event);
}

bool sink_work_unreachable(const struct sink_work *w)
{
    return !w->sender.paused &&
           w->sender.check.unanswered >= SINK_BLAME_NODE_MIN;
}

void sink_work_report(const struct sink_work *w, struct sink_lease *ret)
{
    const struct sink_item *oldest = sink_queue_oldest(&w->sender.queue);
    struct moment now = w->client->shard->now;

    if (w->hold != NULL) {
        ret->lag_ms = sink_hold_lag_ms(w->hold);
    } else if (oldest != NULL) {
        uint64_t made_ms =
            event_time_ms(oldest->event->sequence, oldest->event->time_ms);

        made_ms = made_ms > 0 ? made_ms : now.wall_ms; /* 0: it is unknown */
        ret->lag_ms = larger(now.wall_ms - smaller(made_ms, now.wall_ms),
                             now.mono_ms - oldest->read_ms);
    }
    memcpy(ret->failure, w->sender.failure, sizeof(ret->failure));
    sink_outcome_waits(&w->sender, ret);
}
