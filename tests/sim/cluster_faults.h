/* SPDX-License-Identifier: Apache-2.0 */
/* What goes wrong in a cluster: one thing at a time, by chance, of the kinds
 * that the seed has picked. */
#ifndef TESTS_SIM_CLUSTER_FAULTS_H
#define TESTS_SIM_CLUSTER_FAULTS_H

#include "tests/sim/cluster_check.h"

/* Kinds with chances of their own, so that without them a seed is what it was
 * before they came. Nodes are replaced in a quarter of the seeds, and
 * namespaces changed in a quarter. */
enum {
    FAULTS_REPLACE = 17,
    FAULTS_HTTP,        /* clients use streams and requests, too */
    FAULTS_COMPRESSION, /* of WebSockets */
    FAULTS_NAMESPACES,  /* a node starts with other rules for them */
    FAULTS_STORM,   /* faults come close, and the rare ones often: they meet */
    FAULTS_BRIDGE,  /* a sink and presence, in a quarter of the seeds */
    FAULTS_CATALOG, /* stacks are applied, in a fifth of them */
    FAULTS_RESUME,  /* clients resume by their ids, in a third of them */
    FAULTS_SOURCE,  /* a namespace is read from an engine, in a quarter */
    FAULTS_ERASE,   /* events are erased and a window changes, in 2 of 7 */
    FAULTS_READERS, /* cluster_reader.h, in 1 of 11 */
    FAULTS_LATEST,  /* cluster_latest.h; weir_sim.c says in which seeds */
    FAULTS_COUNT,
};

struct faults {
    struct world *world;
    struct check *check;
    uint64_t random;
    uint64_t kinds;      /* a bit each */
    uint64_t without;    /* of them: they do not happen */
    uint64_t next_ms;    /* when something happens again */
    uint64_t every_ms;   /* at most */
    uint64_t replace_ms; /* when a node is replaced next */
    uint64_t replace_random;
    bool storm;
    bool has_copy[WORLD_NODES_MAX];
    struct disk copies[WORLD_NODES_MAX];
    void (*tell)(void *context, size_t node, const char *text);
    void *context;
};

/* What a kind is called; NULL: there are no more. */
const char *faults_name(size_t kind);

void faults_init(struct faults *f,
                 struct world *w,
                 struct check *c,
                 uint64_t random);
void faults_done(struct faults *f);

/* Let something happen if it is time. */
void faults_strike(struct faults *f);

#endif
