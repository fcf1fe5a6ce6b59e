/* SPDX-License-Identifier: Apache-2.0 */
/* Who is linked: what the files that make and end links ask alike. */
#include "cluster/hub/hub_state.h"

#define BACKLOG_BYTES (32 * 1024)

struct hub_link *hub_links_find(const struct hub *h, uint64_t node)
{
    list_each(entry, &h->links)
    {
        struct hub_link *l = list_entry(entry, struct hub_link, node);

        if (l->member == node) {
            return l;
        }
    }
    return NULL;
}

static bool is_linked(const struct hub *h, const struct gossip_member *m)
{
    const struct hub_link *l = hub_links_find(h, m->id);

    return l != NULL && l->told_members;
}

bool hub_links_replaced(const struct hub *h, const struct gossip_member *m)
{
    const struct gossip_member *other;

    for (size_t i = 0; (other = membership_at(h->membership, i)) != NULL; i++) {
        if (other != m && gossip_address_equal(&other->address, &m->address) &&
            (other->id == h->options.identity || is_linked(h, other))) {
            return true;
        }
    }
    return false;
}

bool hub_links_with_all(const struct hub *h)
{
    const struct gossip_member *m;

    for (size_t i = 0; (m = membership_at(h->membership, i)) != NULL; i++) {
        bool lives = m->state == GOSSIP_ALIVE || m->state == GOSSIP_SUSPECT;

        if (m->id != h->options.identity && lives && !is_linked(h, m) &&
            !hub_links_replaced(h, m)) {
            return false;
        }
    }
    return true;
}

bool hub_links_greeted(const struct hub *h)
{
    list_each(node, &h->links)
    {
        const struct hub_link *l = list_entry(node, struct hub_link, node);

        if (l->peer != NULL && !l->share.heard) {
            return false;
        }
    }
    return true;
}

bool hub_links_with_unsuspected(const struct hub *h)
{
    const struct gossip_member *m;

    for (size_t i = 0; (m = membership_at(h->membership, i)) != NULL; i++) {
        const struct hub_link *l = hub_links_find(h, m->id);

        if (m->id != h->options.identity && m->state == GOSSIP_ALIVE &&
            (l == NULL || l->peer == NULL) && !hub_links_replaced(h, m)) {
            return false;
        }
    }
    return true;
}

/* A link that replaces a stalled one may stall again at the first large event,
 * also in the direction of the peer. It is trusted only after a ping that
 * follows those events has had time to be late. */
static bool may_stall_again(const struct hub *h,
                            const struct hub_link *l,
                            uint64_t now_ms)
{
    uint64_t ping_ms = h->options.settings.link.ping_interval_ms;

    return l->opened_ms < h->stall_until_ms &&
           now_ms < l->opened_ms + ping_ms * 3 / 2 + LINK_LATE_MS;
}

/* A late link does not show in which direction it is congested. If this node
 * has a backlog on it, the peer lacks events too, and may have said so in a
 * ping that is still on its way. The peer is then better only for publishers
 * whose events need copies. */
static bool is_backlogged(const struct hub *h,
                          const struct link *link,
                          uint64_t now_ms)
{
    return h->options.settings.copies == 1 && link_is_late(link, now_ms) &&
           link_inflight_bytes(link) >= BACKLOG_BYTES;
}

struct hub_peers hub_links_exchange_fitness(struct hub *h,
                                            uint64_t now_ms,
                                            struct hub_fitness f)
{
    struct hub_peers peers = {0};

    h->fitness = f.own;
    list_each(node, &h->links)
    {
        struct hub_link *l = list_entry(node, struct hub_link, node);

        if (l->peer != NULL) {
            bool heard = !link_is_stalled(l->link, now_ms);
            bool backlog = is_backlogged(h, l->link, now_ms);
            bool late = !backlog && link_is_late(l->link, now_ms);

            link_set_fitness(l->link, f.own);
            peers.linked++;
            peers.ahead += replication_lags(h->replication,
                                            l->peer,
                                            now_ms,
                                            f.lag_ms,
                                            f.behind,
                                            late) ||
                           (f.behind && may_stall_again(h, l, now_ms));
            peers.heard += heard;
            peers.fit +=
                heard && !backlog && link_peer_fitness(l->link) == PEER_FIT;
        }
    }
    return peers;
}

size_t hub_links_open_count(const struct hub *h)
{
    size_t count = 0;

    list_each(node, &h->links)
    {
        count += list_entry(node, struct hub_link, node)->peer != NULL;
    }
    return count;
}
