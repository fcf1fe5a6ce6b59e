/* SPDX-License-Identifier: Apache-2.0 */
/* The length of leases. A lease counts from its request, so ORDER_LEASE_MS is
 * over before a distant peer's GRANT arrives, and each publish needs a round.
 * A *long* lease lasts for several round trips instead.
 *
 * Without leases, an acknowledgement takes two round trips to the nearest peer:
 * the round and the copy. With them it takes one to the farthest holder. A node
 * therefore asks for and grants long leases only while its farthest peer is at
 * most twice as far as its nearest. Otherwise its rounds overlap, and it makes
 * no promise to a peer that is too far away to use a short lease. */
#include "cluster/replication/replication_state.h"

#include "base/larger.h"

/* A link with a shorter round trip is served well by short leases. */
#define DISTANT_MS 20

/* A lease must cover its own round trip and that of its renewal. The third is
 * for delays. */
#define LEASE_ROUND_TRIPS 3

/* A lease that has expired when it arrives; 0 would mean ORDER_LEASE_MS. */
#define NO_LEASE_MS 1

/* The new peer may have restarted, and forgotten a long promise. Its holder
 * cannot use that lease without a long one from us. */
void replication_distance_reset(struct replication *r)
{
    r->lease_ms = r->options.fixed_leases ? 0 : ORDER_LEASE_MS;
    r->long_from_ms = r->now_ms + ORDER_PROMISE_MS_MAX;
}

void replication_distance_tick(struct replication *r)
{
    uint64_t nearest_ms = UINT64_MAX;
    uint64_t farthest_ms = 0;
    uint64_t lag_ms = 0;

    if (r->options.fixed_leases) {
        return;
    }
    list_each(entry, &r->peers)
    {
        const struct link *link = replication_peer_of(entry)->link;

        nearest_ms = smaller(nearest_ms, link_distance_ms(link));
        farthest_ms = larger(farthest_ms, link_distance_ms(link));
        lag_ms = larger(lag_ms, link_lag_ms(link));
    }
    /* The committer may release a retry early until it hears of `distant`. A
     * `have` from a later step lists the retried event before the GRANT. */
    if (!r->has_distant) {
        r->long_from_ms = larger(r->long_from_ms, r->now_ms + 1);
    }
    r->has_distant = farthest_ms >= DISTANT_MS;
    r->lease_ms = ORDER_LEASE_MS;
    if (r->has_distant && farthest_ms <= 2 * nearest_ms) {
        r->lease_ms = (uint32_t)smaller(
            ORDER_LEASE_MS + LEASE_ROUND_TRIPS * lag_ms, ORDER_LEASE_MS_MAX);
    }
}

/* Long leases count only if all peers grant them. While one refuses, the others
 * are not asked, as their promises would delay them for nothing. */
uint32_t replication_distance_ask(const struct replication *r,
                                  const struct replication_peer *peer)
{
    list_each(entry, &r->peers)
    {
        if (!peer->lease.refused && replication_peer_of(entry)->lease.refused) {
            return (uint32_t)smaller(r->lease_ms, ORDER_LEASE_MS);
        }
    }
    return r->lease_ms;
}

uint32_t replication_distance_grant(const struct replication *r,
                                    const struct replication_peer *peer)
{
    uint32_t wanted_ms = peer->lease.wanted.lease_ms;

    if (wanted_ms == 0 || r->options.fixed_leases) {
        return 0;
    }
    if (wanted_ms > ORDER_LEASE_MS && r->lease_ms > ORDER_LEASE_MS &&
        r->have_ms >= r->long_from_ms) {
        return (uint32_t)smaller(wanted_ms, ORDER_LEASE_MS_MAX);
    }
    return link_distance_ms(peer->link) < ORDER_LEASE_MS ? ORDER_LEASE_MS
                                                         : NO_LEASE_MS;
}

/* An earlier release makes a promise with each GRANT, so frequent requests
 * would make all its acknowledgements wait for us. */
bool replication_distance_overlaps(const struct replication_peer *peer)
{
    return peer->lease.lease_ms != 0 &&
           link_distance_ms(peer->link) >= DISTANT_MS;
}
