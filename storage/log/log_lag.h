/* SPDX-License-Identifier: Apache-2.0 */
/* How far another copy of the log is behind this one: the first event here that
 * the copy lacks, and how many records follow it. */
#ifndef STORAGE_LOG_LOG_LAG_H
#define STORAGE_LOG_LOG_LAG_H

#include "storage/log/log.h"

/* Zeroed, the copy lacks nothing. */
struct log_lag {
    struct vector_entry event;
    uint64_t place;
    uint64_t since_ms; /* Unix time; its age counts as in log_window.h */
    uint64_t count; /* the copy lacks at most this many of the log's events */
};

/* Update `lag` for a copy that has `have` and should have `due`.
 *
 * The log is read only when the copy has got the event that `lag` names, and
 * then for about LOG_SEEK_SLACK records. So that event keeps counting after it
 * was trimmed, but events that were trimmed before the copy was found to lack
 * them do not count. Neither does a retired partition that the copy does not
 * list, because it will never ask for it.
 *
 * Any thread. RC_IO: `lag` is zeroed. */
[[nodiscard]] int log_lag_update(struct log *log,
                                 const struct vector *due,
                                 const struct vector *have,
                                 struct log_lag *lag,
                                 struct why *why);

#endif
