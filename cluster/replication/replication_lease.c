/* SPDX-License-Identifier: Apache-2.0 */
/* Leases and rounds: how a node knows of every acknowledged event before it
 * names the next (base/event/order.h).
 *
 * A peer responds to ASK with all that it has (HAVE) and then GRANT. For
 * ORDER_PROMISE_MS afterwards it acknowledges none of its own events until the
 * asking node has confirmed that it knows of them (NOTED). Only nodes that take
 * publishes ask, so the others cost nothing and delay nobody. Renewals travel
 * with HAVE frames, so a lease lapses when the cluster has few events.
 *
 * An acknowledged event is on two nodes, so a round can end without one peer
 * that has the same links as this node, if all others respond. ASK and GRANT
 * carry a digest of the sender's links, and a new link carries no events and
 * confirms no copies until the other peers have responded to an ASK or are cut
 * off. After a pause, a node starts a round and asks for the digests again. */
#include "cluster/replication/replication_state.h"

#include "base/larger.h"
#include "base/moment.h"
#include "base/splitmix.h"

/* Leases are renewed at most this often, for so long after an own event. */
#define RENEW_MS (ORDER_LEASE_MS / 4)
#define ACTIVE_MS 1000

/* While a peer's events reach our disk this fast, the HAVE that follows is
 * confirmation enough, and NOTED would only cost both nodes a wakeup. */
#define PROMPT_MS 2

/* A peer that sends nothing for so long after a request counts as cut off. */
#define SILENT_MS 800

/* A gap this long between ticks means that this process was paused. A peer's
 * response may still be unread, so the peer gets one more tick to be heard. */
#define PAUSE_MS SILENT_MS

static bool was_paused(const struct replication *r,
                       const struct replication_lease *l)
{
    return r->now_ms >= l->counted_ms + PAUSE_MS;
}

static bool is_silent(const struct replication *r,
                      const struct replication_lease *l)
{
    return l->waited_ms >= SILENT_MS && !was_paused(r, l);
}

/* Equal at two nodes when both are linked with the same set of nodes. */
static uint64_t links_digest(const struct replication *r)
{
    uint64_t state = r->options.identity;
    uint64_t digest = splitmix_next(&state);

    list_each(entry, &r->peers)
    {
        state = replication_peer_of(entry)->node;
        digest += splitmix_next(&state);
    }
    return digest;
}

static bool is_own(const struct replication *r, uint64_t origin)
{
    return event_origin_node(origin) == r->options.identity &&
           event_origin_copies(origin) > 1;
}

/* A lease that was granted before this link existed does not cover the new
 * peer's events, so they get no copy here until it has expired. */
void replication_lease_open(struct replication *r,
                            struct replication_peer *peer,
                            const struct peer_hello *hello)
{
    peer->lease.supported = (hello->features & PEER_FEATURE_LEASES) != 0;
    peer->lease.quiet_until_ms = r->promised_until_ms;
    peer->lease.opened_epoch = ++r->epoch;
}

/* A peer knows of the link once it has responded to a later ASK. Only peers
 * that got a GRANT before the link opened count, so no waits form a cycle. */
void replication_lease_introduce(const struct replication *r,
                                 struct replication_peer *peer)
{
    uint64_t opened = peer->lease.opened_epoch;

    if (peer->lease.introduced) {
        return;
    }
    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        if (l->granted_epoch != 0 && l->granted_epoch < opened &&
            l->epoch < opened && !is_silent(r, l)) {
            return;
        }
    }
    peer->lease.introduced = true;
}

/* The peer may not know yet that the link has ended. */
void replication_lease_close(struct replication *r,
                             const struct replication_peer *peer)
{
    r->frozen_until_ms =
        larger(r->frozen_until_ms, peer->lease.promised_until_ms);
    r->epoch++;
}

static void take_grant(struct replication *r,
                       struct replication_peer *peer,
                       const struct peer_lease *grant)
{
    struct replication_lease *l = &peer->lease;
    bool changed = l->epoch != l->asked_epoch || l->links != grant->links;

    l->noting_until_ms = r->now_ms + ORDER_PROMISE_MS;
    if (grant->number != l->number || l->number == 0) {
        return;
    }
    l->asking = false;
    l->waited_ms = 0;
    l->until_ms = l->asked_ms + ORDER_LEASE_MS;
    l->round = l->asked_round;
    l->links = grant->links;
    l->epoch = l->asked_epoch;
    if (changed || l->links_check != 0) {
        vector_copy(&l->had, &peer->have);
    }
    if (l->number >= l->links_check) {
        l->links_check = 0;
    }
}

static void take_noted(const struct replication *r,
                       struct replication_lease *l,
                       const struct vector *noted)
{
    for (size_t i = 0; i < noted->count; i++) {
        const struct vector_entry *e = &noted->entries[i];

        if (is_own(r, e->origin)) {
            uint64_t *sequence = &l->noted[event_origin_copies(e->origin) - 1];

            *sequence = larger(*sequence, e->sequence);
        }
    }
}

void replication_lease_frame(struct replication *r,
                             struct replication_peer *peer,
                             const struct peer_frame *frame)
{
    struct replication_lease *l = &peer->lease;

    if (frame->kind == PEER_ASK) {
        l->wanted = frame->lease;
        l->wanted_until_ms =
            l->wanted.urgent ? MOMENT_NEVER : r->now_ms + ORDER_LEASE_MS;
        l->reports_links = l->wanted.links != 0;
        if (l->reports_links && l->wanted.links != l->links) {
            l->links_check = l->number + 1;
        }
    } else if (frame->kind == PEER_NOTED) {
        take_noted(r, l, &frame->vector);
    } else {
        take_grant(r, peer, &frame->lease);
    }
}

void replication_lease_note(struct replication *r,
                            struct replication_peer *peer,
                            const struct vector *have)
{
    struct replication_lease *l = &peer->lease;
    struct peer_frame frame;

    if (r->now_ms >= l->noting_until_ms) {
        return;
    }
    frame.kind = PEER_NOTED;
    frame.message = NULL;
    frame.vector.count = 0;
    for (size_t i = 0; i < have->count; i++) {
        const struct vector_entry *e = &have->entries[i];

        if (event_origin_node(e->origin) == peer->node &&
            event_origin_copies(e->origin) > 1) {
            (void)vector_raise(&frame.vector, e->origin, e->sequence);
        }
    }
    if (frame.vector.count == 0) {
        return;
    }
    if (l->timed.origin == 0 &&
        frame.vector.entries[0].sequence >
            vector_get(&r->have, frame.vector.entries[0].origin)) {
        l->timed = frame.vector.entries[0];
        l->timed_ms = r->now_ms;
        if (l->prompt) {
            return;
        }
    }
    /* Without room on the link, the promise ends by its expiry. */
    (void)link_send(peer->link, &frame);
}

void replication_lease_grant(struct replication *r,
                             struct replication_peer *peer,
                             bool with_have)
{
    struct replication_lease *l = &peer->lease;
    struct peer_frame frame;

    if (r->now_ms >= l->wanted_until_ms || !(l->wanted.urgent || with_have) ||
        !vector_covers_nodes(&peer->told, &r->have)) {
        return;
    }
    frame.kind = PEER_GRANT;
    frame.message = NULL;
    frame.lease = (struct peer_lease){.number = l->wanted.number,
                                      .links = links_digest(r)};
    if (link_send(peer->link, &frame) != 0) {
        return;
    }
    /* A peer without a lease reads all that it was told before it has one. */
    if (r->now_ms >= l->promised_until_ms) {
        take_noted(r, l, &peer->told);
    }
    if (l->granted_epoch == 0) {
        l->granted_epoch = r->epoch;
    }
    l->wanted_until_ms = 0;
    l->promised_until_ms = r->now_ms + ORDER_PROMISE_MS;
    r->promised_until_ms = l->promised_until_ms;
}

void replication_lease_committed(struct replication *r)
{
    uint64_t own = 0;

    for (unsigned copies = 2; copies <= EVENT_COPIES_MAX; copies++) {
        own +=
            vector_get(&r->have, event_origin_of(r->options.identity, copies));
    }
    list_each(entry, &r->peers)
    {
        struct replication_lease *l = &replication_peer_of(entry)->lease;

        if (l->timed.origin != 0 &&
            vector_get(&r->have, l->timed.origin) >= l->timed.sequence) {
            l->prompt = r->now_ms - l->timed_ms <= PROMPT_MS;
            l->timed.origin = 0;
        }
    }
    if (own != r->own_sum) {
        r->own_sum = own;
        r->active_until_ms = r->now_ms + ACTIVE_MS;
    }
}

void replication_lease_ask(struct replication *r,
                           struct replication_peer *peer,
                           bool with_have)
{
    struct replication_lease *l = &peer->lease;
    bool urgent =
        l->round < r->round || l->epoch != r->epoch || l->links_check != 0;
    bool answered = l->until_ms == l->asked_ms + ORDER_LEASE_MS;
    bool renews =
        with_have && r->now_ms < r->active_until_ms &&
        r->now_ms >= l->asked_ms + (answered ? RENEW_MS : ORDER_LEASE_MS);
    struct peer_frame frame;

    if (!l->supported || l->asking || !(urgent || renews)) {
        return;
    }
    frame.kind = PEER_ASK;
    frame.message = NULL;
    frame.lease = (struct peer_lease){
        .number = l->number + 1, .urgent = urgent, .links = links_digest(r)};
    if (link_send(peer->link, &frame) == 0) {
        l->number++;
        l->asking = urgent;
        l->asked_ms = l->counted_ms = r->now_ms;
        l->asked_round = r->round;
        l->asked_epoch = r->epoch;
    }
}

static bool missed_tick(const struct replication *r)
{
    return r->now_ms >= r->ticked_ms + PAUSE_MS;
}

/* A peer whose GRANT waits for the link's introduction must not count us as cut
 * off, so it gets a frame that says nothing. */
static void keep_waiting(const struct replication *r,
                         struct replication_peer *peer)
{
    if (!peer->lease.introduced && r->now_ms < peer->lease.wanted_until_ms) {
        /* A full link has other frames for it. */
        (void)link_send(peer->link, &(struct peer_frame){.kind = PEER_NOTED});
    }
}

/* During a pause, a peer may have opened a link without waiting for us. */
void replication_lease_tick(struct replication *r)
{
    list_each(entry, &r->peers)
    {
        struct replication_lease *l = &replication_peer_of(entry)->lease;

        if (l->asking) {
            l->waited_ms = was_paused(r, l)
                               ? SILENT_MS / 2
                               : l->waited_ms + (r->now_ms - l->counted_ms);
            l->counted_ms = r->now_ms;
        }
        if (l->reports_links && missed_tick(r)) {
            l->links_check = l->number + 1;
        }
        keep_waiting(r, replication_peer_of(entry));
    }
    r->ticked_ms = r->now_ms;
}

/* The end of the lease that all peers have granted; 0: there is none. A peer
 * with other links may store events of a node that has promised us nothing. */
static uint64_t lease_until_ms(const struct replication *r)
{
    uint64_t until_ms = list_empty(&r->peers) ? 0 : MOMENT_NEVER;
    uint64_t digest = links_digest(r);

    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        if (l->supported) {
            until_ms = smaller(until_ms, l->links == digest ? l->until_ms : 0);
        }
    }
    return until_ms;
}

/* Whether the peer is certain to exchange events only with our own peers. */
static bool shares_links(const struct replication *r,
                         const struct replication_lease *l)
{
    return l->reports_links && l->links_check == 0 && !missed_tick(r) &&
           l->links == links_digest(r);
}

/* An acknowledged event is on two nodes, so a round is complete without one
 * peer if all nodes to which it has links have responded. A count of members
 * cannot tell that, as nodes have links before they join and after they leave.
 * That peer must have nothing from before the links last changed that we lack,
 * as the other copy may have gone with a former member. A round cannot wait for
 * those that are cut off. */
static uint64_t round_done(const struct replication *r)
{
    uint64_t lowest = r->round;
    uint64_t second = r->round;
    const struct replication_lease *slowest = NULL;
    size_t heard = 0;
    size_t linked = 0;

    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        linked++;
        if (l->supported && !is_silent(r, l)) {
            heard++;
            second = smaller(second, larger(lowest, l->round));
            slowest = l->round < lowest ? l : slowest;
            lowest = smaller(lowest, l->round);
        }
    }
    if (list_empty(&r->peers)) {
        return 0;
    }
    return heard > 1 && heard == linked && slowest != NULL &&
                   shares_links(r, slowest) && slowest->epoch == r->epoch &&
                   vector_covers_nodes(&r->have, &slowest->had)
               ? second
               : lowest;
}

void replication_lease_state(const struct replication *r,
                             struct order_state *ret)
{
    bool leased;

    ret->lease_until_ms = lease_until_ms(r);
    leased = r->now_ms < ret->lease_until_ms;
    if (!leased) {
        ret->lease_until_ms = 0;
    }
    ret->round = round_done(r);
    ret->needed.count = 0;
    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        if (!peer->lease.supported ||
            (!leased &&
             (is_silent(r, &peer->lease) || peer->lease.round < ret->round))) {
            continue;
        }
        for (size_t i = 0; i < peer->have.count; i++) {
            const struct vector_entry *e = &peer->have.entries[i];

            if (event_origin_copies(e->origin) > 1 &&
                e->sequence > vector_get(&r->have, e->origin) &&
                replication_takes(&r->have, e->origin)) {
                (void)vector_raise(&ret->needed, e->origin, e->sequence);
            }
        }
    }
}

static uint64_t known_to(const struct replication_peer *peer, uint64_t origin)
{
    return larger(peer->lease.noted[event_origin_copies(origin) - 1],
                  vector_get(&peer->have, origin));
}

uint64_t replication_lease_announced(const struct replication *r,
                                     uint64_t origin)
{
    uint64_t sequence = r->now_ms < r->frozen_until_ms ? 0 : UINT64_MAX;

    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        if (r->now_ms < peer->lease.promised_until_ms) {
            sequence = smaller(sequence, known_to(peer, origin));
        }
    }
    return sequence;
}

/* Whether the promise to the peer is all that an acknowledgement waits for. */
static bool holds_back(const struct replication *r,
                       const struct replication_peer *peer)
{
    for (size_t i = 0; i < r->safe.count; i++) {
        const struct vector_entry *e = &r->safe.entries[i];

        if (is_own(r, e->origin) && e->sequence > known_to(peer, e->origin)) {
            return true;
        }
    }
    return false;
}

static uint64_t ahead(const struct replication *r, uint64_t ms)
{
    return ms > r->now_ms ? ms : MOMENT_NEVER;
}

uint64_t replication_lease_deadline_ms(const struct replication *r)
{
    uint64_t due_ms = ahead(r, r->frozen_until_ms);

    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);
        const struct replication_lease *l = &peer->lease;

        if (l->promised_until_ms > r->now_ms && holds_back(r, peer)) {
            due_ms = smaller(due_ms, l->promised_until_ms);
        }
        due_ms = smaller(due_ms, ahead(r, l->quiet_until_ms));
    }
    return due_ms;
}
