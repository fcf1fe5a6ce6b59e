/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the erasures of requests into the registry, within the limits of the
 * list, and into the audit log.
 *
 * Once the table or the archive is at its limit, half as much again is divided
 * into shares. A user's share refills in the time for which erasures are kept,
 * on each node. Admins have room beyond all shares. */
#ifndef NODE_API_ERASURE_STORE_H
#define NODE_API_ERASURE_STORE_H

#include "proto/appsync/problem.h"
#include "src/node/erasure/erasure.h"

struct client;
struct grant;
struct shard;

/* As erasure_table_get(), with the shard's table brought up to date. */
struct erasure erasure_store_find(const struct shard *shard,
                                  uint64_t id,
                                  struct buffer *room);

/* Advance `name`, which begins empty, to the next ID in hex. RC_NOT_FOUND at
 * the end, and RC_IO. */
int erasure_store_next(const struct shard *shard,
                       char name[REGISTRY_KEY_BYTES_MAX]);

/* An erasure replaces only its own form from before the survey. */
enum problem erasure_store_put(const struct client *client,
                               const struct grant *grant,
                               const struct erasure *e);

/* For a request that repeats a stored erasure. */
void erasure_store_audit(const struct client *client,
                         const struct grant *grant,
                         const struct erasure *e);

#endif
