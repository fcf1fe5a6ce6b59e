/* SPDX-License-Identifier: Apache-2.0 */
/* What a committer holds, and what commit.c calls of commit_own.c. */
#ifndef NODE_COMMIT_COMMIT_STATE_H
#define NODE_COMMIT_COMMIT_STATE_H

#include "src/node/commit/commit.h"
#include "src/node/commit/gate.h"
#include "src/node/commit/holdback.h"

/* Own events are told apart by how many copies they need: at `copies - 1`. */
enum { LOCAL, EAGER, OWN_COUNT = EVENT_COPIES_MAX };

/* What one transaction is made of: first the events of peers, then own ones. */
struct commit_turn {
    struct commit *commit; /* NULL: no turn has begun */
    int skip_rc;
    size_t answered; /* events whose publishers were, before the log has them */
    struct batch *own[OWN_COUNT]; /* NULL: nothing waits there */
    struct list foreign;
    struct event **events;
    size_t event_count;
    struct vector taken; /* of `foreign`; long, so it is last */
};

struct commit {
    struct commit_options options;
    struct visibility visibility;
    struct sequencer sequencers[OWN_COUNT];
    struct sequencer spare;  /* replaces that of EAGER during a doubt */
    uint64_t doubt_round;    /* the first that can end it */
    uint64_t doubted;        /* as in struct erasure_progress */
    struct batch *unwritten; /* the eager events of a failed write; or NULL */
    struct gate gates[OWN_COUNT];     /* that of LOCAL is not used */
    struct list publishes[OWN_COUNT]; /* that may be named */
    struct holdback foreign;
    struct order_request request;
    uint64_t stepped_ms;
    uint64_t blocked_until_ms; /* a write of peers' events failed recently */
    size_t reach;
    bool clock_is_wrong;
    bool refused;    /* the log took nothing, the last time */
    bool full;       /* and has taken nothing since */
    bool gates_used; /* a gate may have publishes */
    bool gates_due;  /* they may pass now */
    size_t appended;
    size_t lost;
    struct order_state order;
    struct commit_turn turn;
};

/* commit_own.c: this node's publishes. */

void commit_own_init(struct commit *c);

struct sequencer *commit_own_sequencer(struct commit *c, uint64_t origin);

/* Peers may have own events up to `sequence` that the log lacks. */
void commit_own_doubt(struct commit *c, uint64_t sequence);

/* Whether some can be named or refused now. */
bool commit_own_waiting(const struct commit *c);

/* Name what may be, and refuse what has to be. */
void commit_own_take(struct commit_turn *turn,
                     const struct holdback_log *log,
                     struct moment now);

/* An origin that publishes have waited for since ORDER_PATIENCE_MS; 0: none. */
uint64_t commit_own_missing(const struct commit *c, uint64_t now_ms);

#endif
