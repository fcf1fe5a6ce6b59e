/* SPDX-License-Identifier: Apache-2.0 */
/* Folded cursors, and the tables in the registry that they name. */
#include "base/splitmix.h"
#include "src/node/scope/origin_table.h"
#include "tests/lib/cursor_check.h"
#include "tests/lib/tap.h"

static struct vector have;
static struct origin_table table;

static uint64_t origin_of(uint64_t n)
{
    return splitmix_next(&n) >> 8 | 1;
}

static void renew(bool absent)
{
    origin_table_renew(table.registry, 1, &have, absent);
}

static void add_node(uint64_t n)
{
    tap_check(vector_set(&have, origin_of(n), 1000 * n));
}

/* The first table is written, and not yet in use. */
static void begin(uint64_t nodes)
{
    table =
        (struct origin_table){.registry = registry_new(8, (struct guard){0})};
    have.count = 0;
    for (uint64_t n = 1; n <= nodes; n++) {
        add_node(n);
    }
    renew(false);
}

/* What a client sends back. Returns the number of entries in its text. */
static size_t fold(const struct vector *at,
                   const struct vector *snapshot,
                   struct cursor *ret)
{
    struct buffer text = {.cap = CURSOR_TEXT_MAX};
    struct vector entries;

    ret->at = *at;
    origin_table_cursor(&table, snapshot, ret);
    cursor_encode(ret, &text);
    tap_equal(cursor_decode(buffer_view(&text), ret), 0);
    tap_equal(cursor_parse(buffer_view(&text), &entries), 0);
    cursor_check(ret);
    buffer_done(&text);
    return entries.count;
}

static void expect_same(const struct vector *v, const struct vector *sent)
{
    tap_check(vector_equal(v, sent));
    tap_equal(vector_get(v, VECTOR_FLOOR), vector_get(sent, VECTOR_FLOOR));
}

static size_t round_trip_within(const struct vector *at,
                                const struct vector *snapshot)
{
    struct cursor folded;
    size_t count = fold(at, snapshot, &folded);
    struct vector v;
    struct vector w;

    tap_check(origin_table_expand(table.registry, &folded, &v, &w));
    expect_same(&v, at);
    expect_same(&w, snapshot);
    if (vector_knows(at, VECTOR_FLOOR)) {
        tap_check(memcmp(&v, at, vector_bytes(&v)) == 0);
        tap_check(memcmp(&w, snapshot, vector_bytes(&w)) == 0);
    }
    return count;
}

static size_t round_trip(const struct vector *at)
{
    return round_trip_within(at, &cursor_no_snapshot);
}

TAP_CASE(cursors_and_tables_stay_bounded_through_1000_replacements)
{
    struct cursor old = {0};

    begin(0);
    for (uint64_t n = 1; n <= 1000; n++) {
        add_node(n);
        if (n > 150 && n % 4 != 0) { /* the others have left a value */
            vector_remove(&have, origin_of(n - 150));
        }
        renew(true);
        tap_check(round_trip(&have) <= 2 * ORIGIN_TABLE_STEP);
        if (n == 100) {
            (void)fold(&have, &cursor_no_snapshot, &old);
        } else if (n == 600 || n == 1000) {
            struct vector v;
            struct vector w;

            tap_equal(origin_table_expand(table.registry, &old, &v, &w),
                      n == 600);
        }
    }
    renew(true);
    tap_equal(registry_count(table.registry, ORIGIN_TABLE_PREFIX),
              ORIGIN_TABLE_KEPT);
    registry_free(table.registry);
}

TAP_CASE(any_cursor_expands_to_the_position_that_it_had)
{
    uint64_t random = 1;

    begin(150);
    renew(false);
    for (uint64_t i = 0; i < 600; i++) {
        struct vector v = {0};
        struct vector snapshot = {0};
        uint64_t kind = 0;

        for (uint64_t k = 0; k < (i % 2 + 1) * 160; k++) {
            uint64_t n = k % 160 + 1;
            uint64_t sequences[] = {0, 1000 * n, 1000 * n + 1, 1000 * n - 1, 7};

            if (splitmix_below(&random, i % 50 + 1) == 0) {
                kind = splitmix_below(&random, 6);
            }
            if (kind < 5) {
                (void)vector_set(
                    k < 160 ? &v : &snapshot, origin_of(n), sequences[kind]);
            }
        }
        if (i % 3 == 0) {
            (void)vector_set(&v, VECTOR_FLOOR, 50000);
        }
        tap_check(round_trip_within(&v, &snapshot) <= v.count + snapshot.count);
    }
    vector_cap(&have, 70500);
    tap_equal(round_trip(&have), 3);
    registry_free(table.registry);
}

TAP_CASE(a_table_waits_for_absent_members)
{
    begin(20);
    renew(true);
    tap_equal(round_trip(&have), 20);
    renew(false);
    tap_equal(round_trip(&have), 2);
    registry_free(table.registry);
}

TAP_CASE(runs_beyond_the_table_or_the_vector_are_refused)
{
    const uint64_t lengths[] = {512, 513, 601};

    begin(300);
    renew(false);
    for (size_t i = 0; i < 3; i++) {
        struct cursor cursor;
        struct vector v;
        struct vector w;

        (void)fold(&have, &cursor_no_snapshot, &cursor);
        cursor.fold.runs[0] = 2 << 10 | lengths[i];
        tap_equal(origin_table_expand(table.registry, &cursor, &v, &w), i == 0);
    }
    registry_free(table.registry);
}

/* Clients and registries hold these bytes. */
TAP_CASE(the_stored_format_stays_the_same)
{
    struct buffer text = {.cap = CURSOR_TEXT_MAX};
    struct cursor cursor;

    begin(20);
    renew(false);
    vector_cap(&have, 10500);
    cursor.at = have;
    origin_table_cursor(&table, &cursor_no_snapshot, &cursor);
    cursor_encode(&cursor, &text);
    tap_check(bytes_equal_text(buffer_view(&text),
                               "Afj-______8DePizTSQBAAD5_v______AwQp"
                               "AAAAAAAA-v7______wMKqMAAAAAAAMDhNJE"));
    buffer_done(&text);
    registry_free(table.registry);
}

TAP_MAIN()
