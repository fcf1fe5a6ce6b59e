/* SPDX-License-Identifier: Apache-2.0 */
/* POST /event with CloudEvents: structured, batched or binary
 * (doc/reference/http.md). Each is published whole, as its JSON object, with
 * source and id for its idempotency key: so a sender that repeats a request
 * repeats no event. */
#ifndef NODE_API_HTTP_CLOUDEVENTS_H
#define NODE_API_HTTP_CLOUDEVENTS_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

#include <stdbool.h>

struct client;
struct http_request;

#define HTTP_CLOUDEVENTS_MAX 1000

bool http_cloudevents_asked(const struct http_request *request);

/* As http_publish(). Nothing is published unless all are well formed and
 * allowed. */
enum problem http_cloudevents(struct client *client, struct moment now);

#endif
