/* SPDX-License-Identifier: Apache-2.0 */
/* One subscription that reads the log. */
#include "src/node/fanout/replay.h"

#include "base/alloc.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/replay_trace.h"

#include <stdlib.h>

/* A probe that has read so many other records assumes that an event follows.
 * So a long run of erased events does not slow every poll. */
#define PROBE_RECORDS_MAX 8192

void replay_narrow(const struct replay *replay, struct vector *at)
{
    const struct subscription *s = replay->subscription;
    const struct shard *shard = s->client->shard;

    if (s->format->unscoped) {
        scope_shed(shard->options.config, &shard->fanout->vector, at);
    } else {
        scope_narrow(s->scope, &shard->fanout->vector, at, at);
    }
    if (replay->before != NULL) {
        vector_limit(at, replay->before);
        scope_narrow(s->scope, &shard->fanout->vector, at, at);
    }
}

bool replay_lacks_forgotten(const struct replay *replay,
                            const struct vector *start)
{
    const struct fanout *f = replay->subscription->client->shard->fanout;

    for (size_t i = 0; i < start->count; i++) {
        struct vector_entry e = start->entries[i];
        uint64_t end = vector_get(&f->forgotten, e.origin);

        if (!vector_knows(replay->at, e.origin) &&
            (end == 0 || e.sequence < end)) {
            return true;
        }
    }
    return false;
}

void replay_begin(struct subscription *subscription,
                  const struct replay_start *start)
{
    struct replay *replay = alloc_zero(sizeof(*replay));
    struct vector at;

    list_init(&replay->node);
    list_init(&replay->wait_node);
    replay->subscription = subscription;
    replay->began_ms = subscription->client->shard->now.mono_ms;
    replay->from_place = start->place;
    replay->since_place = start->since_place;
    replay->only_retained = start->only_retained;
    replay->resumed = start->resumed;
    replay->before =
        start->before != NULL ? vector_compact(start->before) : NULL;
    vector_copy(&at, &start->at);
    replay_narrow(replay, &at);
    replay->at = vector_compact(&at);
    replay->back.bytes = start->bytes_max;
    replay->back.probes = start->probes ? PROBE_RECORDS_MAX : 0;
    if (subscription->latest) {
        replay->latest =
            (struct replay_latest){.removals_from = start->removals_from,
                                   .from_cursor = start->from_cursor};
    }
    replay->tells_live = start->tells_live;
    replay->stored_place = start->stored_place;
    replay->last = start->last;
    replay->first_place = start->place + 1;
    if (start->first && subscription->format->live) {
        replay_trace_start(subscription, start);
    }
    subscription_replay(subscription, replay);
    shard_count(subscription->client->shard, replays_begun, 1);
    replay_queue_add(replay);
}

void replay_advance(struct replay *replay,
                    uint64_t place,
                    const struct vector *at)
{
    replay->from_place = place;
    free(replay->at);
    replay->at = vector_compact(at);
}

void replay_end(struct replay *replay)
{
    struct shard *shard = replay->subscription->client->shard;

    list_remove(&replay->wait_node);
    list_remove(&replay->node);
    list_push_back(&shard->fanout->ended_replays, &replay->node);
    replay->subscription->replay = NULL;
}

void replay_free(struct replay *replay)
{
    free(replay->at);
    free(replay->before);
    free(replay);
}
