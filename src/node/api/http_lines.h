/* SPDX-License-Identifier: Apache-2.0 */
/* POST /event with NDJSON: a body of any length, published line by line while
 * it comes, and answered line by line, in their order (doc/reference/http.md).
 * When the log or a handler is slow, the sender is not read. Results that the
 * client has not read wait in memory, within limits.unfinished_bytes_max.
 */
#ifndef NODE_API_HTTP_LINES_H
#define NODE_API_HTTP_LINES_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* Take over a request that was admitted and whose body is to come or is empty,
 * and prepare its answer; or return what is wrong with its query. */
enum problem http_lines(struct client *client, struct moment now);

#endif
