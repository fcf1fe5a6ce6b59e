/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the members that share no peer protocol version with this node. Gossip
 * still reports them as alive, so membership alone cannot tell. */
#include "cluster/hub/hub_state.h"

static bool is_alive(const struct hub *h, uint64_t node)
{
    const struct gossip_member *m = membership_find(h->membership, node);

    return m != NULL &&
           (m->state == GOSSIP_ALIVE || m->state == GOSSIP_SUSPECT);
}

void hub_version_note(struct hub *h, uint64_t node, bool compatible)
{
    size_t count = 0;

    for (size_t i = 0; i < h->incompatible_count; i++) {
        if (h->incompatible[i] != node && is_alive(h, h->incompatible[i])) {
            h->incompatible[count++] = h->incompatible[i];
        }
    }
    if (!compatible && count < MEMBERSHIP_MEMBERS_MAX) {
        h->incompatible[count++] = node;
    }
    h->incompatible_count = count;
}

bool hub_version_isolates(const struct hub *h, size_t copies)
{
    for (size_t i = 0; i < h->incompatible_count; i++) {
        if (is_alive(h, h->incompatible[i])) {
            size_t peers = hub_links_open_count(h);

            return peers == 0 || 1 + peers < copies;
        }
    }
    return false;
}
