/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds of faults and features that a run has, and the faults themselves,
 * which happen one at a time.
 *
 * A seed draws each kind by a chance of its own, so a swarm meets all
 * combinations. A run can be told to have some kinds and to lack others, which
 * does not change the draw of the rest. It can also be limited to single
 * faults: "crash:2" names the second crash that the seed draws, whichever other
 * faults happen. */
#ifndef TESTS_SIM_CLUSTER_FAULTS_H
#define TESTS_SIM_CLUSTER_FAULTS_H

#include "tests/sim/cluster_check.h"

/* The kinds before these are the rows of a table in cluster_faults.c. */
enum {
    FAULTS_REPLACE = 17,
    FAULTS_HTTP,        /* clients use streams and requests, too */
    FAULTS_COMPRESSION, /* of WebSockets */
    FAULTS_NAMESPACES,  /* a node starts with other rules for them */
    FAULTS_STORM,    /* faults come close, and the rare ones often: they meet */
    FAULTS_SINK,     /* and presence */
    FAULTS_CATALOG,  /* stacks are applied */
    FAULTS_RESUME,   /* clients resume by their ids */
    FAULTS_SOURCE,   /* a namespace is read from an engine */
    FAULTS_FAILOVER, /* that engine loses records; implies a source */
    FAULTS_ERASE,    /* events are erased and a window changes */
    FAULTS_READERS,  /* cluster_reader.h */
    FAULTS_VALUES,   /* cluster_latest.h; implies resume */
    FAULTS_DISTANCE, /* cluster_distance.h */
    FAULTS_PACED,    /* cluster_pace.h; only with values */
    FAULTS_ONE_CHANNEL, /* publishers share a channel, which tests its order */
    FAULTS_FOLD,        /* cluster_fold.h; only with replaced nodes */
    FAULTS_UNCONFIRMED, /* there is a sink, and it has unconfirmed_after */
    FAULTS_RECHECK,     /* cluster_access.h, with the clients of resume */
    FAULTS_EVICT,       /* logs have small budgets, and evict from the middle */
    FAULTS_AGES,        /* logs and values have short age limits */
    FAULTS_FILTERS,     /* cluster_filter.h */
    FAULTS_COUNT,
};

#define FAULTS_BIT(kind) (UINT64_C(1) << FAULTS_##kind)
#define FAULTS_NAME_BYTES 24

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
    const char *only; /* names of faults, with commas; NULL: all happen */
    unsigned drawn[FAULTS_REPLACE + 1]; /* how many, of each kind */
    char name[FAULTS_NAME_BYTES];       /* of the latest that was drawn */
    bool has_copy[WORLD_NODES_MAX];
    struct disk copies[WORLD_NODES_MAX];
    void (*tell)(void *context, size_t node, const char *text);
    void *context;
};

/* What a kind is called; NULL: there are no more. */
const char *faults_name(size_t kind);

/* Whether `only` is a list of names of single faults, or empty. */
bool faults_are_names(const char *only);

/* The kinds that `random` draws, together with those of `with`. */
uint64_t faults_draw(uint64_t random, uint64_t with);

void faults_init(struct faults *f,
                 struct check *c,
                 uint64_t random,
                 uint64_t with,
                 uint64_t without);
void faults_done(struct faults *f);

bool faults_has(const struct faults *f, size_t kind);

/* Let something happen if it is time. */
void faults_strike(struct faults *f);

/* For scenarios: let the fault of that name happen to `node` now, or damage the
 * record at `index` of its disk. */
void faults_inject(struct faults *f, const char *name, size_t node);
void faults_damage(struct faults *f, size_t node, size_t index);

#endif
