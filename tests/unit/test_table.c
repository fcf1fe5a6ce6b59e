/* SPDX-License-Identifier: Apache-2.0 */
/* Tables for a terminal. */
#include "src/cli/inspect/table.h"

#include "tests/lib/tap.h"

static void expect(struct table *t, const char *text)
{
    struct buffer out = {.cap = 4096};

    table_render(t, &out);
    tap_equal_text(buffer_view(&out), text);
    buffer_done(&out);
    table_free(t);
}

TAP_CASE(columns_are_aligned_and_no_line_ends_with_a_space)
{
    struct table *t = table_new((const char *[]){"NAME", ">N", "NOTE", NULL});

    table_text(t, bytes_text("caf\xc3\xa9s"));
    table_printf(t, "%d", 100);
    table_text(t, bytes_text(""));
    table_text(t, bytes_text("\xe6\x97\xa5"));
    table_printf(t, "%d", 7);
    table_text(t, bytes_text("a long one"));
    expect(t,
           "NAME     N  NOTE\n"
           "caf\xc3\xa9s  100  -\n"
           "\xe6\x97\xa5       7  a long one\n");
}

TAP_CASE(control_characters_are_escaped)
{
    struct table *t = table_new((const char *[]){"", "", NULL});

    table_value(t, bytes_text("\"a\\n\\u001b[2J\\t\\u0000b\""));
    table_text(t, bytes_text("\xff"));
    expect(t, "a\\u000a\\u001b[2J\\u0009\\u0000b  \\xff\n");
}

TAP_CASE(json_values_become_cells)
{
    struct table *t = table_new((const char *[]){"", NULL});

    table_value(t, bytes_text("null"));
    table_value(t, bytes_text("[\"a\",2]"));
    table_size(t, bytes_of(NULL, 0));
    table_size(t, bytes_text("\"2048\""));
    table_duration(t, bytes_text("\"soon\""));
    table_time(t, bytes_text("1500"));
    table_age(t, bytes_text("1000"), 3500);
    table_age(t, bytes_text("4000"), 3500);
    expect(t, "-\na,2\n-\n2.0K\nsoon\n1970-01-01T00:00:01.500Z\n2.5s\n0ms\n");
}

TAP_CASE(sizes_and_durations_change_their_unit_at_each_boundary)
{
    char room[TABLE_WORD_BYTES];

#define SIZE(n, text) tap_equal_text(bytes_text(table_size_text(n, room)), text)
#define SPAN(n, text) \
    tap_equal_text(bytes_text(table_duration_text(n, room)), text)
    SIZE(0, "0B");
    SIZE(1023, "1023B");
    SIZE(1536, "1.5K");
    SIZE(10240, "10K");
    SIZE(UINT64_MAX, "15E");
    SPAN(999, "999ms");
    SPAN(1000, "1.0s");
    SPAN(59999, "59s");
    SPAN(65000, "1m05s");
    SPAN(3600000, "1h00m");
    SPAN(90000000, "1d01h");
}

TAP_MAIN()
