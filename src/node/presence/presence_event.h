/* SPDX-License-Identifier: Apache-2.0 */
/* Who joins and leaves, as events of /weir/presence
 * (doc/reference/presence.md).
 *
 * Only the node that holds a lease in the registry publishes them, so a member
 * on several nodes is reported once and a dead node's members are reported at
 * all. Every node reads them from the log into its ledger, from the start of
 * their retention, and so knows what is left to report when it takes over.
 *
 * This runs in the first shard, and only while some namespace has presence and
 * the setting presence_events or a sink asks for the events.
 *
 * A node that takes over repeats each `joined` that had left retention before
 * it started. A visit goes unreported if nothing can be stored during it and
 * for a minute afterwards. */
#ifndef NODE_PRESENCE_PRESENCE_EVENT_H
#define NODE_PRESENCE_PRESENCE_EVENT_H

#include <stdbool.h>
#include <stdint.h>

struct presence_reporter;
struct shard;

#define PRESENCE_EVENT_LEASE_MS 5000

/* How long after a start the members of the last run have to reconnect. */
#define PRESENCE_EVENT_RETURN_MS 10000

/* This shard is the one that reports. */
void presence_event_begin(struct shard *shard);
void presence_event_free(struct shard *shard);

/* The shard's rules have changed, or it drains. */
void presence_event_review(struct shard *shard);

/* Whether a sink names the channel. */
void presence_event_named(struct shard *shard, bool named);

void presence_event_tick(struct shard *shard);
uint64_t presence_event_due_ms(const struct shard *shard);

#endif
