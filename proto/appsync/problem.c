/* SPDX-License-Identifier: Apache-2.0 */
/* Names and sentences that AppSync Events is known to use stand as it uses
 * them; the others say in one sentence what to change. */
#include "proto/appsync/problem.h"

#include "base/check.h"

struct problem_row {
    int status;
    const char *name_http;
    const char *name_ws;
    const char *message_http;
    const char *message_ws;
};

/* A row that reads the same over HTTP and over WebSocket, and one that does
 * not. */
#define ALIKE(status, name, message)         \
    {                                        \
        status, name, name, message, message \
    }
#define BAD(message) ALIKE(400, "BadRequestException", message)
#define UNAVAILABLE(message) ALIKE(503, "ServiceUnavailable", message)
#define LACKS(name) "The credential lacks the " name " permission"
#define APART(status, http, ws, message_http, message_ws) \
    {                                                     \
        status, http, ws, message_http, message_ws        \
    }

static const struct problem_row table[PROBLEM_COUNT] = {
    [PROBLEM_NONE] = ALIKE(200, "", ""),
    [PROBLEM_UNAUTHORIZED] = ALIKE(401,
                                   "UnauthorizedException",
                                   "You are not authorized to make this call."),
    [PROBLEM_KEY_ENDED] =
        ALIKE(401,
              "UnauthorizedException",
              "The API key has expired: reconnect with a new key, or renew "
              "before expiry with connection_init"),
    [PROBLEM_NAMESPACE_UNKNOWN] = ALIKE(401, "UnauthorizedException", ""),
    [PROBLEM_FORBIDDEN] = ALIKE(403, "UnauthorizedException", ""),
    [PROBLEM_MESSAGE_NOT_JSON] =
        BAD("The message is not valid JSON: send one JSON object in UTF-8, "
            "without a byte order mark"),
    [PROBLEM_MESSAGE_MALFORMED] =
        BAD("Invalid message: type, id and channel must be strings, events an "
            "array and authorization an object of strings, each given once"),
    [PROBLEM_ID_MALFORMED] =
        BAD("The id must be 1 to 128 letters, digits, '-', '_' or '+'"),
    [PROBLEM_TYPE_UNKNOWN] =
        ALIKE(400,
              "UnsupportedOperation",
              "Operation not supported through the realtime channel"),
    [PROBLEM_CHANNEL_MALFORMED] = BAD("Invalid Channel Format"),
    [PROBLEM_EVENTS_NONE] = BAD("The events array must contain 1 to 5 events"),
    [PROBLEM_EVENTS_TOO_MANY] = APART(400,
                                      "BadRequestException",
                                      "InvalidInputError",
                                      "Input exceeded 5 event limit",
                                      "input exceeded 5 event limit"),
    [PROBLEM_EVENT_NOT_STRING] =
        BAD("Each event must be a string that contains JSON: stringify it"),
    [PROBLEM_EVENT_NOT_JSON] =
        BAD("The text of each event must be valid JSON: stringify it"),
    [PROBLEM_EVENT_TOO_LARGE] = ALIKE(400,
                                      "EventTooLargeException",
                                      "Transformed event is larger than 240KB"),
    [PROBLEM_EVENT_TOO_DEEP] =
        BAD("An event is nested too deeply: the limit is 128 levels"),
    [PROBLEM_LINE_ENCODING] =
        BAD("The line is UTF-16 or UTF-32: send NDJSON in UTF-8"),
    [PROBLEM_END_MISPLACED] =
        BAD("end can be in the query once, and only with channel and the "
            "content type application/x-ndjson: otherwise put it in the body "
            "of a publish"),
    [PROBLEM_KEYS_MALFORMED] =
        BAD("Idempotency keys must be 1 to 64 visible ASCII characters: send "
            "one per event in idempotencyKeys, or one Idempotency-Key "
            "header, not both"),
    [PROBLEM_BODY_TOO_LARGE] = ALIKE(
        413,
        "BadRequestException",
        "The request exceeds the size limit: send fewer or smaller events"),
    [PROBLEM_CODING] =
        ALIKE(415,
              "BadRequestException",
              "Content-Encoding is not supported: send the body uncompressed"),
    [PROBLEM_BINARY] = BAD("Binary messages are not supported: send text"),
    [PROBLEM_SUBSCRIPTION_EXISTS] =
        ALIKE(400,
              "DuplicatedOperationError",
              "This connection already has a subscription with this id: choose "
              "another id"),
    [PROBLEM_SUBSCRIPTION_UNKNOWN] =
        ALIKE(400, "UnknownOperationError", "Unknown operation id"),
    [PROBLEM_SUBSCRIPTIONS_TOO_MANY] =
        ALIKE(400,
              "MaxSubscriptionsReachedError",
              "The connection has reached its subscription limit: unsubscribe "
              "from a channel first"),
    [PROBLEM_REPLAY_MALFORMED] =
        BAD("A replay request needs exactly one of after (a cursor), last (0 "
            "to 1000000), seconds, since (2026-01-31T12:00:00Z), all (true) or "
            "complete (true), and must not include cursor"),
    [PROBLEM_SINCE_MALFORMED] =
        BAD("since must be an RFC 3339 time from 1970 on, such as "
            "2026-01-31T12:00:00Z or 2026-01-31T13:00:00+01:00"),
    [PROBLEM_RESUME_MALFORMED] =
        BAD("weir-resume must be a random value of 16 to 128 characters"),
    [PROBLEM_CURSOR_MALFORMED] =
        ALIKE(400,
              "InvalidCursorError",
              "The cursor is invalid: send it exactly as you received it"),
    [PROBLEM_CURSOR_UNKNOWN] =
        ALIKE(400,
              "UnknownCursorError",
              "The cursor is from another cluster, or from before this cluster "
              "lost its data: start again without it"),
    [PROBLEM_CURSOR_UNDECIDED] = UNAVAILABLE(
        "This node does not know the cursor, and reaches none of its "
        "peers: try again, or ask another node"),
    [PROBLEM_CURSOR_SOURCE] =
        ALIKE(400,
              "UnknownCursorError",
              "The cursor is for other channels, or from before the source of "
              "their namespace changed: start again without it"),
    [PROBLEM_WRONG_CELL] =
        ALIKE(421,
              "WrongCellError",
              "source.take of this cell no longer lists a partition of the "
              "channel: connect to a cell that takes it"),
    [PROBLEM_SOURCE_CHANGED] =
        UNAVAILABLE("The source of the namespace has changed: subscribe again"),
    [PROBLEM_KEEP_CHANGED] = UNAVAILABLE(
        "The namespace's keep setting has changed: subscribe again"),
    [PROBLEM_KEEP_MIXED] =
        BAD("Channels of a namespace with keep = latest cannot share a stream "
            "with channels of other namespaces: open a stream for each kind"),
    [PROBLEM_KEEP_BEFORE] =
        BAD("before does not apply to a namespace with keep = latest, which "
            "has no earlier events: read its values forwards"),
    [PROBLEM_END_MALFORMED] = BAD("The stream has not ended"),
    [PROBLEM_STREAM_MALFORMED] =
        BAD("batch must be true or false, and until must be end"),
    [PROBLEM_RAW_STREAM] =
        BAD("raw excludes batch, and name must have 1 to 64 letters, digits "
            "or characters of _-.: and must not be end, error, events, gap, "
            "isolation, live, open or presence"),
    [PROBLEM_UNTIL_WILDCARD] =
        BAD("until=end needs exactly one channel, without a wildcard"),
    [PROBLEM_READER_MALFORMED] = BAD("filter or intervalMs is not valid"),
    [PROBLEM_BEFORE_MALFORMED] =
        BAD("before can be given once, and not with after, last, seconds, "
            "since, all, until or wait: limit sets the size of its page"),
    [PROBLEM_HISTORY_EVENT_ID] =
        BAD("History does not read Last-Event-ID: pass the cursor as after, "
            "or use /event/stream"),
    [PROBLEM_BEFORE_BEHIND] = UNAVAILABLE(
        "This node does not have all events before the cursor yet: try "
        "again, or ask another node"),
    [PROBLEM_QUERY_MALFORMED] =
        BAD("The query needs channel, and accepts limit (1 to 1000), wait (0 "
            "to 60), until, batch, filter (a JSON object) and one of after, "
            "before, last, seconds, since and all, each at most once. To "
            "publish, use POST"),
    [PROBLEM_OPTION] = BAD("An option has a wrong name or type"),
    [PROBLEM_TOKEN_MALFORMED] =
        BAD("The body of a token request must be empty or {\"seconds\":N}, "
            "with N from 1 to 3600"),
    [PROBLEM_SUBPROTOCOL] =
        ALIKE(400,
              "SubProtocolNotSupportedError",
              "Offer the WebSocket subprotocol aws-appsync-event-ws"),
    [PROBLEM_ROUTE_UNKNOWN] = ALIKE(
        404,
        "NotFoundException",
        "Unknown path: publish to /event, or subscribe at /event/realtime"),
    [PROBLEM_CONDITION] = ALIKE(
        412,
        "BadRequestException",
        "This resource has no entity tag: send the request without If-Match"),
    [PROBLEM_METHOD] =
        ALIKE(405,
              "BadRequestException",
              "This method is not allowed for this path: see the Allow header"),
    [PROBLEM_BUSY] =
        ALIKE(429, "LimitExceededError", "The server is busy: try again later"),
    [PROBLEM_NODE_FULL] = UNAVAILABLE(
        "This node has reached limits.connections_max: try again later"),
    [PROBLEM_CONNECTION_MALFORMED] =
        BAD("The body must be a JSON object with either id, the UUID of a "
            "connection, or user (1 to 255 bytes) and optionally api, the ID "
            "of an API"),
    [PROBLEM_CONNECTION_UNKNOWN] =
        ALIKE(404,
              "NotFoundException",
              "No node has an open connection with this ID"),
    [PROBLEM_CONNECTION_UNREACHED] = UNAVAILABLE(
        "The connection was not found, but it may be on a node that did "
        "not respond"),
    [PROBLEM_MEMBER_UNKNOWN] =
        ALIKE(404,
              "NotFoundException",
              "The cluster has no member with this node ID"),
    [PROBLEM_MEMBER_LIVES] =
        ALIKE(409,
              "ConflictException",
              "This member is still reachable: stop it first, or try again "
              "after the cluster has marked it dead"),
    [PROBLEM_STORAGE] = ALIKE(500,
                              "InternalFailure",
                              "The event could not be stored: try again later"),
    [PROBLEM_STORAGE_SENT] = UNAVAILABLE(
        "This node's disk write failed: the event may or may not be "
        "published later"),
    [PROBLEM_STORAGE_READ] = ALIKE(
        500, "InternalFailure", "The log cannot be read: try again later"),
    [PROBLEM_DISK_STALLED] = UNAVAILABLE(
        "This node's disk has stopped responding: ask another node"),
    [PROBLEM_QUORUM] =
        UNAVAILABLE("Too few cluster nodes are reachable: nothing was "
                    "published, try again later"),
    [PROBLEM_QUORUM_TIMEOUT] = UNAVAILABLE(
        "Too few cluster nodes confirmed in time: the event may or may "
        "not be published later"),
    [PROBLEM_BEHIND] = UNAVAILABLE(
        "This node could not catch up with the cluster in time: nothing "
        "was published, retry or publish at another node"),
    [PROBLEM_CLOCK] = UNAVAILABLE(
        "This node's clock differs from the other nodes: nothing was "
        "published, correct the clock or publish to another node"),
    [PROBLEM_CHAIN_BROKEN] = ALIKE(
        503, "ChainBrokenError", "Another publish was refused: resend this"),
    [PROBLEM_READ_ONLY] =
        BAD("This namespace only reads its events from an engine: write to "
            "the engine's topic, or set source.publish = true"),
    [PROBLEM_EVENTS_BEYOND] =
        BAD("The publish has more events than limits.publish_events_max "
            "allows: send fewer"),
    [PROBLEM_RAW_MALFORMED] = BAD("A raw publish needs channel=NAME in its "
                                  "query, for each of 1 to 1000 channels"),
    [PROBLEM_RAW_AMBIGUOUS] =
        BAD("The query names a channel, and the body has events for another "
            "channel or with other members. Add raw=true to publish the body "
            "as one event, or remove the channel from the query"),
    [PROBLEM_RAW_NOT_JSON] =
        BAD("The body is not valid JSON: send one value, with double quotes "
            "around names and strings. Plain text needs raw=true and a text/* "
            "content type"),
    [PROBLEM_RAW_ENCODING] =
        BAD("The body is not UTF-8: convert it, and name no other charset"),
    [PROBLEM_CHANNEL_MISSING] =
        BAD("The publish has no channel: put channel=NAME in the query, or "
            "send an object with channel (a string) and events"),
    [PROBLEM_CLOUDEVENT] =
        BAD("A CloudEvent is a JSON object with specversion 1.0, id, source "
            "and type; a batch is an array of at most 1000"),
    [PROBLEM_CLOUDEVENT_CHANNEL] =
        BAD("A CloudEvent needs a channel: set it in the query, or in the "
            "channel or subject attribute"),
    [PROBLEM_CLOUDEVENT_UTF8] =
        BAD("The attributes of a CloudEvent must be valid UTF-8, also after "
            "percent-decoding"),
    [PROBLEM_CLOUDEVENT_HEADER] =
        BAD("A ce- header must name an attribute, not data, and have one "
            "value"),
    [PROBLEM_CLOUDEVENT_DATA] =
        BAD("A CloudEvent has either data or valid data_base64, its content "
            "type is a string, and a JSON content type needs valid JSON"),
    [PROBLEM_HANDLER_FAILED] =
        ALIKE(502, "HandlerExecutionError", "Unable to process request"),
    [PROBLEM_HANDLER_OUTAGE] =
        UNAVAILABLE("The onSubscribe handler is unavailable: try again later"),
    [PROBLEM_HANDLER_REFUSED] =
        ALIKE(403, "HandlerExecutionError", "Unable to process request"),
    [PROBLEM_HANDLER_DENIED] =
        APART(401,
              "UnauthorizedException",
              "Unauthorized",
              "You are not authorized to make this call.",
              "You are not authorized to make this call."),
    [PROBLEM_PRESENCE_OFF] = BAD("Presence is disabled for this namespace: "
                                 "set presence = true to enable it"),
    [PROBLEM_PRESENCE_MALFORMED] =
        BAD("Presence needs a single channel, without a wildcard, and must "
            "be true or an object with id (1 to 128 bytes), info (JSON, at "
            "most 1024 bytes and 32 levels) and watch (true or false)"),
    [PROBLEM_SINK_MALFORMED] =
        BAD("Invalid sink request: check the action and its parameters"),
    [PROBLEM_SINK_UNKNOWN] =
        ALIKE(404, "NotFoundException", "There is no sink with this name"),
    [PROBLEM_SINK_CONFLICT] = ALIKE(409,
                                    "ConflictException",
                                    "The sink is defined in a configuration "
                                    "file or a template: change it there"),
    [PROBLEM_TOKEN_ENDED] =
        ALIKE(401, "UnauthorizedException", "Token has expired."),
    [PROBLEM_REVOKED] =
        ALIKE(401,
              "UnauthorizedException",
              "The credential was revoked or is no longer accepted"),
    [PROBLEM_ACCESS_DENIED] = APART(
        403, "Forbidden", "AccessDeniedException", "Forbidden", "Forbidden"),
    [PROBLEM_SIGNATURE] =
        BAD("The signature does not match: check the access key, and sign "
            "POST /event with the body {} for the service appsync"),
    [PROBLEM_TEMPORARY_KEY] =
        ALIKE(401,
              "UnauthorizedException",
              "You are not authorized to make this call. weir cannot verify "
              "the temporary credentials of a role or an identity pool: sign "
              "with one of the node's access keys, or configure an "
              "auth.iam.provider and send a token, such as one from STS "
              "GetWebIdentityToken"),
    [PROBLEM_NOT_ADMIN] = ALIKE(401, "UnauthorizedException", LACKS("admin")),
    [PROBLEM_NOT_MONITOR] =
        ALIKE(401, "UnauthorizedException", LACKS("monitor")),
    [PROBLEM_NOT_ADMIN_IAM] = APART(403,
                                    "Forbidden",
                                    "AccessDeniedException",
                                    LACKS("admin"),
                                    LACKS("admin")),
    [PROBLEM_NOT_MONITOR_IAM] = APART(403,
                                      "Forbidden",
                                      "AccessDeniedException",
                                      LACKS("monitor"),
                                      LACKS("monitor")),
    [PROBLEM_WILDCARD] =
        ALIKE(403,
              "UnauthorizedException",
              "Wildcards are not allowed here: specify a single channel"),
    [PROBLEM_PAST_HIDDEN] =
        ALIKE(403,
              "UnauthorizedException",
              "This namespace shows no past events: to allow history and "
              "replay, give it the tag weir:history with the value true"),
    [PROBLEM_ORIGIN] = ALIKE(403,
                             "UnauthorizedException",
                             "Requests from this origin are not allowed"),
    [PROBLEM_HOST] =
        ALIKE(421,
              "BadRequestException",
              "This host name is not served here: see the hosts setting"),
    [PROBLEM_AUTHORIZER] =
        UNAVAILABLE("The authorizer or identity provider is not "
                    "responding: try again later"),
    [PROBLEM_PENDING] =
        UNAVAILABLE("The credential is being checked: try again later"),
    [PROBLEM_REVOCATION_MALFORMED] = BAD(
        "A revocation needs either credential (the complete credential) or id "
        "(all that have it), "
        "and may have until (a future time, in Unix seconds or RFC 3339) or "
        "undo (true or false)"),
    [PROBLEM_REVOCATION_UNKNOWN] =
        ALIKE(404, "NotFoundException", "This credential or id is not revoked"),
    [PROBLEM_ERASURE_MALFORMED] = BAD(
        "An erasure takes one channel, up to 100 identifiers of events, and no "
        "other parameter; its status takes the channel and its id"),
    [PROBLEM_ERASURES_TOO_MANY] =
        ALIKE(409,
              "ConflictException",
              "The erasure limit is reached: finalize a pending upgrade, or "
              "look for log.scrub_failed and log.archive_failed in the log"),
    [PROBLEM_ERASURES_SHARE] = ALIKE(
        429,
        "LimitExceededError",
        "The list of erasures has no room for this user: try again later"),
    [PROBLEM_ERASURE_UNKNOWN] = ALIKE(
        404, "NotFoundException", "The channel has no erasure with this id"),
    [PROBLEM_QUESTION_MALFORMED] =
        BAD("The query needs an operation: connect, monitor or admin, or "
            "publish, subscribe, history, presence, erase or recheck with a "
            "channel"),
    [PROBLEM_API_UNKNOWN] =
        ALIKE(404, "NotFoundException", "There is no API with this id"),
    [PROBLEM_API_MISMATCH] =
        BAD("The host in the authorization object belongs to another API "
            "than this connection"),
    [PROBLEM_API_AMBIGUOUS] =
        BAD("This request fits several APIs: start its path with /apis/ID or "
            "/apis/default, or give each API a host name with admin.dns"),
    [PROBLEM_HOST_REPLACED] =
        ALIKE(421,
              "BadRequestException",
              "A proxy replaced the Host header, which selects the API: "
              "configure the proxy to pass it on"),
    [PROBLEM_CHANNEL_TOO_LONG] =
        BAD("Channel names in this API are limited to 228 characters"),
    [PROBLEM_CONTROL_ELSEWHERE] =
        ALIKE(404,
              "NotFoundException",
              "The control plane is not served on this port: use the address "
              "in admin.listen"),
    [PROBLEM_CONSOLE_ELSEWHERE] =
        ALIKE(404,
              "NotFoundException",
              "The console is not served on this port: set admin.listen, and "
              "open /console at that address"),
    [PROBLEM_REVOCATIONS_TOO_MANY] =
        ALIKE(409,
              "ConflictException",
              "The revocation limit is reached: repeat the request with "
              "--force (in JSON, set force to true), and raise "
              "limits.revocations_max"),
    /* It can last for hours, and clients retry 429 and LimitExceededError. */
    [PROBLEM_LIMIT_USER_QUOTA] =
        ALIKE(403,
              "QuotaExceededError",
              "Quota exceeded: " PROBLEM_USER_QUOTA_SETTING),
#define X(name, setting)     \
    [PROBLEM_LIMIT_##name] = \
        ALIKE(429, "LimitExceededError", "Limit exceeded: " setting),
    PROBLEM_LIMIT_MAP(X)
#undef X

};

static const struct problem_row *entry_of(enum problem problem)
{
    check((unsigned)problem < PROBLEM_COUNT);
    return &table[problem];
}

const char *problem_name_http(enum problem problem)
{
    return entry_of(problem)->name_http;
}

const char *problem_name_ws(enum problem problem)
{
    return entry_of(problem)->name_ws;
}

const char *problem_message_http(enum problem problem)
{
    return entry_of(problem)->message_http;
}

const char *problem_message_ws(enum problem problem)
{
    return entry_of(problem)->message_ws;
}

int problem_status(enum problem problem)
{
    return entry_of(problem)->status;
}
