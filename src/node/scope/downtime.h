/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes the cursors of lost events. A node accepts no event while it is
 * down, so a sequence from that time was lost with a later copy of its data.
 * Each node's key in the registry has its recent downtimes, newest first: the
 * last sequence of each of its origins, and the sequence of the end, as u64.
 * The spare origin has a key of its own, as if it were of another node.
 *
 * A node records its downtime at its start, when it may not know both ends: a
 * peer can have later eager events (base/event/order.h), and its clock can be
 * ahead. downtime_correct() supplies them once they are known.
 *
 * A node that has caught up with all members records the downtime of those
 * that were replaced or forgotten, and after a restore of the whole cluster
 * also that of dead ones (src/io/cluster/cluster_members). The registry
 * keeps a node's last 64 downtimes with events between them, for as long as
 * the log knows that node. A last sequence with all bits set is not known
 * yet. */
#ifndef NODE_SCOPE_DOWNTIME_H
#define NODE_SCOPE_DOWNTIME_H

#include "src/node/config/shard_options.h"

#define DOWNTIME_PREFIX "downtime/" /* and the node's ID, in hex */

/* As an origin's last sequence: it is not known, so no event counts as lost. */
#define DOWNTIME_UNKNOWN UINT64_MAX

/* Record that `node` has no events between `have` and now. */
void downtime_note(struct registry *r,
                   uint64_t wall_ms,
                   uint64_t node,
                   const struct vector *have);

/* The origin continues after `last`, with `next` or else UINT64_MAX. That
 * replaces DOWNTIME_UNKNOWN, and ends each downtime that `next` falls into. */
void downtime_correct(struct registry *r,
                      uint64_t wall_ms,
                      struct vector_entry last,
                      uint64_t next);

/* Whether either vector of an expanded cursor names a lost event. The shard has
 * `have`. */
bool downtime_covers(const struct shard_options *o,
                     const struct vector *have,
                     const struct vector *at,
                     const struct vector *snapshot);

#endif
