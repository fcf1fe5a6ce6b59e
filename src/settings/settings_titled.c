/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of sections that have a title. */
#include "base/event/event.h"
#include "proto/bridge/webhook.h"
#include "src/io/server/server.h"
#include "src/node/control/auth_rules.h"
#include "src/node/control/namespace.h"
#include "src/node/fanout/subscription.h"
#include "src/node/sink/sink_options.h"
#include "src/settings/settings_rows.h"
#include "src/settings/settings_table.h"

/* clang-format off */
#define HOOK(in, h) \
    BACKEND(in, h.backend, "256", AGAIN), \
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
    MODES("publish_auth", rules.publish_modes, "",
          "The modes for publishing, in place of auth.publish.", AGAIN,
          INSTEAD("publishAuthModes")),
    MODES("subscribe_auth", rules.subscribe_modes, "",
          "The modes for reading, in place of auth.subscribe.", AGAIN,
          INSTEAD("subscribeAuthModes")),
    CHOICE("wildcard", rules.wildcard, "allow", "allow deny",
           "Whether a reader may ask for many channels by a star.", AGAIN),
    LIST("origins", rules.origins, "", SETTINGS_LIST_MAX,
         "Origins of the web pages that may use it, in place of "
         "cors.allowed_origins.", AGAIN, OPTIONAL),
    NUMBER("events_per_second", rules.rates.events_per_s, "0", 0, 1000000000,
           "Events that all together may publish to it at this node; 0 is no "
           "limit.", AGAIN),
    SIZE("bytes_per_second", rules.rates.bytes_per_s, "0", 0, 8 * G,
         "Their bytes; 0 is no limit.", AGAIN),
    SIZE("log_bytes_max", rules.log_bytes_max, "0", 0, 16 * 1024 * G,
         "Bytes that it may have on disk, where events stay until "
         "log.age_max; more publishes are refused; 0 is no limit.", AGAIN),
    NUMBER("channels_max", rules.channels_max, "0", 0, 1000000000,
           "Channels that it may have there; 0 is no limit.", AGAIN),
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
    PATH("code", code_file, "",
         "File of APPSYNC_JS that exports onPublish, onSubscribe or both; "
         "needs the program weir-js.", AGAIN, INSTEAD("codeHandlers")),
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
    TEXT("api", api, "",
         "The id of their API; without it, the default one.", AGAIN,
         INSTEAD("ApiId")),
    BACKEND("", backend, "8", AGAIN),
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

#define OWNER struct settings_function
static const struct settings_entry function_entries[] = {
    BACKEND("", backend, "256", AGAIN),
};
#undef OWNER

#define OWNER struct auth_provider
static const struct settings_entry provider_entries[] = {
    TEXT("issuer", issuer, "",
         "What its tokens have as iss.", AGAIN),
    PATH("jwks", jwks, "",
         "File or URL of its public keys; without it, the issuer is asked.",
         AGAIN),
    DURATION("jwks_refresh", refresh_ms, "15min", 100, 1 * DAY,
             "How often they are fetched again; what a key that is gone has "
             "signed ends then.", AGAIN),
    DURATION("jwks_refresh_min", refresh_min_ms, "5s", 100, 1 * HOUR,
             "How often at most, for tokens with an unknown key id or after "
             "a failure.", AGAIN),
    TEXT("client_id", client_id, "",
         "A regular expression that aud, azp or client_id has to match.",
         AGAIN),
    LIST("audience", audiences, "", SETTINGS_LIST_MAX,
         "One of which aud has to have.", AGAIN),
    LIST("groups", groups, "", SETTINGS_LIST_MAX,
         "One of which the claim groups, of a user pool cognito:groups, has "
         "to have.", AGAIN),
    CHOICE("token_use", token_use, "any", "any id access",
           "Which tokens of a user pool are taken.", AGAIN),
    DURATION("leeway", leeway_ms, "30s", 0, AUTH_LEEWAY_MS_MAX,
             "How far nbf and iat may be ahead of this clock.", AGAIN),
    DURATION("expiry_leeway", expiry_leeway_ms, "0", 0, AUTH_LEEWAY_MS_MAX,
             "How long a token holds past its end.", AGAIN),
    DURATION("iat_ttl", iat_ttl_ms, "0", 0, 3650 * DAY,
             "How long after iat it ends at the latest; 0 leaves that to "
             "exp.", AGAIN),
    DURATION("auth_ttl", auth_ttl_ms, "0", 0, 3650 * DAY,
             "The same after auth_time.", AGAIN),
    PATTERNS("publish", patterns[RIGHT_PUBLISH], "",
             "Channels and patterns to which it may publish; where no right "
             "at all is set it has them all, else only those that are.",
             AGAIN),
    PATTERNS("subscribe", patterns[RIGHT_SUBSCRIBE], "",
             "To which it may subscribe; in each, ${NAME} is a claim.", AGAIN),
    PATTERNS("history", patterns[RIGHT_HISTORY], "",
             "Whose past it may read; as subscribe, when not set.", AGAIN),
    PATTERNS("presence", patterns[RIGHT_PRESENCE], "",
             "Whose presence it may use; as subscribe, when not set.", AGAIN),
    TEXT("publish_claim", claims[RIGHT_PUBLISH], "",
         "The claim that lists more patterns for publish.", AGAIN),
    TEXT("subscribe_claim", claims[RIGHT_SUBSCRIBE], "",
         "The claim that lists more patterns for subscribe.", AGAIN),
    TEXT("history_claim", claims[RIGHT_HISTORY], "",
         "The claim that lists more patterns for history.", AGAIN),
    TEXT("presence_claim", claims[RIGHT_PRESENCE], "",
         "The claim that lists more patterns for presence.", AGAIN),
    PATTERNS("within", within, "*",
             "Patterns outside of which no token has any right.", AGAIN),
};
#undef OWNER

#define OWNER struct auth_account
static const struct settings_entry certificate_entries[] = {
    PATTERNS("publish", patterns[RIGHT_PUBLISH], "",
             "Channels and patterns to which it may publish; where no right "
             "at all is set it has them all, else only those that are.",
             AGAIN),
    PATTERNS("subscribe", patterns[RIGHT_SUBSCRIBE], "",
             "To which it may subscribe.", AGAIN),
    PATTERNS("history", patterns[RIGHT_HISTORY], "",
             "Whose past it may read; as subscribe, when not set.", AGAIN),
    PATTERNS("presence", patterns[RIGHT_PRESENCE], "",
             "Whose presence it may use; as subscribe, when not set.", AGAIN),
    BOOL("admin", admin, "false",
         "Whether it may use what is for administrators.", AGAIN),
};
#undef OWNER
/* clang-format on */

const struct settings_table settings_titled_namespace =
    TABLE("namespace", namespace_entries);
const struct settings_table settings_titled_sink = TABLE("sink", sink_entries);
const struct settings_table settings_titled_function =
    TABLE("function", function_entries);
const struct settings_table settings_titled_oidc =
    TABLE("auth.oidc", provider_entries);
const struct settings_table settings_titled_user_pool =
    TABLE("auth.user_pool", provider_entries);
const struct settings_table settings_titled_certificate =
    TABLE("auth.certificate", certificate_entries);

const struct settings_table *const settings_titled_all[] = {
    &settings_titled_namespace,
    &settings_titled_sink,
    &settings_titled_function,
    &settings_titled_oidc,
    &settings_titled_user_pool,
    &settings_titled_certificate,
    NULL};
