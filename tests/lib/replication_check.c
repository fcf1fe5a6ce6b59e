/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a replication. */
#include "tests/lib/replication_check.h"

#include "base/check.h"
#include "cluster/replication/replication_state.h"

static bool is_linked(const struct replication *r,
                      const struct replication_peer *peer)
{
    list_each(node, &r->peers)
    {
        if (replication_peer_of(node) == peer) {
            return true;
        }
    }
    return false;
}

static void check_lease(const struct replication *r,
                        const struct replication_lease *l)
{
    check(l->awaited <= l->number + 1);
    check(l->number + 1 - l->awaited <= REPLICATION_ASKS_MAX);
    check(!l->asking || l->awaited <= l->number);
    check(l->lease_ms <= ORDER_LEASE_MS_MAX);
    check(l->epoch <= r->epoch && l->opened_epoch <= r->epoch);
    check(l->granted_epoch == 0 ||
          (l->introduced && l->granted_epoch >= l->opened_epoch));

    /* A new link waits for `r->promised_until_ms` alone. */
    check(l->promised_until_ms <= r->promised_until_ms);
}

static void check_peer(const struct replication *r,
                       const struct replication_peer *peer)
{
    check(peer->gap_count <= REPLICATION_GAPS_MAX);
    for (size_t i = 0; i < peer->gap_count; i++) {
        check(peer->gaps[i].from < peer->gaps[i].to);
    }
    check(vector_covers(&r->have, &peer->told));
    check(r->stale.active || peer->stale.lacked.count == 0);
    check_lease(r, &peer->lease);
}

static void check_wants(const struct replication *r)
{
    check(r->want_count <= VECTOR_ORIGINS_MAX);
    for (size_t i = 0; i < r->want_count; i++) {
        check(is_linked(r, r->wants[i].peer));
        check(i == 0 || r->wants[i - 1].origin < r->wants[i].origin);
    }
}

void replication_check(const struct replication *r)
{
    check(r->fetch_count <= REPLICATION_HOLES_MAX);
    for (size_t i = 0; i < r->fetch_count; i++) {
        check(r->fetches[i].peer == NULL || is_linked(r, r->fetches[i].peer));
    }
    check(r->stale.active == (r->stale.values != NULL));
    check(r->stale.active || !r->stale.open);
    check(r->frozen_until_ms <= r->promised_until_ms);
    check(r->long_until_ms <= r->promised_until_ms);
    list_each(node, &r->peers)
    {
        check_peer(r, replication_peer_of(node));
    }
    check_wants(r);
}
