/* SPDX-License-Identifier: Apache-2.0 */
/* Cases that need a full socket, a log that refuses, or an exact clock. */
#include "base/step.h"
#include "cluster/shared/roster.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace.h"
#include "src/node/presence/presence.h"
#include "tests/lib/shard_talk.h"
#include "tests/lib/tap.h"

#include <stdio.h>

static void add_namespace(struct shard_world *w, const char *name)
{
    shard_world_namespace(
        w,
        &w->namespaces,
        name,
        &(struct namespace_rules){.presence = true, .presence_members_max = 9});
}

static void enter(struct shard_peer *p, int id)
{
    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"s\",\"channel\":\"/room\","
                   "\"presence\":{\"id\":\"%d\",\"info\":\"%01000d\"},"
                   "\"authorization\":{\"x-api-key\":\"%s\"}}",
                   id,
                   0,
                   p->world->key);
    answered_with(p, "\"members\"");
}

WS_CASE(nothing_queues_for_a_slow_watcher_who_is_told_the_whole_later)
{
    struct shard_peer *other = shard_world_websocket(w);

    add_namespace(w, "room");
    enter(p, 0);
    shard_peer_block(p);
    for (int id = 1; id < 500; id++) {
        enter(other, id);
        shard_peer_unsubscribe(other, "s");
    }
    tap_check(w->metrics.unsent_bytes < 2 * w->options.limits.send_buffer_max);
    shard_peer_allow(p, SIZE_MAX);
    answered_with(p, "\"joined\"");
    shard_world_wait(w, PRESENCE_LOOK_MS);
    heard_of(p, "\"count\":1,\"members\":[{\"id\":\"0\"");
}

static uint64_t enter_without_user(struct shard_world *w, struct bytes member)
{
    char text[256];

    (void)snprintf(text, sizeof(text), "%.*s}", (int)member.len, member.data);
    return roster_enter(w->roster,
                        &(struct roster_claim){.channel = bytes_text("/room"),
                                               .member = member,
                                               .text = bytes_text(text)},
                        SIZE_MAX);
}

static uint64_t add_member(struct shard_world *w, int number)
{
    char member[32];

    (void)snprintf(member, sizeof(member), "{\"id\":\"m%d\"", number);
    return enter_without_user(w, bytes_text(member));
}

static void watch(struct shard_peer *p, const char *id, const char *channel)
{
    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"%s\","
                   "\"presence\":true,"
                   "\"authorization\":{\"x-api-key\":\"%s\"}}",
                   id,
                   channel,
                   p->world->key);
}

/* The watcher is the last of `count` members. */
static void watch_room_of(struct shard_peer *p, int count)
{
    p->world->options.limits.presence_bytes_max = SIZE_MAX;
    add_namespace(p->world, "room");
    for (int i = 1; i < count; i++) {
        (void)add_member(p->world, i);
    }
    watch(p, "s", "/room");
    answered_with(p, "subscribe_success");
}

/* One member joins in each tick, and only the last tick sends a count. */
static void check_count_interval(struct shard_peer *p, int count, int ticks)
{
    char expected[32];

    watch_room_of(p, count);
    for (int i = 1; i <= 2 * ticks; i++) {
        (void)add_member(p->world, count++);
        shard_world_wait(p->world, PRESENCE_LOOK_MS);
        (void)snprintf(expected, sizeof(expected), "\"count\":%d}", count);
        tap_equal(times_heard(p, expected), i % ticks == 0);
    }
}

WS_CASE(a_count_is_sent_once_a_second)
{
    check_count_interval(p, 10, 10);
}

WS_CASE(a_room_of_3000_gets_a_count_every_three_seconds)
{
    check_count_interval(p, 2940, 30);
}

WS_CASE(the_largest_rooms_get_a_count_every_ten_seconds)
{
    check_count_interval(p, 12000, 100);
}

WS_CASE(a_new_watcher_gets_the_current_count_and_only_it_needs_a_correction)
{
    struct shard_peer *late = shard_world_websocket(w);
    uint64_t seat = add_member(w, 0);

    watch_room_of(p, 19);
    watch(late, "s", "/room");
    answered_with(late, "\"count\":21}");
    roster_leave(w->roster, seat);
    shard_world_wait(w, PRESENCE_LOOK_MS);
    heard(late, "");
    shard_world_wait(w, 1000);
    heard_of(late, "\"count\":20}");
    heard(p, "");
}

WS_CASE(a_room_that_keeps_crossing_the_list_limit_gets_one_count_a_second)
{
    watch_room_of(p, 9);
    shard_world_wait(w, PRESENCE_LOOK_MS);
    for (int i = 0; i < 5; i++) {
        uint64_t seat = add_member(w, 0);

        shard_world_wait(w, PRESENCE_LOOK_MS);
        roster_leave(w->roster, seat);
        shard_world_wait(w, PRESENCE_LOOK_MS);
    }
    tap_equal(times_heard(p, "\"count\""), 1);
    shard_world_wait(w, PRESENCE_LOOK_MS);
    heard_of(p, "\"count\":9,\"members\"");
}

static void count_lock(void *count)
{
    ++*(int *)count;
}

WS_CASE(a_tick_reads_only_the_rooms_that_changed)
{
    static int locks;
    char channel[32];

    roster_free(w->roster);
    w->shard->options.roster = w->roster =
        roster_new(1, 1, (struct guard){&locks, count_lock, NULL});
    watch_room_of(p, 1);
    for (int i = 0; i < 50; i++) {
        (void)snprintf(channel, sizeof(channel), "/room/%d", i);
        watch(p, channel + strlen("/room/"), channel);
        answered_with(p, "subscribe_success");
    }
    shard_world_wait(w, PRESENCE_LOOK_MS);
    (void)add_member(w, 0);
    locks = 0;
    shard_world_wait(w, PRESENCE_LOOK_MS);
    heard_of(p, "\"count\":2,\"joined\"");
    tap_check(locks <= 3);
}

SHARD_CASE(connection_events_that_are_lost_are_told_of_by_the_next)
{
    add_namespace(w, NAMESPACE_SYSTEM);
    for (int i = 0; i < 5; i++) {
        w->log_refuses = i < 3;
        (void)shard_world_websocket(w);
        shard_world_settle(w);
    }
    tap_equal(w->metrics.connection_events_lost, 3);
    tap_check(bytes_contain_text(w->log[0]->content, "\"lost\":3}"));
    tap_check(!bytes_contain_text(w->log[1]->content, "lost"));
}

WS_CASE(more_changed_rooms_than_a_tick_visits_are_all_reported)
{
    enum { ROOMS = STEP_VISITS_MIN + 20 };
    struct shard_peer *peers[ROOMS];
    char channels[ROOMS][32];

    w->options.limits.presence_bytes_max = SIZE_MAX;
    add_namespace(w, "room");
    for (int i = 0; i < ROOMS; i++) {
        (void)snprintf(channels[i], sizeof(channels[i]), "/room/%d", i);
        peers[i] = i == 0 ? p : shard_world_websocket(w);
        watch(peers[i], "s", channels[i]);
        answered_with(peers[i], "subscribe_success");
    }
    shard_world_wait(w, PRESENCE_LOOK_MS);
    for (int i = 0; i < ROOMS; i++) {
        (void)roster_enter(
            w->roster,
            &(struct roster_claim){.channel = bytes_text(channels[i]),
                                   .member = bytes_text("{\"id\":\"m\""),
                                   .text = bytes_text("{\"id\":\"m\"}")},
            SIZE_MAX);
    }
    shard_world_wait(w, PRESENCE_LOOK_MS);
    for (int i = 0; i < ROOMS; i++) {
        heard_of(peers[i], "\"count\":2,\"joined\"");
    }
}

WS_CASE(each_message_counts_for_the_bound_of_a_tick)
{
    enum { ROOMS = STEP_VISITS_MIN / 2 + 10, WATCHERS = 2 * ROOMS };
    struct shard_peer *peers[WATCHERS];
    char channels[ROOMS][32];
    uint64_t written = 0;

    w->options.limits.presence_bytes_max = SIZE_MAX;
    add_namespace(w, "room");
    for (int i = 0; i < WATCHERS; i++) {
        (void)snprintf(channels[i / 2], sizeof(channels[0]), "/room/%d", i / 2);
        peers[i] = i == 0 ? p : shard_world_websocket(w);
        watch(peers[i], "s", channels[i / 2]);
        answered_with(peers[i], "subscribe_success");
    }
    shard_world_wait(w, PRESENCE_LOOK_MS);
    for (int i = 0; i < WATCHERS; i++) {
        (void)shard_peer_lines(peers[i]);
    }
    for (int i = 0; i < ROOMS; i++) {
        (void)roster_enter(
            w->roster,
            &(struct roster_claim){.channel = bytes_text(channels[i]),
                                   .member = bytes_text("{\"id\":\"m\""),
                                   .text = bytes_text("{\"id\":\"m\"}")},
            SIZE_MAX);
    }
    w->now.mono_ms += PRESENCE_LOOK_MS;
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
    list_each(node, &w->shard->queues.sending)
    {
        written++;
    }
    tap_check(written > 0 && written <= STEP_VISITS_MIN);
    shard_world_wait(w, 0);
    for (int i = 0; i < WATCHERS; i++) {
        heard_of(peers[i], "\"count\":3,\"joined\"");
    }
}

TAP_MAIN()
