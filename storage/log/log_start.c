/* SPDX-License-Identifier: Apache-2.0 */
/* Where the log cannot tell, it assumes that earlier events are missing. */
#include "storage/log/log_start.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"

/* The last event of a channel, which shows whether its stream has ended.
 *
 * The index has the places, and the record has the mark. */

struct newest {
    struct log *log;
    struct log_visible visible;
    bool hidden;
    bool end;
};

static bool inspect(uint64_t place, const struct record *record, void *context)
{
    struct newest *n = context;
    enum index_role role =
        index_latest_any(n->log->index)
            ? index_latest_role(n->log->index, record->channel, place)
            : INDEX_ORDINARY;

    n->hidden =
        !log_visible_covers(
            &n->visible, place, record->origin, record->sequence) ||
        role == INDEX_OUTDATED ||
        (role == INDEX_ORDINARY && log_find_is_duplicate(n->log, place, NULL));
    n->end = record->end && !n->hidden;
    return false;
}

/* As log_start_newest(), among the events before `*place`, which it lowers. */
static int newest_before(struct log *log,
                         struct bytes channel,
                         uint64_t *place,
                         bool *ret_end,
                         struct why *why)
{
    struct newest n; /* an initializer would clear the vector's 8 KB */
    int rc;

    n.log = log;
    log_visible_now(log, &n.visible);
    *place = smaller(*place, n.visible.place + 1);
    do {
        n.hidden = n.end = false;
        *place = index_before(log->index, channel, *place);
        rc = log_read_places(log, place, *place > 0, inspect, &n, why);
    } while (rc == 0 && n.hidden);
    HOLD(&log->known_lock);
    *ret_end = *place > 0 ? n.end
                          : loss_table_stream(&log->losses.table, channel) ==
                                LOSS_STREAM_ENDED;
    return rc;
}

int log_start_newest(struct log *log,
                     struct bytes channel,
                     uint64_t *ret_place,
                     bool *ret_end,
                     struct why *why)
{
    *ret_place = UINT64_MAX;
    return newest_before(log, channel, ret_place, ret_end, why);
}

static bool copy_name(uint64_t place, const struct record *record, void *ret)
{
    (void)place;
    *(struct record *)ret = (struct record){.origin = record->origin,
                                            .sequence = record->sequence,
                                            .time_ms = record->time_ms};
    return false;
}

/* A channel's events can be of any node, but are of one partition. */
static uint64_t unread_ms(const struct log *log,
                          const struct log_origin *o,
                          struct bytes channel,
                          const struct record *first)
{
    const struct log_loss_origin *l = &o->loss;

    if (!event_is_engine(l->unread)) {
        return event_sequence_ms(
            smaller(l->unread, log_loss_of(log, o, channel).unknown));
    }
    if (first->origin == o->origin) {
        return first->sequence < l->unread ? l->earlier_ms : l->unread_ms;
    }
    return event_is_engine(first->sequence) ? 0 : l->unread_ms;
}

static void find_times(struct log *log,
                       struct bytes channel,
                       const struct vector *origins,
                       uint64_t place,
                       struct record first,
                       struct channel_start *ret)
{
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
            ret->unread_ms =
                larger(ret->unread_ms,
                       unread_ms(log, &log->origins[n], channel, &first));
        }
    }
    for (size_t n = 0; n < log->damage.count; n++) {
        const struct log_corrupt *c = &log->damage.records[n];

        if (c->nameless && (place == 0 || c->place < place)) {
            ret->unread_ms =
                larger(ret->unread_ms, log_taken_ms(&log->taken, c->place));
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

    rc = rc != 0 ? rc : newest_before(log, channel, &place, &end, why);
    if (rc != 0) {
        return rc;
    }
    /* A trim raises the low water before the index loses the events. */
    leaving =
        first_place > 0 && first.sequence <= log_origin_low(log, first.origin);
    HOLD(&log->known_lock);
    *ret = (struct channel_start){.earlier = leaving || place > 0};
    ret->earlier |=
        loss_table_stream(&log->losses.table, channel) != LOSS_STREAM_NONE;
    ret->open = leaving || (ret->earlier && !end);
    find_times(log, channel, origins, first_place, first, ret);
    return 0;
}
