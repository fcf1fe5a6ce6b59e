/* SPDX-License-Identifier: Apache-2.0 */
/* Each node changes its registry now and then and waits for copies. A change
 * that is acknowledged with N copies must have reached N disks, so that it
 * survives the loss of all but one of them. */
#ifndef TESTS_SIM_CLUSTER_COPIES_H
#define TESTS_SIM_CLUSTER_COPIES_H

#include "tests/sim/cluster_check.h"

struct sim_change {
    char key[32];                   /* "": the node has no change that waits */
    uint64_t runs[WORLD_NODES_MAX]; /* of all nodes, when it was made */
    unsigned copies; /* world_node_settle() sets it; 0: still waiting */
};

struct sim_copies {
    struct check *check;
    uint64_t random;
    struct sim_change changes[WORLD_NODES_MAX];
    size_t made_count;
    size_t full_count; /* acknowledged with more than one copy */
};

/* Call it after sim_catalog_step(), which saves the registries. */
void sim_copies_step(struct sim_copies *c, bool calm);

#endif
