/* SPDX-License-Identifier: Apache-2.0 */
/* How much a client may do: each limit has a problem that names its setting,
 * and a metric. All are of one node.
 *
 * doc/reference/limits.md lists the limits. They count like this:
 *
 * - A rate allows a burst of one second's worth, or one period's for
 *   user_limit. One publish that is larger than the burst passes if the full
 *   burst is available, and later ones then wait for longer. Publishes that
 *   the node itself has held back, as during a slow onSubscribe, are no
 *   burst.
 * - The daily quota counts each event as onPublish leaves it, with its
 *   channel name, its idempotency key and 40 bytes. A publish to a channel
 *   without stored events counts 512 bytes more, and the retry of a stored
 *   event nothing. The allowance refills evenly, so a user can spend twice
 *   the quota in the first 24 hours. A reload that keeps the setting refills
 *   nothing.
 * - The burst of subscribes is one for each permitted connection and each of
 *   its subscriptions, or a minute's worth if that is more. Each of these
 *   counts as one: a new WebSocket; each channel of a new event stream; a
 *   subscribe, unless it repeats an open one with the same credential; and,
 *   with onSubscribe, a request for history or members and the renewal of a
 *   subscription. If a connection_init exceeds the limit, the subscriptions
 *   keep their former credential.
 * - Behind a trusted proxy, the limits on an address's connections count its
 *   WebSockets and event streams. limits.address_connections_max allows as
 *   many history and NDJSON requests besides.
 * - A user over the rate of history pages is refused a second late.
 * - Events that are not yet on disk can overshoot a namespace's
 *   log_bytes_max and channels_max. publish_accept.c describes the value
 *   quota. */
#ifndef NODE_CLIENT_LIMIT_H
#define NODE_CLIENT_LIMIT_H

#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"
#include "src/node/common/limiter.h"

struct authorization;
struct client;
struct shard;
struct grant;
struct pending_request;

/* Check an authorized publish against the limits, and charge it to them. */
enum problem limit_publish(struct client *client,
                           const struct authorization *auth,
                           const struct channel_name *channel,
                           const struct client_msg *msg,
                           enum limiter_use use);

/* The publisher's daily quota, without an amount; `per_s` is 0 if none binds
 * it. limit_publish() only looks at the quota, and publish_accept_queue()
 * charges it for what is stored. */
struct limiter_cost limit_quota(const struct shard *shard,
                                const struct authorization *auth);

/* Whether the same goes through when it has waited a moment. */
bool limit_is_rate(enum problem problem);

/* The setting that a PROBLEM_LIMIT_* stands for. */
const char *limit_name(enum problem problem);

/* Count a refusal in the metrics. The other functions do that themselves,
 * except for a rate that a paced client exceeds. */
void limit_count_refusal(const struct client *c, enum problem problem);

/* Count it as a connection of its address, until limit_leave(). */
enum problem limit_enter(struct client *client);
void limit_leave(struct client *client);

/* Each kind has its own count for limits.user_connections_max, so that a user
 * with all permitted sockets can still poll, publish and page. */
enum limit_kind {
    LIMIT_SOCKET, /* a WebSocket or event stream */
    LIMIT_POLL,
    LIMIT_LINES, /* an NDJSON publish */
    LIMIT_PAGE,  /* any other request for history */
    LIMIT_ASIDE, /* an event stream that may be dead: limit_set_aside() */
};

/* A tab may load a page of each of its rooms at once, so their allowance is a
 * multiple. */
#define LIMIT_PAGES_PER_SOCKET 16

/* A proxy can take a quarter of an hour to give up a dead stream, and a phone
 * can lose all of its streams several times meanwhile. */
#define LIMIT_ASIDE_PER_SOCKET 4

/* Count the connection for the user of `grant`, instead of any earlier user,
 * until limit_leave_user(). A refusal changes nothing. At the limit, the
 * request for a new LIMIT_SOCKET waits while the user's other connections are
 * probed (limit_timer.h); the result is then PROBLEM_PENDING. */
enum problem limit_enter_user(struct client *client,
                              const struct grant *grant,
                              enum limit_kind kind);
void limit_leave_user(struct client *client);

/* Count a LIMIT_SOCKET as LIMIT_ASIDE from now on, if that count has room. */
void limit_set_aside(struct client *c);

/* Count a request that stays, for its user and, behind a proxy, its address,
 * until owner_end_request(). A second call changes nothing. `grant` is NULL if
 * the user is not known yet. A refusal is recorded. */
enum problem limit_enter_request(struct client *c,
                                 const struct grant *grant,
                                 enum limit_kind kind);

/* The rate at which the user of `g` may read history, without an amount.
 * `per_s` is 0 if none binds it. A page owes its bytes as it grows, and
 * limit_enter_request() refuses a user in debt. */
struct limiter_cost limit_reading(const struct client *c,
                                  const struct grant *g);

/* How long a request waits for a limit of its user before it is refused.
 * weir.js waits 10 seconds for a connection, and aws-amplify 15 seconds for a
 * subscription. */
#define LIMIT_WAIT_MS 7000

enum limit_patience {
    LIMIT_NO_WAIT,
    LIMIT_WAIT,

    /* For a new WebSocket, which passes after the wait. aws-amplify stops
     * reconnecting for good once a handshake has been refused. */
    LIMIT_ONLY_DELAY,

    /* For a subscribe whose refusal would close the connection (ws_end.h). Its
     * client would repeat all of its subscribes, and might never get through.
     */
    LIMIT_WAIT_ALWAYS,
};

/* Charge the user of `g` for `n` subscribes. Over the rate, the result is
 * PROBLEM_PENDING if the request waits (pending.h). `msg` is NULL over HTTP. */
enum problem limit_subscribes(struct client *c,
                              const struct grant *g,
                              size_t n,
                              const struct client_msg *msg,
                              enum limit_patience patience);

/* Whether a request that waits for a limit should run again now. */
bool limit_ends_wait(const struct pending_request *p);

/* May it, which was just authorized, become a WebSocket? */
enum problem limit_websocket(struct client *client);

#endif
