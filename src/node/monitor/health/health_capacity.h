/* SPDX-License-Identifier: Apache-2.0 */
/* The problems that follow from the nodes' capacity entries. */
#ifndef NODE_MONITOR_HEALTH_HEALTH_CAPACITY_H
#define NODE_MONITOR_HEALTH_HEALTH_CAPACITY_H

#include "src/node/monitor/health/capacity.h"
#include "src/node/monitor/health/health_list.h"

/* Members of one node in GET /cluster/stats. */
struct health_capacity_node {
    struct bytes node;
    struct bytes capacity; /* an older release has only the gauges */
    struct bytes gauges;
    const char *name; /* for messages */
    uint64_t now_ms;  /* Unix time */
    bool disk_failed; /* already listed as a problem */
};

/* List the node's own problems, and collect those of the cluster in `shared`.
 */
void health_capacity_check(struct health_list *list,
                           const struct health_capacity_node *n,
                           struct capacity_list *shared);

/* List what was collected, and free it. */
void health_capacity_end(struct health_list *list,
                         struct capacity_list *shared);

#endif
