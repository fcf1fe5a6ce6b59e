/* SPDX-License-Identifier: Apache-2.0 */
/* Repair: whole records in the place of damaged ones. */
#include "storage/upkeep/log_repair.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "storage/index/index_erased.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdlib.h>

/* For each of the trees that a repair writes to. */
#define TREE_PAGES 64

struct mended {
    uint64_t place;
    struct record record;
};

struct repairing {
    struct log *log;
    const struct hole *hole;
    MDB_txn *txn;
    MDB_dbi damaged;
    MDB_cursor *cursor; /* over the events */
    struct mended *mended;
    size_t count;
    bool has_room; /* at the end of the file */
};

static bool get(const struct repairing *r, uint64_t place, MDB_val *ret)
{
    return log_txn_get(r->cursor, MDB_SET_KEY, &place, ret) == 0;
}

/* Whether the log still is as it was when the hole was found. */
static bool is_there(const struct repairing *r)
{
    const struct hole *hole = r->hole;
    struct record record;
    MDB_val value;

    if (hole->whole_place != 0) {
        return get(r, hole->whole_place, &value) &&
               log_read_record(value, &record) == 0 &&
               record.origin == hole->origin && record.sequence == hole->until;
    }
    if (hole->until_place <= r->log->base_end) {
        return true; /* log_origin_fits() checks each record */
    }
    if (hole->until_place == UINT64_MAX) {
        return log_seek_last(r->log, hole->origin) == hole->until;
    }
    if (get(r, hole->until_place, &value) &&
        log_read_record(value, &record) == 0 && record.origin == hole->origin &&
        record.predecessor == hole->until) {
        return true;
    }
    if (hole->until_place - hole->after_place == 2 &&
        get(r, hole->after_place + 1, &value) &&
        record_is_placeholder(bytes_of(value.mv_data, value.mv_size))) {
        return true;
    }
    return hole->until_place - hole->after_place == 2 &&
           log_origin_low(r->log, hole->origin) == hole->until;
}

/* Only the length is left to compare. A peer may still have superseded events
 * between two values, and one of them must not pass for the lost value. */
static bool is_guess(const struct repairing *r,
                     uint64_t place,
                     MDB_val value,
                     const struct record *record)
{
    uint64_t value_bytes = 0;

    if (place >= r->log->base_end ||
        memcmp((const uint8_t *)value.mv_data + RECORD_NAME_OFFSET,
               record->whole.data + RECORD_NAME_OFFSET,
               RECORD_NAME_BYTES) == 0 ||
        index_has(r->log->index, record->channel, place)) {
        return false;
    }
    (void)index_latest_usage(r->log->index, record->channel, &value_bytes);
    return value_bytes > 0 || record->blank != EVENT_NOT_BLANK;
}

static size_t apart(MDB_val value, const struct record *record)
{
    size_t len =
        value.mv_size == record->whole.len ? value.mv_size : RECORD_HEAD_BYTES;

    return bytes_apart(bytes_of(value.mv_data, len),
                       bytes_of(record->whole.data, len));
}

/* Where a record belongs, behind the place `after`: where what is damaged is
 * most like it, as little of it is. 0: nowhere. A length that differs is LMDB's
 * own that is damaged: it is better not touched. */
static uint64_t find_place(const struct repairing *r,
                           uint64_t after,
                           const struct record *record)
{
    uint64_t place = after;
    uint64_t best = 0;
    size_t least = SIZE_MAX;

    while ((place = log_corrupt_next(r->log, place + 1, false)) <
           r->hole->until_place) {
        struct record whole;
        MDB_val value;
        size_t now;

        if (!get(r, place, &value) ||
            !record_may_replace(bytes_of(value.mv_data, value.mv_size),
                                record) ||
            log_read_record(value, &whole) == 0 ||
            is_guess(r, place, value, record)) {
            continue;
        }
        now = apart(value, record);
        if (now < least) {
            best = place;
            least = now;
        }
    }
    return best;
}

/* Keep the damaged bytes, and let go of the oldest of those. */
static int set_aside(const struct repairing *r, uint64_t place)
{
    MDB_val key = {.mv_size = sizeof(place), .mv_data = &place};
    MDB_val oldest;
    MDB_val value;
    MDB_stat stat;
    MDB_cursor *cursor;
    struct record intact;
    uint8_t *copy;
    int error;

    check(get(r, place, &value));
    check(log_read_record(value, &intact) != 0);
    if (!r->has_room && value.mv_size > LOG_SPLIT_BYTES) {
        value.mv_size = LOG_SPLIT_BYTES; /* more would need adjacent pages */
    }
    copy = alloc_raw(value.mv_size);
    memcpy(copy, value.mv_data, value.mv_size);
    value.mv_data = copy;
    error = mdb_put(r->txn, r->damaged, &key, &value, 0);
    free(copy);
    if (error == 0) {
        error = mdb_cursor_open(r->txn, r->damaged, &cursor);
    }
    if (error != 0) {
        return error;
    }
    while (error == 0 && mdb_stat(r->txn, r->damaged, &stat) == 0 &&
           stat.ms_entries > 1 &&
           (stat.ms_leaf_pages + stat.ms_overflow_pages) * r->log->page_bytes >
               LOG_REPAIR_KEPT_BYTES_MAX) {
        error = mdb_cursor_get(cursor, &key, &oldest, MDB_FIRST);
        error = error == 0 ? mdb_cursor_del(cursor, 0) : error;
    }
    mdb_cursor_close(cursor);
    return error;
}

/* A trim has kept the record only because it might have been a value. The index
 * cannot hold an ordinary event before trimmed ones of its channel. */
static bool is_trimmed(struct log *log,
                       uint64_t place,
                       const struct record *record)
{
    return place < log->base_end &&
           !index_window_is_latest(log->index, record->channel);
}

static int mend(struct repairing *r,
                uint64_t place,
                const struct record *record)
{
    MDB_val value = {.mv_size = record->whole.len,
                     .mv_data = (void *)(uintptr_t)record->whole.data};
    unsigned format = log_format_for(
        record->sequence, record->time_ms, record->end, record->blank);
    int error = set_aside(r, place);

    if (error == 0 && format > 0) {
        error = log_meta_allow(r->log, r->txn, format);
    }
    if (error == 0) {
        error = is_trimmed(r->log, place, record)
                    ? log_txn_delete(r->cursor, place)
                    : log_txn_put(r->cursor, place, &value, 0);
    }
    if (error == 0) {
        r->mended[r->count++] =
            (struct mended){.place = place, .record = *record};
    }
    return error;
}

/* Whether it is one that the hole misses, after that of `sequence`. */
static bool is_missed(const struct repairing *r,
                      struct bytes bytes,
                      uint64_t sequence,
                      struct record *ret)
{
    return record_decode(bytes, ret) == 0 && !ret->gone &&
           ret->origin == r->hole->origin && ret->sequence > sequence &&
           ret->sequence <= r->hole->until;
}

/* Whether one that comes later is more like what is damaged there: the place of
 * this one has left the log. */
static bool is_anothers(const struct repairing *r,
                        uint64_t place,
                        const struct record *record,
                        const struct bytes *later,
                        size_t count)
{
    struct record other;
    MDB_val value;

    check(get(r, place, &value));
    for (size_t n = 0; n < count; n++) {
        if (is_missed(r, later[n], record->sequence, &other) &&
            other.whole.len == record->whole.len &&
            apart(value, &other) < apart(value, record)) {
            return true;
        }
    }
    return false;
}

static int mend_all(struct repairing *r,
                    const struct bytes *records,
                    size_t count)
{
    uint64_t sequence = r->hole->after;
    uint64_t place = r->hole->after_place;
    int error = 0;

    for (size_t n = 0; error == 0 && n < count; n++) {
        struct record record;
        uint64_t at;

        if (!is_missed(r, records[n], sequence, &record)) {
            continue;
        }
        at = find_place(r, place, &record);
        if (at != 0 &&
            log_origin_fits(r->log, record.origin, record.sequence, at) &&
            !is_anothers(r, at, &record, records + n + 1, count - n - 1)) {
            check(at > place && at < r->hole->until_place);
            error = mend(r, at, &record);
            place = at;
            sequence = record.sequence;
        }
    }
    return error;
}

/* The damaged record is one that stands further on. */
static int clear(struct repairing *r)
{
    uint64_t place = r->hole->after_place + 1;
    AUTO_FREE uint8_t *copy = NULL;
    struct record record;
    MDB_val value;
    int error;

    check(get(r, r->hole->whole_place, &value));
    /* find_place() reads other records. */
    copy = memcpy(alloc_raw(value.mv_size), value.mv_data, value.mv_size);
    value.mv_data = copy;
    check(log_read_record(value, &record) == 0);
    if (find_place(r, place - 1, &record) != place) {
        return 0;
    }
    error = set_aside(r, place);
    if (error == 0) {
        error = log_txn_delete(r->cursor, place);
    }
    r->mended[r->count++] = (struct mended){.place = place};
    return error;
}

static int repair(struct repairing *r,
                  const struct bytes *records,
                  size_t count)
{
    unsigned flags = MDB_CREATE | MDB_INTEGERKEY;
    int error = log_flush_begin(r->log, &r->txn);

    if (error != 0) {
        return error;
    }
    error = mdb_dbi_open(r->txn, LOG_REPAIR_DATABASE, flags, &r->damaged);
    if (error == 0) {
        error = mdb_cursor_open(r->txn, r->log->events, &r->cursor);
    }
    if (error == 0 && is_there(r)) {
        error =
            r->hole->whole_place != 0 ? clear(r) : mend_all(r, records, count);
    }
    if (error != 0 || r->count == 0) {
        mdb_txn_abort(r->txn);
        return error;
    }
    return mdb_txn_commit(r->txn);
}

/* A record that was damaged when the log opened is in no table; one that was
 * whole then, in all of them. */
static void settle(struct log *log, const struct mended *m)
{
    const struct record *record = &m->record;
    const struct log_mark event = {.sequence = record->sequence,
                                   .predecessor = record->predecessor,
                                   .place = m->place};

    index_erased_forget(log->index, record->channel, m->place);
    if (!index_has(log->index, record->channel, m->place)) {
        index_add(log->index, record->channel, m->place, record_weight(record));
        log_table_candidate(log, m->place, record);
        log_table_show(log, &log->visible);
    }
    log_find_forget(log, record_key_digest(record), m->place);
    log_find_add(log, record_key_digest(record), m->place);
    log_find_link(log);
    index_window_mark(log->index, INDEX_TO_SCRUB, m->place);
    index_window_mark(log->index, INDEX_TO_ERASE, m->place);
    index_window_mark(log->index, INDEX_TO_SKIP, m->place);
    if (is_trimmed(log, m->place, record)) {
        index_leave(
            log->index, record->channel, record->origin, record->sequence);
        log_table_remove(log, m->place, record);
        log_origin_base(log, record->origin, record->sequence, 0);
    } else if (m->place < log->base_end) {
        log_origin_base(log, record->origin, record->sequence, m->place);
    } else {
        log_origin_insert(log, record->origin, &event);
    }
}

static bool remove_cleared(uint64_t whole_place,
                           const struct record *record,
                           void *context)
{
    const struct repairing *r = context;

    (void)whole_place;
    log_table_remove(r->log, r->hole->after_place + 1, record);
    return true;
}

int log_repair(struct log *log,
               const struct hole *hole,
               const struct bytes *records,
               size_t count,
               struct why *why)
{
    struct repairing r = {.log = log, .hole = hole};
    uint64_t pages = 2 * TREE_PAGES;
    int error;

    check(!log->read_only);
    if (log->failed) {
        return log_error_before(log, why);
    }
    for (size_t n = 0; n < count; n++) {
        pages += 2 * (records[n].len / log->page_bytes + 2);
    }
    r.has_room = log_grow_prepare(log, log->journaling.pages + pages);
    r.mended = alloc_zero((count + 1) * sizeof(r.mended[0]));
    log_residue_note(log);
    error = repair(&r, records, count);
    for (size_t n = 0; error == 0 && n < r.count; n++) {
        if (hole->whole_place != 0) {
            (void)log_read_places(
                log, &hole->whole_place, 1, remove_cleared, &r, NULL);
        } else {
            settle(log, &r.mended[n]);
        }
        log_corrupt_forget(log, r.mended[n].place);
    }
    free(r.mended);
    if (error == 0 && r.count > 0) {
        log_origin_settle(log);
        error = log_read_events(log, log_lost_mended, NULL);
    }
    return error == 0 ? (int)r.count
                      : log_append_failed(log, error, pages, why);
}
