/* SPDX-License-Identifier: Apache-2.0 */
/* Where a node's log is, for commands that read it. */
#ifndef CLI_LOG_LOG_DIR_H
#define CLI_LOG_LOG_DIR_H

#include "src/io/os/file.h"
#include "src/io/server/data_dir.h"

#include <stdio.h>

/* `dir`, or dir/data when it is a directory of `weir serve --dev`; into `ret`
 * of FILE_PATH_BYTES_MAX. RC_TOO_LARGE. */
int log_dir_find(const char *dir, char *ret, struct why *why);

/* Open the log in just this directory to read it, beside a node or without one.
 * May return in a child process. Errors as log_open(). */
int log_dir_open(const char *dir, struct log **ret, struct why *why);

/* data_dir_check() with warnings on standard error. `dir` may be a backup, or
 * the target of a restore. */
int log_dir_check(const char *dir,
                  struct log *log,
                  enum data_dir_use use,
                  struct why *why);

/* What a check of all records found, as `weir log --check` says it. */
void log_dir_print_checked(FILE *out, uint64_t good, uint64_t corrupt);

/* For log_options: says how far the reading is. */
void log_dir_progress(uint64_t done, uint64_t all, void *context);

#endif
