/* SPDX-License-Identifier: Apache-2.0 */
/* Requests for history that stand behind one another on one connection: each
 * is begun once the one before it has been answered, whatever ended that. */
#include "proto/appsync/cursor.h"
#include "tests/lib/http_world.h"
#include "tests/lib/replay_told.h"

static struct shard_world *world(void)
{
    struct shard_world *w = replay_world();

    replay_publish(w, "/default/a", 0, 3);
    replay_publish(w, "/default/b", 3, 3);
    return w;
}

static void none_is_left(const struct shard_world *w)
{
    tap_equal(w->metrics.subscriptions_open, 0);
}

SHARD_CASE_IN(world(), two_that_come_in_one_write_are_answered_in_their_order)
{
    static const struct {
        const char *more;
        int first;
        int end;
    } cases[] = {
        {"", 0, 3}, {"&limit=2", 0, 2}, {"&wait=1", 0, 3}, {"&last=2", 1, 3}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct shard_peer *p = shard_world_connect(w);

        replay_ask(p, "channel=/default/a%s", cases[i].more);
        replay_ask(p, "channel=/default/a%s", cases[i].more);
        replay_ask(p, "channel=/default/b%s", cases[i].more);
        shard_world_settle(w);
        replay_page(p, cases[i].first, cases[i].end);
        replay_page(p, cases[i].first, cases[i].end);
        replay_page(p, 3 + cases[i].first, 3 + cases[i].end);
        none_is_left(w);
    }
}

SHARD_CASE_IN(world(),
              one_of_a_wildcard_is_followed_by_one_of_a_channel_without_events)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_ask(p, "channel=/default/*");
    replay_ask(p, "channel=/default/none");
    replay_ask(p, "channel=/default/*&last=1");
    shard_world_settle(w);
    replay_page(p, 0, 6);
    replay_page(p, 0, 0);
    replay_page(p, 5, 6);
    none_is_left(w);
}

SHARD_CASE_IN(world(), those_whose_time_is_over_are_followed_by_the_next)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_ask(p, "channel=/default/a&last=0&wait=1");
    replay_ask(p, "channel=/default/a&last=0&wait=1");
    replay_ask(p, "channel=/default/a");
    shard_world_settle(w);
    shard_world_wait(w, 1000);
    replay_page(p, 0, 0);
    tap_equal(shard_peer_answer(p, NULL), 0);
    shard_world_wait(w, 1000);
    replay_page(p, 0, 0);
    replay_page(p, 0, 3);
    none_is_left(w);
}

SHARD_CASE_IN(world(),
              who_went_while_waiting_is_owed_nothing_when_the_time_is_over)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_ask(p, "channel=/default/a&last=0&wait=1");
    shard_world_settle(w);
    shard_peer_end(p, true);
    shard_world_wait(w, 1000); /* before the shard lets go of it */
    tap_equal(p->got.len, 0);
    tap_check(p->closed);
    none_is_left(w);
}

SHARD_CASE_IN(world(),
              one_that_waits_is_followed_by_a_publish_that_it_does_not_see)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_ask(p, "channel=/default/a&last=0&wait=1");
    post(p, EVENT("\\\"new\\\""));
    replay_ask(p, "channel=/default/a&last=1");
    shard_world_settle(w);
    shard_world_wait(w, 1000);
    shard_world_settle(w);
    replay_page(p, 0, 0);
    tap_equal(shard_peer_answer(p, NULL), 200);
    tap_equal(shard_peer_answer(p, NULL), 200);
    buffer_u8(&p->taken, 0);
    tap_check(strstr((const char *)p->taken.data, "\"event\":\"new\"") != NULL);
    none_is_left(w);
}

SHARD_CASE_IN(world(), one_that_fails_is_followed_by_one_that_fails_as_well)
{
    struct shard_peer *p = shard_world_connect(w);

    w->log_unreadable = true;
    replay_ask(p, "channel=/default/a");
    replay_ask(p, "channel=/default/b");
    shard_world_settle(w);
    tap_equal(shard_peer_answer(p, NULL), 500);
    tap_equal(shard_peer_answer(p, NULL), 500);
    none_is_left(w);
}

SHARD_CASE_IN(world(),
              one_is_followed_by_a_stream_that_others_share_the_page_of)
{
    struct shard_peer *p = shard_world_connect(w);
    struct shard_peer *q = shard_world_connect(w);
    char text[2048];

    for (int i = 0; i < 2; i++) {
        struct shard_peer *each = i == 0 ? p : q;

        replay_ask(each, "channel=/default/a");
        (void)snprintf(text,
                       sizeof(text),
                       "GET /event/stream?channel=/default/b&all=true "
                       "HTTP/1.1\r\nHost: h\r\nx-api-key: %s\r\n\r\n",
                       w->key);
        shard_peer_send(each, text);
    }
    shard_world_settle(w);
    replay_page(p, 0, 3);
    replay_page(q, 0, 3);
    tap_equal(w->metrics.subscriptions_open, 2);
    shard_peer_end(p, true);
    shard_peer_end(q, true);
    shard_world_settle(w);
    none_is_left(w);
}

SHARD_CASE_IN(world(),
              a_node_that_stops_answers_the_one_that_waits_and_begins_no_other)
{
    struct shard_peer *p = shard_world_connect(w);
    struct shard_input drain = {.kind = SHARD_INPUT_DRAIN};

    replay_ask(p, "channel=/default/a&last=0&wait=10");
    replay_ask(p, "channel=/default/a");
    shard_world_settle(w);
    shard_world_step(w, &drain);
    shard_world_settle(w);
    replay_page(p, 0, 0);
    tap_equal(shard_peer_answer(p, NULL), 0);
    tap_check(p->half_closed || p->closed);
    none_is_left(w);
}

REPLAY_CASE(a_wait_of_a_minute_ends_before_a_proxy_s_patience)
{
    struct shard_peer *p = shard_world_connect(w);

    replay_ask(p, "channel=/default/a&wait=60");
    shard_world_settle(w);
    shard_world_wait(w, 44999);
    tap_equal(shard_peer_answer(p, NULL), 0);
    shard_world_wait(w, 1);
    replay_page(p, 0, 0);
    tap_check(!p->closed && !p->half_closed);
}

REPLAY_CASE(damage_behind_what_has_left_is_not_told_as_retention)
{
    struct shard_peer *p = shard_world_connect(w);
    char cursor[1024];

    replay_publish(w, "/default/a", 0, 2);
    replay_publish(w, "/default/b", 0, 1);
    replay_publish(w, "/default/a", 2, 3);
    replay_ask(p, "channel=/default/a&limit=1");
    shard_world_settle(w);
    replay_page(p, 0, 1);
    replay_last_cursor((const char *)p->taken.data, "next", cursor);
    shard_world_trim(w, 3);
    shard_world_damage(w, 4);
    replay_ask(p, "channel=/default/a&after=%s", cursor);
    shard_world_settle(w);
    replay_page(p, 3, 5);
    tap_check(bytes_contain_text(buffer_view(&p->taken), "\"corrupt\""));
}

REPLAY_CASE(a_gap_behind_events_ends_the_page_and_begins_the_next)
{
    struct shard_peer *p = shard_world_connect(w);
    char cursor[1024];

    replay_publish(w, "/default/a", 0, 6);
    shard_world_damage(w, 4);
    replay_ask(p, "channel=/default/*&all=true");
    shard_world_settle(w);
    replay_page(p, 0, 3);
    tap_check(!bytes_contain_text(buffer_view(&p->taken), "\"corrupt\""));
    replay_last_cursor((const char *)p->taken.data, "next", cursor);
    replay_ask(p, "channel=/default/*&after=%s", cursor);
    shard_world_settle(w);
    replay_page(p, 4, 6);
    tap_check(bytes_contain_text(buffer_view(&p->taken), "\"corrupt\""));
}

static void publish_long(struct shard_world *w, int number, size_t bytes)
{
    static char text[CLIENT_MSG_EVENT_BYTES_MAX + 1];

    (void)snprintf(
        text, sizeof(text), "\"%d:%0*d\"", number, (int)bytes - 4, 0);
    shard_world_publish(w, "/default/a", text);
    shard_world_settle(w);
}

/* Five events leave it just short of full, and the largest follows; before them
 * is a gap. */
REPLAY_CASE(the_fullest_page_has_room_for_the_longest_cursors)
{
    struct shard_peer *p = shard_world_connect(w);
    struct vector before = {0};
    struct buffer line;

    for (uint64_t i = 1; i < VECTOR_ORIGINS_MAX; i++) {
        tap_check(vector_raise(&before, w->sequencer.origin + i, 1));
        tap_equal(log_append_skip(w->disk, w->sequencer.origin + i, 2, NULL),
                  0);
    }
    for (int i = 0; i < 5; i++) {
        publish_long(w, i, (1 << 20) / 5 - CURSOR_TEXT_MAX - 200);
    }
    publish_long(w, 5, CLIENT_MSG_EVENT_BYTES_MAX);
    publish_long(w, 6, 10);
    buffer_init(&line, 2 * CURSOR_TEXT_MAX);
    buffer_text(&line, "GET /event?channel=/default/a&after=");
    cursor_print(&before, &line);
    buffer_u8(&line, 0);
    request(p, (const char *)line.data, key_field(w->key), "");
    buffer_done(&line);
    shard_world_settle(w);
    replay_page(p, 0, 6);
    tap_check(bytes_contain_text(buffer_view(&p->taken), "\"gap\":"));
}

TAP_MAIN()
