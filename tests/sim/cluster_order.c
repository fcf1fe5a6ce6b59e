/* SPDX-License-Identifier: Apache-2.0 */
/* The exceptions of the guarantees are spelled out here, and nothing else is
 * excused. */
#include "tests/sim/cluster_order.h"

#include "tests/sim/cluster_excuse.h"

#include <inttypes.h>

/* A node that hears nothing of a peer for most of a second takes itself to be
 * cut off. A network like this may be that slow, and for a while afterwards. */
#define SLOW_DELAY_MS 50
#define SLOW_SOCKET_BYTES 4096
#define RECOVERY_MS 3000

/* A lost machine's last lease is over after this time. */
#define LEASE_MS 1000

bool order_network_is_slow(const struct world *w)
{
    return w->faults.delay_max_ms > SLOW_DELAY_MS ||
           w->faults.socket_bytes_max < SLOW_SOCKET_BYTES;
}

static bool is_disturbed(const struct world *w, size_t node, size_t peer)
{
    return order_network_is_slow(w) || w->cut[node][peer] ||
           w->cut[peer][node] || w->nodes[peer].paused_until_ms > w->now_ms;
}

/* After a loss of power, a link to the peer's former process stays open. */
bool order_is_linked(const struct world *w, size_t node, size_t peer)
{
    struct hub_link_stat stat;

    if (!world_runs(w, node) || !world_runs(w, peer)) {
        return false;
    }
    hub_link_stat(w->nodes[node].hub, w->nodes[peer].identity, &stat);
    return stat.open && w->nodes[peer].started_ms < w->now_ms &&
           w->nodes[peer].started_ms <= w->nodes[node].linked_ms[peer];
}

void order_look(struct check *c)
{
    const struct world *w = c->world;

    for (size_t node = 0; node < w->count; node++) {
        for (size_t peer = 0; peer < w->count; peer++) {
            uint64_t *until_ms = &c->cut_until_ms[node][peer];
            bool linked = order_is_linked(w, node, peer);

            if (is_disturbed(w, node, peer)) {
                *until_ms = w->now_ms + RECOVERY_MS;
            } else if (!(linked && c->linked[node][peer]) &&
                       *until_ms < w->now_ms) {
                *until_ms = w->now_ms;
            }
            c->linked[node][peer] = linked;
        }
    }
}

bool order_hears(const struct check *c,
                 size_t node,
                 size_t peer,
                 uint64_t since_ms)
{
    return c->cut_until_ms[node][peer] < since_ms;
}

/* No node can place other events relative to one that it no longer has. */
static bool is_incomplete(const struct check *c, const struct check_event *e)
{
    bool left =
        e->left != 0 || e->sequence <= vector_get(&c->left_ever, e->origin);

    for (size_t i = 0; i < c->world->count; i++) {
        left |=
            e->sequence <= vector_get(&c->world->nodes[i].disk.low, e->origin);
    }
    return e->broken != 0 || left;
}

static bool hears_a_holder(const struct check *c,
                           size_t node,
                           const struct check_event *e,
                           uint64_t since_ms)
{
    for (size_t i = 0; i < c->world->count; i++) {
        if ((e->holders >> i & 1) != 0 && order_hears(c, node, i, since_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether nodes that lack the event can be enough to store another one. If
 * `copies` is a majority, that takes a lost copy. A machine that was just
 * replaced counts beside its successor. */
static bool has_other_quorum(const struct check *c,
                             const struct check_event *e,
                             uint64_t since_ms)
{
    size_t copies = event_origin_copies(e->origin);
    size_t others = 0;

    for (size_t i = 0; i < c->world->count; i++) {
        others +=
            (e->holders >> i & 1) == 0 ||
            (c->replaced_ms[i] != 0 && c->replaced_ms[i] + LEASE_MS > since_ms);
    }
    return 2 * copies <= c->world->count || others >= copies;
}

/* A fault must have struck the node, or else each holder of the event. */
static bool is_cut_off(const struct check *c,
                       size_t node,
                       const struct check_event *e,
                       uint64_t since_ms)
{
    struct excuse_fault fault =
        excuse_since(FAULT_AWAY, 1u << node | e->holders, since_ms);
    unsigned struck = excuse_struck(fault);

    return excuse_harm(
        fault,
        ((struck >> node & 1) != 0 || (e->holders & ~struck) == 0) &&
            has_other_quorum(c, e, since_ms) &&
            !hears_a_holder(c, node, e, since_ms),
        "a quorum was cut off from the earlier event");
}

/* The event that `earlier` was acknowledged as, if that was on the channel of
 * `later` and before it was sent; else NULL. */
static const struct check_event *precedes(const struct check *c,
                                          const struct check_fact *earlier,
                                          const struct check_event *later)
{
    const struct check_fact *fact = &c->facts[later->number];

    return earlier->acknowledged_at != 0 &&
                   earlier->acknowledged_at < fact->sent_at &&
                   earlier->channel == fact->channel
               ? &c->events[earlier->acknowledged_as]
               : NULL;
}

/* The guarantee is for events that wait for the same number of peers. */
static bool is_unordered(const struct check_event *a,
                         const struct check_event *b)
{
    return event_origin_copies(a->origin) != event_origin_copies(b->origin) ||
           event_origin_copies(a->origin) == 1;
}

void order_named(struct check *c,
                 size_t node,
                 const struct vector *have,
                 const struct check_event *e)
{
    struct check_fact *fact = &c->facts[e->number];

    order_look(c);
    for (uint64_t n = 1; n < e->number; n++) {
        const struct check_event *before = precedes(c, &c->facts[n], e);

        if (before == NULL ||
            before->sequence <= vector_get(have, before->origin) ||
            is_unordered(before, e)) {
            continue;
        }
        fact->cut_off = true;
        if (!excuse_harm(
                check_fault(c, before, FAULT_DATA_LOSS, before->broken),
                has_other_quorum(c, before, fact->sent_ms),
                "a quorum has lost the earlier event") &&
            !is_cut_off(c, node, before, fact->sent_ms)) {
            check_wrong(c,
                        "node %zu names event %" PRIu64
                        " without event %" PRIu64
                        ", which was acknowledged before",
                        node,
                        e->number,
                        n);
        }
    }
}

/* A node recognises a retry only while it stores the other event too. */
static bool knows_of(const struct check_view *v, const struct check_event *e)
{
    const struct disk *d = &v->check->world->nodes[v->node].disk;
    uint64_t place = disk_place(d, e->origin, e->sequence);

    return !is_incomplete(v->check, e) && d->identity == v->asked_identity &&
           place != 0 &&
           (place <= v->asked_place ||
            e->sequence > vector_get(&v->resumed, e->origin));
}

/* Without cursors, it is a guess which of the two a reader got. */
static void check_once(struct check_view *v, const struct check_event *e)
{
    struct check *c = v->check;
    const struct check_fact *fact = &c->facts[e->number];

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *other = &c->events[fact->names[i]];

        if (other != e && v->seen[fact->names[i]] == SEEN &&
            knows_of(v, other) && (v->begin != VIEW_PLAIN || knows_of(v, e))) {
            check_wrong(c,
                        "subscriber %zu at node %zu gets event %" PRIu64
                        " and its retry",
                        v->index,
                        v->node,
                        e->number);
        }
    }
}

/* Whether the reader is past the event already, and now gets a retry of it. */
static bool is_repeat(const struct check_view *v,
                      const struct check_event *e,
                      const struct check_event *acknowledged)
{
    return e != acknowledged &&
           (v->seen[acknowledged - v->check->events] != UNSEEN ||
            acknowledged->sequence <= vector_get(&v->at, acknowledged->origin));
}

void order_seen(struct check_view *v, const struct check_event *e)
{
    struct check *c = v->check;
    const struct check_fact *fact = &c->facts[e->number];
    const struct check_event **newest =
        &v->newest[fact->channel][event_origin_copies(e->origin) - 1];
    const struct check_event *before =
        *newest == NULL ? NULL : precedes(c, fact, *newest);

    check_once(v, e);
    if (before != NULL && !is_unordered(before, *newest) &&
        !is_repeat(v, e, before) && !c->facts[(*newest)->number].cut_off &&
        !is_incomplete(c, before)) {
        check_wrong(c,
                    "subscriber %zu at node %zu gets event %" PRIu64
                    " after %" PRIu64
                    ", which was sent when it was acknowledged",
                    v->index,
                    v->node,
                    e->number,
                    (*newest)->number);
    }
    if (!fact->cut_off && (*newest == NULL || (*newest)->number < e->number)) {
        *newest = e;
    }
}
