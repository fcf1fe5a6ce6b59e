/* SPDX-License-Identifier: Apache-2.0 */
/* A request on its way to its API and its route (http_route.h).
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
