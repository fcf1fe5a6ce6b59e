/* SPDX-License-Identifier: Apache-2.0 */
/* The sweep reads first, so that a base without garbage costs no write. */
#include "storage/upkeep/log_latest.h"

#include "base/check.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_edit.h"

/* A step of the sweep reads so many records, and four more for each that may
 * have become garbage. That keeps garbage at about an eighth of the base. A
 * long record counts as several. */
#define SWEEP_MIN 256
#define SWEEP_PER_CHANGE 4
#define SWEEP_MAX 65536
#define SWEEP_RECORD_BYTES 512

/* Deleted in one transaction. Each may copy a page. */
#define SWEEP_DELETED_MAX 4096

#define GIVEN_UP_MAX 64

/* Packed in one transaction. The pages at both ends of such a part say little,
 * so it must have more. */
#define PART_BYTES ((size_t)512 << 10)
#define PAGES_MIN 8
#define FILL_PERCENT_MIN 40
#define NODE_BYTES 18 /* that LMDB adds to a record */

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

static uint64_t needed_from(const struct log *log)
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
                         place < needed_from(log) ? 0 : record->whole.len);
    return true;
}

int log_latest_expire(struct log *log, struct why *why)
{
    uint64_t places[SWEEP_MIN];
    size_t count;
    int rc = 0;

    while (rc == 0 && index_latest_any(log->index) &&
           (count = index_latest_due(
                log->index, needed_from(log), places, SWEEP_MIN)) > 0) {
        rc = log_read_places(log, places, count, release, log, why);
    }
    return rc;
}

enum log_latest_need log_latest_review(struct log *log,
                                       uint64_t place,
                                       const struct record *record)
{
    if (record->gone || !index_latest_any(log->index)) {
        return LOG_LATEST_NONE;
    }
    switch (index_latest_role(log->index, record->channel, place)) {
    case INDEX_ORDINARY:
    case INDEX_OUTDATED:
        return LOG_LATEST_NONE;
    case INDEX_CANDIDATE:
        return LOG_LATEST_PENDING;
    case INDEX_VALUE:
        return LOG_LATEST_KEEP;
    case INDEX_LAST_REMOVAL:
        if (place < needed_from(log)) {
            return LOG_LATEST_NONE;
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

struct packed_part {
    uint64_t from; /* place */
    uint64_t next;
    uint64_t until;
    uint64_t pages;
    uint64_t bytes; /* that its records take in them */
};

static int measure_part(struct log *log, MDB_cursor *cursor, void *context)
{
    struct packed_part *p = context;
    uintptr_t last_page = 0;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &p->next, &value);

    for (; error == 0 && p->next < p->until && p->bytes < PART_BYTES;
         error = log_txn_get(cursor, MDB_NEXT, &p->next, &value)) {
        uintptr_t page = (uintptr_t)value.mv_data / log->page_bytes;

        p->bytes += NODE_BYTES;
        if (value.mv_size <= LOG_EDIT_PACKED_BYTES_MAX) {
            p->pages += page != last_page;
            /* Two of these fit into a page, and a split leaves only one. */
            p->bytes += value.mv_size + NODE_BYTES > log->page_bytes / 3 - 16
                            ? log->page_bytes / 2
                            : value.mv_size;
            last_page = page;
        }
    }
    p->next = error == 0 ? smaller(p->next, p->until) : p->until;
    return error == MDB_NOTFOUND ? 0 : error;
}

static int pack_part(struct log_edit *edit, void *context)
{
    const struct packed_part *p = context;

    return log_edit_pack(edit, p->from, p->next);
}

int log_latest_pack(struct log *log,
                    uint64_t from,
                    uint64_t until,
                    struct why *why)
{
    int rc = 0;

    check(until <= log->base_end);
    while (rc == 0 && from < until) {
        struct packed_part p = {.from = from, .next = from, .until = until};
        int error = log_read_events(log, measure_part, &p);
        const struct log_edit_pass pass = {
            .choose = pack_part, .context = &p, .pages = 2 * p.pages};

        if (error != 0) {
            rc = log_error_end(log, error, "cannot read the log", why);
        } else if (p.pages >= PAGES_MIN &&
                   100 * p.bytes <
                       FILL_PERCENT_MIN * p.pages * log->page_bytes) {
            rc = log_edit(log, &pass, why);
        }
        from = p.next;
    }
    return rc;
}

struct sweep {
    struct record_walk walk;
    uint64_t budget;
    size_t count;
    uint64_t *places;
};

static bool collect(uint64_t place, const struct record *record, void *context)
{
    struct sweep *s = context;

    s->walk.next = place + 1;
    if (place >= s->walk.until) {
        return false;
    }
    s->budget -= smaller(s->budget, 1 + record->whole.len / SWEEP_RECORD_BYTES);
    if (log_latest_review(s->walk.log, place, record) == LOG_LATEST_NONE) {
        s->places[s->count++] = place;
    }
    return s->budget > 0 && s->count < SWEEP_DELETED_MAX;
}

int log_latest_sweep(struct log *log, struct why *why)
{
    struct log_sweep *state = &log->sweep;
    uint64_t places[SWEEP_DELETED_MAX];
    struct sweep s = {.walk = {log, state->next, log->base_end},
                      .places = places};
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
    if (rc == 0) {
        rc = log_edit_places(log, LOG_EDIT_SWEEP, places, s.count, why);
    }
    if (rc >= 0) {
        int failed = log_latest_pack(
            log, first, smaller(s.walk.next, s.walk.until), why);

        rc = failed == RC_IO ? failed : rc;
    }
    return rc;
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

/* MDB_NOTFOUND: a reader with an old snapshot has reported a record that was
 * repaired or deleted since. */
static int find_damaged(struct log *log, MDB_cursor *cursor, void *context)
{
    uint64_t *place = context;
    struct record record;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_KEY, place, &value);

    if (error == 0 && log_read_record(value, &record) == 0) {
        error = MDB_NOTFOUND;
    }
    if (error == MDB_NOTFOUND) {
        log_corrupt_forget(log, *place);
    }
    return error;
}

int log_latest_give_up(struct log *log,
                       uint64_t now_ms,
                       uint64_t keep_ms,
                       struct why *why)
{
    uint64_t places[GIVEN_UP_MAX];
    size_t count = 0;
    uint64_t place = 0;
    bool searches = false;

    while (!log->failed && count < GIVEN_UP_MAX &&
           (place = log_corrupt_next(log, place + 1, false)) < log->base_end) {
        bool named = log_corrupt_next(log, place, true) != place;
        bool needed = log_corrupt_may_be_value(log, place);

        /* Finding a record's channel visits all of them, so one is enough. */
        if ((is_overdue(log, place, now_ms, keep_ms) || !needed) &&
            !(named && searches)) {
            places[count] = place;
            count += log_read_events(log, find_damaged, &place) == 0;
            searches |= named;
        }
    }
    return count > 0
               ? log_edit_places(log, LOG_EDIT_GIVE_UP, places, count, why)
               : 0;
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

bool log_latest_outlived(struct log *log, const struct vector *have)
{
    HOLD(&log->known_lock);
    bool shares = false;
    bool lacks = false;

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        uint64_t sequence = vector_get(have, o->origin);

        shares |= sequence > 0 && o->sequence > 0;
        lacks |= sequence < o->loss.forgotten;
    }
    return shares && lacks;
}
