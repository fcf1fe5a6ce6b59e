/* SPDX-License-Identifier: Apache-2.0 */
/* A client's habits, and what it keeps from one connection to the next. */
#include "tests/sim/cluster_client.h"

#include "base/check.h"
#include "base/event/event.h"
#include "base/splitmix.h"
#include "proto/ws/ws_deflate.h"
#include "tests/lib/user_token.h"
#include "tests/sim/cluster_access.h"
#include "tests/sim/cluster_latest.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define CONTENT_BYTES_MAX 1024
#define TRIES_MAX 10
#define PROMPT_MS 1000
#define END_ONE_IN 5 /* publishes */
#define LOOK_MS 200  /* between two looks whether it has all */

/* One in so many steps. */
#define LEAVE_ONE_IN 600
#define SLOW_ONE_IN 800
#define ANEW_ONE_IN 2000

/* One in so many connections. */
#define STREAM_ONE_IN 5
#define REQUESTS_ONE_IN 4
#define COMPRESSED_ONE_IN 40

#define BEGIN_ALL 3
static const struct sim_begin begins[] = {
    {VIEW_PLAIN, "", NULL},
    {VIEW_CURSORS, "\"cursor\":true", "&last=0"},
    {VIEW_CURSORS, "\"cursor\":true", "&last=0"},
    [BEGIN_ALL] = {VIEW_PAST, "\"replay\":{\"all\":true}", "&all=true"},
    {VIEW_PAST, "\"replay\":{\"last\":5}", "&last=5"},
    {VIEW_PAST, "\"replay\":{\"seconds\":3}", "&seconds=3"},
};

static uint64_t below(struct sim_clients *all, uint64_t bound)
{
    return splitmix_below(&all->random, bound);
}

void sim_client_choose(struct sim_client *c, struct sim_subscription *s)
{
    static const char *const patterns[] = {"/quorum/*",
                                           "/disk/*",
                                           "/memory/*",
                                           "/short/*",
                                           "/live/*",
                                           "/quorum/b/*"};
    size_t count = sizeof(patterns) / sizeof(patterns[0]);
    size_t pick = below(c->all, count + WORLD_CHANNELS);
    size_t how = below(c->all, sizeof(begins) / sizeof(begins[0]));

    view_new(s->view,
             pick < count ? patterns[pick] : world_channels[pick - count],
             begins[how].view);
    s->view->filter = sim_filter_draw(c->all->check);
    s->begin = &begins[how];
    s->cursor_len = 0;
    s->asked = false;
    s->name = 0;
}

void clients_init(struct sim_clients *all, struct world *w, struct check *c)
{
    *all = (struct sim_clients){
        .world = w, .check = c, .random = splitmix_next(&w->random)};
    all->way_random = ~all->random;
    all->deflate = ws_deflate_new();
    buffer_init(&all->out, CLIENT_OUT_BYTES_MAX);
    check(CLIENT_COUNT * CLIENT_SUBSCRIPTIONS == CHECK_VIEWS);
    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        struct sim_client *client = &all->clients[i];

        client->all = all;
        client->index = i;
        client->mask = 1 + below(all, UINT32_MAX);
        buffer_init(&client->in, CLIENT_IN_BYTES_MAX);
        for (size_t k = 0; k < CLIENT_SUBSCRIPTIONS; k++) {
            struct sim_subscription *s = &client->subscriptions[k];

            s->view = &c->views[i * CLIENT_SUBSCRIPTIONS + k];
            sim_client_choose(client, s);
        }
    }
}

void clients_done(struct sim_clients *all)
{
    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        buffer_done(&all->clients[i].in);
    }
    buffer_done(&all->out);
    ws_deflate_free(all->deflate);
}

void sim_client_write(struct sim_client *c)
{
    check(!c->all->out.overflowed);
    world_write(c->all->world, c->socket, buffer_view(&c->all->out));
    buffer_clear(&c->all->out);
}

/* Its connection is no more. What has no key is not sent again. */
static void go_away(struct sim_client *c)
{
    struct check *check = c->all->check;

    c->state = SIM_CLIENT_AWAY;
    c->socket = NULL;
    c->refused = 0;
    c->request_count = 0;
    c->denied = c->failed = false;
    c->ban = NULL;
    c->next_ms = c->all->world->now_ms + 1 +
                 below(c->all, below(c->all, 2) == 0 ? 50 : 3000);
    buffer_clear(&c->in);
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        c->subscriptions[i].asked = false;
        if (c->subscriptions[i].view != NULL) { /* not in cluster_resume */
            view_off(c->subscriptions[i].view);
        }
    }
    for (size_t i = 0; i < CLIENT_SENT_MAX; i++) {
        struct sim_sent *s = &c->sent[i];

        for (size_t k = 0; s->number > 0 && k < s->count; k++) {
            if (s->asked) {
                check_doubt(check, s->number + k);
            }
            if (!s->keyed) {
                check_give_up(check, s->number + k);
            }
        }
        s->asked = false;
        s->number = s->keyed ? s->number : 0;
    }
}

void sim_client_disconnect(struct sim_client *c, bool silent)
{
    world_disconnect(c->all->world, c->socket, silent);
    go_away(c);
}

/* The events of a publish, padded, and the keys that they always have. */
static void ask_publish(struct sim_client *c, struct sim_sent *s)
{
    char contents[CLIENT_MSG_EVENTS_MAX][CONTENT_BYTES_MAX];
    char keys[CLIENT_MSG_EVENTS_MAX][32];
    struct bytes texts[CLIENT_MSG_EVENTS_MAX];
    struct bytes names[CLIENT_MSG_EVENTS_MAX];
    const struct client_request_events events = {
        .texts = texts,
        .keys = s->keyed ? names : NULL,
        .count = s->count,
        .end = (c->all->marks_ends || s->channel >= WORLD_CHANNELS) &&
               s->number % END_ONE_IN == 0};

    for (size_t i = 0; i < s->count; i++) {
        uint64_t number = s->number + i;
        size_t len = sim_filter_print_event(c->all->check->filters &&
                                                s->channel < WORLD_CHANNELS,
                                            number,
                                            contents[i],
                                            sizeof(contents[i]));
        size_t padding = number % 4 == 0 ? number * 7919 % 960 : 0;

        memset(contents[i] + len, ' ', padding);
        texts[i] = bytes_of(contents[i], len + padding);
        snprintf(keys[i], sizeof(keys[i]), "k%" PRIu64, number);
        names[i] = bytes_text(keys[i]);
        if (latest_is_null(s->channel, number)) {
            texts[i].len =
                latest_print_null(number, contents[i], sizeof(contents[i]));
        }
    }
    c->all->check->facts[s->number + s->count - 1].end = events.end;
    s->asked = true;
    c->way->publish(c, s, &events);
}

static void publish_again(struct sim_client *c, struct sim_sent *s)
{
    for (size_t i = 0; i < s->count; i++) {
        check_again(c->all->check, s->number + i);
    }
    ask_publish(c, s);
}

uint64_t sim_client_publish(struct sim_client *c,
                            size_t channel,
                            size_t count,
                            bool keyed)
{
    for (size_t i = 0; i < CLIENT_SENT_MAX; i++) {
        struct sim_sent *s = &c->sent[i];

        if (s->number > 0) {
            continue;
        }
        s->channel = channel;
        s->count = count;
        s->keyed = keyed;
        s->number = check_publish(c->all->check, c->connection, channel, count);
        if (s->number > 0) {
            ask_publish(c, s);
        }
        return s->number;
    }
    return 0;
}

static void publish(struct sim_client *c)
{
    size_t channel = c->all->one_channel ? 0 : below(c->all, WORLD_CHANNELS);
    size_t count =
        below(c->all, 2) == 0 ? 1 : 1 + below(c->all, CLIENT_MSG_EVENTS_MAX);

    if (c->all->world->evicts && count > 2) {
        channel = 0; /* a flood */
    }
    if (c->all->world->keeps_values && below(c->all, 4) > 0) {
        channel = latest_choose_channel(&c->all->random);
    }
    (void)sim_client_publish(c, channel, count, below(c->all, 2) == 0);
}

void clients_publish(struct sim_clients *all, size_t node)
{
    size_t first = below(all, CLIENT_COUNT);
    struct sim_client *any = NULL;

    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        struct sim_client *c = &all->clients[(first + i) % CLIENT_COUNT];

        if (c->state == SIM_CLIENT_OPEN) {
            any = c;
            if (c->node == node) {
                break;
            }
        }
    }
    if (any != NULL) {
        publish(any);
    }
}

void sim_client_open(struct sim_client *c)
{
    c->state = SIM_CLIENT_OPEN;
    for (size_t i = 0; i < CLIENT_SENT_MAX; i++) {
        if (c->sent[i].number > 0) {
            publish_again(c, &c->sent[i]);
        }
    }
}

/* Notes a plain subscribe, and returns whether the client has sent one for that
 * pattern before. */
static bool asks_again(struct sim_client *c, const char *pattern)
{
    size_t i = 0;

    while (c->plain_patterns[i] != NULL) {
        if (strcmp(c->plain_patterns[i], pattern) == 0) {
            return true;
        }
        check(++i < CLIENT_PATTERNS_MAX);
    }
    c->plain_patterns[i] = pattern;
    return false;
}

void sim_client_asks(struct sim_client *c, struct sim_subscription *s)
{
    s->asked = true;
    s->view->resumes = s->view->begin == VIEW_PLAIN && c->user != NULL &&
                       asks_again(c, s->view->pattern);
    s->view->asked_ms = c->all->world->now_ms;
    s->view->asked_place = c->all->world->nodes[c->node].disk.last_place;
    s->view->asked_identity = c->all->world->nodes[c->node].disk.identity;
    s->view->asked_lost =
        c->all->world->nodes[c->node]
            .resumes_lost[world_pattern_slot(s->view->pattern)];
    s->known = view_knows(s->view, c->node);
    for (size_t i = 0; s->view->begin == VIEW_PLAIN && i < WORLD_CHANNELS;
         i++) {
        c->plain_channels |= (unsigned)s->view->matches[i] << i;
    }
    if (s->cursor_len > 0 && !s->view->on) {
        c->all->moved++;
        c->all->behind +=
            !vector_covers(&c->all->world->nodes[c->node].walked, &s->view->at);
    }
}

void sim_client_wrong(struct sim_client *c, const char *what, struct bytes text)
{
    check_wrong(c->all->check,
                "client %zu: %s: %.*s",
                c->index,
                what,
                (int)(text.len < 120 ? text.len : 120),
                (const char *)text.data);
}

static void keep_cursor(struct sim_subscription *s, struct bytes cursor)
{
    s->cursor_len = cursor.len < sizeof(s->cursor) ? cursor.len : 0;
    if (s->cursor_len > 0) {
        memmove(s->cursor, cursor.data, s->cursor_len);
    }
}

/* Its cursor is of a machine that was lost: nobody else may ever have heard of
 * it. As contrib/js/weir.js, it tries others before it begins anew. */
static void take_unknown_cursor(struct sim_subscription *s)
{
    if (++s->refusals == TRIES_MAX) {
        s->refusals = 0;
        s->cursor_len = 0;
        s->begin = &begins[BEGIN_ALL];
        view_new(s->view, s->view->pattern, VIEW_PAST);
    }
}

bool sim_client_is_sent_away(const struct sim_client *c, struct bytes text)
{
    return c->all->world->rechecks && c->socket->other->drained &&
           (bytes_starts_with(text, bytes_text("HTTP/1.1 429 ")) ||
            bytes_contain_text(text, "LimitExceededError"));
}

void sim_client_refused(struct sim_client *c,
                        struct sim_subscription *s,
                        const struct message *m)
{
    if (sim_access_is_denial(c, m->text)) {
        sim_client_choose(c, s);
        sim_client_disconnect(c, false);
        return;
    }
    if (sim_access_is_outage(c, m->text) ||
        sim_client_is_sent_away(c, m->text)) {
        sim_client_disconnect(c, false);
        return;
    }
    if (!bytes_equal_text(m->error_type, "UnknownCursorError") || s->known) {
        sim_client_wrong(c, "a subscribe is refused", m->text);
        return;
    }
    take_unknown_cursor(s);
    sim_client_disconnect(c, false);
}

void sim_client_subscribed(struct sim_client *c,
                           struct sim_subscription *s,
                           struct bytes cursor)
{
    s->refusals = 0;
    view_on(s->view, c->node, cursor);
    keep_cursor(s, cursor);
}

void sim_client_credential(const struct sim_client *c, struct buffer *out)
{
    if (c->user != NULL) {
        user_token(c->user, out);
    } else {
        buffer_text(out, c->all->world->key);
    }
}

void sim_client_received(struct sim_client *c,
                         const char *pattern,
                         uint64_t number,
                         bool confirms)
{
    sim_access_delivered(c, pattern, number);
    if (confirms && strchr(pattern, '*') == NULL &&
        number <= c->all->check->fact_count) {
        struct check_fact *fact = &c->all->check->facts[number];

        fact->received = true;
        if (c->way == &sim_way_ws && c->all->calm &&
            c->all->world->now_ms < fact->sent_ms + PROMPT_MS) {
            fact->prompt |= 1u << c->index;
        }
    }
}

void sim_client_given(struct sim_client *c,
                      struct sim_subscription *s,
                      const struct message *m)
{
    if (m->event.len > 0) {
        view_data(s->view, m->event, m->channel, m->cursor);
        sim_client_received(
            c, s->view->pattern, check_number(m->event), c->way == &sim_way_ws);
        keep_cursor(s, m->cursor);
    } else if (m->gap.reason.len > 0) {
        view_gap(s->view, &m->gap);
        keep_cursor(s, m->gap.to);
    } else {
        view_next(s->view, m->next);
        keep_cursor(s, m->next);
    }
}

static bool parse_uuid(struct bytes text, uint8_t ret[16])
{
    size_t digits = 0;

    for (size_t i = 0; i < text.len; i++) {
        const char *hex = "0123456789abcdef";
        const char *at = strchr(hex, text.data[i]);

        if (text.data[i] == '-') {
            continue;
        }
        if (at == NULL || *at == '\0' || digits == 32) {
            return false;
        }
        ret[digits / 2] = (uint8_t)(ret[digits / 2] << 4 | (at - hex));
        digits++;
    }
    return digits == 32;
}

static void take_identifiers(struct sim_client *c,
                             const struct sim_sent *s,
                             const struct message *m)
{
    for (size_t i = 0; i < s->count; i++) {
        uint8_t uuid[16] = {0};
        uint64_t origin;
        uint64_t sequence;

        if (m->identifier_count != s->count ||
            !parse_uuid(m->identifiers[i], uuid) ||
            !event_from_uuid(uuid, &origin, &sequence)) {
            sim_client_wrong(c, "not the answer to its publish", m->text);
            return;
        }
        check_stored_as(c->all->check, s->number + i, origin, sequence);
    }
}

void sim_client_answered(struct sim_client *c,
                         struct sim_sent *s,
                         bool good,
                         const struct message *m)
{
    uint64_t number = s->number;
    bool unknown =
        bytes_starts_with(m->sentence, bytes_text("Too few cluster nodes c")) ||
        bytes_starts_with(m->sentence, bytes_text("This node's disk write"));

    if (good) {
        take_identifiers(c, s, m);
        s->number = 0;
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        if (unknown) {
            check_doubt(c->all->check, number + i);
        }
    }
    if (s->keyed && below(c->all, 2) == 0) {
        publish_again(c, s);
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        check_refused(c->all->check, number + i);
    }
    s->number = 0;
}

static bool reads(void *owner)
{
    const struct sim_client *c = owner;

    return !c->stalled && c->slow_until_ms <= c->all->world->now_ms;
}

static void received(void *owner, struct bytes bytes)
{
    struct sim_client *c = owner;
    struct bytes in;

    c->heard_ms = c->all->world->now_ms;
    buffer_append(&c->in, bytes);
    check(!c->in.overflowed);
    in = buffer_view(&c->in);
    while (c->way->take(c, &in)) {
        if (c->socket == NULL) {
            return; /* it has gone, and its bytes with it */
        }
    }
    buffer_consume(&c->in, c->in.len - in.len);
}

static void closed(void *owner)
{
    struct sim_client *c = owner;

    sim_client_disconnect(c, false);
}

static bool one_in(struct sim_clients *all, uint64_t count)
{
    return splitmix_below(&all->way_random, count) == 0;
}

static const struct sim_way *choose_way(struct sim_clients *all)
{
    if (!all->http || all->calm) {
        return &sim_way_ws;
    }
    if (one_in(all, STREAM_ONE_IN)) {
        return &sim_way_stream;
    }
    return one_in(all, REQUESTS_ONE_IN) ? &sim_way_requests : &sim_way_ws;
}

static void connect(struct sim_client *c)
{
    struct world *w = c->all->world;
    size_t node = c->pinned ? c->node : below(c->all, w->count);

    c->socket = world_connect(w, node, below(c->all, WORLD_SHARDS), c);
    if (c->socket == NULL) {
        c->next_ms = w->now_ms + 1 + below(c->all, 500);
        return;
    }
    c->node = node;
    c->connection = ++c->all->connections;
    c->plain_channels = 0;
    vector_copy(&c->shown, &w->nodes[node].walked);
    c->state = SIM_CLIENT_BEGINS;
    c->heard_ms = w->now_ms;
    c->slow_until_ms = 0;
    c->way = choose_way(c->all);
    c->compresses = one_in(c->all, COMPRESSED_ONE_IN) && c->all->compression;
    check_tell(
        c->all->check, node, "client %zu connects: %s", c->index, c->way->name);
    c->way->begin(c);
}

/* What it does by itself. */
static void behave(struct sim_client *c)
{
    struct sim_clients *all = c->all;
    struct sim_subscription *s =
        &c->subscriptions[below(all, CLIENT_SUBSCRIPTIONS)];

    if (below(all, LEAVE_ONE_IN) == 0) {
        sim_client_disconnect(c, below(all, 2) == 0);
    } else if (below(all, SLOW_ONE_IN) == 0) {
        c->slow_until_ms =
            all->world->now_ms + below(all, below(all, 4) == 0 ? 12000 : 2000);
    } else if (below(all, ANEW_ONE_IN) == 0 && c->state == SIM_CLIENT_OPEN &&
               c->way->renew != NULL) {
        c->way->renew(c, s);
    }
}

/* In the end all subscriptions are on WebSockets. Another way is left only when
 * it has brought all, or one that stalls would not be noticed. */
static bool has_served(const struct sim_client *c)
{
    if (c->way == &sim_way_ws || c->all->world->now_ms % LOOK_MS != 0) {
        return false;
    }
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        const struct sim_subscription *s = &c->subscriptions[i];

        if (s->view->on ? view_lacks(s->view) > 0 : s->asked) {
            return false;
        }
    }
    return true;
}

void clients_step(struct sim_clients *all)
{
    uint64_t now_ms = all->world->now_ms;

    all->world->clients = (struct world_clients){
        .reads = reads, .received = received, .closed = closed};
    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        struct sim_client *c = &all->clients[i];

        if (all->calm) {
            c->slow_until_ms = 0;
        }
        if (c->state == SIM_CLIENT_AWAY) {
            if (now_ms >= c->next_ms && !c->held) {
                connect(c);
            }
        } else if (now_ms >= c->heard_ms + c->way->deaf_ms && reads(c)) {
            sim_client_disconnect(c, true);
        } else if (!all->calm) {
            behave(c);
        } else if (has_served(c)) {
            sim_client_disconnect(c, false);
        }
        if (c->state == SIM_CLIENT_OPEN && c->way->step != NULL) {
            c->way->step(c);
        }
    }
}

bool clients_wait(const struct sim_clients *all)
{
    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        for (size_t k = 0; k < CLIENT_SENT_MAX; k++) {
            if (all->clients[i].sent[k].number > 0) {
                return true;
            }
        }
    }
    return false;
}
