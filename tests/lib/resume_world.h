/* SPDX-License-Identifier: Apache-2.0 */
/* Resume stores with files and links, but without hubs or shards. A client is a
 * number, and a position is one origin's sequence. */
#ifndef TESTS_LIB_RESUME_WORLD_H
#define TESTS_LIB_RESUME_WORLD_H

#include "cluster/resume/resume_link.h"
#include "cluster/resume/resume_lookup.h"
#include "tests/lib/resume_disk.h"
#include "tests/lib/tap.h"

#define HOMES_NODES_MAX 10
#define HOMES_WINDOW_MS 600000
#define HOMES_STEP_MS 100

struct homes_node {
    struct resume_store *store; /* NULL: it is down */
    struct resume_peer *peers[HOMES_NODES_MAX];
    struct buffer file;
    uint64_t owner;
    bool frozen;
};

struct homes {
    struct homes_node nodes[HOMES_NODES_MAX];
    struct moment now;
    uint64_t serial;
    size_t bytes; /* that the links have carried */
    size_t frames;
};

static inline void homes_unlink(struct homes *h, size_t a, size_t b)
{
    if (h->nodes[a].peers[b] != NULL) {
        resume_link_close(h->nodes[a].store, h->nodes[a].peers[b]);
        resume_link_close(h->nodes[b].store, h->nodes[b].peers[a]);
        h->nodes[a].peers[b] = h->nodes[b].peers[a] = NULL;
    }
}

static inline void homes_link(struct homes *h, size_t a, size_t b)
{
    if (a != b && h->nodes[a].store != NULL && h->nodes[b].store != NULL &&
        h->nodes[a].peers[b] == NULL) {
        h->nodes[a].peers[b] = resume_link_open(h->nodes[a].store, 8 + 8 * b);
        h->nodes[b].peers[a] = resume_link_open(h->nodes[b].store, 8 + 8 * a);
    }
}

static inline void homes_start(struct homes *h, size_t i)
{
    struct homes_node *n = &h->nodes[i];

    n->owner = ++h->serial;
    n->store = resume_store_new(8 + 8 * i, n->owner, (struct guard){0});
    resume_disk_load(n->store, &n->file);
    for (size_t k = 0; k < HOMES_NODES_MAX; k++) {
        homes_link(h, i, k);
    }
}

static inline void homes_kill(struct homes *h, size_t i)
{
    for (size_t k = 0; k < HOMES_NODES_MAX; k++) {
        homes_unlink(h, i, k);
    }
    resume_store_free(h->nodes[i].store);
    h->nodes[i].store = NULL;
}

/* Carry one frame, if there is one. */
static inline bool homes_carry(struct homes *h, size_t from, size_t to)
{
    CLEANUP(buffer_done) struct buffer frame = {.cap = 48 << 10};
    struct homes_node *a = &h->nodes[from];
    struct homes_node *b = &h->nodes[to];

    if (a->peers[to] == NULL || a->frozen || b->frozen) {
        return false;
    }
    resume_link_flush(a->store, h->now.mono_ms);
    if (!resume_link_next(a->store, a->peers[to], &frame)) {
        return false;
    }
    check(!frame.overflowed);
    h->bytes += frame.len;
    h->frames++;
    check(resume_link_receive(b->store, b->peers[from], buffer_view(&frame)) ==
          0);
    return true;
}

/* Let that time pass at once, and then exchange and save all. */
static inline void homes_step(struct homes *h, uint64_t ms)
{
    h->now.mono_ms += ms;
    h->now.wall_ms += ms;
    for (bool more = true; more;) {
        more = false;
        for (size_t i = 0; i < HOMES_NODES_MAX; i++) {
            struct homes_node *n = &h->nodes[i];

            if (n->store != NULL && !n->frozen) {
                more |= resume_store_tick(n->store, h->now);
                resume_disk_save(n->store, &n->file);
                for (size_t k = 0; k < HOMES_NODES_MAX; k++) {
                    more |= homes_carry(h, i, k);
                }
            }
        }
    }
}

static inline void homes_wait(struct homes *h, uint64_t seconds)
{
    for (uint64_t i = 0; i < 2 * seconds; i++) {
        homes_step(h, 500);
    }
}

static inline void homes_init(struct homes *h, size_t count)
{
    *h = (struct homes){.now = {.mono_ms = 1000, .wall_ms = 1800000000000}};
    for (size_t i = 0; i < count; i++) {
        homes_start(h, i);
    }
    homes_wait(h, 1);
}

static inline void homes_done(struct homes *h)
{
    for (size_t i = 0; i < HOMES_NODES_MAX; i++) {
        homes_kill(h, i);
        buffer_done(&h->nodes[i].file);
    }
}

/* Clients from HOMES_SHARED on are one principal. */
#define HOMES_SHARED 1000000

static inline struct resume_key homes_key(uint64_t client)
{
    return (struct resume_key){client < HOMES_SHARED ? client : HOMES_SHARED,
                               client << 24};
}

static inline const struct vector *homes_at(uint64_t sequence)
{
    static struct vector at;

    check(vector_set(&at, 8, sequence));
    return &at;
}

/* It keeps the claim if the node has the subscription already. */
static inline void homes_put(struct homes *h,
                             size_t node,
                             uint64_t client,
                             enum resume_record_state state,
                             uint64_t sequence)
{
    struct homes_node *n = &h->nodes[node];
    struct resume_record r;

    (void)resume_record_get(n->store, 0, homes_key(client), &r, NULL);
    if (r.owner != n->owner) {
        r.claim = (h->now.wall_ms << 16) + ++h->serial;
    }
    r.owner = n->owner;
    r.written_ms = h->now.wall_ms;
    r.window_ms = HOMES_WINDOW_MS;
    r.state = state;
    resume_record_put(n->store, &r, homes_at(sequence));
}

static inline void homes_mark(struct homes *h, size_t node, uint64_t sequence)
{
    resume_record_put_mark(h->nodes[node].store,
                           h->now.wall_ms,
                           h->nodes[node].owner,
                           homes_at(sequence));
}

/* The position in the node's own copy; 0: it has no valid one. */
static inline uint64_t homes_held(struct homes *h, size_t node, uint64_t client)
{
    struct resume_record r;
    struct vector at;

    return h->nodes[node].store != NULL &&
                   resume_record_get(h->nodes[node].store,
                                     h->now.wall_ms,
                                     homes_key(client),
                                     &r,
                                     &at) == RESUME_RECORD_VALID
               ? vector_get(&at, 8)
               : 0;
}

/* Look up the clients below `count`, and return how long that took. */
static inline uint64_t homes_look_up(struct homes *h,
                                     size_t node,
                                     uint64_t count)
{
    struct resume_store *s = h->nodes[node].store;
    uint64_t began_ms = h->now.mono_ms;
    uint64_t ticket = 0;

    for (uint64_t i = 0; i < count; i++) {
        ticket = resume_lookup_begin(s, began_ms, homes_key(i), false);
    }
    for (uint64_t i = 0; i < count; i++) {
        while (
            !resume_lookup_is_done(s, h->now.mono_ms, homes_key(i), ticket) &&
            h->now.mono_ms < began_ms + 5000) {
            homes_step(h, HOMES_STEP_MS);
        }
    }
    return h->now.mono_ms - began_ms;
}

#define HOMES_CASE(name, count)             \
    static void name##_in(struct homes *h); \
    TAP_CASE(name)                          \
    {                                       \
        struct homes h;                     \
                                            \
        homes_init(&h, count);              \
        name##_in(&h);                      \
        homes_done(&h);                     \
    }                                       \
    static void name##_in(struct homes *h)

#endif
