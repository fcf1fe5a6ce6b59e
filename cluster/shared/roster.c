/* SPDX-License-Identifier: Apache-2.0 */
/* Own seats stand in the order of their numbers, and each link is somewhere in
 * that list. A seat that is left behind a link is noted for it, and such notes
 * go first: so they are never more than the seats that there were at once.
 *
 * A node numbers its seats upward from a random start. When a link opens, each
 * node names the last seat that it has received. The peer confirms its
 * remaining seats up to that one with bitmaps, and sends only the later ones in
 * full. The node then drops the seats that were not confirmed. */
#include "cluster/shared/roster.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/container/share.h"
#include "base/larger.h"
#include "base/moment.h"
#include "base/rc.h"
#include "base/step.h"
#include "cluster/shared/seats.h"

#include <stdlib.h>

#define PIECE_BYTES_MAX (3 * ROSTER_TEXT_BYTES_MAX + 32)

struct roster_node {
    struct list entry;
    uint64_t id;
    struct map by_number;
    struct list seats;
    struct list doubted; /* heard of before its link opened, and not since */
    uint64_t until_ms;   /* MOMENT_NEVER: it is linked */
    bool heard;          /* any news, on this link */
                         /* What it has yet to be told. */
    struct list *told;  /* the last of our seats that it knows, or their head */
    struct buffer left; /* numbers */
    bool told_any;      /* without a seat, the greeting ends the list */
    bool told_all;

    uint64_t received; /* this node has all its seats up to that number */
    uint64_t kept;     /* and it has all of this node's */
    bool owes_received;
    bool awaits_kept;
};

struct roster {
    struct guard guard;
    struct seats seats;
    struct roster_node own;
    struct list others;
    struct list ended; /* seats that have ended and await their removal */
    uint64_t last_number;
    size_t bytes;
    struct shares shares; /* of those */
};

static void node_init(struct roster *r, struct roster_node *n)
{
    map_init(&n->by_number, r->seats.channels.seed);
    list_init(&n->entry);
    list_init(&n->seats);
    list_init(&n->doubted);
    buffer_init(&n->left, SIZE_MAX / 4);
}

static struct seat *seat_at(struct list *entry)
{
    return list_entry(entry, struct seat, in_node);
}

static struct seat *find_seat(const struct roster_node *n, uint64_t number)
{
    struct map_node *found =
        map_find(&n->by_number, bytes_of(&number, sizeof(number)));

    return found != NULL ? map_entry(found, struct seat, by_number) : NULL;
}

static void add(struct roster *r,
                struct roster_node *n,
                uint64_t number,
                const struct roster_claim *claim)
{
    struct seat *seat = seats_add(&r->seats, claim, n == &r->own);

    seat->number = number;
    seat->user = n == &r->own ? claim->user : 0;
    map_insert(&n->by_number,
               &seat->by_number,
               bytes_of(&seat->number, sizeof(number)));
    list_push_back(&n->seats, &seat->in_node);
}

static void drop(struct roster *r, struct roster_node *n, struct seat *seat)
{
    map_remove(&n->by_number, &seat->by_number);
    list_remove(&seat->in_node);
    seats_remove(&r->seats, seat);
}

static void remove_ended(struct roster *r, size_t count)
{
    for (; count > 0 && !list_empty(&r->ended); count--) {
        seats_remove(&r->seats, seat_at(list_pop_front(&r->ended)));
    }
}

static void drop_doubted(struct roster *r, struct roster_node *n)
{
    list_each(entry, &n->doubted)
    {
        map_remove(&n->by_number, &seat_at(entry)->by_number);
    }
    list_splice_back(&r->ended, &n->doubted);
    remove_ended(r, STEP_ROSTER_REMOVALS);
}

static void node_done(struct roster *r, struct roster_node *n)
{
    list_splice_back(&r->ended, &n->doubted);
    list_splice_back(&r->ended, &n->seats);
    map_done(&n->by_number);
    buffer_done(&n->left);
    list_remove(&n->entry);
}

static struct roster_node *find_node(struct roster *r, uint64_t id)
{
    list_each(entry, &r->others)
    {
        struct roster_node *n = list_entry(entry, struct roster_node, entry);

        if (n->id == id) {
            return n;
        }
    }
    return NULL;
}

struct roster *roster_new(uint64_t seed, uint64_t run, struct guard guard)
{
    struct roster *r = alloc_zero(sizeof(*r));

    r->guard = guard;
    r->last_number = run / 2;
    map_init(&r->seats.channels, seed);
    list_init(&r->others);
    list_init(&r->ended);
    node_init(r, &r->own);
    return r;
}

void roster_free(struct roster *r)
{
    if (r != NULL) {
        roster_stop_changes(r);
        roster_expire(r, MOMENT_NEVER);
        node_done(r, &r->own);
        remove_ended(r, SIZE_MAX);
        map_done(&r->seats.channels);
        free(r);
    }
}

static bool is_bounded(const struct roster_claim *claim)
{
    return claim->channel.len <= ROSTER_TEXT_BYTES_MAX &&
           claim->member.len <= ROSTER_TEXT_BYTES_MAX &&
           claim->text.len <= ROSTER_TEXT_BYTES_MAX && claim->text.len > 0;
}

uint64_t roster_enter(struct roster *r,
                      const struct roster_claim *claim,
                      size_t bytes_max)
{
    uint64_t number = 0;

    check(is_bounded(claim));
    guard_lock(&r->guard);
    if (share_allows(claim->user != 0 ? share_held(&r->shares, claim->user) : 0,
                     r->bytes + seats_bytes(claim),
                     bytes_max) &&
        seats_list_allows(&r->seats, claim)) {
        share_add(&r->shares, claim->user, seats_bytes(claim));
        r->bytes += seats_bytes(claim);
        number = ++r->last_number;
        add(r, &r->own, number, claim);
    }
    guard_unlock(&r->guard, number != 0);
    return number;
}

void roster_leave(struct roster *r, uint64_t seat)
{
    struct roster_claim claim;
    struct seat *found;

    guard_lock(&r->guard);
    found = find_seat(&r->own, seat);
    check(found != NULL);
    list_each(entry, &r->others)
    {
        struct roster_node *n = list_entry(entry, struct roster_node, entry);

        if (n->told != &r->own.seats && seat_at(n->told)->number >= seat) {
            buffer_u64(&n->left, seat);
        }
        if (n->told == &found->in_node) {
            n->told = n->told->prev;
        }
    }
    seats_claim(found, &claim);
    r->bytes -= seats_bytes(&claim);
    share_release(&r->shares, found->user, seats_bytes(&claim));
    drop(r, &r->own, found);
    guard_unlock(&r->guard, true);
}

void roster_read(struct roster *r,
                 uint64_t seat,
                 struct buffer *room,
                 struct roster_claim *ret)
{
    uint8_t *at = buffer_reserve(room, 3 * (size_t)ROSTER_TEXT_BYTES_MAX);

    check(at != NULL);
    guard_lock(&r->guard);
    seats_claim(find_seat(&r->own, seat), ret);
    ret->channel = bytes_keep(&at, ret->channel);
    ret->member = bytes_keep(&at, ret->member);
    ret->text = bytes_keep(&at, ret->text);
    guard_unlock(&r->guard, false);
    buffer_advance(room, ret->channel.len + ret->member.len + ret->text.len);
}

size_t roster_bytes(struct roster *r)
{
    size_t bytes;

    guard_lock(&r->guard);
    bytes = r->bytes;
    guard_unlock(&r->guard, false);
    return bytes;
}

void roster_watch(struct roster *r,
                  struct bytes channel,
                  struct list *changed,
                  struct roster_watch *w)
{
    w->changed = changed;
    guard_lock(&r->guard);
    seats_watch(&r->seats, channel, w);
    guard_unlock(&r->guard, false);
}

void roster_unwatch(struct roster *r, struct roster_watch *w)
{
    guard_lock(&r->guard);
    seats_unwatch(&r->seats, w);
    guard_unlock(&r->guard, false);
}

void roster_take_changed(struct roster *r,
                         struct list *changed,
                         void (*visit)(struct roster_watch *w, void *context),
                         void *context)
{
    struct list *node;

    guard_lock(&r->guard);
    while ((node = list_pop_front(changed)) != NULL) {
        visit(list_entry(node, struct roster_watch, in_changed), context);
    }
    guard_unlock(&r->guard, false);
}

bool roster_look(struct roster *r,
                 struct bytes channel,
                 uint64_t edition,
                 size_t members_max,
                 struct roster_view *ret)
{
    bool changed;

    guard_lock(&r->guard);
    changed = seats_look(&r->seats, channel, edition, members_max, ret);
    guard_unlock(&r->guard, false);
    return changed;
}

void roster_stop_changes(struct roster *r)
{
    guard_lock(&r->guard);
    seats_stop_journal(&r->seats);
    guard_unlock(&r->guard, false);
}

void roster_changes(struct roster *r, struct buffer *ret)
{
    guard_lock(&r->guard);
    seats_changes(&r->seats, ret);
    guard_unlock(&r->guard, false);
}

/* Neither side knows any more what the other has heard. */
static void relink(struct roster *r, uint64_t node, uint64_t until_ms, bool ask)
{
    struct roster_node *n;

    guard_lock(&r->guard);
    n = find_node(r, node);
    if (n == NULL) {
        n = alloc_zero(sizeof(*n));
        node_init(r, n);
        n->id = node;
        list_push_back(&r->others, &n->entry);
    }
    list_splice_back(&n->doubted, &n->seats);
    n->until_ms = until_ms;
    n->told = &r->own.seats;
    n->told_any = n->told_all = false;
    n->heard = false;
    n->kept = 0;
    n->owes_received = n->awaits_kept = ask;
    buffer_done(&n->left);
    guard_unlock(&r->guard, false);
}

void roster_linked(struct roster *r, uint64_t node)
{
    relink(r, node, MOMENT_NEVER, true);
}

void roster_unlinked(struct roster *r, uint64_t node, uint64_t until_ms)
{
    relink(r, node, until_ms, false);
}

void roster_limit(struct roster *r, uint64_t node, uint64_t until_ms)
{
    struct roster_node *n;

    guard_lock(&r->guard);
    n = find_node(r, node);
    if (n != NULL && n->until_ms != MOMENT_NEVER) {
        n->until_ms = smaller(n->until_ms, until_ms);
    }
    guard_unlock(&r->guard, false);
}

void roster_expire(struct roster *r, uint64_t now_ms)
{
    guard_lock(&r->guard);
    list_each_safe(entry, &r->others)
    {
        struct roster_node *n = list_entry(entry, struct roster_node, entry);

        if (n->until_ms <= now_ms) {
            node_done(r, n);
            free(n);
        }
    }
    remove_ended(r, STEP_ROSTER_REMOVALS);
    guard_unlock(&r->guard, false);
}

static bool put_kept(struct roster *r, struct roster_node *n, struct buffer *to)
{
    uint64_t first = seat_at(n->told)->number;
    uint64_t last = smaller(first + 63, n->kept);
    uint64_t bits = 1;

    while (n->told->next != &r->own.seats &&
           seat_at(n->told->next)->number <= last) {
        n->told = n->told->next;
        bits |= UINT64_C(1) << (seat_at(n->told)->number - first);
    }
    buffer_u8(to, '=');
    buffer_u64(to, first);
    buffer_u64(to, bits);
    return true;
}

/* False: there is none. */
static bool put_piece(struct roster *r,
                      struct roster_node *n,
                      struct buffer *out)
{
    struct roster_claim claim;

    if (n->owes_received) {
        n->owes_received = false;
        buffer_u8(out, '?');
        buffer_u64(out, n->received);
    } else if (n->left.len > 0) {
        buffer_u8(out, '-');
        buffer_append(
            out,
            bytes_from(buffer_view(&n->left), n->left.len - sizeof(uint64_t)));
        n->left.len -= sizeof(uint64_t);
    } else if (!n->awaits_kept && n->told->next != &r->own.seats) {
        n->told = n->told->next;
        n->told_any = true;
        if (seat_at(n->told)->number <= n->kept) {
            return put_kept(r, n, out);
        }
        seats_claim(seat_at(n->told), &claim);
        buffer_u8(out, '+');
        buffer_u64(out, seat_at(n->told)->number);
        buffer_u64(out, claim.since_ms);
        buffer_blob(out, claim.channel);
        buffer_blob(out, claim.member);
        buffer_blob(out, claim.text);
    } else if (n->told_any && !n->told_all) {
        n->told_all = true;
        buffer_u8(out, '.');
    } else {
        return false;
    }
    return true;
}

bool roster_news(struct roster *r, uint64_t node, struct buffer *out)
{
    struct roster_node *n;
    bool waits;

    buffer_clear(out);
    guard_lock(&r->guard);
    n = find_node(r, node);
    while (out->len + PIECE_BYTES_MAX <= ROSTER_NEWS_BYTES_MAX &&
           put_piece(r, n, out)) {
    }
    waits = n->awaits_kept && !list_empty(&r->own.seats);
    guard_unlock(&r->guard, false);
    check(!out->overflowed);
    return out->len > 0 || waits;
}

static bool confirm(struct roster_node *n, uint64_t number, uint64_t bits)
{
    for (; bits != 0; bits >>= 1, number++) {
        struct seat *seat = (bits & 1) != 0 ? find_seat(n, number) : NULL;

        if (seat != NULL) {
            list_remove(&seat->in_node);
            list_push_back(&n->seats, &seat->in_node);
        } else if ((bits & 1) != 0) {
            n->received = 0; /* the next link brings all seats */
            return false;
        }
    }
    return true;
}

static bool take_piece(struct roster *r,
                       struct roster_node *n,
                       uint8_t kind,
                       struct bytes *news)
{
    struct roster_claim claim;
    struct seat *seat;
    uint64_t number;
    uint64_t bits;

    n->heard |= kind != '?';
    if (kind == '.') {
        drop_doubted(r, n);
        return true;
    }
    if (!bytes_take_u64(news, &number)) {
        return false;
    }
    if (kind == '?') { /* a number of another run is above or below all seats */
        n->kept = number <= r->last_number ? number : 0;
        n->awaits_kept = false;
        return true;
    }
    if (kind == '=') {
        return bytes_take_u64(news, &bits) && confirm(n, number, bits);
    }
    seat = find_seat(n, number);
    if (kind == '-' && seat != NULL) {
        drop(r, n, seat);
        return true;
    }
    if (kind != '+' || !bytes_take_u64(news, &claim.since_ms) ||
        !bytes_take_blob(news, &claim.channel) ||
        !bytes_take_blob(news, &claim.member) ||
        !bytes_take_blob(news, &claim.text) || !is_bounded(&claim)) {
        return false;
    }
    if (seat == NULL) {
        add(r, n, number, &claim);
    }
    n->received = number;
    return seat == NULL || confirm(n, number, 1);
}

int roster_merge(struct roster *r, uint64_t node, struct bytes news)
{
    struct roster_node *n;
    bool good = true;
    uint8_t kind;

    guard_lock(&r->guard);
    n = find_node(r, node);
    while (good && bytes_take_u8(&news, &kind)) {
        good = take_piece(r, n, kind, &news);
    }
    guard_unlock(&r->guard, false);
    return good ? 0 : RC_MALFORMED;
}

void roster_greeted(struct roster *r, uint64_t node)
{
    struct roster_node *n;

    guard_lock(&r->guard);
    n = find_node(r, node);
    if (!n->heard) {
        drop_doubted(r, n);
    }
    guard_unlock(&r->guard, false);
}
