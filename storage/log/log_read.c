/* SPDX-License-Identifier: Apache-2.0 */
/* Reading the log: a page a transaction, which then ends, because LMDB cannot
 * reuse what a reader might still look at. */
#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <errno.h>

/* The log whose map_lock this thread holds. A visitor may read the log too, and
 * must not lock again: it would wait behind a writer that waits for it. */
static _Thread_local const struct log *locked;

static MDB_txn *take_idle(struct log *log)
{
    HOLD(&log->known_lock);

    return log->idle.count > 0 ? log->idle.txns[--log->idle.count] : NULL;
}

/* A transaction that was used before keeps its place in LMDB's table of readers
 * and is cheaper to start. */
static int renew(struct log *log, MDB_txn **ret_txn)
{
    MDB_txn *txn = take_idle(log);
    int error;

    if (txn == NULL) {
        return log_txn_read(log->env, ret_txn);
    }
    error = mdb_txn_renew(txn);
    if (error != 0) {
        mdb_txn_abort(txn);
        return error;
    }
    *ret_txn = txn;
    return 0;
}

static int begin(struct log *log, MDB_txn **ret_txn)
{
    int error;

    if (locked == log) {
        return renew(log, ret_txn);
    }
    pthread_rwlock_rdlock(&log->map_lock);
    error = renew(log, ret_txn);
    if (error == MDB_MAP_RESIZED) {
        /* Beside a running node whose log has grown. */
        pthread_rwlock_unlock(&log->map_lock);
        pthread_rwlock_wrlock(&log->map_lock);
        log_grow_remap(log, 0);
        pthread_rwlock_unlock(&log->map_lock);
        pthread_rwlock_rdlock(&log->map_lock);
        error = renew(log, ret_txn);
    }
    if (error != 0) {
        pthread_rwlock_unlock(&log->map_lock);
    }
    return error;
}

static bool keep_idle(struct log *log, MDB_txn *txn)
{
    HOLD(&log->known_lock);

    if (log->idle.count == LOG_IDLE_READERS_MAX) {
        return false;
    }
    log->idle.txns[log->idle.count++] = txn;
    return true;
}

static void end(struct log *log, MDB_txn *txn)
{
    mdb_txn_reset(txn);
    if (!keep_idle(log, txn)) {
        mdb_txn_abort(txn);
    }
    if (locked != log) {
        pthread_rwlock_unlock(&log->map_lock);
    }
}

int log_read_events(struct log *log,
                    int (*step)(struct log *log,
                                MDB_cursor *cursor,
                                void *context),
                    void *context)
{
    MDB_txn *txn;
    MDB_cursor *cursor;
    int error = log_directory_is_detached(log) ? ESTALE : begin(log, &txn);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_open(txn, log->events, &cursor);
    if (error == 0) {
        const struct log *outer = locked;

        locked = log;
        error = step(log, cursor, context);
        locked = outer;
        mdb_cursor_close(cursor);
    }
    end(log, txn);
    return error;
}

void log_read_close(struct log *log)
{
    while (log->idle.count > 0) {
        mdb_txn_abort(log->idle.txns[--log->idle.count]);
    }
}

int log_read_record(MDB_val value, struct record *ret)
{
    /* A flipped bit in one of LMDB's own pages may name any length. This much
     * is there behind any value: see the reserve in log_grow.c. */
    if (value.mv_size > LOG_RECORD_BYTES_MAX) {
        return RC_CORRUPT;
    }
    return record_decode(bytes_of(value.mv_data, value.mv_size), ret);
}

static bool from_journal(const struct log *log, uint64_t place, MDB_val *ret)
{
    struct bytes record;

    if (!journal_get(&log->journal, place, &record)) {
        return false;
    }
    *ret = (MDB_val){.mv_size = record.len,
                     .mv_data = (void *)(uintptr_t)record.data};
    return true;
}

/* Go on at the first place that is at least `place`. For a moment, LMDB and the
 * journal may both have a record; a walk has then passed it already. */
static int advance(struct log_walker *w, MDB_cursor_op op, uint64_t place)
{
    if (!w->in_journal) {
        int error;

        w->place = place;
        error = log_txn_get(
            w->cursor, op, &w->place, w->places_only ? NULL : &w->value);
        if (error != MDB_NOTFOUND) {
            return error;
        }
        w->in_journal = true;
    }
    w->place = larger(place, w->log->journal.start.place);
    return from_journal(w->log, w->place, &w->value) ? 0 : MDB_NOTFOUND;
}

int log_read_first(struct log_walker *w)
{
    return advance(w, MDB_SET_RANGE, w->place);
}

int log_read_next(struct log_walker *w)
{
    return advance(w, MDB_NEXT, w->place + 1);
}

/* What one transaction is to visit. */
struct page_visit {
    uint64_t from;
    const uint64_t *places;
    size_t place_count;
    log_visit *visit;
    void *context;
    size_t bytes_left;
    bool started;
};

/* One record to the visitor; false ends the page. */
static bool visit_value(struct log *log,
                        struct page_visit *r,
                        uint64_t place,
                        MDB_val value)
{
    struct record record;

    if (r->started && value.mv_size > r->bytes_left) {
        return false;
    }
    if (log_read_record(value, &record) != 0) {
        log_corrupt_note(log, place);
        return true;
    }
    r->started = true;
    r->bytes_left -= smaller(r->bytes_left, value.mv_size);
    return r->visit(place, &record, r->context);
}

static int walk_on(struct log *log, MDB_cursor *cursor, void *context)
{
    struct page_visit *r = context;
    struct log_walker w = {.log = log, .cursor = cursor, .place = r->from};
    int error = log_read_first(&w);

    while (error == 0 && visit_value(log, r, w.place, w.value)) {
        error = log_read_next(&w);
    }
    return error;
}

/* The journal's records after `last`, newest first. False ends the page. */
static bool walk_journal_back(struct log *log,
                              struct page_visit *r,
                              uint64_t last)
{
    uint64_t place = smaller(r->from, journal_end(&log->journal) - 1);
    MDB_val value;

    for (; place > last && from_journal(log, place, &value); place--) {
        if (!visit_value(log, r, place, value)) {
            return false;
        }
    }
    return true;
}

static int walk_back(struct log *log, MDB_cursor *cursor, void *context)
{
    struct page_visit *r = context;
    uint64_t place = r->from;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &place, &value);

    if (error == MDB_NOTFOUND) {
        error = log_txn_get(cursor, MDB_LAST, &place, &value);
        if (!walk_journal_back(log, r, error == 0 ? place : 0)) {
            return error;
        }
    }
    while (error == 0 &&
           (place > r->from || visit_value(log, r, place, value))) {
        error = log_txn_get(cursor, MDB_PREV, &place, &value);
    }
    return error;
}

static int walk_places(struct log *log, MDB_cursor *cursor, void *context)
{
    struct page_visit *r = context;

    for (size_t n = 0; n < r->place_count; n++) {
        uint64_t place = r->places[n];
        MDB_val value;
        int error = from_journal(log, place, &value)
                        ? 0
                        : log_txn_get(cursor, MDB_SET_KEY, &place, &value);

        if (error == MDB_NOTFOUND) {
            continue;
        }
        if (error != 0) {
            return error;
        }
        if (!visit_value(log, r, place, value)) {
            break;
        }
    }
    return 0;
}

static int read_page(struct log *log,
                     int (*walk)(struct log *log,
                                 MDB_cursor *cursor,
                                 void *context),
                     struct page_visit r,
                     struct why *why)
{
    int error = log_read_events(log, walk, &r);

    if (log_error_detached(log, why) != 0) {
        return RC_IO;
    }
    if (error == 0 || error == MDB_NOTFOUND) {
        return 0;
    }
    log_error_why(log, error, "cannot read the log", why);
    return RC_IO;
}

static struct page_visit page_from(uint64_t from,
                                   size_t bytes_max,
                                   log_visit *visit,
                                   void *context)
{
    check(bytes_max <= LOG_PAGE_BYTES_MAX);
    return (struct page_visit){.from = from,
                               .visit = visit,
                               .context = context,
                               .bytes_left = bytes_max};
}

int log_read(struct log *log,
             uint64_t from,
             size_t bytes_max,
             log_visit *visit,
             void *context,
             struct why *why)
{
    return read_page(
        log, walk_on, page_from(from, bytes_max, visit, context), why);
}

struct whole_visit {
    log_visit *visit;
    void *context;
    uint64_t next; /* the place to go on from; 0: the visitor has enough */
};

static bool visit_on(uint64_t place, const struct record *record, void *context)
{
    struct whole_visit *w = context;

    w->next = w->visit(place, record, w->context) ? place + 1 : 0;
    return w->next > 0;
}

int log_read_all(struct log *log,
                 uint64_t from,
                 log_visit *visit,
                 void *context,
                 struct why *why)
{
    struct whole_visit w = {.visit = visit, .context = context, .next = from};
    int rc;

    do { /* a page without a record leaves `next` as it was */
        from = w.next;
        rc = log_read(log, from, LOG_PAGE_BYTES_MAX, visit_on, &w, why);
    } while (rc == 0 && w.next > from);
    return rc;
}

int log_read_back(struct log *log,
                  uint64_t from,
                  size_t bytes_max,
                  log_visit *visit,
                  void *context,
                  struct why *why)
{
    return read_page(
        log, walk_back, page_from(from, bytes_max, visit, context), why);
}

int log_read_places(struct log *log,
                    const uint64_t *places,
                    size_t count,
                    log_visit *visit,
                    void *context,
                    struct why *why)
{
    const struct page_visit r = {.places = places,
                                 .place_count = count,
                                 .visit = visit,
                                 .context = context,
                                 .bytes_left = SIZE_MAX};

    return read_page(log, walk_places, r, why);
}
