/* SPDX-License-Identifier: Apache-2.0 */
/* The one rule for whether a reader gets an event of its channels. Live
 * delivery, replay, history, sinks and `weir explain` all ask here, in two
 * steps: what has become of the event, and what that means for the reader. */
#ifndef NODE_ERASURE_ELIGIBILITY_H
#define NODE_ERASURE_ELIGIBILITY_H

#include "src/node/erasure/erasure_table.h"

/* The state of an event. `window` is the state that its window gives it, and
 * `earlier` says whether it was stored before the reader began. `erasures` may
 * be NULL. */
static inline enum event_state eligibility_state(
    const struct erasure_table *erasures,
    const struct erasure_event *event,
    enum event_blank blank,
    enum event_state window,
    bool earlier)
{
    if (window != EVENT_RETAINED && (window != EVENT_UNRETAINED || earlier)) {
        return window;
    }
    if (blank == EVENT_BLANK_ERASED ||
        (erasures != NULL && erasure_table_covers(erasures, event))) {
        return EVENT_ERASED;
    }
    if (blank == EVENT_BLANK_EXPIRED) {
        return earlier ? EVENT_EXPIRED_BEFORE : EVENT_EXPIRED;
    }
    return EVENT_RETAINED;
}

/* The same for an event that has just become visible, which no window limits.
 */
static inline enum event_state eligibility_live(
    const struct erasure_table *erasures, const struct event *event)
{
    if (event->duplicate) {
        return EVENT_OTHER;
    }
    if (event->blank == EVENT_NOT_BLANK &&
        !erasure_table_may_cover(erasures, event->sequence)) {
        return EVENT_RETAINED;
    }
    if (event->blank == EVENT_BLANK_ERASED ||
        erasure_table_covers_live(erasures, event)) {
        return EVENT_ERASED;
    }
    return event->blank == EVENT_BLANK_EXPIRED ? EVENT_EXPIRED : EVENT_RETAINED;
}

/* Whether an event precedes a reader's notBefore. In any state, it is then
 * EVENT_OTHER for that reader: neither delivered nor part of a gap. */
static inline bool eligibility_is_early(uint64_t not_before_ms,
                                        uint64_t sequence,
                                        uint64_t time_ms)
{
    return event_time_ms(sequence, time_ms) < not_before_ms;
}

/* The vector of the early events among those that `have` covers, including lost
 * ones. It has no partitions, because an engine's times have no order. */
void eligibility_early(uint64_t not_before_ms,
                       const struct vector *have,
                       struct vector *ret);

struct eligibility_reader {
    uint64_t since_place; /* the last place when it began, or 0 */
    bool only_retained;   /* it asked for what the windows held then */
    bool cursors;         /* it understands gaps */
};

enum eligibility {
    ELIGIBILITY_DELIVER,
    ELIGIBILITY_SKIP, /* the reader is not told */
    ELIGIBILITY_GAP,  /* the reader misses it, and is told or disconnected */
};

enum eligibility eligibility_of(struct eligibility_reader reader,
                                enum event_state state,
                                uint64_t place);

#endif
