/* SPDX-License-Identifier: Apache-2.0 */
/* A request that waits for an authorizer, a key set or onSubscribe. Afterwards
 * its protocol (`judged`) runs it again from the beginning, because keys and
 * settings may have changed.
 *
 * A subscribe delays the later messages with its id, which queue behind it, and
 * a publish to one of its channels, which is parked (pace.h). While any other
 * request waits, the node does not read its client. */
#ifndef NODE_CLIENT_PENDING_H
#define NODE_CLIENT_PENDING_H

#include "proto/appsync/client_msg.h"
#include "src/node/client/client.h"

/* The runs of onSubscribe that make one decision (access_call.h). */
struct pending_call {
    void (*done)(struct pending_call *call);
    size_t awaited;
    enum problem problem;        /* the first refusal or failure */
    bool outage;                 /* is its cause */
    bool unsure;                 /* `fail = open` has let a failure through */
    struct problem_words *words; /* owned; may be NULL */
    uint64_t not_before_ms[SUBSCRIPTION_PATTERNS_MAX]; /* for each pattern */
};

struct pending_request {
    struct pending_call call;
    struct list node; /* with the others that wait for the same party */
    struct list client_node;
    struct shard *shard;
    struct client *client; /* NULL: it has gone */
    bool waits;            /* otherwise it runs, or is queued */
    bool blocks;           /* its client is not read */
    bool followed;         /* by a publish: see pending_delays() */
    uint8_t pauses;        /* these three are the client's while it runs */
    uint32_t verdicts;
    uint32_t key_fetch;
    uint32_t charged_user;

    /* What it subscribes to. Its len is 0 for nothing, or several patterns. */
    struct channel_name channel;

    /* For access_call.c. */
    uint8_t calls; /* since it last waited for authorization */
    bool voided;   /* by a recheck, during the last of them */
    uint32_t user; /* access_scope_user() */

    struct bytes id; /* in the same allocation, as is the message */
    struct bytes message;
};

/* Keep the current request in `waiters` until pending_continue(). `msg` may be
 * NULL. Returns NULL if the node has no room for it. */
struct pending_request *pending_wait(struct client *c,
                                     const struct client_msg *msg,
                                     struct list *waiters);
void pending_continue(struct pending_request *p);

/* Queue a WebSocket message behind the subscribes with that id, or behind all
 * if `id` is empty. False: there are none. Without room, the client closes. */
bool pending_follow(struct client *c,
                    struct bytes id,
                    const struct client_msg *msg);

/* Whether a publish to `channel` must wait, because a pending subscribe may be
 * meant to see it or a reply. When such a subscribe ends, all parked publishes
 * are tried again in their order. The client must have a `rare`. */
bool pending_delays(struct client *c, struct bytes channel);

/* The request that is running again, or NULL. */
static inline struct pending_request *pending_running(const struct client *c)
{
    return c->rare != NULL ? c->rare->running : NULL;
}

/* Whether that request has a decision of onSubscribe. */
static inline bool pending_is_decided(const struct client *c)
{
    return pending_running(c) != NULL && c->rare->running->calls > 0;
}

/* The handler's words, if `problem` is its refusal of the running request. */
const struct problem_words *pending_words(const struct client *c,
                                          enum problem problem);

void pending_cancel(struct client *c);      /* before the client is freed */
void pending_check(const struct client *c); /* of one with a `rare` */

#endif
