/* SPDX-License-Identifier: Apache-2.0 */
/* What is kept in memory of each event on disk: its place, by its channel, its
 * key and its origin. */
#include "base/inlining.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"

#define AHEAD_MS_MAX UINT64_C(3600000)

void log_table_candidate(struct log *log,
                         uint64_t place,
                         const struct record *record)
{
    if (!record->gone) {
        index_latest_add(log->index,
                         &(struct event){.origin = record->origin,
                                         .sequence = record->sequence,
                                         .place = place,
                                         .time_ms = record->time_ms,
                                         .channel = record->channel,
                                         .content = record->content,
                                         .blank = record->blank,
                                         .end = record->end},
                         record_weight(record),
                         event_is_engine(record->sequence) &&
                             log->configured != NULL &&
                             !log_origin_is_configured(log, record->origin));
    }
}

void log_table_show(struct log *log, const struct log_visible *visible)
{
    index_latest_show(
        log->index, visible->place, visible->all ? NULL : &visible->vector);
}

void log_table_missed(struct log *log, uint64_t sequence)
{
    if (!event_is_engine(sequence)) {
        (void)index_latest_version(log->index, sequence);
    }
}

/* A time that is further ahead than any clock says nothing about the others. */
static INLINE_NEVER void note_date(struct log *log,
                                   uint64_t place,
                                   const struct record *r)
{
    uint64_t taken_ms = log_taken_ms(&log->taken, place);

    if (r->time_ms - smaller(r->time_ms, taken_ms) <= AHEAD_MS_MAX) {
        HOLD(&log->known_lock);
        struct log_origin *o = log_origin_get(log, r->origin);

        o->dated_ms = larger(o->dated_ms, r->time_ms);
    }
}

/* It also makes the origin known. */
static bool has_ordinary(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_get(log, origin);

    return o->ordinary > o->low;
}

/* An eviction takes the oldest events of a namespace, so its stand-in ends the
 * history before it. But a peer's stand-in must not hide what this log has. */
static bool follows_events(struct log *log,
                           uint64_t place,
                           const struct record *stand_in)
{
    struct bytes rest = bytes_from(stand_in->channel, 1);
    bool any = rest.len == 0;
    struct bytes name;

    if (!has_ordinary(log, stand_in->origin) ||
        stand_in->blank != EVENT_NOT_BLANK) {
        return false;
    }
    while (!any && bytes_split(&rest, '/', &name)) {
        any = index_window_nearest(log->index, name, place, true) > 0;
    }
    return any;
}

static bool is_ordinary(struct log *log, uint64_t place, const struct record *r)
{
    return !r->gone &&
           (!log->spaces.latest ||
            index_latest_role(log->index, r->channel, place) == INDEX_ORDINARY);
}

void log_table_add(struct log *log, uint64_t place, const struct record *record)
{
    struct log_mark event = {.sequence = record->sequence,
                             .predecessor = record->predecessor,
                             .place = place};

    if (event_is_engine(record->sequence) && !record->gone) {
        /* A producer may give no time, or one that is far ahead. */
        uint64_t ms = record->time_ms > 0 ? record->time_ms : UINT64_MAX;

        event.latest_ms =
            smaller(ms, log_taken_ms(&log->taken, place)) & INT64_MAX;
        note_date(log, place, record);
    }
    if (record->gone) {
        enum log_loss_kind kind = follows_events(log, place, record)
                                      ? LOG_LOSS_BETWEEN
                                      : LOG_LOSS_STAND_IN;

        log_table_missed(log, record->sequence);
        log_loss_note(log, &(struct log_loss){kind, record, place, 0});
    } else {
        index_add(log->index,
                  record->channel,
                  place,
                  record_weight(record),
                  event_is_engine(record->sequence));
    }
    if (log->spaces.latest) {
        log_table_candidate(log, place, record);
    }
    if (place < log->base_end) {
        log_origin_base(log, record->origin, record->sequence, place);
    } else {
        log_origin_add(
            log, record->origin, &event, is_ordinary(log, place, record));
    }
    log_find_add(log, record_key_digest(record), place);
}
