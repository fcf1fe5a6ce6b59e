/* SPDX-License-Identifier: Apache-2.0 */
/* HTTP requests: reading them, judging them by their route, answering. */
#include "src/node/api/http_api.h"

#include "base/check.h"
#include "proto/http/http_body.h"
#include "proto/http/http_request.h"
#include "proto/key/rights.h"
#include "src/node/api/control_api.h"
#include "src/node/api/http_admin.h"
#include "src/node/api/http_lines.h"
#include "src/node/api/http_publish.h"
#include "src/node/api/http_route.h"
#include "src/node/client/arrival.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/client/unfinished.h"
#include "src/node/commit/publish.h"
#include "src/node/http/console.h"
#include "src/node/http/event_stream.h"
#include "src/node/http/history.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_parameters.h"
#include "src/node/http/http_parser.h"
#include "src/node/http/http_query.h"
#include "src/node/http/line_request.h"

/* A body that nobody wants is read past, without being held, when it is no
 * longer than this: the connection can be kept then. And who has a key that is
 * good for nothing here is told what is wrong with what it says up to there. */
#define SMALL_BODY_BYTES_MAX ((size_t)16 * 1024)

/* RFC 9110, 8.4: whether the body is in a coding, none of which is known. What
 * AWS's signers call amz-1.0 is none. */
static bool is_coded(const struct http_request *request)
{
    const struct http_head *head = http_request_head(request);
    struct bytes name = bytes_text("content-encoding");
    struct bytes value;

    for (size_t i = 0; http_head_next(head, name, &i, &value);) {
        if (value.len > 0 && !bytes_equal_nocase(value, "identity") &&
            !bytes_equal_nocase(value, "amz-1.0")) {
            return true;
        }
    }
    return false;
}

/* What a POST is refused for by its head. */
static enum problem admit(struct client *c,
                          const struct http_route *found,
                          bool streamed)
{
    return is_coded(c->request) ? PROBLEM_CODING
                                : authorize_head(c, found->right, streamed);
}

/* A request whose body was another matter than its head was judged before. */
static enum problem act(struct client *c,
                        struct moment now,
                        const struct http_route *found)
{
    enum problem problem = PROBLEM_NONE;

    if (c->shard->isolated &&
        (found->right == RIGHT_CONNECT || found->right == RIGHT_SUBSCRIBE) &&
        http_query_avoids_node(c)) {
        return PROBLEM_NONE;
    }
    if (found == c->route) {
        problem = c->refusal;
    } else if (found->body_bytes_max > 0) {
        problem = admit(c, found, false);
    }
    if (problem == PROBLEM_NONE &&
        (rights_of_operator(found->right) || found->right == RIGHT_ANY)) {
        struct authorization auth;

        problem = authorize(c, found->right, NULL, &auth);
        if (problem == PROBLEM_NONE && found->act_as != NULL) {
            return found->act_as(c, now, auth.grant);
        }
    }
    return problem == PROBLEM_NONE ? found->act(c, now) : problem;
}

static bool retries(struct client *c,
                    const struct http_route *found,
                    enum problem problem)
{
    return found != NULL && found->act == event_stream_open &&
           event_stream_retry(c, c->shard->now, problem);
}

/* An admitted publish is counted where it is taken on. */
static void count_refusal(struct client *c, const struct http_route *found)
{
    if (found != NULL && found->right == RIGHT_PUBLISH) {
        shard_count(c->shard, publishes, 1);
        shard_count(c->shard, publishes_refused, 1);
    }
}

/* An EventSource cannot read the response, so operators see the reason too. */
static void refuse_query(struct client *c,
                         struct moment now,
                         const struct http_route *found,
                         const struct problem_words *words)
{
    if (found->right == RIGHT_PUBLISH) {
        (void)http_publish_refuse(c, now, words);
        return;
    }
    if (found->right == RIGHT_SUBSCRIBE) {
        (void)client_record_refusal(
            c,
            &(struct client_refusal){.right = RIGHT_SUBSCRIBE,
                                     .problem = PROBLEM_OPTION,
                                     .reason = words->message});
    }
    http_answer_problem(c, now, PROBLEM_OPTION, words, NULL);
}

/* `whole`: with its body, without which there is no request after it. */
static void route(struct client *c, struct moment now, bool whole)
{
    enum http_request_method method = http_request_method(c->request);
    bool get = method == HTTP_REQUEST_GET || method == HTTP_REQUEST_HEAD;
    enum problem problem = PROBLEM_ROUTE_UNKNOWN;
    const struct http_route *found = c->route;
    const char *allow = NULL;
    struct problem_words words;

    c->keep_alive = whole && http_request_keep_alive(c->request);
    c->head_only = method == HTTP_REQUEST_HEAD;
    if (method == HTTP_REQUEST_OPTIONS) {
        http_answer_options(c, now, http_route_methods(c));
        return;
    }
    if (found == NULL) {
        found = http_route_find(c);
    }
    if (found != NULL && http_parameters_are_wrong(c, &words)) {
        refuse_query(c, now, found, &words);
        return;
    }
    if (found != NULL) {
        problem = act(c, now, found);
    } else if (get && console_serve(c, now)) {
        problem = PROBLEM_NONE;
    } else if ((allow = http_route_methods(c)) != NULL) {
        problem = PROBLEM_METHOD;
    } else if (console_is_elsewhere(c)) {
        problem = PROBLEM_CONSOLE_ELSEWHERE;
    }
    if (problem != PROBLEM_NONE && problem != PROBLEM_PENDING &&
        !retries(c, found, problem)) {
        count_refusal(c, found);
        http_answer_problem(c, now, problem, NULL, allow);
    }
}

/* Whether its head lets the body be held: that has somewhere to go, and its
 * sender may send it there. */
static bool wants_body(struct client *c)
{
    struct http_body *body = http_request_incoming(c->request);
    bool post = http_request_method(c->request) == HTTP_REQUEST_POST;

    c->route = post ? http_route_find(c) : NULL;
    if (c->route == NULL) {
        /* destructive_refuse() must see the body of a DELETE. */
        return http_request_method(c->request) == HTTP_REQUEST_DELETE &&
               http_route_find(c) != NULL &&
               http_body_limit(body, SMALL_BODY_BYTES_MAX);
    }
    c->refusal = admit(c, c->route, false);
    if (c->refusal == PROBLEM_FORBIDDEN &&
        http_body_limit(body, SMALL_BODY_BYTES_MAX)) {
        c->refusal = PROBLEM_NONE;
    } else if (c->refusal == PROBLEM_NONE &&
               c->route->body_bytes_max < SIZE_MAX &&
               !http_body_limit(body, c->route->body_bytes_max)) {
        c->refusal = PROBLEM_BODY_TOO_LARGE;
    }
    return c->refusal == PROBLEM_NONE;
}

static void judge_lines(struct client *c, struct moment now)
{
    struct problem_words words;

    c->route = http_route_find(c);
    c->refusal = PROBLEM_OPTION;
    if (!http_parameters_are_wrong(c, &words)) {
        c->refusal = admit(c, c->route, true);
    }
    if (c->refusal == PROBLEM_NONE) {
        c->refusal = http_lines(c, now);
    }
    if (c->refusal != PROBLEM_NONE && c->refusal != PROBLEM_PENDING) {
        route(c, now, false);
    }
}

/* The head stands and a body follows. */
static void judge(struct client *c, struct moment now)
{
    struct http_body *body = http_request_incoming(c->request);

    if (line_request_asked(c->request)) {
        judge_lines(c, now);
    } else if (wants_body(c)) {
        http_answer_continue(c);
    } else if (!http_request_expects_continue(c->request) &&
               http_body_within(body, SMALL_BODY_BYTES_MAX)) {
        http_body_drop(body);
    } else {
        route(c, now, false);
    }
}

/* A node that has begun to stop meanwhile has sent its readers away. */
static void judged(struct client *c, struct bytes message)
{
    const struct http_route *found = http_route_find(c);
    struct moment now = c->shard->now;
    enum problem problem;

    (void)message;
    if (c->route != NULL && c->refusal == PROBLEM_PENDING) {
        /* The head of an NDJSON request has waited, and its body is unread. */
        c->keep_alive = false;
        if (!c->shard->draining) {
            c->state = CLIENT_HTTP_READING;
            client_wait_start(c, CLIENT_WAIT_REQUEST, now);
            judge_lines(c, now);
            return;
        }
    }
    problem = c->shard->draining ? PROBLEM_BUSY : act(c, now, found);
    if (problem != PROBLEM_NONE && problem != PROBLEM_PENDING &&
        !retries(c, found, problem)) {
        count_refusal(c, found);
        http_answer_finish(
            c, now, problem, pending_words(c, problem), bytes_of(NULL, 0));
    } else if ((c->state == CLIENT_STREAM || client_is_ws(c)) && c->peer_done) {
        client_abort(c);
    }
}

/* The request took too long: say so, when one was begun, and close. */
static void timeout(struct client *client, struct moment now)
{
    shard_count(client->shard, timeouts, 1);
    if (client->request == NULL || !http_request_begun(client->request)) {
        client_abort(client);
        return;
    }
    if (client->unwelcome) { /* it had only a moment, for that reason */
        enum problem why = client->refusal;

        http_answer_fault(
            client, now, problem_status(why), problem_message_http(why));
        return;
    }
    shard_count(client->shard, http_faults, 1);
    http_answer_fault(client, now, 408, "The request took too long to arrive");
}

/* A head has come. False: it is answered already. A full node still passes a
 * liveness probe. */
static bool is_welcome(struct client *c, struct moment now)
{
    enum problem problem = arrival_request(c);

    if (problem == PROBLEM_NONE) {
        problem = control_api_arrive(c);
    }
    if (problem != PROBLEM_NONE) {
        c->keep_alive = false;
        c->head_only = http_request_method(c->request) == HTTP_REQUEST_HEAD;
        if (problem == PROBLEM_NODE_FULL &&
            bytes_equal_text(http_request_path(c->request), "/livez")) {
            (void)http_admin_live(c, now);
        } else {
            http_answer_problem(c, now, problem, NULL, NULL);
        }
    }
    return problem == PROBLEM_NONE;
}

static size_t receive_some(struct client *c, struct moment now, struct bytes in)
{
    size_t used = 0;

    http_parser_take(c);
    c->state = CLIENT_HTTP_READING;
    switch (http_request_receive(c->request, in, &used)) {
    case HTTP_REQUEST_MORE:
        client_wait_start(c, CLIENT_WAIT_REQUEST, now);
        break;
    case HTTP_REQUEST_BODY:
        client_wait_start(c, CLIENT_WAIT_REQUEST, now);
        if (is_welcome(c, now)) {
            judge(c, now);
        }
        break;
    case HTTP_REQUEST_READY:
        if (c->route != NULL || is_welcome(c, now)) {
            route(c, now, true);
        }
        break;
    case HTTP_REQUEST_FAILED:
        shard_count(c->shard, http_faults, 1);
        http_answer_fault(c,
                          now,
                          http_request_status(c->request),
                          http_request_reason(c->request));
        break;
    }
    return used;
}

/* Whether another request is looked at: who asks ahead and does not read has
 * the rest wait. */
static bool goes_on(const struct client *c)
{
    return (c->state == CLIENT_HTTP_IDLE || c->state == CLIENT_HTTP_READING) &&
           c->protocol == &http_api_protocol && !c->held &&
           c->out.len <= c->shard->options.rules.limits->send_buffer_max;
}

/* Not those bytes are used behind a request that waits, behind an upgrade, or
 * behind more answers than the peer has yet taken. */
static size_t receive(struct client *client, struct moment now, struct bytes in)
{
    size_t used = 0;

    while (used < in.len && goes_on(client)) {
        used += receive_some(client, now, bytes_from(in, used));
    }
    if (client->state == CLIENT_HTTP_IDLE) {
        http_parser_return(client);
    }
    return used;
}

/* Its publish came back. */
static void answer(struct client *client,
                   struct moment now,
                   const struct publish *p)
{
    struct buffer *text = &client->shard->text;
    struct problem_words words;

    if (client->state != CLIENT_HTTP_WAITING) {
        return;
    }
    buffer_clear(text);
    publish_print(p, bytes_of(NULL, 0), text);
    shard_count(client->shard, publishes_refused, p->problem != PROBLEM_NONE);
    http_answer_finish(
        client, now, p->problem, publish_words(p, &words), buffer_view(text));
}

/* What has come is said no to. An answer that is under way is still given, but
 * to nothing that came after: of that nothing was looked at. */
static void refuse(struct client *client, struct moment now)
{
    client->keep_alive = false;
    if (client->state == CLIENT_HTTP_WAITING ||
        client->state == CLIENT_HISTORY) {
        client_drop_input(client);
        if (client->state == CLIENT_HISTORY &&
            http_request_held(client->request) > UNFINISHED_SMALL_BYTES) {
            history_fail(client, now, PROBLEM_BUSY);
        }
        return;
    }
    client->head_only = false;
    if (client->request == NULL) {
        client_leave(client, now);
        return;
    }
    http_answer_finish(client, now, PROBLEM_BUSY, NULL, bytes_of(NULL, 0));
}

static void leave(struct client *client, struct moment now)
{
    if (client->state == CLIENT_HISTORY) {
        history_timeout(client, now);
    } else if (client->state != CLIENT_HTTP_WAITING) {
        http_answer_leave(client, now);
    }
}

static void on_timer(struct client *client, struct moment now)
{
    if (client->delayed) {
        pending_wake(client);
    } else {
        history_timeout(client, now);
    }
}

const struct protocol http_api_protocol = {
    .receive = receive,
    .answer = answer,
    .timeout = timeout,
    .timer = on_timer,
    .refuse = refuse,
    .leave = leave,
    .judged = judged,
};
