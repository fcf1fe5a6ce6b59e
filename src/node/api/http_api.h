/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP routes of a node:
 *
 *     POST /event            http_publish    GET /event            history
 *     GET  /event/realtime   upgrade         GET /event/stream     event_stream
 *     POST /event/token      http_token      GET /livez /readyz    http_admin
 *     /cluster and below it  cluster_api     GET /metrics          http_admin
 *     GET  /event/presence   presence_api    /sinks                sink_api
 *     all other paths        console
 *
 * One request of a connection is served at a time; those that were sent ahead
 * wait their turn. Who asks is judged by the head, before a body is read.
 *
 * What serves a route returns an enum problem: PROBLEM_NONE when it has
 * answered, or will; anything else when it has said nothing, and the problem is
 * to be answered for it (http_answer_problem()). */
#ifndef NODE_API_HTTP_API_H
#define NODE_API_HTTP_API_H

#include "src/node/client/protocol.h"

/* What every client speaks at first, and a WebSocket or an event stream no
 * longer. */
extern const struct protocol http_api_protocol;

#endif
