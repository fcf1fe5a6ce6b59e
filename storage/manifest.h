/* SPDX-License-Identifier: Apache-2.0 */
/* A manifest ties the files of a data directory together. Each write to one of
 * them includes the node's ID, the number of that write, and the numbers of the
 * last synced writes to the other files. So even after a power cut, no file
 * names a write that another one lacks. src/io/server/data_dir checks that.
 *
 * It is stored as little-endian u64, in the order of the struct. Earlier
 * releases keep the manifests unchanged. */
#ifndef STORAGE_MANIFEST_H
#define STORAGE_MANIFEST_H

#include "base/bytes.h"

#include <endian.h>

enum manifest_file {
    MANIFEST_LOG,
    MANIFEST_REGISTRY,
    MANIFEST_ARCHIVE,
    MANIFEST_RESUME,
    MANIFEST_FILES,
};

/* A node's main thread counts the writes, and its log thread reads them. */
struct manifest {
    uint64_t node; /* 0: the file has no manifest */
    _Atomic uint64_t writes[MANIFEST_FILES];
};

#define MANIFEST_WORDS (1 + MANIFEST_FILES)

/* Encode the manifest for that write to `file`. */
static inline struct bytes manifest_encode(const struct manifest *m,
                                           enum manifest_file file,
                                           uint64_t write,
                                           uint64_t ret[MANIFEST_WORDS])
{
    ret[0] = htole64(m->node);
    for (size_t i = 0; i < MANIFEST_FILES; i++) {
        ret[1 + i] = htole64(i == file ? write : m->writes[i]);
    }
    return bytes_of(ret, MANIFEST_WORDS * sizeof(*ret));
}

static inline void manifest_decode(struct bytes value, struct manifest *ret)
{
    uint64_t n;

    ret->node = bytes_take_u64(&value, &n) ? n : 0;
    for (size_t i = 0; i < MANIFEST_FILES; i++) {
        ret->writes[i] = bytes_take_u64(&value, &n) ? n : 0;
    }
}

#endif
