/* SPDX-License-Identifier: Apache-2.0 */
/* Metrics by namespace. Each shard has a fixed table of counters, and a
 * namespace has one slot in it for as long as it exists. So whatever outlives a
 * snapshot, such as a publish, holds only a number.
 *
 * Slot 0 is shared by the namespaces that found no slot free, and by the names
 * that a development node accepts without a namespace. */
#ifndef NODE_CONFIG_NAMESPACE_METRICS_H
#define NODE_CONFIG_NAMESPACE_METRICS_H

#include "base/event/event.h"
#include "src/node/config/shard_options.h"

/* The slots that are in use while a snapshot is compiled. */
struct namespace_metrics_slots {
    const struct config_snapshot *previous;
    bool taken[METRICS_NAMESPACES_MAX + 1];
};

/* Whether the next snapshot's catalog has this namespace, as users name it. */
typedef bool namespace_metrics_stays(const void *catalog,
                                     const char *api,
                                     const char *name);

/* `previous` is borrowed, and may be NULL. */
void namespace_metrics_begin(struct namespace_metrics_slots *slots,
                             const struct config_snapshot *previous,
                             namespace_metrics_stays *stays,
                             const void *catalog);

/* The slot that the namespace had, else a free one, else 0. */
uint16_t namespace_metrics_take(struct namespace_metrics_slots *slots,
                                struct bytes name);

/* For namespace_metrics_slot() alone. */
void namespace_metrics_reset(struct metrics_namespace *m, uint64_t owner);

/* The slot to count in, cleared of the counts of a deleted namespace. */
static inline uint16_t namespace_metrics_slot(
    struct metrics *metrics, const struct namespace_rules *rules)
{
    struct metrics_namespace *m = &metrics->namespaces[rules->metrics_slot];

    if (atomic_load_explicit(&m->owner, memory_order_relaxed) != rules->name &&
        rules->metrics_slot != 0) {
        namespace_metrics_reset(m, rules->name);
    }
    return rules->metrics_slot;
}

/* The same by a scoped name; 0 if there is no such namespace. */
uint16_t namespace_metrics_find(const struct shard_options *options,
                                struct bytes name);

#define namespace_metrics_add(options, slot, name, n) \
    metrics_add(&(options)->metrics->namespaces[slot], name, (uint64_t)(n))

/* Count an event that an engine has accepted. */
void namespace_metrics_accepted(const struct shard_options *options,
                                const struct event *event);

/* Count a publish that was refused before it was queued. A namespace that does
 * not exist is not counted. */
void namespace_metrics_refused(const struct shard_options *options,
                               const struct channel_name *channel);

/* Append the metrics of all shards as Prometheus text. */
void namespace_metrics_print(const struct shard_options *options,
                             struct buffer *out);

#endif
