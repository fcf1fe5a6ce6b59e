/* SPDX-License-Identifier: Apache-2.0 */
/* Slow clients: they fall behind at the bound of their send buffer, read the
 * log page by page, and are live again with nothing missed and nothing twice.
 */
#include "src/node/client/shard_state.h"
#include "src/node/replay/replay.h"
#include "storage/upkeep/log_edit.h"
#include "tests/lib/replay_told.h"

#define SEND_BUFFER_MAX 4096 /* of a replay_world */
#define MESSAGE_LEN 150      /* at most, of one of its events */

static void subscribe(struct shard_peer *p, const char *id, const char *channel)
{
    shard_peer_subscribe(p, id, channel);
    shard_world_turn(p->world);
    tap_check(strstr(shard_peer_lines(p), "subscribe_success") != NULL);
}

/* A page has some twenty events. */
static struct shard_world *world(void)
{
    struct shard_world *w = replay_world();

    shard_world_page_events(w, 18);
    return w;
}

#define CATCHUP_CASE(name) SHARD_CASE_IN(world(), name)

static struct shard_peer *subscriber(struct shard_world *w,
                                     const char *id,
                                     const char *channel)
{
    struct shard_peer *p = shard_world_websocket(w);

    subscribe(p, id, channel);
    return p;
}

/* It takes nothing while so many events are published. */
static void block(struct shard_peer *p, int count)
{
    shard_peer_block(p);
    replay_publish(p->world, "/default/a", 0, count);
}

static struct shard_peer *blocked_subscriber(struct shard_world *w, int count)
{
    struct shard_peer *p = subscriber(w, "s", "/default/a");

    block(p, count);
    return p;
}

static bool is_behind(const struct shard_peer *p)
{
    return !list_empty(&p->client->replays);
}

/* Where the one that reads next stands. */
static uint64_t behind_place(const struct shard_peer *p)
{
    tap_check(is_behind(p));
    return list_entry(p->client->replays.next, struct replay, node)
        ->position.place;
}

/* It takes what its send buffer has, so that its messages are read, and stays
 * behind until replay_go_on. */
static void stay_behind(struct shard_peer *p)
{
    p->world->pages_per_turn = 0;
    shard_peer_allow(p, SIZE_MAX);
    shard_world_turn(p->world);
    tap_check(is_behind(p));
}

static void unsubscribe_while_behind(struct shard_peer *p, const char *id)
{
    stay_behind(p);
    shard_peer_unsubscribe(p, id);
    shard_world_turn(p->world);
    replay_go_on(p->world);
}

/* It takes all there is for it, so many bytes at a time; its send buffer never
 * is above its bound by more than an event's message. */
static void sip(struct shard_peer *p, size_t bytes, size_t message_len)
{
    while (is_behind(p) || p->client->out.len > 0) {
        shard_peer_allow(p, bytes);
        shard_world_turn(p->world);
        tap_check(p->client->out.len <= SEND_BUFFER_MAX + message_len);
    }
}

CATCHUP_CASE(a_blocked_client_is_live_up_to_its_send_buffer_and_behind_above_it)
{
    struct shard_peer *p = blocked_subscriber(w, 0);

    for (int number = 0; !is_behind(p); number++) {
        replay_publish(w, "/default/a", number, 1);
    }
    /* Full but for less than one more event, and never above by more. */
    tap_check(p->client->out.len > SEND_BUFFER_MAX - MESSAGE_LEN);
    tap_check(p->client->out.len <= SEND_BUFFER_MAX + MESSAGE_LEN);
    tap_equal(behind_place(p), w->log_count);
    tap_equal(w->metrics.catchup_begun, 1);
    tap_equal(w->metrics.unsent_bytes, p->client->out.len);
    sip(p, SIZE_MAX, MESSAGE_LEN);
    tap_equal(w->metrics.unsent_bytes, 0);
}

CATCHUP_CASE(what_a_blocked_client_holds_does_not_grow_with_what_it_misses)
{
    struct shard_peer *p = blocked_subscriber(w, 100);
    size_t held = p->client->out.len;

    replay_publish(w, "/default/a", 100, 1000);
    tap_equal(p->client->out.len, held);
    tap_equal(w->metrics.catchup_begun, 1);
    tap_equal(w->pages, 0);
    shard_peer_end(p, true);
    shard_world_turn(w);
    tap_equal(w->metrics.unsent_bytes, 0);
}

CATCHUP_CASE(a_client_that_drains_gets_all_it_missed_page_by_page_in_order)
{
    struct shard_peer *p = blocked_subscriber(w, 500);

    replay_drain(p);
    replay_is_told(p, "0-499");
    tap_check(w->pages > 10);
    tap_check(!is_behind(p));
    replay_publish(w, "/default/a", 500, 3);
    replay_is_told(p, "500-502");
    tap_equal(w->metrics.catchup_begun, 1);
}

CATCHUP_CASE(a_client_that_takes_little_at_a_time_gets_everything_once)
{
    struct shard_peer *p = blocked_subscriber(w, 300);

    sip(p, 777, MESSAGE_LEN);
    replay_is_told(p, "0-299");
}

CATCHUP_CASE(events_that_come_while_it_catches_up_follow_once_and_in_order)
{
    struct shard_peer *p = blocked_subscriber(w, 300);
    int number = 300;

    while (is_behind(p)) {
        shard_peer_allow(p, 2000);
        replay_publish(w, "/default/a", number++, 1);
    }
    tap_check(number > 310);
    shard_peer_allow(p, SIZE_MAX);
    replay_publish(w, "/default/a", number++, 1);
    shard_world_settle(w);
    replay_is_told(p, "0-%d", number - 1);
}

CATCHUP_CASE(records_above_the_place_that_the_shard_has_walked_to_come_live)
{
    struct shard_peer *p = blocked_subscriber(w, 100);
    struct batch *batch = replay_store(w, 100, 1);

    replay_drain(p);
    tap_check(!is_behind(p));
    replay_is_told(p, "0-99");
    replay_give(w, batch);
    replay_is_told(p, "100");
}

CATCHUP_CASE(each_of_several_subscriptions_catches_up_with_its_own_events)
{
    struct shard_peer *p = subscriber(w, "a", "/default/a");
    const char *lines;

    subscribe(p, "b", "/default/b");
    subscribe(p, "all", "/default/*");
    shard_peer_block(p);
    for (int number = 0; number < 100; number += 20) {
        replay_publish(w, "/default/a", number, 10);
        replay_publish(w, "/default/b", number + 10, 10);
    }
    replay_drain(p);
    lines = shard_peer_lines(p);
    replay_tells(lines, "a", "0-9 20-29 40-49 60-69 80-89");
    replay_tells(lines, "b", "10-19 30-39 50-59 70-79 90-99");
    replay_tells(lines, "all", "0-99");
}

CATCHUP_CASE(two_hundred_subscriptions_to_one_channel_all_get_large_events)
{
    enum { SUBSCRIPTIONS = 200, EVENTS = 6, BYTES = 20000 };
    struct shard_peer *p = subscriber(w, "s0", "/default/a");
    const char *lines;
    int next[SUBSCRIPTIONS] = {0};
    char text[BYTES + 16];
    char id[16];

    for (int i = 1; i < SUBSCRIPTIONS; i++) {
        snprintf(id, sizeof(id), "s%d", i);
        subscribe(p, id, "/default/a");
    }
    for (int number = 0; number < EVENTS; number++) {
        if (number == EVENTS / 2) {
            shard_peer_block(p);
        }
        snprintf(text, sizeof(text), "\"%d:%0*d\"", number, BYTES, 0);
        shard_world_publish(w, "/default/a", text);
        shard_world_settle(w);
    }
    sip(p, 30000, BYTES + MESSAGE_LEN);
    for (lines = shard_peer_lines(p); *lines != '\0';
         lines = strchr(lines, '\n') + 1) {
        int number;
        int n;

        tap_equal(sscanf(lines,
                         "{\"type\":\"data\",\"id\":\"s%d\",\"event\":"
                         "\"\\\"%d:",
                         &n,
                         &number),
                  2);
        tap_check(n >= 0 && n < SUBSCRIPTIONS);
        tap_equal(number, next[n]);
        next[n]++;
    }
    for (int i = 0; i < SUBSCRIPTIONS; i++) {
        tap_equal(next[i], EVENTS);
    }
}

CATCHUP_CASE(a_subscription_made_while_behind_gets_only_what_comes_after_it)
{
    struct shard_peer *p = subscriber(w, "old", "/default/a");
    const char *lines;

    block(p, 100);
    stay_behind(p);
    shard_peer_subscribe(p, "new", "/default/a");
    shard_world_turn(w);
    replay_publish(w, "/default/a", 100, 5);
    replay_go_on(w);
    lines = shard_peer_lines(p);
    replay_tells(lines, "old", "0-104");
    replay_tells(lines, "new", "100-104");
}

CATCHUP_CASE(a_subscription_ended_while_behind_gets_nothing_more)
{
    struct shard_peer *p = subscriber(w, "gone", "/default/a");
    const char *lines;
    int behind;

    subscribe(p, "kept", "/default/a");
    block(p, 100);
    behind = (int)behind_place(p);
    unsubscribe_while_behind(p, "gone");
    lines = shard_peer_lines(p);
    replay_tells(lines, "kept", "0-99");
    replay_tells(lines, "gone", "0-%d ended", behind - 2);
}

CATCHUP_CASE(a_client_without_subscriptions_left_walks_to_the_end_and_is_live)
{
    struct shard_peer *p = blocked_subscriber(w, 200);

    unsubscribe_while_behind(p, "s");
    tap_check(!is_behind(p));
}

CATCHUP_CASE(a_window_that_just_holds_its_place_serves_it)
{
    struct shard_peer *p = blocked_subscriber(w, 100);

    shard_world_trim(w, behind_place(p));
    replay_drain(p);
    replay_is_told(p, "0-99");
    tap_equal(w->metrics.catchup_lost, 0);
}

CATCHUP_CASE(
    a_window_that_passed_its_place_closes_it_with_1013_and_no_gap_before)
{
    struct shard_peer *p = blocked_subscriber(w, 100);
    uint64_t behind = behind_place(p);

    shard_world_trim(w, behind + 1);
    replay_drain(p);
    replay_is_told(p, "0-%d close 1013 events were missed", (int)behind - 2);
    tap_equal(w->metrics.catchup_lost, 1);
}

CATCHUP_CASE(a_log_that_cannot_be_read_closes_it_too)
{
    struct shard_peer *p = blocked_subscriber(w, 100);

    w->log_unreadable = true;
    replay_drain(p);
    tap_check(strstr(shard_peer_lines(p), "close 1011 ") != NULL);
}

CATCHUP_CASE(
    records_that_are_missing_in_the_middle_or_at_the_end_are_passed_over)
{
    static const uint64_t retired[] = {60, 61, 62, 100};
    struct shard_peer *p = blocked_subscriber(w, 59);

    /* The log deletes the records of a retired partition wherever they are. */
    for (uint64_t n = 1; n <= 3; n++) {
        shard_world_give(w, shard_world_record(w, 800, n, "/default/a", "0"));
    }
    replay_publish(w, "/default/a", 62, 37);
    replay_give(w, shard_world_record(w, 800, 4, "/default/a", "0"));
    tap_equal(log_edit_places(w->disk, LOG_EDIT_RETIRE, retired, 4, NULL), 4);
    replay_drain(p);
    tap_check(!is_behind(p));
    replay_publish(w, "/default/a", 100, 1);
    replay_is_told(p, "0-58 62-98 100");
}

CATCHUP_CASE(a_slow_client_does_not_hold_up_a_fast_one)
{
    struct shard_peer *slow = subscriber(w, "slow", "/default/a");
    struct shard_peer *fast = subscriber(w, "s", "/default/a");

    block(slow, 500);
    replay_is_told(fast, "0-499");
    tap_equal(w->metrics.catchup_begun, 1);
    tap_equal(w->pages, 0);
}

CATCHUP_CASE(clients_behind_take_turns_page_by_page)
{
    static const char *const channels[3] = {
        "/default/a", "/default/b", "/default/c"};
    struct shard_peer *peers[3];

    for (int i = 0; i < 3; i++) {
        peers[i] = subscriber(w, "s", channels[i]);
        shard_peer_block(peers[i]);
    }
    for (int number = 0; number < 400; number++) {
        for (int i = 0; i < 3; i++) {
            replay_publish(w, channels[i], number, 1);
        }
    }
    w->pages_per_turn = 1;
    for (int i = 0; i < 3; i++) {
        shard_peer_allow(peers[i], SIZE_MAX);
    }
    for (int i = 0; i < 13; i++) {
        shard_world_turn(w);
    }
    /* None is a page ahead of another by more than one. */
    for (int i = 1; i < 3; i++) {
        int64_t ahead =
            (int64_t)behind_place(peers[0]) - (int64_t)behind_place(peers[i]);

        tap_check(ahead >= -3 && ahead <= 3 * 20);
    }
    shard_world_settle(w);
    for (int i = 0; i < 3; i++) {
        replay_is_told(peers[i], "0-399");
    }
}

CATCHUP_CASE(those_behind_at_the_same_event_share_their_pages)
{
    enum { PEERS = 200 };
    struct shard_peer *peers[PEERS];

    for (int i = 0; i < PEERS; i++) {
        peers[i] = subscriber(w, "s", "/default/a");
        shard_peer_block(peers[i]);
    }
    replay_publish(w, "/default/a", 0, 400);
    for (int i = 0; i < PEERS; i++) {
        shard_peer_allow(peers[i], SIZE_MAX);
    }
    shard_world_settle(w);
    for (int i = 0; i < PEERS; i++) {
        replay_is_told(peers[i], "0-399");
    }
    /* As many records as one of them was given, and a page that was empty. */
    tap_check(w->metrics.replay_records < 400);
    tap_check(w->metrics.replay_pages < 40);
}

CATCHUP_CASE(answers_reach_a_client_that_is_behind)
{
    struct shard_peer *p = blocked_subscriber(w, 100);
    int behind = (int)behind_place(p);
    const char *lines;

    stay_behind(p);
    shard_peer_publish(p, "op", "/default/a", "\"100:\"");
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    tap_check(strstr(lines, "publish_success") != NULL);
    tap_check(is_behind(p));
    replay_tells(lines, "s", "0-%d", behind - 2);
    replay_go_on(w);
    replay_is_told(p, "%d-100", behind - 1);
}

CATCHUP_CASE(
    a_stream_that_names_a_channel_twice_has_it_once_and_falls_behind_once)
{
    struct shard_peer *p = shard_world_connect(w);
    char text[2048];

    (void)snprintf(text,
                   sizeof(text),
                   "GET /event/stream?channel=/default/a&channel=/default/*"
                   "&channel=default/a/ HTTP/1.1\r\nHost: h\r\n"
                   "x-api-key: %s\r\n\r\n",
                   w->key);
    shard_peer_send(p, text);
    shard_world_settle(w);
    tap_equal(p->client->state, CLIENT_STREAM);
    block(p, 100);
    tap_equal(w->metrics.catchup_begun, 1);
    replay_drain(p);
    tap_equal(w->metrics.deliveries, 100);
}

CATCHUP_CASE(a_client_that_leaves_while_behind_is_forgotten)
{
    struct shard_peer *p = blocked_subscriber(w, 100);

    stay_behind(p);
    shard_peer_end(p, true);
    replay_go_on(w);
    tap_check(p->closed);
    tap_equal(w->pages, 0);
}

TAP_MAIN()
