/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an archive's file, and the functions that read it. Private to
 * this folder. Errors are those of LMDB unless base/archive.h names them. */
#ifndef STORAGE_ARCHIVE_ARCHIVE_READ_H
#define STORAGE_ARCHIVE_ARCHIVE_READ_H

#include "storage/archive/archive_file.h"

#include <limits.h>
#include <lmdb.h>
#include <pthread.h>

enum archive_database {
    ARCHIVE_ITEMS,
    ARCHIVE_INDEX,
    ARCHIVE_SPANS,
    ARCHIVE_META,
    ARCHIVE_DATABASES,
};

enum { ARCHIVE_META_FORMAT, ARCHIVE_META_FORGOTTEN, ARCHIVE_META_MANIFEST };

struct archive_file {
    struct archive archive;
    struct archive_file_options options;
    char dir[PATH_MAX];
    char path[PATH_MAX];
    pthread_rwlock_t lock; /* exclusive while `env` or its map changes */
    MDB_env *env;          /* NULL: there is no file */
    MDB_dbi databases[ARCHIVE_DATABASES];
    struct archive_position examined; /* forget() continues here */
    int broken; /* the error with which the file could not be mapped again */
};

/* Two numbers as they are stored. */
struct archive_pair {
    uint64_t first;
    uint64_t second;
};

static inline uint64_t archive_stamp(struct archive_position p)
{
    return p.time_ms << 16 | p.checksum >> 48;
}

static inline struct archive_pair archive_key(struct archive_position p)
{
    return (struct archive_pair){htobe64(archive_stamp(p)),
                                 htobe64(p.checksum)};
}

/* The position that a key of `items` stands for. */
struct archive_position archive_read_position(MDB_val key);

/* A number of `spans` or `meta`; 0 if it is absent. */
int archive_read_number(MDB_txn *txn, MDB_dbi dbi, uint64_t key, uint64_t *ret);

/* Fill in `options.found`, if that is set and the file has a manifest. */
int archive_read_manifest(const struct archive_file *f, MDB_txn *txn);

/* Begin a read transaction. The caller holds the lock, or is the writer. */
int archive_read_begin(struct archive_file *f, MDB_txn **ret);

/* Set the functions of `a` that read. */
void archive_read_init(struct archive *a);

#endif
