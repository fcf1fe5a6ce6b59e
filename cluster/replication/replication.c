/* SPDX-License-Identifier: Apache-2.0 */
/* The door: peers come and go, and what they say goes to the file that knows
 * what it means. */
#include "cluster/replication/replication_state.h"

#include "base/alloc.h"
#include "base/larger.h"

#include <stdlib.h>

static bool lists_partitions(const struct vector *v)
{
    uint64_t all = 0;

    for (size_t i = 0; i < v->count; i++) {
        all |= v->entries[i].sequence;
    }
    return event_is_engine(all);
}

static void read_have(struct replication *r)
{
    r->options.have(r->options.context, &r->have);
    r->has_partitions = lists_partitions(&r->have);
}

struct replication *replication_new(const struct replication_options *options)
{
    struct replication *r = alloc_zero(sizeof(*r));

    r->options = *options;
    list_init(&r->peers);
    buffer_init(&r->scratch, PEER_FRAME_BYTES_MAX);
    read_have(r);
    replication_safe_start(r);
    return r;
}

void replication_free(struct replication *r)
{
    if (r == NULL) {
        return;
    }
    while (!list_empty(&r->peers)) {
        free(replication_peer_of(list_pop_front(&r->peers)));
    }
    for (size_t i = 0; i < REPLICATION_PARTED_MAX; i++) {
        free(r->parted[i].have);
    }
    replication_stale_done(&r->stale);
    buffer_done(&r->scratch);
    free(r);
}

struct replication_peer *replication_open(struct replication *r,
                                          uint64_t now_ms,
                                          struct link *link,
                                          const struct peer_hello *hello,
                                          const struct vector *told)
{
    struct replication_peer *peer = alloc_zero(sizeof(*peer));

    peer->link = link;
    peer->node = hello->node;
    peer->have = hello->have;
    peer->had = peer->awaited = hello->have;
    peer->awaited_ms = now_ms;
    peer->told = *told;
    peer->told_partitions = lists_partitions(&peer->told);
    struct vector have = hello->have;

    (void)vector_raise(&have, VECTOR_FLOOR, hello->floor);
    r->options.opened(r->options.context, peer->node, &have);
    r->now_ms = now_ms;
    replication_safe_open(r, peer);
    replication_lease_open(r, peer);
    list_push_back(&r->peers, &peer->entry);
    (void)replication_stale_tell(r, peer);
    replication_prune(r);
    replication_committed(r, now_ms);
    return peer;
}

/* The node's entry, or else the last. */
static size_t find_parted(const struct replication *r, uint64_t node)
{
    size_t at = 0;

    while (at < REPLICATION_PARTED_MAX - 1 && r->parted[at].node != node) {
        at++;
    }
    return at;
}

static void note_parted(struct replication *r,
                        const struct replication_peer *peer)
{
    size_t at = find_parted(r, peer->node);

    free(r->parted[at].have);
    memmove(r->parted + 1, r->parted, at * sizeof(r->parted[0]));
    r->parted[0].node = peer->node;
    r->parted[0].have = vector_compact(&peer->have);
}

const struct vector *replication_parted_have(const struct replication *r,
                                             uint64_t node)
{
    const struct replication_parted *p = &r->parted[find_parted(r, node)];

    return p->node == node ? p->have : NULL;
}

/* Start the new links that have waited for another peer. */
static void pump_new(struct replication *r)
{
    list_each(node, &r->peers)
    {
        if (!replication_peer_of(node)->lease.introduced) {
            replication_pump(r, replication_peer_of(node));
        }
    }
}

void replication_close(struct replication *r,
                       uint64_t now_ms,
                       struct replication_peer *peer)
{
    note_parted(r, peer);
    replication_lease_close(r, peer);
    replication_want_close(r, peer);
    replication_repair_close(r, peer);
    list_remove(&peer->entry);
    free(peer);
    replication_want_choose_all(r, now_ms);
    list_each(node, &r->peers)
    {
        replication_lease_ask(r, replication_peer_of(node), false);
    }
    pump_new(r);
}

void replication_await(struct replication *r, bool somebody)
{
    r->awaits = somebody;
}

/* What is new since the peer was `told`, of origins whose events need so many
 * copies at least. False: nothing was sent. */
static bool tell(struct replication_peer *peer,
                 enum peer_kind kind,
                 const struct vector *all,
                 struct vector *told,
                 unsigned copies_min)
{
    struct peer_frame frame;
    size_t at = 0;

    frame.kind = kind; /* no more is cleared: it is long, and made often */
    frame.message = NULL;
    frame.vector.count = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct vector_entry *e = &all->entries[i];

        if (e->origin != VECTOR_FLOOR &&
            event_origin_copies(e->origin) >= copies_min &&
            e->sequence > vector_get_next(told, &at, e->origin)) {
            (void)vector_raise(&frame.vector, e->origin, e->sequence);
        }
    }
    if (frame.vector.count == 0 || link_send(peer->link, &frame) != 0) {
        return false;
    }
    vector_merge(told, &frame.vector);
    return true;
}

/* A node with one of two copies hears of the other; those with one of more need
 * not all be linked. SAFE goes first: an event must not be known to be safe
 * later than those that followed its acknowledgement. */
static void announce(struct replication *r, struct replication_peer *peer)
{
    bool with_have = false;

    if (r->has_partitions || peer->told_partitions) {
        peer->told_partitions = true;
        replication_prune_withdraw(r, peer);
    }
    /* SAFE lets a peer acknowledge its events, just as HAVE does. */
    if (peer->lease.introduced && r->now_ms >= peer->lease.quiet_until_ms) {
        (void)tell(peer, PEER_SAFE, &r->safe, &peer->told_safe, 3);
        with_have = tell(peer, PEER_HAVE, &r->have, &peer->told, 1);
        replication_lease_grant(r, peer, with_have);
    }
    replication_lease_ask(r, peer, with_have);
}

static void take_have(struct replication *r,
                      uint64_t now_ms,
                      struct replication_peer *peer,
                      const struct vector *have)
{
    bool partitions = false;

    vector_merge(&peer->have, have);
    replication_lease_note(r, peer, have);
    replication_stream_had(peer, have);
    replication_safe_look(r);
    for (size_t i = 0; i < have->count; i++) {
        const struct vector_entry *e = &have->entries[i];

        if (event_is_engine(e->sequence)) {
            partitions = true;
        } else if (e->sequence == 0 &&
                   event_is_engine(vector_get(&peer->have, e->origin))) {
            replication_prune_withdrawn(r, peer, e->origin);
        } else {
            replication_want_choose(r, now_ms, e->origin);
        }
    }
    if (partitions) {
        replication_want_partitions(r, now_ms, peer, have);
    }
    replication_stream(r, peer);
}

static void take_events(struct replication *r,
                        const struct replication_peer *peer,
                        struct peer_events events)
{
    struct vector expected;

    check(!r->stale.active);
    if (!replication_want_came(r, peer, events.origin)) {
        return;
    }
    if (!event_is_engine(vector_get(&peer->have, events.origin))) {
        replication_source_lacked(
            &peer->have, &r->have, events.origin, &expected);
        events.expected = expected.count > 0 ? &expected : NULL;
        events.exempt_to = replication_want_exempt(r, events.origin);
    }
    r->stale.stored_until_ms = r->now_ms + REPLICATION_RETRY_MS;
    r->options.store(r->options.context, &events);
}

void replication_frame(struct replication *r,
                       uint64_t now_ms,
                       struct replication_peer *peer,
                       const struct peer_frame *frame)
{
    r->now_ms = now_ms;
    if (frame->kind == PEER_HAVE) {
        take_have(r, now_ms, peer, &frame->vector);
    } else if (frame->kind == PEER_SAFE) {
        vector_merge(&r->safe, &frame->vector);
    } else if (frame->kind == PEER_WANT) {
        replication_stream_begin(r, peer, &frame->vector);
    } else if (frame->kind == PEER_STOP) {
        replication_stream_stop(peer, &frame->stop);
        replication_stream(r, peer); /* others may have its room */
    } else if (frame->kind == PEER_EVENTS && !r->stale.active) {
        take_events(r, peer, frame->events);
    } else if (frame->kind == PEER_GAP && !r->stale.active) {
        replication_want_gap(r, now_ms, peer, &frame->gap);
    } else if (frame->kind == PEER_FETCH) {
        replication_repair_fetch(r, peer, &frame->fetch);
    } else if (frame->kind == PEER_FETCHED) {
        replication_repair_fetched(r, now_ms, peer, &frame->events);
    } else if (frame->kind == PEER_FORGOTTEN || frame->kind == PEER_CHECK ||
               frame->kind == PEER_CHECKED) {
        replication_stale_frame(r, peer, frame);
    } else if (frame->kind == PEER_ASK || frame->kind == PEER_GRANT ||
               frame->kind == PEER_NOTED) {
        replication_lease_frame(r, peer, frame);
        replication_safe_look(r);
        announce(r, peer);
        pump_new(r);
    }
}

void replication_heard(struct replication_peer *peer, uint64_t now_ms)
{
    peer->lease.waited_ms = 0;
    peer->lease.counted_ms = now_ms;
}

void replication_pump(struct replication *r, struct replication_peer *peer)
{
    replication_lease_introduce(r, peer);
    announce(r, peer);
    replication_stream(r, peer);
}

void replication_check_values(struct replication *r,
                              uint64_t now_ms,
                              bool awaits)
{
    if (replication_stale_step(r, now_ms, awaits)) {
        list_each(node, &r->peers)
        {
            replication_pump(r, replication_peer_of(node));
        }
        replication_want_again(r, now_ms);
    }
}

/* The request is read first, so that `have` covers each write that has ended,
 * and all that precedes the commit of the eager events. */
void replication_committed(struct replication *r, uint64_t now_ms)
{
    uint64_t floor = vector_get(&r->have, VECTOR_FLOOR);
    struct order_eager *eager = NULL;
    struct order_request request =
        r->options.request(r->options.context, &eager);

    r->now_ms = now_ms;
    r->round = request.round;
    r->writing = request.writing;
    r->in_doubt = request.in_doubt;
    r->stale.due = true;
    read_have(r);
    if (vector_get(&r->have, VECTOR_FLOOR) > floor) {
        replication_prune(r);
    }
    replication_lease_committed(r);
    if (request.missing != 0) {
        replication_want_follow(r, now_ms, request.missing);
    }
    replication_safe_look(r);
    list_each(node, &r->peers)
    {
        replication_pump(r, replication_peer_of(node));
        if (eager != NULL) {
            replication_stream_eager(r, replication_peer_of(node), eager);
        }
    }
    free(eager);
    replication_want_choose_all(r, now_ms);
}

void replication_tick(struct replication *r, uint64_t now_ms)
{
    /* What others have may have made something safe, or room on a link, while
     * our own log stood still. */
    r->now_ms = now_ms;
    replication_lease_tick(r);
    replication_safe_look(r);
    r->stale.due = true;
    list_each(node, &r->peers)
    {
        (void)replication_stale_tell(r, replication_peer_of(node));
        replication_pump(r, replication_peer_of(node));
    }
    replication_prune_wants(r);
    replication_want_tick(r, now_ms);
    replication_repair(r, now_ms);
}

void replication_expire(struct replication *r, uint64_t now_ms)
{
    r->now_ms = now_ms;
    list_each(node, &r->peers)
    {
        announce(r, replication_peer_of(node));
    }
    pump_new(r);
}

void replication_releasable(const struct replication *r, struct vector *ret)
{
    vector_copy(ret, &r->safe);
    for (size_t i = 0; i < ret->count; i++) {
        struct vector_entry *e = &ret->entries[i];

        if (event_same_node(e->origin, r->options.identity)) {
            e->sequence =
                smaller(e->sequence, replication_lease_announced(r, e->origin));
        }
    }
}

bool replication_caught_up(const struct replication *r)
{
    list_each(node, &r->peers)
    {
        if (!replication_covers(r, &replication_peer_of(node)->had)) {
            return false;
        }
    }
    return !r->stale.active;
}

/* One vector is awaited at a time, so the lag is known only within bounds. It
 * is at least the age of that vector, and at most the age of the one before. */
bool replication_lags(const struct replication *r,
                      struct replication_peer *peer,
                      uint64_t now_ms,
                      uint64_t lag_ms,
                      bool presumed,
                      bool late)
{
    vector_limit(&peer->awaited, &peer->have); /* it may have withdrawn some */
    if (!late && replication_covers(r, &peer->awaited)) {
        peer->level_ms = peer->awaited_ms;
        peer->awaited_ms = now_ms;
        vector_copy(&peer->awaited, &peer->have);
    }
    return late ||
           now_ms >= (presumed ? peer->level_ms : peer->awaited_ms) + lag_ms;
}

/* It has events of ours that we lack: we were set back to an older log. During
 * a doubt that is expected of the eager origin, which then gets no events. */
static bool has_more_of_ours(const struct replication *r,
                             const struct replication_peer *peer)
{
    for (size_t i = 0; i < peer->have.count; i++) {
        const struct vector_entry *e = &peer->have.entries[i];

        if (event_same_node(e->origin, r->options.identity) &&
            e->sequence > replication_own_last(r, e->origin) &&
            !(r->in_doubt && e->origin == replication_eager_origin(r))) {
            return true;
        }
    }
    return false;
}

/* It takes events of ours, or has room to begin: with some to spare, as others
 * may come first. */
static bool has_room(const struct replication *r,
                     const struct replication_peer *peer)
{
    bool room = peer->have.count + EVENT_COPIES_MAX <= REPLICATION_ORIGINS_MAX;

    for (unsigned copies = 1; !room && copies <= EVENT_COPIES_MAX; copies++) {
        room = vector_knows(&peer->have,
                            event_origin_of(r->options.identity, copies));
    }
    return room;
}

size_t replication_takers(const struct replication *r)
{
    size_t count = 0;

    list_each(node, &r->peers)
    {
        const struct replication_peer *peer = replication_peer_of(node);

        count += has_room(r, peer) && !has_more_of_ours(r, peer);
    }
    return count;
}

bool replication_shut_out(const struct replication *r)
{
    list_each(node, &r->peers)
    {
        if (has_room(r, replication_peer_of(node))) {
            return false;
        }
    }
    return !list_empty(&r->peers);
}

const struct vector *replication_peer_have(const struct replication_peer *peer)
{
    return &peer->have;
}
