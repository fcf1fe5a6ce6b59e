/* SPDX-License-Identifier: Apache-2.0 */
/* Server-Sent Events: GET /event/stream (doc/reference/http.md). The answer
 * has no end; it is one subscription to all channels of the query. The
 * connection is the stream's from then on, and serves no other request. */
#ifndef NODE_HTTP_EVENT_STREAM_H
#define NODE_HTTP_EVENT_STREAM_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* Answer the client's request with a stream that begins where it says: by its
 * Last-Event-ID, or else by its query. What is wrong with the query, the key or
 * the cursor is returned (http_api.h). */
enum problem event_stream_open(struct client *client, struct moment now);

/* A browser's EventSource gives up for good on any status but 200. If one that
 * reconnects has a transient problem, respond with an empty stream, which makes
 * it try again, and return true. */
bool event_stream_retry(struct client *client,
                        struct moment now,
                        enum problem problem);

#endif
