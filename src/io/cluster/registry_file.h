/* SPDX-License-Identifier: Apache-2.0 */
/* The registry on this node's disk: its news, appended as they come, and all of
 * it anew when that is much shorter. There is no file until there is something
 * to keep. Behind the line "weir registry 1" stand pieces:
 *
 *     u32  the length of its news, with all bits turned
 *     u32  that length
 *          registry_news()
 *     u64  hash_checksum() of those
 *
 * A piece that a crash has cut short was never said to be kept, and is passed
 * over; so are those that wait for it (registry_hear()). */
#ifndef IO_CLUSTER_REGISTRY_FILE_H
#define IO_CLUSTER_REGISTRY_FILE_H

#include "base/why.h"
#include "cluster/shared/registry.h"
#include "src/io/os/file.h"

#define REGISTRY_FILE_NAME "registry" /* in the data directory */

/* What a file is called, and the rest of "'PATH', " when it is damaged. */
struct registry_file_kind {
    const char *name;
    const char *damaged;
};

extern const struct registry_file_kind registry_file_main;
extern const struct registry_file_kind registry_file_resume;

struct registry_file {
    char path[FILE_PATH_BYTES_MAX];
    struct registry *registry;
    uint64_t edition; /* up to which it is there */
    size_t bytes;     /* 0: it is to be written anew */
    bool rewrite;     /* the next save does that, even without a change */
};

/* Merge what it has into the registry. RC_CORRUPT, RC_UNSUPPORTED (a newer
 * version), or as file_read(). */
int registry_file_open(struct registry_file *f,
                       const struct registry_file_kind *kind,
                       const char *data_dir,
                       struct registry *registry,
                       struct why *why);

/* Write and sync what has changed, and tell the registry. As file_write(). */
int registry_file_save(struct registry_file *f, struct why *why);

#endif
