/* SPDX-License-Identifier: Apache-2.0 */
/* Times that span turns of a shard's loop: the gap between two turns, and how
 * long a round of the fan-out took to deliver its oldest events. */
#ifndef IO_SERVER_SHARD_TIME_H
#define IO_SERVER_SHARD_TIME_H

#include <stdint.h>

struct metrics;
struct shard;

/* Begins zeroed. */
struct shard_time {
    uint64_t turn_ended_ms;
    uint64_t next_safe_ms;  /* of the oldest batch of the next round; 0: none */
    uint64_t round_safe_ms; /* the same of the current round */
    uint64_t deliveries;    /* before that round */
    uint64_t rounds_ended;
};

/* A batch has arrived that became safe at `safe_ms`. */
void shard_time_batch(struct shard_time *t, uint64_t safe_ms);

/* Call before shard_turn_end(). Returns the turn's `gap_ms`. */
uint64_t shard_time_before(struct shard_time *t,
                           const struct shard *shard,
                           const struct metrics *metrics,
                           uint64_t now_ms);

/* Call after it. A round that has ended is counted in `deliver_ms`. */
void shard_time_after(struct shard_time *t,
                      const struct shard *shard,
                      struct metrics *metrics,
                      uint64_t now_ms);

#endif
