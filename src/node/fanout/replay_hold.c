/* SPDX-License-Identifier: Apache-2.0 */
/* The replay only stores the start. */
#include "src/node/fanout/replay_hold.h"

#include "base/alloc.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/replay.h"
#include "src/node/fanout/subscription.h"

void replay_hold(struct subscription *s, const struct replay_start *start)
{
    struct replay *replay = alloc_raw(sizeof(*replay));

    *replay = (struct replay){.subscription = s,
                              .began_ms = s->client->shard->now.mono_ms,
                              .position = start->position,
                              .at = vector_compact(&start->at),
                              .stored_place = start->stored_place,
                              .resumed = start->resumed,
                              .tells_live = start->tells_live};
    list_init(&replay->node);
    list_init(&replay->wait_node);
    subscription_replay(s, replay);
}

void replay_hold_end(struct subscription *s, struct replay_start *ret)
{
    struct replay *replay = s->replay;

    *ret = (struct replay_start){.position = replay->position,
                                 .resumed = replay->resumed,
                                 .first = true,
                                 .tells_live = replay->tells_live,
                                 .stored_place = replay->stored_place};
    vector_copy(&ret->at, replay->at);
    subscription_replay(s, NULL);
    replay_end(replay);
}
