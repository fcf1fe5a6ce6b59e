/* SPDX-License-Identifier: Apache-2.0 */
/* Each page is read by a subscription of its own, which ends with it. */
#include "src/node/sink/sink_refill.h"

#include "proto/appsync/channel_name.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_state.h"
#include "src/node/sink/sink_event.h"
#include "src/node/sink/sink_outcome.h"

/* Of parked events that are tried again, in the queue at once. */
#define AGAIN_BYTES_MAX ((size_t)1 << 20)

void sink_refill_init(struct sink_refill *r, struct sink_sender *sender)
{
    *r = (struct sink_refill){.sender = sender};
    r->client = client_new(sender->record->shard, 0, r);
    r->client->state = CLIENT_STREAM;
}

void sink_refill_done(struct sink_refill *r)
{
    subscriber_drop_all(r->client);
    client_free(r->client);
}

static void enqueue(struct client *client, struct event *event)
{
    struct sink_refill *r = client->socket;

    r->caught_up |=
        event != NULL &&
        !sink_queue_refill(
            &r->sender->queue, r->lane, client->shard->now.mono_ms, event);
}

static void add(struct client *client, struct bytes text)
{
    const struct sink_refill *r = client->socket;

    enqueue(client,
            sink_record_read(r->sender->record, text, r->sender->latest));
}

static bool gap(struct subscription *s,
                struct moment now,
                const struct answer_gap *gap)
{
    const struct sink_refill *r = s->client->socket;

    (void)now;
    if (r->sender->latest) {
        sink_values_gap(r->sender, s, gap);
    } else {
        enqueue(s->client, sink_outcome_gap(r->sender, gap, r->lane->node.key));
    }
    return true;
}

static bool page_end(struct subscription *s,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome)
{
    struct sink_refill *r = s->client->socket;

    (void)ret_outcome;
    r->caught_up |= present;

    /* Another subscription would get the same page again. */
    return s->latest &&
           (page->waits || (page->gapped && page->count == 0 && !present));
}

static void finish(struct subscription *s,
                   struct moment now,
                   enum answer_stream outcome)
{
    struct sink_refill *r = s->client->socket;
    const struct replay_page *page = &s->client->shard->replays->page;

    (void)now;
    (void)outcome;
    sink_queue_refilled(&r->sender->queue,
                        r->lane,
                        r->caught_up ? NULL : &page->at,
                        page->next.place);
    r->lane = NULL;
    subscriber_drop(s);
    r->sender->answered(r->sender);
}

static void end(struct subscription *s, struct moment now, enum problem problem)
{
    struct sink_refill *r = s->client->socket;

    (void)now;
    (void)problem;
    r->failed = true;
    subscriber_drop(s);
}

static const struct format format = {
    .print = sink_event_print_keyed,
    .cursors = true,
    .unscoped = true,
    .add = add,
    .gap = gap,
    .page_end = page_end,
    .finish = finish,
    .end = end,
};

bool sink_refill_covers(const struct sink_refill *r, const struct vector *v)
{
    list_each(node, &r->sender->queue.shed)
    {
        if (!vector_covers(list_entry(node, struct sink_lane, in_shed)->had,
                           v)) {
            return false;
        }
    }
    return true;
}

void sink_refill_pump(struct sink_refill *r)
{
    struct shard *shard = r->client->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct channel_name channel;

    if (r->lane != NULL || r->sender->queue.closing) {
        return;
    }
    r->lane = sink_queue_drained(&r->sender->queue);
    if (r->lane != NULL) {
        struct replay_start start = {.position.place = r->lane->place,
                                     .position.latest.told_ms = UINT64_MAX};

        vector_copy(&start.at, r->lane->had);
        if (start.position.place == 0) {
            start.position.place = lookup->seek(lookup->context, &start.at);
        }
        r->caught_up = false;
        channel_name_of(r->lane->node.key, &channel);
        replay_begin(subscriber_add(r->client,
                                    NULL,
                                    (struct subscriber_params){
                                        .format = &format,
                                        .patterns = &channel,
                                        .pattern_count = 1,
                                        .after_place = shard->fanout->place}),
                     &start);
    }
}

void sink_refill_retries(struct sink_refill *r)
{
    const struct sink_record *record = r->sender->record;
    struct sink_queue *q = &r->sender->queue;
    size_t bytes_max = q->bytes + AGAIN_BYTES_MAX;
    char id[REGISTRY_KEY_BYTES_MAX] = "";
    struct sink_parking parking;

    while (q->bytes < bytes_max &&
           sink_record_next(record, SINK_RECORD_RETRY, id)) {
        struct event *event = sink_record_parked(record, id, &parking);

        if (event == NULL) {
            sink_record_remove(record, SINK_RECORD_RETRY, id);
        } else if (!r->sender->latest || sink_values_retry(r->sender, event)) {
            sink_queue_add_again(q, event);
        } else {
            event_unref(event);
        }
    }
}

void sink_refill_tend(struct sink_refill *r)
{
    struct sink_sender *s = r->sender;
    struct sink_queue *q = &s->queue;

    if ((sink_queue_full(q) ||
         q->refilled_bytes >= SINK_QUEUE_REFILL_BYTES_MAX) &&
        !s->paused) {
        sink_batch_shed(&s->batches,
                        sink_pace_probes(&s->pace, SINK_PACE_FIRST) ||
                            sink_pace_probes(&s->pace, SINK_PACE_RETRY));
    }
}
