/* SPDX-License-Identifier: Apache-2.0 */
/* The routes of erasure (doc/reference/erasure.md). An erasure takes three
 * steps: a survey finds out which events exist, the entry goes into the
 * registry, and a second survey waits until the nodes hide those events. The
 * response then waits for the entry's copies, like that of a revocation.
 *
 * An erasure by identifier is also stored at once, with what this shard knows,
 * so that a stalled member delays only the response.
 *
 * Other cells get the erasure through the control topic. They miss a record
 * that is dated after it if this cell had not read the record, or if it is
 * dated more than an hour ahead, or two seconds if a failover follows. */
#ifndef NODE_API_ERASURE_API_H
#define NODE_API_ERASURE_API_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;
struct erasure;
struct grant;

/* DELETE /event */
enum problem erasure_api_erase(struct client *client, struct moment now);

/* GET /event/erasure: whether an erasure has left every disk. */
enum problem erasure_api_status(struct client *client, struct moment now);

/* GET /erasures, for admins: a page of all erasures. */
enum problem erasure_api_list(struct client *client, struct moment now);

/* POST /erasures, for admins: apply an item of that list again. */
enum problem erasure_api_apply(struct client *client,
                               struct moment now,
                               const struct grant *grant);

/* Store an erasure within the limits of the list. It replaces only its own form
 * from before the survey. */
enum problem erasure_api_put(const struct client *client,
                             const struct grant *grant,
                             const struct erasure *e);

#endif
