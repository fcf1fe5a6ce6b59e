/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a log: made beside a node that works on it, and made a node's own
 * when they are put to use. */
#ifndef STORAGE_UPKEEP_LOG_COPY_H
#define STORAGE_UPKEEP_LOG_COPY_H

#include "storage/log/log.h"

/* A copy is written in parts of this size. It notices between two parts that
 * the node has detached it; within one, LMDB may crash on the reused pages. */
#define LOG_COPY_PART_BYTES ((size_t)1 << 20)

/* Says of each readable record whether it is copied as a blank one. */
typedef enum event_blank log_copy_filter(void *context,
                                         uint64_t place,
                                         const struct record *record);

/* Write a log that is open to read only, as it is at one moment, to the new
 * file `path` and sync it: a data.mdb that needs no journal. Only records are
 * copied, so it has no trace of deleted ones. Damaged records stay as they are.
 *
 * RC_NO_SPACE: the copy's disk is full; or half of the free space on the log's
 * disk is gone, and the log may need the rest.
 * RC_IO, RC_CORRUPT: the copy cannot be written, the log cannot be read, or the
 * node has detached it (log_error_detached()). */
int log_copy(struct log *log,
             const char *path,
             log_copy_filter *filter,
             void *context,
             struct why *why);

/* Make a copy another node than the one it was made of, which may still run, or
 * may have taken events since that others know: `origin` is new. What the log
 * holds stays as it is, events of that other node. Before the log is used. */
int log_copy_rename(struct log *log, uint64_t origin, struct why *why);

#endif
