/* SPDX-License-Identifier: Apache-2.0 */
/* Pages of lists that are collected in several places and merged twice. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "src/node/survey/survey_list.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define SHARDS 4
#define KEYS 3000

static uint64_t number(struct bytes object, const char *name)
{
    uint64_t value = 0;

    tap_check(text_decimal(json_value_find(object, name), &value));
    return value;
}

static void add_up(struct bytes a, struct bytes b, struct buffer *out)
{
    buffer_u8(out, '{');
    json_edit_others(out, a, (const char *const[]){"n", NULL});
    json_edit_number(out, "n", number(a, "n") + number(b, "n"));
    buffer_u8(out, '}');
}

static const struct survey_list_kind kind = {.key = "k", .combine = add_up};

/* The bits are the shards that have the key. */
static unsigned holders(uint64_t key)
{
    return (unsigned)splitmix_next(&key) % (1U << SHARDS);
}

static void collect(unsigned shard,
                    struct bytes question,
                    int padding,
                    struct buffer *out)
{
    struct survey_list *list = survey_list_new(&kind, question);
    CLEANUP(buffer_done) struct buffer item;
    char key[16];

    buffer_init(&item, SURVEY_LIST_BYTES_MAX);
    for (unsigned i = 0; i < KEYS; i++) {
        unsigned k = (i * 7919 + shard * 101) % KEYS;

        (void)snprintf(key, sizeof(key), "%05u", k);
        if ((holders(k) >> shard & 1) != 0 &&
            survey_list_wants(list, bytes_text(key))) {
            buffer_clear(&item);
            buffer_printf(&item,
                          "{\"k\":\"%s\",\"p\":\"%*s\",\"n\":1}",
                          key,
                          padding,
                          "");
            survey_list_add(list, buffer_view(&item));
        }
    }
    buffer_text(out, "{\"total\":5");
    survey_list_write(list, out);
    buffer_u8(out, '}');
    survey_list_free(list);
}

/* Two nodes of two shards. */
static void page(struct bytes question, int padding, struct buffer *out)
{
    struct buffer parts[SHARDS + 2];
    struct bytes views[SHARDS + 2];

    for (size_t i = 0; i < SHARDS + 2; i++) {
        buffer_init(&parts[i], SURVEY_PART_BYTES_MAX);
        if (i < SHARDS) {
            collect((unsigned)i, question, padding, &parts[i]);
        } else {
            survey_list_merge(
                &kind, question, &views[2 * (i - SHARDS)], 2, &parts[i]);
        }
        views[i] = buffer_view(&parts[i]);
        tap_check(!parts[i].overflowed && survey_is_object(views[i]));
    }
    buffer_clear(out);
    survey_list_merge(&kind, question, &views[SHARDS], 2, out);
    for (size_t i = 0; i < SHARDS + 2; i++) {
        buffer_done(&parts[i]);
    }
}

static unsigned next_held(unsigned key)
{
    while (key < KEYS && holders(key) == 0) {
        key++;
    }
    return key;
}

/* Returns the number of pages. */
static size_t walk(unsigned limit, int padding)
{
    CLEANUP(buffer_done) struct buffer question;
    CLEANUP(buffer_done) struct buffer out;
    struct bytes after = bytes_of(NULL, 0);
    unsigned due = next_held(0);
    size_t pages = 0;

    buffer_init(&question, SURVEY_QUESTION_BYTES_MAX);
    buffer_init(&out, SURVEY_PART_BYTES_MAX);
    do {
        struct bytes item;
        struct json j;
        size_t count = 0;
        char key[16];

        buffer_clear(&question);
        buffer_printf(&question, "{\"limit\":%u", limit);
        json_edit_value(&question, "after", after);
        buffer_u8(&question, '}');
        page(buffer_view(&question), padding, &out);
        tap_equal(number(buffer_view(&out), "total"), 5 * SHARDS);
        tap_check(json_value_open(
            &j, json_value_find(buffer_view(&out), "items"), JSON_ARRAY_BEGIN));
        for (; json_value_item(&j, &item); count++) {
            (void)snprintf(key, sizeof(key), "%05u", due);
            tap_check(json_value_is(json_value_find(item, "k"), key));
            tap_equal(number(item, "n"), __builtin_popcount(holders(due)));
            due = next_held(due + 1);
        }
        tap_check(count > 0 && count <= limit);
        after = json_value_find(buffer_view(&out), "next");
        pages++;
    } while (after.len > 0);
    tap_equal(due, KEYS);
    return pages;
}

TAP_CASE(pages_list_each_key_once_with_the_counts_of_all_shards)
{
    tap_equal(walk(1000, 0), 3);
    tap_check(walk(37, 0) > 70);
}

TAP_CASE(large_items_end_a_page_early_and_none_is_lost)
{
    tap_check(walk(1000, 2000) > 20);
}

static void expect_merge(const char *question, const char *part, const char *to)
{
    CLEANUP(buffer_done) struct buffer out;
    struct bytes view = bytes_text(part);

    buffer_init(&out, SURVEY_PART_BYTES_MAX);
    survey_list_merge(&kind, bytes_text(question), &view, 1, &out);
    tap_check(bytes_equal_text(buffer_view(&out), to));
}

TAP_CASE(a_full_last_page_has_no_next)
{
    const char *two = "{\"items\":[{\"k\":\"a\"},{\"k\":\"b\"}]}";

    expect_merge("{\"limit\":2}", two, two);
    expect_merge(
        "{\"limit\":1}", two, "{\"items\":[{\"k\":\"a\"}],\"next\":\"a\"}");
}

TAP_CASE(members_of_an_unexpected_type_are_skipped)
{
    expect_merge("{\"limit\":\"x\",\"after\":3}",
                 "{\"items\":[1,{\"k\":2},{\"k\":\"a\"}],\"next\":[],\"x\":-1}",
                 "{\"items\":[{\"k\":\"a\"}]}");
    expect_merge("{}", "{\"items\":7,\"next\":1}", "{\"items\":[]}");
    expect_merge("{}", "{\"items\":null}", "{\"items\":[]}");
}

TAP_MAIN()
