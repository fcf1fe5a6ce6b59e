/* SPDX-License-Identifier: Apache-2.0 */
/* What monitors are told: one set of values a shard and one for each other
 * thread, summed when somebody asks for /metrics. Each is written by one thread
 * and read by any.
 *
 * A new one is a row here, a metrics_add() or metrics_set() where it happens,
 * and `make pages`, which puts it into doc/metrics.md. Its name becomes what
 * Prometheus expects by itself: "weir_" in front, but for those that all
 * programs have ("process_"); milliseconds, "_ms", are told as "_seconds"; a
 * counter ends in "_total". */
#ifndef NODE_CONTROL_METRICS_H
#define NODE_CONTROL_METRICS_H

#include "base/buffer.h"

#include <stdatomic.h>

/* X(name, kind, help), in the order in which they are printed. A counter only
 * grows; a gauge of all shards is the sum of theirs, so each adds its own. A
 * "_timestamp_seconds" of 0 is none, and is not printed. */
#define METRICS_MAP(X)                                                       \
    X(connections_opened, "counter", "Connections accepted")                 \
    X(connections_open, "gauge", "Connections open now")                     \
    X(connections_max, "gauge", "How many there may be")                     \
    X(connections_refused, "counter", "Connections over the limit")          \
    X(connections_silent, "counter", "Connections of peers that vanished")   \
    X(websockets_open, "gauge", "WebSocket connections open now")            \
    X(subscriptions_open, "gauge", "Subscriptions open now")                 \
    X(http_requests, "counter", "HTTP requests answered")                    \
    X(http_faults, "counter", "HTTP requests that could not be read")        \
    X(messages_in, "counter", "WebSocket messages read")                     \
    X(publishes, "counter", "Publish requests taken")                        \
    X(publishes_refused, "counter", "Publish requests answered by an error") \
    X(publishes_delayed, "counter", "Publish requests delayed by pacing")    \
    X(events, "counter", "Events accepted")                                  \
    X(events_repeated, "counter", "Events not stored again: known by key")   \
    X(peer_events, "counter", "Events that other nodes sent")                \
    X(peer_events_refused, "counter", "Frames of them that were not whole")  \
    X(cluster_datagrams, "counter", "Datagrams of other nodes")              \
    X(cluster_datagrams_foreign, "counter", "Datagrams of no weir at all")   \
    X(cluster_datagrams_secret, "counter", "Datagrams of another secret")    \
    X(cluster_links_open, "gauge", "Links to other nodes open now")          \
    X(copies_needed, "gauge", "The most copies that a namespace needs")      \
    X(copies_in_reach, "gauge", "Nodes that can have one, this one too")     \
    X(cluster_clock_apart_ms, "gauge", "This node's clock from the others'") \
    X(cluster_clock_wrong, "gauge", "1: so far that publishes are refused")  \
    X(cluster_forks, "counter", "Gaps left by nodes that were set back")     \
    X(cluster_origins, "gauge", "Origins whose events are told apart")       \
    X(cluster_links_foreign, "counter", "Connections of other protocols")    \
    X(cluster_links_secret, "counter", "Connections with another secret")    \
    X(cluster_links_broken, "counter", "Links with bytes that were changed") \
    X(cluster_links_silent, "counter", "Links ended because of silence")     \
    X(cluster_links_crowded, "counter", "Connections closed for newer ones") \
    X(cluster_links_refused, "counter", "Links ended by refusing the peer")  \
    X(deliveries, "counter", "Events sent to subscribers")                   \
    X(replays_begun, "counter", "Times a subscription went to the log")      \
    X(catchup_begun, "counter", "Of these, for a client that was too slow")  \
    X(replay_pages, "counter", "Pages of the log read for subscriptions")    \
    X(replay_records, "counter", "Events in these pages")                    \
    X(gaps, "counter", "Gaps that subscribers were told of")                 \
    X(catchup_lost, "counter", "Clients without cursors closed: a gap")      \
    X(unfinished_bytes, "gauge", "Bytes of what has not wholly come")        \
    X(unfinished_bytes_max, "gauge", "How many there may be")                \
    X(unfinished_refused, "counter", "Of these, refused: over the budget")   \
    X(unsent_bytes, "gauge", "Bytes that slow clients have yet to take")     \
    X(queue_bytes, "gauge", "Bytes of publishes on their way")               \
    X(queue_bytes_max, "gauge", "How many there may be")                     \
    X(cluster_queue_bytes, "gauge", "The same, of what other nodes sent")    \
    X(timeouts, "counter", "Connections closed because of a time limit")     \
    X(keys_refused, "counter", "Credentials refused, of every mode")         \
    X(keys_refused_again, "counter", "Of these, known to be bad")            \
    X(keys_unchecked, "counter", "Of these, not checked: bad ones before")   \
    X(answers_held, "counter", "Answers to bad keys that were held back")    \
    X(leases_ended, "counter", "Connections and subscriptions cut short")    \
    X(provider_failures, "counter", "Times that keys could not be had")      \
    X(authorizer_inquiries, "counter", "Verdicts that shards waited for")    \
    X(authorizer_failures, "counter", "Of these, without an answer of use")  \
    X(audit_lines_lost, "counter", "Lines that the audit log lacks")         \
    X(limited_connection_publishes, "counter", "Refused: its rate")          \
    X(limited_key_events, "counter", "Refused: a key's rate of events")      \
    X(limited_key_bytes, "counter", "Refused: a key's rate of bytes")        \
    X(limited_address_events, "counter", "Refused: its rate of events")      \
    X(limited_address_bytes, "counter", "Refused: its rate of bytes")        \
    X(limited_namespace_events, "counter", "Refused: its rate of events")    \
    X(limited_namespace_bytes, "counter", "Refused: its rate of bytes")      \
    X(limited_namespace_log, "counter", "Refused: log_bytes_max")            \
    X(limited_namespace_channels, "counter", "Refused: channels_max")        \
    X(limited_address_connections, "counter", "Refused: too many at once")   \
    X(limited_address_connects, "counter", "Refused: too many a second")     \
    X(limited_subscriptions, "counter", "Refused: subscriptions_max")        \
    X(limited_websockets, "counter", "Refused: websockets_per_second")       \
    X(handler_invocations, "counter", "Times that a handler was invoked")    \
    X(handler_refusals, "counter", "Of these, answered by no")               \
    X(handler_failures, "counter", "Of these, without an answer of use")     \
    X(handler_busy, "counter", "Invocations for which there was no room")    \
    X(handler_queue_bytes, "gauge", "Bytes that wait for handlers")          \
    X(handler_events_dropped, "counter", "Events that handlers left out")    \
    X(handler_events_failed, "counter", "Events that they refused")          \
    X(backend_requests_open, "gauge", "Requests to backends under way")      \
    X(backend_breaks, "counter", "Calls failed at once: it seems down")      \
    X(workers_ended, "counter", "Workers for JavaScript that were lost")     \
    X(sink_requests, "counter", "Requests of sinks that this node works")    \
    X(sink_failures, "counter", "Of these, not answered by 2xx")             \
    X(sink_events, "counter", "Events that they delivered")                  \
    X(sink_gaps, "counter", "Times that events were gone for a sink")        \
    X(presence_seats, "gauge", "Seats of this node's subscribers")           \
    X(connection_events_lost, "counter", "Those that the log did not take")  \
    X(log_transactions, "counter", "Transactions of the log")                \
    X(log_transaction_events, "counter", "Events in these transactions")     \
    X(log_failures, "counter", "Transactions that the log refused")          \
    X(events_lost,                                                           \
      "counter",                                                             \
      "Events answered from memory that the log then refused")               \
    X(log_trimmed, "counter", "Events that left the window")                 \
    X(log_corrupt_records, "gauge", "Records whose checksum does not fit")   \
    X(records_repaired, "counter", "Corrupt records that were made whole")   \
    X(repairs_wanted, "gauge", "Holes that no node in reach could fill")     \
    X(log_record_bytes, "gauge", "Bytes of records in the window")           \
    X(log_window_bytes, "gauge", "Bytes on disk that they take")             \
    X(log_window_bytes_max, "gauge", "What that may become: log.bytes_max")  \
    X(log_events, "gauge", "Events in the window")                           \
    X(log_evicted, "counter", "Trimmed before older ones of others")         \
    X(log_index_bytes, "gauge", "Memory for where events are, about")        \
    X(log_index_bytes_max, "gauge", "What it may become")                    \
    X(catalog_resources, "gauge", "APIs, namespaces, keys and the like")     \
    X(catalog_faults, "gauge", "Of these, not in force: catalog.fault")      \
    X(javascript_missing,                                                    \
      "gauge",                                                               \
      "1 if a namespace has JavaScript handlers and weir-js is missing")     \
    X(certificate_expiry_timestamp_seconds,                                  \
      "gauge",                                                               \
      "When the TLS certificate ends")                                       \
    X(process_start_time_seconds, "gauge", "When the process started")       \
    X(process_cpu_ms, "counter", "Processor time that it has used")          \
    X(process_resident_memory_bytes, "gauge", "Memory that it has")          \
    X(process_open_fds, "gauge", "File descriptors that it has open")        \
    X(process_max_fds, "gauge", "File descriptors that it may have open")

/* X(name, "histogram", help): how long things took, as metrics_took() counts
 * them. */
#define METRICS_TIMES_MAP(X)                                          \
    X(publish_ms,                                                     \
      "histogram",                                                    \
      "From taking a publish to answering that its events are safe")  \
    X(copy_ms,                                                        \
      "histogram",                                                    \
      "From writing events to knowing that enough nodes have them")   \
    X(deliver_ms,                                                     \
      "histogram",                                                    \
      "From events being safe to having written them to subscribers") \
    X(replay_ms,                                                      \
      "histogram",                                                    \
      "From going to the log to being live again, of a subscription")

/* X(name, kind, help): those that somebody writes who knows them when they are
 * asked for, with metrics_family() and metrics_sample(). */
#define METRICS_TOLD_MAP(X)                                                   \
    X(build_info, "gauge", "1, with the version of weir")                     \
    X(ready, "gauge", "Whether /readyz is good: 1 or 0")                      \
    X(cluster_members, "gauge", "Nodes of the cluster, in each state")        \
    X(cluster_peer_behind_ms, "gauge", "Age of what it lacks of this node's") \
    X(sink_lag_ms, "gauge", "Age of the oldest event that it has to send")    \
    X(sink_parked, "gauge", "Events that its backend would not take")         \
    X(sink_paused, "gauge", "1: it sends nothing until it is resumed")        \
    X(presence_bytes, "gauge", "Memory of this node's seats")                 \
    X(presence_bytes_max, "gauge", "What it may become")                      \
    X(registry_bytes, "gauge", "What all nodes share: the catalog, sinks")    \
    METRICS_API_MAP(X)

/* X(name, kind, help): those that each API has, with its id as a label. */
#define METRICS_API_MAP(X)                                                \
    X(api_websockets_open, "gauge", "Its WebSocket connections open now") \
    X(api_subscriptions_open, "gauge", "Its subscriptions open now")      \
    X(api_events, "counter", "Events that its clients were let publish")  \
    X(api_deliveries, "counter", "Events sent to its subscribers")        \
    X(api_refusals, "counter", "What its clients were not allowed")       \
    X(api_limited, "counter", "What they were refused by a rate or quota")

/* Up to which times, in milliseconds, a histogram tells them apart. */
#define METRICS_TIMES_MS 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000
#define METRICS_TIMES_COUNT 12

struct metrics_times {
    atomic_uint_least64_t sum_ms;
    atomic_uint_least64_t counts[METRICS_TIMES_COUNT + 1]; /* and above */
};

struct metrics {
#define X(name, kind, help) atomic_uint_least64_t name;
    METRICS_MAP(X)
#undef X
#define X(name, kind, help) struct metrics_times name;
    METRICS_TIMES_MAP(X)
#undef X
};

/* Of one API, a set for each shard. Shared by count, from one edition of its
 * rules to the next. */
struct metrics_api {
    atomic_uint refs;
    size_t count;
    struct {
        uint64_t apart[8]; /* from the cache line of another shard's */
#define X(name, kind, help) atomic_uint_least64_t name;
        METRICS_API_MAP(X)
#undef X
    } shards[];
};

enum metrics_told {
#define X(name, kind, help) METRICS_TOLD_##name,
    METRICS_TOLD_MAP(X)
#undef X
};

/* Only the owning thread adds, so this needs no locked instruction. `n` is
 * unsigned: a gauge goes down by (uint64_t)-1. */
#define metrics_add(m, name, n)                                       \
    atomic_store_explicit(                                            \
        &(m)->name,                                                   \
        atomic_load_explicit(&(m)->name, memory_order_relaxed) + (n), \
        memory_order_relaxed)

/* For a gauge that is counted elsewhere. */
#define metrics_set(m, name, n) \
    atomic_store_explicit(&(m)->name, (n), memory_order_relaxed)

/* Count something that took that long. */
void metrics_took(struct metrics_times *times, uint64_t ms);

/* The sum of one metric over `count` sets; `offset` is its place in each. */
uint64_t metrics_sum(struct metrics *const *sets, size_t count, size_t offset);
#define METRICS_SUM(sets, count, name) \
    metrics_sum(sets, count, offsetof(struct metrics, name))

/* Append the sums of `count` sets, as Prometheus text: "weir_connections_open
 * 12", each below its HELP and TYPE. Any thread; what others add meanwhile may
 * be in it or not. */
void metrics_print(struct metrics *const *sets,
                   size_t count,
                   struct buffer *out);

/* Append the HELP and TYPE of one that is told; its samples follow at once. */
void metrics_family(struct buffer *out, enum metrics_told told);

/* Append one of its samples. `label` is NULL where there is but one; `text`,
 * what the label says, needs no escapes. */
void metrics_sample(struct buffer *out,
                    enum metrics_told told,
                    const char *label,
                    const char *text,
                    uint64_t value);

struct metrics_api *metrics_api_new(size_t shard_count);    /* one reference */
struct metrics_api *metrics_api_ref(struct metrics_api *m); /* accepts NULL */
void metrics_api_unref(struct metrics_api *m);              /* likewise */

/* Of all shards; `told` is one of METRICS_API_MAP. */
uint64_t metrics_api_sum(const struct metrics_api *m, enum metrics_told told);

#endif
