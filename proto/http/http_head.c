/* SPDX-License-Identifier: Apache-2.0 */
/* Offsets into one buffer stand for a message's fields; a second look at the
 * raw lines does not depend on how forgiving llhttp was built. */
#include "proto/http/http_head.h"

#include "base/check.h"
#include "base/larger.h"

#include <string.h>

#define KEPT_BYTES_MAX 16384 /* between two messages */

void http_head_init(struct http_head *h, size_t bytes_max)
{
    check(bytes_max < UINT32_MAX);
    buffer_init(&h->raw, bytes_max);
    http_head_clear(h);
}

void http_head_done(struct http_head *h)
{
    buffer_done(&h->raw);
}

void http_head_clear(struct http_head *h)
{
    buffer_trim(&h->raw, KEPT_BYTES_MAX);
    h->feed = NULL;
    h->field_count = 0;
    h->ended = false;
    h->crowded = false;
    h->naming = false;
    h->valuing = false;
}

llhttp_errno_t http_head_execute(llhttp_t *parser, struct bytes *part)
{
    struct http_head *h = parser->data;
    bool in_head = !h->ended;
    llhttp_errno_t error;

    if (in_head) {
        part->len = smaller(part->len, h->raw.cap - h->raw.len);
        h->feed = part->data;
    }
    error = llhttp_execute(parser, (const char *)part->data, part->len);
    if (error == HPE_PAUSED) {
        const char *at = llhttp_get_error_pos(parser);
        size_t n = (size_t)((const uint8_t *)at - part->data);

        check(n <= part->len);
        part->len = n;
    }
    if (in_head) {
        buffer_append(&h->raw, *part);
        check(!h->raw.overflowed);
        h->feed = NULL;
    }
    return error;
}

uint32_t http_head_offset(const struct http_head *h, const char *at)
{
    check(h->feed != NULL);
    return (uint32_t)(h->raw.len + (size_t)((const uint8_t *)at - h->feed));
}

int http_head_on_name(llhttp_t *parser, const char *at, size_t len)
{
    struct http_head *h = parser->data;

    if (h->ended) {
        return 0;
    }
    uint32_t start = http_head_offset(h, at);
    uint32_t end = start + (uint32_t)len;

    if (h->naming) {
        h->fields[h->field_count - 1].name_end = end;
        return 0;
    }
    if (h->field_count == HTTP_HEAD_FIELDS_MAX) {
        h->crowded = true;
        llhttp_set_error_reason(parser, "too many header fields");
        return HPE_USER;
    }
    h->fields[h->field_count++] =
        (struct http_head_field){start, end, end, end};
    h->naming = true;
    return 0;
}

int http_head_on_value(llhttp_t *parser, const char *at, size_t len)
{
    struct http_head *h = parser->data;

    if (h->ended) {
        return 0;
    }
    if (!h->naming && !h->valuing) {
        llhttp_set_error_reason(parser, "a header field has no name");
        return HPE_USER;
    }
    struct http_head_field *field = &h->fields[h->field_count - 1];
    uint32_t start = http_head_offset(h, at);

    if (h->naming) {
        field->value = start;
    }
    field->value_end = start + (uint32_t)len;
    h->naming = false;
    h->valuing = true;
    return 0;
}

int http_head_on_value_end(llhttp_t *parser)
{
    struct http_head *h = parser->data;

    h->naming = false;
    h->valuing = false;
    return 0;
}

int http_head_on_end(llhttp_t *parser)
{
    ((struct http_head *)parser->data)->ended = true;
    return HPE_PAUSED;
}

static struct bytes head_slice(const struct http_head *h,
                               uint32_t start,
                               uint32_t end)
{
    check(start <= end);
    check(end <= h->raw.len);
    return bytes_of(h->raw.data + start, end - start);
}

struct bytes http_head_at(const struct http_head *h,
                          size_t index,
                          struct bytes *ret_name)
{
    check(index < h->field_count);
    const struct http_head_field *field = &h->fields[index];

    *ret_name = head_slice(h, field->name, field->name_end);
    return bytes_trim(head_slice(h, field->value, field->value_end));
}

static bool field_is(const struct http_head *h, size_t index, struct bytes name)
{
    const struct http_head_field *field = &h->fields[index];

    return field->name_end - field->name == name.len &&
           bytes_alike(head_slice(h, field->name, field->name_end), name);
}

struct bytes http_head_find(const struct http_head *h, const char *name)
{
    struct bytes wanted = bytes_text(name);
    size_t whole = h->field_count - (h->naming || h->valuing ? 1 : 0);
    struct bytes found;

    for (size_t i = 0; i < whole; i++) {
        if (field_is(h, i, wanted)) {
            return http_head_at(h, i, &found);
        }
    }
    return bytes_of(NULL, 0);
}

bool http_head_next(const struct http_head *h,
                    struct bytes name,
                    size_t *index,
                    struct bytes *ret)
{
    for (size_t i = *index; i < h->field_count; i++) {
        if (field_is(h, i, name)) {
            *ret = http_head_at(h, i, &name);
            *index = i + 1;
            return true;
        }
    }
    return false;
}

size_t http_head_count(const struct http_head *h, const char *name)
{
    struct bytes wanted = bytes_text(name);
    size_t count = 0;

    for (size_t i = 0; i < h->field_count; i++) {
        count += field_is(h, i, wanted);
    }
    return count;
}

bool http_head_has_token(const struct http_head *h,
                         const char *name,
                         const char *token)
{
    struct bytes list;
    struct bytes item;

    for (size_t i = 0; http_head_next(h, bytes_text(name), &i, &list);) {
        while (bytes_split(&list, ',', &item)) {
            if (bytes_equal_nocase(bytes_trim(item), token)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether eight bytes are visible ASCII or space, all at once: the high bit of
 * each stays clear when 0x20 is taken away and when 1 is added. */
static inline bool eight_plain(const uint8_t *data)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t word;

    memcpy(&word, data, sizeof(word));
    return ((word | (word - 0x20 * ones) | (word + ones)) & 0x80 * ones) == 0;
}

/* Bytes that are unremarkable after any byte but CR and LF. */
static inline bool byte_plain(uint8_t byte)
{
    return (uint8_t)(byte - 0x21) < 0x7f - 0x21;
}

static const char *pair_reason(uint8_t last, uint8_t byte)
{
    if (last == '\r' && byte != '\n') {
        return "carriage return without a line feed";
    }
    if (last != '\r' && byte == '\n') {
        return "line feed without a carriage return";
    }
    if (last == '\n' && (byte == ' ' || byte == '\t')) {
        return "a line begins with white space";
    }
    /* From 0x80 on it is obs-text (RFC 9110, 5.5). */
    if (!byte_plain(byte) && byte < 0x80 && byte != ' ' && byte != '\t' &&
        byte != '\r' && byte != '\n') {
        return "the header section contains a control character";
    }
    return NULL;
}

const char *http_head_lines(uint8_t *last, struct bytes part)
{
    uint8_t before = *last;

    for (size_t i = 0; i < part.len; i++) {
        uint8_t byte = part.data[i];

        if (byte_plain(before) && part.len - i > 8 &&
            eight_plain(part.data + i)) {
            i += 7;
            before = part.data[i];
            continue;
        }
        if (!byte_plain(byte) || before == '\r') {
            const char *reason = pair_reason(before, byte);

            if (reason != NULL) {
                return reason;
            }
        }
        before = byte;
    }
    *last = before;
    return NULL;
}

struct bytes http_head_media_type(struct bytes content_type)
{
    struct bytes type;

    return bytes_split(&content_type, ';', &type) ? bytes_trim(type)
                                                  : content_type;
}

bool http_head_value_valid(struct bytes value)
{
    for (size_t i = 0; i < value.len; i++) {
        uint8_t c = value.data[i];

        if ((c < ' ' && c != '\t') || c == 0x7f) {
            return false;
        }
    }
    return true;
}

bool http_head_field_valid(struct bytes line)
{
    size_t len = 0;

    while (len < line.len && line.data[len] > ' ' && line.data[len] <= '~' &&
           strchr("\"(),/:;<=>?@[\\]{}", line.data[len]) == NULL) {
        len++;
    }
    return len > 0 && len < line.len && line.data[len] == ':' &&
           http_head_value_valid(line);
}
