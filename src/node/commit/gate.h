/* SPDX-License-Identifier: Apache-2.0 */
/* The gate: publishes that need copies wait here, in their order, until the log
 * has every event that was acknowledged before they arrived
 * (base/event/order.h). Under a lease, and with a log that is up to date, they
 * pass in the turn in which they come. Between distant nodes, those that arrive
 * during a round start their own instead of waiting for its end. None passes
 * while too few peers respond, because the others may acknowledge events then.
 *
 * One gate serves one number of copies. Pure. Belongs to the log thread.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - Two publishes can swap if `copies` changes between them, or if the first
 *   has expired or is damaged on some node. */
#ifndef NODE_COMMIT_GATE_H
#define NODE_COMMIT_GATE_H

#include "base/event/order.h"
#include "src/node/commit/holdback.h"

struct gate {
    unsigned copies;
    struct list arrived; /* struct publish, behind `group` */
    uint64_t asked_ms;   /* when the last round was asked for */

    /* Publishes wait as a group, for what was needed at one moment: on a busy
     * cluster the log may never have all that is needed now. */
    struct list group;
    uint64_t since_ms;
    uint64_t round;        /* that the group waits for; 0: none asked for */
    struct vector *needed; /* NULL: not known yet */
    uint64_t missing;      /* an origin that the log lacks; 0: none */
    bool cut_off;          /* it has found too few peers that respond */
};

/* What a gate decides by. */
struct gate_turn {
    const struct order_state *order;
    const struct holdback_log *log;
    uint64_t now_ms;
    uint64_t *round; /* the last that was asked for; the gate may raise it */
};

void gate_init(struct gate *g, unsigned copies);

/* Move the publishes that may be named now to the end of `ret`. */
void gate_pass(struct gate *g, const struct gate_turn *turn, struct list *ret);

/* Move the group, or with `all` every publish, to the end of `ret`. */
void gate_remove(struct gate *g, bool all, struct list *ret);

/* Publishes that have passed must pass again, as the log has refused the events
 * before them. They go to the front; the list is empty then. */
void gate_return(struct gate *g, struct list *publishes);

static inline bool gate_waits(const struct gate *g)
{
    return !list_empty(&g->group);
}

#endif
