/* SPDX-License-Identifier: Apache-2.0 */
/* The one rule for whether a reader gets an event of its channels. The live
 * walk, pages of the log, sinks and `weir explain` all ask here, in three
 * steps:
 *
 * 1. eligibility_hides(): do the reader's own limits hide the event? If so, the
 *    reader does not get it. Unless a filter hides it, its loss is no gap.
 * 2. eligibility_state(): what has become of the event? It may be retained,
 *    expired or erased. This is the same for all readers who began together.
 * 3. eligibility_of(): what does that state mean for the reader? It gets the
 *    event, a gap, or nothing.
 *
 * A filter needs the event's content, which lost events lack. So a caller
 * passes the content only for an event that the reader would otherwise get, and
 * filters never hide a gap.
 *
 * subscription_hides() does the first step for all patterns of a subscription.
 */
#ifndef NODE_DELIVERY_ELIGIBILITY_H
#define NODE_DELIVERY_ELIGIBILITY_H

#include "base/check.h"
#include "proto/appsync/filter.h"
#include "src/node/erasure/erasure_table.h"

/* What narrows one pattern of a reader. Zeroed, it hides nothing. It is small,
 * because every subscription has one for each pattern. */
struct eligibility_limits {
    uint64_t not_before_ms : 63; /* onSubscribe's notBefore, in Unix time */
    uint64_t shallow : 1;        /* a wildcard stands for only one segment */
    struct filter *filter;       /* the same for all patterns; may be NULL */
};

static inline struct eligibility_limits eligibility_limits_of(
    uint64_t not_before_ms, bool shallow)
{
    check(not_before_ms <= INT64_MAX);
    return (struct eligibility_limits){
        not_before_ms & INT64_MAX, shallow, NULL};
}

/* The parts of an event that limits can depend on. */
struct eligibility_event {
    struct bytes channel;
    uint64_t time_ms; /* from event_time_ms(); UINT64_MAX: after any limit */

    /* NULL: it passes every filter, as does the end of a stream. */
    struct filter_event *content;
};

/* Why a reader does not get an event. */
enum eligibility_hidden {
    ELIGIBILITY_VISIBLE,
    ELIGIBILITY_UNMATCHED, /* no pattern matches its channel */
    ELIGIBILITY_DEEP,      /* its channel has too many segments for `shallow` */
    ELIGIBILITY_EARLY,     /* it precedes notBefore */
    ELIGIBILITY_FILTERED,  /* its content does not match the filter */
};

/* Whether the limits of a pattern hide an event that the pattern matches.
 * `pattern_len` is the length of the pattern without a wildcard's star. */
static inline enum eligibility_hidden eligibility_hides(
    struct eligibility_limits limits,
    size_t pattern_len,
    struct eligibility_event event)
{
    if (limits.shallow && event.channel.len > pattern_len &&
        bytes_contain_text(bytes_from(event.channel, pattern_len), "/")) {
        return ELIGIBILITY_DEEP;
    }
    if (event.time_ms < limits.not_before_ms) {
        return ELIGIBILITY_EARLY;
    }
    return limits.filter == NULL || event.content == NULL ||
                   filter_matches(limits.filter, event.content)
               ? ELIGIBILITY_VISIBLE
               : ELIGIBILITY_FILTERED;
}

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

/* The vector of the events before notBefore among those that `have` covers,
 * including lost ones. It has no partitions, because an engine's times have no
 * order. */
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
