/* SPDX-License-Identifier: Apache-2.0 */
/* The query of a request for events: where to begin is asked in the same way of
 * an event stream and of history (doc/reference/http.md). */
#ifndef NODE_HTTP_HTTP_QUERY_H
#define NODE_HTTP_HTTP_QUERY_H

#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"
#include "proto/appsync/replay_request.h"
#include "proto/key/rights.h"

struct channel_name;
struct client;
struct grant;

/* Read the query of the client's request: what says where to begin goes into
 * `begin`, every other parameter to `take`, if any, which skips those that it
 * does not know: proxies add them. Names and values are in the shard's text
 * until that is used again. PROBLEM_QUERY_MALFORMED, and what `take` says. */
enum problem http_query_read(struct client *client,
                             struct replay_request *begin,
                             enum problem (*take)(void *context,
                                                  struct bytes name,
                                                  struct bytes value),
                             void *context);

/* Take the next parameter called `wanted` off a query. Its value is decoded
 * into the shard's text, or else left as it is. */
bool http_query_next(struct client *c,
                     struct bytes *rest,
                     const char *wanted,
                     struct bytes *ret);

/* The parameter "channel", without a wildcard, of a query in which nothing else
 * matters; len 0: there is none, which a raw publish may not have. A problem
 * is recorded as a refusal. */
enum problem http_query_channel(struct client *client,
                                enum right right,
                                struct channel_name *ret);

/* Whether a publish is raw, so that its body must not choose the channel. */
bool http_query_raw(struct client *client);

/* The parameter "end" of a publish, which can be true only if it is `allowed`.
 * The rest of the query is not checked. A problem is recorded as a refusal. */
enum problem http_query_end(struct client *client, bool allowed, bool *ret);

/* Whether reader_check() refuses the reader. If so, this has responded. */
struct reader_request;
bool http_query_refuses(struct reader_request *reader, enum right right);

/* For an isolated node: respond with 503 if the request asks to avoid such a
 * node. Returns whether it has. */
bool http_query_avoids_node(struct client *client);

#endif
