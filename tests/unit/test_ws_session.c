/* SPDX-License-Identifier: Apache-2.0 */
/* What each message of a WebSocket does and is answered. */
#include "src/node/client/client.h"
#include "tests/lib/shard_talk.h"

#include <stdio.h>

WS_CASE(connection_init_is_acknowledged_with_a_first_sign_of_life)
{
    shard_peer_say(p, "{\"type\":\"connection_init\"}");
    receives(p, ACKNOWLEDGED KEEP_ALIVE);
}

WS_CASE(a_subscriber_gets_exactly_the_events_of_its_channel)
{
    subscribes(p, "sub", "/default/a");
    shard_world_publish(w, "/default/a", "{\"n\":\"x\"}");
    shard_world_publish(w, "/default/b", "2");
    shard_world_publish(w, "/default/a/b", "3");
    shard_world_publish(w, "/other/a", "4");
    shard_world_publish(w, "/default/a", "5");
    receives(p, DATA("sub", "{\\\"n\\\":\\\"x\\\"}") DATA("sub", "5"));
}

WS_CASE(a_wildcard_gets_all_below_it_and_each_subscription_its_own_frame)
{
    subscribes(p, "w", "/default/a/*");
    subscribes(p, "e", "/default/a/b");
    shard_world_publish(w, "/default/a", "1");
    shard_world_publish(w, "/default/a/b/c/d", "2");
    receives(p, DATA("w", "2"));
    shard_world_publish(w, "/default/a/b", "3");
    receives(p, DATA("e", "3") DATA("w", "3"));
}

WS_CASE(an_event_published_before_the_subscription_is_not_delivered)
{
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    shard_peer_subscribe(p, "s", "/default/a");
    receives(p, SUBSCRIBED("s"));
}

WS_CASE(an_event_on_its_way_when_the_subscription_was_made_is_delivered)
{
    shard_world_publish(w, "/default/a", "1");
    shard_peer_subscribe(p, "s", "/default/a");
    receives(p, SUBSCRIBED("s") DATA("s", "1"));
}

WS_CASE(after_unsubscribe_success_nothing_comes)
{
    subscribes(p, "s", "/default/a");
    shard_peer_unsubscribe(p, "s");
    shard_world_publish(w, "/default/a", "1");
    receives(p, UNSUBSCRIBED("s"));
    tap_equal(w->metrics.subscriptions_open, 0);
}

WS_CASE(an_id_is_free_again_after_unsubscribing)
{
    shard_peer_subscribe(p, "s", "/default/a");
    shard_peer_unsubscribe(p, "s");
    shard_peer_subscribe(p, "s", "/default/b");
    receives(p, SUBSCRIBED("s") UNSUBSCRIBED("s") SUBSCRIBED("s"));
    shard_world_publish(w, "/default/a", "1");
    shard_world_publish(w, "/default/b", "2");
    receives(p, DATA("s", "2"));
}

WS_CASE(an_id_in_use_is_refused_and_the_first_subscription_stays)
{
    subscribes(p, "s", "/default/a");
    shard_peer_subscribe(p, "s", "/default/b");
    answered_with(p, "DuplicatedOperationError");
    shard_world_publish(w, "/default/b", "1");
    shard_world_publish(w, "/default/a", "2");
    receives(p, DATA("s", "2"));
}

WS_CASE(ids_are_of_one_connection_only)
{
    struct shard_peer *other = shard_world_websocket(w);

    subscribes(p, "s", "/default/a");
    subscribes(other, "s", "/default/b");
    shard_world_publish(w, "/default/b", "1");
    receives(p, "");
    heard(other, DATA("s", "1"));
}

WS_CASE(unsubscribing_from_what_is_not_there_is_told_with_the_id)
{
    shard_peer_unsubscribe(p, "none");
    receives(p,
             "{\"type\":\"unsubscribe_error\",\"id\":\"none\",\"errors\":"
             "[{\"errorType\":\"UnknownOperationError\",\"message\":"
             "\"Unknown operation id none\"}]}\n");
}

WS_CASE(an_id_of_the_longest_length_is_told_back_whole)
{
    char id[CLIENT_MSG_ID_BYTES_MAX + 2] = {0};
    char expected[512];

    memset(id, 'i', CLIENT_MSG_ID_BYTES_MAX);
    shard_peer_unsubscribe(p, id);
    snprintf(expected, sizeof(expected), "Unknown operation id %s\"", id);
    answered_with(p, expected);
    id[CLIENT_MSG_ID_BYTES_MAX] = 'i';
    shard_peer_subscribe(p, id, "/default/a");
    answered_with(p, "The id must be 1 to 128");
}

WS_CASE(a_connection_holds_as_many_subscriptions_as_it_may)
{
    w->options.limits.subscriptions_max = 2;
    subscribes(p, "a", "/default/a");
    subscribes(p, "b", "/default/a");
    shard_peer_subscribe(p, "c", "/default/a");
    answered_with(p, "MaxSubscriptionsReachedError");
    shard_peer_unsubscribe(p, "a");
    shard_peer_subscribe(p, "c", "/default/a");
    answered(p, UNSUBSCRIBED("a") SUBSCRIBED("c"));
}

WS_CASE(a_publish_is_answered_by_its_id_after_its_batch_came_back)
{
    static const char success[] =
        "{\"type\":\"publish_success\",\"id\":\"op-7\"";
    const char *lines;

    shard_peer_publish(p, "op-7", "/default/a", "{\"x\":1}");
    for (int i = 0; i < 3; i++) {
        answered(p, "");
    }
    shard_world_commit(w);
    shard_world_turn(w);
    lines = shard_peer_lines(p);
    tap_check(strstr(lines, success) == lines);
    tap_check(strstr(lines, "\"failed\":[]}\n") != NULL);
    tap_equal_text(w->log[0]->content, "{\"x\":1}");
}

WS_CASE(publishes_of_one_connection_are_stored_in_their_order)
{
    char text[16];

    for (int i = 0; i < 100; i++) {
        snprintf(text, sizeof(text), "%d", i);
        shard_peer_publish(p, text, "/default/a", text);
    }
    shard_world_settle(w);
    tap_equal(shard_world_last_place(w), 100);
    for (int i = 0; i < 100; i++) {
        snprintf(text, sizeof(text), "%d", i);
        tap_equal_text(w->log[i]->content, text);
    }
}

WS_CASE(a_publish_that_the_log_refused_is_a_publish_error)
{
    subscribes(p, "s", "/default/a");
    w->log_refuses = true;
    shard_peer_publish(p, "op", "/default/a", "1");
    receives(p,
             "{\"type\":\"publish_error\",\"id\":\"op\",\"errors\":["
             "{\"errorType\":\"InternalFailure\",\"message\":\"The event "
             "could not be stored: try again later\"}]}\n");
    w->log_refuses = false;
    shard_peer_publish(p, "op", "/default/a", "2");
    shard_world_settle(w);
    heard_of(p, DATA("s", "2"));
}

WS_CASE(a_message_that_is_not_understood_is_an_error_and_the_next_is_read)
{
    shard_peer_say(p, "{\"type\":\"dance\",\"id\":\"x\"}");
    answered_with(p,
                  "{\"type\":\"error\",\"id\":\"x\",\"errors\":"
                  "[{\"errorType\":\"UnsupportedOperation\"");
    shard_peer_say(p, "no json");
    shard_peer_frame(p, 2, bytes_text("{\"type\":\"connection_init\"}"));
    shard_peer_say(p, "{\"type\":\"ka\"}");
    answered_with(p, "Binary messages are not supported");
    subscribes(p, "s", "/default/a");
}

WS_CASE(each_fault_of_a_message_names_its_kind)
{
    static const struct {
        const char *type;
        const char *channel; /* and what follows it */
        const char *fault;
    } faults[] = {
        {"subscribe", "\"//\"", "Invalid Channel Format"},
        {"subscribe", "\"/default/a\"", "You are not authorized"},
        {"publish",
         "\"/default/*\",\"events\":[\"1\"]",
         "Invalid Channel Format"},
        {"publish",
         "\"/default/a\",\"events\":[\"1\"]",
         "You are not authorized"},
        {"publish",
         "\"/default/a\",\"events\":[\"1\",\"1\",\"1\",\"1\",\"1\",\"1\"]",
         "input exceeded 5 event limit"},
    };

    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        char error[64];
        const char *lines;

        shard_peer_say(p,
                       "{\"type\":\"%s\",\"id\":\"i\",\"channel\":%s}",
                       faults[i].type,
                       faults[i].channel);
        shard_world_turn(w);
        lines = shard_peer_lines(p);
        snprintf(error, sizeof(error), "\"%s_error\"", faults[i].type);
        tap_check(strstr(lines, error) != NULL);
        tap_check(strstr(lines, faults[i].fault) != NULL);
    }
    tap_equal(w->metrics.publishes_refused, 3);
}

WS_CASE(the_key_of_each_message_is_the_one_that_counts)
{
    w->key = shard_world_key(w, "/default/a", "/default/b/*", false, 0);
    subscribes(p, "i", "/default/b/c");
    shard_peer_subscribe(p, "j", "/default/*");
    answered(p,
             "{\"type\":\"subscribe_error\",\"id\":\"j\",\"errors\":"
             "[{\"errorType\":\"UnauthorizedException\"}]}\n");
}

WS_CASE(a_ping_is_answered_behind_what_the_messages_before_it_caused)
{
    shard_peer_subscribe(p, "s", "/default/a");
    shard_peer_frame(p, 9, bytes_text("beat"));
    answered(p, SUBSCRIBED("s") "pong beat\n");
}

WS_CASE(a_close_is_answered_and_the_connection_shut)
{
    subscribes(p, "s", "/default/a");
    shard_peer_frame(p, 8, bytes_text("\003\351bye"));
    shard_world_publish(w, "/default/a", "1");
    receives(p, "close 1001 bye\n");
    tap_check(p->half_closed);
    shard_peer_end(p, false);
    shard_world_settle(w);
    tap_check(p->closed);
    tap_equal(w->metrics.subscriptions_open, 0);
    tap_equal(w->metrics.websockets_open, 0);
    tap_equal(w->metrics.connections_open, 0);
}

TAP_CASE(a_fault_of_the_protocol_is_closed_with_its_code)
{
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *p;
    char message[101];

    options.limits.message_bytes_max = 100;
    w = shard_world_new(&options);
    p = shard_world_websocket(w);
    shard_peer_send_bytes(p, bytes_of("\x81\x02{}", 4)); /* unmasked */
    answered_with(p, "close 1002");
    p = shard_world_websocket(w);
    shard_peer_frame(p, 1, bytes_text("\xe9"));
    answered_with(p, "close 1007");
    p = shard_world_websocket(w);
    memset(message, ' ', sizeof(message));
    shard_peer_frame(p, 1, bytes_of(message, 100));
    answered_with(p, "\"type\":\"error\"");
    shard_peer_frame(p, 1, bytes_of(message, 101));
    answered_with(p, "close 1009");
    shard_world_free(w);
}

/* So many publishes were taken in, and whether more would be. */
static void has_read(struct shard_peer *p, int publishes, bool reads_on)
{
    tap_equal(p->world->metrics.publishes, publishes);
    tap_equal(shard_wants_read(p->client), reads_on);
}

WS_CASE(too_many_publishes_in_flight_stop_the_reading_until_one_is_answered)
{
    w->options.limits.publishes_in_flight_max = 3;
    for (int i = 0; i < 10; i++) {
        shard_peer_publish(p, "op", "/default/a", "1");
    }
    shard_world_turn(w);
    shard_world_turn(w);
    has_read(p, 3, false);
    shard_world_commit(w);
    shard_world_turn(w);
    has_read(p, 6, false);
    shard_world_settle(w);
    has_read(p, 10, true);
    tap_equal(times_heard(p, "publish_success"), 10);
}

WS_CASE(the_last_publish_that_may_be_in_flight_does_not_stop_the_reading)
{
    w->options.limits.publishes_in_flight_max = 3;
    for (int i = 1; i <= 3; i++) {
        shard_peer_publish(p, "op", "/default/a", "1");
        shard_world_turn(w);
        has_read(p, i, i < 3);
    }
}

WS_CASE(pings_that_waited_behind_a_publish_are_all_answered)
{
    enum { PINGS = 600 };
    char payload[125];

    w->options.limits.publishes_in_flight_max = 1;
    shard_peer_publish(p, "op", "/default/a", "1");
    memset(payload, 'x', sizeof(payload));
    for (int i = 0; i < PINGS; i++) {
        shard_peer_frame(p, 9, bytes_of(payload, sizeof(payload)));
    }
    /* As TLS may bring them: more than one read's worth at once. */
    w->read_bytes_max = SIZE_MAX;
    shard_world_settle(w);
    tap_check(!p->closed);
    tap_equal(times_heard(p, "pong x"), PINGS);
}

WS_CASE(a_client_that_closes_with_a_publish_in_flight_gets_no_answer)
{
    shard_peer_publish(p, "op", "/default/a", "1");
    shard_world_turn(w);
    shard_peer_frame(p, 8, bytes_text("\003\350"));
    answered(p, "close 1000 \n");
    receives(p, "");
    tap_equal(shard_world_last_place(w), 1);
}

WS_CASE(the_answer_for_a_websocket_that_is_gone_does_not_reach_the_next_one)
{
    struct shard_peer *next;

    shard_peer_publish(p, "op", "/default/a", "1");
    shard_world_turn(w);
    shard_peer_end(p, true);
    shard_world_turn(w);
    tap_check(p->closed);
    next = shard_world_websocket(w);
    receives(next, "");
    tap_equal(shard_world_last_place(w), 1);
}

WS_CASE(an_end_without_a_close_frame_closes_at_once)
{
    subscribes(p, "s", "/default/a");
    shard_peer_end(p, false);
    shard_world_turn(w);
    tap_check(p->closed);
    tap_equal(w->metrics.subscriptions_open, 0);
}

WS_CASE(a_message_in_many_frames_and_pieces_is_one_message)
{
    shard_peer_frame(p, 1, bytes_text("{\"type\":\"conn"));
    p->sent.data[0] &= 0x7f;
    shard_peer_frame(p, 9, bytes_text("between"));
    shard_peer_frame(p, 0, bytes_text("ection_init\"}"));
    for (size_t i = 0; i < p->sent.len; i++) {
        struct shard_input in = {.kind = SHARD_INPUT_BYTES,
                                 .client = p->client,
                                 .bytes = bytes_of(p->sent.data + i, 1)};

        shard_world_step(w, &in);
    }
    buffer_clear(&p->sent);
    answered(p, "pong between\n" ACKNOWLEDGED KEEP_ALIVE);
}

HTTP_CASE(of_one_who_may_not_be_here_no_message_is_gathered)
{
    const struct client *c = p->client;
    uint8_t part[60000] = {0};

    shard_peer_upgrade(p, "Sec-WebSocket-Protocol: aws-appsync-event-ws", "");
    shard_world_turn(w);
    tap_check(
        bytes_starts_with(shard_peer_take(p), bytes_text("HTTP/1.1 101")));
    shard_peer_send_bytes(p,
                          bytes_of("\x81\xff\0\0\0\0\0\x10\0\0\0\0\0\0", 14));
    shard_peer_send_bytes(p, bytes_of(part, sizeof(part)));
    shard_world_settle(w);
    heard_of(p, "connection_error");
    shard_peer_send_bytes(p, bytes_of(part, sizeof(part)));
    shard_world_settle(w);
    tap_equal(c->state, CLIENT_CLOSING);
    tap_check(ws_stream_held(&c->ws) < 20000);
    shard_world_wait(w, w->options.limits.close_timeout_ms + 1);
    tap_check(p->closed);
}

TAP_MAIN()
