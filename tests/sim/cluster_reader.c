/* SPDX-License-Identifier: Apache-2.0 */
/* Each connection goes to a random node, with the reader's last cursor. */
#include "tests/sim/cluster_reader.h"

#include "base/check.h"
#include "base/splitmix.h"
#include "tests/sim/cluster_fold.h"

#include <inttypes.h>

#define LEAVE_ONE_IN 300 /* steps */
#define ANEW_ONE_IN 20   /* connections */
#define NEW_STREAM_ONE_IN 4
#define DEAF_MS 20000
#define LAG_WAIT_MS 4900 /* five seconds on a fast clock */
#define LIMIT_MAX 20
#define NUMBERS_MAX 4096

/* The events of one page or batch. */
struct numbers {
    size_t count;
    uint64_t list[NUMBERS_MAX];
};

static uint64_t below(struct sim_reader *r, uint64_t bound)
{
    return splitmix_below(&r->all->random, bound);
}

static void add_number(struct sim_reader *r,
                       struct numbers *n,
                       struct bytes text)
{
    uint64_t number = check_number(text);

    check(n->count < NUMBERS_MAX);
    n->list[n->count++] = number;
    sim_filter_given(r->view.check, &r->view.filter, r->client.node, number);
}

static void move_to(struct sim_reader *r, struct bytes cursor)
{
    r->view.at = (struct vector){0};
    r->cursor_len = cursor.len;
    if (cursor.len > 0) {
        check(fold_parse(r->view.check, cursor, &r->view.at) == 0);
        memcpy(r->cursor, cursor.data, cursor.len);
    }
}

/* Checks the events that came between the positions `from` and `to`. */
static void check_span(struct sim_reader *r,
                       const struct vector *from,
                       const struct vector *to,
                       const struct numbers *n,
                       bool has_gap)
{
    struct check *c = r->view.check;
    size_t found = 0;

    for (size_t i = 0; i < c->event_count; i++) {
        const struct check_event *e = &c->events[i];
        bool given = false;

        if (e->sequence <= vector_get(from, e->origin) ||
            e->sequence > vector_get(to, e->origin) ||
            !r->view.matches[c->facts[e->number].channel]) {
            continue;
        }
        for (size_t k = 0; k < n->count; k++) {
            given |= n->list[k] == e->number;
        }
        found += given;
        if (!given && view_is_owed(&r->view, e) && !has_gap &&
            sim_filter_passes(c, &r->view.filter, e->number)) {
            check_wrong(c,
                        "reader %zu (%s) at node %zu missed event %" PRIu64,
                        r->client.index,
                        r->view.pattern,
                        r->client.node,
                        e->number);
        }
    }
    if (found < n->count) {
        check_wrong(c,
                    "reader %zu (%s) at node %zu got an event twice, or from "
                    "outside its cursors",
                    r->client.index,
                    r->view.pattern,
                    r->client.node);
    }
}

static void take_page(struct sim_reader *r, struct bytes body)
{
    struct vector before = r->view.at;
    bool first = r->cursor_len == 0;
    struct numbers n = {0};
    struct bytes events;
    struct bytes text;
    struct message m;

    check(message_split(&body, "]", &events));
    while (message_split(&events, "\"event\":", &text)) {
        add_number(r, &n, events);
    }
    if (n.count > r->limit) {
        sim_client_wrong(&r->client, "more than it asked for", body);
    }
    message_read(body, &m);
    move_to(r, m.previous);
    if (!first) {
        check_span(r,
                   &r->view.at,
                   &before,
                   &n,
                   m.gap.reason.len > 0 &&
                       !bytes_equal_text(m.gap.reason, "erased"));
        r->all->pages++;
    }
}

static void take_batch(struct sim_reader *r, struct bytes data, struct bytes id)
{
    const struct check *c = r->view.check;
    struct vector from = r->view.at;
    struct numbers n = {0};
    struct bytes events;
    struct bytes text;

    check(message_split(&data, "\"events\":[", &text));
    check(message_split(&data, "]", &events));
    while (message_split_item(&events, ',', &text)) {
        add_number(r, &n, text);
    }
    add_number(r, &n, events);
    for (size_t i = 0; i < n.count; i++) {
        if (r->ended && (i > 0 || r->kind == READER_UNTIL)) {
            sim_client_wrong(&r->client, "an event after an end", id);
        }
        check(n.list[i] > 0 && n.list[i] <= c->fact_count);
        r->ended = c->facts[n.list[i]].end;
    }
    if (r->ended != message_split(&data, "\"end\":true", &text)) {
        sim_client_wrong(&r->client, "a batch has the wrong end mark", id);
    }
    move_to(r, id);
    check_span(r, &from, &r->view.at, &n, false);
    r->all->batches++;
}

/* With `until`, the message also comes early, ahead of the end. */
static void take_live(struct sim_reader *r, const struct message *m)
{
    static const struct numbers none;
    struct vector at;

    if (r->live) {
        sim_client_wrong(&r->client, "is live twice", m->text);
    }
    r->live = true;
    check(fold_parse(r->view.check, m->cursor, &at) == 0);
    check_span(r, &r->view.at, &at, &none, false);
    if (r->kind == READER_LIVE) {
        check_span(r, &r->view.at, &r->shown, &none, false);
    }
}

/* The number of the channel's last stored event up to `until`, or 0. */
static uint64_t last_until(const struct sim_reader *r,
                           uint64_t origin,
                           uint64_t until)
{
    struct check *c = r->view.check;
    size_t first;
    size_t end;
    const struct check_origin *o =
        check_between(c, origin, 0, until, &first, &end);

    while (end-- > first) {
        const struct check_event *e = &c->events[o->events[end]];

        if (e->had != 0 && r->view.matches[c->facts[e->number].channel]) {
            return e->number;
        }
    }
    return 0;
}

/* Evicted events count at the place of their stand-in, which can follow the
 * next stream's first event. Their end is then beyond the first cursor. */
static bool has_evicted_end(const struct sim_reader *r,
                            const struct vector_entry *at)
{
    struct check *c = r->view.check;
    const struct disk *d = &c->world->nodes[r->client.node].disk;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *s = &d->records[i];
        uint64_t last;

        if (s->origin != at->origin || s->sequence <= at->sequence) {
            continue;
        }
        last = last_until(r, s->origin, s->sequence);
        return s->gone && last != 0 && c->facts[last].end;
    }
    return false;
}

/* The first cursor may pass only streams that have ended, and with `complete`
 * no event at all. The end is the channel's last event of some origin. */
static void check_start(struct sim_reader *r)
{
    struct check *c = r->view.check;
    uint64_t passed = 0;
    bool ended = false;

    for (size_t i = 0; i < r->view.at.count; i++) {
        const struct vector_entry *at = &r->view.at.entries[i];
        uint64_t last = last_until(r, at->origin, at->sequence);

        passed = last != 0 ? last : passed;
        ended |= (last != 0 && c->facts[last].end) || has_evicted_end(r, at);
    }
    if (passed != 0 && (r->complete || !ended)) {
        check_wrong(c,
                    "reader %zu (%s) at node %zu begins after event %" PRIu64
                    " without a gap",
                    r->client.index,
                    r->view.pattern,
                    r->client.node,
                    passed);
    }
    r->from_start = false;
}

static void take_message(struct sim_reader *r, struct bytes text)
{
    struct bytes rest = text;
    struct bytes id = {0};
    struct bytes head;
    struct message m;

    if (message_split(&rest, "id: ", &head) && !bytes_split(&rest, '\n', &id)) {
        id = rest;
    }
    message_read(text, &m);
    check_tell(r->view.check,
               r->client.node,
               "reader %zu gets %.*s",
               r->client.index,
               (int)(text.len < 13 ? text.len : 13),
               (const char *)text.data);
    if (bytes_starts_with(text, bytes_text("event: events\n"))) {
        take_batch(r, text, id);
    } else if (bytes_starts_with(text, bytes_text("event: live\n"))) {
        take_live(r, &m);
    } else if (bytes_starts_with(text, bytes_text("event: end\n"))) {
        if (r->kind != READER_UNTIL || !r->live) {
            sim_client_wrong(&r->client, "an end that is not due", m.text);
        }
        move_to(r, m.cursor);
        r->all->ends++;
        sim_client_disconnect(&r->client, false);
        r->client.next_ms = r->view.check->world->now_ms + below(r, 300);
    } else if (id.len > 0) {
        move_to(r, id); /* the start, or a gap */
        if (r->from_start) {
            check_start(r);
        }
    }
}

/* A page of older events waits for those that its cursor covers, but not in a
 * node that is leaving. */
static bool has_waited(const struct sim_reader *r)
{
    return r->kind == READER_BACKWARDS &&
           !vector_covers(&r->shown, &r->view.at) &&
           (r->client.socket->other->drained ||
            r->view.check->world->now_ms >= r->view.asked_ms + LAG_WAIT_MS);
}

/* The cursor may be of a machine that is lost or out of reach. A node gives up
 * a page if a repair adds an event to it. */
static bool may_be_refused(const struct sim_reader *r, struct bytes error_type)
{
    if (bytes_equal_text(error_type, "UnknownCursorError")) {
        return !r->known;
    }
    if (bytes_equal_text(error_type, "ServiceUnavailable")) {
        return has_waited(r);
    }
    return bytes_equal_text(error_type, "LimitExceededError") &&
           r->kind == READER_BACKWARDS &&
           r->view.check->world->mended != r->mended;
}

static void take_refusal(struct sim_reader *r, struct bytes body)
{
    struct message m;

    message_read(body, &m);
    if (!sim_client_is_sent_away(&r->client, body) &&
        !may_be_refused(r, m.error_type)) {
        sim_client_wrong(&r->client, "a read is refused", body);
    }
}

static bool take(struct sim_client *client, struct bytes *in)
{
    struct sim_reader *r = (struct sim_reader *)client;
    struct bytes text;
    bool good;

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
        take_refusal(r, text);
    } else if (r->kind == READER_BACKWARDS) {
        take_page(r, text);
    } else {
        return true;
    }
    sim_client_disconnect(client, false);
    client->next_ms = client->all->world->now_ms + below(r, 200);
    return true;
}

static const struct sim_way way = {.name = "a reader", .take = take};

static void choose_pattern(struct sim_reader *r)
{
    static const char *const wildcards[] = {"/quorum/*", "/disk/*", "/short/*"};

    view_new(&r->view,
             r->kind != READER_UNTIL && below(r, 3) == 0
                 ? wildcards[below(r, 3)]
                 : world_channels[below(r, WORLD_CHANNELS)],
             VIEW_PAST);
    r->view.filter = sim_filter_draw(r->view.check);
    r->cursor_len = 0;
}

static void send_request(struct sim_reader *r)
{
    struct buffer *out = &r->client.all->out;
    bool pages = r->kind == READER_BACKWARDS;
    const char *start = "last=3";

    r->from_start =
        r->kind == READER_UNTIL && r->cursor_len == 0 && below(r, 4) > 0;
    if (r->from_start) {
        r->complete = below(r, 2) == 0;
        start = r->complete ? "complete=true" : "all=true";
    }
    r->limit = 1 + below(r, LIMIT_MAX);
    if (pages) {
        buffer_printf(out, "GET /event?limit=%zu", r->limit);
    } else {
        buffer_text(out, "GET /event/stream?batch=true&live=true");
    }
    sim_filter_print_query(&r->view.filter, out);
    buffer_printf(out,
                  "&channel=%s%s&%s%.*s HTTP/1.1\r\n"
                  "Host: h\r\nx-api-key: %s\r\n\r\n",
                  r->view.pattern,
                  r->kind == READER_UNTIL ? "&until=end" : "",
                  r->cursor_len == 0 ? start
                  : pages            ? "before="
                                     : "after=",
                  (int)r->cursor_len,
                  r->cursor,

                  r->client.all->world->key);
    sim_client_write(&r->client);
}

static void connect(struct sim_reader *r)
{
    struct sim_client *client = &r->client;
    struct world *w = client->all->world;

    client->node = below(r, w->count);
    client->socket =
        world_connect(w, client->node, below(r, WORLD_SHARDS), client);
    if (client->socket == NULL) {
        client->next_ms = w->now_ms + 1 + below(r, 500);
        return;
    }
    if (r->cursor_len == 0 ||
        below(r, r->kind == READER_UNTIL ? NEW_STREAM_ONE_IN : ANEW_ONE_IN) ==
            0) {
        choose_pattern(r);
    }
    client->socket->asks_pages = r->kind == READER_BACKWARDS;
    client->state = SIM_CLIENT_BEGINS;
    client->heard_ms = w->now_ms;
    r->view.node = client->node;
    r->view.asked_ms = w->now_ms;
    r->shown = w->nodes[client->node].walked;
    r->mended = w->mended;
    r->known = view_knows(&r->view, client->node);
    r->live = r->ended = false;
    send_request(r);
}

void sim_readers_init(struct sim_readers *all,
                      struct sim_clients *clients,
                      uint64_t seed,
                      bool on)
{
    all->on = clients->marks_ends = on;
    all->random = ~seed;
    for (size_t i = 0; on && i < READER_KINDS; i++) {
        struct sim_reader *r = &all->readers[i];

        r->all = all;
        r->kind = (enum sim_reader_kind)i;
        r->client.all = clients;
        r->client.index = 3 * CLIENT_COUNT + i;
        r->client.way = &way;
        r->client.next_ms = 1; /* after the first clients_step() */
        buffer_init(&r->client.in, CLIENT_IN_BYTES_MAX);
        view_init(&r->view, clients->check, r->client.index);
    }
}

void sim_readers_done(struct sim_readers *all)
{
    for (size_t i = 0; all->on && i < READER_KINDS; i++) {
        buffer_done(&all->readers[i].client.in);
        view_done(&all->readers[i].view);
    }
}

void sim_readers_step(struct sim_readers *all)
{
    for (size_t i = 0; all->on && i < READER_KINDS; i++) {
        struct sim_reader *r = &all->readers[i];
        uint64_t now_ms = r->client.all->world->now_ms;

        if (r->client.state == SIM_CLIENT_AWAY) {
            if (now_ms >= r->client.next_ms) {
                connect(r);
            }
        } else if (now_ms >= r->client.heard_ms + DEAF_MS ||
                   below(r, LEAVE_ONE_IN) == 0) {
            sim_client_disconnect(&r->client, below(r, 2) == 0);
        }
    }
}
