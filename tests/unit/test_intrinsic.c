/* SPDX-License-Identifier: Apache-2.0 */
/* What the functions of a template come to. JSON is written with ' for ". */
#include "src/config/template/intrinsic.h"

#include "src/config/template/parameter.h"
#include "tests/lib/tap.h"

#include <stdio.h>

static const char sections[] =
    "{'Parameters':{'P':{'Type':'String','Default':'p'},"
    "'L':{'Type':'CommaDelimitedList','Default':'a, b'}},"
    "'Mappings':{'M':{'p':{'k':['v']}}},"
    "'Conditions':{'Yes':{'Fn::Equals':[{'Ref':'P'},'p']},"
    "'No':{'Fn::Not':[{'Condition':'Yes'}]},"
    "'Both':{'Fn::And':[{'Condition':'Yes'},{'Condition':'No'}]},"
    "'One':{'Fn::Or':[{'Condition':'No'},{'Condition':'Yes'}]}},"
    "'Resources':{'R':{}}}";

static bool visit(void *context, struct template_entry *resource)
{
    (void)context;
    resource->state = TEMPLATE_TRUE;
    return true;
}

static bool attribute(void *context,
                      const struct template_entry *resource,
                      const char *name,
                      struct bytes at,
                      struct buffer *out)
{
    (void)context;
    (void)at;
    buffer_printf(out, "\"%s/%s\"", resource->id, name);
    return true;
}

static void swap(char *text, char from, char to)
{
    while ((text = strchr(text, from)) != NULL) {
        *text = to;
    }
}

/* Its value, or the complaint. */
static struct bytes value_of(const char *value)
{
    AUTO_FREE char *text = texts_string(bytes_text(sections));
    AUTO_FREE char *asked = texts_string(bytes_text(value));
    struct template t = {
        .host = {.stack = "s", .visit = visit, .attribute = attribute},
        .text = bytes_text(text),
        .file = ""};
    static struct why said;
    TEMPLATE_SCRATCH(out);

    swap(text, '\'', '"');
    swap(asked, '\'', '"');
    tap_check(template_open(&t) && parameter_check_all(&t));
    if (intrinsic_value(&t, bytes_text(asked), &out)) {
        buffer_u8(&out, 0);
        (void)snprintf(
            t.why.text, sizeof(t.why.text), "%s", (const char *)out.data);
    }
    said = t.why;
    swap(said.text, '"', '\'');
    template_done(&t);
    return bytes_text(said.text);
}

TAP_CASE(references_lead_to_parameters_mappings_and_resources)
{
    tap_equal_text(value_of("[{'Ref':'P'},{'Ref':'L'},{'Ref':'R'}]"),
                   "['p',['a','b'],'R/']");
    tap_equal_text(
        value_of("[{'Fn::GetAtt':'R.A.B'},{'Fn::GetAtt':['R','A.B']}]"),
        "['R/A.B','R/A.B']");
    tap_equal_text(value_of("{'Fn::FindInMap':['M',{'Ref':'P'},'k']}"),
                   "['v']");
    tap_equal_text(value_of("{'Ref':'Q'}"),
                   "there is no resource or parameter 'Q'");
}

TAP_CASE(sub_prefers_its_own_variables_and_leaves_what_is_escaped)
{
    tap_equal_text(
        value_of("{'Fn::Sub':'${P} ${R.A} ${!P} $ ${AWS::StackName}'}"),
        "'p R/A ${P} $ s'");
    tap_equal_text(value_of("{'Fn::Sub':['${P}',{'P':'${P}'}]}"), "'${P}'");
    tap_equal_text(value_of("{'Fn::Sub':'${P'}"),
                   "Fn::Sub: ${ has no closing }");
}

TAP_CASE(texts_are_split_joined_picked_and_encoded)
{
    tap_equal_text(value_of("{'Fn::Split':['--','a----b--']}"),
                   "['a','','b','']");
    tap_equal_text(value_of("{'Fn::Join':['-',['a',1,{'Ref':'P'}]]}"),
                   "'a-1-p'");
    tap_equal_text(value_of("{'Fn::Select':['1',{'Ref':'L'}]}"), "'b'");
    tap_equal_text(value_of("{'Fn::Base64':{'Ref':'P'}}"), "'cA=='");
    tap_equal_text(value_of("{'Fn::Select':[2,{'Ref':'L'}]}"),
                   "Fn::Select: the list has no item 2");
    tap_equal_text(value_of("{'Fn::Join':['-','a']}"),
                   "Fn::Join: expected a list");
    tap_equal_text(value_of("{'Fn::Split':['','a']}"),
                   "Fn::Split: expected a delimiter and a string");
}

TAP_CASE(only_the_branch_that_is_taken_is_worked_out)
{
    tap_equal_text(value_of("{'Fn::If':['One',1,{'Ref':'Q'}]}"), "1");
    tap_equal_text(value_of("{'Fn::If':['Both',{'Ref':'Q'},2]}"), "2");
}

TAP_CASE(no_value_takes_its_member_or_item_with_it)
{
    tap_equal_text(
        value_of("{'a':{'Ref':'AWS::NoValue'},'b':[{'Ref':'AWS::NoValue'},"
                 "1,{'Ref':'AWS::NoValue'}]}"),
        "{'b':[1]}");
}

TAP_MAIN()
