/* SPDX-License-Identifier: Apache-2.0 */
/* Pacing: a client may ask to be slowed down instead of being refused. When its
 * publish exceeds a rate or finds a queue full, the node keeps that publish,
 * reads nothing behind it, and tries it again later. Pipelined publishes
 * therefore keep their order.
 *
 * A WebSocket with a publish window (`windowed`) is still read meanwhile. Its
 * further publishes queue up, to CLIENT_WINDOW_BYTES, and its other messages
 * overtake them, except for a close. Waiting publishes are charged to the
 * budget of unfinished.h.
 *
 * A publish of any WebSocket that waits for a subscribe (pending.h) is *parked*
 * beside that queue, so that publishes to other channels pass. It counts for
 * the same limit, and returns to the front of the queue. */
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
 * Then the result is PROBLEM_PENDING, and the client's timer is set: its
 * protocol must call pace_retry() when it fires. Otherwise the result is
 * `problem`. `message` is copied; it is empty over HTTP, where the client keeps
 * its request. */
enum problem pace_delay(struct client *client,
                        enum problem problem,
                        struct bytes message);

/* The same until `due_ms`, for any client and without a problem. */
void pace_postpone(struct client *client,
                   struct bytes message,
                   uint64_t due_ms);

/* Park a copy of the current publish, for which pending_delays() is true. */
void pace_park(struct client *client, struct bytes message);

/* Give the delayed publish to the protocol's `judged` again. */
void pace_retry(struct client *client);

/* Queue a copy of a WebSocket's new publish unless it can start now (false),
 * and give those whose turn has come to `judged`. */
bool pace_enqueue(struct client *client, struct bytes message);
void pace_advance(struct client *client);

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
