/* SPDX-License-Identifier: Apache-2.0 */
/* Offsets into one buffer stand for a message's fields; a second look at the
 * raw lines does not depend on how forgiving llhttp was built. */
#include "proto/http/http_head.h"

#include "base/byte_block.h"
#include "base/check.h"
#include "base/larger.h"
#include "base/text.h"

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
    h->present = 0;
    h->field_count = 0;
    h->ended = false;
    h->crowded = false;
    h->naming = false;
    h->valuing = false;
}

static inline struct bytes head_slice(const struct http_head *h,
                                      uint32_t start,
                                      uint32_t end)
{
    check(start <= end);
    check(end <= h->raw.len);
    return bytes_of(h->raw.data + start, end - start);
}

static void index_names(struct http_head *h)
{
    uint32_t count = h->field_count;
    const uint8_t *raw = h->raw.data;
    uint64_t present = 0;

    check(count == 0 || h->fields[count - 1].name_end <= h->raw.len);
    memset(h->first, (int)count, sizeof(h->first));
    for (size_t i = count; i-- > 0;) {
        const struct http_head_field *field = &h->fields[i];
        size_t slot = http_head_slot(
            bytes_of(raw + field->name, field->name_end - field->name));

        h->next[i] = h->first[slot];
        h->first[slot] = (uint8_t)i;
        present |= UINT64_C(1) << slot;
    }
    h->present = present;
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
        index_names(h);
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

static inline struct bytes value_of(const struct http_head *h, size_t index)
{
    const struct http_head_field *field = &h->fields[index];
    struct bytes value = head_slice(h, field->value, field->value_end);

    return value.len > 0 && value.data[0] > ' ' &&
                   value.data[value.len - 1] > ' '
               ? value
               : bytes_trim(value);
}

struct bytes http_head_at(const struct http_head *h,
                          size_t index,
                          struct bytes *ret_name)
{
    check(index < h->field_count);
    *ret_name = head_slice(h, h->fields[index].name, h->fields[index].name_end);
    return value_of(h, index);
}

static inline size_t search(const struct http_head *h,
                            struct bytes name,
                            size_t from)
{
    size_t i = http_head_may_have(h, name) ? h->first[http_head_slot(name)]
                                           : h->field_count;

    while (
        i < h->field_count &&
        (i < from ||
         !bytes_alike(head_slice(h, h->fields[i].name, h->fields[i].name_end),
                      name))) {
        i = h->next[i];
    }
    return i;
}

size_t http_head_search(const struct http_head *h,
                        struct bytes name,
                        size_t from)
{
    return search(h, name, from);
}

struct bytes http_head_value(const struct http_head *h, struct bytes name)
{
    size_t whole = h->field_count - (h->naming || h->valuing ? 1 : 0);
    size_t found = search(h, name, 0);

    return found < whole ? value_of(h, found) : bytes_of(NULL, 0);
}

size_t http_head_count(const struct http_head *h, const char *name)
{
    struct bytes wanted = bytes_text(name);
    size_t count = 0;

    for (size_t i = http_head_search(h, wanted, 0); i < h->field_count;
         i = http_head_search(h, wanted, i + 1)) {
        count++;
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

static inline byte_block plain_bytes(byte_block b)
{
    return byte_block_within(b, ' ', '~');
}

size_t http_head_plain_len(struct bytes text)
{
    return byte_block_skip(text, 0, plain_bytes);
}

bool http_head_scan(struct http_head *h, struct bytes in, size_t offset)
{
    uint32_t count = 0;
    size_t at = offset;

    check(h->raw.len == 0);
    in.len = smaller(in.len, h->raw.cap);
    for (;;) {
        size_t colon = byte_block_skip(in, at, byte_block_word);
        size_t end = byte_block_skip(in, colon, plain_bytes);

        if (end + 2 > in.len || memcmp(in.data + end, "\r\n", 2) != 0) {
            return false;
        }
        if (end == at) {
            break;
        }
        if (colon == at || in.data[colon] != ':' ||
            count == HTTP_HEAD_FIELDS_MAX) {
            return false;
        }
        h->fields[count++] = (struct http_head_field){
            (uint32_t)at,
            (uint32_t)colon,
            (uint32_t)colon + 1 + (in.data[colon + 1] == ' '),
            (uint32_t)end};
        at = end + 2;
    }
    buffer_append(&h->raw, bytes_of(in.data, at + 2));
    h->field_count = count;
    h->ended = true;
    index_names(h);
    return true;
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

        if (byte_plain(byte) && before != '\r') {
            i = byte_block_skip(part, i, plain_bytes) - 1;
            before = part.data[i];
            continue;
        }
        const char *reason = pair_reason(before, byte);

        if (reason != NULL) {
            return reason;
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

struct bytes http_head_unquote(struct bytes value)
{
    return value.len > 2 && value.data[0] == '"' &&
                   value.data[value.len - 1] == '"'
               ? bytes_of(value.data + 1, value.len - 2)
               : value;
}

/* Its len is 0 if the type has none. */
static struct bytes charset_of(struct bytes content_type)
{
    for (struct bytes part; bytes_split(&content_type, ';', &part);) {
        part = bytes_trim(part);
        if (text_starts_nocase(part, "charset=")) {
            return http_head_unquote(bytes_from(part, strlen("charset=")));
        }
    }
    return bytes_of(NULL, 0);
}

bool http_head_has_default_charset(struct bytes content_type)
{
    return bytes_equal_nocase(charset_of(content_type), "iso-8859-1") ||
           bytes_equal_nocase(charset_of(content_type), "us-ascii");
}

/* Other charsets agree on ASCII, except for the wide ones, whose text has NULs
 * or which are called UTF, and those that shift with an escape. */
bool http_head_reads_as_utf8(struct bytes content_type, struct bytes text)
{
    struct bytes charset = charset_of(content_type);

    if (charset.len == 0 || bytes_equal_nocase(charset, "utf-8") ||
        bytes_equal_nocase(charset, "utf8")) {
        return text_utf8_valid(text);
    }
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] > 0x7f || text.data[i] == 0 || text.data[i] == 0x1b) {
            return false;
        }
    }
    return !text_starts_nocase(charset, "utf");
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
