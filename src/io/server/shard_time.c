/* SPDX-License-Identifier: Apache-2.0 */
/* A turn either continues a round or may begin one, never both. */
#include "src/io/server/shard_time.h"

#include "base/larger.h"
#include "src/node/common/metrics.h"
#include "src/node/shard/shard.h"

void shard_time_batch(struct shard_time *t, uint64_t safe_ms)
{
    if (t->next_safe_ms == 0) {
        t->next_safe_ms = safe_ms;
    }
}

uint64_t shard_time_before(struct shard_time *t,
                           const struct shard *shard,
                           const struct metrics *metrics,
                           uint64_t now_ms)
{
    if (!shard_in_round(shard)) {
        if (t->round_safe_ms == 0) {
            t->round_safe_ms = t->next_safe_ms;
        }
        t->next_safe_ms = 0;
        t->deliveries = metrics->deliveries;
    }
    return now_ms - smaller(now_ms, t->turn_ended_ms);
}

void shard_time_after(struct shard_time *t,
                      const struct shard *shard,
                      struct metrics *metrics,
                      uint64_t now_ms)
{
    t->turn_ended_ms = now_ms;
    if (t->rounds_ended == shard_rounds_ended(shard)) {
        return;
    }
    t->rounds_ended++;
    if (t->round_safe_ms > 0 && metrics->deliveries != t->deliveries) {
        metrics_took(&metrics->deliver_ms, now_ms - t->round_safe_ms);
    }
    t->round_safe_ms = 0;
}
