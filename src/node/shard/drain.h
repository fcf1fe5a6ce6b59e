/* SPDX-License-Identifier: Apache-2.0 */
/* A node that stops sends its clients away: over some time and in random order,
 * so that they do not all come to the others at once. Those that are still
 * there are served as ever, but for new subscriptions: who wants one is sent
 * away at once, to have it elsewhere. */
#ifndef NODE_SHARD_DRAIN_H
#define NODE_SHARD_DRAIN_H

#include "base/moment.h"

#include <stdint.h>

struct drain;
struct shard;

/* So much time for each client is enough: few are sent away faster than the
 * settings allow. */
#define DRAIN_CLIENT_MS 1

/* Who is sent events leaves within `over_ms`; all others now, or as soon as
 * they have the answer that they wait for. Subscribers first get the batches
 * that the shard already has, because those may be acknowledged. Once in a
 * shard's life. */
void drain_begin(struct shard *shard, struct moment now, uint64_t over_ms);

void drain_free(struct drain *drain); /* accepts NULL */

/* Send away those whose time has come; nothing before drain_begin(). No client
 * may have notes (delivery.h). */
void drain_on(struct shard *shard, struct moment now);

/* When the next one's time comes, on the monotonic clock; MOMENT_NEVER. */
uint64_t drain_next_ms(const struct shard *shard);

#endif
