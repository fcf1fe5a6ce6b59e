/* SPDX-License-Identifier: Apache-2.0 */
/* Every unit both ways, and the edges of 64 bits. */
#include "base/input/duration.h"

#include "tests/lib/tap.h"

static void expect(const char *text, uint64_t ms)
{
    uint64_t found = 7;

    tap_check(duration_parse(bytes_text(text), &found));
    tap_equal(found, ms);
}

static void expect_refused(const char *text)
{
    uint64_t found = 7;

    tap_check(!duration_parse(bytes_text(text), &found));
    tap_equal(found, 7);
}

static void expect_printed(uint64_t ms, const char *text)
{
    char found[DURATION_TEXT_BYTES_MAX];

    duration_print(ms, found);
    tap_equal_text(bytes_text(found), text);
}

TAP_CASE(duration_reads_each_unit)
{
    expect("500ms", 500);
    expect("15s", 15000);
    expect("5min", 300000);
    expect("24h", 86400000);
    expect("30d", UINT64_C(2592000000));
    expect("0s", 0);
    expect("0", 0);
}

TAP_CASE(duration_refuses_a_number_without_its_unit)
{
    expect_refused("15");
    expect_refused("");
    expect_refused("s");
}

TAP_CASE(duration_refuses_what_it_does_not_know)
{
    expect_refused("15M");
    expect_refused("1mo");
    expect_refused("1y");
    expect_refused("-1s");
    expect_refused("1,5s");
    expect_refused("1.s");
    expect_refused(".5s");
    expect_refused("1.5.5s");
    expect_refused("0.5ms");
    expect_refused("1h30");
    expect_refused("30m1h");
    expect_refused("1s1s");
    expect_refused("1 000s");
    expect_refused("213503982334d23h");
}

TAP_CASE(duration_reads_common_spellings)
{
    expect("90m", 5400000);
    expect("1.5h", 5400000);
    expect("1h30m0s", 5400000);
    expect("1 hour 30 minutes", 5400000);
    expect("5400sec", 5400000);
    expect("1h29m59.5s500ms", 5400000);
    expect("2w", 1209600000);
    expect_printed(1209600000, "14d");
}

TAP_CASE(duration_refuses_what_64_bits_do_not_hold)
{
    expect("213503982334d", UINT64_C(213503982334) * 86400000);
    expect_refused("213503982335d");
    expect_refused("18446744073709551616ms");
}

TAP_CASE(duration_prints_the_largest_unit_that_divides)
{
    expect_printed(0, "0");
    expect_printed(1, "1ms");
    expect_printed(1001, "1001ms");
    expect_printed(90000, "90s");
    expect_printed(120000, "2min");
    expect_printed(7200000, "2h");
    expect_printed(86400000, "1d");
}

TAP_MAIN()
