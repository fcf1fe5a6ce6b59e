/* SPDX-License-Identifier: Apache-2.0 */
/* The verdict on a cluster, derived from the rest of GET /cluster/stats.
 *
 * An error means that events are refused, late or short of copies, or that a
 * member has failed. A warning needs attention, but the cluster does its work:
 * a sink's receiver fails, say, or a node was stopped on purpose. */
#ifndef NODE_MONITOR_HEALTH_HEALTH_H
#define NODE_MONITOR_HEALTH_HEALTH_H

#include "base/buffer.h"

/* The reason of a source that is down only because it has just been started. */
#define HEALTH_SOURCE_STARTING "the node is connecting to the engine"

/* Append {"status":...,"problems":[...]}. A lag above `behind_ms_max` is a
 * problem. What `stats` lacks is not judged. */
void health_write(struct bytes stats,
                  uint64_t behind_ms_max,
                  struct buffer *out);

#endif
