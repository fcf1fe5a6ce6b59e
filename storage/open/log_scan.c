/* SPDX-License-Identifier: Apache-2.0 */
/* The scan at the start: every record is read once, and what is kept in memory
 * of each event is made anew. */
#include "base/check.h"
#include "base/container/map.h"
#include "base/event/vector.h"
#include "base/larger.h"
#include "storage/index/index_window.h"
#include "storage/log/log_erased.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* Progress is reported after so many bytes. A record counts as at least the
 * minimum, because the index takes time for each one. */
#define PROGRESS_BYTES (UINT64_C(256) << 20)
#define PROGRESS_RECORD_BYTES_MIN 1024

struct scan {
    struct log *log;
    const struct log_options *options;
    uint64_t next; /* place */
    uint64_t done;
    uint64_t all;
    uint64_t bytes; /* since the last report */

    /* Records that are yet to be added. They may outlast their transaction,
     * because nobody writes before the log is open. */
    size_t count;
    uint64_t places[MAP_PREFETCH_COUNT];
    struct bytes channels[MAP_PREFETCH_COUNT];
    struct record records[MAP_PREFETCH_COUNT];
};

static void add_records(struct scan *scan)
{
    if (scan->count == MAP_PREFETCH_COUNT) {
        index_channel_prefetch(scan->log->index, scan->channels);
    }
    for (size_t n = 0; n < scan->count; n++) {
        log_table_add(scan->log, scan->places[n], &scan->records[n]);
    }
    scan->count = 0;
}

static bool scan_record(uint64_t place,
                        const struct record *record,
                        void *context)
{
    struct scan *scan = context;

    scan->places[scan->count] = place;
    scan->channels[scan->count] = record->channel;
    scan->records[scan->count++] = *record;
    /* A node may write beside a reader, and split records share one buffer. */
    if (scan->count == MAP_PREFETCH_COUNT || scan->log->read_only ||
        record->whole.len > LOG_SPLIT_BYTES) {
        add_records(scan);
    }
    if (record->blank == EVENT_BLANK_ERASED && !scan->log->read_only) {
        index_window_mark(scan->log->index, INDEX_TO_SKIP, place);
    }
    scan->next = place + 1;
    scan->done++;
    scan->bytes += larger(record->whole.len, PROGRESS_RECORD_BYTES_MIN);
    return true;
}

static void tell_progress(struct scan *scan)
{
    if (scan->bytes >= PROGRESS_BYTES && scan->options->on_progress != NULL) {
        scan->bytes = 0;
        scan->options->on_progress(
            scan->done, scan->all, scan->options->context);
    }
}

/* How many records there are, and the last place, whole or not. */
static int measure(struct log *log, MDB_cursor *cursor, void *context)
{
    struct scan *scan = context;
    uint64_t place = 0;
    MDB_stat stat;
    MDB_val value;
    int error = mdb_stat(mdb_cursor_txn(cursor), log->events, &stat);

    if (error != 0) {
        return error;
    }
    scan->all = stat.ms_entries + journal_count(&log->journal);
    (void)log_txn_get(cursor, MDB_LAST, &place, &value);
    log->last_place = larger(log->last_place, place);
    return 0;
}

/* What was shown was had, although its record may be damaged by now. An origin
 * may have been pruned since that was saved. */
static void raise_to_visible(struct log *log)
{
    for (size_t n = 0; n < log->visible.vector.count; n++) {
        const struct vector_entry *e = &log->visible.vector.entries[n];

        if (e->origin != VECTOR_FLOOR &&
            e->sequence > log_seek_last(log, e->origin)) {
            log_origin_raise(log, e->origin, e->sequence);
        }
    }
}

/* They are not saved with what is visible. */
static void show_partitions(struct log *log)
{
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        if (event_is_engine(o->sequence)) {
            (void)vector_raise(&log->visible.vector, o->origin, o->sequence);
        }
    }
}

int log_scan(struct log *log,
             const struct log_options *options,
             struct why *why)
{
    struct scan scan = {.log = log, .options = options, .next = 1};
    uint64_t done_before;
    int error = log_read_events(log, measure, &scan);

    if (error != 0) {
        return log_error_why(log, error, "cannot read the log", why);
    }
    do {
        int rc;

        done_before = scan.done;
        rc = log_read(
            log, scan.next, LOG_PAGE_BYTES_MAX, scan_record, &scan, why);
        add_records(&scan);
        log_find_link(log);
        rc = rc != 0 ? rc : log_erased_index(log, scan.next - 1, why);
        if (rc != 0) {
            return rc;
        }
        tell_progress(&scan);
    } while (scan.done > done_before);
    /* LMDB takes this flag only when it opens the file. A failure costs only
     * speed, until the next wipe opens it again. */
    if (log->flags == 0) {
        log->flags = MDB_NORDAHEAD;
        (void)log_readers_reopen(log, NULL);
    }
    raise_to_visible(log);
    show_partitions(log);
    log_origin_settle(log);
    log->visible.place = log->last_place;
    if (log->visible.all) {
        log_seek_vector(log, &log->visible.vector);
    }
    log_table_show(log, &log->visible);
    log->expiry.spared_after = log->expiry.next_place = log->last_place;
    if (log->last_place > 0) {
        log->residue.any = true; /* the last run may have left some */
    }
    log->scanned = true;
    return 0;
}
