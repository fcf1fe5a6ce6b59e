/* SPDX-License-Identifier: Apache-2.0 */
/* The groups and the lists of prefixes, and the search in them. */
#include "storage/index/index_prefix.h"

#include "base/hash.h"
#include "base/larger.h"
#include "storage/index/index_winner.h"

#include <stdlib.h>

#define GROUP_MEMBER_BYTES 32 /* in the key table, on average */
#define PREFIX_EXTRA_BYTES 32 /* the map's slot, and malloc()'s own */

/* Numbered from 1, like places. */
static uint64_t block_of(uint64_t place)
{
    return place / INDEX_BLOCK_PLACES + 1;
}

static uint64_t block_begin(uint64_t block)
{
    return (block - 1) * INDEX_BLOCK_PLACES;
}

/* The prefix of `name` that follows `p`, which may be NULL; len 0: none. */
static struct bytes prefix_after(const struct index_prefix *p,
                                 struct bytes name)
{
    for (size_t n = p == NULL ? 1 : p->node.key.len; n < name.len; n++) {
        if (name.data[n] == '/') {
            return bytes_of(name.data, n + 1);
        }
    }
    return bytes_of(NULL, 0);
}

static void charge(struct index *i, struct index_space *s, uint64_t bytes)
{
    i->memory += bytes;
    s->memory += bytes;
}

uint64_t index_prefix_memory(const struct index_prefix *p)
{
    return sizeof(*p) + p->node.key.len + PREFIX_EXTRA_BYTES +
           index_channel_memory(p->blocks, p->blocks->capacity);
}

uint64_t index_prefix_member_memory(const struct index_channel *c)
{
    return prefix_after(c->prefix, c->node.key).len > 0 ? GROUP_MEMBER_BYTES
                                                        : 0;
}

static struct index_prefix *add_prefix(struct index *i,
                                       const struct index_channel *c,
                                       struct bytes name)
{
    struct index_prefix *p = map_add(&i->prefixes, sizeof(*p), name);

    p->shorter = c->prefix;
    if (p->shorter != NULL) {
        p->shorter->references++;
    } else {
        c->space->prefix = p;
    }
    p->blocks = index_channel_new(i->block_space, bytes_text(""), 0);
    charge(i, c->space, index_prefix_memory(p));
    return p;
}

/* Two prefixes with one hash share a group, which only fills it sooner. */
static bool join_group(struct index *i,
                       struct index_channel *c,
                       struct bytes name)
{
    uint64_t members[INDEX_PREFIX_GROUP_MAX];
    uint64_t hash = hash_table(name, i->seed);

    if (key_table_find(&i->groups, hash, members, INDEX_PREFIX_GROUP_MAX) ==
        INDEX_PREFIX_GROUP_MAX) {
        return false;
    }
    key_table_add(&i->groups, hash, (uintptr_t)c);
    charge(i, c->space, index_prefix_member_memory(c));
    return true;
}

void index_prefix_join(struct index *i, struct index_channel *c)
{
    struct bytes name;

    if (c->node.key.len > 1 + c->space->node.key.len) {
        c->prefix = c->space->prefix; /* this saves a hash */
    }
    while ((name = prefix_after(c->prefix, c->node.key)).len > 0) {
        struct index_prefix *p = (void *)map_find(&i->prefixes, name);

        if (p == NULL && join_group(i, c, name)) {
            break;
        }
        c->prefix = p != NULL ? p : add_prefix(i, c, name);
    }
    if (c->prefix != NULL) {
        c->prefix->references++;
    }
}

void index_prefix_leave(struct index *i, struct index_channel *c)
{
    struct index_prefix *p = c->prefix;
    struct bytes name = prefix_after(p, c->node.key);

    if (name.len > 0) {
        key_table_remove(&i->groups, hash_table(name, i->seed), (uintptr_t)c);
        charge(i, c->space, -index_prefix_member_memory(c));
    }
    while (p != NULL && --p->references == 0) {
        struct index_prefix *shorter = p->shorter;

        if (shorter == NULL) {
            c->space->prefix = NULL;
        }
        charge(i, c->space, -index_prefix_memory(p));
        map_remove(&i->prefixes, &p->node);
        index_channel_free(p->blocks);
        free(p);
        p = shorter;
    }
}

/* Only a repaired event is in a block before the newest. */
static bool has_block(struct index_prefix *p, uint64_t block)
{
    uint32_t rank =
        block > p->newest ? 0 : index_channel_rank(p->blocks, block);

    return rank > 0 && index_channel_place(p->blocks, rank - 1) == block;
}

void index_prefix_add(struct index *i, struct index_channel *c, uint64_t place)
{
    struct index_space *s = c->space;
    uint64_t block = block_of(place);

    for (struct index_prefix *p = c->prefix; p != NULL && p->newest != block;
         p = p->shorter) {
        uint64_t before = index_prefix_memory(p);

        if (!has_block(p, block) &&
            index_channel_add(p->blocks, block, 0).count > 0) {
            s->unknown_before =
                larger(s->unknown_before,
                       block_begin(index_channel_place(p->blocks, 0)));
        }
        p->newest = larger(p->newest, block);
        charge(i, s, index_prefix_memory(p) - before);
    }
}

void index_prefix_drop(struct index *i, struct index_channel *c, uint64_t place)
{
    struct index_space *s = c->space;
    uint64_t block = block_of(place);

    s->unknown_before = larger(s->unknown_before, block_begin(block));
    for (struct index_prefix *p = c->prefix; p != NULL; p = p->shorter) {
        if (p->blocks->count > 0 && index_channel_place(p->blocks, 0) < block) {
            uint64_t before = index_prefix_memory(p);

            (void)index_channel_drop(p->blocks, block - 1, 0);
            charge(i, s, index_prefix_memory(p) - before);
        }
    }
}

struct search {
    uint64_t from;
    bool back;
    uint64_t found; /* the nearest so far */
};

static void offer(struct search *s, uint64_t place)
{
    s->found = s->back ? larger(s->found, smaller(place, s->from))
                       : smaller(s->found, larger(place, s->from));
}

/* The ring's nearest entry from `from` on, or from there back; 0: none. */
static uint64_t nearest(struct index_channel *c, uint64_t from, bool back)
{
    uint32_t rank = index_channel_rank(c, back ? from : from - 1);

    if (back) {
        return rank > c->expired ? index_channel_place(c, rank - 1) : 0;
    }
    return rank < c->count ? index_channel_place(c, rank) : 0;
}

static void search_channel(void *context, struct index_channel *c)
{
    struct search *s = context;
    uint64_t place =
        c == NULL || s->found == s->from ? 0 : nearest(c, s->from, s->back);

    if (place > 0) {
        offer(s, place);
    }
}

static void search_blocks(struct search *s, struct index_prefix *p)
{
    uint64_t block = nearest(p->blocks, block_of(s->from), s->back);

    if (block > 0) {
        offer(s, s->back ? block_begin(block + 1) - 1 : block_begin(block));
    }
}

/* A channel of `prefix` is in its list, or in the group of it or of a shorter
 * prefix. */
struct index_prefix *index_prefix_groups(struct index *i,
                                         struct bytes prefix,
                                         void (*visit)(void *context,
                                                       struct index_channel *c),
                                         void *context)
{
    struct index_prefix *p = NULL;

    do {
        struct bytes name = prefix_after(p, prefix);
        uint64_t members[INDEX_PREFIX_GROUP_MAX];
        size_t count = key_table_find(&i->groups,
                                      hash_table(name, i->seed),
                                      members,
                                      INDEX_PREFIX_GROUP_MAX);

        for (size_t n = 0; n < count; n++) {
            struct index_channel *c = (void *)(uintptr_t)members[n];

            if (bytes_starts_with(c->node.key, prefix)) {
                visit(context, c);
            }
        }
        p = (void *)map_find(&i->prefixes, name);
    } while (p != NULL && p->node.key.len < prefix.len);
    return p;
}

/* Where the events before `unknown_before` are, in a namespace with values: all
 * of them are winners, or were. */
static void search_winners(struct search *s, const struct index_space *space)
{
    for (size_t n = 0; n < 2; n++) {
        const struct span_list *l = &space->values->spans.lists[n];
        size_t at = span_list_next(l, span_list_rank(l, s->from), 0);

        if (at < l->count && l->places[at] < space->unknown_before) {
            offer(s, l->places[at]);
        }
    }
}

uint64_t index_prefix_nearest(struct index *i,
                              struct bytes pattern,
                              uint64_t from,
                              bool back)
{
    INDEX_HOLD(i);
    const struct index_space *space =
        (void *)map_find(&i->spaces, event_namespace(pattern));
    struct search s = {
        .from = from, .back = back, .found = back ? 0 : UINT64_MAX};

    if (space == NULL || (back && index_channel_keeps_none(space))) {
        return s.found;
    }
    if (!back && space->values != NULL) {
        search_winners(&s, space);
    } else if (back ? space->unknown_before > 0
                    : from < space->unknown_before) {
        offer(&s, back ? space->unknown_before - 1 : from);
    }
    if (pattern.data[pattern.len - 1] == '/') {
        struct index_prefix *p =
            index_prefix_groups(i, pattern, search_channel, &s);

        if (p != NULL) {
            search_blocks(&s, p);
        }
    } else {
        search_channel(&s, (void *)map_find(&i->channels, pattern));
    }
    return back && s.found < space->expired_before ? 0 : s.found;
}
