/* SPDX-License-Identifier: Apache-2.0 */
/* Pacing: a client may ask to be slowed down instead of being refused. When its
 * publish exceeds a rate or finds a queue full, the node keeps that publish,
 * reads nothing behind it, and tries it again later. Pipelined publishes
 * therefore keep their order.
 *
 * A client has at most one delayed publish, which is charged to the budget of
 * unfinished.h. */
#ifndef NODE_CLIENT_PACE_H
#define NODE_CLIENT_PACE_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"

struct client;

/* About 30 seconds. After that many delays a publish is refused, except that a
 * WebSocket waits for a rate without a bound. */
#define PACE_DELAYS_MAX 60

/* Delay an authorized publish that met `problem`, if waiting can resolve that.
 * Then the result is PROBLEM_PENDING, and the client's timer is set: its
 * protocol must call pace_retry() when it fires. Otherwise the result is
 * `problem`. `message` is copied; it is empty over HTTP, where the client keeps
 * its request. */
enum problem pace_delay(struct client *client,
                        enum problem problem,
                        struct bytes message);

/* Give the delayed publish to the protocol's `judged` again. */
void pace_retry(struct client *client);

#endif
