/* SPDX-License-Identifier: Apache-2.0 */
/* A channel caches its state, so most removals need no hash. */
#include "storage/index/index_removed.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "storage/index/index_channel.h"

#include <stdlib.h>

/* Below the hash. Only ENDED has a meaning on disk. */
#define ENDED UINT64_C(1)
#define PINNED UINT64_C(2)
#define RECENT UINT64_C(4) /* unpinned since the hand passed */
#define FLAG_BITS 3

struct index_removed *index_removed_table(struct index *i)
{
    return &i->removed;
}

void index_removed_done(struct index_removed *t)
{
    free(t->slots);
    free(t->changed);
    key_table_done(&t->by_hash);
}

static uint64_t hash_of(const struct index_removed *t, struct bytes channel)
{
    return hash_seeded(channel, t->seed) >> FLAG_BITS;
}

static uint64_t *find(const struct index_removed *t, uint64_t hash)
{
    uint64_t number;

    return key_table_find(&t->by_hash, hash, &number, 1) == 1
               ? &t->slots[number - 1]
               : NULL;
}

static enum index_removed_state state_of(const uint64_t *slot)
{
    if (slot == NULL) {
        return INDEX_REMOVED_NONE;
    }
    return (*slot & ENDED) != 0 ? INDEX_REMOVED_ENDED : INDEX_REMOVED_OPEN;
}

void index_removed_load(struct index_removed *t, uint64_t slot)
{
    if (t->count % INDEX_REMOVED_CHUNK == 0) {
        size_t chunk = t->count / INDEX_REMOVED_CHUNK;

        t->slots = alloc_resize(
            t->slots, (t->count + INDEX_REMOVED_CHUNK) * sizeof(slot));
        t->changed = alloc_resize(t->changed, (chunk + 1) * sizeof(bool));
        t->changed[chunk] = false;
    }
    check(t->slots != NULL);
    t->slots[t->count++] = slot & ~(PINNED | RECENT);
    key_table_add(&t->by_hash, slot >> FLAG_BITS, t->count);
}

void index_removed_saved(struct index_removed *t)
{
    for (size_t n = 0; n * INDEX_REMOVED_CHUNK < t->count; n++) {
        t->changed[n] = false;
    }
}

static uint64_t *add(struct index_removed *t, uint64_t hash)
{
    size_t at;

    if (t->count - t->pinned_count < INDEX_REMOVED_SPARE) {
        index_removed_load(t, hash << FLAG_BITS);
        return &t->slots[t->count - 1];
    }
    check(t->slots != NULL);
    for (at = t->hand % t->count; (t->slots[at] & (PINNED | RECENT)) != 0;
         at = (at + 1) % t->count) {
        t->slots[at] &= ~RECENT;
    }
    t->hand = at + 1;
    key_table_remove(&t->by_hash, t->slots[at] >> FLAG_BITS, at + 1);
    key_table_add(&t->by_hash, hash, at + 1);
    t->slots[at] = hash << FLAG_BITS;
    return &t->slots[at];
}

static void pin(struct index_removed *t,
                struct index_channel *c,
                uint64_t *slot)
{
    t->pinned_count += (*slot & PINNED) == 0;
    *slot |= PINNED;
    c->removed = (uint16_t)state_of(slot);
}

void index_removed_note(struct index *i, struct bytes channel, bool end)
{
    INDEX_HOLD(i);
    struct index_removed *t = &i->removed;
    struct index_channel *c = index_channel_find(i, channel);
    uint64_t hash;
    uint64_t *slot;

    if (c == NULL || c->space->values != NULL ||
        c->removed == (end ? INDEX_REMOVED_ENDED : INDEX_REMOVED_OPEN)) {
        return;
    }
    hash = hash_of(t, channel);
    slot = find(t, hash);
    slot = slot != NULL ? slot : add(t, hash);
    *slot = end ? *slot | ENDED : *slot & ~ENDED;
    t->changed[(size_t)(slot - t->slots) / INDEX_REMOVED_CHUNK] = true;
    pin(t, c, slot);
}

enum index_removed_state index_removed_find(struct index *i,
                                            struct bytes channel)
{
    INDEX_HOLD(i);

    return state_of(find(&i->removed, hash_of(&i->removed, channel)));
}

void index_removed_pin(struct index_removed *t, struct index_channel *c)
{
    uint64_t *slot = t->count > 0 ? find(t, hash_of(t, c->node.key)) : NULL;

    if (slot != NULL) {
        pin(t, c, slot);
    }
}

void index_removed_unpin(struct index_removed *t, const struct index_channel *c)
{
    uint64_t *slot = c->removed != INDEX_REMOVED_NONE
                         ? find(t, hash_of(t, c->node.key))
                         : NULL;

    if (slot != NULL && (*slot & PINNED) != 0) {
        check(t->pinned_count > 0);
        t->pinned_count--;
        *slot = (*slot & ~PINNED) | RECENT;
    }
}
