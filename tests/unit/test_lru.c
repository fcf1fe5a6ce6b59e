/* SPDX-License-Identifier: Apache-2.0 */
/* The cache stays within its cost, and keeps the entries that are in use. */
#include "base/container/lru.h"

#include "tests/lib/tap.h"

struct entry {
    struct lru_node node;
    int *releases;
};

static void release(void *entry)
{
    ++*((struct entry *)entry)->releases;
}

static void *add(struct lru *l, const char *key, size_t cost)
{
    return lru_add(l, bytes_text(key), sizeof(struct entry), cost);
}

static bool has(const struct lru *l, const char *key)
{
    return lru_peek(l, bytes_text(key)) != NULL;
}

TAP_CASE(an_entry_is_zeroed_and_found_by_a_copy_of_its_key)
{
    char key[] = "a";
    struct entry *e;
    struct lru l;

    lru_init(&l, 1, 10, NULL);
    tap_check(lru_newest(&l) == NULL);
    e = add(&l, key, 1);
    key[0] = 'b';
    tap_check(e->releases == NULL && lru_newest(&l) == e);
    tap_check(lru_get(&l, bytes_text("a")) == e);
    tap_check(lru_get(&l, bytes_text("b")) == NULL);
    lru_clear(&l);
}

TAP_CASE(get_saves_an_entry_from_eviction_and_peek_does_not)
{
    struct lru l;

    lru_init(&l, 1, 3, NULL);
    add(&l, "a", 1);
    add(&l, "b", 1);
    add(&l, "c", 1);
    tap_check(lru_get(&l, bytes_text("a")) != NULL);
    tap_check(has(&l, "b"));
    add(&l, "d", 1);
    tap_check(has(&l, "a") && !has(&l, "b") && has(&l, "c") && has(&l, "d"));
    lru_clear(&l);
}

TAP_CASE(a_costly_entry_evicts_as_many_as_it_needs)
{
    struct lru l;

    lru_init(&l, 1, 10, NULL);
    add(&l, "a", 3);
    add(&l, "b", 3);
    add(&l, "c", 3);
    add(&l, "d", 7);
    tap_check(!has(&l, "a") && !has(&l, "b") && has(&l, "c"));
    tap_equal(l.cost, 10);
    add(&l, "too large", 11);
    tap_check(l.map.count == 1 && has(&l, "too large"));
    lru_clear(&l);
}

TAP_CASE(eviction_removal_and_clearing_each_release_an_entry_once)
{
    static const char *const keys[] = {"a", "b", "c"};
    int releases = 0;
    struct lru l;

    lru_init(&l, 1, 2, release);
    for (int round = 0; round < 2; round++, releases = 0) {
        for (size_t i = 0; i < 3; i++) {
            ((struct entry *)add(&l, keys[i], 1))->releases = &releases;
        }
        tap_equal(releases, 1);
        lru_remove(&l, lru_newest(&l));
        tap_check(releases == 2 && l.cost == 1 && !has(&l, "c"));
        lru_clear(&l);
        tap_check(releases == 3 && l.cost == 0 && !has(&l, "b"));
    }
}

TAP_MAIN()
