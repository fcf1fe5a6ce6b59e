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

struct wipe_step {
    struct log_wipe *wipe;
    struct lmdb_file file;
};

static uint64_t unclean_pages(const struct log *log, uint64_t window_bytes)
{
    uint64_t pages = window_bytes / log->page_bytes;

    return pages - smaller(pages, log->residue.clean.count);
}

bool log_wipe_is_behind(struct log *log)
{
    struct log_stat stat;

    log_residue_follow(log);
    if (!log->residue.complete) {
        return log_grow_used(log) > LOG_WIPE_BACKLOG_BYTES;
    }
    log_stat(log, &stat);
    return unclean_pages(log, stat.window_bytes) + log->residue.freed.count >
           LOG_WIPE_BACKLOG_BYTES / log->page_bytes;
}

void log_wipe_begin(struct log *log, struct log_wipe *w)
{
    if (w->phase != LOG_WIPE_DONE || log->residue.any ||
        log_wipe_is_behind(log)) {
        *w =
            (struct log_wipe){.phase = LOG_WIPE_BUFFERS, .unclean = UINT64_MAX};
        log->residue.any = false;
    }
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
    w->phase = LOG_WIPE_EVENTS;
    return 0;
}

/* Every page in use is clean now, so the others are free. */
static void collect_due(struct log *log)
{
    struct log_residue *r = &log->residue;

    if (!r->complete) {
        page_set_add(&r->freed,
                     LMDB_PAGE_META_COUNT,
                     larger(log->room.file_bytes, log_grow_used(log)) /
                         log->page_bytes);
        r->complete = true;
    }
    page_set_merge(&r->due, &r->freed, &r->clean);
    page_set_done(&r->freed);
}

/* A step also makes up for the pages that were written since the last one, so
 * that the walk ends under any load. */
static int wipe_events(struct log *log, MDB_cursor *cursor, void *context)
{
    struct wipe_step *s = context;
    struct log_wipe *w = s->wipe;
    MDB_txn *txn = mdb_cursor_txn(cursor);
    const uint64_t window_bytes = log_grow_window(log, txn);
    const uint64_t unclean = unclean_pages(log, window_bytes);
    int error;

    if (log->residue.txn_id != 0) {
        s->file.done_max += unclean - smaller(unclean, w->unclean);
    }
    w->txn_id = log->residue.txn_id = mdb_txn_id(txn);
    error = lmdb_page_wipe_trees(&s->file, mdb_txn_id(txn));
    w->unclean = unclean_pages(log, window_bytes);
    if (error == 0) {
        collect_due(log);
        w->damaged_count = s->file.damaged_count;
        w->phase = LOG_WIPE_READERS;
    }
    return error == EAGAIN ? 0 : error;
}

/* Zero the free pages in [from, until). EAGAIN: the step has done enough. */
static int wipe_run(struct log *log,
                    struct lmdb_file *f,
                    uint64_t from,
                    uint64_t until)
{
    int error =
        lmdb_page_wipe_bytes(f, from * f->page_bytes, until * f->page_bytes);

    if (error != 0) {
        return error;
    }
    page_set_remove(&log->residue.due, from, until);
    f->done_count += until - from;
    return f->done_count < f->done_max ? 0 : EAGAIN;
}

/* Only an interrupted commit leaves content beyond the last page. */
static int wipe_tail(struct log *log, struct lmdb_file *f)
{
    const uint64_t end = log->room.file_bytes / log->page_bytes;
    const uint64_t used = log_grow_used(log) / log->page_bytes;
    const uint64_t from = page_set_next(&log->residue.due, used);

    if (from != UINT64_MAX) { /* the file may have shrunk */
        page_set_remove(&log->residue.due, larger(end, used), UINT64_MAX);
    }
    return from < end ? wipe_run(log, f, from, smaller(end, from + STEP_PAGES))
                      : 0;
}

static int wipe_list(struct log *log, struct lmdb_file *f, MDB_val list)
{
    const struct page_set *due = &log->residue.due;
    int error = 0;

    for (size_t n = log_residue_list_count(list); error == 0 && n > 0;) {
        uint64_t from = log_residue_list_page(list, --n);
        uint64_t until = from + 1;

        if (from < LMDB_PAGE_META_COUNT || !page_set_has(due, from)) {
            continue;
        }
        while (n > 0 && log_residue_list_page(list, n - 1) == until &&
               page_set_has(due, until) && until - from < STEP_PAGES) {
            until++;
            n--;
        }
        error = wipe_run(log, f, from, until);
    }
    return error;
}

/* A due page may be in use again, so it is zeroed only if LMDB lists it as
 * reusable. The newest lists come first, and usually have all of them. LMDB
 * reuses the oldest first, so otherwise the older lists are gone. */
static int wipe_lists(struct log *log, struct wipe_step *s, MDB_cursor *cursor)
{
    const uint64_t reusable =
        smaller(mdb_txn_id(mdb_cursor_txn(cursor)), log_readers_oldest(log));
    size_t *freed_by = &s->wipe->next_list;
    MDB_val key = {.mv_size = sizeof(*freed_by), .mv_data = freed_by};
    MDB_val list;
    int error = mdb_cursor_get(
        cursor, &key, &list, *freed_by > 0 ? MDB_SET_RANGE : MDB_LAST);

    while (error == 0 && log->residue.due.count > 0) {
        memcpy(freed_by, key.mv_data, sizeof(*freed_by));
        error = *freed_by < reusable ? wipe_list(log, &s->file, list) : 0;
        error = error ? error : mdb_cursor_get(cursor, &key, &list, MDB_PREV);
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

/* Between two steps, LMDB may move pages from one list to another. So only a
 * search that began at the newest list in this step ends the wipe. */
static int wipe_free(struct log *log, MDB_cursor *events, void *context)
{
    struct wipe_step *s = context;
    const bool resumed = s->wipe->next_list > 0;
    MDB_cursor *cursor;
    int error = mdb_cursor_open(
        mdb_cursor_txn(events), LOG_RESIDUE_FREE_DATABASE, &cursor);

    if (error != 0) {
        return error;
    }
    error = wipe_tail(log, &s->file);
    error = error != 0 ? error : wipe_lists(log, s, cursor);
    mdb_cursor_close(cursor);
    if (error == 0) {
        s->wipe->next_list = 0;
        s->wipe->phase = resumed ? LOG_WIPE_FREE : LOG_WIPE_DONE;
    }
    return error == EAGAIN ? 0 : error;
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
    struct wipe_step s = {.wipe = w,
                          .file = {.page_bytes = log->page_bytes,
                                   .clean = &log->residue.clean,
                                   .done_max = STEP_PAGES}};
    int error = log->failed ? EIO : mdb_env_get_fd(log->env, &s.file.fd);

    if (error == 0 && w->phase == LOG_WIPE_BUFFERS) {
        return wipe_buffers(log, w, why);
    }
    if (error == 0 && w->phase == LOG_WIPE_READERS) {
        error = await_readers(log, w);
    } else if (error == 0 && w->phase == LOG_WIPE_EVENTS) {
        log_residue_follow(log);
        error = log_read_events(log, wipe_events, &s);
    } else if (error == 0 && w->phase == LOG_WIPE_FREE) {
        /* Outlast this node's own readers of earlier transactions. */
        pthread_rwlock_wrlock(&log->map_lock);
        pthread_rwlock_unlock(&log->map_lock);
        error = log_read_events(log, wipe_free, &s);
    }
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
