/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the private state of a replication. */
#include "tests/lib/replication_check.h"

#include "base/check.h"
#include "cluster/replication/replication_state.h"

static void check_wants(const struct replication *r)
{
    check(r->want_count <= VECTOR_ORIGINS_MAX);
    for (size_t i = 0; i < r->want_count; i++) {
        bool linked = false;

        list_each(node, &r->peers)
        {
            linked = linked || replication_peer_of(node) == r->wants[i].peer;
        }
        check(linked);
        check(i == 0 || r->wants[i - 1].origin < r->wants[i].origin);
    }
}

void replication_check(const struct replication *r)
{
    check(r->fetch_count <= REPLICATION_HOLES_MAX);
    list_each(node, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(node);

        check(peer->gap_count <= REPLICATION_GAPS_MAX);
        check(vector_covers(&r->have, &peer->told));
    }
    check_wants(r);
}
