/* SPDX-License-Identifier: Apache-2.0 */
/* Pacing: a client may ask to be slowed down instead of being refused. When its
 * publish exceeds a rate or finds a queue full, the node keeps that publish,
 * reads nothing behind it, and tries it again later. Pipelined publishes
 * therefore keep their order.
 *
 * A WebSocket with a publish window (`windowed`) is still read meanwhile. Its
 * further publishes queue up, to CLIENT_WINDOW_BYTES, and its other messages
 * overtake them, except for a close.
 *
 * This file decides whether a publish is delayed, and for how long. The publish
 * waits in its connection's queue (pending.h). */
#ifndef NODE_CLIENT_PACE_H
#define NODE_CLIENT_PACE_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"
#include "src/node/common/chain.h"

struct channel_name;
struct client;
struct grant;

/* About 30 seconds. After that many delays a publish is refused, except that a
 * WebSocket waits for a rate without a bound. */
#define PACE_DELAYS_MAX 60

/* Delay an authorized publish that met `problem`, if waiting can resolve that.
 * Then `message` is given to pending_delay(), and the result is
 * PROBLEM_PENDING. Otherwise the result is `problem`. */
enum problem pace_delay(struct client *client,
                        enum problem problem,
                        struct bytes message);

/* The client's chain with this number, without a reference. It is none for 0,
 * and for a client without a window. */
struct chain_id pace_chain(struct client *client, uint64_t number);

/* Report to operators that `problem`, a rate or PROBLEM_BUSY, has delayed a
 * publish: in the client's records and in the log. */
void pace_report(struct client *client,
                 const struct grant *grant,
                 const struct channel_name *channel,
                 enum problem problem);

/* The name of the limit that was reported in the last few seconds, or NULL. */
const char *pace_limit(const struct client *client);

#endif
