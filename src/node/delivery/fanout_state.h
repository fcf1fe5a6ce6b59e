/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's subscriptions, and how far it has walked the log for them. The live
 * fan-out changes this state, and delivery and replay read it. */
#ifndef NODE_DELIVERY_FANOUT_STATE_H
#define NODE_DELIVERY_FANOUT_STATE_H

#include "base/container/heap.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/subscription.h"
#include "src/node/scope/scope_check.h"

struct fanout {
    struct subscription_table subscriptions;
    struct delivery_arena deliveries;

    bool tick_waits; /* until the notes of this chunk are sent */
    bool delays;     /* a topic has had a write delay */

    uint64_t not_before_ms; /* the highest that any reader has had */
    uint64_t place;         /* of the last event walked */
    struct vector vector;   /* what the events up to there come to */

    /* Until a shard meets its first partition, `vector` is everyone's cursor.
     * From then on it `narrows` it to each scope. */
    struct map scopes;
    bool narrows;
    struct vector nodes; /* the cursor of the scope NULL */
    struct scope_suffix suffixes[SCOPE_SUFFIXES_MAX]; /* and its suffixes */
    struct scope_check_cache *checks;

    struct vector forgotten; /* the ends of recently forgotten partitions */

    /* What ended in this step: whoever called may still be looking at it. */
    struct list ended_subscriptions; /* by client_node */
    struct list ended_replays;       /* by node */

    struct heap pauses; /* delivery_pause.h */
};

#endif
