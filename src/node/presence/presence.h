/* SPDX-License-Identifier: Apache-2.0 */
/* Presence at a shard: its subscriptions have seats in the roster, and those
 * who asked are told who else has (doc/reference/presence.md). Every
 * PRESENCE_LOOK_MS, the shard visits the watched channels that have changed. A
 * channel that has only a count sends it less often. A slow watcher gets the
 * whole view once it has room again, so nothing queues.
 */
#ifndef NODE_PRESENCE_PRESENCE_H
#define NODE_PRESENCE_PRESENCE_H

#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"

struct client;
struct grant;
struct lease_holder;
struct presence;  /* of one subscription */
struct presences; /* of one shard */
struct shard;
struct subscription;

#define PRESENCE_LOOK_MS 100

struct presences *presence_table_new(uint64_t seed);
void presence_table_free(struct shard *shard); /* nobody subscribes any more */

/* Take seats for a subscription that is about to be made, with its grant, where
 * its namespaces keep presence. `wish` is the JSON that it has sent as
 * "presence"; len 0: none. `*ret` may be NULL. PROBLEM_PRESENCE_OFF,
 * PROBLEM_PRESENCE_MALFORMED, PROBLEM_BUSY. */
enum problem presence_enter(struct client *client,
                            const struct grant *grant,
                            const struct channel_name *patterns,
                            size_t pattern_count,
                            struct bytes wish,
                            struct presence **ret);

/* They are this subscription's. If it watches, it is told the whole soon. */
void presence_attach(struct subscription *s, struct presence *p);

/* The whole of its one channel, for its "subscribe_success" in place of that;
 * len 0: it does not watch. Valid until the next call here. */
struct bytes presence_greeting(struct subscription *s);

/* The subscription now holds this grant. If that is another user's, the former
 * member leaves and the new one joins, with the same id and info. */
void presence_renew(struct subscription *s, const struct grant *grant);

/* Give the member of a WebSocket's subscription the info of `wish`. The
 * problems are those of presence_enter(), and change nothing. */
enum problem presence_update(struct subscription *s,
                             const struct grant *grant,
                             struct bytes wish);

/* Its credential no longer holds: its members leave now, without grace. */
void presence_revoke(struct subscription *s);

/* The same for a holder of kind LEASE_PRESENCE, even during its grace. */
void presence_expire(struct shard *shard, struct lease_holder *holder);

/* The subscription ends. */
void presence_leave(struct subscription *s);

/* Tell those who watch, and give up seats whose grace is over. */
void presence_tick(struct shard *shard);
uint64_t presence_due_ms(const struct shard *shard);

#endif
