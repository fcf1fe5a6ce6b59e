/* SPDX-License-Identifier: Apache-2.0 */
/* onSubscribe, before every way to read a channel: WebSockets, event streams,
 * history, presence. While handlers are asked the client is not read. Then its
 * protocol is told (`judged`) and does what was asked for once more, from the
 * beginning: keys and settings may be others by then. */
#ifndef NODE_HANDLER_HANDLER_GATE_H
#define NODE_HANDLER_HANDLER_GATE_H

#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"
#include "src/node/auth/access_scope.h"
#include "src/node/auth/grant.h"

struct client;
struct grant;
struct shard;

struct handler_reader {
    const struct client_msg *msg; /* of a WebSocket, or NULL */

    /* In an outage, it gets PROBLEM_HANDLER_OUTAGE, which it retries. Others
     * get the error that AWS sends. */
    bool returning;
};

/* For a client that has just been authorized for these patterns, each by its
 * grant. Whether it may go on now. If not, `ret_problem` is PROBLEM_NONE when
 * it waits, or PROBLEM_BUSY. `reader` may be NULL. */
bool handler_gate(struct client *client,
                  const struct channel_name *patterns,
                  const struct grant *const *grants,
                  size_t pattern_count,
                  const struct handler_reader *reader,
                  enum problem *ret_problem);

/* Void the awaited decisions of a scope. Each is requested once more. If that
 * one is voided too, the client passes, so that repeated rechecks cannot keep
 * it out, and handler_gate_is_void() says that it must not be sent anything. */
void handler_gate_void(struct shard *shard, const struct access_scope *scope);
bool handler_gate_is_void(const struct client *client);

/* During a protocol's `judged`: the grant that a handler has denied after a
 * recheck of its user, with only its terms and identity; or NULL. */
const struct grant *handler_gate_denied(const struct client *client);

#endif
