/* SPDX-License-Identifier: Apache-2.0 */
/* What is asked of a node by those who run it: GET /metrics, for admins, and
 * GET /livez, /readyz and /readyz/publish, for anybody. */
#ifndef NODE_API_HTTP_ADMIN_H
#define NODE_API_HTTP_ADMIN_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* Answer with the metrics of all threads (metrics.h). */
enum problem http_admin_metrics(struct client *client, struct moment now);

/* Answer that this shard answers: who does not is to be started again. */
enum problem http_admin_live(struct client *client, struct moment now);

/* Answer whether clients may be sent here, or with 503 and why not. */
enum problem http_admin_ready(struct client *client, struct moment now);

/* The same of publishers, who are refused by a node that others hear. */
enum problem http_admin_publishes(struct client *client, struct moment now);

#endif
