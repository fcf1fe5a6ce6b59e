/* SPDX-License-Identifier: Apache-2.0 */
/* Reading a log whose node may detach the reader (log_readers.h). The node then
 * overwrites pages in the middle of a read, which can crash LMDB. A trap turns
 * such a crash into a result. Other crashes stay crashes.
 *
 * A step that has crashed releases nothing. Traps may nest, in a process with
 * one thread. */
#ifndef STORAGE_LOG_LOG_TRAP_H
#define STORAGE_LOG_LOG_TRAP_H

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

/* End the running step as crashed if it is detached, and otherwise return. */
void log_trap_escape(void);

#endif
