/* SPDX-License-Identifier: Apache-2.0 */
/* The door of the control plane (doc/control-plane.md): all below /v1/, /v2/
 * and /control/, for admins, at admin.listen. What they ask for waits for disks
 * and for weir-js, so a shard only hands it on, as a call without a backend:
 *
 *     method, path, body   as they came
 *     fields               the query, a line break, and Host
 *
 * The answer's `failure` is the type of its error, or "". */
#ifndef NODE_API_CONTROL_API_H
#define NODE_API_CONTROL_API_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;

/* A head has come: note whether it is for the control plane. */
enum problem control_api_arrive(struct client *client);

enum problem control_api(struct client *client,
                         struct moment now,
                         const struct grant *grant);

#endif
