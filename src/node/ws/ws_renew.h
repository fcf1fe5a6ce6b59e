/* SPDX-License-Identifier: Apache-2.0 */
/* A fresh credential takes the place of one that is about to end, and nothing
 * that is open notices (doc/reference/websocket.md). */
#ifndef NODE_WS_WS_RENEW_H
#define NODE_WS_WS_RENEW_H

#include <stdbool.h>

struct client;
struct client_msg;
struct grant;
struct subscription;

/* By connection_init: the connection, and those subscriptions that it allows
 * and makes last longer. */
void ws_renew_connection(struct client *client,
                         const struct grant *g,
                         const struct client_msg *msg);

/* By any subscribe: the same of all that its own party holds. */
void ws_renew_own(struct client *client,
                  const struct grant *g,
                  const struct client_msg *msg);

/* By a subscribe with the id and the channel of this one: it, and the
 * connection if both held the same. False: the credential is not another. */
bool ws_renew_subscription(struct subscription *s,
                           const struct grant *g,
                           const struct client_msg *msg);

bool ws_renew_is_same_user(const struct subscription *s, const struct grant *g);

#endif
