/* SPDX-License-Identifier: Apache-2.0 */
/* Fields as offsets, in pieces, and the check of raw lines. */
#include "proto/http/http_head.h"

#include "tests/lib/tap.h"

#include <stdio.h>

#define HEAD_MAX 4096

static llhttp_t parser;

static llhttp_errno_t feed(const char *text)
{
    struct bytes part = bytes_text(text);

    return http_head_execute(&parser, &part);
}

static void begin(struct http_head *h)
{
    static const llhttp_settings_t settings = {
        .on_header_field = http_head_on_name,
        .on_header_value = http_head_on_value,
        .on_header_value_complete = http_head_on_value_end,
        .on_headers_complete = http_head_on_end,
    };

    llhttp_init(&parser, HTTP_REQUEST, &settings);
    parser.data = h;
    tap_equal(feed("GET / HTTP/1.1\r\n"), HPE_OK);
}

/* Keep "A: bc\r\n", split within the value. */
static void keep_field(const char *name, const char *value)
{
    char piece[256];
    int half = (int)strlen(value) / 2;

    snprintf(piece, sizeof(piece), "%s: %.*s", name, half, value);
    tap_equal(feed(piece), HPE_OK);
    tap_equal(feed(value + half), HPE_OK);
    tap_equal(feed("\r\n"), HPE_OK);
}

TAP_CASE(fields_are_found_by_name_in_any_case_and_trimmed)
{
    static struct http_head h;
    struct bytes name;
    struct bytes value;
    size_t i = 0;

    http_head_init(&h, HEAD_MAX);
    begin(&h);
    keep_field("Host", "localhost");
    keep_field("X-Key", " a b \t");
    keep_field("x-key", "c");
    tap_equal(feed("\r\n"), HPE_PAUSED);
    tap_equal(h.field_count, 3);
    tap_equal_text(http_head_find(&h, "host"), "localhost");
    tap_equal_text(http_head_find(&h, "X-KEY"), "a b");
    tap_check(http_head_find(&h, "x-ke").data == NULL);
    tap_equal(http_head_count(&h, "x-key"), 2);
    tap_equal(http_head_count(&h, "x-ke"), 0);
    tap_equal_text(http_head_at(&h, 2, &name), "c");
    tap_equal_text(name, "x-key");
    tap_check(http_head_next(&h, name, &i, &value) && i == 2);
    tap_equal_text(value, "a b");
    tap_check(http_head_next(&h, name, &i, &value) && i == 3);
    tap_equal_text(value, "c");
    tap_check(!http_head_next(&h, name, &i, &value));
    http_head_done(&h);
}

TAP_CASE(a_name_may_come_in_pieces_over_two_reads)
{
    static struct http_head h;
    struct bytes name;

    http_head_init(&h, HEAD_MAX);
    begin(&h);
    tap_equal(feed("Ho"), HPE_OK);
    tap_equal(feed("st:h\r\n"), HPE_OK);
    tap_equal_text(http_head_at(&h, 0, &name), "h");
    tap_equal_text(name, "Host");
    http_head_done(&h);
}

TAP_CASE(a_value_without_a_name_is_refused)
{
    static struct http_head h;

    http_head_init(&h, HEAD_MAX);
    begin(&h);
    tap_equal(http_head_on_value(&parser, "b", 1), HPE_USER);
    keep_field("a", "b");
    tap_equal(http_head_on_value_end(&parser), 0);
    tap_equal(http_head_on_value(&parser, "b", 1), HPE_USER);
    http_head_done(&h);
}

TAP_CASE(there_is_room_for_64_fields)
{
    static struct http_head h;

    http_head_init(&h, HEAD_MAX);
    begin(&h);
    for (int i = 0; i < HTTP_HEAD_FIELDS_MAX; i++) {
        keep_field("a", "b");
    }
    tap_equal(feed("a: b\r\n"), HPE_USER);
    tap_check(h.crowded);
    tap_equal_text(bytes_text(llhttp_get_error_reason(&parser)),
                   "too many header fields");
    http_head_clear(&h);
    begin(&h);
    keep_field("c", "d");
    tap_check(!h.crowded);
    tap_equal(h.field_count, 1);
    tap_check(http_head_find(&h, "a").data == NULL);
    http_head_done(&h);
}

TAP_CASE(tokens_are_found_in_lists_over_several_fields)
{
    static struct http_head h;

    http_head_init(&h, HEAD_MAX);
    begin(&h);
    keep_field("Connection", "keep-alive,\tUpgrade ");
    keep_field("connection", "TE");
    tap_check(http_head_has_token(&h, "connection", "upgrade"));
    tap_check(http_head_has_token(&h, "connection", "keep-alive"));
    tap_check(http_head_has_token(&h, "connection", "te"));
    tap_check(!http_head_has_token(&h, "connection", "keep"));
    tap_check(!http_head_has_token(&h, "connection", ""));
    tap_check(!http_head_has_token(&h, "upgrade", "upgrade"));
    http_head_done(&h);
}

static bool lines_accept(const char *text, size_t len)
{
    uint8_t whole = 0;
    uint8_t cut = 0;
    bool accepted = http_head_lines(&whole, bytes_of(text, len)) == NULL;
    bool bytewise = true;

    for (size_t i = 0; i < len && bytewise; i++) {
        bytewise = http_head_lines(&cut, bytes_of(text + i, 1)) == NULL;
    }
    tap_equal(accepted, bytewise);
    tap_check(!accepted || whole == cut);
    return accepted;
}

TAP_CASE(lines_end_with_both_characters_and_begin_with_none_that_fold)
{
    tap_check(lines_accept("a b\r\nc\td\r\n\r\n", 12));
    tap_check(lines_accept("a\r", 2));
    tap_check(!lines_accept("a\n", 2));
    tap_check(!lines_accept("\n", 1));
    tap_check(!lines_accept("a\rb", 3));
    tap_check(!lines_accept("a\r\r\n", 4));
    tap_check(!lines_accept("a\r\n\n", 4));
    tap_check(!lines_accept("a\r\n b", 5));
    tap_check(!lines_accept("a\r\n\tb", 5));
}

TAP_CASE(control_characters_are_refused_and_bytes_outside_ascii_are_not)
{
    for (unsigned byte = 0; byte < 256; byte++) {
        char text[] = {'a', (char)byte, '\r', '\n'};
        bool allowed = (byte >= 0x20 && byte != 0x7f) || byte == '\t';

        tap_equal(lines_accept(text, sizeof(text)), allowed);
    }
    /* Among many, at every place. */
    for (unsigned byte = 0; byte < 256; byte++) {
        bool allowed = (byte >= 0x20 && byte != 0x7f) || byte == '\t';

        for (size_t i = 1; i < 20; i++) {
            char text[21];

            memset(text, i % 2 == 0 ? ' ' : '~', sizeof(text));
            text[0] = 'a';
            text[i] = (char)byte;
            tap_equal(lines_accept(text, sizeof(text)), allowed);
        }
    }
}

TAP_CASE(names_that_share_a_slot_are_told_apart)
{
    struct http_head h;
    struct bytes value;
    size_t i = 0;

    http_head_init(&h, HEAD_MAX);
    begin(&h);
    tap_equal(http_head_slot(bytes_text("a-1-z")),
              http_head_slot(bytes_text("A-2-Z")));
    tap_equal(feed("a-1-z: p\r\nA-2-Z: q\r\nb: r\r\n"
                   "A-1-Z: s\r\n\r\n"),
              HPE_PAUSED);
    tap_equal_text(http_head_find(&h, "a-2-z"), "q");
    tap_check(http_head_find(&h, "a-3-z").data == NULL);
    tap_equal(http_head_count(&h, "a-1-z"), 2);
    tap_check(http_head_next(&h, bytes_text("a-1-z"), &i, &value));
    tap_equal_text(value, "p");
    tap_check(http_head_next(&h, bytes_text("a-1-z"), &i, &value));
    tap_equal_text(value, "s");
    tap_check(!http_head_next(&h, bytes_text("a-1-z"), &i, &value));
    http_head_done(&h);
}

TAP_MAIN()
