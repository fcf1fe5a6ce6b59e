/* SPDX-License-Identifier: Apache-2.0 */
/* A token bucket that may go into debt, kept as the time at which it is full
 * again. That time counts in bytes of work, so that no fraction is lost. */
#include "src/node/ws/ws_budget.h"

#include "base/larger.h"
#include "proto/ws/ws_inflate.h"
#include "src/node/client/shard_state.h"

static uint64_t now_bytes(const struct shard *shard)
{
    return shard->now.mono_ms * WS_BUDGET_BYTES_PER_MS;
}

static uint64_t used_bytes(const struct shard *shard)
{
    return larger(shard->inflate_paid, now_bytes(shard)) - now_bytes(shard);
}

void ws_budget_grant(struct shard *shard, bool unlimited)
{
    struct ws_inflate *inflate = ws_stream_pool_inflate(shard->ws_pool);
    size_t used = (size_t)smaller(used_bytes(shard), WS_BUDGET_BURST_BYTES);

    inflate->credit =
        unlimited ? WS_INFLATE_UNLIMITED : WS_BUDGET_BURST_BYTES - used;
    inflate->spent = 0;
}

void ws_budget_charge(struct shard *shard)
{
    uint64_t used =
        used_bytes(shard) + ws_stream_pool_inflate(shard->ws_pool)->spent;

    shard->inflate_paid = now_bytes(shard) + used;
    if (used > WS_BUDGET_BURST_BYTES) {
        shard->queues.inflate_due_ms =
            shard->now.mono_ms + 1 +
            (used - WS_BUDGET_BURST_BYTES) / WS_BUDGET_BYTES_PER_MS;
    }
}
