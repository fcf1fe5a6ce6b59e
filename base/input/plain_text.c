/* SPDX-License-Identifier: Apache-2.0 */
/* Every format that weir reads has ASCII characters, so in UTF-16 or UTF-32 it
 * has NUL bytes. */
#include "base/input/plain_text.h"

#include "base/larger.h"

#define MARK "\xef\xbb\xbf"

bool plain_text_has_nul(struct bytes text)
{
    return text.len > 0 && memchr(text.data, '\0', text.len) != NULL;
}

int plain_text_decode(struct bytes text, struct buffer *out, struct why *why)
{
    /* A lone CR ends a line only in a text that has no LF. */
    char end = bytes_contain_text(text, "\n") ? '\n' : '\r';
    bool ends = bytes_ends_with(text, bytes_of(&end, 1));
    struct bytes line;

    (void)buffer_reserve(out, smaller(text.len, out->cap - out->len));
    for (unsigned number = 1; bytes_split(&text, end, &line); number++) {
        if (plain_text_has_nul(line)) {
            return why_set(why,
                           RC_UNSUPPORTED,
                           "line %u: a NUL byte, so this is UTF-16, UTF-32 "
                           "or binary data; save it as UTF-8 text",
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
