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
              "The API key has expired: come back with another, or renew in "
              "time with connection_init and authorization"),
    [PROBLEM_NAMESPACE_UNKNOWN] = ALIKE(401, "UnauthorizedException", ""),
    [PROBLEM_FORBIDDEN] = ALIKE(403, "UnauthorizedException", ""),
    [PROBLEM_MESSAGE_NOT_JSON] =
        ALIKE(400,
              "BadRequestException",
              "The message is not valid JSON: send one JSON object in UTF-8"),
    [PROBLEM_MESSAGE_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "The message needs each of its members once and of the right "
              "type: strings type, id and channel, array events, object "
              "authorization with strings in it"),
    [PROBLEM_ID_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "The member id must be 1 to 128 letters, digits, '-', '_' or "
              "'+'"),
    [PROBLEM_TYPE_UNKNOWN] =
        ALIKE(400,
              "UnsupportedOperation",
              "Operation not supported through the realtime channel"),
    [PROBLEM_CHANNEL_MALFORMED] =
        ALIKE(400, "BadRequestException", "Invalid Channel Format"),
    [PROBLEM_EVENTS_NONE] = ALIKE(400,
                                  "BadRequestException",
                                  "The member events must hold 1 to 5 events"),
    [PROBLEM_EVENTS_TOO_MANY] = APART(400,
                                      "BadRequestException",
                                      "InvalidInputError",
                                      "Input exceeded 5 event limit",
                                      "input exceeded 5 event limit"),
    [PROBLEM_EVENT_NOT_STRING] =
        ALIKE(400,
              "BadRequestException",
              "Each event must be a string that holds JSON: stringify it"),
    [PROBLEM_EVENT_NOT_JSON] =
        ALIKE(400,
              "BadRequestException",
              "The text of each event must be valid JSON: stringify it"),
    [PROBLEM_EVENT_TOO_LARGE] = ALIKE(400,
                                      "EventTooLargeException",
                                      "Transformed event is larger than 240KB"),
    [PROBLEM_KEYS_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "Idempotency keys are 1 to 64 characters of visible ASCII: as "
              "many in idempotencyKeys as there are events, or one in one "
              "header Idempotency-Key, not both"),
    [PROBLEM_BODY_TOO_LARGE] =
        ALIKE(413,
              "BadRequestException",
              "The request is over the size limit: send fewer or smaller "
              "events"),
    [PROBLEM_CODING] =
        ALIKE(415,
              "BadRequestException",
              "No content coding is understood: send the body as it is, "
              "without Content-Encoding"),
    [PROBLEM_BINARY] = ALIKE(400,
                             "BadRequestException",
                             "Binary messages are not understood: send text"),
    [PROBLEM_SUBSCRIPTION_EXISTS] =
        ALIKE(400,
              "DuplicatedOperationError",
              "The id already names a subscription of this connection: choose "
              "another"),
    [PROBLEM_SUBSCRIPTION_UNKNOWN] =
        ALIKE(400, "UnknownOperationError", "Unknown operation id"),
    [PROBLEM_SUBSCRIPTIONS_TOO_MANY] =
        ALIKE(400,
              "MaxSubscriptionsReachedError",
              "The connection holds as many subscriptions as it may: "
              "unsubscribe from one first"),
    [PROBLEM_REPLAY_MALFORMED] = ALIKE(
        400,
        "BadRequestException",
        "A replay is asked for with exactly one of after (a cursor), last "
        "(0 to 1000000), seconds, since (2026-01-31T12:00:00Z) or all (true), "
        "and without cursor"),
    [PROBLEM_CURSOR_MALFORMED] =
        ALIKE(400,
              "InvalidCursorError",
              "This is not a cursor, or it was changed on the way"),
    [PROBLEM_CURSOR_UNKNOWN] =
        ALIKE(400,
              "UnknownCursorError",
              "The cursor is of events that have never been here: another "
              "cluster's, or from before its data was lost"),
    [PROBLEM_QUERY_MALFORMED] = ALIKE(
        400,
        "BadRequestException",
        "The query needs channel, and takes limit (1 to 1000), wait (0 to "
        "60) and one of after, last, seconds, since and all, each once"),
    [PROBLEM_TOKEN_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "A token is asked for with {\"seconds\":N}, 1 to 3600, or with "
              "nothing"),
    [PROBLEM_SUBPROTOCOL] =
        ALIKE(400,
              "SubProtocolNotSupportedError",
              "Offer the WebSocket subprotocol aws-appsync-event-ws"),
    [PROBLEM_ROUTE_UNKNOWN] =
        ALIKE(404,
              "NotFoundException",
              "There is nothing at this path: publish to /event, subscribe at "
              "/event/realtime"),
    [PROBLEM_CONDITION] =
        ALIKE(412,
              "BadRequestException",
              "Nothing here has an entity tag: ask without If-Match"),
    [PROBLEM_METHOD] =
        ALIKE(405,
              "BadRequestException",
              "The path does not take this method: see the Allow field"),
    [PROBLEM_BUSY] =
        ALIKE(429, "LimitExceededError", "Too much at once: try again later"),
    [PROBLEM_MEMBER_UNKNOWN] = ALIKE(
        404, "NotFoundException", "No member of the cluster has this identity"),
    [PROBLEM_MEMBER_LIVES] =
        ALIKE(409,
              "ConflictException",
              "This member is still in reach: stop it first; when it died just "
              "now, try again once the others believe so"),
    [PROBLEM_STORAGE] = ALIKE(500,
                              "InternalFailure",
                              "The event could not be stored: try again later"),
    [PROBLEM_STORAGE_READ] = ALIKE(
        500, "InternalFailure", "The log cannot be read: try again later"),
    [PROBLEM_QUORUM] = ALIKE(503,
                             "ServiceUnavailable",
                             "Too few nodes of the cluster are in reach: "
                             "nothing was published, try again later"),
    [PROBLEM_QUORUM_TIMEOUT] =
        ALIKE(503,
              "ServiceUnavailable",
              "Too few nodes of the cluster confirmed in time: the event may "
              "or may not be published later"),
    [PROBLEM_CLOCK] =
        ALIKE(503,
              "ServiceUnavailable",
              "This node's clock is not that of the other nodes: nothing was "
              "published, set it right or publish at another node"),
    [PROBLEM_EVENTS_BEYOND] = ALIKE(
        400,
        "BadRequestException",
        "More events than limits.publish_events_max allows in one publish"),
    [PROBLEM_CLOUDEVENT] =
        ALIKE(400,
              "BadRequestException",
              "A CloudEvent needs specversion 1.0, id, source and type, and "
              "JSON where it says so; a batch is an array of at most 1000"),
    [PROBLEM_CLOUDEVENT_CHANNEL] =
        ALIKE(400,
              "BadRequestException",
              "A CloudEvent needs a channel: in the query, or as its attribute "
              "channel or subject"),
    [PROBLEM_HANDLER_FAILED] =
        ALIKE(502, "HandlerExecutionError", "Unable to process request"),
    [PROBLEM_HANDLER_REFUSED] =
        ALIKE(403, "HandlerExecutionError", "Unable to process request"),
    [PROBLEM_HANDLER_DENIED] =
        APART(401,
              "UnauthorizedException",
              "Unauthorized",
              "You are not authorized to make this call.",
              "You are not authorized to make this call."),
    [PROBLEM_PRESENCE_OFF] =
        ALIKE(400,
              "BadRequestException",
              "The namespace keeps no presence: set presence = true for it"),
    [PROBLEM_PRESENCE_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "Presence is of one channel, without a wildcard: true, or an "
              "object with id (1 to 128 bytes), info (JSON of at most 1024 "
              "bytes and 32 levels) and watch (true or false)"),
    [PROBLEM_SINK_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "This is nothing that can be asked of a sink"),
    [PROBLEM_SINK_UNKNOWN] =
        ALIKE(404, "NotFoundException", "There is no sink of this name"),
    [PROBLEM_SINK_CONFLICT] = ALIKE(409,
                                    "ConflictException",
                                    "The sink stands in a configuration file "
                                    "or a template: change it there"),
    [PROBLEM_TOKEN_ENDED] =
        ALIKE(401, "UnauthorizedException", "Token has expired."),
    [PROBLEM_REVOKED] =
        ALIKE(401,
              "UnauthorizedException",
              "The credential was revoked, or is no longer accepted here"),
    [PROBLEM_ACCESS_DENIED] = APART(
        403, "Forbidden", "AccessDeniedException", "Forbidden", "Forbidden"),
    [PROBLEM_SIGNATURE] =
        ALIKE(400,
              "BadRequestException",
              "The signature does not match: check the access key, and sign "
              "POST /event with the body {} for the service appsync"),
    [PROBLEM_WILDCARD] =
        ALIKE(403,
              "UnauthorizedException",
              "A wildcard is not allowed here: name one channel"),
    [PROBLEM_ORIGIN] = ALIKE(403,
                             "UnauthorizedException",
                             "Pages of this origin are not allowed here"),
    [PROBLEM_HOST] =
        ALIKE(421,
              "BadRequestException",
              "This host name is not served here: see the setting hosts"),
    [PROBLEM_AUTHORIZER] = ALIKE(
        503,
        "ServiceUnavailable",
        "The authorizer or identity provider gives no answer: try again later"),
    [PROBLEM_PENDING] =
        ALIKE(503,
              "ServiceUnavailable",
              "The credential is being checked: try again later"),
    [PROBLEM_REVOCATION_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "A revocation has one of credential (a whole one) and id, and "
              "may have until (Unix seconds, yet to come) or undo"),
    [PROBLEM_REVOCATION_UNKNOWN] =
        ALIKE(404, "NotFoundException", "This was not revoked"),
    [PROBLEM_QUESTION_MALFORMED] =
        ALIKE(400,
              "BadRequestException",
              "The query needs operation: connect or admin; or, with channel, "
              "publish, subscribe, history or presence"),
    [PROBLEM_API_UNKNOWN] =
        ALIKE(404, "NotFoundException", "There is no API with this id"),
    [PROBLEM_CHANNEL_TOO_LONG] =
        ALIKE(400,
              "BadRequestException",
              "A channel of this API has 228 characters at most"),
    [PROBLEM_CONTROL_ELSEWHERE] =
        ALIKE(404,
              "NotFoundException",
              "The control plane is not at this port: see the setting "
              "admin.listen"),
    [PROBLEM_REVOCATIONS_TOO_MANY] =
        ALIKE(409,
              "ConflictException",
              "There are as many revocations as there may be: undo some, or "
              "withdraw their issuer"),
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
