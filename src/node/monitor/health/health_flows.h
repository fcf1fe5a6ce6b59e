/* SPDX-License-Identifier: Apache-2.0 */
/* The problems of sources, sinks and resume (health.h). */
#ifndef NODE_MONITOR_HEALTH_HEALTH_FLOWS_H
#define NODE_MONITOR_HEALTH_HEALTH_FLOWS_H

#include "src/node/monitor/health/health_list.h"

/* `arrays` has the "sources" of each node that responded. */
void health_flows_sources(struct health_list *list,
                          const struct bytes *arrays,
                          size_t node_count,
                          uint64_t behind_ms_max);

/* `nodes` is the array of all nodes' reports. */
void health_flows_topics(struct health_list *list, struct bytes nodes);

void health_flows_sinks(struct health_list *list,
                        struct bytes sinks,
                        uint64_t behind_ms_max);

/* Whether one node can resume and recheck its readers. `name` is for messages.
 */
void health_flows_readers(struct health_list *list,
                          struct bytes node,
                          const char *name,
                          struct bytes gauges);

#endif
