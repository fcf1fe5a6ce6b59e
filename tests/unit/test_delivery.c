/* SPDX-License-Identifier: Apache-2.0 */
/* The fan-out: the exact bytes of a delivery, all of a client's in one write,
 * what is shared made once, and no more at a time than a chunk. */
#include "proto/appsync/client_msg.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/fanout/fanout.h"
#include "src/node/shard/walk.h"
#include "tests/lib/shard_world.h"

#include <stdio.h>
#include <stdlib.h>

static struct shard_peer *subscriber(struct shard_world *w,
                                     const char *id,
                                     const char *channel)
{
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_subscribe(p, id, channel);
    shard_world_turn(w);
    (void)shard_peer_lines(p);
    p->sends = 0;
    p->largest_send = 0;
    return p;
}

/* A JSON string of `len` bytes that begins with `number`; freed by the world's
 * caller. */
static char *event_of(int number, size_t len)
{
    char *text = malloc(len + 32);
    size_t at = (size_t)sprintf(text, "\"%d:", number);

    memset(text + at, 'x', len - at);
    text[len - 1] = '"';
    text[len] = '\0';
    return text;
}

static void publish(struct shard_world *w, int number, size_t len)
{
    char *text = event_of(number, len);

    shard_world_publish(w, "/default/a", text);
    free(text);
}

/* How many of the lines are data frames numbered on from `first`. */
static int numbered(const char *lines, const char *id, int first)
{
    char expected[256];
    int number = first;

    while (*lines != '\0') {
        snprintf(expected,
                 sizeof(expected),
                 "{\"type\":\"data\",\"id\":\"%s\",\"event\":\"\\\"%d:",
                 id,
                 number);
        tap_equal(strncmp(lines, expected, strlen(expected)), 0);
        lines = strchr(lines, '\n') + 1;
        number++;
    }
    return number - first;
}

TAP_CASE(a_data_frame_is_one_unmasked_text_frame_with_exactly_these_bytes)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = subscriber(w, "s1", "/default/a");

    shard_world_publish(w, "/default/a", "{\"a\":\"b\"}");
    shard_world_commit(w);
    shard_world_turn(w);
    tap_equal_text(shard_peer_take(p),
                   "\x81\x31"
                   "{\"type\":\"data\",\"id\":\"s1\",\"event\":"
                   "\"{\\\"a\\\":\\\"b\\\"}\"}");
    shard_world_free(w);
}

TAP_CASE(the_length_of_a_frame_is_right_on_both_sides_of_each_header)
{
    /* Around 126 and 65536 bytes of payload; the frame adds 38 to an event. */
    static const size_t lens[] = {86, 87, 88, 89, 65496, 65497, 65498, 65499};
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *p;
    size_t count = sizeof(lens) / sizeof(lens[0]);

    options.limits.send_buffer_max = 1 << 20;
    w = shard_world_new(&options);
    p = subscriber(w, "s1", "/default/a");
    for (size_t i = 0; i < count; i++) {
        publish(w, (int)i, lens[i]);
    }
    shard_world_settle(w);
    tap_equal(numbered(shard_peer_lines(p), "s1", 0), count);
    tap_equal(p->got.len, 0);
    shard_world_free(w);
}

TAP_CASE(all_events_of_a_batch_reach_a_client_in_one_write)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *a = subscriber(w, "a", "/default/a");
    struct shard_peer *b = subscriber(w, "b", "/default/*");
    struct shard_peer *idle = subscriber(w, "c", "/default/b");

    for (int i = 0; i < 100; i++) {
        publish(w, i, 20);
    }
    shard_world_commit(w);
    shard_world_turn(w);
    tap_equal(a->sends, 1);
    tap_equal(b->sends, 1);
    tap_equal(idle->sends, 0);
    tap_equal(numbered(shard_peer_lines(a), "a", 0), 100);
    tap_equal(numbered(shard_peer_lines(b), "b", 0), 100);
    tap_equal(w->metrics.deliveries, 200);
    shard_world_free(w);
}

TAP_CASE(several_batches_of_a_turn_leave_in_one_write_with_the_answers)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = subscriber(w, "s", "/default/a");

    shard_peer_publish(p, "op", "/default/a", "\"0:\"");
    shard_world_turn(w);
    shard_world_commit(w);
    shard_world_publish(w, "/default/a", "\"1:\"");
    shard_world_commit(w);
    shard_world_publish(w, "/default/a", "\"2:\"");
    shard_world_commit(w);
    p->sends = 0;
    shard_world_turn(w);
    tap_equal(p->sends, 1);
    tap_check(strstr(shard_peer_lines(p), "publish_success") != NULL);
    shard_world_free(w);
}

TAP_CASE(a_batch_larger_than_a_chunk_leaves_in_several_writes_of_bounded_size)
{
    enum { EVENTS = 64, BYTES = 4096 };
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = subscriber(w, "s", "/default/a");

    for (int i = 0; i < EVENTS; i++) {
        publish(w, i, BYTES);
    }
    shard_world_commit(w);
    shard_world_turn(w);
    tap_equal(numbered(shard_peer_lines(p), "s", 0), EVENTS);
    tap_check(p->sends > 1);
    tap_check(p->largest_send <= DELIVERY_CHUNK_BYTES_MAX + 2 * BYTES);
    /* A socket that takes all never falls behind. */
    tap_equal(w->metrics.catchup_begun, 0);
    shard_world_free(w);
}

TAP_CASE(an_arena_is_full_at_its_bounds_and_not_before)
{
    struct delivery_arena a = {.text_max = DELIVERY_CHUNK_BYTES_MAX};

    tap_check(!delivery_arena_full(&a));
    a.count = DELIVERY_CHUNK_COUNT_MAX - 1;
    a.text.len = DELIVERY_CHUNK_BYTES_MAX - 1;
    tap_check(!delivery_arena_full(&a));
    a.count++;
    tap_check(delivery_arena_full(&a));
    a.first_count = 1;
    tap_check(!delivery_arena_full(&a));
    a.text.len++;
    tap_check(delivery_arena_full(&a));
}

TAP_CASE(an_events_text_is_escaped_once_for_all_its_subscribers)
{
    enum { PEERS = 50 };
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *peers[PEERS];
    struct delivery_arena *a = &w->shard->fanout->deliveries;
    struct event *event =
        event_new(bytes_text("/default/a"), bytes_text("\"tail\""));

    for (int i = 0; i < PEERS; i++) {
        peers[i] = subscriber(w, "s", "/default/a");
    }
    event->place = 1;
    fanout_walk(w->shard, event);
    tap_equal(a->count, PEERS);
    tap_equal(a->suffix_count, 1);
    tap_equal_text(buffer_view(&a->text), "\"\\\"tail\\\"\"}");
    shard_world_outputs(w);
    tap_equal(a->count, 0);
    tap_equal(a->text.len, 0);
    for (int i = 0; i < PEERS; i++) {
        tap_equal(peers[i]->sends, 1);
    }
    event_unref(event);
    shard_world_free(w);
}

TAP_CASE(an_event_that_nobody_listens_to_costs_nothing)
{
    struct shard_world *w = shard_world_new(NULL);
    struct event *event =
        event_new(bytes_text("/default/b"), bytes_text("\"tail\""));

    (void)subscriber(w, "s", "/default/a");
    event->place = 1;
    fanout_walk(w->shard, event);
    tap_equal(w->shard->fanout->deliveries.count, 0);
    tap_equal(w->shard->fanout->deliveries.suffix_count, 0);
    tap_equal(w->shard->fanout->place, 1);
    event_unref(event);
    shard_world_free(w);
}

TAP_CASE(compressed_frames_hold_the_same_text_and_are_smaller)
{
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *a;
    struct shard_peer *b;

    options.compression = true;
    w = shard_world_new(&options);
    a = subscriber(w, "a", "/default/a");
    b = subscriber(w, "bb", "/default/*");
    publish(w, 0, 4000);
    publish(w, 1, 30);
    publish(w, 2, 3000);
    shard_world_settle(w);
    tap_check(a->got.len < 500);
    tap_check(b->got.len < 500);
    tap_equal(numbered(shard_peer_lines(a), "a", 0), 3);
    tap_equal(numbered(shard_peer_lines(b), "bb", 0), 3);
    shard_world_free(w);
}

TAP_CASE(a_frame_is_compressed_from_128_bytes_on)
{
    /* The frame adds 37 to an event, and a header of 4 in front. */
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *p;

    options.compression = true;
    w = shard_world_new(&options);
    p = subscriber(w, "s", "/default/a");
    publish(w, 0, 127 - 37);
    shard_world_settle(w);
    tap_equal(p->got.data[0], 0x81);
    tap_equal(shard_peer_take(p).len, 127 + 4);
    publish(w, 1, 128 - 37);
    shard_world_settle(w);
    tap_equal(p->got.data[0], 0xc1);
    tap_equal(numbered(shard_peer_lines(p), "s", 1), 1);
    shard_world_free(w);
}

TAP_CASE(a_batch_is_joined_and_compressed_once_for_all_its_readers)
{
    enum { PEERS = 20, EVENTS = 100 };
    struct shard_world_options options = shard_world_defaults();
    struct shard_peer *peers[PEERS];
    const struct delivery_arena *a;
    struct shard_world *w;
    size_t once = 0;

    options.compression = true;
    w = shard_world_new(&options);
    a = &w->shard->fanout->deliveries;
    for (int i = 0; i < PEERS; i++) {
        peers[i] = shard_world_websocket(w);
        shard_peer_say(peers[i],
                       "{\"type\":\"subscribe\",\"id\":\"s%d\",\"batch\":true,"
                       "\"channel\":\"/default/a\","
                       "\"authorization\":{\"x-api-key\":\"%s\"}}",
                       i,
                       w->key);
        shard_world_turn(w);
        (void)shard_peer_lines(peers[i]);
    }
    for (uint64_t place = 1; place <= EVENTS; place++) {
        struct event *event =
            event_new(bytes_text("/default/a"), bytes_text("7"));

        event->place = place;
        fanout_walk(w->shard, event);
        event_unref(event);
    }
    for (int i = 0; i < PEERS; i++) {
        delivery_render(peers[i]->client);
        once = i == 0 ? a->text.len + a->deflated.len : once;
    }
    tap_check(a->deflated.len > 0);
    tap_equal(a->text.len + a->deflated.len, once);
    shard_world_outputs(w);
    for (int i = 0; i < PEERS; i++) {
        const char *line = shard_peer_lines(peers[i]);
        const char *values = strchr(line, '[');

        tap_equal(strspn(values + 1, "7,"), 2 * EVENTS - 1);
        tap_check(strchr(line, '\n')[1] == '\0');
    }
    shard_world_free(w);
}

TAP_CASE(a_compressed_tail_is_made_once_for_all_its_subscribers)
{
    enum { PEERS = 20 };
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *peers[PEERS];
    struct event *event;
    char *text = event_of(0, 1000);
    size_t once = 0;

    options.compression = true;
    w = shard_world_new(&options);
    for (int i = 0; i < PEERS; i++) {
        peers[i] = subscriber(w, "s", "/default/a");
    }
    event = event_new(bytes_text("/default/a"), bytes_text(text));
    event->place = 1;
    fanout_walk(w->shard, event);
    for (int i = 0; i < PEERS; i++) {
        delivery_render(peers[i]->client);
        if (i == 0) {
            once = w->shard->fanout->deliveries.deflated.len;
        }
    }
    tap_check(once > 0);
    tap_equal(w->shard->fanout->deliveries.deflated.len, once);
    shard_world_outputs(w);
    for (int i = 0; i < PEERS; i++) {
        tap_equal(numbered(shard_peer_lines(peers[i]), "s", 0), 1);
    }
    event_unref(event);
    free(text);
    shard_world_free(w);
}

TAP_CASE(the_largest_event_arrives_whole_also_when_every_byte_is_escaped)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = subscriber(w, "s", "/default/a");
    size_t len = CLIENT_MSG_EVENT_BYTES_MAX;
    char *text = malloc(len + 1);

    /* Escaped in the event, and each of those escaped again in the frame. */
    memset(text, '\\', len);
    text[0] = '"';
    text[len - 1] = '"';
    text[len] = '\0';
    shard_world_publish(w, "/default/a", text);
    shard_world_publish(w, "/default/a", text);
    shard_world_settle(w);
    tap_check(strlen(shard_peer_lines(p)) > 2 * 2 * (len - 2));
    free(text);
    shard_world_free(w);
}

TAP_CASE(a_client_that_is_closing_gets_no_more_events)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = subscriber(w, "s", "/default/a");

    shard_peer_frame(p, 8, bytes_of("\x03\xe8", 2));
    publish(w, 0, 20);
    shard_world_settle(w);
    tap_equal_text(bytes_text(shard_peer_lines(p)), "close 1000 \n");
    tap_equal(w->metrics.deliveries, 0);
    shard_world_free(w);
}

TAP_CASE(a_subscription_made_between_batches_begins_behind_what_is_visible)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = shard_world_websocket(w);

    /* The subscription waits behind the publish's answer, which comes between
     * the two batches of the turn. */
    w->options.limits.publishes_in_flight_max = 1;
    shard_peer_publish(p, "op", "/default/a", "\"0:\"");
    shard_peer_subscribe(p, "s", "/default/a");
    shard_world_turn(w);
    shard_world_commit(w);
    shard_world_publish(w, "/default/a", "\"1:\"");
    shard_world_commit(w);
    shard_world_turn(w);
    tap_check(strstr(shard_peer_lines(p), "subscribe_success") != NULL);
    tap_check(strstr((char *)p->taken.data, "\"0:") == NULL);
    tap_check(strstr((char *)p->taken.data, "\\\"1:\\\"") == NULL);
    shard_world_publish(w, "/default/a", "\"2:\"");
    shard_world_settle(w);
    tap_check(strstr(shard_peer_lines(p), "\\\"2:\\\"") != NULL);
    shard_world_free(w);
}

static void crowd(struct shard_world *w, struct shard_peer **peers, int count)
{
    for (int i = 0; i < count; i++) {
        peers[i] = subscriber(w, "s", "/default/a");
    }
}

static void commit(struct shard_world *w, int first, int count, size_t len)
{
    for (int i = 0; i < count; i++) {
        publish(w, first + i, len);
    }
    shard_world_commit(w);
}

/* The client's publish reaches the log, and the shard does nothing else. */
static void hand_over(struct shard_world *w, struct shard_peer *p, int number)
{
    char event[32];

    snprintf(event, sizeof(event), "\"%d:\"", number);
    shard_peer_publish(p, "op", "/default/a", event);
    shard_world_step(w,
                     &(struct shard_input){.kind = SHARD_INPUT_BYTES,
                                           .client = p->client,
                                           .bytes = buffer_view(&p->sent)});
    buffer_clear(&p->sent);
    shard_take_publishes(w->shard, &w->waiting);
}

/* Whose socket is written next; it takes everything. */
static struct shard_peer *send_one(struct shard_world *w)
{
    struct client *client;
    struct shard_peer *p;
    struct bytes bytes;
    void *socket;

    tap_check(shard_next_send(w->shard, &client, &socket, &bytes));
    p = socket;
    buffer_append(&p->got, bytes);
    p->sends++;
    shard_sent(w->shard, w->now, client, bytes.len);
    return p;
}

SHARD_CASE(a_busy_channel_takes_one_note_for_each_subscriber)
{
    struct shard_peer *plain = subscriber(w, "s", "/default/a");
    struct shard_peer *all = subscriber(w, "s", "/default/*");

    for (int i = 0; i < 50; i++) {
        publish(w, i, 20);
        shard_world_publish(w, "/default/b", "1");
    }
    shard_world_commit(w);
    tap_check(shard_walk(w->shard, w->now));
    tap_equal(w->shard->fanout->deliveries.count, 2);
    shard_world_outputs(w);
    tap_equal(numbered(shard_peer_lines(plain), "s", 0), 50);
    tap_equal(all->sends, 1);
    tap_equal(w->metrics.deliveries, 150);
}

SHARD_CASE(events_between_those_of_other_channels_arrive_in_order)
{
    struct shard_peer *p = subscriber(w, "s", "/default/a");

    (void)subscriber(w, "s", "/default/b");
    for (int i = 0; i < 60; i++) {
        publish(w, i, 20);
        for (int j = 0; j < i / 3 % 4; j++) {
            shard_world_publish(w, "/default/b", "1");
        }
    }
    shard_world_settle(w);
    tap_equal(numbered(shard_peer_lines(p), "s", 0), 60);
}

SHARD_CASE(a_publisher_gets_its_response_before_any_chunk_is_sent)
{
    struct shard_peer *reader = subscriber(w, "s", "/default/a");
    struct shard_peer *writer = shard_world_websocket(w);

    commit(w, 0, 64, 4096);
    hand_over(w, writer, 64);
    shard_world_commit(w);
    shard_acknowledge(w->shard, w->now);
    tap_check(send_one(w) == writer);
    tap_check(strstr(shard_peer_lines(writer), "publish_success") != NULL);
    tap_check(!shard_owes_output(w->shard));
    shard_world_outputs(w);
    tap_equal(numbered(shard_peer_lines(reader), "s", 0), 65);
}

SHARD_CASE(
    a_subscribed_publisher_is_first_and_gets_its_event_before_the_response)
{
    struct shard_peer *peers[5];
    const char *lines;

    crowd(w, peers, 5);
    hand_over(w, peers[2], 0);
    shard_world_commit(w);
    shard_acknowledge(w->shard, w->now);
    tap_check(!shard_owes_output(w->shard));
    tap_check(shard_walk(w->shard, w->now));
    tap_check(send_one(w) == peers[2]);
    lines = shard_peer_lines(peers[2]);
    tap_check(strstr(lines, "{\"type\":\"data\"") == lines);
    tap_check(strstr(lines, "publish_success") != NULL);
    shard_world_outputs(w);
}

SHARD_CASE(a_subscription_after_the_response_does_not_get_the_event)
{
    struct shard_peer *p = shard_world_websocket(w);

    hand_over(w, p, 0);
    shard_world_commit(w);
    shard_acknowledge(w->shard, w->now);
    tap_check(send_one(w) == p);
    (void)shard_peer_lines(p);
    shard_peer_subscribe(p, "s", "/default/a");
    shard_world_turn(w);
    tap_equal_text(bytes_text(shard_peer_lines(p)),
                   "{\"type\":\"subscribe_success\",\"id\":\"s\"}\n");
}

SHARD_CASE(responses_overtake_a_fan_out_for_a_bounded_amount_of_events)
{
    struct shard_peer *writer = shard_world_websocket(w);
    struct shard_peer *peers[3];

    crowd(w, peers, 3);
    commit(w, 0, 1, 20);
    tap_check(shard_walk(w->shard, w->now));
    (void)send_one(w);
    hand_over(w, writer, 1);
    shard_world_commit(w);
    shard_acknowledge(w->shard, w->now);
    tap_check(send_one(w) == writer);

    commit(w, 2, 1, WALK_AHEAD_BYTES_MAX);
    hand_over(w, writer, 3);
    shard_world_commit(w);
    shard_acknowledge(w->shard, w->now);
    tap_check(!shard_owes_output(w->shard));
    tap_equal(writer->client->publishes_in_flight, 1);
    shard_world_settle(w);
    tap_equal(writer->client->publishes_in_flight, 0);
    for (int i = 0; i < 3; i++) {
        tap_equal(numbered(shard_peer_lines(peers[i]), "s", 0), 4);
    }
}

SHARD_CASE(clients_may_leave_in_the_middle_of_a_fan_out)
{
    struct shard_peer *peers[3];
    const char *lines;

    crowd(w, peers, 3);
    commit(w, 0, 2, 20);
    tap_check(shard_walk(w->shard, w->now));
    shard_world_step(w,
                     &(struct shard_input){.kind = SHARD_INPUT_EOF,
                                           .client = peers[0]->client,
                                           .reset = true});
    shard_peer_frame(
        peers[1], 1, bytes_text("{\"type\":\"unsubscribe\",\"id\":\"s\"}"));
    shard_world_settle(w);
    tap_check(peers[0]->closed);
    lines = strstr(shard_peer_lines(peers[1]), "\\\"1:");
    tap_check(lines != NULL && strstr(lines, "unsubscribe_success") != NULL);
    tap_equal(numbered(shard_peer_lines(peers[2]), "s", 0), 2);
}

SHARD_CASE(a_tick_in_the_middle_of_a_chunk_runs_at_its_end)
{
    struct shard_peer *p = subscriber(w, "s", "/default/a");

    shard_peer_frame(p, 1, bytes_text("{\"type\":\"connection_init\"}"));
    shard_world_turn(w);
    (void)shard_peer_lines(p);
    commit(w, 0, 1, 20);
    tap_check(shard_walk(w->shard, w->now));
    w->now.mono_ms += w->options.limits.keepalive_ms;
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
    tap_check(!shard_owes_output(w->shard));
    shard_world_outputs(w);
    tap_check(strstr(shard_peer_lines(p), "{\"type\":\"ka\"}") != NULL);
}

SHARD_CASE(after_many_writes_a_round_waits_for_the_publishes_in_the_log)
{
    struct shard_peer *writer = shard_world_websocket(w);
    struct shard_peer *peers[WALK_GATHER_WRITES_MIN];

    crowd(w, peers, WALK_GATHER_WRITES_MIN);
    commit(w, 0, 1, 20);
    shard_world_turn(w);
    commit(w, 1, 1, 20);
    hand_over(w, writer, 2);
    shard_world_turn(w);
    tap_equal(peers[0]->sends, 1);
    shard_world_commit(w);
    shard_world_turn(w);
    tap_equal(peers[0]->sends, 2);
    tap_equal(numbered(shard_peer_lines(peers[0]), "s", 0), 3);
}

SHARD_CASE(a_round_waits_for_as_many_events_as_the_last_until_a_deadline)
{
    struct shard_peer *peers[WALK_GATHER_WRITES_MIN];

    crowd(w, peers, WALK_GATHER_WRITES_MIN);
    commit(w, 0, 3, 20);
    shard_world_turn(w);
    commit(w, 3, 2, 20);
    shard_world_turn(w);
    tap_equal(peers[0]->sends, 1);
    tap_equal(shard_deadline_ms(w->shard), w->now.mono_ms + 1);
    shard_world_wait(w, 1);
    tap_equal(peers[0]->sends, 2);

    /* Nor does it wait with as many events, or with large ones. */
    commit(w, 5, 2, 20);
    shard_world_turn(w);
    tap_equal(peers[0]->sends, 3);
    commit(w, 7, 1, WALK_AHEAD_BYTES_MAX);
    shard_world_turn(w);
    tap_equal(numbered(shard_peer_lines(peers[0]), "s", 0), 8);
}

SHARD_CASE(a_round_does_not_wait_for_a_few_late_events)
{
    struct shard_peer *writer = shard_world_websocket(w);
    struct shard_peer *peers[WALK_GATHER_WRITES_MIN];

    crowd(w, peers, WALK_GATHER_WRITES_MIN);
    commit(w, 0, 8, 20);
    shard_world_turn(w);
    commit(w, 8, 7, 20);
    hand_over(w, writer, 15);
    shard_world_turn(w);
    tap_equal(peers[0]->sends, 2);
    tap_equal(numbered(shard_peer_lines(peers[0]), "s", 0), 15);
}

SHARD_CASE(after_few_writes_a_round_does_not_wait)
{
    struct shard_peer *peers[WALK_GATHER_WRITES_MIN - 1];

    crowd(w, peers, WALK_GATHER_WRITES_MIN - 1);
    commit(w, 0, 3, 20);
    shard_world_turn(w);
    commit(w, 3, 1, 20);
    shard_world_turn(w);
    tap_equal(peers[0]->sends, 2);
}

static struct shard_peer *get(struct shard_world *w, const char *target)
{
    struct shard_peer *p = shard_world_connect(w);
    char text[1024];

    snprintf(text,
             sizeof(text),
             "GET %s HTTP/1.1\r\nhost: h\r\nx-api-key: %s\r\n\r\n",
             target,
             w->key);
    shard_peer_send(p, text);
    shard_world_turn(w);
    return p;
}

static bool got(const struct shard_peer *p, const char *text)
{
    return p->got.len > 0 &&
           memmem(p->got.data, p->got.len, text, strlen(text)) != NULL;
}

/* One turn of a fan-out that never ends by itself: an event, then a write. */
static void join_one(struct shard_world *w, int number, size_t len)
{
    commit(w, number, 1, len);
    shard_join(w->shard, w->now);
    (void)send_one(w);
}

SHARD_CASE(an_event_joins_the_writes_that_a_fan_out_has_left)
{
    struct shard_peer *peers[3];
    struct shard_peer *first;

    crowd(w, peers, 3);
    commit(w, 0, 1, 20);
    tap_check(shard_walk(w->shard, w->now));
    first = send_one(w);
    commit(w, 1, 1, 20);
    shard_join(w->shard, w->now);
    tap_equal(shard_queued_writes(w->shard), 3);
    shard_world_outputs(w);
    for (int i = 0; i < 3; i++) {
        tap_equal(numbered(shard_peer_lines(peers[i]), "s", 0), 2);
        tap_equal(peers[i]->sends, peers[i] == first ? 2 : 1);
    }
}

SHARD_CASE(events_join_a_fan_out_only_until_its_chunk_is_full)
{
    struct shard_peer *peers[20];
    int count = 1;

    crowd(w, peers, 20);
    commit(w, 0, 1, 4096);
    tap_check(shard_walk(w->shard, w->now));
    while (count < 100 && shard_queued_writes(w->shard) > 0) {
        join_one(w, count++, 4096);
    }
    tap_check(count > 20 && count < 30);
    tap_check(w->shard->fanout->deliveries.text.len <
              DELIVERY_CHUNK_BYTES_MAX + 5000);
    shard_world_turn(w); /* which only ends the round */
    shard_world_settle(w);
    for (int i = 0; i < 20; i++) {
        tap_equal(numbered(shard_peer_lines(peers[i]), "s", 0), count);
    }
}

SHARD_CASE(a_tick_a_replay_and_a_drain_each_stop_events_from_joining)
{
    const struct shard_input inputs[] = {{.kind = SHARD_INPUT_TICK},
                                         {.kind = SHARD_INPUT_BYTES},
                                         {.kind = SHARD_INPUT_DRAIN}};
    struct shard_peer *reader = shard_world_connect(w);
    struct shard_peer *peers[3];
    char request[512];
    int count = 0;

    snprintf(request,
             sizeof(request),
             "GET /event?channel=/default/a HTTP/1.1\r\nhost: h\r\n"
             "x-api-key: %s\r\n\r\n",
             w->key);
    crowd(w, peers, 3);
    for (size_t i = 0; i < 3; i++) {
        struct shard_input in = inputs[i];

        commit(w, count++, 1, 20);
        tap_check(shard_walk(w->shard, w->now));
        for (int turn = 0; turn < 10; turn++) {
            join_one(w, count++, 20);
        }
        tap_equal(shard_queued_writes(w->shard), 2);
        in.client = reader->client;
        in.bytes = bytes_text(request);
        shard_world_step(w, &in);
        for (int turn = 0; turn < 5 && shard_queued_writes(w->shard) > 0;
             turn++) {
            join_one(w, count++, 20);
        }
        tap_equal(shard_queued_writes(w->shard), 0);
        shard_world_turn(w);
    }
    tap_check(got(reader, "200 OK"));
}

SHARD_CASE(a_delivery_is_timed_to_its_last_write_while_others_join)
{
    struct shard_peer *peers[3];

    crowd(w, peers, 3);
    commit(w, 0, 1, 20);
    tap_check(shard_walk(w->shard, w->now));
    for (int turn = 1; turn <= 3; turn++) {
        tap_equal(shard_take_delivered(w->shard), 0);
        join_one(w, turn, 20);
    }
    tap_check(shard_queued_writes(w->shard) > 0);
    tap_equal(shard_take_delivered(w->shard), w->now.mono_ms);
    tap_equal(shard_take_delivered(w->shard), 0);
    shard_world_outputs(w);
}

SHARD_CASE(a_batch_of_several_chunks_is_timed_once_at_its_end)
{
    int chunks = 0;

    (void)subscriber(w, "s", "/default/a");
    commit(w, 0, 20, 4096);
    for (; shard_walk(w->shard, w->now); chunks++) {
        (void)send_one(w);
        tap_equal(shard_take_delivered(w->shard) != 0,
                  w->metrics.deliveries == 20);
    }
    tap_equal(chunks, 3);
}

/* Events 0 to 3 are sent. Event 4 is acknowledged, and its round waits. */
static void hold_a_round(struct shard_world *w, struct shard_peer **peers)
{
    struct shard_peer *writer = shard_world_websocket(w);

    crowd(w, peers, WALK_GATHER_WRITES_MIN);
    commit(w, 0, 4, 20);
    shard_world_turn(w);
    hand_over(w, writer, 4);
    shard_world_commit(w);
    shard_acknowledge(w->shard, w->now);
    shard_world_turn(w);
    tap_check(got(writer, "publish_success"));
    tap_check(!got(peers[0], "4:"));
}

static void drain_at_once(struct shard_world *w)
{
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    shard_world_turn(w);
    shard_world_wait(w, WALK_GATHER_MS_MAX);
}

SHARD_CASE(readers_that_start_while_a_round_waits_get_its_event_once_or_not)
{
    struct shard_peer *peers[WALK_GATHER_WRITES_MIN];
    struct shard_peer *history;
    struct shard_peer *last;
    struct shard_peer *live;

    hold_a_round(w, peers);
    history = get(w, "/event?channel=/default/a");
    last = get(w, "/event/stream?channel=/default/a&last=1");
    live = get(w, "/event/stream?channel=/default/a");
    tap_check(!shard_walk_pending(w->shard));
    shard_world_wait(w, WALK_GATHER_MS_MAX);
    tap_check(got(history, "\"4:"));
    tap_check(got(last, "\"4:") && !got(last, "3:x"));
    tap_check(got(live, "200 OK") && !got(live, "\"4:"));
    tap_equal(w->metrics.deliveries, 5 * WALK_GATHER_WRITES_MIN + 5 + 1);
}

SHARD_CASE(a_drain_waits_for_a_round_that_waits)
{
    struct shard_peer *peers[WALK_GATHER_WRITES_MIN];

    hold_a_round(w, peers);
    drain_at_once(w);
    for (int i = 0; i < WALK_GATHER_WRITES_MIN; i++) {
        tap_check(got(peers[i], "4:"));
        tap_check(got(peers[i], "shutting down"));
    }
}

SHARD_CASE(a_drain_waits_for_the_round_in_progress_and_the_batches_behind_it)
{
    struct shard_peer *p = subscriber(w, "s", "/default/a");
    struct shard_peer *stream = get(w, "/event/stream?channel=/default/a");

    commit(w, 0, 20, 4096);
    tap_check(shard_walk(w->shard, w->now));
    commit(w, 20, 1, 20);
    drain_at_once(w);
    tap_equal(w->metrics.deliveries, 2 * 21);
    tap_check(got(p, "20:x") && got(p, "shutting down"));
    tap_check(got(stream, "20:x") && stream->closed);
}

SHARD_CASE(a_drain_keeps_the_unsent_events_of_a_stream)
{
    struct shard_peer *stream = get(w, "/event/stream?channel=/default/a");

    commit(w, 0, 1, 20);
    tap_check(shard_walk(w->shard, w->now));
    drain_at_once(w);
    tap_check(got(stream, "0:x") && stream->closed);
}

SHARD_CASE(readers_in_any_number_of_formats_get_an_event)
{
    enum { COUNT = 40 };
    static struct format formats[COUNT];
    struct shard_peer *peers[COUNT];

    for (size_t i = 0; i < COUNT; i++) {
        struct subscription *s;

        peers[i] = shard_world_websocket(w);
        shard_peer_subscribe(peers[i], "s", "/default/a");
        shard_world_settle(w);
        (void)shard_peer_lines(peers[i]);
        s = list_entry(peers[i]->client->subscriptions.next,
                       struct subscription,
                       client_node);
        formats[i] = *s->format;
        s->format = &formats[i];
    }
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    for (size_t i = 0; i < COUNT; i++) {
        tap_check(strstr(shard_peer_lines(peers[i]), "\"event\":\"1\"") !=
                  NULL);
    }
    tap_equal(w->metrics.replays_begun, 0);
}

TAP_MAIN()
