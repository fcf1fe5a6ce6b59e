/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes the cursors of lost events. A node accepts no event while it is
 * down, so a sequence from that time was lost with a later copy of its data.
 * Each node's key in the registry has its recent downtimes, newest first: the
 * last sequence of each of its origins, and the sequence of the end, as u64.
 * The spare origin has a key of its own, as if it were of another node. */
#ifndef NODE_SCOPE_DOWNTIME_H
#define NODE_SCOPE_DOWNTIME_H

#include "src/node/config/shard_options.h"

#define DOWNTIME_PREFIX "downtime/" /* and the node's ID, in hex */

/* Record that `node` has no events between `have` and now. */
void downtime_note(struct registry *r,
                   uint64_t wall_ms,
                   uint64_t node,
                   const struct vector *have);

/* Whether the expanded cursor names a lost event. The shard has `have`. */
bool downtime_covers(const struct shard_options *o,
                     const struct vector *have,
                     const struct vector *cursor);

#endif
