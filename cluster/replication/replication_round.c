/* SPDX-License-Identifier: Apache-2.0 */
/* What the committer is told about the peers' responses (replication_lease.c):
 * which rounds are complete, and which events it must store first. */
#include "cluster/replication/replication_state.h"

#include "base/larger.h"

/* An acknowledged event is on two nodes, so a round is complete without one
 * peer if all nodes to which it has links have responded. A count of members
 * cannot tell that, as nodes have links before they join and after they leave.
 * That peer must have nothing from before the links last changed that we lack,
 * as the other copy may have gone with a former member. A round cannot wait for
 * those that are cut off, so they do not count among `peers`. A peer without
 * leases cannot be asked, and counts as if it had responded.
 *
 * The one peer may have linked with other members since we last heard it. If
 * there are any, those that responded must be enough for the copies. */
static void find_rounds(const struct replication *r,
                        size_t members,
                        struct order_state *ret)
{
    uint64_t lowest = list_empty(&r->peers) ? 0 : r->round;
    uint64_t second = r->round;
    const struct replication_lease *slowest = NULL;
    size_t heard = 0;
    size_t linked = 0;

    ret->peers = 0;
    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        linked++;
        if (replication_lease_is_silent(r, l)) {
            continue;
        }
        ret->peers++;
        if (l->supported) {
            heard++;
            second = smaller(second, larger(lowest, l->round));
            slowest = l->round < lowest ? l : slowest;
            lowest = smaller(lowest, l->round);
        }
    }
    ret->round = ret->round_of_all = lowest;
    if (heard > 1 && heard == linked && slowest != NULL &&
        replication_lease_shares_links(r, slowest) &&
        slowest->epoch == r->epoch &&
        vector_covers_nodes(&r->have, &slowest->had)) {
        ret->round = second;
        ret->round_of_all = members <= linked + 1 ? second : lowest;
    }
}

/* Add the peer's events that we lack, if its response counts for their number
 * of copies. */
static void add_needed(const struct replication *r,
                       const struct replication_peer *peer,
                       bool leased,
                       struct order_state *state)
{
    for (size_t i = 0; i < peer->have.count; i++) {
        const struct vector_entry *e = &peer->have.entries[i];
        unsigned copies = event_origin_copies(e->origin);

        if (copies > 1 &&
            (leased || peer->lease.round >= order_round(state, copies)) &&
            e->sequence > vector_get(&r->have, e->origin) &&
            replication_takes(&r->have, e->origin)) {
            (void)vector_raise(&state->needed, e->origin, e->sequence);
        }
    }
}

void replication_round_state(const struct replication *r,
                             size_t members,
                             struct order_state *ret)
{
    bool leased;

    ret->lease_until_ms = replication_lease_until_ms(r);
    leased = r->now_ms < ret->lease_until_ms;
    if (!leased) {
        ret->lease_until_ms = 0;
    }
    find_rounds(r, members, ret);
    ret->distant = r->has_distant || r->now_ms < r->long_until_ms;
    ret->needed.count = 0;
    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        if (peer->lease.supported &&
            (leased || !replication_lease_is_silent(r, &peer->lease))) {
            add_needed(r, peer, leased, ret);
        }
    }
}
