/* SPDX-License-Identifier: Apache-2.0 */
/* Why connections ended, the bounds of the records, and the walk over them. */
#include "src/node/presence/connection_record.h"

#include "base/alloc.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/inspect/connection_list.h"
#include "src/node/monitor/inspect/connection_walk.h"
#include "tests/lib/replay_world.h"

#define NOW_S (SHARD_WORLD_WALL_MS / 1000)

static const struct client_record *newest(const struct shard_world *w,
                                          enum client_record_kind kind)
{
    uint64_t end = client_record_end(w->shard, kind);

    tap_check(end > 0);
    return client_record_at(w->shard, kind, end - 1);
}

static struct shard_peer *subscriber(struct shard_world *w)
{
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_subscribe(p, "s", "/default/a");
    shard_world_settle(w);
    tap_check(strstr(shard_peer_lines(p), "subscribe_success") != NULL);
    return p;
}

/* The peer's own end, which follows, must not replace the reason. */
static const struct client_record *ends_as(struct shard_peer *p,
                                           const char *reason,
                                           uint16_t code)
{
    const struct client_record *r;

    shard_world_settle(p->world);
    if (!p->closed) {
        shard_peer_end(p, true);
        shard_world_settle(p->world);
    }
    r = newest(p->world, CLIENT_RECORD_CLOSED);
    tap_equal_text(bytes_text(r->reason), reason);
    tap_equal(r->code, code);
    tap_check(r->user.len > 0 && r->message.len > 0);
    tap_equal(r->count, 1);
    tap_equal_text(r->subscriptions->pattern, "/default/a");
    tap_check(bytes_equal(r->subscriptions->user, r->user));
    return r;
}

static void begin_message(struct shard_peer *p, uint32_t len)
{
    uint8_t head[14] = {0x81, 0xff};

    for (int i = 0; i < 4; i++) {
        head[9 - i] = (uint8_t)(len >> 8 * i);
    }
    shard_peer_send_bytes(p, bytes_of(head, sizeof(head)));
    shard_peer_send(p, "1");
    shard_world_settle(p->world);
}

static void send_zeros(struct shard_peer *p, size_t len)
{
    uint8_t *zeros = calloc(1, len);

    shard_peer_send_bytes(p, bytes_of(zeros, len));
    shard_world_settle(p->world);
    free(zeros);
}

REPLAY_CASE(an_expired_connection_keeps_its_user_and_its_times)
{
    uint64_t opened_ms = w->now.wall_ms;
    const struct client_record *r;
    struct shard_peer *p;

    w->key = shard_world_key(w, NULL, "/*", false, NOW_S + 10);
    p = subscriber(w);
    shard_world_wait(w, 10001);
    r = ends_as(p, "expired", 1000);
    tap_equal(r->opened_ms, opened_ms);
    tap_equal(r->subscriptions->began_ms, opened_ms);
    tap_equal(r->ended_ms, (NOW_S + 10) * 1000);
}

REPLAY_CASE(a_subscription_that_ends_alone_has_its_own_record)
{
    struct shard_peer *p = subscriber(w);
    const struct client_record *r;

    replay_publish(w, "/default/a", 0, 3);
    shard_peer_unsubscribe(p, "s");
    shard_world_settle(w);
    r = newest(w, CLIENT_RECORD_UNSUBSCRIBED);
    tap_equal_text(bytes_text(r->reason), "unsubscribed");
    tap_equal(r->subscriptions->position, 3);

    p->client->extended = true;
    w->key = shard_world_key(w, NULL, "/*", false, NOW_S + 10);
    shard_peer_subscribe(p, "t", "/default/*");
    shard_world_settle(w);
    shard_world_wait(w, 11000);
    r = newest(w, CLIENT_RECORD_UNSUBSCRIBED);
    tap_equal_text(bytes_text(r->reason), "expired");
    tap_equal_text(r->subscriptions->id, "t");
    tap_check(r->subscriptions->user.len > 0);
    tap_equal(client_record_end(w->shard, CLIENT_RECORD_CLOSED), 0);
}

REPLAY_CASE(silence_is_told_from_a_reset_and_the_unsent_bytes_are_kept)
{
    struct shard_peer *p = subscriber(w);

    shard_peer_block(p);
    replay_publish(w, "/default/a", 0, 3);
    shard_world_step(w,
                     &(struct shard_input){.kind = SHARD_INPUT_EOF,
                                           .client = p->client,
                                           .reset = true,
                                           .silent = true});
    tap_check(ends_as(p, "silence", 0)->unsent_bytes > 0);
    tap_equal(ends_as(subscriber(w), "network_error", 0)->unsent_bytes, 0);
}

REPLAY_CASE(a_reader_that_retention_overtakes_is_a_slow_consumer)
{
    struct shard_peer *p = subscriber(w);

    shard_peer_block(p);
    replay_publish(w, "/default/a", 0, 200);
    shard_world_trim(w, 190);
    shard_peer_allow(p, SIZE_MAX);
    tap_check(ends_as(p, "slow_consumer", 1013)->subscriptions->behind > 10);
}

REPLAY_CASE(a_reader_that_kept_up_is_not_blamed_for_a_loss)
{
    struct shard_peer *p = subscriber(w);

    shard_world_give(w, shard_world_skip(w, 0x5550, 77));
    (void)ends_as(p, "events_missed", 1013);
}

REPLAY_CASE(a_log_that_cannot_be_read_is_a_storage_error)
{
    struct shard_peer *p = subscriber(w);

    shard_peer_block(p);
    replay_publish(w, "/default/a", 0, 200);
    w->log_unreadable = true;
    shard_peer_allow(p, SIZE_MAX);
    (void)ends_as(p, "storage_error", 1011);
}

REPLAY_CASE(a_message_may_be_too_large_or_too_slow)
{
    struct shard_peer *p = subscriber(w);

    begin_message(p, 1U << 30);
    (void)ends_as(p, "message_too_large", 1009);
    p = subscriber(w);
    begin_message(p, 70000);
    shard_world_wait(w, w->options.limits.request_timeout_ms);
    (void)ends_as(p, "timeout", 1008);
}

TAP_CASE(a_message_without_room_is_an_overload)
{
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    struct shard_peer *p;

    options.unfinished_bytes_max = 100000;
    w = shard_world_new(&options);
    p = subscriber(w);
    begin_message(p, 900000);
    send_zeros(p, 400000);
    (void)ends_as(p, "overloaded", 1013);
    shard_world_free(w);
}

REPLAY_CASE(a_drain_is_a_shutdown)
{
    struct shard_peer *p = subscriber(w);

    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    shard_world_wait(w, 1);
    (void)ends_as(p, "shutdown", 1001);
}

REPLAY_CASE(a_plain_request_leaves_no_record)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, "GET /livez HTTP/1.1\r\nHost: h\r\n\r\n");
    shard_world_settle(w);
    shard_peer_end(p, false);
    shard_world_settle(w);
    tap_check(p->closed && w->shard->records == NULL);
}

static void refuse(struct client *c, const char *user, unsigned number)
{
    struct channel_name channel;
    char text[32];

    (void)snprintf(text, sizeof(text), "/default/%u", number);
    tap_equal(channel_name_parse(bytes_text(text), &channel), 0);
    (void)client_record_refusal(
        c,
        &(struct client_refusal){.right = RIGHT_SUBSCRIBE,
                                 .problem = PROBLEM_FORBIDDEN,
                                 .channel = &channel,
                                 .user = bytes_text(user)});
}

REPLAY_CASE(strangers_push_out_only_strangers_and_that_is_said)
{
    struct client *c = shard_world_connect(w)->client;
    size_t bytes = 0;

    refuse(c, "ann", 0);
    for (unsigned i = 0; i < 3 * CLIENT_RECORD_COUNT_MAX; i++) {
        refuse(c, "", i);
    }
    for (unsigned i = 0; i < 3 * CLIENT_RECORD_COUNT_MAX; i++) {
        const struct client_record *r =
            client_record_at(w->shard, CLIENT_RECORD_STRANGER, i);

        bytes += r != NULL ? r->bytes : 0;
    }
    tap_check(bytes <= CLIENT_RECORD_REFUSAL_BYTES_MAX);
    tap_check(bytes > CLIENT_RECORD_REFUSAL_BYTES_MAX / 2);
    tap_equal(client_record_forgotten_ms(w->shard, CLIENT_RECORD_STRANGER),
              w->now.wall_ms);
    tap_equal(client_record_forgotten_ms(w->shard, CLIENT_RECORD_REFUSED), 0);
    tap_equal_text(newest(w, CLIENT_RECORD_REFUSED)->user, "ann");
}

REPLAY_CASE(equal_refusals_are_one_record_for_a_minute)
{
    struct client *c = shard_world_websocket(w)->client;

    refuse(c, "ann", 1);
    w->shard->now.wall_ms += CLIENT_RECORD_REPEAT_MS - 1;
    refuse(c, "ann", 1);
    tap_equal(newest(w, CLIENT_RECORD_REFUSED)->count, 2);
    w->shard->now.wall_ms++;
    refuse(c, "ann", 1);
    refuse(c, "bob", 1);
    tap_equal(client_record_end(w->shard, CLIENT_RECORD_REFUSED), 3);
}

REPLAY_CASE(a_ring_keeps_its_newest_records)
{
    struct shard_peer *p = shard_world_websocket(w);
    enum client_record_kind kind = CLIENT_RECORD_UNSUBSCRIBED;

    for (int i = 0; i <= CLIENT_RECORD_COUNT_MAX; i++) {
        tap_equal(client_record_forgotten_ms(w->shard, kind), 0);
        shard_peer_subscribe(p, "s", "/default/a");
        shard_peer_unsubscribe(p, "s");
        shard_world_settle(w);
        (void)shard_peer_lines(p);
    }
    tap_check(client_record_at(w->shard, kind, 0) == NULL);
    tap_check(client_record_at(w->shard, kind, 1) != NULL);
    tap_equal(client_record_forgotten_ms(w->shard, kind), w->now.wall_ms);
}

struct seen {
    unsigned visits[SHARD_WORLD_PEERS_MAX];
    struct client_record record;
    struct connection_subscription subscription;
};

static void see(void *context, const struct connection_item *item)
{
    struct seen *seen = context;

    seen->visits[(uint32_t)item->record->client_id]++;
    seen->record = *item->record;
    seen->subscription = item->subscriptions[0];
}

static const struct connection_filter connections = {
    .kinds = 1U << CLIENT_RECORD_OPEN | 1U << CLIENT_RECORD_CLOSED};

REPLAY_CASE(a_walk_shows_the_backlog_of_a_blocked_reader)
{
    struct shard_peer *p = subscriber(w);
    struct connection_walk walk = {0};
    struct seen seen = {0};

    shard_peer_block(p);
    replay_publish(w, "/default/a", 0, 200);
    tap_check(connection_walk_step(w->shard, &walk, &connections, see, &seen));
    tap_equal(seen.record.unsent_bytes, p->client->out.len);
    tap_check(seen.subscription.replaying && seen.subscription.behind > 0);
    tap_equal(seen.subscription.position + seen.subscription.behind, 200);

    shard_peer_allow(p, SIZE_MAX);
    shard_world_settle(w);
    replay_publish(w, "/default/other", 0, 5);
    walk = (struct connection_walk){0};
    tap_check(connection_walk_step(w->shard, &walk, &connections, see, &seen));
    tap_equal(seen.record.unsent_bytes + seen.subscription.behind, 0);
    tap_equal(seen.subscription.position, 205);
}

REPLAY_CASE(a_walk_takes_steps_and_misses_no_connection_that_closes_meanwhile)
{
    enum { COUNT = 200 };
    struct connection_walk walk = {0};
    struct shard_peer *peers[COUNT];
    struct seen seen = {0};
    int steps = 0;

    for (int i = 0; i < COUNT; i++) {
        peers[i] = subscriber(w);
    }
    while (!connection_walk_step(w->shard, &walk, &connections, see, &seen)) {
        shard_peer_end(peers[steps++], true);
        shard_world_settle(w);
    }
    tap_check(steps >= 2);
    for (int i = 0; i < COUNT; i++) {
        tap_check(seen.visits[i] == 1 || (i < steps && seen.visits[i] == 2));
    }
}

/* Lists 10 connections after `after`, and replaces it with the page's "next".
 * Adds their number to `*count`, and returns the steps that it took. */
static int list_page(struct shard_world *w, char after[64], int *count)
{
    const struct survey_topic *topic = &connection_list_topic;
    struct survey_part part = {.topic = topic,
                               .state = alloc_zero(topic->state_bytes),
                               .out.cap = SURVEY_PART_BYTES_MAX};
    char question[128];
    struct bytes next;
    struct bytes item;
    struct json j;
    int steps = 1;

    (void)snprintf(question,
                   sizeof(question),
                   "{\"state\":\"open\",\"limit\":10,\"after\":\"%s\"}",
                   after);
    part.question = bytes_text(question);
    for (; !topic->step(w->shard, &part); steps++) {
    }
    json_value_items(&j, json_value_find(buffer_view(&part.out), "items"));
    while (json_value_item(&j, &item)) {
        ++*count;
    }
    next = json_value_inside(json_value_find(buffer_view(&part.out), "next"));
    (void)snprintf(after, 64, "%.*s", (int)next.len, (const char *)next.data);
    topic->release(part.state);
    free(part.state);
    buffer_done(&part.out);
    return steps;
}

REPLAY_CASE(only_the_first_two_pages_of_a_list_walk_all_connections)
{
    enum { COUNT = 200 };
    struct shard_peer *oldest = subscriber(w);
    char after[64] = "";
    int count = 0;

    w->now.wall_ms++;
    for (int i = 1; i < COUNT; i++) {
        (void)subscriber(w);
    }
    tap_check(list_page(w, after, &count) > 2);
    tap_check(list_page(w, after, &count) > 2);

    /* A connection that takes over a slot does not stand in for the old one. */
    shard_peer_end(oldest, true);
    shard_world_settle(w);
    w->now.wall_ms++;
    (void)subscriber(w);
    while (after[0] != '\0') {
        tap_equal(list_page(w, after, &count), 1);
    }
    tap_equal(count, COUNT - 1);
}

TAP_MAIN()
