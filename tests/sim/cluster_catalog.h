/* SPDX-License-Identifier: Apache-2.0 */
/* A few stacks that any node applies, alters and deletes at any time, and what
 * must be true of them:
 *
 *  - a node has all of one generation of a stack and nothing of another, or
 *    nothing of it at all;
 *  - the snapshot that it compiles from the previous one serves exactly those
 *    generations, and equals one that is compiled from scratch;
 *  - while it runs, it never goes back to one that it knows to be replaced;
 *  - in the end all have the same catalog, and in it no generation that an
 *    acknowledged change has replaced: such a change gives way only to one that
 *    was made after it, or apart from it. */
#ifndef TESTS_SIM_CLUSTER_CATALOG_H
#define TESTS_SIM_CLUSTER_CATALOG_H

#include "src/config/catalog/catalog.h"
#include "tests/sim/cluster_check.h"

#define SIM_CATALOG_STACKS 3
#define SIM_CATALOG_PARTS 6
#define SIM_CATALOG_GENERATIONS 64 /* a set of them is a bit for each */

/* What one change has made of a stack. The first is before any change. */
struct sim_generation {
    uint8_t parts[SIM_CATALOG_PARTS]; /* which wrote it last; 0: it has none */
    uint64_t sum;                     /* of its resources */
    uint64_t replaces;                /* those that its node knew of */
    size_t node;
    uint64_t made_ms;

    /* Each disk has it, or what replaced it, within these; 0: it has not. */
    size_t kept_bytes[WORLD_NODES_MAX];
};

struct sim_stack {
    char name[4];
    struct sim_generation generations[SIM_CATALOG_GENERATIONS];
    size_t count;
};

/* What a process was seen to have. */
struct sim_sight {
    uint64_t run;
    uint64_t identity;
    uint64_t edition;
    struct catalog catalog;         /* follows its registry */
    struct config_snapshot *config; /* compiled from that */
    size_t has[SIM_CATALOG_STACKS]; /* 0 too for one that is deleted */
    uint64_t knows[SIM_CATALOG_STACKS];
};

struct sim_catalog {
    struct check *check;
    uint64_t random;
    bool on;
    bool calm;  /* nothing is changed any more */
    bool large; /* a resource may be more than a piece of news holds */
    struct sim_stack stacks[SIM_CATALOG_STACKS];
    struct sim_sight sights[WORLD_NODES_MAX];
    size_t change_count;
};

/* It does nothing unless it is `on`. */
void sim_catalog_init(struct sim_catalog *c,
                      struct check *check,
                      uint64_t seed,
                      bool on);
void sim_catalog_done(struct sim_catalog *c);

/* Look at each node, and perhaps change something there. It is by their lengths
 * that it knows disks that were set back, so it comes before others keep a
 * registry. */
void sim_catalog_step(struct sim_catalog *c);

/* As check_settled(), right after a step. */
bool sim_catalog_settled(const struct sim_catalog *c,
                         char ret[CHECK_TEXT_BYTES]);

#endif
