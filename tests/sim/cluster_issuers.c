/* SPDX-License-Identifier: Apache-2.0 */
/* Whose keys the nodes believe. All are started with one issuer that stays, one
 * that is stolen, and one that no other node names. At some start a node's
 * configuration is without the stolen one, and stays so. */
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_world.h"

#include <stdio.h>

/* The first byte of its key; a node's own is behind these. */
enum { GOOD, STOLEN, OWN };

static const uint8_t *key_of(size_t issuer)
{
    static uint8_t keys[OWN + WORLD_NODES_MAX][ISSUER_SET_KEY_BYTES];

    keys[issuer][0] = (uint8_t)issuer;
    return keys[issuer];
}

/* What a configuration says, with the stolen one last. */
static struct bytes named(const struct world_node *n,
                          bool stolen,
                          uint8_t ret[3 * ISSUER_SET_KEY_BYTES])
{
    const size_t issuers[] = {GOOD, OWN + n->index, STOLEN};
    size_t count = stolen ? 3 : 2;

    for (size_t i = 0; i < count; i++) {
        memcpy(ret + i * ISSUER_SET_KEY_BYTES,
               key_of(issuers[i]),
               ISSUER_SET_KEY_BYTES);
    }
    return bytes_of(ret, count * ISSUER_SET_KEY_BYTES);
}

void world_issuers_begin(struct world_node *n)
{
    struct disk *d = &n->disk;
    uint8_t before[3 * ISSUER_SET_KEY_BYTES];
    uint8_t now[3 * ISSUER_SET_KEY_BYTES];
    bool first = d->issuers.count == 0;

    if (!n->distrusts && !first && n->run % 8 < 2) {
        n->distrusts = true;
        n->distrusts_ms = n->world->now_ms;
    }
    issuer_set_configure(&d->issuers,
                         0,
                         first ? bytes_of(NULL, 0)
                               : named(n, d->names_stolen, before),
                         named(n, !n->distrusts, now));
    d->withdrew_stolen =
        d->withdrew_stolen || (d->names_stolen && n->distrusts);
    d->names_stolen = !n->distrusts;
}

void world_issuers_save(struct world *w, struct world_node *n)
{
    const struct issuer_set *heard = hub_issuers(n->hub);
    struct issuer_set *saved = &n->disk.issuers;

    if (heard->edition == saved->edition) {
        return;
    }
    if (issuer_set_state(saved, key_of(STOLEN)) == ISSUER_SET_WITHDRAWN &&
        issuer_set_state(heard, key_of(STOLEN)) != ISSUER_SET_WITHDRAWN) {
        w->watcher.wrong(
            w->watcher.context, n->index, "believes again whom it did not");
    }
    *saved = *heard;
}

/* What the present disks say of the stolen issuer, by their own configurations
 * or by what they have heard. */
static enum issuer_set_state stolen_state(const struct world *w)
{
    bool withdrawn = false;
    bool known = false;

    for (size_t i = 0; i < w->count; i++) {
        const struct disk *d = &w->nodes[i].disk;
        enum issuer_set_state saved =
            issuer_set_state(&d->issuers, key_of(STOLEN));

        withdrawn |= d->withdrew_stolen || saved == ISSUER_SET_WITHDRAWN;
        known |= d->names_stolen || saved != ISSUER_SET_UNKNOWN;
    }
    /* world_issuers_save() checks that no disk forgets a withdrawal. */
    for (size_t i = 0; i < w->count; i++) {
        const struct world_node *n = &w->nodes[i];

        if (n->distrusts &&
            !excuse_harm(
                excuse_since(FAULT_LOST_DISK, 1u << i, n->distrusts_ms),
                !withdrawn,
                "every copy of a withdrawal was lost")) {
            return ISSUER_SET_WITHDRAWN;
        }
    }
    return known ? ISSUER_SET_BELIEVED : ISSUER_SET_UNKNOWN;
}

bool world_issuers_agree(const struct world *w, char *ret, size_t ret_bytes)
{
    for (size_t i = 0; i < w->count; i++) {
        const struct issuer_set *set = hub_issuers(w->nodes[i].hub);

        for (size_t issuer = 0; issuer < OWN + w->count; issuer++) {
            if (issuer_set_state(set, key_of(issuer)) !=
                (issuer == STOLEN ? stolen_state(w) : ISSUER_SET_BELIEVED)) {
                (void)snprintf(ret,
                               ret_bytes,
                               "node %zu is wrong about issuer %zu",
                               i,
                               issuer);
                return false;
            }
        }
    }
    return true;
}
