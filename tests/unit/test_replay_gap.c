/* SPDX-License-Identifier: Apache-2.0 */
/* What subscriptions that begin in the past are told they have missed. */
#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/subscription.h"
#include "storage/upkeep/log_evict.h"
#include "tests/lib/replay_told.h"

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

/* A world with ten events, and a cursor from before them. */
static struct shard_world *world_of_ten(char cursor[1024])
{
    struct shard_world *w = replay_world();

    publish_first(w, 0, cursor);
    replay_publish(w, "/default/a", 0, 10);
    return w;
}

/* The same where nothing is kept. */
static struct shard_world *forgetful_world(char cursor[1024])
{
    const struct namespace_rules rules = {.history = false};
    struct shard_world *w = world_of_ten(cursor);

    shard_world_page_events(w, 64); /* a gap ends with the page */
    namespace_table_done(&w->namespaces);
    shard_world_namespace(w, &w->namespaces, "default", &rules);
    return w;
}

static void skip_gone_node(struct shard_world *w)
{
    shard_world_give(w, shard_world_skip(w, GONE_NODE, 50));
}

static struct batch *store_of_gone_node(struct shard_world *w)
{
    struct event *event =
        event_new(bytes_text("/default/a"), bytes_text("\"of another node\""));

    event->origin = GONE_NODE;
    event->sequence = 50;
    return shard_world_append(w, event);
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
    struct log_visible visible = {.all = true};
    struct vector at;
    char cursor[1024];

    skip_gone_node(w);
    p = subscriber(w, "/default/a", REPLAY_CURSORS);
    replay_publish(w, "/default/a", 0, 2);
    at = newest_cursor(p, cursor);
    tap_check(vector_knows(&at, GONE_NODE));
    tap_equal(log_prune(w->disk, &(struct log_nodes){0}, 0, 1, NULL), 1);
    visible.place = shard_world_last_place(w);
    log_seek_vector(w->disk, &visible.vector);
    log_visible_set(w->disk, &visible);
    shard_world_give(w, batch_new_prune(&w->intake, 1, &visible.vector));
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
    for (int i = 0; i < 2; i++) {
        char cursor[1024];
        struct shard_world *w = world_of_ten(cursor);
        struct shard_peer *p;

        shard_world_expire(w, "default", 5);
        p = come_back(w, channels[i], cursor);
        replay_is_told(p, "retention:4 4-9");
        gap_is_after(p, cursor);
        tap_equal(w->metrics.gaps, 1);
        shard_world_free(w);
    }
}

REPLAY_CASE(a_gap_in_the_middle_of_a_scan_stands_where_it_belongs)
{
    struct shard_peer *p;
    char cursor[1024];

    shard_world_retain(w, "default", 4);
    publish_first(w, 0, cursor);
    replay_publish(w, "/default/a", 0, 2);
    replay_publish(w, "/default/b", 2, 2);
    replay_publish(w, "/default/a", 4, 1);
    replay_publish(w, "/default/b", 5, 5);
    p = come_back(w, "/default/*", cursor);
    replay_is_told(p, "0-1 retention:2 4 retention:1 6-9");
    tap_equal(w->metrics.gaps, 2);

    /* The end of a gap is a cursor like any other. */
    replay_last_cursor((const char *)p->taken.data, "to", cursor);
    replay_is_told(come_back(w, "/default/*", cursor), "6-9");
}

TAP_CASE(who_asks_for_what_the_window_holds_misses_nothing_that_had_left)
{
    char cursor[1024];
    struct shard_world *w = world_of_ten(cursor);

    shard_world_retain(w, "default", 6);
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
    CLEANUP(buffer_done) struct buffer cursor = {.cap = CURSOR_TEXT_MAX};
    struct vector at = {0};

    replay_publish(w, "/default/a", 0, 4);
    replay_give(w, store_of_gone_node(w));
    replay_publish(w, "/default/a", 5, 1);
    shard_world_damage(w, 4);
    tap_check(vector_raise(&at, w->log[1]->origin, w->log[1]->sequence));
    tap_check(vector_raise(&at, GONE_NODE, 50));
    cursor_print(&at, &cursor);
    buffer_u8(&cursor, 0);
    replay_is_told(come_back(w, "/default/a", (const char *)cursor.data),
                   "2 corrupt 5");
}

REPLAY_CASE(a_skip_of_a_damaged_pending_event_is_a_gap_for_later_readers)
{
    struct shard_peer *live;
    struct shard_peer *replaying;
    struct log_visible visible = {.place = 5};

    batch_unref(store_of_gone_node(w));
    replay_publish(w, "/default/b", 0, 1);
    replay_publish(w, "/default/a", 0, 3);
    vector_copy(&visible.vector, &w->shard->fanout->vector);
    log_visible_set(w->disk, &visible);
    live = subscriber(w, "/default/a", REPLAY_CURSORS);
    w->pages_per_turn = 0;
    replaying = subscriber(w, "/default/a", "\"replay\":{\"last\":2}");
    shard_world_damage(w, 1);
    tap_check(vector_raise(&visible.vector, GONE_NODE, 50));
    log_visible_set(w->disk, &visible);
    shard_world_give(w, batch_new_skip(&w->intake, 1, GONE_NODE, 0, 50));
    replay_go_on(w);
    replay_is_told(live, "corrupt");
    replay_is_told(replaying, "corrupt 1-2");
}

REPLAY_CASE(what_cannot_be_read_is_told_once_before_an_erased_event)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 6);
    shard_world_damage(w, 4);
    shard_world_erase(w, 5);
    p = subscriber(w, "/default/a", REPLAY_ALL);
    replay_is_told(p, "0-2 corrupt erased:1 5");
}

REPLAY_CASE(a_wildcard_that_meets_the_present_without_its_last_event_is_told)
{
    struct shard_peer *p;

    replay_publish(w, "/default/a", 0, 10);
    shard_world_damage(w, 10);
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
    shard_world_damage(w, 10);
    batch = replay_store(w, 10, 1);
    p = subscriber(w, "/default/*", REPLAY_ALL);
    replay_give(w, batch);
    replay_is_told(p, "0-8 corrupt 10");
    tap_equal(w->metrics.gaps, 1);
}

static int choose_evicted(struct log_edit *edit, void *context)
{
    return log_evict(edit, context);
}

/* Replace the namespace's first `count` events with a stand-in, as a full log
 * does. */
static void evict(struct shard_world *w, const char *name, size_t count)
{
    struct log_evict e = {0};
    const struct log_edit_pass pass = {.choose = choose_evicted, .context = &e};

    log_evict_init(&e, count);
    e.heavy = (struct index_heavy){.name_space = bytes_text(name), .from = 1};
    e.count_max = count;
    e.bytes_max = UINT64_MAX;
    tap_equal(log_edit(w->disk, &pass, NULL), count);
    log_evict_settle(w->disk, &e);
    log_evict_done(&e);
}

/* What stands for them has the place of the last, which is on its way. */
TAP_CASE(what_is_gone_behind_the_shard_is_told_also_when_more_is_gone_before_it)
{
    static const struct {
        const char *name_space;
        const char *channel;
        const char *told;
        int gaps;
    } cases[] = {{"default", "/default/a", "retention 5-6", 1},
                 {"other", "/other/a", "6", 0}};

    for (int i = 0; i < 2; i++) {
        struct shard_world *w = replay_world();
        struct shard_peer *p;
        struct batch *batch;

        replay_publish(w, cases[i].channel, 0, 5);
        shard_world_publish(w, cases[i].channel, "\"5:\"");
        batch = replay_store(w, 6, 1);
        w->pages_per_turn = 0;
        p = subscriber(w, "/default/*", REPLAY_ALL);
        evict(w, cases[i].name_space, 6);
        replay_go_on(w);
        replay_give(w, batch);
        replay_is_told(p, "%s", cases[i].told);
        tap_equal(w->metrics.gaps, cases[i].gaps);
        shard_world_free(w);
    }
}

TAP_MAIN()
