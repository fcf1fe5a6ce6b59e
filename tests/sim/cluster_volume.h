/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated node's data directory. Its files are anonymous memory, so no run
 * leaves anything behind.
 *
 * A program that links this module replaces the C library's calls that name,
 * write and sync files, also for LMDB. They act on the mounted volume, and fail
 * as its fault says. A write that succeeds is durable; test_log_power.c covers
 * the loss of unsynced writes. */
#ifndef TESTS_SIM_CLUSTER_VOLUME_H
#define TESTS_SIM_CLUSTER_VOLUME_H

#include "base/bytes.h"

/* The directory exists, and nobody can create a real file in it. */
#define VOLUME_DIR "/proc/self/fd"
#define VOLUME_FILES 5

enum disk_fault {
    DISK_GOOD,
    DISK_FULL,         /* even overwriting fails, as with copy-on-write */
    DISK_FAILS_BEFORE, /* the next write fails and changes nothing */
    DISK_FAILS_AFTER,  /* a sync fails although its writes are durable */
};

/* Zeroed, it is empty. */
struct volume {
    int fds[VOLUME_FILES]; /* 0: the file does not exist */
    unsigned good_syncs;   /* before DISK_FAILS_AFTER strikes */
};

void volume_done(struct volume *v);
void volume_copy(struct volume *to, const struct volume *from);

/* Both stay borrowed until the next call. */
void volume_mount(struct volume *v, enum disk_fault *fault);

/* Overwrite each occurrence of `old` with as many bytes of `with`, in the files
 * or in memory. Returns the number of occurrences. */
size_t volume_replace(struct volume *v, struct bytes old, const uint8_t *with);
size_t volume_replace_in(uint8_t *data,
                         size_t len,
                         struct bytes old,
                         const uint8_t *with);

#endif
