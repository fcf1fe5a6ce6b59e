/* SPDX-License-Identifier: Apache-2.0 */
/* The position of each partition that this node has yet to compare with the
 * engine (source_epoch.h). Peers can append to the log before the node gets to
 * that, and the node can then restart, so its registry keeps the positions. */
#ifndef NODE_SOURCE_SOURCE_DUE_H
#define NODE_SOURCE_SOURCE_DUE_H

#include "base/event/vector.h"

struct registry;

/* Call it at the node's start, before peers add to the log. What the log has
 * becomes due, except where an earlier position still is. */
void source_due_open(struct registry *registry,
                     uint64_t wall_ms,
                     const struct vector *log);

/* The position is a sequence; 0: none is due. Until it is first set, the first
 * record is due, because the node has compared none of the log's records. */
uint64_t source_due_get(struct registry *registry, uint64_t origin);
void source_due_set(struct registry *registry,
                    uint64_t wall_ms,
                    struct vector_entry position);

#endif
