/* SPDX-License-Identifier: Apache-2.0 */
/* Only the very text finds its grant, and memory has its bound. */
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "tests/lib/tap.h"

static void add(struct grant_cache *c, struct grant_cache_key key)
{
    (void)grant_cache_add(
        c, &key, &(struct grant){0}, sizeof(struct grant_cache_entry));
}

TAP_CASE(a_signature_behind_another_text_finds_nothing)
{
    struct bytes text = bytes_text("ann.and-a-signature-of-some-length");
    struct grant_cache c;
    struct grant_cache_key key;

    grant_cache_init(&c, 1);
    add(&c, key = grant_cache_key_signed(&c, 1, text));
    tap_check(grant_cache_find(&c, &key) != NULL);
    key = grant_cache_key_signed(&c, 2, text);
    tap_check(grant_cache_find(&c, &key) == NULL);
    key = grant_cache_key_signed(
        &c, 1, bytes_text("eve.and-a-signature-of-some-length"));
    tap_check(grant_cache_find(&c, &key) == NULL);
    grant_cache_clear(&c);
}

TAP_CASE(what_is_in_use_stays_while_others_make_room)
{
    struct grant_cache c;
    struct grant_cache_key used;

    grant_cache_init(&c, 1);
    add(&c, used = grant_cache_key(&c, 1, bytes_text("in use")));
    for (int i = 0; i < 50000; i++) {
        add(&c, grant_cache_key(&c, 1, bytes_of(&i, sizeof(i))));
        tap_check(grant_cache_find(&c, &used) != NULL);
    }
    tap_check(c.lru.map.count < 50000 && c.lru.cost <= GRANT_CACHE_BYTES_MAX);
    grant_cache_clear(&c);
}

TAP_MAIN()
