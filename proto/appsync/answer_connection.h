/* SPDX-License-Identifier: Apache-2.0 */
/* The WebSocket messages that concern a whole connection, as in answer.h. */
#ifndef PROTO_APPSYNC_ANSWER_CONNECTION_H
#define PROTO_APPSYNC_ANSWER_CONNECTION_H

#include "base/buffer.h"

/* The connection is open. A client gives up a server that is silent for
 * `timeout_ms`, so answer_connection_ka() is to come more often. The other two
 * numbers are left out if they are 0. */
void answer_connection_ack(struct buffer *out,
                           uint64_t timeout_ms,
                           size_t window_bytes,
                           uint64_t expires_in_ms);
void answer_connection_ka(struct buffer *out, bool isolated);

/* A "ka" for a client that asked for pacing: the publish `id` is delayed.
 * `limit` may be NULL. */
void answer_connection_ka_delayed(struct buffer *out,
                                  struct bytes id,
                                  const char *limit);

#endif
