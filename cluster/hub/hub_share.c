/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the registry, its archive, the roster and the resume state in pieces.
 * Only a window of them is on its way at a time, so other frames never queue
 * behind more.
 *
 * These frames wait for state, and no others do:
 *
 *     EVENTS, GAP    for the registry's rules (registry_feed.h)
 *     SYNC, SYNCED   for the whole registry
 *     the greeting   for all that each source had when the link opened
 *
 * The greeting is a MEMBERS frame. A peer must know the members before it
 * judges a GAP, so it also gets one at once.
 *
 * The rules are all stored keys except the progress and the parked events of
 * sinks. A node needs the greeting of each linked peer to become ready, to
 * check stale values and to raise its floor. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/larger.h"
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

/* The window grows with the round trip, to allow 16 MB a second. */
#define WINDOW_BYTES ((size_t)128 << 10)
#define WINDOW_BYTES_PER_MS ((size_t)16 << 10)
_Static_assert(WINDOW_BYTES >= LINK_BULK_MARK_BYTES, "the window opens again");

/* So many bytes of unverified entries cost less than a wait for COMPARED. */
#define UNASKED_BYTES ((size_t)4 << 10)

/* While so much arrives in a tick, the peers are at different places of the
 * same transfer and most buckets differ. The question then waits a few ticks.
 */
#define TRANSFER_BYTES ((size_t)256 << 10)
#define TRANSFER_TICKS_MAX 4

static void send_news(struct hub *h, struct hub_link *l, enum peer_kind kind)
{
    link_send_bulk(l->link, kind, buffer_view(&h->news));
}

static bool send_roster(struct hub *h, struct hub_link *l)
{
    bool any = roster_news(h->options.roster, l->member, &h->news);

    if (h->news.len > 0) {
        send_news(h, l, PEER_ROSTER);
    }
    return any;
}

static bool send_resumes(struct hub *h, struct hub_link *l)
{
    bool any = resume_link_next(h->options.resumes, l->resumes, &h->news);

    /* An empty frame makes the caller ask for the next one. */
    if (any &&
        (h->news.len > 0 || !resume_link_is_paused(h->options.resumes))) {
        send_news(h, l, PEER_RESUMES);
    }
    return any;
}

/* Until the feed has been current, it can still miss an entry. */
static bool send_archive(struct hub *h, struct hub_link *l)
{
    struct hub_share *s = &l->share;

    if (registry_archive_of(h->options.registry) == NULL) {
        return false;
    }
    if (registry_archive_next(&s->exchange, &s->feed, s->informed, &h->news)) {
        send_news(h, l, PEER_ARCHIVE);
    }
    return registry_archive_owes(&s->exchange);
}

/* A source sends at most one piece with link_send_bulk(). False: it has none,
 * not even one that must wait. */
static bool (*const sources[])(struct hub *h, struct hub_link *l) = {
    send_roster,
    send_resumes,
    send_archive,
};
#define SOURCE_COUNT (sizeof(sources) / sizeof(sources[0]))

/* A stopping node has no time to wait for its peers' responses. */
static bool has_room(const struct hub *h,
                     const struct hub_link *l,
                     size_t extra)
{
    size_t window =
        WINDOW_BYTES + WINDOW_BYTES_PER_MS * link_distance_ms(l->link);

    return link_takes_news(l->link) &&
           (h->stopping || link_bulk_bytes(l->link) < window + extra);
}

/* Unverified entries wait for the next tick unless something must follow them.
 * Their author has reached the peer by then, and one question covers many. A
 * starting node first takes the peer's state, or most buckets would differ. */
static bool should_ask(const struct hub *h, const struct hub_link *l)
{
    const struct hub_share *s = &l->share;

    if (s->feed.state != REGISTRY_FEED_UNVERIFIED || s->feed.asked != 0) {
        return false;
    }
    return !s->informed ||
           ((h->ready || s->heard) &&
            (s->due || s->holds_events || registry_feed_owes_own(&s->feed) ||
             hub_copies_due(h, l)));
}

/* The registry has room beyond the last pieces of the other sources, so that
 * they cannot delay a rule and the events behind it. */
static void send_registry(struct hub *h, struct hub_link *l)
{
    struct hub_share *s = &l->share;

    if (!has_room(h, l, SOURCE_COUNT * PEER_CONTROL_BYTES_MAX)) {
        return;
    }
    if (registry_feed_next(
            &s->feed, h->stopping ? SIZE_MAX : s->unasked_max, &h->news)) {
        send_news(h, l, PEER_REGISTRY);
    }
    if (s->feed.state == REGISTRY_FEED_CURRENT) {
        s->informed = true;
        s->due = false;
        s->unasked_max = 0;
        hub_copies_send(h, l);
    } else if (should_ask(h, l) && link_takes_news(l->link)) {
        registry_feed_ask(&s->feed, &h->news);
        send_news(h, l, PEER_COMPARE);
    }
}

static void send_members(struct hub *h, struct hub_link *l)
{
    CLEANUP(buffer_done) struct buffer table = {.cap = PEER_CONTROL_BYTES_MAX};
    struct peer_frame frame = {.kind = PEER_MEMBERS};

    membership_table_write(h->membership, &table);
    frame.news = buffer_view(&table);
    if (!table.overflowed) {
        (void)link_send(l->link, &frame);
    }
}

void hub_share_linked(struct hub *h, struct hub_link *l)
{
    registry_feed_begin(&l->share.feed, h->options.registry);
    l->resumes = resume_link_open(h->options.resumes, l->member);
    roster_linked(h->options.roster, l->member);
    send_members(h, l);
}

void hub_share_send(struct hub *h, struct hub_link *l)
{
    struct hub_share *s = &l->share;
    bool room = has_room(h, l, 0); /* for all sources, so that none starves */

    send_registry(h, l);
    for (size_t i = 0; room && i < SOURCE_COUNT; i++) {
        if (link_takes_news(l->link) && !sources[i](h, l)) {
            s->emptied |= 1U << i;
        }
    }
    if (!s->greeted && s->informed && s->emptied == (1U << SOURCE_COUNT) - 1 &&
        link_takes_news(l->link)) {
        s->greeted = true;
        send_members(h, l);
    }
    if (s->holds_events && !registry_feed_owes_rule(&s->feed)) {
        s->holds_events = false;
        replication_pump(h->replication, l->peer);
    }
}

bool hub_share_rules(void *hub, uint64_t node)
{
    struct hub_link *l = hub_links_find(hub, node);
    struct hub_share *s = &l->share;

    if (registry_feed_owes_rule(&s->feed)) {
        s->unasked_max = larger(s->unasked_max, UNASKED_BYTES);
        send_registry(hub, l);
    }
    if (registry_feed_owes_rule(&s->feed)) {
        s->holds_events = true;
        return false;
    }
    return true;
}

int hub_share_frame(struct hub *h,
                    struct hub_link *l,
                    const struct peer_frame *frame)
{
    struct registry *r = h->options.registry;
    struct hub_share *s = &l->share;
    struct peer_frame response = {.kind = PEER_COMPARED};
    int rc;

    if (frame->kind == PEER_REGISTRY) {
        h->heard_bytes += frame->news.len;
        return registry_hear_from(
            r, s->feed.id, &l->registry_held, frame->news);
    }
    if (frame->kind == PEER_COMPARED) {
        /* More entries have come meanwhile. The allowance for them doubles, so
         * that the feed becomes current at any rate of changes. */
        s->unasked_max =
            larger(UNASKED_BYTES, 2 * smaller(s->unasked_max, SIZE_MAX / 2));
        return registry_feed_take_response(&s->feed, frame->news);
    }
    if (frame->kind == PEER_ARCHIVE) {
        return registry_archive_hear(&s->exchange, r, frame->news);
    }
    rc = registry_feed_respond(r, frame->news, &h->news);
    response.news = buffer_view(&h->news);
    return rc != 0 ? rc : link_send(l->link, &response);
}

void hub_share_tick(struct hub *h)
{
    bool waits = h->heard_bytes >= TRANSFER_BYTES &&
                 h->transfer_ticks < TRANSFER_TICKS_MAX;

    h->transfer_ticks = waits ? h->transfer_ticks + 1 : 0;
    h->heard_bytes = 0;
    list_each(node, &h->links)
    {
        struct hub_share *s = &list_entry(node, struct hub_link, node)->share;

        s->exchange.ticks++;
        s->due =
            !waits && s->feed.passed < registry_edition(h->options.registry);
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
