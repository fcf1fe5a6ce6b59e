/* SPDX-License-Identifier: Apache-2.0 */
/* Values as views of their text. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "tests/lib/tap.h"

TAP_CASE(members_are_their_text_and_the_last_of_a_name_holds)
{
    static const char *const names[] = {"a", "b", "c", NULL};
    struct bytes v[3];

    tap_check(json_value_pick(
        bytes_text(" {\"a\":1, \"b\" :\n[ {\"c\":2} ] ,\"\\u0061\":\"x\"}"),
        names,
        v));
    tap_equal_text(v[0], "\"x\"");
    tap_equal_text(v[1], "[ {\"c\":2} ]");
    tap_equal(json_value_type(v[2]), JSON_INVALID);
    tap_check(!json_value_pick(bytes_text("[\"a\",1]"), names, v));
    tap_equal(v[0].len, 0);
}

TAP_CASE(a_string_with_a_nul_is_no_c_string)
{
    AUTO_FREE char *empty = json_value_string(bytes_text("\"\""));

    tap_equal_text(bytes_text(empty), "");
    tap_check(json_value_string(bytes_text("\"a\\u0000b\"")) == NULL);
    tap_check(json_value_string(bytes_text("7")) == NULL);
}

TAP_CASE(any_bytes_can_be_quoted)
{
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, 64);
    json_value_quote(bytes_text("\xc3\xa9\"\xc3"), &out);
    tap_equal_text(buffer_view(&out), "\"\xc3\xa9\\\"\xef\xbf\xbd\"");
}

TAP_CASE(an_only_member_has_nothing_beside_it)
{
    static const char *const bad[] = {"",
                                      "{}",
                                      "[1]",
                                      "{\"b\":1}",
                                      "{\"a\":1",
                                      "{\"a\":1,\"a\":1}",
                                      "{\"a\":1} 2"};

    tap_equal_text(json_value_only(bytes_text(" {\"a\" : 12 } "), "a"), "12");
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        tap_equal(json_value_only(bytes_text(bad[i]), "a").len, 0);
    }
}

TAP_CASE(only_a_string_in_base64_is_decoded)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 64};

    tap_check(json_value_base64(bytes_text("\"Pz8\\/\""), &out));
    tap_check(!json_value_base64(bytes_text("\"a b\""), &out));
    tap_check(!json_value_base64(bytes_text("1234"), &out));
    tap_equal_text(buffer_view(&out), "???");
}

TAP_CASE(a_value_of_another_type_reads_as_nothing)
{
    static const char *const others[] = {
        "", "null", "false", "-1", "1.5", "1e3", "{\"a\":[1]}"};
    struct bytes item;
    struct json j;

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        struct bytes value = bytes_text(others[i]);

        json_value_items(&j, value);
        tap_check(!json_value_item(&j, &item));
        tap_check(!json_value_true(value));
        tap_equal(json_value_number(value), 0);
        tap_equal_text(json_value_inside(value), "");
    }
    json_value_items(&j, bytes_text("[true]"));
    tap_check(json_value_item(&j, &item) && json_value_true(item));
    tap_equal(json_value_number_at(bytes_text("{\"a\":{\"b\":7}}"), "a.b"), 7);
    tap_equal_text(json_value_inside(bytes_text("\"a\\n\"")), "a\\n");
}

TAP_CASE(only_the_items_of_an_array_are_counted)
{
    tap_check(json_value_count(bytes_text("[1, [2, 3], {\"a\": 4}]")) == 3);
    tap_check(json_value_count(bytes_text("[]")) == 0);
    tap_check(json_value_count(bytes_text("{\"a\": 4}")) == 0);
    tap_check(json_value_count(bytes_of(NULL, 0)) == 0);
}

TAP_MAIN()
