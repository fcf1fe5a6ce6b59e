/* SPDX-License-Identifier: Apache-2.0 */
/* What the log has forgotten is forgotten here: else vectors would fill with
 * the origins that others have not forgotten yet. */
#include "base/container/array.h"
#include "cluster/replication/replication_state.h"

static bool is_linked(const struct replication *r, uint64_t origin)
{
    list_each(entry, &r->peers)
    {
        if (event_same_node(replication_peer_of(entry)->node, origin)) {
            return true;
        }
    }
    return false;
}

/* Of an origin that is not listed, nothing may have come yet. */
static bool is_pruned(const struct replication *r,
                      const struct replication_want *want)
{
    return !vector_knows(&r->have, want->origin) &&
           !is_linked(r, want->origin) &&
           !vector_knows(&want->peer->have, want->origin);
}

void replication_prune(struct replication *r)
{
    size_t kept = 0;

    list_each(entry, &r->peers)
    {
        vector_shed(&replication_peer_of(entry)->have, &r->have);
        vector_shed(&replication_peer_of(entry)->told, &r->have);
        vector_shed(&replication_peer_of(entry)->told_safe, &r->have);
        vector_shed(&replication_peer_of(entry)->passed, &r->have);
    }
    vector_shed(&r->safe, &r->have);
    for (size_t i = 0; i < r->want_count; i++) {
        const struct replication_want *want = &r->wants[i];

        if (!is_pruned(r, want)) {
            r->wants[kept++] = *want;
        } else {
            replication_want_stop(want);
        }
    }
    r->want_count = kept;
}

void replication_prune_withdraw(struct replication *r,
                                struct replication_peer *peer)
{
    struct peer_frame frame;
    size_t at = 0;

    frame.kind = PEER_HAVE;
    frame.message = NULL;
    frame.vector.count = 0;
    for (size_t i = 0; i < peer->told.count; i++) {
        const struct vector_entry *e = &peer->told.entries[i];

        if (event_is_engine(e->sequence) &&
            e->sequence > vector_get_next(&r->have, &at, e->origin)) {
            (void)vector_set(&frame.vector, e->origin, 0);
        }
    }
    if (frame.vector.count == 0 || link_send(peer->link, &frame) != 0) {
        return;
    }
    for (size_t i = 0; i < frame.vector.count; i++) {
        uint64_t origin = frame.vector.entries[i].origin;

        vector_remove(&peer->told, origin);
        vector_remove(&peer->sent, origin);
        link_inflight_forget(peer->link, origin);
    }
}

static void drop_want(struct replication *r, size_t at)
{
    check(at < r->want_count);
    replication_want_stop(&r->wants[at]);
    ARRAY_REMOVE(r->wants, r->want_count--, at);
}

void replication_prune_withdrawn(struct replication *r,
                                 struct replication_peer *peer,
                                 uint64_t origin)
{
    vector_remove(&peer->have, origin);
    vector_remove(&peer->had, origin);
    for (size_t i = peer->gap_count; i-- > 0;) {
        if (peer->gaps[i].origin == origin) {
            peer->gaps[i] = peer->gaps[--peer->gap_count];
        }
    }
    for (size_t i = r->want_count; i-- > 0;) {
        if (r->wants[i].origin == origin && r->wants[i].peer == peer) {
            drop_want(r, i);
        }
    }
}

void replication_prune_wants(struct replication *r)
{
    for (size_t i = r->want_count; i-- > 0;) {
        const struct replication_want *want = &r->wants[i];
        uint64_t has = vector_get(&want->peer->have, want->origin);

        if (event_is_engine(has)
                ? !replication_takes_partition(r, want->origin)
                : replication_is_own(r, want->origin) &&
                      has <= replication_own_last(r, want->origin)) {
            drop_want(r, i);
        }
    }
}
