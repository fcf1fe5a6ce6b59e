/* SPDX-License-Identifier: Apache-2.0 */
/* Copies that are merged come out the same, and what is withdrawn stays so. */
#include "cluster/issuers/issuer_set.h"

#include "base/splitmix.h"
#include "tests/lib/issuer_set_check.h"
#include "tests/lib/tap.h"

#include <string.h>

#define LETTERS_MAX 8

/* A key for each letter, one behind the other; good for four calls. */
static struct bytes keys(const char *letters)
{
    static uint8_t memory[4][LETTERS_MAX * ISSUER_SET_KEY_BYTES];
    static size_t next;
    uint8_t *ret = memory[next++ % 4];
    size_t count = strlen(letters);

    tap_check(count <= LETTERS_MAX);
    for (size_t i = 0; i < count; i++) {
        memset(
            ret + i * ISSUER_SET_KEY_BYTES, letters[i], ISSUER_SET_KEY_BYTES);
    }
    return bytes_of(ret, count * ISSUER_SET_KEY_BYTES);
}

static void configure(struct issuer_set *s, const char *before, const char *now)
{
    issuer_set_configure(s, 0, keys(before), keys(now));
    issuer_set_check(s);
}

static void merge(struct issuer_set *s, const struct issuer_set *other)
{
    struct buffer written;

    buffer_init(&written, ISSUER_SET_BYTES_MAX);
    issuer_set_write(other, &written);
    tap_equal(issuer_set_merge(s, buffer_view(&written)), 0);
    issuer_set_check(s);
    buffer_done(&written);
}

/* Each hears of the other. */
static void meet(struct issuer_set *a, struct issuer_set *b)
{
    merge(a, b);
    merge(b, a);
}

static bool equal(const struct issuer_set *a, const struct issuer_set *b)
{
    return a->count == b->count &&
           memcmp(a->entries, b->entries, a->count * sizeof(a->entries[0])) ==
               0;
}

/* Those of "abcdefgh" that are believed. */
static struct bytes believed(const struct issuer_set *s)
{
    static char ret[LETTERS_MAX];
    size_t count = 0;

    for (char letter = 'a'; letter < 'a' + LETTERS_MAX; letter++) {
        char text[] = {letter, 0};

        if (issuer_set_state(s, keys(text).data) == ISSUER_SET_BELIEVED) {
            ret[count++] = letter;
        }
    }
    return bytes_of(ret, count);
}

/* What a node may have come to, by itself. */
static void make_up(struct issuer_set *s, uint64_t *random)
{
    char before[LETTERS_MAX + 1] = "";

    *s = (struct issuer_set){0};
    for (int starts = 0; starts < 4; starts++) {
        uint64_t chosen = splitmix_next(random);
        char now[LETTERS_MAX + 1] = "";
        size_t count = 0;

        for (int i = 0; i < 4; i++) {
            if ((chosen >> i & 1) != 0) {
                now[count++] = (char)('a' + i);
            }
        }
        configure(s, before, now);
        memcpy(before, now, sizeof(now));
    }
}

TAP_CASE(copies_that_are_merged_come_out_the_same_in_any_order)
{
    static struct issuer_set a, b, c, one, other;
    uint64_t random = 1;

    for (int i = 0; i < 500; i++) {
        make_up(&a, &random);
        make_up(&b, &random);
        make_up(&c, &random);
        one = a;
        merge(&one, &b);
        merge(&one, &c);
        other = c;
        merge(&other, &b);
        merge(&other, &a);
        tap_check(equal(&one, &other));
        merge(&b, &c);
        merge(&a, &b);
        tap_check(equal(&one, &a));
        merge(&one, &other);
        merge(&one, &one);
        tap_check(equal(&one, &other));
    }
}

TAP_CASE(a_merge_that_says_nothing_new_is_no_change)
{
    static struct issuer_set a, b;
    uint64_t edition;

    configure(&a, "", "ab");
    meet(&a, &b);
    edition = a.edition;
    merge(&a, &b);
    tap_equal(a.edition, edition);
    configure(&a, "ab", "ab");
    tap_equal(a.edition, edition);
    configure(&a, "ab", "a");
    tap_check(a.edition != edition);
}

TAP_CASE(alone_a_node_believes_what_its_configuration_names)
{
    static struct issuer_set s;

    configure(&s, "", "ab");
    tap_equal_text(believed(&s), "ab");
    configure(&s, "ab", "bc");
    tap_equal_text(believed(&s), "bc");
    configure(&s, "bc", "");
    tap_equal_text(believed(&s), "");
    configure(&s, "", "aa");
    tap_equal_text(believed(&s), "a");
}

TAP_CASE(what_one_node_names_is_believed_by_others_that_start_without_it)
{
    static struct issuer_set a, b;

    configure(&a, "", "a");
    configure(&b, "", "b");
    meet(&a, &b);
    configure(&b, "b", "b");
    tap_equal_text(believed(&b), "ab");
}

TAP_CASE(what_one_node_withdraws_is_withdrawn_although_others_name_it)
{
    static struct issuer_set a, b, away;

    configure(&a, "", "ab");
    configure(&b, "", "ab");
    meet(&a, &b);
    away = b;
    configure(&a, "ab", "a");
    meet(&a, &b);
    tap_equal_text(believed(&b), "a");
    configure(&b, "ab", "ab");
    tap_equal_text(believed(&b), "a");
    configure(&b, "ab", "a");
    meet(&a, &b);
    configure(&away, "ab", "ab");
    meet(&a, &away);
    tap_equal_text(believed(&a), "a");
    tap_equal_text(believed(&away), "a");
}

TAP_CASE(an_old_configuration_on_an_empty_disk_brings_nothing_back)
{
    static struct issuer_set a, fresh;

    configure(&a, "", "ab");
    configure(&a, "ab", "a");
    for (int i = 0; i < 5; i++) {
        fresh = (struct issuer_set){0};
        configure(&fresh, "", "b");
        meet(&a, &fresh);
        tap_equal_text(believed(&a), "a");
        tap_equal_text(believed(&fresh), "a");
    }
}

TAP_CASE(what_was_withdrawn_is_believed_once_it_is_taken_out_and_named)
{
    static struct issuer_set a, b;

    configure(&a, "", "a");
    configure(&a, "a", "");
    configure(&b, "", "a");
    meet(&a, &b);
    configure(&b, "a", "");
    tap_equal_text(believed(&b), "");
    configure(&b, "", "a");
    meet(&a, &b);
    tap_equal_text(believed(&a), "a");
    configure(&a, "", "a");
    configure(&a, "a", "");
    meet(&a, &b);
    tap_equal_text(believed(&b), "");
}

static struct bytes numbered(uint32_t number)
{
    static uint8_t key[ISSUER_SET_KEY_BYTES];

    /* Not in the order in which they are made. */
    number *= 2654435761U;
    memcpy(key, &number, sizeof(number));
    return bytes_of(key, sizeof(key));
}

TAP_CASE(with_as_many_as_fit_another_waits_for_a_place)
{
    static struct issuer_set a, b;

    for (uint32_t i = 0; i < ISSUER_SET_BELIEVED_MAX; i++) {
        issuer_set_configure(&a, 0, bytes_of(NULL, 0), numbered(i));
    }
    meet(&a, &b);
    issuer_set_configure(&b, 0, bytes_of(NULL, 0), keys("a"));
    tap_equal(issuer_set_state(&b, keys("a").data), ISSUER_SET_UNKNOWN);
    meet(&a, &b);
    tap_check(equal(&a, &b));
    issuer_set_configure(&a, 0, numbered(7), bytes_of(NULL, 0));
    meet(&a, &b);
    tap_equal(issuer_set_state(&b, numbered(7).data), ISSUER_SET_WITHDRAWN);
    configure(&b, "a", "a");
    meet(&a, &b);
    tap_equal(issuer_set_state(&a, keys("a").data), ISSUER_SET_BELIEVED);
}

TAP_CASE(of_those_named_at_once_all_nodes_leave_out_the_same)
{
    static struct issuer_set a, b;

    for (uint32_t i = 0; i < ISSUER_SET_BELIEVED_MAX; i++) {
        issuer_set_configure(&a, 0, bytes_of(NULL, 0), numbered(2 * i));
        issuer_set_configure(&b, 0, bytes_of(NULL, 0), numbered(2 * i + 1));
    }
    meet(&a, &b);
    tap_check(equal(&a, &b));
    tap_equal(a.count, ISSUER_SET_BELIEVED_MAX);
    tap_equal(issuer_set_state(&a, numbered(0).data), ISSUER_SET_BELIEVED);
    tap_equal(issuer_set_state(&a, numbered(1).data), ISSUER_SET_BELIEVED);
}

TAP_CASE(past_the_bound_the_oldest_withdrawal_is_forgotten)
{
    static struct issuer_set a, b;

    for (uint32_t i = 0; i <= ISSUER_SET_WITHDRAWN_MAX; i++) {
        if (i == ISSUER_SET_WITHDRAWN_MAX) {
            b = a;
            tap_equal(issuer_set_state(&a, numbered(0).data),
                      ISSUER_SET_WITHDRAWN);
        }
        issuer_set_configure(&a, 0, bytes_of(NULL, 0), numbered(i));
        issuer_set_configure(&a, 0, numbered(i), bytes_of(NULL, 0));
        issuer_set_check(&a);
    }
    for (int i = 0; i < 2; i++) {
        tap_equal(issuer_set_state(&a, numbered(0).data), ISSUER_SET_UNKNOWN);
        tap_equal(issuer_set_state(&a, numbered(1).data), ISSUER_SET_WITHDRAWN);
        meet(&a, &b);
        tap_check(equal(&a, &b));
    }
}

TAP_CASE(of_what_is_not_a_set_nothing_is_learnt)
{
    static struct issuer_set a, b;
    struct buffer written;

    configure(&a, "", "ab");
    buffer_init(&written, ISSUER_SET_BYTES_MAX + ISSUER_SET_RECORD_BYTES);
    issuer_set_write(&a, &written);
    for (size_t len = 1; len < written.len; len++) {
        if (len % ISSUER_SET_RECORD_BYTES != 0) {
            tap_equal(issuer_set_merge(&b, bytes_of(written.data, len)),
                      RC_MALFORMED);
        }
    }
    /* A count of changes that is 0, or at its end. */
    for (int byte = 0; byte <= 0xff; byte += 0xff) {
        memset(written.data + ISSUER_SET_RECORD_BYTES + ISSUER_SET_KEY_BYTES,
               byte,
               8);
        tap_equal(issuer_set_merge(&b, buffer_view(&written)), RC_MALFORMED);
    }
    buffer_clear(&written);
    for (size_t i = 0; i <= ISSUER_SET_MAX; i++) {
        buffer_append(&written, keys("a"));
        buffer_u64(&written, 1);
        buffer_u64(&written, 1);
    }
    tap_equal(issuer_set_merge(&b, buffer_view(&written)), RC_MALFORMED);
    tap_equal(b.count, 0);
    buffer_done(&written);
}

TAP_MAIN()
