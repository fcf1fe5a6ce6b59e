/* SPDX-License-Identifier: Apache-2.0 */
/* What replication and the committer tell each other to keep events in order
 * across nodes. doc/internals/replication.md explains the design.
 *
 * A node may name an event that needs copies only when its log has every event
 * that was acknowledged, anywhere, before that publish arrived. Replication
 * knows which events those may be while it holds a lease from all peers.
 * Without a lease it finds out in a round: one request to each peer.
 *
 * Either counts only if `copies - 1` peers take part. Where `copies` is a
 * majority, one of them or this node then has each acknowledged event.
 *
 * A node sends its two-copy events *eagerly*, before it writes them, so that
 * all syncs overlap. After a crash or a failed write it is *in doubt*: a peer
 * may have events that it lacks, and a further event would fork the origin. It
 * then uses its spare origin, which it never sends eagerly.
 *
 * Only *holders* get eager events: the peers that the log has recorded before.
 * Any other node copies such an event from a holder's disk. So a round ends the
 * doubt if every holder responds, and this log has all that the linked peers
 * have received. If a holder was forgotten, or the log does not know its
 * holders, every member must respond. If the holders are running, the doubt
 * usually ends while the node starts. Otherwise it lasts, also across restarts,
 * until each holder has returned or the cluster has forgotten it.
 *
 * Recording the holders costs one LMDB commit when a link opens or closes.
 * After a failed write, the node stores that write's eager events before any of
 * its spare origin, which keeps each connection's order.
 *
 * A forgotten holder that returns can have an unacknowledged event that no
 * other node gets. Waiting for it would keep the node on two syncs for good.
 * Events with three or more copies are never eager, because a peer that does
 * not know spare origins would count such a copy twice. */
#ifndef BASE_EVENT_ORDER_H
#define BASE_EVENT_ORDER_H

#include "base/event/vector.h"

/* A lease lasts this long from the moment it was requested. The peer that
 * grants it honours it a little longer, as clocks may run at different rates.
 * A stalled node delays near nodes for at most the second value. */
#define ORDER_LEASE_MS 60
#define ORDER_PROMISE_MS ORDER_PROMISE_FOR(ORDER_LEASE_MS)
#define ORDER_PROMISE_FOR(lease_ms) ((lease_ms) + ((lease_ms) + 5) / 6)

/* The longest lease between distant nodes, and its promise. */
#define ORDER_LEASE_MS_MAX 640
#define ORDER_PROMISE_MS_MAX ORDER_PROMISE_FOR(ORDER_LEASE_MS_MAX)

/* Between distant nodes, a new round may start this long after the last. */
#define ORDER_OVERLAP_MS 10

/* An event that others wait for is requested from another peer after this. */
#define ORDER_PATIENCE_MS 20

/* From replication. `needed` covers all acknowledged events: at any moment
 * before `lease_until_ms`, and at the moment when the round that
 * order_round() returns was asked for. */
struct order_state {
    uint64_t lease_until_ms;   /* on the monotonic clock */
    uint64_t round;            /* the last that is complete */
    uint64_t round_of_all;     /* the same for events that need all `peers` */
    uint64_t round_of_members; /* the last that can end a doubt; 0: none */
    size_t peers;              /* linked, and not cut off */
    bool distant; /* rounds may overlap, and peers may hold long leases */
    struct vector needed;
    struct vector takers; /* the linked peers, each with 1 */
};

/* From the committer. */
struct order_request {
    uint64_t round;   /* the last that was asked for; counts from 1 */
    uint64_t missing; /* an origin whose next event is overdue; 0: none */
    uint64_t writing; /* the last eager event, during its write; else 0 */
    bool in_doubt;
};

/* The eager events of one commit, in one allocation. */
struct order_eager {
    uint64_t predecessor;  /* of the first */
    uint64_t sequence;     /* of the last */
    struct vector after;   /* the peers' events in that commit */
    struct vector holders; /* no other peer may get them */
    size_t len;
    uint8_t records[]; /* for bytes_take_blob() */
};

static inline bool order_has_peers(const struct order_state *s, unsigned copies)
{
    return s->peers + 1 >= copies;
}

/* The last round that is complete for so many copies; 0: there is none. */
static inline uint64_t order_round(const struct order_state *s, unsigned copies)
{
    if (!order_has_peers(s, copies)) {
        return 0;
    }
    return s->peers >= copies ? s->round : s->round_of_all;
}

static inline void order_state_copy(struct order_state *to,
                                    const struct order_state *from)
{
    to->lease_until_ms = from->lease_until_ms;
    to->round = from->round;
    to->round_of_all = from->round_of_all;
    to->round_of_members = from->round_of_members;
    to->peers = from->peers;
    to->distant = from->distant;
    vector_copy(&to->needed, &from->needed);
    vector_copy(&to->takers, &from->takers);
}

#endif
