/* SPDX-License-Identifier: Apache-2.0 */
/* Finding, comparing and mapping claims, and the patterns that they fill. */
#include "proto/auth/claim.h"

#include "base/cleanup.h"
#include "proto/auth/claim_pattern.h"
#include "tests/lib/tap.h"

/* Of "abc", from FIPS 180-4's example. */
#define ABC "ba7816bf8f01cfea414140de5dae2223b00361a3"

static struct bytes find(const char *claims, const char *name)
{
    return claim_find(bytes_text(claims), bytes_text(name));
}

static bool has(const char *value, const char *wanted, bool split)
{
    return claim_has(bytes_text(value), wanted, split);
}

static void fills(const char *pattern, const char *claims, const char *expected)
{
    CLEANUP(buffer_done) struct buffer rights = {.cap = RIGHTS_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer all = {.cap = RIGHTS_BYTES_MAX};
    struct bytes rest;
    struct bytes one;
    enum right right;

    tap_check(claim_pattern_valid(bytes_text(pattern)));
    claim_pattern_fill(
        bytes_text(pattern), bytes_text(claims), RIGHT_PUBLISH, &rights);
    for (rest = buffer_view(&rights); rights_next(&rest, &right, &one);) {
        buffer_text(&all, all.len > 0 ? " " : "");
        buffer_append(&all, one);
    }
    tap_equal_text(buffer_view(&all), expected);
}

/* `words` is NULL if the pattern must not offer a reason. */
static void explains(const char *pattern,
                     const char *claims,
                     const char *channel,
                     const char *words)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 1024};
    struct channel_name name;

    tap_equal(channel_name_parse_pattern(bytes_text(channel), &name), 0);
    tap_equal(claim_pattern_explain(
                  bytes_text(pattern), bytes_text(claims), &name, &out),
              words != NULL);
    tap_check(words != NULL ? bytes_contain_text(buffer_view(&out), words)
                            : out.len == 0);
}

TAP_CASE(a_dot_leads_into_an_object)
{
    tap_equal_text(find("{\"a\":{\"b\":{\"c\":[1]}}}", "a.b.c"), "[1]");
    tap_equal_text(find("{\"\\u0061\":{\"b\":1,\"b\":2}}", "a.b"), "2");
    tap_equal(find("{\"a\":{\"b\":1}}", "a.b.c").len, 0);
    tap_equal(find("{\"a\":{\"b\":1}}", "a.").len, 0);
    tap_equal(find("{\"a\":{\"b\":1}}", "axb").len, 0);
    tap_equal(find("{\"a\":[{\"b\":1}]}", "a.b").len, 0);
    tap_equal(find("{\"b\":1}", "a.b").len, 0);
}

TAP_CASE(the_longest_member_name_wins_in_any_order)
{
    tap_equal_text(find("{\"a\":{\"b\":1},\"a.b\":2}", "a.b"), "2");
    tap_equal_text(find("{\"a.b\":2,\"a\":{\"b\":1}}", "a.b"), "2");
    tap_equal_text(find("{\"https://x.org/m\":{\"a.b\":{\"c:d\":3}}}",
                        "https://x.org/m.a.b.c:d"),
                   "3");
    tap_equal_text(find("{\"a.b\":2,\"a\":{\"b\":{\"c\":4}}}", "a.b.c"), "4");
}

TAP_CASE(only_a_lone_string_is_split_into_words)
{
    tap_check(has("\"read  write\"", "write", true));
    tap_check(has("\"read write\"", "read write", true));
    tap_check(!has("\"read write\"", "write", false));
    tap_check(!has("\"read write\"", "writ", true));
    tap_check(has("[1,\"Store Admin\"]", "Store Admin", true));
    tap_check(!has("[\"Store Admin\"]", "Admin", true));
    tap_check(has("true", "true", true) && has("[7]", "7", true));
    tap_check(!has("{\"a\":1}", "a", true) && !has("[[\"a\"]]", "a", true));
    tap_check(!has("\"a\\u0000\"", "a", true) && !has("null", "null", true));
}

TAP_CASE(an_object_has_the_members_that_are_true_or_filled_objects)
{
    tap_check(has("{\"b\":1,\"\\u0061\":true}", "a", true));
    tap_check(has("{\"a\":{\"7\":\"example.org\"}}", "a", true));
    tap_check(!has("{\"a\":false,\"b\":true}", "a", true));
    tap_check(!has("{\"a\":{ }}", "a", true));
    tap_check(!has("{\"a\":\"false\"}", "a", true));
    tap_check(!has("{\"a b\":true,\"b\":{\"a\":true}}", "a", true));
}

TAP_CASE(the_mapping_may_be_written_with_spaces_or_capitals)
{
    fills("/u/${s | segment}", "{\"s\":\"abc\"}", "/u/" ABC);
    fills("/u/${ s|Segment }", "{\"s\":\"abc\"}", "/u/" ABC);
    fills("/u/${a|b}/${a|b|segment}", "{\"a|b\":\"abc\"}", "/u/abc/" ABC);
    tap_check(!claim_pattern_valid(bytes_text("/u/${ | segment}")));
}

TAP_CASE(a_mapped_placeholder_hashes_the_unescaped_text)
{
    fills("/u/${s|segment}/*", "{\"s\":\"abc\"}", "/u/" ABC "/*");
    fills("/u/t-${s|segment}", "{\"s\":[{},\"\\u0061bc\"]}", "/u/t-" ABC);
    fills("/u/${s}", "{\"s\":[\"abc\",\"a|b\",7]}", "/u/abc /u/7");
}

TAP_CASE(a_claim_without_a_value_has_no_segment)
{
    fills("/u/${s|segment}", "{}", "");
    fills("/u/${s|segment}", "{\"s\":[\"\",null,true,{},[\"a\"]]}", "");
}

TAP_CASE(a_mapped_placeholder_leaves_ten_characters_of_its_segment)
{
    tap_check(claim_pattern_valid(bytes_text("/u/12345${s|segment}67890")));
    tap_check(!claim_pattern_valid(bytes_text("/u/12345${s|segment}678901")));
    tap_check(!claim_pattern_valid(bytes_text("/u/${|segment}")));
    tap_check(!claim_pattern_valid(bytes_text("/u/${a|segment}${b}")));
}

TAP_CASE(a_pattern_explains_only_channels_of_its_shape)
{
    const char *odd = "{\"s\":\"a|b\",\"a/b\":[\"x\",\"y z\"],\"e\":\"\"}";

    explains("/u/${s}/*", odd, "/u/x/y/z", "${s|segment}");
    explains("u/${s}/*", odd, "/u/x/*", "${s|segment}");
    explains("/u/t-${a/b}", odd, "/u/t-y", "${a/b|segment}");
    explains("/u/${t}", odd, "/u/x", "has no claim t");
    explains("/u/${e|segment}", odd, "/u/x", "is empty");
    explains("/u/${s|segment}", odd, "/u/x", "weir key segment");
    explains("/u/${s|segment}", odd, "/u/" ABC, NULL);
    explains("/u/${s}", "{\"s\":\"ann\"}", "/u/bob", NULL);
    explains("/u/${s}/*", odd, "/u/x", NULL);
    explains("/u/${s}/*", odd, "/u/*", NULL);
    explains("/u/${s}/*", odd, "/v/x/y", NULL);
    explains("/u/${s}", odd, "/u/x/y", NULL);
    explains("/u/t-${s}", odd, "/u/other", NULL);
}

TAP_MAIN()
