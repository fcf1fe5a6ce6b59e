/* SPDX-License-Identifier: Apache-2.0 */
/* GET /event/realtime becomes a WebSocket (RFC 6455, 4.2), whose subprotocols
 * carry the credentials, as browsers can send no header fields with it (AppSync
 * Events guide, "WebSocket protocol"). */
#ifndef NODE_HTTP_UPGRADE_H
#define NODE_HTTP_UPGRADE_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* Its request is a well-formed handshake: answer 101 and begin. The credentials
 * may still be bad, which is told on the WebSocket (ws_session.h). The request
 * is freed; bytes behind it are the WebSocket's.  PROBLEM_PENDING and
 * PROBLEM_LIMIT_WEBSOCKETS: it is none yet. */
enum problem upgrade_accept(struct client *client, struct moment now);

#endif
