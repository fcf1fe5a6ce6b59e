/* SPDX-License-Identifier: Apache-2.0 */
/* Batches of events with the publishes that wait for them. */
#include "src/node/commit/batch.h"

#include "base/alloc.h"
#include "base/check.h"
#include "proto/appsync/client_msg.h"

#include <stdlib.h>

/* What an event takes in the log besides its texts, at most. */
#define RECORD_EXTRA_BYTES 48
#define RECORD_TIME_BYTES 8

struct batch *batch_new(struct intake *intake, uint32_t shard_count)
{
    struct batch *batch = alloc_zero(
        alloc_size(sizeof(*batch), shard_count, sizeof(batch->answers[0])));

    check(shard_count > 0);
    atomic_init(&batch->refs, 1);
    list_init(&batch->node);
    batch->intake = intake;
    batch->shard_count = shard_count;
    for (uint32_t i = 0; i < shard_count; i++) {
        list_init(&batch->answers[i]);
    }
    return batch;
}

struct batch *batch_new_skip(struct intake *intake,
                             uint32_t shard_count,
                             uint64_t origin,
                             uint64_t from,
                             uint64_t to)
{
    struct batch *batch = batch_new(intake, shard_count);

    check(from < to);
    batch->origin = origin;
    batch->skip_from = from;
    batch->skip_to = to;
    return batch;
}

struct batch *batch_new_fork(struct intake *intake,
                             uint32_t shard_count,
                             uint64_t origin,
                             uint64_t from,
                             uint64_t to)
{
    struct batch *batch = batch_new_skip(intake, shard_count, origin, from, to);

    batch->forked = true;
    return batch;
}

struct batch *batch_new_prune(struct intake *intake,
                              uint32_t shard_count,
                              const struct vector *have)
{
    struct batch *batch = batch_new(intake, shard_count);

    batch->have = vector_compact(have);
    return batch;
}

struct batch *batch_ref(struct batch *batch)
{
    atomic_fetch_add_explicit(&batch->refs, 1, memory_order_relaxed);
    return batch;
}

static void free_answers(struct list *answers)
{
    struct list *node;

    while ((node = list_pop_front(answers)) != NULL) {
        publish_free(list_entry(node, struct publish, node));
    }
}

void batch_unref(struct batch *batch)
{
    if (batch == NULL ||
        atomic_fetch_sub_explicit(&batch->refs, 1, memory_order_acq_rel) > 1) {
        return;
    }
    for (uint32_t i = 0; i < batch->shard_count; i++) {
        free_answers(&batch->answers[i]);
    }
    for (size_t i = 0; i < batch->event_count; i++) {
        event_unref(batch->events[i]);
    }
    intake_release(batch->intake, batch->bytes);
    free(batch->events);
    free(batch->have);
    free(batch->after);
    free(batch->expected);
    free(batch);
}

void batch_unref_all(struct list *batches)
{
    struct list *node;

    while ((node = list_pop_front(batches)) != NULL) {
        batch_unref(list_entry(node, struct batch, node));
    }
}

void batch_discharge(struct batch *batch)
{
    check(batch->discharged == 0);
    intake_release(batch->intake, batch->bytes);
    batch->discharged = batch->bytes;
    batch->bytes = 0;
}

void batch_charge(struct batch *batch)
{
    check(batch->bytes == 0);
    intake_add(batch->intake, batch->discharged);
    batch->bytes = batch->discharged;
    batch->discharged = 0;
}

bool batch_full(const struct batch *batch)
{
    return batch->event_count > BATCH_EVENTS_MAX - CLIENT_MSG_EVENTS_MOST ||
           batch->bytes > BATCH_BYTES_MAX - PUBLISH_BYTES_MAX;
}

static size_t record_bytes_of(const struct event *event)
{
    return RECORD_EXTRA_BYTES + event->channel.len + event->content.len +
           event->key.len + (event->time_ms > 0 ? RECORD_TIME_BYTES : 0);
}

void batch_add_event(struct batch *batch, struct event *event)
{
    if (batch->event_count == batch->event_capacity) {
        batch->event_capacity = batch->event_capacity * 2 + 16;
        batch->events = alloc_array_resize(
            batch->events, batch->event_capacity, sizeof(batch->events[0]));
    }
    batch->events[batch->event_count++] = event;
    batch->record_bytes += record_bytes_of(event);
}

void batch_drop_until(struct batch *batch, uint64_t sequence)
{
    size_t drop = 0;

    while (drop < batch->event_count &&
           batch->events[drop]->sequence <= sequence) {
        batch->record_bytes -= record_bytes_of(batch->events[drop]);
        event_unref(batch->events[drop]);
        drop++;
    }
    if (drop < batch->event_count && batch->events[drop]->gone &&
        batch->events[drop]->predecessor < sequence) {
        struct event *gone = batch->events[drop];

        /* Another node began the same epoch at an earlier record, so the
         * records between the two beginnings are really missing here. */
        if (event_epoch(gone->predecessor) < event_epoch(sequence) &&
            event_epoch(gone->sequence) == event_epoch(sequence)) {
            batch->record_bytes -= gone->channel.len - strlen(EVENT_GONE_ANY);
            gone->channel.len = strlen(EVENT_GONE_ANY);
        }
        gone->predecessor = sequence;
    }
    if (drop > 0) {
        batch->event_count -= drop;
        memmove(batch->events,
                batch->events + drop,
                batch->event_count * sizeof(batch->events[0]));
    }
}

void batch_drop_placeless(struct batch *batch)
{
    size_t kept = 0;

    for (size_t i = 0; i < batch->event_count; i++) {
        struct event *event = batch->events[i];

        if (event->place != 0) {
            batch->events[kept++] = event;
        } else {
            batch->record_bytes -= record_bytes_of(event);
            event_unref(event);
        }
    }
    batch->event_count = kept;
}

bool batch_begin_after(struct batch *batch, uint64_t last)
{
    batch_drop_until(batch, last);
    return batch->event_count > 0 && batch->events[0]->predecessor <= last;
}

struct batch *batch_split(struct batch *batch, uint64_t sequence)
{
    struct batch *front = batch_new(batch->intake, batch->shard_count);

    front->origin = batch->origin;
    for (size_t i = 0;
         i < batch->event_count && batch->events[i]->sequence <= sequence;
         i++) {
        batch_add_event(front, event_ref(batch->events[i]));
    }
    batch_drop_until(batch, sequence);
    return front;
}

bool batch_chained(const struct batch *batch)
{
    for (size_t i = 0; i < batch->event_count; i++) {
        const struct event *event = batch->events[i];

        if (event->origin != batch->origin ||
            event->sequence <= event->predecessor ||
            (i > 0 && (event->predecessor > batch->events[i - 1]->sequence ||
                       event->sequence <= batch->events[i - 1]->sequence))) {
            return false;
        }
    }
    return true;
}

void batch_take_answers(struct batch *batch, struct batch *from)
{
    check(batch->shard_count == from->shard_count);
    for (uint32_t i = 0; i < batch->shard_count; i++) {
        list_splice_back(&batch->answers[i], &from->answers[i]);
    }
}

void batch_add(struct batch *batch, struct publish *publish)
{
    check(publish->shard < batch->shard_count);
    for (size_t i = 0; i < publish->count; i++) {
        if (publish->items[i].event != NULL) {
            batch_add_event(batch, event_ref(publish->items[i].event));
        }
    }
    batch->bytes += publish->bytes;
    batch->early_count += publish->early;
    list_push_back(&batch->answers[publish->shard], &publish->node);
}

/* The bytes stay charged to the batch that has the events. */
struct batch *batch_split_early(struct batch *batch, size_t *ret_events)
{
    struct batch *early;

    *ret_events = 0;
    if (batch->early_count == 0) {
        return NULL;
    }
    early = batch_new(batch->intake, batch->shard_count);
    for (uint32_t i = 0; i < batch->shard_count; i++) {
        list_each_safe(node, &batch->answers[i])
        {
            struct publish *publish = list_entry(node, struct publish, node);

            if (publish->early) {
                *ret_events += publish_event_count(publish);
                list_remove(&publish->node);
                list_push_back(&early->answers[i], &publish->node);
            }
        }
    }
    batch->early_count = 0;
    return early;
}

void batch_fail(struct batch *batch, enum problem problem)
{
    for (uint32_t i = 0; i < batch->shard_count; i++) {
        list_each(node, &batch->answers[i])
        {
            struct publish *publish = list_entry(node, struct publish, node);

            publish->problem = problem;
            chain_refused(publish->chain, CHAIN_LOG, problem);
        }
    }
    for (size_t i = 0; i < batch->event_count; i++) {
        event_unref(batch->events[i]);
    }
    batch->event_count = 0;
}

void batch_refuse(struct batch *batch,
                  struct list *publishes,
                  enum problem problem)
{
    while (!list_empty(publishes) && !batch_full(batch)) {
        batch_add(batch,
                  list_entry(list_pop_front(publishes), struct publish, node));
    }
    batch_fail(batch, problem);
}

void batch_place_skips(struct list *batches, uint64_t last_place)
{
    for (struct list *node = batches->prev; node != batches;
         node = node->prev) {
        struct batch *b = list_entry(node, struct batch, node);

        if (b->event_count > 0) {
            last_place = b->events[0]->place - 1;
        } else if (b->skip_to > 0) {
            b->skip_place = last_place;
        }
    }
}
