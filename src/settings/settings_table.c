/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of the node's own settings. */
#include "src/settings/settings_table.h"

#include "base/event/event.h"
#include "proto/appsync/client_msg.h"
#include "proto/bridge/authorizer.h"
#include "src/io/tls/tls_context.h"
#include "src/node/control/auth_rules.h"
#include "src/settings/settings.h"
#include "src/settings/settings_rows.h"

#include <string.h>

/* clang-format off */
#define OWNER struct settings
static const struct settings_entry node_entries[] = {
    MADE("data_dir", server.log.dir, "/var/lib/weir",
         "The directory that holds the log, the node's identity and the secret "
         "of its tokens; made when absent."),
    ADDRESS("listen", server.listen, "127.0.0.1:8080",
            "Where to listen for HTTP and WebSocket without TLS; none turns "
            "that off and requires tls.listen."),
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

    LIST("hosts", hosts, "", SETTINGS_LIST_MAX,
         "The names that clients may call the node by, such as "
         "events.example.org or *.example.org, besides IP addresses; without "
         "any, all.", AGAIN),
    ADDRESS("tls.listen", tls.listen, "",
            "Where to listen for HTTPS and secure WebSocket; needs a "
            "certificate and its key."),
    PATH("tls.certificate", tls.context.certificate_file, "",
         "PEM file with the server's certificate and those between it and its "
         "authority; the file is read again on SIGHUP."),
    PATH("tls.key", tls.context.key_file, "",
         "PEM file with the certificate's private key, without a passphrase."),

    CHOICE("tls.version_min", tls.context.version_min, "1.2", "1.2 1.3",
           "The oldest TLS that clients may speak."),
    TEXT("tls.ciphers", tls.context.ciphers, TLS_CIPHERS_12,
         "The ciphers of TLS 1.2, as OpenSSL writes them."),
    TEXT("tls.ciphersuites", tls.context.ciphersuites, "",
         "Those of TLS 1.3, in place of OpenSSL's three."),
    DURATION("tls.ticket_rotation", tls.context.ticket_ms, "1h", 0, 1 * DAY,
             "How long one key seals session tickets; it opens them for as "
             "long again. 0 is no tickets."),
    PATH("tls.client_ca", tls.context.client_ca_file, "",
         "PEM file with the authorities of clients' certificates, which are "
         "asked for then; see auth.certificate."),
    BOOL("tls.client_required", tls.context.client_required, "false",
         "Whether a client without such a certificate is refused in the "
         "handshake."),
    DURATION("tls.hsts", auth.hsts_ms, "0", 0, 3650 * DAY,
             "How long browsers are told to come by TLS only; 0 tells them "
             "nothing.", AGAIN),
    ADDRESS("admin.listen", server.admin_listen, "",
            "Where to listen for the control plane: AWS's SDKs and CLI, and "
            "weir apply, diff, export and reload."),
    BOOL("admin.tls", server.admin_tls, "false",
         "Whether that speaks TLS, with the certificate of tls.listen."),
    TEXT("admin.dns", dns, "",
         "Where clients reach APIs, as the control plane tells it: "
         "HOST[:PORT], to which /apis/ID is added, or *.DOMAIN[:PORT], with "
         "the id for the star; without it, where the node listens.", AGAIN),
    LIST("proxies.trusted", proxies, "", AUTH_PROXIES_MAX,
         "Addresses, and networks such as 10.0.0.0/8, of the proxies whose "
         "word about a client's address is taken.", AGAIN),
    BOOL("proxies.protocol", auth.proxy_protocol, "false",
         "Whether their connections begin with the PROXY protocol, version 1 "
         "or 2.", AGAIN),
    CHOICE("proxies.header", auth.forwarded, "x-forwarded-for",
           "x-forwarded-for forwarded none",
           "The one header field to which they add it.", AGAIN),
    LIST("cors.allowed_origins", allowed_origins, "*", SETTINGS_LIST_MAX,
         "Origins of the web pages that may use the node, such as "
         "https://app.example.org; * is every page.",
         API),
    CHOICE("cors.other_origins", server.loop.shard.other_origins, "refuse",
           "refuse serve",
           "What happens to a request from any other page; with serve it is "
           "carried out, and only the browser keeps the page from reading the "
           "response (a namespace's own origins still refuse)."),

    LIST("keys.issuers", issuers, "", SETTINGS_LIST_MAX,
         "Public keys of the issuers whose API keys are accepted, as 'weir key "
         "issuer' prints them; in a cluster all nodes accept them, and what is "
         "taken out at one is refused by all.",
         AGAIN),
    PATHS("keys.issuer_files", issuer_files, "", SETTINGS_LIST_MAX,
         "Files that hold such a public key each.",
         AGAIN),
    CHOICE("keys.on_expiry", server.loop.shard.on_expiry, "close", "close keep",
           "Whether open connections and subscriptions end when the issued "
           "API key that opened them expires; new requests with that key are "
           "refused either way."),

    MODES("auth.connect", auth.connect_modes, "API_KEY",
          "The modes by which a WebSocket may be opened.", API,
          INSTEAD("connectionAuthModes")),
    MODES("auth.publish", auth.publish_modes, "API_KEY",
          "Those for publishing, where a namespace does not say.", API,
          INSTEAD("defaultPublishAuthModes")),
    MODES("auth.subscribe", auth.subscribe_modes, "API_KEY",
          "Those for subscribing, history and presence, where a namespace "
          "does not say.", API, INSTEAD("defaultSubscribeAuthModes")),
    BACKEND("auth.lambda.", lambda, "256", API),
    DURATION("auth.lambda.ttl", auth.lambda_ttl_ms, "5min", 0,
             AUTHORIZER_TTL_MS_MAX,
             "How long the authorizer's verdict holds, unless it says; then "
             "it is asked again about what is open.", API),
    TEXT("auth.lambda.token", lambda_token, "",
         "A regular expression for the tokens that it is asked about.", API),
    CHOICE("auth.lambda.fail", auth.lambda_fail, "closed", "closed keep",
           "Without a verdict nobody comes in; whether what is open ends "
           "then, too, or is kept.", API),
    PATH("auth.iam.credentials_file", credentials_file, "",
         "An AWS shared credentials file, each profile of which is an access "
         "key for AWS_IAM.", AGAIN),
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
    DURATION("limits.history_wait_max", server.loop.shard.history_wait_ms_max,
             "45s", 1 * SECOND, 1 * MINUTE,
             "The longest that GET /event waits for an event, whatever its "
             "parameter wait says; keep it below the timeout of any proxy."),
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
           EITHER),
    NUMBER("limits.publishes_in_flight_max",
           server.limits.publishes_in_flight_max, "64", 1, 65535,
           "Publishes of one WebSocket connection that wait for their answer.",
           AGAIN),
    NUMBER("limits.publish_events_max", server.limits.publish_events_max,
           "5", CLIENT_MSG_EVENTS_MAX, CLIENT_MSG_EVENTS_MOST,
           "Events of one publish, five at AWS; together they have no more "
           "bytes than five may.", EITHER),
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

    NUMBER("limits.connection_publishes_per_second",
           server.limits.connection_publishes_per_s, "25", 0, 1000000000,
           "Publishes of one WebSocket, 25 at AWS; 0 is no limit.", EITHER),
    NUMBER("limits.key_events_per_second", server.limits.key.events_per_s, "0",
           0, 1000000000,
           "Events that one key, user or access key may publish at this "
           "node; 0 is no limit.", EITHER),
    SIZE("limits.key_bytes_per_second", server.limits.key.bytes_per_s, "0", 0, 8
         * G,
         "Their bytes; 0 is no limit.", EITHER),
    NUMBER("limits.address_events_per_second",
           server.limits.address.events_per_s, "0", 0, 1000000000,
           "Events from one IPv4 address, or one /64 of IPv6; 0 is no limit.",
           EITHER),
    SIZE("limits.address_bytes_per_second", server.limits.address.bytes_per_s,
         "0", 0, 8 * G,
         "Their bytes; 0 is no limit.", EITHER),
    NUMBER("limits.address_connections_max",
           server.limits.address_connections_max, "0", 0, 1000000000,
           "Connections of one address at once; 0 is no limit.", AGAIN),
    NUMBER("limits.address_connections_per_second",
           server.limits.address_connections_per_s, "0", 0, 1000000000,
           "New ones; 0 is no limit.", AGAIN),
    NUMBER("limits.address_failures_per_minute",
           server.limits.address_failures_per_min, "200", 0, 1000000,
           "Bad credentials from one address, at one shard, after which each "
           "further one is answered a second late; 0 is no limit.", AGAIN),
    NUMBER("limits.websockets_per_second", server.limits.websockets_per_s,
           "2000", 0, 1000000000,
           "New WebSockets of one API at this node, 2000 at AWS; 0 is no "
           "limit.",
           EITHER),
    NUMBER("limits.websockets_burst", server.limits.websockets_burst, "100000",
           1, 10000000,
           "How many may come at once nevertheless, as when another node has "
           "died.", EITHER),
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

    BOOL("metrics.aliases", server.loop.shard.metric_aliases, "true",
         "Whether /metrics also exports counters under their deprecated "
         "names, such as weir_events for weir_events_total."),

    LIST("backends.deny", server.backends.http.reach.deny, "",
         SETTINGS_LIST_MAX,
         "Addresses, and networks such as 10.0.0.0/8, that handlers and "
         "sinks may not call, besides those that are link-local, multicast "
         "or the metadata services of clouds."),
    LIST("backends.allow", server.backends.http.reach.allow, "",
         SETTINGS_LIST_MAX,
         "Those that they may call nevertheless."),
    PATH("backends.ca_file", server.backends.http.ca_file, "",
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

    MADE("audit.file", server.audit_file, "",
         "Where to append a line of JSON for what is granted, refused, "
         "revoked and administered; opened again on SIGHUP."),
    TEXT("sandbox.user", server.sandbox.user, "",
         "Whom a node becomes that is started as root; without it, the owner "
         "of data_dir, and without capabilities even if that is root."),
    BOOL("sandbox.seccomp", server.sandbox.seccomp, "true",
         "Whether system calls that a node does not need are forbidden."),
    BOOL("sandbox.landlock", server.sandbox.landlock, "true",
         "Whether it may write only in data_dir and beside audit.file."),
    PATHS("sandbox.readable", server.sandbox.readable, "", SETTINGS_LIST_MAX,
         "Directories that it may read, besides data_dir and the system's "
         "libraries: those of its configuration; without it, all.", OPTIONAL),
    BOOL("sandbox.core_files", server.sandbox.core_files, "false",
         "Whether a crash may leave its memory, with keys and events, in a "
         "core file."),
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
    PATH("cluster.secret_file", cluster_secret_file, "",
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

/* clang-format on */

const struct settings_table settings_table_node = TABLE("", node_entries);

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
