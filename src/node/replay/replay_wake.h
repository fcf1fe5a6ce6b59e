/* SPDX-License-Identifier: Apache-2.0 */
/* Has live readers of values replay when the log has news for them that is no
 * event (replay_ended.h). While a shard has such readers, it looks twice a
 * second, so the event path does nothing for it. */
#ifndef NODE_REPLAY_REPLAY_WAKE_H
#define NODE_REPLAY_REPLAY_WAKE_H

struct shard;

void replay_wake_tick(struct shard *shard);

#endif
