/* SPDX-License-Identifier: Apache-2.0 */
/* Chains keep a WebSocket's pipelined publishes in order across refusals. The
 * client gives one number to the publishes of a channel that are in flight
 * together. A refusal that it may retry breaks the chain: the later publishes
 * are refused too, and the client resends them all with a higher number.
 *
 * A chain's publishes pass each stage in order, and each stage has its own
 * record, so a refusal spares the earlier ones. The records have a fixed size:
 * a break also affects the lower numbers that share its slot. */
#ifndef NODE_COMMON_CHAIN_H
#define NODE_COMMON_CHAIN_H

#include "proto/appsync/problem.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#define CHAIN_SLOTS 32

enum chain_stage {
    CHAIN_ADMISSION, /* the shard's: authorization and limits */
    CHAIN_QUEUE,     /* the shard's: from a handler to the log or an engine */
    CHAIN_LOG,       /* the log thread's */
    CHAIN_STAGE_COUNT,
};

/* A connection shares it with its publishes, which may outlive it. */
struct chain_table {
    atomic_uint references;
    uint64_t broken[CHAIN_STAGE_COUNT][CHAIN_SLOTS]; /* the highest number */
};

struct chain_id {
    struct chain_table *table; /* NULL: the publish is in no chain */
    uint64_t number;           /* above 0 */
};

struct chain_table *chain_table_new(void);
void chain_table_ref(struct chain_table *table);
void chain_table_unref(struct chain_table *table); /* accepts NULL */

/* Record a publish's refusal. One that is final breaks nothing. */
void chain_refused(struct chain_id chain,
                   enum chain_stage stage,
                   enum problem problem);

static inline bool chain_is_broken(struct chain_id chain,
                                   enum chain_stage stage)
{
    return chain.table != NULL &&
           chain.table->broken[stage][chain.number % CHAIN_SLOTS] >=
               chain.number;
}

#endif
