/* SPDX-License-Identifier: Apache-2.0 */
/* Detects a disk that has stopped responding. A thread notes in its metrics
 * when it began work that may wait for the disk, and stores 0 afterwards. The
 * reader judges the age, because every thread that writes may be blocked. */
#ifndef NODE_COMMON_DISK_STALL_H
#define NODE_COMMON_DISK_STALL_H

#include "src/node/common/metrics.h"

#define DISK_STALL_MS 10000

/* Whether any thread has waited that long. `now_ms` is monotonic. */
bool disk_stall_any(struct metrics *const *sets, size_t count, uint64_t now_ms);

/* The same without the log thread. Surveys need the other threads. */
bool disk_stall_blocks_surveys(struct metrics *const *sets,
                               size_t count,
                               uint64_t now_ms);

#endif
