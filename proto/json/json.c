/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens are cut out in one pass; what is inside a string is json_string's. */
#include "proto/json/json.h"

#include "base/check.h"
#include "base/inlining.h"
#include "proto/json/json_string.h"

/* `state` is about the next token, `is_object` holds a bit for each depth. A
 * comma is read with what follows it, a colon with the name before it. */
enum state {
    STATE_VALUE, /* a value must come */
    STATE_FIRST, /* just inside a bracket: an element, or the end at once */
    STATE_AFTER, /* a value is complete: a comma, a bracket or the end */
    STATE_INVALID,
};

/* The reader stays in registers only when all of a loop is one function. */
#define INLINE inline __attribute__((always_inline))

static INLINE int byte_at(struct bytes text, size_t at)
{
    return at < text.len ? text.data[at] : -1;
}

static INLINE size_t digits_end(struct bytes text, size_t at)
{
    while (at < text.len && (uint8_t)(text.data[at] - '0') <= 9) {
        at++;
    }
    return at;
}

/* Where the number that begins at `begin` ends; 0: malformed. What may not
 * follow it, as in "01", is not a separator and fails there. */
static INLINE size_t number_end(struct bytes text, size_t begin)
{
    size_t at = begin + (text.data[begin] == '-');
    size_t end = byte_at(text, at) == '0' ? at + 1 : digits_end(text, at);

    if (end == at) {
        return 0;
    }
    if (byte_at(text, end) == '.') {
        at = end + 1;
        end = digits_end(text, at);
        if (end == at) {
            return 0;
        }
    }
    if ((byte_at(text, end) | 0x20) == 'e') {
        at = end + 1;
        at += byte_at(text, at) == '+' || byte_at(text, at) == '-';
        end = digits_end(text, at);
        if (end == at) {
            return 0;
        }
    }
    return end;
}

/* Step over white space, and return the byte behind it; -1 at the end. */
static INLINE int peek(struct bytes text, size_t *at)
{
    for (; __builtin_expect(*at < text.len, 1); ++*at) {
        int c = text.data[*at];

        if (__builtin_expect(c > ' ', 1) ||
            (c != ' ' && c != '\n' && c != '\r' && c != '\t')) {
            return c;
        }
    }
    return -1;
}

/* The functions below write their token in place and return its type: a struct
 * handed from one to the next costs more than reading most tokens does. */

static INLINE enum json_type invalid(struct json *j, size_t at)
{
    j->offset = at;
    j->state = STATE_INVALID;
    return JSON_INVALID;
}

/* The token from `begin` to `end`, behind which the reader goes on. */
static INLINE enum json_type take(struct json *j,
                                  size_t begin,
                                  size_t end,
                                  enum json_type type,
                                  struct json_token *token)
{
    token->raw = bytes_of(j->all.data + begin, end - begin);
    j->offset = end;
    j->state = STATE_AFTER;
    return type;
}

static INLINE bool inside_object(const struct json *j)
{
    unsigned level = j->depth - 1u;

    return (j->is_object[level / 64] >> level % 64 & 1) != 0;
}

static INLINE enum json_type take_string(struct json *j,
                                         size_t at,
                                         struct json_token *token)
{
    size_t end = json_string_plain_end(j->all, at + 1);

    if (__builtin_expect(byte_at(j->all, end) != '"', 0)) {
        struct json_string_found found = json_string_scan(j->all, end, j->utf8);

        if (found.quote == 0) {
            return invalid(j, at);
        }
        end = found.quote;
        token->escaped = found.escaped;
    }
    (void)take(j, at + 1, end, JSON_STRING, token);
    j->offset = end + 1;
    return JSON_STRING;
}

static INLINE enum json_type take_name(struct json *j,
                                       size_t at,
                                       int c,
                                       struct json_token *token)
{
    size_t colon;

    if (c != '"' || take_string(j, at, token) == JSON_INVALID) {
        return invalid(j, at);
    }
    colon = j->offset;
    if (peek(j->all, &colon) != ':') {
        return invalid(j, colon);
    }
    j->offset = colon + 1;
    j->state = STATE_VALUE;
    return JSON_STRING;
}

static INLINE enum json_type take_open(struct json *j,
                                       size_t at,
                                       struct json_token *token)
{
    bool object = j->all.data[at] == '{';
    unsigned level = j->depth;
    uint64_t bit = UINT64_C(1) << level % 64;

    if (level == JSON_DEPTH_MAX) {
        return invalid(j, at);
    }
    if (object) {
        j->is_object[level / 64] |= bit;
    } else {
        j->is_object[level / 64] &= ~bit;
    }
    j->depth++;
    (void)take(j, at, at + 1, JSON_ARRAY_BEGIN, token);
    j->state = STATE_FIRST;
    return object ? JSON_OBJECT_BEGIN : JSON_ARRAY_BEGIN;
}

static INLINE enum json_type take_close(struct json *j,
                                        size_t at,
                                        struct json_token *token)
{
    bool object = inside_object(j);

    if (byte_at(j->all, at) != (object ? '}' : ']')) {
        return invalid(j, at);
    }
    j->depth--;
    return take(
        j, at, at + 1, object ? JSON_OBJECT_END : JSON_ARRAY_END, token);
}

static INLINE enum json_type take_word(struct json *j,
                                       size_t at,
                                       const char *word,
                                       enum json_type type,
                                       struct json_token *token)
{
    size_t len = strlen(word);

    return j->all.len - at >= len && memcmp(j->all.data + at, word, len) == 0
               ? take(j, at, at + len, type, token)
               : invalid(j, at);
}

/* `c` is the byte at `at`, here and in take_name(). */
static INLINE enum json_type take_value(struct json *j,
                                        size_t at,
                                        int c,
                                        struct json_token *token)
{
    if (c == '"') {
        return take_string(j, at, token);
    }
    if (c == '{' || c == '[') {
        return take_open(j, at, token);
    }
    if (c == '-' || (c >= '0' && c <= '9')) {
        size_t end = number_end(j->all, at);

        return end == 0 ? invalid(j, at) : take(j, at, end, JSON_NUMBER, token);
    }
    if (c == 't') {
        return take_word(j, at, "true", JSON_TRUE, token);
    }
    if (c == 'f') {
        return take_word(j, at, "false", JSON_FALSE, token);
    }
    return take_word(j, at, "null", JSON_NULL, token);
}

static INLINE enum json_type next(struct json *j, struct json_token *token)
{
    size_t at = j->offset;
    int c = peek(j->all, &at);

    if (j->state == STATE_AFTER) {
        if (j->depth == 0) {
            return c < 0 ? take(j, at, at, JSON_END, token) : invalid(j, at);
        }
        if (c != ',') {
            return take_close(j, at, token);
        }
        at++;
        c = peek(j->all, &at);
    } else if (j->state == STATE_FIRST) {
        if (c == '}' || c == ']') {
            return take_close(j, at, token);
        }
    } else {
        return j->state == STATE_VALUE ? take_value(j, at, c, token)
                                       : invalid(j, j->offset);
    }
    return inside_object(j) ? take_name(j, at, c, token)
                            : take_value(j, at, c, token);
}

void json_init(struct json *j, struct bytes text)
{
    *j = (struct json){.all = text, .state = STATE_VALUE};
}

struct json_token json_next(struct json *restrict j)
{
    struct json_token token = {0};

    token.type = next(j, &token);
    return token;
}

bool json_next_member(struct json *restrict j, struct json_pair *restrict ret)
{
    size_t at = j->offset;
    int c = peek(j->all, &at);

    if (j->state == STATE_AFTER && c == ',') {
        at++;
        c = peek(j->all, &at);
    } else if (j->state != STATE_FIRST || c != '"') {
        ret->name.type = j->state == STATE_AFTER || j->state == STATE_FIRST
                             ? take_close(j, at, &ret->name)
                             : invalid(j, j->offset);
        return false;
    }
    ret->name.escaped = false;
    ret->name.type = take_name(j, at, c, &ret->name);
    if (ret->name.type == JSON_INVALID) {
        return false;
    }
    at = ret->mark = j->offset;
    c = peek(j->all, &at);
    ret->value = (struct json_token){0};
    ret->value.type = take_value(j, at, c, &ret->value);
    return true;
}

/* Read on until the reader has left the bracket that it is in. */
static INLINE_NEVER bool leave(struct json *j)
{
    struct json copy = *j; /* which can live in registers */
    unsigned inside = copy.depth;
    struct json_token token;
    enum json_type type;

    check(inside > 0);
    do {
        type = next(&copy, &token);
    } while (type != JSON_INVALID && copy.depth >= inside);
    *j = copy;
    return type != JSON_INVALID;
}

bool json_skip_type(struct json *j, enum json_type first)
{
    switch (first) {
    case JSON_NULL:
    case JSON_TRUE:
    case JSON_FALSE:
    case JSON_NUMBER:
    case JSON_STRING:
        return true;
    case JSON_OBJECT_BEGIN:
    case JSON_ARRAY_BEGIN:
        return leave(j);
    case JSON_INVALID:
    case JSON_END:
    case JSON_OBJECT_END:
    case JSON_ARRAY_END:
        break;
    }
    return false;
}

static bool read_all(struct json *j)
{
    int c = peek(j->all, &j->offset);
    struct json_token first;

    if (take_value(j, j->offset, c, &first) == JSON_INVALID ||
        (j->depth > 0 && !leave(j))) {
        return false;
    }
    return peek(j->all, &j->offset) < 0;
}

bool json_valid(struct bytes text)
{
    struct json j;

    json_init(&j, text);
    return read_all(&j);
}

bool json_valid_utf8(struct bytes text)
{
    struct json j;

    json_init(&j, text);
    j.utf8 = true;
    return read_all(&j);
}

bool json_too_deep(struct bytes text)
{
    enum json_type type;
    struct json j;

    json_init(&j, text);
    do {
        type = json_next(&j).type;
    } while (type != JSON_INVALID && type != JSON_END);
    return j.depth == JSON_DEPTH_MAX &&
           (byte_at(text, j.offset) == '[' || byte_at(text, j.offset) == '{');
}

void json_unescape(struct json_token string, struct buffer *out)
{
    check(string.type == JSON_STRING);
    (void)json_string_unescape(string.raw, out);
}

bool json_equal_text(struct json_token string, const char *text)
{
    check(string.type == JSON_STRING);
    return string.escaped ? json_string_equal(string.raw, bytes_text(text))
                          : bytes_equal_text(string.raw, text);
}

void json_escape(struct bytes text, struct buffer *out)
{
    json_string_escape(text, out);
}
