/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the pages of data.mdb that a wipe (storage/upkeep/log_wipe.h) must
 * visit.
 *
 * LMDB never changes a page that is in use. It writes a copy, and lists the old
 * page as free under the transaction's ID. The same happens to the page's
 * ancestors. So a subtree that was wiped stays clean until its root appears in
 * such a list, whatever operation has changed it. LMDB may rewrite a list two
 * transactions later, so each is read before the next transaction begins.
 *
 * Nothing is stored. After a start, or if a list was missed, every page counts
 * as changed. Only the log thread. */
#ifndef STORAGE_LOG_LOG_RESIDUE_H
#define STORAGE_LOG_LOG_RESIDUE_H

#include "storage/index/page_set.h"

#include <lmdb.h>

#define LOG_RESIDUE_FREE_DATABASE 0

struct log;

struct log_residue {
    bool any; /* a record was deleted or replaced since the last wipe began */
    bool complete; /* free pages outside `freed` and `due` are zero */
    size_t txn_id; /* the last that was followed; 0: pages are not tracked */
    struct page_set clean; /* in use, and wiped with all pages below them */
    struct page_set freed; /* since a wipe last ended its walk of the trees */
    struct page_set due;   /* free at that time, and not yet zero */
};

/* Read the list of the last commit. It does nothing before the first wipe. */
void log_residue_follow(struct log *log);

void log_residue_done(struct log_residue *r);

/* The length of a list of free pages, and its n-th page in descending order. */
size_t log_residue_list_count(MDB_val list);
size_t log_residue_list_page(MDB_val list, size_t n);

#endif
