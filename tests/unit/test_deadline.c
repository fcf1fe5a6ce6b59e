/* SPDX-License-Identifier: Apache-2.0 */
/* What time does to connections, a millisecond before each limit and at it. */
#include "src/node/client/shard_state.h"
#include "tests/lib/replay_world.h"
#include "tests/lib/shard_talk.h"

/* Each of these takes so long, and not a millisecond less. */
static void is_closed_after(struct shard_peer *p, uint64_t ms)
{
    shard_world_wait(p->world, ms - 1);
    tap_check(!p->closed);
    shard_world_wait(p->world, 1);
    tap_check(p->closed);
}

static void is_told_after(struct shard_peer *p, uint64_t ms, const char *lines)
{
    shard_world_wait(p->world, ms - 1);
    heard(p, "");
    shard_world_wait(p->world, 1);
    heard(p, lines);
}

static void is_refused_after(struct shard_peer *p, uint64_t ms)
{
    char head[1024];

    shard_world_wait(p->world, ms - 1);
    tap_equal(p->got.len, 0);
    shard_world_wait(p->world, 1);
    tap_equal(shard_peer_answer(p, head), 408);
    tap_check(strstr(head, "\r\nConnection: close\r\n") != NULL);
}

static void send_now(struct shard_peer *p, const char *text)
{
    shard_peer_send(p, text);
    shard_world_turn(p->world);
}

static void asks(struct shard_peer *p)
{
    send_now(p, HEALTH);
    tap_equal(shard_peer_answer(p, NULL), 200);
}

TAP_CASE(a_shard_without_clients_waits_for_nothing)
{
    struct shard_world *w = shard_world_new(NULL);

    tap_check(shard_deadline_ms(w->shard) == MOMENT_NEVER);
    shard_world_free(w);
}

HTTP_CASE(the_next_deadline_is_the_earliest_of_all)
{
    uint64_t first_ms = w->now.mono_ms + w->options.limits.request_timeout_ms;

    tap_equal(shard_deadline_ms(w->shard), first_ms);
    w->now.mono_ms += 10;
    p = shard_world_connect(w);
    tap_equal(shard_deadline_ms(w->shard), first_ms);
    send_now(p,
             "GET /healthz HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    tap_equal(shard_deadline_ms(w->shard),
              w->now.mono_ms + w->options.limits.close_timeout_ms);
}

HTTP_CASE(a_connection_that_never_asks_is_closed_at_the_request_limit)
{
    is_closed_after(p, w->options.limits.request_timeout_ms);
    tap_equal(p->got.len, 0);
    tap_equal(w->metrics.timeouts, 1);
    tap_check(shard_deadline_ms(w->shard) == MOMENT_NEVER);
}

HTTP_CASE(a_request_that_does_not_end_is_told_408_and_closed)
{
    send_now(p, "GET /healthz HT");
    is_refused_after(p, w->options.limits.request_timeout_ms);
    tap_check(p->half_closed);
    is_closed_after(p, w->options.limits.close_timeout_ms);
}

HTTP_CASE(bytes_that_trickle_do_not_move_the_request_limit)
{
    send_now(p, "GET /healthz HTTP/1.1\r\nX: ");
    for (int i = 0; i < 14; i++) {
        shard_world_wait(w, 1000);
        send_now(p, "x");
    }
    is_refused_after(p, 1000);
}

HTTP_CASE(each_request_of_a_connection_has_its_own_limit)
{
    for (int i = 0; i < 5; i++) {
        shard_world_wait(w, w->options.limits.request_timeout_ms - 1);
        asks(p);
    }
    send_now(p, "G");
    is_refused_after(p, w->options.limits.request_timeout_ms);
}

HTTP_CASE(a_kept_connection_is_closed_at_the_idle_limit)
{
    asks(p);
    is_closed_after(p, w->options.limits.idle_timeout_ms);
    tap_equal(p->got.len, 0);
}

HTTP_CASE(a_publish_that_waits_for_the_log_has_no_limit)
{
    post(p);
    shard_world_turn(w);
    tap_check(shard_deadline_ms(w->shard) == MOMENT_NEVER);
    shard_world_wait(w, 3600 * 1000);
    tap_check(!p->closed);
    shard_world_settle(w);
    tap_equal(shard_peer_answer(p, NULL), 200);
}

WS_CASE(a_peer_that_does_not_say_goodbye_is_closed_at_the_close_limit)
{
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    answered(p, "close 1001 the node is shutting down\n");
    is_closed_after(p, w->options.limits.close_timeout_ms);
    tap_check(!p->half_closed);
}

WS_CASE(keep_alives_come_at_their_interval_and_not_before)
{
    for (int i = 0; i < 3; i++) {
        is_told_after(p, w->options.limits.keepalive_ms, KEEP_ALIVE);
    }
}

SHARD_CASE(the_keep_alives_of_many_clients_share_ticks_and_are_never_late)
{
    const uint64_t interval_ms = w->options.limits.keepalive_ms;
    const uint64_t step_ms = interval_ms / SHARD_KEEPALIVE_STEPS;
    struct shard_peer *last = NULL;
    uint64_t end_ms;
    int ticks = 0;

    for (int i = 0; i < 2 * SHARD_KEEPALIVE_CROWD; i++) {
        shard_world_wait(w, 7);
        last = shard_world_websocket(w);
    }
    shard_world_wait(w, interval_ms - step_ms - 1);
    heard(last, "");
    shard_world_wait(w, step_ms + 1);
    heard(last, KEEP_ALIVE);
    for (end_ms = w->now.mono_ms + interval_ms;
         shard_deadline_ms(w->shard) <= end_ms;
         ticks++) {
        shard_world_wait(w, shard_deadline_ms(w->shard) - w->now.mono_ms);
    }
    heard(last, KEEP_ALIVE);
    tap_check(ticks <= 4);
}

SHARD_CASE(the_keep_alives_of_a_crowd_are_sent_in_several_ticks)
{
    struct shard_peer *peers[200];
    int ticks = 0;

    for (int i = 0; i < 200; i++) {
        peers[i] = shard_world_websocket(w);
    }
    w->now.mono_ms += w->options.limits.keepalive_ms;
    for (; shard_deadline_ms(w->shard) <= w->now.mono_ms; ticks++) {
        shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
        shard_world_turn(w);
    }
    tap_equal(ticks, 2);
    for (int i = 0; i < 200; i++) {
        heard(peers[i], KEEP_ALIVE);
    }
}

WS_CASE(connection_init_begins_the_interval_anew)
{
    shard_world_wait(w, w->options.limits.keepalive_ms - 1);
    shard_peer_say(p, "{\"type\":\"connection_init\"}");
    answered(p, ACKNOWLEDGED KEEP_ALIVE);
    is_told_after(p, w->options.limits.keepalive_ms, KEEP_ALIVE);
}

WS_CASE(keep_alives_come_whatever_else_is_sent)
{
    subscribes(p, "s", "/default/a");
    shard_world_wait(w, w->options.limits.keepalive_ms - 1);
    shard_world_publish(w, "/default/a", "1");
    receives(p, DATA("s", "1"));
    shard_world_wait(w, 1);
    heard(p, KEEP_ALIVE);
}

/* An event is on its way to it, and it takes nothing. */
static void blocks_an_event(struct shard_peer *p)
{
    subscribes(p, "s", "/default/a");
    shard_peer_block(p);
    shard_world_publish(p->world, "/default/a", "1");
    shard_world_settle(p->world);
}

static void takes_the_event(struct shard_peer *p)
{
    tap_check(!p->closed);
    shard_peer_allow(p, SIZE_MAX);
    answered(p, DATA("s", "1"));
}

WS_CASE(a_blocked_client_gets_no_keep_alives_and_afterwards_only_one)
{
    blocks_an_event(p);
    shard_world_wait(w, 10 * w->options.limits.keepalive_ms);
    tap_equal(p->got.len, 0);
    takes_the_event(p);
    is_told_after(p, w->options.limits.keepalive_ms, KEEP_ALIVE);
}

WS_CASE(a_subscriber_that_takes_nothing_is_waited_for)
{
    blocks_an_event(p);
    shard_world_wait(w, 100 * w->options.limits.write_timeout_ms);
    tap_equal(w->metrics.timeouts, 0);
    takes_the_event(p);
}

static void blocks_an_answer(struct shard_peer *p)
{
    shard_peer_block(p);
    send_now(p, HEALTH);
    tap_check(p->blocked);
}

HTTP_CASE(a_peer_that_takes_no_answer_is_closed_at_the_write_limit)
{
    blocks_an_answer(p);
    is_closed_after(p, w->options.limits.write_timeout_ms);
    tap_equal(w->metrics.timeouts, 1);
}

HTTP_CASE(a_peer_that_takes_no_answer_and_asks_for_history_is_closed_as_well)
{
    blocks_an_answer(p);
    replay_ask(p, "channel=/default/a");
    shard_world_turn(w);
    tap_equal(w->metrics.subscriptions_open, 1);
    is_closed_after(p, w->options.limits.write_timeout_ms);
    tap_equal(w->metrics.timeouts, 1);
    tap_equal(w->metrics.subscriptions_open, 0);
}

HTTP_CASE(a_peer_that_takes_a_little_now_and_then_is_not_closed)
{
    blocks_an_answer(p);
    for (int i = 0; i < 5 && p->blocked; i++) {
        shard_world_wait(w, w->options.limits.write_timeout_ms / 3);
        shard_peer_allow(p, 10);
        shard_world_turn(w);
    }
    tap_check(p->blocked);
    tap_check(!p->closed);
    shard_peer_allow(p, SIZE_MAX);
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, NULL), 200);
}

#define LAST "GET /healthz HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"

/* The peer takes longer than every timeout, but never stalls. */
static void reads_slowly(struct shard_peer *p, const char *request, int status)
{
    const struct shard_limits *limits = &p->world->options.limits;
    uint64_t step_ms = limits->write_timeout_ms - 1;

    shard_peer_block(p);
    send_now(p, request);
    for (uint64_t ms = 0; ms < 2 * limits->idle_timeout_ms; ms += step_ms) {
        shard_world_wait(p->world, step_ms);
        tap_check(!p->closed);
        shard_peer_allow(p, 1);
        shard_world_turn(p->world);
    }
    shard_peer_allow(p, SIZE_MAX);
    shard_world_turn(p->world);
    tap_equal(shard_peer_answer(p, NULL), status);
}

HTTP_CASE(the_close_limit_starts_when_the_last_response_is_sent)
{
    reads_slowly(p, LAST, 200);
    tap_check(p->half_closed);
    is_closed_after(p, w->options.limits.close_timeout_ms);
}

HTTP_CASE(the_close_limit_starts_when_a_protocol_error_is_sent)
{
    reads_slowly(p, "GET / HTTP/1.1\r\nno header\r\n\r\n", 400);
    is_closed_after(p, w->options.limits.close_timeout_ms);
}

HTTP_CASE(the_idle_limit_starts_when_the_response_is_sent)
{
    reads_slowly(p, HEALTH, 200);
    is_closed_after(p, w->options.limits.idle_timeout_ms);
}

HTTP_CASE(a_last_response_that_is_never_read_ends_at_the_write_limit)
{
    shard_peer_block(p);
    send_now(p, LAST);
    is_closed_after(p, w->options.limits.write_timeout_ms);
    tap_equal(w->metrics.timeouts, 1);
}

#define TOO_SLOW "close 1008 a message took too long to arrive\n"

WS_CASE(a_message_that_does_not_end_is_closed_at_the_request_limit)
{
    shard_world_wait(w, 20000); /* between messages nothing ends it */
    /* The first bytes of a text frame that says it has 1000. */
    shard_peer_send_bytes(p, bytes_of("\x81\xfe\x03\xe8\0\0\0\0abc", 11));
    shard_world_settle(w);
    is_told_after(p, 15000, TOO_SLOW);
    tap_equal(w->metrics.timeouts, 1);
    is_closed_after(p, w->options.limits.close_timeout_ms);
}

WS_CASE(bytes_and_control_frames_do_not_move_the_limit_of_a_message)
{
    shard_peer_send_bytes(p, bytes_of("\x01\x80\0\0\0\0", 6));
    for (int i = 0; i < 15; i++) {
        shard_world_settle(w);
        shard_world_wait(w, 999);
        shard_peer_send_bytes(p, bytes_of("\0\x81\0\0\0\0a", 7));
        shard_peer_frame(p, 9, bytes_text("ping"));
        shard_peer_frame(p, 10, bytes_text("pong"));
    }
    shard_world_settle(w);
    tap_equal(times_heard(p, "close"), 0);
    is_told_after(p, 15, TOO_SLOW);
}

WS_CASE(each_message_has_its_own_limit_also_where_they_are_never_apart)
{
    shard_peer_send_bytes(p, bytes_of("\x81\x80", 2));
    for (int i = 0; i < 100; i++) {
        shard_world_settle(w);
        shard_world_wait(w, 1000);
        /* The rest of an empty message, and the beginning of another. */
        shard_peer_send_bytes(p, bytes_of("\0\0\0\0\x81\x80", 6));
    }
    shard_world_settle(w);
    tap_equal(times_heard(p, "close"), 0);
    is_told_after(p, 15000, TOO_SLOW);
}

TAP_CASE(many_clients_expire_each_in_its_own_time)
{
    enum { PEERS = 100 };
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *peers[PEERS];

    for (int i = 0; i < PEERS; i++) {
        peers[i] = shard_world_connect(w);
        w->now.mono_ms++;
    }
    shard_world_wait(w, w->options.limits.request_timeout_ms - PEERS);
    for (int i = 0; i < PEERS; i++) {
        tap_check(peers[i]->closed);
        tap_check(i + 1 == PEERS || !peers[i + 1]->closed);
        shard_world_wait(w, 1);
    }
    tap_equal(shard_client_count(w->shard), 0);
    shard_world_free(w);
}

TAP_MAIN()
