/* SPDX-License-Identifier: Apache-2.0 */
/* A node that was cut off can store a retry of an event that is erased, before
 * or after the erasure and outside its bounds. The first log that has both sees
 * that they are duplicates (storage/index/duplicates.h). That node adds an
 * erasure of the copy, which reaches all others like any erasure. Its ID
 * follows from the copy, so several nodes make one entry.
 *
 * An erasure by identifier also has the event's key, which finds a copy without
 * the event, up to ERASURE_RETRY_MS. If the node that made it lacked the event,
 * a node that has both adds the same erasure with the key. */
#ifndef NODE_ERASURE_ERASURE_COPIES_H
#define NODE_ERASURE_ERASURE_COPIES_H

#include "src/node/config/shard_options.h"
#include "src/node/erasure/erasure_table.h"

/* Of the thread that writes the log. */
struct erasure_copies {
    struct erasure_table *table;
    struct registry *registry;
    struct shard_lookup log; /* `copies` and `record` are used */
    size_t refused;          /* for lack of room; the owner reports these */
};

/* Whether erasure_copies_erase() may find anything for the event. It reads no
 * record. */
bool erasure_copies_concern(const struct erasure_copies *c,
                            const struct erasure_event *event);

/* If the log has an erased copy of this event, or the event is erased, erase
 * them all. Returns whether it has added an erasure, which the table then has.
 * Call it outside of any read or write of the log. */
bool erasure_copies_erase(struct erasure_copies *c,
                          const struct event *event,
                          uint64_t wall_ms);

#endif
