/* SPDX-License-Identifier: Apache-2.0 */
/* Eviction: a namespace that holds most of a full log loses its oldest events,
 * wherever they stand. What stands between two that are left of one origin
 * becomes one record that says so (base/event/event.h), so that every chain is
 * whole and there are never more of those records than of events. */
#include "storage/upkeep/log_evict.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/array.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_latest.h"

#include <stdlib.h>

/* A walk looks at no more records, in one transaction. */
#define LOOK_MAX 16384

/* Records that are joined in one walk are of so many origins. */
#define RUNS_MAX VECTOR_ORIGINS_MAX

/* What stays is written anew where over a quarter has left: LMDB would leave
 * it on as many pages as it was on. So much at once; records that have pages of
 * their own stay there. */
#define KEPT_BYTES_MAX ((size_t)4 << 20)

/* The next walk begins so much before the end of this one at most, to go on
 * with what was joined. */
#define STEP_BACK_MAX 1024

/* A walk for expired or capped events begins so many places early, to join
 * stand-ins of an earlier walk. The former ends after so many other events in a
 * row. */
#define LEAD_PLACES 64
#define KEPT_COUNT_MAX ((size_t)4 * LEAD_PLACES)

static void run_name(struct log_evict_run *run, struct bytes gone)
{
    size_t len = run->names_len;

    if (len == 1 || bytes_equal_text(gone, EVENT_GONE_ANY) ||
        len + gone.len > sizeof(run->names)) {
        run->names[0] = '/';
        run->names_len = 1;
        return;
    }
    memcpy(run->names + len, gone.data, gone.len);
    run->names_len = (uint8_t)(len + gone.len);
}

/* Add the namespaces that `channel`, of a record, stands for. */
static void run_names(struct log_evict_run *run, const struct record *record)
{
    struct bytes rest = bytes_from(record->channel, 1);
    struct bytes name = bytes_of(NULL, 0);

    if (record->gone && rest.len == 0) {
        run_name(run, record->channel);
        return;
    }
    while (bytes_split(&rest, '/', &name)) {
        const struct bytes listed = bytes_of(run->names, run->names_len);
        const struct bytes part = bytes_of(name.data - 1, name.len + 1);

        if (listed.len == 0 || !event_gone_of(listed, part)) {
            run_name(run, part);
        }
        if (!record->gone) {
            return;
        }
    }
}

static struct log_evict_run *open_run(struct log_evict *e, uint64_t origin)
{
    for (size_t n = 0; n < e->open_count; n++) {
        if (e->open[n].origin == origin) {
            return &e->open[n];
        }
    }
    return NULL;
}

static void keep(struct log_evict *e, const struct log_evict_run *run)
{
    e->runs = ARRAY_GROW(e->runs, e->run_count, &e->run_capacity);
    e->runs[e->run_count++] = *run;
}

/* The origin's next record stays, or does not follow. */
static void close_run(struct log_evict *e, struct log_evict_run *run)
{
    if (run != NULL) {
        keep(e, run);
        *run = e->open[--e->open_count];
    }
}

/* False: there are too many origins. */
static bool join(struct log_evict *e,
                 uint64_t place,
                 const struct record *record)
{
    struct log_evict_run *run = open_run(e, record->origin);

    if (run != NULL && run->sequence != record->predecessor) {
        close_run(e, run);
        run = NULL;
    }
    if (run == NULL) {
        if (e->open_count == RUNS_MAX) {
            return false;
        }
        run = &e->open[e->open_count++];
        *run = (struct log_evict_run){.origin = record->origin,
                                      .predecessor = record->predecessor};
    } else {
        buffer_u64(&e->places, run->place);
        run->changed = true;
    }
    run->changed |= !record->gone;
    run->sequence = record->sequence;
    run->place = place;
    run_names(run, record);
    return true;
}

/* Asked of each record that is trimmed. */
static bool is_of(struct bytes name_space, const struct record *record)
{
    struct bytes channel = record->channel;
    size_t end = 1 + name_space.len;

    return channel.len >= end &&
           (channel.len == end || channel.data[end] == '/') &&
           memcmp(channel.data + 1, name_space.data, name_space.len) == 0;
}

bool log_evict_may_cap(struct log *log)
{
    if (log_corrupt_next(log, log->base_end, false) != UINT64_MAX) {
        return false;
    }
    HOLD(&log->known_lock);
    return log->damage.count < LOG_CORRUPT_MAX; /* or some are not listed */
}

bool log_evict_spares(struct log *log,
                      const struct log_evict *e,
                      const struct record *record)
{
    return !record->gone &&
           (!is_of(e->heavy.name_space, record) ||
            (e->cap.bytes > 0 &&
             !index_share_exceeds(log->index, &e->cap, record->channel)));
}

/* False: it is enough for one walk. */
static bool note_kept(struct log_evict *e, size_t bytes)
{
    if (e->count > 0 && bytes <= LOG_EDIT_PACKED_BYTES_MAX) {
        e->kept_bytes += bytes;
    }
    return e->kept_bytes <= KEPT_BYTES_MAX;
}

/* The two kinds of stand-in say different things about earlier events of their
 * namespaces. Eviction takes a blank one only if it says no more by that. One
 * that writes blank ones takes both kinds, unless they are for unread events,
 * which can lie between the retained events of a channel, or may hide a record
 * that was damaged. */
static bool joins(struct log *log,
                  const struct log_evict *e,
                  const struct record *gone)
{
    bool blank = gone->blank != EVENT_NOT_BLANK;

    if (e->blank && e->expired_until == 0) {
        return (blank || !log->evictions.passed_damaged) &&
               gone->sequence > log_origin_find(log, gone->origin)->loss.unread;
    }
    return e->expired_until != 0
               ? blank
               : !blank || bytes_equal(bytes_from(gone->channel, 1),
                                       e->heavy.name_space);
}

/* Whether the event goes as an expired one; `ret_since` as in log_loss.h. */
static bool has_expired(struct log *log,
                        uint64_t place,
                        const struct record *record,
                        uint64_t *ret_since)
{
    enum event_state state = index_state(
        log->index, record->channel, place, log->expiry.spared_after);

    *ret_since = log->expiry.spared_after;
    if (state == EVENT_EXPIRED &&
        place >= index_expired_before(log->index,
                                      event_namespace(record->channel))) {
        *ret_since = log->last_place;
    }
    return log_window_is_dead(log, record, state);
}

/* One record; false ends the walk before it. */
static bool pass(struct log_edit *edit,
                 struct log_evict *e,
                 const struct log_visible *visible,
                 uint64_t place,
                 const struct record *record)
{
    struct log *log = edit->log;
    bool drops = e->expired_until != 0;
    uint64_t since = log->last_place + 1; /* every reader so far misses it */
    bool spared = !drops && log_evict_spares(log, e, record);
    bool evicted = !record->gone &&
                   (drops ? has_expired(log, place, record, &since) : !spared);

    if (evicted && log->spaces.latest) {
        evicted = log_latest_review(log, place, record) == LOG_LATEST_NONE;
    }
    /* A deferred event that stays anyway must not shield those behind it. */
    if (spared && place <= visible->place &&
        (!e->capped || place <= e->cap.last)) {
        close_run(e, open_run(e, record->origin));
        return note_kept(e, record->whole.len);
    }
    if (!log_visible_covers(visible, place, record->origin, record->sequence) ||
        (e->capped && place > e->cap.last && !record->gone) ||
        (drops &&
         (place >= e->expired_until || e->kept_count >= KEPT_COUNT_MAX)) ||
        (evicted && (e->count == e->count_max || e->bytes >= e->bytes_max))) {
        return e->capped && place < e->cap.from;
    }
    e->kept_count = evicted ? 0 : e->kept_count + 1;
    if (!evicted && (!record->gone || !joins(log, e, record))) {
        close_run(e, open_run(e, record->origin));
        return note_kept(e, record->whole.len);
    }
    if (!join(e, place, record)) {
        return false;
    }
    if (evicted) {
        enum log_edit_action action =
            drops || e->capped ? LOG_EDIT_EVICT_EXPIRED : LOG_EDIT_EVICT;

        e->first = e->count++ == 0 ? place : e->first;
        e->bytes += record->whole.len;
        check(log_edit_record(edit, action, place, record) == 0);
    }
    if (evicted && e->blank) {
        log_loss_note(log,
                      &(struct log_loss){LOG_LOSS_DROPPED,
                                         record,
                                         larger(e->expired_until, place),
                                         since});
    }
    return true;
}

/* Nothing is written yet, so that what is read stays where it is. */
static int walk(struct log_edit *edit, struct log_evict *e)
{
    struct log *log = edit->log;
    uint64_t from = e->capped ? e->cap.from : e->heavy.from;
    uint64_t lead = e->capped || e->expired_until != 0 ? LEAD_PLACES : 0;
    uint64_t place = larger(edit->base_end, from - smaller(from, lead));
    MDB_val value;
    struct log_visible visible;
    int error = log_txn_get(edit->cursor, MDB_SET_RANGE, &place, &value);

    log_visible_now(log, &visible);
    e->end = from;
    for (size_t n = 0; error == 0 && n < LOOK_MAX; n++) {
        struct record record;

        if (log_read_record(value, &record) != 0) {
            log->evictions.passed_damaged = true;
            log_corrupt_note(log, place);
            if (e->blank && e->expired_until == 0 && !log_evict_may_cap(log)) {
                break; /* the next walk is not blank */
            }
        } else if (!pass(edit, e, &visible, place, &record)) {
            e->end = e->expired_until != 0 ? place : e->end;
            return 0;
        }
        e->end = place + 1;
        error = log_txn_get(edit->cursor, MDB_NEXT, &place, &value);
    }
    e->more = error == 0;
    return error == MDB_NOTFOUND ? 0 : error;
}

static int write_runs(struct log_evict *e, struct log_edit *edit)
{
    struct bytes places = buffer_view(&e->places);
    uint64_t place;
    int error = 0;

    while (error == 0 && bytes_take_u64(&places, &place)) {
        error = log_edit_replace(edit, place, NULL);
    }
    /* The last comes first, so that a reader gets one gap for all. */
    for (size_t n = e->run_count; error == 0 && n-- > 0;) {
        const struct log_evict_run *run = &e->runs[n];
        const struct record r = {
            .origin = run->origin,
            .sequence = run->sequence,
            .predecessor = run->predecessor,
            .channel = bytes_of(run->names, run->names_len),
            .blank = e->blank ? EVENT_BLANK_EXPIRED : EVENT_NOT_BLANK,
            .gone = true};

        if (run->changed) {
            check(r.predecessor < r.sequence && r.channel.len > 0);
            error = log_edit_replace(edit, run->place, &r);
        }
    }
    return error;
}

void log_evict_init(struct log_evict *e, size_t count_max)
{
    buffer_init(&e->places, (count_max + LOOK_MAX) * sizeof(uint64_t));
}

void log_evict_done(struct log_evict *e)
{
    free(e->open);
    free(e->runs);
    buffer_done(&e->places);
}

static void begin(struct log_evict *e)
{
    if (e->open == NULL) {
        e->open = alloc_array(RUNS_MAX, sizeof(e->open[0]));
    }
    e->count = 0;
    e->more = false;
    e->bytes = 0;
    e->kept_bytes = 0;
    e->kept_count = 0;
    e->run_count = 0;
    e->open_count = 0;
    buffer_clear(&e->places);
}

/* What goes on in the next walk begins it. */
static void end(struct log_evict *e)
{
    e->from = e->end;
    for (size_t n = 0; n < e->open_count; n++) {
        const struct log_evict_run *run = &e->open[n];

        keep(e, run);
        if (run->place + STEP_BACK_MAX > e->end && run->place < e->from) {
            e->from = run->place;
        }
    }
    check(!e->places.overflowed);
    check(e->count <= e->count_max && (e->count == 0 || e->run_count > 0));
}

int log_evict(struct log_edit *edit, struct log_evict *e)
{
    struct log *log = edit->log;
    int error;

    begin(e);
    e->capped = e->cap.bytes > 0 && e->expired_until == 0;
    /* Stand-ins of two kinds could alternate, and never become one. */
    e->blank =
        e->capped || e->expired_until != 0 ||
        (e->heavy.from < log->evictions.capped_end && log_evict_may_cap(log));
    error = walk(edit, e);
    end(e);
    if (error != 0 || e->count == 0) {
        return error;
    }
    error = write_runs(e, edit);
    if (error != 0) {
        return error;
    }
    /* A record frees at most half a leaf. This also keeps small steps small. */
    return e->kept_bytes < 3 * smaller(e->bytes, e->count * log->page_bytes / 2)
               ? log_edit_pack(edit, e->first, e->end)
               : 0;
}

static void count_evicted(struct log *log, size_t count)
{
    HOLD(&log->known_lock);

    log->evictions.count += count;
}

void log_evict_settle(struct log *log, const struct log_evict *e)
{
    count_evicted(log, e->count);
    for (size_t n = 0; e->count > 0 && n < e->run_count; n++) {
        const struct log_evict_run *run = &e->runs[n];
        const struct log_mark joined = {.sequence = run->sequence,
                                        .predecessor = run->predecessor,
                                        .place = run->place};

        if (run->changed) {
            log_origin_join(log, run->origin, &joined);
        }
    }
    if (e->expired_until != 0) {
        /* A walk that pending events end must not be repeated for ever. */
        index_window_unmark(
            log->index,
            INDEX_TO_DROP,
            0,
            larger(smaller(e->end, e->expired_until),
                   e->count == 0 ? e->heavy.from + BLOCK_SET_PLACES : 0));
        return;
    }
    if (e->capped) {
        log->evictions.capped_end = larger(log->evictions.capped_end, e->end);
        return;
    }
    if (!e->heavy.latest) {
        index_expire_before(log->index, e->heavy.name_space, e->end);
    }
    index_share_walked(log->index, e->heavy.name_space, e->from);
}
