/* SPDX-License-Identifier: Apache-2.0 */
/* Events that take a new place, because others were visible before them. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "storage/hold.h"
#include "storage/log/log.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdlib.h>

/* Whether `head` names an event after `e`, up to `until`. One of its three
 * fields may be damaged. */
static bool is_missing(const struct record *head,
                       const struct event *e,
                       uint64_t until)
{
    if (head->origin != e->origin) {
        return until > e->sequence && head->predecessor == e->sequence &&
               head->sequence == until;
    }
    return (head->sequence > e->sequence && head->sequence <= until) ||
           (head->predecessor >= e->sequence && head->predecessor < until);
}

/* Whether the damaged record at `place` is an event that is missing between two
 * of `events`, or after them up to the log's vector `have`. log_move() then
 * moves it too, because a repair needs a place in the order of its origin. */
static bool carries(struct event *const *events,
                    size_t count,
                    const struct vector *have,
                    uint64_t place,
                    struct bytes damaged)
{
    struct record head;
    struct vector until;

    if (!record_read_head(damaged, &head)) {
        return false;
    }
    vector_copy(&until, have);
    for (size_t n = count; n-- > 0;) {
        const struct event *e = events[n];

        if (e->place < place &&
            is_missing(&head, e, vector_get(&until, e->origin))) {
            return true;
        }
        (void)vector_set(&until, e->origin, e->predecessor);
    }
    return false;
}

/* A record that was damaged after the log opened is among the events. */
static int find_carried(struct log *log, MDB_cursor *cursor, void *context)
{
    struct log_flush *f = context;
    uint64_t place = f->events[0]->place;
    size_t rank = 0;
    struct vector have;

    log_seek_vector(log, &have);
    while ((place = log_corrupt_next(log, place + 1, true)) != UINT64_MAX) {
        MDB_val v;

        if (place < log->base_end ||
            log_txn_get(cursor, MDB_SET_KEY, &place, &v) != 0 ||
            v.mv_size > LOG_RECORD_BYTES_MAX ||
            !carries(f->events,
                     f->count,
                     &have,
                     place,
                     bytes_of(v.mv_data, v.mv_size))) {
            continue;
        }
        while (rank < f->count && f->events[rank]->place < place) {
            rank++;
        }
        v.mv_data = memcpy(alloc_raw(v.mv_size), v.mv_data, v.mv_size);
        f->carried = alloc_array_resize(
            f->carried, f->carried_count + 1, sizeof(*f->carried));
        f->carried[f->carried_count++] = (struct log_carried){place, rank, v};
    }
    return 0;
}

static void leave_places(struct log *log,
                         struct event *const *events,
                         size_t count)
{
    struct vector rewound;

    rewound.count = 0;
    for (size_t n = 0; n < count; n++) {
        const struct record record = record_of(events[n]);

        if (!vector_knows(&rewound, record.origin)) {
            log_origin_rewind(log, events[n]);
        }
        /* Each origin keeps its order, and each event gets a later place. */
        check(record.sequence > vector_get(&rewound, record.origin));
        check(events[n]->place <= log->last_place);
        (void)vector_set(&rewound, record.origin, record.sequence);
        index_remove(log->index,
                     record.channel,
                     events[n]->place,
                     record_weight(&record));
        log_find_forget(log, record_key_digest(&record), events[n]->place);
        log_corrupt_forget(log, events[n]->place);
    }
}

static void take_places(struct log *log, const struct log_flush *f)
{
    size_t done = 0;

    for (size_t n = 0; n < f->carried_count; n++) {
        const struct log_carried *c = &f->carried[n];

        log_append_settle(log, f->events + done, c->rank - done);
        done = c->rank;
        log_corrupt_move(log, c->place, log->last_place + 1);
        HOLD(&log->known_lock);
        log->last_place++;
    }
    log_append_settle(log, f->events + done, f->count - done);
}

/* Whether the origin has continued without `events[n]`: its next event has an
 * earlier predecessor. That happens to an eager event if the origin loses it in
 * a crash, and the cluster forgets the node that holds it. Other events are
 * sent from their origin's disk, and may have been acknowledged. */
static bool is_abandoned(const struct event *e, struct vector *predecessors)
{
    if (event_origin_copies(e->origin) != 2 || e->gone) {
        return false;
    }
    if (vector_knows(predecessors, e->origin) &&
        e->sequence > vector_get(predecessors, e->origin)) {
        return true;
    }
    (void)vector_set(predecessors, e->origin, e->predecessor);
    return false;
}

/* Sort the events into `sorted`, the abandoned ones first. Each run of those
 * becomes a break, which the move's transaction stores. */
static void sort_out(struct log *log,
                     struct log_flush *f,
                     struct event **sorted)
{
    struct vector predecessors;
    size_t first_kept = f->count;

    predecessors.count = 0;
    for (size_t n = f->count; n-- > 0;) {
        struct event *e = f->events[n];

        if (!is_abandoned(e, &predecessors)) {
            sorted[--first_kept] = e;
            continue;
        }
        HOLD(&log->known_lock);
        struct log_origin *o = log_origin_get(log, e->origin);

        sorted[f->abandoned_count++] = e;
        if (log_break_find(o, e->sequence) == 0) {
            (void)log_break_add_fork(
                log,
                o,
                &(struct log_break){.origin = e->origin,
                                    .after =
                                        vector_get(&predecessors, e->origin),
                                    .until = e->sequence,
                                    .place = e->place,
                                    .fork = true});
        }
    }
    f->abandoned = sorted;
    f->events = sorted + first_kept;
    f->count -= first_kept;
}

int log_move(struct log *log,
             struct event *const *events,
             size_t count,
             struct why *why)
{
    bool any_damaged = log_corrupt_next(log, 0, false) != UINT64_MAX;
    struct log_flush f = {.events = events, .count = count, .moves = true};
    AUTO_FREE struct event **sorted =
        alloc_array(count, sizeof(struct event *));
    int rc;

    check(!log->read_only && count > 0);
    if (log->failed) {
        return log_error_before(log, why);
    }
    sort_out(log, &f, sorted);
    if (any_damaged) { /* a record that cannot be read stays behind */
        (void)log_read_events(log, find_carried, &f);
    }
    rc = log_append_moved(log, &f, why);
    if (rc == 0) {
        leave_places(log, events, count);
        take_places(log, &f);
    }
    for (size_t n = 0; rc == 0 && n < f.abandoned_count; n++) {
        f.abandoned[n]->place = 0;
    }
    if (rc == 0 && (any_damaged || f.abandoned_count > 0)) {
        log_origin_settle(log);
    }
    for (size_t n = 0; n < f.carried_count; n++) {
        free(f.carried[n].copy.mv_data);
    }
    free(f.carried);
    return rc;
}
