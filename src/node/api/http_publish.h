/* SPDX-License-Identifier: Apache-2.0 */
/* POST /event: one publish, answered when its events are as safe as their
 * namespace promises. */
#ifndef NODE_API_HTTP_PUBLISH_H
#define NODE_API_HTTP_PUBLISH_H

#include "base/moment.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"
#include "src/node/client/authorize.h"
#include "src/node/http/line_end.h"

struct client;
struct client_msg;
struct mode_ask;

/* Queue what the client's request publishes; the client waits then, and is
 * answered by its protocol when the publish comes back. What is wrong with the
 * body, the key or the Idempotency-Key is returned (http_api.h), and so is
 * PROBLEM_BUSY. PROBLEM_PENDING: the publish is delayed (pace.h). */
enum problem http_publish(struct client *client, struct moment now);

/* Count a publish as refused for PROBLEM_OPTION, and respond. */
enum problem http_publish_refuse(struct client *c,
                                 struct moment now,
                                 const struct problem_words *words);

/* Authorize a channel. `ask` remembers a valid signature for the next one. */
enum problem http_publish_admit(struct client *c,
                                struct mode_ask *ask,
                                const struct channel_name *name,
                                struct authorization *auth);

/* Queue one message of the request, under its Idempotency-Key and Weir-Pace. */
enum problem http_publish_one(struct client *c,
                              struct mode_ask *ask,
                              struct client_msg *msg);

struct http_publish_line_result {
    struct authorization auth;  /* set once the line is well formed */
    struct problem_words words; /* set only with PROBLEM_OPTION */
};

/* The same for one line of an NDJSON request; `id` is its uint64_t number. If
 * `name` is empty, the line is a whole request and sets it; otherwise the line
 * is one event, with `mark`. */
enum problem http_publish_line(struct client *c,
                               struct bytes line,
                               enum line_mark mark,
                               struct bytes id,
                               struct channel_name *name,
                               struct http_publish_line_result *ret);

/* Read the query of an NDJSON request, and authorize its channel, if any. */
enum problem http_publish_line_query(struct client *c,
                                     struct channel_name *ret_channel,
                                     bool *ret_end);

#endif
