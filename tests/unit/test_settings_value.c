/* SPDX-License-Identifier: Apache-2.0 */
/* What each type of setting accepts, and how it is shown. */
#include "src/config/settings/settings_value.h"

#include "src/config/settings/settings.h"
#include "src/config/settings/settings_json.h"
#include "tests/lib/tap.h"

#include <stdio.h>

static const struct settings_entry *entry_of(const char *name)
{
    const struct settings_entry *entry =
        settings_table_find(&settings_table_node, name);

    tap_check(entry != NULL);
    return entry;
}

static int assign(struct settings *s,
                  const char *name,
                  const char *value,
                  struct why *why)
{
    struct bytes words = bytes_text(value);

    return settings_value_assign(entry_of(name), s, &words, 1, why);
}

static void expect_refused(const char *name,
                           const char *value,
                           const char *words)
{
    struct settings s;
    struct why why;

    settings_init(&s);
    tap_check(assign(&s, name, value, &why) != 0);
    tap_check(strstr(why.text, words) != NULL);
    settings_done(&s);
}

/* One past a bound, as it would stand in the file. */
static void print_past(const struct settings_entry *entry,
                       uint64_t value,
                       char ret[64])
{
    snprintf(ret,
             64,
             "%llu%s",
             (unsigned long long)value,
             entry->type == SETTINGS_DURATION ? "ms" : "");
}

TAP_CASE(settings_accept_both_bounds_and_nothing_past_them)
{
    struct settings s;
    const struct settings_entry *table = settings_table_node.entries;
    size_t count = settings_table_node.count;

    settings_init(&s);
    for (size_t i = 0; i < count; i++) {
        char text[64];

        if (table[i].type != SETTINGS_NUMBER &&
            table[i].type != SETTINGS_SIZE &&
            table[i].type != SETTINGS_DURATION) {
            continue;
        }
        print_past(&table[i], table[i].least, text);
        tap_equal(assign(&s, table[i].name, text, NULL), 0);
        print_past(&table[i], table[i].most, text);
        tap_equal(assign(&s, table[i].name, text, NULL), 0);
        print_past(&table[i], table[i].most + 1, text);
        expect_refused(table[i].name, text, "is larger than");
        if (table[i].least > 0) {
            print_past(&table[i], table[i].least - 1, text);
            expect_refused(table[i].name, text, "is smaller than");
        }
    }
    settings_done(&s);
}

TAP_CASE(a_resume_room_whose_unit_is_missing_is_refused)
{
    expect_refused("limits.resume_bytes_max", "512", "is smaller than 1K");
}

TAP_CASE(settings_print_bounds_that_they_read_again)
{
    struct settings s;
    const struct settings_entry *table = settings_table_node.entries;
    size_t count = settings_table_node.count;

    settings_init(&s);
    for (size_t i = 0; i < count; i++) {
        char text[SETTINGS_VALUE_BYTES_MAX];

        if (table[i].most == 0 || table[i].type == SETTINGS_LIST) {
            continue;
        }
        settings_value_print(&table[i], table[i].most, text);
        tap_equal(assign(&s, table[i].name, text, NULL), 0);
    }
    settings_done(&s);
}

TAP_CASE(settings_say_what_is_wrong_with_a_value)
{
    expect_refused("limits.body_bytes_max", "9G", "9G is larger than 64M");
    expect_refused("limits.body_bytes_max", "lots", "'lots' is not a size");
    expect_refused("limits.idle_timeout", "5", "'5' is not a duration");
    expect_refused("shards", "4K", "'4K' is not a number");
    expect_refused("websocket.compression", "1", "'1' is not true or false");
    expect_refused("log_level", "loud", "not one of: debug info warn error");
    expect_refused("data_dir", "", "empty");
    expect_refused("listen", "8080", "HOST:PORT");
}

TAP_CASE(settings_read_true_and_false_in_three_ways)
{
    static const char *const yes[] = {"true", "yes", "on"};
    static const char *const no[] = {"false", "no", "off"};
    struct settings s;

    settings_init(&s);
    for (size_t i = 0; i < 3; i++) {
        tap_equal(assign(&s, "websocket.compression", yes[i], NULL), 0);
        tap_check(s.server.loop.shard.compression);
        tap_equal(assign(&s, "websocket.compression", no[i], NULL), 0);
        tap_check(!s.server.loop.shard.compression);
    }
    settings_done(&s);
}

TAP_CASE(settings_keep_a_value_when_a_new_one_is_refused)
{
    struct settings s;
    struct why why;

    settings_init(&s);
    tap_equal(assign(&s, "limits.head_bytes_max", "64K", NULL), 0);
    tap_check(assign(&s, "limits.head_bytes_max", "9G", &why) != 0);
    tap_equal(s.api.limits.head_bytes_max, 65536);
    tap_check(assign(&s, "data_dir", "", &why) != 0);
    tap_equal_text(bytes_text(s.server.log.dir), "/var/lib/weir");
    settings_done(&s);
}

TAP_CASE(settings_replace_lists_whole)
{
    struct bytes words[] = {bytes_text("a"), bytes_text("b")};
    struct settings s;

    settings_init(&s);
    tap_equal(settings_value_assign(
                  entry_of("cors.allowed_origins"), &s, words, 2, NULL),
              0);
    tap_equal(s.api.allowed_origins.count, 2);
    tap_equal_text(bytes_text(s.api.allowed_origins.items[1]), "b");
    tap_equal(settings_value_assign(
                  entry_of("cors.allowed_origins"), &s, words, 0, NULL),
              0);
    tap_equal(s.api.allowed_origins.count, 0);
    settings_done(&s);
}

TAP_CASE(settings_bound_lists_and_their_items)
{
    struct bytes words[65];
    struct settings s;
    struct why why;

    settings_init(&s);
    for (size_t i = 0; i < 65; i++) {
        words[i] = bytes_text("x");
    }
    tap_equal(settings_value_assign(
                  entry_of("keys.issuer_files"), &s, words, 64, NULL),
              0);
    tap_equal(settings_value_assign(
                  entry_of("keys.issuer_files"), &s, words, 65, &why),
              RC_TOO_LARGE);
    tap_equal(s.issuer_files.count, 64);
    words[1] = bytes_text("");
    tap_equal(settings_value_assign(
                  entry_of("keys.issuer_files"), &s, words, 2, &why),
              RC_MALFORMED);
    tap_check(strstr(why.text, "item 2") != NULL);
    settings_done(&s);
}

TAP_CASE(settings_print_bounds_names_the_type_and_its_range)
{
    static const char *const expected[] = {
        "text",
        "HOST:PORT",
        "HOST:PORT",
        "number, 0 to 256",
        "time, 0 to 10min",
        "one of debug info warn error",
    };
    const struct settings_entry *table = settings_table_node.entries;

    for (size_t i = 0; i < sizeof(expected) / sizeof(expected[0]); i++) {
        struct buffer out;

        buffer_init(&out, 100);
        settings_value_print_bounds(&table[i], &out);
        tap_equal_text(buffer_view(&out), expected[i]);
        buffer_done(&out);
    }
}

TAP_CASE(every_shared_setting_is_normalized_by_its_own_type)
{
    const struct settings_table *const *next = settings_titled_all;

    for (const struct settings_table *t = &settings_table_api; t != NULL;
         t = *next++) {
        for (size_t i = 0; i < t->count; i++) {
            const struct settings_entry *e = &t->entries[i];
            struct buffer out = {.cap = 64};

            if (!settings_table_has(t, e)) {
                continue;
            }
            settings_json_normalize(e->name, bytes_text("\"5 m\""), &out);
            tap_equal_text(buffer_view(&out),
                           e->type == SETTINGS_DURATION ? "\"5min\""
                           : e->type == SETTINGS_SIZE   ? "\"5M\""
                                                        : "\"5 m\"");
            buffer_done(&out);
        }
    }
}

TAP_MAIN()
