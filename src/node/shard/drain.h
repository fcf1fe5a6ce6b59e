/* SPDX-License-Identifier: Apache-2.0 */
/* A node that stops sends its clients away: over some time and in random order,
 * so that they do not all come to the others at once. Those that are still
 * there are served as ever, but for new subscriptions: who wants one is sent
 * away at once, to have it elsewhere.
 *
 * A node becomes isolated when its clients have had a reason to leave
 * (fitness.h) for DRAIN_GRACE_MS. It notifies them of that, and of its
 * recovery, at the same pace. It keeps accepting connections, because it may be
 * the last one alive. Each shard checks for itself, since the disk can block
 * the other threads. */
#ifndef NODE_SHARD_DRAIN_H
#define NODE_SHARD_DRAIN_H

#include "base/moment.h"

#include <stdint.h>

struct drain;
struct shard;

#define DRAIN_LOOK_MS 250

/* Outlasts a blip, and lets a proxy see /readyz/publish fail in two checks that
 * are 2 seconds apart, so that it does not send the clients back. */
#define DRAIN_GRACE_MS 4500

/* So much time for each client is enough: few are sent away faster than the
 * settings allow. */
#define DRAIN_CLIENT_MS 1

/* Who is sent events leaves within `over_ms`; all others now, or as soon as
 * they have the answer that they wait for. Subscribers first get the batches
 * that the shard already has, because those may be acknowledged. Once in a
 * shard's life. */
void drain_begin(struct shard *shard, struct moment now, uint64_t over_ms);

/* Begin or end the isolation if that is due, which replaces an unfinished round
 * of notices. A node that stops ignores its fitness. */
void drain_follow_fitness(struct shard *shard, struct moment now);

/* For a balancer that has stopped choosing this node, but leaves established
 * connections alone. If the node is isolated, it closes those of the clients
 * that cannot move by themselves, and idle HTTP connections. From then on, it
 * also closes a connection after a 503. */
void drain_dismiss(struct shard *shard, struct moment now);

void drain_free(struct drain *drain); /* accepts NULL */

/* Send away or notify those whose time has come. No client may have notes
 * (delivery.h). */
void drain_on(struct shard *shard);

/* When the next one's time comes, on the monotonic clock; MOMENT_NEVER. */
uint64_t drain_next_ms(const struct shard *shard);

#endif
