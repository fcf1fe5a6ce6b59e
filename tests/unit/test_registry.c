/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a registry that are changed apart, and tell each other. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/guard.h"
#include "base/rc.h"
#include "base/splitmix.h"
#include "cluster/shared/registry.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <string.h>

static struct registry *new_registry(uint64_t node)
{
    return registry_new(node, (struct guard){0});
}

/* Returns how many frames it took. */
static size_t tell(struct registry *from,
                   uint64_t *edition,
                   struct registry *to)
{
    CLEANUP(buffer_done) struct buffer news;
    size_t count = 0;

    buffer_init(&news, REGISTRY_NEWS_BYTES_MAX);
    for (; registry_news(from, edition, true, &news); count++) {
        tap_equal(registry_merge(to, buffer_view(&news)), 0);
    }
    return count;
}

TAP_CASE(all_come_to_the_same_by_way_of_each_other_and_then_fall_silent)
{
    struct registry *r[3] = {
        new_registry(8), new_registry(16), new_registry(24)};
    uint64_t told[3] = {0};
    uint64_t random = 1;
    char key[2] = "";

    for (size_t i = 0; i < 3000; i++) {
        size_t n = splitmix_below(&random, 3);

        key[0] = (char)('a' + splitmix_below(&random, 26));
        registry_put(
            r[n], splitmix_below(&random, 5), key, bytes_of(&random, i % 3));
        if (i % 17 == 0) {
            (void)tell(r[n], &told[n], r[(n + 1) % 3]);
        }
    }
    for (size_t i = 0; i < 9; i++) {
        tap_check(tell(r[i % 3], &told[i % 3], r[(i + 1) % 3]) == 0 || i < 6);
    }
    for (key[0] = 'a'; key[0] <= 'z'; key[0]++) {
        tap_equal(registry_get(r[0], key, NULL), registry_get(r[1], key, NULL));
        tap_equal(registry_get(r[0], key, NULL), registry_get(r[2], key, NULL));
    }
    for (size_t i = 0; i < 3; i++) {
        registry_free(r[i]);
    }
}

TAP_CASE(who_has_heard_has_the_last_word_although_its_clock_is_behind)
{
    struct registry *ahead = new_registry(16);
    struct registry *behind = new_registry(8);

    registry_put(ahead, 9000, "k", bytes_text("v"));
    (void)tell(ahead, &(uint64_t){0}, behind);
    registry_put(behind, 1, "k", bytes_text(""));
    (void)tell(ahead, &(uint64_t){0}, behind);
    (void)tell(behind, &(uint64_t){0}, ahead);
    tap_equal(registry_count(ahead, "") + registry_count(behind, ""), 0);
    registry_free(ahead);
    registry_free(behind);
}

TAP_CASE(names_come_in_order_and_the_largest_values_one_a_frame)
{
    static const char *const keys[] = {"p/b", "q/a", "p/ab", "p/a", "o"};
    static const uint8_t large[REGISTRY_VALUE_BYTES_MAX];
    struct registry *r = new_registry(8);
    struct registry *other = new_registry(16);
    char name[REGISTRY_KEY_BYTES_MAX] = "a";

    for (size_t i = 0; i < 10; i++) {
        registry_put(r, 1, keys[i % 5], bytes_of(large, sizeof(large)));
    }
    tap_equal(tell(r, &(uint64_t){0}, other), 5);
    tap_check(registry_next(other, "p/", name) && strcmp(name, "ab") == 0);
    tap_check(registry_next(other, "p/", name) && strcmp(name, "b") == 0);
    tap_check(!registry_next(other, "p/", name));
    registry_free(r);
    registry_free(other);
}

TAP_CASE(removals_are_bounded_and_those_forgotten_do_not_return)
{
    struct registry *r = new_registry(8);
    struct registry *away = new_registry(16);
    uint64_t edition;
    char key[16];

    for (unsigned i = 0; i < REGISTRY_REMOVALS_MAX + 100; i++) {
        (void)snprintf(key, sizeof(key), "%06u", i);
        registry_put(r, i, key, bytes_text("v"));
        registry_put(r, i, key, bytes_text(""));
        if (i == 0) {
            (void)tell(r, &(uint64_t){0}, away);
        }
    }
    tap_equal(registry_bytes(r), REGISTRY_REMOVALS_MAX * registry_bytes(away));
    edition = registry_edition(r);
    (void)tell(away, &(uint64_t){0}, r);
    tap_equal(registry_edition(r), edition);
    registry_free(r);
    registry_free(away);
}

/* Each of `values` is a byte, and a key's: "=a", "=b", and so on. A space
 * removes. */
static void put_all(struct registry *r,
                    uint64_t wall_ms,
                    const char *values,
                    bool first)
{
    CLEANUP(buffer_done) struct buffer changes = {.cap = 1024};

    for (char key[] = "=a"; *values != '\0'; key[1]++, values++) {
        buffer_blob(&changes, bytes_text(key));
        buffer_blob(&changes, bytes_of(values, *values != ' '));
    }
    registry_put_all(r, wall_ms, buffer_view(&changes), first);
}

static bool has(struct registry *r, const char *values)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = 1};
    bool same = true;

    for (char key[] = "=a"; *values != '\0'; key[1]++, values++) {
        (void)registry_get(r, key, &value);
        same &=
            bytes_equal(buffer_view(&value), bytes_of(values, *values != ' '));
    }
    return same;
}

static void exchange(struct registry *a, struct registry *b)
{
    (void)tell(a, &(uint64_t){0}, b);
    (void)tell(b, &(uint64_t){0}, a);
}

/* One piece. False: there is none. */
static bool hear(struct registry *from,
                 uint64_t *edition,
                 struct registry *to,
                 struct buffer *held)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};

    return registry_news(from, edition, true, &news) &&
           registry_hear(to, held, buffer_view(&news)) == 0;
}

TAP_CASE(whole_keys_come_together_although_they_change_while_they_are_told)
{
    static const uint8_t large[REGISTRY_VALUE_BYTES_MAX];
    CLEANUP(buffer_done) struct buffer held = {.cap = REGISTRY_HELD_BYTES_MAX};
    struct registry *r = new_registry(8);
    struct registry *other = new_registry(16);
    uint64_t edition = 0;

    put_all(r, 1, "11", false);
    registry_put(r, 1, "=y", bytes_of(large, sizeof(large)));
    registry_put(r, 1, "=z", bytes_of(large, sizeof(large)));
    tap_check(hear(r, &edition, other, &held));
    tap_equal(registry_edition(other), 0);
    put_all(r, 2, "2 2", false);
    registry_put(r, 2, "plain", bytes_of(large, sizeof(large)));
    tap_check(hear(r, &edition, other, &held));
    tap_check(has(other, "2 2"));
    tap_equal(registry_count(other, ""), 4); /* for no others is waited */
    tap_check(hear(r, &edition, other, &held));
    tap_equal(registry_count(other, ""), 5);
    tap_check(!hear(r, &edition, other, &held));
    registry_free(r);
    registry_free(other);
}

TAP_CASE(who_is_told_more_than_it_may_hold_takes_none_of_it)
{
    static const uint8_t large[REGISTRY_VALUE_BYTES_MAX];
    CLEANUP(buffer_done) struct buffer held = {.cap = REGISTRY_NEWS_BYTES_MAX};
    struct registry *r = new_registry(8);
    struct registry *other = new_registry(16);
    uint64_t edition = 0;

    registry_put(r, 1, "=y", bytes_of(large, sizeof(large)));
    registry_put(r, 1, "=z", bytes_of(large, sizeof(large)));
    tap_check(hear(r, &edition, other, &held));
    tap_check(!hear(r, &edition, other, &held));
    tap_equal(registry_edition(other), 0);
    registry_free(r);
    registry_free(other);
}

TAP_CASE(what_is_first_gives_way_to_all_that_is_there_whatever_the_clocks_say)
{
    struct registry *old = new_registry(8);
    struct registry *fresh = new_registry(16);

    put_all(old, 5000, "111", true);
    put_all(old, 1, "2 ", false);
    put_all(fresh, 9000, "3333", true);
    exchange(old, fresh);
    tap_check(has(old, "2 13") && has(fresh, "2 13"));
    registry_free(old);
    registry_free(fresh);
}

/* A removal at stamp 0 is not remembered. It would replace such a value only
 * when it is heard again, so nodes would disagree. */
TAP_CASE(a_value_without_a_stamp_is_malformed)
{
    const struct bytes news = BYTES_LITERAL("\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0"
                                            "\1\0\0\0k\1\0\0\0v");
    struct registry *r = new_registry(8);
    struct registry *wrong_clock = new_registry(16);

    tap_equal(registry_merge(r, news), RC_MALFORMED);
    tap_equal(registry_edition(r), 0);
    put_all(wrong_clock, UINT64_C(1) << 48, "1", true);
    exchange(r, wrong_clock);
    tap_check(has(r, "1"));
    registry_free(r);
    registry_free(wrong_clock);
}

TAP_CASE(two_changes_that_one_node_gave_one_stamp_do_not_mix)
{
    struct registry *before = new_registry(8);
    struct registry *after = new_registry(8); /* a crash, with nothing kept */

    put_all(before, 1, "12", false);
    put_all(after, 1, "21", false);
    exchange(before, after);
    tap_check((has(before, "12") && has(after, "12")) ||
              (has(before, "21") && has(after, "21")));
    registry_free(before);
    registry_free(after);
}

TAP_CASE(removals_do_not_count_as_names)
{
    struct registry *r = new_registry(8);

    registry_put(r, 1, "a1", bytes_text("v"));
    registry_put(r, 1, "a2", bytes_text("v"));
    registry_put(r, 1, "a3", bytes_text("v"));
    registry_put(r, 1, "b1", bytes_text("v"));
    tap_check(registry_reaches(r, "a", 3) && !registry_reaches(r, "a", 4));
    registry_put(r, 1, "a2", bytes_of(NULL, 0));
    tap_check(registry_reaches(r, "a", 2) && !registry_reaches(r, "a", 3));
    registry_free(r);
}

TAP_CASE(a_forgotten_key_is_gone_here_and_stays_elsewhere)
{
    struct registry *here = new_registry(8);
    struct registry *other = new_registry(16);
    uint64_t edition = 0;

    registry_put(here, 1, "a", bytes_text("v"));
    tap_equal(tell(here, &edition, other), 1);
    registry_forget(here, "a");
    tap_equal(tell(here, &edition, other), 0);
    tap_equal(registry_bytes(here), 0);
    tap_check(registry_get(other, "a", NULL) != 0);
    registry_free(here);
    registry_free(other);
}

/* What registry_copy_since() gives for "p/", as "key=value;" each. */
static const char *since(struct registry *r, uint64_t *edition, bool known)
{
    static char text[256];
    CLEANUP(buffer_done) struct buffer copy;
    struct bytes key;
    struct bytes value;
    int len = 0;

    buffer_init(&copy, sizeof(text));
    tap_equal(registry_copy_since(r, "p/", edition, &copy), known);
    tap_equal(*edition, registry_edition(r));
    text[0] = '\0';
    for (struct bytes rest = buffer_view(&copy);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        len += sprintf(text + len,
                       "%.*s=%.*s;",
                       (int)key.len,
                       (const char *)key.data,
                       (int)value.len,
                       (const char *)value.data);
    }
    return text;
}

TAP_CASE(a_follower_gets_each_changed_key_once_with_removals)
{
    struct registry *r = new_registry(8);
    uint64_t edition = 0;

    registry_put(r, 1, "p/b", bytes_text("1"));
    registry_put(r, 1, "p/a", bytes_text("2"));
    registry_put(r, 1, "p/x", bytes_text("3"));
    registry_put(r, 1, "p/x", bytes_of(NULL, 0));
    tap_check(strcmp(since(r, &edition, false), "p/a=2;p/b=1;") == 0);
    tap_check(strcmp(since(r, &edition, true), "") == 0);
    registry_put(r, 1, "p/c", bytes_text("4"));
    registry_put(r, 1, "q/a", bytes_text("5"));
    registry_put(r, 1, "p/b", bytes_of(NULL, 0));
    registry_put(r, 1, "p/c", bytes_text("6"));
    tap_check(strcmp(since(r, &edition, true), "p/b=;p/c=6;") == 0);
    registry_free(r);
}

TAP_CASE(a_follower_starts_over_only_if_it_missed_a_forgotten_removal)
{
    struct registry *r = new_registry(8);
    uint64_t behind;
    uint64_t ahead;
    char key[16];

    registry_put(r, 1, "p/a", bytes_text("1"));
    registry_put(r, 1, "p/b", bytes_text("2"));
    behind = registry_edition(r);
    registry_put(r, 1, "p/a", bytes_of(NULL, 0));
    ahead = registry_edition(r);
    for (int i = 0; i < REGISTRY_REMOVALS_MAX; i++) {
        (void)snprintf(key, sizeof(key), "q/%05d", i);
        registry_put(r, 1, key, bytes_text("v"));
        registry_put(r, 1, key, bytes_of(NULL, 0));
    }
    tap_check(strcmp(since(r, &ahead, true), "") == 0);
    tap_check(strcmp(since(r, &behind, false), "p/b=2;") == 0);
    registry_free(r);
}

TAP_CASE(a_follower_starts_over_after_a_key_is_forgotten)
{
    struct registry *r = new_registry(8);
    uint64_t edition;

    registry_put(r, 1, "p/a", bytes_text("1"));
    registry_put(r, 1, "p/b", bytes_text("2"));
    edition = registry_edition(r);
    registry_put(r, 1, "p/a", bytes_text("3"));
    registry_forget(r, "p/a");
    tap_check(strcmp(since(r, &edition, false), "p/b=2;") == 0);
    registry_free(r);
}

TAP_MAIN()
