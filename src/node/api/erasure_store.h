/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the erasures of requests into the registry, within the limit of the
 * list, and into the audit log. */
#ifndef NODE_API_ERASURE_STORE_H
#define NODE_API_ERASURE_STORE_H

#include "src/node/erasure/erasure.h"

struct client;
struct grant;
struct shard;

/* NULL: this node does not have it. */
const struct erasure *erasure_store_find(const struct shard *shard,
                                         uint64_t id);

/* An erasure replaces only its own form from before the survey. False: there
 * is no room. */
bool erasure_store_put(const struct client *client,
                       const struct grant *grant,
                       const struct erasure *e);

#endif
