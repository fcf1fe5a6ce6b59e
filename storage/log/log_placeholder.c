/* SPDX-License-Identifier: Apache-2.0 */
/* Names come from damaged heads. A wrong one costs a placeholder that no repair
 * replaces, and that is given up like any damaged value. */
#include "storage/log/log_placeholder.h"

#include "base/container/array.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* Damaged records that are read for one GAP. */
#define SEARCHED_MAX 1024

/* Enough for HOLE_VALUES_MAX placeholders and the log's state. */
#define STORE_PAGES 64

static void add(struct hole_values *v, uint64_t sequence)
{
    size_t at = v->count;

    while (at > 0 && v->sequences[at - 1] > sequence) {
        at--;
    }
    if (v->count < HOLE_VALUES_MAX &&
        (at == 0 || v->sequences[at - 1] != sequence)) {
        ARRAY_OPEN(v->sequences, v->count++, at);
        v->sequences[at] = sequence;
    }
}

static bool is_in(const struct hole *range, uint64_t sequence)
{
    return sequence > range->after && sequence <= range->until;
}

/* A sender's search among its damaged records. */
struct log_placeholder_search {
    const struct hole *range;
    struct hole_values *found;
    uint64_t visible; /* of the origin; any later event may become a value */
    bool end_known;   /* the last event was trimmed, or a record has named it */
};

static void search_add(struct log_placeholder_search *s,
                       struct bytes damaged,
                       bool may_be_value)
{
    const struct hole *range = s->range;
    struct record head;

    if (!record_read_head(damaged, &head) ||
        (head.origin != range->origin &&
         (head.predecessor != range->after || head.sequence != range->until))) {
        return;
    }
    if (!is_in(range, head.sequence)) {
        if (!is_in(range, head.predecessor + 1)) {
            return;
        }
        head.sequence = range->until;
    }
    s->end_known |= head.sequence == range->until;
    if (may_be_value || head.sequence > s->visible) {
        add(s->found, head.sequence);
    }
}

static int search(struct log *log, MDB_cursor *cursor, void *context)
{
    uint64_t place = 0;

    for (size_t n = 0;
         n < SEARCHED_MAX &&
         (place = log_corrupt_next(log, place + 1, false)) != UINT64_MAX;
         n++) {
        MDB_val v;

        if (log_txn_get(cursor, MDB_SET_KEY, &place, &v) == 0) {
            search_add(context,
                       bytes_of(v.mv_data, v.mv_size),
                       index_latest_has(log->index, place) ||
                           log_corrupt_next(log, place, true) == place);
        }
    }
    return 0;
}

static void begin_search(struct log *log, struct log_placeholder_search *s)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, s->range->origin);

    s->visible = vector_get(&log->visible.vector, s->range->origin);
    s->end_known =
        o == NULL || !o->low_known || log_break_find(o, s->range->until) > 0;
}

void log_placeholder_find(struct log *log,
                          const struct hole *range,
                          struct hole_values *ret)
{
    struct log_placeholder_search s = {.range = range, .found = ret};

    ret->count = 0;
    if (index_latest_any(log->index)) {
        begin_search(log, &s);
        (void)log_read_events(log, search, &s);
        /* The last event's head is unreadable, or it has just been repaired. */
        if (!s.end_known) {
            add(ret, range->until);
        }
    }
}

void log_placeholder_note(struct log *log,
                          uint64_t origin,
                          const struct hole_values *values)
{
    HOLD(&log->known_lock);
    struct log_placeholder_names *names = &log->damage.awaited;

    for (size_t n = 0; n < values->count; n++) {
        names->list[names->next++ % LOG_PLACEHOLDER_NAMES_MAX] =
            (struct vector_entry){origin, values->sequences[n]};
    }
}

static void find_skipped(struct log *log,
                         const struct vector_entry *skip,
                         struct hole_values *ret)
{
    const struct hole range = {.origin = skip->origin,
                               .after = log_seek_last(log, skip->origin),
                               .until = skip->sequence};
    HOLD(&log->known_lock);
    const struct log_placeholder_names *names = &log->damage.awaited;

    ret->count = 0;
    for (size_t n = smaller(names->next, LOG_PLACEHOLDER_NAMES_MAX); n-- > 0;) {
        struct vector_entry e = names->list[n];

        if (e.origin == range.origin && is_in(&range, e.sequence)) {
            add(ret, e.sequence);
        }
    }
}

int log_placeholder_store(struct log *log, const struct vector_entry *skip)
{
    uint8_t records[HOLE_VALUES_MAX][RECORD_OVERHEAD_BYTES];
    struct log_carried carried[HOLE_VALUES_MAX];
    struct hole_values values;
    int error;

    find_skipped(log, skip, &values);
    if (values.count == 0) {
        return log_flush_origins(log, skip);
    }
    for (size_t n = 0; n < values.count; n++) {
        record_encode_placeholder(
            skip->origin, values.sequences[n], records[n]);
        carried[n] =
            (struct log_carried){.copy = {sizeof(records[n]), records[n]}};
    }
    (void)log_grow_prepare(log, log->journaling.pages + STORE_PAGES);
    error = log_flush(log,
                      &(struct log_flush){.carried = carried,
                                          .carried_count = values.count,
                                          .skip = skip});
    for (size_t n = 0; error == 0 && n < values.count; n++) {
        log_corrupt_move(log, 0, log->last_place + 1);
        HOLD(&log->known_lock);
        log->last_place++;
    }
    return error;
}
