/* SPDX-License-Identifier: Apache-2.0 */
/* What is damaged in this node's log, for the peers to make whole: holes are
 * looked for now and then, and what a peer has of one goes to the log thread.
 *
 * Of the cluster's thread alone. */
#ifndef IO_CLUSTER_CLUSTER_REPAIR_H
#define IO_CLUSTER_CLUSTER_REPAIR_H

#include "cluster/replication/replication.h"
#include "src/io/log/log_inbox.h"
#include "src/node/common/metrics.h"
#include "storage/upkeep/log_repair.h"

struct cluster_repair {
    struct log *log;
    struct log_inbox *inbox;
    struct metrics *metrics;

    struct log_hole_walk walk; /* through the log */
    bool walk_ends;            /* with the holes that were found last */
    size_t holes_found;        /* in this walk */
    size_t holes_told;         /* that nobody could fill, of the one before */
    uint64_t mended_before;    /* records, before this walk */
    uint64_t due_ms;           /* the next walk */
};

/* See holes() and repair() of struct replication_options. */
size_t cluster_repair_holes(struct cluster_repair *r,
                            struct hole *ret,
                            size_t max);
void cluster_repair_fill(struct cluster_repair *r,
                         const struct hole *hole,
                         const struct peer_events *events);

#endif
