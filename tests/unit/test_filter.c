/* SPDX-License-Identifier: Apache-2.0 */
/* Which events a filter matches, and which filters are refused. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "proto/appsync/filter.h"
#include "tests/lib/tap.h"

#include <string.h>

TAP_MAIN()

static bool matches_bytes(const char *text, struct bytes content)
{
    CLEANUP(filter_event_done) struct filter_event e = {.content = content};
    struct problem_words words;
    AUTO_FREE struct filter *f = filter_new(bytes_text(text), 7, &words);

    tap_check(f != NULL);
    return f != NULL && filter_matches(f, &e);
}

static bool matches(const char *text, const char *content)
{
    return matches_bytes(text, bytes_text(content));
}

/* Whether a filter with the first value matches an event with the second. With
 * `not`, it must do the opposite. */
static bool equals(const char *listed, const char *value)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1024};
    CLEANUP(buffer_done) struct buffer negated = {.cap = 1024};
    CLEANUP(buffer_done) struct buffer event = {.cap = 1024};
    bool result;

    buffer_printf(&text, "{\"a\":[%s]}%c", listed, 0);
    buffer_printf(&negated, "{\"a\":{\"not\":[%s]}}%c", listed, 0);
    buffer_printf(&event, "{\"a\":%s}", value);
    result = matches_bytes((char *)text.data, buffer_view(&event));
    tap_check(result !=
              matches_bytes((char *)negated.data, buffer_view(&event)));
    return result;
}

static bool is_refused(const char *text, const char *cause)
{
    struct problem_words words = {0};
    AUTO_FREE struct filter *f = filter_new(bytes_text(text), 7, &words);

    return f == NULL && strstr(words.message, cause) != NULL;
}

TAP_CASE(values_are_compared_by_what_they_stand_for)
{
    tap_check(equals("\"\\u00e9\\n\"", "\"\xc3\xa9\\u000a\""));
    tap_check(equals("\"\"", "\"\""));
    tap_check(equals("1", "1.0") && equals("100", "1e2") && equals("0", "-0"));
    tap_check(equals("0.1", "1E-1") && !equals("1", "-1"));
    tap_check(equals("null", "null") && equals("true", "true"));
    tap_check(equals("false", "false") && equals("1,2,3", "3"));
    tap_check(!equals("\"a\"", "\"A\"") && !equals("", "1"));
}

TAP_CASE(types_differ)
{
    static const char *const values[] = {
        "0", "1", "\"1\"", "\"\"", "true", "\"true\"", "false", "null"};
    const size_t count = sizeof(values) / sizeof(values[0]);

    for (size_t i = 0; i < count * count; i++) {
        tap_check(equals(values[i / count], values[i % count]) ==
                  (i / count == i % count));
    }
    tap_check(!equals("1", "[\"1\"]") && !equals("1", "{\"a\":1}"));
}

TAP_CASE(an_array_matches_if_one_of_its_elements_does)
{
    tap_check(equals("1", "[1]") && equals("\"b\",7", "[\"a\", \"b\"]"));
    tap_check(equals("1", "[{\"x\":[2]},[[],[0,1]]]"));
    tap_check(equals("null", "[0,null]") && !equals("null", "[]"));
    tap_check(!equals("1", "[{\"a\":1}]") && !equals("1", "[2,3],\"b\":1"));
    tap_check(!matches("{\"a\":[1]}", "[{\"a\":1}]"));
}

TAP_CASE(dots_reach_nested_members_and_names_with_dots)
{
    static const char *const filter = "{\"a.b.c\":[1]}";

    tap_check(matches(filter, "{\"a\":{\"b\":{\"c\":1}}}"));
    tap_check(matches(filter, "{\"a.b.c\":1}"));
    tap_check(matches(filter, "{\"a\\u002eb\":{\"c\":1},\"a.b.c\":2}"));
    tap_check(matches(filter, "{\"a\":[7,{\"b.c\":2},[{\"b\":{\"c\":[1]}}]]}"));
    tap_check(matches(filter, "{\"a\":[{\"b.c\":1},{\"b.c\":2}]}"));
    tap_check(!matches(filter, "{\"a\":{\"b\":1,\"c\":1},\"b\":{\"c\":1}}"));
    tap_check(!matches(filter, "{\"x\":{\"a.b.c\":1}}"));
    tap_check(!matches("{\"a.0\":[1]}", "{\"a\":[1]}"));
    tap_check(!matches("{\"a.b\":[1]}", "{\"a\":\"b\"}"));
    tap_check(matches("{\".\":[1],\"\":[2]}", "{\"\":[2,{\"\":1}]}"));
    tap_check(matches("{\"c\":[2],\"a.c\":[1]}", "{\"a\":{\"c\":1},\"c\":2}"));
    tap_check(!matches("{\"a.c\":[1],\"c\":[1]}", "{\"a\":{\"c\":1}}"));
}

TAP_CASE(a_repeated_name_replaces_the_members_within_the_first)
{
    static const char *const event =
        "{\"a\":{\"b\":1,\"d\":[{\"e\":4}]},\"x\":{\"y\":3},\"a\":{\"c\":2}}";

    tap_check(!matches("{\"a.b\":[1]}", event));
    tap_check(!matches("{\"a.d.e\":[4]}", event));
    tap_check(matches("{\"a.c\":[2],\"x.y\":[3]}", event));
    tap_check(
        !matches("{\"a.b\":[1]}", "{\"a.b\":1,\"a\":{\"b\":2},\"a.b\":3}"));
}

TAP_CASE(the_text_of_a_long_filter_is_cut_between_characters)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1024};
    struct problem_words words;
    AUTO_FREE struct filter *brief =
        filter_new(bytes_text("{ \"a\": [1] }"), 7, &words);
    AUTO_FREE struct filter *cut = NULL;

    tap_check(bytes_equal_text(filter_text(brief), "{ \"a\": [1] }"));
    buffer_text(&text, "{\"ab\":[\"");
    for (size_t i = 0; i < 200; i++) {
        buffer_text(&text, "\xc3\xa9");
    }
    buffer_text(&text, "\"]}");
    cut = filter_new(buffer_view(&text), 7, &words);
    tap_equal(filter_text(cut).len, FILTER_TEXT_BYTES_MAX - 1);
    tap_check(bytes_ends_with(filter_text(cut), bytes_text("\xc3\xa9...")));
}

TAP_CASE(long_integers_keep_every_digit)
{
    tap_check(equals("9007199254740993", "9007199254740993"));
    tap_check(!equals("9007199254740993", "9007199254740992"));
    tap_check(!equals("9007199254740993", "\"9007199254740993\""));
    tap_check(equals("-999999999999999", "-999999999999999.0"));
}

TAP_CASE(every_condition_must_hold_for_the_top_level)
{
    const char *both = "{\"a\":[1,2], \"b\" : {\"not\" : [\"x\"]}}";

    tap_check(matches(both, "{\"b\":\"y\",\"a\":2}"));
    tap_check(matches(both, " {\"\\u0061\":1,\"c\":{\"b\":\"x\"}}"));
    tap_check(!matches(both, "{\"a\":1,\"b\":\"x\"}"));
    tap_check(!matches(both, "{\"c\":{\"a\":1}}"));
    tap_check(matches("{}", "1"));
}

TAP_CASE(a_missing_member_equals_nothing)
{
    static const char *const events[] = {"{}", "[1]", "null", "\"a\"", ""};

    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        tap_check(!matches("{\"a\":[null]}", events[i]));
        tap_check(matches("{\"a\":{\"not\":[null]}}", events[i]));
    }
}

TAP_CASE(the_last_of_two_members_counts)
{
    tap_check(matches("{\"a\":[2]}", "{\"a\":1,\"a\":2}"));
    tap_check(!matches("{\"a\":[1]}", "{\"a\":1,\"a\":[]}"));
}

TAP_CASE(an_event_of_many_short_members_fits_its_table)
{
    CLEANUP(buffer_done) struct buffer event = {.cap = 1 << 20};

    buffer_text(&event, "{\"\":0");
    for (int c = '#'; c < '\\'; c++) {
        buffer_printf(&event, ",\"%c\":0}", c);
        tap_check(matches_bytes("{\"\":[0],\"missing\":{\"not\":[0]}}",
                                buffer_view(&event)));
        event.len--;
    }
}

TAP_CASE(anything_else_is_refused_by_name)
{
    tap_check(is_refused("[]", "one valid JSON object"));
    tap_check(is_refused("{\"a\":[1]} x", "one valid JSON object"));
    tap_check(is_refused("{\"a\":1}", "\"a\" must be a list"));
    tap_check(is_refused("{\"a\":{}}", "\"a\" must be a list"));
    tap_check(is_refused("{\"a\":{\"not\":1}}", "\"a\" must be a list"));
    tap_check(is_refused("{\"a\":{\"not\":[1],\"b\":[]}}", "must be a list"));
    tap_check(is_refused("{\"a\":[{}]}", "\"a\" can list only"));
    tap_check(is_refused("{\"a\":[1],\"\\u0061\":[]}", "occurs twice"));
}

TAP_CASE(the_largest_filter_fits)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 4096};

    buffer_text(&text, "{");
    for (int i = 1; i < FILTER_CONDITIONS_MAX; i++) {
        buffer_printf(&text, "\"%d\":{\"not\":[]},", i);
    }
    buffer_text(&text, "\"a\":[0");
    for (int i = 1; i < FILTER_VALUES_MAX; i++) {
        buffer_printf(&text, ",%d", i);
    }
    buffer_printf(&text, "]}%c", 0);
    tap_check(matches((char *)text.data, "{\"a\":99}"));
    text.len -= 3;
    buffer_printf(&text, ",100]}%c", 0);
    tap_check(is_refused((char *)text.data, "\"a\" has too many values"));
}
