/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the log of a running node in short transactions, and opens it again
 * whenever the node has detached the reader. Only storage/upkeep includes this.
 * Errors are those of log_open(). */
#ifndef STORAGE_UPKEEP_LOG_LIVE_H
#define STORAGE_UPKEEP_LOG_LIVE_H

#include "storage/log/log_state.h"

struct log_live {
    struct log *indexed; /* borrowed; only its memory can be used */
    struct log *log;     /* has no index; NULL: the next read opens it */
    struct buffer part;  /* as LOG_PART_RECORDS */
    uint64_t next;       /* the place at which the next part begins */
    bool at_end;         /* LMDB had no record after this part */
};

/* LMDB allows a process one environment, so this closes that of `indexed`. */
void log_live_init(struct log_live *l, struct log *indexed);
void log_live_done(struct log_live *l);

/* Close the environment of l->log, and return that log, or NULL. The caller
 * closes it. The next read loads `meta` and the journal again. */
struct log *log_live_release(struct log_live *l);

/* log_read_events() with a step that only copies bytes, because it may see
 * overwritten pages and be ended at any read (log_trap.h). RC_AGAIN: the node
 * has detached the reader, so discard what the step has copied. */
[[nodiscard]] int log_live_try(struct log_live *l,
                               int (*step)(struct log *,
                                           MDB_cursor *,
                                           void *context),
                               void *context,
                               struct why *why);

/* Read the next part, without the journal's records. */
[[nodiscard]] int log_live_read(struct log_live *l, struct why *why);

/* Append an entry to a part. */
void log_live_append(struct buffer *part, uint64_t place, MDB_val value);

/* Free bytes on the log's volume. `ret_growth`: how many more the node's file
 * may take. */
uint64_t log_live_room(const struct log_live *l, uint64_t *ret_growth);

#endif
