/* SPDX-License-Identifier: Apache-2.0 */
/* GET /sinks and POST /sinks, which `weir sink` uses. A monitor may only read.
 * A change is answered once this node has it on disk. */
#ifndef NODE_API_SINK_API_H
#define NODE_API_SINK_API_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

enum problem sink_api_list(struct client *client,
                           struct moment now,
                           const struct grant *grant);

/* The key was admitted before the body was read. */
enum problem sink_api_act(struct client *client,
                          struct moment now,
                          const struct grant *grant);

#endif
