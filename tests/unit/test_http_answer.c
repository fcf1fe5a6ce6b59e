/* SPDX-License-Identifier: Apache-2.0 */
/* What every answer over HTTP says beside what was asked for. */
#include "base/texts.h"
#include "src/node/http/http_answer.h"
#include "tests/lib/http_world.h"

/* RFC 9110, 6.6.1 */
SHARD_CASE(the_date_is_the_wall_clock_s_and_follows_it)
{
    answered(
        w, GET("/healthz"), 200, "\r\ndate: Tue, 14 Nov 2023 22:13:20 GMT\r\n");
    w->now.wall_ms += 999;
    answered(w, GET("/x"), 404, "\r\ndate: Tue, 14 Nov 2023 22:13:20 GMT\r\n");
    w->now.wall_ms += 1;
    answered(w,
             "nonsense\r\n\r\n",
             400,
             "\r\ndate: Tue, 14 Nov 2023 22:13:21 GMT\r\n");
    w->now.wall_ms = 0;
    answered(w, GET("/x"), 404, "\r\ndate: Thu, 01 Jan 1970 00:00:00 GMT\r\n");
}

SHARD_CASE(no_cache_may_keep_an_answer_good_or_bad)
{
    static const char never[] = "\r\ncache-control: no-store\r\n";
    struct shard_peer *p = shard_world_connect(w);

    answered(w, GET("/healthz"), 200, never);
    answered(w, GET("/metrics"), 401, never);
    answered(w, GET("/event?channel=/default/a"), 401, never);
    answered(w, GET("/nothing"), 404, never);
    answered(w, GET("/event/realtime"), 426, never);
    answered(w, BARE("OPTIONS /event", ""), 204, never);
    answered(w, "nonsense\r\n\r\n", 400, never);
    request(p, "GET /event?channel=/default/a", key_field(w->key), "");
    answers(p, 200, never);
    request(p, "POST /event/token", key_field(w->key), "");
    answers(p, 200, never);
}

/* RFC 9110, 11.6.1 */
SHARD_CASE(who_is_not_known_is_told_what_to_show)
{
    static const char challenge[] =
        "\r\nwww-authenticate: ApiKey realm=\"weir\", field=\"x-api-key\"\r\n";
    struct shard_peer *p = shard_world_connect(w);

    answered(w, GET("/metrics"), 401, challenge);
    request(p, "GET /event?channel=/ghost/a", key_field(w->key), "");
    answers(p, 401, challenge);
    p = answered(w, GET("/nothing"), 404, "");
    tap_check(!shard_peer_head_has(p, "www-authenticate"));
}

/* RFC 9112, 9.3 and C.2.2 */
SHARD_CASE(http_1_0_is_kept_when_it_asks_and_told_so)
{
    struct shard_peer *p = shard_world_connect(w);

    for (int i = 0; i < 2; i++) {
        shard_peer_send(p,
                        "GET /healthz HTTP/1.0\r\n"
                        "Connection: keep-alive\r\n\r\n");
        answers(p, 200, "\r\nConnection: keep-alive\r\n");
    }
    shard_peer_send(p, "GET /healthz HTTP/1.0\r\n\r\n");
    answers(p, 200, CLOSED);
    tap_check(p->half_closed);
}

/* RFC 9112, 9.6 */
SHARD_CASE(the_last_answer_of_a_node_that_stops_says_so)
{
    struct shard_input in = {.kind = SHARD_INPUT_DRAIN, .drain_ms = 60000};
    struct shard_peer *p = shard_world_connect(w);

    request(p, "GET /event?channel=/default/a&wait=30", key_field(w->key), "");
    shard_world_settle(w);
    shard_world_step(w, &in);
    shard_world_wait(w, 60000);
    tap_equal(shard_peer_answer(p, NULL), 200);
    tap_check(shard_peer_head_has(p, CLOSED));
    tap_check(p->half_closed);
}

/* RFC 9110, 12.5.3 and 15.5.16 */
SHARD_CASE(a_body_in_a_coding_is_refused_with_415)
{
    static const struct {
        const char *field;
        bool taken;
    } codings[] = {{"Content-Encoding: gzip\r\n", false},
                   {"Content-Encoding: identity\r\n", true},
                   {"Content-Encoding: \r\n", true},
                   {"Content-Encoding: x, br\r\n", false}};

    for (int i = 0; i < 4; i++) {
        struct shard_peer *p = shard_world_connect(w);

        shard_peer_send(p, "POST /event/token HTTP/1.1\r\nHost: h\r\n");
        shard_peer_send(p, key_field(w->key));
        shard_peer_send(p, codings[i].field);
        shard_peer_send(p, "Content-Length: 0\r\n\r\n");
        answers(p, codings[i].taken ? 200 : 415, "");
        tap_equal(shard_peer_head_has(p, "\r\naccept-encoding: identity\r\n"),
                  !codings[i].taken);
        tap_check(!p->half_closed);
    }
}

/* A world whose pages may be of any origin. */
static struct shard_world *open_world(void)
{
    static char origin[] = "*";
    static char *origins[] = {origin};
    struct shard_world_options options = shard_world_defaults();

    options.origins = (struct texts){origins, 1};
    options.limits.head_bytes_max = 400;
    return shard_world_new(&options);
}

#define ORIGIN "Origin: https://a.example\r\n"
#define ALLOWED "\r\naccess-control-allow-origin: https://a.example\r\n"

SHARD_CASE_IN(open_world(),
              a_page_may_read_what_is_said_of_a_request_that_cannot_be_read)
{
    struct shard_peer *p;
    char text[1024];

    (void)snprintf(text,
                   sizeof(text),
                   BARE("POST /event", ORIGIN "Cookie: %0500d\r\n"),
                   0);
    answered(w, text, 431, ALLOWED);
    answered(w,
             BARE("POST /event", ORIGIN "Content-Length: 99999999999\r\n"),
             413,
             ALLOWED);
    answered(w, BARE("POST /event", ORIGIN "A b: c\r\n"), 400, ALLOWED);
    p = shard_world_connect(w);
    shard_peer_send(p, "POST /event HTTP/1.1\r\n" ORIGIN "Host");
    shard_world_settle(w);
    shard_world_wait(w, w->options.limits.request_timeout_ms + 1);
    tap_equal(shard_peer_answer(p, NULL), 408);
    tap_check(shard_peer_head_has(p, ALLOWED));
}

SHARD_CASE_IN(open_world(), half_an_origin_is_none)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, "POST /event HTTP/1.1\r\nOrigin: https://a");
    shard_world_settle(w);
    shard_world_wait(w, w->options.limits.request_timeout_ms + 1);
    tap_equal(shard_peer_answer(p, NULL), 408);
    tap_check(!shard_peer_head_has(p, "access-control"));
}

SHARD_CASE_IN(open_world(), what_is_repeated_to_a_page_is_plain_text)
{
    struct shard_peer *p =
        answered(w,
                 BARE("OPTIONS /event",
                      "Origin: https://\xc3\xa9.example\r\n"
                      "Access-Control-Request-Headers: \xe9\r\n"),
                 204,
                 "access-control-allow-headers: content-type,");

    tap_check(!shard_peer_head_has(p, "access-control-allow-origin"));
}

/* RFC 9110, 12.5.5 */
SHARD_CASE_IN(open_world(),
              answers_vary_with_the_origin_also_for_those_without_one)
{
    struct shard_peer *p;

    answered(w, GET("/healthz"), 200, "\r\nvary: origin\r\n");
    p = answered(
        w, BARE("OPTIONS /event", ORIGIN), 204, "\r\nvary: origin\r\n");
    tap_check(
        shard_peer_head_has(p, "\r\nvary: access-control-request-headers\r\n"));
}

SHARD_CASE(answers_do_not_vary_where_no_origin_is_allowed)
{
    tap_check(
        !shard_peer_head_has(answered(w, GET("/healthz"), 200, ""), "vary"));
}

/* RFC 9110, 9.3.2 */
SHARD_CASE(the_answer_to_head_has_no_body_when_the_request_fails_either)
{
    struct shard_peer *p = shard_world_connect(w);
    struct bytes got;

    shard_peer_send(p, "HEAD /healthz HTTP/1.1\r\n\r\n");
    shard_world_settle(w);
    got = shard_peer_take(p);
    tap_check(bytes_starts_with(got, bytes_text("HTTP/1.1 400 ")));
    tap_equal_text(bytes_from(got, got.len - 4), "\r\n\r\n");
}

/* RFC 9110, 9.3.7 */
SHARD_CASE(options_tell_what_the_path_takes)
{
    struct shard_peer *p;

    answered(w,
             BARE("OPTIONS /metrics", ""),
             204,
             "\r\nallow: GET, HEAD, OPTIONS\r\n");
    answered(w,
             BARE("OPTIONS *", ""),
             204,
             "\r\nallow: GET, HEAD, POST, DELETE, OPTIONS\r\n");
    p = answered(w, BARE("OPTIONS /x", ""), 204, "");
    tap_check(!shard_peer_head_has(p, "\r\nallow:"));
}

TAP_MAIN()
