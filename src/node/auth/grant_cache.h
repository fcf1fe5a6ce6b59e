/* SPDX-License-Identifier: Apache-2.0 */
/* Grants by the texts that they were made of, so that a signature is checked
 * and an authorizer is asked once. The one used least lately makes room. */
#ifndef NODE_AUTH_GRANT_CACHE_H
#define NODE_AUTH_GRANT_CACHE_H

#include "base/bytes.h"
#include "base/container/lru.h"
#include "src/node/auth/grant.h"

#define GRANT_CACHE_BYTES_MAX ((size_t)8 << 20)

struct grant_cache_key {
    uint64_t hash; /* of two with the same, the later stays */
    uint64_t kind; /* whose text it is */
    struct bytes text;
};

/* A mode that remembers more has it as the first member of its own. */
struct grant_cache_entry {
    struct lru_node node;
    struct grant_cache_key key;
    size_t size;
    struct grant grant;
};

struct grant_cache {
    struct lru lru;
};

void grant_cache_init(struct grant_cache *c, uint64_t seed);
void grant_cache_clear(struct grant_cache *c); /* it can be used again */

struct grant_cache_key grant_cache_key(const struct grant_cache *c,
                                       uint64_t kind,
                                       struct bytes text);

/* The same of a text that ends in a signature: only that is hashed. All keys
 * of one kind are made by the same of the two functions. */
struct grant_cache_key grant_cache_key_signed(const struct grant_cache *c,
                                              uint64_t kind,
                                              struct bytes text);

/* An entry, until it is replaced or megabytes of others were used; NULL: there
 * is none. */
void *grant_cache_find(struct grant_cache *c,
                       const struct grant_cache_key *key);

/* A new entry of `size` bytes, which takes the grant over. */
void *grant_cache_add(struct grant_cache *c,
                      const struct grant_cache_key *key,
                      const struct grant *grant,
                      size_t size);

void grant_cache_remove(struct grant_cache *c,
                        const struct grant_cache_key *key);

#endif
