/* SPDX-License-Identifier: Apache-2.0 */
/* Counting copies: of an origin whose events need n of them, all is safe up to
 * where the node with the n-th most of it has come. */
#include "cluster/replication/replication_state.h"

#include "base/check.h"

/* Keep the highest `count` of all that are noted, in descending order. */
static void note(uint64_t *most, size_t count, uint64_t sequence)
{
    for (size_t i = 0; i < count; i++) {
        if (sequence > most[i]) {
            uint64_t lower = most[i];

            most[i] = sequence;
            sequence = lower;
        }
    }
}

void replication_safe_open(const struct replication *r,
                           struct replication_peer *peer)
{
    struct vector visible;

    r->options.visible(r->options.context, &visible);
    for (size_t i = 0; i < r->have.count; i++) {
        const struct vector_entry *e = &r->have.entries[i];

        if (event_origin_copies(e->origin) == 2 &&
            vector_get(&visible, e->origin) < e->sequence &&
            vector_get(&r->safe, e->origin) < e->sequence &&
            vector_get(&peer->had, e->origin) > e->sequence) {
            (void)vector_set(&peer->unproven, e->origin, e->sequence);
        }
    }
    peer->unproven_until_ms = r->now_ms + REPLICATION_RETRY_MS;
}

/* A peer that is ahead of our last hidden event need not have that event: its
 * origin may have continued without it. The origin's next event shows that, and
 * log_move() then drops ours. Until the log has stored it, none of the peer's
 * copies count, so that no later event becomes visible first. */
static bool is_unproven(const struct replication *r,
                        const struct replication_peer *peer)
{
    bool any = false;

    for (size_t i = 0;
         r->now_ms < peer->unproven_until_ms && i < peer->unproven.count;
         i++) {
        const struct vector_entry *e = &peer->unproven.entries[i];

        any |= vector_get(&r->have, e->origin) == e->sequence;
    }
    return any;
}

/* HELLO says what a peer has but not what it knows to be safe, which comes
 * before its first GRANT. Counting its copies earlier could make an event safe
 * here before one that was acknowledged first. It could also acknowledge an own
 * event before the peer's other peers know of this link. */
static bool counts(const struct replication_peer *peer,
                   uint64_t origin,
                   bool own)
{
    return (event_origin_copies(origin) == 2 && !own) || peer->lease.epoch != 0;
}

/* A node sends an event that needs over two copies only from its disk, so that
 * copy need not be heard of. With two, a peer must announce the other copy.
 * Ours counts in advance, so the committer can show the event right after its
 * write.
 */
static uint64_t find(const struct replication *r, uint64_t origin)
{
    bool own = event_same_node(origin, r->options.identity);
    bool two = event_origin_copies(origin) == 2;
    size_t others = event_origin_copies(origin) - !own;
    uint64_t most[EVENT_COPIES_MAX] = {0};

    check(others > 0);
    if (own || !two) {
        note(most, others, vector_get(&r->have, origin));
    }
    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        if (counts(peer, origin, own) &&
            (two ? !is_unproven(r, peer)
                 : !event_same_node(peer->node, origin))) {
            note(most, others, vector_get(&peer->have, origin));
        }
    }
    return most[others - 1];
}

/* A visible event was safe once, and stays so even if the cluster now has fewer
 * nodes than its origin asks for: after it has shrunk, or after a migration
 * (storage/log/log_meta.c). A peer that counted copies would wait for ever.
 * Any peer counts up to two copies without being told. A gap also advances what
 * is visible, but says nothing about copies of the events in it, whether they
 * have left the log or are damaged. */
void replication_safe_start(struct replication *r)
{
    struct vector visible;
    struct vector low;

    r->options.visible(r->options.context, &visible);
    r->options.low_water(r->options.context, &low);
    for (size_t i = 0; i < visible.count; i++) {
        const struct vector_entry *e = &visible.entries[i];

        if (event_origin_copies(e->origin) > 2 &&
            e->sequence > vector_get(&low, e->origin) &&
            replication_stream_find(r, e->origin, e->sequence) == 0) {
            (void)vector_raise(&r->safe, e->origin, e->sequence);
        }
    }
    r->options.base(r->options.context, &visible);
    vector_remove_partitions(&visible);
    vector_merge(&r->safe, &visible);
}

void replication_safe_look(struct replication *r)
{
    for (size_t i = 0; i < r->have.count; i++) {
        const struct vector_entry *e = &r->have.entries[i];
        unsigned copies = event_origin_copies(e->origin);

        if (copies == 2 ||
            (copies > 2 && e->sequence > vector_get(&r->safe, e->origin))) {
            (void)vector_raise(&r->safe, e->origin, find(r, e->origin));
        }
    }
}
