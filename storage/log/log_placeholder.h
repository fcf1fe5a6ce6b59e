/* SPDX-License-Identifier: Apache-2.0 */
/* Places for skipped events that may be values.
 *
 * A node skips events that no linked peer can send, because waiting would block
 * their origin. An absent member may still have a value that is damaged at the
 * others. So a GAP names such events, and the skip stores a *placeholder* for
 * each (record.h). That counts as a damaged record: readers are told, a trim
 * keeps it, and a repair replaces it. */
#ifndef STORAGE_LOG_LOG_PLACEHOLDER_H
#define STORAGE_LOG_LOG_PLACEHOLDER_H

#include "base/event/hole.h"
#include "storage/log/log.h"

#define LOG_PLACEHOLDER_NAMES_MAX 1024

/* A ring of the events that peers have named most recently. */
struct log_placeholder_names {
    struct vector_entry list[LOG_PLACEHOLDER_NAMES_MAX];
    size_t next;
};

/* The events to name in a GAP. Any thread. */
void log_placeholder_find(struct log *log,
                          const struct hole *range,
                          struct hole_values *ret);

/* A later skip of these events stores placeholders. Any thread. */
void log_placeholder_note(struct log *log,
                          uint64_t origin,
                          const struct hole_values *values);

/* For log_append_skip(): store the skip and its placeholders in one
 * transaction. Returns 0 or LMDB's error. */
[[nodiscard]] int log_placeholder_store(struct log *log,
                                        const struct vector_entry *skip);

#endif
