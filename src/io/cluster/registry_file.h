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
 * A node ends each write with a piece that has only the key ".manifest".
 *
 * An append that a crash has torn was never said to be kept. It is cut short,
 * or some of its sectors read as zeros. Its first bad piece and all later ones
 * are passed over; so are those that wait for it (registry_hear()). Zeros count
 * as damage if the manifests show that they precede the last append. */
#ifndef IO_CLUSTER_REGISTRY_FILE_H
#define IO_CLUSTER_REGISTRY_FILE_H

#include "base/why.h"
#include "cluster/shared/registry.h"
#include "src/io/os/file.h"
#include "storage/manifest.h"

#define REGISTRY_FILE_NAME "registry" /* in the data directory */
#define REGISTRY_FILE_FIRST_LINE "weir registry 1\n"

struct registry_file {
    char path[FILE_PATH_BYTES_MAX];
    struct registry *registry;
    uint64_t edition; /* up to which it is there */
    size_t bytes;     /* 0: it is to be written anew */
    bool rewrite;     /* the next save does that, even without a change */
    bool touch;       /* the next save writes at least the manifest */
    struct manifest *manifest; /* NULL: none is written */
};

/* Merge what it has into the registry. RC_CORRUPT, RC_UNSUPPORTED (a newer
 * version), or as file_read(). */
[[nodiscard]] int registry_file_open(struct registry_file *f,
                                     const char *data_dir,
                                     struct registry *registry,
                                     struct why *why);

/* Write and sync what has changed, and tell the registry. As file_write(). */
[[nodiscard]] int registry_file_save(struct registry_file *f, struct why *why);

/* For any file of this form. Give `take` each piece. Fails
 * as registry_file_open(); `damaged` follows "'PATH', " in that message. */
[[nodiscard]] int registry_file_read(const char *path,
                                     const char *damaged,
                                     int (*take)(void *context,
                                                 struct bytes piece),
                                     void *context,
                                     struct why *why);
void registry_file_frame(struct buffer *out, struct bytes piece);

/* Append the piece with the manifest for the next write to `file`. */
void registry_file_frame_manifest(struct buffer *out,
                                  const struct manifest *m,
                                  enum manifest_file file);

/* A `take` that decodes each manifest into a struct manifest. */
[[nodiscard]] int registry_file_take_manifest(void *manifest,
                                              struct bytes piece);

#endif
