/* SPDX-License-Identifier: Apache-2.0 */
/* Texts are compared only once their keyed hashes agree, so the time of that
 * tells a stranger nothing. They are wiped when they go. */
#include "src/node/auth/grant_cache.h"

#include "base/hash.h"
#include "base/larger.h"

#include <sodium.h>

#define TAIL_BYTES 24

static void release(void *entry)
{
    struct grant_cache_entry *e = entry;

    grant_done(&e->grant);
    sodium_memzero(e, e->size);
}

void grant_cache_init(struct grant_cache *c, uint64_t seed)
{
    lru_init(&c->lru, seed, GRANT_CACHE_BYTES_MAX, release);
}

void grant_cache_clear(struct grant_cache *c)
{
    lru_clear(&c->lru);
}

struct grant_cache_key grant_cache_key(const struct grant_cache *c,
                                       uint64_t kind,
                                       struct bytes text)
{
    return (struct grant_cache_key){
        hash_table(text, c->lru.map.seed) + kind, kind, text};
}

static struct bytes tail_of(struct bytes text)
{
    return bytes_from(text, text.len - smaller(text.len, TAIL_BYTES));
}

/* In constant time, so it tells no more than a comparison of their hashes. */
static bool ends_alike(struct bytes a, struct bytes b)
{
    uint64_t x[TAIL_BYTES / 8];
    uint64_t y[TAIL_BYTES / 8];

    if (a.len < TAIL_BYTES || b.len < TAIL_BYTES) {
        return false;
    }
    memcpy(x, tail_of(a).data, sizeof(x));
    memcpy(y, tail_of(b).data, sizeof(y));
    return ((x[0] ^ y[0]) | (x[1] ^ y[1]) | (x[2] ^ y[2])) == 0;
}

/* A credential is often the one that was looked up last, whose hash is known.
 */
struct grant_cache_key grant_cache_key_signed(const struct grant_cache *c,
                                              uint64_t kind,
                                              struct bytes text)
{
    const struct grant_cache_entry *last = lru_newest(&c->lru);
    struct grant_cache_key key = last != NULL && last->key.kind == kind &&
                                         ends_alike(last->key.text, text)
                                     ? last->key
                                     : grant_cache_key(c, kind, tail_of(text));

    key.text = text;
    return key;
}

static struct grant_cache_entry *find(const struct grant_cache *c,
                                      const struct grant_cache_key *key)
{
    struct grant_cache_entry *last = lru_newest(&c->lru);

    return last != NULL && last->key.hash == key->hash
               ? last
               : lru_peek(&c->lru, bytes_of(&key->hash, sizeof(key->hash)));
}

void *grant_cache_find(struct grant_cache *c, const struct grant_cache_key *key)
{
    struct grant_cache_entry *e = find(c, key);

    if (e == NULL || e->key.kind != key->kind ||
        !bytes_equal(e->key.text, key->text)) {
        return NULL;
    }
    lru_touch(&c->lru, &e->node);
    return e;
}

void grant_cache_remove(struct grant_cache *c,
                        const struct grant_cache_key *key)
{
    struct grant_cache_entry *e = find(c, key);

    if (e != NULL) {
        lru_remove(&c->lru, e);
    }
}

void *grant_cache_add(struct grant_cache *c,
                      const struct grant_cache_key *key,
                      const struct grant *grant,
                      size_t size)
{
    size_t whole = size + key->text.len;
    struct grant_cache_entry *e;
    uint8_t *behind;

    grant_cache_remove(c, key);
    e = lru_add(&c->lru,
                bytes_of(&key->hash, sizeof(key->hash)),
                whole,
                whole + grant->rights.capacity + grant->identity.capacity +
                    grant->question.capacity);
    behind = (uint8_t *)e + size;
    e->key = *key;
    e->key.text = bytes_keep(&behind, key->text);
    e->size = whole;
    e->grant = *grant;
    return e;
}
