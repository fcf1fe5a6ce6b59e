/* SPDX-License-Identifier: Apache-2.0 */
/* Debian 12 has no TOML library for C. No tree is built: each table and value
 * has a `path`, the rest of the wanted path below it. That is "" at the wanted
 * value, and NULL where the wanted value cannot be. */
#include "src/cli/apply/toml.h"

#include "base/text.h"
#include "proto/json/json_value.h"

#define DEPTH_MAX 100

struct toml_reading {
    struct bytes rest;
    struct buffer string; /* the latest key or string, decoded */
    enum { FOUND_NOTHING, FOUND_STRING, FOUND_OTHER } found;
    const char *problem;
    struct buffer *out;
};

static bool fail(struct toml_reading *r, const char *problem)
{
    r->problem = problem;
    return false;
}

static bool take(struct toml_reading *r, const char *text)
{
    return text_take_prefix(&r->rest, text);
}

static bool take_any(struct toml_reading *r, const char *set)
{
    uint8_t c;

    return r->rest.len > 0 && r->rest.data[0] != '\0' &&
           strchr(set, r->rest.data[0]) != NULL && bytes_take_u8(&r->rest, &c);
}

static void skip(struct toml_reading *r, const char *set)
{
    while (take_any(r, set)) {
    }
}

/* Take ASCII letters, digits and `others`. */
static struct bytes take_word(struct toml_reading *r, const char *others)
{
    struct bytes word = bytes_of(r->rest.data, 0);

    while (word.len < r->rest.len &&
           text_is_word(bytes_of(word.data + word.len, 1), others)) {
        word.len++;
    }
    r->rest = bytes_from(r->rest, word.len);
    return word;
}

/* Skip white space, line ends and comments. */
static void skip_lines(struct toml_reading *r)
{
    struct bytes comment;

    for (skip(r, " \t\n"); take(r, "#"); skip(r, " \t\n")) {
        (void)bytes_split(&r->rest, '\n', &comment);
    }
}

/* After a backslash. */
static bool read_escape(struct toml_reading *r, bool multiline)
{
    static const char letters[] = "btnfre\"\\";
    size_t digits = take(r, "x") ? 2 : take(r, "u") ? 4 : take(r, "U") ? 8 : 0;
    struct bytes hex;
    uint8_t utf8[4];
    uint64_t point;

    if (digits > 0) {
        if (!bytes_take(&r->rest, digits, &hex) || !text_hex_u64(hex, &point) ||
            point > 0x10ffff || (point >= 0xd800 && point <= 0xdfff)) {
            return fail(r, "an invalid Unicode escape");
        }
        buffer_append(&r->string,
                      bytes_of(utf8, text_utf8_encode((uint32_t)point, utf8)));
        return true;
    }
    for (size_t i = 0; letters[i] != '\0'; i++) {
        if (take(r, (char[]){letters[i], '\0'})) {
            buffer_u8(&r->string, (uint8_t) "\b\t\n\f\r\033\"\\"[i]);
            return true;
        }
    }
    skip(r, " \t");
    if (!multiline || !take(r, "\n")) {
        return fail(r, "an unknown escape; write \\\\ for a backslash");
    }
    skip(r, " \t\n");
    return true;
}

static bool at_string(const struct toml_reading *r)
{
    return r->rest.len > 0 &&
           (r->rest.data[0] == '"' || r->rest.data[0] == '\'');
}

static bool read_string(struct toml_reading *r, bool is_key)
{
    const struct bytes start = r->rest;
    bool basic = start.data[0] == '"';
    const char *quote = basic ? "\"" : "'";
    const char *triple = basic ? "\"\"\"" : "'''";
    bool multiline = !is_key && take(r, triple);
    uint8_t c;

    buffer_clear(&r->string);
    (void)take(r, multiline ? "\n" : quote);
    while (!take(r, multiline ? triple : quote)) {
        if (!bytes_take_u8(&r->rest, &c) || (c == '\n' && !multiline)) {
            r->rest = start;
            return fail(r, "the string has no closing quote");
        }
        if (!basic || c != '\\') {
            buffer_u8(&r->string, c);
        } else if (!read_escape(r, multiline)) {
            return false;
        }
    }
    /* The content may end with one or two quotes. */
    for (int i = 0; multiline && i < 2 && take(r, quote); i++) {
        buffer_text(&r->string, quote);
    }
    return true;
}

/* Record that `path` is a value or a table. A table can be named repeatedly. */
static bool define(struct toml_reading *r, const char *path, bool is_string)
{
    if (path == NULL || path[0] != '\0') {
        return true;
    }
    if (r->found == FOUND_STRING || (r->found == FOUND_OTHER && is_string)) {
        return fail(r, "the key is given more than once");
    }
    if (is_string) {
        json_value_quote(buffer_view(&r->string), r->out);
    } else if (r->found == FOUND_NOTHING) {
        buffer_text(r->out, "{}");
    }
    r->found = is_string ? FOUND_STRING : FOUND_OTHER;
    return true;
}

/* The path below the key `name` of a table. */
static const char *descend(const char *path, struct bytes name)
{
    size_t len = path != NULL ? strcspn(path, ".") : 0;

    return len > 0 && bytes_equal(bytes_of(path, len), name)
               ? path + len + (path[len] == '.')
               : NULL;
}

/* Read a key, which may be dotted, and move `path` along it. */
static bool read_key(struct toml_reading *r, const char **path)
{
    do {
        struct bytes name;

        skip(r, " \t");
        if (!define(r, *path, false)) {
            return false;
        }
        if (at_string(r)) {
            if (!read_string(r, true)) {
                return false;
            }
            name = buffer_view(&r->string);
        } else if ((name = take_word(r, "_-")).len == 0) {
            return fail(r, "expected a key");
        }
        *path = descend(*path, name);
        skip(r, " \t");
    } while (take(r, "."));
    return true;
}

/* A boolean, a number, a date or a time. */
static bool read_literal(struct toml_reading *r)
{
    struct bytes word = take_word(r, "_+-.:");

    if (word.len == strlen("2026-01-31") && word.data[4] == '-' &&
        take(r, " ") && take_any(r, "012")) {
        (void)take_word(r, "+-.:");
    }
    return (word.len > 0 && strchr("+-0123456789", word.data[0]) != NULL) ||
           bytes_equal_text(word, "true") || bytes_equal_text(word, "false") ||
           bytes_equal_text(word, "inf") || bytes_equal_text(word, "nan") ||
           fail(r, "expected a value; a string needs straight quotes");
}

static bool read_pair(struct toml_reading *r, const char *path, unsigned depth);

static bool read_value(struct toml_reading *r, const char *path, unsigned depth)
{
    bool is_table;
    const char *end;

    if (at_string(r)) {
        return read_string(r, false) && define(r, path, true);
    }
    if (!define(r, path, false)) {
        return false;
    }
    is_table = take(r, "{");
    if (!is_table && !take(r, "[")) {
        return read_literal(r);
    }
    if (depth == DEPTH_MAX) {
        return fail(r, "the document is nested too deeply");
    }
    end = is_table ? "}" : "]";
    do {
        skip_lines(r);
        if (take(r, end)) {
            return true;
        }
        if (is_table ? !read_pair(r, path, depth + 1)
                     : !read_value(r, NULL, depth + 1)) {
            return false;
        }
        skip_lines(r);
    } while (take(r, ","));
    return take(r, end) ||
           fail(r, is_table ? "expected ',' or '}'" : "expected ',' or ']'");
}

static bool read_pair(struct toml_reading *r, const char *path, unsigned depth)
{
    if (!read_key(r, &path)) {
        return false;
    }
    if (!take(r, "=")) {
        return fail(r, "expected '=' after the key");
    }
    skip(r, " \t");
    return read_value(r, path, depth);
}

/* After the first bracket of [table] or [[array]]. */
static bool read_header(struct toml_reading *r, const char **path)
{
    bool is_array = take(r, "[");

    if (!read_key(r, path)) {
        return false;
    }
    if (!take(r, is_array ? "]]" : "]")) {
        return fail(r, "the table's name has no closing bracket");
    }
    return is_array && *path != NULL && **path != '\0'
               ? fail(r, "expected a table, not an array; use single brackets")
               : define(r, *path, false);
}

static bool read_document(struct toml_reading *r, const char *path)
{
    const char *table = path;

    for (skip_lines(r); r->rest.len > 0; skip_lines(r)) {
        bool is_header = take(r, "[");

        table = is_header ? path : table;
        if (is_header ? !read_header(r, &table) : !read_pair(r, table, 0)) {
            return false;
        }
        skip(r, " \t");
        if (r->rest.len > 0 && r->rest.data[0] != '#' && !take(r, "\n")) {
            return fail(r, "expected the end of the line");
        }
    }
    return true;
}

int toml_find(struct bytes text,
              const char *path,
              struct buffer *out,
              struct why *why)
{
    struct toml_reading r = {.rest = text, .string.cap = text.len, .out = out};
    bool valid = read_document(&r, path);
    size_t line = 1;

    buffer_wipe(&r.string);
    if (valid) {
        return 0;
    }
    for (size_t i = 0; i < text.len - r.rest.len; i++) {
        line += text.data[i] == '\n';
    }
    return why_set(why, RC_MALFORMED, "%zu: invalid TOML: %s", line, r.problem);
}
