/* SPDX-License-Identifier: Apache-2.0 */
/* An entry is a hash of the event's name, plus a number for the decision. Only
 * operators search, so there is no index. */
#include "src/node/sink/sink_decisions.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/larger.h"

static uint64_t hash_of(struct vector_entry event)
{
    return hash_table(bytes_of(&event, sizeof(event)), 0);
}

void sink_decisions_add(struct sink_decisions *d,
                        const struct event *event,
                        enum sink_decision decision)
{
    if (d->added < SINK_DECISIONS_MAX && (d->added & (d->added - 1)) == 0) {
        d->ring = alloc_array_resize(
            d->ring, larger(2 * d->added, 1), sizeof(*d->ring));
    }
    d->ring[d->added++ % SINK_DECISIONS_MAX] =
        hash_of((struct vector_entry){event->origin, event->sequence}) +
        (decision == SINK_DECISION_DELIVERED ? 0 : d->run << 2 | decision);
}

enum sink_decision sink_decisions_find(const struct sink_decisions *d,
                                       struct vector_entry event)
{
    enum sink_decision found = SINK_DECISION_UNKNOWN;
    size_t count = smaller(d->added, SINK_DECISIONS_MAX);
    uint64_t hash = hash_of(event);

    for (size_t i = 0; i < count; i++) {
        uint64_t number = d->ring[i] - hash;

        if (number == 0) {
            return SINK_DECISION_DELIVERED;
        }
        if (number >> 2 == d->run) {
            found = (enum sink_decision)larger(found, number & 3);
        }
    }
    return found;
}
