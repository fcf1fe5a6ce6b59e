/* SPDX-License-Identifier: Apache-2.0 */
/* Routes about credentials (doc/reference/auth.md). Each returns PROBLEM_NONE
 * when it has answered, or will. */
#ifndef NODE_API_AUTH_API_H
#define NODE_API_AUTH_API_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

/* POST /revocations, for admins; answered when it is on this node's disk. */
enum problem auth_api_revoke(struct client *client,
                             struct moment now,
                             const struct grant *grant);

/* GET /revocations, for admins. */
enum problem auth_api_list(struct client *client, struct moment now);

/* GET /event/can: whether what is shown would be allowed to, and why not. */
enum problem auth_api_can(struct client *client, struct moment now);

/* GET /session: who an admin or monitor is, and which node it has reached. */
enum problem auth_api_session(struct client *client,
                              struct moment now,
                              const struct grant *grant);

#endif
