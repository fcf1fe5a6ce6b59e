/* SPDX-License-Identifier: Apache-2.0 */
/* Everything that can be wrong with a request, in one table. One fault may have
 * two names, over HTTP and over WebSocket, because AppSync Events gives it two.
 * Names and statuses are for programs and stay; sentences are for people. */
#ifndef PROTO_APPSYNC_PROBLEM_H
#define PROTO_APPSYNC_PROBLEM_H

#include <stdbool.h>

/* X(name, the setting that its refusal names) */
#define PROBLEM_LIMIT_MAP(X)                                                  \
    X(CONNECTION_PUBLISHES, "limits.connection_publishes_per_second")         \
    X(USER_EVENTS, "the namespace's user_limit.events")                       \
    X(USER_BYTES, "the namespace's user_limit.bytes")                         \
    X(KEY_EVENTS, "limits.key_events_per_second, or the key's own limit")     \
    X(KEY_BYTES, "limits.key_bytes_per_second, or the key's own limit")       \
    X(ADDRESS_EVENTS, "limits.address_events_per_second")                     \
    X(ADDRESS_BYTES, "limits.address_bytes_per_second")                       \
    X(NAMESPACE_EVENTS, "the namespace's events_per_second")                  \
    X(NAMESPACE_BYTES, "the namespace's bytes_per_second")                    \
    X(NAMESPACE_LOG, "the namespace's log_bytes_max")                         \
    X(NAMESPACE_CHANNELS, "the namespace's channels_max")                     \
    X(VALUE_BYTES, "the value quota, a quarter of log.bytes_max")             \
    X(VALUE_MEMORY, "the value quota, three quarters of log.index_bytes_max") \
    X(VALUE_USERS, "the users' part of the value quota")                      \
    X(USER_CONNECTIONS, "limits.user_connections_max")                        \
    X(USER_SUBSCRIBES, "limits.user_subscribes_per_minute")                   \
    X(USER_HISTORY, "limits.user_history_bytes_per_second")                   \
    X(ADDRESS_CONNECTIONS, "limits.address_connections_max")                  \
    X(ADDRESS_CONNECTS, "limits.address_connections_per_second")              \
    X(WEBSOCKETS, "limits.websockets_per_second")

/* The setting of PROBLEM_LIMIT_USER_QUOTA, which has another status. */
#define PROBLEM_USER_QUOTA_SETTING "the namespace's user_limit.bytes_per_day"

enum [[nodiscard]] problem{
    PROBLEM_NONE,
    PROBLEM_UNAUTHORIZED,      /* key missing, wrong, expired, foreign */
    PROBLEM_NAMESPACE_UNKNOWN, /* Unauthorized, without a message */
    PROBLEM_FORBIDDEN,         /* the key does not cover the channel */
    PROBLEM_MESSAGE_NOT_JSON,  /* the body or frame */
    PROBLEM_MESSAGE_MALFORMED, /* missing, repeated, mistyped members */
    PROBLEM_ID_MALFORMED,
    PROBLEM_TYPE_UNKNOWN,
    PROBLEM_CHANNEL_MALFORMED,
    PROBLEM_EVENTS_NONE,
    PROBLEM_EVENTS_TOO_MANY,
    PROBLEM_EVENT_NOT_STRING,
    PROBLEM_EVENT_NOT_JSON,
    PROBLEM_EVENT_TOO_LARGE,
    PROBLEM_EVENT_TOO_DEEP,
    PROBLEM_LINE_ENCODING,
    PROBLEM_END_MISPLACED,
    PROBLEM_KEYS_MALFORMED, /* idempotency keys */
    PROBLEM_BODY_TOO_LARGE,
    PROBLEM_KEY_ENDED, /* while what it allowed was open */
    PROBLEM_CODING,    /* a Content-Encoding */
    PROBLEM_BINARY,    /* a binary WebSocket message */
    PROBLEM_SUBSCRIPTION_EXISTS,
    PROBLEM_SUBSCRIPTION_UNKNOWN,
    PROBLEM_SUBSCRIPTIONS_TOO_MANY,
    PROBLEM_REPLAY_MALFORMED, /* not one of the ways to ask for it */
    PROBLEM_SINCE_MALFORMED,
    PROBLEM_RESUME_MALFORMED,
    PROBLEM_END_MALFORMED,
    PROBLEM_STREAM_MALFORMED, /* see struct reader_options */
    PROBLEM_UNTIL_WILDCARD,
    PROBLEM_READER_MALFORMED, /* a filter or an interval; words name the cause
                               */
    PROBLEM_RAW_STREAM,
    PROBLEM_BEFORE_MALFORMED,
    PROBLEM_BEFORE_BEHIND,
    PROBLEM_HISTORY_EVENT_ID,
    PROBLEM_CURSOR_MALFORMED,
    PROBLEM_CURSOR_UNKNOWN, /* foreign, or from the future */
    PROBLEM_CURSOR_UNDECIDED,
    PROBLEM_CURSOR_SOURCE,  /* made for other partitions */
    PROBLEM_WRONG_CELL,     /* source.take lacks a partition of the channel */
    PROBLEM_SOURCE_CHANGED, /* while a subscription was open */
    PROBLEM_KEEP_CHANGED,   /* likewise */
    PROBLEM_KEEP_MIXED,     /* channels of values and of other namespaces */
    PROBLEM_KEEP_BEFORE,    /* values cannot be read backwards */
    PROBLEM_QUERY_MALFORMED,
    PROBLEM_OPTION,          /* a wrong name or type; words name the cause */
    PROBLEM_TOKEN_MALFORMED, /* what a token is asked for with */
    PROBLEM_SUBPROTOCOL,     /* aws-appsync-event-ws was not offered */
    PROBLEM_MEMBER_UNKNOWN,  /* of the cluster */
    PROBLEM_MEMBER_LIVES,    /* who is in reach cannot be forgotten */
    PROBLEM_CONNECTION_MALFORMED,
    PROBLEM_CONNECTION_UNKNOWN,
    PROBLEM_CONNECTION_UNREACHED, /* it may be on a node that is missing */
    PROBLEM_ROUTE_UNKNOWN,
    PROBLEM_CONDITION, /* If-Match */
    PROBLEM_METHOD,
    PROBLEM_BUSY,         /* a bound was met: try again later */
    PROBLEM_NODE_FULL,    /* limits.connections_max is reached */
    PROBLEM_STORAGE,      /* the log cannot take it: full, failing */
    PROBLEM_STORAGE_SENT, /* likewise, but the peers may have it */
    PROBLEM_STORAGE_READ,
    PROBLEM_DISK_STALLED,
    PROBLEM_QUORUM,         /* too few nodes in reach: not taken */
    PROBLEM_QUORUM_TIMEOUT, /* taken here, not known to be safe in time */
    PROBLEM_BEHIND,         /* this node lacks earlier events: not taken */
    PROBLEM_CLOCK,          /* this node's is wrong: not taken */
    PROBLEM_CHAIN_BROKEN,   /* it would overtake a refused one: not taken */
    PROBLEM_EVENTS_BEYOND,  /* more than a setting above five allows */
    PROBLEM_RAW_MALFORMED,
    PROBLEM_RAW_NOT_JSON,
    PROBLEM_RAW_AMBIGUOUS, /* the query and the body both describe a publish */
    PROBLEM_RAW_ENCODING,
    PROBLEM_CHANNEL_MISSING, /* in the body of an HTTP publish */
    PROBLEM_CLOUDEVENT,
    PROBLEM_CLOUDEVENT_CHANNEL,
    PROBLEM_CLOUDEVENT_UTF8,
    PROBLEM_CLOUDEVENT_HEADER,
    PROBLEM_CLOUDEVENT_DATA,
    PROBLEM_READ_ONLY,       /* a source without source.publish */
    PROBLEM_HANDLER_FAILED,  /* no answer, or none that is understood */
    PROBLEM_HANDLER_OUTAGE,  /* of onSubscribe, for a reader that returns */
    PROBLEM_HANDLER_REFUSED, /* with a reason of its own */
    PROBLEM_HANDLER_DENIED,  /* "util.unauthorized" of a subscription */
    PROBLEM_PRESENCE_OFF,
    PROBLEM_PRESENCE_MALFORMED,
    PROBLEM_SINK_MALFORMED,
    PROBLEM_SINK_UNKNOWN,
    PROBLEM_SINK_CONFLICT,
    PROBLEM_TOKEN_ENDED, /* PROBLEM_KEY_ENDED of the other modes */
    PROBLEM_REVOKED,
    PROBLEM_ACCESS_DENIED, /* PROBLEM_FORBIDDEN of AWS_IAM */
    PROBLEM_SIGNATURE,     /* a wrong one, on connect */
    PROBLEM_TEMPORARY_KEY, /* a wrong one, by temporary credentials */
    PROBLEM_NOT_ADMIN,     /* a valid credential, without that permission */
    PROBLEM_NOT_MONITOR,
    PROBLEM_NOT_ADMIN_IAM,
    PROBLEM_NOT_MONITOR_IAM,
    PROBLEM_WILDCARD,
    PROBLEM_PAST_HIDDEN,
    PROBLEM_ORIGIN,
    PROBLEM_HOST,
    PROBLEM_AUTHORIZER, /* who would know cannot be asked */
    PROBLEM_PENDING,    /* is being asked: not an answer, see authorize.h */
    PROBLEM_REVOCATION_MALFORMED,
    PROBLEM_REVOCATIONS_TOO_MANY,
    PROBLEM_REVOCATION_UNKNOWN,
    PROBLEM_ERASURE_MALFORMED,
    PROBLEM_ERASURES_TOO_MANY,
    PROBLEM_ERASURES_SHARE,
    PROBLEM_ERASURE_UNKNOWN,
    PROBLEM_QUESTION_MALFORMED,
    PROBLEM_API_UNKNOWN,
    PROBLEM_API_MISMATCH,
    PROBLEM_API_AMBIGUOUS,
    PROBLEM_HOST_REPLACED,
    PROBLEM_CHANNEL_TOO_LONG, /* with its scope (channel_name.h) */
    PROBLEM_CONTROL_ELSEWHERE,
    PROBLEM_CONSOLE_ELSEWHERE,
#define X(name, setting) PROBLEM_LIMIT_##name,
    PROBLEM_LIMIT_MAP(X)
#undef X
        PROBLEM_LIMIT_USER_QUOTA,
    PROBLEM_COUNT,
};

/* What is said of one case in place of what the table has; "": that. */
struct problem_words {
    char name[64];     /* needs no escapes, in JSON or a header field */
    char message[512]; /* UTF-8 */
    const char *urls;  /* a JSON array, for PROBLEM_WRONG_CELL; or NULL */
};

/* The errorType, such as "BadRequestException". */
const char *problem_name_http(enum problem problem);
const char *problem_name_ws(enum problem problem);

/* The sentence. Where it is empty, answers have no message, as the real
 * service's have none. */
const char *problem_message_http(enum problem problem);
const char *problem_message_ws(enum problem problem);

/* The status of HTTP, which is the errorCode of a connection_error too. */
int problem_status(enum problem problem);

/* Whether a reader's same request can succeed later. */
static inline bool problem_is_transient(enum problem problem)
{
    return problem == PROBLEM_BUSY ||
           problem == PROBLEM_LIMIT_USER_CONNECTIONS ||
           problem == PROBLEM_LIMIT_USER_SUBSCRIBES ||
           problem == PROBLEM_LIMIT_USER_HISTORY ||
           (problem != PROBLEM_HANDLER_FAILED &&
            problem_status(problem) >= 500);
}

#endif
