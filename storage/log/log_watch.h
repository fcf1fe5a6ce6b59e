/* SPDX-License-Identifier: Apache-2.0 */
/* Notices that the files of a running node were deleted, replaced or made
 * read-only, which writes through open descriptors do not. While that lasts,
 * the log is suspended: log_append() fails with RC_DENIED, and no file is
 * reopened or removed, because its name may now be that of other data. */
#ifndef STORAGE_LOG_LOG_WATCH_H
#define STORAGE_LOG_LOG_WATCH_H

#include "storage/log/log.h"

#define LOG_WATCH_FILES 12

struct log_watch {                    /* zeroed at first */
    uint64_t inodes[LOG_WATCH_FILES]; /* 0: the file has not existed yet */
    size_t txn_id;
};

/* Compare the files with those of earlier calls, in any one thread. RC_DENIED:
 * the log is suspended. */
int log_watch_check(struct log_watch *w, struct log *log, struct why *why);

#endif
