/* SPDX-License-Identifier: Apache-2.0 */
/* Other settings while clients are there. What is open stays as it was begun,
 * each next thing that it does is held against the new ones; only what a
 * namespace had that is gone ends with it, as with a key. Private to src/node.
 */
#ifndef NODE_SHARD_RULES_H
#define NODE_SHARD_RULES_H

#include "base/moment.h"
#include "proto/appsync/problem.h"
#include "src/node/config/shard_options.h"

struct shard;

/* Switch to this snapshot. If an API has changed, every client is reviewed: the
 * first ones now, and the others by rules_continue(). A review that is still in
 * progress is finished first. */
void rules_change(struct shard *shard, const struct config_snapshot *config);

/* Do a step of the review for a reload or a recheck (shard_is_reviewing()). */
void rules_continue(struct shard *shard, size_t visits_max);

struct client;
struct subscription;

/* What is open is no longer allowed, for whatever reason: end it, and say so in
 * the audit log. */
void rules_end_client(struct client *c, enum problem problem);
void rules_end_subscription(struct subscription *s, enum problem problem);

#endif
