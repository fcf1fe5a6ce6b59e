/* SPDX-License-Identifier: Apache-2.0 */
/* A batch that waits keeps its place among those that may be out, so a backend
 * that is down is asked by no more than those. */
#include "src/node/sink/sink_sender.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "cluster/shared/registry.h"
#include "proto/bridge/webhook.h"
#include "src/node/client/shard_state.h"
#include "src/node/control/shard_options.h"

#include <stdio.h>
#include <stdlib.h>

#define TELL_INTERVAL_MS 60000

struct sink_batch {
    struct list node;
    struct sink_sender *sender;
    uint64_t due_ms; /* MOMENT_NEVER: it is out */
    bool failed;
    unsigned waits; /* for its backoff */
    unsigned tries; /* in which its one event was refused */
    size_t count;
    struct sink_item *items[];
};

void sink_sender_init(struct sink_sender *s,
                      const struct sink_record *record,
                      const struct sink_options *options,
                      const struct sink_cursor *cursor)
{
    uint64_t seed = record->shard->options.seed;

    *s = (struct sink_sender){
        .record = record,
        .options = options,
        .backend = backend_new(record->name, "sink", &options->backend),
        .due_ms = MOMENT_NEVER,
        .random = hash_seeded(bytes_text(record->name), seed),
        .delivered = cursor->delivered,
        .gaps = cursor->gaps,
    };
    sink_queue_init(&s->queue, &cursor->at, seed);
    list_init(&s->batches);
}

static struct sink_batch *batch_at(struct list *node)
{
    return list_entry(node, struct sink_batch, node);
}

void sink_sender_done(struct sink_sender *s)
{
    list_each_safe(node, &s->batches)
    {
        free(batch_at(node));
    }
    sink_queue_done(&s->queue);
    backend_unref(s->backend);
}

static void tell(const struct sink_sender *s,
                 enum shard_news news,
                 const char *text)
{
    shard_tell(s->record->shard, news, s->record->name, text);
}

static void note_recovery(struct sink_sender *s)
{
    list_each(node, &s->batches)
    {
        if (batch_at(node)->failed) {
            return;
        }
    }
    s->failure[0] = '\0';
    if (s->told) {
        s->told = false;
        tell(s, SHARD_SINK_RECOVERED, "no retries are pending");
    }
}

static void finish(struct sink_batch *b, bool delivered)
{
    struct sink_sender *s = b->sender;
    char id[TEXT_UUID_LEN + 1];

    for (size_t i = 0; i < b->count; i++) {
        struct sink_item *item = b->items[i];
        bool gap = item->event->channel.len == 0;

        s->gaps += gap && item->number > 0;
        s->delivered += delivered && !gap;
        shard_count(s->record->shard, sink_events, delivered && !gap);
        if (item->number == 0) {
            sink_record_id(item->event, id);
            sink_record_remove(s->record, SINK_RECORD_RETRY, id);
            if (delivered) {
                sink_record_remove(s->record, SINK_RECORD_PARKED, id);
            }
        }
        sink_queue_finish(&s->queue, item);
    }
    list_remove(&b->node);
    s->batch_count--;
    if (b->failed) {
        note_recovery(s);
    }
    free(b);
}

/* False: there is no room. It is in the registry before the cursor passes it.
 */
static bool park(struct sink_batch *b, int status)
{
    struct sink_sender *s = b->sender;
    struct shard *shard = s->record->shard;

    if (b->items[0]->number > 0) {
        if (sink_record_count(s->record, SINK_RECORD_PARKED) >=
                s->options->parked_max ||
            registry_bytes(shard->options.registry) >= SINK_RECORD_BYTES_MAX) {
            (void)snprintf(
                s->failure,
                sizeof(s->failure),
                "the response has status %d, and parked_max is reached",
                status);
            return false;
        }
        sink_record_put_parked(s->record, b->items[0]->event, (uint16_t)status);
    }
    tell(s, SHARD_SINK_PARKED, s->failure);
    finish(b, false);
    return true;
}

/* Doubled each time, and anywhere in its upper half. */
static uint64_t backoff_ms(struct sink_batch *b)
{
    const struct sink_options *o = b->sender->options;
    uint64_t ms =
        smaller(o->retry_min_ms << smaller(b->waits++, 32), o->retry_max_ms);

    return ms - splitmix_below(&b->sender->random, ms / 2 + 1);
}

static bool blames_events(const struct call *call)
{
    int status = call->status;

    return call->retry_after_ms == 0 &&
           (status == 400 || status == 409 || status == 413 || status == 422 ||
            status == 500);
}

static void take_failure(struct sink_batch *b, const struct call *call)
{
    struct sink_sender *s = b->sender;
    uint64_t now_ms = s->record->shard->now.mono_ms;

    b->failed = true;
    shard_count(s->record->shard, sink_failures, 1);
    s->hold_ms = larger(
        s->hold_ms, now_ms + smaller(call->retry_after_ms, SINK_WAIT_MS_MAX));
    if (call->status == 410 && !s->paused) {
        s->paused = true;
        sink_record_put(
            s->record, SINK_RECORD_PAUSED, "", bytes_text(s->failure));
        tell(s, SHARD_SINK_PAUSED, s->failure);
    } else if (blames_events(call) && b->count > 1) {
        for (size_t half = b->count / 2; b->count > half;) {
            sink_queue_return(&s->queue, b->items[--b->count]);
        }
        b->waits = 0;
    } else if (blames_events(call) && ++b->tries >= s->options->tries_max &&
               park(b, call->status)) {
        return;
    }
    b->due_ms = now_ms + backoff_ms(b);
    if (now_ms >= s->tell_ms) {
        s->tell_ms = now_ms + TELL_INTERVAL_MS;
        s->told = true;
        tell(s, SHARD_SINK_FAILED, s->failure);
    }
}

static void on_answer(void *owner, const struct call *call)
{
    struct sink_batch *b = owner;
    struct sink_sender *s = b->sender;

    s->call_count--;
    if (call_succeeded(call, s->failure)) {
        finish(b, true);
    } else {
        take_failure(b, call);
    }
    s->answered(s);
}

static void send_batch(struct sink_batch *b)
{
    struct sink_sender *s = b->sender;
    struct shard *shard = s->record->shard;
    struct call *call = call_new(&shard->calls, s->backend, on_answer, b);
    AUTO_FREE const struct event **events =
        alloc_zero(b->count * sizeof(*events));

    for (size_t i = 0; i < b->count; i++) {
        events[i] = b->items[i]->event;
    }
    webhook_id(events, b->count, call->id);
    webhook_print(s->options->format,
                  s->record->name,
                  events,
                  b->count,
                  &call->fields,
                  &call->body);
    check(!call->fields.overflowed && !call->body.overflowed);
    b->due_ms = MOMENT_NEVER;
    s->call_count++;
    shard_count(shard, sink_requests, 1);
}

/* Whether that time has come; else it is waited for. */
static bool is_due(struct sink_sender *s, uint64_t ms)
{
    if (ms <= s->record->shard->now.mono_ms) {
        return true;
    }
    s->due_ms = smaller(s->due_ms, ms);
    return false;
}

/* NULL: none is to be sent now. */
static struct sink_batch *next_batch(struct sink_sender *s)
{
    const struct sink_options *o = s->options;
    struct sink_queue *q = &s->queue;
    const struct sink_item *next = sink_queue_next(q);
    size_t count_max = webhook_batches(o->format) ? o->batch_events_max : 1;
    bool full = q->closing || q->bytes >= SINK_QUEUE_BYTES_MAX ||
                q->waiting_count >= count_max ||
                q->waiting_bytes >= o->batch_bytes_max;
    struct sink_batch *b;

    if (next == NULL || s->batch_count >= o->backend.concurrency_max ||
        (!full && !is_due(s, next->read_ms + o->batch_wait_ms))) {
        return NULL;
    }
    count_max = smaller(count_max, q->waiting_count);
    b = alloc_zero(sizeof(*b) + count_max * sizeof(b->items[0]));
    b->sender = s;
    b->count = sink_queue_take(q, count_max, o->batch_bytes_max, b->items);
    list_push_back(&s->batches, &b->node);
    s->batch_count++;
    return b;
}

void sink_sender_pump(struct sink_sender *s)
{
    struct sink_batch *b;

    s->due_ms = MOMENT_NEVER;
    if (s->paused || !is_due(s, s->hold_ms)) {
        return;
    }
    list_each(node, &s->batches)
    {
        if (!s->queue.closing && is_due(s, batch_at(node)->due_ms)) {
            send_batch(batch_at(node));
        }
    }
    while ((b = next_batch(s)) != NULL) {
        send_batch(b);
    }
}

void sink_sender_pause(struct sink_sender *s, bool paused)
{
    if (s->paused && !paused) {
        s->hold_ms = 0;
        list_each(node, &s->batches)
        {
            if (batch_at(node)->due_ms != MOMENT_NEVER) {
                batch_at(node)->due_ms = 0;
            }
        }
    }
    s->paused = paused;
}
