/* SPDX-License-Identifier: Apache-2.0 */
/* Each action has three parts: note_loss(), write_record() and settle(). */
#include "storage/upkeep/log_edit.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_erased.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_usage.h"
#include "storage/index/index_window.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_retries.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* Each may copy a page. */
#define PLACES_IN_RESERVE 64

/* In `changes`, the channel follows it. Of the record's other views only the
 * lengths stay valid, except in a repair. */
struct record_change {
    enum log_edit_action action;
    uint64_t place;
    uint64_t key_digest;
    struct record record;
};

static bool take_change(struct bytes *rest, struct record_change *ret)
{
    if (!bytes_take_copy(rest, sizeof(*ret), ret)) {
        return false;
    }
    check(bytes_take(rest, ret->record.channel.len, &ret->record.channel));
    return true;
}

static enum index_role role_of(struct log *log, const struct record_change *c)
{
    return log->spaces.latest
               ? index_latest_role(log->index, c->record.channel, c->place)
               : INDEX_ORDINARY;
}

/* A late retry of a superseded value must still find its key, and a reader
 * that lacks a removal must learn that it is lost. */
static void note_superseded(struct log *log, const struct record_change *c)
{
    const struct record *record = &c->record;
    enum index_role role = role_of(log, c);

    check(role != INDEX_VALUE && role != INDEX_CANDIDATE);
    if (role != INDEX_ORDINARY) {
        log_retries_keep(log, c->place, record);
    }
    if (role == INDEX_LAST_REMOVAL) {
        log_loss_note(
            log, &(struct log_loss){LOG_LOSS_REMOVAL, record, c->place, 0});
        index_latest_forget(log->index, record->channel, c->place);
    }
}

static void note_loss(struct log_edit *edit, const struct record_change *c)
{
    const struct record *r = &c->record;
    struct log *log = edit->log;

    if (!edit->loses) {
        HOLD(&log->known_lock);

        log_loss_begin(log);
        edit->loses = true;
    }
    if (c->action == LOG_EDIT_KEEP) {
        log_loss_note(log, &(struct log_loss){LOG_LOSS_BASE, r, c->place, 0});
    } else if (c->action == LOG_EDIT_RETIRE) {
        check(!log_origin_is_configured(log, r->origin));
        log_origin_lose(log, r->origin, r->sequence);
    } else if (c->action == LOG_EDIT_GIVE_UP) {
        check(c->place < log->base_end);
        if (log_corrupt_may_be_value(log, c->place)) {
            log_loss_note(log, &(struct log_loss){.kind = LOG_LOSS_VALUES});
        }
    } else if (r->channel.len > 0 && !r->gone) {
        note_superseded(log, c);
        if (c->action == LOG_EDIT_SWEEP) { /* LOG_EDIT_KEEP noted the rest */
            check(c->place < log->base_end);
        } else {
            log_loss_note(log,
                          &(struct log_loss){LOG_LOSS_DELETED, r, c->place, 0});
        }
    }
}

static int put(struct log_edit *edit, uint64_t place, struct bytes record)
{
    MDB_val value = {record.len, (void *)(uintptr_t)record.data};

    return log_txn_put(edit->cursor, place, &value, 0);
}

/* A blank record keeps its name, predecessor, weight and key digest. */
static int write_blank(struct log_edit *edit, const struct record_change *c)
{
    const struct record *r = &c->record;
    struct log *log = edit->log;
    bool erased = c->action == LOG_EDIT_BLANK_ERASED;
    uint8_t room[RECORD_BLANK_BYTES_MAX];
    struct bytes blank = record_encode_blank(
        r, erased ? EVENT_BLANK_ERASED : EVENT_BLANK_EXPIRED, room);

    check(!r->gone && blank.len <= sizeof(room));
    check(memcmp(room + RECORD_NAME_OFFSET,
                 r->whole.data + RECORD_NAME_OFFSET,
                 RECORD_HEAD_BYTES - RECORD_NAME_OFFSET) == 0);
    check(c->action != LOG_EDIT_BLANK_EXPIRED ||
          role_of(log, c) != INDEX_VALUE);
    if (erased) {
        index_window_mark(log->index, INDEX_TO_SKIP, c->place);
    }
    if (log->spaces.latest && c->action != LOG_EDIT_BLANK_VALUE) {
        index_latest_release(log->index, r->channel, c->place, r->sequence, 0);
    }
    return put(edit, c->place, blank);
}

/* A trim has kept the record only because it might have been a value. The index
 * cannot list an ordinary event before trimmed ones of its channel. */
static bool is_trimmed(struct log *log, const struct record_change *c)
{
    return c->place < log->base_end &&
           !index_window_is_latest(log->index, c->record.channel);
}

static int write_record(struct log_edit *edit, const struct record_change *c)
{
    const struct record *r = &c->record;

    switch (c->action) {
    case LOG_EDIT_KEEP:
        check(c->place >= edit->base_end);
        edit->base_end = c->place + 1;
        return 0;
    case LOG_EDIT_EVICT:
    case LOG_EDIT_EVICT_EXPIRED:
        return 0;
    case LOG_EDIT_BLANK_ERASED:
    case LOG_EDIT_BLANK_EXPIRED:
    case LOG_EDIT_BLANK_VALUE:
        return write_blank(edit, c);
    case LOG_EDIT_REPAIR:
        if (is_trimmed(edit->log, c)) {
            break;
        }
        return put(edit, c->place, r->whole);
    case LOG_EDIT_TRIM:
    case LOG_EDIT_SWEEP:
    case LOG_EDIT_GIVE_UP:
    case LOG_EDIT_RETIRE:
    case LOG_EDIT_CLEAR:
        break;
    }
    return log_txn_delete_current(edit->cursor, c->place);
}

int log_edit_record(struct log_edit *edit,
                    enum log_edit_action action,
                    uint64_t place,
                    const struct record *record)
{
    const struct record_change c = {
        action, place, record_key_digest(record), *record};

    buffer_append(&edit->changes, bytes_of(&c, sizeof(c)));
    buffer_append(&edit->changes, record->channel);
    edit->count++;
    log_ahead_edit(edit->txn, edit->log->events, place);
    if (action <= LOG_EDIT_RETIRE) {
        note_loss(edit, &c);
    }
    return write_record(edit, &c);
}

int log_edit_replace(struct log_edit *edit,
                     uint64_t place,
                     const struct record *stand_in)
{
    uint8_t bytes[RECORD_BLANK_BYTES_MAX];
    struct event *event;

    check(edit->loses);
    edit->rewrites = true;
    if (stand_in == NULL) {
        return log_txn_delete(edit->cursor, place);
    }
    check(stand_in->gone && record_len_decoded(stand_in) <= sizeof(bytes));
    log_loss_note(edit->log,
                  &(struct log_loss){LOG_LOSS_REPLACED, stand_in, place, 0});
    event = record_event_new(stand_in);
    record_encode(event, bytes);
    event_unref(event);
    return put(edit, place, bytes_of(bytes, record_len_decoded(stand_in)));
}

/* LMDB halves a page that overflows, so ascending inserts fill pages by half.
 * Two of every five records therefore wait for a second round. A damaged record
 * is copied as it is. */
int log_edit_pack(struct log_edit *edit, uint64_t from, uint64_t until)
{
    CLEANUP(buffer_done) struct buffer copies = {.cap = SIZE_MAX / 4};
    uint64_t place = from;
    MDB_val value;
    int error = log_txn_get(edit->cursor, MDB_SET_RANGE, &place, &value);

    for (; error == 0 && place < until;
         error = log_txn_get(edit->cursor, MDB_NEXT, &place, &value)) {
        if (value.mv_size <= LOG_EDIT_PACKED_BYTES_MAX) {
            buffer_u64(&copies, place);
            buffer_blob(&copies, bytes_of(value.mv_data, value.mv_size));
        }
    }
    error = error == MDB_NOTFOUND ? 0 : error;
    for (unsigned round = 0; round <= 2; round++) {
        struct bytes rest = buffer_view(&copies);
        struct bytes record;

        for (size_t n = 0; error == 0 && bytes_take_u64(&rest, &place) &&
                           bytes_take_blob(&rest, &record);
             n++) {
            if (round == 0) {
                error = log_txn_delete(edit->cursor, place);
            } else if (round == 1 + n % 5 % 2) {
                error = put(edit, place, record);
            }
        }
    }
    edit->rewrites = true;
    return error;
}

/* The index and the base list a record that was intact when the log opened. */
static void settle_given_up(struct log *log, uint64_t place, size_t bytes)
{
    uint8_t channel[UINT8_MAX];
    size_t len = log_corrupt_next(log, place, true) == place
                     ? 0
                     : index_latest_channel(log->index, place, channel);

    if (len > 0) {
        index_remove(log->index, bytes_of(channel, len), place, bytes);
    }
    HOLD(&log->known_lock);
    for (size_t n = 0; n < log->origin_count; n++) {
        struct log_base *b = &log->origins[n].base;
        struct log_base_entry around[2];

        log_base_around(b, place, around);
        if (around[0].place == place) {
            log_base_remove(b, around[0].sequence);
        }
    }
}

static void settle_deleted(struct log *log, const struct record_change *c)
{
    const struct record *r = &c->record;
    bool oldest =
        c->action == LOG_EDIT_TRIM ||
        (c->action == LOG_EDIT_EVICT && !log->evictions.passed_damaged);

    if (r->channel.len == 0) {
        log_corrupt_left(log, c->place);
        return;
    }
    (oldest ? index_drop_first
            : index_remove)(log->index, r->channel, c->place, record_weight(r));
    log_find_forget(log, c->key_digest, c->place);
    if (c->action == LOG_EDIT_TRIM) {
        log_origin_forget(log, r->origin, c->place);
    } else if (c->place < log->base_end && c->action != LOG_EDIT_CLEAR) {
        log_origin_base(log, r->origin, r->sequence, 0);
    }
}

/* A record that was damaged when the log opened is in no table. One that was
 * intact then is in all of them. */
static void settle_repaired(struct log *log, const struct record_change *c)
{
    const struct record *r = &c->record;
    const struct log_mark event = {.sequence = r->sequence,
                                   .predecessor = r->predecessor,
                                   .place = c->place};

    index_erased_forget(log->index, r->channel, c->place);
    if (!index_has(log->index, r->channel, c->place)) {
        index_add(log->index,
                  r->channel,
                  c->place,
                  record_weight(r),
                  event_is_engine(r->sequence));
        log_table_candidate(log, c->place, r);
        log_table_show(log, &log->visible);
    }
    log_find_forget(log, c->key_digest, c->place);
    log_find_add(log, c->key_digest, c->place);
    log_find_link(log);
    index_window_mark(log->index, INDEX_TO_SCRUB, c->place);
    index_window_mark(log->index, INDEX_TO_ERASE, c->place);
    index_window_mark(log->index, INDEX_TO_SKIP, c->place);
    if (is_trimmed(log, c)) {
        settle_deleted(log, c);
    } else if (c->place < log->base_end) {
        log_origin_base(log, r->origin, r->sequence, c->place);
    } else {
        log_origin_insert(log, r->origin, &event);
    }
}

/* A record that a trim deletes for another reason than its age may shorten a
 * window. */
static void count_evicted(struct log *log,
                          const struct record_change *c,
                          uint64_t older_than_ms)
{
    const struct record *r = &c->record;
    uint64_t ms =
        log_window_since(log, c->place, r->sequence, log->taken.held_ms);

    if (ms >= older_than_ms && ms < UINT64_MAX && r->channel.len > 0 &&
        !r->blank && !r->gone) {
        index_usage_evict(log->index, r->channel, c->place, ms);
    }
}

static void settle(struct log *log, const struct record_change *c)
{
    const struct record *r = &c->record;

    switch (c->action) {
    case LOG_EDIT_KEEP:
        if (r->origin != 0) {
            log_origin_base(log, r->origin, r->sequence, c->place);
            log_origin_forget(log, r->origin, c->place);
        }
        log->base_end = c->place + 1;
        log->sweep.changes++;
        log->sweep.kept_count++;
        return;
    case LOG_EDIT_BLANK_VALUE:
        index_latest_release(log->index, r->channel, c->place, r->sequence, 0);
        return;
    case LOG_EDIT_BLANK_ERASED:
    case LOG_EDIT_BLANK_EXPIRED:
        return;
    case LOG_EDIT_REPAIR:
        settle_repaired(log, c);
        break;
    case LOG_EDIT_GIVE_UP:
        settle_given_up(log, c->place, r->whole.len);
        log_corrupt_left(log, c->place);
        break;
    case LOG_EDIT_TRIM:
    case LOG_EDIT_EVICT:
    case LOG_EDIT_EVICT_EXPIRED:
    case LOG_EDIT_SWEEP:
    case LOG_EDIT_RETIRE:
    case LOG_EDIT_CLEAR:
        settle_deleted(log, c);
        break;
    }
    log_corrupt_forget(log, c->place);
}

/* Raise the low-water marks. False: a damaged record leaves the head. */
static bool leave_head(const struct log_edit *edit)
{
    HOLD(&edit->log->known_lock);
    struct bytes rest = buffer_view(&edit->changes);
    struct record_change c;
    bool intact = true;

    while (take_change(&rest, &c)) {
        if (c.action <= LOG_EDIT_TRIM && c.record.origin != 0) {
            log_origin_leave(edit->log, &c.record);
        } else if (c.action <= LOG_EDIT_TRIM) {
            intact = false;
        }
    }
    return intact;
}

static int commit(struct log_edit *edit)
{
    struct log *log = edit->log;
    MDB_txn *txn = edit->txn;
    int error = 0;

    log->residue.any = true;
    if (!edit->loses) {
        return log_txn_end(txn, 0);
    }
    if (!leave_head(edit)) {
        error = log_lost_left(log, edit->cursor, edit->base_end);
    }
    error = error != 0 ? error : log_meta_save(log, txn);
    if (error == 0 && log->losses.postponed && edit->rewrites) {
        error = log_loss_store_outdate(log, txn);
    }
    if (error == 0 && edit->base_end > log->base_end) {
        error = log_meta_save_base(log, txn, edit->base_end);
    }
    return log_txn_end(txn, error);
}

static int attempt(struct log_edit *edit, const struct log_edit_pass *pass)
{
    struct log *log = edit->log;
    struct record_change c;
    struct bytes rest;
    int error = log_flush_begin(log, &edit->txn);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_open(edit->txn, log->events, &edit->cursor);
    error = error != 0 ? error : pass->choose(edit, pass->context);
    check(!edit->changes.overflowed);
    log->losses.postponed = edit->attempt >= LOG_EDIT_NO_SUMMARY;
    if (error != 0 || (edit->count == 0 && !edit->rewrites)) {
        mdb_txn_abort(edit->txn);
    } else {
        error = commit(edit);
    }
    if (edit->loses) {
        HOLD(&log->known_lock);

        log_loss_end(log, error == 0);
        if (error == 0) {
            log_loss_store_committed(log);
        }
    }
    log->losses.postponed = false;
    rest = buffer_view(&edit->changes);
    while (error == 0 && take_change(&rest, &c)) {
        if (c.action >= LOG_EDIT_TRIM && c.action <= LOG_EDIT_EVICT_EXPIRED) {
            count_evicted(log, &c, pass->older_than_ms);
        }
        settle(log, &c);
    }
    check(error != 0 || log->base_end == edit->base_end);
    return error;
}

int log_edit(struct log *log, const struct log_edit_pass *pass, struct why *why)
{
    int error = MDB_MAP_FULL;
    bool has_room;

    check(!log->read_only);
    check(!pass->grows || pass->last_attempt < LOG_EDIT_IN_RESERVE);
    if (log->failed) {
        return log_error_before(log, why);
    }
    has_room = pass->pages > 0 &&
               log_grow_prepare(log, log->journaling.pages + pass->pages);
    for (unsigned n = 0; error == MDB_MAP_FULL && n <= pass->last_attempt;
         n++) {
        struct log_edit edit = {.log = log,
                                .attempt = (enum log_edit_attempt)n,
                                .has_room = has_room,
                                .base_end = log->base_end,
                                .changes = {.cap = SIZE_MAX / 4}};

        if (n == LOG_EDIT_DETACHED && !log_readers_make_room(log)) {
            continue;
        }
        if (n == LOG_EDIT_IN_RESERVE) {
            (void)log_grow_use_reserve(log);
        }
        error = attempt(&edit, pass);
        buffer_done(&edit.changes);
        if (error == 0) {
            return (int)edit.count;
        }
    }
    return pass->grows
               ? log_append_failed(log, error, pass->pages, why)
               : log_error_end(log, error, "cannot change the log", why);
}

struct place_list {
    enum log_edit_action action;
    const uint64_t *places;
    size_t count;
};

/* A record that was damaged after the pass read it stays. */
static int choose_listed(struct log_edit *edit, void *context)
{
    struct place_list *list = context;
    int error = 0;

    if (edit->attempt >= LOG_EDIT_IN_RESERVE) {
        list->count = smaller(list->count, PLACES_IN_RESERVE);
    }
    for (size_t n = 0; error == 0 && n < list->count; n++) {
        uint64_t place = list->places[n];
        struct record r = {0};
        MDB_val v = {0};

        error = log_txn_get(edit->cursor, MDB_SET_KEY, &place, &v);
        r.whole.len = v.mv_size <= LOG_RECORD_BYTES_MAX ? v.mv_size : 0;
        if (error == 0 &&
            (list->action == LOG_EDIT_GIVE_UP || log_read_record(v, &r) == 0)) {
            error = log_edit_record(edit, list->action, place, &r);
        }
    }
    return error;
}

int log_edit_places(struct log *log,
                    enum log_edit_action action,
                    const uint64_t *places,
                    size_t count,
                    struct why *why)
{
    struct place_list list = {action, places, count};
    const struct log_edit_pass pass = {.choose = choose_listed,
                                       .context = &list,
                                       .pages = 2 * count,
                                       .last_attempt = LOG_EDIT_IN_RESERVE};
    int rc = count > 0 ? log_edit(log, &pass, why) : 0;

    return rc < 0 ? rc : (int)list.count;
}
