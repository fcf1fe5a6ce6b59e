/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions that begin in the past: what was missed, then what comes, once
 * each and in order; what has gone is told. */
#include "base/text.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "tests/lib/replay_world.h"

/* Two that differ in how the log is read for them. */
struct both {
    struct shard_peer *exact; /* of /default/a */
    struct shard_peer *wild;  /* of all in /default */
};

static struct both subscribe_both(struct shard_world *w, const char *members)
{
    struct both two = {shard_world_websocket(w), shard_world_websocket(w)};

    replay_subscribe(two.exact, "/default/a", members);
    replay_subscribe(two.wild, "/default/*", members);
    return two;
}

static void both_got(struct both two, int first, int end)
{
    replay_got(two.exact, first, end);
    replay_got(two.wild, first, end);
}

static void both_get(struct both two, int first, int end)
{
    shard_world_settle(two.exact->world);
    both_got(two, first, end);
}

/* The cursor of that origin and sequence, in memory that the next call uses
 * again. */
static const char *cursor_of(uint64_t origin, uint64_t sequence)
{
    static char ret[1024];
    struct vector v = {0};
    struct buffer text;

    tap_check(vector_raise(&v, origin, sequence));
    buffer_init(&text, sizeof(ret));
    cursor_print(&v, &text);
    buffer_u8(&text, 0);
    tap_check(!text.overflowed);
    memcpy(ret, text.data, text.len);
    buffer_done(&text);
    return ret;
}

/* The one after the last event in the log, or one that is `ahead_ms` later. */
static const char *cursor_ahead(const struct shard_world *w, uint64_t ahead_ms)
{
    const struct event *event = w->log[w->log_count - 1];

    return cursor_of(event->origin, event->sequence + (ahead_ms << 16));
}

REPLAY_CASE(all_is_what_the_window_holds_and_then_what_comes)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 50);
    p = replay_subscriber(w, "/default/a", REPLAY_ALL);
    replay_gets(p, 0, 50);
    tap_check(
        shard_peer_has(p, "subscribe_success\",\"id\":\"s\",\"cursor\":\""));
    replay_publish(w, "/default/a", 50, 2);
    replay_got(p, 50, 52);
    tap_check(w->metrics.replays_begun == 1);
}

REPLAY_CASE(last_is_the_newest_of_an_exact_channel_and_of_a_wildcard)
{
    replay_publish(w, "/default/a", 0, 10);
    replay_publish(w, "/other/b", 0, 10);
    replay_publish(w, "/default/a", 10, 3);
    both_get(subscribe_both(w, REPLAY_LAST(5)), 8, 13);
}

REPLAY_CASE(the_last_of_a_wildcard_are_looked_for_a_page_at_a_time)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 10);
    replay_publish(w, "/other/b", 0, 200);
    w->pages_per_turn = 1;
    w->page_limits.jump_min = 0; /* it reads the other channel's records */
    p = replay_subscriber(w, "/default/*", REPLAY_LAST(5));
    (void)shard_world_turn(w);
    /* Those beside which it is looked for are not kept waiting. */
    for (int number = 10; number < 15; number++) {
        replay_publish(w, "/default/a", number, 1);
        tap_equal(shard_peer_lines(p)[0], '\0');
    }
    replay_gets(p, 5, 15);
    tap_check(w->metrics.replay_pages > 200 / 9);
    tap_check(bytes_starts_with(buffer_view(&p->taken),
                                bytes_text("{\"type\":\"subscribe_success\"")));
}

REPLAY_CASE(a_beginning_is_looked_for_before_other_replays_go_on)
{
    struct shard_peer *p = shard_world_websocket(w);
    const char *lines;
    const char *begun;

    replay_publish(w, "/other/b", 0, 10);
    replay_publish(w, "/default/a", 0, 200);
    w->pages_per_turn = 1;
    replay_subscribe_as(p, "s", "/default/a", REPLAY_ALL);
    replay_subscribe_as(p, "t", "/other/*", REPLAY_LAST(5));
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    begun = strstr(lines, "subscribe_success\",\"id\":\"t\"");
    tap_check(begun != NULL);
    tap_check(begun < strstr(lines, "\"20:"));
    tap_check(strstr(begun, "\"199:") != NULL);
}

REPLAY_CASE(fewer_than_the_last_so_many_are_all_there_are)
{
    struct shard_peer *some;
    struct shard_peer *none;

    replay_publish(w, "/default/a", 0, 10);
    replay_publish(w, "/other/b", 0, 100);
    shard_world_trim(w, 4);
    some = replay_subscriber(w, "/default/*", REPLAY_LAST(50));
    none = replay_subscriber(w, "/default/none/*", REPLAY_LAST(50));
    replay_gets(some, 3, 10);
    replay_gets(none, 0, 0);
    tap_equal(w->metrics.gaps, 0);
    tap_check(list_empty(&none->client->replays));
}

REPLAY_CASE(who_unsubscribes_while_a_beginning_is_looked_for_has_both_answers)
{
    struct shard_peer *p;
    const char *lines;
    char cursor[1024];

    replay_publish(w, "/default/a", 0, 100);
    w->pages_per_turn = 1;
    p = replay_subscriber(w, "/default/*", REPLAY_LAST(50));
    (void)shard_world_turn(w);
    tap_equal(shard_peer_lines(p)[0], '\0');
    shard_peer_unsubscribe(p, "s");
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    tap_check(strstr(lines, "{\"type\":\"subscribe_success\"") == lines);
    replay_last_cursor(lines, "cursor", cursor);
    tap_check(strstr(lines, "\n{\"type\":\"unsubscribe_success\"") != NULL);
    replay_has_exactly(lines, 0, 0);
}

REPLAY_CASE(last_none_is_live)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 3);
    p = replay_subscriber(w, "/default/a", REPLAY_LAST(0));
    replay_gets(p, 0, 0);
    replay_publish(w, "/default/a", 3, 1);
    replay_got(p, 3, 4);
}

REPLAY_CASE(seconds_reach_back_that_far)
{
    replay_publish(w, "/default/a", 0, 3);
    shard_world_wait(w, 10000);
    replay_publish(w, "/default/a", 3, 3);
    shard_world_wait(w, 2000);
    replay_gets(
        replay_subscriber(w, "/default/a", "\"replay\":{\"seconds\":5}"), 3, 6);
}

REPLAY_CASE(since_a_time_is_what_came_then_and_later)
{
    char replay[128];
    char time[TEXT_TIME_LEN];

    replay_publish(w, "/default/a", 0, 3);
    shard_world_wait(w, 10000);
    text_time(w->now.wall_ms, time);
    replay_publish(w, "/default/a", 3, 3);
    shard_world_wait(w, 2000);
    (void)snprintf(replay,
                   sizeof(replay),
                   "\"replay\":{\"since\":\"%.*s\"}",
                   TEXT_TIME_LEN,
                   time);
    replay_gets(replay_subscriber(w, "/default/a", replay), 3, 6);
}

REPLAY_CASE(what_was_taken_before_is_not_of_the_last_seconds_whatever_its_name)
{
    struct event *early =
        event_new(bytes_text("/default/a"), bytes_text("\"3:\""));

    early->origin = 0x7770;
    early->sequence = event_sequence_next(0, w->now.wall_ms + 60000);
    shard_world_give(w, shard_world_append(w, early));
    shard_world_wait(w, 10000);
    replay_publish(w, "/default/a", 4, 2);
    replay_gets(
        replay_subscriber(w, "/default/a", "\"replay\":{\"seconds\":5}"), 4, 6);
}

REPLAY_CASE(a_cursor_of_the_answer_or_of_an_event_resumes_exactly_there)
{
    struct shard_peer *p;
    struct shard_peer *q;
    char answer[1024];
    char event[1024];
    const char *lines;

    replay_publish(w, "/default/a", 0, 2);
    p = replay_subscriber(w, "/default/a", REPLAY_CURSORS);
    shard_world_settle(w);
    replay_last_cursor(shard_peer_lines(p), "cursor", answer);
    replay_publish(w, "/default/a", 2, 5);
    lines = shard_peer_lines(p);
    replay_has_exactly(lines, 2, 7);
    tap_check(strstr(lines, "\"channel\":\"/default/a\",\"time\":") != NULL);
    replay_last_cursor(lines, "cursor", event);
    replay_publish(w, "/default/b", 100, 5);
    replay_publish(w, "/default/a", 7, 5);
    p = replay_subscriber(w, "/default/a", replay_from(answer));
    q = replay_subscriber(w, "/default/a", replay_from(event));
    replay_gets(p, 2, 12);
    replay_gets(q, 7, 12);
}

REPLAY_CASE(the_hand_over_to_live_misses_nothing_while_events_keep_coming)
{
    struct both two;

    replay_publish(w, "/default/a", 0, 100);
    two = subscribe_both(w, REPLAY_ALL);
    replay_publish(w, "/default/a", 100, 100);
    both_get(two, 0, 200);
    tap_check(list_empty(&two.exact->client->replays));
    tap_check(list_empty(&two.wild->client->replays));
}

REPLAY_CASE(a_cursor_of_another_shard_covers_what_this_one_has_yet_to_walk_to)
{
    struct batch *batch;
    struct both two;

    replay_publish(w, "/default/a", 0, 5);
    batch = replay_store(w, 5, 2);
    two = subscribe_both(w, replay_from(cursor_ahead(w, 0)));
    shard_world_settle(w);
    /* Each has read its empty page, and waits without reading it again. */
    tap_equal(w->metrics.replay_pages, 2);
    shard_world_give(w, batch);
    both_get(two, 7, 7);
    replay_publish(w, "/default/a", 7, 2);
    both_got(two, 7, 9);
}

/* Many that come back at once, with the same cursor but for two. */
REPLAY_CASE(a_herd_shares_its_pages_while_live_traffic_goes_on)
{
    enum { HERD = 200, EVENTS = 300 };
    struct shard_peer *bystander = shard_world_websocket(w);
    struct shard_peer *herd[HERD];
    const char *cursor;
    int number = EVENTS;

    replay_publish(w, "/default/a", 0, 5);
    cursor = cursor_ahead(w, 0);
    replay_publish(w, "/default/a", 5, EVENTS - 5);
    shard_peer_subscribe(bystander, "s", "/other/live");
    for (int i = 0; i < HERD; i++) {
        herd[i] = shard_world_websocket(w);
    }
    (void)shard_peer_lines(bystander);
    for (int i = 0; i < HERD; i++) {
        replay_subscribe(herd[i],
                         i < 2 || i % 2 == 0 ? "/default/a" : "/default/*",
                         i < 2 ? REPLAY_ALL : replay_from(cursor));
    }
    /* Whoever is live waits for no more than the turn's pages. */
    for (int i = 0; i < 20; i++) {
        shard_world_publish(w, "/other/live", "\"0\"");
        replay_publish(w, "/default/a", number++, 1);
        tap_check(strstr(shard_peer_lines(bystander), "\"data\"") != NULL);
    }
    shard_world_settle(w);
    tap_check(w->metrics.replay_records < 4 * EVENTS);
    for (int i = 0; i < HERD; i++) {
        replay_got(herd[i], i < 2 ? 0 : 5, number);
        tap_check(list_empty(&herd[i]->client->replays));
    }
}

REPLAY_CASE(a_replay_waits_for_a_slow_socket_and_holds_little_meanwhile)
{
    struct shard_peer *p = shard_world_websocket(w);

    replay_publish(w, "/default/a", 0, 1000);
    shard_peer_block(p);
    replay_subscribe(p, "/default/*", REPLAY_ALL);
    shard_world_settle(w);
    tap_check(p->client->out.len <= 4096 + 1000);
    replay_publish(w, "/default/a", 1000, 10);
    shard_peer_allow(p, SIZE_MAX);
    replay_gets(p, 0, 1010);
}

REPLAY_CASE(a_replay_that_is_ended_before_its_first_page_is_forgotten)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 10);
    p = replay_subscriber(w, "/default/a", REPLAY_ALL);
    shard_peer_unsubscribe(p, "s");
    replay_gets(p, 0, 0);
    tap_check(shard_peer_has(p, "unsubscribe_success"));
}

REPLAY_CASE(a_cursor_whose_next_event_is_still_there_has_no_gap)
{
    struct shard_peer *p = replay_subscriber(w, "/default/a", REPLAY_CURSORS);
    char cursor[1024];

    replay_publish(w, "/default/a", 0, 5);
    replay_last_cursor(shard_peer_lines(p), "cursor", cursor);
    replay_publish(w, "/default/a", 5, 5);
    shard_world_trim(w, 6);
    replay_gets(replay_subscriber(w, "/default/*", replay_from(cursor)), 5, 10);
    tap_equal(w->metrics.gaps, 0);
}

/* A subscription with these members is refused, and that is said of it. */
static void refused(struct shard_peer *p, const char *members, const char *why)
{
    replay_subscribe(p, "/default/a", members);
    shard_world_settle(p->world);
    tap_check(strstr(shard_peer_lines(p), "subscribe_error") != NULL);
    tap_check(shard_peer_has(p, why));
}

REPLAY_CASE(bad_cursors_are_refused_by_name)
{
    struct shard_peer *p = shard_world_websocket(w);

    replay_publish(w, "/default/a", 0, 1);
    refused(p, replay_from("nonsense"), "InvalidCursorError");
    refused(p,
            replay_from(cursor_of(w->sequencer.origin, UINT64_MAX)),
            "UnknownCursorError");
}

REPLAY_CASE(what_is_not_a_replay_is_refused)
{
    static const char *const members[] = {
        "\"replay\":{}",
        "\"replay\":true",
        REPLAY_LAST(-1),
        REPLAY_LAST(1.5),
        REPLAY_LAST(1000001),
        REPLAY_LAST("1"),
        "\"replay\":{\"all\":false}",
        "\"replay\":{\"all\":true,\"last\":1}",
        "\"replay\":{\"al\":true,\"last\":1}",
        "\"replay\":{\"after\":7}",
        REPLAY_ALL "," REPLAY_CURSORS,
        "\"cursor\":1",
    };
    struct shard_peer *p = shard_world_websocket(w);

    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        refused(p, members[i], "exactly one of after");
    }
}

REPLAY_CASE(one_that_leaves_while_it_replays_leaves_nothing_behind)
{
    struct shard_peer *p = shard_world_websocket(w);

    replay_publish(w, "/default/a", 0, 500);
    shard_peer_block(p);
    replay_subscribe(p, "/default/a", REPLAY_ALL);
    shard_world_turn(w);
    tap_check(!list_empty(&p->client->replays));
    shard_peer_unsubscribe(p, "s");
    shard_world_turn(w);
    shard_peer_allow(p, SIZE_MAX);
    shard_world_settle(w);
    tap_check(strstr(shard_peer_lines(p), "unsubscribe_success") != NULL);
    replay_publish(w, "/default/a", 500, 1);
    replay_got(p, 0, 0);
}

REPLAY_CASE(who_subscribes_is_not_sent_what_was_answered_before)
{
    struct shard_peer *plain = shard_world_websocket(w);
    struct shard_peer *cursors = shard_world_websocket(w);
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 1);
    batch = replay_store(w, 1, 1);
    replay_subscribe(plain, "/default/a", "\"x\":1");
    replay_subscribe(cursors, "/default/*", REPLAY_CURSORS);
    (void)shard_world_turn(w);
    shard_world_give(w, batch);
    replay_publish(w, "/default/a", 2, 2);
    replay_gets(plain, 2, 4);
    replay_gets(cursors, 2, 4);
}

REPLAY_CASE(last_has_what_was_answered_before_the_shard_has_walked_to_anything)
{
    struct batch *batch = replay_store(w, 0, 1);
    struct both two = subscribe_both(w, REPLAY_LAST(5));

    shard_world_settle(w);
    shard_world_give(w, batch);
    both_get(two, 0, 1);
}

static struct shard_world *clustered_world(void)
{
    struct shard_world_options options = shard_world_defaults();

    options.clustered = true;
    return shard_world_new(&options);
}

SHARD_CASE_IN(clustered_world(),
              one_that_waits_for_what_its_cursor_covers_keeps_no_other_waiting)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 50);
    p = replay_subscriber(w, "/default/a", replay_from(cursor_ahead(w, 1000)));
    shard_world_settle(w);
    tap_equal(w->metrics.replay_pages, 1);
    replay_subscribe_as(p, "t", "/default/*", REPLAY_ALL);
    replay_gets(p, 0, 50);
}

REPLAY_CASE(history_is_a_page_and_the_connection_goes_on)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_publish(w, "/default/a", 0, 20);
    for (int i = 0; i < 3; i++) {
        replay_ask(p, "channel=/default/a&limit=7");
        shard_world_settle(w);
        replay_page(p, 0, 7);
    }
    tap_equal(w->metrics.subscriptions_open, 0);
}

REPLAY_CASE(history_has_what_was_answered_before_it_was_asked_for)
{
    struct shard_peer *p = shard_world_connect(w);
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 1);
    batch = replay_store(w, 1, 1);
    replay_ask(p, "channel=/default/a");
    shard_world_settle(w);
    tap_equal(w->metrics.subscriptions_open, 1);
    shard_world_give(w, batch);
    shard_world_settle(w);
    tap_equal(w->metrics.subscriptions_open, 0);
    replay_page(p, 0, 2);
}

SHARD_CASE_IN(clustered_world(),
              history_after_what_has_yet_to_come_is_empty_and_at_once)
{
    struct shard_peer *p = shard_world_connect(w);
    const char *cursor;

    replay_publish(w, "/default/a", 0, 1);
    cursor = cursor_ahead(w, 1000);
    replay_ask(p, "channel=/default/a&after=%s", cursor);
    shard_world_settle(w);
    tap_equal(shard_peer_answer(p, NULL), 200);
    tap_check(shard_peer_has(p, "\"events\":[]"));
    tap_check(shard_peer_has(p, cursor));
    tap_equal(w->metrics.subscriptions_open, 0);
}

SHARD_CASE_IN(clustered_world(),
              a_cursor_may_be_ahead_of_a_clock_that_was_set_back)
{
    static const struct {
        uint64_t ahead_ms;
        int status;
    } cases[] = {{1000, 200}, {7199000, 200}, {7201000, 400}};

    replay_publish(w, "/default/a", 0, 1);
    w->now.wall_ms -= 3600 * 1000;
    for (size_t i = 0; i < 3; i++) {
        struct shard_peer *p = shard_world_connect(w);

        replay_ask(p,
                   "channel=/default/a&after=%s",
                   cursor_ahead(w, cases[i].ahead_ms));
        shard_world_settle(w);
        tap_equal(shard_peer_answer(p, NULL), cases[i].status);
    }
}

REPLAY_CASE(history_of_the_last_of_a_wildcard)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_publish(w, "/default/a", 0, 10);
    replay_publish(w, "/other/b", 0, 100);
    replay_ask(p, "channel=/default/*&last=3");
    replay_ask(p, "channel=/default/none/*&last=3");
    shard_world_settle(w);
    replay_page(p, 7, 10);
    replay_page(p, 0, 0);
}

REPLAY_CASE(those_that_wait_for_history_share_its_page)
{
    enum { HERD = 100 };
    struct shard_peer *herd[HERD];

    replay_publish(w, "/default/a", 0, 10);
    for (int i = 0; i < HERD; i++) {
        herd[i] = shard_world_connect(w);
        replay_ask(herd[i], "channel=/default/a&last=0&wait=30");
    }
    shard_world_settle(w);
    tap_equal(w->metrics.replay_pages, 2); /* one looks for older events */
    replay_publish(w, "/default/a", 10, 1);
    shard_world_settle(w);
    tap_equal(w->metrics.replay_pages, 3);
    for (int i = 0; i < HERD; i++) {
        replay_page(herd[i], 10, 11);
    }
}

REPLAY_CASE(history_of_a_log_that_cannot_be_read_is_an_error)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_publish(w, "/default/a", 0, 20);
    w->log_unreadable = true;
    replay_ask(p, "channel=/default/a");
    shard_world_settle(w);
    tap_equal(shard_peer_answer(p, NULL), 500);
    w->log_unreadable = false;
    replay_ask(p, "channel=/default/a");
    shard_world_settle(w);
    replay_page(p, 0, 20);
}

REPLAY_CASE(history_that_waits_ends_with_the_event_or_with_its_time)
{
    struct shard_peer *p = shard_world_connect(w);
    struct shard_peer *q = shard_world_connect(w);

    replay_ask(p, "channel=/default/a&last=0&wait=10");
    replay_ask(q, "channel=/default/b&last=0&wait=5");
    shard_world_settle(w);
    tap_equal(w->metrics.subscriptions_open, 2);
    shard_world_wait(w, 4999);
    tap_equal(w->metrics.subscriptions_open, 2);
    shard_world_wait(w, 1);
    tap_equal(w->metrics.subscriptions_open, 1);
    replay_page(q, 0, 0);
    replay_publish(w, "/default/a", 0, 1);
    shard_world_settle(w);
    tap_equal(w->metrics.subscriptions_open, 0);
    replay_page(p, 0, 1);
}

REPLAY_CASE(history_waits_past_what_the_cursor_of_another_shard_covers)
{
    struct shard_peer *p = shard_world_connect(w);
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 5);
    batch = replay_store(w, 5, 1);
    replay_ask(p, "channel=/default/a&wait=5&after=%s", cursor_ahead(w, 0));
    shard_world_settle(w);
    tap_equal(w->metrics.replay_pages, 1);
    shard_world_give(w, batch);
    shard_world_settle(w);
    tap_equal(w->metrics.subscriptions_open, 1);
    replay_publish(w, "/default/a", 6, 1);
    shard_world_settle(w);
    replay_page(p, 6, 7);
}

REPLAY_CASE(one_that_leaves_while_its_history_waits_leaves_nothing_behind)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_ask(p, "channel=/default/a&last=0&wait=10");
    shard_world_settle(w);
    shard_peer_end(p, true);
    shard_world_settle(w);
    shard_world_wait(w, 20000);
    tap_equal(w->metrics.subscriptions_open, 0);
}

REPLAY_CASE(a_channel_without_missed_events_needs_no_page_of_the_log)
{
    struct shard_peer *p;
    const char *members;

    replay_publish(w, "/default/a", 0, 3);
    replay_publish(w, "/default/b", 0, LOG_SEEK_SLACK); /* seeks are inexact */
    members = replay_from(cursor_ahead(w, 0));
    replay_publish(w, "/default/b", 0, 50);
    p = replay_subscriber(w, "/default/a", members);
    replay_gets(p, 0, 0);
    tap_equal(w->metrics.replay_pages, 0);
    replay_publish(w, "/default/a", 3, 2);
    replay_got(p, 3, 5);
    replay_gets(replay_subscriber(w, "/default/a", members), 3, 5);
    tap_check(w->metrics.replay_pages > 0);
}

TAP_MAIN()
