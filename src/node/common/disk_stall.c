/* SPDX-License-Identifier: Apache-2.0 */
/* A start time may be later than the reader's `now_ms`. */
#include "src/node/common/disk_stall.h"

static bool is_overdue(uint64_t since_ms, uint64_t now_ms)
{
    return since_ms != 0 && now_ms >= since_ms + DISK_STALL_MS;
}

bool disk_stall_blocks_surveys(struct metrics *const *sets,
                               size_t count,
                               uint64_t now_ms)
{
    for (size_t i = 0; i < count; i++) {
        if (is_overdue(sets[i]->file_since_ms, now_ms)) {
            return true;
        }
    }
    return false;
}

bool disk_stall_any(struct metrics *const *sets, size_t count, uint64_t now_ms)
{
    return is_overdue(METRICS_SUM(sets, count, log_since_ms), now_ms) ||
           disk_stall_blocks_surveys(sets, count, now_ms);
}
