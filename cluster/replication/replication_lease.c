/* SPDX-License-Identifier: Apache-2.0 */
/* Leases and rounds: how a node knows of every acknowledged event before it
 * names the next (base/event/order.h).
 *
 * A peer responds to ASK with all that it has (HAVE) and then GRANT. For
 * ORDER_PROMISE_MS afterwards it acknowledges none of its own events until the
 * asking node has confirmed that it knows of them (NOTED). Only nodes that take
 * publishes ask, so the others cost nothing and delay nobody. Renewals travel
 * with HAVE frames, so a lease lapses when the cluster has few events. Distant
 * nodes have longer leases.
 *
 * An acknowledged event is on two nodes, so a round can end without one peer
 * that has the same links as this node, if all others respond. ASK and GRANT
 * carry a digest of the sender's links, and a new link carries no events and
 * confirms no copies until the other peers have responded to an ASK or are cut
 * off. After a pause, a node starts a round and asks for the digests again.
 *
 * The peer that a round ends without counts among the `copies - 1` only if
 * every member is linked. If all other members have responded, a round waits no
 * longer for an unfit peer than for a silent one. */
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

/* A tick after this long is late, so there may have been a shorter pause. */
#define LATE_MS 600

static bool was_paused(const struct replication *r,
                       const struct replication_lease *l)
{
    return r->now_ms >= l->counted_ms + PAUSE_MS;
}

/* Whether the peer counts as cut off. */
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

static bool holds_long(const struct replication_lease *l)
{
    return l->lease_ms > ORDER_LEASE_MS;
}

/* The length of leases. A lease counts from its request, so ORDER_LEASE_MS is
 * over before a distant peer's GRANT arrives, and each publish needs a round.
 * A *long* lease lasts for several round trips instead.
 *
 * Without leases, an acknowledgement takes two round trips to the nearest peer:
 * the round and the copy. With them it takes one to the farthest holder. A node
 * therefore asks for and grants long leases only while its farthest peer is at
 * most twice as far as its nearest. Otherwise its rounds overlap, and it makes
 * no promise to a peer that is too far away to use a short lease. */

/* A link with a shorter round trip is served well by short leases. */
#define DISTANT_MS 20

/* A lease must cover its own round trip and that of its renewal. The third is
 * for delays. */
#define LEASE_ROUND_TRIPS 3

/* A lease that has expired when it arrives. */
#define NO_LEASE_MS 1

/* A link has opened: go back to short leases. The new peer may have restarted,
 * and forgotten a long promise. Its holder cannot use that lease without a long
 * one from us. */
static void reset_length(struct replication *r)
{
    r->lease_ms = ORDER_LEASE_MS;
    r->long_from_ms = r->now_ms + ORDER_PROMISE_MS_MAX;
}

/* Choose the length to ask for from the links' round trips. */
static void choose_length(struct replication *r)
{
    uint64_t nearest_ms = UINT64_MAX;
    uint64_t farthest_ms = 0;
    uint64_t lag_ms = 0;

    list_each(entry, &r->peers)
    {
        const struct link *link = replication_peer_of(entry)->link;

        nearest_ms = smaller(nearest_ms, link_distance_ms(link));
        farthest_ms = larger(farthest_ms, link_distance_ms(link));
        lag_ms = larger(lag_ms, link_lag_ms(link));
    }
    /* The committer may release a retry early until it hears of `distant`. A
     * `have` from a later step lists the retried event before the GRANT. */
    if (!r->has_distant) {
        r->long_from_ms = larger(r->long_from_ms, r->now_ms + 1);
    }
    r->has_distant = farthest_ms >= DISTANT_MS;
    r->lease_ms = ORDER_LEASE_MS;
    if (r->has_distant && farthest_ms <= 2 * nearest_ms) {
        r->lease_ms = (uint32_t)smaller(
            ORDER_LEASE_MS + LEASE_ROUND_TRIPS * lag_ms, ORDER_LEASE_MS_MAX);
    }
}

/* The `lease_ms` of an ASK to the peer. Long leases count only if all peers
 * grant them. While one refuses, the others are not asked, as their promises
 * would delay them for nothing. */
static uint32_t length_to_ask(const struct replication *r,
                              const struct replication_peer *peer)
{
    list_each(entry, &r->peers)
    {
        if (!peer->lease.refused && replication_peer_of(entry)->lease.refused) {
            return (uint32_t)smaller(r->lease_ms, ORDER_LEASE_MS);
        }
    }
    return r->lease_ms;
}

/* The `lease_ms` of a GRANT for the peer's last ASK. */
static uint32_t length_to_grant(const struct replication *r,
                                const struct replication_peer *peer)
{
    uint32_t wanted_ms = peer->lease.wanted.lease_ms;

    if (wanted_ms > ORDER_LEASE_MS && r->lease_ms > ORDER_LEASE_MS &&
        r->have_ms >= r->long_from_ms) {
        return (uint32_t)smaller(wanted_ms, ORDER_LEASE_MS_MAX);
    }
    return link_distance_ms(peer->link) < ORDER_LEASE_MS ? ORDER_LEASE_MS
                                                         : NO_LEASE_MS;
}

/* Whether the peer may be asked again before it has responded. Its first GRANT
 * must have come. */
static bool may_overlap(const struct replication_peer *peer)
{
    return peer->lease.lease_ms != 0 &&
           link_distance_ms(peer->link) >= DISTANT_MS;
}

/* A lease that was granted before this link existed does not cover the new
 * peer's events, so they get no copy here until it has expired. */
void replication_lease_open(struct replication *r,
                            struct replication_peer *peer)
{
    peer->lease.quiet_until_ms = r->promised_until_ms;
    peer->lease.opened_epoch = ++r->epoch;
    reset_length(r);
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
    const struct replication_ask *ask =
        &l->asks[grant->number % REPLICATION_ASKS_MAX];
    bool changed = l->epoch != ask->epoch || l->links != grant->links;
    uint32_t lease_ms = (uint32_t)smaller(grant->lease_ms, ORDER_LEASE_MS_MAX);

    l->noting_until_ms =
        larger(l->noting_until_ms, r->now_ms + ORDER_PROMISE_FOR(lease_ms));
    if (grant->number < l->awaited || grant->number > l->number ||
        l->number == 0) {
        return;
    }
    check(l->number - grant->number < REPLICATION_ASKS_MAX);
    check(ask->epoch <= r->epoch);
    l->awaited = grant->number + 1;
    l->asking = grant->number != l->number;
    l->waited_ms = 0;
    l->from_ms = ask->ms;
    l->lease_ms = lease_ms;
    l->refused = ask->is_long ? !holds_long(l) : l->refused;
    l->round = ask->round;
    l->links = grant->links;
    l->received = grant->received;
    l->epoch = ask->epoch;
    if (changed || l->links_check != 0) {
        vector_copy(&l->had, &peer->have);
    }
    if (grant->number >= l->links_check) {
        l->links_check = 0;
    }
}

/* The spare origin takes the slot of the one that needs no copies. */
static size_t noted_slot(const struct replication *r, uint64_t origin)
{
    return origin == event_origin_spare(r->options.identity)
               ? 0
               : event_origin_copies(origin) - 1;
}

static void take_noted(const struct replication *r,
                       struct replication_lease *l,
                       const struct vector *noted)
{
    for (size_t i = 0; i < noted->count; i++) {
        const struct vector_entry *e = &noted->entries[i];

        if (replication_is_own(r, e->origin)) {
            uint64_t *sequence = &l->noted[noted_slot(r, e->origin)];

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

        if (event_same_node(e->origin, peer->node) &&
            event_origin_copies(e->origin) > 1 &&
            e->sequence > vector_get(&peer->told, e->origin)) {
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

    check(l->introduced && r->now_ms >= l->quiet_until_ms);
    if (r->now_ms >= l->wanted_until_ms || !(l->wanted.urgent || with_have) ||
        !vector_covers_nodes(&peer->told, &r->have)) {
        return;
    }
    frame.kind = PEER_GRANT;
    frame.message = NULL;
    frame.lease = (struct peer_lease){.number = l->wanted.number,
                                      .links = links_digest(r),
                                      .lease_ms = length_to_grant(r, peer)};
    frame.lease.received = r->options.received(
        r->options.context, event_origin_of(event_origin_node(peer->node), 2));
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
    until_ms = r->now_ms + ORDER_PROMISE_FOR(frame.lease.lease_ms);
    l->promised_until_ms = larger(l->promised_until_ms, until_ms);
    r->promised_until_ms = larger(r->promised_until_ms, until_ms);
    if (frame.lease.lease_ms > ORDER_LEASE_MS) {
        r->long_until_ms = r->promised_until_ms;
    }
}

void replication_lease_committed(struct replication *r)
{
    uint64_t own =
        vector_get(&r->have, event_origin_spare(r->options.identity));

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

    check(l->asking && l->awaited <= l->number);
    return l->asks[l->number % REPLICATION_ASKS_MAX].round < r->round &&
           l->number + 1 - l->awaited < REPLICATION_ASKS_MAX &&
           r->now_ms - l->asks[l->awaited % REPLICATION_ASKS_MAX].ms <
               ORDER_LEASE_MS_MAX / 2 &&
           may_overlap(peer);
}

/* With slow syncs, a GRANT that waits for the peer's next HAVE comes too late,
 * and the publishes that then need a round miss a commit. */
static bool may_lapse(const struct replication *r,
                      const struct replication_lease *l)
{
    uint64_t age_ms = r->now_ms - l->from_ms;

    return age_ms >= ORDER_LEASE_MS / 3 && age_ms < ORDER_LEASE_MS;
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
    bool answered = l->awaited > l->number;
    bool renews = with_have && r->now_ms < r->active_until_ms &&
                  since_ms >= (answered ? RENEW_MS : ORDER_LEASE_MS);
    bool urgent = l->round < r->round || l->epoch != r->epoch ||
                  l->links_check != 0 || renews_long ||
                  (renews && may_lapse(r, l));
    struct peer_frame frame;

    if (!(urgent || renews) || (l->asking && !overlaps(r, peer))) {
        return;
    }
    if (holds_long(l) && !vector_covers_nodes(&r->have, &peer->have)) {
        replication_lease_note(r, peer, &peer->have);
    }
    frame.kind = PEER_ASK;
    frame.message = NULL;
    frame.lease = (struct peer_lease){.number = l->number + 1,
                                      .urgent = urgent,
                                      .links = links_digest(r),
                                      .lease_ms = length_to_ask(r, peer)};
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

/* A late tick stops just short of cutting the peer off, but only once. */
static uint64_t silence_ms(const struct replication *r,
                           const struct replication_lease *l)
{
    uint64_t passed_ms = r->now_ms - l->counted_ms;

    return passed_ms >= LATE_MS && l->waited_ms < SILENT_MS - 1
               ? smaller(l->waited_ms + passed_ms, SILENT_MS - 1)
               : l->waited_ms + passed_ms;
}

/* During a pause, a peer may have opened a link without waiting for us. */
void replication_lease_tick(struct replication *r)
{
    choose_length(r);
    list_each(entry, &r->peers)
    {
        struct replication_lease *l = &replication_peer_of(entry)->lease;

        if (l->asking) {
            l->waited_ms = was_paused(r, l) ? SILENT_MS / 2 : silence_ms(r, l);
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
 * with other links may store events of a node that has promised us nothing. One
 * that granted no long lease waits only for short ones to end before it
 * acknowledges a retry of another's event, so then all count as short. */
static uint64_t leased_until_ms(const struct replication *r)
{
    uint64_t until_ms = list_empty(&r->peers) ? 0 : MOMENT_NEVER;
    uint64_t short_until_ms = MOMENT_NEVER;
    uint64_t digest = links_digest(r);
    bool all_long = true;

    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        all_long = all_long && holds_long(l);
        until_ms = smaller(until_ms,
                           l->links == digest ? l->from_ms + l->lease_ms : 0);
        short_until_ms = smaller(short_until_ms, l->from_ms + ORDER_LEASE_MS);
    }
    return all_long ? until_ms : smaller(until_ms, short_until_ms);
}

/* Whether the peer is certain to exchange events only with our own peers. */
static bool shares_links(const struct replication *r,
                         const struct replication_lease *l)
{
    return l->reports_links && l->links_check == 0 && !missed_tick(r) &&
           l->links == links_digest(r);
}

/* A peer behind a congested link keeps sending while our request is stuck in a
 * queue, so it is never silent. Once it calls itself unfit, a round gives it no
 * more time than a peer that is cut off. */
static bool is_overdue(const struct replication *r,
                       const struct replication_peer *peer)
{
    const struct replication_lease *l = &peer->lease;

    return link_peer_fitness(peer->link) != PEER_FIT && l->asking &&
           r->now_ms >=
               l->asks[l->awaited % REPLICATION_ASKS_MAX].ms + SILENT_MS;
}

/* An acknowledged event is on two nodes, so a round is complete without one
 * peer if all nodes to which it has links have responded. A count of members
 * cannot tell that, as nodes have links before they join and after they leave.
 * That peer must have nothing from before the links last changed that we lack,
 * as the other copy may have gone with a former member. A round cannot wait for
 * those that are cut off, so they do not count among `peers`. A peer without
 * leases cannot be asked, and counts as if it had responded.
 *
 * The one peer may have linked with other members since we last heard it. If
 * there are any, those that responded must be enough for the copies. */
static void find_rounds(const struct replication *r,
                        size_t members,
                        struct order_state *ret)
{
    uint64_t lowest = list_empty(&r->peers) ? 0 : r->round;
    uint64_t second = r->round;
    const struct replication_peer *slowest = NULL;
    size_t linked = 0;

    ret->peers = 0;
    list_each(entry, &r->peers)
    {
        const struct replication_lease *l = &replication_peer_of(entry)->lease;

        linked++;
        if (is_silent(r, l)) {
            continue;
        }
        ret->peers++;
        second = smaller(second, larger(lowest, l->round));
        slowest = l->round < lowest ? replication_peer_of(entry) : slowest;
        lowest = smaller(lowest, l->round);
    }
    ret->round = ret->round_of_all = lowest;
    if (linked > 1 && ret->peers == linked && slowest != NULL &&
        ((shares_links(r, &slowest->lease) &&
          slowest->lease.epoch == r->epoch &&
          vector_covers_nodes(&r->have, &slowest->lease.had)) ||
         (members <= linked + 1 && is_overdue(r, slowest)))) {
        ret->round = second;
        ret->round_of_all = members <= linked + 1 ? second : lowest;
    }
}

/* Add the peer's events that we lack, if its response counts for their number
 * of copies. */
static void add_needed(const struct replication *r,
                       const struct replication_peer *peer,
                       bool leased,
                       struct order_state *state)
{
    for (size_t i = 0; i < peer->have.count; i++) {
        const struct vector_entry *e = &peer->have.entries[i];
        unsigned copies = event_origin_copies(e->origin);

        if (copies > 1 &&
            (leased || peer->lease.round >= order_round(state, copies)) &&
            e->sequence > vector_get(&r->have, e->origin) &&
            replication_takes(&r->have, e->origin)) {
            (void)vector_raise(&state->needed, e->origin, e->sequence);
        }
    }
}

/* The last round that all peers have responded to, if we have every eager event
 * that they have received; otherwise 0. */
static uint64_t round_without_doubt(const struct replication *r)
{
    uint64_t origin = replication_eager_origin(r);
    uint64_t round = list_empty(&r->peers) ? 0 : r->round;

    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        if (larger(peer->lease.received, vector_get(&peer->have, origin)) >
            vector_get(&r->have, origin)) {
            return 0;
        }
        round = smaller(round, peer->lease.round);
    }
    return round;
}

void replication_lease_state(const struct replication *r,
                             size_t members,
                             struct order_state *ret)
{
    bool leased;

    ret->lease_until_ms = leased_until_ms(r);
    leased = r->now_ms < ret->lease_until_ms;
    if (!leased) {
        ret->lease_until_ms = 0;
    }
    find_rounds(r, members, ret);
    ret->distant = r->has_distant || r->now_ms < r->long_until_ms;
    ret->round_of_members = r->in_doubt ? round_without_doubt(r) : 0;
    ret->needed.count = ret->takers.count = 0;
    list_each(entry, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(entry);

        (void)vector_set(&ret->takers, peer->node, 1);
        if (leased || !is_silent(r, &peer->lease)) {
            add_needed(r, peer, leased, ret);
        }
    }
}

/* A promise is the other side of a lease: until it ends, own events are
 * acknowledged only when the lease holder knows of them. */
static uint64_t known_to(const struct replication *r,
                         const struct replication_peer *peer,
                         uint64_t origin)
{
    return larger(peer->lease.noted[noted_slot(r, origin)],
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
            sequence = smaller(sequence, known_to(r, peer, origin));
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

        if (replication_is_own(r, e->origin) &&
            e->sequence > known_to(r, peer, e->origin)) {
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
