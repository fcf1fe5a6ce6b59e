/* SPDX-License-Identifier: Apache-2.0 */
/* Plain bytes pass a block at a time up to the next special one; escapes and
 * UTF-8 are checked on the way to the end, so that no byte is read twice. */
#include "proto/json/json_string.h"

#include "base/check.h"
#include "base/inlining.h"
#include "base/text.h"

/* What the letter of a two-character escape stands for; 0: no such escape. */
static const uint8_t escape_meaning[256] = {
    ['"'] = '"',
    ['\\'] = '\\',
    ['/'] = '/',
    ['b'] = '\b',
    ['f'] = '\f',
    ['n'] = '\n',
    ['r'] = '\r',
    ['t'] = '\t',
};

/* The letter that a control character is escaped with; 0: as \u00XX. */
static const uint8_t escape_letter[0x20] = {
    ['\b'] = 'b',
    ['\f'] = 'f',
    ['\n'] = 'n',
    ['\r'] = 'r',
    ['\t'] = 't',
};

static inline int byte_at(struct bytes text, size_t at)
{
    return at < text.len ? text.data[at] : -1;
}

/* Marks quotes, backslashes and control characters. */
static inline unsigned marks_ascii_special(byte_block block)
{
    return json_string_special(block) & ~byte_block_marks(block);
}

static inline unsigned marks_special(byte_block block, bool utf8)
{
    return utf8 ? marks_ascii_special(block) : json_string_special(block);
}

/* The marks of the block at `at`. The end of the text is marked too. */
static inline unsigned marks_from(struct bytes text, size_t at, bool utf8)
{
    size_t left = text.len - at;
    unsigned marks = 0;

    if (left >= BYTE_BLOCK_BYTES) {
        return marks_special(byte_block_at(text.data + at), utf8);
    }
    if (text.len < BYTE_BLOCK_BYTES) {
        return marks_special(byte_block_from(text, at), utf8);
    }
    marks = marks_special(
        byte_block_at(text.data + text.len - BYTE_BLOCK_BYTES), utf8);
    return (marks | 1U << BYTE_BLOCK_BYTES) >> (BYTE_BLOCK_BYTES - left);
}

/* How many bytes the UTF-8 sequence at `at` takes; 0: malformed. The second
 * byte's bounds exclude overlong forms, surrogates and what lies over U+10FFFF
 * (RFC 3629, 4). */
static size_t utf8_len(struct bytes text, size_t at)
{
    uint8_t lead = text.data[at];
    size_t len = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    uint8_t low = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
    uint8_t high = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;

    if (lead < 0xc2 || lead > 0xf4 || text.len - at < len ||
        text.data[at + 1] < low || text.data[at + 1] > high) {
        return 0;
    }
    for (size_t i = 2; i < len; i++) {
        if ((text.data[at + i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    return len;
}

/* The value of four hexadecimal digits, or -1. */
static int32_t hex4(struct bytes text, size_t at)
{
    uint64_t value;

    if (at + 4 > text.len ||
        !text_hex_u64(bytes_of(text.data + at, 4), &value)) {
        return -1;
    }
    return (int32_t)value;
}

static bool is_surrogate_high(int32_t unit)
{
    return unit >= 0xd800 && unit <= 0xdbff;
}

static bool is_surrogate_low(int32_t unit)
{
    return unit >= 0xdc00 && unit <= 0xdfff;
}

/* How many bytes the escape of a code unit, or of a pair of surrogates, takes
 * whose backslash is at `at`; 0: malformed. Half a pair is one unit (RFC 8259,
 * 8.2). */
static size_t escape_unit_len(struct bytes text, size_t at)
{
    int32_t unit = byte_at(text, at + 1) == 'u' ? hex4(text, at + 2) : -1;

    if (unit < 0) {
        return 0;
    }
    return is_surrogate_high(unit) && byte_at(text, at + 6) == '\\' &&
                   byte_at(text, at + 7) == 'u' &&
                   is_surrogate_low(hex4(text, at + 8))
               ? 12
               : 6;
}

/* The code point that such an escape of `len` bytes stands for. */
static uint32_t escape_unit_point(struct bytes inside, size_t at, size_t len)
{
    uint32_t point = (uint32_t)hex4(inside, at + 2);

    check(len != 0);
    if (len == 12) {
        point = 0x10000 + ((point - 0xd800) << 10) +
                ((uint32_t)hex4(inside, at + 8) - 0xdc00);
    }
    return point;
}

/* How many bytes the escape at `at` takes, of either kind; 0: malformed. */
static inline size_t escape_len(struct bytes text, size_t at)
{
    int letter = byte_at(text, at + 1);

    if (letter >= 0 && escape_meaning[letter] != 0) {
        return 2;
    }
    return escape_unit_len(text, at);
}

/* Write the character that an escape stands for and step over it. Returns how
 * many bytes it is. */
static size_t escape_decode(struct bytes inside, size_t *at, uint8_t out[4])
{
    size_t begin = *at;
    size_t len = escape_len(inside, begin);

    *at += len;
    return text_utf8_encode(len == 2 ? escape_meaning[inside.data[begin + 1]]
                                     : escape_unit_point(inside, begin, len),
                            out);
}

/* Skip blocks whose only escapes are those of quotes. An event is JSON within a
 * string, so it has many of those and few others. */
static inline size_t skip_quotes(struct bytes text,
                                 size_t at,
                                 bool utf8,
                                 bool *ret_escaped)
{
    for (; at + BYTE_BLOCK_BYTES <= text.len; at += BYTE_BLOCK_BYTES) {
        byte_block block = byte_block_at(text.data + at);
        unsigned marks = json_string_special(block);
        unsigned slashes;
        unsigned quotes;

        if (marks == 0) {
            continue;
        }
        marks &= utf8 ? ~byte_block_marks(block) : ~0U;
        slashes = byte_block_marks((byte_block)(block == '\\'));
        quotes = byte_block_marks((byte_block)(block == '"'));
        if (quotes != (uint16_t)(slashes << 1) || marks != (slashes | quotes)) {
            break;
        }
        *ret_escaped |= slashes != 0;
        /* A backslash in the last place begins the next block. */
        at -= slashes >> (BYTE_BLOCK_BYTES - 1);
    }
    return at;
}

INLINE_NEVER struct json_string_found json_string_scan(struct bytes text,
                                                       size_t at,
                                                       bool utf8)
{
    bool escaped = false;

    while (at < text.len) {
        size_t base = skip_quotes(text, at, utf8, &escaped);
        unsigned marks = marks_from(text, base, utf8);

        /* One block's marks serve all of its escapes and characters. */
        while (marks != 0) {
            size_t len = 0;
            int c;

            at = base + byte_block_first(marks);
            c = byte_at(text, at);
            if (c == '\\') {
                escaped = true;
                len = escape_len(text, at);
            } else if (c == '"') {
                return (struct json_string_found){at, escaped};
            } else if (c >= 0x80) {
                len = utf8_len(text, at);
            }
            if (len == 0) {
                return (struct json_string_found){0, false};
            }
            at += len;
            marks &= ~0U << (at - base);
        }
        at = at > base + BYTE_BLOCK_BYTES ? at : base + BYTE_BLOCK_BYTES;
    }
    return (struct json_string_found){0, false};
}

size_t json_string_end(struct bytes text, size_t at, bool *ret_escaped)
{
    struct json_string_found found = json_string_scan(text, at, false);

    if (found.escaped) {
        *ret_escaped = true;
    }
    return found.quote;
}

INLINE_NEVER bool json_string_unescape(struct bytes inside, struct buffer *out)
{
    uint8_t *begin = buffer_reserve(out, inside.len);
    size_t blocks_end = inside.len - smaller(inside.len, BYTE_BLOCK_BYTES - 1);
    uint8_t *to = begin;
    bool paired = true;
    size_t at = 0;

    if (begin == NULL) {
        return true;
    }
    for (;;) {
        /* A character is never longer than its escape, so there is room for a
         * whole block wherever one can be read. */
        if (__builtin_expect(at < blocks_end, 1)) {
            byte_block block = byte_block_at(inside.data + at);
            unsigned marks = byte_block_marks((byte_block)(block == '\\'));

            memcpy(to, &block, sizeof(block));
            if (marks == 0) {
                at += BYTE_BLOCK_BYTES;
                to += BYTE_BLOCK_BYTES;
                continue;
            }
            at += byte_block_first(marks);
            to += byte_block_first(marks);
        } else {
            while (at < inside.len && inside.data[at] != '\\') {
                *to++ = inside.data[at++];
            }
            if (at >= inside.len) {
                break;
            }
        }
        *to = escape_meaning[inside.data[at + 1]];
        if (__builtin_expect(*to != 0, 1)) {
            to++;
            at += 2;
        } else {
            size_t len = escape_unit_len(inside, at);
            uint32_t point = escape_unit_point(inside, at, len);

            paired &= point < 0xd800 || point > 0xdfff;
            to += text_utf8_encode(point, to);
            at += len;
        }
    }
    buffer_advance(out, (size_t)(to - begin));
    return paired;
}

bool json_string_equal(struct bytes inside, struct bytes text)
{
    size_t at = 0;

    while (at < inside.len) {
        uint8_t piece[4] = {inside.data[at]};
        size_t len = 1;
        struct bytes head;

        if (piece[0] == '\\') {
            len = escape_decode(inside, &at, piece);
        } else {
            at++;
        }
        if (!bytes_take(&text, len, &head) ||
            !bytes_equal(head, bytes_of(piece, len))) {
            return false;
        }
    }
    return text.len == 0;
}

/* Write one special byte as an escape; returns 2 or 6. */
static size_t escape_write(uint8_t byte, uint8_t *to)
{
    static const char hex[] = "0123456789abcdef";
    uint8_t letter = byte < 0x20 ? escape_letter[byte] : byte;

    to[0] = '\\';
    if (letter != 0) {
        to[1] = letter;
        return 2;
    }
    memcpy(to + 1, "u00", 3);
    to[4] = (uint8_t)hex[byte >> 4];
    to[5] = (uint8_t)hex[byte & 0xf];
    return 6;
}

/* Escaping works through a piece on the stack, big enough for the worst that
 * its bytes can become, so that the buffer is asked once a piece. */
#define PIECE_BYTES 256
#define PIECE_ESCAPED_BYTES_MAX (6 * PIECE_BYTES + BYTE_BLOCK_BYTES)

static size_t escape_piece(struct bytes piece, uint8_t *to)
{
    size_t at = 0;
    size_t len = 0;

    while (at < piece.len) {
        uint8_t byte = piece.data[at];

        if (at + BYTE_BLOCK_BYTES <= piece.len) {
            byte_block block = byte_block_at(piece.data + at);
            unsigned marks = marks_ascii_special(block);

            memcpy(to + len, &block, sizeof(block));
            if (marks == 0) {
                at += BYTE_BLOCK_BYTES;
                len += BYTE_BLOCK_BYTES;
                continue;
            }
            at += byte_block_first(marks);
            len += byte_block_first(marks);
        } else if (byte >= 0x20 && byte != '"' && byte != '\\') {
            to[len++] = piece.data[at++];
            continue;
        }
        len += escape_write(piece.data[at++], to + len);
    }
    return len;
}

void json_string_escape(struct bytes text, struct buffer *out)
{
    uint8_t escaped[PIECE_ESCAPED_BYTES_MAX];

    for (size_t at = 0; at < text.len; at += PIECE_BYTES) {
        size_t left = text.len - at;
        size_t len = escape_piece(
            bytes_of(text.data + at, left < PIECE_BYTES ? left : PIECE_BYTES),
            escaped);

        check(len <= 6 * PIECE_BYTES);
        buffer_append(out, bytes_of(escaped, len));
    }
}
