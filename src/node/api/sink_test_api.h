/* SPDX-License-Identifier: Apache-2.0 */
/* The action "test" of POST /sinks: this node sends one sample event as the
 * sink would, and reports the result. No record of the sink changes. */
#ifndef NODE_API_SINK_TEST_API_H
#define NODE_API_SINK_TEST_API_H

#include "proto/appsync/problem.h"

struct client;

/* With PROBLEM_NONE the client gets its response later. `name` may be NULL. */
enum problem sink_test_api(struct client *client, const char *name);

#endif
