/* SPDX-License-Identifier: Apache-2.0 */
/* Every function here checks the length before it moves a pointer, and keeps
 * away from memcmp() with the NULL that an empty view may hold. */
#include "base/bytes.h"

#include "base/check.h"

#include <endian.h>

_Noreturn void bytes_overrun(void)
{
    check_failed("an offset is within its bytes", __FILE__, __LINE__);
}

size_t bytes_apart(struct bytes a, struct bytes b)
{
    size_t apart = 0;

    check(a.len == b.len);
    for (size_t i = 0; i < a.len; i++) {
        apart += a.data[i] != b.data[i];
    }
    return apart;
}

/* Whether the bytes of two words differ only in the case of letters. No sum
 * carries into the next byte. */
static inline bool words_alike(uint64_t a, uint64_t b)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t low = (a | ones * 0x20) & ones * 0x7f;
    uint64_t letters = (low + ones * (0x80 - 'a')) &
                       ~(low + ones * (0x7f - 'z')) & ~a & ones * 0x80;

    return a == b || ((a ^ b) & ~(letters >> 2)) == 0;
}

static inline uint64_t word_at(const uint8_t *at, size_t size)
{
    uint64_t word = 0;

    memcpy(&word, at, size);
    return le64toh(word);
}

/* A word that has each of 1 to 7 bytes, some of them twice. */
static inline uint64_t short_word(struct bytes s)
{
    return s.len >= 4
               ? word_at(s.data, 4) | word_at(s.data + s.len - 4, 4) << 32
               : word_at(s.data, 1) | word_at(s.data + s.len / 2, 1) << 8 |
                     word_at(s.data + s.len - 1, 1) << 16;
}

bool bytes_alike(struct bytes a, struct bytes b)
{
    size_t last;

    if (a.len != b.len) {
        return false;
    }
    if (a.len < 8) {
        return a.len == 0 || words_alike(short_word(a), short_word(b));
    }
    last = a.len - 8;
    for (size_t i = 0; i < last; i += 8) {
        if (!words_alike(word_at(a.data + i, 8), word_at(b.data + i, 8))) {
            return false;
        }
    }
    return words_alike(word_at(a.data + last, 8), word_at(b.data + last, 8));
}

bool bytes_ends_with(struct bytes a, struct bytes end)
{
    return a.len >= end.len && bytes_equal(bytes_from(a, a.len - end.len), end);
}

bool bytes_contain_text(struct bytes a, const char *text)
{
    return a.len > 0 && memmem(a.data, a.len, text, strlen(text)) != NULL;
}

int bytes_compare(struct bytes a, struct bytes b)
{
    size_t len = a.len < b.len ? a.len : b.len;
    int order = len == 0 ? 0 : memcmp(a.data, b.data, len);

    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

bool bytes_split(struct bytes *rest, char separator, struct bytes *ret_head)
{
    const uint8_t *end;

    if (rest->len == 0) {
        return false;
    }
    end = memchr(rest->data, separator, rest->len);
    if (end == NULL) {
        return bytes_take(rest, rest->len, ret_head);
    }
    check(bytes_take(rest, (size_t)(end - rest->data), ret_head));
    *rest = bytes_from(*rest, 1);
    return true;
}

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t';
}

struct bytes bytes_trim(struct bytes all)
{
    while (all.len > 0 && is_blank(all.data[0])) {
        all = bytes_from(all, 1);
    }
    while (all.len > 0 && is_blank(all.data[all.len - 1])) {
        all.len--;
    }
    return all;
}

struct bytes bytes_chomp(struct bytes all)
{
    while (all.len > 0 && all.data[all.len - 1] <= ' ') {
        all.len--;
    }
    return all;
}

bool bytes_take_blob(struct bytes *rest, struct bytes *ret)
{
    struct bytes all = bytes_of(rest->data, rest->len);
    uint32_t len;

    if (!bytes_take_u32(&all, &len) || len > all.len) {
        return false;
    }
    *ret = bytes_of(all.data, len);
    *rest = bytes_of(all.data + len, all.len - len);
    return true;
}

struct bytes bytes_keep(uint8_t **at, struct bytes bytes)
{
    struct bytes copy = bytes_of(*at, bytes.len);

    if (bytes.len > 0) {
        memcpy(*at, bytes.data, bytes.len);
    }
    *at += bytes.len;
    return copy;
}
