/* SPDX-License-Identifier: Apache-2.0 */
/* Resume by subscription id on one shard, with a clock that the test moves. */
#include "base/step.h"
#include "cluster/resume/resume_link.h"
#include "cluster/resume/resume_lookup.h"
#include "proto/ws/ws_frame.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace.h"
#include "tests/lib/resume_talk.h"

#include <stdio.h>

static struct shard_world *new_world(void)
{
    struct shard_world *w = shard_world_new(NULL);

    shard_world_namespace(
        w,
        &w->namespaces,
        "kept",
        &(struct namespace_rules){.history = true, .resume_ms = WINDOW_MS});
    return w;
}

#define RESUME_CASE(name) SHARD_CASE_IN(new_world(), name)

/* How many of the log's events a node would replay if this one crashed now. */
static size_t unconfirmed(struct shard_world *w)
{
    struct resume_key key = resume_disk_only_key(w->resumes);
    struct resume_record record;
    struct vector at;
    size_t count = 0;

    tap_equal(resume_record_get(w->resumes, w->now.wall_ms, key, &record, &at),
              RESUME_RECORD_VALID);
    for (size_t i = 0; i < w->log_count; i++) {
        count += w->log[i]->sequence > vector_get(&at, w->log[i]->origin);
    }
    return count;
}

RESUME_CASE(only_a_pong_confirms_events)
{
    struct shard_peer *p = join(w, ID);

    publish(w, "1");
    listen_for(p, ROUND_MS);
    publish(w, "2");
    p->ignores_pings = true;
    listen_for(p, 5 * ROUND_MS);
    shard_peer_frame(p, WS_FRAME_PONG, bytes_text("its own"));
    shard_peer_frame(p, WS_FRAME_PONG, bytes_of("weir\x7f\0\0\0", 8));
    cut(p);
    publish(w, "3");
    heard(join(w, ID), SUBSCRIBED(ID) DATA(ID, "2") DATA(ID, "3"));
}

RESUME_CASE(a_crash_repeats_at_most_five_seconds_of_events)
{
    struct shard_peer *p = join(w, ID);

    for (int i = 0; i < 200; i++) {
        publish(w, "1");
        listen_for(p, 100);
        tap_check(unconfirmed(w) <= 50);
    }
}

RESUME_CASE(a_client_that_lags_does_not_follow_the_mark)
{
    struct shard_peer *p = join(w, ID);

    publish(w, "1");
    shard_world_wait(w, 5 * ROUND_MS);
    tap_equal(unconfirmed(w), 1);
    listen_for(p, 2 * ROUND_MS);
    tap_equal(unconfirmed(w), 0);
}

RESUME_CASE(writes_grow_neither_with_events_nor_with_subscribers)
{
    struct shard_peer *peers[20];
    uint64_t writes;

    for (int i = 0; i < 20; i++) {
        char id[40];

        (void)snprintf(id, sizeof(id), "00000000-0000-4000-8000-%012d", i);
        peers[i] = join(w, id);
    }
    writes = w->metrics.resume_writes;
    for (int step = 0; step < 100; step++) {
        publish(w, "1");
        shard_world_wait(w, ROUND_MS / 10);
        for (int i = 0; i < 20; i++) {
            (void)shard_peer_lines(peers[i]);
        }
    }
    tap_check(w->metrics.resume_writes - writes <= 10);
}

RESUME_CASE(a_round_of_several_ticks_puts_no_client_ahead_of_its_pongs)
{
    enum { COUNT = STEP_VISITS_MIN + 20 };
    struct shard_peer *peers[COUNT];
    char ids[COUNT][40];

    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(ids[i], 40, "00000000-0000-4000-8000-%012d", i);
        peers[i] = join(w, ids[i]);
    }
    shard_world_wait(w, 3 * ROUND_MS);
    publish(w, "1");
    for (int step = 0; step < 50; step++) {
        shard_world_wait(w, ROUND_MS / 10);
        for (int i = 0; i < COUNT; i += 2) {
            (void)shard_peer_lines(peers[i]);
        }
    }
    for (int i = COUNT - 40; i < COUNT; i++) {
        cut(peers[i]);
        tap_equal(times_heard(join(w, ids[i]), "\"data\""), i % 2);
    }
}

RESUME_CASE(a_client_without_events_is_not_pinged_and_still_moves_on)
{
    struct shard_peer *p = join(w, ID);

    shard_world_publish(w, "/kept/other", "1");
    shard_world_settle(w);
    shard_world_wait(w, 2 * ROUND_MS);
    heard(p, SUBSCRIBED(ID));
    tap_equal(unconfirmed(w), 0);
}

RESUME_CASE(a_blocked_client_gets_few_pings_and_misses_nothing)
{
    struct shard_peer *p;

    w->options.limits.send_buffer_max = 1024;
    p = join(w, ID);
    shard_peer_block(p);
    for (int i = 0; i < 40; i++) {
        publish(w, "1");
        shard_world_wait(w, ROUND_MS / 2);
    }
    p->ignores_pings = true;
    shard_peer_allow(p, SIZE_MAX);
    shard_world_settle(w);
    tap_equal(times_heard(p, "ping"), 4);
    cut(p);
    tap_equal(times_heard(join(w, ID), "\"data\""), 40);
}

RESUME_CASE(a_drain_asks_for_a_last_pong_and_skips_no_later_event)
{
    struct shard_peer *p = join(w, ID);

    publish(w, "1");
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    publish(w, "2");
    shard_world_wait(w, 2 * ROUND_MS);
    tap_equal(unconfirmed(w), 2);
    heard_of(p, DATA(ID, "1") "ping\nclose 1001");
    shard_world_turn(w);
    tap_equal(unconfirmed(w), 1);
}

RESUME_CASE(an_expired_key_leaves_no_duplicate)
{
    uint64_t end_s = SHARD_WORLD_WALL_MS / 1000 + 1;
    struct shard_peer *p;

    w->key = shard_world_key(w, NULL, "/*", false, end_s);
    p = join(w, ID);
    publish(w, "1");
    shard_world_wait(w, 1000);
    heard_of(p, DATA(ID, "1") "ping\n");
    publish(w, "2");
    tap_equal(unconfirmed(w), 1);
}

RESUME_CASE(the_first_response_waits_for_the_disk_but_not_for_long)
{
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_subscribe(p, ID, CHANNEL);
    shard_world_settle(w);
    shard_world_wait(w, RESUME_SAVING_MS_MAX - 1);
    heard(p, "");
    shard_world_wait(w, 1);
    heard(p, SUBSCRIBED(ID));
}

RESUME_CASE(the_end_of_a_displaced_connection_changes_nothing)
{
    struct shard_peer *old = join(w, ID);
    struct shard_peer *p;

    publish(w, "1");
    p = join(w, ID);
    listen_for(p, 3 * ROUND_MS);
    cut(old);
    tap_equal(unconfirmed(w), 0);
    shard_peer_unsubscribe(p, ID);
    shard_world_settle(w);
    tap_equal(resume_store_stat(w->resumes).records, 0);
}

RESUME_CASE(a_displaced_client_that_responds_takes_its_subscription_back)
{
    struct shard_peer *p = join(w, ID);

    cut(join(w, ID));
    publish(w, "1");
    listen_for(p, 3 * WINDOW_MS);
    cut(p);
    publish(w, "2");
    heard(join(w, ID), SUBSCRIBED(ID) DATA(ID, "2"));
}

RESUME_CASE(a_client_that_comes_too_late_is_counted)
{
    cut(join(w, ID));
    publish(w, "1");
    shard_world_wait(w, WINDOW_MS + 1);
    heard(join(w, ID), SUBSCRIBED(ID));
    tap_equal(w->metrics.resumes_lost, 1);
    tap_equal(resume_store_stat(w->resumes).records, 1);
}

RESUME_CASE(a_gap_is_counted_and_does_not_close_the_connection)
{
    cut(join(w, ID));
    publish(w, "1");
    publish(w, "2");
    shard_world_trim(w, 2);
    heard(join(w, ID), SUBSCRIBED(ID) DATA(ID, "2"));
    tap_equal(w->metrics.resumes_lost, 1);
}

#define OTHER_ID "1f8fad5b-d9cb-469f-a165-70867728950e"

RESUME_CASE(a_refused_subscription_is_tracked_as_soon_as_there_is_room)
{
    struct shard_peer *first = join(w, ID);
    struct shard_peer *second;

    resume_store_set_limit(w->resumes,
                           resume_store_stat(w->resumes).open_bytes);
    second = join(w, OTHER_ID);
    publish(w, "1");
    listen_for(second, 3 * ROUND_MS);
    tap_equal(w->metrics.resumes_refused, 1);
    tap_equal(w->metrics.resume_unprotected, 1);
    cut(first);
    listen_for(second, ROUND_MS);
    tap_equal(w->metrics.resume_unprotected, 0);
    publish(w, "2");
    heard(join(w, OTHER_ID), SUBSCRIBED(OTHER_ID) DATA(OTHER_ID, "2"));
}

RESUME_CASE(a_subscription_with_cursors_has_no_resume_state)
{
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"" ID "\",\"cursor\":true,"
                   "\"channel\":\"" CHANNEL "\","
                   "\"authorization\":{\"x-api-key\":\"%s\"}}",
                   w->key);
    answered_with(p, "subscribe_success");
    publish(w, "1");
    shard_world_wait(w, 2 * ROUND_MS);
    tap_equal(times_heard(p, "ping"), 0);
    tap_equal(resume_store_unsaved(w->resumes), RESUME_STORE_SAVED);
}

RESUME_CASE(a_random_id_resumes_and_a_counter_does_not)
{
#define RANDOM "5f2b8c1e9a7d4036b1c8e2f4"
#define COUNTER "subscription-0000000001"
    cut(join(w, RANDOM));
    cut(join(w, COUNTER));
    publish(w, "1");
    heard(join(w, RANDOM), SUBSCRIBED(RANDOM) DATA(RANDOM, "1"));
    heard(join(w, COUNTER), SUBSCRIBED(COUNTER));
}

#define VALUE "kept/by the application"

static struct shard_peer *subscribe_with(struct shard_peer *p,
                                         const char *id,
                                         const char *value)
{
    shard_peer_say(
        p,
        "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"" CHANNEL
        "\",\"authorization\":{\"x-api-key\":\"%s\","
        "\"Weir-Resume\":\"%s\"}}",
        id,
        p->world->key,
        value);
    return joined(p);
}

#define join_with(w, id, value) \
    subscribe_with(shard_world_websocket(w), id, value)

RESUME_CASE(weir_resume_takes_the_place_of_the_id)
{
    const char *key = w->key;

    cut(join_with(w, ID, VALUE));
    publish(w, "1");
    heard(join(w, ID), SUBSCRIBED(ID));
    heard(join_with(w, ID, VALUE "!"), SUBSCRIBED(ID));
    w->key = shard_world_key(w, NULL, "/*", false, 0);
    heard(join_with(w, "1", VALUE), SUBSCRIBED("1"));
    w->key = key;
    heard(join_with(w, "1", VALUE), SUBSCRIBED("1") DATA("1", "1"));
}

RESUME_CASE(subscriptions_of_one_connection_can_share_a_value)
{
    struct shard_peer *p = join_with(w, "a", VALUE);

    (void)subscribe_with(p, "b", VALUE);
    cut(p);
    publish(w, "1");
    p = join_with(w, "c", VALUE);
    heard(p, SUBSCRIBED("c") DATA("c", "1"));
    listen_for(p, 3 * ROUND_MS);
    (void)subscribe_with(p, "d", VALUE);
    heard(p, SUBSCRIBED("d") DATA("d", "1"));
    listen_for(p, 3 * ROUND_MS);
    shard_peer_unsubscribe(p, "c");
    cut(p);
    publish(w, "2");
    p = join_with(w, "e", VALUE);
    heard(p, SUBSCRIBED("e") DATA("e", "2"));
    for (char id[] = "f"; id[0] <= 'i'; id[0]++) {
        tap_equal(w->metrics.resumes_refused, 0);
        (void)subscribe_with(p, id, VALUE);
    }
    tap_equal(w->metrics.resumes_refused, 1);
    tap_equal(w->metrics.resume_unprotected, 1);
    shard_peer_unsubscribe(p, "f");
    listen_for(p, 2 * ROUND_MS);
    tap_equal(w->metrics.resume_unprotected, 0);
}

/* A peer that responds to nothing. */
static struct resume_peer *frozen_peer(struct shard_world *w, uint64_t node)
{
    w->shard->options.clustered = true;
    return resume_link_open(w->resumes, node);
}

RESUME_CASE(a_frozen_home_delays_a_subscribe_by_less_than_a_second)
{
    struct shard_peer *p;

    (void)frozen_peer(w, 16);
    p = join(w, ID);
    publish(w, "1");
    shard_world_wait(w, RESUME_LOOKUP_MS - 10);
    heard(p, "");
    shard_world_wait(w, 300);
    receives(p, SUBSCRIBED(ID) DATA(ID, "1"));
}

RESUME_CASE(an_event_that_expires_during_the_lookup_still_arrives)
{
    struct shard_peer *p;

    (void)frozen_peer(w, 16);
    p = join(w, ID);
    publish(w, "1");
    publish(w, "2");
    shard_world_retain(w, "kept", 1);
    shard_world_wait(w, RESUME_LOOKUP_MS + 300);
    receives(p, SUBSCRIBED(ID) DATA(ID, "1") DATA(ID, "2"));
}

RESUME_CASE(several_frozen_homes_delay_only_its_events)
{
    struct resume_peer *home = frozen_peer(w, 16);
    struct shard_peer *p;

    (void)frozen_peer(w, 24);
    p = join(w, ID);
    publish(w, "1");
    shard_world_wait(w, 1000);
    heard(p, SUBSCRIBED(ID));
    cut(p);
    p = join(w, ID);
    publish(w, "2");
    shard_world_wait(w, 800);
    resume_link_close(w->resumes, home);
    shard_world_wait(w, 100);
    receives(p, SUBSCRIBED(ID) DATA(ID, "1") DATA(ID, "2"));
}

RESUME_CASE(a_record_that_was_out_of_reach_wins_until_the_client_responds)
{
    static const struct vector start;
    struct resume_record older = {.claim = w->now.wall_ms << 16,
                                  .written_ms = w->now.wall_ms,
                                  .window_ms = WINDOW_MS,
                                  .state = RESUME_RECORD_LAGS};
    struct shard_peer *p;

    publish(w, "1");
    shard_world_wait(w, 100);
    p = join(w, ID);
    older.key = resume_disk_only_key(w->resumes);
    resume_record_put(w->resumes, &older, &start);
    shard_world_wait(w, 5 * ROUND_MS);
    tap_equal(unconfirmed(w), 1);
    listen_for(p, 3 * ROUND_MS);
    tap_equal(unconfirmed(w), 0);
}

RESUME_CASE(an_unsubscribe_during_the_lookup_ends_the_earlier_subscription)
{
    struct shard_peer *p;

    cut(join(w, ID));
    publish(w, "1");
    (void)frozen_peer(w, 16);
    p = join(w, ID);
    shard_peer_unsubscribe(p, ID);
    shard_world_settle(w);
    shard_world_wait(w, 1000);
    tap_equal(times_heard(p, "subscribe_success"), 2);
    tap_equal(resume_store_stat(w->resumes).records, 0);
}

RESUME_CASE(a_short_weir_resume_is_refused_with_the_rule)
{
    heard_of(join_with(w, ID, ""), "random value of 16 to 128 characters");
    heard_of(join_with(w, ID, "123456789012345"), "weir-resume must be");
}

RESUME_CASE(resume_after_unsubscribe_keeps_what_was_confirmed_before_it)
{
    struct shard_peer *p = join_with(w, "a", ID);

    w->namespace_rules[w->namespace_count - 1].resume_after_unsubscribe = true;
    publish(w, "1");
    listen_for(p, ROUND_MS);
    publish(w, "2");
    shard_world_wait(w, ROUND_MS);
    shard_peer_unsubscribe(p, "a");
    receives(p, DATA("a", "2") "ping\n" UNSUBSCRIBED("a"));
    publish(w, "3");
    listen_for(p, 2 * ROUND_MS);
    heard(join_with(w, "b", ID), SUBSCRIBED("b") DATA("b", "2") DATA("b", "3"));
}

RESUME_CASE(positions_that_outlive_an_unsubscribe_keep_to_the_limit)
{
    struct shard_peer *p = shard_world_websocket(w);
    char id[sizeof(ID)];

    w->namespace_rules[w->namespace_count - 1].resume_after_unsubscribe = true;
    w->options.limits.resume_bytes_max = 32 << 10;
    resume_table_review(w->shard);
    for (unsigned i = 0; i < 1000; i++) {
        (void)snprintf(id, sizeof(id), "%08x%s", i, &ID[8]);
        shard_peer_subscribe(p, id, CHANNEL);
        shard_peer_unsubscribe(joined(p), id);
        listen_for(p, 200);
    }
    listen_for(p, 2 * ROUND_MS);
    tap_check(resume_store_stat(w->resumes).bytes <= 32 << 10);
    tap_equal(w->metrics.resumes_refused, 0);
    publish(w, "1");
    tap_equal(times_heard(join(w, id), "\"data\""), 1);
}

TAP_MAIN()
