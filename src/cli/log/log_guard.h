/* SPDX-License-Identifier: Apache-2.0 */
/* A command that the node detaches in the middle of a read may find overwritten
 * pages and crash before it can check (log_error_detached()). The guard turns
 * such a crash into the usual message and status 1. Other crashes stay crashes.
 * Call these functions while the process has one thread. */
#ifndef CLI_LOG_LOG_GUARD_H
#define CLI_LOG_LOG_GUARD_H

/* Guard the log in `dir`, which is about to be opened, instead of any other. */
void log_guard_watch(const char *dir);

/* After such a crash, also remove the unfinished log of the backup `path`, and
 * then the directory `made` unless that is NULL. `made` is borrowed. */
void log_guard_backup(const char *path, const char *made);

#endif
