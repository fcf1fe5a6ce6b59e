/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the files of this folder share. */
#ifndef NODE_ACCESS_ACCESS_STATE_H
#define NODE_ACCESS_ACCESS_STATE_H

#include "src/node/auth/access_scope.h"
#include "src/node/auth/lease.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/handler.h"
#include "src/node/config/namespace.h"
#include "src/node/delivery/subscription.h"

/* A reader's *parts* are the decisions that it depends on: one bit for each of
 * its patterns, and this one for its connection. */
#define ACCESS_CONNECTION SUBSCRIPTION_PATTERNS_MAX

/* What onSubscribe is told about a caller. The subscriptions of a shard share
 * one if they came with the same credential and headers. */
struct access_context {
    struct map_node node; /* by its text */
    size_t references;
};

/* Of a subscription that is `decided`. */
struct access {
    struct map_node node; /* by the next member */
    struct subscription *subscription;
    const struct lease_further *further;
    struct access_question *question; /* NULL: no part is void */
    uint64_t principal;               /* resume_denial_principal() */
    size_t row;
    size_t counted; /* `recent_count` when a recheck last counted it */

    /* See access.h. It is due at MOMENT_NEVER if the handler has allowed the
     * current credential, and leaves the heap when its time has passed. */
    struct heap_node expiry;
};

/* A search for a user or a wildcard reads this dense array. */
struct access_row {
    uint32_t users[2]; /* of the subscription and of its connection */
    uint32_t room;     /* see room_of() in access.c */
    struct access *access;
};

#define ACCESS_RECENT_MAX 1024

struct access_recent {
    struct access_scope scope; /* its pattern is in the same allocation */
    uint64_t api;              /* the mark, which outlasts a reload */
    uint64_t until_ms;

    /* Readers are counted as the recheck is applied, because denied ones may
     * have left when its survey arrives and looks for this hash. */
    uint64_t hash;
    uint64_t readers;
};

struct access_table {
    struct map accesses;
    struct map contexts;
    size_t context_bytes;
    struct access_row *rows; /* one for each access */
    size_t row_capacity;
    struct list requests; /* that wait for onSubscribe (pending.h) */

    /* The namespaces whose onSubscribe the last reload has changed. */
    struct map changed;

    /* The recheck that access_continue() applies, and its pattern's text. */
    struct access_scope scope;
    struct channel_name pattern;
    struct access_recent *counting; /* NULL: it is not a requested one */

    struct access_recent *recent[ACCESS_RECENT_MAX]; /* a ring of rechecks */
    size_t recent_count;
    uint64_t overflow_until_ms; /* of the last one that has left the ring */

    /* access_question.c */
    struct heap expiries; /* in wall time */
    struct list lanes;
    struct list asking;
    bool answered;     /* by a handler, since the last tick */
    uint32_t verdicts; /* the authorizers' count at the last tick */
};

static inline struct access *access_of(const struct subscription *s)
{
    return s->decided ? (void *)map_find(&s->client->shard->accesses->accesses,
                                         bytes_of(&s, sizeof(void *)))
                      : NULL;
}

/* The namespace's handler if its onSubscribe decides, or NULL. */
static inline struct handler *access_handler(
    const struct namespace_rules *rules)
{
    return rules != NULL && handler_has(rules->handler, HANDLER_SUBSCRIBE) &&
                   rules->handler->hooks[HANDLER_SUBSCRIBE].invoke !=
                       HANDLER_EVENT
               ? rules->handler
               : NULL;
}

#endif
