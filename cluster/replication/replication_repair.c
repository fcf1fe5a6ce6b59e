/* SPDX-License-Identifier: Apache-2.0 */
/* Records that are damaged here, fetched from who has them whole; and those
 * that are damaged elsewhere, given.
 *
 * A node asks one peer after another (FETCH) for each hole that
 * storage/upkeep/log_hole identifies. For an event that needs three copies or
 * more, it first waits until enough nodes have that event. Meanwhile, peers
 * fetch the event elsewhere. A record that was damaged while deferred moves
 * with the events around it (log_move()). If older ones move past it
 * instead, it counts as gone. */
#include "base/container/array.h"
#include "base/event/event.h"
#include "cluster/replication/replication_state.h"

/* What one answer holds, unless its one record is longer. */
#define FETCHED_BYTES_MAX (256 * 1024)

/* How much of the log one question may cost. An origin whose events are further
 * apart than its marks let them be found is not served. */
#define FETCH_READ_BYTES_MAX ((size_t)32 << 20)

/* Peers stand in a ring, by identity; the turn after `after`'s is 1. */
static uint64_t turn_of(const struct replication_peer *peer, uint64_t after)
{
    return peer->node == after ? UINT64_MAX : peer->node - after;
}

/* Who has a part of a hole ends the asking, also when that part has no place
 * here: so each round begins with another. Returns where this one does. */
static uint64_t begin_round(struct replication *r)
{
    uint64_t after = r->fetch_after;
    const struct replication_peer *first = replication_peer_of(r->peers.next);

    check(!list_empty(&r->peers));
    list_each(node, &r->peers)
    {
        if (turn_of(replication_peer_of(node), after) < turn_of(first, after)) {
            first = replication_peer_of(node);
        }
    }
    r->fetch_after = first->node;
    return after;
}

/* The next one that has the events and was not asked yet. */
static struct replication_peer *next_peer(const struct replication *r,
                                          const struct replication_fetch *f)
{
    struct replication_peer *next = NULL;

    list_each(node, &r->peers)
    {
        struct replication_peer *peer = replication_peer_of(node);

        if (turn_of(peer, f->after) > f->asked &&
            vector_get(&peer->have, f->hole.origin) >= f->hole.until &&
            (next == NULL ||
             turn_of(peer, f->after) < turn_of(next, f->after))) {
            next = peer;
        }
    }
    return next;
}

/* A gap may have made a damaged event visible before it had its copies, so its
 * repair would show it. A peer's copy and ours are enough for two. */
static bool lacks_copies(const struct replication *r, const struct hole *hole)
{
    return event_origin_copies(hole->origin) > 2 &&
           hole->until > vector_get(&r->safe, hole->origin);
}

/* False: everybody in reach was asked. */
static bool ask(const struct replication *r,
                uint64_t now_ms,
                struct replication_fetch *f)
{
    const struct peer_frame frame = {.kind = PEER_FETCH,
                                     .fetch = {.origin = f->hole.origin,
                                               .after = f->hole.after,
                                               .until = f->hole.until}};

    f->peer = lacks_copies(r, &f->hole) ? NULL : next_peer(r, f);
    if (f->peer == NULL) {
        return false;
    }
    f->asked = turn_of(f->peer, f->after);
    f->since_ms = now_ms;
    (void)link_send(f->peer->link, &frame); /* no room: no answer in time */
    return true;
}

/* Those that are due ask on; those that nobody can answer are given up, until
 * the log names them again. */
static void ask_due(struct replication *r, uint64_t now_ms)
{
    size_t kept = 0;

    for (size_t i = 0; i < r->fetch_count; i++) {
        struct replication_fetch f = r->fetches[i];
        bool due =
            f.peer == NULL || now_ms - f.since_ms >= REPLICATION_RETRY_MS;

        if (!due || ask(r, now_ms, &f)) {
            r->fetches[kept++] = f;
        }
    }
    r->fetch_count = kept;
}

void replication_repair(struct replication *r, uint64_t now_ms)
{
    const struct replication_options *o = &r->options;
    struct hole holes[REPLICATION_HOLES_MAX];

    if (list_empty(&r->peers)) {
        return;
    }
    ask_due(r, now_ms);
    if (r->fetch_count == 0) {
        uint64_t after;

        r->fetch_count = o->holes(o->context, holes, REPLICATION_HOLES_MAX);
        check(r->fetch_count <= REPLICATION_HOLES_MAX);
        after = r->fetch_count > 0 ? begin_round(r) : 0;
        for (size_t i = 0; i < r->fetch_count; i++) {
            r->fetches[i] =
                (struct replication_fetch){.hole = holes[i], .after = after};
        }
        ask_due(r, now_ms);
    }
}

void replication_repair_fetched(struct replication *r,
                                uint64_t now_ms,
                                struct replication_peer *peer,
                                const struct peer_events *events)
{
    const struct replication_options *o = &r->options;
    size_t at = 0;

    while (at < r->fetch_count &&
           (r->fetches[at].peer != peer ||
            r->fetches[at].hole.origin != events->origin)) {
        at++;
    }
    if (at == r->fetch_count) {
        return; /* it comes too late */
    }
    if (events->count == 0) {
        r->fetches[at].peer = NULL;
        ask_due(r, now_ms);
        return;
    }
    o->repair(o->context, &r->fetches[at].hole, events);
    ARRAY_REMOVE(r->fetches, r->fetch_count, at);
    r->fetch_count--;
}

void replication_repair_close(struct replication *r,
                              const struct replication_peer *peer)
{
    for (size_t i = 0; i < r->fetch_count; i++) {
        if (r->fetches[i].peer == peer) {
            r->fetches[i].peer = NULL;
        }
    }
}

struct giving {
    const struct peer_fetch *fetch;
    struct peer_events_writer writer;
    uint64_t next_place;
    size_t read_bytes;
    bool done;
};

static bool give(void *context, const struct replication_record *record)
{
    struct giving *g = context;

    g->next_place = record->place + 1;
    g->read_bytes += record->bytes.len;
    if (record->origin != g->fetch->origin ||
        record->sequence <= g->fetch->after) {
        return true;
    }
    g->done = record->sequence >= g->fetch->until ||
              g->writer.out->len >= FETCHED_BYTES_MAX;
    if (record->sequence <= g->fetch->until &&
        !replication_record_add(record, &g->writer)) {
        g->done = true;
    }
    return !g->done;
}

/* Where the first of them may stand. */
static uint64_t seek(const struct replication_options *o,
                     const struct peer_fetch *fetch)
{
    struct vector after;

    o->have(o->context, &after);
    if (vector_get(&after, fetch->origin) <= fetch->after) {
        return UINT64_MAX;
    }
    (void)vector_set(&after, fetch->origin, fetch->after);
    return o->seek(o->context, &after);
}

void replication_repair_fetch(struct replication *r,
                              struct replication_peer *peer,
                              const struct peer_fetch *fetch)
{
    const struct replication_options *o = &r->options;
    struct giving g = {.fetch = fetch, .next_place = seek(o, fetch)};
    struct peer_frame frame = {.kind = PEER_FETCHED};
    uint64_t place;

    buffer_clear(&r->scratch);
    peer_events_begin(&g.writer, fetch->origin, &r->scratch);
    do {
        place = g.next_place;
        if (place == UINT64_MAX ||
            o->read(o->context, place, REPLICATION_PAGE_BYTES, give, &g) != 0) {
            break;
        }
    } while (!g.done && g.next_place > place &&
             g.read_bytes < FETCH_READ_BYTES_MAX);
    frame.events.origin = fetch->origin;
    frame.events.count = g.writer.count;
    frame.events.fields = bytes_from(buffer_view(&r->scratch), PEER_HEAD_BYTES);
    (void)link_send(peer->link, &frame); /* no room: it asks another */
}
