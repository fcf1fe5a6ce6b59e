/* SPDX-License-Identifier: Apache-2.0 */
/* Templates in YAML. */
#include "src/cli/apply/yaml_json.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "src/cli/apply/mapping.h"
#include "tests/lib/tap.h"

#include <stdio.h>

/* As JSON without white space, with ' for "; or the complaint. */
static struct bytes read_yaml(const char *yaml)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 2000};
    CLEANUP(buffer_done) struct buffer plain = {.cap = 2000};
    static struct why why;

    if (yaml_json(bytes_text(yaml), &json, NULL, &why) == 0) {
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

    tap_equal(yaml_json(bytes_text(yaml), &json, NULL, &why), 0);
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
                        NULL,
                        &why),
              RC_TOO_LARGE);
    tap_check(bytes_contain_text(read_yaml("\n&a [*a]"), "2: an alias"));
}

static bool is_refused(const char *yaml, const char *words)
{
    return bytes_contain_text(read_yaml(yaml), words);
}

TAP_CASE(a_merge_key_adds_the_members_that_a_mapping_lacks)
{
    tap_equal_text(read_yaml("[&a {b: 1, c: 2}, {<<: *a, c: 3}]"),
                   "[{'b':1,'c':2},{'b':1,'c':3}]");
    tap_equal_text(read_yaml("a: 1\n<<: [{a: 2, b: 2}, {b: 3, c: 3}]\nd: 4"),
                   "{'a':1,'b':2,'c':3,'d':4}");
    tap_equal_text(read_yaml("{<<: {a: 1, b: 1}, !!merge <<: {a: 2}}"),
                   "{'a':2,'b':1}");
    tap_equal_text(read_yaml("[&a {<<: {b: [1]}, c: &c 2}, {<<: *a}, *c]"),
                   "[{'b':[1],'c':2},{'b':[1],'c':2},2]");
    tap_equal_text(read_yaml("-\n <<: []\n- {<<: {},\n a: 1}\n- '<<': 2"),
                   "[{},{'a':1},{'<<':2}]");
}

TAP_CASE(only_mappings_can_be_merged)
{
    tap_check(is_refused("a: 1\n<<: b", "2: a merge key (<<) needs"));
    tap_check(is_refused("<<:", "a merge key (<<) needs"));
    tap_check(is_refused("<<: [{a: 1}, [{b: 2}]]", "a merge key (<<) needs"));
    tap_check(is_refused("<<: !Ref A", "a function"));
    tap_check(is_refused("<<: [!If [A, {}, {}]]", "a function"));
}

TAP_CASE(merged_members_have_the_line_of_their_merge_key)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1000};
    const char *yaml = "a: 1\n\n<<:\n  b: 3\n  c: 3\nd:\n  <<: {}\n  e: 8\n";
    struct why why;

    tap_equal(yaml_json(bytes_text(yaml), &json, NULL, &why), 0);
    tap_equal_text(buffer_view(&json),
                   "{\"a\":1,\"b\":\n\n3,\"c\":3,\"d\":\n\n\n{\n\"e\":\n8}}");
}

/* `start`, then `part` 200 times, with room for 10,000 bytes of JSON. */
static int read_repeated(const char *start, const char *part)
{
    CLEANUP(buffer_done) struct buffer yaml = {.cap = 100000};
    CLEANUP(buffer_done) struct buffer json = {.cap = 10000};
    struct why why;

    buffer_text(&yaml, start);
    for (int i = 0; i < 200; i++) {
        buffer_text(&yaml, part);
    }
    return yaml_json(buffer_view(&yaml), &json, NULL, &why);
}

TAP_CASE(copies_that_leave_little_output_are_bounded_too)
{
    char start[1100];

    (void)snprintf(start, sizeof(start), "- &a {b: %01000d}\n", 0);
    tap_equal(read_repeated(start, "- {b: 1}\n"), 0);
    tap_equal(read_repeated(start, "- {<<: *a, b: 1}\n"), RC_TOO_LARGE);
    memset(start + strlen("- &a {b: "), '\n', 1000);
    memcpy(start + 1004, ",c: 1", 5);
    tap_equal(read_repeated(start, "- *a\n"), RC_TOO_LARGE);
}

TAP_CASE(aliases_cannot_nest_deeper_than_json)
{
    char yaml[400];
    char open[71] = "";
    char close[71] = "";

    memset(open, '[', 70);
    memset(close, ']', 70);
    (void)snprintf(
        yaml, sizeof(yaml), "[&a %s%s, %s*a%s]", open, close, open, close);
    tap_check(is_refused(yaml, "nested too deeply"));
}

TAP_CASE(a_key_can_be_an_anchor_or_an_alias)
{
    tap_equal_text(read_yaml("[{&a b: &c 1}, {*a : *a, *c : 2}]"),
                   "[{'b':1},{'b':'b','1':2}]");
    tap_check(is_refused("[&a [], {*a : b}]", "a mapping key must be"));
    tap_check(is_refused("\"a\\0b\": c", "a mapping key must be"));
}

TAP_CASE(standard_tags_set_the_type)
{
    tap_equal_text(read_yaml("!!seq [!!str 1, ! 1, !!int '1', !!float 1.5, "
                             "!!bool Yes, !!null '', !!map {}]"),
                   "['1','1',1,1.5,true,null,{}]");
    tap_equal_text(read_yaml("!!timestamp 2010-09-09"), "'2010-09-09'");
}

TAP_CASE(a_syntax_error_names_its_line_and_cause)
{
    tap_check(is_refused("a: 1\n\n# caf\xe9 noir\n", "3: invalid YAML"));
    tap_check(is_refused("a:\n\tb: 1", "2: invalid YAML: a tab"));
    tap_check(is_refused("a: 1\nb: 'c\n\n", "that starts in line 2"));
    tap_check(is_refused("a: 1\n---\nb: 2", "2: a template must be a single"));
}

/* The line numbers of the warnings, each followed by a colon. */
static struct bytes warned_lines(const char *yaml)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1000};
    CLEANUP(buffer_done) struct buffer warnings = {.cap = 1000};
    static uint8_t lines[100];
    size_t len = 0;
    struct bytes line;
    struct why why;

    tap_equal(yaml_json(bytes_text(yaml), &json, &warnings, &why), 0);
    mapping_find_repeats(buffer_view(&json), &warnings);
    for (struct bytes rest = buffer_view(&warnings);
         bytes_split(&rest, '\n', &line);
         len += 2) {
        memcpy(lines + len, line.data, 2);
    }
    return bytes_of(lines, len);
}

TAP_CASE(a_tag_that_does_not_fit_is_ignored_with_a_warning)
{
    const char *yaml = "- !!int 0x1F\n- !!bool maybe\n- !!binary YQ==\n"
                       "- !!set {a}\n- !!omap [a: 1]\n- !!str [a]\n"
                       "- !<tag:example.com,2000:a> 1\n- !Ref A: b\n- !!int 1";

    tap_equal_text(read_yaml(yaml),
                   "['0x1F','maybe','YQ==',{'a':null},[{'a':1}],['a'],'1',"
                   "{'A':'b'},1]");
    tap_equal_text(warned_lines(yaml), "1:2:3:4:5:6:7:8:");
}

TAP_CASE(values_that_differ_in_yaml_1_1_stay_text_with_a_warning)
{
    tap_equal_text(read_yaml("[yes, Off, 0755, 0x1F, 1_000, 1:30, +1]"),
                   "['yes','Off','0755','0x1F','1_000','1:30','+1']");
    tap_equal_text(
        warned_lines("[yes,\nOff,\n0755,\n0x1F,\n1_000,\n1:30,\n+1]"),
        "1:2:3:4:5:6:7:");
    tap_equal_text(warned_lines("['yes', !Ref No, N, none, 089, 10, 1.2.3]"),
                   "");
    tap_equal_text(warned_lines("Settings: {history: no}\nName: no"), "2:");
}

TAP_CASE(a_repeated_key_gets_a_warning_unless_it_overrides_a_merge)
{
    tap_equal_text(warned_lines("a: {a: 1}\nb:\n- c: 1\n  'c': 2\na: 3"),
                   "4:5:");
    tap_equal_text(warned_lines("[{<<: {a: 1}, a: 2}, {a: 3}]"), "");
    tap_equal_text(warned_lines("<<: {a: 1}\n<<: {b: 2}"), "2:");
}

TAP_MAIN()
