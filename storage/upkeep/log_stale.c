/* SPDX-License-Identifier: Apache-2.0 */
/* A blank record is a removal with the value's own version, so it defeats no
 * later write on a node that gets it. */
#include "storage/upkeep/log_stale.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_stale.h"
#include "storage/log/log_removed.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* A step that fits into the reserve of a full disk. */
#define DROPPED_IN_RESERVE 64

void log_stale_describe(struct index *index,
                        uint64_t place,
                        struct bytes record,
                        bool pending,
                        struct buffer *question)
{
    uint8_t room[RECORD_BLANK_BYTES_MAX];
    struct latest_marks marks = {0};
    enum index_role role;
    struct record r;

    if (!index_latest_any(index) || record_decode(record, &r) != 0 || r.gone ||
        r.blank != EVENT_NOT_BLANK || event_removes(r.content, r.end)) {
        return;
    }
    /* While a pending record moves, the index has it at neither place. */
    role = index_latest_role(index, r.channel, place);
    index_latest_marks(index, r.channel, &marks);
    if (role == INDEX_VALUE || role == INDEX_CANDIDATE ||
        (pending && !marks.unready)) {
        buffer_blob(question,
                    record_encode_blank(&r, EVENT_BLANK_EXPIRED, room));
    }
}

/* What a verdict depends on. */
struct log_stale_view {
    struct index *index;
    struct vector visible; /* read before the index; its floor does not count */
    struct vector lost;    /* see log_removed_lose() */
    bool damaged;          /* a damaged record has an unknown channel */
};

static void take_view(struct log *log, struct log_stale_view *ret)
{
    ret->index = log->index;
    ret->damaged = log_corrupt_next(log, 1, true) != UINT64_MAX;
    log_removed_lost(log, &ret->lost);
    HOLD(&log->known_lock);

    vector_copy(&ret->visible, &log->visible.vector);
    for (size_t n = 0; n < log->pruned.count; n++) {
        const struct vector_entry *e = &log->pruned.last[n];

        (void)vector_raise(&ret->visible, e->origin, e->sequence);
    }
}

static enum value_verdict judge(const struct log_stale_view *view,
                                struct bytes description)
{
    enum value_verdict verdict;
    struct record r;

    if (record_decode(description, &r) != 0) {
        return VALUE_UNKNOWN;
    }
    verdict = index_stale_judge(view->index,
                                &(struct event){.sequence = r.sequence,
                                                .time_ms = r.time_ms,
                                                .channel = r.channel});
    if (verdict != VALUE_ABSENT) {
        return verdict;
    }
    if (!vector_knows(&view->visible, r.origin) ||
        r.sequence > vector_get(&view->visible, r.origin)) {
        return VALUE_UNKNOWN;
    }
    return view->damaged || r.sequence <= vector_get(&view->lost, r.origin)
               ? VALUE_KEEP
               : VALUE_ABSENT;
}

void log_stale_judge(struct log *log,
                     struct bytes question,
                     struct buffer *verdicts)
{
    struct bytes description;
    struct log_stale_view view;

    take_view(log, &view);
    while (bytes_take_blob(&question, &description)) {
        buffer_u8(verdicts, (uint8_t)judge(&view, description));
    }
}

/* The places of the records that it has changed move to the front. */
static int make_blank(struct log *log, uint64_t *places, size_t *count)
{
    MDB_cursor *cursor = NULL;
    size_t changed = 0;
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_open(txn, log->events, &cursor);
    for (size_t n = 0; error == 0 && n < *count; n++) {
        uint8_t bytes[RECORD_BLANK_BYTES_MAX];
        uint64_t place = places[n];
        struct record r;
        MDB_val value;

        if (log_txn_get(cursor, MDB_SET_KEY, &place, &value) == 0 &&
            log_read_record(value, &r) == 0 &&
            index_latest_role(log->index, r.channel, place) == INDEX_VALUE) {
            value.mv_size =
                record_encode_blank(&r, EVENT_BLANK_EXPIRED, bytes).len;
            value.mv_data = bytes;
            error = log_txn_put(cursor, place, &value, MDB_CURRENT);
            log_residue_note(log);
            places[n] = places[changed];
            places[changed++] = place;
        }
    }
    *count = changed;
    return log_txn_end(txn, error);
}

static bool release(uint64_t place, const struct record *record, void *context)
{
    index_latest_release(context, record->channel, place, record->sequence, 0);
    return true;
}

int log_stale_drop(struct log *log,
                   uint64_t *places,
                   size_t count,
                   struct why *why)
{
    int error;
    int rc;

    if (log->failed) {
        return log_error_before(log, why);
    }
    (void)log_grow_prepare(log, log->journaling.pages + 2 * count);
    error = make_blank(log, places, &count);
    if (error == MDB_MAP_FULL) {
        (void)log_grow_use_reserve(log);
        count = smaller(count, DROPPED_IN_RESERVE);
        error = make_blank(log, places, &count);
    }
    if (error != 0) {
        return log_error_end(log, error, "cannot drop values of the log", why);
    }
    rc = log_read_places(log, places, count, release, log->index, why);
    return rc != 0 ? rc : (int)count;
}
