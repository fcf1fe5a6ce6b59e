/* SPDX-License-Identifier: Apache-2.0 */
/* POST /event/token: the key in a form that a query may hold for a while
 * (token.h). */
#ifndef NODE_API_HTTP_TOKEN_H
#define NODE_API_HTTP_TOKEN_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

/* Answer with a token of the key, which was admitted. PROBLEM_TOKEN_MALFORMED:
 * the body does not say for how long. */
enum problem http_token(struct client *client,
                        struct moment now,
                        const struct grant *grant);

#endif
