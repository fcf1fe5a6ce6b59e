/* SPDX-License-Identifier: Apache-2.0 */
/* What a client speaks: HTTP, messages on a WebSocket, or nothing more because
 * it only listens. Each is a const row beside its code (http_api, ws_session,
 * event_stream), and whatever happens to a client is told to its row. */
#ifndef NODE_CLIENT_PROTOCOL_H
#define NODE_CLIENT_PROTOCOL_H

#include "base/bytes.h"
#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct publish;

/* The additional functions of a request that is read while its response is
 * written, and that keeps input or output of its own. */
struct protocol_duplex {
    /* Continue: client_resume() was called, or the output has drained. */
    void (*resume)(struct client *client, struct moment now);

    /* The peer has read nothing for limits.write_timeout. True: keep it. */
    bool (*stalled)(struct client *client, struct moment now);

    /* The peer has closed its sending half. */
    void (*input_ended)(struct client *client, struct moment now);

    /* The memory that counts against the budget of unfinished.h. */
    size_t (*held)(const struct client *client);
};

/* Functions are called for clients that do not close, but for `answer`, `pong`
 * and `close`. */
struct protocol {
    /* Bytes from its peer, borrowed. Returns how many were used: the others are
     * given again when they may be (client_resume()), or to the row that it has
     * afterwards, when it is another. */
    size_t (*receive)(struct client *client,
                      struct moment now,
                      struct bytes in);

    /* Its publish came back. NULL: it makes none. */
    void (*answer)(struct client *client,
                   struct moment now,
                   const struct publish *publish);

    /* What it had begun to say, or was to say, has not come in time. NULL: it
     * is not waited for. */
    void (*timeout)(struct client *client, struct moment now);

    /* The time has come that it gave client_timer_start(). */
    void (*timer)(struct client *client, struct moment now);

    /* The key that it was let in by has ended. NULL: only its subscriptions
     * hold a key. */
    void (*expire)(struct client *client,
                   struct moment now,
                   enum problem problem);

    /* What it says is more than the node has room for (unfinished.h). NULL: it
     * says nothing. */
    void (*refuse)(struct client *client, struct moment now);

    /* The node stops: it is to go as soon as it has the answers that it waits
     * for. Called again when its output is out, until it closes. */
    void (*leave)(struct client *client, struct moment now);
    /* Send the shard's `isolated`, if the client understands it. May be NULL.
     */
    void (*isolation)(struct client *client);
    /* Run a request that has waited (pending.h): on a WebSocket, that is
     * `message`. NULL: it makes none. */
    void (*judged)(struct client *client, struct bytes message);
    /* A WebSocket pong has come while it closes. May be NULL. */
    void (*pong)(struct client *client, struct bytes payload);

    /* For a client that is CLIENT_DUPLEX, and only for that. */
    const struct protocol_duplex *duplex;

    /* It is about to be freed, and has no subscriptions. May be NULL. */
    void (*close)(struct client *client);
};

#endif
