/* SPDX-License-Identifier: Apache-2.0 */
/* The namespace "engine", which every node reads from a model engine. The
 * engine has holes and bad records and trims; programs are slow, hang, exit and
 * lose their connection; and one node may never reach the engine at all. Event
 * streams move between the nodes. What must be true:
 *
 *  - a subscriber gets each record of its channels once and in the order of its
 *    partition, or a gap that covers it;
 *  - a reader skips only after the engine has trimmed a record that it lacks;
 *  - no partition stops, and none diverges before a failover or damage;
 *  - once the faults are over, every node has every partition to its end.
 *
 * In some seeds the engine fails over, and loses its last records or all. A
 * subscriber then gets each surviving record or a gap that covers it, and a
 * record again only after a gap. */
#ifndef TESTS_SIM_CLUSTER_SOURCE_H
#define TESTS_SIM_CLUSTER_SOURCE_H

#include "src/node/source/source_reader.h"
#include "tests/sim/cluster_client.h"
#include "tests/sim/cluster_engine.h"

#define SIM_SOURCE_CLIENTS 3

struct sim_source_node {
    struct sim_source *all;
    struct world_node *node;
    uint64_t run; /* of the process that has the reader */
    struct source_reader *reader;
    struct source_members members;
    struct intake intake;
    uint64_t opened_run;
    size_t taken;
    struct model_program program;
    uint64_t tick_ms;
    uint64_t cut_until_ms;
    uint64_t slow_until_ms;
};

struct sim_source_client {
    struct sim_client client; /* first, so that a way finds the rest */
    struct sim_source *all;
    struct sim_filter filter;
    bool only_a;       /* its channel is /engine/a, not the wildcard */
    bool caught_up;    /* it has once lacked no record */
    bool told_corrupt; /* and it got a gap that may end before the damage */
    uint64_t at[MODEL_PARTITIONS];       /* no record up to here is due */
    uint64_t position[MODEL_PARTITIONS]; /* with failovers: its cursor's */
    bool checked[MODEL_PARTITIONS];      /* that has a check */
    bool at_gap[MODEL_PARTITIONS];       /* no event has followed a gap */
    unsigned gaps[MODEL_PARTITIONS];

    /* With failovers, by write: 0, or one more than `gaps` when it came. */
    unsigned got[MODEL_PARTITIONS][MODEL_RECORDS_MAX + 1];
    bool covered[MODEL_PARTITIONS][MODEL_RECORDS_MAX + 1]; /* by a gap */

    /* By number: a cursor without a check has passed it in a lost history. */
    bool unverified[MODEL_PARTITIONS][MODEL_RECORDS_MAX + 1];
    size_t cursor_len; /* 0: it has none yet */
    char cursor[CURSOR_TEXT_MAX];
};

struct sim_source {
    struct sim_clients *clients; /* NULL: this run has no source */
    uint64_t random;
    bool fails_over;
    bool has_epochs; /* it may, or damage has begun one */
    size_t blind; /* the node that never reaches the engine, or none's index */
    uint64_t origins[MODEL_PARTITIONS];
    struct model_partition topic[MODEL_PARTITIONS];
    unsigned damaged[MODEL_PARTITIONS][MODEL_RECORDS_MAX + 1]; /* disks */
    size_t damages;                                            /* looked at */
    bool delivered[MODEL_PARTITIONS]; /* with failovers: to any client */
    struct sim_source_node nodes[WORLD_NODES_MAX];
    struct sim_source_client list[SIM_SOURCE_CLIENTS];
    size_t seen;
    size_t gaps;
    size_t repeats;
};

/* Before a node starts; it does nothing unless it is `used`. */
void sim_source_init(struct sim_source *s,
                     struct sim_clients *clients,
                     uint64_t seed,
                     bool used,
                     bool fails_over);
void sim_source_done(struct sim_source *s); /* after world_done() */

void sim_source_step(struct sim_source *s);

/* Append an event of /engine/a. */
void sim_source_write(struct sim_source *s, struct model_partition *p);

/* The partition loses its records after `last`, and every node loses its
 * connection for a while. */
void sim_source_fail_over(struct sim_source *s,
                          struct model_partition *p,
                          uint64_t last);

/* As shard_cluster.ends_before; `context` is a world_node. */
bool sim_source_ends_before(void *context,
                            struct vector_entry record,
                            uint64_t mono_ms);

/* As check_settled(), of a cluster of which that is true. */
bool sim_source_settled(struct sim_source *s, char ret[CHECK_TEXT_BYTES]);

/* cluster_source_client.c: the subscribers. */
void sim_source_client_init(struct sim_source_client *c,
                            struct sim_source *s,
                            size_t index);
void sim_source_client_step(struct sim_source_client *c);

/* The first record of the partition that the client is due and lacks, up to
 * `until`; 0: none. */
uint64_t sim_source_client_lacks(const struct sim_source_client *c,
                                 size_t partition,
                                 uint64_t until);

#endif
