/* SPDX-License-Identifier: Apache-2.0 */
/* The clients use the connections of cluster_client, without its views. */
#include "tests/sim/cluster_resume.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "proto/ws/ws_frame.h"
#include "tests/lib/user_token.h"
#include "tests/sim/cluster_access.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_gone.h"
#include "tests/sim/cluster_order.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* One in so many steps. */
#define LEAVE_ONE_IN 700
#define SLOW_ONE_IN 900
#define SWALLOW_ONE_IN 900
#define SAVE_ONE_IN 3

#define REPEAT_MS 5000 /* of events can come twice, says the README */

/* Steps of 10 ms in which news must reach a disk, or cross a working link. */
#define NEWS_STEPS 150

/* The same if lost machines may still count as homes. */
#define MOVE_STEPS 500

/* A link that is full for so long can make a lookup time out. */
#define CONGESTED_STEPS 25

static uint64_t below(struct sim_resume *r, uint64_t bound)
{
    return splitmix_below(&r->random, bound);
}

static void forget(struct sim_resume_client *c)
{
    size_t count = c->all->clients->check->fact_max + 1;

    c->due_after = UINT64_MAX;
    c->at.count = 0;
    c->visited = c->abandoned = 0;
    c->client.ever_denied = false;
    c->asked = c->subscribed = false;
    memset(c->seen, 0, count * sizeof(c->seen[0]));
    memset(c->losses, SIM_RESUME_OWED, count);
    c->news = (struct sim_resume_news){0};
    c->hidden_by = (struct excuse_fault){0};
}

/* It becomes another client, and so does its other tab. */
static void choose(struct sim_resume_client *c)
{
    static const char *const patterns[] = {
        "/quorum/*", "/quorum/a", "/disk/*", "/disk/a", "/memory/a"};
    uint8_t id[16];

    splitmix_uuid(&c->all->random, id);
    text_uuid(id, c->id);
    c->pattern = patterns[below(c->all, sizeof(patterns) / sizeof(*patterns))];
    c->filter = sim_filter_draw(c->all->clients->check);
    forget(c);
    if (c->tab != NULL) {
        if (c->tab->client.state != SIM_CLIENT_AWAY) {
            sim_client_disconnect(&c->tab->client, false);
        }
        memcpy(c->tab->id, c->id, sizeof(c->id));
        c->tab->pattern = c->pattern;
        c->tab->filter = c->filter;
        forget(c->tab);
    }
}

static bool matches(const struct sim_resume_client *c, uint64_t number)
{
    const struct check *check = c->all->clients->check;
    const char *channel = world_channels[check->facts[number].channel];

    return strncmp(channel, c->pattern, strcspn(c->pattern, "*")) == 0 &&
           sim_filter_passes(check, &c->filter, number);
}

/* Count for how long each link has had more to carry than its socket takes. */
static void note_congestion(struct sim_resume *r)
{
    const struct world *w = r->clients->world;
    bool full[WORLD_NODES_MAX][WORLD_NODES_MAX] = {{false}};

    list_each(entry, &w->sockets)
    {
        const struct net_socket *s =
            list_entry(entry, struct net_socket, entry);

        if (s->role == NET_HUB && s->open && s->wants_room &&
            s->run == w->nodes[s->node].run &&
            s->other->run == w->nodes[s->other->node].run) {
            full[s->node][s->other->node] = full[s->other->node][s->node] =
                true;
        }
    }
    for (size_t a = 0; a < w->count; a++) {
        for (size_t b = 0; b < w->count; b++) {
            r->congested[a][b] = full[a][b] ? r->congested[a][b] + 1 : 0;
        }
    }
}

/* The nodes that `node` has no working link with, a bit each. */
static unsigned unreached(const struct sim_resume *r, size_t node)
{
    const struct check *check = r->clients->check;
    unsigned bits = 0;

    for (size_t peer = 0; peer < check->world->count; peer++) {
        bool works = r->congested[node][peer] < CONGESTED_STEPS &&
                     order_hears(check, node, peer, r->stepped_ms) &&
                     order_hears(check, peer, node, r->stepped_ms);

        bits |= (unsigned)(peer != node && !works) << peer;
    }
    return bits;
}

static bool saves(const struct world *w, size_t node)
{
    return world_runs(w, node) && w->nodes[node].paused_until_ms <= w->now_ms &&
           w->nodes[node].disk.fault == DISK_GOOD;
}

/* All nodes, or all but one, that save and reach each other; otherwise 0. */
static unsigned contact_of(const struct sim_resume *r)
{
    const struct world *w = r->clients->world;

    for (size_t absent = w->count + 1; absent-- > 0;) {
        unsigned nodes = ((1u << w->count) - 1) & ~(1u << absent);
        bool works = true;

        for (size_t i = 0; works && i < w->count; i++) {
            works =
                i == absent || (saves(w, i) && (unreached(r, i) & nodes) == 0);
        }
        if (works) {
            return nodes;
        }
    }
    return 0;
}

static bool is_at_last_node(const struct sim_resume_client *c, unsigned nodes)
{
    const struct sim_resume_news *news = &c->news;
    const struct world_node *n = &c->all->clients->world->nodes[news->node];

    return (nodes >> news->node & 1) != 0 && news->identity != 0 &&
           news->identity == n->identity &&
           (news->run == n->run || news->saving >= NEWS_STEPS);
}

static bool must_know(const struct sim_resume_client *c, size_t node)
{
    return is_at_last_node(c, 1u << node) ||
           (unsigned)__builtin_popcount(unreached(c->all, node)) <
               c->news.copies;
}

/* Any change of the contact starts the time for sharing again. */
static void spread_news(struct sim_resume_client *c,
                        bool changed,
                        unsigned lost)
{
    const struct world *w = c->all->clients->world;
    struct sim_resume_news *news = &c->news;
    unsigned contact = c->all->contact;
    unsigned count = (unsigned)__builtin_popcount(contact);
    bool reached;

    news->copies -= smaller(news->copies, lost);
    news->saving += is_at_last_node(c, UINT_MAX) && saves(w, news->node);
    reached = is_at_last_node(c, contact) || w->count - count < news->copies;
    news->sharing = reached && !changed && lost == 0 ? news->sharing + 1 : 0;
    if (news->sharing >= (c->all->replaced ? MOVE_STEPS : NEWS_STEPS)) {
        bool everywhere = w->count <= 3 && !c->all->replaced;

        news->copies =
            larger(news->copies, everywhere ? count : smaller(count, 2u));
    }
    if (c->asked) {
        c->known &= must_know(c, c->client.node);
        c->unreached |= unreached(c->all, c->client.node);
    }
}

static void follow_cluster(struct sim_resume *r)
{
    const struct world *w = r->clients->world;
    unsigned before = r->contact;
    unsigned lost = 0;

    for (size_t i = 0; i < w->count; i++) {
        lost +=
            r->identities[i] != 0 && r->identities[i] != w->nodes[i].identity;
        r->identities[i] = w->nodes[i].identity;
    }
    r->replaced |= lost > 0;
    note_congestion(r);
    r->contact = contact_of(r);
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        spread_news(&r->list[i], r->contact != before, lost);
    }
}

static bool is_lost_at(const struct check *check,
                       unsigned nodes,
                       const struct check_event *e)
{
    for (size_t i = 0; i < check->world->count; i++) {
        if ((nodes >> i & 1) != 0 && check_has_left(check, i, e)) {
            return true;
        }
    }
    return (e->damaged & nodes) != 0 ||
           check_has_aged(check, e, WORLD_LOG_AGE_MS);
}

/* Whether the event is gone from a node that may have moved the client past it.
 * An earlier node can still run an abandoned subscribe, and a subscription that
 * seems connected passes the events that its node skips. A lost event also
 * hides its retries. */
static bool is_gone(const struct sim_resume_client *c, uint64_t number)
{
    const struct check *check = c->all->clients->check;
    const struct check_fact *fact = &check->facts[number];

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *e = &check->events[fact->names[i]];

        if (is_lost_at(check, c->abandoned | 1u << c->client.node, e) ||
            (e->skipped & c->visited) != 0) {
            return true;
        }
    }
    return false;
}

static bool is_owed(const struct sim_resume_client *c, uint64_t number)
{
    return number > c->due_after && c->seen[number] == 0 &&
           c->losses[number] == SIM_RESUME_OWED && matches(c, number);
}

/* Whether the client has got a later event from the origin of each copy. What
 * happens afterwards cannot be the reason why it lacks this one. */
static bool has_passed(const struct sim_resume_client *c, uint64_t number)
{
    const struct check *check = c->all->clients->check;
    const struct check_fact *fact = &check->facts[number];

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *e = &check->events[fact->names[i]];

        if (e->sequence > vector_get(&c->at, e->origin)) {
            return false;
        }
    }
    return fact->name_count > 0;
}

/* Call it before the client passes the event or leaves its node. */
static void note_gone(struct sim_resume_client *c, uint64_t number)
{
    if ((is_owed(c, number) || c->losses[number] == SIM_RESUME_UNKNOWN) &&
        !has_passed(c, number) && is_gone(c, number)) {
        c->losses[number] = SIM_RESUME_GONE;
    }
}

static void pass_to(struct sim_resume_client *c, const struct check_event *e)
{
    const struct check *check = c->all->clients->check;
    size_t first;
    size_t end;
    const struct check_origin *o = check_between(check,
                                                 e->origin,
                                                 vector_get(&c->at, e->origin),
                                                 e->sequence,
                                                 &first,
                                                 &end);

    for (; first < end; first++) {
        note_gone(c, check->events[o->events[first]].number);
    }
    (void)vector_raise(&c->at, e->origin, e->sequence);
}

/* The client or its other tab, `asker`, has got subscribe_success. */
static void begin_at(struct sim_resume_client *c,
                     const struct sim_resume_client *asker)
{
    const struct check *check = c->all->clients->check;

    /* A denial ends the right to resume, whenever other nodes learn of it. */
    if (c->due_after == UINT64_MAX || c->client.ever_denied) {
        c->due_after = check->fact_count;
    }
    for (uint64_t n = 1; !asker->known && n <= check->fact_count; n++) {
        if (is_owed(c, n) && !has_passed(c, n)) {
            c->losses[n] = SIM_RESUME_UNKNOWN;
            c->hidden_by = asker->hidden_by;
        }
    }
    c->news = (struct sim_resume_news){
        .node = asker->client.node,
        .identity = check->world->nodes[asker->client.node].identity,
        .run = asker->run,
        .ms = check->world->now_ms,
        .copies = c->news.copies};
}

static void send_frame(struct sim_resume_client *c,
                       enum ws_frame_opcode opcode,
                       struct bytes payload)
{
    ws_frame_append(&c->client.all->out, opcode, payload, &c->client.mask);
    sim_client_write(&c->client);
}

static void subscribe(struct sim_resume_client *c)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = CLIENT_OUT_BYTES_MAX};
    char id[TEXT_UUID_LEN + 1] = "1";
    uint8_t random[16];

    if (below(c->all, 2) == 0) {
        splitmix_uuid(&c->all->random, random);
        text_uuid(random, id);
    }
    memcpy(c->sent_id, c->by == SIM_RESUME_BY_ID ? c->id : id, sizeof(id));
    buffer_printf(&out,
                  "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"%s\","
                  "\"authorization\":{",
                  c->sent_id,
                  c->pattern);
    if (c->by == SIM_RESUME_BY_VALUE) {
        buffer_printf(&out, "\"weir-resume\":\"%s\",", c->id);
    }
    if (c->by == SIM_RESUME_BY_USER || c->client.user != NULL) {
        buffer_text(&out, "\"authorization\":\"");
        user_token(c->id, &out);
    } else {
        buffer_printf(&out, "\"x-api-key\":\"%s", c->client.all->world->key);
    }
    buffer_text(&out, "\"}");
    sim_filter_print_member(&c->filter, ",", &out);
    buffer_text(&out, "}");
    c->known = must_know(c, c->client.node);
    c->unreached = unreached(c->all, c->client.node);
    c->visited |= 1u << c->client.node;
    c->asked = true;
    c->asked_ms = c->client.all->world->now_ms;
    send_frame(c, WS_FRAME_TEXT, buffer_view(&out));
}

static void unsubscribe(struct sim_resume_client *c)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = CLIENT_OUT_BYTES_MAX};

    buffer_printf(&out, "{\"type\":\"unsubscribe\",\"id\":\"%s\"}", c->sent_id);
    c->unsubscribed = true;
    send_frame(c, WS_FRAME_TEXT, buffer_view(&out));
}

/* Look for a fault that can have kept the client's record from its node: on the
 * way to a copy during the subscribe, at the node of its last subscribe, or on
 * a disk with a copy, which can be any. */
static bool find_hiding_fault(struct sim_resume_client *c)
{
    const struct excuse_fault faults[] = {
        excuse_since(
            FAULT_BEHIND, 1u << c->client.node | c->unreached, c->asked_ms),
        excuse_since(FAULT_BEHIND, 1u << c->news.node, c->news.ms),
        excuse_since(FAULT_LOST_DISK, EXCUSE_ANY_NODE, c->news.ms),
    };

    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        if (excuse_struck(faults[i]) != 0) {
            c->hidden_by = faults[i];
            return true;
        }
    }
    return false;
}

static void take_success(struct sim_resume_client *c)
{
    struct check *check = c->client.all->check;

    if (!c->known && c->news.identity != 0) {
        c->known = !find_hiding_fault(c);
    }

    check_tell(check,
               c->client.node,
               "client %zu (%s) %s",
               c->client.index,
               c->pattern,
               c->known ? "resumes" : "may start with new events");
    begin_at(c, c);
    if (c->tab != NULL) {
        begin_at(c->tab, c);
    }
    if (!c->known) {
        c->new_ms = c->asked_ms;
        c->new_node = c->client.node;
    }
    c->all->resumed += c->known;
    c->asked = false;
    c->subscribed = true;
    c->event_ms = check->world->now_ms;
}

/* Events count as confirmed once the client has responded to pings for
 * REPEAT_MS more, while all nodes were in contact. A node cannot confirm what
 * the client got elsewhere until it has those events too. */
static void note_confirmed(struct sim_resume_client *c)
{
    const struct world *w = c->client.all->world;

    if (!c->subscribed || c->client.state == SIM_CLIENT_AWAY || c->swallows ||
        c->unsubscribed || c->client.slow_until_ms > w->now_ms ||
        c->run != w->nodes[c->client.node].run ||
        !vector_covers(&w->nodes[c->client.node].walked, &c->at) ||
        c->all->contact != (1u << w->count) - 1) {
        c->steady_ms = w->now_ms;
    } else if (w->now_ms >= c->steady_ms + REPEAT_MS) {
        c->confirmed_ms = w->now_ms - REPEAT_MS;
    }
}

/* Whether the client got the event, and may then have started anew at a node
 * that still lacked it. Later resumes continue from that position. */
static bool started_before(const struct sim_resume_client *c, uint64_t number)
{
    const struct check *check = c->client.all->check;
    uint64_t shown_ms =
        check->events[check->facts[number].names[0]].shown_ms[c->new_node];

    return c->seen[number] <= c->new_ms &&
           (shown_ms == 0 || shown_ms >= c->new_ms);
}

/* A subscribe by user may be a new tab, which gets the user's oldest position.
 */
static bool may_repeat(const struct sim_resume_client *c, uint64_t number)
{
    if (c->seen[number] > c->asked_ms || c->phase == SIM_RESUME_EXACT) {
        return false;
    }
    return c->seen[number] >= c->confirmed_ms || c->by == SIM_RESUME_BY_USER ||
           excuse_caution_at(c->client.all->check, c->visited) ||
           excuse_harm(c->hidden_by,
                       !c->known || started_before(c, number),
                       "a node cannot reach a client's resume record");
}

/* A publish that was retried can be stored more than once. */
static void take_event(struct sim_resume_client *c, const struct message *m)
{
    struct check *check = c->client.all->check;
    uint64_t number = check_number(m->event);
    bool again;

    sim_filter_given(check, &c->filter, c->client.node, number);
    if (number == 0 || number > check->fact_count || !matches(c, number)) {
        sim_client_wrong(&c->client, "an event of another channel", m->text);
        return;
    }
    gone_delivered(check, c->client.node, number, NULL, c->asked_ms);
    sim_client_received(&c->client, c->pattern, number, true);
    again = c->seen[number] != 0 && check->facts[number].name_count == 1;
    if (again && !may_repeat(c, number)) {
        sim_client_wrong(&c->client, "a resumed event twice", m->text);
    }
    check_tell(check,
               c->client.node,
               "client %zu sees event %" PRIu64,
               c->client.index,
               number);
    if (again) { /* its node has yet to reach what it got earlier */
        c->steady_ms = check->world->now_ms;
    }
    c->all->repeated += again;
    c->seen[number] = check->world->now_ms;
    if (check->facts[number].name_count == 1) {
        pass_to(c, &check->events[check->facts[number].names[0]]);
    }
    c->event_ms = check->world->now_ms;
}

static void take_text(struct sim_resume_client *c, struct bytes text)
{
    struct message m;

    message_read(text, &m);
    if (bytes_equal_text(m.type, "connection_ack")) {
        subscribe(c);
    } else if (bytes_equal_text(m.type, "subscribe_success")) {
        take_success(c);
    } else if (bytes_equal_text(m.type, "data")) {
        take_event(c, &m);
    } else if (sim_access_is_denial(&c->client, text) ||
               sim_access_is_outage(&c->client, text)) {
        sim_client_disconnect(&c->client, false);
    } else if (!bytes_equal_text(m.type, "ka")) {
        sim_client_wrong(&c->client, "an unexpected message", text);
    }
}

static bool take(struct sim_client *client, struct bytes *in)
{
    struct sim_resume_client *c = (struct sim_resume_client *)client;
    struct bytes payload;
    uint8_t first;

    if (client->state == SIM_CLIENT_BEGINS) {
        return sim_way_ws.take(client, in);
    }
    if (!sim_way_ws_frame(in, &first, &payload)) {
        return false;
    }
    if (c->swallows) {
        return true;
    }
    if ((first & 0x0f) == WS_FRAME_PING) {
        send_frame(c, WS_FRAME_PONG, payload);
    } else if ((first & 0x0f) == WS_FRAME_CLOSE ||
               (c->unsubscribed &&
                bytes_contain_text(payload, "unsubscribe_success"))) {
        (void)sim_access_is_denial(client, payload);
        sim_client_disconnect(client, false);
    } else if (!c->unsubscribed) {
        take_text(c, payload);
    }
    return true;
}

static const struct sim_way way = {.name = "a resuming WebSocket",
                                   .take = take};

void sim_resume_init(struct sim_resume *r,
                     struct sim_clients *clients,
                     uint64_t seed,
                     bool used)
{
    *r = (struct sim_resume){.clients = used ? clients : NULL, .random = ~seed};
    for (size_t i = 0; used && i < SIM_RESUME_CLIENTS; i++) {
        struct sim_resume_client *c = &r->list[i];

        c->all = r;
        c->client.all = clients;
        c->client.index = CLIENT_COUNT + i;
        c->client.way = &way;
        c->by =
            i < SIM_RESUME_BY_USER ? (enum sim_resume_by)i : SIM_RESUME_BY_USER;
        c->client.mask = 1 + below(r, UINT32_MAX);
        buffer_init(&c->client.in, CLIENT_IN_BYTES_MAX);
        c->seen =
            alloc_zero((clients->check->fact_max + 1) * sizeof(c->seen[0]));
        c->losses = alloc_zero(clients->check->fact_max + 1);
        if (i == SIM_RESUME_CLIENTS - 1 && below(r, 2) == 0) {
            c->tab = c - 1;
            c->tab->tab = c;
        }
        choose(c);
    }
}

void sim_resume_done(struct sim_resume *r)
{
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        buffer_done(&r->list[i].client.in);
        free(r->list[i].seen);
        free(r->list[i].losses);
    }
}

/* The client has lost its connection after it has asked to subscribe. */
static void leave(struct sim_resume_client *c)
{
    /* The old node may still start that subscription, at any time. */
    if (c->asked && !c->known) {
        choose(c);
    }
    c->abandoned |= (unsigned)c->asked << c->client.node;
    c->asked = c->subscribed = false;
    for (uint64_t n = 1; n <= c->all->clients->check->fact_count; n++) {
        note_gone(c, n);
    }
}

static void connect(struct sim_resume_client *c)
{
    struct sim_client *client = &c->client;
    struct world *w = client->all->world;
    size_t node = below(c->all, w->count);

    c->swallows = c->unsubscribed = false;
    c->shard = below(c->all, WORLD_SHARDS);
    client->socket = world_connect(w, node, c->shard, client);
    if (client->socket == NULL) {
        client->next_ms = w->now_ms + 1 + below(c->all, 500);
        return;
    }
    c->run = w->nodes[node].run;
    client->node = node;
    client->connection = ++client->all->connections;
    client->state = SIM_CLIENT_BEGINS;
    client->heard_ms = w->now_ms;
    client->slow_until_ms = 0;
    sim_way_ws.begin(client);
}

static void step_client(struct sim_resume_client *c)
{
    struct sim_client *client = &c->client;
    uint64_t now_ms = client->all->world->now_ms;

    if (client->state == SIM_CLIENT_AWAY) {
        if (c->asked || c->subscribed) {
            leave(c);
        }
        if (now_ms >= client->next_ms && !client->held) {
            connect(c);
        }
    } else if (now_ms >= client->heard_ms + sim_way_ws.deaf_ms &&
               now_ms >= client->slow_until_ms) {
        sim_client_disconnect(client, true);
    } else if (client->all->calm) {
        client->slow_until_ms = 0;
        if (c->swallows || c->unsubscribed) {
            sim_client_disconnect(client, true);
        }
    } else if (below(c->all, LEAVE_ONE_IN) == 0) {
        uint64_t how = below(c->all, 3);

        if (how == 2 && c->subscribed && !c->unsubscribed) {
            unsubscribe(c);
        } else {
            sim_client_disconnect(client, how == 0);
        }
    } else if (below(c->all, SLOW_ONE_IN) == 0) {
        client->slow_until_ms = now_ms + below(c->all, 12000);
    } else if (below(c->all, SWALLOW_ONE_IN) == 0) {
        c->swallows = true;
    }
}

static void step_node(struct sim_resume *r, struct world_node *n)
{
    if (!world_runs(n->world, n->index) ||
        n->paused_until_ms > n->world->now_ms) {
        return;
    }
    if (below(r, SAVE_ONE_IN) == 0) {
        world_shards_save(n);
    }
    if (n->has_news) {
        n->has_news = false;
        world_node_settle(n->world, n->index);
    }
}

void sim_resume_step(struct sim_resume *r)
{
    if (r->clients == NULL) {
        return;
    }
    for (size_t i = 0; i < r->clients->world->count; i++) {
        step_node(r, &r->clients->world->nodes[i]);
    }
    order_look(r->clients->check);
    follow_cluster(r);
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        note_confirmed(&r->list[i]);
        step_client(&r->list[i]);
    }
    r->stepped_ms = r->clients->world->now_ms;
}

/* Its protocol has no gaps, so it continues with the events that are left. */
static bool may_lack(struct sim_resume_client *c, const struct check_event *e)
{
    uint8_t *loss = &c->losses[e->number];

    note_gone(c, e->number);
    if (gone_may_lack(c->all->clients->check, e->number) ||
        *loss == SIM_RESUME_GONE ||
        check_is_on_lost_disks(c->all->clients->check, e) ||
        excuse_harm(c->hidden_by,
                    *loss == SIM_RESUME_UNKNOWN,
                    "a node cannot reach a client's resume record")) {
        *loss = SIM_RESUME_COUNTED;
    }
    return *loss == SIM_RESUME_COUNTED;
}

static bool is_pending(const struct sim_resume_client *c, uint64_t number)
{
    return c == NULL ||
           (c->seen[number] == 0 && c->losses[number] != SIM_RESUME_COUNTED);
}

/* The number of an event that the client is due and lacks; 0: none. */
static uint64_t lacks(struct sim_resume_client *c)
{
    const struct check *check = c->client.all->check;
    const struct disk *d = &check->world->nodes[c->client.node].disk;

    for (size_t i = 0; i < check->event_count; i++) {
        const struct check_event *e = &check->events[i];

        if (e->number > c->due_after && is_pending(c, e->number) &&
            is_pending(c->tab, e->number) && e->stored &&
            matches(c, e->number) &&
            (e->safe || disk_holds(d, e->origin, e->sequence)) &&
            !may_lack(c, e) && (c->tab == NULL || !may_lack(c->tab, e))) {
            return e->number;
        }
    }
    return 0;
}

/* What a client that has all its events is still to do; NULL: nothing. */
static const char *advance(struct sim_resume_client *c)
{
    const struct check *check = c->client.all->check;
    uint64_t quiet_ms = check->world->now_ms - c->event_ms;

    if (c->phase == SIM_RESUME_FAULTS) {
        sim_client_disconnect(&c->client, false);
        choose(c);
        if (c->tab != NULL) { /* which continues alone */
            c->tab->tab = NULL;
            c->tab = NULL;
            choose(c);
        }
        c->phase = SIM_RESUME_FRESH;
        return "subscribe with a new id";
    }
    if (c->phase == SIM_RESUME_EXACT || check->fact_count == c->due_after) {
        return quiet_ms < 200 ? "wait for its replay" : NULL;
    }
    if (quiet_ms >= REPEAT_MS) {
        sim_client_disconnect(&c->client, true);
        c->phase = SIM_RESUME_EXACT;
    }
    return "reconnect";
}

bool sim_resume_settled(struct sim_resume *r, char ret[CHECK_TEXT_BYTES])
{
    bool settled = true;

    for (size_t i = 0; r->clients != NULL && i < SIM_RESUME_CLIENTS; i++) {
        struct sim_resume_client *c = &r->list[i];
        const char *todo = "subscribe";
        uint64_t number = 0;

        if (c->subscribed && c->client.state != SIM_CLIENT_AWAY) {
            number = lacks(c);
            todo = number > 0 ? "get an event" : advance(c);
        }
        if (todo != NULL) {
            snprintf(ret,
                     CHECK_TEXT_BYTES,
                     "resuming client %zu (%s) has yet to %s (%" PRIu64 ")",
                     c->client.index,
                     c->pattern,
                     todo,
                     number);
            settled = false;
        }
    }
    return settled;
}
