/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which a cluster's nodes read a partition: by rendezvous hash, so
 * a node that joins or leaves moves only its own share. Nodes need not agree,
 * because two readers cost only traffic. */
#ifndef NODE_SOURCE_SOURCE_RANK_H
#define NODE_SOURCE_SOURCE_RANK_H

#include "base/event/vector.h"

#define SOURCE_RANK_PEERS_MAX 32

struct source_members {
    uint64_t self;
    bool joined; /* false while the node has yet to meet its cluster */
    size_t peer_count;
    uint64_t peers[SOURCE_RANK_PEERS_MAX]; /* the other nodes that are fit */
    struct vector partitions; /* the most that any of them has of each */
};

/* How many peers come before this node; 0: it is the partition's reader. */
unsigned source_rank(const struct source_members *members, uint64_t origin);

#endif
