/* SPDX-License-Identifier: Apache-2.0 */
/* Notices that a running node has lost a file with acknowledged data, or its
 * volume, which writes through open descriptors do not.
 *
 * The files are data.mdb, the journal and erasures.mdb. The node holds them
 * open for writing, so their inodes are not reused, a change of their mode or
 * owner has no effect, and an overlay has already copied them up. The directory
 * is not compared, because an overlay may renumber it. It is the node's own
 * while it has that data.mdb. The node can write its other files again, or
 * needs them only to start.
 *
 * The check runs about once a second. If only the journal was deleted or
 * replaced, the node saves its events in data.mdb before it exits, and starts
 * again without a loss. It writes a deleted or replaced `registry` again from
 * memory. */
#ifndef STORAGE_LOG_LOG_WATCH_H
#define STORAGE_LOG_LOG_WATCH_H

#include "storage/log/log.h"

struct log_watch {    /* zeroed at first */
    uint64_t archive; /* the file's identity; 0: it has not existed yet */
    size_t txn_id;
    bool only_journal; /* is lost, so log_finish() can still save its events */
};

/* Compare the files with those of earlier calls, in the log's thread. A fault
 * counts only if it is still there after a pause, for which the call blocks.
 * RC_IO: the node must exit, and `why` names the file. */
[[nodiscard]] int log_watch_check(struct log_watch *w,
                                  struct log *log,
                                  struct why *why);

/* Whether the directory's path no longer leads to the log. Nothing may then be
 * opened or removed by name, because it may be other data. For any thread, and
 * false before the first log_watch_check(). */
bool log_watch_is_displaced(const struct log *log);

#endif
