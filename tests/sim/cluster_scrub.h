/* SPDX-License-Identifier: Apache-2.0 */
/* What src/io/log/log_scrubber does for a log, done for a simulated disk. The
 * erasure table, the floors, the index with its marks and the blank records are
 * the real ones.
 *
 * The window of SCRUB_NAMESPACE is the cluster's: the registry has it under
 * SCRUB_WINDOW_KEY, as a u64, in place of a catalog. */
#ifndef TESTS_SIM_CLUSTER_SCRUB_H
#define TESTS_SIM_CLUSTER_SCRUB_H

#include "src/node/erasure/erasure_copies.h"
#include "src/node/erasure/floor.h"
#include "storage/upkeep/log_floor.h"

#define SCRUB_NAMESPACE 3 /* of world_namespaces */
#define SCRUB_WINDOW_KEY "window"

struct world_node;

/* Of a process. Zeroed, the seed erases nothing. */
struct scrub {
    struct erasure_table *erasures;
    struct erasure_copies copies;
    struct erasure_progress progress;
    struct floor_list floors;
    struct log_floor_state floor_state;
    uint64_t floors_edition;
    uint64_t window_max; /* that the index has */
    uint64_t begun;      /* editions, as in `progress` */
    uint64_t blanked;
    uint64_t pass_ms;
};

/* The window that a registry has for SCRUB_NAMESPACE. */
struct log_window scrub_window(struct registry *r);

void scrub_begin(struct world_node *n);
void scrub_end(struct world_node *n);

/* Before a commit, before a repair, and after both. */
void scrub_follow(struct world_node *n);
void scrub_repairing(struct world_node *n);
void scrub_step(struct world_node *n);

/* At times, blank or drop superseded events of namespaces with `keep = latest`,
 * and find out which removals may be forgotten. Call it before a trim. */
void scrub_values(struct world_node *n);

#endif
