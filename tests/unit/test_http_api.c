/* SPDX-License-Identifier: Apache-2.0 */
/* What each request is answered, when, and in what order. */
#include "base/texts.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/fitness.h"
#include "src/node/shard/receive.h"
#include "tests/lib/http_world.h"

#include <stdio.h>

#define CLOSE "Connection: close\r\n"

/* A publish on a connection of its own is answered with that status. */
static struct shard_peer *posted(struct shard_world *w,
                                 const char *key,
                                 const char *body,
                                 int status)
{
    struct shard_peer *p = shard_world_connect(w);

    request(p, "POST /event", key_field(key), body);
    answers(p, status, "");
    return p;
}

SHARD_CASE(health_is_told_to_anybody)
{
    struct shard_peer *p =
        answered(w, GET("/healthz"), 200, "content-type: application/json\r\n");

    tap_equal_text(buffer_view(&p->taken), "{\"status\":\"ok\"}\n");
}

SHARD_CASE(health_is_bad_while_a_node_that_joins_has_met_nobody)
{
    struct shard_peer *p;

    w->readiness = SHARD_ALONE;
    p = answered(w, GET("/healthz"), 503, "content-type: application/json\r\n");
    tap_check(memmem(p->taken.data, p->taken.len, "\"alone\"", 7) != NULL);
    answered(w, GET("/readyz"), 503, "content-type: application/json\r\n");
    answered(w, GET("/readyz/publish"), 503, "");
    answered(w, GET("/livez"), 200, "content-type: application/json\r\n");
}

SHARD_CASE(a_node_with_incompatible_peers_is_live_and_not_ready)
{
    struct shard_peer *p;

    w->readiness = SHARD_INCOMPATIBLE;
    p = answered(w, GET("/readyz"), 503, "content-type: application/json\r\n");
    tap_check(bytes_contain_text(buffer_view(&p->taken), "\"version\""));
    answered(w, GET("/readyz/publish"), 503, "");
    answered(w, GET("/livez"), 200, "");
}

SHARD_CASE(publishers_are_sent_elsewhere_where_copies_are_missing)
{
    answered(w, GET("/readyz/publish"), 200, "");
    metrics_set(&w->metrics, copies_needed, 2);
    metrics_set(&w->metrics, copies_in_reach, 1);
    answered(w, GET("/readyz/publish"), 503, "");
    answered(w, GET("/readyz"), 200, "");
    metrics_set(&w->metrics, copies_in_reach, 2);
    answered(w, GET("/readyz/publish"), 200, "");
}

SHARD_CASE(publishers_are_sent_elsewhere_after_a_long_wait_for_the_disk)
{
    w->now.mono_ms += FITNESS_TROUBLE_MS;
    answered(w, GET("/readyz/publish"), 200, "");
    metrics_set(&w->metrics, log_since_ms, w->now.mono_ms + 1);
    answered(w, GET("/readyz/publish"), 200, "");
    w->now.mono_ms += FITNESS_TROUBLE_MS;
    answered(w, GET("/readyz/publish"), 200, "");
    w->now.mono_ms++;
    answered(w, GET("/readyz/publish"), 503, "");
    answered(w, GET("/readyz"), 200, "");
    metrics_set(&w->metrics, fit_peers, 1);
    answered(w, GET("/readyz"), 503, "");
    answered(w, GET("/livez"), 200, "");
    metrics_set(&w->metrics, log_since_ms, 0);
    answered(w, GET("/readyz/publish"), 200, "");
}

SHARD_CASE(a_node_that_is_behind_fails_the_checks_only_beside_a_fit_peer)
{
    metrics_set(&w->metrics, behind_since_ms, w->now.mono_ms);
    w->now.mono_ms += FITNESS_TROUBLE_MS;
    answered(w, GET("/readyz/publish"), 200, "");
    metrics_set(&w->metrics, fit_peers, 1);
    answered(w, GET("/readyz/publish"), 503, "");
    answered(w, GET("/readyz"), 200, "");
    w->shard->isolated = true;
    answered(w, GET("/readyz"), 503, "");
}

/* A node that gets no publishes could not find out that it has room again. */
SHARD_CASE(a_full_disk_fails_the_check_only_while_writes_keep_failing)
{
    w->now.mono_ms += FITNESS_FULL_MS;
    fitness_note_failure(&w->metrics, w->now.mono_ms);
    w->now.mono_ms += FITNESS_TROUBLE_MS;
    answered(w, GET("/readyz/publish"), 200, "");
    fitness_note_failure(&w->metrics, w->now.mono_ms);
    answered(w, GET("/readyz/publish"), 503, "");
    w->now.mono_ms += FITNESS_FULL_MS;
    answered(w, GET("/readyz/publish"), 200, "");
    fitness_note_failure(&w->metrics, w->now.mono_ms);
    answered(w, GET("/readyz/publish"), 200, "");
}

SHARD_CASE(a_head_request_gets_the_length_and_no_body)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, BARE("HEAD /healthz", ""));
    shard_world_settle(w);
    tap_equal_text(shard_peer_take(p),
                   "HTTP/1.1 200 OK\r\n"
                   "date: Tue, 14 Nov 2023 22:13:20 GMT\r\n"
                   "cache-control: no-store\r\n"
                   "content-type: application/json\r\n"
                   "Content-Length: 16\r\n\r\n");
}

SHARD_CASE(an_unknown_path_is_told_where_the_known_ones_are)
{
    struct shard_peer *p = answered(
        w, GET("/events"), 404, "x-amzn-errortype: NotFoundException\r\n");

    tap_check(shard_peer_has(p, "NotFoundException"));
    answered(w, GET("/"), 404, "");
    answered(w, GET("/event/"), 404, "");
}

SHARD_CASE(a_query_does_not_change_the_route)
{
    answered(w, GET("/healthz?x=/event"), 200, "");
}

SHARD_CASE(a_method_that_a_path_does_not_take_is_told_those_it_takes)
{
    answered(w, GET("/event/token"), 405, "allow: POST, OPTIONS\r\n");
    answered(w,
             BARE("POST /healthz", "Content-Length: 0\r\n"),
             405,
             "allow: GET, HEAD, OPTIONS\r\n");
    answered(w,
             BARE("PUT /event", ""),
             405,
             "allow: GET, HEAD, POST, DELETE, OPTIONS\r\n");
}

SHARD_CASE(a_publish_is_answered_only_after_its_batch_came_back)
{
    struct shard_peer *p = shard_world_connect(w);

    post(p, EVENT("1\",\"2"));
    for (int i = 0; i < 5; i++) {
        shard_world_turn(w);
    }
    tap_equal(shard_peer_take(p).len, 0);
    tap_check(!shard_wants_read(p->client));

    shard_world_commit(w);
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 200);
    tap_check(shard_peer_has(p, "\"failed\":[]"));
    tap_check(shard_peer_has(p, "\"index\":0"));
    tap_check(shard_peer_has(p, "\"index\":1"));
    tap_equal(shard_world_last_place(w), 2);
    tap_equal_text(w->log[1]->content, "2");
    tap_equal_text(w->log[1]->channel, "/default/a");
}

SHARD_CASE(a_publish_that_the_log_refused_is_answered_500_and_the_next_is_taken)
{
    struct shard_peer *p = shard_world_connect(w);

    w->log_refuses = true;
    post(p, EVENT("1"));
    answers(p, 500, "x-amzn-errortype: InternalFailure\r\n");
    w->log_refuses = false;
    post(p, EVENT("2"));
    answers(p, 200, "");
    tap_equal(shard_world_last_place(w), 1);
}

SHARD_CASE(requests_sent_ahead_are_answered_one_by_one_in_their_order)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, GET("/healthz"));
    post(p, EVENT("1"));
    shard_peer_send(p, GET("/nothing"));
    post(p, EVENT("2"));
    shard_peer_send(p, GET("/healthz"));
    shard_world_turn(w);
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 200);
    tap_equal(shard_peer_answer(p, NULL), 0);

    shard_world_commit(w);
    shard_world_turn(w);
    tap_equal(shard_world_last_place(w), 1);
    tap_equal(shard_peer_answer(p, NULL), 200);
    tap_check(shard_peer_has(p, "successful"));
    tap_equal(shard_peer_answer(p, NULL), 404);
    tap_equal(shard_peer_answer(p, NULL), 0);

    answers(p, 200, "");
    tap_equal(shard_world_last_place(w), 2);
    tap_check(shard_peer_has(p, "successful"));
    answers(p, 200, "");
    tap_check(shard_peer_has(p, "ok"));
    tap_check(!p->half_closed);
}

SHARD_CASE(a_request_that_comes_byte_by_byte_is_answered_as_a_whole_one)
{
    struct shard_peer *whole = shard_world_connect(w);
    struct shard_peer *p = shard_world_connect(w);

    post(whole, EVENT("1"));
    for (size_t i = 0; i < whole->sent.len; i++) {
        struct shard_input in = {.kind = SHARD_INPUT_BYTES,
                                 .client = p->client,
                                 .bytes = bytes_of(whole->sent.data + i, 1)};

        shard_world_step(w, &in);
    }
    answers(p, 200, "");
    answers(whole, 200, "");
    tap_equal(shard_world_last_place(w), 2);
}

SHARD_CASE(a_connection_is_kept_until_one_side_says_close)
{
    struct shard_peer *p = shard_world_connect(w);

    for (int i = 0; i < 3; i++) {
        shard_peer_send(p, GET("/healthz"));
        answers(p, 200, "");
        tap_check(!shard_peer_head_has(p, "Connection: close"));
    }
    shard_peer_send(p, BARE("GET /healthz", CLOSE));
    answers(p, 200, CLOSED);
    tap_check(p->half_closed && !p->closed);

    shard_peer_end(p, false);
    shard_world_settle(w);
    tap_check(p->closed);
}

SHARD_CASE(what_follows_a_request_that_closes_is_not_read)
{
    struct shard_peer *p =
        answered(w, BARE("GET /healthz", CLOSE) GET("/healthz"), 200, "");

    tap_equal(shard_peer_answer(p, NULL), 0);
    tap_check(p->half_closed);
}

SHARD_CASE(an_http_1_0_request_is_answered_and_closed)
{
    tap_check(
        answered(w, "GET /healthz HTTP/1.0\r\n\r\n", 200, "")->half_closed);
}

SHARD_CASE(what_cannot_be_read_is_answered_400_and_closed)
{
    struct shard_peer *p = answered(w, "nonsense\r\n\r\n", 400, CLOSED);

    tap_check(shard_peer_has(p, "BadRequestException"));
    tap_check(p->half_closed);
    tap_equal(w->metrics.http_faults, 1);
}

static struct shard_world *world_of_short_bodies(void)
{
    struct shard_world_options options = shard_world_defaults();

    options.limits.body_bytes_max = 99;
    return shard_world_new(&options);
}

SHARD_CASE_IN(world_of_short_bodies(),
              a_body_over_the_limit_is_answered_413_and_one_at_it_is_read)
{
    char body[101] = {0};

    memset(body, ' ', 99);
    tap_check(!posted(w, w->key, body, 400)->half_closed);
    body[99] = ' ';
    tap_check(posted(w, w->key, body, 413)->half_closed);
}

SHARD_CASE(a_client_that_waits_for_100_continue_gets_it_before_its_answer)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, "POST /event HTTP/1.1\r\nHost: h\r\n");
    shard_peer_send(p, key_field(w->key));
    shard_peer_send(p, "Expect: 100-continue\r\nContent-Length: 39\r\n\r\n");
    tap_equal(strlen(EVENT("1")), 39);
    shard_world_turn(w);
    tap_equal_text(shard_peer_take(p), "HTTP/1.1 100 Continue\r\n\r\n");

    shard_peer_send(p, EVENT("1"));
    answers(p, 200, "");
}

SHARD_CASE(metrics_are_for_admins_as_key_or_as_bearer)
{
    const char *admin = shard_world_key(w, NULL, NULL, true, 0);
    struct shard_peer *p = shard_world_connect(w);
    char bearer[API_KEY_TEXT_BYTES_MAX];

    request(p, "GET /metrics", key_field(admin), "");
    answers(p, 200, "");
    tap_check(shard_peer_has(p, "\nweir_connections_open 1\n"));

    snprintf(bearer, sizeof(bearer), "Authorization: Bearer %s\r\n", admin);
    request(p, "GET /metrics", bearer, "");
    request(p, "GET /metrics", key_field(w->key), "");
    request(p, "GET /metrics", "", "");
    answers(p, 200, "");
    answers(p, 401, "");
    answers(p, 401, "");
}

SHARD_CASE(a_token_counts_wherever_it_stands_in_a_long_query)
{
    struct shard_peer *p = shard_world_connect(w);
    char text[3 * API_KEY_TEXT_BYTES_MAX];
    char token[2 * API_KEY_TEXT_BYTES_MAX];
    const char *at;

    request(p, "POST /event/token", key_field(w->key), "");
    answers(p, 200, "");
    buffer_u8(&p->taken, 0);
    at = strstr((const char *)p->taken.data, "\"token\":\"");
    tap_check(at != NULL && sscanf(at, "\"token\":\"%[^\"]", token) == 1);

    snprintf(text,
             sizeof(text),
             GET("/event/stream?token=%s&channel=/default/a&pad=%08000d"),
             token,
             0);
    shard_peer_send(p, text);
    shard_world_settle(w);
    tap_check(
        bytes_starts_with(buffer_view(&p->got), bytes_text("HTTP/1.1 200 ")));
}

SHARD_CASE(the_key_is_judged_before_the_body)
{
    posted(w, NULL, "not json", 401);
    tap_check(shard_peer_has(posted(w, "weir1_bad", "not json", 401),
                             "You are not authorized to make this call."));
    posted(w, w->key, "not json", 400);
    tap_equal(w->metrics.publishes_refused, 3);
}

SHARD_CASE(each_fault_of_a_publish_has_its_status)
{
    static const struct {
        const char *body;
        int status;
        const char *part;
    } faults[] = {
        {"{\"channel\":\"/none/a\",\"events\":[\"1\"]}",
         401,
         "UnauthorizedException"},
        {"{\"channel\":\"/default/*\",\"events\":[\"1\"]}",
         400,
         "Invalid Channel Format"},
        {"{\"channel\":\"/default/a\",\"events\":[]}", 400, "1 to 5 events"},
        {EVENT("{"), 400, "must be valid JSON"},
        {"{\"channel\":\"/default/a\",\"events\":[1]}",
         400,
         "must be a string"},
        {EVENT("1\",\"1\",\"1\",\"1\",\"1\",\"1"),
         400,
         "Input exceeded 5 event limit"},
        {"{\"events\":[\"1\"]}", 400, "BadRequestException"},
    };

    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        struct shard_peer *p =
            posted(w, w->key, faults[i].body, faults[i].status);

        tap_check(shard_peer_has(p, faults[i].part));
        tap_check(!p->half_closed);
    }
    tap_equal(shard_world_last_place(w), 0);
}

/* A world whose answers the pages of that origin may read. */
static struct shard_world *world_open_to(const char *origin)
{
    static char text[64];
    static char *origins[] = {text};
    struct shard_world_options options = shard_world_defaults();

    (void)snprintf(text, sizeof(text), "%s", origin);
    options.origins = (struct texts){origins, 1};
    return shard_world_new(&options);
}

SHARD_CASE_IN(world_open_to("https://a.example"),
              a_page_of_an_allowed_origin_may_read_answers_and_others_may_not)
{
    struct shard_peer *p =
        answered(w,
                 BARE("GET /x", "Origin: https://a.example\r\n"),
                 404,
                 "access-control-allow-origin: https://a.example\r\n");

    tap_check(shard_peer_head_has(
        p, "access-control-expose-headers: x-amzn-errortype, retry-after\r\n"));
    p = answered(w, BARE("GET /x", "Origin: https://b.example\r\n"), 404, "");
    tap_check(!shard_peer_head_has(p, "access-control"));
}

SHARD_CASE_IN(
    world_open_to("*"),
    a_preflight_is_answered_without_a_body_with_the_fields_it_asked_for)
{
    struct shard_peer *p =
        answered(w,
                 BARE("OPTIONS /event",
                      "Origin: https://a.example\r\n"
                      "Access-Control-Request-Method: POST\r\n"
                      "Access-Control-Request-Headers: x-mine\r\n"),
                 204,
                 "access-control-allow-headers: x-mine\r\n");

    tap_check(shard_peer_head_has(p, "access-control-allow-methods:"));
    tap_check(!shard_peer_head_has(p, "Content-Length"));
    answered(w, BARE("OPTIONS /event", ""), 204, "x-api-key");
}

/* A connection that was upgraded with these fields. */
static struct shard_peer *upgraded(struct shard_world *w,
                                   const char *subprotocols,
                                   const char *fields)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_upgrade(p, subprotocols, fields);
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 101);
    return p;
}

SHARD_CASE(the_upgrade_is_answered_with_the_accept_of_the_rfc)
{
    struct shard_peer *p = upgraded(w, NULL, "");

    tap_check(shard_peer_head_has(
        p, "sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
    tap_check(shard_peer_head_has(
        p, "sec-websocket-protocol: aws-appsync-event-ws\r\n"));
    tap_check(!shard_peer_head_has(p, "extensions"));
    tap_equal(w->metrics.websockets_open, 1);
}

static struct shard_world *world_that_compresses(void)
{
    struct shard_world_options options = shard_world_defaults();

    options.compression = true;
    return shard_world_new(&options);
}

SHARD_CASE_IN(world_that_compresses(),
              compression_is_agreed_on_when_both_want_it)
{
    tap_check(shard_world_websocket(w)->deflate);
    tap_check(!shard_peer_head_has(upgraded(w, NULL, ""), "extensions"));
}

SHARD_CASE(frames_right_behind_the_upgrade_are_read)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_upgrade(p, NULL, "");
    shard_peer_say(p, "{\"type\":\"connection_init\"}");
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 101);
    tap_equal_text(
        bytes_text(shard_peer_lines(p)),
        "{\"type\":\"connection_ack\",\"connectionTimeoutMs\":300000}\n"
        "{\"type\":\"ka\"}\n");
    tap_equal(p->sends, 1);
}

SHARD_CASE(an_upgrade_behind_a_publish_waits_for_its_answer)
{
    struct shard_peer *p = shard_world_connect(w);

    post(p, EVENT("1"));
    shard_peer_upgrade(p, NULL, "");
    shard_peer_subscribe(p, "s", "/default/a");
    shard_world_turn(w);
    tap_equal(p->got.len, 0);
    answers(p, 200, "");
    answers(p, 101, "");
    tap_equal_text(bytes_text(shard_peer_lines(p)),
                   "{\"type\":\"subscribe_success\",\"id\":\"s\"}\n");
}

#define SUBPROTOCOL "Sec-WebSocket-Protocol: aws-appsync-event-ws"
#define REFUSAL                                                       \
    "{\"type\":\"connection_error\",\"errors\":[{\"errorType\":"      \
    "\"UnauthorizedException\",\"message\":\"You are not authorized " \
    "to make this call.\",\"errorCode\":401}]}\nclose 1000 \n"

/* One that was upgraded without a key, and has not been told so yet. */
static struct shard_peer *refused(struct shard_world *w)
{
    struct shard_peer *p = upgraded(w, SUBPROTOCOL, "");

    tap_equal(p->got.len, 0);
    return p;
}

SHARD_CASE(a_bad_key_is_told_as_answer_to_the_first_message_and_closed)
{
    struct shard_peer *p = refused(w);

    shard_peer_subscribe(p, "s", "/default/a");
    shard_peer_subscribe(p, "t", "/default/a");
    shard_world_turn(w);
    tap_equal_text(bytes_text(shard_peer_lines(p)), REFUSAL);
    tap_equal(w->metrics.subscriptions_open, 0);
    shard_peer_frame(p, 8, bytes_of("\x03\xe8", 2));
    shard_world_settle(w);
    tap_check(p->half_closed);
    shard_peer_end(p, false);
    shard_world_settle(w);
    tap_check(p->closed);
    tap_equal(w->metrics.websockets_open, 0);
}

SHARD_CASE(a_bad_key_is_told_after_half_a_second_when_no_message_comes)
{
    struct shard_peer *p = refused(w);

    shard_world_wait(w, 499);
    tap_equal_text(bytes_text(shard_peer_lines(p)), "");
    shard_world_wait(w, 1);
    tap_equal_text(bytes_text(shard_peer_lines(p)), REFUSAL);
    shard_world_wait(w, w->options.limits.close_timeout_ms);
    tap_check(p->closed);
}

SHARD_CASE(a_bad_key_whose_peer_leaves_first_is_not_waited_for)
{
    struct shard_peer *p = refused(w);

    shard_peer_frame(p, 8, bytes_of("\x03\xe8", 2));
    shard_world_turn(w);
    tap_equal_text(bytes_text(shard_peer_lines(p)), "close 1000 \n");
    shard_world_wait(w, 1000);
    tap_equal_text(bytes_text(shard_peer_lines(p)), "");
}

SHARD_CASE(a_key_may_come_as_an_ordinary_field_of_the_upgrade)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_upgrade(p, SUBPROTOCOL, key_field(w->key));
    shard_peer_say(p, "{\"type\":\"ka\"}");
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 101);
    tap_equal_text(bytes_text(shard_peer_lines(p)), "");
    tap_check(!p->half_closed);
}

SHARD_CASE(an_upgrade_that_does_not_offer_the_subprotocol_is_told_so)
{
    struct shard_peer *p = upgraded(w, "X-None: x", key_field(w->key));

    tap_check(!shard_peer_head_has(p, "sec-websocket-protocol"));
    shard_world_wait(w, 500);
    tap_check(strstr(shard_peer_lines(p), "SubProtocolNotSupportedError") !=
              NULL);
}

SHARD_CASE(the_realtime_path_without_an_upgrade_asks_for_one)
{
    struct shard_peer *p = answered(
        w, GET("/event/realtime"), 426, "sec-websocket-version: 13\r\n");

    tap_check(!p->half_closed);
    p = answered(w,
                 BARE("GET /event/realtime",
                      "Connection: Upgrade\r\nUpgrade: websocket\r\n"
                      "Sec-WebSocket-Version: 13\r\n"
                      "Sec-WebSocket-Key: short\r\n"),
                 400,
                 "");
    tap_check(p->half_closed);
}

SHARD_CASE(the_answer_for_a_publisher_that_left_finds_nobody)
{
    struct shard_peer *p = shard_world_connect(w);
    struct shard_peer *next;

    post(p, EVENT("1"));
    shard_world_turn(w);
    shard_peer_end(p, true);
    shard_world_turn(w);
    tap_check(p->closed);
    next = shard_world_connect(w); /* in the same slot */
    shard_world_settle(w);
    tap_equal(shard_world_last_place(w), 1);
    tap_equal(p->got.len + next->got.len, 0);
    shard_peer_send(next, GET("/healthz"));
    answers(next, 200, "");
}

SHARD_CASE(a_peer_that_shut_its_half_still_gets_what_it_is_owed)
{
    struct shard_peer *p = shard_world_connect(w);

    post(p, EVENT("1"));
    shard_world_turn(w);
    shard_peer_end(p, false);
    shard_world_turn(w);
    tap_check(!p->closed);
    answers(p, 200, CLOSED);
    tap_check(p->closed);
}

SHARD_CASE(who_asks_ahead_and_does_not_read_is_not_answered_on_and_on)
{
    size_t max = w->options.limits.send_buffer_max;
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_block(p);
    for (int i = 0; i < 2000; i++) {
        shard_peer_send(p, "OPTIONS /event HTTP/1.1\r\nHost:\r\n\r\n");
    }
    while (shard_world_turn(w)) {
    }
    tap_check(p->client->out.len > max);
    tap_check(p->client->out.len < max + 2000);
    shard_peer_allow(p, SIZE_MAX);
    shard_world_settle(w);
    for (int i = 0; i < 2000; i++) {
        tap_equal(shard_peer_answer(p, NULL), 204);
    }
    tap_equal(shard_peer_answer(p, NULL), 0);
}

SHARD_CASE(short_requests_for_long_responses_are_spread_over_turns)
{
    const char *admin = shard_world_key(w, NULL, NULL, true, 0);
    size_t most =
        RECEIVE_OUTPUT_BYTES_PER_MS + 3 * w->options.limits.send_buffer_max;
    struct shard_peer *p = shard_world_connect(w);
    struct shard_peer *other = shard_world_connect(w);
    size_t before;

    w->read_bytes_max = SIZE_MAX;
    for (int i = 0; i < 200; i++) {
        request(p, "GET /metrics", key_field(admin), "");
    }
    shard_world_turn(w);
    tap_check(p->got.len <= most);
    shard_peer_send(other, GET("/livez"));
    shard_world_turn(w);
    tap_equal(shard_peer_answer(other, NULL), 200);
    do {
        before = p->got.len;
        shard_world_wait(w, 1);
        tap_check(p->got.len - before <= most);
    } while (p->got.len > before);
    tap_check(p->got.len > 2 * most);
    for (int i = 0; i < 200; i++) {
        tap_equal(shard_peer_answer(p, NULL), 200);
    }
    tap_check(shard_wants_read(p->client));
}

SHARD_CASE(an_answer_that_the_socket_takes_in_pieces_arrives_whole)
{
    const char *admin = shard_world_key(w, NULL, NULL, true, 0);
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_block(p);
    request(p, "GET /metrics", key_field(admin), "");
    shard_peer_send(p, GET("/healthz"));
    for (int i = 0; i < 2000; i++) {
        shard_world_turn(w);
        shard_peer_allow(p, 31);
    }
    answers(p, 200, "");
    tap_check(shard_peer_has(p, "weir_log_events"));
    answers(p, 200, "");
    tap_equal(shard_peer_answer(p, NULL), 0);
}

TAP_MAIN()
