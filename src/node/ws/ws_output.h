/* SPDX-License-Identifier: Apache-2.0 */
/* What is said on a WebSocket: one message at a time, made in the shard's text,
 * and the goodbye. All of it goes behind the events that were to be delivered
 * before. */
#ifndef NODE_WS_WS_OUTPUT_H
#define NODE_WS_WS_OUTPUT_H

#include "base/buffer.h"
#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* Begin a message; what is appended until ws_output_send() goes into it. It is
 * the shard's one text, so nothing else may be said to anyone in between. */
struct buffer *ws_output_begin(struct client *client);

/* Put the message into the client's output, as one text frame. */
void ws_output_send(struct client *client);

/* Send the message that answer_error() makes, with the same arguments. */
void ws_output_error(struct client *client,
                     const char *type,
                     struct bytes id,
                     enum problem problem,
                     const struct problem_words *words);

/* Say goodbye, with a code of RFC 6455, 7.4, and wait, for a bounded time, for
 * the peer to say it too. Nothing is said to one who has been told already.
 * A client that ignores close frames gets the end of the stream instead. */
void ws_output_close(struct client *client,
                     struct moment now,
                     uint16_t code,
                     const char *reason);

#endif
