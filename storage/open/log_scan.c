/* SPDX-License-Identifier: Apache-2.0 */
/* The scan at the start: every record is read once, and what is kept in memory
 * of each event is made anew. */
#include "base/check.h"
#include "base/event/vector.h"
#include "base/larger.h"
#include "storage/index/index_window.h"
#include "storage/log/log_erased.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* A sign of life, whichever comes first. */
#define PROGRESS_RECORDS (UINT64_C(1) << 18)
#define PROGRESS_BYTES (UINT64_C(256) << 20)

struct scan {
    struct log *log;
    const struct log_options *options;
    uint64_t next; /* place */
    uint64_t done;
    uint64_t all;
    uint64_t bytes;
    uint64_t told_done;
    uint64_t told_bytes;
};

static bool scan_record(uint64_t place,
                        const struct record *record,
                        void *context)
{
    struct scan *scan = context;

    log_table_add(scan->log, place, record);
    if (record->blank == EVENT_BLANK_ERASED && !scan->log->read_only) {
        index_window_mark(scan->log->index, INDEX_TO_SKIP, place);
    }
    scan->next = place + 1;
    scan->done++;
    scan->bytes += record->whole.len;
    return true;
}

static void tell_progress(struct scan *scan)
{
    if (scan->done - scan->told_done < PROGRESS_RECORDS &&
        scan->bytes - scan->told_bytes < PROGRESS_BYTES) {
        return;
    }
    scan->told_done = scan->done;
    scan->told_bytes = scan->bytes;
    if (scan->options->on_progress != NULL) {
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
        log_find_link(log);
        rc = rc != 0 ? rc : log_erased_index(log, scan.next - 1, why);
        if (rc != 0) {
            return rc;
        }
        tell_progress(&scan);
    } while (scan.done > done_before);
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
