/* SPDX-License-Identifier: Apache-2.0 */
/* A file of any length that is written once, with the sum of what went into it.
 * Mode 0600, synced. Errors are RC_NO_SPACE and others of file_write(). */
#ifndef CLI_LOG_BACKUP_FILE_H
#define CLI_LOG_BACKUP_FILE_H

#include "src/io/os/file.h"

#include <sodium.h>

#define BACKUP_FILE_SUM_BYTES crypto_hash_sha256_BYTES

struct backup_file {
    const char *path; /* borrowed */
    int fd;
    crypto_hash_sha256_state sum;
};

/* A new file; there must be none. Then take what is written, and end: `rc` is
 * what came of that, and is returned when it is an error. */
int backup_file_begin(struct backup_file *f, const char *path, struct why *why);
int backup_file_take(void *file, struct bytes part, struct why *why);
int backup_file_end(struct backup_file *f,
                    int rc,
                    uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                    struct why *why);

/* All of it from the file `from`. */
int backup_file_copy(const char *from,
                     const char *path,
                     uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                     struct why *why);

#endif
