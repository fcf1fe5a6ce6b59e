/* SPDX-License-Identifier: Apache-2.0 */
/* Up to three hubs, joined by a simulated network without delay or loss. */
#ifndef TESTS_LIB_HUB_WORLD_H
#define TESTS_LIB_HUB_WORLD_H

#include "base/check.h"
#include "base/event/event.h"
#include "base/guard.h"
#include "base/splitmix.h"
#include "cluster/hub/hub.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "tests/lib/hub_check.h"
#include "tests/lib/no_log.h"

#include <sodium.h>

#define NODES_MAX 3
#define SOCKETS_MAX 64
#define ROUNDS_MAX 200
#define NOON UINT64_C(1764000000000)

struct socket {
    size_t node;
    struct hub_link *link;
    struct socket *other;
    bool open;
};

struct node {
    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    struct hub *hub;
    struct vector have;
    struct issuer_set issuers; /* that it believes when it starts */
    uint64_t random;
    uint64_t starts;
    int64_t clock_ms; /* its clock is so far ahead */
    bool deaf;        /* nothing reaches it, and nothing leaves it */
    bool no_tcp;      /* connections to it are refused */
    size_t room;      /* of a socket, in one go; 0: all */
    uint32_t version; /* its only peer protocol; 0: the default */
    void (*on_survey)(void *node, uint64_t from, const struct peer_frame *f);
    size_t connects;
    size_t sent_bytes;                   /* on links */
    size_t counts[HUB_SEEDS_WANTED + 1]; /* of events */
    enum link_end end;                   /* of the last link */
};

struct world {
    struct node nodes[NODES_MAX];
    size_t count;
    struct moment now;
    struct socket sockets[SOCKETS_MAX];
    size_t socket_count;
    size_t members_max; /* 0: the default */
};

static inline uint64_t id(size_t node)
{
    return 0x100 + EVENT_COPIES_MAX * node;
}

static inline struct gossip_address address(size_t node)
{
    struct gossip_address a = {.port = 7946};

    a.ip[10] = 0xff;
    a.ip[11] = 0xff;
    a.ip[12] = 10;
    a.ip[15] = (uint8_t)(node + 1);
    return a;
}

static inline void have(void *context, struct vector *ret)
{
    const struct node *n = context;

    *ret = n->have;
}

/* The nodes have only vectors: what they are asked for has left their logs. */
static inline void skip(void *context,
                        uint64_t origin,
                        uint64_t from,
                        uint64_t to)
{
    struct node *n = context;

    (void)from;
    (void)vector_raise(&n->have, origin, to);
}

static inline void entropy(void *context, void *ret, size_t len)
{
    struct node *n = context;
    uint8_t *out = ret;

    for (size_t i = 0; i < len; i++) {
        out[i] = (uint8_t)splitmix_next(&n->random);
    }
}

static inline void start_with(struct world *w,
                              size_t node,
                              uint64_t identity,
                              const uint8_t secret[CLUSTER_SECRET_BYTES],
                              bool joins,
                              struct bytes table)
{
    struct node *n = &w->nodes[node];
    struct hub_options options = {
        .identity = identity,
        .run = node + 1 + NODES_MAX * n->starts++,
        .address = address(node),
        .urls = "https://a.example https://b.example",
        .secret = secret,
        .table = table,
        .joins = joins,
        .random_seed = node,
        .settings = hub_settings_default(),
        .replication = no_log(n),
        .context = n,
        .entropy = entropy,
        .on_survey = n->on_survey,
        .issuers = &n->issuers,
    };

    if (w->members_max > 0) {
        options.settings.membership.members_max = w->members_max;
    }
    if (n->version != 0) {
        options.settings.version = options.settings.version_least = n->version;
    }
    options.replication.have = have;
    options.replication.skip = skip;
    n->random = node + 1;
    registry_free(n->registry);
    resume_store_free(n->resumes);
    options.resumes = n->resumes =
        resume_store_new(options.identity, options.run, (struct guard){0});
    roster_free(n->roster);
    options.registry = n->registry = registry_new(identity, (struct guard){0});
    options.roster = n->roster =
        roster_new(1, options.run << 32, (struct guard){0});
    n->hub = hub_new(&options, w->now);
    if (node >= w->count) {
        w->count = node + 1;
    }
}

static inline void start(struct world *w,
                         size_t node,
                         uint64_t identity,
                         const uint8_t secret[CLUSTER_SECRET_BYTES],
                         bool joins)
{
    start_with(w, node, identity, secret, joins, bytes_text(""));
}

static const uint8_t secret[CLUSTER_SECRET_BYTES] = {1};

/* With the table that it had, and no connection. */
static inline void start_again(struct world *w, size_t node)
{
    struct buffer table;

    buffer_init(&table, GOSSIP_TABLE_BYTES_MAX);
    hub_table(w->nodes[node].hub, &table);
    tap_check(table.len > 0);
    hub_free(w->nodes[node].hub);
    start_with(w, node, id(node), secret, false, buffer_view(&table));
    buffer_done(&table);
}

/* Nodes that join the first. */
static inline void begin(struct world *w, size_t count)
{
    check(sodium_init() >= 0);
    *w = (struct world){.now = {.mono_ms = 10, .wall_ms = NOON}};
    for (size_t i = 0; i < count; i++) {
        start(w, i, id(i), secret, i > 0);
    }
}

static inline void end(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        hub_free(w->nodes[i].hub);
        registry_free(w->nodes[i].registry);
        roster_free(w->nodes[i].roster);
        resume_store_free(w->nodes[i].resumes);
    }
}

static inline struct moment now(const struct world *w, size_t node)
{
    return (struct moment){.mono_ms = w->now.mono_ms,
                           .wall_ms = w->now.wall_ms +
                                      (uint64_t)w->nodes[node].clock_ms};
}

static inline void step(struct world *w, size_t node, struct hub_input *in)
{
    hub_step(w->nodes[node].hub, now(w, node), in);
    hub_check(w->nodes[node].hub);
}

static inline struct socket *open_socket(struct world *w, size_t node)
{
    struct socket *s = &w->sockets[w->socket_count++];

    tap_check(w->socket_count <= SOCKETS_MAX);
    *s = (struct socket){.node = node, .open = true};
    return s;
}

/* A connection from one to the other, who is taken for `expected`. */
static inline struct socket *connect_nodes(struct world *w,
                                           size_t from,
                                           size_t to,
                                           uint64_t expected)
{
    struct socket *s = open_socket(w, from);
    struct socket *t = open_socket(w, to);
    struct hub_input connected = {
        .kind = HUB_INPUT_CONNECTED, .socket = s, .node = expected};
    struct hub_input accepted = {.kind = HUB_INPUT_ACCEPTED, .socket = t};

    s->other = t;
    t->other = s;
    step(w, from, &connected);
    step(w, to, &accepted);
    s->link = connected.link;
    t->link = accepted.link;
    return s;
}

static inline void give_seed(struct world *w, size_t node)
{
    const struct gossip_address seed = address(0);
    struct hub_input in = {
        .kind = HUB_INPUT_SEEDS, .addresses = &seed, .address_count = 1};

    step(w, node, &in);
}

static inline bool carry_datagrams(struct world *w, size_t node)
{
    struct gossip_address to;
    struct buffer bytes;
    bool any = false;

    buffer_init(&bytes, GOSSIP_DATAGRAM_BYTES_MAX);
    while (hub_next_datagram(w->nodes[node].hub, &to, &bytes)) {
        size_t other = (size_t)to.ip[15] - 1;
        struct hub_input in = {.kind = HUB_INPUT_DATAGRAM,
                               .bytes = buffer_view(&bytes),
                               .source = address(node)};

        if (other < w->count && !w->nodes[other].deaf && !w->nodes[node].deaf) {
            step(w, other, &in);
        }
        buffer_clear(&bytes);
        any = true;
    }
    buffer_done(&bytes);
    return any;
}

static inline bool make_connections(struct world *w, size_t node)
{
    struct gossip_address to;
    uint64_t expected;
    bool any = false;

    while (hub_connect_next(w->nodes[node].hub, &expected, &to)) {
        size_t other = (size_t)to.ip[15] - 1;
        struct hub_input refused = {.kind = HUB_INPUT_REFUSED,
                                    .node = expected};

        w->nodes[node].connects++;
        if (w->nodes[other].deaf || w->nodes[node].deaf ||
            w->nodes[other].no_tcp) {
            step(w, node, &refused);
        } else {
            connect_nodes(w, node, other, expected);
        }
        any = true;
    }
    return any;
}

static inline bool carry_bytes(struct world *w, size_t node)
{
    struct hub_link *link;
    struct bytes bytes;
    void *socket;
    bool any = false;

    while (hub_link_next_output(w->nodes[node].hub, &link, &socket, &bytes)) {
        struct socket *s = socket;
        size_t room = w->nodes[node].room;
        size_t taken = room != 0 && room < bytes.len ? room : bytes.len;
        struct hub_input in = {.kind = HUB_INPUT_BYTES,
                               .link = s->other->link,
                               .bytes = bytes_of(bytes.data, taken)};

        if (s->other->open && !w->nodes[node].deaf &&
            !w->nodes[s->other->node].deaf) {
            step(w, s->other->node, &in);
        }
        w->nodes[node].sent_bytes += taken;
        hub_link_sent(link, taken);
        any = true;
    }
    return any;
}

static inline bool close_sockets(struct world *w, size_t node)
{
    void *socket;
    bool any = false;

    while (hub_link_next_close(w->nodes[node].hub, &socket)) {
        struct socket *s = socket;
        struct hub_input in = {.kind = HUB_INPUT_CLOSED,
                               .link = s->other->link};

        s->open = false;
        if (s->other->open) {
            s->other->open = false;
            step(w, s->other->node, &in);
        }
        any = true;
    }
    return any;
}

static inline void take_events(struct world *w, size_t node)
{
    struct hub_event event;

    while (hub_events_next(w->nodes[node].hub, &event)) {
        w->nodes[node].counts[event.kind]++;
        if (event.kind == HUB_UNLINKED || event.kind == HUB_STRANGER) {
            w->nodes[node].end = event.end;
        }
        if (event.kind == HUB_SEEDS_WANTED) {
            give_seed(w, node);
        }
    }
}

/* Until nobody has anything to say. */
static inline void run(struct world *w)
{
    bool any = true;

    for (size_t rounds = 0; any; rounds++) {
        tap_check(rounds < ROUNDS_MAX);
        any = false;
        for (size_t i = 0; i < w->count; i++) {
            any = carry_datagrams(w, i) || any;
            any = make_connections(w, i) || any;
            any = carry_bytes(w, i) || any;
            any = close_sockets(w, i) || any;
            take_events(w, i);
        }
    }
}

static inline void pass(struct world *w, uint64_t ms)
{
    struct hub_input tick = {.kind = HUB_INPUT_TICK};

    for (uint64_t until = w->now.mono_ms + ms; w->now.mono_ms < until;) {
        w->now.mono_ms += 50;
        w->now.wall_ms += 50;
        for (size_t i = 0; i < w->count; i++) {
            step(w, i, &tick);
        }
        run(w);
    }
}

static inline void join(struct world *w)
{
    for (size_t i = 1; i < w->count; i++) {
        give_seed(w, i);
    }
    run(w);
    pass(w, 2000);
}

static inline bool linked(const struct world *w, size_t a, size_t b)
{
    struct hub_link_stat stat;

    hub_link_stat(w->nodes[a].hub, id(b), &stat);
    return stat.open;
}

/* Break every connection. */
static inline void cut(struct world *w)
{
    for (size_t i = 0; i < w->socket_count; i++) {
        struct hub_input in = {.kind = HUB_INPUT_CLOSED,
                               .link = w->sockets[i].link};

        if (w->sockets[i].open) {
            w->sockets[i].open = false;
            step(w, w->sockets[i].node, &in);
        }
    }
}

#endif
