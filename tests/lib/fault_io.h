/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and syncs that fail when told to: a program that links this puts its
 * own versions before the C library's, also for the libraries it uses. */
#ifndef TESTS_LIB_FAULT_IO_H
#define TESTS_LIB_FAULT_IO_H

#include <stdbool.h>
#include <sys/types.h>

enum fault_kind {
    FAULT_BEFORE, /* fail and do nothing */
    FAULT_AFTER,  /* do it, then say that it failed */
    FAULT_HALF,   /* write half, then say how little it was; syncs fail */
};

struct fault {
    unsigned skip; /* calls that go well first */
    int error;     /* errno of the failure */
    enum fault_kind kind;
    bool stays;  /* all later calls fail as well */
    size_t room; /* if the first to fail is a pwrite(), it writes this much */
};

void fault_io_arm(const struct fault *fault);
void fault_io_disarm(void);
bool fault_io_struck(void); /* since the last arming */

/* Watches what becomes durable: the whole file at a sync (`len` is 0), or a
 * write to a descriptor with O_DSYNC. The data is written but not durable yet
 * during the call. Syncs then do nothing else. NULL: nobody watches. */
void fault_io_watch(void (*on_sync)(int fd, off_t at, size_t len));

#endif
