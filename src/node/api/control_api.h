/* SPDX-License-Identifier: Apache-2.0 */
/* The door of the control plane (doc/aws/control-plane.md): all below /v1/,
 * /v2/ and /control/, for admins, at admin.listen. What they ask for waits for
 * disks and for weir-js, so a shard only hands it on, as a call without a
 * backend:
 *
 *     method, path, body   as they came
 *     fields               the query, a line break, and Host
 *
 * The answer's `failure` is the type of its error, or "".
 *
 * A shard changes sinks and revocations itself. A call without a path then
 * waits for the disks, so every change is acknowledged in the same way. */
#ifndef NODE_API_CONTROL_API_H
#define NODE_API_CONTROL_API_H

#include "base/bytes.h"
#include "base/moment.h"
#include "proto/appsync/problem.h"

#define CONTROL_API_NOT_SAVED                                               \
    "The change is applied but not yet saved to this node's disk: see the " \
    "node's log"

#define CONTROL_API_CATALOG "/catalog"

struct call;
struct client;
struct grant;

/* A head has come: note whether it is for the control plane. */
enum problem control_api_arrive(struct client *client);

enum problem control_api(struct client *client,
                         struct moment now,
                         const struct grant *grant);

/* GET /catalog, for monitors and on every port. The call's query is a JSON
 * object, and its body has the public keys of the trusted issuers. */
enum problem control_api_catalog(struct client *client,
                                 struct moment now,
                                 const struct grant *grant);

/* The client has left: its call only counts, until it is back. */
void control_api_abandon(struct client *client, struct call *call);

/* Whether too many changes wait already. Ask before making another. */
bool control_api_is_full(const struct client *client);

/* The request has changed the registry: respond with `json`, which is copied,
 * once the change has its copies. */
void control_api_acknowledge(struct client *client, struct bytes json);

#endif
