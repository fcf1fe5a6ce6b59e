/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard holds for handlers, and one invocation under way: what the files
 * of this room share. */
#ifndef NODE_HANDLER_HANDLER_STATE_H
#define NODE_HANDLER_HANDLER_STATE_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "proto/appsync/problem.h"
#include "proto/bridge/invocation.h"
#include "src/node/common/backend_watch.h"
#include "src/node/config/handler.h"
#include "src/node/handler/handler_outcome.h"

struct handler_caller;
struct shard;

struct handlers {
    struct list runs;
    struct map lanes; /* handler_publish.c */
    uint64_t random;
    struct handler_outcome_ring stored;
    struct handler_outcome_ring unstored;
};

struct handler_verdict {
    enum problem problem;
    bool outage;                 /* is the cause of `problem` */
    struct problem_words *words; /* its receiver's, to free; may be NULL */
    /* Without a problem, what becomes of each event. NULL: the handler failed,
     * and all stay. */
    const struct invocation_entry *entries;
    uint64_t not_before_ms; /* from onSubscribe; 0: no limit */
    uint8_t part;           /* of the run */
};

/* Called once, and never by the step that began the run. `verdict` is NULL when
 * the shard is freed before. */
typedef void handler_done(void *owner, const struct handler_verdict *verdict);

struct handler_run {
    struct list node;
    struct shard *shard;
    struct handler *handler;
    enum handler_operation operation;
    uint32_t user; /* see share_user() */
    struct buffer invocation;
    struct buffer trace;    /* see trace_headers.h */
    uint32_t context_len;   /* of the invocation, before any state and reply */
    uint32_t requests_left; /* that the code may make to its data source */
    struct buffer ids;      /* of its events, as text */
    size_t charged;         /* to the handler */
    handler_done *done;     /* NULL: nobody waits */
    void *owner;
    uint8_t part;  /* which pattern of a reader it asks about */
    bool outage;   /* of its endpoint, its worker or its data source */
    bool may_deny; /* its failure may be meant as a refusal */
    struct backend_watch_use use;
    struct handler_caller *caller; /* NULL: there is no audit log */
};

#endif
