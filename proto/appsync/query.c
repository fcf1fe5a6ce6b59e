/* SPDX-License-Identifier: Apache-2.0 */
/* Decoding what browsers encode. */
#include "proto/appsync/query.h"

#include "base/text.h"

static int decode(struct bytes text, uint8_t *out, size_t *ret_len)
{
    size_t len = 0;

    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];

        if (c == '%') {
            uint64_t coded;

            if (text.len - i <= 2 ||
                !text_hex_u64(bytes_of(text.data + i + 1, 2), &coded)) {
                return RC_MALFORMED;
            }
            c = (uint8_t)coded;
            i += 2;
        } else if (c == '+') {
            c = ' ';
        }
        out[len++] = c;
    }
    *ret_len = len;
    return 0;
}

int query_next(struct bytes *rest,
               struct buffer *out,
               struct bytes *ret_name,
               struct bytes *ret_value)
{
    struct bytes parameter = {0};
    struct bytes name = {0};
    uint8_t *at;
    size_t name_len;
    size_t value_len;

    while (parameter.len == 0) {
        if (!bytes_split(rest, '&', &parameter)) {
            return RC_NOT_FOUND;
        }
    }
    at = buffer_reserve(out, parameter.len);
    if (at == NULL) {
        return RC_TOO_LARGE;
    }
    (void)bytes_split(&parameter, '=', &name);
    if (decode(name, at, &name_len) != 0 ||
        decode(parameter, at + name_len, &value_len) != 0) {
        return RC_MALFORMED;
    }
    *ret_name = bytes_of(at, name_len);
    *ret_value = bytes_of(at + name_len, value_len);
    buffer_advance(out, name_len + value_len);
    return 0;
}

struct bytes query_encode(struct bytes text, bool path, struct buffer *out)
{
    size_t from = out->len;
    uint8_t c;

    while (bytes_take_u8(&text, &c)) {
        if (((c | 0x20) >= 'a' && (c | 0x20) <= 'z') ||
            (c >= '0' && c <= '9') ||
            memchr("-._~/", c, path ? 5 : 4) != NULL) {
            buffer_u8(out, c);
        } else {
            buffer_printf(out, "%%%02X", c);
        }
    }
    return bytes_from(buffer_view(out), from);
}

bool query_is_true(struct bytes value)
{
    return bytes_equal_nocase(value, "true") || bytes_equal_text(value, "1");
}

bool query_is_false(struct bytes value)
{
    return bytes_equal_nocase(value, "false") || bytes_equal_text(value, "0");
}
