/* SPDX-License-Identifier: Apache-2.0 */
/* One simulated cluster from its start to the verdict. It first suffers random
 * faults, or follows a script (scenario.h). Then all faults end, and soon all
 * nodes must have the same events, and every subscriber must have seen them. */
#ifndef TESTS_SIM_CLUSTER_RUN_H
#define TESTS_SIM_CLUSTER_RUN_H

#include "tests/sim/cluster_access.h"
#include "tests/sim/cluster_bridge.h"
#include "tests/sim/cluster_catalog.h"
#include "tests/sim/cluster_client.h"
#include "tests/sim/cluster_copies.h"
#include "tests/sim/cluster_distance.h"
#include "tests/sim/cluster_erase.h"
#include "tests/sim/cluster_faults.h"
#include "tests/sim/cluster_map.h"
#include "tests/sim/cluster_reader.h"
#include "tests/sim/cluster_resume.h"
#include "tests/sim/cluster_source.h"

#define SIM_STORY_LINES 4000
#define SIM_LINE_BYTES 160

struct scenario;

struct sim_options {
    size_t nodes; /* 0: as the seed says */
    uint64_t rage_ms;
    uint64_t with; /* kinds of cluster_faults.h, a bit each */
    uint64_t without;
    const char *only; /* single faults, as cluster_faults.h names them */
    uint64_t timing;  /* other delays for the same faults; 0: the seed's */
    bool trace;
    bool hashed; /* what happens, to compare it with another run */
    const struct scenario *scenario; /* NULL: random faults */

    /* As distance_set() has them, and the load; 0: as the seed says. */
    uint64_t far_ms;
    uint64_t near_ms;
    uint64_t publish_permille;
};

struct sim {
    struct sim_options options;
    uint64_t seed;
    uint64_t random;
    struct world world;
    struct check check;
    struct sim_clients clients;
    struct faults faults;
    struct sim_access access;
    struct sim_bridge bridge;
    struct sim_catalog catalog;
    struct sim_copies copies;
    struct sim_erase erase;
    struct sim_maps maps;
    struct sim_readers readers;
    struct sim_resume resume;
    struct sim_source source;
    struct distance_times times;
    uint64_t publish_permille;     /* a step and node */
    char (*story)[SIM_LINE_BYTES]; /* a ring */
    size_t story_count;
};

/* A cluster whose nodes have not started. */
struct sim *sim_new(uint64_t seed, const struct sim_options *options);
void sim_free(struct sim *sim);

/* Start the nodes, and inject random faults for `rage_ms`. */
void sim_rage(struct sim *sim);

/* Let a few milliseconds pass. */
void sim_step(struct sim *sim);

/* End all faults, let the cluster settle, and make the final checks. */
void sim_finish(struct sim *sim);

/* Whether no check has failed; otherwise `check.wrong` has the message. */
bool sim_good(const struct sim *sim);

/* Print the last lines of what happened, or the counts, as TAP comments. */
void sim_print_story(const struct sim *sim, size_t lines);
void sim_print_counts(const struct sim *sim);

#endif
