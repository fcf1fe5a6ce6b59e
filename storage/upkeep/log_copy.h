/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a log: made beside a node that works on it, and made a node's own
 * when they are put to use. */
#ifndef STORAGE_UPKEEP_LOG_COPY_H
#define STORAGE_UPKEEP_LOG_COPY_H

#include "storage/log/log.h"

/* Hand over a log that is open to read only, as it is at one moment, part by
 * part: the bytes of a data.mdb without free pages. `take` returns 0, or an
 * error that ends it, and does not read the log.
 *
 * RC_NO_SPACE: half of the free space on the log's disk is gone, and the log
 * may need the rest; the copy may be on that disk.
 * RC_IO, RC_CORRUPT: the log cannot be read, or the node has detached it
 * (log_error_detached()). `take` gets no part that was read after that. */
int log_copy(struct log *log,
             int (*take)(void *context, struct bytes part, struct why *why),
             void *context,
             struct why *why);

/* The file `path` has what log_copy() handed over. Add the events that were
 * still in the journal, so that it is a whole log without one, and sync it. */
int log_copy_finish(struct log *log, const char *path, struct why *why);

/* Make a copy another node than the one it was made of, which may still run, or
 * may have taken events since that others know: `origin` is new. What the log
 * holds stays as it is, events of that other node. Before the log is used. */
int log_copy_rename(struct log *log, uint64_t origin, struct why *why);

#endif
