/* SPDX-License-Identifier: Apache-2.0 */
/* A new subscription whose start is not known yet. It has a replay that is in
 * no queue, so it gets neither live events nor pages. */
#ifndef NODE_FANOUT_REPLAY_HOLD_H
#define NODE_FANOUT_REPLAY_HOLD_H

#include "src/node/fanout/replay_find.h"

/* `start` is where it begins unless it is given another start. */
void replay_hold(struct subscription *s, const struct replay_start *start);

/* Make it live, and return that start. The caller must begin a replay if the
 * shard has passed the subscription's after_place. */
void replay_hold_end(struct subscription *s, struct replay_start *ret);

#endif
