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

TAP_CASE(a_key_does_not_depend_on_the_entry_that_was_used_last)
{
    char text[] = "ann.and-a-signature-of-some-length";
    struct grant_cache empty;
    struct grant_cache c;

    grant_cache_init(&empty, 1);
    grant_cache_init(&c, 1);
    add(&c, grant_cache_key_signed(&c, 1, bytes_text(text)));
    for (size_t i = 0; i < sizeof(text); i++) {
        struct bytes changed = bytes_of(text, sizeof(text) - 1);
        struct grant_cache_key key;

        text[i] ^= 1;
        key = grant_cache_key_signed(&c, 1, changed);
        tap_equal(key.hash, grant_cache_key_signed(&empty, 1, changed).hash);
        tap_equal(grant_cache_find(&c, &key) != NULL, i == changed.len);
        text[i] ^= 1;
    }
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
