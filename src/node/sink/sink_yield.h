/* SPDX-License-Identifier: Apache-2.0 */
/* When a node gives up a sink's lease because another node might do better, and
 * when it claims a lease that is free.
 *
 * A node cannot know whether the others have the same trouble, so it lets them
 * try. Its patience doubles each time, which keeps the lease nearly still while
 * a receiver is down for everyone. This needs no message but the removal of the
 * lease, which every release understands.
 *
 * The receiver counts as unreachable after two requests in a row without a
 * response, or six with the statuses that sink_blame_node() counts. */
#ifndef NODE_SINK_SINK_YIELD_H
#define NODE_SINK_SINK_YIELD_H

#include <stdbool.h>
#include <stdint.h>

#define SINK_YIELD_PATIENCE_MS 5000
#define SINK_YIELD_DOUBLINGS_MAX 6
#define SINK_YIELD_LAST_RESORT_MS 3000
#define SINK_YIELD_FORGET_MS 60000

/* What a node sees of one sink. */
struct sink_yield_view {
    uint64_t now_ms;
    bool holds;       /* this node has the lease */
    bool vacant;      /* no node has it */
    bool failing;     /* its holder reports a failure */
    bool unreachable; /* this node gets no response from the receiver */
    bool gives_way;   /* this node is unfit, and another is not (fitness.h) */
};

/* Begins zeroed, but for `random`. */
struct sink_yield {
    uint64_t random;
    unsigned count;      /* of recent times that this node gave the lease up */
    bool leaving;        /* it does so now, and no other node has it yet */
    uint64_t trouble_ms; /* when it gives the lease up; 0: no trouble */
    uint64_t claim_ms;   /* when it claims the vacant lease; 0: not vacant */
    uint64_t forget_ms;  /* when `count` is reset; 0: the sink is not well */
};

/* Whether the node wants to keep the lease, or to claim it. Call it regularly.
 */
bool sink_yield_wants(struct sink_yield *y, const struct sink_yield_view *view);

#endif
