/* SPDX-License-Identifier: Apache-2.0 */
/* The rows, and what each type of setting leaves out of its own. */
#include "src/settings/settings_table.h"

#include "proto/appsync/client_msg.h"
#include "proto/bridge/signature.h"
#include "proto/bridge/webhook.h"
#include "src/node/control/backend.h"
#include "src/node/control/namespace.h"
#include "src/node/fanout/subscription.h"
#include "src/node/sink/sink_options.h"
#include "src/settings/settings.h"

#include <string.h>

#define K UINT64_C(1024)
#define M (1024 * K)
#define G (1024 * M)
#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

/* clang-format off */
/* `...` is the sentence and, where it is so, AGAIN: it is read again while the
 * node runs. */
#define AGAIN .again = true
#define ENTRY(type, name, field, initial, least, most, choices, ...) \
    {name, type, offsetof(OWNER, field), sizeof(((OWNER *)NULL)->field), \
     initial, least, most, choices, .help = __VA_ARGS__}
#define BOOL(name, field, initial, ...) \
    ENTRY(SETTINGS_BOOL, name, field, initial, 0, 0, NULL, __VA_ARGS__)
#define NUMBER(name, field, initial, least, most, ...) \
    ENTRY(SETTINGS_NUMBER, name, field, initial, least, most, NULL, __VA_ARGS__)
#define SIZE(name, field, initial, least, most, ...) \
    ENTRY(SETTINGS_SIZE, name, field, initial, least, most, NULL, __VA_ARGS__)
#define DURATION(name, field, initial, least, most, ...) \
    ENTRY(SETTINGS_DURATION, name, field, initial, least, most, NULL, \
          __VA_ARGS__)
#define CHOICE(name, field, initial, choices, ...) \
    ENTRY(SETTINGS_CHOICE, name, field, initial, 0, 0, choices, __VA_ARGS__)
#define TEXT(name, field, initial, ...) \
    ENTRY(SETTINGS_TEXT, name, field, initial, 0, 0, NULL, __VA_ARGS__)
#define LIST(name, field, initial, most, ...) \
    ENTRY(SETTINGS_LIST, name, field, initial, 0, most, NULL, __VA_ARGS__)
#define ADDRESS(name, field, initial, ...) \
    ENTRY(SETTINGS_ADDRESS, name, field, initial, 0, 0, NULL, __VA_ARGS__)

#define OWNER struct settings
static const struct settings_entry node_entries[] = {
    TEXT("data_dir", server.log.dir, "/var/lib/weir",
         "The directory that holds the log, the node's identity and the secret "
         "of its tokens; made when absent."),
    ADDRESS("listen", server.listen, "127.0.0.1:8080",
            "Where to listen for HTTP and WebSocket without TLS."),
    NUMBER("shards", server.shards, "0", 0, 256,
           "Threads that serve connections; 0 is one for each core."),
    DURATION("drain_timeout", server.loop.drain_ms, "10s", 0, 10 * MINUTE,
             "Time over which clients are sent away, in random order, when the "
             "node stops; a millisecond for each if that is less."),
    CHOICE("log_level", log_level, "info", "debug info warn error",
           "The least serious lines that are written to standard error.",
           AGAIN),
    BOOL("watch_files", watch_files, "true",
         "Whether a change to this file, or to one that it names, is taken "
         "without SIGHUP, once it has been the same for some seconds."),

    ADDRESS("tls.listen", tls.listen, "",
            "Where to listen for HTTPS and secure WebSocket; needs a "
            "certificate and its key."),
    TEXT("tls.certificate", tls.certificate_file, "",
         "PEM file with the server's certificate and those between it and its "
         "authority; the file is read again on SIGHUP."),
    TEXT("tls.key", tls.key_file, "",
         "PEM file with the certificate's private key, without a passphrase."),

    LIST("cors.allowed_origins", allowed_origins, "*", SETTINGS_LIST_MAX,
         "Origins of the web pages that may publish, such as "
         "https://app.example.org; * is every page.",
         AGAIN),

    LIST("keys.issuers", issuers, "", SETTINGS_LIST_MAX,
         "Public keys of the issuers whose API keys are accepted, as 'weir key "
         "issuer' prints them; in a cluster all nodes accept them, and what is "
         "taken out at one is refused by all.",
         AGAIN),
    LIST("keys.issuer_files", issuer_files, "", SETTINGS_LIST_MAX,
         "Files that hold such a public key each.",
         AGAIN),

    NUMBER("limits.connections_max", server.connections_max,
           "100000", 1, 10000000,
           "Connections at once; more are told to come again later.",
           AGAIN),
    SIZE("limits.head_bytes_max", server.limits.head_bytes_max,
         "32K", 1 * K, 1 * M,
         "Bytes of a request's first line and header fields together."),
    SIZE("limits.body_bytes_max", server.limits.body_bytes_max,
         "8M", 1 * K, 64 * M,
         "Bytes of a request's body."),
    SIZE("limits.message_bytes_max", server.limits.message_bytes_max,
         "8M", 1 * K, 64 * M,
         "Bytes of a WebSocket message from a client."),
    DURATION("limits.request_timeout", server.limits.request_timeout_ms,
             "15s", 100, 10 * MINUTE,
             "Time to send a whole request or WebSocket message, or to finish "
             "a TLS handshake; slower senders are cut off.",
             AGAIN),
    DURATION("limits.idle_timeout", server.limits.idle_timeout_ms,
             "75s", 100, 1 * DAY,
             "Time that an HTTP connection may stay open between requests.",
             AGAIN),
    DURATION("limits.write_timeout", server.limits.write_timeout_ms,
             "30s", 100, 10 * MINUTE,
             "Time that a client may take nothing of what waits for it.",
             AGAIN),
    DURATION("limits.silence_timeout", server.socket_limits.silence_ms,
             "90s", 1 * SECOND, 1 * HOUR,
             "Time that a client may acknowledge nothing of what was sent, not "
             "even that it is full; it is taken for gone then.",
             AGAIN),
    SIZE("limits.send_buffer_max", server.limits.send_buffer_max,
         "64K", 4 * K, 64 * M,
         "Bytes kept for a connection that reads slowly; past it, it is served "
         "from the log; the system may hold about as many unsent."),
    SIZE("limits.receive_buffer_max",
         server.socket_limits.receive_bytes_max, "256K", 4 * K, 64 * M,
         "Bytes that the system may hold of what a client sent and that were "
         "not read yet; the system's own limit may be lower.",
         AGAIN),
    NUMBER("limits.subscriptions_max", server.limits.subscriptions_max,
           "200", 1, 65535,
           "Subscriptions of one connection.",
           AGAIN),
    NUMBER("limits.publishes_in_flight_max",
           server.limits.publishes_in_flight_max, "64", 1, 65535,
           "Publishes of one WebSocket connection that wait for their answer.",
           AGAIN),
    NUMBER("limits.publish_events_max", server.limits.publish_events_max,
           "5", CLIENT_MSG_EVENTS_MAX, CLIENT_MSG_EVENTS_MOST,
           "Events of one publish, five at AWS; together they have no more "
           "bytes than five may.", AGAIN),
    SIZE("limits.presence_bytes_max", server.limits.presence_bytes_max,
         "64M", 1 * K, 64 * G,
         "Memory for the presence of this node's subscribers, of which "
         "every node has a copy; more subscriptions are refused as busy.",
         AGAIN),
    SIZE("limits.queue_bytes_max", server.queue_bytes_max, "64M", 1 * M, 64 * G,
         "Bytes of events, of the whole node, that are accepted and not yet on "
         "disk; more are refused as busy.",
         AGAIN),
    SIZE("limits.unfinished_bytes_max", server.unfinished_bytes_max,
         "128M", 1 * M, 64 * G,
         "Bytes of requests and messages, of the whole node, of which only a "
         "part has come; past it the newest of those over 16K are refused as "
         "busy, past a quarter of it those of WebSockets whose keys may not "
         "publish.",
         AGAIN),

    BOOL("websocket.compression", server.loop.shard.compression, "false",
         "Whether clients may have their messages compressed "
         "(permessage-deflate)."),
    DURATION("websocket.keepalive", server.limits.keepalive_ms,
             "25s", 100, 1 * HOUR,
             "Time between the keep-alive messages to a client.",
             AGAIN),
    DURATION("websocket.timeout", server.limits.connection_timeout_ms,
             "300s", 200, 1 * DAY,
             "What clients are told: without a keep-alive for so long, the "
             "connection is dead.",
             AGAIN),

    SIZE("log.bytes_max", server.log.bytes_max, "1G", 16 * M, 16 * 1024 * G,
         "Bytes of events on disk; past it, the oldest go, see log_share."),
    SIZE("log.index_bytes_max", server.log.index_bytes_max,
         "256M", 1 * M, 64 * G,
         "Memory for where channels have their events; past it, the oldest "
         "go."),
    DURATION("log.age_max", server.log_thread.age_max_ms,
             "24h", 1 * SECOND, 3650 * DAY,
             "How long events are kept."),

    LIST("backends.deny", server.backends.http.reach.deny, "",
         SETTINGS_LIST_MAX,
         "Addresses, and networks such as 10.0.0.0/8, that handlers and "
         "sinks may not call, besides those that are link-local, multicast "
         "or the metadata services of clouds."),
    LIST("backends.allow", server.backends.http.reach.allow, "",
         SETTINGS_LIST_MAX,
         "Those that they may call nevertheless."),
    TEXT("backends.ca_file", server.backends.http.ca_file, "",
         "PEM file with the authorities of the backends' certificates, in "
         "place of the system's."),
    NUMBER("javascript.workers", server.backends.workers.count, "2", 1, 256,
           "Processes that run the code of handlers, started when they are "
           "needed; of several, one namespace has all but one at most."),
    DURATION("javascript.time_max", server.backends.workers.time_ms_max,
             "500ms", 20, 10 * SECOND,
             "Time of the processor for one call of a handler's function."),
    SIZE("javascript.memory_max", server.backends.workers.memory_bytes_max,
         "256M", 64 * M, 3 * G,
         "Memory of one worker."),

    ADDRESS("cluster.listen", cluster.listen, "",
            "Where to listen for the cluster's other nodes, over UDP and TCP; "
            "without it, the node is on its own."),
    ADDRESS("cluster.advertise", cluster.advertise, "",
            "Where the others reach this node, when that is not where it "
            "listens; a name is looked up at the start, until it is known."),
    LIST("cluster.join", cluster_join, "", SETTINGS_LIST_MAX,
         "HOST:PORT of some nodes of the cluster, to find the others by; or a "
         "service whose SRV records name them, such as "
         "_weir._udp.example.org."),
    TEXT("cluster.secret_file", cluster_secret_file, "",
         "The file that holds the cluster's secret, the same on all nodes, as "
         "'weir key secret' prints it; not to be read by everybody."),
    LIST("cluster.urls", cluster_urls, "", 4,
         "URLs where clients reach this node, for the others to tell them; "
         "where it listens, when not given; a node behind a proxy, or whose "
         "certificate is for a name, needs them."),
    NUMBER("cluster.copies", cluster.copies, "2", 1, EVENT_COPIES_MAX,
           "How many nodes have an event on disk before it is acknowledged and "
           "seen, so that all but one of them may lose their disks; with fewer "
           "in reach, publishes are refused."),
    DURATION("cluster.clock_difference_max", cluster.clock_apart_ms_max,
             "15min", 0, 3650 * DAY,
             "How far this node's clock may be from the other nodes' before it "
             "refuses publishes, as the ages of events would be wrong; 0: as "
             "far as it likes."),
    BOOL("cluster.may_be_alone", cluster.may_be_alone, "false",
         "Whether /readyz is good also while this node has never met one of "
         "cluster.join, as the first of a cluster whose others wait for it."),
    DURATION("cluster.quorum_timeout", server.log_thread.quorum_timeout_ms,
             "5s", 10, 10 * MINUTE,
             "How long a publish waits for its copies before its outcome is "
             "said to be unknown."),
};
#undef OWNER

/* What handlers and sinks have alike; `in` stands before each name. */
#define BACKEND(in, b, concurrency) \
    TEXT(in "url", b.url, "", \
         "Where its backend is, by http or https.", AGAIN), \
    DURATION(in "timeout", b.timeout_ms, "10s", 10, BACKEND_TIMEOUT_MS_MAX, \
             "Time for a request and all of its answer.", AGAIN), \
    NUMBER(in "concurrency_max", b.concurrency_max, concurrency, 1, \
           BACKEND_CONCURRENCY_MAX, \
           "Requests under way at once.", AGAIN), \
    LIST(in "headers", b.headers, "", BACKEND_HEADERS_MAX, \
         "Header fields of each request, as Name: value.", AGAIN), \
    LIST(in "secret_files", b.secret_files, "", SIGNATURE_SECRETS_MAX, \
         "Files with a secret each, by all of which requests are signed, " \
         "as Standard Webhooks says.", AGAIN)

#define HOOK(in, h) \
    BACKEND(in, h.backend, "256"), \
    CHOICE(in "invoke", h.invoke, "request_response", \
           "request_response event", \
           "Whether the backend's answer decides, or it is only told.", \
           AGAIN), \
    CHOICE(in "fail", h.fail, "closed", "closed open", \
           "Whether a client is refused or let through when the handler " \
           "gives no answer that is of use.", AGAIN), \
    BOOL(in "idempotent", h.backend.idempotent, "false", \
         "Whether a request is sent once more whose connection broke after " \
         "it may have reached the backend.", AGAIN), \
    TEXT(in "channel", h.channel, "", \
         "Where what code gives to PutEvents is published, as CloudEvents, " \
         "for a sink to deliver.", AGAIN)

#define OWNER struct server_namespace
static const struct settings_entry namespace_entries[] = {
    CHOICE("durability", rules.durability, "quorum", "quorum disk memory",
           "When a publish is answered: quorum is once it is synced to the "
           "disks of as many nodes as copies says; disk, of this one, which is "
           "the same for a node on its own; memory is before that, so that a "
           "crash may lose events that were answered but that nobody has "
           "seen.",
           AGAIN),
    NUMBER("copies", rules.copies, "0", 0, EVENT_COPIES_MAX,
           "How many nodes a quorum is; 0 is as cluster.copies says.",
           AGAIN),
    BOOL("history", rules.history, "true",
         "Whether events can be had later; without it they are kept for "
         "delivery only, and a subscriber that is slow is told of a gap.",
         AGAIN),
    DURATION("age_max", window.age_max_ms, "24h", 0, 3650 * DAY,
             "How long an event can be had, at most; log.age_max bounds it as "
             "well. 0 is not at all, like history = false.",
             AGAIN),
    NUMBER("events_max", window.channel.events_max, "1000000", 0, 1000000000,
           "How many of a channel's newest events can be had; 0 is none, like "
           "history = false.",
           AGAIN),
    SIZE("bytes_max", window.channel.bytes_max, "1G", 0, 16 * 1024 * G,
         "Bytes of a channel's newest events, as they are on disk, that can be "
         "had; 0 is none, like history = false.",
         AGAIN),
    NUMBER("log_share", window.channel.share, "1", 1, 1000,
           "Its part of a full log beside the others' parts; who holds most "
           "for its part loses its oldest events first, and the others lose "
           "nothing.",
           AGAIN),
    DURATION("replay", rules.replay_ms, "0", 0, 1 * DAY,
             "Events of so many whole seconds that a new WebSocket "
             "subscription is given first, when it asks for no replay and no "
             "cursors, as AWS's clients do; 0 is none.",
             AGAIN),
    BOOL("presence", rules.presence, "false",
         "Whether subscribers of a channel can ask who else is there.",
         AGAIN),
    DURATION("presence_grace", rules.presence_grace_ms, "5s", 0,
             10 * MINUTE,
             "How long one who has given an id is still there after its "
             "connection has ended.", AGAIN),
    NUMBER("presence_members_max", rules.presence_members_max, "100", 0,
           NAMESPACE_MEMBERS_MAX,
           "Of a channel with more members only their count is told.",
           AGAIN),
    TEXT("code", code_file, "",
         "File of APPSYNC_JS that exports onPublish, onSubscribe or both; "
         "needs the program weir-js.", AGAIN),
    BOOL("any_syntax", any_syntax, "false",
         "Whether that may be JavaScript which AWS would refuse, of up to "
         "1M in place of 32K.", AGAIN),
    SIZE("handler_queue_bytes_max", handler_queue_bytes_max, "32M", 64 * K,
         64 * G,
         "Bytes of requests that wait for its handlers; more are refused "
         "as busy.", AGAIN),
    HOOK("on_publish.", hooks[HANDLER_PUBLISH]),
    HOOK("on_subscribe.", hooks[HANDLER_SUBSCRIBE]),
};
#undef OWNER

#define OWNER struct sink_options
static const struct settings_entry sink_entries[] = {
    LIST("channels", channels, "", SUBSCRIPTION_PATTERNS_MAX,
         "Channels, and patterns of them, whose events it is sent.", AGAIN),
    BACKEND("", backend, "8"),
    CHOICE("format", format, "json", WEBHOOK_FORMATS,
           "What a request looks like; cloudevents and cloudevents_binary "
           "have one event each.", AGAIN),
    TEXT("since", since, "",
         "Where a new sink begins, such as 2026-01-31T12:00:00Z; without "
         "it, one of a file is first sent all that the windows hold.",
         AGAIN),
    NUMBER("batch_events_max", batch_events_max, "100", 1,
           SINK_BATCH_EVENTS_MAX,
           "Events of one request.", AGAIN),
    SIZE("batch_bytes_max", batch_bytes_max, "96K", 1 * K,
         SINK_BATCH_BYTES_MAX,
         "Bytes of its body, unless one event has more.", AGAIN),
    DURATION("batch_wait", batch_wait_ms, "10ms", 0, SINK_WAIT_MS_MAX,
             "How long an event waits for others to fill a request.", AGAIN),
    DURATION("retry_min", retry_min_ms, "250ms", 1, SINK_WAIT_MS_MAX,
             "Time before a request is sent again; doubled each time, and "
             "less by up to a half, by chance.", AGAIN),
    DURATION("retry_max", retry_max_ms, "30s", 1, SINK_WAIT_MS_MAX,
             "What that time grows to.", AGAIN),
    NUMBER("tries_max", tries_max, "10", 1, SINK_TRIES_MAX,
           "How often one event alone is answered by 400, 409, 413, 422 or "
           "500 before it is parked.", AGAIN),
    NUMBER("parked_max", parked_max, "1000", 0, SINK_PARKED_MAX,
           "Events that may be parked; one more is tried for ever, and "
           "holds up its channel.", AGAIN),
};
#undef OWNER
/* clang-format on */

const struct settings_table settings_table_node = {
    .of = "",
    .entries = node_entries,
    .count = sizeof(node_entries) / sizeof(node_entries[0]),
};

const struct settings_table settings_table_namespace = {
    .of = "namespace",
    .entries = namespace_entries,
    .count = sizeof(namespace_entries) / sizeof(namespace_entries[0]),
};

const struct settings_table settings_table_sink = {
    .of = "sink",
    .entries = sink_entries,
    .count = sizeof(sink_entries) / sizeof(sink_entries[0]),
};

const struct settings_entry *settings_table_find(
    const struct settings_table *table, const char *name)
{
    for (size_t i = 0; i < table->count; i++) {
        if (strcmp(table->entries[i].name, name) == 0) {
            return &table->entries[i];
        }
    }
    return NULL;
}
