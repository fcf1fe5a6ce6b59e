/* SPDX-License-Identifier: Apache-2.0 */
/* Parked events as the registry stores them, and their erasure. They are the
 * only event content outside the log. */
#ifndef NODE_SINK_SINK_PARKED_H
#define NODE_SINK_SINK_PARKED_H

#include "src/node/common/call.h"
#include "src/node/erasure/erasure_table.h"

#define SINK_PARKED_KIND "parked"

/* Why an event is parked. */
struct sink_parking {
    uint16_t status; /* of the last response */

    /* Older nodes leave the rest zero. */
    uint64_t time_ms;
    bool skipped;
    char reason[CALL_FAILURE_BYTES_MAX];
};

void sink_parked_print(const struct event *event,
                       const struct sink_parking *parking,
                       struct buffer *out);

/* The event is the caller's; NULL: the value is empty or unreadable. */
struct event *sink_parked_parse(struct bytes value, struct sink_parking *ret);

/* Every node removes the erased entries from its registry, whether their sink
 * still exists or not, and also when a peer sends one later. The registry's
 * file is a log of changes, so it must then be rewritten. */
struct sink_parked_sweep {
    struct erasure_table *erasures;
    uint64_t edition; /* of the registry; no entry up to it is erased */
    bool in_file;     /* the file may have entries that the registry has not */
    bool rewrite;     /* the file may have an erased entry */
};

/* Call it before each save of the file, which has reached the edition `saved`.
 * The caller clears both flags when it has the file rewritten. */
void sink_parked_sweep(struct sink_parked_sweep *s,
                       struct registry *registry,
                       uint64_t wall_ms,
                       uint64_t saved);

#endif
