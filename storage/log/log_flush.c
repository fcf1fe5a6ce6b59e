/* SPDX-License-Identifier: Apache-2.0 */
/* The transaction that puts records at the end of LMDB: the journal's, and a
 * batch that did not go through the journal. It also begins the journal's next
 * generation, so after a crash each record is in exactly one of the two. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

static int put_journal(const struct log *log, MDB_cursor *cursor)
{
    uint64_t place = log->journal.start.place;
    struct bytes record;
    int error = 0;

    for (; error == 0 && journal_get(&log->journal, place, &record); place++) {
        MDB_val value = {.mv_size = record.len,
                         .mv_data = (void *)(uintptr_t)record.data};

        error = log_txn_put(cursor, place, &value, MDB_APPEND);
    }
    return error;
}

static int put_event(MDB_cursor *cursor, uint64_t place, struct event *event)
{
    MDB_val value = {.mv_size = record_len(event)};
    int error;

    if (value.mv_size > LOG_SPLIT_BYTES &&
        log_split_handle(mdb_txn_env(mdb_cursor_txn(cursor))) != 0) {
        AUTO_FREE uint8_t *record = alloc_raw(value.mv_size);

        record_encode(event, record);
        value.mv_data = record;
        return log_txn_put(cursor, place, &value, MDB_APPEND);
    }
    error = log_txn_put(cursor, place, &value, MDB_APPEND | MDB_RESERVE);
    if (error == 0) {
        record_encode(event, value.mv_data);
    }
    return error;
}

static int put_carried(MDB_cursor *cursor, uint64_t place, struct log_carried c)
{
    int error = c.place > 0 ? log_txn_delete(cursor, c.place) : 0;

    return error != 0 ? error : log_txn_put(cursor, place, &c.copy, MDB_APPEND);
}

static int delete_events(MDB_cursor *cursor,
                         struct event *const *events,
                         size_t count)
{
    int error = 0;

    for (size_t n = 0; error == 0 && n < count; n++) {
        error = log_txn_delete(cursor, events[n]->place);
        error = error == MDB_NOTFOUND ? 0 : error; /* it was trimmed */
    }
    return error;
}

static int put_records(struct log *log, MDB_txn *txn, const struct log_flush *f)
{
    MDB_cursor *cursor;
    int error = mdb_cursor_open(txn, log->events, &cursor);

    if (error == 0) {
        error = put_journal(log, cursor);
    }
    log->residue.any |= f->moves;
    if (error == 0 && f->moves) {
        error = delete_events(cursor, f->events, f->count);
    }
    if (error == 0) {
        error = delete_events(cursor, f->abandoned, f->abandoned_count);
    }
    for (size_t n = 0, k = 0;
         error == 0 && n + k < f->count + f->carried_count;) {
        uint64_t place = log->last_place + 1 + n + k;

        error = k < f->carried_count && f->carried[k].rank == n
                    ? put_carried(cursor, place, f->carried[k++])
                    : put_event(cursor, place, f->events[n++]);
    }
    return error;
}

/* What the log is like after the transaction. */
struct flush_result {
    bool engine;
    uint64_t node_place; /* 0: as before */
    bool journaled;
    struct journal_start start;
};

static struct flush_result result_of(const struct log *log,
                                     const struct log_flush *f)
{
    const uint64_t before = log->journal.start.generation;
    struct flush_result r = {
        .engine = log->format.engine ||
                  (f->skip != NULL && event_is_engine(f->skip->sequence)),
        .node_place =
            log->format.engine ? log->journaling.node_place : log->last_place,
        .journaled = log->journal.fd >= 0 && !f->closes,
        .start = {.generation = hash_seeded(bytes_of(&before, sizeof(before)),
                                            log->keys.seed),
                  .place = log->last_place + f->count + f->carried_count + 1,
                  .bytes = log->journal.bytes}};

    r.start.previous = !log->format.journal ? r.start.generation
                       : journal_count(&log->journal) > 0
                           ? before
                           : log->journal.start.previous;
    for (size_t n = 0; n < f->count; n++) {
        if (event_is_engine(f->events[n]->sequence)) {
            r.engine = true;
        } else {
            r.node_place = log->last_place + 1 + n + f->carried_count;
        }
    }
    return r;
}

static int put_state(struct log *log,
                     MDB_txn *txn,
                     const struct log_flush *f,
                     const struct flush_result *r)
{
    uint64_t reserved = larger(log->reservation.stored,
                               f->count > 0 ? log->reservation.next : 0);
    int error = log_meta_save_format(
        log, txn, r->engine, r->journaled ? &r->start : NULL);

    if (error == 0 && r->engine && (r->node_place > 0 || !log->format.engine)) {
        error = log_meta_save_node_place(log, txn, r->node_place);
    }
    if (error == 0) {
        error = log_meta_save_visible(log, txn, f->events, f->count);
    }
    if (error == 0 && reserved > 0) {
        error = log_meta_reserve(log, txn, reserved);
    }
    if (error == 0 && !log->taken.saved) {
        error = log_meta_save_taken(log, txn);
    }
    if (error == 0 && log->spaces.latest) {
        error = log_loss_store_forgotten(log, txn);
    }
    return error;
}

int log_flush_state(struct log *log, MDB_txn *txn)
{
    const struct log_flush f = {.closes = true};
    const struct flush_result r = result_of(log, &f);

    return put_state(log, txn, &f, &r);
}

static int begin_write(struct log *log, MDB_txn **ret_txn)
{
    MDB_envinfo info;
    int error;

    log_residue_follow(log);
    error = mdb_txn_begin(log->env, NULL, 0, ret_txn);
    if (error != 0) {
        return error;
    }
    /* A commit would hide that an older copy was written over the file. */
    mdb_env_info(log->env, &info);
    if (info.me_last_txnid + 1 < mdb_txn_id(*ret_txn)) {
        error = MDB_CORRUPTED;
    } else if (log->manifest != NULL) {
        error = log_meta_save_manifest(log, *ret_txn);
    }
    if (error == 0 && log->sent_eagerly) {
        error = log_meta_save_eager(log, *ret_txn, true, &log->holders);
    }
    return error != 0 ? log_txn_end(*ret_txn, error) : 0;
}

static int commit_all(struct log *log,
                      const struct log_flush *f,
                      const struct flush_result *r)
{
    MDB_txn *txn;
    int error = begin_write(log, &txn);

    if (error != 0) {
        return error;
    }
    error = put_records(log, txn, f);
    if (error == 0 && log->room.exhausted && f->count > 0 && !f->moves &&
        !log_grow_keeps_reserve(log, txn)) {
        error = MDB_MAP_FULL;
    }
    if (error == 0 && (f->skip != NULL || f->abandoned_count > 0)) {
        bool engine; /* put_state() saves the format again */

        error = log_meta_save_origins(log, txn, f->skip, &engine);
    }
    return log_txn_end(txn, error != 0 ? error : put_state(log, txn, f, r));
}

int log_flush(struct log *log, const struct log_flush *f)
{
    const struct flush_result r = result_of(log, f);
    int error = commit_all(log, f, &r);

    if (log_error_is_room(log, error) && log_readers_make_room(log)) {
        error = commit_all(log, f, &r);
    }
    if (error != 0) {
        return error;
    }
    /* Readers whose transaction is older still need the journal's records. */
    pthread_rwlock_wrlock(&log->map_lock);
    journal_restart(&log->journal, r.start);
    pthread_rwlock_unlock(&log->map_lock);
    log->format.journal = r.journaled;
    log->journaling.pages = 0;
    log->journaling.node_place = 0;
    log->format.engine = r.engine;
    log->format.is_older = false;
    log->taken.saved = true;
    log->taken.stepped = log->taken.due = false;
    return 0;
}

/* The journal's records are acknowledged, so they may use the reserve. */
static int flush_journal(struct log *log, bool closes)
{
    const struct log_flush f = {.closes = closes};
    int error = log_flush(log, &f);

    if (error == MDB_MAP_FULL && log_grow_use_reserve(log)) {
        error = log_flush(log, &f);
    }
    return error;
}

int log_flush_begin(struct log *log, MDB_txn **ret_txn)
{
    int error =
        journal_count(&log->journal) > 0 ? flush_journal(log, false) : 0;

    error = error != 0 ? error : begin_write(log, ret_txn);
    if (error != 0 || !log->visible_ahead) {
        return error;
    }
    error = log_meta_save_visible(log, *ret_txn, NULL, 0);
    return error != 0 ? log_txn_end(*ret_txn, error) : 0;
}

int log_flush_origins(struct log *log, const struct vector_entry *skip)
{
    bool engine = false;
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error == 0) {
        error =
            log_txn_end(txn, log_meta_save_origins(log, txn, skip, &engine));
    }
    if (error == 0) {
        log->format.engine = engine;
    }
    return error;
}

/* Pages that a transaction frees can be used by the second one after it, once
 * no reader is older than the first: be the first, and outlast the readers, so
 * that an append which waits for the pages is the second. */
int log_flush_release_pages(struct log *log)
{
    int error = log_flush_origins(log, NULL);

    if (error == MDB_MAP_FULL && log_grow_use_reserve(log)) {
        error = log_flush_origins(log, NULL);
    }
    pthread_rwlock_wrlock(&log->map_lock);
    pthread_rwlock_unlock(&log->map_lock);
    return error;
}

/* The database gets a transaction of its own, so that every reader that sees a
 * split record has the handle. */
static int create_parts(struct log *log)
{
    MDB_dbi parts;
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error != 0) {
        return error;
    }
    pthread_rwlock_wrlock(&log->map_lock);
    error = log_txn_end(txn, log_split_open(txn, MDB_CREATE, &parts));
    log_split_set_handle(log->env, error == 0 ? parts : 0);
    pthread_rwlock_unlock(&log->map_lock);
    return error;
}

int log_flush_split(struct log *log)
{
    int error = create_parts(log);

    return error == MDB_MAP_FULL && log_grow_use_reserve(log)
               ? create_parts(log)
               : error;
}

int log_flush_journal(struct log *log)
{
    return flush_journal(log, false);
}

int log_flush_close(struct log *log)
{
    int error = log->format.journal || log->format.is_older
                    ? flush_journal(log, true)
                    : 0;

    if (error == 0) {
        log_journal_remove(log);
    }
    return error;
}
