/* SPDX-License-Identifier: Apache-2.0 */
/* What one node's log and one shard's handlers know of an event. Both functions
 * append members to a shard's part (explain_topic.h). */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_NODE_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_NODE_H

#include "base/buffer.h"
#include "base/event/event_location.h"
#include "src/node/monitor/explain/explain_event.h"

struct shard;

void explain_node_log(const struct shard *shard,
                      const struct explain_event *event,
                      const struct event_location *location,
                      struct buffer *out);

void explain_node_handler(const struct shard *shard,
                          const struct explain_event *event,
                          struct buffer *out);

#endif
