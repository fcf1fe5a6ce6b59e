/* SPDX-License-Identifier: Apache-2.0 */
/* The pause after subscribe_success, with a clock that the test moves. */
#include "src/node/fanout/delivery_pause.h"

#include "proto/ws/ws_frame.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/ws/ws_output.h"
#include "tests/lib/resume_talk.h"

#define PAUSE_MS 100

static struct shard_world *new_world(void)
{
    struct shard_world *w = shard_world_new(NULL);

    w->options.limits.subscribe_pause_ms = PAUSE_MS;
    tap_check(ip_parse(bytes_text("192.0.2.1"), &w->address));
    shard_world_namespace(
        w,
        &w->namespaces,
        "kept",
        &(struct namespace_rules){
            .history = true,
            .resume_ms = WINDOW_MS,
            .window = {.channel = {.events_max = 1000000, .bytes_max = 1 << 30},
                       .age_max_ms = WINDOW_MS}});
    return w;
}

#define PAUSE_CASE(name) SHARD_CASE_IN(new_world(), name)

#define receives_after(p, ms, lines) \
    (shard_world_settle(w),          \
     shard_world_wait(w, (ms)-1),    \
     receives(p, ""),                \
     shard_world_wait(w, 1),         \
     receives(p, lines))

PAUSE_CASE(resumed_events_come_a_while_after_the_pong)
{
    struct shard_peer *p;

    cut(join(w, ID));
    publish(w, "1");
    p = join(w, ID);
    publish(w, "2");
    shard_peer_frame(p, WS_FRAME_PONG, bytes_text("its own!"));
    shard_world_settle(w);
    shard_world_wait(w, DELIVERY_PAUSE_PONG_MS_MAX / 2);
    receives(p, SUBSCRIBED(ID) "ping\n");
    receives_after(p, PAUSE_MS, DATA(ID, "1") DATA(ID, "2"));
    publish(w, "3");
    heard(p, DATA(ID, "3"));
}

PAUSE_CASE(the_wait_for_a_pong_is_bounded_and_begins_with_the_write)
{
    struct shard_peer *p = shard_world_websocket(w);

    p->ignores_pings = true;
    shard_peer_subscribe(p, ID, CHANNEL);
    shard_world_settle(w);
    publish(w, "1");
    receives_after(p, RESUME_SAVING_MS_MAX, SUBSCRIBED(ID) "ping\n");
    receives_after(p, DELIVERY_PAUSE_PONG_MS_MAX, DATA(ID, "1"));
}

PAUSE_CASE(many_subscribes_share_a_ping_even_if_each_has_its_own_write)
{
    struct shard_peer *p = shard_world_websocket(w);
    char id[] = ID;

    p->ignores_pings = true;
    for (int i = 0; i < 10; i++) {
        id[1] = (char)('0' + i);
        shard_peer_subscribe(p, id, CHANNEL);
        shard_world_settle(w);
        shard_world_wait(w, RESUME_SAVING_MS_MAX / 4);
    }
    shard_world_wait(w, RESUME_SAVING_MS_MAX);
    shard_world_settle(w);
    publish(w, "1");
    p->ignores_pings = false;
    tap_equal(times_heard(p, "ping\n"), 1);

    /* The first pong ends only the first pause. */
    shard_world_settle(w);
    shard_world_wait(w, PAUSE_MS);
    shard_world_settle(w);
    tap_equal(p->client->last_ping, 2);
    tap_equal(times_heard(p, "\"data\""), 1);
    shard_world_settle(w);
    shard_world_wait(w, PAUSE_MS);
    shard_world_settle(w);
    tap_equal(times_heard(p, "\"data\""), 9);
}

PAUSE_CASE(an_own_publish_waits_for_the_pause_but_for_no_pong)
{
    struct shard_peer *p = shard_world_websocket(w);

    p->ignores_pings = true;
    shard_peer_subscribe(p, ID, CHANNEL);
    receives_after(p, RESUME_SAVING_MS_MAX, SUBSCRIBED(ID) "ping\n");
    shard_peer_say(
        p,
        "{\"type\":\"publish\",\"id\":\"p\",\"channel\":\"" CHANNEL
        "\",\"events\":[\"1\"],\"authorization\":{\"x-api-key\":\"%s\"}}",
        w->key);
    receives_after(p, PAUSE_MS, "");
    shard_world_wait(w, 1);
    shard_world_settle(w);
    tap_check(bytes_starts_with(
        bytes_text(shard_peer_lines(p)),
        bytes_text(DATA(ID, "1") "{\"type\":\"publish_success\"")));
}

PAUSE_CASE(a_local_client_gets_a_short_pause_and_no_ping)
{
    for (int i = 0; i < 2; i++) {
        struct shard_peer *p;

        tap_check(ip_parse(bytes_text(i ? "::1" : "127.0.0.2"), &w->address));
        p = shard_world_websocket(w);
        subscribes(p, ID, "/default/a");
        shard_world_publish(w, "/default/a", "1");
        receives_after(p, PAUSE_MS / 4, DATA(ID, "1"));
    }
}

PAUSE_CASE(pauses_overlap_and_later_subscribes_do_not_prolong_them)
{
    struct shard_peer *p = shard_world_websocket(w);

    subscribes(p, "a", CHANNEL);
    publish(w, "1");
    shard_world_wait(w, 30);
    subscribes(p, "b", "/kept/b");
    shard_world_publish(w, "/kept/b", "2");
    publish(w, "3");
    receives_after(p, PAUSE_MS - 30, DATA("a", "1") DATA("a", "3"));
    receives_after(p, 30, DATA("b", "2"));
}

PAUSE_CASE(a_quiet_subscription_delays_nothing_and_reads_no_page)
{
    struct shard_peer *p = shard_world_websocket(w);

    subscribes(p, "a", CHANNEL);
    shard_world_wait(w, PAUSE_MS);
    subscribes(p, "b", "/kept/b");
    publish(w, "1");
    heard(p, DATA("a", "1"));
    receives_after(p, PAUSE_MS, "");
    tap_equal(w->pages, 0);
    tap_check(!p->client->has_waiters);
}

PAUSE_CASE(a_client_with_extensions_is_not_paused)
{
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_say(p, "{\"type\":\"connection_init\",\"pace\":true}");
    answered_with(p, "connection_ack");
    subscribes(p, "a", CHANNEL);
    publish(w, "1");
    heard(p, DATA("a", "1"));
}

PAUSE_CASE(the_responses_for_one_id_stay_in_order)
{
    struct shard_peer *p = shard_world_websocket(w);

    subscribes(p, "a", CHANNEL);
    subscribes(p, "b", "/kept/b");
    publish(w, "1");
    shard_world_publish(w, "/kept/b", "2");
    shard_world_settle(w);
    shard_peer_unsubscribe(p, "b");
    shard_peer_subscribe(p, "b", "/kept/c");
    receives(p, UNSUBSCRIBED("b") SUBSCRIBED("b"));
    receives_after(p, PAUSE_MS, DATA("a", "1"));
}

PAUSE_CASE(a_close_in_the_pause_leaves_the_events_to_the_next_connection)
{
    struct shard_peer *p;

    cut(join(w, ID));
    publish(w, "1");
    p = join(w, ID);
    ws_output_close(p->client, p->client->shard->now, 1001, "");
    answered_with(p, SUBSCRIBED(ID) "ping\nclose 1001");
    shard_world_settle(w);
    p = join(w, ID);
    receives(p, SUBSCRIBED(ID) "ping\n");
    receives_after(p, PAUSE_MS, DATA(ID, "1"));
}

PAUSE_CASE(events_beyond_the_send_buffer_wait_in_the_log)
{
    struct shard_peer *p = shard_world_websocket(w);

    w->options.limits.send_buffer_max = 1000;
    subscribes(p, "a", CHANNEL);
    for (int i = 0; i < 200; i++) {
        publish(w, "1");
    }
    heard(p, "");
    tap_equal(w->pages, 0);
    tap_equal(p->client->out.len, 0);
    shard_world_wait(w, PAUSE_MS);
    shard_world_settle(w);
    tap_equal(times_heard(p, DATA("a", "1")), 200);
}

PAUSE_CASE(the_wait_for_a_pong_does_not_run_while_the_node_does_not_read)
{
    struct shard_peer *p = join(w, ID);

    p->ignores_pings = true;
    publish(w, "1");
    receives(p, SUBSCRIBED(ID) "ping\n");
    p->client->waiting = true;
    shard_world_wait(w, 5 * DELIVERY_PAUSE_PONG_MS_MAX);
    receives(p, "");
    p->client->waiting = false;
    receives_after(p, DELIVERY_PAUSE_PONG_MS_MAX, DATA(ID, "1"));
}

PAUSE_CASE(a_subscription_waits_until_its_last_reason_has_ended)
{
    struct shard_peer *p = shard_world_websocket(w);
    struct subscription *s;

    subscribes(p, "a", CHANNEL);
    s = list_entry(
        p->client->subscriptions.next, struct subscription, client_node);
    publish(w, "1");
    subscriber_suspend(s, SUSPEND_RECHECK);
    subscriber_continue(s, SUSPEND_RECHECK);
    receives(p, "");
    tap_equal(w->metrics.subscriptions_suspended, 0);
    subscriber_suspend(s, SUSPEND_RECHECK);
    receives_after(p, PAUSE_MS, "");
    subscriber_check(p->client);
    subscriber_continue(s, SUSPEND_RECHECK);
    receives(p, DATA("a", "1"));
}

PAUSE_CASE(a_flood_of_requests_is_not_held_without_bound)
{
    static const uint8_t payload[125];
    struct shard_peer *p = shard_world_websocket(w);

    subscribes(p, "a", CHANNEL);
    publish(w, "1");
    shard_peer_block(p);
    for (int i = 0; i < 40000; i++) {
        shard_peer_frame(p, WS_FRAME_PING, bytes_of(payload, sizeof(payload)));
    }
    shard_world_settle(w);
    tap_check(!client_wants_read(p->client));
}

TAP_MAIN()
