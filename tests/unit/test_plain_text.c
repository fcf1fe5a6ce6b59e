/* SPDX-License-Identifier: Apache-2.0 */
/* One text, saved in many ways. */
#include "base/input/plain_text.h"

#include "base/cleanup.h"
#include "tests/lib/tap.h"

#define MARK "\xef\xbb\xbf"
#define SAVED(literal) ((struct bytes)BYTES_LITERAL(literal))

static void expect(struct bytes saved, const char *text)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = strlen(text)};

    tap_equal(plain_text_decode(saved, &out, NULL), 0);
    tap_equal_text(buffer_view(&out), text);
}

static void expect_refusal(struct bytes saved, const char *words)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 100};
    struct why why;

    tap_equal(plain_text_decode(saved, &out, &why), RC_UNSUPPORTED);
    tap_check(strstr(why.text, words) != NULL);
}

TAP_CASE(a_clean_text_does_not_change)
{
    expect(bytes_of(NULL, 0), "");
    expect(SAVED("a"), "a");
    expect(SAVED("\n\n a \t\n\nb" MARK "\n\n"), "\n\n a \t\n\nb" MARK "\n\n");
    expect(SAVED("# caf\xe9\n"), "# caf\xe9\n");
}

TAP_CASE(every_line_end_becomes_lf)
{
    expect(SAVED("a\r\n\r\nb\r\n"), "a\n\nb\n");
    expect(SAVED("a\r\r\nb\nc"), "a\nb\nc");
    expect(SAVED("a\r\rb\r"), "a\n\nb\n");
    expect(SAVED("a\rb\n"), "a\rb\n");
}

TAP_CASE(a_byte_order_mark_is_dropped_at_the_start_of_any_line)
{
    expect(SAVED(MARK), "");
    expect(SAVED(MARK MARK "a\r\n" MARK "b"), "a\nb");
}

TAP_CASE(what_cannot_be_read_is_refused_with_its_encoding)
{
    expect_refusal(SAVED("\xff\xfe\0\0x\0\0\0"), "UTF-32");
    expect_refusal(SAVED("\0\0\xfe\xff\0\0\0x"), "UTF-32");
    expect_refusal(SAVED("x\0\0\0"), "UTF-32");
    expect_refusal(SAVED("\xff\xfex\0\r\0\n\0"), "UTF-16");
    expect_refusal(SAVED("\xfe\xff\0x\0\n"), "UTF-16");
    expect_refusal(SAVED("x\0\n\0"), "UTF-16");
    expect_refusal(SAVED("xy\nz\0\n\0"), "line 2: a NUL byte");
    expect_refusal(SAVED("\0\0\0\0"), "line 1: a NUL byte");
}

TAP_CASE(a_text_over_the_cap_is_too_large)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 2};

    tap_equal(plain_text_decode(SAVED("xy\r\n"), &out, NULL), RC_TOO_LARGE);
}

TAP_CASE(trim_removes_what_is_invisible_around_a_value)
{
    tap_equal_text(
        plain_text_trim(SAVED(MARK "\n x y\xc2\xa0\t\xe2\x80\x8b \r\n\n")),
        "x y");
    tap_equal_text(plain_text_trim(SAVED(MARK " \r")), "");
    tap_equal_text(plain_text_trim(SAVED("\xc3\xa0")), "\xc3\xa0");
}

TAP_CASE(a_boolean_has_any_letter_case)
{
    bool value = false;

    tap_check(plain_text_boolean(SAVED("True"), &value) && value);
    tap_check(plain_text_boolean(SAVED("FALSE"), &value) && !value);
    tap_check(plain_text_boolean(SAVED("Yes"), &value) && value);
    tap_check(plain_text_boolean(SAVED("off"), &value) && !value);
    tap_check(!plain_text_boolean(SAVED("tru"), &value));
    tap_check(!plain_text_boolean(SAVED(""), &value));
}

TAP_MAIN()
