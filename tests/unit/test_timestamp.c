/* SPDX-License-Identifier: Apache-2.0 */
/* Days that are, days that are not, and both ends of the range. */
#include "base/input/timestamp.h"

#include "base/splitmix.h"
#include "base/text.h"
#include "tests/lib/tap.h"

#include <time.h>

static void expect(const char *text, uint64_t seconds)
{
    uint64_t found = 7;

    tap_check(timestamp_parse(bytes_text(text), &found));
    tap_equal(found, seconds * 1000);
}

static void expect_refused(const char *text)
{
    uint64_t found = 7;

    tap_check(!timestamp_parse(bytes_text(text), &found));
    tap_equal(found, 7);
}

TAP_CASE(timestamp_reads_a_day_a_second_and_unix_seconds)
{
    expect("2026-01-31", 1769817600);
    expect("2026-01-31T12:00:01Z", 1769860801);
    expect("1769860801", 1769860801);
    expect("1970-01-01", 0);
    expect("0", 0);
    expect("1969-12-31T16:00:00-08:00", 0);
}

TAP_CASE(timestamp_reads_the_last_second_and_no_later_one)
{
    expect("9999-12-31T23:59:59Z", UINT64_C(253402300799));
    expect("253402300799", UINT64_C(253402300799));
    expect_refused("253402300800");
}

TAP_CASE(timestamp_knows_which_days_there_are)
{
    expect("2028-02-29", 1835395200);
    expect_refused("2026-02-29");
    expect_refused("2026-02-30");
    expect_refused("2026-13-01");
    expect_refused("2026-01-31T24:00:00Z");
    expect_refused("2026-01-31T12:60:00Z");
    expect_refused("1969-02-29");
}

TAP_CASE(a_time_before_1970_is_the_beginning)
{
    expect("1969-12-31", 0);
    expect("1969-12-31T23:59:59.999Z", 0);
    expect("1970-01-01T00:00:00+01:00", 0);
    expect("0001-01-01T00:00:00Z", 0);
    expect("0001-01-01T00:00:00.0000000+14:00", 0);
    expect("0000-01-01T00:00:00+23:59", 0);
}

TAP_CASE(timestamp_refuses_other_forms)
{
    expect_refused("");
    expect_refused("tomorrow");
    expect_refused("2026-1-31");
    expect_refused("2026-01-31T12:00:00");
    expect_refused("2026-01-31T12:00:00+01:");
    expect_refused("-1");
}

TAP_CASE(timestamp_prints_seconds_and_milliseconds)
{
    char text[TIMESTAMP_TEXT_BYTES_MAX];

    timestamp_print(1769860801, text);
    tap_equal_text(bytes_text(text), "2026-01-31T12:00:01Z");
    timestamp_print_ms(UINT64_C(1769860801007), text);
    tap_equal_text(bytes_text(text), "2026-01-31T12:00:01.007Z");
}

TAP_CASE(timestamp_prints_what_the_system_does)
{
    uint64_t random = 7;

    for (unsigned i = 0; i < 100000; i++) {
        time_t seconds = (time_t)(splitmix_next(&random) % 253402300800);
        char expected[TIMESTAMP_TEXT_BYTES_MAX];
        char text[TIMESTAMP_TEXT_BYTES_MAX];
        struct tm fields;

        gmtime_r(&seconds, &fields);
        strftime(expected, sizeof(expected), "%Y-%m-%dT%H:%M:%SZ", &fields);
        timestamp_print((uint64_t)seconds, text);
        tap_check(strcmp(text, expected) == 0);
    }
}

TAP_CASE(timestamp_prints_any_number_without_harm)
{
    char text[TIMESTAMP_TEXT_BYTES_MAX];

    timestamp_print(UINT64_MAX, text);
    tap_equal_text(bytes_text(text), "9999-12-31T23:59:59Z");
}

TAP_CASE(a_full_time_may_have_a_space_and_an_offset)
{
    static const char *const same[] = {"1970-01-02T00:00:00Z",
                                       "1970-01-02 00:00:00.000000Z",
                                       "1970-01-02T00:00:00+00:00",
                                       "1970-01-02t00:00:00z",
                                       "1970-01-02T01:00:00 01:00",
                                       "1970-01-02 05:30:00+05:30",
                                       "1970-01-01T16:00:00-0800"};
    static const char *const wrong[] = {"",
                                        "1970-01-02T00:00:00",
                                        "1970-01-02T00:00:00.000",
                                        "1970-01-02T00:00:00+24:00",
                                        "1970-01-02T00:00:00+00:60"};
    uint64_t ms;

    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
        tap_check(text_time_parse(bytes_text(same[i]), &ms));
        tap_equal(ms, 86400000);
    }
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        tap_check(!text_time_parse(bytes_text(wrong[i]), &ms));
    }
}

TAP_MAIN()
