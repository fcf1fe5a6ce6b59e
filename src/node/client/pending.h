/* SPDX-License-Identifier: Apache-2.0 */
/* The queue of a connection's requests that cannot run yet. An entry is a copy
 * of the message. When the reason for its wait has ended, the connection's
 * protocol (`judged`) runs the request again from the beginning, because keys
 * and settings may have changed. The request may then wait once more.
 *
 * A waiting request blocks some of the later ones, and all others pass it:
 *
 *   request      waits for            blocks                   list
 *   -----------  -------------------  -----------------------  ---------
 *   subscribe    a decision, or an    its id, and publishes    requests
 *                earlier request      to its channels
 *                with its id
 *   unsubscribe  an earlier request   its id                   requests
 *                with its id
 *   publish or   a decision           the connection           requests
 *   any other
 *   publish      a subscribe          its channel              detained
 *   publish      its turn             all publishes            publishes
 *   publish      the timer            all publishes; without   publishes
 *                                     a window, the connection
 *
 * A *decision* comes from an authorizer, a key set, onSubscribe or one of the
 * user's limits (limit.h). A publish has its *turn* when it is the first in
 * `publishes` and few enough are in flight. It waits for the connection's timer
 * after it has met a rate, a full queue (pace.h) or a pause (delivery_pause.h).
 * pace.h explains the window.
 *
 * A blocked connection (`waiting`) is not read and starts no publish. An HTTP
 * request always blocks its connection. Its entry has an empty message, because
 * the connection keeps the request.
 *
 * The lists (struct pending_queue in client.h) are separate because only
 * `requests` is short enough to search: see CLIENT_PENDING_MAX. The other two
 * can hold thousands of publishes, and only their ends are used. All three
 * count against the node's budget for input (unfinished.h). */
#ifndef NODE_CLIENT_PENDING_H
#define NODE_CLIENT_PENDING_H

#include "proto/appsync/client_msg.h"
#include "src/node/client/client.h"
#include "src/node/common/limiter.h"

/* An entry of the queue. A waiting publish needs no more than this. */
struct pending_entry {
    struct list node;
    struct bytes message; /* in the same allocation */
    uint64_t since_ms;    /* when it joined the queue */
};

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

/* An entry of `requests`. It keeps its place while it runs, because it may need
 * another decision. If its connection ends, it lives on until the decision that
 * it waits for has come. */
struct pending_request {
    struct pending_entry entry;
    struct pending_call call;
    struct list node; /* with the others that wait for the same party */
    struct shard *shard;
    struct client *client; /* NULL: it has gone */
    bool waits;  /* for a decision; otherwise it runs, or waits for its id */
    bool blocks; /* the connection; otherwise only `id` and `channel` */
    bool has_detained; /* a publish was detained because of it */
    uint8_t pauses;    /* these three are the client's while it runs */
    uint32_t verdicts;
    uint32_t key_fetch;
    uint32_t charged_user; /* whose share of the budget it uses */

    /* What it subscribes to. Its len is 0 for nothing, or several patterns. */
    struct channel_name channel;

    /* For limit.c: what it waits for, and until when at most. Without `per_s`,
     * it waits until `whose` has fewer than `amount` connections. */
    struct limiter_cost need;
    uint64_t need_until_ms;

    /* For access_call.c. */
    uint8_t calls; /* of onSubscribe, since it last waited for authorization */
    bool voided;   /* by a recheck, during the last of them */
    uint32_t user; /* access_scope_user() */

    struct bytes id; /* in the same allocation */
};

/* Keep the current request until its decision comes, and put its `node` into
 * `waiters`. Whoever keeps that list must call pending_continue(). `msg` may be
 * NULL over HTTP. Returns NULL if the node has no room for the request. */
struct pending_request *pending_wait(struct client *c,
                                     const struct client_msg *msg,
                                     struct list *waiters);

/* Queue a WebSocket message behind the requests with that id, or behind those
 * of every id if `id` is empty. Returns false, and queues nothing, if there are
 * none. If the node has no room for the message, the client closes. */
bool pending_follow(struct client *c,
                    struct bytes id,
                    const struct client_msg *msg);

/* Detain the current publish if a waiting subscribe covers `channel`, because
 * that subscription may be meant to see the event or a reply. Returns whether
 * it did. When such a subscribe ends, all detained publishes return to the
 * front of `publishes` in their order. The client must have a `rare`. */
bool pending_detain(struct client *c, struct bytes channel, struct bytes text);

/* Queue a WebSocket's new publish until its turn. Returns false, and queues
 * nothing, if it can start now. */
bool pending_enqueue(struct client *c, struct bytes message);

/* Put the current publish at the front of `publishes`, and start none for
 * `wait_ms`. Meanwhile the client is `delayed`, and its timer belongs to the
 * queue: its protocol must call pending_wake() when the timer fires. */
void pending_delay(struct client *c, struct bytes message, uint64_t wait_ms);

/* The decision for `p` has come. Run it, and then the requests that only waited
 * for it. This may free `p`. Publishes are left to pending_advance(), so that
 * they keep their order if several decisions come in one step of the shard. */
void pending_continue(struct pending_request *p);

/* The timer of a `delayed` client has fired: try its next publish. */
void pending_wake(struct client *c);

/* Start the publishes that nothing blocks any more. The shard calls this at the
 * end of a step, after client_resume(). */
void pending_advance(struct client *c);

/* The node has held back the client's input since that time, and now uses it.
 * The queue calls this itself. */
void pending_released(struct client *c, uint64_t since_ms);

/* Over how long a time the client may have sent the publishes that now start at
 * once. A rate must not take them for a burst. */
static inline uint16_t pending_late_ms(const struct client *c, uint64_t now_ms)
{
    return c->rare != NULL && now_ms < c->rare->held_until_ms
               ? (uint16_t)smaller(now_ms - c->rare->held_from_ms, UINT16_MAX)
               : 0;
}

/* The entry of `requests` that is running again, or NULL. */
static inline struct pending_request *pending_running(const struct client *c)
{
    return c->rare != NULL ? c->rare->queue.running : NULL;
}

/* Whether that request has a decision of onSubscribe. */
static inline bool pending_is_decided(const struct client *c)
{
    return pending_running(c) != NULL && pending_running(c)->calls > 0;
}

/* The handler's words, if `problem` is its refusal of the running request. */
const struct problem_words *pending_words(const struct client *c,
                                          enum problem problem);

/* Discard the waiting publishes of a client that closes. */
void pending_drop_publishes(struct client *c);

/* Empty the whole queue, before the client is freed. */
void pending_cancel(struct client *c);

/* Assert the queue's invariants, between two steps. This visits every entry, so
 * it is for tests. The client must have a `rare`. */
void pending_check(const struct client *c);

#endif
