/* SPDX-License-Identifier: Apache-2.0 */
/* A sink in the files of all nodes, its backend, and presence on all channels;
 * and what must be true of them:
 *
 *  - every event of the sink's channels reaches the backend, or is parked, or
 *    lies in a gap that the backend was told of;
 *  - none before those of its origin and channel that are older;
 *  - the saved cursor covers no copy of an event before that is delivered;
 *  - none twice, once the faults are over;
 *  - all nodes count the same members, and as many as there are seats.
 *
 * With unconfirmed_after, the sink may lack an event that a WebSocket
 * subscriber of exactly its channel has received. Once the faults are over, it
 * must lack those that were received at once. */
#ifndef TESTS_SIM_CLUSTER_BRIDGE_H
#define TESTS_SIM_CLUSTER_BRIDGE_H

#include "base/event/vector.h"
#include "tests/sim/cluster_check.h"

#define BRIDGE_UNCONFIRMED_MS 3000
#define BRIDGE_POSTED_MS (BRIDGE_UNCONFIRMED_MS + 3000) /* without faults */

struct sim_bridge {
    struct check *check;
    uint64_t random;
    bool calm;           /* the backend is well */
    bool unconfirmed;    /* the sink has that setting */
    bool refuses;        /* a scenario has it fail every request */
    uint64_t once_from;  /* facts from this number on come once; 0: none */
    uint64_t down_ms;    /* until then it answers nothing */
    uint8_t *fates;      /* by event */
    struct vector *gaps; /* from, to, of each */
    size_t gap_count;
    size_t delivered;
    size_t repeated;
};

/* Before a node starts; it does nothing unless it is `on`. */
void bridge_init(struct sim_bridge *b,
                 struct check *c,
                 uint64_t seed,
                 bool on,
                 bool unconfirmed);
void bridge_done(struct sim_bridge *b);

/* What the threads around the shards would do in a few milliseconds. */
void bridge_step(struct sim_bridge *b);

/* As check_settled(), of a cluster of which that is true. */
bool bridge_settled(struct sim_bridge *b, char ret[CHECK_TEXT_BYTES]);

#endif
