/* SPDX-License-Identifier: Apache-2.0 */
/* Deprecated names of counters, kept for existing dashboards and alerts. An
 * alias has no storage: it prints the value of its replacement. */
#ifndef NODE_COMMON_METRICS_ALIASES_H
#define NODE_COMMON_METRICS_ALIASES_H

#include "src/node/common/metrics.h"

/* X(alias, counter): "weir_ALIAS" stands for that counter of METRICS_MAP. */
#define METRICS_ALIASES_MAP(X)                              \
    X(connections_opened, connections_opened)               \
    X(connections_refused, connections_refused)             \
    X(http_requests, http_requests)                         \
    X(http_faults, http_faults)                             \
    X(messages_in, messages_in)                             \
    X(publishes, publishes)                                 \
    X(publishes_refused, publishes_refused)                 \
    X(events, events)                                       \
    X(events_repeated, events_repeated)                     \
    X(peer_events, peer_events)                             \
    X(peer_events_refused, peer_events_refused)             \
    X(cluster_datagrams, cluster_datagrams)                 \
    X(cluster_datagrams_foreign, cluster_datagrams_foreign) \
    X(cluster_datagrams_secret, cluster_datagrams_secret)   \
    X(cluster_forks, cluster_forks)                         \
    X(cluster_links_foreign, cluster_links_foreign)         \
    X(cluster_links_secret, cluster_links_secret)           \
    X(cluster_links_broken, cluster_links_broken)           \
    X(cluster_links_silent, cluster_links_silent)           \
    X(cluster_links_crowded, cluster_links_crowded)         \
    X(cluster_links_refused, cluster_links_refused)         \
    X(deliveries, deliveries)                               \
    X(replays_begun, replays_begun)                         \
    X(catchup_begun, catchup_begun)                         \
    X(replay_pages, replay_pages)                           \
    X(replay_records, replay_records)                       \
    X(gaps, gaps)                                           \
    X(catchup_lost, catchup_lost)                           \
    X(timeouts, timeouts)                                   \
    X(keys_refused, keys_refused)                           \
    X(log_batch_events_sum, log_transaction_events)         \
    X(log_batch_events_count, log_transactions)             \
    X(log_failures, log_failures)                           \
    X(events_lost, events_lost)                             \
    X(log_trimmed, log_trimmed)                             \
    X(records_repaired, records_repaired)

/* Append every alias, summed over `count` sets, as Prometheus text. Aliases are
 * untyped, because promtool rejects a counter whose name lacks "_total". */
void metrics_aliases_print(struct metrics *const *sets,
                           size_t count,
                           struct buffer *out);

#endif
