/* SPDX-License-Identifier: Apache-2.0 */
/* A queue of batches, and where in the oldest the shard is. */
#include "src/node/shard/walk.h"

#include "base/alloc.h"
#include "src/node/client/client.h"
#include "src/node/client/client_table.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/batch.h"
#include "src/node/fanout/fanout.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/sink/sink_table.h"

#include <stdlib.h>

/* Room for batches that wait, once none does. */
#define BATCHES_KEPT_MAX 4096

struct walk {
    struct batch **batches; /* not yet walked to their end, oldest first */
    size_t count;
    size_t capacity;
    size_t event; /* of the oldest: the next to walk */
};

struct walk *walk_new(void)
{
    return alloc_zero(sizeof(struct walk));
}

void walk_free(struct walk *walk)
{
    for (size_t i = 0; i < walk->count; i++) {
        batch_unref(walk->batches[i]);
    }
    free(walk->batches);
    free(walk);
}

void walk_add(struct walk *walk, struct batch *const *list, size_t count)
{
    if (walk->count + count > walk->capacity) {
        walk->capacity = walk->count + count + 16;
        walk->batches = alloc_resize(walk->batches,
                                     walk->capacity * sizeof(walk->batches[0]));
    }
    for (size_t i = 0; i < count; i++) {
        walk->batches[walk->count++] = batch_ref(list[i]);
    }
}

static void count_time(struct shard *shard,
                       struct moment now,
                       const struct publish *publish)
{
    if (publish->problem == PROBLEM_NONE) {
        metrics_took(&shard->options.metrics->publish_ms,
                     now.mono_ms - publish->taken_ms);
    }
}

void walk_answer(struct shard *shard, struct moment now, struct list *publishes)
{
    struct list *node;

    while ((node = list_pop_front(publishes)) != NULL) {
        struct publish *publish = list_entry(node, struct publish, node);
        struct client *c =
            publish->done != NULL
                ? NULL
                : client_table_find(&shard->clients, publish->client_id);

        count_time(shard, now, publish);
        if (publish->done != NULL) {
            publish->done(publish->owner, publish);
        } else if (c != NULL) {
            c->protocol->answer(c, now, publish);
            client_resume(c);
        }
        publish_free(publish);
    }
}

/* All of its events are walked. */
static void end_batch(struct shard *shard,
                      struct moment now,
                      struct batch *batch)
{
    if (batch->skip_to > 0) {
        fanout_skip(shard, batch->origin, batch->skip_to);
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
    walk->count -= count;
    memmove(walk->batches,
            walk->batches + count,
            walk->count * sizeof(walk->batches[0]));
    if (walk->count == 0 && walk->capacity > BATCHES_KEPT_MAX) {
        free(walk->batches);
        walk->batches = NULL;
        walk->capacity = 0;
    }
}

bool walk_chunk(struct shard *shard, struct moment now)
{
    struct walk *walk = shard->walk;
    size_t done = 0;

    if (walk->count == 0) {
        return false;
    }
    while (done < walk->count &&
           !delivery_arena_full(&shard->fanout->deliveries)) {
        struct batch *batch = walk->batches[done];

        if (walk->event < batch->event_count) {
            fanout_walk(shard, batch->events[walk->event++]);
        } else {
            end_batch(shard, now, batch);
            walk->event = 0;
            done++;
        }
    }
    forget_first(walk, done);
    replay_queue_walked(shard);
    return true;
}
