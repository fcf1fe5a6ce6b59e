/* SPDX-License-Identifier: Apache-2.0 */
/* Readers of namespaces with `keep = latest`, which fold their events into maps
 * (cluster_latest.h). They read slowly at times, and move to any node, often in
 * the middle of a snapshot.
 *
 * After the faults, the auditor takes a new snapshot of each namespace at each
 * node. */
#ifndef TESTS_SIM_CLUSTER_MAP_H
#define TESTS_SIM_CLUSTER_MAP_H

#include "base/text.h"
#include "tests/sim/cluster_client.h"
#include "tests/sim/cluster_latest.h"
#include "tests/sim/cluster_pace.h"

#define SIM_MAPS 8

enum sim_map_kind {
    MAP_CURSORS, /* on a WebSocket */
    MAP_PLAIN,   /* the same without cursors; it resumes by its id */
    MAP_STREAM,
    MAP_PAGES,
    MAP_AUDITOR, /* as MAP_CURSORS */
};

struct sim_map {
    struct sim_client client; /* first: the world's callbacks get this */
    struct sim_maps *all;
    enum sim_map_kind kind;
    struct latest_map map;
    struct sim_pace pace;
    bool subscribed;
    bool live;
    bool ahead; /* its cursor was, of its node */
    bool known; /* the node knew all origins of its cursor when it asked */
    unsigned refusals;
    unsigned givers; /* of its cursors, which carry their damage; a bit each */
    size_t cursor_len;
    char cursor[CURSOR_TEXT_MAX];

    /* Of a plain one. */
    char id[TEXT_UUID_LEN + 1];
    uint64_t run; /* of its last node, when it connected */
};

struct sim_maps {
    struct sim_clients *clients; /* NULL: this seed has no such namespaces */
    uint64_t random;
    bool paced;             /* some subscribes ask for an interval */
    uint64_t pace_random;   /* apart, so that other runs are as without it */
    size_t audits;          /* snapshots that the auditor has checked */
    uint64_t audited_count; /* of published events, when it began */
    size_t resets;
    size_t moved; /* cursors from within a snapshot that were used again */
    struct sim_map list[SIM_MAPS];
};

/* Before any node starts. Plain readers need the clients of cluster_resume.h,
 * which have the nodes save and exchange their records. */
void sim_maps_init(struct sim_maps *all,
                   struct sim_clients *clients,
                   uint64_t seed,
                   bool resumes);
void sim_maps_done(struct sim_maps *all);
void sim_maps_step(struct sim_maps *all);

/* Before world_rules_add_values(): let readers be paced, by their own intervals
 * and in some seeds by a namespace's update_interval. */
void sim_maps_pace(struct sim_maps *all, struct world *w, uint64_t seed);

/* A shard of `node` has read a page, for any reader. */
void sim_maps_page(struct sim_maps *all,
                   size_t node,
                   const struct log_page_request *request,
                   const struct log_page *page);

/* Once the nodes agree: whether all maps are final and all snapshots are
 * audited; otherwise `ret` says what is not. */
bool sim_maps_settled(struct sim_maps *all, char ret[CHECK_TEXT_BYTES]);

#endif
