/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of the node's own settings. */
#include "src/config/settings/settings_table.h"

#include "base/event/event.h"
#include "proto/appsync/client_msg.h"
#include "proto/bridge/authorizer.h"
#include "src/config/settings/settings.h"
#include "src/config/settings/settings_rows.h"
#include "src/io/tls/tls_context.h"
#include "src/node/config/auth_rules.h"

#include <string.h>

/* clang-format off */
#define OWNER struct settings
static const struct settings_entry node_entries[] = {
    PATH("data_dir", server.log.dir, "/var/lib/weir",
         "Directory for the event log, the node ID and the token secret. "
         "Created if missing."),
    ADDRESS("listen", server.listen, "127.0.0.1:8080",
            "Address for HTTP and WebSocket without TLS. The value none "
            "disables it and requires tls.listen."),
    ADDRESS("listen_also", server.listen_also, "",
            "A second address for HTTP and WebSocket without TLS, or none. It "
            "cannot be combined with listen = none."),
    NUMBER("shards", server.shards, "0", 0, 256,
           "Number of threads that serve connections; 0 means one per core, "
           "even in a container with a lower CPU limit."),
    DURATION("drain_timeout", server.loop.drain_ms, "10s", 0, 10 * MINUTE,
             "Period over which a stopping node disconnects its clients, in "
             "random order. It takes at most one millisecond per client."),
    CHOICE("log_level", log_level, "info", "debug info warn error",
           "Minimum severity of the messages written to standard error.",
           AGAIN),
    CHOICE("log_format", log_format, "text", "text json",
           "Format of those messages: text with key=value fields, or one JSON "
           "object per line.", AGAIN),
    BOOL("watch_files", watch_files, "true",
         "Reload automatically when this file, or a file it refers to, has "
         "changed and then stayed the same for a few seconds. Such a reload "
         "never deletes a namespace or sink."),

    LIST("hosts", hosts, "", SETTINGS_LIST_MAX,
         "Host names that clients may use besides IP addresses, such as "
         "events.example.org or *.example.org. An empty list allows "
         "all.", AGAIN),
    ADDRESS("tls.listen", tls.listen, "",
            "Address for HTTPS and secure WebSocket. Requires tls.certificate "
            "and tls.key."),
    PATH("tls.certificate", tls.context.certificate_file, "",
         "PEM file with the server certificate and any intermediate "
         "certificates. A reload reads the file again."),
    PATH("tls.key", tls.context.key_file, "",
         "PEM file with the certificate's private key, without a passphrase."),

    CHOICE("tls.version_min", tls.context.version_min, "1.2", "1.2 1.3",
           "Minimum TLS version."),
    TEXT("tls.ciphers", tls.context.ciphers, TLS_CIPHERS_12,
         "TLS 1.2 ciphers, in OpenSSL syntax."),
    TEXT("tls.ciphersuites", tls.context.ciphersuites, "",
         "TLS 1.3 cipher suites, replacing OpenSSL's three defaults."),
    DURATION("tls.ticket_rotation", tls.context.ticket_ms, "1h", 0, 1 * DAY,
             "Rotation period of session ticket keys. A retired key is "
             "accepted for one more period; 0 disables tickets."),
    PATH("tls.client_ca", tls.context.client_ca_file, "",
         "PEM file with the CAs for client certificates. When set, the node "
         "requests a client certificate; see auth.certificate."),
    BOOL("tls.client_required", tls.context.client_required, "false",
         "Fail the TLS handshake of a client that has no valid certificate."),
    DURATION("tls.hsts", api.auth.hsts_ms, "0", 0, 3650 * DAY,
             "The max-age of the Strict-Transport-Security header; 0 omits the "
             "header.", AGAIN),
    ADDRESS("admin.listen", server.admin_listen, "",
            "Address of the control plane, used by AWS SDKs, the AWS CLI and "
            "weir apply, diff, export and reload."),
    BOOL("admin.tls", server.admin_tls, "false",
         "Serve the control plane over TLS, with the certificate of "
         "tls.listen."),
    TEXT("admin.dns", dns, "",
         "API endpoint that the control plane reports: HOST[:PORT], to which "
         "/apis/ID is appended, or *.DOMAIN[:PORT], where the API ID replaces "
         "the star. Clients that keep only the host need the second form. "
         "Defaults to the listen address.", AGAIN),
    LIST("proxies.trusted", proxies, "", AUTH_PROXIES_MAX,
         "Addresses or networks, such as 10.0.0.0/8, of proxies that are "
         "trusted to report the client's address.", AGAIN),
    BOOL("proxies.protocol", api.auth.proxy_protocol, "false",
         "Expect the PROXY protocol, version 1 or 2, on connections from "
         "trusted proxies.", AGAIN),
    CHOICE("proxies.header", api.auth.forwarded, "x-forwarded-for",
           "x-forwarded-for forwarded none",
           "Header in which trusted proxies report the client's "
           "address.", AGAIN),
    LIST("cors.allowed_origins", api.allowed_origins, "*", SETTINGS_LIST_MAX,
         "Web origins that may use the node, such as https://app.example.org; "
         "* allows all.",
         API),

    LIST("keys.issuers", issuers, "", SETTINGS_LIST_MAX,
         "Public keys of trusted API key issuers, from 'weir key issuer'. In a "
         "cluster, adding or removing an issuer on one node applies to all "
         "nodes.",
         AGAIN),
    PATHS("keys.issuer_files", issuer_files, "", SETTINGS_LIST_MAX,
         "Files that each contain the public key of a trusted issuer.",
         AGAIN),
    PATHS("keys.static_key_files", static_key_files, "", AUTH_STATIC_KEYS_MAX,
          "Files that each contain a random string of at least 32 characters. "
          "The string is an API key of the default API that may publish and "
          "subscribe on all channels. Give every node the same ones.",
          AGAIN),

    MODES("auth.connect", api.auth.connect_modes, "API_KEY",
          "Auth modes allowed for opening a WebSocket.", API,
          INSTEAD("connectionAuthModes")),
    MODES("auth.publish", api.auth.publish_modes, "API_KEY",
          "Default auth modes for publishing and erasing. A namespace can "
          "override them.", API,
          INSTEAD("defaultPublishAuthModes")),
    MODES("auth.subscribe", api.auth.subscribe_modes, "API_KEY",
          "Default auth modes for subscribing, history and presence. A "
          "namespace can override "
          "them.", API, INSTEAD("defaultSubscribeAuthModes")),
    BACKEND("auth.lambda.", api.lambda, "256", API),
    DURATION("auth.lambda.ttl", api.auth.lambda_ttl_ms, "5min", 0,
             AUTHORIZER_TTL_MS_MAX,
             "How long to cache an authorizer's decision, unless its response "
             "overrides this. Open connections are then authorized "
             "again.", API),
    TEXT("auth.lambda.token", api.lambda_token, "",
         "Regular expression that a token must match before the authorizer is "
         "called.", API),
    CHOICE("auth.lambda.fail", api.auth.lambda_fail, "closed", "closed keep",
           "Whether to close or keep open connections when the authorizer "
           "fails. New requests are always refused.", API),
    PATH("auth.iam.credentials_file", credentials_file, "",
         "AWS shared credentials file. Each profile is an access key for "
         "AWS_IAM.", AGAIN),
    NUMBER("limits.connections_max", api.limits.connections_max,
           "100000", 1, 10000000,
           "Maximum number of open connections. Further clients are told to "
           "retry later.",
           AGAIN),
    SIZE("limits.head_bytes_max", api.limits.head_bytes_max,
         "32K", 1 * K, 1 * M,
         "Maximum size of the request line and headers together."),
    SIZE("limits.body_bytes_max", api.limits.body_bytes_max,
         "8M", 1 * K, 64 * M,
         "Maximum size of a request body."),
    SIZE("limits.message_bytes_max", api.limits.message_bytes_max,
         "8M", 1 * K, 64 * M,
         "Maximum size of a WebSocket message from a client."),
    DURATION("limits.request_timeout", api.limits.request_timeout_ms,
             "15s", 100, 10 * MINUTE,
             "Time allowed to send a complete request or WebSocket message, or "
             "to finish a TLS handshake. Slower clients are disconnected.",
             AGAIN),
    DURATION("limits.idle_timeout", api.limits.idle_timeout_ms,
             "75s", 100, 1 * DAY,
             "How long an HTTP connection may stay idle between requests.",
             AGAIN),
    DURATION("limits.write_timeout", api.limits.write_timeout_ms,
             "30s", 100, 10 * MINUTE,
             "How long a client may go without reading any of its pending "
             "data.",
             AGAIN),
    DURATION("limits.silence_timeout", api.limits.silence_timeout_ms,
             "90s", 1 * SECOND, 1 * HOUR,
             "How long a client may go without any TCP acknowledgement before "
             "it is considered dead.",
             AGAIN),
    DURATION("limits.history_wait_max", server.loop.shard.history_wait_ms_max,
             "45s", 1 * SECOND, 1 * MINUTE,
             "Upper limit for the wait parameter of GET /event. Keep it below "
             "the timeout of any proxy."),
    SIZE("limits.send_buffer_max", api.limits.send_buffer_max,
         "64K", 4 * K, 64 * M,
         "Send buffer per connection. A client that falls further behind is "
         "served from the log. The kernel may buffer about the same amount."),
    SIZE("limits.receive_buffer_max",
         api.limits.receive_buffer_max, "256K", 4 * K, 64 * M,
         "Kernel receive buffer per connection. The system limit may be lower.",
         AGAIN),
    NUMBER("limits.subscriptions_max", api.limits.subscriptions_max,
           "200", 1, 65535,
           "Maximum number of subscriptions per connection.",
           EITHER),
    NUMBER("limits.publishes_in_flight_max",
           api.limits.publishes_in_flight_max, "64", 1, 65535,
           "Maximum number of unacknowledged publishes per WebSocket "
           "connection. Unless it is set, a client with a publish window, such "
           "as weir.js, gets 256.", AGAIN, OPTIONAL),
    NUMBER("limits.publish_events_max", api.limits.publish_events_max,
           "5", CLIENT_MSG_EVENTS_MAX, CLIENT_MSG_EVENTS_MOST,
           "Maximum number of events per publish (5 at AWS). Their total size "
           "is still limited to that of five events.", EITHER),
    NUMBER("limits.revocations_max", api.limits.revocations_max, "200000", 1,
           1000000,
           "Number of revocations at which this node refuses further IDs and "
           "tokens, unless the request is forced. API keys have a reserve "
           "above it.", AGAIN),
    SIZE("limits.presence_bytes_max", api.limits.presence_bytes_max,
         "64M", 1 * K, 64 * G,
         "Memory for the presence of this node's subscribers, which is copied "
         "to every node. Further subscriptions are refused as busy.",
         AGAIN),
    SIZE("limits.resume_bytes_max", api.limits.resume_bytes_max,
         "0", 1 * K, 64 * G,
         "Memory for this node's part of the resume state; 0 means 8K for "
         "each of limits.connections_max, and at least 32M. Ended "
         "subscriptions make room for open ones. Further open ones work, but "
         "cannot be resumed until there is room.",
         AGAIN, .or_zero = true),
    NUMBER("limits.resume_principal_max", api.limits.resume_principal_max,
           "0", 0, 1000000,
           "Resume records of one principal on this node, open or ended, "
           "where all clients of one API key are one principal; 0 means no "
           "limit but its share of limits.resume_bytes_max.", AGAIN),
    SIZE("limits.queue_bytes_max", server.queue_bytes_max, "64M", 1 * M, 64 * G,
         "Maximum bytes of accepted events not yet on disk, per node. Further "
         "publishes are refused as busy.",
         AGAIN),
    SIZE("limits.unfinished_bytes_max", server.unfinished_bytes_max,
         "128M", 1 * M, 64 * G,
         "Maximum bytes of partly received requests and messages, per node. "
         "Above it, the newest ones over 16K are refused as busy. WebSockets "
         "without publish permission are refused above a quarter of it. "
         "Large unread responses may take half as much again, at least 8M.",
         AGAIN),

    NUMBER("limits.connection_publishes_per_second",
           api.limits.connection_publishes_per_s, "25", 0, 1000000000,
           "Publishes per second per WebSocket (25 at AWS); 0 means no "
           "limit. Unless it is set, a client with a publish window, such as "
           "weir.js, gets 10000.", EITHER, OPTIONAL),
    NUMBER("limits.key_events_per_second", api.limits.key.events_per_s, "0",
           0, 1000000000,
           "Events per second that one key, user or access key may publish on "
           "this node; 0 means no limit.", EITHER),
    SIZE("limits.key_bytes_per_second", api.limits.key.bytes_per_s, "0", 0, 8
         * G,
         "Bytes per second that one key, user or access key may publish on "
         "this node; 0 means no limit.", EITHER),
    NUMBER("limits.address_events_per_second",
           api.limits.address.events_per_s, "0", 0, 1000000000,
           "Events per second from one IPv4 address or IPv6 /64; 0 means no "
           "limit.",
           EITHER),
    SIZE("limits.address_bytes_per_second", api.limits.address.bytes_per_s,
         "0", 0, 8 * G,
         "Bytes per second from one IPv4 address or IPv6 /64; 0 means no "
         "limit.", EITHER),
    NUMBER("limits.user_connections_max", api.limits.user_connections_max, "0",
           0, 1000000000,
           "WebSockets and event streams that one user may have open to an API "
           "on this node; 0 means no limit. It also bounds polls, NDJSON and "
           "history pages, each separately. API keys are exempt.", AGAIN),
    NUMBER("limits.user_subscribes_per_minute",
           api.limits.user_subscribes_per_min, "0", 0, 1000000,
           "Subscribes and new WebSockets per minute of one user to an API on "
           "this node; further ones wait. 0 means no limit. API keys are "
           "exempt. With limits.user_limit.events, the default is 24 times "
           "limits.subscriptions_max.", AGAIN, OPTIONAL),
    SIZE("limits.user_history_bytes_per_second", api.limits.user_history_per_s,
         "0", 0, 128 * M, "Bytes of history pages per second of one user on "
         "this node; 0 means no limit. API keys are exempt. With "
         "limits.user_limit.events, the default is 1M.", AGAIN, OPTIONAL),
    NUMBER("limits.address_connections_max",
           api.limits.address_connections_max, "0", 0, 1000000000,
           "Open connections per client address; 0 means no limit.", AGAIN),
    NUMBER("limits.address_connections_per_second",
           api.limits.address_connections_per_s, "0", 0, 1000000000,
           "New connections per second per client address; 0 means no "
           "limit.", AGAIN),
    NUMBER("limits.address_failures_per_minute",
           api.limits.address_failures_per_min, "200", 0, 1000000,
           "Invalid credentials per minute from one address, per shard. "
           "Further ones get their response a second late; 0 means no "
           "limit.", AGAIN),
    NUMBER("limits.websockets_per_second", api.limits.websockets_per_s,
           "2000", 0, 1000000000,
           "New WebSockets per second per API on this node (2000 at AWS); 0 "
           "means no limit.",
           EITHER),
    NUMBER("limits.websockets_burst", api.limits.websockets_burst, "100000",
           1, 10000000,
           "Burst of new WebSockets allowed above that rate, for example after "
           "another node fails.", EITHER),
    USER_LIMIT("limits.", user_limit,
               "Namespaces inherit this section. 0 means no limit.",
               "If events is set, 0 means 10K for each, and at least 1M.",
               "0 means a default that follows from the log: 128M on a single "
               "node, or 12.8M if events is set. It gets stricter once the "
               "log is a quarter full."),
    BOOL("websocket.compression", server.loop.shard.compression, "false",
         "Allow WebSocket compression (permessage-deflate). Messages that "
         "inflate to more than 8 times their size share 8 MB/s in each shard."),
    DURATION("websocket.keepalive", api.limits.keepalive_ms,
             "25s", 100, 1 * HOUR,
             "Interval between keep-alive messages to a client.",
             AGAIN),
    DURATION("websocket.subscribe_pause", api.limits.subscribe_pause_ms,
             "100ms", 0, 1000,
             "Time between subscribe_success and the first event, for clients "
             "that use none of weir's extensions. Some lose earlier events; 0 "
             "disables it.", AGAIN),
    DURATION("websocket.timeout", api.limits.connection_timeout_ms,
             "300s", 200, 1 * DAY,
             "Timeout announced to clients: they treat the connection as dead "
             "after this long without a keep-alive.",
             AGAIN),

    BOOL("upgrade.hold", upgrade_hold, "false",
         "Keep an upgrade from becoming final, so that all nodes keep to the "
         "formats of the previous release and can roll back. One node with "
         "this setting holds the cluster.", AGAIN),

    SIZE("log.bytes_max", server.log.bytes_max, "1G", 16 * M, 16 * 1024 * G,
         "Maximum size of the events on disk. Above it, the oldest events are "
         "deleted; see log_share. The values of keep = latest get a quarter."),
    SIZE("log.index_bytes_max", server.log.index_bytes_max,
         "256M", 1 * M, 64 * G,
         "Maximum memory for the channel index. Above it, the oldest events "
         "are deleted. The values of keep = latest get three quarters."),
    DURATION("log.age_max", log_age_max_ms, "24h", 1 * SECOND, 3650 * DAY,
             "Retention time of the namespaces without an age_max, by default "
             "24h. If it is set, it also limits the other namespaces.",
             AGAIN, OPTIONAL),
    DURATION("log.scrub_after", server.log_thread.scrub_after_ms,
             "15min", 0, 3650 * DAY,
             "Time within which the content of an expired event leaves the "
             "disk. 0 turns this off; erasure still removes content."),

    LIST("backends.deny", server.backends.http.reach.deny, "",
         SETTINGS_LIST_MAX,
         "Addresses or networks, such as 10.0.0.0/8, that handlers and sinks "
         "may not call. Link-local, multicast and cloud metadata addresses are "
         "denied by default."),
    LIST("backends.allow", server.backends.http.reach.allow, "",
         SETTINGS_LIST_MAX,
         "Addresses or networks that handlers and sinks may call even if they "
         "are denied."),
    PATH("backends.ca_file", server.backends.http.ca_file, "",
         "PEM file with the CAs to trust for backends, instead of the "
         "system's."),
    TEXT("aws.lambda_endpoint", aws.endpoints[AWS_LAMBDA], "",
         "URL of Lambda's Invoke API, for functions that have no URL or "
         "endpoint of their own.", AGAIN),
    TEXT("aws.dynamodb_endpoint", aws.endpoints[AWS_DYNAMODB], "",
         "URL of DynamoDB, for data sources that have no endpoint of their "
         "own.", AGAIN),
    TEXT("aws.eventbridge_endpoint", aws.endpoints[AWS_EVENTBRIDGE], "",
         "URL of EventBridge, for data sources that have no channel or "
         "endpoint of their own.", AGAIN),
    TEXT("aws.region", aws.region, "",
         "Region for signatures if neither the endpoint nor the resource "
         "determines it. If not set, us-east-1.", AGAIN),
    CHOICE("aws.credentials_provider", aws.provider.kind, "file", AWS_PROVIDERS,
           "Source of the credentials that sign requests to AWS services: "
           "aws.credentials_file, the container endpoint of ECS or EKS Pod "
           "Identity, STS with a web identity token, or EC2's metadata "
           "service. No other source is tried.", AGAIN),
    TEXT("aws.credentials_endpoint", aws.provider.url, "",
         "URL of the container endpoint, STS or the metadata service. If not "
         "set, the one that AWS's SDKs would use.", AGAIN),
    PATH("aws.token_file", aws.provider.token_file, "",
         "File with the token for the container endpoint or STS, read for each "
         "request. If not set, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE or "
         "AWS_WEB_IDENTITY_TOKEN_FILE names it.", AGAIN),
    TEXT("aws.role_arn", aws.provider.role_arn, "",
         "Role that the provider web_identity assumes. If not set, "
         "AWS_ROLE_ARN names it.", AGAIN),
    PATH("aws.credentials_file", aws.credentials_file, "",
         "AWS shared credentials file with the key that signs requests to AWS "
         "services.", AGAIN),
    TEXT("aws.profile", aws.profile, "",
         "Profile in aws.credentials_file. If not set, the profile named "
         "default.", AGAIN),
    NUMBER("javascript.workers", server.backends.workers.count, "2", 1, 256,
           "Number of processes that run JavaScript handlers, started on "
           "demand. If there are several, one namespace can use all but one."),
    DURATION("javascript.time_max", server.backends.workers.time_ms_max,
             "500ms", 20, 10 * SECOND,
             "CPU time limit for one call of a handler function."),
    SIZE("javascript.memory_max", server.backends.workers.memory_bytes_max,
         "256M", 64 * M, 3 * G,
         "Memory limit per worker."),

    PATH("audit.file", server.audit_file, "",
         "Audit log file, with one line of JSON per grant, refusal, revocation "
         "and admin operation. A reload reopens it."),
    TEXT("sandbox.user", server.sandbox.user, "",
         "User to switch to when started as root. Defaults to the owner of "
         "data_dir. Capabilities are dropped even if that is root."),
    BOOL("sandbox.seccomp", server.sandbox.seccomp, "true",
         "Block system calls that the node does not need."),
    BOOL("sandbox.landlock", server.sandbox.landlock, "true",
         "Allow writing only in data_dir and the directory of audit.file."),
    PATHS("sandbox.readable", server.sandbox.readable, "", SETTINGS_LIST_MAX,
         "Directories that the node may read besides data_dir, the "
         "system's files, which may include /etc, and the directories of the "
         "files that its configuration names at the start. If not set, all "
         "are readable.", OPTIONAL),
    BOOL("sandbox.core_files", server.sandbox.core_files, "false",
         "Allow core dumps, which may contain keys and events."),
    ADDRESS("cluster.listen", cluster.listen, "",
            "Address for traffic between nodes, over UDP and TCP. Without it, "
            "the node runs standalone."),
    ADDRESS("cluster.advertise", cluster.advertise, "",
            "Address at which other nodes reach this node, if it differs from "
            "cluster.listen. At startup, the node waits until the name "
            "resolves."),
    LIST("cluster.join", cluster_join, "", SETTINGS_LIST_MAX,
         "HOST:PORT of some cluster nodes to join, or a DNS SRV name that "
         "lists them, such as _weir._udp.example.org."),
    PATH("cluster.secret_file", cluster_secret_file, "",
         "File with the cluster secret from 'weir key secret', or with a "
         "random string of at least 32 characters. It must be the "
         "same on all nodes and must not be world-readable."),
    LIST("cluster.urls", cluster_urls, "", 4,
         "Client URLs of this node, which other nodes pass on to clients. "
         "Defaults to the listen addresses. Set it behind a proxy or when the "
         "certificate is for a host name."),
    NUMBER("cluster.copies", cluster.copies, "2", 1, EVENT_COPIES_MAX,
           "Number of nodes that must have an event on disk before it is "
           "acknowledged and delivered; the event survives the loss of all but "
           "one. Publishes are refused while fewer nodes are reachable. "
           "Configuration changes and revocations wait for as many copies, but "
           "succeed with a warning when there are fewer."),
    DURATION("cluster.clock_difference_max", cluster.clock_apart_ms_max,
             "15min", 0, 3650 * DAY,
             "Maximum clock difference from the other nodes. Beyond it, this "
             "node refuses publishes because event ages would be wrong; 0 "
             "disables the check."),
    BOOL("cluster.may_be_alone", cluster.may_be_alone, "false",
         "Report ready on /readyz before this node has reached any node in "
         "cluster.join. Use it when the other nodes wait for this one to "
         "start."),
    CHOICE("cluster.when_isolated", cluster.when_isolated, "serve",
           "serve disconnect",
           "With disconnect, a node that has lost its peers, or has a bad disk "
           "or clock, closes the connections of clients that do not fail over "
           "by themselves, once. It still accepts new connections."),
    BOOL("cluster.merge_data", cluster.merge_data, "false",
         "Join even if data_dir is another cluster's. Its events, erasures "
         "and settings then apply on all nodes. Set it for one start only."),
    DURATION("cluster.quorum_timeout", server.log_thread.quorum_timeout_ms,
             "5s", 10, 10 * MINUTE,
             "How long a publish waits for its copies before its outcome is "
             "reported as unknown. A configuration change waits as long, up to "
             "8 seconds."),
    TEXT("cell.name", server.cell.name, "",
         "Name of this cluster among the cells that share a control topic. "
         "Without it, the node uses no control topic.", AGAIN),
    LIST("cell.urls", server.cell.urls, "", CELL_OPTIONS_URLS_MAX,
         "Client URLs of this cell, which other cells pass on to clients. "
         "Defaults to the URLs of its nodes.", AGAIN),
    TEXT("cell.engine", server.cell.engine, "",
         "Name of the engine that holds the control topic.", AGAIN),
    TEXT("cell.topic", server.cell.topic, "weir_control",
         "Name of the control topic, which has two partitions. weir creates "
         "it if it is missing.", AGAIN),
    PATH("cell.secret_file", server.cell.secret_file, "",
         "File with the secret that encrypts the control topic, from 'weir "
         "key secret'. It must be the same in all cells.", AGAIN),
    TEXT("cell.secret", server.cell.secret, "",
         "That secret given directly, preferably as a ${NAME} environment "
         "variable.", AGAIN),
    BOOL("cell.catalog", server.cell.catalog, "false",
         "Share the catalog with the other cells that set this.", AGAIN),
};
#undef OWNER

/* clang-format on */

const struct settings_table settings_table_node =
    TABLE("", node_entries, settings);
const struct settings_table settings_table_api =
    TABLE("", node_entries, settings_api);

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
