/* SPDX-License-Identifier: Apache-2.0 */
/* What we want: whom we ask for which origin, and what we do when it does not
 * come.
 *
 * When the holdback has waited ORDER_PATIENCE_MS for an event, the origins that
 * wait are all requested from one peer that has that event. This also resolves
 * two senders whose logs order concurrent events differently.
 *
 * A partition is requested from the first peer that announces more of it, and
 * from another only when that one alone has more. The stream thus follows a new
 * reader without a timer. A node withdraws a forgotten partition with a HAVE of
 * 0, and requests none that is neither configured nor in its log. */
#include "base/container/array.h"
#include "cluster/replication/replication_state.h"

#include "base/event/rank.h"
#include "base/larger.h"

/* A peer that is followed keeps its origins for at least this long. */
#define FOLLOW_KEEP_MS 500

/* Where the origin's is, or would be. */
static size_t place_of(const struct replication *r, uint64_t origin)
{
    return RANK_OF(r->wants, r->want_count, origin, origin);
}

static struct replication_want *find(struct replication *r, uint64_t origin)
{
    size_t at = place_of(r, origin);

    return at < r->want_count && r->wants[at].origin == origin ? &r->wants[at]
                                                               : NULL;
}

static struct replication_want *add(struct replication *r, uint64_t origin)
{
    size_t at = place_of(r, origin);

    check(r->want_count < VECTOR_ORIGINS_MAX);
    check(at == r->want_count || r->wants[at].origin > origin);
    ARRAY_OPEN(r->wants, r->want_count++, at);
    r->wants[at] = (struct replication_want){.origin = origin};
    return &r->wants[at];
}

void replication_want_stop(const struct replication_want *want)
{
    const struct peer_frame frame = {
        .kind = PEER_STOP, .stop = {.count = 1, .origins = {want->origin}}};

    (void)link_send(want->peer->link, &frame);
}

/* In place of whoever is asked now. NULL: there is no room for the origin. */
static struct replication_want *assign(struct replication *r,
                                       uint64_t now_ms,
                                       uint64_t origin,
                                       struct replication_peer *peer)
{
    struct replication_want *want = find(r, origin);

    check(peer != NULL);
    if (want == NULL) {
        if (r->want_count == VECTOR_ORIGINS_MAX) {
            return NULL;
        }
        want = add(r, origin);
    }
    if (want->peer != NULL && want->peer != peer) {
        replication_want_stop(want);
    }
    *want = (struct replication_want){.origin = origin,
                                      .peer = peer,
                                      .since_ms = now_ms,
                                      .have = vector_get(&r->have, origin)};
    return want;
}

/* A link that has no room is asked again by the tick. */
static void ask(struct replication *r,
                uint64_t now_ms,
                uint64_t origin,
                struct replication_peer *peer)
{
    const struct replication_want *want = assign(r, now_ms, origin, peer);
    struct peer_frame frame = {.kind = PEER_WANT};

    if (want != NULL) {
        (void)vector_raise(&frame.vector, origin, want->have);
        (void)link_send(peer->link, &frame);
    }
}

/* One frame for all origins: after the first of several, the peer could fill
 * the link with events that wait for the others. */
static void ask_all(struct replication *r,
                    uint64_t now_ms,
                    unsigned copies,
                    struct replication_peer *peer)
{
    struct peer_frame frame = {.kind = PEER_WANT};

    for (size_t i = 0; i < peer->have.count; i++) {
        const struct vector_entry *e = &peer->have.entries[i];
        struct replication_want *want;

        if (event_origin_copies(e->origin) != copies ||
            e->sequence <= vector_get(&r->have, e->origin) ||
            !replication_takes(&r->have, e->origin)) {
            continue;
        }
        want = assign(r, now_ms, e->origin, peer);
        if (want != NULL) {
            want->keep_until_ms = now_ms + FOLLOW_KEEP_MS;
            want->keep_to = e->sequence;
            (void)vector_raise(&frame.vector, e->origin, want->have);
        }
    }
    (void)link_send(peer->link, &frame);
}

/* Another than the current one, which may have stalled; but a peer with a gap
 * will do, as it says so. NULL: no peer has more of the origin. */
static struct replication_peer *whom_to_follow(struct replication *r,
                                               uint64_t origin)
{
    const struct replication_want *want = find(r, origin);
    struct replication_peer *current = want == NULL ? NULL : want->peer;
    uint64_t have = vector_get(&r->have, origin);
    struct replication_peer *const candidates[] = {
        replication_source_whole(r, origin, have, current),
        replication_source_best(r, origin, NULL),
        current};

    for (size_t i = 0; i < sizeof(candidates) / sizeof(candidates[0]); i++) {
        if (candidates[i] != NULL &&
            vector_get(&candidates[i]->have, origin) > have) {
            return candidates[i];
        }
    }
    return NULL;
}

/* The wait between two tries doubles, so that a slow peer has time to respond.
 */
void replication_want_follow(struct replication *r,
                             uint64_t now_ms,
                             uint64_t missing)
{
    struct replication_peer *peer =
        now_ms < r->follow_due_ms ? NULL : whom_to_follow(r, missing);

    if (peer == NULL) {
        return;
    }
    r->follow_wait_ms = now_ms >= r->follow_due_ms + REPLICATION_RETRY_MS
                            ? 2 * (ORDER_PATIENCE_MS + link_lag_ms(peer->link))
                            : smaller(2 * r->follow_wait_ms + ORDER_PATIENCE_MS,
                                      REPLICATION_RETRY_MS);
    r->follow_due_ms = now_ms + r->follow_wait_ms;
    ask_all(r, now_ms, event_origin_copies(missing), peer);
}

uint64_t replication_want_exempt(const struct replication *r, uint64_t origin)
{
    uint64_t to = 0;

    if (r->follow_wait_ms < FOLLOW_KEEP_MS ||
        r->now_ms >= r->follow_due_ms + REPLICATION_RETRY_MS) {
        return 0;
    }
    list_each(node, &r->peers)
    {
        const struct replication_gap *gap = replication_source_gap(
            replication_peer_of(node), origin, vector_get(&r->have, origin));

        to = gap == NULL ? to : larger(to, gap->to);
    }
    return to;
}

static void pause(struct replication_want *want, uint64_t now_ms)
{
    replication_want_stop(want);
    want->paused = true;
    want->since_ms = now_ms;
}

void replication_want_choose(struct replication *r,
                             uint64_t now_ms,
                             uint64_t origin)
{
    const struct replication_want *want = find(r, origin);
    struct replication_peer *current = want == NULL ? NULL : want->peer;
    struct replication_peer *best;

    if (current != NULL && event_same_node(current->node, origin)) {
        return; /* nobody is better */
    }
    if (current != NULL && (now_ms < want->keep_until_ms ||
                            vector_get(&r->have, origin) < want->keep_to)) {
        return;
    }
    if (!replication_takes(&r->have, origin) ||
        (r->writing != 0 && origin == replication_eager_origin(r))) {
        return;
    }
    best = replication_source_best(r, origin, NULL);
    if (best != NULL && best != current &&
        (current == NULL || event_same_node(best->node, origin)) &&
        !(current != NULL &&
          replication_source_gap(best, origin, vector_get(&r->have, origin)) !=
              NULL)) {
        ask(r, now_ms, origin, best);
    }
}

/* The node that reads a partition announces its events first, so the wants
 * follow a new reader with its first HAVE. */
static bool should_ask(struct replication *r,
                       const struct replication_peer *peer,
                       uint64_t origin)
{
    const struct replication_want *want = find(r, origin);
    uint64_t have = vector_get(&r->have, origin);

    if (want == NULL) {
        return replication_takes_partition(r, origin);
    }
    return want->peer != peer && vector_get(&want->peer->have, origin) <= have;
}

void replication_want_partitions(struct replication *r,
                                 uint64_t now_ms,
                                 struct replication_peer *peer,
                                 const struct vector *have)
{
    struct peer_frame frame;
    size_t at = 0;

    frame.kind = PEER_WANT;
    frame.message = NULL;
    frame.vector.count = 0;
    for (size_t i = 0; i < have->count; i++) {
        const struct vector_entry *e = &have->entries[i];
        const struct replication_want *want;

        if (event_is_engine(e->sequence) &&
            e->sequence > vector_get_next(&r->have, &at, e->origin) &&
            should_ask(r, peer, e->origin) &&
            (want = assign(r, now_ms, e->origin, peer)) != NULL) {
            (void)vector_set(&frame.vector, e->origin, want->have);
        }
    }
    if (frame.vector.count > 0) {
        (void)link_send(peer->link, &frame);
    }
}

void replication_want_choose_all(struct replication *r, uint64_t now_ms)
{
    list_each(node, &r->peers)
    {
        struct replication_peer *peer = replication_peer_of(node);
        bool partitions = false;

        for (size_t i = 0; i < peer->have.count; i++) {
            const struct vector_entry *e = &peer->have.entries[i];

            if (event_is_engine(e->sequence)) {
                partitions = true;
            } else {
                replication_want_choose(r, now_ms, e->origin);
            }
        }
        if (partitions) {
            replication_want_partitions(r, now_ms, peer, &peer->have);
        }
    }
}

void replication_want_again(struct replication *r, uint64_t now_ms)
{
    for (size_t i = 0; i < r->want_count; i++) {
        ask(r, now_ms, r->wants[i].origin, r->wants[i].peer);
    }
}

void replication_want_close(struct replication *r,
                            const struct replication_peer *peer)
{
    size_t kept = 0;

    for (size_t i = 0; i < r->want_count; i++) {
        if (r->wants[i].peer != peer) {
            r->wants[kept++] = r->wants[i];
        }
    }
    r->want_count = kept;
}

bool replication_want_came(struct replication *r,
                           const struct replication_peer *peer,
                           uint64_t origin)
{
    struct replication_want *want = find(r, origin);

    if (want != NULL && want->peer != peer) {
        return false;
    }
    if (want != NULL) {
        want->came = true;
    }
    return true;
}

/* Whether what is missing may come with a link that is not there yet; NULL: of
 * too many gaps, one that was not noted. */
static bool may_come(const struct replication *r,
                     uint64_t now_ms,
                     const struct replication_gap *gap)
{
    return r->awaits &&
           (gap == NULL || now_ms - gap->since_ms < REPLICATION_PATIENCE_MS);
}

/* The least of the peers' gaps behind `from`: up to there nobody has any. */
static uint64_t lost_to(const struct replication *r,
                        uint64_t origin,
                        uint64_t from,
                        uint64_t to)
{
    check(from < to);
    list_each(node, &r->peers)
    {
        const struct replication_gap *gap =
            replication_source_gap(replication_peer_of(node), origin, from);

        if (gap != NULL && gap->to < to) {
            to = gap->to;
        }
    }
    return to;
}

/* Who is asked begins behind what we have stored. One with a gap of its own
 * before `to` would send us back at once, and so on for as long as our disk is
 * slow or full. */
static bool lacks_between(const struct replication_peer *peer,
                          uint64_t origin,
                          uint64_t stored,
                          uint64_t to)
{
    for (size_t i = 0; i < peer->gap_count; i++) {
        const struct replication_gap *gap = &peer->gaps[i];

        if (gap->origin == origin && gap->to > stored && gap->from < to) {
            return true;
        }
    }
    return false;
}

void replication_want_gap(struct replication *r,
                          uint64_t now_ms,
                          struct replication_peer *peer,
                          const struct peer_gap *told)
{
    const struct replication_options *o = &r->options;
    struct replication_want *want = find(r, told->origin);
    uint64_t have = vector_get(&r->have, told->origin);
    uint64_t from = told->from > have ? told->from : have;
    /* What it has by its floor alone is none of that origin's. */
    uint64_t has = vector_get(&peer->have, told->origin);
    uint64_t to = told->to < has ? told->to : has;
    struct replication_peer *other;

    check(!r->stale.active);
    if (to <= from) {
        return;
    }
    replication_source_note(r,
                            now_ms,
                            peer,
                            &(struct peer_gap){.origin = told->origin,
                                               .from = told->from,
                                               .to = to});
    o->note_damaged(o->context, told);
    if (want == NULL || want->peer != peer) {
        return; /* who is asked now will say what it has */
    }
    other = replication_source_whole(r, told->origin, from, peer);
    if (other != NULL && !lacks_between(other, told->origin, have, from)) {
        ask(r, now_ms, told->origin, other);
    } else if (other != NULL ||
               may_come(r,
                        now_ms,
                        replication_source_gap(peer, told->origin, from))) {
        pause(want, now_ms);
    } else {
        o->skip(
            o->context, told->origin, from, lost_to(r, told->origin, from, to));
    }
}

/* We have no more than long ago. */
static void ask_again(struct replication *r,
                      uint64_t now_ms,
                      struct replication_want *want)
{
    uint64_t have = vector_get(&r->have, want->origin);
    struct replication_peer *other =
        replication_source_best(r, want->origin, want->peer);

    if (other != NULL && vector_get(&other->have, want->origin) > have) {
        ask(r, now_ms, want->origin, other);
    } else if (vector_get(&want->peer->have, want->origin) <= have) {
        want->since_ms = now_ms; /* nobody has more; what came was known */
        want->came = false;
    } else if (want->came && !want->paused) {
        pause(want, now_ms);
    } else {
        ask(r, now_ms, want->origin, want->peer);
    }
}

void replication_want_tick(struct replication *r, uint64_t now_ms)
{
    for (size_t i = 0; i < r->want_count; i++) {
        struct replication_want *want = &r->wants[i];
        uint64_t have = vector_get(&r->have, want->origin);

        if (have > want->have && want->paused) {
            ask(r, now_ms, want->origin, want->peer);
        } else if (have > want->have) {
            want->have = have;
            want->came = false;
            want->since_ms = now_ms;
        } else if (now_ms - want->since_ms >= REPLICATION_RETRY_MS) {
            ask_again(r, now_ms, want);
        }
    }
    replication_want_choose_all(r, now_ms);
}
