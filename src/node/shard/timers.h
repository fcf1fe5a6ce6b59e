/* SPDX-License-Identifier: Apache-2.0 */
/* The shard's timers. One table gives both the time of the next tick and the
 * work of a tick, so a timer cannot be in one and missing from the other. */
#ifndef NODE_SHARD_TIMERS_H
#define NODE_SHARD_TIMERS_H

#include <stdint.h>

struct shard;

/* When the first timer is due, on the monotonic clock, or MOMENT_NEVER. */
uint64_t timers_due_ms(const struct shard *shard);

/* Let each timer do what is due at shard->now. */
void timers_tick(struct shard *shard);

/* Run only the timer of the sinks, after their configuration has changed. */
void timers_tick_sinks(struct shard *shard);

#endif
