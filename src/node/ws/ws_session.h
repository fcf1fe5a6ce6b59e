/* SPDX-License-Identifier: Apache-2.0 */
/* AppSync Events on a WebSocket: what each message does and what is answered
 * (AppSync Events guide, "WebSocket protocol"; doc/reference/websocket.md for
 * what weir adds). Each message that subscribes or publishes carries its own
 * authorization; the one of the handshake only lets the client in.
 *
 * Messages are used one at a time and in their order, and wait while too many
 * publishes, or too much output, are under way. A subscribe that waits for the
 * application lets others pass (pending.h). */
#ifndef NODE_WS_WS_SESSION_H
#define NODE_WS_WS_SESSION_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

/* The 101 is queued; begin, with `grant`. With a problem, the client is told by
 * connection_error and the WebSocket closed: refusing the upgrade itself would
 * make AWS's clients try again and again. So would an error that arrives
 * together with the 101, which they do not see: it answers the first message,
 * or comes by itself when there is none for a while. */
void ws_session_begin(struct client *client,
                      struct moment now,
                      enum problem problem,
                      const struct grant *grant);

#endif
