/* SPDX-License-Identifier: Apache-2.0 */
/* A pong confirms exactly the events that came before its ping. test_capacity
 * fills the table. */
#include "src/node/delivery/confirm.h"

#include "base/splitmix.h"
#include "proto/ws/ws_frame.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/delivery_pause.h"
#include "src/node/replay/replay.h"
#include "src/node/sink/sink_confirm.h"
#include "src/node/ws/ws_output.h"
#include "tests/lib/confirm_talk.h"
#include "tests/lib/replay_world.h"
#include "tests/lib/shard_talk.h"

#define PAUSE_MS 100

static struct shard_world *with_sink(struct shard_world *w)
{
    confirm_sink(w, "/default/*");
    return w;
}

#define CONFIRM_CASE(name) SHARD_CASE_IN(with_sink(shard_world_new(NULL)), name)
#define reads(p, lines) tap_equal_text(bytes_text(confirm_read(p)), (lines))

struct payload {
    uint8_t bytes[8];
};

/* Publish an event, and read its ping without a response. */
static struct payload next_ping(struct shard_peer *p)
{
    struct payload ping;
    struct bytes got;

    confirm_publish(p->world, 1);
    got = shard_peer_take(p);
    memcpy(&ping, got.data + got.len - sizeof(ping), sizeof(ping));
    return ping;
}

static void pong(struct shard_peer *p, struct payload ping)
{
    shard_peer_frame(p, WS_FRAME_PONG, bytes_of(&ping, sizeof(ping)));
    shard_world_settle(p->world);
}

CONFIRM_CASE(a_pong_confirms_what_was_sent_and_outlasts_the_connection)
{
    struct shard_peer *p;

    confirm_publish(w, 1);
    p = subscriber(w);
    confirm_publish(w, 2);
    tap_check(!confirmed(w, 1));
    reads(p, DATA("s", "1") DATA("s", "1") "ping\n");
    confirm_publish(w, 1);
    shard_peer_end(p, true);
    shard_world_wait(w, CONFIRM_DELAY_MS);
    tap_check(!confirmed(w, 0) && confirmed(w, 1) && confirmed(w, 2) &&
              !confirmed(w, 3));
    tap_equal(w->metrics.confirmations_awaited, 0);
    tap_equal(w->metrics.confirmations_held, 2);
    shard_world_wait(w, CONFIRM_SPARE_MS);
    tap_equal(w->metrics.confirmations_held, 0);
    tap_check(confirmed(w, 1));
    shard_world_wait(w, CONFIRM_MARGIN_MS);
    tap_check(!confirmed(w, 1) && confirm_due_ms(w->shard) == MOMENT_NEVER);
}

CONFIRM_CASE(the_subscriptions_of_one_write_share_a_ping)
{
    struct shard_peer *p = subscriber(w);

    subscribes(p, "t", "/default/a");
    confirm_publish(w, 1);
    tap_equal(p->client->last_ping, 1);
    (void)confirm_read(p);
    tap_check(confirmed(w, 0));
    tap_equal(w->metrics.confirmations_awaited, 0);
}

WS_CASE(an_open_subscription_is_pinged_while_a_sink_covers_its_channel)
{
    subscribes(p, "s", "/default/a");
    confirm_publish(w, 1);
    reads(p, DATA("s", "1"));
    confirm_sink(w, "/default/a");
    confirm_publish(w, 1);
    reads(p, DATA("s", "1") "ping\n");
    confirm_sink(w, "/default/a/*");
    confirm_publish(w, 1);
    reads(p, DATA("s", "1"));
}

CONFIRM_CASE(a_wildcard_confirms_nothing_even_beside_an_exact_subscription)
{
    struct shard_peer *p = subscriber(w);

    subscribes(p, "all", "/default/*");
    shard_world_publish(w, "/default/b", "1");
    confirm_publish(w, 1);
    (void)confirm_read(p);
    tap_check(!confirmed(w, 0) && confirmed(w, 1));
}

CONFIRM_CASE(an_event_stream_gets_no_ping)
{
    struct shard_peer *p = shard_world_connect(w);
    struct bytes got;

    shard_peer_send(p,
                    "GET /event/stream?channel=/default/a HTTP/1.1\r\n"
                    "Host: h\r\nx-api-key: ");
    shard_peer_send(p, w->key);
    shard_peer_send(p, "\r\n\r\n");
    shard_world_settle(w);
    (void)shard_peer_take(p);
    confirm_publish(w, 1);
    got = shard_peer_take(p);
    tap_check(bytes_contain_text(got, "data:"));
    tap_equal(w->metrics.confirmations_awaited, 0);
}

CONFIRM_CASE(a_stale_or_unsolicited_pong_confirms_no_later_event)
{
    struct shard_peer *p = subscriber(w);
    struct payload first = next_ping(p);
    struct payload second = next_ping(p);
    struct payload third = next_ping(p);
    struct payload other = third;

    pong(p, second);
    tap_check(confirmed(w, 0) && confirmed(w, 1));
    pong(p, first);
    pong(p, second);
    pong(shard_world_websocket(w), third);
    shard_peer_frame(p, WS_FRAME_PONG, bytes_text(""));
    other.bytes[0]++;
    pong(p, other);
    other = third;
    other.bytes[5]++;
    pong(p, other);
    tap_check(!confirmed(w, 2));
    pong(p, third);
    tap_check(confirmed(w, 2));
}

CONFIRM_CASE(a_pong_after_an_unsubscribe_confirms_only_other_subscriptions)
{
    struct shard_peer *p = subscriber(w);

    subscribes(p, "b", "/default/b");
    confirm_publish(w, 1);
    shard_world_publish(w, "/default/b", "1");
    shard_world_settle(w);
    shard_peer_unsubscribe(p, "s");
    (void)confirm_read(p);
    tap_check(!confirmed(w, 0) && confirmed(w, 1));
}

CONFIRM_CASE(a_closing_connection_confirms_nothing)
{
    struct shard_peer *p = subscriber(w);
    struct payload ping = next_ping(p);

    ws_output_close(p->client, w->now, 1001, "");
    shard_peer_unsubscribe(p, "s");
    pong(p, ping);
    tap_check(!confirmed(w, 0));
}

CONFIRM_CASE(at_a_stop_a_pong_counts_unless_an_unread_message_precedes_it)
{
    struct shard_peer *p = subscriber(w);
    struct payload first = next_ping(p);
    struct payload second = next_ping(p);

    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    shard_world_settle(w);
    tap_equal(p->client->state, CLIENT_CLOSING);
    pong(p, first);
    shard_peer_unsubscribe(p, "s");
    pong(p, second);
    tap_check(confirmed(w, 0) && !confirmed(w, 1));
}

CONFIRM_CASE(the_end_of_a_stream_is_confirmed_unless_the_client_had_left)
{
    for (size_t left = 0; left < 2; left++) {
        const char *channel = left ? "/default/a" : "/default/b";
        struct shard_peer *p =
            replay_subscriber(w, channel, REPLAY_CURSORS ",\"until\":\"end\"");
        struct batch *batch;

        (void)confirm_read(p);
        shard_world_publish(w, channel, "1");
        batch = shard_world_store(w);
        w->log[left]->end = true;
        shard_world_give(w, batch);
        shard_world_settle(w);
        tap_equal(p->client->subscription_count, 0);
        if (left) {
            shard_peer_unsubscribe(p, "s");
        }
        (void)confirm_read(p);
        tap_equal(confirmed(w, left), !left);
    }
}

CONFIRM_CASE(the_ping_waits_with_paused_events)
{
    struct shard_peer *p;

    w->options.limits.subscribe_pause_ms = PAUSE_MS;
    p = subscriber(w);
    confirm_publish(w, 1);
    reads(p, "");
    shard_world_wait(w, PAUSE_MS);
    reads(p, DATA("s", "1") "ping\n");
    tap_check(confirmed(w, 0));
}

CONFIRM_CASE(a_full_send_buffer_does_not_cut_a_pause_short)
{
    struct shard_peer *p;

    w->options.limits.subscribe_pause_ms = PAUSE_MS;
    w->options.limits.send_buffer_max = 4096;
    p = subscriber(w);
    confirm_publish(w, 200);
    reads(p, "");
    shard_world_wait(w, PAUSE_MS);
    (void)confirm_read(p);
    tap_check(confirmed(w, 0) && confirmed(w, 199));
}

CONFIRM_CASE(a_late_pong_confirms_the_events_of_a_pause)
{
    struct shard_peer *p = shard_world_websocket(w);

    w->options.limits.subscribe_pause_ms = PAUSE_MS;
    p->client->remote = true;
    shard_peer_subscribe(
        p, "0f8fad5b-d9cb-469f-a165-70867728950e", "/default/a");
    shard_world_settle(w);
    confirm_publish(w, 1);
    shard_world_wait(w, DELIVERY_PAUSE_PONG_MS_MAX);
    tap_check(strstr(confirm_read(p), "data") != NULL);
    confirm_publish(w, 1);
    (void)confirm_read(p);
    tap_check(confirmed(w, 0) && confirmed(w, 1));
}

CONFIRM_CASE(a_pong_to_any_later_ping_confirms_even_when_numbers_wrap)
{
    struct shard_peer *p = subscriber(w);

    p->client->last_ping = UINT32_MAX - 1;
    (void)next_ping(p);
    w->options.limits.subscribe_pause_ms = PAUSE_MS;
    p->client->remote = true;
    shard_peer_subscribe(
        p, "0f8fad5b-d9cb-469f-a165-70867728950e", "/default/b");
    tap_check(!confirmed(w, 0));
    (void)confirm_read(p);
    tap_check(confirmed(w, 0));
}

/* Two nodes have taken the same key, so readers get only one of the events. */
static void store_duplicates(struct shard_world *w, int first)
{
    for (int i = 0; i < 2; i++) {
        struct event *event;
        char text[16];

        (void)snprintf(text, sizeof(text), "\"%d:0\"", first + i);
        event = event_new_keyed(
            bytes_text("/default/a"), bytes_text(text), bytes_text("key"));
        event->origin = 0x7770 + 16 * i;
        event->sequence = event_sequence_next(0, w->now.wall_ms);
        shard_world_give(w, shard_world_append(w, event));
    }
}

TAP_CASE(a_replay_confirms_exactly_the_events_that_it_delivered)
{
    enum { EVENTS = 60, TWICE = 50 };
    static const char *const starts[] = {
        REPLAY_ALL, REPLAY_LAST(20), REPLAY_ALL ",\"batch\":true"};

    for (uint64_t seed = 0; seed < 12; seed++) {
        struct shard_world *w = with_sink(replay_world());
        uint64_t random = seed;
        const size_t expired = splitmix_below(&random, 20);
        const char *lines;

        replay_publish(w, "/default/a", 0, TWICE);
        store_duplicates(w, TWICE);
        replay_publish(w, "/default/a", TWICE + 2, EVENTS - TWICE - 2);
        if (seed % 2 == 0) {
            shard_world_expire(w, "default", expired + 1);
        } else {
            shard_world_retain(w, "default", EVENTS - expired);
        }
        for (int i = 0; i < 5; i++) {
            shard_world_erase(w,
                              6 * (uint64_t)i + 1 + splitmix_below(&random, 6));
        }
        lines =
            confirm_read(replay_subscriber(w, "/default/a", starts[seed % 3]));
        for (size_t n = 0; n < EVENTS; n++) {
            char text[32];

            (void)snprintf(text, sizeof(text), "\"%zu:0", n);
            tap_equal(confirmed(w, n), strstr(lines, text) != NULL);
        }
        tap_check(confirmed(w, TWICE) != confirmed(w, TWICE + 1));
        tap_check(w->metrics.confirmations_held > 0 &&
                  w->metrics.confirmations_held < EVENTS);
        shard_world_free(w);
    }
}

CONFIRM_CASE(a_duplicate_between_confirmed_events_is_not_confirmed)
{
    struct shard_peer *p = subscriber(w);
    struct batch *batch = replay_store(w, 0, 3);

    w->log[1]->duplicate = true;
    shard_world_give(w, batch);
    (void)confirm_read(p);
    tap_check(confirmed(w, 0) && !confirmed(w, 1) && confirmed(w, 2));
}

CONFIRM_CASE(a_record_of_a_source_is_confirmed_in_its_own_partition_only)
{
    struct shard_peer *p = subscriber(w);

    shard_world_give(w, shard_world_record(w, 64, 1, "/default/b", "1"));
    shard_world_give(w, shard_world_record(w, 72, 1, "/default/a", "1"));
    (void)confirm_read(p);
    tap_check(!confirmed(w, 0) && confirmed(w, 1));
}

CONFIRM_CASE(a_replay_of_old_events_does_not_fill_the_table)
{
    confirm_publish(w, 1);
    shard_world_wait(w, CONFIRM_DELAY_MS + CONFIRM_SPARE_MS);
    confirm_publish(w, 1);
    (void)confirm_read(replay_subscriber(w, "/default/a", REPLAY_ALL));
    tap_check(!confirmed(w, 0) && confirmed(w, 1));
}

static enum reader_trace_fate fate(const struct shard_peer *p, size_t n)
{
    const struct event *e = p->world->log[n];
    struct reader_trace_event event = {
        .origin = e->origin, .sequence = e->sequence, .place = e->place};
    const struct subscription *s = list_entry(
        p->client->subscriptions.next, struct subscription, client_node);

    return reader_trace_judge_open(s, replay_at(s), NULL, &event).fate;
}

CONFIRM_CASE(the_trace_tells_which_subscriber_has_confirmed)
{
    struct shard_peer *p = replay_subscriber(w, "/default/a", REPLAY_CURSORS);
    struct shard_peer *frozen = subscriber(w);

    confirm_publish(w, 1);
    (void)confirm_read(p);
    confirm_publish(w, 1);
    tap_equal(fate(p, 0), READER_TRACE_CONFIRMED);
    tap_equal(fate(p, 1), READER_TRACE_SENT);
    tap_equal(fate(frozen, 0), READER_TRACE_SENT);
}

CONFIRM_CASE(silent_clients_are_bounded_and_do_not_exclude_others)
{
    enum { SILENT = CONFIRM_SHARD_MAX / CONFIRM_CLIENT_MAX };
    struct shard_peer *p;

    for (size_t i = 0; i < SILENT; i++) {
        (void)subscriber(w);
    }
    confirm_publish(w, CONFIRM_CLIENT_MAX + 1);
    tap_equal(w->metrics.confirmations_awaited, CONFIRM_SHARD_MAX);
    tap_equal(w->metrics.confirmations_dropped, SILENT);
    p = subscriber(w);
    confirm_publish(w, CONFIRM_CLIENT_MIN + 1);
    (void)confirm_read(p);
    tap_equal(w->metrics.confirmations_held, CONFIRM_CLIENT_MIN);
}

CONFIRM_CASE(a_survey_joins_the_parts_and_ignores_malformed_ones)
{
    struct shard_peer *p = subscriber(w);
    struct survey_part part = {.topic = &sink_confirm_topic, .out.cap = 1024};
    struct bytes parts[] = {bytes_text(""),
                            bytes_text("{\"confirmed\":\"001\"}"),
                            bytes_text("{\"confirmed\":\"1111\"}"),
                            bytes_text("{\"confirmed\":11111}"),
                            bytes_text("{}")};
    struct vector_entry events[3];
    struct call *call;
    bool result[3];

    pong(p, next_ping(p));
    confirm_publish(w, 2);
    for (size_t n = 0; n < 3; n++) {
        events[n] = confirm_event(w, n);
    }
    call = sink_confirm_ask(w->shard, events, 3, NULL, NULL);
    part.question = buffer_view(&call->body);
    tap_check(shard_survey(w->shard, w->now, &part));
    parts[0] = buffer_view(&part.out);
    part.topic->merge(part.question, parts, 5, &call->answer);
    call->status = 200;
    sink_confirm_read(call, 3, result);
    tap_check(result[0] && !result[1] && result[2]);
    call->status = 429;
    sink_confirm_read(call, 3, result);
    tap_check(!result[0] && !result[2]);
    buffer_done(&part.out);
}

CONFIRM_CASE(a_cancelled_survey_counts_toward_the_bound_until_it_ends)
{
    struct vector_entry event = {1, 1};

    for (size_t i = 0; i < SINK_CONFIRM_CALLS_MAX; i++) {
        sink_confirm_cancel(sink_confirm_ask(w->shard, &event, 1, NULL, NULL));
    }
    tap_check(sink_confirm_ask(w->shard, &event, 1, NULL, NULL) == NULL);
    call_end(
        list_entry(list_pop_front(&w->shard->calls.fresh), struct call, node));
    tap_check(sink_confirm_ask(w->shard, &event, 1, NULL, NULL) != NULL);
}

TAP_MAIN()
