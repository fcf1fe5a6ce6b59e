/* SPDX-License-Identifier: Apache-2.0 */
/* A file of any length that is written once, with the sum of what went into it.
 * Mode 0600, synced. Errors are RC_NO_SPACE and others of file_write(). */
#ifndef CLI_LOG_BACKUP_FILE_H
#define CLI_LOG_BACKUP_FILE_H

#include "src/io/os/file.h"

#include <sodium.h>

#define BACKUP_FILE_SUM_BYTES crypto_hash_sha256_BYTES

/* Copy the file `from` to `path`, which must not exist. */
int backup_file_copy(const char *from,
                     const char *path,
                     uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                     struct why *why);

/* The same with the erasures of the data directory `dir` (backup_erasures.h).
 */
int backup_file_copy_erasures(const char *dir,
                              const char *path,
                              uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                              struct why *why);

/* Pass a file to `each` in parts of up to 1 MB, until that returns an error. */
int backup_file_read(const char *path,
                     int (*each)(void *context, struct bytes, struct why *),
                     void *context,
                     struct why *why);

/* The sum of a file that was written otherwise. */
int backup_file_sum(const char *path,
                    uint8_t ret[BACKUP_FILE_SUM_BYTES],
                    struct why *why);

#endif
