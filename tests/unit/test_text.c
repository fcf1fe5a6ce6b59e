/* SPDX-License-Identifier: Apache-2.0 */
/* The text forms: what is printed is read back, and nothing else is read. */
#include "base/splitmix.h"
#include "base/text.h"
#include "tests/lib/tap.h"

#include <stdio.h>

static bool decimal(const char *text, uint64_t *ret)
{
    return text_decimal(bytes_text(text), ret);
}

TAP_CASE(decimals_are_read_up_to_the_largest)
{
    uint64_t value;

    tap_check(decimal("0", &value));
    tap_equal(value, 0);
    tap_check(decimal("007", &value));
    tap_equal(value, 7);
    tap_check(decimal("18446744073709551615", &value));
    tap_check(value == UINT64_MAX);
}

TAP_CASE(decimals_over_the_largest_or_with_anything_else_are_refused)
{
    uint64_t value = 42;

    tap_check(!decimal("18446744073709551616", &value));
    tap_check(!decimal("99999999999999999999", &value));
    tap_check(!decimal("100000000000000000000", &value));
    tap_check(!decimal("", &value));
    tap_check(!decimal("+1", &value));
    tap_check(!decimal("-1", &value));
    tap_check(!decimal(" 1", &value));
    tap_check(!decimal("1 ", &value));
    tap_check(!decimal("1a", &value));
    tap_check(!decimal("1/", &value));
    tap_check(!decimal("1:", &value));
    tap_equal(value, 42);
}

TAP_CASE(hexadecimals_are_read_in_either_case)
{
    uint64_t value;

    tap_check(text_hex_u64(bytes_text("0"), &value));
    tap_equal(value, 0);
    tap_check(text_hex_u64(bytes_text("00ffAB09"), &value));
    tap_equal(value, 0xffab09);
    tap_check(text_hex_u64(bytes_text("ffffffffffffffff"), &value));
    tap_check(value == UINT64_MAX);
}

TAP_CASE(other_hexadecimals_are_refused)
{
    uint64_t value = 42;

    tap_check(!text_hex_u64(bytes_text(""), &value));
    tap_check(!text_hex_u64(bytes_text("0x1"), &value));
    tap_check(!text_hex_u64(bytes_text("g"), &value));
    tap_check(!text_hex_u64(bytes_text("G"), &value));
    tap_check(!text_hex_u64(bytes_text("@"), &value));
    tap_check(!text_hex_u64(bytes_text("00000000000000000"), &value));
    tap_equal(value, 42);
}

static void check_base64url(const char *bytes, size_t len, const char *text)
{
    char encoded[64];
    uint8_t decoded[64];
    size_t decoded_len = 99;

    tap_equal(text_base64url_len(len), strlen(text));
    text_base64url_encode(bytes_of(bytes, len), encoded);
    tap_equal_text(bytes_of(encoded, text_base64url_len(len)), text);

    tap_check(text_base64url_bytes_max(strlen(text)) >= len);
    tap_check(text_base64url_decode(bytes_text(text), decoded, &decoded_len));
    tap_check(
        bytes_equal(bytes_of(decoded, decoded_len), bytes_of(bytes, len)));
}

/* The vectors of RFC 4648, 10, without their padding. */
TAP_CASE(base64url_matches_the_vectors_of_its_rfc)
{
    check_base64url("", 0, "");
    check_base64url("f", 1, "Zg");
    check_base64url("fo", 2, "Zm8");
    check_base64url("foo", 3, "Zm9v");
    check_base64url("foob", 4, "Zm9vYg");
    check_base64url("fooba", 5, "Zm9vYmE");
    check_base64url("foobar", 6, "Zm9vYmFy");
    check_base64url("\xff\xfe\xfb\xef", 4, "__777w");
    check_base64url("\0\0\0", 3, "AAAA");
}

static bool decodes(const char *text, const char *expected)
{
    uint8_t out[64];
    size_t len;

    return text_base64url_decode(bytes_text(text), out, &len) &&
           bytes_equal_text(bytes_of(out, len), expected);
}

TAP_CASE(base64_padding_and_the_plain_alphabet_are_accepted)
{
    tap_check(decodes("Zg==", "f"));
    tap_check(decodes("Zm8=", "fo"));
    tap_check(decodes("Zm9v", "foo"));
    tap_check(decodes("++//", "\xfb\xef\xff"));
    tap_check(decodes("--__", "\xfb\xef\xff"));
}

static bool is_base64(const char *text)
{
    uint8_t out[64];
    size_t len;

    return text_base64url_decode(bytes_text(text), out, &len);
}

TAP_CASE(broken_base64_is_refused)
{
    tap_check(!is_base64("Z"));
    tap_check(!is_base64("Zm9vZ"));
    tap_check(!is_base64("Zg="));
    tap_check(!is_base64("Zg==="));
    tap_check(!is_base64("Zm9v="));
    tap_check(!is_base64("Zm9v===="));
    tap_check(!is_base64("="));
    tap_check(!is_base64("===="));
    tap_check(!is_base64("Zg==Zg"));
    tap_check(!is_base64("Zm 9"));
    tap_check(!is_base64("Zm9\n"));
    tap_check(!is_base64("Zm9\xff"));
}

TAP_CASE(base64_with_bits_left_over_is_refused)
{
    tap_check(is_base64("Zg"));
    tap_check(!is_base64("Zh"));
    tap_check(is_base64("Zm8"));
    tap_check(!is_base64("Zm9"));
}

static bool utf8(const char *text)
{
    return text_utf8_valid(bytes_text(text));
}

TAP_CASE(well_formed_utf8_is_valid_at_the_edges_of_each_length)
{
    tap_check(text_utf8_valid(bytes_of(NULL, 0)));
    tap_check(text_utf8_valid(bytes_of("\0", 1)));
    tap_check(utf8("plain text of more than eight bytes"));
    tap_check(utf8("\x7f"));
    tap_check(utf8("\xc2\x80"));
    tap_check(utf8("\xdf\xbf"));
    tap_check(utf8("\xe0\xa0\x80"));
    tap_check(utf8("\xed\x9f\xbf"));
    tap_check(utf8("\xee\x80\x80"));
    tap_check(utf8("\xef\xbf\xbf"));
    tap_check(utf8("\xf0\x90\x80\x80"));
    tap_check(utf8("\xf4\x8f\xbf\xbf"));
}

TAP_CASE(overlong_forms_surrogates_and_what_is_past_the_end_are_invalid)
{
    tap_check(!utf8("\xc0\x80"));
    tap_check(!utf8("\xc1\xbf"));
    tap_check(!utf8("\xe0\x9f\xbf"));
    tap_check(!utf8("\xf0\x8f\xbf\xbf"));
    tap_check(!utf8("\xed\xa0\x80"));
    tap_check(!utf8("\xed\xbf\xbf"));
    tap_check(!utf8("\xf4\x90\x80\x80"));
    tap_check(!utf8("\xf5\x80\x80\x80"));
    tap_check(!utf8("\xff"));
}

TAP_CASE(cut_and_stray_utf8_bytes_are_invalid)
{
    tap_check(!utf8("\x80"));
    tap_check(!utf8("\xbf"));
    tap_check(!utf8("\xc3"));
    tap_check(!utf8("\xc3("));
    tap_check(!utf8("\xe2\x82"));
    tap_check(!utf8("\xe2\x82("));
    tap_check(!utf8("\xf0\x9f\x98"));
    tap_check(!utf8("\xf0\x9f\x98\xc0"));
    tap_check(!utf8("12345678\xff"));
    tap_check(!utf8("123456\xff"));
}

static bool valid_by_characters(struct bytes text)
{
    while (text.len > 0 && text_utf8_len(text) > 0) {
        text = bytes_from(text, text_utf8_len(text));
    }
    return text.len == 0;
}

TAP_CASE(utf8_is_judged_alike_at_every_place_of_a_block)
{
    static const uint8_t edges[] = "a\x80\x8f\x90\x9f\xa0\xbf\xc1\xc2\xdf\xe0"
                                   "\xed\xef\xf0\xf4\xf5";

    for (unsigned picks = 0; picks <= 0xffff; picks++) {
        for (size_t at = 0; at <= 32; at += at == 0 || at == 17 ? 11 : 1) {
            uint8_t text[56];

            memset(text, 'x', sizeof(text));
            for (size_t i = 0; i < 4; i++) {
                text[at + i] = edges[picks >> 4 * i & 15];
            }
            for (size_t len = at + 4; len <= at + 24; len += 20) {
                tap_equal(text_utf8_valid(bytes_of(text, len)),
                          valid_by_characters(bytes_of(text, len)));
            }
        }
    }
}

TAP_CASE(a_time_is_read_as_it_was_printed)
{
    uint64_t random = 3;

    for (unsigned i = 0; i < 100000; i++) {
        uint64_t ms = splitmix_next(&random) % UINT64_C(253402300800000);
        char text[TEXT_TIME_LEN];
        uint64_t again = 0;

        text_time(ms, text);
        tap_check(text_time_parse(bytes_of(text, sizeof(text)), &again));
        tap_equal(again, ms);
    }
}

TAP_CASE(a_time_may_have_any_fraction_and_must_exist)
{
    static const struct {
        const char *text;
        uint64_t ms; /* 0: it is none */
    } times[] = {
        {"2026-01-31T12:00:01Z", UINT64_C(1769860801000)},
        {"2026-01-31T12:00:01.5Z", UINT64_C(1769860801500)},
        {"2026-01-31T12:00:01.0079999Z", UINT64_C(1769860801007)},
        {"2028-02-29T00:00:00Z", UINT64_C(1835395200000)},
        {"2026-02-29T00:00:00Z", 0},
        {"2026-00-01T00:00:00Z", 0},
        {"2026-13-01T00:00:00Z", 0},
        {"2026-01-00T00:00:00Z", 0},
        {"2026-01-31T24:00:00Z", 0},
        {"2026-01-31T12:00:60Z", UINT64_C(1769860859000)},
        {"2026-01-31T12:00:61Z", 0},
        {"1969-02-29T00:00:00Z", 0},
        {"2026-01-31T12:00:01.Z", 0},
        {"2026-01-31T12:00:01", 0},
        {"2026-01-31T12:00:01Zx", 0},
        {"2026-01-31 12:00:01Z", UINT64_C(1769860801000)},
        {"2026-01-31T12:00:01+01:00", UINT64_C(1769857201000)},
        {"", 0},
    };

    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
        uint64_t ms = 0;

        tap_equal(text_time_parse(bytes_text(times[i].text), &ms),
                  times[i].ms > 0);
        if (times[i].ms > 0) {
            tap_equal(ms, times[i].ms);
        }
    }
}

TAP_CASE(sixteen_bytes_print_as_a_uuid)
{
    const uint8_t id[16] = {0x01,
                            0x23,
                            0x45,
                            0x67,
                            0x89,
                            0xab,
                            0xcd,
                            0xef,
                            0x00,
                            0x11,
                            0x22,
                            0x33,
                            0x44,
                            0x55,
                            0x66,
                            0xff};
    char out[TEXT_UUID_LEN];

    text_uuid(id, out);

    tap_equal_text(bytes_of(out, sizeof(out)),
                   "01234567-89ab-cdef-0011-2233445566ff");
}

TAP_CASE(only_the_full_form_is_a_uuid)
{
    static const char *const others[] = {
        "",
        "01234567-89ab-cdef-0011-2233445566f",
        "01234567-89ab-cdef-0011-2233445566fff",
        "01234567-89ab-cdef-0011-2233445566fg",
        "0123456789-ab-cdef-0011-2233445566ff",
    };

    tap_check(text_is_uuid(bytes_text("01234567-89ab-CDEF-0011-2233445566ff")));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        tap_check(!text_is_uuid(bytes_text(others[i])));
    }
}

static uint64_t size_of(const char *text)
{
    uint64_t size = 0;

    tap_check(text_size(bytes_text(text), &size));
    return size;
}

TAP_CASE(sizes_are_read_with_their_unit)
{
    tap_equal(size_of("0"), 0);
    tap_equal(size_of("123"), 123);
    tap_equal(size_of("64K"), 65536);
    tap_equal(size_of("64k"), 65536);
    tap_equal(size_of("64kB"), 65536);
    tap_equal(size_of("64Ki"), 65536);
    tap_equal(size_of("64 KiB"), 65536);
    tap_equal(size_of("65536B"), 65536);
    tap_equal(size_of("1.5M"), 1572864);
    tap_equal(size_of("0.5K"), 512);
    tap_equal(size_of("1.125K"), 1152);
    tap_equal(size_of("2G"), INT64_C(2) << 30);
    tap_equal(size_of("1T"), INT64_C(1) << 40);
    tap_check(size_of("18446744073709551615") == UINT64_MAX);
    tap_check(size_of("16777215T") == UINT64_C(16777215) << 40);
}

TAP_CASE(other_sizes_are_refused)
{
    static const char *const wrong[] = {
        "",
        "K",
        ".5K",
        "1.K",
        "1.5",
        "1.5.5K",
        "1.1234K",
        "1iB",
        "1KBB",
        "1.5B",
        "1 0K",
        "-1K",
        "1P",
        "16777216T",
        "18446744073709551616",
        ".",
        "1.K5",
    };
    uint64_t size = 42;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        if (text_size(bytes_text(wrong[i]), &size)) {
            printf("# '%s' was read\n", wrong[i]);
        }
        tap_equal(size, 42);
    }
}

TAP_CASE(a_word_has_letters_digits_and_the_listed_others)
{
    tap_check(text_is_word(bytes_text("azAZ09._"), "._"));
    tap_check(!text_is_word(bytes_text("a-b"), "._"));
    tap_check(!text_is_word(bytes_text(""), "._"));
    tap_check(!text_is_word(bytes_of("a", 2), "._"));
    for (const char *c = "/:@[`{\xc1"; *c != '\0'; c++) {
        tap_check(!text_is_word(bytes_of(c, 1), ""));
    }
}

TAP_CASE(text_writes_hexadecimal_digits_in_lower_case_and_no_more)
{
    char out[] = "......";

    text_hex_digits(0xab0c, 3, out);
    tap_equal_text(bytes_text(out), "b0c...");
    text_hex(bytes_of("\x01\xfe", 2), out);
    tap_equal_text(bytes_text(out), "01fe..");
}

TAP_CASE(text_is_made_of_the_allowed_characters_and_never_of_a_nul)
{
    tap_check(text_is_made_of(bytes_text("abba"), "ab"));
    tap_check(text_is_made_of(bytes_text(""), "ab"));
    tap_check(!text_is_made_of(bytes_text("abc"), "ab"));
    tap_check(!text_is_made_of(bytes_of("a", 2), "ab"));
}

TAP_CASE(text_takes_only_an_exact_prefix)
{
    struct bytes rest = bytes_text("Key:value");

    tap_check(text_starts_nocase(rest, "kEY:"));
    tap_check(!text_starts_nocase(rest, "key:values"));
    tap_check(!text_take_prefix(&rest, "key:"));
    tap_check(text_take_prefix(&rest, "Key:"));
    tap_equal_text(rest, "value");
}

TAP_CASE(text_copy_cuts_what_does_not_fit)
{
    char out[4];

    text_copy(bytes_of("abcdef", 2), out, sizeof(out));
    tap_equal_text(bytes_text(out), "ab");
    text_copy(bytes_text("abcdef"), out, sizeof(out));
    tap_equal_text(bytes_text(out), "abc");
    text_copy(bytes_of(NULL, 0), out, sizeof(out));
    tap_equal_text(bytes_text(out), "");
}

TAP_MAIN()
