/* SPDX-License-Identifier: Apache-2.0 */
/* Parsers read the whole text or fail; printers write a length known before. */
#include "base/text.h"

#include "base/byte_block.h"

#include <stdio.h>

#define TEXT_HEX_U64_LEN_MAX 16

bool text_decimal(struct bytes text, uint64_t *ret)
{
    uint64_t value = 0;

    if (text.len == 0) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        unsigned digit = text.data[i] - (unsigned)'0';

        if (digit > 9 || __builtin_mul_overflow(value, 10, &value) ||
            __builtin_add_overflow(value, digit, &value)) {
            return false;
        }
    }
    *ret = value;
    return true;
}

/* -1: not a hexadecimal digit. Comparisons would be mispredicted. */
static int hex_digit(uint8_t c)
{
    static const uint8_t plus_one[256] = {
        ['0'] = 1, 2,  3,  4,  5,  6,          7,  8,  9,  10, ['A'] = 11,
        12,        13, 14, 15, 16, ['a'] = 11, 12, 13, 14, 15, 16};

    return plus_one[c] - 1;
}

bool text_hex_u64(struct bytes text, uint64_t *ret)
{
    uint64_t value = 0;

    if (text.len == 0 || text.len > TEXT_HEX_U64_LEN_MAX) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        int digit = hex_digit(text.data[i]);

        if (digit < 0) {
            return false;
        }
        value = value << 4 | (unsigned)digit;
    }
    *ret = value;
    return true;
}

void text_hex_digits(uint64_t value, size_t count, char *out)
{
    for (; count > 0; value >>= 4) {
        out[--count] = "0123456789abcdef"[value & 15];
    }
}

void text_hex(struct bytes bytes, char *out)
{
    for (size_t i = 0; i < bytes.len; i++) {
        text_hex_digits(bytes.data[i], 2, out + 2 * i);
    }
}

bool text_is_word(struct bytes text, const char *others)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        uint8_t letter = c | 0x20;

        if ((letter < 'a' || letter > 'z') && (c < '0' || c > '9') &&
            (c == '\0' || strchr(others, c) == NULL)) {
            return false;
        }
    }
    return text.len > 0;
}

bool text_is_made_of(struct bytes text, const char *allowed)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == 0 || strchr(allowed, text.data[i]) == NULL) {
            return false;
        }
    }
    return true;
}

bool text_starts_nocase(struct bytes text, const char *prefix)
{
    struct bytes head;

    return bytes_take(&text, strlen(prefix), &head) &&
           bytes_equal_nocase(head, prefix);
}

bool text_take_prefix(struct bytes *rest, const char *prefix)
{
    struct bytes head;

    return bytes_starts_with(*rest, bytes_text(prefix)) &&
           bytes_take(rest, strlen(prefix), &head);
}

void text_copy(struct bytes text, char *out, size_t size)
{
    const char *start = text.len > 0 ? (const char *)text.data : "";

    (void)snprintf(out, size, "%.*s", (int)text.len, start);
}

size_t text_base64url_len(size_t byte_count)
{
    return byte_count / 3 * 4 + (byte_count % 3 * 4 + 2) / 3;
}

void text_base64url_encode(struct bytes bytes, char *out)
{
    static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                   "abcdefghijklmnopqrstuvwxyz0123456789-_";
    const uint8_t *at = bytes.data;
    size_t left = bytes.len;
    uint32_t bits;

    for (; left >= 3; at += 3, left -= 3) {
        bits = (uint32_t)at[0] << 16 | (uint32_t)at[1] << 8 | at[2];
        *out++ = alphabet[bits >> 18];
        *out++ = alphabet[bits >> 12 & 63];
        *out++ = alphabet[bits >> 6 & 63];
        *out++ = alphabet[bits & 63];
    }
    if (left > 0) {
        bits = (uint32_t)at[0] << 16 | (left > 1 ? (uint32_t)at[1] << 8 : 0);
        for (size_t i = 0; i <= left; i++) {
            out[i] = alphabet[bits >> (18 - 6 * i) & 63];
        }
    }
}

size_t text_base64url_bytes_max(size_t text_len)
{
    return text_len / 4 * 3 + text_len % 4;
}

/* In either alphabet; -1: no digit. Comparisons would be mispredicted. */
static int base64_digit(uint8_t c)
{
    static const uint8_t plus_one[256] = {
        ['+'] = 63, ['-'] = 63, ['/'] = 64, ['_'] = 64, ['0'] = 53, 54,
        55,         56,         57,         58,         59,         60,
        61,         62,         ['A'] = 1,  2,          3,          4,
        5,          6,          7,          8,          9,          10,
        11,         12,         13,         14,         15,         16,
        17,         18,         19,         20,         21,         22,
        23,         24,         25,         26,         ['a'] = 27, 28,
        29,         30,         31,         32,         33,         34,
        35,         36,         37,         38,         39,         40,
        41,         42,         43,         44,         45,         46,
        47,         48,         49,         50,         51,         52};

    return plus_one[c] - 1;
}

/* Padding is right when it fills the last group of four. */
static bool strip_padding(struct bytes *text)
{
    size_t len = text->len;

    while (text->len > 0 && text->data[text->len - 1] == '=') {
        text->len--;
    }
    return text->len == len || (len % 4 == 0 && len - text->len <= 2);
}

/* The 24 bits of four digits. Higher bits are set if one is no digit. */
static inline uint32_t base64_group(const uint8_t text[4])
{
    return (uint32_t)base64_digit(text[0]) << 18 |
           (uint32_t)base64_digit(text[1]) << 12 |
           (uint32_t)base64_digit(text[2]) << 6 |
           (uint32_t)base64_digit(text[3]);
}

bool text_base64url_decode(struct bytes text, uint8_t *out, size_t *ret_len)
{
    uint8_t tail[4] = {'A', 'A', 'A', 'A'};
    uint8_t *to = out;
    uint32_t all = 0;
    uint32_t bits;

    if (!strip_padding(&text) || text.len % 4 == 1) {
        return false;
    }
    for (; text.len >= 4; text.data += 4, text.len -= 4) {
        bits = base64_group(text.data);
        all |= bits;
        *to++ = (uint8_t)(bits >> 16);
        *to++ = (uint8_t)(bits >> 8);
        *to++ = (uint8_t)bits;
    }
    for (size_t i = 0; i < text.len; i++) {
        tail[i] = text.data[i];
    }
    bits = base64_group(tail);
    all |= bits;
    for (size_t i = 1; i < text.len; i++) {
        *to++ = (uint8_t)(bits >> 16);
        bits = (bits & 0xffff) << 8;
    }
    if (all >> 24 != 0 || bits != 0) { /* unused bits must be zero */
        return false;
    }
    *ret_len = (size_t)(to - out);
    return true;
}

/* The second byte's range is what excludes overlong forms, surrogates and code
 * points past U+10FFFF (RFC 3629, 4). */
size_t text_utf8_len(struct bytes text)
{
    uint8_t first = text.data[0];
    uint8_t low = 0x80;
    uint8_t high = 0xbf;
    size_t len;

    if (first < 0x80) {
        return 1;
    }
    if (first < 0xc2 || first > 0xf4) {
        return 0;
    }
    len = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (first == 0xe0) {
        low = 0xa0;
    } else if (first == 0xed) {
        high = 0x9f;
    } else if (first == 0xf0) {
        low = 0x90;
    } else if (first == 0xf4) {
        high = 0x8f;
    }
    if (text.len < len || text.data[1] < low || text.data[1] > high) {
        return 0;
    }
    for (size_t i = 2; i < len; i++) {
        if ((text.data[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    return len;
}

size_t text_utf8_encode(uint32_t point, uint8_t out[4])
{
    if (point < 0x80) {
        out[0] = (uint8_t)point;
        return 1;
    }
    if (point < 0x800) {
        out[0] = (uint8_t)(0xc0 | point >> 6);
        out[1] = (uint8_t)(0x80 | (point & 0x3f));
        return 2;
    }
    if (point < 0x10000) {
        out[0] = (uint8_t)(0xe0 | point >> 12);
        out[1] = (uint8_t)(0x80 | (point >> 6 & 0x3f));
        out[2] = (uint8_t)(0x80 | (point & 0x3f));
        return 3;
    }
    out[0] = (uint8_t)(0xf0 | point >> 18);
    out[1] = (uint8_t)(0x80 | (point >> 12 & 0x3f));
    out[2] = (uint8_t)(0x80 | (point >> 6 & 0x3f));
    out[3] = (uint8_t)(0x80 | (point & 0x3f));
    return 4;
}

/* Unsigned, unlike a byte_block. */
typedef uint8_t block __attribute__((vector_size(BYTE_BLOCK_BYTES)));

#define UTF8_CONTEXT 3 /* the bytes before one that decide what it may be */

/* Whether each of 16 bytes may follow the three before it (RFC 3629, 4). */
static inline __attribute__((always_inline)) bool utf8_block_valid(
    const uint8_t *context)
{
    block b[UTF8_CONTEXT + 1];
    block bad;

    memcpy(&b[0], context + 3, sizeof(block));
    memcpy(&b[1], context + 2, sizeof(block));
    memcpy(&b[2], context + 1, sizeof(block));
    memcpy(&b[3], context, sizeof(block));
    if (byte_block_marks((byte_block)(b[0] | b[3])) == 0) {
        return true;
    }
    bad = (block)((((b[1] >= 0xc0) | (b[2] >= 0xe0) | (b[3] >= 0xf0)) ^
                   ((b[0] & 0xc0) == 0x80)) |
                  ((b[0] & 0xfe) == 0xc0) | (b[0] >= 0xf5) |
                  ((b[1] == 0xe0) & (b[0] <= 0x9f)) |
                  ((b[1] == 0xed) & (b[0] >= 0xa0)) |
                  ((b[1] == 0xf0) & (b[0] <= 0x8f)) |
                  ((b[1] == 0xf4) & (b[0] >= 0x90)));
    return byte_block_marks((byte_block)bad) == 0;
}

/* The first or last block. Zeros surround the text, so a sequence that its end
 * cuts off is invalid. */
static bool utf8_edge_valid(struct bytes text, size_t at)
{
    uint8_t edge[UTF8_CONTEXT + sizeof(block)] = {0};
    size_t before = at > 0 ? UTF8_CONTEXT : 0;

    memcpy(edge + UTF8_CONTEXT - before,
           text.data + at - before,
           before + smaller(text.len - at, sizeof(block)));
    return utf8_block_valid(edge);
}

bool text_utf8_valid(struct bytes text)
{
    size_t last = text.len - text.len % sizeof(block);

    for (size_t at = sizeof(block); at < last; at += sizeof(block)) {
        if (!utf8_block_valid(text.data + at - UTF8_CONTEXT)) {
            return false;
        }
    }
    return text.len == 0 || (utf8_edge_valid(text, 0) &&
                             (last == 0 || utf8_edge_valid(text, last)));
}

void text_uuid(const uint8_t id[16], char out[TEXT_UUID_LEN])
{
    signed char hex[32];

    /* The compiler turns both loops into a few vector instructions. */
    for (size_t i = 0; i < 16; i++) {
        hex[2 * i] = (signed char)(id[i] >> 4);
        hex[2 * i + 1] = (signed char)(id[i] & 15);
    }
    for (size_t i = 0; i < sizeof(hex); i++) {
        hex[i] = (signed char)(hex[i] + (hex[i] > 9 ? 'a' - 10 : '0'));
    }
    memcpy(out, hex, 8);
    memcpy(out + 9, hex + 8, 4);
    memcpy(out + 14, hex + 12, 4);
    memcpy(out + 19, hex + 16, 4);
    memcpy(out + 24, hex + 20, 12);
    out[8] = out[13] = out[18] = out[23] = '-';
}

bool text_is_uuid(struct bytes text)
{
    if (text.len != TEXT_UUID_LEN) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        bool dash = i == 8 || i == 13 || i == 18 || i == 23;

        if (dash ? text.data[i] != '-' : hex_digit(text.data[i]) < 0) {
            return false;
        }
    }
    return true;
}

bool text_uuid_parse(struct bytes text, uint8_t ret[16])
{
    if (!text_is_uuid(text)) {
        return false;
    }
    for (size_t i = 0, at = 0; i < 16; i++, at += 2) {
        uint64_t byte = 0;

        at += text.data[at] == '-';
        (void)text_hex_u64(bytes_of(text.data + at, 2), &byte);
        ret[i] = (uint8_t)byte;
    }
    return true;
}

/* Remove a final letter, given in upper case, of either case. */
static bool take_last(struct bytes *text, char letter)
{
    bool found = text->len > 0 && (text->data[text->len - 1] & ~0x20) == letter;

    text->len -= found;
    return found;
}

/* Remove the unit from the end, and return its power of two. */
static unsigned take_unit_bits(struct bytes *text)
{
    bool bytes = take_last(text, 'B');
    struct bytes rest = *text;
    unsigned bits = 40;

    (void)take_last(&rest, 'I');
    while (bits > 0 && !take_last(&rest, " KMGT"[bits / 10])) {
        bits -= 10;
    }
    *text = bits > 0 ? rest : *text;
    *text = bits > 0 || bytes ? bytes_trim(*text) : *text;
    return bits;
}

bool text_size(struct bytes text, uint64_t *ret)
{
    unsigned unit_bits = take_unit_bits(&text);
    struct bytes whole_text = {0};
    uint64_t whole;
    uint64_t part = 0;
    uint64_t part_of = 1;
    bool has_point;

    has_point = text.len > 0 && memchr(text.data, '.', text.len) != NULL;
    bytes_split(&text, '.', &whole_text);
    if (!text_decimal(whole_text, &whole)) {
        return false;
    }
    if (has_point) {
        if (unit_bits == 0 || text.len > 3 || !text_decimal(text, &part)) {
            return false;
        }
        for (size_t i = 0; i < text.len; i++) {
            part_of *= 10;
        }
    }
    if (whole > UINT64_MAX >> unit_bits) {
        return false;
    }
    *ret = (whole << unit_bits) + (part << unit_bits) / part_of;
    return true;
}

bool text_base64url_strict(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.data[i];

        if (byte == '=' || byte == '+' || byte == '/') {
            return false;
        }
    }
    return true;
}
