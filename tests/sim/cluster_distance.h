/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes that are far apart, and how long their acknowledgements take. */
#ifndef TESTS_SIM_CLUSTER_DISTANCE_H
#define TESTS_SIM_CLUSTER_DISTANCE_H

#include "tests/sim/cluster_world.h"

#define DISTANCE_MS_MAX 1000

/* How many publishes each node acknowledged after so many milliseconds. */
struct distance_times {
    unsigned counts[WORLD_NODES_MAX][DISTANCE_MS_MAX + 1];
};

/* Before a node starts: a layout and stalls by chance. */
void distance_choose(struct world *w);

/* Likewise: node 0 is `far_ms` from all others, which are `near_ms` apart. Both
 * are round trips. */
void distance_set(struct world *w, uint64_t far_ms, uint64_t near_ms);

/* Count the acknowledgements of a batch, once the links have been measured. */
void distance_count(struct distance_times *t,
                    const struct world *w,
                    size_t node,
                    const struct batch *batch);

/* MOMENT_NEVER: there were too few. */
uint64_t distance_median_ms(const struct distance_times *t, size_t node);

#endif
