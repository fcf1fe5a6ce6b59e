/* SPDX-License-Identifier: Apache-2.0 */
/* GET /channels: its parameters, and the survey that they choose. */
#ifndef NODE_MONITOR_INSPECT_CHANNEL_ROUTE_H
#define NODE_MONITOR_INSPECT_CHANNEL_ROUTE_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

enum problem channel_route_get(struct client *client, struct moment now);

#endif
