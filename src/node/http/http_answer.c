/* SPDX-License-Identifier: Apache-2.0 */
/* The fields that answers begin with, and what comes after an answer. */
#include "src/node/http/http_answer.h"

#include "base/check.h"
#include "base/larger.h"
#include "proto/appsync/answer.h"
#include "proto/http/http_body.h"
#include "proto/http/http_reply.h"
#include "proto/http/http_request.h"
#include "proto/json/json_edit.h"
#include "src/node/client/arrival.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/shard_options.h"
#include "src/node/http/http_parser.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

/* Most responses fit, so their buffer is allocated once. */
#define USUAL_BYTES ((size_t)512)

/* Headers that clients send; a browser asks before it sends them. */
#define ALLOW_HEADERS                                                   \
    "content-type,x-api-key,authorization,x-amz-date,x-amz-user-agent," \
    "x-amz-security-token,idempotency-key"

/* Where the key belongs. No browser knows the scheme, so none asks its user for
 * a password (RFC 9110, 11.6.1). */
#define CHALLENGE "ApiKey realm=\"weir\", field=\"x-api-key\""
#define BEARER "Bearer realm=\"weir\""
#define INVALID_TOKEN BEARER ", error=\"invalid_token\""

/* What is repeated to the client must be plain text: a field may hold any byte
 * from 0x80 on, and one of a request that failed whatever it failed for. */
static bool plain(struct bytes text)
{
    return text.len > 0 && http_head_plain_len(text) == text.len;
}

/* Fetch standard, "HTTP extensions": a page may read the answer when its own
 * origin is named. With cookies or a client certificate, it may only if the
 * settings name it too. */
static void origin_fields(struct client *c, struct buffer *out)
{
    const struct shard_rules *rules = shard_api_of(c);
    enum arrival_origin welcome;
    struct bytes origin;

    if (rules->origins.count + rules->namespaces->origins.count == 0) {
        return;
    }
    origin = http_request_field(c->request, "origin");
    welcome =
        plain(origin)
            ? arrival_origin(c, arrival_origin_name(c->shard, origin), NULL)
            : ARRIVAL_FOREIGN;
    /* Also of an answer without: another page's differs from it (RFC 9110,
     * 12.5.5). */
    buffer_text(out, "vary: origin\r\n");
    if (welcome == ARRIVAL_FOREIGN) {
        return;
    }
    if (welcome == ARRIVAL_NAMED) {
        http_reply_field(
            out, "access-control-allow-credentials", bytes_text("true"));
    }
    http_reply_field(out, "access-control-allow-origin", origin);
    http_reply_field(out,
                     "access-control-expose-headers",
                     bytes_text("x-amzn-errortype, retry-after"));
}

/* RFC 9110, 6.6.1; printed once a second. */
static struct bytes date(struct shard *shard, struct moment now)
{
    uint64_t unix_s = now.wall_ms / 1000;

    if (shard->date_s != unix_s || shard->date[0] == 0) {
        http_date_print(unix_s, shard->date);
        shard->date_s = unix_s;
    }
    return bytes_of(shard->date, sizeof(shard->date));
}

/* RFC 9112, 9.3 and 9.6: the last answer says that it is, and one to HTTP/1.0
 * that it is not. After drain_dismiss(), the retry of a 503 needs a new
 * connection, for which a TCP balancer can choose another node. */
static void connection_field(struct client *c, int status, struct buffer *out)
{
    if (c->shard->draining || c->peer_done ||
        (status == 503 && c->shard->dismissed)) {
        c->keep_alive = false;
    }
    if (!c->keep_alive) {
        http_reply_field(out, "Connection", bytes_text("close"));
    } else if (http_request_1_0(c->request)) {
        http_reply_field(out, "Connection", bytes_text("keep-alive"));
    }
}

struct buffer *http_answer_begin(struct client *client,
                                 struct moment now,
                                 int status,
                                 const char *cache)
{
    uint64_t hsts_ms = client->shard->options.rules.auth->options.hsts_ms;
    struct buffer *out = client_output(client);

    if (out->capacity == 0) {
        (void)buffer_reserve(out, smaller(USUAL_BYTES, out->cap));
    }
    http_reply_begin(out, status);
    buffer_text(out, "date: ");
    buffer_append(out, date(client->shard, now));
    buffer_text(out, "\r\ncache-control: ");
    buffer_text(out, cache);
    buffer_text(out, "\r\n");
    connection_field(client, status, out);
    origin_fields(client, out);
    if (hsts_ms > 0 && (client->secure || client->forwarded)) { /* RFC 6797 */
        buffer_printf(out,
                      "strict-transport-security: max-age=%" PRIu64 "\r\n",
                      hsts_ms / 1000);
    }
    return out;
}

void http_answer_done(struct client *c, struct moment now)
{
    shard_count(c->shard, http_requests, 1);
    if (!c->keep_alive) {
        client_finish(c);
        return;
    }
    http_request_next(c->request);
    c->route = NULL;
    c->controls = false;
    c->state = CLIENT_HTTP_IDLE;
    client_wait_stop(c);
    client_wait_start(c, CLIENT_WAIT_IDLE, now);
}

void http_answer_end(struct client *client,
                     struct moment now,
                     struct bytes body)
{
    struct buffer *out = client_output(client);

    http_reply_body(out, body, client->head_only);
    check(!out->overflowed);
    http_answer_done(client, now);
}

/* Nothing here has an entity tag or a date of its last change: a list of tags
 * never matches, "*" always does, and dates are no condition. */
bool http_answer_condition(struct client *client, struct moment now)
{
    enum http_request_method method = http_request_method(client->request);
    struct bytes match;
    struct bytes none;

    if (method != HTTP_REQUEST_GET && method != HTTP_REQUEST_HEAD) {
        return false;
    }
    match = http_request_field(client->request, "if-match");
    none = http_request_field(client->request, "if-none-match");
    if (match.data != NULL && !bytes_equal_text(match, "*")) {
        http_answer_problem(client, now, PROBLEM_CONDITION, NULL, NULL);
        return true;
    }
    if (bytes_equal_text(none, "*")) {
        http_reply_end(
            http_answer_begin(client, now, 304, HTTP_ANSWER_CACHE_NOT));
        http_answer_done(client, now);
        return true;
    }
    return false;
}

void http_answer(struct client *client,
                 struct moment now,
                 int status,
                 const char *content_type,
                 struct bytes body)
{
    struct buffer *out;

    if (status == 200 && http_answer_condition(client, now)) {
        return;
    }
    out = http_answer_begin(client, now, status, HTTP_ANSWER_CACHE_NOT);
    if (body.len > 0) {
        buffer_text(out, "content-type: ");
        buffer_text(out, content_type);
        buffer_text(out, "\r\n");
    }
    http_answer_end(client, now, body);
}

enum problem http_answer_json(struct client *client,
                              struct moment now,
                              struct bytes body)
{
    http_answer(client, now, 200, "application/json", body);
    return PROBLEM_NONE;
}

/* An API that takes tokens adds the challenge of RFC 6750, 3. It shares one
 * header with the other, because many clients read only one. */
static struct bytes challenge(const struct client *c, enum problem problem)
{
    const struct auth_rules *auth = shard_api_of(c)->auth;

    if (auth_rules_provider(auth, 0) == NULL && auth->lambda == NULL) {
        return bytes_text(CHALLENGE);
    }
    if (problem == PROBLEM_TOKEN_ENDED) {
        return bytes_text(
            INVALID_TOKEN
            ", error_description=\"Token has expired.\", " CHALLENGE);
    }
    return problem != PROBLEM_NAMESPACE_UNKNOWN &&
                   http_request_field(c->request, "authorization").len > 0
               ? bytes_text(INVALID_TOKEN ", " CHALLENGE)
               : bytes_text(BEARER ", " CHALLENGE);
}

const char *http_answer_hint(const struct client *c, enum problem problem)
{
    if (problem == PROBLEM_FORBIDDEN) {
        return authorize_denial(c);
    }
    /* Other methods may have a cookie or a stream token instead. */
    if (problem == PROBLEM_UNAUTHORIZED &&
        http_request_method(c->request) == HTTP_REQUEST_POST &&
        http_request_field(c->request, "x-api-key").len == 0 &&
        http_request_field(c->request, "authorization").len == 0) {
        return "The x-api-key header is missing or empty";
    }
    if (problem == PROBLEM_CHANNEL_MALFORMED) {
        return "The channel is invalid: use 1 to 5 segments of 1 to 50 "
               "letters, digits or inner '-', so no ':', '_' or '.'. Only a "
               "reader may end it with /*";
    }
    return problem == PROBLEM_NAMESPACE_UNKNOWN
               ? "The channel's first segment is not a declared namespace"
               : "";
}

/* AWS's clients send only this request, and get AWS's body for it. */
static bool is_appsync(const struct client *c)
{
    return http_request_query(c->request).len == 0 &&
           bytes_equal_text(client_path(c), "/event");
}

/* aws-amplify shows "Unknown error" unless the body has a top-level message.
 * Other clients get exactly AWS's body, because some reject another member. */
static void add_message(const struct client *c, const char *message)
{
    struct buffer *text = &c->shard->text;

    if (bytes_starts_with(http_request_field(c->request, "x-amz-user-agent"),
                          bytes_text("aws-amplify"))) {
        text->len--;
        json_edit_text(text, "message", message);
        buffer_u8(text, '}');
    }
}

void http_answer_problem(struct client *client,
                         struct moment now,
                         enum problem problem,
                         const struct problem_words *words,
                         const char *allow)
{
    struct buffer *text = &client->shard->text;
    const char *name = words != NULL && words->name[0] != '\0'
                           ? words->name
                           : problem_name_http(problem);
    const char *message = words != NULL && words->message[0] != '\0'
                              ? words->message
                              : problem_message_http(problem);
    const char *hint = http_answer_hint(client, problem);
    int status = problem_status(problem);
    struct problem_words own = {0};
    struct buffer *out =
        http_answer_begin(client, now, status, HTTP_ANSWER_CACHE_NOT);

    buffer_clear(text);
    /* On weir's own routes, the body has the reason too. */
    if ((problem == PROBLEM_FORBIDDEN || problem == PROBLEM_UNAUTHORIZED) &&
        hint[0] != '\0' && (words == NULL || words->message[0] == '\0') &&
        !is_appsync(client)) {
        (void)snprintf(own.message,
                       sizeof(own.message),
                       "%.100s%s%s",
                       message,
                       message[0] ? " " : "",
                       hint);
        words = &own;
    }
    if (client->controls) {
        answer_control_error(text, message);
        name = problem_name_ws(problem); /* AccessDeniedException */
    } else {
        answer_http_error(text, problem, words);
        add_message(client,
                    message[0] != '\0' ? message
                    : hint[0] != '\0' && status != 403
                        ? hint
                        : problem_message_http(PROBLEM_UNAUTHORIZED));
    }
    http_reply_field(out, "content-type", bytes_text("application/json"));
    http_reply_field(out, "x-amzn-errortype", bytes_text(name));
    if (hint[0] != '\0') {
        http_reply_field(out, "weir-hint", bytes_text(hint));
    }
    if (status == 401) {
        http_reply_field(out, "www-authenticate", challenge(client, problem));
    }
    if (status == 429 || status == 503) { /* RFC 9110, 10.2.3; in seconds */
        http_reply_field(out, "retry-after", bytes_text("1"));
    }
    if (problem == PROBLEM_CODING) { /* RFC 9110, 12.5.3 */
        http_reply_field(out, "accept-encoding", bytes_text("identity"));
    }
    if (allow != NULL) {
        http_reply_field(out, "allow", bytes_text(allow));
    }
    http_answer_end(client, now, buffer_view(text));
}

enum problem http_answer_refuse(struct client *client,
                                enum problem problem,
                                const char *format,
                                ...)
{
    struct problem_words words = {0};
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(words.message, sizeof(words.message), format, arguments);
    va_end(arguments);
    http_answer_problem(client, client->shard->now, problem, &words, NULL);
    return PROBLEM_NONE;
}

void http_answer_options(struct client *client,
                         struct moment now,
                         const char *allow)
{
    struct bytes asked =
        http_request_field(client->request, "access-control-request-headers");
    struct buffer *out =
        http_answer_begin(client, now, 204, HTTP_ANSWER_CACHE_NOT);

    if (allow != NULL) {
        http_reply_field(out, "allow", bytes_text(allow));
    }
    http_reply_field(out, "vary", bytes_text("access-control-request-headers"));
    http_reply_field(out,
                     "access-control-allow-methods",
                     bytes_text("GET,POST,DELETE,OPTIONS"));
    http_reply_field(out,
                     "access-control-allow-headers",
                     plain(asked) ? asked : bytes_text(ALLOW_HEADERS));
    http_reply_field(out, "access-control-max-age", bytes_text("86400"));
    /* CloudEvents, "HTTP 1.1 Web Hooks", 4.1: its key says who may send. */
    if (http_request_field(client->request, "webhook-request-origin").len > 0) {
        http_reply_field(out, "webhook-allowed-origin", bytes_text("*"));
    }
    http_reply_end(out); /* a 204 has no length (RFC 9110, 8.6) */
    check(!out->overflowed);
    http_answer_done(client, now);
}

void http_answer_fault(struct client *client,
                       struct moment now,
                       int status,
                       const char *reason)
{
    struct buffer *text = &client->shard->text;
    struct buffer *out;

    client->keep_alive = false;
    client->head_only =
        http_request_method(client->request) == HTTP_REQUEST_HEAD;
    out = http_answer_begin(client, now, status, HTTP_ANSWER_CACHE_NOT);
    buffer_clear(text);
    buffer_text(text, "{\"errors\":[{\"errorType\":\"BadRequestException\"");
    buffer_text(text, ",\"message\":\"");
    json_escape(bytes_text(reason), text);
    buffer_text(text, "\"}]}");
    add_message(client, reason);
    http_reply_field(out, "content-type", bytes_text("application/json"));
    http_reply_field(
        out, "x-amzn-errortype", bytes_text("BadRequestException"));
    http_reply_body(out, buffer_view(text), client->head_only);
    check(!out->overflowed);
    shard_count(client->shard, http_requests, 1);
    client_finish(client);
}

void http_answer_finish(struct client *client,
                        struct moment now,
                        enum problem problem,
                        const struct problem_words *words,
                        struct bytes json)
{
    if (problem == PROBLEM_NONE) {
        http_answer(client, now, 200, "application/json", json);
    } else {
        http_answer_problem(client, now, problem, words, NULL);
    }
    if (client->state == CLIENT_HTTP_IDLE && client->in.len == 0) {
        http_parser_return(client);
    }
}

void http_answer_leave(struct client *client, struct moment now)
{
    if (client->out.len == 0 && client->transport != CLIENT_CHUNKED) {
        client_abort(client);
    } else {
        client_leave(client, now);
    }
}

void http_answer_continue(struct client *client)
{
    if (http_request_expects_continue(client->request)) {
        http_reply_begin(client_output(client), 100);
        http_reply_end(client_output(client));
    }
}

void http_answer_later(struct client *client)
{
    client->state = CLIENT_HTTP_WAITING;
    http_body_clear(http_request_incoming(client->request));
    client_wait_stop(client);
}
