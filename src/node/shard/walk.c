/* SPDX-License-Identifier: Apache-2.0 */
/* A queue of batches, and where in the oldest the shard is. */
#include "src/node/shard/walk.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/client_table.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/batch.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/fanout/fanout.h"
#include "src/node/handler/handler_outcome.h"
#include "src/node/replay/replay_state.h"
#include "src/node/shard/walk_delay.h"
#include "src/node/sink/sink_table.h"

#include <stdlib.h>

/* Room for batches that wait, once none does. */
#define BATCHES_KEPT_MAX 4096

struct walk {
    struct batch **batches; /* not yet walked to their end, oldest first */
    size_t count;
    size_t capacity;
    size_t event;    /* of the oldest: the next to walk */
    uint64_t walked; /* batches so far */

    bool in_round;
    size_t round_count;  /* batches that are left of the round */
    size_t acknowledged; /* batches that walk_acknowledge() is done with */
    size_t round_writes; /* that it has led to so far */
    size_t round_events; /* that this round or the last began with */

    /* The batch whose delivery is being timed; see walk_take_delivered(). */
    uint64_t timed_safe_ms; /* 0: none */
    uint64_t timed_walked;  /* the value of `walked` after it */
    uint32_t timed_notes;   /* the arena's count after it */

    size_t ahead_bytes; /* of the next round; see count_ahead() */
    size_t ahead_events;
    size_t ahead_count; /* its batches that are within the bound */
    size_t expected;    /* publishes that the log has */
    uint64_t gather_until_ms;
    uint64_t delay_due_ms; /* when the first write delay ends */
};

struct walk *walk_new(void)
{
    struct walk *walk = alloc_zero(sizeof(*walk));

    walk->delay_due_ms = MOMENT_NEVER;
    return walk;
}

void walk_free(struct walk *walk)
{
    for (size_t i = 0; i < walk->count; i++) {
        batch_unref(walk->batches[i]);
    }
    free(walk->batches);
    free(walk);
}

static size_t length_of(const struct list *list)
{
    size_t length = 0;

    for (const struct list *n = list->next; n != list; n = n->next) {
        length++;
    }
    return length;
}

void walk_expect(struct walk *walk, const struct list *publishes)
{
    walk->expected += length_of(publishes);
}

static bool ahead_is_full(const struct walk *walk)
{
    return walk->ahead_bytes > WALK_AHEAD_BYTES_MAX;
}

/* It stops counting above the bound. */
static void count_ahead(struct walk *walk, const struct batch *batch)
{
    for (size_t i = 0; i < batch->event_count && !ahead_is_full(walk); i++) {
        const struct event *event = batch->events[i];

        walk->ahead_bytes += event->channel.len + event->content.len;
    }
    walk->ahead_events += batch->event_count;
    walk->ahead_count += !ahead_is_full(walk);
}

void walk_add(struct shard *shard, struct batch *const *list, size_t count)
{
    struct walk *walk = shard->walk;

    if (walk->count + count > walk->capacity) {
        walk->capacity = walk->count + count + 16;
        walk->batches = alloc_array_resize(
            walk->batches, walk->capacity, sizeof(walk->batches[0]));
    }
    for (size_t i = 0; i < count; i++) {
        walk->batches[walk->count++] = batch_ref(list[i]);
        walk->expected -= smaller(
            walk->expected, length_of(&list[i]->answers[shard->options.index]));
        count_ahead(walk, list[i]);
    }
}

/* A replay that waits for the shard to walk on needs every batch. */
bool walk_pass(struct shard *shard, const struct batch *batch)
{
    return batch->event_count <= WALK_PASS_EVENTS_MAX && batch->skip_to == 0 &&
           batch->have == NULL &&
           list_empty(&batch->answers[shard->options.index]) &&
           !shard->walk->in_round && shard->walk->count == 0 &&
           list_empty(&shard->replays->queue.walkless) &&
           fanout_pass(shard->fanout, batch->events, batch->event_count);
}

/* An item that was refused, dropped or repeated has no event any more. Neither
 * has one that went to an engine, which publish_engine.c counts. */
static void count_publish(struct shard *shard,
                          struct moment now,
                          const struct publish *publish)
{
    struct metrics *metrics = shard->options.metrics;
    struct metrics_namespace *m = &metrics->namespaces[publish->metrics_slot];

    if (publish->problem != PROBLEM_NONE) {
        metrics_add(m, namespace_publishes_refused, publish->done == NULL);
        return;
    }
    for (size_t i = 0; i < publish->count; i++) {
        const struct event *event = publish->items[i].event;

        if (event != NULL) {
            metrics_add(m, namespace_events, 1);
            metrics_add(m, namespace_event_bytes, event->content.len);
        }
    }
    metrics_took(&metrics->publish_ms, now.mono_ms - publish->taken_ms);
}

/* NULL: it has left, or the node itself has published. */
static struct client *publisher_of(struct shard *shard,
                                   const struct publish *publish)
{
    return publish->done != NULL
               ? NULL
               : client_table_find(&shard->clients, publish->client_id);
}

/* The record names the connection's user: keeping the publisher's would add a
 * copy to every publish. */
static void record_failure(const struct client *c, const struct publish *p)
{
    (void)client_record_refusal(
        c,
        &(struct client_refusal){.right = RIGHT_PUBLISH,
                                 .problem = p->problem,
                                 .channel_text = publish_channel(p)});
}

static void answer(struct shard *shard,
                   struct moment now,
                   struct publish *publish,
                   struct client *c)
{
    count_publish(shard, now, publish);
    if (publish->handled) {
        handler_outcome_stored(shard->handlers, publish, now.wall_ms);
    }
    if (publish->done != NULL) {
        publish->done(publish->owner, publish);
    } else if (c != NULL) {
        if (publish->problem != PROBLEM_NONE) {
            record_failure(c, publish);
        }
        c->protocol->answer(c, now, publish);
        client_resume(c);
    }
    publish_accept_recycle(shard->publishes, publish);
}

void walk_answer(struct shard *shard, struct moment now, struct list *publishes)
{
    struct list *node;

    while ((node = list_pop_front(publishes)) != NULL) {
        struct publish *publish = list_entry(node, struct publish, node);

        answer(shard, now, publish, publisher_of(shard, publish));
    }
}

/* The others stay in the list until the batch is walked. */
static void answer_early(struct shard *shard,
                         struct moment now,
                         struct list *publishes)
{
    list_each_safe(node, publishes)
    {
        struct publish *publish = list_entry(node, struct publish, node);
        struct client *c = publisher_of(shard, publish);

        if (c != NULL && c->subscription_count == 0) {
            list_remove(node);
            answer(shard, now, publish, c);
        }
    }
}

void walk_acknowledge(struct shard *shard, struct moment now)
{
    struct walk *walk = shard->walk;
    size_t end =
        walk->in_round ? walk->round_count + walk->ahead_count : walk->count;

    while (walk->acknowledged < end) {
        struct batch *batch = walk->batches[walk->acknowledged++];

        answer_early(shard, now, &batch->answers[shard->options.index]);
    }
}

/* All of its events are walked. */
static void end_batch(struct shard *shard,
                      struct moment now,
                      struct batch *batch)
{
    if (batch->skip_to > 0) {
        fanout_skip(shard, batch->origin, batch->skip_to);
        shard->fanout->place = larger(shard->fanout->place, batch->skip_place);
    }
    if (batch->have != NULL) {
        struct vector forgotten;

        fanout_prune(shard->fanout, batch->have, &forgotten);
        sink_table_forgotten(shard, &forgotten);
    }
    walk_answer(shard, now, &batch->answers[shard->options.index]);
    batch_unref(batch);
}

static void forget_first(struct walk *walk, size_t count)
{
    walk->walked += count;
    walk->count -= count;
    walk->round_count -= count;
    walk->acknowledged -= count;
    if (walk->count > 0) {
        memmove(walk->batches,
                walk->batches + count,
                walk->count * sizeof(walk->batches[0]));
    } else if (walk->capacity > BATCHES_KEPT_MAX) {
        free(walk->batches);
        walk->batches = NULL;
        walk->capacity = 0;
    }
}

static void end_round(struct walk *walk, struct moment now)
{
    uint64_t ms = (walk->round_writes - 1) / WALK_WRITES_PER_MS + 1;

    walk->in_round = false;
    walk->gather_until_ms = walk->round_writes < WALK_GATHER_WRITES_MIN
                                ? 0
                                : now.mono_ms + smaller(ms, WALK_GATHER_MS_MAX);
}

/* All batches that wait become part of the round. */
static void take_waiting(struct shard *shard, struct moment now)
{
    struct walk *walk = shard->walk;

    walk->in_round = true;
    walk->round_count = walk->count;
    walk->ahead_bytes = walk->ahead_events = walk->ahead_count = 0;
    walk_acknowledge(shard, now);
}

static void fill_chunk(struct shard *shard, struct moment now)
{
    struct delivery_arena *arena = &shard->fanout->deliveries;
    struct walk *walk = shard->walk;
    uint32_t first_count = arena->first_count;
    uint32_t note_count = arena->count;
    bool timed = walk->timed_safe_ms != 0;
    bool timed_ended = timed && walk->walked >= walk->timed_walked;
    size_t done = 0;

    erasure_table_follow(shard->options.erasures, shard->options.registry);
    while (done < walk->round_count && !delivery_arena_full(arena)) {
        struct batch *batch = walk->batches[done];

        if (walk->event < batch->event_count) {
            const struct event *event = batch->events[walk->event++];

            if (event->duplicate) {
                sink_table_duplicate(shard, event);
            }
            fanout_walk(shard, event);
            if (!timed && arena->first_count > first_count) {
                timed = true;
                walk->timed_safe_ms = batch->safe_ms;
                walk->timed_walked = walk->walked + done + 1;
            }
        } else {
            end_batch(shard, now, batch);
            walk->event = 0;
            done++;
        }
    }
    forget_first(walk, done);
    walk->round_writes += arena->first_count - first_count;
    if (!timed_ended) {
        walk->timed_notes = arena->count;
    }
    if (shard->fanout->delays) {
        walk->round_writes -= walk_delay_hold(shard, note_count);
        walk->delay_due_ms = walk_delay_release(shard);
    }
    replay_queue_walked(shard);
}

bool walk_chunk(struct shard *shard, struct moment now)
{
    struct walk *walk = shard->walk;

    walk->timed_notes = 0;
    if (walk_due_ms(walk) > now.mono_ms) {
        return false;
    }
    if (!walk->in_round) {
        walk->round_events = walk->ahead_events;
        walk->round_writes = 0;
        take_waiting(shard, now);
    } else if (walk->round_count == 0) {
        end_round(walk, now);
        return false;
    }
    fill_chunk(shard, now);
    return true;
}

bool walk_join(struct shard *shard, struct moment now)
{
    const struct delivery_arena *arena = &shard->fanout->deliveries;
    struct walk *walk = shard->walk;

    if (!walk->in_round || walk->round_count > 0 || walk->count == 0 ||
        ahead_is_full(walk) || list_empty(&arena->clients) ||
        arena->count >= WALK_JOIN_NOTES_MAX || delivery_arena_full(arena)) {
        return false;
    }
    shard->now = now;
    take_waiting(shard, now);
    fill_chunk(shard, now);
    return true;
}

uint64_t walk_take_delivered(struct shard *shard)
{
    struct walk *walk = shard->walk;
    uint64_t safe_ms = walk->timed_safe_ms;

    if (safe_ms == 0 || walk->walked < walk->timed_walked ||
        !delivery_arena_sent(&shard->fanout->deliveries, walk->timed_notes)) {
        return 0;
    }
    walk->timed_safe_ms = 0;
    return safe_ms;
}

bool walk_in_round(const struct walk *walk)
{
    return walk->in_round;
}

uint64_t walk_batches_added(const struct walk *walk)
{
    return walk->walked + walk->count;
}

uint64_t walk_batches_walked(const struct walk *walk)
{
    return walk->walked;
}

uint64_t walk_due_ms(const struct walk *walk)
{
    bool more_likely = 4 * walk->expected > walk->ahead_events ||
                       4 * walk->ahead_events < 3 * walk->round_events;

    if (walk->in_round) {
        return 0;
    }
    if (walk->count == 0) {
        return walk->delay_due_ms;
    }
    return more_likely && !ahead_is_full(walk)
               ? smaller(walk->gather_until_ms, walk->delay_due_ms)
               : 0;
}
