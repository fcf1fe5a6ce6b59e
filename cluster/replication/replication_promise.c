/* SPDX-License-Identifier: Apache-2.0 */
/* A promise is the other side of a lease (replication_lease.c): until it ends,
 * own events are acknowledged only when the lease holder knows of them. */
#include "cluster/replication/replication_state.h"

#include "base/larger.h"
#include "base/moment.h"

static uint64_t known_to(const struct replication_peer *peer, uint64_t origin)
{
    return larger(peer->lease.noted[event_origin_copies(origin) - 1],
                  vector_get(&peer->have, origin));
}

uint64_t replication_promise_announced(const struct replication *r,
                                       uint64_t origin)
{
    uint64_t sequence = r->now_ms < r->frozen_until_ms ? 0 : UINT64_MAX;

    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        if (r->now_ms < peer->lease.promised_until_ms) {
            sequence = smaller(sequence, known_to(peer, origin));
        }
    }
    return sequence;
}

/* Whether the promise to the peer is all that an acknowledgement waits for. */
static bool holds_back(const struct replication *r,
                       const struct replication_peer *peer)
{
    for (size_t i = 0; i < r->safe.count; i++) {
        const struct vector_entry *e = &r->safe.entries[i];

        if (replication_is_own(r, e->origin) &&
            e->sequence > known_to(peer, e->origin)) {
            return true;
        }
    }
    return false;
}

static uint64_t ahead(const struct replication *r, uint64_t ms)
{
    return ms > r->now_ms ? ms : MOMENT_NEVER;
}

uint64_t replication_promise_deadline_ms(const struct replication *r)
{
    uint64_t due_ms = ahead(r, r->frozen_until_ms);

    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);
        const struct replication_lease *l = &peer->lease;

        if (l->promised_until_ms > r->now_ms && holds_back(r, peer)) {
            due_ms = smaller(due_ms, l->promised_until_ms);
        }
        due_ms = smaller(due_ms, ahead(r, l->quiet_until_ms));
    }
    return due_ms;
}
