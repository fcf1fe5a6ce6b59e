/* SPDX-License-Identifier: Apache-2.0 */
/* Repair: whole records in the place of damaged ones. */
#include "storage/upkeep/log_repair.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_edit.h"

#include <stdlib.h>

/* For each of the trees that a repair writes to. */
#define TREE_PAGES 64

struct repairing {
    struct log *log;
    const struct hole *hole;
    const struct bytes *records;
    size_t count;
    struct log_edit *edit;
    MDB_dbi damaged;
};

static bool get(const struct repairing *r, uint64_t place, MDB_val *ret)
{
    return log_txn_get(r->edit->cursor, MDB_SET_KEY, &place, ret) == 0;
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

/* Without the name and the checksum, only the length is left to compare. A peer
 * may still have superseded events between two values, and one of them must not
 * pass for the lost value. */
static bool is_guess(const struct repairing *r,
                     uint64_t place,
                     MDB_val value,
                     const struct record *record)
{
    struct bytes checksum =
        bytes_from(record->whole, record->whole.len - RECORD_CHECKSUM_BYTES);
    uint64_t value_bytes = 0;

    if (place >= r->log->base_end ||
        bytes_ends_with(bytes_of(value.mv_data, value.mv_size), checksum) ||
        memcmp((const uint8_t *)value.mv_data + RECORD_NAME_OFFSET,
               record->whole.data + RECORD_NAME_OFFSET,
               RECORD_NAME_BYTES) == 0 ||
        index_has(r->log->index, record->channel, place)) {
        return false;
    }
    (void)index_latest_usage(r->log->index, record->channel, &value_bytes);
    return value_bytes > 0 || record->blank != EVENT_NOT_BLANK;
}

/* After a failover, a peer can have another record at the same offset. The
 * index would then give it to the readers of the damaged record's channel. */
static bool has_other_channel(const struct repairing *r,
                              uint64_t place,
                              const struct record *record)
{
    return event_is_engine(record->sequence) &&
           log_corrupt_next(r->log, place, true) != place &&
           !index_has(r->log->index, record->channel, place);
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
            has_other_channel(r, place, record) ||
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
    if (!r->edit->has_room && value.mv_size > LOG_SPLIT_BYTES) {
        value.mv_size = LOG_SPLIT_BYTES; /* more would need adjacent pages */
    }
    copy = alloc_raw(value.mv_size);
    memcpy(copy, value.mv_data, value.mv_size);
    value.mv_data = copy;
    error = mdb_put(r->edit->txn, r->damaged, &key, &value, 0);
    free(copy);
    if (error == 0) {
        error = mdb_cursor_open(r->edit->txn, r->damaged, &cursor);
    }
    if (error != 0) {
        return error;
    }
    while (error == 0 && mdb_stat(r->edit->txn, r->damaged, &stat) == 0 &&
           stat.ms_entries > 1 &&
           (stat.ms_leaf_pages + stat.ms_overflow_pages) * r->log->page_bytes >
               LOG_REPAIR_KEPT_BYTES_MAX) {
        error = mdb_cursor_get(cursor, &key, &oldest, MDB_FIRST);
        error = error == 0 ? mdb_cursor_del(cursor, 0) : error;
    }
    mdb_cursor_close(cursor);
    return error;
}

static int mend(const struct repairing *r,
                enum log_edit_action action,
                uint64_t place,
                const struct record *copy)
{
    int error = set_aside(r, place); /* this moves the cursor there */

    return error != 0 ? error : log_edit_record(r->edit, action, place, copy);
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
            error = mend(r, LOG_EDIT_REPAIR, at, &record);
            place = at;
            sequence = record.sequence;
        }
    }
    return error;
}

/* Damage can give a record the name of a later event. A real copy also has that
 * event's predecessor, or is intact once it gets it. */
static bool is_copy(MDB_val value, const struct record *record)
{
    const size_t at = RECORD_NAME_OFFSET + RECORD_NAME_BYTES;
    const struct bytes damaged = bytes_of(value.mv_data, value.mv_size);
    AUTO_FREE uint8_t *bytes = NULL;
    struct record head;

    check(record_read_head(damaged, &head));
    if (head.predecessor == record->predecessor ||
        record_is_placeholder(damaged)) {
        return true;
    }
    bytes = memcpy(alloc_raw(damaged.len), damaged.data, damaged.len);
    memcpy(bytes + at, record->whole.data + at, RECORD_HEAD_BYTES - at);
    return record_decode(bytes_of(bytes, damaged.len), &head) == 0;
}

/* The damaged record is one that stands further on. */
static int clear(struct repairing *r)
{
    uint64_t place = r->hole->after_place + 1;
    AUTO_FREE uint8_t *copy = NULL;
    struct record record;
    MDB_val value;

    check(get(r, r->hole->whole_place, &value));
    /* find_place() reads other records. */
    copy = memcpy(alloc_raw(value.mv_size), value.mv_data, value.mv_size);
    value.mv_data = copy;
    check(log_read_record(value, &record) == 0);
    if (find_place(r, place - 1, &record) != place || !get(r, place, &value) ||
        !is_copy(value, &record)) {
        return 0;
    }
    return mend(r, LOG_EDIT_CLEAR, place, &record);
}

static int repair(struct log_edit *edit, void *context)
{
    struct repairing *r = context;
    unsigned flags = MDB_CREATE | MDB_INTEGERKEY;
    int error =
        mdb_dbi_open(edit->txn, LOG_REPAIR_DATABASE, flags, &r->damaged);

    r->edit = edit;
    if (error != 0 || !is_there(r)) {
        return error;
    }
    return r->hole->whole_place != 0 ? clear(r)
                                     : mend_all(r, r->records, r->count);
}

int log_repair(struct log *log,
               const struct hole *hole,
               const struct bytes *records,
               size_t count,
               struct why *why)
{
    struct repairing r = {
        .log = log, .hole = hole, .records = records, .count = count};
    struct log_edit_pass pass = {.choose = repair,
                                 .context = &r,
                                 .pages = 2 * TREE_PAGES,
                                 .grows = true};
    int repaired;
    int error = 0;

    for (size_t n = 0; n < count; n++) {
        pass.pages += 2 * (records[n].len / log->page_bytes + 2);
    }
    repaired = log_edit(log, &pass, why);
    if (repaired > 0) {
        log_origin_settle(log);
        error = log_read_events(log, log_lost_mended, NULL);
    }
    return error == 0 ? repaired : log_append_failed(log, error, 0, why);
}
