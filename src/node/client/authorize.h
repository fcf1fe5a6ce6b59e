/* SPDX-License-Identifier: Apache-2.0 */
/* May a client do that? Who it is, is found out first, so that a stranger
 * learns nothing of what exists; then whether the namespace is there, and takes
 * its mode and its page, and whether it has the right. What bad credentials
 * cost is the client's: its answers are held back when there were many
 * (refusals.h).
 *
 * PROBLEM_PENDING is no answer: somebody is being asked. The request then
 * runs again (pending.h). */
#ifndef NODE_CLIENT_AUTHORIZE_H
#define NODE_CLIENT_AUTHORIZE_H

#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/credentials.h"
#include "proto/appsync/problem.h"
#include "proto/appsync/replay_request.h"
#include "proto/key/rights.h"
#include "src/node/auth/grant.h"
#include "src/node/mode/mode.h"

struct client;
struct shard;

/* The result of an authorization, on its caller's stack. The pointers are
 * borrowed until the caller returns to the event loop. A paused request is
 * authorized again, and longer work takes a lease (lease.h) or a copy. */
struct authorization {
    const struct grant *grant; /* NULL: refused, or too early to know */
    const struct namespace_rules *rules; /* of the channel, if one was given */
    const char *reason;                  /* only set with a refusal */
    char text[GRANT_REASON_BYTES_MAX];   /* storage for `reason` */
};

/* The caller fills in the operation of `ask`, and `msg`. Without a message or
 * `shown`, the request's header fields are the credentials. With `streamed` but
 * not `early`, the client is not paused, and the caller must ask again. */
enum problem authorize_ask(struct client *client,
                           struct mode_ask *ask,
                           struct authorization *ret);

/* The same of a whole request; `channel` is NULL with rights that are of none.
 */
enum problem authorize(struct client *client,
                       enum right right,
                       const struct channel_name *channel,
                       struct authorization *ret);

/* Log a refusal that no mode has decided, and return `problem`. */
enum problem authorize_refuse(struct client *client,
                              enum right right,
                              enum problem problem,
                              const char *reason);

/* Why the client has just got PROBLEM_FORBIDDEN. It may be told: only a valid
 * credential gets that problem, and /event/can gives it the same reason. */
const char *authorize_denial(const struct client *client);

/* Whether the body of a request is worth reading. It has to be authorized all
 * the same when it is whole. */
enum problem authorize_head(struct client *client,
                            enum right right,
                            bool streamed);

/* What a request shows, as views of it. */
struct credentials authorize_shown(const struct http_request *request);

/* The bits of `more_rights` for a subscription that asks for these. */
unsigned authorize_more(const struct replay_request *replay,
                        struct bytes presence);

/* Whether the namespace withholds from that reader the events that precede its
 * subscription. `rules` may be NULL. */
bool authorize_hides_past(const struct namespace_rules *rules,
                          const struct grant *grant);

/* Whether a grant may publish to any of this node's namespaces: who may not has
 * little to say, and is given little room (unfinished.h). */
bool authorize_publishes(const struct client *client,
                         const struct grant *grant);

/* Let those go on whose answers have come, if they are still there. */
void authorize_wake(struct shard *shard);

#endif
