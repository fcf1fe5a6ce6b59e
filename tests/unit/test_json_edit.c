/* SPDX-License-Identifier: Apache-2.0 */
/* JSON that is put together is JSON. */
#include "proto/json/json_edit.h"

#include "base/cleanup.h"
#include "tests/lib/tap.h"

#define OUT(name) CLEANUP(buffer_done) struct buffer name = {.cap = 1000}

TAP_CASE(commas_stand_between_members_only)
{
    OUT(out);

    buffer_u8(&out, '{');
    json_edit_value(&out, "absent", bytes_of(NULL, 0));
    json_edit_text(&out, "no text", NULL);
    json_edit_text(&out, "a\"", "ends in {");
    json_edit_name(&out, bytes_text("list"));
    buffer_u8(&out, '[');
    json_edit_next(&out);
    buffer_text(&out, "{}");
    json_edit_next(&out);
    buffer_text(&out, "[]]");
    json_edit_number(&out, "n", UINT64_MAX);
    tap_equal_text(buffer_view(&out),
                   "{\"a\\\"\":\"ends in {\",\"list\":[{},[]],"
                   "\"n\":18446744073709551615");
}

TAP_CASE(others_leaves_out_a_name_however_it_is_spelled)
{
    static const char *const names[] = {"a", NULL};
    OUT(out);

    buffer_u8(&out, '{');
    json_edit_others(
        &out, bytes_text("{\"\\u0061\":1,\"b\":{\"a\":2},\"a\":3}"), names);
    tap_equal_text(buffer_view(&out), "{\"b\":{\"a\":2}");
}

TAP_CASE(members_and_items_are_copied_after_those_that_are_there)
{
    static const char *const names[] = {"b", "absent", "a", NULL};
    OUT(out);

    buffer_u8(&out, '{');
    json_edit_members(&out, bytes_text("{\"a\":1,\"b\":2,\"c\":3}"), names);
    json_edit_others(&out, bytes_text("{\"d\":4}"), NULL);
    json_edit_open(&out, "list", '[');
    tap_check(json_edit_items(&out, bytes_text("[1,[2]]")) == 2);
    tap_check(json_edit_items(&out, bytes_text("{\"no\":0}")) == 0);
    tap_check(json_edit_items(&out, bytes_text("[3]")) == 1);
    tap_equal_text(buffer_view(&out),
                   "{\"b\":2,\"a\":1,\"d\":4,\"list\":[1,[2],3");
}

TAP_CASE(white_space_comes_and_goes_but_not_within_texts)
{
    const char *plain = "{\"a\":[1,\" ,\\\" {\"],\"b\":{}}";
    OUT(pretty);
    OUT(again);

    json_edit_pretty(bytes_text(plain), &pretty);
    tap_check(bytes_contain_text(buffer_view(&pretty), "1,\n"));
    json_edit_compact(buffer_view(&pretty), &again);
    tap_equal_text(buffer_view(&again), plain);
}

TAP_CASE(members_of_each_type_are_separated_by_commas)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 128};

    json_edit_open(&out, "o", '{');
    json_edit_flag(&out, "f", false);
    json_edit_hex(&out, "h", 0xab);
    json_edit_string(&out, "s", bytes_of("\"\0", 2));
    tap_equal_text(buffer_view(&out),
                   "\"o\":{\"f\":false,\"h\":\"00000000000000ab\","
                   "\"s\":\"\\\"\\u0000\"");
}

TAP_MAIN()
