/* SPDX-License-Identifier: Apache-2.0 */
/* What is let in to the log: events, and room for them. */
#include "base/event/event.h"
#include "proto/appsync/client_request.h"
#include "src/node/auth/grant.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/handler/handler_publish.h"
#include "tests/lib/shard_world.h"

#include <stdio.h>
#include <stdlib.h>

struct attempt {
    struct shard_world *world;
    struct shard_peer *peer;
    struct client_msg msg;
};

static enum problem publish(struct attempt *a)
{
    const struct grant backend = {.terms.mode = AUTH_API_KEY};
    struct authorization auth = {.grant = &backend};
    struct channel_name name;

    tap_equal(channel_name_parse(bytes_text("/default/a"), &name), 0);
    auth.rules = shard_rules_of(a->world->shard, &name);
    return handler_publish(a->peer->client, &auth, &name, &a->msg);
}

static void attempt_init(struct attempt *a, size_t intake_bytes_max)
{
    struct shard_world_options options = shard_world_defaults();

    options.intake_bytes_max = intake_bytes_max;
    a->world = shard_world_new(&options);
    a->peer = shard_world_connect(a->world);
    a->msg = (struct client_msg){.type = CLIENT_MSG_PUBLISH};
}

static void add(struct attempt *a, struct bytes event)
{
    a->msg.events[a->msg.event_count++] = event;
}

static struct publish *taken(struct attempt *a)
{
    struct list publishes;
    struct list *node;

    list_init(&publishes);
    shard_take_publishes(a->world->shard, &publishes);
    node = list_pop_front(&publishes);
    tap_check(node != NULL && list_empty(&publishes));
    return list_entry(node, struct publish, node);
}

static void attempt_done(struct attempt *a, struct publish *publish)
{
    if (publish != NULL) {
        intake_release(&a->world->intake, publish->bytes);
        publish_free(publish);
    }
    shard_world_free(a->world);
}

/* JSON text of exactly `len` bytes, in memory that the next call uses again. */
static struct bytes text_of(size_t len)
{
    static char text[CLIENT_MSG_EVENT_BYTES_MAX + 2];

    memset(text, 'x', len);
    text[0] = '"';
    text[len - 1] = '"';
    return bytes_of(text, len);
}

TAP_CASE(what_is_admitted_waits_for_the_log_charged_to_the_intake)
{
    struct attempt a;
    struct publish *p;

    attempt_init(&a, 1 << 20);
    add(&a, bytes_text("1"));
    add(&a, bytes_text("2"));
    tap_equal(publish(&a), PROBLEM_NONE);
    p = taken(&a);

    tap_equal(p->count, 2);
    tap_equal_text(p->items[0].event->channel, "/default/a");
    tap_equal_text(p->items[1].event->content, "2");
    tap_equal(p->shard, 0);
    tap_equal(p->id_len, 0);
    tap_equal(atomic_load(&a.world->intake.bytes), p->bytes);
    attempt_done(&a, p);
}

TAP_CASE(each_event_is_given_its_key)
{
    struct attempt a;
    struct publish *p;

    attempt_init(&a, 1 << 20);
    add(&a, bytes_text("1"));
    add(&a, bytes_text("2"));
    a.msg.idempotency.count = 2;
    a.msg.idempotency.keys[0] = bytes_text("first");
    a.msg.idempotency.keys[1] = bytes_text("second");
    tap_equal(publish(&a), PROBLEM_NONE);
    p = taken(&a);

    tap_equal_text(p->items[0].event->key, "first");
    tap_equal_text(p->items[1].event->key, "second");
    attempt_done(&a, p);
}

TAP_CASE(an_event_of_the_largest_size_is_stored_and_one_byte_more_fails_alone)
{
    struct attempt a;
    struct publish *p;
    static char large[CLIENT_MSG_EVENT_BYTES_MAX + 1];
    struct bytes text = text_of(CLIENT_MSG_EVENT_BYTES_MAX + 1);

    attempt_init(&a, 1 << 20);
    memcpy(large, text.data, text.len);
    add(&a, bytes_of(large, sizeof(large)));
    add(&a, text_of(CLIENT_MSG_EVENT_BYTES_MAX));
    tap_equal(publish(&a), PROBLEM_NONE);
    p = taken(&a);

    tap_check(p->items[0].event == NULL);
    tap_equal(p->items[0].outcome.problem, PROBLEM_EVENT_TOO_LARGE);
    tap_equal(p->items[1].event->content.len, CLIENT_MSG_EVENT_BYTES_MAX);
    tap_equal(p->items[1].outcome.problem, PROBLEM_NONE);
    attempt_done(&a, p);
}

TAP_CASE(refused_events_get_identifiers_of_version_4_and_no_two_alike)
{
    struct attempt a;
    struct publish *p;

    attempt_init(&a, 1 << 20);
    for (int i = 0; i < CLIENT_MSG_EVENTS_MAX; i++) {
        add(&a, text_of(CLIENT_MSG_EVENT_BYTES_MAX + 1));
    }
    tap_equal(publish(&a), PROBLEM_NONE);
    p = taken(&a);

    for (size_t i = 0; i < p->count; i++) {
        const uint8_t *id = p->items[i].outcome.identifier;

        tap_equal(id[6] >> 4, 4);
        tap_equal(id[8] >> 6, 2);
        for (size_t before = 0; before < i; before++) {
            tap_check(memcmp(id, p->items[before].outcome.identifier, 16) != 0);
        }
    }
    attempt_done(&a, p);
}

TAP_CASE(one_event_that_is_not_json_fails_the_whole_publish)
{
    struct attempt a;

    attempt_init(&a, 1 << 20);
    add(&a, bytes_text("1"));
    add(&a, bytes_text("{"));
    tap_equal(publish(&a), PROBLEM_EVENT_NOT_JSON);
    tap_equal(atomic_load(&a.world->intake.bytes), 0);
    attempt_done(&a, NULL);
}

TAP_CASE(a_publish_that_just_fits_the_intake_is_taken_and_one_byte_less_is_not)
{
    size_t bytes = sizeof(struct publish) + sizeof(struct publish_item) +
                   sizeof(struct event) + strlen("/default/a") + 1;
    struct attempt a;

    attempt_init(&a, bytes - 1);
    add(&a, bytes_text("1"));
    tap_equal(publish(&a), PROBLEM_BUSY);
    tap_equal(atomic_load(&a.world->intake.bytes), 0);
    attempt_done(&a, NULL);
    attempt_init(&a, bytes);
    add(&a, bytes_text("1"));
    tap_equal(publish(&a), PROBLEM_NONE);
    tap_equal(publish(&a), PROBLEM_BUSY);
    attempt_done(&a, taken(&a));
}

TAP_CASE(a_full_intake_is_told_as_busy_and_has_room_again_after_the_batch)
{
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *p;
    const char *lines;

    options.intake_bytes_max = 2 * sizeof(struct publish);
    w = shard_world_new(&options);
    p = shard_world_websocket(w);
    shard_peer_publish(p, "a", "/default/a", "1");
    shard_peer_publish(p, "b", "/default/a", "2");
    shard_world_turn(w);
    lines = shard_peer_lines(p);
    tap_check(strstr(lines, "{\"type\":\"publish_error\",\"id\":\"b\"") ==
              lines);
    tap_check(strstr(lines, "LimitExceededError") != NULL);
    shard_world_settle(w);
    tap_check(strstr(shard_peer_lines(p), "\"id\":\"a\"") != NULL);
    shard_peer_publish(p, "c", "/default/a", "3");
    shard_world_settle(w);
    tap_check(strstr(shard_peer_lines(p),
                     "{\"type\":\"publish_success\",\"id\":\"c\"") != NULL);
    tap_equal(shard_world_last_place(w), 2);
    shard_world_free(w);
}

TAP_MAIN()

TAP_CASE(a_recycled_publish_keeps_nothing_of_its_earlier_use)
{
    struct attempt a;
    struct publish *first;
    struct publish *second;
    size_t bytes;

    attempt_init(&a, 1 << 20);
    add(&a, bytes_text("1"));
    a.msg.id = bytes_text("first");
    tap_equal(publish(&a), PROBLEM_NONE);
    first = taken(&a);
    bytes = first->bytes;
    first->problem = PROBLEM_BUSY;
    first->words = calloc(1, sizeof(*first->words));
    intake_release(&a.world->intake, bytes);
    publish_accept_recycle(a.world->shard->publishes, first);

    a.msg.events[0] = bytes_text("2");
    a.msg.id = bytes_text("b");
    tap_equal(publish(&a), PROBLEM_NONE);
    second = taken(&a);
    tap_check(second == first && second->words == NULL);
    tap_equal(second->problem, PROBLEM_NONE);
    tap_equal(second->bytes, bytes);
    tap_equal(second->count, 1);
    tap_equal_text(publish_id(second), "b");
    tap_equal_text(second->items[0].event->content, "2");
    attempt_done(&a, second);
}

TAP_CASE(spare_publishes_are_bounded_and_have_room_for_one_event)
{
    struct publish_accept *accept;
    struct attempt a;

    attempt_init(&a, 1 << 20);
    accept = a.world->shard->publishes;
    publish_accept_recycle(accept, publish_new(0, 0, bytes_text("a"), 2));
    tap_equal(accept->spare_count, 0);
    for (size_t i = 0; i <= PUBLISH_ACCEPT_SPARES_MAX; i++) {
        publish_accept_recycle(accept, publish_new(0, 0, bytes_text("a"), 1));
    }
    tap_equal(accept->spare_count, PUBLISH_ACCEPT_SPARES_MAX);
    add(&a, bytes_text("1"));
    add(&a, bytes_text("2"));
    tap_equal(publish(&a), PROBLEM_NONE);
    tap_equal(accept->spare_count, PUBLISH_ACCEPT_SPARES_MAX);
    attempt_done(&a, taken(&a));
}
