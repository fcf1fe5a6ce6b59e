/* SPDX-License-Identifier: Apache-2.0 */
/* Exchanges forgotten origins (log_prune() in log.h) with other nodes. A new
 * node never meets them, but cursors name them, and its own cursors must cover
 * them. Only the log thread. */
#ifndef STORAGE_UPKEEP_LOG_PRUNE_H
#define STORAGE_UPKEEP_LOG_PRUNE_H

#include "storage/index/log_pruned.h"
#include "storage/log/log.h"

/* Add this log's forgotten origins to `shared`. False: it had them all. */
bool log_prune_export(struct log *log, struct log_pruned *shared);

/* Forget the origins of `shared` that ended before `before_ms`, unless the log
 * has their events. This raises the floor, so the node must have caught up.
 * Returns how many, or an error; RC_BUSY while older events are pending. */
[[nodiscard]] int log_prune_import(struct log *log,
                                   const struct log_pruned *shared,
                                   uint64_t before_ms,
                                   struct why *why);

#endif
