/* SPDX-License-Identifier: Apache-2.0 */
/* An archive (base/archive.h) in an LMDB file, which its first item creates.
 * All numbers are big-endian u64. The databases are:
 *
 *     items   stamp, checksum -> the item. A stamp is the item's time, followed
 *             by the 16 highest bits of its hash_checksum()
 *     index   0 for terms, 1 for IDs -> sorted pairs of a key and an inverted
 *             stamp
 *     spans   time >> 18 -> the sum of the checksums in those 4.4 minutes
 *     meta    0 -> the format, 1
 *             1 -> the time before which items were forgotten
 *             2 -> the directory's manifest (storage/manifest.h)
 *
 * No read transaction outlasts a call, so readers do not make the file grow. */
#ifndef STORAGE_ARCHIVE_ARCHIVE_FILE_H
#define STORAGE_ARCHIVE_ARCHIVE_FILE_H

#include "base/archive.h"
#include "storage/manifest.h"

struct archive_file_options {
    const char *dir; /* copied, as the next */
    const char *name;
    bool read_only; /* another process may be writing */
    archive_describe *describe;
    void (*on_failed_read)(const char *reason); /* any thread; may be NULL */
    struct manifest *found;    /* gets the file's manifest; may be NULL */
    struct manifest *manifest; /* even an empty add() stores it; or NULL */
};

/* RC_IO, RC_NO_SPACE, or RC_UNSUPPORTED for a newer format. */
[[nodiscard]] int archive_file_open(const struct archive_file_options *options,
                                    struct archive **ret,
                                    struct why *why);
void archive_file_close(struct archive *a); /* accepts NULL */

/* Append a page of items from `*at` on, and advance that. RC_IO. */
[[nodiscard]] int archive_file_export(struct archive *a,
                                      struct archive_position *at,
                                      struct buffer *items,
                                      struct why *why);

/* Read every page, and compare the index and the sums with the items. RC_IO. */
[[nodiscard]] int archive_file_verify(struct archive *a, struct why *why);

#endif
