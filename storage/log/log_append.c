/* SPDX-License-Identifier: Apache-2.0 */
/* Appending: a batch is on disk before log_append() returns, in the journal if
 * it fits there, and otherwise in LMDB. */
#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_window.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_split.h"
#include "storage/log/log_state.h"

/* How LMDB lays out a page (0.9, 64 bit): a value whose node exceeds half a
 * page moves to pages of its own, behind a header. */
#define PAGE_HEAD_BYTES 16
#define NODE_HEAD_BYTES (8 + sizeof(uint64_t) + 2)
#define NODE_OVERFLOW_BYTES (NODE_HEAD_BYTES + sizeof(uint64_t))

/* Copies of the pages on the way to the tail of each tree, and LMDB's own
 * notes about free pages. */
#define COPIED_PAGES 64

/* Of the budget; see struct log_expiry. */
#define SPARED_PART 32

/* Adds up what the records of a batch take. */
struct batch_size {
    uint64_t record_bytes;
    uint64_t pages; /* new ones in LMDB, at most; without COPIED_PAGES */
    bool too_large;
    bool any_blank;
};

static struct batch_size measure(const struct log *log,
                                 struct event *const *events,
                                 size_t count)
{
    uint64_t half = (log->page_bytes - PAGE_HEAD_BYTES) / 2;
    struct batch_size size = {0};
    uint64_t leaf_bytes = 0;
    uint64_t leaves;

    for (size_t n = 0; n < count; n++) {
        const struct event *e = events[n];
        uint64_t len = record_len(e);

        size.record_bytes += len;
        size.any_blank |= e->blank != EVENT_NOT_BLANK;
        if (NODE_HEAD_BYTES + len <= half) {
            leaf_bytes += NODE_HEAD_BYTES + len;
        } else {
            uint64_t parts = len / (2 * half) + 1;

            leaf_bytes += (parts + (parts > 1)) * NODE_OVERFLOW_BYTES;
            size.pages += parts;
            size.too_large |= len > LOG_RECORD_BYTES_MAX;
        }
    }
    /* Every leaf but the last is at least half full. */
    leaves = leaf_bytes / half + 1;
    size.pages += leaves + leaves / 64;
    size.too_large |= size.record_bytes > LOG_BATCH_BYTES_MAX;
    return size;
}

/* Ask log_trim() for as much room as this batch needs, and some more; never for
 * most of the window, since pages that went before may only wait for readers.
 */
static int press(struct log *log, MDB_cursor *cursor, void *context)
{
    const uint64_t *pages = context;
    uint64_t window = log_grow_window(log, mdb_cursor_txn(cursor));
    uint64_t room = 2 * *pages * log->page_bytes + window / 16;

    log->budget.trim_floor = window - smaller(room, window / 4);
    log->budget.pressed = true;
    return 0;
}

static int no_space(const struct log *log, int error, struct why *why)
{
    const struct log_room *r = &log->room;
    const char *advice = "its volume or quota is full; free or add space, or "
                         "lower log.bytes_max and run 'weir log compact'";

    if (error == MDB_MAP_FULL &&
        r->file_bytes >= r->map_bytes + r->reserve_bytes) {
        advice = "it is far above log.bytes_max until old events are "
                 "deleted; raise that setting if this recurs";
    }
    return why_set(why,
                   RC_NO_SPACE,
                   "no space for new events in the log '%s': %s",
                   log->dir,
                   advice);
}

int log_append_failed(struct log *log,
                      int error,
                      uint64_t pages,
                      struct why *why)
{
    if (error == MDB_MAP_FULL && log->room.map_error != 0) {
        /* The disk has room, so no event is deleted for this. */
        return log_error_map(log, log->room.map_error, why);
    }
    if (log_error_is_room(log, error)) {
        if (!log_readers_make_room(log)) {
            (void)log_read_events(log, press, &pages);
        }
        return no_space(log, error, why);
    }
    log->failed = true;
    return why_set(why,
                   RC_IO,
                   "writing the log '%s' failed (%s): the state on disk is "
                   "unknown; check the disk, then restart the node",
                   log->dir,
                   mdb_strerror(error));
}

static void check_names(struct log *log,
                        struct event *const *events,
                        size_t count)
{
    uint64_t last = 0;

    for (size_t n = 0; n < count; n++) {
        const struct event *event = events[n];

        if (n == 0 || event->origin != events[n - 1]->origin) {
            last = log_seek_last(log, event->origin);
        }
        check(event->origin != 0 && event->origin <= EVENT_ORIGIN_MAX);
        check(event->sequence > last);
        check(event->sequence > event->predecessor);
        last = event->sequence;
    }
}

/* Memory is told first: a reader that finds a place visible finds it known. */
void log_append_settle(struct log *log,
                       struct event *const *events,
                       size_t count)
{
    for (size_t n = 0; n < count; n++) {
        const struct record record = record_of(events[n]);

        events[n]->place = log->last_place + 1 + n;
        log_table_add(log, events[n]->place, &record);
    }
    log_find_link(log);
    if (log->spaces.latest && log->visible.all) {
        log_table_show(log, &log->visible);
    }
    HOLD(&log->known_lock);
    log->last_place += count;
    log_visible_appended(log, events, count);
    log->visible_ahead = false;
    if (log->reservation.next > log->reservation.stored) {
        log->reservation.stored = log->reservation.next;
    }
}

/* The pages that the last transaction has freed, or that a reader has held,
 * may be enough for a batch that found no room. */
static int flush_again(struct log *log,
                       const struct log_flush *f,
                       uint64_t pages)
{
    int error = log_flush_release_pages(log);

    (void)log_readers_make_room(log);
    (void)log_grow_prepare(log, log->journaling.pages + pages);
    return error != 0 ? error : log_flush(log, f);
}

/* The journal takes a batch only if the file has room for all of its records,
 * so that a full disk refuses a batch before it is acknowledged. */
static int store(struct log *log,
                 const struct log_flush *f,
                 struct batch_size size,
                 struct why *why)
{
    uint64_t pages = COPIED_PAGES + size.pages;
    bool has_room = log_grow_prepare(log, log->journaling.pages + pages);
    int error = MDB_MAP_FULL;

    log->room.exhausted = !has_room;
    if ((log->room.crowded || !has_room) && log_split_handle(log->env) == 0) {
        int failure = log_flush_split(log);

        if (failure != 0) {
            return log_append_failed(log, failure, pages, why);
        }
        has_room = log_grow_prepare(log, pages);
    }
    if (has_room && log->format.journal && !f->moves) {
        error = log_journal_write(log, f->events, f->count, size.record_bytes);
        log->journaling.pages += error == 0 ? size.pages : 0;
    } else if (has_room) {
        log_journal_create(log);
    }
    if (log_error_rc(error) == RC_NO_SPACE) {
        error = log_flush(log, f);
        error = error == MDB_MAP_FULL ? flush_again(log, f, pages) : error;
    }
    return error == 0 ? 0 : log_append_failed(log, error, pages, why);
}

int log_append_moved(struct log *log,
                     const struct log_flush *f,
                     struct why *why)
{
    struct batch_size size = measure(log, f->events, f->count);

    for (size_t n = 0; n < f->carried_count; n++) {
        size.pages += f->carried[n].copy.mv_size / log->page_bytes + 2;
    }
    return store(log, f, size, why);
}

bool log_append_prepare(struct log *log,
                        struct event *const *events,
                        size_t count)
{
    struct batch_size size = measure(log, events, count);

    return !log->failed && !size.too_large &&
           log_grow_prepare(log,
                            log->journaling.pages + COPIED_PAGES + size.pages);
}

bool log_append_waits(const struct log *log)
{
    return journal_count(&log->journal) > 0;
}

static void move_spared(struct log *log, uint64_t record_bytes)
{
    struct log_expiry *e = &log->expiry;

    e->next_bytes += record_bytes;
    if (e->next_bytes > log->budget.bytes_fit / SPARED_PART) {
        e->spared_after = e->next_place;
        e->next_place = log->last_place;
        e->next_bytes = 0;
    }
}

int log_append(struct log *log,
               struct event *const *events,
               size_t count,
               struct why *why)
{
    const struct log_flush f = {.events = events, .count = count};
    struct batch_size size = measure(log, events, count);
    int rc;

    check(!log->read_only && count > 0);
    if (log->failed) {
        return log_error_before(log, why);
    }
    check_names(log, events, count);
    if (size.too_large) {
        return why_set(
            why,
            RC_TOO_LARGE,
            "an event record exceeds %llu bytes, or a batch exceeds %llu",
            (unsigned long long)LOG_RECORD_BYTES_MAX,
            (unsigned long long)LOG_BATCH_BYTES_MAX);
    }
    log_readers_watch(log);
    rc = store(log, &f, size, why);
    if (rc != 0) {
        return rc;
    }
    log_append_settle(log, events, count);
    for (size_t n = 0; size.any_blank && n < count; n++) {
        if (events[n]->blank == EVENT_BLANK_ERASED) {
            index_window_mark(log->index, INDEX_TO_SKIP, events[n]->place);
        }
    }
    move_spared(log, size.record_bytes);
    if (log->budget.pressed) {
        log->budget.pressed = false;
        log->budget.trim_floor = UINT64_MAX;
    }
    return 0;
}

/* The low-water mark may pass values and stand-ins, because it does not hide
 * values, and the record of losses has the events of stand-ins. */
static void begin_skip(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);

    log_loss_begin(log);
    log_loss_peer_skip(log, o, sequence);
    if (o->ordinary > o->low) {
        (void)log_break_add(log,
                            o,
                            &(struct log_break){.origin = origin,
                                                .after = o->last.sequence,
                                                .until = sequence,
                                                .place = log->last_place});
    }
}

static void end_skip(struct log *log, struct vector_entry skip, bool stored)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, skip.origin);

    log_loss_end(log, stored);
    if (!stored) {
        return;
    }
    o->sequence = larger(o->sequence, skip.sequence);
    if (log_break_find(o, skip.sequence) > 0) {
        log_loss_break(log, o, skip.sequence, true);
    } else {
        o->loss.noted = larger(o->loss.noted, skip.sequence);
        log_origin_miss(log, o, skip.sequence);
    }
    log_break_tidy(log, o);
    if (log->visible.all) {
        (void)vector_raise(&log->visible.vector, skip.origin, skip.sequence);
    }
}

int log_append_skip(struct log *log,
                    uint64_t origin,
                    uint64_t sequence,
                    struct why *why)
{
    const struct vector_entry skip = {.origin = origin, .sequence = sequence};
    int error;

    check(!log->read_only);
    if (log->failed) {
        return log_error_before(log, why);
    }
    begin_skip(log, origin, sequence);
    log_table_missed(log, sequence); /* first, so that it is saved too */
    error = log_placeholder_store(log, &skip);
    end_skip(log, skip, error == 0);
    return error == 0 ? 0 : log_append_failed(log, error, 0, why);
}

struct fork_search {
    struct log_break fork;
    bool found;
};

/* The break precedes the origin's first record after the missing events. */
static bool pass_earlier(uint64_t place, const struct record *r, void *context)
{
    struct fork_search *s = context;

    s->found = r->origin == s->fork.origin && r->sequence > s->fork.until;
    s->fork.place = s->found ? place - 1 : place;
    return !s->found;
}

static bool add_fork(struct log *log, const struct log_break *fork)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, fork->origin);
    bool added = log_break_add_fork(log, o, fork);

    log_break_settle(log, o);
    return added;
}

int log_append_fork(struct log *log, const struct hole *range, struct why *why)
{
    struct fork_search s = {.fork = {.origin = range->origin,
                                     .after = range->after,
                                     .until = range->until,
                                     .fork = true}};
    uint64_t from;
    int rc;
    int error;

    check(!log->read_only);
    if (log->failed) {
        return log_error_before(log, why);
    }
    from = log_seek_after(log, range->origin, range->after);
    rc = log_read_all(log, from, pass_earlier, &s, why);
    if (rc != 0 || !s.found || !add_fork(log, &s.fork)) {
        return rc;
    }
    /* If there is no room, a later transaction stores the break. */
    error = log_flush_origins(log, NULL);
    return error == 0 ? 0 : log_append_failed(log, error, 0, why);
}
