/* SPDX-License-Identifier: Apache-2.0 */
/* The forms of POST /event that make many publishes and get one response
 * (doc/reference/http.md): CloudEvents, whose source and id are their
 * idempotency key, and a raw body for each channel of the query. */
#ifndef NODE_API_HTTP_BATCH_H
#define NODE_API_HTTP_BATCH_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

#include <stdbool.h>

struct client;
struct http_request;

#define HTTP_BATCH_MAX 1000

bool http_batch_is_cloudevents(const struct http_request *request);

/* As http_publish(). Nothing is published unless all are well formed and
 * allowed. */
enum problem http_batch_cloudevents(struct client *client, struct moment now);

/* Calls http_publish() if the request, which has a query, is not raw. If the
 * query names a channel, the body cannot publish to another. */
enum problem http_batch_raw(struct client *c, struct moment now);

#endif
