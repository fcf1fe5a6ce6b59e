/* SPDX-License-Identifier: Apache-2.0 */
/* Each change has a new key, which is then searched for on the disks. */
#include "tests/sim/cluster_copies.h"

#include "base/splitmix.h"
#include "cluster/shared/registry.h"

#include <stdio.h>
#include <string.h>

#define CHANGE_EVERY 100 /* steps of a node */

static void make(struct sim_copies *c, struct world_node *n)
{
    struct sim_change *change = &c->changes[n->index];
    struct world *w = n->world;
    struct moment now = world_moment(w, n->index);

    (void)snprintf(
        change->key, sizeof(change->key), "copies/%zu;", c->made_count++);
    for (size_t i = 0; i < w->count; i++) {
        change->runs[i] = w->nodes[i].run;
    }
    registry_put(n->registry, now.wall_ms, change->key, bytes_text("v"));
    world_node_keep(n);
    hub_copies_await(n->hub, now, &change->copies);
    world_node_settle(w, n->index);
}

/* A node that has stopped since may have confirmed and then lost its disk. */
static bool may_have_had(const struct world_node *n,
                         const struct sim_change *change)
{
    const struct buffer *file = &n->disk.registry;

    return n->run != change->runs[n->index] ||
           (file->len > 0 &&
            memmem(file->data, file->len, change->key, strlen(change->key)) !=
                NULL);
}

static void verify(struct sim_copies *c, const struct sim_change *change)
{
    const struct world *w = c->check->world;
    unsigned disks = 0;

    for (size_t i = 0; i < w->count; i++) {
        disks += may_have_had(&w->nodes[i], change) || change->runs[i] == 0;
    }
    if (disks < change->copies) {
        check_wrong(c->check,
                    "%s is acknowledged with %u copies, but is on %u disks",
                    change->key,
                    change->copies,
                    disks);
    }
    c->full_count += change->copies > 1;
}

void sim_copies_step(struct sim_copies *c, bool calm)
{
    struct world *w = c->check->world;

    for (size_t i = 0; i < w->count; i++) {
        struct sim_change *change = &c->changes[i];
        struct world_node *n = &w->nodes[i];

        if (change->copies > 0) {
            verify(c, change);
        }
        if (change->copies > 0 || change->runs[i] != n->run) {
            *change = (struct sim_change){0};
        }
        if (!calm && change->key[0] == '\0' && world_runs(w, i) &&
            n->paused_until_ms <= w->now_ms && n->disk.fault == DISK_GOOD &&
            splitmix_below(&c->random, CHANGE_EVERY) == 0) {
            make(c, n);
        }
    }
}
