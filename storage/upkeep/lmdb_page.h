/* SPDX-License-Identifier: Apache-2.0 */
/* Zeroes the bytes of an LMDB file that LMDB does not use. This is the only
 * module that knows the layout of LMDB's pages, data version 1. It checks each
 * page before it writes, and never calls LMDB. Errors are errno values. */
#ifndef STORAGE_UPKEEP_LMDB_PAGE_H
#define STORAGE_UPKEEP_LMDB_PAGE_H

#include "storage/index/page_set.h"

#define LMDB_PAGE_META_COUNT 2 /* the first pages of the file */

struct lmdb_file {
    int fd;
    size_t page_bytes;
    struct page_set *clean;
    size_t done_count; /* of pages and long values that were wiped */
    size_t done_max;
    size_t damaged_count;
    bool written;
};

/* Zero the unused parts of the pages of all databases, as of the last
 * transaction. It skips the subtrees whose root is in `clean`, and adds those
 * that it completes without finding damage.
 * EAGAIN   done_max is reached, and the next call continues
 * ENOTSUP  the file has another layout */
[[nodiscard]] int lmdb_page_wipe_trees(struct lmdb_file *f, size_t txn_id);

/* Zero the bytes in [from, until) of the file, unless they are zero. */
[[nodiscard]] int lmdb_page_wipe_bytes(struct lmdb_file *f,
                                       uint64_t from,
                                       uint64_t until);

#endif
