/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the application again about the readers that it has allowed: those with
 * an onSubscribe handler that decides, or with a Lambda authorizer.
 *
 * A recheck suspends each such reader (subscriber.h) and queues its question.
 * If the application allows it, it continues from its place, and its client
 * notices only a delay. A denial ends it. After a failure it stays suspended,
 * and the question is repeated.
 *
 * A new or changed onSubscribe rechecks the readers of its namespace.
 *
 * A recheck during a question does not discard the answer, which still allows
 * the events from before that recheck. So frequent rechecks starve nobody.
 *
 * A renewal queues the same question. Its reader continues until the *expiry*,
 * the end of the last credential that the handler has allowed. If the answer is
 * still missing then, the reader waits for it, unless the handler is down.
 *
 * A subscribe also *extends* its user's other subscriptions. Its credential may
 * be meant for its own channel only, so a denial ends those at their expiry. */
#ifndef NODE_ACCESS_ACCESS_H
#define NODE_ACCESS_ACCESS_H

#include "proto/appsync/problem.h"
#include "src/node/auth/lease.h"

struct client_msg;
struct config_snapshot;
struct recheck;
struct shard;

struct access_table *access_table_new(uint64_t seed);
void access_table_free(struct access_table *t); /* after the handlers' runs */

/* A subscription has passed access_call_ask() with a grant for each pattern.
 * Call this before it is sent anything, and while its client has its request.
 * `msg` is NULL over HTTP. `further`, unless NULL, has the leases of all
 * patterns but the last, and outlives the subscription. */
void access_admit(struct subscription *s,
                  const struct grant *const *grants,
                  const struct client_msg *msg,
                  const struct lease_further *further);

/* It now holds the lease of the credential in `msg`, instead of one that ends
 * at `former_end_ms`. Ask onSubscribe about that, unless `msg` has done so. */
void access_renew(struct subscription *s,
                  const struct grant *grant,
                  const struct client_msg *msg,
                  uint64_t former_end_ms);

/* The shard is about to switch to `next`. Note the namespaces that get a new or
 * different onSubscribe, and void the decisions that requests await. No review
 * may be in progress. */
void access_reload(struct shard *shard, const struct config_snapshot *next);

/* Recheck the reader if it has a pattern in one of those namespaces. */
void access_review(struct subscription *s);

/* The node is about to end it. A denial in a recheck prevents its resume. */
void access_refuse(struct subscription *s, enum problem problem);

void access_drop(struct subscription *s);

/* Void the decisions that `recheck` covers: those of readers, awaited ones and
 * cached ones. It writes to no client. No page of the log may be in progress.
 *
 * If it must visit many readers, it visits the first ones now, and
 * shard_is_reviewing() is true until access_continue() has visited the others.
 * No other review may be in progress, except that of another recheck. Both are
 * then finished at once, so that a flood of them cannot stop the fan-out. */
void access_recheck(struct shard *shard, const struct recheck *recheck);
void access_continue(struct shard *shard, size_t visits_max);

#endif
