/* SPDX-License-Identifier: Apache-2.0 */
/* GET /connections. */
#ifndef NODE_MONITOR_INSPECT_CONNECTION_ROUTE_H
#define NODE_MONITOR_INSPECT_CONNECTION_ROUTE_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

enum problem connection_route_get(struct client *client,
                                  struct moment now,
                                  const struct grant *grant);

#endif
