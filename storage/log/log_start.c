/* SPDX-License-Identifier: Apache-2.0 */
/* Where the log cannot tell, it assumes that earlier events are missing. */
#include "storage/log/log_start.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_removed.h"
#include "storage/log/log_newest.h"
#include "storage/log/log_state.h"

static bool copy_name(uint64_t place, const struct record *record, void *ret)
{
    (void)place;
    *(struct record *)ret = (struct record){.origin = record->origin,
                                            .sequence = record->sequence,
                                            .time_ms = record->time_ms};
    return false;
}

/* A channel's events can be of any node, but are of one partition. */
static uint64_t unseen_ms(const struct log *log,
                          const struct log_origin *o,
                          struct bytes channel,
                          const struct record *first)
{
    const struct log_unseen *u = &o->unseen;
    struct log_thin t;

    if (!event_is_engine(u->sequence)) {
        /* Stand-ins for other namespaces do not count. */
        t = log_thin_of(log, channel, o->origin);
        return event_sequence_ms(smaller(
            u->sequence,
            larger(o->nameless, larger(t.nameless, t.dropped_nameless))));
    }
    if (first->origin == o->origin) {
        return first->sequence < u->sequence ? u->earlier_ms : u->ms;
    }
    return event_is_engine(first->sequence) ? 0 : u->ms;
}

static void find_times(struct log *log,
                       struct bytes channel,
                       const struct vector *origins,
                       uint64_t place,
                       struct record first,
                       struct channel_start *ret)
{
    HOLD(&log->known_lock);

    if (first.sequence > 0) {
        uint64_t ms = event_time_ms(first.sequence, first.time_ms);

        ret->first_ms =
            smaller(ms > 0 ? ms : UINT64_MAX, log_taken_ms(&log->taken, place));
    }
    if (!vector_knows(origins, first.origin)) {
        first = (struct record){0}; /* it is of a former source */
    }
    for (size_t n = 0; n < log->origin_count; n++) {
        if (vector_knows(origins, log->origins[n].origin)) {
            ret->unseen_ms =
                larger(ret->unseen_ms,
                       unseen_ms(log, &log->origins[n], channel, &first));
        }
    }
    for (size_t n = 0; n < log->damage.count; n++) {
        const struct log_corrupt *c = &log->damage.records[n];

        if (c->nameless && (place == 0 || c->place < place)) {
            ret->unseen_ms =
                larger(ret->unseen_ms, log_taken_ms(&log->taken, c->place));
        }
    }
}

int log_start_find(struct log *log,
                   struct bytes channel,
                   uint64_t last_place,
                   const struct vector *origins,
                   struct channel_start *ret,
                   struct why *why)
{
    uint64_t first_place = index_nth_last(log->index, channel, UINT64_MAX);
    uint64_t place =
        first_place > 0 ? smaller(first_place, last_place + 1) : last_place + 1;
    struct record first = {0};
    bool leaving;
    bool end;
    int rc = log_read_places(
        log, &first_place, first_place > 0, copy_name, &first, why);

    rc = rc != 0 ? rc : log_newest_before(log, channel, &place, &end, why);
    if (rc != 0) {
        return rc;
    }
    /* A trim raises the low-water mark before the index loses the events. */
    leaving =
        first_place > 0 && first.sequence <= log_origin_low(log, first.origin);
    *ret = (struct channel_start){.earlier =
                                      leaving || place > 0 ||
                                      index_removed_find(log->index, channel) !=
                                          INDEX_REMOVED_NONE};
    ret->open = leaving || (ret->earlier && !end);
    find_times(log, channel, origins, first_place, first, ret);
    return 0;
}
