/* SPDX-License-Identifier: Apache-2.0 */
/* What subscriptions that begin in the past are told they have missed. */
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "tests/lib/replay_told.h"

#define KEPT EVENT_RETAINED
#define LEFT EVENT_EXPIRED
#define BEFORE EVENT_EXPIRED_BEFORE

/* A node that has left for good, whose events nobody has any more. */
#define GONE_NODE 0x7777

/* The two ways to read: the places of a channel, and a scan. */
static const char *const channels[] = {"/default/a", "/default/*"};

static struct shard_peer *subscriber(struct shard_world *w,
                                     const char *channel,
                                     const char *members)
{
    struct shard_peer *p = replay_subscriber(w, channel, members);

    shard_world_settle(w);
    return p;
}

static struct shard_peer *come_back(struct shard_world *w,
                                    const char *channel,
                                    const char *cursor)
{
    struct shard_peer *p = shard_world_websocket(w);

    replay_after(p, channel, cursor);
    shard_world_settle(w);
    return p;
}

/* Publish the first `count` events; the cursor after them. */
static void publish_first(struct shard_world *w, int count, char cursor[1024])
{
    struct shard_peer *p = subscriber(w, "/default/a", REPLAY_CURSORS);

    replay_publish(w, "/default/a", 0, count);
    replay_last_cursor(shard_peer_lines(p), "cursor", cursor);
}

/* A world with ten events in these states, and a cursor from before them. */
static struct shard_world *lossy_world(const uint8_t states[64],
                                       char cursor[1024])
{
    struct shard_world *w = replay_world();

    w->states = states;
    publish_first(w, 0, cursor);
    replay_publish(w, "/default/a", 0, 10);
    return w;
}

/* The same where nothing is kept. */
static struct shard_world *forgetful_world(char cursor[1024])
{
    static uint8_t states[64];
    const struct namespace_rules rules = {.history = false};
    struct shard_world *w;

    memset(states, EVENT_UNRETAINED, sizeof(states));
    w = lossy_world(states, cursor);
    w->page_bytes_max = 4096; /* a gap ends with the page */
    namespace_table_done(&w->namespaces);
    shard_world_namespace(w, &w->namespaces, "default", &rules);
    return w;
}

static void skip_gone_node(struct shard_world *w)
{
    tap_check(vector_raise(&w->low, GONE_NODE, 50));
    shard_world_give(w, batch_new_skip(&w->intake, 1, GONE_NODE, 0, 50));
}

/* The last gap that it was told of begins there. */
static void gap_is_after(const struct shard_peer *p, const char *cursor)
{
    char from[1024];

    replay_last_cursor((const char *)p->taken.data, "from", from);
    tap_equal_text(bytes_text(from), cursor);
}

REPLAY_CASE(what_left_the_window_is_told_and_the_rest_follows)
{
    char cursor[1024];

    publish_first(w, 2, cursor);
    replay_publish(w, "/default/a", 2, 8);
    shard_world_trim(w, 6);
    for (int i = 0; i < 2; i++) {
        struct shard_peer *p = come_back(w, channels[i], cursor);

        replay_is_told(p, "retention 5-9");
        gap_is_after(p, cursor);
    }
    tap_equal(w->metrics.gaps, 2);
}

REPLAY_CASE(what_is_trimmed_while_a_page_is_read_is_told_and_not_passed_over)
{
    struct log_page_request request;
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 10);
    w->pages_per_turn = 0;
    p = subscriber(w, "/default/a", REPLAY_ALL);
    tap_check(shard_next_page(w->shard, &request));
    shard_world_trim(w, 6);
    shard_world_read(w, &request);
    tap_equal(w->page.records[0].place, 6);
    (void)shard_page_read(w->shard, w->now, &w->page);
    replay_go_on(w);
    replay_is_told(p, "retention 5-9");
}

/* Read the next page, whose first events have gone when it is given: all before
 * `first_place` have. */
static void read_while_trimmed(struct shard_world *w,
                               const char *channel,
                               uint64_t first_place)
{
    struct log_page_request request;

    tap_check(shard_next_page(w->shard, &request));
    tap_equal_text(subscription_channel(request.subscription), channel);
    shard_world_read(w, &request);
    tap_check(w->page.count > 0 && w->page.records[0].place < first_place);
    shard_world_trim(w, first_place);
    (void)shard_page_read(w->shard, w->now, &w->page);
}

TAP_CASE(what_is_trimmed_page_after_page_is_told_as_one_gap)
{
    for (int i = 0; i < 2; i++) {
        struct shard_world *w = replay_world();
        struct shard_peer *p;
        char cursor[1024];

        publish_first(w, 1, cursor);
        replay_publish(w, "/default/a", 1, 19);
        shard_world_trim(w, 4);
        w->pages_per_turn = 0;
        p = come_back(w, channels[i], cursor);
        for (uint64_t first = 6; first < 12; first += 2) {
            read_while_trimmed(w, i == 0 ? channels[i] : "", first);
            shard_world_turn(w);
        }
        replay_go_on(w);
        replay_is_told(p, "retention 9-19");
        gap_is_after(p, cursor);
        tap_equal(w->metrics.gaps, 1);
        shard_world_free(w);
    }
}

REPLAY_CASE(a_log_that_is_trimmed_without_end_keeps_nobody_waiting)
{
    struct shard_peer *p;
    uint64_t first = 3;

    replay_publish(w, "/default/a", 0, 20);
    w->pages_per_turn = 0;
    p = subscriber(w, "/default/a", REPLAY_ALL);
    while (w->metrics.gaps == 0) {
        tap_check(first <= 20);
        read_while_trimmed(w, "/default/a", first++);
    }
    replay_go_on(w);
    replay_is_told(p, "retention %d-19", (int)first - 2);
}

REPLAY_CASE(what_no_node_has_any_more_is_told_to_those_that_are_live)
{
    struct shard_peer *one = subscriber(w, "/default/a", REPLAY_CURSORS);
    struct shard_peer *all = subscriber(w, "/default/*", REPLAY_CURSORS);

    (void)subscriber(w, "/default/a", "\"x\":1");
    replay_publish(w, "/default/a", 0, 2);
    skip_gone_node(w);
    replay_publish(w, "/default/a", 2, 3);
    replay_is_told(one, "0-1 retention 2-4");
    replay_is_told(all, "0-1 retention 2-4");
    tap_equal(w->metrics.gaps, 3);
    tap_equal(w->metrics.catchup_lost, 1);
}

/* The cursor of the last event that it was sent. */
static struct vector newest_cursor(struct shard_peer *p, char ret[1024])
{
    struct vector at;

    replay_last_cursor(shard_peer_lines(p), "cursor", ret);
    tap_equal(cursor_parse(bytes_text(ret), &at), 0);
    return at;
}

REPLAY_CASE(what_the_log_has_pruned_is_in_no_later_cursor)
{
    struct shard_peer *p;
    struct vector have = {0};
    struct vector at;
    char cursor[1024];

    skip_gone_node(w);
    p = subscriber(w, "/default/a", REPLAY_CURSORS);
    replay_publish(w, "/default/a", 0, 2);
    at = newest_cursor(p, cursor);
    tap_check(vector_knows(&at, GONE_NODE));
    vector_remove(&w->low, GONE_NODE);
    (void)vector_raise(&w->low, VECTOR_FLOOR, 50);
    (void)vector_raise(&have, VECTOR_FLOOR, 50);
    shard_world_give(w, batch_new_prune(&w->intake, 1, &have));
    replay_publish(w, "/default/a", 2, 3);
    at = newest_cursor(p, cursor);
    tap_check(!vector_knows(&at, GONE_NODE));
    tap_equal(vector_get(&at, GONE_NODE), 50);
    replay_publish(w, "/default/a", 5, 2);
    replay_is_told(come_back(w, "/default/a", cursor), "5-6");
}

REPLAY_CASE(a_slow_subscriber_with_cursors_is_told_of_a_gap_and_not_closed)
{
    struct shard_peer *p = subscriber(w, "/default/a", REPLAY_CURSORS);
    const char *lines;

    shard_peer_block(p);
    replay_publish(w, "/default/a", 0, 100);
    shard_world_trim(w, 91);
    replay_drain(p);
    lines = strstr(shard_peer_lines(p), "{\"type\":\"gap\"");
    tap_check(lines != NULL);
    replay_tells(lines, "s", "retention 90-99");
    replay_publish(w, "/default/a", 100, 1);
    replay_is_told(p, "100");
}

TAP_CASE(what_left_the_window_is_one_exact_gap_on_both_ways_to_read)
{
    static const uint8_t states[64] = {LEFT, LEFT, LEFT, LEFT};

    for (int i = 0; i < 2; i++) {
        char cursor[1024];
        struct shard_world *w = lossy_world(states, cursor);
        struct shard_peer *p = come_back(w, channels[i], cursor);

        replay_is_told(p, "retention:4 4-9");
        gap_is_after(p, cursor);
        tap_equal(w->metrics.gaps, 1);
        shard_world_free(w);
    }
}

TAP_CASE(a_gap_in_the_middle_of_a_scan_stands_where_it_belongs)
{
    static const uint8_t states[64] = {KEPT, KEPT, LEFT, LEFT, KEPT, LEFT};
    char cursor[1024];
    struct shard_world *w = lossy_world(states, cursor);
    struct shard_peer *p = come_back(w, "/default/*", cursor);

    replay_is_told(p, "0-1 retention:2 4 retention:1 6-9");
    tap_equal(w->metrics.gaps, 2);

    /* The end of a gap is a cursor like any other. */
    replay_last_cursor((const char *)p->taken.data, "to", cursor);
    replay_is_told(come_back(w, "/default/*", cursor), "6-9");
    shard_world_free(w);
}

TAP_CASE(who_asks_for_what_the_window_holds_misses_nothing_that_had_left)
{
    static const uint8_t states[64] = {BEFORE, BEFORE, BEFORE, BEFORE};
    char cursor[1024];
    struct shard_world *w = lossy_world(states, cursor);

    replay_is_told(subscriber(w, "/default/*", REPLAY_ALL), "4-9");
    tap_equal(w->metrics.gaps, 0);

    /* A cursor says more than that. */
    replay_is_told(come_back(w, "/default/*", cursor), "retention:4 4-9");
    shard_world_free(w);
}

TAP_CASE(where_nothing_is_kept_a_cursor_has_a_gap_and_then_what_comes)
{
    for (int i = 0; i < 2; i++) {
        char cursor[1024];
        struct shard_world *w = forgetful_world(cursor);
        struct shard_peer *p = shard_world_websocket(w);

        replay_after(p, channels[i], cursor);
        /* It is subscribed, and has its first page. */
        (void)shard_world_turn(w);
        replay_publish(w, "/default/a", 10, 3);
        shard_world_settle(w);
        replay_is_told(p, "retention:10 10-12");
        tap_equal(w->metrics.gaps, 1);
        shard_world_free(w);
    }
}

TAP_CASE(where_nothing_is_kept_what_was_there_is_no_news_once_it_is_walked_to)
{
    for (int i = 0; i < 2; i++) {
        char cursor[1024];
        struct shard_world *w = forgetful_world(cursor);
        struct batch *first = replay_store(w, 10, 1);
        struct batch *second = replay_store(w, 11, 1);
        struct shard_peer *p = come_back(w, channels[i], cursor);

        replay_give(w, first);
        replay_give(w, second);
        replay_publish(w, "/default/a", 12, 3);
        replay_is_told(p, "retention:12 12-14");
        tap_equal(w->metrics.gaps, 1);
        shard_world_free(w);
    }
}

REPLAY_CASE(a_skip_gives_nobody_what_was_there_before_it_subscribed)
{
    struct shard_peer *p;
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 5);
    batch = replay_store(w, 5, 2);
    p = subscriber(w, "/default/a", REPLAY_CURSORS);
    skip_gone_node(w);
    replay_give(w, batch);
    replay_publish(w, "/default/a", 7, 2);
    replay_is_told(p, "7-8");
    tap_equal(w->metrics.gaps, 0);
}

/* As when somebody comes back who was at another node, where events of two
 * origins stand in another order. */
REPLAY_CASE(what_cannot_be_read_is_told_also_when_what_follows_was_seen)
{
    struct shard_peer *p = subscriber(w, "/default/a", REPLAY_CURSORS);
    char cursor[1024];

    replay_publish(w, "/default/a", 0, 1);
    skip_gone_node(w);
    replay_publish(w, "/default/a", 1, 1);
    replay_last_cursor(shard_peer_lines(p), "cursor", cursor);
    replay_publish(w, "/default/a", 2, 4);
    replay_lose(w, 4, 5);
    w->corrupt_place = 4;
    w->log[4]->origin = GONE_NODE;
    w->log[4]->sequence = 50;
    replay_is_told(come_back(w, "/default/a", cursor), "2 corrupt 5");
}

REPLAY_CASE(a_skip_of_a_damaged_pending_event_is_a_gap_for_later_readers)
{
    struct shard_peer *live;
    struct shard_peer *replaying;

    replay_publish(w, "/default/b", 0, 2);
    replay_publish(w, "/default/a", 0, 3);
    live = subscriber(w, "/default/a", REPLAY_CURSORS);
    w->pages_per_turn = 0;
    replaying = subscriber(w, "/default/a", "\"replay\":{\"last\":2}");
    w->corrupt_place = 1;
    w->log[0]->origin = GONE_NODE;
    w->log[0]->sequence = 50;
    shard_world_give(w, batch_new_skip(&w->intake, 1, GONE_NODE, 0, 50));
    replay_go_on(w);
    replay_is_told(live, "corrupt");
    replay_is_told(replaying, "corrupt 1-2");
}

REPLAY_CASE(what_cannot_be_read_is_told_once_before_an_erased_event)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 6);
    replay_lose(w, 4, 5);
    w->corrupt_place = 4;
    event_make_blank(w->log[4], EVENT_BLANK_ERASED);
    p = subscriber(w, "/default/a", REPLAY_ALL);
    replay_is_told(p, "0-2 corrupt erased:1 5");
}

REPLAY_CASE(a_wildcard_that_meets_the_present_without_its_last_event_is_told)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 10);
    replay_lose(w, 10, 11);
    p = subscriber(w, "/default/*", REPLAY_ALL);
    replay_is_told(p, "0-8 corrupt");
    replay_publish(w, "/default/a", 10, 2);
    replay_is_told(p, "10-11");
    tap_equal(w->metrics.gaps, 1);
}

/* On a busy node there is always something behind what the shard has walked to:
 * it comes live, and says nothing of what is missing before it. */
REPLAY_CASE(a_wildcard_that_goes_live_before_what_is_on_its_way_is_told_as_well)
{
    struct shard_peer *p;
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 10);
    replay_lose(w, 10, 11);
    batch = replay_store(w, 10, 1);
    p = subscriber(w, "/default/*", REPLAY_ALL);
    replay_give(w, batch);
    replay_is_told(p, "0-8 corrupt 10");
    tap_equal(w->metrics.gaps, 1);
}

/* What stands for them has the place of the last, which is on its way. */
TAP_CASE(what_is_gone_behind_the_shard_is_told_also_when_more_is_gone_before_it)
{
    static const struct {
        const char *gone;
        const char *told;
        int gaps;
    } cases[] = {{"/default", "retention 5", 1}, {"/other", "5", 0}};

    for (int i = 0; i < 2; i++) {
        struct shard_world *w = replay_world();
        struct event *gone =
            event_new(bytes_text(cases[i].gone), (struct bytes){0});
        struct shard_peer *p;
        struct batch *batch;

        replay_publish(w, "/default/a", 0, 5);
        batch = replay_store(w, 5, 1);
        gone->gone = true;
        gone->place = 6;
        gone->origin = w->log[5]->origin;
        gone->sequence = w->log[5]->sequence;
        replay_lose(w, 1, 7);
        w->log[5] = gone;
        p = subscriber(w, "/default/*", REPLAY_ALL);
        replay_give(w, batch);
        replay_is_told(p, "%s", cases[i].told);
        tap_equal(w->metrics.gaps, cases[i].gaps);
        shard_world_free(w);
    }
}

TAP_MAIN()
