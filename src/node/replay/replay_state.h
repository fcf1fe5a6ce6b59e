/* SPDX-License-Identifier: Apache-2.0 */
/* What the replays of one shard have in common. The fan-out's own state, which
 * has the shard's place in the log, is in fanout_state.h. */
#ifndef NODE_REPLAY_REPLAY_STATE_H
#define NODE_REPLAY_REPLAY_STATE_H

#include "src/node/delivery/fanout_state.h"
#include "src/node/replay/replay_ended.h"
#include "src/node/replay/replay_page.h"
#include "src/node/replay/replay_queue.h"

struct replays {
    struct replay_queue queue; /* the replays that want a page of the log */
    struct replay_page page;   /* the page that one group of them is getting */
    struct replay_ended ended; /* the values that have expired or were erased */
};

#endif
