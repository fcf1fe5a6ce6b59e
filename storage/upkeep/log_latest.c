/* SPDX-License-Identifier: Apache-2.0 */
/* The sweep reads first, so that a base without garbage costs no write. */
#include "storage/upkeep/log_latest.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_removed.h"
#include "storage/log/log_retries.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdlib.h>

/* A step of the sweep reads so many records, and four more for each that may
 * have become garbage. That keeps garbage at about an eighth of the base. A
 * long record counts as several. */
#define SWEEP_MIN 256
#define SWEEP_PER_CHANGE 4
#define SWEEP_MAX 65536
#define SWEEP_RECORD_BYTES 512

/* Deleted in one transaction. Each may copy a page. */
#define SWEEP_DELETED_MAX 4096
#define SWEEP_DELETED_IN_RESERVE 64

#define GIVEN_UP_MAX 64

/* A walk over the places in [next, until). */
struct record_walk {
    struct log *log;
    uint64_t next;
    uint64_t until;
};

static bool add_candidate(uint64_t place,
                          const struct record *record,
                          void *context)
{
    struct record_walk *w = context;

    log_table_candidate(w->log, place, record);
    w->next = place + 1;
    return true;
}

int log_latest_elect(struct log *log, struct why *why)
{
    struct record_walk w = {.log = log, .next = 1};
    uint64_t from;

    while ((from = index_latest_unready(log->index, w.next)) != UINT64_MAX) {
        int rc;

        w.next = UINT64_MAX;
        rc = log_read(log, from, LOG_PAGE_BYTES_MAX, add_candidate, &w, why);
        if (rc != 0) {
            return rc;
        }
        log_table_show(log, &log->visible);
    }
    return 0;
}

static uint64_t held_from(const struct log *log)
{
    uint64_t place = log->expiry.owed.removals_from;

    return place != 0 ? place : UINT64_MAX;
}

static bool release(uint64_t place, const struct record *record, void *context)
{
    struct log *log = context;

    index_latest_release(log->index,
                         record->channel,
                         place,
                         record->sequence,
                         place < held_from(log) ? 0 : record->whole.len);
    return true;
}

int log_latest_expire(struct log *log, struct why *why)
{
    uint64_t places[SWEEP_MIN];
    size_t count;
    int rc = 0;

    while (rc == 0 && index_latest_any(log->index) &&
           (count = index_latest_due(
                log->index, held_from(log), places, SWEEP_MIN)) > 0) {
        rc = log_read_places(log, places, count, release, log, why);
    }
    return rc;
}

enum log_latest_need log_latest_need(struct log *log,
                                     uint64_t place,
                                     const struct record *record)
{
    if (record->gone || !index_latest_any(log->index)) {
        return LOG_LATEST_NONE;
    }
    switch (index_latest_role(log->index, record->channel, place)) {
    case INDEX_ORDINARY:
        return LOG_LATEST_NONE;
    case INDEX_OUTDATED:
        log_retries_keep(log, place, record);
        return LOG_LATEST_NONE;
    case INDEX_CANDIDATE:
        return LOG_LATEST_PENDING;
    case INDEX_VALUE:
        return LOG_LATEST_KEEP;
    case INDEX_LAST_REMOVAL:
        if (place < held_from(log)) {
            log_retries_keep(log, place, record);
            return LOG_LATEST_FORGET;
        }
        break;
    case INDEX_REMOVAL:
        break;
    }
    index_latest_release(log->index,
                         record->channel,
                         place,
                         record->sequence,
                         record->whole.len);
    return LOG_LATEST_KEEP;
}

void log_latest_forget(struct log *log,
                       uint64_t place,
                       const struct record *record)
{
    check(index_latest_role(log->index, record->channel, place) ==
          INDEX_LAST_REMOVAL);
    log_thin_removed(log, record);
    index_latest_forget(log->index, record->channel, place);
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, record->origin);

    o->forgotten = larger(o->forgotten, record->sequence);
}

struct garbage {
    uint64_t place;
    struct record record; /* with `channel` from below, and nothing else */
    uint8_t channel[UINT8_MAX];
};

struct sweep {
    struct record_walk walk;
    uint64_t budget;
    size_t count;
    struct garbage *list;
};

static bool collect(uint64_t place, const struct record *record, void *context)
{
    struct sweep *s = context;
    struct log *log = s->walk.log;
    enum log_latest_need need;

    s->walk.next = place + 1;
    if (place >= s->walk.until) {
        return false;
    }
    s->budget -= smaller(s->budget, 1 + record->whole.len / SWEEP_RECORD_BYTES);
    need = log_latest_need(log, place, record);
    if (need == LOG_LATEST_FORGET) {
        log_latest_forget(log, place, record);
    }
    if (need <= LOG_LATEST_FORGET) {
        struct garbage *g;

        index_leave(
            log->index, record->channel, record->origin, record->sequence);
        s->list = s->list != NULL ? s->list
                                  : alloc_raw(SWEEP_DELETED_MAX * sizeof(*g));
        g = &s->list[s->count++];
        memcpy(g->channel, record->channel.data, record->channel.len);
        g->place = place;
        g->record = (struct record){
            .origin = record->origin,
            .sequence = record->sequence,
            .channel = bytes_of(g->channel, record->channel.len),
            .key_digest = record_key_digest(record)};
        g->record.removed_bytes =
            (uint32_t)(record_weight(record) - record_weight(&g->record));
    }
    return s->budget > 0 && s->count < SWEEP_DELETED_MAX;
}

static int delete_records(struct log *log, const struct sweep *s)
{
    MDB_cursor *cursor = NULL;
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_open(txn, log->events, &cursor);
    for (size_t n = 0; error == 0 && n < s->count; n++) {
        check(s->list[n].place < log->base_end);
        error = log_txn_delete(cursor, s->list[n].place);
    }
    return log_txn_end(txn, error != 0 ? error : log_meta_save(log, txn));
}

static int delete_garbage(struct log *log, struct sweep *s, struct why *why)
{
    int error;

    (void)log_grow_prepare(log, log->journaling.pages + 2 * s->count);
    error = delete_records(log, s);
    if (error == MDB_MAP_FULL) {
        (void)log_grow_use_reserve(log);
        s->count = smaller(s->count, SWEEP_DELETED_IN_RESERVE);
        error = delete_records(log, s);
    }
    if (error != 0) {
        return log_error_end(log, error, "cannot trim the log", why);
    }
    log_residue_note(log);
    for (size_t n = 0; n < s->count; n++) {
        const struct garbage *g = &s->list[n];

        log_table_remove(log, g->place, &g->record);
        log_origin_base(log, g->record.origin, g->record.sequence, 0);
    }
    return (int)s->count;
}

int log_latest_sweep(struct log *log, struct why *why)
{
    struct log_sweep *state = &log->sweep;
    struct sweep s = {.walk = {log, state->next, log->base_end}};
    uint64_t first = state->next;
    int rc = 0;

    if (log->base_end == 0 || log->failed) {
        return 0;
    }
    state->changes += index_latest_base(log->index, log->base_end);
    s.budget =
        smaller(SWEEP_MIN + SWEEP_PER_CHANGE * state->changes, SWEEP_MAX);
    state->changes -= smaller(state->changes, s.budget / SWEEP_PER_CHANGE);
    while (rc == 0 && s.budget > 0 && s.count < SWEEP_DELETED_MAX &&
           s.walk.next < s.walk.until) {
        uint64_t from = s.walk.next;

        s.walk.next = UINT64_MAX;
        rc = log_read(log, from, LOG_PAGE_BYTES_MAX, collect, &s, why);
    }
    state->next = s.walk.next < s.walk.until ? s.walk.next : 0;
    state->changes += s.count == SWEEP_DELETED_MAX ? SWEEP_DELETED_MAX : 0;
    if (rc == 0 && s.count > 0) {
        rc = delete_garbage(log, &s, why);
    }
    free(s.list);
    if (rc >= 0) {
        int failed =
            log_pack(log, first, smaller(s.walk.next, s.walk.until), why);

        rc = failed == RC_IO ? failed : rc;
    }
    return rc;
}

void log_latest_keep(struct log_latest_kept *kept,
                     uint64_t place,
                     const struct record *record)
{
    const uint64_t words[] = {record->origin, record->sequence, place};

    if (record->origin != 0) {
        buffer_append(&kept->names, bytes_of(words, sizeof(words)));
    }
    kept->count++;
    kept->base_end = place + 1;
}

void log_latest_extend(struct log *log, const struct log_latest_kept *kept)
{
    struct bytes rest = buffer_view(&kept->names);
    struct bytes one;
    uint64_t words[3];

    check(kept->base_end >= log->base_end && !kept->names.overflowed);
    while (bytes_take(&rest, sizeof(words), &one)) {
        memcpy(words, one.data, sizeof(words));
        log_origin_base(log, words[0], words[1], words[2]);
        log_origin_forget(log, words[0], words[2]);
    }
    log->base_end = kept->base_end;
    log->sweep.changes += kept->count;
    log->sweep.kept_count += kept->count;
}

enum log_latest_need log_latest_need_damaged(struct log *log, uint64_t place)
{
    log_corrupt_note(log, place);
    return index_latest_has(log->index, place) ||
                   (log->spaces.latest &&
                    log_corrupt_next(log, place, true) == place)
               ? LOG_LATEST_KEEP
               : LOG_LATEST_NONE;
}

static bool is_overdue(struct log *log,
                       uint64_t place,
                       uint64_t now_ms,
                       uint64_t keep_ms)
{
    HOLD(&log->known_lock);
    struct log_corrupt *c = &log->damage.records[RANK_OF(
        log->damage.records, log->damage.count, place, place)];

    c->found_ms = c->found_ms > 0 ? c->found_ms : now_ms;
    return now_ms - c->found_ms >= keep_ms;
}

static void leave_base(struct log *log, uint64_t place)
{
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

/* MDB_NOTFOUND: a reader with an old snapshot has reported a record that was
 * repaired or deleted since. */
static int measure(struct log *log, MDB_cursor *cursor, void *context)
{
    struct garbage *g = context;
    struct record record;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_KEY, &g->place, &value);

    if (error == 0 && log_read_record(value, &record) == 0) {
        error = MDB_NOTFOUND;
    }
    if (error == MDB_NOTFOUND) {
        log_corrupt_forget(log, g->place);
    } else if (error == 0 && value.mv_size <= LOG_RECORD_BYTES_MAX) {
        g->record.removed_bytes = (uint32_t)value.mv_size;
    }
    return error;
}

/* The index lists a record that was intact when the log opened. */
static void forget_damaged(struct log *log, struct garbage *g)
{
    size_t len = log_corrupt_next(log, g->place, true) == g->place
                     ? 0
                     : index_latest_channel(log->index, g->place, g->channel);

    if (len > 0) {
        index_remove(log->index,
                     bytes_of(g->channel, len),
                     g->place,
                     g->record.removed_bytes);
    }
    leave_base(log, g->place);
    log_corrupt_left(log, g->place);
    log_corrupt_forget(log, g->place);
}

int log_latest_give_up(struct log *log,
                       uint64_t now_ms,
                       uint64_t keep_ms,
                       struct why *why)
{
    struct garbage list[GIVEN_UP_MAX];
    struct sweep s = {.list = list};
    uint64_t place = 0;
    bool searches = false;
    bool loses = false;
    int error;

    while (!log->failed && s.count < GIVEN_UP_MAX &&
           (place = log_corrupt_next(log, place + 1, false)) < log->base_end) {
        bool named = log_corrupt_next(log, place, true) != place;
        bool needed = log_latest_need_damaged(log, place) != LOG_LATEST_NONE;

        /* Finding a record's channel visits all of them, so one is enough. */
        if ((is_overdue(log, place, now_ms, keep_ms) || !needed) &&
            !(named && searches)) {
            list[s.count] = (struct garbage){.place = place};
            if (log_read_events(log, measure, &list[s.count]) == 0) {
                s.count++;
                loses |= needed;
            }
            searches |= named;
        }
    }
    if (s.count == 0) {
        return 0;
    }
    if (loses) {
        log_removed_lose(log);
    }
    error = delete_records(log, &s);
    if (error != 0) {
        return log_error_end(log, error, "cannot trim the log", why);
    }
    log_residue_note(log);
    for (size_t n = 0; n < s.count; n++) {
        forget_damaged(log, &list[n]);
    }
    return (int)s.count;
}

uint64_t log_latest_take_kept(struct log *log)
{
    uint64_t count = log->sweep.kept_count;

    log->sweep.kept_count = 0;
    return count;
}

uint64_t log_latest_base_end(struct log *log)
{
    return log->base_end;
}

bool log_latest_overfull(struct log *log)
{
    struct usage_values usage =
        index_latest_usage(log->index, bytes_of(NULL, 0), NULL);

    return usage.bytes >
               USAGE_VALUES_BYTES_MAX(log->budget.bytes_max) / 2 * 3 ||
           (log->budget.index_bytes_max > 0 &&
            usage.memory >
                USAGE_VALUES_MEMORY_MAX(log->budget.index_bytes_max) / 6 * 7);
}

bool log_latest_forgot(struct log *log,
                       struct bytes channel,
                       const struct vector *after)
{
    HOLD(&log->known_lock);
    bool any = log_pruned_gone(&log->pruned, after);
    struct bytes prefix = bytes_of(
        channel.data, smaller(channel.len, event_namespace(channel).len + 2));

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        const struct log_thin t = log_thin_of(log, channel, o->origin);
        uint64_t had = vector_get(after, o->origin);

        any |=
            had < larger(t.removed, larger(t.nameless, t.dropped_nameless)) ||
            (had < o->nameless && log_gone_concerns(log, o, prefix, had));
    }
    return any;
}

bool log_latest_outlived(struct log *log, const struct vector *have)
{
    HOLD(&log->known_lock);
    bool shares = false;
    bool lacks = false;

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        uint64_t sequence = vector_get(have, o->origin);

        shares |= sequence > 0 && o->sequence > 0;
        lacks |= sequence < o->forgotten;
    }
    return shares && lacks;
}
