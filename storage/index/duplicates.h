/* SPDX-License-Identifier: Apache-2.0 */
/* Events that have the same channel and idempotency key. Two nodes can each
 * accept a publish and its retry before they hear of each other. Every log then
 * stores both, as each is a link in its origin's chain, and readers get one.
 *
 * Logs may have the two in different orders. So an event is hidden from a
 * reader that has passed another of its group here, or whose cursor from
 * another node covers one.
 *
 * A source's new history reads the same keys again, and its readers get nothing
 * from before it. So only events that one reader can get hide each other.
 *
 * Only such events are in the table. The caller provides the lock. */
#ifndef STORAGE_INDEX_DUPLICATES_H
#define STORAGE_INDEX_DUPLICATES_H

#include "base/container/map.h"
#include "base/event/vector.h"

/* A zeroed table is empty. */
struct duplicates {
    struct map by_place;
    size_t left_count; /* names of events that are no longer there */

    /* The partitions of the current histories, ascending; borrowed. NULL: all.
     */
    const uint64_t *current;
    size_t current_count;
};

struct duplicates_event {
    uint64_t place;
    uint64_t origin;
    uint64_t sequence;
};

void duplicates_done(struct duplicates *d);

/* The two have one channel and key. Either may be known already. */
void duplicates_link(struct duplicates *d,
                     const struct duplicates_event *a,
                     const struct duplicates_event *b);

/* The event at `place` is no longer there. Its name is remembered while others
 * of its group are. An unknown place is no error. */
void duplicates_leave(struct duplicates *d, uint64_t place);

/* Whether the event is of a partition that is no longer read. */
bool duplicates_is_retired(const struct duplicates *d,
                           uint64_t origin,
                           uint64_t sequence);

/* Whether the event at `place` is hidden from a reader with the cursor `after`.
 * NULL: from a live reader, which has passed all that was visible before. */
bool duplicates_hidden(const struct duplicates *d,
                       uint64_t place,
                       const struct vector *visible,
                       const struct vector *after);

/* The names in the group of the event at `place`, with those that have left.
 * Returns how many, at most `count_max`; 0: the event is in no group. */
size_t duplicates_group(const struct duplicates *d,
                        uint64_t place,
                        size_t count_max,
                        struct vector_entry *ret);

static inline bool duplicates_any(const struct duplicates *d)
{
    return d->by_place.count > 0;
}

#endif
