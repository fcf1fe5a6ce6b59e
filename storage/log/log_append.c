/* SPDX-License-Identifier: Apache-2.0 */
/* Appending: one transaction a batch, on disk before log_append() returns. */
#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* How LMDB lays out a page (0.9, 64 bit): a value whose node exceeds half a
 * page moves to pages of its own, behind a header. */
#define PAGE_HEAD_BYTES 16
#define NODE_HEAD_BYTES (8 + sizeof(uint64_t) + 2)
#define NODE_OVERFLOW_BYTES (NODE_HEAD_BYTES + sizeof(uint64_t))

/* Copies of the pages on the way to the tail of each tree, and LMDB's own
 * notes about free pages. */
#define COPIED_PAGES 64

/* An upper bound of the new pages that a batch needs. */
static uint64_t batch_pages(const struct log *log,
                            struct event *const *events,
                            size_t count)
{
    uint64_t half = (log->page_bytes - PAGE_HEAD_BYTES) / 2;
    uint64_t leaf_bytes = 0;
    uint64_t pages = COPIED_PAGES;
    uint64_t leaves;

    for (size_t n = 0; n < count; n++) {
        uint64_t len = record_len(events[n]);

        if (NODE_HEAD_BYTES + len <= half) {
            leaf_bytes += NODE_HEAD_BYTES + len;
        } else {
            leaf_bytes += NODE_OVERFLOW_BYTES;
            pages += (len + PAGE_HEAD_BYTES) / log->page_bytes + 1;
        }
    }
    /* Every leaf but the last is at least half full. */
    leaves = leaf_bytes / half + 1;
    return pages + leaves + leaves / 64;
}

static int put_event(MDB_cursor *cursor, uint64_t place, struct event *event)
{
    MDB_val value = {.mv_size = record_len(event)};
    int error = log_txn_put(cursor, place, &value, MDB_APPEND | MDB_RESERVE);

    if (error == 0) {
        record_encode(event, value.mv_data);
    }
    return error;
}

static int put_events(struct log *log,
                      struct event *const *events,
                      size_t count,
                      bool moves)
{
    MDB_txn *txn;
    MDB_cursor *cursor;
    bool engine = log->engine_format;
    uint64_t node_place = 0;
    int error = mdb_txn_begin(log->env, NULL, 0, &txn);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_open(txn, log->events, &cursor);
    for (size_t n = 0; error == 0 && moves && n < count; n++) {
        error = log_txn_delete(cursor, events[n]->place);
        error = error == MDB_NOTFOUND ? 0 : error; /* it was trimmed */
    }
    for (size_t n = 0; error == 0 && n < count; n++) {
        error = put_event(cursor, log->last_place + 1 + n, events[n]);
        if (event_is_engine(events[n]->sequence)) {
            engine = true;
        } else {
            node_place = log->last_place + 1 + n;
        }
    }
    if (error == 0 && engine != log->engine_format) {
        error = log_meta_save_format(log, txn, true);
    }
    if (error == 0 && engine && node_place > 0) {
        error = log_meta_save_node_place(log, txn, node_place);
    }
    if (error == 0) {
        error = log_meta_save_visible(log, txn);
    }
    if (error == 0 && log->reserve_next > log->reserved) {
        error = log_meta_reserve(log, txn, log->reserve_next);
    }
    if (error == 0 && !log->taken.saved) {
        error = log_meta_save_taken(log, txn);
    }
    error = log_txn_end(txn, error);
    log->engine_format |= error == 0 && engine;
    return error;
}

/* Ask log_trim() for as much room as this batch needs, and some more; never for
 * most of the window, since pages that went before may only wait for readers.
 */
static int press(struct log *log, MDB_cursor *cursor, void *context)
{
    const uint64_t *pages = context;
    uint64_t window = log_grow_window(log, mdb_cursor_txn(cursor));
    uint64_t room = 2 * *pages * log->page_bytes + window / 16;

    log->trim_floor = window - smaller(room, window / 4);
    log->pressed = true;
    return 0;
}

int log_append_failed(struct log *log,
                      int error,
                      uint64_t pages,
                      struct why *why)
{
    if (error == MDB_MAP_FULL && log->map_error != 0) {
        /* The disk has room, so no event is deleted for this. */
        return log_error_map(log, log->map_error, why);
    }
    if (log_error_is_room(log, error)) {
        (void)log_read_events(log, press, &pages);
        return why_set(why,
                       RC_NO_SPACE,
                       "no space for new events in the log '%s' (%s): free "
                       "disk space or raise log.bytes_max; nothing was lost",
                       log->dir,
                       mdb_strerror(error));
    }
    log->failed = true;
    return why_set(why,
                   RC_IO,
                   "writing the log '%s' failed (%s): the state on disk is "
                   "unknown; check the disk, then restart the node",
                   log->dir,
                   mdb_strerror(error));
}

/* Check the names of a batch and its sizes. */
static int admit(struct log *log, struct event *const *events, size_t count)
{
    uint64_t bytes = 0;
    uint64_t last = 0;

    for (size_t n = 0; n < count; n++) {
        const struct event *event = events[n];
        size_t len = record_len(event);

        if (n == 0 || event->origin != events[n - 1]->origin) {
            last = log_seek_last(log, event->origin);
        }
        check(event->origin != 0 && event->origin <= EVENT_ORIGIN_MAX);
        check(event->sequence > last);
        check(event->sequence > event->predecessor);
        last = event->sequence;
        bytes += len;
        if (len > LOG_RECORD_BYTES_MAX) {
            return RC_TOO_LARGE;
        }
    }
    return bytes > LOG_BATCH_BYTES_MAX ? RC_TOO_LARGE : 0;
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
    HOLD(&log->known_lock);
    log->last_place += count;
    log_visible_appended(log, events, count);
    log->visible_saved = log->visible_saved && !log->visible.all;
    log->visible_ahead = false;
    if (log->reserve_next > log->reserved) {
        log->reserved = log->reserve_next;
    }
}

int log_append_store(struct log *log,
                     struct event *const *events,
                     size_t count,
                     bool moves,
                     struct why *why)
{
    uint64_t pages = batch_pages(log, events, count);
    int error;

    log_grow_prepare(log, pages);
    error = put_events(log, events, count, moves);
    if (error != 0) {
        return log_append_failed(log, error, pages, why);
    }
    log->taken.saved = true;
    return 0;
}

int log_append(struct log *log,
               struct event *const *events,
               size_t count,
               struct why *why)
{
    int rc;

    check(!log->read_only && count > 0);
    if (log->failed) {
        return log_error_before(log, why);
    }
    if (admit(log, events, count) != 0) {
        return why_set(
            why,
            RC_TOO_LARGE,
            "an event record exceeds %llu bytes, or a batch exceeds %llu",
            (unsigned long long)LOG_RECORD_BYTES_MAX,
            (unsigned long long)LOG_BATCH_BYTES_MAX);
    }
    rc = log_append_store(log, events, count, false, why);
    if (rc != 0) {
        return rc;
    }
    log_append_settle(log, events, count);
    if (log->pressed) {
        log->pressed = false;
        log->trim_floor = UINT64_MAX;
    }
    return 0;
}

static void show_skipped(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);

    if (log->visible.all) {
        (void)vector_raise(&log->visible.vector, origin, sequence);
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
    error = log_meta_commit(log, &skip);
    if (error != 0) {
        return log_append_failed(log, error, 0, why);
    }
    log_seek_skip(log, origin, sequence);
    log_origin_raise(log, origin, sequence);
    show_skipped(log, origin, sequence);
    return 0;
}

int log_append_fork(struct log *log,
                    uint64_t origin,
                    uint64_t sequence,
                    struct why *why)
{
    const struct vector before = log->forked;
    int error;

    check(!log->read_only);
    if (log->failed) {
        return log_error_before(log, why);
    }
    if (!vector_raise(&log->forked, origin, sequence)) {
        return why_set(why,
                       RC_NO_SPACE,
                       "the log '%s' has too many forked origins",
                       log->dir);
    }
    error = log_meta_commit(log, NULL);
    if (error != 0) {
        log->forked = before;
        return log_append_failed(log, error, 0, why);
    }
    log_seek_skip(log, origin, sequence);
    return 0;
}
