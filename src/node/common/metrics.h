/* SPDX-License-Identifier: Apache-2.0 */
/* What monitors are told: one set of values a shard and one for each other
 * thread, summed when somebody asks for /metrics. Each is written by one thread
 * and read by any.
 *
 * A new one is a row here, a metrics_add() or metrics_set() where it happens,
 * and `make pages`, which puts it into doc/reference/metrics.md. Its name
 * becomes what Prometheus expects by itself: "weir_" in front, but for those
 * that all programs have ("process_"); milliseconds, "_ms", are told as
 * "_seconds"; a counter ends in "_total". */
#ifndef NODE_COMMON_METRICS_H
#define NODE_COMMON_METRICS_H

#include "base/buffer.h"

#include <stdatomic.h>

/* X(name, kind, help), in the order in which they are printed. A counter only
 * grows; a gauge of all shards is the sum of theirs, so each adds its own. A
 * "_timestamp_seconds" of 0 is none, and is not printed. */
#define METRICS_MAP(X)                                                         \
    X(connections_opened, "counter", "Connections accepted")                   \
    X(connections_open, "gauge", "Open client connections")                    \
    X(connections_max, "gauge", "Maximum number of client connections")        \
    X(connections_refused,                                                     \
      "counter",                                                               \
      "Connections refused at the connection limit")                           \
    X(connections_silent,                                                      \
      "counter",                                                               \
      "Connections closed because the client stopped acknowledging data")      \
    X(websockets_open, "gauge", "Open WebSocket connections")                  \
    X(subscriptions_open, "gauge", "Open subscriptions, including sinks")      \
    X(received_bytes, "counter", "Bytes received from clients, after TLS")     \
    X(sent_bytes, "counter", "Bytes sent to clients, before TLS")              \
    X(http_requests, "counter", "HTTP requests served")                        \
    X(http_faults, "counter", "HTTP requests that could not be parsed")        \
    X(messages_in, "counter", "WebSocket messages received")                   \
    X(publishes, "counter", "Publish requests received")                       \
    X(publishes_refused,                                                       \
      "counter",                                                               \
      "Publish requests that failed with an error")                            \
    X(publishes_delayed, "counter", "Publish requests delayed by pacing")      \
    X(events, "counter", "Events accepted")                                    \
    X(events_repeated,                                                         \
      "counter",                                                               \
      "Duplicate events detected by idempotency key")                          \
    X(events_duplicate,                                                        \
      "counter",                                                               \
      "Retries that two nodes stored and readers get once")                    \
    X(peer_events, "counter", "Events received from other nodes")              \
    X(peer_events_refused, "counter", "Corrupt event frames from other nodes") \
    X(cluster_datagrams, "counter", "Datagrams received from other nodes")     \
    X(cluster_datagrams_foreign,                                               \
      "counter",                                                               \
      "Datagrams that were not from a weir node")                              \
    X(cluster_datagrams_secret,                                                \
      "counter",                                                               \
      "Datagrams with a different cluster secret")                             \
    X(cluster_links_open, "gauge", "Open links to other nodes")                \
    X(copies_needed,                                                           \
      "gauge",                                                                 \
      "Highest number of copies that a namespace needs")                       \
    X(copies_in_reach, "gauge", "Reachable nodes, including this one")         \
    X(cluster_clock_apart_ms,                                                  \
      "gauge",                                                                 \
      "Clock difference from the other nodes")                                 \
    X(cluster_clock_wrong,                                                     \
      "gauge",                                                                 \
      "1 if clock skew makes this node refuse publishes")                      \
    X(cluster_forks, "counter", "Forks that this node has found")              \
    X(cluster_origins, "gauge", "Event origins that this node tracks")         \
    X(cluster_spare_origin,                                                    \
      "gauge",                                                                 \
      "1 while publishes take two syncs: after a crash, until the nodes that " \
      "may hold its last events are linked")                                   \
    X(cluster_links_foreign,                                                   \
      "counter",                                                               \
      "Cluster connections that used a different protocol")                    \
    X(cluster_links_secret,                                                    \
      "counter",                                                               \
      "Cluster connections with a different cluster secret")                   \
    X(cluster_links_broken,                                                    \
      "counter",                                                               \
      "Links closed for modified or malformed data")                           \
    X(cluster_links_silent, "counter", "Links closed after a timeout")         \
    X(cluster_links_crowded,                                                   \
      "counter",                                                               \
      "Cluster connections closed to make room for newer ones")                \
    X(cluster_links_refused,                                                   \
      "counter",                                                               \
      "Links closed because the peer was refused")                             \
    X(deliveries, "counter", "Events sent to subscribers")                     \
    X(replays_begun, "counter", "Replays started from the log")                \
    X(catchup_begun,                                                           \
      "counter",                                                               \
      "Replays started because a client was too slow")                         \
    X(replay_pages, "counter", "Log pages read for replays")                   \
    X(replay_records, "counter", "Events read from the log for replays")       \
    X(gaps, "counter", "Gaps reported to subscribers")                         \
    X(catchup_lost,                                                            \
      "counter",                                                               \
      "Clients without cursors disconnected because of a gap")                 \
    X(resumes, "counter", "Subscriptions resumed without a cursor")            \
    X(resumes_lost, "counter", "Resumes that may have missed events")          \
    X(resumes_refused, "counter", "Subscriptions over a resume limit")         \
    X(resume_writes, "counter", "Positions written to the resume state")       \
    X(resume_unprotected, "gauge", "Open subscriptions that cannot resume")    \
    X(resume_evicted, "counter", "Resume records evicted before expiry")       \
    X(resume_open_bytes, "gauge", "Resume state of open subscriptions")        \
    X(resume_bytes_max, "gauge", "Value of limits.resume_bytes_max")           \
    X(unfinished_bytes,                                                        \
      "gauge",                                                                 \
      "Bytes of partly received requests and messages")                        \
    X(unfinished_bytes_max, "gauge", "Value of limits.unfinished_bytes_max")   \
    X(unfinished_refused,                                                      \
      "counter",                                                               \
      "Requests and messages refused at limits.unfinished_bytes_max")          \
    X(unsent_bytes, "gauge", "Bytes buffered for slow clients")                \
    X(queue_bytes, "gauge", "Bytes of publishes in progress")                  \
    X(queue_bytes_max, "gauge", "Value of limits.queue_bytes_max")             \
    X(cluster_queue_bytes, "gauge", "Bytes of queued events from other nodes") \
    X(timeouts, "counter", "Connections closed after a timeout")               \
    X(keys_refused, "counter", "Credentials refused, in all auth modes")       \
    X(keys_refused_again,                                                      \
      "counter",                                                               \
      "Credentials refused as already known to be invalid")                    \
    X(keys_unchecked,                                                          \
      "counter",                                                               \
      "Credentials refused without a check after earlier failures")            \
    X(answers_held,                                                            \
      "counter",                                                               \
      "Responses delayed after bad credentials or much history")               \
    X(leases_ended,                                                            \
      "counter",                                                               \
      "Connections and subscriptions closed when their authorization ended")   \
    X(provider_failures,                                                       \
      "counter",                                                               \
      "Failed fetches of identity provider keys")                              \
    X(rechecks, "counter", "Rechecks that this node has recorded")             \
    X(recheck_overflows, "counter", "Rechecks of everybody after missed ones") \
    X(authorizer_inquiries, "counter", "Authorizer decisions requested")       \
    X(authorizer_failures,                                                     \
      "counter",                                                               \
      "Authorizer requests without a usable response")                         \
    X(audit_lines_lost, "counter", "Audit log lines that were dropped")        \
    X(limited_connection_publishes,                                            \
      "counter",                                                               \
      "Refusals by limits.connection_publishes_per_second")                    \
    X(limited_user_events, "counter", "Refusals by user_limit.events")         \
    X(limited_user_bytes, "counter", "Refusals by user_limit.bytes")           \
    X(limited_user_quota, "counter", "Refusals by user_limit.bytes_per_day")   \
    X(limited_user_connections,                                                \
      "counter",                                                               \
      "Refusals by limits.user_connections_max")                               \
    X(limited_user_subscribes,                                                 \
      "counter",                                                               \
      "Refusals by limits.user_subscribes_per_minute")                         \
    X(limited_user_history,                                                    \
      "counter",                                                               \
      "Refusals by limits.user_history_bytes_per_second")                      \
    X(user_near_limit, "counter", "Attempts above 80 % of a user's limit")     \
    X(limited_key_events, "counter", "Refusals by a key's event rate limit")   \
    X(limited_key_bytes, "counter", "Refusals by a key's byte rate limit")     \
    X(limited_address_events,                                                  \
      "counter",                                                               \
      "Refusals by limits.address_events_per_second")                          \
    X(limited_address_bytes,                                                   \
      "counter",                                                               \
      "Refusals by limits.address_bytes_per_second")                           \
    X(limited_namespace_events,                                                \
      "counter",                                                               \
      "Refusals by a namespace's events_per_second")                           \
    X(limited_namespace_bytes,                                                 \
      "counter",                                                               \
      "Refusals by a namespace's bytes_per_second")                            \
    X(limited_namespace_log,                                                   \
      "counter",                                                               \
      "Refusals by a namespace's log_bytes_max")                               \
    X(limited_namespace_channels,                                              \
      "counter",                                                               \
      "Refusals by a namespace's channels_max")                                \
    X(limited_values, "counter", "Refusals by the node's value quota")         \
    X(limited_address_connections,                                             \
      "counter",                                                               \
      "Refusals by limits.address_connections_max")                            \
    X(limited_address_connects,                                                \
      "counter",                                                               \
      "Refusals by limits.address_connections_per_second")                     \
    X(limited_subscriptions,                                                   \
      "counter",                                                               \
      "Refusals by limits.subscriptions_max")                                  \
    X(limited_websockets,                                                      \
      "counter",                                                               \
      "Refusals by limits.websockets_per_second")                              \
    X(handler_invocations, "counter", "Handler invocations")                   \
    X(handler_refusals,                                                        \
      "counter",                                                               \
      "Handler invocations that rejected the request")                         \
    X(handler_failures, "counter", "Handler calls without a usable response")  \
    X(rechecks_failing, "gauge", "Readers whose recheck awaits a retry")       \
    X(subscriptions_suspended, "gauge", "Readers waiting for a recheck")       \
    X(recheck_context_bytes, "gauge", "Bytes kept to ask onSubscribe again")   \
    X(handler_busy, "counter", "Handler invocations refused by a full queue")  \
    X(handler_queue_bytes, "gauge", "Bytes of requests waiting for handlers")  \
    X(handler_events_dropped, "counter", "Events dropped by handlers")         \
    X(handler_events_failed, "counter", "Events rejected by handlers")         \
    X(backend_requests_open, "gauge", "Backend requests in progress")          \
    X(aws_retries, "counter", "Requests to AWS services that were retries")    \
    X(backend_breaks,                                                          \
      "counter",                                                               \
      "Calls not attempted because the backend appeared to be down")           \
    X(engine_write_failures, "counter", "Failed writes to engines")            \
    X(workers_ended,                                                           \
      "counter",                                                               \
      "JavaScript workers that exited or were killed")                         \
    X(sink_requests, "counter", "Sink requests sent by this node")             \
    X(sink_failures, "counter", "Sink requests without a 2xx response")        \
    X(sink_events, "counter", "Events delivered by sinks")                     \
    X(sink_confirmed, "counter", "Confirmed events that sinks did not send")   \
    X(sink_gaps, "counter", "Gaps in the events that sinks had to deliver")    \
    X(sink_queue_bytes, "gauge", "Memory used by events that sinks have read") \
    X(confirmations_awaited, "gauge", "Sent events that await a pong")         \
    X(confirmations_held, "gauge", "Confirmed events that sinks await")        \
    X(confirmations_dropped, "counter", "Confirmations lost to a limit")       \
    X(presence_seats, "gauge", "Presence entries of this node's subscribers")  \
    X(presence_events,                                                         \
      "counter",                                                               \
      "Events that this node stored in /weir/presence")                        \
    X(connection_events_lost,                                                  \
      "counter",                                                               \
      "Events for /weir/connections that could not be stored")                 \
    X(log_transactions, "counter", "Log write transactions")                   \
    X(log_transaction_events, "counter", "Events in log write transactions")   \
    X(log_failures, "counter", "Log write transactions that failed")           \
    X(log_write_failing, "gauge", "1 if the last write of events failed")      \
    X(events_lost,                                                             \
      "counter",                                                               \
      "Events acknowledged from memory that could not be stored")              \
    X(log_trimmed, "counter", "Events deleted from the log by retention")      \
    X(log_scrubbed,                                                            \
      "counter",                                                               \
      "Erased or expired events that lost their content")                      \
    X(log_wipes, "counter", "Passes that overwrote deleted content on disk")   \
    X(log_forks, "gauge", "Gaps in the log that forks have caused")            \
    X(log_clock_step_ms,                                                       \
      "gauge",                                                                 \
      "Forward steps of the clock that have not aged events yet")              \
    X(log_clock_downtime_ms,                                                   \
      "gauge",                                                                 \
      "Downtime whose expired events are hidden, but not deleted yet")         \
    X(log_clock_grace_ms,                                                      \
      "gauge",                                                                 \
      "Time left to correct a wrong clock; 0 if no event is at risk")          \
    X(log_corrupt_records, "gauge", "Log records with a bad checksum")         \
    X(records_repaired, "counter", "Corrupt log records that were repaired")   \
    X(repairs_wanted,                                                          \
      "gauge",                                                                 \
      "Corrupt ranges that no reachable node could repair")                    \
    X(log_record_bytes, "gauge", "Bytes of records in the log")                \
    X(log_window_bytes, "gauge", "Disk space used by the records in the log")  \
    X(log_window_bytes_max, "gauge", "Value of log.bytes_max")                 \
    X(log_window_bytes_fit,                                                    \
      "gauge",                                                                 \
      "Size at which the log is full: log.bytes_max, or less on a small "      \
      "volume")                                                                \
    X(log_events, "gauge", "Events in the log")                                \
    X(log_evicted,                                                             \
      "counter",                                                               \
      "Events deleted early because their namespace exceeded its log_share")   \
    X(log_index_bytes, "gauge", "Approximate memory used by the log index")    \
    X(log_values, "gauge", "Channels that have a value, with keep = latest")   \
    X(log_value_bytes, "gauge", "Bytes that count in the value quota")         \
    X(log_value_index_bytes, "gauge", "Index memory that the values need")     \
    X(log_index_bytes_max, "gauge", "Value of log.index_bytes_max")            \
    X(disk_slow, "gauge", "1 while writes of events take over half a second")  \
    X(disk_free_bytes, "gauge", "Free space on the file system of data_dir")   \
    X(disk_size_bytes, "gauge", "Size of the file system of data_dir")         \
    X(catalog_resources,                                                       \
      "gauge",                                                                 \
      "APIs, namespaces, keys and other resources")                            \
    X(catalog_faults,                                                          \
      "gauge",                                                                 \
      "Inactive resources; see the catalog.fault log event")                   \
    X(retention_held,                                                          \
      "gauge",                                                                 \
      "1 while a shorter retention in the file waits for a reload")            \
    X(javascript_missing,                                                      \
      "gauge",                                                                 \
      "1 if a namespace has JavaScript handlers and weir-js is missing")       \
    X(certificate_expiry_timestamp_seconds,                                    \
      "gauge",                                                                 \
      "Expiry time of the TLS certificate")                                    \
    X(process_start_time_seconds, "gauge", "Start time of the process")        \
    X(process_cpu_ms, "counter", "CPU time used by the process")               \
    X(process_resident_memory_bytes,                                           \
      "gauge",                                                                 \
      "Resident memory of the process")                                        \
    X(process_open_fds, "gauge", "Open file descriptors")                      \
    X(process_max_fds, "gauge", "Maximum number of open file descriptors")

/* X(name, "histogram", help): how long things took, as metrics_took() counts
 * them. */
#define METRICS_TIMES_MAP(X)                                             \
    X(publish_ms,                                                        \
      "histogram",                                                       \
      "Time from receiving a publish to acknowledging it")               \
    X(copy_ms,                                                           \
      "histogram",                                                       \
      "Time from writing events until enough nodes have confirmed them") \
    X(deliver_ms,                                                        \
      "histogram",                                                       \
      "Time from committing events to sending them to subscribers")      \
    X(replay_ms,                                                         \
      "histogram",                                                       \
      "Time from the start of a replay until the subscription is live")  \
    X(turn_ms,                                                           \
      "histogram",                                                       \
      "Time that a shard works before it looks for input again")

/* X(name, kind, help): those that somebody writes who knows them when they are
 * asked for, with metrics_family() and metrics_sample(). */
#define METRICS_TOLD_MAP(X)                                                    \
    X(build_info, "gauge", "Always 1; the label has the version of weir")      \
    X(ready, "gauge", "1 if /readyz reports ready, otherwise 0")               \
    X(disk_stalled, "gauge", "1 if the disk has not responded for 10 seconds") \
    X(unfit, "gauge", "1 if the node cannot show new events, by cause")        \
    X(cluster_members, "gauge", "Cluster members by state")                    \
    X(cluster_member_linked,                                                   \
      "gauge",                                                                 \
      "1 if this node has a link to the member; its own state is self. A "     \
      "member that exited because of its disk has the label cause")            \
    X(cluster_peer_behind_ms,                                                  \
      "gauge",                                                                 \
      "Age of the oldest event that this node has and the peer lacks")         \
    X(cluster_peer_behind_events,                                              \
      "gauge",                                                                 \
      "Upper bound of the events that the peer lacks")                         \
    X(sink_lag_ms, "gauge", "Age of a sink's oldest undelivered event")        \
    X(sink_parked, "gauge", "Parked (dead-letter) events of a sink")           \
    X(sink_paused, "gauge", "1 if the sink is paused, otherwise 0")            \
    X(sink_failing, "gauge", "1 if the sink has failed requests to retry")     \
    X(sink_attempts, "counter", "A sink's requests on all nodes, by result")   \
    X(sink_delivered, "counter", "Events that a sink delivered on all nodes")  \
    X(sink_last_success_timestamp_seconds,                                     \
      "gauge",                                                                 \
      "Time of a sink's last successful delivery")                             \
    X(source_records, "counter", "Records that this node read from a source")  \
    X(source_bad_records,                                                      \
      "counter",                                                               \
      "Records of a source that are not valid events")                         \
    X(source_skipped_records,                                                  \
      "counter",                                                               \
      "Records that the engine deleted before they were read")                 \
    X(source_lag_records, "gauge", "Records of a source that this node lacks") \
    X(source_lag_ms,                                                           \
      "gauge",                                                                 \
      "How long this node has lacked records of a source")                     \
    X(source_partitions,                                                       \
      "gauge",                                                                 \
      "Partitions of a source that this cluster takes")                        \
    X(source_partitions_reading,                                               \
      "gauge",                                                                 \
      "Partitions of a source that this node reads")                           \
    X(source_partitions_stopped,                                               \
      "gauge",                                                                 \
      "Partitions stopped because the engine lost or replaced records")        \
    X(source_up,                                                               \
      "gauge",                                                                 \
      "1 if this node can read a source's topic, otherwise 0")                 \
    X(source_slow,                                                             \
      "gauge",                                                                 \
      "1 while the engine takes over a second to respond")                     \
    X(source_publish_failing,                                                  \
      "gauge",                                                                 \
      "1 while this node's publishes to a source's topic fail")                \
    X(cell_up, "gauge", "1 if the control topic works here, otherwise 0")      \
    X(cell_rejected_records, "counter", "Invalid control topic records")       \
    X(presence_bytes, "gauge", "Memory used by this node's presence entries")  \
    X(presence_bytes_max, "gauge", "Value of limits.presence_bytes_max")       \
    X(resume_bytes, "gauge", "Memory of this node's resume state")             \
    X(registry_bytes, "gauge", "Size of the shared catalog and sink state")    \
    X(capacity_used, "gauge", "Use of a resource that fills or expires")       \
    X(capacity_limit, "gauge", "Use at which that resource runs out")          \
    X(namespaces_unlabeled,                                                    \
      "gauge",                                                                 \
      "Namespaces whose metrics are added up under the label (other)")         \
    X(backend_failing, "gauge", "1 if a backend fails or hangs, otherwise 0")  \
    X(backend_slow, "gauge", "1 if a backend works but is slow, otherwise 0")  \
    X(backend_calls, "counter", "Calls to a backend, failed or not")           \
    X(backend_failed_calls, "counter", "Backend calls that failed")            \
    X(backend_slow_calls, "counter", "Backend calls that took over a second")  \
    X(backend_call_ms, "counter", "Time that a backend's calls took")          \
    METRICS_NAMESPACE_MAP(X)                                                   \
    METRICS_API_MAP(X)

/* X(name, kind, help): those of each namespace (namespace_metrics.h). */
#define METRICS_NAMESPACE_COUNTERS_MAP(X)                           \
    X(namespace_events, "counter", "Events accepted per namespace") \
    X(namespace_event_bytes,                                        \
      "counter",                                                    \
      "Bytes of event data accepted per namespace")                 \
    X(namespace_publishes_refused,                                  \
      "counter",                                                    \
      "Publish requests that failed with an error per namespace")   \
    X(namespace_deliveries,                                         \
      "counter",                                                    \
      "Live and paced events sent per namespace, without replays")  \
    X(namespace_handler_events_dropped,                             \
      "counter",                                                    \
      "Events dropped by a namespace's handler")                    \
    X(namespace_handler_events_failed,                              \
      "counter",                                                    \
      "Events rejected by a namespace's handler")                   \
    X(namespace_handler_failures,                                   \
      "counter",                                                    \
      "Handler invocations without a usable response per namespace")

#define METRICS_NAMESPACE_MAP(X)                                            \
    METRICS_NAMESPACE_COUNTERS_MAP(X)                                       \
    X(namespace_subscriptions_open,                                         \
      "gauge",                                                              \
      "Open subscriptions per namespace, one for each channel or wildcard") \
    X(namespace_log_events,                                                 \
      "gauge",                                                              \
      "Events of a namespace in the log, expired or not")                   \
    X(namespace_log_bytes,                                                  \
      "gauge",                                                              \
      "Bytes of a namespace's records in the log, or of its values")        \
    X(namespace_log_bytes_max,                                              \
      "gauge",                                                              \
      "Value of a namespace's log_bytes_max, if it is set")                 \
    X(namespace_channels,                                                   \
      "gauge",                                                              \
      "Channels of a namespace that have events in the log, or a value")    \
    X(namespace_channels_max,                                               \
      "gauge",                                                              \
      "Value of a namespace's channels_max, if it is set")

#define METRICS_NAMESPACES_MAX 256 /* that have series of their own */

/* X(name, kind, help): those that each API has, with its id as a label. */
#define METRICS_API_MAP(X)                                                \
    X(api_websockets_open, "gauge", "Open WebSocket connections per API") \
    X(api_subscriptions_open, "gauge", "Open subscriptions per API")      \
    X(api_events, "counter", "Events accepted for publishing per API")    \
    X(api_deliveries, "counter", "Events sent to subscribers per API")    \
    X(api_refusals, "counter", "Authorization failures per API")          \
    X(api_limited, "counter", "Refusals by a rate limit or quota per API")

/* Up to which times, in milliseconds, a histogram tells them apart. */
#define METRICS_TIMES_MS 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000
#define METRICS_TIMES_COUNT 12

struct metrics_times {
    atomic_uint_least64_t sum_ms;
    atomic_uint_least64_t counts[METRICS_TIMES_COUNT + 1]; /* and above */
};

struct metrics_namespace {
    atomic_uint_least64_t owner; /* namespace_rules.name */
#define X(name, kind, help) atomic_uint_least64_t name;
    METRICS_NAMESPACE_COUNTERS_MAP(X)
#undef X
    atomic_uint_least64_t namespace_subscriptions_open;
};

struct metrics {
#define X(name, kind, help) atomic_uint_least64_t name;
    METRICS_MAP(X)
#undef X
#define X(name, kind, help) struct metrics_times name;
    METRICS_TIMES_MAP(X)
#undef X
    atomic_uint_least64_t log_since_ms;    /* see fitness.h: the log thread */
    atomic_uint_least64_t file_since_ms;   /* and any other */
    atomic_uint_least64_t clock_spread_ms; /* see cluster_clock_spread_ms() */

    /* For fitness.h. */
    atomic_uint_least64_t full_since_ms;    /* the first of the failed writes */
    atomic_uint_least64_t full_ms;          /* the last one; 0: none yet */
    atomic_uint_least64_t behind_since_ms;  /* 0: it is not */
    atomic_uint_least64_t cut_off_since_ms; /* 0: it is not */
    atomic_uint_least64_t fit_peers;

    atomic_uint_least64_t certificate_start_s; /* for capacity_table.h */
    struct metrics_namespace namespaces[METRICS_NAMESPACES_MAX + 1];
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

/* The same with several labels, as they stand between the braces. */
void metrics_labeled(struct buffer *out,
                     enum metrics_told told,
                     const char *labels,
                     uint64_t value);

struct metrics_api *metrics_api_new(size_t shard_count);    /* one reference */
struct metrics_api *metrics_api_ref(struct metrics_api *m); /* accepts NULL */
void metrics_api_unref(struct metrics_api *m);              /* likewise */

/* Of all shards; `told` is one of METRICS_API_MAP. */
uint64_t metrics_api_sum(const struct metrics_api *m, enum metrics_told told);

#endif
