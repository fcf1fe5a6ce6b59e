/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of sections that have a title. */
#include "base/event/event.h"
#include "proto/auth/jwt_secret.h"
#include "proto/bridge/webhook.h"
#include "src/config/settings/settings_rows.h"
#include "src/config/settings/settings_source.h"
#include "src/config/settings/settings_table.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/namespace.h"
#include "src/node/config/sink_options.h"
#include "src/node/delivery/subscription.h"

/* clang-format off */
#define HOOK(in, h) \
    BACKEND(in, h.backend, "256", AGAIN), \
    CHOICE(in "invoke", h.invoke, "request_response", \
           "request_response event", \
           "With request_response, the backend's response decides the " \
           "request. With event, the backend is only notified.", \
           AGAIN), \
    CHOICE(in "fail", h.fail, "closed", "closed open", \
           "Whether to refuse (closed) or allow (open) a request when the " \
           "handler returns no usable response.", AGAIN), \
    BOOL(in "idempotent", h.backend.idempotent, "false", \
         "Retry if the connection broke after the request may have reached " \
         "the backend, or if an AWS service had a server error.", AGAIN), \
    TEXT(in "channel", h.channel, "", \
         "Channel on which the code's PutEvents entries are published as " \
         "CloudEvents, for a sink to deliver.", AGAIN), \
    TEXT(in "table", h.table, "", \
         "DynamoDB table that is the code's data source. Its endpoint is " \
         "url, or else aws.dynamodb_endpoint.", AGAIN)

#define OWNER struct settings_namespace
static const struct settings_entry namespace_entries[] = {
    CHOICE("durability", rules.durability, "quorum", "quorum disk memory",
           "When a publish is acknowledged. With quorum, after it is synced to "
           "disk on as many nodes as copies requires. With disk, after it is "
           "synced on this node; on a standalone node this equals quorum. With "
           "memory, before it is synced, so a crash can lose acknowledged "
           "events that no subscriber has seen.",
           AGAIN),
    NUMBER("copies", rules.copies, "0", 0, EVENT_COPIES_MAX,
           "Number of nodes in a quorum; 0 means cluster.copies.",
           AGAIN),
    BOOL("history", rules.history, "true",
         "Retain events for history and replay. If false, events are kept only "
         "for live delivery, and a slow subscriber is told of a gap.",
         AGAIN),
    CHOICE("keep", rules.keep, "all", "all latest",
           "With latest, each channel keeps one value, and subscriptions start "
           "with the values. They outlive log.age_max and a full log, and "
           "replay has no effect.",
           AGAIN),
    DURATION("age_max", rules.window.age_max_ms, "24h", 0, 3650 * DAY,
             "Retention time, by default log.age_max; 0 is the same as "
             "history = false. With keep = latest, values expire only if this "
             "is set, and log.age_max does not apply.",
             AGAIN, OPTIONAL),
    NUMBER("events_max", rules.window.channel.events_max, "1000000", 0,
           1000000000,
           "Number of newest events retained per channel; 0 is the same as "
           "history = false.",
           AGAIN),
    SIZE("bytes_max", rules.window.channel.bytes_max, "1G", 0, 16 * 1024 * G,
         "Bytes of newest events retained per channel, as stored on disk; 0 is "
         "the same as history = false.",
         AGAIN),
    NUMBER("log_share", rules.window.channel.share, "1", 1, 1000,
           "Weight of this namespace in a full log. The namespace that uses "
           "the most space relative to its weight loses its oldest events "
           "first.",
           AGAIN),
    DURATION("replay", rules.replay_ms, "0", 0, 1 * DAY,
             "History, in whole seconds, replayed to a new WebSocket "
             "subscription that requests neither replay nor cursors, as AWS "
             "clients do; 0 disables it.",
             AGAIN),
    DURATION("resume", rules.resume_ms, "10min", 0, NAMESPACE_RESUME_MS_MAX,
             "How long after a disconnect a WebSocket subscription without "
             "cursors can continue where it stopped; it needs history, and 0 "
             "turns it off.",
             AGAIN),
    CHOICE("resume_by", rules.resume_by, "id", "id user",
           "What identifies a subscription that resumes. With id, its random "
           "id or weir-resume value. With user, a new id also takes the place "
           "of a subscription that the same user has lost on that channel.",
           AGAIN),
    BOOL("resume_after_unsubscribe", rules.resume_after_unsubscribe, "false",
         "Keep a subscription's position after an unsubscribe, as after a "
         "disconnect, for applications that unsubscribe in the background.",
         AGAIN),
    DURATION("abandon_after", rules.abandon_ms, "0", 0, 30 * DAY,
             "How long a channel can be silent, without an end mark, before "
             "readers with until=end are told that its stream is abandoned; "
             "at least 1s, or 0 for never.",
             AGAIN),
    DURATION("write_delay", rules.write_delay_ms, "0", 0,
             NAMESPACE_WRITE_DELAY_MS_MAX,
             "Live events that reach a subscriber within this time share one "
             "write, which saves CPU time; 0 disables it. The first event "
             "after a pause and acknowledgements are not delayed.",
             AGAIN),
    DURATION("update_interval", rules.update_interval_ms, "0", 0,
             REPLAY_INTERVAL_MS_MAX,
             "With keep = latest, a subscription or event stream gets at most "
             "one update of each channel in this time, whatever intervalMs it "
             "asks for; 0 sets no limit.",
             AGAIN),
    MODES("publish_auth", rules.publish_modes, "",
          "Auth modes for publishing and erasing; overrides auth.publish.",
          AGAIN, INSTEAD("publishAuthModes")),
    MODES("subscribe_auth", rules.subscribe_modes, "",
          "Auth modes for reading; overrides auth.subscribe.", AGAIN,
          INSTEAD("subscribeAuthModes")),
    CHOICE("wildcard", rules.wildcard, "allow", "allow deny",
           "Whether clients may read channels by wildcard.", AGAIN),
    LIST("origins", rules.origins, "", SETTINGS_LIST_MAX,
         "Web origins that may use this namespace; overrides "
         "cors.allowed_origins.", AGAIN, OPTIONAL),
    NUMBER("events_per_second", rules.rates.events_per_s, "0", 0, 1000000000,
           "Events per second that all clients together may publish to the "
           "namespace on this node; 0 means no limit.", AGAIN),
    SIZE("bytes_per_second", rules.rates.bytes_per_s, "0", 0, 8 * G,
         "Bytes per second that all clients together may publish to the "
         "namespace on this node; 0 means no limit.", AGAIN),
    USER_LIMIT("", rules.user_limit, INHERITED, INHERITED, INHERITED),
    SIZE("log_bytes_max", rules.log_bytes_max, "0", 0, 16 * 1024 * G,
         "Disk quota of the namespace. Expired events count until "
         "log.age_max, and publishes above the quota are refused; 0 means no "
         "limit. With "
         "keep = latest, values count, and only new channels are refused.",
         AGAIN),
    NUMBER("channels_max", rules.channels_max, "0", 0, 1000000000,
           "Maximum number of channels with events on disk, or with a value if "
           "keep = latest; 0 means no limit.", AGAIN),
    BOOL("presence", rules.presence, "false",
         "Enable presence, which lets subscribers see who else is on a "
         "channel.",
         AGAIN),
    BOOL("presence_events", rules.presence_events, "false",
         "Only for the namespace weir: publish joins and leaves on "
         "/weir/presence, even if no sink names that channel.", AGAIN),
    BOOL("presence_by_token", rules.presence_by_token, "false",
         "With a Lambda authorizer, a member's key and user are a hash of its "
         "token, and other members do not see the name in handlerContext.",
         AGAIN),
    DURATION("presence_grace", rules.presence_grace_ms, "5s", 0,
             10 * MINUTE,
             "How long a member with an id stays present after its connection "
             "closes.", AGAIN),
    NUMBER("presence_members_max", rules.presence_members_max, "100", 0,
           NAMESPACE_MEMBERS_MAX,
           "Maximum number of members listed for a channel. Above it, each "
           "user is listed once, or only the count is reported.",
           AGAIN),
    PATH("code", code_file, "",
         "APPSYNC_JS file that exports onPublish, onSubscribe or both. "
         "Requires the weir-js program.", AGAIN, INSTEAD("codeHandlers")),
    BOOL("any_syntax", any_syntax, "false",
         "Allow JavaScript syntax that AWS rejects, and raise the code size "
         "limit from 32K to 1M.", AGAIN),
    SIZE("handler_queue_bytes_max", handler_queue_bytes_max, "32M", 64 * K,
         64 * G,
         "Maximum bytes of requests waiting for the namespace's handlers. "
         "Further requests are refused as busy.", AGAIN),
    HOOK("on_publish.", hooks[HANDLER_PUBLISH]),
    HOOK("on_subscribe.", hooks[HANDLER_SUBSCRIBE]),
    TEXT("source.engine", source.engine, "",
         "Name of the engine that holds the namespace's events. Every node's "
         "file must define it.", AGAIN),
    TEXT("source.topic", source.topic, "",
         "Kafka topic, JetStream stream or PostgreSQL outbox table to read.",
         AGAIN),
    TEXT("source.channel", source.channel, "",
         "Channel of a record, as a pattern with {key}, {header:NAME}, "
         "{json:/pointer} or, on JetStream, {subject}, whose dots become "
         "slashes, and its tokens {subject:2}, {subject:2-3} or {subject:2-}. "
         "With |segment, as in {key|segment}, a placeholder is replaced by "
         "what 'weir key segment' prints for its text. "
         "If not set, the header weir-channel names the channel. "
         "After a change, the topic is read again as new events.", AGAIN),
    LIST("source.columns", source.columns, "", SETTINGS_LIST_MAX,
         "Columns of a PostgreSQL outbox that have other names, each as a "
         "quoted FIELD=COLUMN. FIELD is order, channel, payload, key, headers, "
         "partition or header:NAME; see doc/operate/postgresql.md. weir "
         "deletes the table's rows once it has copied these columns.",
         AGAIN, OPTIONAL),
    BOOL("source.publish", source.publish, "false",
         "Let clients publish, through the engine. It needs partitions and "
         "excludes channel.", AGAIN),
    NUMBER("source.partitions", source.partitions, "0", 0,
           SOURCE_RULES_PARTITIONS_MAX,
           "Number of partitions of the topic; 0 asks the engine. With "
           "publish, a change needs a new generation.", AGAIN),
    NUMBER("source.segments", source.segments, "5", 1, SETTINGS_SOURCE_SEGMENTS,
           "With publish, the number of leading segments of a channel that "
           "choose its partition. A change needs a new generation.", AGAIN),
    LIST("source.take", source.take, "", SETTINGS_LIST_MAX,
         "With publish, the partitions that this cluster reads, as numbers "
         "and ranges such as 0-3. If not set, it reads all.", AGAIN, OPTIONAL),
    CHOICE("source.begin", source.begin, "window", "window now",
           "Where a cluster that has read nothing yet begins: with the "
           "records of the retention window, or with new records.", AGAIN),
    CHOICE("source.on_divergence", source.on_divergence, "continue",
           "continue stop",
           "What a partition does when the engine has lost or replaced "
           "records that were read: continue after a gap, or stop.", AGAIN),
    NUMBER("source.generation", source.generation, "0", 0, UINT32_MAX,
           "Raise it to read the topic again. Events get "
           "new identifiers, and earlier cursors are refused.", AGAIN),
    DURATION("source.retention", source.retention_ms, "24h", 1 * SECOND,
             3650 * DAY,
             "Retention time of the topics, streams and tables that weir "
             "creates. A change does not affect those that exist.",
             AGAIN),
};
#undef OWNER

#define OWNER struct engine_settings
static const struct settings_entry engine_entries[] = {
    CHOICE("kind", kind, "", "kafka nats postgres",
           "Type of the engine; required. It needs the program weir-kafka, "
           "weir-nats or weir-postgres.", AGAIN),
    LIST("servers", servers, "", SETTINGS_LIST_MAX,
         "HOST:PORT of some of the engine's servers; required.", AGAIN),
    BOOL("tls", tls, "false",
         "Connect with TLS, and verify the server's certificate.", AGAIN),
    PATH("ca_file", ca_file, "",
         "PEM file with the CAs to trust for the engine, instead of the "
         "system's.", AGAIN),
    TEXT("user", user, "", "User name to log in with.", AGAIN),
    TEXT("password", password, "",
         "Password, preferably as a ${NAME} environment variable.", AGAIN),
    PATH("password_file", password_file, "",
         "File that contains the password. Unlike a variable, it can change "
         "while the node runs.", AGAIN),
    TEXT("database", database, "", "Name of the PostgreSQL database.", AGAIN),
    CHOICE("outbox_constraints", constraints, "auto", "auto true false",
           "Whether a PostgreSQL outbox that weir creates gets constraints, "
           "with which a bad row fails the application's transaction. The "
           "value auto means true.", AGAIN),
    LIST("options", options, "", SETTINGS_LIST_MAX,
         "Options of the engine's client library, each as a quoted "
         "NAME=VALUE. Options that weir's guarantees depend on are refused.",
         AGAIN),
    DURATION("timeout", timeout_ms, "5s", 10, 1 * MINUTE,
             "How long a publish waits for the engine before its outcome is "
             "reported as unknown.", AGAIN),
};
#undef OWNER

#define OWNER struct sink_options
static const struct settings_entry sink_entries[] = {
    LIST("channels", channels, "", SUBSCRIPTION_PATTERNS_MAX,
         "Channels and patterns whose events the sink delivers.", AGAIN),
    TEXT("api", api, "",
         "ID of the API that the channels belong to. Defaults to the default "
         "API.", AGAIN,
         INSTEAD("ApiId")),
    BACKEND_FROM(SINK_TIMEOUT_MS_MIN, "", backend, "8", AGAIN,
                 .text_bytes_max = SINK_DEFINITION_BYTES_MAX),
    TEXT("engine", backend.engine, "",
         "Name of the engine that receives the events, instead of a url.",
         AGAIN),
    TEXT("topic", backend.topic, "",
         "Topic, stream or table of that engine.", AGAIN),
    CHOICE("format", format, "json", WEBHOOK_FORMATS,
           "Request body format. With cloudevents and cloudevents_binary, each "
           "request has one event.", AGAIN),
    TEXT("since", since, "",
         "Start time of a new sink, such as 2026-01-31T12:00:00Z. If not set, "
         "a new sink starts when it is added.",
         AGAIN),
#define X(type, name, field, initial, least, most, sentence) \
    ENTRY(SETTINGS_##type, name, field, initial, least, most, NULL, \
          sentence, AGAIN),
    SINK_SETTING_MAP(X)
#undef X
};
#undef OWNER

#define OWNER struct settings_function
static const struct settings_entry function_entries[] = {
    BACKEND("", backend, "256", AGAIN),
};
#undef OWNER

#define COMMON_IDS \
    BOOL("common_ids", common_ids, "false", \
         "Declare that an ID in a claim means the same in all tenants, and " \
         "at all providers that set this, so that their patterns may name " \
         "the same channels. Only a file needs and accepts it.", \
         AGAIN, INSTEAD(""))
#define PROVIDER_KEYS \
    PATH("jwks", jwks, "", \
         "File or URL of the provider's JWK Set. If not set, OpenID " \
         "discovery is used.", AGAIN), \
    DURATION("jwks_refresh", refresh_ms, "15min", 100, 1 * DAY, \
             "Interval between key refreshes. Tokens signed by a removed key " \
             "stop working at the next refresh.", AGAIN), \
    DURATION("jwks_refresh_min", refresh_min_ms, "5s", 100, 1 * HOUR, \
             "Minimum interval between key fetches caused by a failure or by " \
             "a token that no known key verifies.", AGAIN)

#define OWNER struct auth_provider
static const struct settings_entry provider_entries[] = {
    TEXT("issuer", issuer, "",
         "Required value of the iss claim. It may contain {tenant}, and then "
         "so may a jwks URL.", AGAIN),
    LIST("tenants", tenants, "", SETTINGS_LIST_MAX,
         "Names that may stand for {tenant} in issuer, or * for any. In "
         "patterns, ${tenant} is the token's.", AGAIN),
    PROVIDER_KEYS,
    PATHS("secret_files", secret_files, "", JWT_SECRET_COUNT_MAX,
          "Files that each contain a shared secret for HS256, HS384 and HS512, "
          "of at least 32, 48 and 64 bytes. With a secret, public keys are "
          "used only if jwks is set.", AGAIN, INSTEAD("secrets")),
    LIST("secrets", secrets, "", JWT_SECRET_COUNT_MAX,
         "Shared secrets given directly, preferably as ${NAME} environment "
         "variables.", AGAIN),
    TEXT("cookie", cookie, "",
         "Name of a cookie that may hold the token, for event streams, history "
         "and presence. It counts only from the node's own origin, or from one "
         "that is listed by name.", AGAIN),
    TEXT("client_id", client_id, "",
         "Regular expression that aud, azp or client_id must match. With "
         "public keys, a file must set this or audience.", AGAIN),
    LIST("audience", audiences, "", SETTINGS_LIST_MAX,
         "Accepted audiences; aud must contain one of them.", AGAIN),
    LIST("groups", groups, "", SETTINGS_LIST_MAX,
         "Accepted groups; the groups claim (cognito:groups for a user pool) "
         "must contain one of them.", AGAIN),
    CHOICE("token_use", token_use, "any", "any id access",
           "Type of user pool token to accept.", AGAIN),
    DURATION("leeway", leeway_ms, "30s", 0, AUTH_LEEWAY_MS_MAX,
             "Clock skew allowed for nbf and iat.", AGAIN),
    DURATION("expiry_leeway", expiry_leeway_ms, "0", 0, AUTH_LEEWAY_MS_MAX,
             "How long a token is still accepted after it expires.", AGAIN),
    DURATION("iat_ttl", iat_ttl_ms, "0", 0, 3650 * DAY,
             "Maximum token age, measured from iat; 0 relies on exp "
             "alone.", AGAIN),
    DURATION("auth_ttl", auth_ttl_ms, "0", 0, 3650 * DAY,
             "Maximum time since auth_time; 0 relies on exp alone.", AGAIN),
    PATTERNS("publish", patterns[RIGHT_PUBLISH], "",
             "Channels and patterns that the client may publish to. A file "
             "must set at least one permission or role.", AGAIN),
    PATTERNS("subscribe", patterns[RIGHT_SUBSCRIBE], "",
             "Channels and patterns that the client may subscribe to. In all "
             "patterns, ${NAME} is replaced by a claim, and ${NAME|segment} by "
             "what 'weir key segment' prints for it.", AGAIN),
    PATTERNS("history", patterns[RIGHT_HISTORY], "",
             "Channels and patterns whose history the client may read. "
             "Defaults to subscribe.", AGAIN),
    PATTERNS("presence", patterns[RIGHT_PRESENCE], "",
             "Channels and patterns whose presence the client may use. "
             "Defaults to subscribe.", AGAIN),
    PATTERNS("erase", patterns[RIGHT_ERASE], "",
             "Channels and patterns whose events the client may erase.", AGAIN),
    PATTERNS("recheck", patterns[RIGHT_RECHECK], "",
             "Channels and patterns that the client may recheck.", AGAIN),
    TEXT("publish_claim", claims[RIGHT_PUBLISH], "",
         "Claim that lists additional patterns for publish.", AGAIN),
    TEXT("subscribe_claim", claims[RIGHT_SUBSCRIBE], "",
         "Claim that lists additional patterns for subscribe.", AGAIN),
    TEXT("history_claim", claims[RIGHT_HISTORY], "",
         "Claim that lists additional patterns for history.", AGAIN),
    TEXT("presence_claim", claims[RIGHT_PRESENCE], "",
         "Claim that lists additional patterns for presence.", AGAIN),
    TEXT("erase_claim", claims[RIGHT_ERASE], "",
         "Claim that lists additional patterns for erase.", AGAIN),
    TEXT("recheck_claim", claims[RIGHT_RECHECK], "",
         "Claim that lists additional patterns for recheck.", AGAIN),
    PATTERNS("within", within, "*",
             "Patterns that limit all permissions of all tokens from this "
             "provider.", AGAIN),
    COMMON_IDS,
};

static const struct settings_entry iam_entries[] = {
    TEXT("issuer", issuer, "",
         "The AWS account's issuer URL for outbound identity federation, or "
         "https://cognito-identity.amazonaws.com for identity pools; "
         "required.", AGAIN),
    LIST("audience", audiences, "", SETTINGS_LIST_MAX,
         "Audiences that callers request from STS, or IDs of identity pools; "
         "required.", AGAIN),
    LIST("apis", apis, "", SETTINGS_LIST_MAX,
         "IDs or names of the APIs that accept the tokens, or * for all. If "
         "not set, only the default API does.", AGAIN, OPTIONAL),
    PROVIDER_KEYS,
    DURATION("leeway", leeway_ms, "30s", 0, AUTH_LEEWAY_MS_MAX,
             "Clock skew allowed for nbf and iat.", AGAIN),
    PATTERNS("within", within, "*",
             "Patterns that limit the permissions of all roles.", AGAIN),
    COMMON_IDS,
};
#undef OWNER

#define OWNER struct auth_role
static const struct settings_entry role_entries[] = {
    TEXT("claim", claim, AUTH_ROLE_CLAIM,
         "Claim that lists the token's roles, groups or scopes, such as scope "
         "or realm_access.roles.", AGAIN),
    LIST("values", values, "", SETTINGS_LIST_MAX,
         "The role applies if the claim has one of these values. Defaults to "
         "the role's name.", AGAIN, OPTIONAL),
    BOOL("split", split, "true",
         "Treat a claim that is one string as a space-separated list. Turn it "
         "off if the provider's role names contain spaces.", AGAIN),
    PATTERNS("publish", patterns[RIGHT_PUBLISH], "",
             "Channels and patterns that the role adds for publishing.", AGAIN),
    PATTERNS("subscribe", patterns[RIGHT_SUBSCRIBE], "",
             "Channels and patterns that the role adds for subscribing.",
             AGAIN),
    PATTERNS("history", patterns[RIGHT_HISTORY], "",
             "Channels and patterns that the role adds for history. Defaults "
             "to subscribe, unless the provider sets history.", AGAIN),
    PATTERNS("presence", patterns[RIGHT_PRESENCE], "",
             "Channels and patterns that the role adds for presence. Defaults "
             "to subscribe, unless the provider sets presence.", AGAIN),
    PATTERNS("erase", patterns[RIGHT_ERASE], "",
             "Channels and patterns that the role adds for erasing.", AGAIN),
    PATTERNS("recheck", patterns[RIGHT_RECHECK], "",
             "Channels and patterns that the role adds for rechecks.", AGAIN),
};
#undef OWNER

#define OWNER struct auth_account
static const struct settings_entry certificate_entries[] = {
    PATTERNS("publish", patterns[RIGHT_PUBLISH], "",
             "Channels and patterns that the client may publish to. At least "
             "one permission, admin or monitor must be set.", AGAIN),
    PATTERNS("subscribe", patterns[RIGHT_SUBSCRIBE], "",
             "Channels and patterns that the client may subscribe to.", AGAIN),
    PATTERNS("history", patterns[RIGHT_HISTORY], "",
             "Channels and patterns whose history the client may read. "
             "Defaults to subscribe.", AGAIN),
    PATTERNS("presence", patterns[RIGHT_PRESENCE], "",
             "Channels and patterns whose presence the client may use. "
             "Defaults to subscribe.", AGAIN),
    PATTERNS("erase", patterns[RIGHT_ERASE], "",
             "Channels and patterns whose events the client may erase.", AGAIN),
    PATTERNS("recheck", patterns[RIGHT_RECHECK], "",
             "Channels and patterns that the client may recheck.", AGAIN),
    BOOL("admin", admin, "false",
         "Allow administrative operations, and erasing and rechecking any "
         "channel.", AGAIN),
    BOOL("monitor", monitor, "false",
         "Allow reading metrics and status, without payloads or secrets. "
         "Unless admin is set too, the client then has only the channel "
         "permissions that are set.", AGAIN),
};
#undef OWNER
/* clang-format on */

const struct settings_table settings_titled_namespace =
    TABLE("namespace", namespace_entries, settings_namespace);
const struct settings_table settings_titled_sink =
    TABLE("sink", sink_entries, sink_options);
const struct settings_table settings_titled_function =
    TABLE("function", function_entries, settings_function);
const struct settings_table settings_titled_engine =
    TABLE("engine", engine_entries, engine_settings);
const struct settings_table settings_titled_oidc =
    TABLE("auth.oidc", provider_entries, auth_provider);
const struct settings_table settings_titled_user_pool =
    TABLE("auth.user_pool", provider_entries, auth_provider);
const struct settings_table settings_titled_iam =
    TABLE("auth.iam.provider", iam_entries, auth_provider);
const struct settings_table settings_titled_role =
    TABLE("role", role_entries, auth_role);
const struct settings_table settings_titled_certificate =
    TABLE("auth.certificate", certificate_entries, auth_account);

const struct settings_table *const settings_titled_all[] = {
    &settings_titled_namespace,
    &settings_titled_sink,
    &settings_titled_function,
    &settings_titled_oidc,
    &settings_titled_user_pool,
    &settings_titled_iam,
    &settings_titled_certificate,
    &settings_titled_engine,
    NULL};
