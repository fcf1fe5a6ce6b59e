/* SPDX-License-Identifier: Apache-2.0 */
/* write_delay: which events share a write, and what never waits. */
#include "src/node/shard/walk_delay.h"

#include "src/node/shard/walk.h"
#include "tests/lib/shard_talk.h"

enum { DEFAULT, OTHER }; /* the world's namespaces */

static void set_delay(struct shard_world *w, size_t index, uint64_t ms)
{
    w->namespace_rules[index].write_delay_ms = ms;
    shard_world_change(w, shard_world_rules(w));
}

static void publish(struct shard_world *w,
                    const char *channel,
                    const char *event)
{
    shard_world_publish(w, channel, event);
    shard_world_settle(w);
}

/* The subscriber has received event 1, and event 2 waits for 10 ms. */
static struct shard_peer *delayed_subscriber(struct shard_world *w)
{
    struct shard_peer *p = shard_world_websocket(w);

    set_delay(w, DEFAULT, 10);
    subscribes(p, "s", "/default/a");
    subscribes(p, "o", "/other/a");
    publish(w, "/default/a", "1");
    heard(p, DATA("s", "1"));
    publish(w, "/default/a", "2");
    heard(p, "");
    p->sends = 0;
    return p;
}

#define DELAY_CASE(name) SHARD_TALK_CASE(name, delayed_subscriber)

DELAY_CASE(events_within_the_delay_share_a_write)
{
    shard_world_wait(w, 9);
    publish(w, "/default/a", "3");
    heard(p, "");
    shard_world_wait(w, 1);
    heard(p, DATA("s", "2") DATA("s", "3"));
    tap_equal(p->sends, 1);
}

DELAY_CASE(a_steady_stream_has_one_write_in_each_delay)
{
    for (int i = 0; i < 50; i++) {
        publish(w, "/default/a", "3");
        shard_world_wait(w, 2);
    }
    tap_equal(times_heard(p, DATA("s", "3")), 50);
    tap_equal(p->sends, 10);
}

DELAY_CASE(the_first_event_after_a_pause_is_not_delayed)
{
    shard_world_wait(w, 10);
    heard(p, DATA("s", "2"));
    publish(w, "/default/a", "3");
    heard(p, DATA("s", "3"));
    shard_world_wait(w, 9);
    publish(w, "/default/a", "4");
    shard_world_wait(w, 9);
    heard(p, "");
}

DELAY_CASE(each_subscriber_has_its_own_delay)
{
    struct shard_peer *late = subscriber(w);

    publish(w, "/default/a", "3");
    heard(late, DATA("s", "3"));
    heard(p, "");
}

DELAY_CASE(another_namespace_is_not_delayed_and_the_order_stays)
{
    shard_world_publish(w, "/default/a", "3");
    shard_world_publish(w, "/other/a", "4");
    publish(w, "/default/a", "5");
    heard(p, DATA("s", "2") DATA("s", "3") DATA("o", "4") DATA("s", "5"));
}

DELAY_CASE(the_shortest_delay_of_the_waiting_events_applies)
{
    set_delay(w, OTHER, 5);
    publish(w, "/other/a", "3");
    publish(w, "/default/a", "4");
    shard_world_wait(w, 4);
    heard(p, "");
    shard_world_wait(w, 1);
    heard(p, DATA("s", "2") DATA("o", "3") DATA("s", "4"));
}

DELAY_CASE(an_acknowledgement_is_not_delayed)
{
    shard_peer_publish(p, "p", "/default/a", "3");
    shard_world_settle(w);
    heard_of(p, DATA("s", "2") DATA("s", "3") "{\"type\":\"publish_success\"");
}

DELAY_CASE(delayed_writes_give_way_to_responses_and_take_new_events)
{
    w->now.mono_ms += 10;
    tap_check(shard_walk(w->shard, w->now));
    tap_equal(shard_queued_writes(w->shard), 1);
    tap_check(!shard_owes_output(w->shard));
    shard_world_publish(w, "/default/a", "3");
    shard_world_publish(w, "/default/a", "4");
    shard_world_commit(w);
    shard_join(w->shard, w->now);
    receives(p, DATA("s", "2") DATA("s", "3") DATA("s", "4"));
    tap_equal(p->sends, 1);
}

DELAY_CASE(waiting_events_precede_the_end_of_their_subscription)
{
    shard_peer_unsubscribe(p, "s");
    answered(p, DATA("s", "2") UNSUBSCRIBED("s"));
    shard_world_wait(w, 10);
    heard(p, "");
}

DELAY_CASE(waiting_events_precede_the_close_of_a_shutdown)
{
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    answered_with(p, DATA("s", "2") "close 1001");
}

DELAY_CASE(a_client_can_vanish_just_as_its_delay_ends)
{
    w->now.mono_ms += 10;
    shard_peer_end(p, true);
    shard_world_turn(w);
    tap_check(p->closed && p->sends == 0);
}

DELAY_CASE(a_client_can_vanish_during_its_delay)
{
    shard_peer_end(p, true);
    shard_world_turn(w);
    shard_world_wait(w, 10);
    tap_check(p->closed && p->sends == 0);
}

DELAY_CASE(a_reload_ends_the_delay_of_open_subscriptions)
{
    set_delay(w, DEFAULT, 0);
    publish(w, "/default/a", "3");
    heard(p, DATA("s", "2") DATA("s", "3"));
}

DELAY_CASE(waiting_events_do_not_suppress_a_keep_alive)
{
    shard_peer_say(p, "{\"type\":\"connection_init\"}");
    shard_world_turn(w);
    shard_world_wait(w, w->options.limits.keepalive_ms - 1);
    publish(w, "/default/a", "3");
    publish(w, "/default/a", "4");
    shard_world_wait(w, 1);
    heard_of(p, DATA("s", "4") KEEP_ALIVE);
}

DELAY_CASE(no_more_than_the_limit_waits)
{
    while (p->sends == 0) {
        publish(w, "/default/a", "3");
    }
    tap_check(p->largest_send > WALK_DELAY_BYTES_MAX - 64);
    tap_check(p->largest_send < WALK_DELAY_BYTES_MAX + 64);
}

DELAY_CASE(waiting_events_do_not_make_a_reader_slow)
{
    w->options.limits.send_buffer_max = 4096;
    for (int i = 0; i < 80; i++) {
        publish(w, "/default/a", "3");
    }
    for (int i = 0; i < 60; i++) {
        shard_world_publish(w, "/default/a", "3");
    }
    shard_world_settle(w);
    shard_world_wait(w, 10);
    tap_equal(times_heard(p, DATA("s", "3")), 140);
    tap_equal(w->pages, 0);
}

DELAY_CASE(a_slow_reader_catches_up_from_the_log)
{
    w->options.limits.send_buffer_max = 4096;
    shard_peer_block(p);
    for (int i = 0; i < 300; i++) {
        publish(w, "/default/a", "3");
        shard_world_wait(w, 1);
    }
    shard_peer_allow(p, SIZE_MAX);
    shard_world_settle(w);
    tap_equal(times_heard(p, DATA("s", "3")), 300);
    tap_check(w->pages > 0);
}

DELAY_CASE(a_delay_does_not_wake_the_shard_for_other_channels)
{
    struct batch *batch;

    shard_world_publish(w, "/default/unread", "3");
    batch = shard_world_store(w);
    tap_check(walk_pass(w->shard, batch));
    batch_unref(batch);
}

static struct shard_peer *open_stream(struct shard_world *w, const char *query)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, "GET /event/stream?channel=/default/a");
    shard_peer_send(p, query);
    shard_peer_send(p, " HTTP/1.1\r\nHost: h\r\nx-api-key: ");
    shard_peer_send(p, w->key);
    shard_peer_send(p, "\r\n\r\n");
    shard_world_settle(w);
    p->sends = 0;
    return p;
}

DELAY_CASE(an_event_stream_has_the_shortest_delay_of_its_namespaces)
{
    struct shard_peer *one = open_stream(w, "");
    struct shard_peer *two = open_stream(w, "&channel=/other/a");

    for (int i = 0; i < 4; i++) {
        publish(w, "/default/a", "3");
    }
    shard_world_wait(w, 10);
    tap_equal(one->sends, 2);
    tap_equal(two->sends, 4);
}

TAP_MAIN()
