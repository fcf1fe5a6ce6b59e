/* SPDX-License-Identifier: Apache-2.0 */
/* Retention limits, as the configuration states them and storage applies
 * them. */
#ifndef BASE_EVENT_WINDOW_H
#define BASE_EVENT_WINDOW_H

#include "base/bytes.h"
#include "base/event/vector.h"

#define INDEX_UNLIMITED UINT64_MAX

/* Of one channel; an event that exceeds bytes_max alone is never in it. A
 * window of zero events retains none. */
struct index_window {
    uint64_t events_max;
    uint64_t bytes_max; /* of records */
    uint32_t share;     /* of the namespace beside others'; 0 is 1 */

    /* `keep = latest`: each channel keeps its value instead, and events_max is
     * 1. `source` then identifies the namespace's source; 0: it has none. */
    bool latest;
    uint64_t source;
};

/* What a reader of values must know of their namespaces. */
struct latest_marks {
    bool unready;            /* the log has yet to find the values */
    uint64_t expired_before; /* lower places are too old */
    uint64_t thinned; /* the last place whose superseded event was deleted */
    uint64_t thinned_place; /* the last place of such a deleted event */
    uint64_t forgotten;     /* the last place of a removal that was deleted */

    /* Of the ended values among those (ended.h): the highest stamp, and the
     * last time at which one was settled. */
    uint64_t ended;
    uint64_t ended_ms;
};

/* Bounds of the windows of a namespace's channels. */
struct log_window {
    struct bytes name_space;
    struct index_window channel;
    uint64_t age_max_ms; /* INDEX_UNLIMITED: no limit */
};

/* Values come either from a source or from publishers, and those of the other
 * kind are dropped. */
static inline bool window_swaps_source(const struct index_window *a,
                                       const struct index_window *b)
{
    return a->latest && (a->source == 0) != (b->source == 0);
}

/* The setting by which `next` loses events that `now` retains; NULL: none. */
static inline const char *window_shortened_by(const struct log_window *now,
                                              const struct log_window *next)
{
    const struct index_window *a = &now->channel;
    const struct index_window *b = &next->channel;

    return a->events_max == 0                   ? NULL
           : b->events_max == 0                 ? "history"
           : a->latest != b->latest             ? "keep"
           : window_swaps_source(a, b)          ? "source"
           : next->age_max_ms < now->age_max_ms ? "age_max"
           : b->events_max < a->events_max      ? "events_max"
           : b->bytes_max < a->bytes_max        ? "bytes_max"
                                                : NULL;
}

/* Where a floor ends in the partitions of engines, whose records have no time
 * that all nodes and all starts agree on. Each field is empty, or has:
 *
 *     u64 ms, then u64 origin and u64 sequence of each partition
 *
 * The engine dated those records before `ms`. That tells them from the records
 * of a topic that was created again, which have the same names. */
struct log_floor_ends {
    struct bytes last; /* what the node that made the change had by then */
    struct bytes aged; /* of that, what was too old for the window */
};

/* Raise `ret` to the partitions of such a field, and return its time. */
static inline uint64_t window_read_end(struct bytes end, struct vector *ret)
{
    struct vector_entry e;
    uint64_t ms = 0;

    (void)bytes_take_u64(&end, &ms);
    while (vector_take_entry(&end, &e)) {
        (void)vector_raise(ret, e.origin, e.sequence);
    }
    return ms;
}

/* A window that a namespace had until it was lengthened or the namespace was
 * deleted. What had left that window by then stays expired. */
struct log_floor {
    struct log_window window;
    uint64_t until_ms; /* Unix time */
    struct log_floor_ends ends;
};

#endif
