/* SPDX-License-Identifier: Apache-2.0 */
/* A directory of a release before 0.18.0 has no mark. It is this cluster's if
 * it lists a member at this node's address. */
#include "src/io/cluster/cluster_directory.h"

#include "base/cleanup.h"
#include "src/io/os/clock.h"

#define KEY ".cluster"

/* A node at a new address may be a copy of one that still runs. Gossip ends the
 * copy within this time. Over a link it would first spread what its
 * configuration has changed, such as the withdrawal of the original's issuer.
 */
#define MOVED_WAIT_MS 1000

struct listed {
    const struct hub_options *options;
    bool others;
    bool here;
    bool moved;
};

static void note_member(void *context, const struct gossip_member *m)
{
    struct listed *l = context;
    bool self = m->id == l->options->identity;
    bool here = gossip_address_equal(&m->address, &l->options->address);

    l->others |= !self;
    l->here |= here;
    l->moved |= self && !here;
}

static bool has_had_events(const struct replication_options *log)
{
    struct vector have;
    bool any = false;

    log->have(log->context, &have);
    for (size_t i = 0; i < have.count; i++) {
        any |= have.entries[i].sequence != 0;
    }
    return any;
}

void cluster_directory_open(struct cluster_directory *d,
                            struct hub_options *options,
                            bool merge)
{
    CLEANUP(buffer_done)
    struct buffer stored = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct listed listed = {.options = options};
    bool marked;

    if (options->registry == NULL) {
        return;
    }
    marked = registry_get(options->registry, KEY, &stored) != 0;
    cluster_secret_derive(options->secret, "weir directory 1", d->mark);
    (void)gossip_table_read(options->table, note_member, &listed);
    if (listed.moved) {
        options->links_from_ms = clock_now().mono_ms + MOVED_WAIT_MS;
    }
    if (bytes_equal(buffer_view(&stored), bytes_of(d->mark, sizeof(d->mark)))) {
        return;
    }
    d->registry = options->registry;
    if (merge || (!marked && listed.here) ||
        (!listed.others && !has_had_events(&options->replication))) {
        return;
    }
    options->directory =
        listed.others ? HUB_DIRECTORY_CLUSTER : HUB_DIRECTORY_SINGLE;
    if (!marked) {
        /* At the next start, the member list has this address. */
        registry_put(d->registry, clock_now().wall_ms, KEY, bytes_text("?"));
    }
}

void cluster_directory_follow(struct cluster_directory *d,
                              const struct hub *hub)
{
    if (d->registry != NULL && !hub_quarantine_holds(hub)) {
        registry_put(d->registry,
                     clock_now().wall_ms,
                     KEY,
                     bytes_of(d->mark, sizeof(d->mark)));
        d->registry = NULL;
    }
}
