/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the runs of erased events (storage/index/index_erased.h) from the
 * records of the blocks that are marked with INDEX_TO_SKIP. They depend on no
 * erasure, so the scan at the start finds them again. Only the log thread. */
#ifndef STORAGE_LOG_LOG_ERASED_H
#define STORAGE_LOG_LOG_ERASED_H

#include "storage/log/log.h"

/* Read a few megabytes of the marked blocks that are complete, and end at or
 * before `last_place`. RC_IO. */
[[nodiscard]] int log_erased_index(struct log *log,
                                   uint64_t last_place,
                                   struct why *why);

#endif
