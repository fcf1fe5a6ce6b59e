/* SPDX-License-Identifier: Apache-2.0 */
/* Applies floors (base/event/window.h) to a log. A floor names a time, and the
 * index needs places. Like an age limit, a floor ends before the first record
 * that is too new for it. An engine's record can seem newer than it is
 * (storage/log/log_window.h), so a floor passes those that precede the first
 * one of its own namespace. Only the log thread, or before it runs. */
#ifndef STORAGE_UPKEEP_LOG_FLOOR_H
#define STORAGE_UPKEEP_LOG_FLOOR_H

#include "storage/log/log.h"

/* Zeroed, no floor has been applied. */
struct log_floor_state {
    uint64_t digest;     /* of what the index has */
    uint64_t last_place; /* of a node's record, at the last call */
    bool open; /* a floor reaches the end of the log, so it may grow */
};

/* Make `floors` the log's floors; those of one namespace are adjacent. Call it
 * with `changed` when the list has changed, before the windows grow. Call it
 * without now and then, as a node that catches up gets older events. RC_IO. */
int log_floor_apply(struct log *log,
                    struct log_floor_state *state,
                    const struct log_floor *floors,
                    size_t count,
                    bool changed,
                    struct why *why);

#endif
