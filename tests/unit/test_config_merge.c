/* SPDX-License-Identifier: Apache-2.0 */
/* The merge knows only the grammar, so the names here mean nothing. */
#include "src/config/settings/config_merge.h"

#include "base/cleanup.h"
#include "base/rc.h"
#include "tests/lib/tap.h"

static void merges(const char *first, const char *more, const char *expected)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1000};

    buffer_text(&text, first);
    tap_equal(config_merge(&text, bytes_text(more), "more", NULL), 0);
    tap_equal_text(buffer_view(&text), expected);
}

TAP_CASE(other_settings_and_comments_stay)
{
    merges("a = 1 # x", "", "a = 1 # x");
    merges("a = 1 # x", "b = 2 # y", "a = 1 # x\nb = 2 # y");
    merges("s { a = 1 }", "a = 2; t.a = 3", "s { a = 1 }\na = 2; t.a = 3");
}

TAP_CASE(a_setting_is_replaced_however_it_is_grouped)
{
    merges("s { a = 1; b = 2 }", "s.a = 3", "s {  b = 2 }\ns.a = 3");
    merges("s.t.a = [1,\n2]", "s { t { a 3 } }", "\ns { t { a 3 } }");
}

TAP_CASE(sections_with_the_same_title_become_one)
{
    merges("s { p \"x\" { a = 1; b = 2 } }",
           "c = 4; s.p x { b = 3; r y { a = 5 } } d = 6",
           "s { p \"x\" { a = 1; \n b = 3; r y { a = 5 } } }\nc = 4;  d = 6");
    merges("p x { a = 1 }", "p y { a = 2 }", "p x { a = 1 }\np y { a = 2 }");
}

TAP_CASE(a_repetition_is_left_for_the_loader_to_report)
{
    merges("a = 1", "a = 2; a = 3", "\na = 2; a = 3");
    merges("p x {}", "p x {a = 1} p x {a = 2}", "p x {\na = 1}\n p x {a = 2}");
}

TAP_CASE(a_mistake_names_its_line_and_changes_nothing)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1000};
    struct why why;

    buffer_text(&text, "a = 1");
    tap_equal(config_merge(&text, bytes_text("a = 2\n}"), "more", &why),
              RC_MALFORMED);
    tap_equal_text(bytes_text(why.text), "more:2: '}' has no matching '{'");
    tap_equal(text.len, 5);
}

TAP_MAIN()
