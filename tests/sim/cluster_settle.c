/* SPDX-License-Identifier: Apache-2.0 */
/* Whether all have come to rest, and have the same. */
#include "base/larger.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_store.h"
#include "tests/sim/cluster_view.h"

#include <inttypes.h>
#include <stdio.h>

#define LOOK_BACK 16 /* records */

/* The first origin of which one has more than the other; 0: none. */
static uint64_t differ(const struct vector *a, const struct vector *b)
{
    for (size_t i = 0; i < a->count; i++) {
        if (a->entries[i].sequence != vector_get(b, a->entries[i].origin)) {
            return a->entries[i].origin;
        }
    }
    for (size_t i = 0; i < b->count; i++) {
        if (b->entries[i].sequence != vector_get(a, b->entries[i].origin)) {
            return b->entries[i].origin;
        }
    }
    return 0;
}

#define UNSETTLED(...) (snprintf(ret, CHECK_TEXT_BYTES, __VA_ARGS__), false)

static bool members_agree(struct check *c, char ret[CHECK_TEXT_BYTES])
{
    struct world *w = c->world;
    uint64_t digest = hub_table_digest(w->nodes[0].hub);

    for (size_t i = 0; i < w->count; i++) {
        const struct membership *m = hub_membership(w->nodes[i].hub);

        if (membership_size(m) != w->count ||
            membership_reachable(m) != w->count) {
            return UNSETTLED("node %zu knows %zu members and reaches %zu",
                             i,
                             membership_size(m),
                             membership_reachable(m));
        }
        if (hub_table_digest(w->nodes[i].hub) != digest) {
            return UNSETTLED("the tables of node 0 and %zu differ", i);
        }
    }
    return true;
}

static bool is_lost_by_engine(const struct check *c,
                              const struct disk_record *r)
{
    unsigned partitions = 0;

    for (size_t i = 0; i < CHECK_PARTITIONS_MAX; i++) {
        partitions |=
            (unsigned)(c->failovers[i].origin == r->origin &&
                       event_number(r->sequence) >= c->failovers[i].first_lost)
            << i;
    }
    return excuse_harm(excuse_since(FAULT_FAILOVER, partitions, 0),
                       event_is_engine(r->sequence),
                       "only some nodes had read the engine's lost records");
}

static bool may_have_epochs(const struct check *c, uint64_t origin)
{
    unsigned partitions = 0;

    for (size_t i = 0; i < CHECK_PARTITIONS_MAX; i++) {
        partitions |= (unsigned)(c->failovers[i].origin == origin) << i;
    }
    return excuse_caution(FAULT_FAILOVER, partitions) ||
           excuse_caution_about(origin);
}

/* The first record of `a` that is not on `b` and has not left it; NULL. */
static const struct disk_record *missing(struct check *c,
                                         const struct disk *a,
                                         const struct disk *b)
{
    size_t k = 0;

    for (size_t i = 0; i < a->count; i++) {
        const struct disk_record *r = &a->records[i];
        size_t tried = 0;

        if (disk_counts_lost(b, r->origin, r->sequence) ||
            vector_get(&b->damaged, r->origin) >= r->sequence || r->damaged ||
            r->gone) {
            continue;
        }
        /* They are in nearly the same order. */
        k -= smaller(k, LOOK_BACK);
        while (tried < b->count && (b->records[k].origin != r->origin ||
                                    b->records[k].sequence != r->sequence)) {
            k = k + 1 < b->count ? k + 1 : 0;
            tried++;
        }
        if (tried == b->count && !disk_stands_in(b, r->origin, r->sequence) &&
            !check_is_abandoned(c, check_find(c, r->origin, r->sequence)) &&
            !(event_is_engine(r->sequence) &&
              event_epoch(vector_get(&b->have, r->origin)) > 0 &&
              may_have_epochs(c, r->origin)) &&
            !is_lost_by_engine(c, r)) {
            return r;
        }
    }
    return NULL;
}

/* Whether `o` continues from a record before `r`: it begins an epoch, or stands
 * in for an evicted second copy of `r`. */
static bool bypasses(const struct disk_record *o, const struct disk_record *r)
{
    return o->predecessor < r->sequence &&
           (o->gone || (event_is_engine(r->sequence) &&
                        event_epoch(o->sequence) > event_epoch(r->sequence)));
}

/* Whether a damaged event is still in the log's window, and at a place in its
 * origin's order. A move of the events around it can leave it behind. */
static bool has_place(const struct disk *d, const struct disk_record *r)
{
    bool fits = !r->gone && (!disk_counts_lost(d, r->origin, r->sequence) ||
                             record_is_placeholder(bytes_of(r->bytes, r->len)));

    for (const struct disk_record *o = d->records;
         fits && o < d->records + d->count;
         o++) {
        fits = o == r || o->origin != r->origin ||
               (o < r ? o->sequence < r->sequence
                      : o->sequence > r->sequence && !bypasses(o, r));
    }
    return fits;
}

struct search {
    const struct disk_record *damaged;
    bool fits;
};

static bool try_copy(void *context, const struct replication_record *copy)
{
    struct search *s = context;
    struct record record;

    s->fits = record_decode(copy->bytes, &record) == 0 &&
              record_may_replace(bytes_of(s->damaged->bytes, s->damaged->len),
                                 &record);
    return false;
}

/* A peer may send its copy blank, which fits only if the name is undamaged. */
static bool any_can_repair(struct world *w, const struct disk_record *r)
{
    struct search s = {.damaged = r};

    for (size_t i = 0; !s.fits && i < w->count; i++) {
        struct world_node *n = &w->nodes[i];

        if (disk_holds(&n->disk, r->origin, r->sequence)) {
            store_enter(n);
            (void)store_replication(n).read(
                &n->store->peers,
                disk_place(&n->disk, r->origin, r->sequence),
                1,
                try_copy,
                &s);
        }
    }
    return s.fits;
}

static bool all_mended(struct check *c, char ret[CHECK_TEXT_BYTES])
{
    for (size_t i = 0; i < c->world->count; i++) {
        const struct disk *d = &c->world->nodes[i].disk;

        for (size_t k = 0; k < d->count; k++) {
            const struct disk_record *r = &d->records[k];

            if (r->damaged && has_place(d, r) && any_can_repair(c->world, r)) {
                return UNSETTLED("node %zu has not repaired %" PRIx64
                                 "/%" PRIx64 ", which a peer has",
                                 i,
                                 r->origin,
                                 r->sequence);
            }
        }
    }
    return true;
}

static bool logs_agree(struct check *c, char ret[CHECK_TEXT_BYTES])
{
    struct world_node *nodes = c->world->nodes;
    uint64_t origin;

    for (size_t i = 0; i < c->world->count; i++) {
        origin = differ(&nodes[i].disk.have, &nodes[0].disk.have);
        if (origin != 0) {
            return UNSETTLED("nodes 0 and %zu differ in %" PRIx64, i, origin);
        }
        origin = differ(&nodes[i].walked, &nodes[i].disk.have);
        if (origin != 0) {
            return UNSETTLED("node %zu does not show all of %" PRIx64
                             ": %" PRIx64 " of %" PRIx64,
                             i,
                             origin,
                             vector_get(&nodes[i].walked, origin),
                             vector_get(&nodes[i].disk.have, origin));
        }
        if (!nodes[i].ready) {
            return UNSETTLED("node %zu is not ready", i);
        }
        if (nodes[i].state.clock_is_wrong) {
            return UNSETTLED("node %zu has a wrong clock", i);
        }
        if (nodes[i].state.reach != c->world->count) {
            return UNSETTLED(
                "node %zu reaches %zu nodes", i, nodes[i].state.reach);
        }
    }
    return true;
}

static bool records_agree(struct check *c, char ret[CHECK_TEXT_BYTES])
{
    struct world_node *nodes = c->world->nodes;

    for (size_t i = 0; i < c->world->count; i++) {
        for (size_t k = 0; k < c->world->count; k++) {
            const struct disk_record *r =
                missing(c, &nodes[i].disk, &nodes[k].disk);

            if (r != NULL) {
                return UNSETTLED("node %zu has %" PRIx64 "/%" PRIx64
                                 " and node %zu has not",
                                 i,
                                 r->origin,
                                 r->sequence,
                                 k);
            }
        }
    }
    return true;
}

bool check_settled(struct check *c, char ret[CHECK_TEXT_BYTES])
{
    for (size_t i = 0; i < c->world->count; i++) {
        if (!world_runs(c->world, i)) {
            return UNSETTLED("node %zu does not run", i);
        }
    }
    if (!members_agree(c, ret) || !logs_agree(c, ret) || !all_mended(c, ret) ||
        !world_issuers_agree(c->world, ret, CHECK_TEXT_BYTES)) {
        return false;
    }
    for (uint64_t n = 1; n <= c->fact_count; n++) {
        if (c->facts[n].fate == CHECK_PENDING) {
            return UNSETTLED("event %" PRIu64 " is not answered", n);
        }
    }
    for (size_t i = 0; i < CHECK_VIEWS; i++) {
        const struct check_view *v = &c->views[i];
        uint64_t number = v->on ? view_lacks(v) : 0;

        if (!v->on || number > 0) {
            return UNSETTLED("subscriber %zu (%s) %s %" PRIu64,
                             i,
                             v->pattern,
                             v->on ? "lacks event" : "is away",
                             number);
        }
    }
    return records_agree(c, ret); /* which takes longest */
}
