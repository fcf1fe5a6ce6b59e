/* SPDX-License-Identifier: Apache-2.0 */
/* Replications of a few nodes over real links, on logs in memory. The events of
 * node n, where a test says no more, are those of origin_of(n). */
#ifndef TESTS_LIB_REPLICATION_WORLD_H
#define TESTS_LIB_REPLICATION_WORLD_H

#include "base/alloc.h"
#include "base/event/event.h"
#include "tests/lib/no_log.h"
#include "tests/lib/replication_check.h"

#include <stdlib.h>

#define NODES_MAX 4
#ifndef RECORDS_MAX
#define RECORDS_MAX 64
#endif
#define STEPS_MAX 64

struct cable {
    struct link *link; /* NULL: cut */
    struct replication_peer *peer;
    struct vector told;
};

struct node {
    struct replication *replication;
    struct vector have;
    struct replication_record records[RECORDS_MAX]; /* by place, from 1 on */
    bool lost[RECORDS_MAX]; /* those that are gone, or damaged */
    size_t count;
    bool coarse;           /* seeks to the first place */
    uint64_t refused;      /* an origin whose events it does not take */
    uint64_t skipped_from; /* of the last skip */
    uint64_t skipped_to;
    uint64_t forked_from; /* of the last fork */
    uint64_t forked_to;
    size_t received; /* records, those dropped included */

    struct hole hole; /* named `hole_count` times more */
    unsigned hole_count;
    uint64_t got[RECORDS_MAX]; /* sequences, to fill it */
    size_t got_count;
    unsigned fetches; /* it was asked */
    bool deaf;        /* it answers no FETCH */

    bool no_source; /* it wants no new partition */
    unsigned wants; /* WANT frames that it got */
    unsigned gaps;  /* and GAP frames */
    bool expected;  /* events came that wait for others */
    bool follows;   /* the last frame named events that precede it */

    struct order_request request; /* of its committer */
    struct order_eager *eager;
    struct vector unwritten; /* received, and on its way to the log */
    struct cable cables[NODES_MAX];
};

struct world {
    struct node nodes[NODES_MAX];
    size_t count;
    uint64_t now_ms;
    size_t inflight_max;
};

static inline uint64_t id(size_t node)
{
    return 0x100 + EVENT_COPIES_MAX * node;
}

/* Of its events that need two copies. */
static inline uint64_t origin_of(size_t node)
{
    return event_origin_of(id(node), 2);
}

static inline void world_have(void *context, struct vector *ret)
{
    const struct node *n = context;

    *ret = n->have;
}

static inline uint64_t world_seek(void *context, const struct vector *after)
{
    const struct node *n = context;

    for (size_t i = 0; i < n->count && !n->coarse; i++) {
        if (n->records[i].sequence > vector_get(after, n->records[i].origin)) {
            return n->records[i].place;
        }
    }
    return n->coarse ? 1 : n->count + 1;
}

static inline int world_read(void *context,
                             uint64_t from,
                             size_t bytes_max,
                             bool (*visit)(void *visitor,
                                           const struct replication_record *r),
                             void *visitor)
{
    const struct node *n = context;
    size_t bytes = 0;

    for (size_t i = from - 1; i < n->count; i++) {
        const struct replication_record *r = &n->records[i];

        if (n->lost[i]) {
            continue;
        }
        bytes += r->bytes.len;
        if (bytes > bytes_max && bytes > r->bytes.len) {
            break;
        }
        if (!visit(visitor, r)) {
            break;
        }
    }
    return 0;
}

/* A record in these tests is its numbers, and some weight. */
struct body {
    uint64_t sequence;
    uint64_t predecessor;
    uint8_t weight[200];
};

static inline void append_heavy(struct node *n,
                                uint64_t origin,
                                uint64_t sequence,
                                uint64_t predecessor,
                                size_t len)
{
    struct body *body = alloc_zero(len);

    tap_check(n->count < RECORDS_MAX);
    *body = (struct body){.sequence = sequence, .predecessor = predecessor};
    n->records[n->count] =
        (struct replication_record){.place = n->count + 1,
                                    .origin = origin,
                                    .sequence = sequence,
                                    .predecessor = predecessor,
                                    .bytes = bytes_of(body, len)};
    n->count++;
    (void)vector_raise(&n->have, origin, sequence);
}

static inline void append(struct node *n,
                          uint64_t origin,
                          uint64_t sequence,
                          uint64_t predecessor)
{
    append_heavy(n, origin, sequence, predecessor, sizeof(struct body));
}

/* From one sequence to another in steps, each behind the one before. */
static inline void append_all(struct node *n,
                              uint64_t origin,
                              uint64_t step,
                              uint64_t last)
{
    for (uint64_t sequence = step; sequence <= last; sequence += step) {
        append(n, origin, sequence, sequence - step);
    }
}

/* Whether the node cannot read one of its events: to be set. */
static inline bool *lost(struct node *n, uint64_t origin, uint64_t sequence)
{
    for (size_t i = 0; i < n->count; i++) {
        if (n->records[i].origin == origin &&
            n->records[i].sequence == sequence) {
            return &n->lost[i];
        }
    }
    tap_check(false);
    return NULL;
}

static inline void world_store(void *context, const struct peer_events *events)
{
    struct node *n = context;
    struct peer_events rest = *events;
    struct bytes bytes;

    n->expected |= events->expected != NULL || events->after.len > 0;
    n->follows = events->after.len > 0;
    while (peer_events_next(&rest, &bytes)) {
        uint64_t last = vector_get(&n->have, events->origin);
        struct body body;

        memcpy(&body, bytes.data, sizeof(body));
        n->received++;
        if (events->origin != n->refused && body.sequence > last &&
            body.predecessor <= last) {
            append(n, events->origin, body.sequence, body.predecessor);
        }
    }
}

static inline struct order_request world_request(void *context,
                                                 struct order_eager **ret_eager)
{
    struct node *n = context;

    *ret_eager = n->eager;
    n->eager = NULL;
    return n->request;
}

static inline uint64_t world_received(void *context, uint64_t origin)
{
    return vector_get(&((const struct node *)context)->unwritten, origin);
}

static inline void world_forked(void *context,
                                uint64_t origin,
                                uint64_t from,
                                uint64_t to)
{
    struct node *n = context;

    (void)origin;
    n->forked_from = from;
    n->forked_to = to;
}

static inline void world_skip(void *context,
                              uint64_t origin,
                              uint64_t from,
                              uint64_t to)
{
    struct node *n = context;

    n->skipped_from = from;
    n->skipped_to = to;
    tap_check(from >= vector_get(&n->have, origin));
    if (from == vector_get(&n->have, origin)) {
        (void)vector_raise(&n->have, origin, to);
    }
}

static inline size_t world_holes(void *context, struct hole *ret, size_t max)
{
    struct node *n = context;

    tap_equal(max, REPLICATION_HOLES_MAX);
    if (n->hole_count == 0) {
        return 0;
    }
    n->hole_count--;
    *ret = n->hole;
    return 1;
}

static inline void world_repair(void *context,
                                const struct hole *hole,
                                const struct peer_events *events)
{
    struct node *n = context;
    struct peer_events rest = *events;
    struct bytes record;

    tap_equal(hole->after, n->hole.after);
    tap_equal(hole->until_place, n->hole.until_place);
    tap_equal(events->origin, n->hole.origin);
    while (peer_events_next(&rest, &record)) {
        memcpy(&n->got[n->got_count++], record.data, sizeof(n->got[0]));
    }
}

static inline bool world_wants_partition(void *context, uint64_t origin)
{
    (void)origin;
    return !((const struct node *)context)->no_source;
}

static inline struct replication_options world_options(struct world *w,
                                                       size_t i)
{
    struct replication_options options = no_log(&w->nodes[i]);

    options.identity = id(i);
    options.have = world_have;
    options.seek = world_seek;
    options.read = world_read;
    options.store = world_store;
    options.request = world_request;
    options.received = world_received;
    options.skip = world_skip;
    options.forked = world_forked;
    options.wants_partition = world_wants_partition;
    options.holes = world_holes;
    options.repair = world_repair;
    return options;
}

static inline void begin(struct world *w, size_t count)
{
    *w = (struct world){.count = count, .now_ms = 1000};
    w->inflight_max = 1 << 20;
    for (size_t i = 0; i < count; i++) {
        struct replication_options options = world_options(w, i);

        w->nodes[i].replication = replication_new(&options);
    }
}

static inline void unplug(struct world *w, size_t a, size_t b)
{
    size_t ends[2] = {a, b};

    for (size_t i = 0; i < 2; i++) {
        struct node *n = &w->nodes[ends[i]];
        struct cable *cable = &n->cables[ends[1 - i]];

        if (cable->link != NULL) {
            replication_close(n->replication, w->now_ms, cable->peer);
            link_free(cable->link);
            *cable = (struct cable){0};
        }
    }
}

/* To nothing. */
static inline void set_back(struct node *n)
{
    for (size_t i = 0; i < n->count; i++) {
        free((void *)(uintptr_t)n->records[i].bytes.data);
    }
    memset(n->lost, 0, sizeof(n->lost));
    n->count = 0;
    n->have = (struct vector){0};
}

static inline void end(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        for (size_t k = 0; k < i; k++) {
            unplug(w, i, k);
        }
    }
    for (size_t i = 0; i < w->count; i++) {
        replication_free(w->nodes[i].replication);
        set_back(&w->nodes[i]);
    }
}

static inline struct link *new_link(struct world *w, size_t from, size_t to)
{
    const struct link_settings settings = {.handshake_timeout_ms = 1000,
                                           .ping_interval_ms = 1000000,
                                           .silence_timeout_ms = 1000000,
                                           .output_bytes_max = 1 << 20,
                                           .inflight_bytes_max =
                                               w->inflight_max};
    struct peer_hello hello = {.version = PEER_VERSION,
                               .version_least = PEER_VERSION_LEAST,
                               .node = id(from),
                               .run = 1,
                               .have = w->nodes[from].have};
    uint8_t psk[HANDSHAKE_PSK_BYTES] = {1};
    uint8_t ephemeral[HANDSHAKE_EPHEMERAL_BYTES] = {(uint8_t)(1 + from)};

    vector_remove(&hello.have, VECTOR_FLOOR);
    w->nodes[from].cables[to].told = hello.have;
    return link_new(from < to ? HANDSHAKE_INITIATOR : HANDSHAKE_RESPONDER,
                    psk,
                    ephemeral,
                    &settings,
                    &hello,
                    (struct moment){.mono_ms = w->now_ms});
}

static inline void plug(struct world *w, size_t a, size_t b)
{
    w->nodes[a].cables[b].link = new_link(w, a, b);
    w->nodes[b].cables[a].link = new_link(w, b, a);
}

struct feed {
    struct world *world;
    struct node *node;
    struct cable *cable;
};

static inline int world_on_frame(void *context, const struct peer_frame *frame)
{
    struct feed *f = context;

    f->node->fetches += frame->kind == PEER_FETCH;
    f->node->wants += frame->kind == PEER_WANT;
    f->node->gaps += frame->kind == PEER_GAP;
    if (frame->kind == PEER_HELLO) {
        struct peer_hello hello = frame->hello;

        f->cable->peer = replication_open(f->node->replication,
                                          f->world->now_ms,
                                          f->cable->link,
                                          &hello,
                                          &f->cable->told);
    } else if (frame->kind != PEER_FETCH || !f->node->deaf) {
        replication_frame(
            f->node->replication, f->world->now_ms, f->cable->peer, frame);
    }
    return 0;
}

/* Bytes from one node to another; false: none were there. */
static inline bool carry(struct world *w, size_t from, size_t to)
{
    struct feed feed = {
        .world = w, .node = &w->nodes[to], .cable = &w->nodes[to].cables[from]};
    struct link *link = w->nodes[from].cables[to].link;
    struct vector before = w->nodes[to].have;
    struct bytes bytes;

    if (link == NULL) {
        return false;
    }
    bytes = link_output(link);
    if (bytes.len == 0) {
        return false;
    }
    tap_equal(link_feed(feed.cable->link,
                        (struct moment){.mono_ms = w->now_ms},
                        bytes,
                        world_on_frame,
                        &feed),
              0);
    link_output_sent(link, bytes.len);
    if (w->nodes[from].cables[to].peer != NULL) { /* it has room again */
        replication_pump(w->nodes[from].replication,
                         w->nodes[from].cables[to].peer);
    }
    if (!vector_equal(&w->nodes[to].have, &before)) {
        replication_committed(w->nodes[to].replication, w->now_ms);
    }
    replication_check(w->nodes[to].replication);
    return true;
}

/* Until nobody has anything to say. */
static inline void run(struct world *w)
{
    bool moved = true;

    for (size_t steps = 0; moved; steps++) {
        tap_check(steps < STEPS_MAX);
        moved = false;
        for (size_t from = 0; from < w->count; from++) {
            for (size_t to = 0; to < w->count; to++) {
                moved = carry(w, from, to) || moved;
            }
        }
    }
}

/* Link two nodes, and see what comes of it. */
static inline void join(struct world *w, size_t a, size_t b)
{
    plug(w, a, b);
    run(w);
}

static inline void pass(struct world *w, uint64_t ms)
{
    w->now_ms += ms;
    for (size_t i = 0; i < w->count; i++) {
        replication_tick(w->nodes[i].replication, w->now_ms);
    }
    run(w);
}

#endif
