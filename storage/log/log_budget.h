/* SPDX-License-Identifier: Apache-2.0 */
/* How much the log may keep, and how much a trim has to delete.
 *
 * The file never shrinks, so it stops growing while its volume still has room
 * for the node's other files. If bytes_max does not fit then, the log trims to
 * a lower budget, and behaves like any full log.
 *
 * Only the log thread calls these functions.
 *
 * An append that still finds no room fails before it writes anything. The next
 * trim then deletes up to a quarter of the log, by the namespaces' shares. */
#ifndef STORAGE_LOG_LOG_BUDGET_H
#define STORAGE_LOG_LOG_BUDGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct log;

/* Leave `other_bytes` free on the volume, in addition to the usual margin. */
void log_budget_configure(struct log *log, uint64_t other_bytes);

/* Replace the sizes that the log was opened with, unless `bytes_max` is 0. */
void log_budget_limit(struct log *log,
                      uint64_t bytes_max,
                      uint64_t index_bytes_max);

/* By how many bytes the last step of a trim left the log over its budget. */
uint64_t log_budget_overrun(const struct log *log);

/* After so many bytes of new records, a trim is due. */
uint64_t log_budget_trim_interval(const struct log *log);

/* The rest is for storage/. `window` is log_grow_window(). */

/* The size up to which the volume lets the file grow now. */
uint64_t log_budget_file_max(struct log *log);

/* Adapt the budget to the volume. */
void log_budget_review(struct log *log, uint64_t window);

/* The bytes that a trim has yet to free on disk. */
uint64_t log_budget_excess(struct log *log, uint64_t window);

/* About how many events it has to delete because the index is too large. */
size_t log_budget_memory_quota(struct log *log);

#endif
