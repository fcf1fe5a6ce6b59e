/* SPDX-License-Identifier: Apache-2.0 */
/* How much a client may do: each limit has a problem that names its setting,
 * and a metric. All are of one node. */
#ifndef NODE_CLIENT_LIMIT_H
#define NODE_CLIENT_LIMIT_H

#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"
#include "src/node/common/limiter.h"

struct authorization;
struct client;
struct grant;

/* Check an authorized publish against the limits, and charge it to them. */
enum problem limit_publish(struct client *client,
                           const struct authorization *auth,
                           const struct channel_name *channel,
                           const struct client_msg *msg,
                           enum limiter_use use);

/* The publisher's daily quota, without an amount; `per_s` is 0 if none binds
 * it. limit_publish() only looks at the quota, and publish_accept_queue()
 * charges it for what is stored. */
struct limiter_cost limit_quota(const struct authorization *auth);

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
};

/* A tab may load a page of each of its rooms at once, so their allowance is a
 * multiple. */
#define LIMIT_PAGES_PER_SOCKET 16

/* Count the connection for the user of `grant`, instead of any earlier user,
 * until limit_leave_user(). A refusal changes nothing. */
enum problem limit_enter_user(struct client *client,
                              const struct grant *grant,
                              enum limit_kind kind);
void limit_leave_user(struct client *client);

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

/* Charge the user of `g` for `n` subscribes, or for a new WebSocket. */
#define LIMIT_CONNECT 0
enum problem limit_subscribes(struct client *c,
                              const struct grant *g,
                              size_t n);

/* May it, which was just authorized, become a WebSocket? */
enum problem limit_websocket(struct client *client);

#endif
