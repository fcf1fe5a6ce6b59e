/* SPDX-License-Identifier: Apache-2.0 */
/* What a sink with `unconfirmed_after` did with its latest events on this node,
 * for `weir explain`. Its cursor passes both kinds of events, and they are too
 * many for the ledger. Delivery never depends on this record. */
#ifndef NODE_SINK_SINK_DECISIONS_H
#define NODE_SINK_SINK_DECISIONS_H

#include "base/event/event.h"
#include "base/event/vector.h"

#define SINK_DECISIONS_MAX ((size_t)1 << 20) /* of 8 bytes each */

/* Of several for one event, the highest holds. */
enum sink_decision {
    SINK_DECISION_UNKNOWN,
    SINK_DECISION_CONFIRMED,
    SINK_DECISION_CONFIRMED_LATE, /* an earlier run may have sent the event */
    SINK_DECISION_DELIVERED,
};

/* Begins zeroed. The owner frees `ring`. */
struct sink_decisions {
    uint64_t *ring;
    size_t added;

    /* Raising it voids all but the deliveries: between two runs on this node,
     * another node may have sent an event. */
    uint64_t run;
};

void sink_decisions_add(struct sink_decisions *d,
                        const struct event *event,
                        enum sink_decision decision);
enum sink_decision sink_decisions_find(const struct sink_decisions *d,
                                       struct vector_entry event);

#endif
