/* SPDX-License-Identifier: Apache-2.0 */
/* A member exists while it has a seat, and a channel while it has a member or a
 * watch. */
#include "cluster/shared/seats.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/container/share.h"
#include "base/hash.h"
#include "base/larger.h"
#include "cluster/shared/roster.h"

#include <stdlib.h>
#include <string.h>

#define JOURNAL_BYTES_MAX ((size_t)16 << 20)
#define USER ",\"user\":"

struct seats_channel {
    struct map_node node;
    struct map members;
    struct list arrivals; /* the members, the oldest first */
    struct list watches;
    uint64_t edition;
};

struct seats_member {
    struct map_node node;
    struct list arrival;
    uint64_t user; /* see user_of() */
    struct seats_channel *channel;
    struct list seats;
    struct seat *finger; /* the last that arrived out of order, or NULL */
};

size_t seats_bytes(const struct roster_claim *claim)
{
    return sizeof(struct seat) + sizeof(struct seats_member) +
           sizeof(struct seats_channel) + claim->channel.len +
           claim->member.len + claim->text.len;
}

static struct seats_channel *channel_of(struct seats *all, struct bytes name)
{
    struct seats_channel *channel = (void *)map_find(&all->channels, name);

    if (channel == NULL) {
        channel = map_add(&all->channels, sizeof(*channel), name);
        map_init(&channel->members, all->channels.seed);
        list_init(&channel->arrivals);
        list_init(&channel->watches);
    }
    return channel;
}

static void free_if_unused(struct seats *all, struct seats_channel *channel)
{
    if (channel->members.count == 0 && list_empty(&channel->watches)) {
        map_done(&channel->members);
        map_delete(&all->channels, &channel->node);
    }
}

void seats_watch(struct seats *all,
                 struct bytes channel,
                 struct roster_watch *w)
{
    w->channel = channel_of(all, channel);
    list_push_back(&w->channel->watches, &w->in_channel);
    list_init(&w->in_changed);
}

void seats_unwatch(struct seats *all, struct roster_watch *w)
{
    list_remove(&w->in_channel);
    list_remove(&w->in_changed);
    free_if_unused(all, w->channel);
}

static void mark_watches(struct seats_channel *channel)
{
    list_each(node, &channel->watches)
    {
        struct roster_watch *w =
            list_entry(node, struct roster_watch, in_channel);

        if (list_empty(&w->in_changed)) {
            list_push_back(w->changed, &w->in_changed);
        }
    }
}

/* See roster_claim.member. The client's own text comes before the user, and its
 * quotes are escaped. Visitors can share an API key, so each is a user. */
static uint64_t user_of(const struct seats *all, struct bytes member)
{
    const uint8_t *at = memmem(member.data, member.len, USER, strlen(USER));

    if (at != NULL && !bytes_contain_text(member, ",\"mode\":\"API_KEY\"")) {
        member = bytes_from(member, (size_t)(at - member.data));
    }
    return hash_table(member, all->channels.seed);
}

static struct seats_member *member_of(struct seats *all,
                                      const struct roster_claim *claim)
{
    struct seats_channel *channel = channel_of(all, claim->channel);
    struct seats_member *member =
        (void *)map_find(&channel->members, claim->member);

    if (member == NULL) {
        member = map_add(&channel->members, sizeof(*member), claim->member);
        member->channel = channel;
        member->user = user_of(all, claim->member);
        list_push_back(&channel->arrivals, &member->arrival);
        list_init(&member->seats);
    }
    return member;
}

static struct seat *seat_at(struct list *node)
{
    return list_entry(node, struct seat, in_member);
}

static struct seats_member *member_at(struct list *node)
{
    return list_entry(node, struct seats_member, arrival);
}

/* A list is short, so a user may hold only about as many places as stay free.
 * That does not bind one who is alone in the channel or uses several nodes, so
 * list_members() has the last word. */
bool seats_list_allows(const struct seats *all,
                       const struct roster_claim *claim)
{
    const struct seats_channel *c =
        (void *)map_find(&all->channels, claim->channel);
    size_t own = 0;
    size_t count = c != NULL ? c->members.count : 0;

    if (count <= claim->listed_max / 2 || count > claim->listed_max ||
        map_find(&c->members, claim->member) != NULL) {
        return true;
    }
    list_each(node, &c->arrivals)
    {
        own += seat_at(member_at(node)->seats.prev)->user == claim->user;
    }
    return own == count ||
           share_allows(own, 0, (claim->listed_max - count) / SHARE_RATIO);
}

/* len 0: it has no seat. */
static struct bytes text_of(const struct seats_member *member)
{
    return list_empty(&member->seats) ? bytes_of(NULL, 0)
                                      : seat_at(member->seats.prev)->text;
}

static void print_change(const struct seats_member *member,
                         uint8_t kind,
                         struct bytes text,
                         struct buffer *out)
{
    buffer_u8(out, kind);
    buffer_blob(out, member->channel->node.key);
    buffer_blob(out, text);
}

static void note_change(struct seats *all,
                        struct seats_member *member,
                        struct bytes text_before)
{
    struct bytes text = text_of(member);

    if (!bytes_equal(text_before, text)) {
        member->channel->edition = ++all->edition;
        mark_watches(member->channel);
    }
    if (all->journals && text_before.len == 0) {
        print_change(member, '+', text, &all->journal);
    } else if (all->journals && text.len == 0) {
        print_change(member, '-', text_before, &all->journal);
    }
}

/* The same on all nodes, in whatever order they have heard of the two. */
static bool is_newer(const struct seat *a, const struct seat *b)
{
    return a->since_ms != b->since_ms ? a->since_ms > b->since_ms
                                      : bytes_compare(a->text, b->text) > 0;
}

/* A new link delivers a node's seats oldest first, so the search for a seat
 * that is not the newest starts where the previous search ended. */
static void insert(struct seats_member *member, struct seat *seat)
{
    struct list *head = &member->seats;
    struct list *next = head;

    if (!list_empty(head) && is_newer(seat_at(head->prev), seat)) {
        next = member->finger != NULL ? &member->finger->in_member : head->prev;
        while (is_newer(seat, seat_at(next))) {
            next = next->next;
        }
        while (next->prev != head && is_newer(seat_at(next->prev), seat)) {
            next = next->prev;
        }
        member->finger = seat;
    }
    list_push_back(next, &seat->in_member);
}

struct seat *seats_add(struct seats *all,
                       const struct roster_claim *claim,
                       bool newest)
{
    struct seat *seat = alloc_zero(sizeof(*seat) + claim->text.len);
    struct seats_member *member = member_of(all, claim);
    struct bytes before = text_of(member);
    uint8_t *behind = (uint8_t *)(seat + 1);

    seat->member = member;
    seat->since_ms = claim->since_ms;
    if (newest && !list_empty(&member->seats)) {
        seat->since_ms =
            larger(seat->since_ms, seat_at(member->seats.prev)->since_ms + 1);
    }
    seat->text = bytes_keep(&behind, claim->text);
    insert(member, seat);
    note_change(all, member, before);
    return seat;
}

void seats_remove(struct seats *all, struct seat *seat)
{
    struct seats_member *member = seat->member;
    struct seats_channel *channel = member->channel;
    struct bytes before = text_of(member);

    if (member->finger == seat) {
        member->finger = NULL;
    }
    list_remove(&seat->in_member);
    note_change(all, member, before);
    free(seat);
    if (list_empty(&member->seats)) {
        list_remove(&member->arrival);
        map_delete(&channel->members, &member->node);
    }
    free_if_unused(all, channel);
}

void seats_claim(const struct seat *seat, struct roster_claim *ret)
{
    *ret = (struct roster_claim){.channel = seat->member->channel->node.key,
                                 .member = seat->member->node.key,
                                 .text = seat->text,
                                 .since_ms = seat->since_ms};
}

void seats_stop_journal(struct seats *all)
{
    all->journals = false;
    buffer_done(&all->journal);
}

static void print_member(struct map_node *node, void *out)
{
    struct seats_member *member = map_entry(node, struct seats_member, node);

    print_change(member, '+', text_of(member), out);
}

static void print_channel(struct map_node *node, void *out)
{
    map_each(&map_entry(node, struct seats_channel, node)->members,
             print_member,
             out);
}

void seats_changes(struct seats *all, struct buffer *ret)
{
    if (all->journals && !all->journal.overflowed) {
        *ret = all->journal;
    } else {
        buffer_done(&all->journal);
        buffer_init(ret, SIZE_MAX / 4);
        buffer_u8(ret, '0');
        map_each(&all->channels, print_channel, ret);
    }
    buffer_init(&all->journal, JOURNAL_BYTES_MAX);
    all->journals = true;
}

static int compare(const void *a, const void *b)
{
    return bytes_compare((*(struct seats_member *const *)a)->node.key,
                         (*(struct seats_member *const *)b)->node.key);
}

/* Of too many members, only each user's oldest is listed. The walk ends as soon
 * as the users are too many, so a large channel costs no more than a full list.
 */
static void list_members(const struct seats_channel *c,
                         size_t max,
                         struct buffer *out)
{
    AUTO_FREE struct seats_member **rows =
        alloc_array(smaller(c->members.count, max), sizeof(*rows));
    size_t count = 0;

    list_each(node, &c->arrivals)
    {
        size_t i = c->members.count > max ? 0 : count;

        while (i < count && rows[i]->user != member_at(node)->user) {
            i++;
        }
        if (i == max) {
            return;
        }
        if (i == count) {
            rows[count++] = member_at(node);
        }
    }
    qsort(rows, count, sizeof(*rows), compare);
    for (size_t i = 0; i < count; i++) {
        buffer_blob(out, rows[i]->node.key);
        buffer_blob(out, text_of(rows[i]));
    }
}

bool seats_look(const struct seats *all,
                struct bytes channel,
                uint64_t edition,
                size_t members_max,
                struct roster_view *ret)
{
    static const struct seats_channel empty;
    const struct seats_channel *found =
        (void *)map_find(&all->channels, channel);

    found = found != NULL && found->members.count > 0 ? found : &empty;
    if (found->edition == edition) {
        return false;
    }
    ret->edition = found->edition;
    ret->count = found->members.count;
    buffer_clear(&ret->members);
    if (ret->count > 0 && members_max > 0) {
        list_members(found, members_max, &ret->members);
    }
    return true;
}
