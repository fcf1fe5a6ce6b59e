/* SPDX-License-Identifier: Apache-2.0 */
/* The readers use the connections of cluster_client, without its views. */
#include "tests/sim/cluster_map.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/ws/ws_frame.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_fold.h"

#include <inttypes.h>
#include <stdio.h>

#define LEAVE_ONE_IN 500 /* steps */
#define SLOW_ONE_IN 400  /* steps */
#define MOVE_ONE_IN 8    /* events of a snapshot */
#define ANEW_ONE_IN 8    /* connections; of pages, ten times as many */
#define TRIES_MAX 10
#define LIMIT_MAX 12
#define DEAF_MS 20000

static const char *const wildcards[] = {
    "/prices/*", "/states/*", "/prices/b/*", "/states/b/*"};

static uint64_t below(struct sim_map *r, uint64_t bound)
{
    return splitmix_below(&r->all->random, bound);
}

static struct world *world_of(const struct sim_map *r)
{
    return r->client.all->world;
}

static bool is_calm(const struct sim_map *r)
{
    return r->client.all->calm;
}

/* It becomes a reader that has nothing yet. */
static void choose(struct sim_map *r)
{
    uint8_t id[16];

    splitmix_uuid(&r->all->random, id);
    text_uuid(id, r->id);
    r->map.pattern =
        below(r, 5) == 0
            ? world_channels[latest_choose_channel(&r->all->random)]
            : wildcards[below(r, below(r, 2) == 0 ? 2 : 4)];
    r->cursor_len = 0;
    r->refusals = 0;
    latest_clear(&r->map);
}

static void keep_cursor(struct sim_map *r, struct bytes cursor)
{
    if (cursor.len > 0) {
        r->givers |= 1u << r->client.node;
        r->cursor_len = cursor.len;
        memcpy(r->cursor, cursor.data, cursor.len);
    }
}

static void parse_cursor(const struct sim_map *r,
                         struct vector *ret_at,
                         struct vector *ret_snapshot)
{
    struct bytes text = bytes_of(r->cursor, r->cursor_len);

    ret_at->count = ret_snapshot->count = 0;
    check(text.len == 0 ||
          fold_parse_values(r->map.check, text, ret_at, ret_snapshot) == 0);
}

static bool is_in_snapshot(const struct sim_map *r)
{
    struct vector at;
    struct vector snapshot;

    parse_cursor(r, &at, &snapshot);
    return snapshot.count > 0;
}

static void leave(struct sim_map *r, bool silent, uint64_t away_ms)
{
    sim_client_disconnect(&r->client, silent);
    r->client.next_ms = world_of(r)->now_ms + below(r, away_ms);
}

/* Call it with the request. */
static void note_request(struct sim_map *r)
{
    const struct disk *d = &world_of(r)->nodes[r->client.node].disk;
    struct vector at;
    struct vector snapshot;

    parse_cursor(r, &at, &snapshot);
    r->known = fold_is_known(r->map.check, r->client.node);
    for (size_t i = 0; i < at.count; i++) {
        r->known &= vector_knows(&d->have, at.entries[i].origin);
    }
    for (size_t i = 0; i < snapshot.count; i++) {
        r->known &= vector_knows(&d->have, snapshot.entries[i].origin);
    }
    r->all->moved += snapshot.count > 0;
    latest_asks(&r->map, r->client.node, &at);
    vector_merge(&at, &snapshot);
    r->ahead = !vector_covers(&world_of(r)->nodes[r->client.node].walked, &at);
    check_tell(r->map.check,
               r->client.node,
               "map %zu (%s) %s",
               r->map.index,
               r->map.pattern,
               r->cursor_len > 0 ? "continues" : "asks without a cursor");
}

/* Call it with the request. Returns the intervalMs to ask for, or 0. */
static uint64_t begin_pace(struct sim_map *r)
{
    static const uint64_t intervals_ms[] = {0, 0, 0, 1, 50, 300, 1000, 2500};
    size_t count = sizeof(intervals_ms) / sizeof(intervals_ms[0]);
    uint64_t ms =
        r->all->paced && r->kind != MAP_AUDITOR
            ? intervals_ms[splitmix_below(&r->all->pace_random, count)]
            : 0;

    sim_pace_begin(
        &r->pace, r->map.check, r->client.socket->other, r->map.pattern, ms);
    return ms;
}

static void take_refusal(struct sim_map *r, const struct message *m)
{
    if (sim_client_is_sent_away(&r->client, m->text)) {
        leave(r, false, 500);
        return;
    }
    if (r->known || !bytes_equal_text(m->error_type, "UnknownCursorError")) {
        sim_client_wrong(&r->client, "a read is refused", m->text);
    } else if (++r->refusals == TRIES_MAX) {
        choose(r);
    }
    leave(r, false, 500);
}

/* A node resets a reader that is ahead of it, or that may lack the end of a
 * value. After a restart or an absence, it does not know which deleted events
 * were such. */
static bool may_be_reset(const struct sim_map *r)
{
    const struct check *c = r->map.check;
    const struct disk *d = &c->world->nodes[r->client.node].disk;
    struct vector at;
    struct vector snapshot;

    parse_cursor(r, &at, &snapshot);
    vector_merge(&at, &snapshot);
    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *e = &c->events[i];

        if ((e->skipped >> r->client.node & 1) != 0 &&
            e->sequence > vector_get(&at, e->origin)) {
            return true;
        }
    }
    return r->ahead || d->any_gone || c->forgotten > 0 || c->gone != NULL ||
           c->world->ages ||
           excuse_caution_at(c, r->givers | 1u << r->client.node);
}

static void take_gap(struct sim_map *r, const struct message *m)
{
    bool reset = bytes_equal_text(m->gap.reason, "reset");

    check_tell(r->map.check,
               r->client.node,
               "map %zu has a gap: %.*s",
               r->map.index,
               (int)m->gap.reason.len,
               (const char *)m->gap.reason.data);
    r->map.told_corrupt = !reset;
    if (reset) {
        if (!may_be_reset(r)) {
            sim_client_wrong(&r->client, "a needless reset", m->gap.reason);
        }
        latest_clear(&r->map);
        r->all->resets++;
    } else if (!bytes_equal_text(m->gap.reason, "corrupt") ||
               !excuse_caution_at(r->map.check, 1u << r->client.node)) {
        sim_client_wrong(&r->client, "a gap among values", m->gap.reason);
    }
    keep_cursor(r, m->gap.to);
}

static void take_live(struct sim_map *r, struct bytes cursor)
{
    check_tell(r->map.check, r->client.node, "map %zu is live", r->map.index);
    if (r->live) {
        sim_client_wrong(&r->client, "is live twice", cursor);
    }
    r->live = true;
    latest_live(&r->map);
    keep_cursor(r, cursor);
}

/* False: it has left. */
static bool take_event(struct sim_map *r, const struct message *m)
{
    latest_given(&r->map, m->channel, m->event);
    sim_pace_given(&r->pace, check_number(m->event));
    keep_cursor(r, m->cursor);
    if (!is_calm(r) && below(r, MOVE_ONE_IN) == 0 &&
        (r->kind == MAP_PLAIN ? below(r, 4) == 0 : is_in_snapshot(r))) {
        leave(r, below(r, 2) == 0, 300);
    }
    return r->client.socket != NULL;
}

static void send_frame(struct sim_map *r,
                       enum ws_frame_opcode opcode,
                       struct bytes payload)
{
    ws_frame_append(&r->client.all->out, opcode, payload, &r->client.mask);
    sim_client_write(&r->client);
}

static void subscribe(struct sim_map *r)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = CLIENT_OUT_BYTES_MAX};
    uint64_t interval_ms = begin_pace(r);

    note_request(r);
    buffer_printf(&out,
                  "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"%s\","
                  "\"authorization\":{\"x-api-key\":\"%s\"}",
                  r->id,
                  r->map.pattern,
                  world_of(r)->key);
    if (r->kind != MAP_PLAIN) {
        buffer_text(&out, ",\"live\":true");
    }
    if (r->cursor_len > 0) {
        buffer_printf(&out,
                      ",\"replay\":{\"after\":\"%.*s\"}",
                      (int)r->cursor_len,
                      r->cursor);
    } else if (r->kind != MAP_PLAIN) {
        buffer_text(&out, ",\"cursor\":true");
    }
    if (interval_ms > 0) {
        buffer_printf(&out, ",\"intervalMs\":%" PRIu64, interval_ms);
    }
    buffer_text(&out, "}");
    send_frame(r, WS_FRAME_TEXT, buffer_view(&out));
}

static void take_text(struct sim_map *r, struct bytes text)
{
    struct message m;

    message_read(text, &m);
    if (bytes_equal_text(m.type, "connection_ack")) {
        subscribe(r);
    } else if (bytes_equal_text(m.type, "subscribe_success")) {
        r->subscribed = true;
        r->refusals = 0;
        sim_pace_subscribed(&r->pace);
        keep_cursor(r, m.cursor);
    } else if (bytes_equal_text(m.type, "subscribe_error")) {
        take_refusal(r, &m);
    } else if (bytes_equal_text(m.type, "data")) {
        (void)take_event(r, &m);
    } else if (bytes_equal_text(m.type, "gap")) {
        take_gap(r, &m);
    } else if (bytes_equal_text(m.type, "live")) {
        take_live(r, m.cursor);
    } else if (!bytes_equal_text(m.type, "ka")) {
        sim_client_wrong(&r->client, "an unexpected message", text);
    }
}

static bool take_frame(struct sim_map *r, struct bytes *in)
{
    struct bytes payload;
    uint8_t first;

    if (r->client.state == SIM_CLIENT_BEGINS) {
        return sim_way_ws.take(&r->client, in);
    }
    if (!sim_way_ws_frame(in, &first, &payload)) {
        return false;
    }
    if ((first & 0x0f) == WS_FRAME_PING) {
        send_frame(r, WS_FRAME_PONG, payload);
    } else if ((first & 0x0f) != WS_FRAME_CLOSE) {
        take_text(r, payload);
    } else if (bytes_starts_with(payload, bytes_text("\x03\xe9"))) { /* 1001 */
        leave(r, false, 500);
    } else {
        sim_client_wrong(&r->client, "is closed", payload);
    }
    return true;
}

/* A browser comes back with the id, whatever the message says. */
static void take_message(struct sim_map *r, struct bytes text)
{
    struct bytes rest = text;
    struct bytes id = {0};
    struct bytes head;
    struct message m;

    if (message_split(&rest, "id: ", &head) && !bytes_split(&rest, '\n', &id)) {
        id = rest;
    }
    message_read(text, &m);
    m.cursor = m.gap.to = id;
    if (m.gap.reason.len > 0) {
        take_gap(r, &m);
    } else if (m.channel.len > 0) {
        (void)take_event(r, &m);
    } else if (bytes_starts_with(text, bytes_text("event: live\n"))) {
        take_live(r, id);
    } else {
        keep_cursor(r, id);
    }
}

static void take_page(struct sim_map *r, struct bytes body)
{
    struct bytes events;
    struct bytes text;
    struct message end;
    struct message m;

    check(message_split(&body, "]", &events));
    message_read(body, &end);
    if (end.gap.reason.len > 0) {
        take_gap(r, &end);
    }
    while (message_split(&events, "}", &text)) {
        message_read(text, &m);
        if (!take_event(r, &m)) {
            return;
        }
    }
    keep_cursor(r, end.next);
    if (bytes_contain_text(body, "\"more\":false")) {
        take_live(r, end.next);
    }
    leave(r, false, r->live && !is_calm(r) ? 2000 : 100);
}

static bool take(struct sim_client *client, struct bytes *in)
{
    struct sim_map *r = (struct sim_map *)client;
    struct message m;
    struct bytes text;
    bool good;

    if (r->kind != MAP_STREAM && r->kind != MAP_PAGES) {
        return take_frame(r, in);
    }
    if (client->state == SIM_CLIENT_LISTENS) {
        if (!message_split(in, "\n\n", &text)) {
            return false;
        }
        take_message(r, text);
        return true;
    }
    if (!sim_way_http_response(in, &good, &text)) {
        return false;
    }
    client->state = SIM_CLIENT_LISTENS;
    if (!good) {
        message_read(text, &m);
        take_refusal(r, &m);
        return true;
    }
    r->subscribed = true;
    r->refusals = 0;
    sim_pace_subscribed(&r->pace);
    if (r->kind == MAP_PAGES) {
        take_page(r, text);
    }
    return true;
}

static const struct sim_way way = {.name = "a reader of values", .take = take};

static void send_request(struct sim_map *r)
{
    struct buffer *out = &r->client.all->out;

    note_request(r);
    if (r->kind == MAP_PAGES) {
        buffer_printf(out, "GET /event?limit=%d", 1 + (int)below(r, LIMIT_MAX));
    } else {
        uint64_t interval_ms = begin_pace(r);

        buffer_text(out, "GET /event/stream?live=true");
        if (interval_ms > 0) {
            buffer_printf(out, "&intervalMs=%" PRIu64, interval_ms);
        }
    }
    buffer_printf(out,
                  "&channel=%s%s%.*s HTTP/1.1\r\n"
                  "Host: h\r\nx-api-key: %s\r\n\r\n",
                  r->map.pattern,
                  r->cursor_len > 0 ? "&after=" : "",
                  (int)r->cursor_len,
                  r->cursor,
                  world_of(r)->key);
    sim_client_write(&r->client);
}

static void connect(struct sim_map *r, size_t node)
{
    struct sim_client *client = &r->client;
    struct world *w = world_of(r);

    r->subscribed = r->live = false;
    client->socket = world_connect(w, node, below(r, WORLD_SHARDS), client);
    if (client->socket == NULL) {
        client->next_ms = w->now_ms + 1 + below(r, 500);
        return;
    }
    if (!is_calm(r) &&
        below(r, (r->kind == MAP_PAGES ? 10 : 1) * ANEW_ONE_IN) == 0) {
        choose(r);
    }
    if (r->kind == MAP_PLAIN) {
        latest_resumes(&r->map,
                       node != client->node || w->nodes[node].run != r->run);
        r->run = w->nodes[node].run;
    }
    client->node = node;
    client->state = SIM_CLIENT_BEGINS;
    client->heard_ms = w->now_ms;
    client->slow_until_ms = 0;
    client->socket->asks_pages = r->kind == MAP_PAGES;
    if (r->kind == MAP_STREAM || r->kind == MAP_PAGES) {
        send_request(r);
    } else {
        sim_way_ws.begin(client);
    }
}

void sim_maps_init(struct sim_maps *all,
                   struct sim_clients *clients,
                   uint64_t seed,
                   bool resumes)
{
    static const enum sim_map_kind kinds[SIM_MAPS] = {MAP_AUDITOR,
                                                      MAP_CURSORS,
                                                      MAP_CURSORS,
                                                      MAP_PLAIN,
                                                      MAP_PLAIN,
                                                      MAP_STREAM,
                                                      MAP_STREAM,
                                                      MAP_PAGES};

    all->clients = clients->world->keeps_values ? clients : NULL;
    all->random = seed ^ UINT64_MAX / 5;
    for (size_t i = 0; all->clients != NULL && i < SIM_MAPS; i++) {
        struct sim_map *r = &all->list[i];

        r->all = all;
        r->kind = kinds[i] != MAP_PLAIN || resumes ? kinds[i] : MAP_CURSORS;
        r->client.all = clients;
        r->client.index = r->map.index = 5 * CLIENT_COUNT + i;
        r->client.way = &way;
        r->client.mask = 1 + below(r, UINT32_MAX);
        r->client.next_ms = 1; /* after the first clients_step() */
        buffer_init(&r->client.in, CLIENT_IN_BYTES_MAX);
        r->map.check = clients->check;
        r->map.plain = r->kind == MAP_PLAIN;
        choose(r);
    }
}

void sim_maps_pace(struct sim_maps *all, struct world *w, uint64_t seed)
{
    all->paced = true;
    all->pace_random = seed ^ UINT64_MAX / 11;
    if (splitmix_below(&all->pace_random, 2) == 0) {
        w->update_interval_ms = 300 + splitmix_below(&all->pace_random, 1700);
    }
}

void sim_maps_page(struct sim_maps *all,
                   size_t node,
                   const struct log_page_request *request,
                   const struct log_page *page)
{
    for (size_t i = 0; all->paced && i < SIM_MAPS; i++) {
        sim_pace_page(&all->list[i].pace, node, request, page);
    }
}

void sim_maps_done(struct sim_maps *all)
{
    for (size_t i = 0; all->clients != NULL && i < SIM_MAPS; i++) {
        buffer_done(&all->list[i].client.in);
    }
}

static void step(struct sim_map *r)
{
    struct sim_client *client = &r->client;
    uint64_t now_ms = world_of(r)->now_ms;

    if (client->state == SIM_CLIENT_AWAY) {
        if (now_ms >= client->next_ms && r->kind != MAP_AUDITOR) {
            connect(r, below(r, world_of(r)->count));
        }
    } else if (now_ms >= client->heard_ms + DEAF_MS) {
        leave(r, true, 100);
    } else if (is_calm(r)) {
        client->slow_until_ms = 0;
    } else if (below(r, LEAVE_ONE_IN) == 0) {
        leave(r, below(r, 2) == 0, below(r, 3) == 0 ? 15000 : 1000);
    } else if (below(r, SLOW_ONE_IN) == 0) {
        client->slow_until_ms = now_ms + below(r, 8000);
    }
}

void sim_maps_step(struct sim_maps *all)
{
    for (size_t i = 0; all->clients != NULL && i < SIM_MAPS; i++) {
        step(&all->list[i]);
    }
}

static bool is_settled(struct sim_map *r, char ret[CHECK_TEXT_BYTES])
{
    bool connected =
        r->subscribed && r->client.state != SIM_CLIENT_AWAY &&
        r->client.socket->other->run == world_of(r)->nodes[r->client.node].run;

    if (!latest_is_final(&r->map, ret)) {
        return false;
    }
    snprintf(ret, CHECK_TEXT_BYTES, "map %zu has yet to read", r->map.index);
    return r->kind == MAP_PAGES || (connected && (r->live || r->map.plain));
}

static bool audit(struct sim_maps *all, char ret[CHECK_TEXT_BYTES])
{
    struct sim_map *r = &all->list[0];
    struct check *c = r->map.check;

    if (latest_awaits_repair(c)) {
        /* Only a snapshot from after the repair is a new one. */
        if (r->client.state != SIM_CLIENT_AWAY && r->live) {
            leave(r, false, 1);
        }
        snprintf(ret, CHECK_TEXT_BYTES, "a damaged value is not repaired");
        return false;
    }
    if (all->audited_count != c->fact_count) {
        all->audited_count = c->fact_count;
        all->audits = 0;
    }
    if (r->client.state != SIM_CLIENT_AWAY && r->live) {
        if (!latest_is_final(&r->map, ret)) {
            if (latest_may_await_scrub(&r->map) ||
                latest_awaits_expiry(&r->map)) {
                return false;
            }
            check_wrong(c, "in a new snapshot, %s", ret);
        }
        leave(r, false, 1);
        all->audits++;
    }
    if (all->audits == WORLD_VALUE_NAMESPACES * c->world->count) {
        return true;
    }
    if (r->client.state == SIM_CLIENT_AWAY) {
        choose(r);
        r->map.pattern = wildcards[all->audits % WORLD_VALUE_NAMESPACES];
        connect(r, all->audits / WORLD_VALUE_NAMESPACES);
    }
    snprintf(ret, CHECK_TEXT_BYTES, "a new snapshot does not end");
    return false;
}

bool sim_maps_settled(struct sim_maps *all, char ret[CHECK_TEXT_BYTES])
{
    bool settled = all->clients == NULL || audit(all, ret);

    for (size_t i = 1; all->clients != NULL && i < SIM_MAPS; i++) {
        char text[CHECK_TEXT_BYTES];

        if (!is_settled(&all->list[i], text)) {
            memcpy(ret, text, sizeof(text));
            settled = false;
        }
    }
    return settled;
}
