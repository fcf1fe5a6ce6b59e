/* SPDX-License-Identifier: Apache-2.0 */
/* The log as the hub sees it: what it reads there for the peers, and what they
 * sent, on its way to the log thread.
 *
 * Of the cluster's thread alone. */
#ifndef IO_CLUSTER_CLUSTER_LOG_H
#define IO_CLUSTER_CLUSTER_LOG_H

#include "cluster/hub/hub.h"
#include "src/io/cluster/cluster_repair.h"

struct cluster_log {
    struct log *log;
    struct log_inbox *inbox;
    struct metrics *metrics;
    struct intake *intake; /* of what peers send: over twice its bound, that is
                              dropped, and asked for again */
    uint32_t shard_count;
    struct cluster_repair repair;
};

/* What replication asks and tells; `l` outlives it. */
struct replication_options cluster_log_functions(struct cluster_log *l);

/* After each step of the hub: pass hub_next_order() on to the log's thread. */
void cluster_log_tell_order(const struct cluster_log *l, struct hub *hub);

#endif
