/* SPDX-License-Identifier: Apache-2.0 */
/* Texts are compared only once their keyed hashes agree, so the time of that
 * tells a stranger nothing. They are wiped when they go. */
#include "src/node/auth/grant_cache.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/larger.h"

#include <sodium.h>
#include <stdlib.h>

#define TAIL_BYTES 24

void grant_cache_init(struct grant_cache *c, uint64_t seed)
{
    map_init(&c->map, seed);
    list_init(&c->recency);
    c->bytes = 0;
}

static size_t bytes_of_entry(const struct grant_cache_entry *e)
{
    return e->size + e->grant.rights.capacity + e->grant.identity.capacity +
           e->grant.question.capacity;
}

static void forget(struct grant_cache *c, struct grant_cache_entry *e)
{
    c->bytes -= bytes_of_entry(e);
    map_remove(&c->map, &e->node);
    list_remove(&e->recency);
    grant_done(&e->grant);
    sodium_memzero(e, e->size);
    free(e);
}

static void shrink(struct grant_cache *c, size_t bytes_max)
{
    while (c->bytes > bytes_max) {
        forget(c,
               list_entry(c->recency.next, struct grant_cache_entry, recency));
    }
}

void grant_cache_done(struct grant_cache *c)
{
    shrink(c, 0);
    map_done(&c->map);
}

struct grant_cache_key grant_cache_key(const struct grant_cache *c,
                                       uint64_t kind,
                                       struct bytes text)
{
    return (struct grant_cache_key){
        hash_seeded(text, c->map.seed) + kind, kind, text};
}

struct grant_cache_key grant_cache_key_signed(const struct grant_cache *c,
                                              uint64_t kind,
                                              struct bytes text)
{
    struct grant_cache_key key = grant_cache_key(
        c, kind, bytes_from(text, text.len - smaller(text.len, TAIL_BYTES)));

    key.text = text;
    return key;
}

static struct grant_cache_entry *find(const struct grant_cache *c,
                                      const struct grant_cache_key *key)
{
    struct list *last = c->recency.prev;

    if (last != &c->recency &&
        list_entry(last, struct grant_cache_entry, recency)->key.hash ==
            key->hash) {
        return list_entry(last, struct grant_cache_entry, recency);
    }
    return (void *)map_find(&c->map, bytes_of(&key->hash, sizeof(key->hash)));
}

void *grant_cache_find(struct grant_cache *c, const struct grant_cache_key *key)
{
    struct grant_cache_entry *e = find(c, key);

    if (e == NULL || e->key.kind != key->kind ||
        !bytes_equal(e->key.text, key->text)) {
        return NULL;
    }
    list_remove(&e->recency);
    list_push_back(&c->recency, &e->recency);
    return e;
}

void grant_cache_remove(struct grant_cache *c,
                        const struct grant_cache_key *key)
{
    struct grant_cache_entry *e = find(c, key);

    if (e != NULL) {
        forget(c, e);
    }
}

void *grant_cache_add(struct grant_cache *c,
                      const struct grant_cache_key *key,
                      const struct grant *grant,
                      size_t size)
{
    struct grant_cache_entry *e = alloc_zero(size + key->text.len);
    uint8_t *behind = (uint8_t *)e + size;

    grant_cache_remove(c, key);
    shrink(c, GRANT_CACHE_BYTES_MAX);
    e->key = *key;
    e->key.text = bytes_keep(&behind, key->text);
    e->size = size + key->text.len;
    e->grant = *grant;
    c->bytes += bytes_of_entry(e);
    map_insert(&c->map, &e->node, bytes_of(&e->key.hash, sizeof(e->key.hash)));
    list_push_back(&c->recency, &e->recency);
    return e;
}
