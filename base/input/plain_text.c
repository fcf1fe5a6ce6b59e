/* SPDX-License-Identifier: Apache-2.0 */
/* UTF-16 without a byte order mark is recognized by the NUL in its first
 * character: every format that weir reads starts with an ASCII character. */
#include "base/input/plain_text.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"

#define MARK "\xef\xbb\xbf"

const char *plain_text_encoding(struct bytes text)
{
    const uint8_t *b = text.data;

    if (text.len < 2 ||
        (b[0] != 0 && b[1] != 0 && !(b[0] == 0xff && b[1] == 0xfe) &&
         !(b[0] == 0xfe && b[1] == 0xff))) {
        return NULL;
    }
    if (text.len >= 4 && (b[0] == 0 && b[1] == 0) != (b[2] == 0 && b[3] == 0)) {
        return "UTF-32";
    }
    return b[0] == 0 && b[1] == 0 ? NULL : "UTF-16";
}

static bool take_unit(struct bytes *rest, bool big_endian, uint32_t *ret)
{
    uint16_t unit;

    if (!bytes_take_u16(rest, &unit)) {
        return false;
    }
    *ret = big_endian ? (uint16_t)(unit << 8 | unit >> 8) : unit;
    return true;
}

static bool take_point(struct bytes *rest, bool big_endian, uint32_t *ret)
{
    uint32_t low;

    if (!take_unit(rest, big_endian, ret)) {
        return false;
    }
    if (*ret < 0xd800 || *ret > 0xdfff) {
        return true;
    }
    if (*ret > 0xdbff || !take_unit(rest, big_endian, &low) || low < 0xdc00 ||
        low > 0xdfff) {
        return false;
    }
    *ret = 0x10000 + ((*ret - 0xd800) << 10) + (low - 0xdc00);
    return true;
}

static int from_utf16(struct bytes saved, struct buffer *ret, struct why *why)
{
    bool big_endian =
        saved.data[0] == 0 || bytes_starts_with(saved, bytes_text("\xfe\xff"));
    unsigned line = 1;

    buffer_init(ret, saved.len / 2 * 3);
    (void)buffer_reserve(ret, ret->cap);
    while (saved.len > 0) {
        uint8_t utf8[4];
        uint32_t point;

        if (!take_point(&saved, big_endian, &point)) {
            return why_set(why,
                           RC_UNSUPPORTED,
                           "line %u: the text starts as UTF-16 but is not "
                           "valid UTF-16; save it as UTF-8",
                           line);
        }
        line += point == '\n';
        buffer_append(ret, bytes_of(utf8, text_utf8_encode(point, utf8)));
    }
    return 0;
}

static bool holds(struct bytes text, char c)
{
    return text.len > 0 && memchr(text.data, c, text.len) != NULL;
}

static int append_lines(struct bytes text, struct buffer *out, struct why *why)
{
    /* A lone CR ends a line only in a text that has no LF. */
    char end = holds(text, '\n') ? '\n' : '\r';
    bool ends = bytes_ends_with(text, bytes_of(&end, 1));
    struct bytes line;

    (void)buffer_reserve(out, smaller(text.len, out->cap - out->len));
    for (unsigned number = 1; bytes_split(&text, end, &line); number++) {
        if (holds(line, '\0')) {
            return why_set(why,
                           RC_UNSUPPORTED,
                           "line %u: a NUL byte, so this is binary data or "
                           "partly UTF-16; save it as UTF-8 text",
                           number);
        }
        while (bytes_starts_with(line, bytes_text(MARK))) {
            line = bytes_from(line, strlen(MARK));
        }
        while (bytes_ends_with(line, bytes_text("\r"))) {
            line.len--;
        }
        buffer_append(out, line);
        buffer_text(out, text.len > 0 || ends ? "\n" : "");
    }
    return out->overflowed ? RC_TOO_LARGE : 0;
}

int plain_text_decode(struct bytes saved, struct buffer *out, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer utf8 = {0};
    const char *encoding = plain_text_encoding(saved);
    int rc;

    if (encoding == NULL) {
        return append_lines(saved, out, why);
    }
    if (strcmp(encoding, "UTF-16") != 0) {
        return why_set(
            why, RC_UNSUPPORTED, "the text is %s; save it as UTF-8", encoding);
    }
    rc = from_utf16(saved, &utf8, why);
    return rc != 0 ? rc : append_lines(buffer_view(&utf8), out, why);
}

/* The length of the invisible character at which `has` finds `text` to start
 * or end; 0 if there is none. */
static size_t invisible_len(struct bytes text,
                            uint8_t outermost,
                            bool (*has)(struct bytes text, struct bytes part))
{
    static const struct bytes others[] = {
        BYTES_LITERAL(MARK),
        BYTES_LITERAL("\xc2\xa0"),     /* no-break space */
        BYTES_LITERAL("\xe2\x80\x8b"), /* zero-width space */
    };

    if (outermost < 0x80) {
        return outermost <= ' ';
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (has(text, others[i])) {
            return others[i].len;
        }
    }
    return 0;
}

struct bytes plain_text_trim(struct bytes text)
{
    size_t len;

    while (text.len > 0 &&
           (len = invisible_len(text, text.data[0], bytes_starts_with)) > 0) {
        text = bytes_from(text, len);
    }
    while (text.len > 0 &&
           (len = invisible_len(
                text, text.data[text.len - 1], bytes_ends_with)) > 0) {
        text.len -= len;
    }
    return text;
}

bool plain_text_boolean(struct bytes word, bool *ret)
{
    static const char *const words[] = {
        "false", "true", "no", "yes", "off", "on"};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (bytes_equal_nocase(word, words[i])) {
            *ret = i % 2 == 1;
            return true;
        }
    }
    return false;
}
