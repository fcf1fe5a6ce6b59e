/* SPDX-License-Identifier: Apache-2.0 */
/* A token bucket that may go into debt, kept as the time at which it is full
 * again. That time counts in bytes of work, so that no fraction is lost. The
 * reserve is a second, slower bucket. */
#include "src/node/ws/ws_budget.h"

#include "base/larger.h"
#include "proto/ws/ws_inflate.h"
#include "src/node/client/shard_state.h"

#define RESERVE_BYTES_PER_MS 1024

/* A large message is tried too, and must not empty the reserve by failing. */
#define RESERVE_GRANT_BYTES_MAX (WS_BUDGET_BURST_BYTES / 4)

static uint64_t used_bytes(const struct shard *shard,
                           uint64_t paid,
                           uint64_t bytes_per_ms)
{
    uint64_t now = shard->now.mono_ms * bytes_per_ms;

    return larger(paid, now) - now;
}

static size_t left_bytes(uint64_t used)
{
    return WS_BUDGET_BURST_BYTES - (size_t)smaller(used, WS_BUDGET_BURST_BYTES);
}

void ws_budget_grant(struct shard *shard, bool unlimited)
{
    struct ws_inflate *inflate = ws_stream_pool_inflate(shard->ws_pool);
    size_t budget = left_bytes(
        used_bytes(shard, shard->inflate_paid, WS_BUDGET_BYTES_PER_MS));
    size_t reserve = left_bytes(
        used_bytes(shard, shard->inflate_reserve_paid, RESERVE_BYTES_PER_MS));

    reserve = smaller(reserve, RESERVE_GRANT_BYTES_MAX);
    inflate->credit =
        unlimited ? WS_INFLATE_UNLIMITED : larger(budget, reserve);
    inflate->spent = 0;
}

/* The reserve has no debt. */
static void charge_reserve(struct shard *shard, size_t spent)
{
    uint64_t used =
        used_bytes(shard, shard->inflate_reserve_paid, RESERVE_BYTES_PER_MS);

    shard->inflate_reserve_paid = shard->now.mono_ms * RESERVE_BYTES_PER_MS +
                                  smaller(used + spent, WS_BUDGET_BURST_BYTES);
}

void ws_budget_charge(struct shard *shard)
{
    const struct ws_inflate *inflate = ws_stream_pool_inflate(shard->ws_pool);
    uint64_t used =
        used_bytes(shard, shard->inflate_paid, WS_BUDGET_BYTES_PER_MS) +
        inflate->spent;

    if (inflate->credit != WS_INFLATE_UNLIMITED) {
        charge_reserve(shard, inflate->spent);
    }
    shard->inflate_paid = shard->now.mono_ms * WS_BUDGET_BYTES_PER_MS + used;
    if (used > WS_BUDGET_BURST_BYTES) {
        shard->queues.inflate_due_ms =
            shard->now.mono_ms + 1 +
            (used - WS_BUDGET_BURST_BYTES) / WS_BUDGET_BYTES_PER_MS;
    }
}
