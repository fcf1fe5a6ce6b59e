/* SPDX-License-Identifier: Apache-2.0 */
/* LMDB trusts its pages, and crashes on a wrong one. If the node has detached
 * a reader (log_readers.h) and overwritten its pages, a trap turns the crash
 * into a result. Otherwise the process names the file and the remedy. It exits
 * with 1 if the file is damaged; a crash that may be a bug stays a crash.
 *
 * A step that has crashed releases nothing. Traps may nest, in a process with
 * one thread. */
#ifndef STORAGE_LOG_LOG_TRAP_H
#define STORAGE_LOG_LOG_TRAP_H

#define LOG_TRAP_REMEDY                                                      \
    "move the data directory away, and restore a backup or let a cluster's " \
    "node fetch the data from its peers"
#define LOG_TRAP_ARCHIVE_REMEDY "move it away, or restore a backup"
#define LOG_TRAP_NO_LOG \
    "'%s/data.mdb' is not a weir log, or is damaged; " LOG_TRAP_REMEDY

enum log_trap_result {
    LOG_TRAP_ATTACHED,
    LOG_TRAP_DETACHED, /* the step has returned, perhaps with wrong data */
    LOG_TRAP_CRASHED,  /* it was detached, and has not returned */
};

typedef void log_trap_step(void *context);

/* Run a step that reads an open log. `table_fd` is its lock.mdb, or -1. */
enum log_trap_result log_trap(int table_fd, log_trap_step *step, void *context);

/* Run a step that opens the log in `dir`. */
enum log_trap_result log_trap_open(const char *dir,
                                   log_trap_step *step,
                                   void *context);

/* From now on, report crashes for the log in `dir`. Before threads start. */
void log_trap_install(const char *dir);

/* This thread begins (1) or ends (-1) work on erasures.mdb. */
void log_trap_archive(int step);

/* For mdb_env_set_assert(). */
struct MDB_env;
void log_trap_assertion(struct MDB_env *env, const char *message);

#endif
