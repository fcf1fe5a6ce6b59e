/* SPDX-License-Identifier: Apache-2.0 */
/* WebSockets with a publish window, on a clock that the test moves. */
#include "src/node/client/client.h"
#include "src/node/client/pace.h"
#include "src/node/client/pending.h"
#include "src/node/ws/ws_keepalive.h"
#include "tests/lib/auth_world.h"
#include "tests/lib/shard_talk.h"

#define INIT "{\"type\":\"connection_init\",\"pace\":true,\"window\":true}"

static void open_window(struct shard_peer *p)
{
    shard_peer_say(p, INIT);
    answered_with(p, "\"windowBytes\":1048576");
}

static void publish_numbers(struct shard_peer *p, int first, int end)
{
    char text[16];

    for (int i = first; i < end; i++) {
        (void)snprintf(text, sizeof(text), "%d", i);
        shard_peer_publish(p, "op", "/default/a", text);
    }
}

static void has_numbers(const struct shard_world *w, size_t count)
{
    char text[24];

    tap_equal(w->log_count, count);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(text, sizeof(text), "%zu", i);
        tap_equal_text(w->log[i]->content, text);
    }
}

static void run(struct shard_world *w, int ms)
{
    for (; ms > 0; ms -= 50) {
        shard_world_wait(w, 50);
        shard_world_settle(w);
    }
}

static void turn_without_commit(struct shard_world *w)
{
    while (shard_world_turn(w)) {
    }
}

WS_CASE(the_defaults_are_higher_with_a_window_but_finite)
{
    w->options.limits.connection_publishes_per_s = CONFIG_SNAPSHOT_UNSET;
    w->options.limits.publishes_in_flight_max = CONFIG_SNAPSHOT_UNSET;
    open_window(p);
    publish_numbers(p, 0, 10100);
    turn_without_commit(w);
    tap_equal(p->client->publishes_in_flight, 256);
    shard_world_settle(w);
    has_numbers(w, 10000);
    run(w, 100);
    has_numbers(w, 10100);
}

WS_CASE(a_plain_client_keeps_64_in_flight)
{
    w->options.limits.publishes_in_flight_max = CONFIG_SNAPSHOT_UNSET;
    publish_numbers(p, 0, 100);
    turn_without_commit(w);
    tap_equal(p->client->publishes_in_flight, 64);
}

/* For six seconds the log stalls, and so the node soon stops reading. */
static size_t stored_after_a_stall(struct shard_peer *p, int per_s)
{
    struct shard_world *w = p->world;
    size_t before = w->log_count;

    for (int second = 0; second < 6; second++) {
        publish_numbers(p, 0, per_s);
        turn_without_commit(w);
        shard_world_wait(w, 1000);
    }
    shard_world_settle(w);
    return w->log_count - before;
}

WS_CASE(publishes_that_the_node_has_held_back_are_no_burst)
{
    w->options.limits.connection_publishes_per_s = 25;
    w->options.limits.key.events_per_s = 25;
    w->options.limits.publishes_in_flight_max = 4;
    tap_equal(stored_after_a_stall(p, 20), 120);

    /* The rate still holds, during the stall and after it. */
    run(w, 5000);
    tap_check(stored_after_a_stall(p, 100) <= 7 * 25);
    run(w, 5000);
    w->options.limits.publishes_in_flight_max = 1000;
    (void)shard_peer_lines(p);
    publish_numbers(p, 0, 100);
    shard_world_settle(w);
    tap_equal(times_heard(p, "publish_success"), 25);
}

WS_CASE(other_messages_overtake_paced_publishes_which_keep_their_order)
{
    w->options.limits.connection_publishes_per_s = 10;
    open_window(p);
    publish_numbers(p, 0, 30);
    shard_world_settle(w);
    heard_of(p, "\"limit\":\"limits.connection_publishes_per_second\"");
    subscribes(p, "s", "/default/b");
    has_numbers(w, 10);
    for (int i = 30; i < 50; i++) {
        open_window(p); /* a probe does not put off the retry */
        publish_numbers(p, i, i + 1);
        run(w, 50);
    }
    has_numbers(w, 20);
    run(w, 3000);
    has_numbers(w, 50);
    tap_equal(w->metrics.unfinished_bytes, 0);
    tap_check(pace_limit(p->client) != NULL);
    run(w, 10000);
    tap_check(pace_limit(p->client) == NULL);
}

WS_CASE(a_subscribe_overtakes_publishes_that_wait_for_those_in_flight)
{
    w->options.limits.publishes_in_flight_max = 2;
    open_window(p);
    publish_numbers(p, 0, 9);
    subscribes(p, "s", "/default/b");
    tap_equal(p->client->publishes_in_flight, 2);
    shard_peer_block(p);
    shard_world_settle(w);
    has_numbers(w, 9);
}

WS_CASE(a_client_beyond_its_window_is_not_read_but_gets_keep_alives)
{
    w->options.limits.publishes_in_flight_max = 1;
    open_window(p);
    publish_numbers(p, 0, 10000);
    turn_without_commit(w);
    tap_check(p->sent.len > 0 && !shard_wants_read(p->client));
    tap_check(client_publish_bytes(p->client) < CLIENT_WINDOW_BYTES + 1024);
    tap_check(client_charged(p->client) > CLIENT_WINDOW_BYTES);
    shard_world_wait(w, WS_KEEPALIVE_BUSY_MS);
    heard(p, KEEP_ALIVE);
    shard_peer_end(p, true);
    shard_world_settle(w);
    tap_equal(w->metrics.unfinished_bytes, 0);
    has_numbers(w, 1);
}

WS_CASE(a_client_that_is_sent_away_starts_no_further_publish)
{
    w->options.limits.publishes_in_flight_max = 2;
    open_window(p);
    publish_numbers(p, 0, 9);
    shard_world_turn(w);
    p->client->protocol->leave(p->client, w->now);
    shard_world_settle(w);
    has_numbers(w, 2);
    heard_of(p, "close 1001");
}

WS_CASE(a_close_waits_behind_queued_publishes)
{
    w->options.limits.connection_publishes_per_s = 10;
    w->options.limits.publishes_in_flight_max = 2;
    open_window(p);
    publish_numbers(p, 0, 30);
    shard_peer_frame(p, 9, bytes_text("ping"));
    shard_peer_frame(p, 8, bytes_text("\x03\xe8"));
    run(w, 3000);
    has_numbers(w, 30);
    heard_of(p, "close 1000");
    tap_check(p->half_closed);
}

WS_CASE(a_slow_upload_gets_keep_alives_and_an_idle_client_does_not)
{
    open_window(p);
    run(w, 10000);
    heard(p, "");
    shard_peer_send(p,
                    "\x81\xfd"
                    "mask");
    for (int i = 0; i < 10; i++) {
        shard_peer_send(p, "m");
        shard_world_turn(w);
        run(w, 1000);
    }
    tap_equal(times_heard(p, KEEP_ALIVE), 5);
}

TAP_CASE(a_queued_publish_keeps_its_place_while_its_authorizer_is_slow)
{
    struct shard_peer *p;
    struct auth_world a;
    struct list calls;

    auth_world_init(&a);
    a.w->options.limits.connection_publishes_per_s = 1;
    a.w->options.limits.request_timeout_ms = 3000;
    p = shard_world_websocket(a.w);
    open_window(p);
    publish_numbers(p, 0, 2);
    shard_peer_say(p,
                   "{\"type\":\"publish\",\"id\":\"op\",\"events\":[\"2\"],"
                   "\"channel\":\"/default/a\","
                   "\"authorization\":{\"authorization\":\"good\"}}");
    publish_numbers(p, 3, 4);
    shard_peer_send(p, "\x81\xfd"); /* the node cannot read the rest in time */
    shard_world_settle(a.w);
    run(a.w, 7000);
    has_numbers(a.w, 2);
    tap_equal(times_heard(p, KEEP_ALIVE), 3);
    list_init(&calls);
    shard_take_calls(a.w->shard, &calls);
    auth_world_answer(&a, list_entry(calls.next, struct call, node), 200);
    run(a.w, 1500);
    has_numbers(a.w, 4);
    auth_world_done(&a);
}

TAP_CASE(detained_publishes_return_ahead_of_one_that_waits_for_a_rate)
{
    struct shard_peer *p;
    struct auth_world a;
    struct list calls;

    auth_world_init(&a);
    a.w->options.limits.connection_publishes_per_s = 1;
    p = shard_world_websocket(a.w);
    open_window(p);
    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"s\","
                   "\"channel\":\"/default/a\","
                   "\"authorization\":{\"authorization\":\"good\"}}");
    publish_numbers(p, 1, 3);
    shard_peer_publish(p, "op", "/default/b", "0");
    shard_peer_publish(p, "op", "/default/b", "3");
    publish_numbers(p, 4, 5);
    shard_world_settle(a.w);
    has_numbers(a.w, 1);
    tap_check(p->client->delayed);
    pending_check(p->client);

    list_init(&calls);
    shard_take_calls(a.w->shard, &calls);
    auth_world_answer(&a, list_entry(calls.next, struct call, node), 200);
    pending_check(p->client);
    run(a.w, 6000);
    has_numbers(a.w, 5);
    tap_equal(a.w->metrics.unfinished_bytes, 0);
    auth_world_done(&a);
}

WS_CASE(the_acknowledgement_has_the_time_until_the_credential_expires)
{
    const char *key =
        shard_world_key(w, "*", "*", false, SHARD_WORLD_WALL_MS / 1000 + 60);

    open_window(p);
    shard_world_wait(w, 1500);
    shard_peer_say(p,
                   "{\"type\":\"connection_init\","
                   "\"authorization\":{\"x-api-key\":\"%s\"}}",
                   key);
    answered_with(p, "\"expiresInMs\":58500}");
}

static void chained(struct shard_peer *p,
                    int chain,
                    const char *event,
                    const char *key)
{
    shard_peer_say(p,
                   "{\"type\":\"publish\",\"id\":\"op\",\"chain\":%d,"
                   "\"channel\":\"/default/a\",\"events\":[\"%s\"],"
                   "\"authorization\":{\"x-api-key\":\"%s\"}}",
                   chain,
                   event,
                   key);
    turn_without_commit(p->world);
}

WS_CASE(a_refusal_stops_the_rest_of_its_chain_and_nothing_else)
{
    open_window(p);
    chained(p, 2, "0", w->key);
    chained(p, 2, "3", "wrong");
    chained(p, 2, "4", w->key);
    chained(p, 1, "1", w->key);
    publish_numbers(p, 2, 3);
    chained(p, 2 + CHAIN_SLOTS, "3", w->key);
    shard_world_settle(w);
    has_numbers(w, 4);
    tap_equal(times_heard(p, "ChainBrokenError"), 1);
}

WS_CASE(chains_that_share_a_slot_both_stay_broken)
{
    open_window(p);
    chained(p, 1, "0", "wrong");
    chained(p, 1 + CHAIN_SLOTS, "0", "wrong");
    chained(p, 1, "1", w->key);
    chained(p, 1 + CHAIN_SLOTS, "1", w->key);
    tap_equal(times_heard(p, "ChainBrokenError"), 2);
}

WS_CASE(a_chain_needs_a_window_and_survives_a_final_refusal)
{
    chained(p, 1, "0", "wrong");
    chained(p, 1, "0", w->key);
    open_window(p);
    chained(p, 1, "no JSON", w->key);
    chained(p, 1, "1", w->key);
    shard_world_settle(w);
    has_numbers(w, 2);
}

WS_CASE(the_log_breaks_a_chain_before_its_shard_knows_and_after_a_close)
{
    struct batch *refused;

    open_window(p);
    chained(p, 1, "0", w->key);
    w->log_refuses = true;
    refused = shard_world_store(w);
    w->log_refuses = false;
    chained(p, 1, "1", w->key);
    chained(p, 2, "0", w->key);
    shard_peer_end(p, true);
    turn_without_commit(w);
    shard_world_give(w, refused);
    shard_world_settle(w);
    has_numbers(w, 1);
}

TAP_MAIN()
