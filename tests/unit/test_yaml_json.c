/* SPDX-License-Identifier: Apache-2.0 */
/* Templates in YAML. */
#include "src/cli/apply/yaml_json.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "tests/lib/tap.h"

#include <stdio.h>

/* As JSON without white space, with ' for "; or the complaint. */
static struct bytes read_yaml(const char *yaml)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 2000};
    CLEANUP(buffer_done) struct buffer plain = {.cap = 2000};
    static struct why why;

    if (yaml_json(bytes_text(yaml), &json, &why) == 0) {
        json_edit_compact(buffer_view(&json), &plain);
        (void)snprintf(why.text,
                       sizeof(why.text),
                       "%.*s",
                       (int)plain.len,
                       (const char *)plain.data);
        for (char *at = why.text; (at = strchr(at, '"')) != NULL;) {
            *at = '\'';
        }
    }
    return bytes_text(why.text);
}

TAP_CASE(what_is_quoted_or_no_number_of_json_is_a_text)
{
    tap_equal_text(
        read_yaml("[1, '1', true, 'true', null, 012345678901, 2010-09-09]"),
        "[1,'1',true,'true',null,'012345678901','2010-09-09']");
    tap_equal_text(read_yaml("1: |\n  a\n  b\n"), "{'1':'a\\nb\\n'}");
}

TAP_CASE(booleans_and_null_have_three_spellings)
{
    tap_equal_text(read_yaml("[True, FALSE, Null, 'True', tRUE, {True: no}]"),
                   "[true,false,null,'True','tRUE',{'true':'no'}]");
}

TAP_CASE(short_tags_are_what_they_stand_for)
{
    tap_equal_text(read_yaml("!Join [!Ref A, !GetAtt B.C]"),
                   "{'Fn::Join':[{'Ref':'A'},{'Fn::GetAtt':'B.C'}]}");
    tap_equal_text(read_yaml("!Not [!Condition C]"),
                   "{'Fn::Not':[{'Condition':'C'}]}");
}

TAP_CASE(values_keep_their_lines_also_behind_long_texts_and_aliases)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1000};
    const char *yaml =
        "# 1\na: &x\n  - 3\n  - |\n    5\n    6\nb: *x\n\nc: z\n";
    size_t line = 1;
    struct why why;

    tap_equal(yaml_json(bytes_text(yaml), &json, &why), 0);
    for (size_t i = 0; i < json.len && json.data[i] != 'z'; i++) {
        line += json.data[i] == '\n';
    }
    tap_equal(line, 9);
}

TAP_CASE(aliases_are_copies_and_cannot_grow_without_bound)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1000};
    struct why why;

    tap_equal_text(read_yaml("[&a {b: 1}, *a]"), "[{'b':1},{'b':1}]");
    tap_equal(yaml_json(bytes_text("[&a [1,1,1,1,1], &b [*a,*a,*a,*a,*a], "
                                   "&c [*b,*b,*b,*b,*b], [*c,*c,*c,*c,*c]]"),
                        &json,
                        &why),
              RC_TOO_LARGE);
    tap_check(bytes_contain_text(read_yaml("\n&a [*a]"), "2: an alias"));
}

TAP_MAIN()
