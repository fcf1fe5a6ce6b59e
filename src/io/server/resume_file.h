/* SPDX-License-Identifier: Apache-2.0 */
/* The resume state on this node's disk: the pieces of resume_format.h, framed
 * as in registry_file.h. Changes are appended, and the file is written anew
 * when it has doubled and is larger than the state. */
#ifndef IO_SERVER_RESUME_FILE_H
#define IO_SERVER_RESUME_FILE_H

#include "cluster/resume/resume_store.h"
#include "src/io/os/file.h"
#include "storage/manifest.h"

#define RESUME_FILE_NAME "resume" /* in the data directory */

struct resume_file {
    char path[FILE_PATH_BYTES_MAX];
    struct resume_store *store;
    struct manifest *manifest;
    size_t bytes;
    size_t first_bytes;      /* when it was written anew */
    struct file_draft draft; /* while it is written anew */
    bool unfinished;         /* a save needs more steps */
    bool closing; /* the next start is faster if it is written anew */
};

/* Read it into a new store. Fails as registry_file_open(). */
[[nodiscard]] int resume_file_open(struct resume_file *f,
                                   const char *data_dir,
                                   struct resume_store *store,
                                   struct manifest *manifest,
                                   struct why *why);

/* Write and sync what has changed. Fails as file_write(). */
[[nodiscard]] int resume_file_save(struct resume_file *f, struct why *why);

/* Begin or continue a save, for a few megabytes unless the file is closing. */
[[nodiscard]] int resume_file_step(struct resume_file *f, struct why *why);

#endif
