/* SPDX-License-Identifier: Apache-2.0 */
/* Leases and rounds: how a node knows of every acknowledged event before it
 * names the next (base/event/order.h).
 *
 * A peer responds to ASK with all that it has (HAVE) and then GRANT. For
 * ORDER_PROMISE_MS afterwards it acknowledges none of its own events until the
 * asking node has confirmed that it knows of them (NOTED). Only nodes that take
 * publishes ask, so the others cost nothing and delay nobody. Renewals travel
 * with HAVE frames, so a lease lapses when the cluster has few events. Distant
 * nodes have longer leases (replication_distance.c).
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

/* A long lease is renewed after each GRANT, and for longer, because it saves a
 * publish a long round trip. */
#define ACTIVE_LONG_MS 60000

/* While a peer's events reach our disk this fast, the HAVE that follows is
 * confirmation enough, and NOTED would only cost both nodes a wakeup. That is
 * for short leases only: a long one is renewed even while the disk stalls. */
#define PROMPT_MS 2

/* A peer that sends nothing for so long after a request counts as cut off. */
#define SILENT_MS 800
_Static_assert(ORDER_PROMISE_MS_MAX < SILENT_MS, "no lease outlasts a silence");

/* A gap this long between ticks means that this process was paused. A peer's
 * response may still be unread, so the peer gets one more tick to be heard. */
#define PAUSE_MS SILENT_MS

static bool was_paused(const struct replication *r,
                       const struct replication_lease *l)
{
    return r->now_ms >= l->counted_ms + PAUSE_MS;
}

bool replication_lease_is_silent(const struct replication *r,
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

static uint64_t length_ms(uint32_t lease_ms)
{
    return lease_ms == 0 ? ORDER_LEASE_MS : lease_ms;
}

static bool holds_long(const struct replication_lease *l)
{
    return l->lease_ms > ORDER_LEASE_MS;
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
    replication_distance_reset(r);
}

/* A peer knows of the link once it has responded to a later ASK. Only peers
 * that got a GRANT before the link opened count, so no waits form a cycle.
 * No event leaves under a long promise either: the new peer could acknowledge
 * a retry of it, and would wait only for a short lease to end. */
void replication_lease_introduce(const struct replication *r,
                                 struct replication_peer *peer)
{
    uint64_t opened = peer->lease.opened_epoch;

    if (peer->lease.introduced ||
        r->now_ms + ORDER_PROMISE_MS < peer->lease.quiet_until_ms) {
        return;
    }
    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        if (l->granted_epoch != 0 && l->granted_epoch < opened &&
            l->epoch < opened && !replication_lease_is_silent(r, l)) {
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
    const struct replication_ask *ask =
        &l->asks[grant->number % REPLICATION_ASKS_MAX];
    bool changed = l->epoch != ask->epoch || l->links != grant->links;
    uint32_t lease_ms = (uint32_t)smaller(grant->lease_ms, ORDER_LEASE_MS_MAX);

    lease_ms = r->options.fixed_leases ? 0 : lease_ms;
    l->noting_until_ms = larger(
        l->noting_until_ms, r->now_ms + ORDER_PROMISE_FOR(length_ms(lease_ms)));
    if (grant->number < l->awaited || grant->number > l->number ||
        l->number == 0) {
        return;
    }
    l->awaited = grant->number + 1;
    l->asking = grant->number != l->number;
    l->waited_ms = 0;
    l->from_ms = ask->ms;
    l->lease_ms = lease_ms;
    l->refused = ask->is_long ? !holds_long(l) : l->refused;
    l->round = ask->round;
    l->links = grant->links;
    l->epoch = ask->epoch;
    if (changed || l->links_check != 0) {
        vector_copy(&l->had, &peer->have);
    }
    if (grant->number >= l->links_check) {
        l->links_check = 0;
    }
}

static void take_noted(const struct replication *r,
                       struct replication_lease *l,
                       const struct vector *noted)
{
    for (size_t i = 0; i < noted->count; i++) {
        const struct vector_entry *e = &noted->entries[i];

        if (replication_is_own(r, e->origin)) {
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
        if (l->prompt && !holds_long(l)) {
            return;
        }
    }
    /* Without room on the link, the promise expires, or the next request for a
     * long lease repeats this. */
    (void)link_send(peer->link, &frame);
}

void replication_lease_grant(struct replication *r,
                             struct replication_peer *peer,
                             bool with_have)
{
    struct replication_lease *l = &peer->lease;
    struct peer_frame frame;
    uint64_t until_ms;

    if (r->now_ms >= l->wanted_until_ms || !(l->wanted.urgent || with_have) ||
        !vector_covers_nodes(&peer->told, &r->have)) {
        return;
    }
    frame.kind = PEER_GRANT;
    frame.message = NULL;
    frame.lease =
        (struct peer_lease){.number = l->wanted.number,
                            .links = links_digest(r),
                            .lease_ms = replication_distance_grant(r, peer)};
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
    /* An earlier, longer lease is in use until this GRANT arrives. */
    until_ms = r->now_ms + ORDER_PROMISE_FOR(length_ms(frame.lease.lease_ms));
    l->promised_until_ms = larger(l->promised_until_ms, until_ms);
    r->promised_until_ms = larger(r->promised_until_ms, until_ms);
    if (frame.lease.lease_ms > ORDER_LEASE_MS) {
        r->long_until_ms = r->promised_until_ms;
    }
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
        r->renews_until_ms = r->now_ms + ACTIVE_LONG_MS;
    }
    r->have_ms = r->now_ms;
}

/* Whether a new round need not wait for the response to the last request. Each
 * request renews the peer's promise, so a node that gets no responses stops. */
static bool overlaps(const struct replication *r,
                     const struct replication_peer *peer)
{
    const struct replication_lease *l = &peer->lease;

    return l->asks[l->number % REPLICATION_ASKS_MAX].round < r->round &&
           l->number + 1 - l->awaited < REPLICATION_ASKS_MAX &&
           r->now_ms - l->asks[l->awaited % REPLICATION_ASKS_MAX].ms <
               ORDER_LEASE_MS_MAX / 2 &&
           replication_distance_overlaps(peer);
}

void replication_lease_ask(struct replication *r,
                           struct replication_peer *peer,
                           bool with_have)
{
    struct replication_lease *l = &peer->lease;
    uint64_t since_ms =
        r->now_ms - l->asks[l->number % REPLICATION_ASKS_MAX].ms;
    bool renews_long = holds_long(l) && r->lease_ms > ORDER_LEASE_MS &&
                       r->now_ms < r->renews_until_ms && since_ms >= RENEW_MS;
    bool urgent = l->round < r->round || l->epoch != r->epoch ||
                  l->links_check != 0 || renews_long;
    bool answered = l->awaited > l->number;
    bool renews = with_have && r->now_ms < r->active_until_ms &&
                  since_ms >= (answered ? RENEW_MS : ORDER_LEASE_MS);
    struct peer_frame frame;

    if (!l->supported || !(urgent || renews) ||
        (l->asking && !overlaps(r, peer))) {
        return;
    }
    if (holds_long(l) && !vector_covers_nodes(&r->have, &peer->have)) {
        replication_lease_note(r, peer, &peer->have);
    }
    frame.kind = PEER_ASK;
    frame.message = NULL;
    frame.lease =
        (struct peer_lease){.number = l->number + 1,
                            .urgent = urgent,
                            .links = links_digest(r),
                            .lease_ms = replication_distance_ask(r, peer)};
    if (link_send(peer->link, &frame) != 0) {
        return;
    }
    l->asks[++l->number % REPLICATION_ASKS_MAX] = (struct replication_ask){
        .ms = r->now_ms,
        .round = r->round,
        .epoch = r->epoch,
        .is_long = frame.lease.lease_ms > ORDER_LEASE_MS};
    if (!l->asking) {
        l->asking = urgent;
        l->awaited = l->number;
        l->counted_ms = r->now_ms;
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

/* A peer with other links may store events of a node that has promised us
 * nothing. One that granted no long lease waits only for short ones to end
 * before it acknowledges a retry of another's event, so then all count as
 * short. */
uint64_t replication_lease_until_ms(const struct replication *r)
{
    uint64_t until_ms = list_empty(&r->peers) ? 0 : MOMENT_NEVER;
    uint64_t short_until_ms = MOMENT_NEVER;
    uint64_t digest = links_digest(r);
    bool all_long = true;

    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        all_long = all_long && holds_long(l);
        if (l->supported) {
            until_ms = smaller(
                until_ms,
                l->links == digest ? l->from_ms + length_ms(l->lease_ms) : 0);
            short_until_ms =
                smaller(short_until_ms, l->from_ms + ORDER_LEASE_MS);
        }
    }
    return all_long ? until_ms : smaller(until_ms, short_until_ms);
}

bool replication_lease_shares_links(const struct replication *r,
                                    const struct replication_lease *l)
{
    return l->reports_links && l->links_check == 0 && !missed_tick(r) &&
           l->links == links_digest(r);
}
