/* SPDX-License-Identifier: Apache-2.0 */
/* Zeroes the bytes of an LMDB file that LMDB does not use. This is the only
 * module that knows the layout of LMDB's pages, data version 1. It checks each
 * page before it writes, and never calls LMDB. Errors are errno values. */
#ifndef STORAGE_UPKEEP_LMDB_PAGE_H
#define STORAGE_UPKEEP_LMDB_PAGE_H

#include "base/bytes.h"

struct lmdb_file {
    int fd;
    size_t page_bytes;
    size_t read_count; /* of pages */
    size_t damaged_count;
    bool written;
};

/* A B-tree with 64-bit integer keys, or any other of which all is wanted. */
struct lmdb_range {
    uint64_t from; /* the first key; then the next, or UINT64_MAX at the end */
    uint64_t skip_after;  /* leaves that lie wholly between these two keys */
    uint64_t skip_before; /* are not read */
    size_t read_max;      /* it stops when read_count has reached this */
};

/* Zero the unused parts of the pages of the two trees that every file has, as
 * of the last transaction. ENOTSUP: the file has another layout. */
int lmdb_page_wipe_roots(struct lmdb_file *f, size_t txn_id);

/* The same for a named database. `entry` is its value in the main database.
 * `range` may be NULL. */
int lmdb_page_wipe_tree(struct lmdb_file *f,
                        struct bytes entry,
                        struct lmdb_range *range);

/* Zero the bytes in [from, until) of the file, unless they are zero. */
int lmdb_page_wipe_bytes(struct lmdb_file *f, uint64_t from, uint64_t until);

#endif
