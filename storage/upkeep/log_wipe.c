/* SPDX-License-Identifier: Apache-2.0 */
/* The order matters. Once the buffers are clean, LMDB writes only clean pages,
 * because it copies no gaps. It may free a page before the wipe has reached it,
 * so the free pages come last. */
#include "storage/upkeep/log_wipe.h"

#include "base/check.h"
#include "base/larger.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/lmdb_page.h"
#include "storage/upkeep/log_repair.h"

#include <errno.h>
#include <unistd.h>

#define STEP_PAGES 1024

/* A step looks for free pages among so many. */
#define SPAN_PAGES 32768

/* A deletion also rewrites neighboring leaves, which hold fewer records. */
#define NEIGHBOR_RECORDS 1024

#define FREE_DATABASE 0

struct wipe_step {
    struct log_wipe *wipe;
    struct lmdb_file file;
};

void log_wipe_begin(struct log *log, struct log_wipe *w)
{
    if (w->phase == LOG_WIPE_DONE && !log->residue.any) {
        return;
    }
    if (w->phase == LOG_WIPE_DONE) {
        w->from = w->damaged_count > 0 ? 0 : w->last_place;
    }
    w->from = smaller(w->from, log->residue.from);
    w->phase = LOG_WIPE_BUFFERS;
    w->next = w->damaged_count = 0;
    log->residue = (struct log_residue){.from = UINT64_MAX};
}

static int drop_damaged(struct log *log)
{
    MDB_dbi damaged;
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error != 0) {
        return error;
    }
    error = mdb_dbi_open(txn, LOG_REPAIR_DATABASE, 0, &damaged);
    error = log_txn_end(txn, error != 0 ? error : mdb_drop(txn, damaged, 1));
    return error == MDB_NOTFOUND ? 0 : error;
}

static int wipe_buffers(struct log *log, struct log_wipe *w, struct why *why)
{
    int error = drop_damaged(log);

    error = error != 0 ? error : log_flush_journal(log);
    check(error != 0 || !log_append_waits(log));
    error = error != 0 ? error : log_journal_wipe(log);
    if (error != 0) {
        return log_error_end(log, error, "cannot wipe the log", why);
    }
    if (log_readers_reopen(log, why) != 0) {
        return RC_AGAIN;
    }
    check(log->last_place >= w->last_place); /* places never go back */
    w->last_place = log->last_place;
    w->phase = LOG_WIPE_EVENTS;
    return 0;
}

/* The place NEIGHBOR_RECORDS after or before the first record from `place` on;
 * or as far as there are any. */
static uint64_t neighbor(MDB_cursor *cursor, uint64_t place, MDB_cursor_op op)
{
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &place, &value);

    error = error != 0 ? log_txn_get(cursor, MDB_LAST, &place, &value) : 0;
    for (size_t n = 0; error == 0 && n < NEIGHBOR_RECORDS; n++) {
        error = log_txn_get(cursor, op, &place, &value);
    }
    return place;
}

static int wipe_database(struct wipe_step *s,
                         MDB_txn *txn,
                         const char *name,
                         struct lmdb_range *range)
{
    MDB_val key = {.mv_size = strlen(name), .mv_data = (void *)(uintptr_t)name};
    MDB_val entry;
    MDB_dbi root;
    int error = mdb_dbi_open(txn, NULL, 0, &root);

    error = error != 0 ? error : mdb_get(txn, root, &key, &entry);
    return error != 0
               ? error
               : lmdb_page_wipe_tree(
                     &s->file, bytes_of(entry.mv_data, entry.mv_size), range);
}

static int wipe_events(struct log *log, MDB_cursor *cursor, void *context)
{
    struct wipe_step *s = context;
    MDB_txn *txn = mdb_cursor_txn(cursor);
    struct lmdb_range range = {.from = s->wipe->next,
                               .skip_after = neighbor(cursor, 0, MDB_NEXT),
                               .skip_before =
                                   neighbor(cursor, s->wipe->from, MDB_PREV),
                               .read_max = STEP_PAGES};
    int error = 0;

    (void)log;
    if (range.from == 0) {
        error = lmdb_page_wipe_roots(&s->file, mdb_txn_id(txn));
        error = error != 0 ? error : wipe_database(s, txn, "meta", NULL);
    }
    error = error != 0 ? error : wipe_database(s, txn, "events", &range);
    if (error == 0) {
        s->wipe->next = range.from == UINT64_MAX ? 0 : range.from;
        s->wipe->phase =
            range.from == UINT64_MAX ? LOG_WIPE_READERS : LOG_WIPE_EVENTS;
        s->wipe->txn_id = mdb_txn_id(txn);
    }
    return error;
}

/* Note the span's pages that transactions before `txn_id` have freed. An entry
 * of LMDB's list is a count and page numbers, which descend. */
static int find_free(MDB_txn *txn, size_t txn_id, uint64_t first, bool *ret)
{
    MDB_cursor *cursor;
    MDB_val key;
    MDB_val list;
    int error = mdb_cursor_open(txn, FREE_DATABASE, &cursor);

    if (error != 0) {
        return error;
    }
    while ((error = mdb_cursor_get(cursor, &key, &list, MDB_NEXT)) == 0) {
        const size_t size = sizeof(size_t);
        size_t freed_by;
        size_t count;
        size_t page;

        memcpy(&freed_by, key.mv_data, size);
        memcpy(&count, list.mv_data, size);
        for (size_t n = smaller(count, list.mv_size / size - 1);
             n > 0 && freed_by < txn_id;
             n--) {
            memcpy(&page, (const uint8_t *)list.mv_data + n * size, size);
            if (page >= first + SPAN_PAGES) {
                break;
            }
            if (page >= first) {
                ret[page - first] = true;
            }
        }
    }
    mdb_cursor_close(cursor);
    return error == MDB_NOTFOUND ? 0 : error;
}

/* The pages that LMDB itself would reuse now, and those beyond its last. Only a
 * commit that a crash interrupted writes there, so one wipe of them is enough.
 */
static int wipe_free(struct log *log, MDB_cursor *cursor, void *context)
{
    struct wipe_step *s = context;
    struct log_wipe *w = s->wipe;
    MDB_txn *txn = mdb_cursor_txn(cursor);
    const uint64_t first = w->next;
    const uint64_t used = log_grow_used(log) / log->page_bytes;
    const uint64_t pages =
        w->tail_clean ? used : log->room.file_bytes / log->page_bytes;
    const uint64_t end = smaller(first + SPAN_PAGES, pages);
    bool is_free[SPAN_PAGES] = {false};
    int error = find_free(
        txn, smaller(mdb_txn_id(txn), log_readers_oldest(log)), first, is_free);

    while (error == 0 && w->next < end && s->file.read_count < STEP_PAGES) {
        uint64_t until = w->next;

        while (until < smaller(end, w->next + STEP_PAGES) &&
               (until >= used || is_free[until - first])) {
            until++;
        }
        error = lmdb_page_wipe_bytes(
            &s->file, w->next * log->page_bytes, until * log->page_bytes);
        w->next = error != 0 ? w->next : larger(until, w->next + 1);
    }
    w->phase = w->next >= pages ? LOG_WIPE_DONE : LOG_WIPE_FREE;
    w->tail_clean |= w->phase == LOG_WIPE_DONE;
    return error;
}

/* Pages are reusable from the second transaction after the one that freed
 * them, and once no reader is older than that. */
static int await_readers(struct log *log, struct log_wipe *w)
{
    MDB_envinfo info;

    mdb_env_info(log->env, &info);
    if (info.me_last_txnid == w->txn_id) {
        return log_flush_journal(log);
    }
    if (log_readers_oldest(log) > w->txn_id) {
        w->phase = LOG_WIPE_FREE;
    }
    return 0;
}

int log_wipe_step(struct log *log, struct log_wipe *w, struct why *why)
{
    struct wipe_step s = {.wipe = w, .file.page_bytes = log->page_bytes};
    int error = log->failed ? EIO : mdb_env_get_fd(log->env, &s.file.fd);

    if (error == 0 && w->phase == LOG_WIPE_BUFFERS) {
        return wipe_buffers(log, w, why);
    }
    if (error == 0 && w->phase == LOG_WIPE_READERS) {
        error = await_readers(log, w);
    } else if (error == 0 && w->phase == LOG_WIPE_EVENTS) {
        error = log_read_events(log, wipe_events, &s);
    } else if (error == 0 && w->phase == LOG_WIPE_FREE) {
        /* Outlast this node's own readers of earlier transactions. */
        pthread_rwlock_wrlock(&log->map_lock);
        pthread_rwlock_unlock(&log->map_lock);
        error = log_read_events(log, wipe_free, &s);
    }
    w->damaged_count += s.file.damaged_count;
    if (s.file.written && fdatasync(s.file.fd) != 0) {
        error = EIO;
    }
    if (error == ENOTSUP) {
        return why_set(
            why,
            RC_UNSUPPORTED,
            "cannot wipe the log '%s': %s has an unknown page layout",
            log->dir,
            mdb_version(NULL, NULL, NULL));
    }
    return error == 0 ? 0
                      : log_error_end(log, error, "cannot wipe the log", why);
}
