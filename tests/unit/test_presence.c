/* SPDX-License-Identifier: Apache-2.0 */
/* What needs a socket that is full, or a log that refuses. */
#include "cluster/shared/roster.h"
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

/* As a node of the release before `user` makes it. */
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

WS_CASE(a_member_that_moves_to_an_upgraded_node_stays_one_member)
{
    struct shard_peer *moved = shard_world_websocket(w);
    char member[128] = "{\"id\":\"1\",";
    const char *key;
    uint64_t seat;

    add_namespace(w, "room");
    enter(p, 0);
    key = strstr((const char *)p->taken.data, "\"key\":");
    (void)strncat(member, key, strcspn(key, ","));
    seat = enter_without_user(w, bytes_text(member));
    shard_world_wait(w, PRESENCE_LOOK_MS);
    heard_of(p, "\"count\":2,\"joined\"");
    enter(moved, 1);
    heard_of(p, "\"count\":2,\"members\"");
    roster_leave(w->roster, seat);
    shard_world_wait(w, PRESENCE_LOOK_MS);
    heard(p, "");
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

TAP_MAIN()
