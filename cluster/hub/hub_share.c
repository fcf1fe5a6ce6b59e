/* SPDX-License-Identifier: Apache-2.0 */
/* The registry and the roster, over the links. */
#include "base/buffer.h"
#include "base/check.h"
#include "cluster/hub/hub_state.h"
#include "cluster/link/link.h"
#include "cluster/membership/membership.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "proto/peer/gossip.h"
#include "proto/peer/peer.h"

/* How long seats count without a link: of a node that may be back, and of one
 * that has left, whose clients are on their way to the others. */
#define UNLINKED_MS 30000
#define LEFT_MS 5000

static void send_news(struct hub *h, struct hub_link *l, enum peer_kind kind)
{
    const struct peer_frame frame = {.kind = kind,
                                     .news = buffer_view(&h->news)};

    check(link_send(l->link, &frame) == 0);
}

void hub_share_send(struct hub *h, struct hub_link *l)
{
    while (
        link_takes_news(l->link) &&
        registry_news(h->options.registry, &l->registry_told, true, &h->news)) {
        send_news(h, l, PEER_REGISTRY);
    }
    hub_copies_send(h, l);
    while (link_takes_news(l->link) &&
           roster_news(h->options.roster, l->member, &h->news)) {
        send_news(h, l, PEER_ROSTER);
    }
    while (
        h->options.resumes != NULL && link_takes_news(l->link) &&
        registry_news(h->options.resumes, &l->resumes_told, true, &h->news)) {
        send_news(h, l, PEER_RESUMES);
    }
}

void hub_share_member(struct hub *h, uint64_t now_ms, uint64_t node)
{
    const struct gossip_member *m = membership_find(h->membership, node);

    if (m == NULL || (m->state != GOSSIP_ALIVE && m->state != GOSSIP_SUSPECT)) {
        bool left = m != NULL && m->state == GOSSIP_LEFT;

        roster_limit(h->options.roster, node, now_ms + (left ? LEFT_MS : 0));
        roster_expire(h->options.roster, now_ms);
    }
}

void hub_share_unlinked(struct hub *h, uint64_t now_ms, uint64_t node)
{
    roster_unlinked(h->options.roster, node, now_ms + UNLINKED_MS);
    hub_share_member(h, now_ms, node);
}
