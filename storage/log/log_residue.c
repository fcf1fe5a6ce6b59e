/* SPDX-License-Identifier: Apache-2.0 */
/* A list of free pages is a count followed by page numbers. */
#include "storage/log/log_residue.h"

#include "base/larger.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

size_t log_residue_list_count(MDB_val list)
{
    size_t count;

    if (list.mv_size < sizeof(count)) {
        return 0;
    }
    memcpy(&count, list.mv_data, sizeof(count));
    return smaller(count, list.mv_size / sizeof(count) - 1);
}

size_t log_residue_list_page(MDB_val list, size_t n)
{
    size_t page;

    memcpy(&page,
           (const uint8_t *)list.mv_data + (n + 1) * sizeof(page),
           sizeof(page));
    return page;
}

void log_residue_done(struct log_residue *r)
{
    page_set_done(&r->clean);
    page_set_done(&r->freed);
    page_set_done(&r->due);
}

static int read_list(struct log_residue *r, MDB_txn *txn, size_t last_page)
{
    size_t txn_id = mdb_txn_id(txn);
    MDB_val key = {.mv_size = sizeof(txn_id), .mv_data = &txn_id};
    MDB_cursor *cursor;
    MDB_val list;
    int error = mdb_cursor_open(txn, LOG_RESIDUE_FREE_DATABASE, &cursor);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_get(cursor, &key, &list, MDB_SET);
    for (size_t n = 0; error == 0 && n < log_residue_list_count(list); n++) {
        size_t page = log_residue_list_page(list, n);

        if (page > last_page) {
            error = MDB_CORRUPTED;
        } else {
            page_set_remove(&r->clean, page, page + 1);
            page_set_add(&r->freed, page, page + 1);
        }
    }
    mdb_cursor_close(cursor);
    return error;
}

/* After an error, the next wipe visits every page, and reports the error if it
 * persists. */
void log_residue_follow(struct log *log)
{
    struct log_residue *r = &log->residue;
    MDB_envinfo info;
    MDB_txn *txn;

    if (r->txn_id == 0) {
        return;
    }
    mdb_env_info(log->env, &info);
    if (info.me_last_txnid == r->txn_id + 1 &&
        log_txn_read(log->env, &txn) == 0) {
        r->txn_id += read_list(r, txn, info.me_last_pgno) == 0;
        mdb_txn_abort(txn);
    }
    if (info.me_last_txnid != r->txn_id) {
        page_set_done(&r->clean);
        r->complete = false;
        r->txn_id = 0;
    }
}
