/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the log agrees with itself: all that is on disk is read once more and
 * compared with what memory knows of it. */
#include "tests/lib/log_check.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "storage/hold.h"
#include "storage/index/index.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "tests/lib/index_check.h"
#include "tests/lib/log_loss_check.h"

struct checking {
    struct log *log;
    struct log_mark *last; /* that was passed, of each of log->origins */
    uint64_t next;         /* place */
    uint64_t passed;       /* records */
    uint64_t events;
    uint64_t bytes; /* of their records */
    uint64_t keys;
};

/* Where events are missing before one, either they are known to be gone or they
 * may be what is damaged. */
static void check_chain(const struct log *log,
                        const struct log_origin *o,
                        const struct log_mark *before,
                        const struct log_mark *event)
{
    check(event->sequence > before->sequence);
    check(event->sequence <= o->sequence);
    check(event->predecessor <= before->sequence ||
          log_break_find(o, event->predecessor) > 0 ||
          log_corrupt_between(log, before->place, event->place));
    check(event->predecessor >= before->sequence || o->set_back);
}

/* A reader that begins at the mark before it passes over few records. */
static void check_mark(const struct log_origin *o, const struct log_mark *event)
{
    const struct log_mark *mark = log_origin_mark(o, event->place, true);

    check(mark != NULL && event->place - mark->place < LOG_SEEK_SLACK);
    check(mark->place < event->place || mark->sequence == event->sequence);
    check(mark->sequence <= event->sequence);
}

static void check_origin(struct checking *c,
                         uint64_t origin,
                         const struct log_mark *event)
{
    HOLD(&c->log->known_lock);
    const struct log_origin *o = log_origin_find(c->log, origin);
    struct log_mark *last;

    check(o != NULL && event->place <= c->log->last_place);
    last = &c->last[o - c->log->origins];
    if (event->place < c->log->base_end) {
        check(log_base_seek(&o->base, event->sequence - 1) == event->place);
        check(event->sequence <= o->low);
        return;
    }
    check_chain(c->log, o, last, event);
    check_mark(o, event);
    *last = *event;
}

static bool check_record(uint64_t place,
                         const struct record *record,
                         void *context)
{
    struct checking *c = context;
    const struct log_mark event = {.sequence = record->sequence,
                                   .predecessor = record->predecessor,
                                   .place = place};

    check_origin(c, record->origin, &event);
    if (!record->gone) {
        check(index_has(c->log->index, record->channel, place));
        c->events++;
        c->bytes += record_weight(record);
        c->keys += record_key_digest(record) != 0;
    }
    c->passed++;
    c->next = place + 1;
    return true;
}

/* What went bad while the log was open is still in its tables, and when it
 * leaves it does not say in which channel. */
static void check_counts(const struct checking *c)
{
    const struct log *log = c->log;
    uint64_t events = index_count(log->index);
    size_t bad = log->damage.count + log->damage.left_count;

    check(events >= c->events && events <= c->events + bad);
    check(index_bytes(log->index) == c->bytes || bad > 0);
    check(log->keys.table.count >= c->keys || log->read_only);
}

/* Ends the process unless marks ascend and nothing is beyond the last event. */
static void check_marks(const struct log_origin *o)
{
    check(o->mark_begin <= o->mark_end && o->mark_end <= o->mark_capacity);
    for (size_t n = o->mark_begin + 1; n < o->mark_end; n++) {
        check(o->marks[n - 1].sequence < o->marks[n].sequence);
        check(o->marks[n - 1].place < o->marks[n].place);
    }
    if (o->mark_begin < o->mark_end) {
        check(o->marks[o->mark_end - 1].place <= o->last.place);
    }
    check(o->last.sequence <= o->sequence);
}

/* Ends the process unless each is listed once and none is above the floor. */
static void check_pruned(const struct log_pruned *pruned)
{
    check(pruned->count <= LOG_PRUNED_LISTED_MAX);
    check(pruned->unlisted <= pruned->floor);
    for (size_t n = 0; n < pruned->count; n++) {
        check(pruned->last[n].sequence <= pruned->floor);
        for (size_t before = 0; before < n; before++) {
            check(pruned->last[before].origin != pruned->last[n].origin);
        }
    }
}

static void check_known(const struct checking *c)
{
    HOLD(&c->log->known_lock);
    const struct log *log = c->log;

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        uint64_t place = c->last[n].place;

        check_marks(o);
        check(place == 0 || place == o->last.place ||
              log_corrupt_between(log, place, o->last.place + 1));
    }
    check_pruned(&log->pruned);
    check(log->visible.place <= log->last_place);
}

/* Parts without a record would keep its content for ever. */
static void check_parts(struct log *log, MDB_cursor *events)
{
    MDB_dbi parts = log_split_handle(log->env);
    MDB_cursor *cursor;
    uint64_t number = 0;

    if (parts == 0) {
        return;
    }
    check(mdb_cursor_open(mdb_cursor_txn(events), parts, &cursor) == 0);
    while (log_txn_get(cursor, MDB_SET_RANGE, &number, NULL) == 0) {
        uint64_t place = number >> LOG_SPLIT_BITS;
        MDB_val key = {.mv_size = sizeof(place), .mv_data = &place};
        MDB_val value;

        check(mdb_cursor_get(events, &key, &value, MDB_SET) == 0);
        check(value.mv_size == 0);
        number = LOG_SPLIT_KEY(place + 1);
    }
    mdb_cursor_close(cursor);
}

static int count_records(struct log *log, MDB_cursor *cursor, void *context)
{
    uint64_t *count = context;
    MDB_stat stat;
    int error = mdb_stat(mdb_cursor_txn(cursor), log->events, &stat);

    check_parts(log, cursor);
    *count = stat.ms_entries + journal_count(&log->journal);
    return error;
}

bool log_check_lacks(struct log *log,
                     struct bytes name,
                     const struct vector *after)
{
    struct loss_report lost = log_loss_report(log, name, after);
    const struct vector all = {.count = 1,
                               .entries = {{VECTOR_FLOOR, UINT64_MAX}}};
    struct log_break b;

    return lost.trimmed || lost.evicted || lost.between ||
           (lost.any && log_break_next(log, after, &all, &b));
}

void log_check(struct log *log)
{
    AUTO_FREE struct log_mark *last =
        alloc_zero((log->origin_count + 1) * sizeof(last[0]));
    struct checking c = {.log = log, .last = last, .next = 1};
    uint64_t records;
    uint64_t passed;

    index_check(log->index);
    if (log->failed) {
        return; /* what reached the disk is unknown */
    }
    do {
        passed = c.passed;
        check(
            log_read(log, c.next, LOG_PAGE_BYTES_MAX, check_record, &c, NULL) ==
            0);
    } while (c.passed > passed);
    check(log_read_events(log, count_records, &records) == 0);
    check(records == c.passed + log->damage.count);
    check_counts(&c);
    log_loss_check(log);
    check_known(&c);
}
