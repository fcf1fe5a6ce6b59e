/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated node's log thread. It runs the real turns (src/io/log/log_turn.h)
 * on the node's disk, and the hub reaches the log as in a real node.
 *
 * For that, this module replaces three of src/io/os: the clock is the current
 * node's, mail goes to its simulated shards, and log lines go to the story. */
#ifndef TESTS_SIM_CLUSTER_STORE_H
#define TESTS_SIM_CLUSTER_STORE_H

#include "src/io/cluster/cluster_log.h"
#include "src/io/cluster/cluster_members.h"
#include "src/io/log/log_turn.h"

struct world_node;

/* Of a process. */
struct store {
    struct log_thread *thread;
    struct cluster_log peers;
    struct cluster_members members;
    struct vector known; /* the members that the hub has reported */
    uint64_t measure_ms; /* when the members are next compared with the log */
    bool shown;          /* the events that it has caught up with are visible */
    bool was_full;

    /* Of a turn. */
    bool edited; /* a record has changed or left since the last check */
    bool trims;  /* the simulator has asked for it */
    const struct batch *posted; /* the last one */
    bool watched;               /* the watcher has seen the commit */
    bool wakes_hub;
    size_t quiet_bytes;  /* deleted beside the flooded channel */
    bool quiet_evicted;  /* some of them had content, and left for room */
    bool flood_shielded; /* by a damaged or pending record that has changed */
    uint64_t base_end;   /* of the log, when the turn began */
};

/* Make it the node that owns the clock and the files. */
void store_enter(struct world_node *n);

/* The node has its rules and its registry. */
void store_begin(struct world_node *n);
void store_end(struct world_node *n);

struct replication_options store_replication(struct world_node *n);

/* Tell the log what the members have. */
void store_measure(struct world_node *n);

/* Plan a turn if the inbox has work. */
void store_wake(struct world_node *n);

/* A turn takes its work and sends eagerly, and completes after the time of a
 * sync. */
void store_take(struct world_node *n);
void store_complete(struct world_node *n);

/* The last one-copy event of the write in progress, if the node has
 * acknowledged a part of that write already, be it only a retry without an
 * event; otherwise 0. */
uint64_t store_acknowledging(const struct world_node *n);

/* The process is about to end, which may be at any write of a turn. */
void store_interrupt(struct world_node *n);

#endif
