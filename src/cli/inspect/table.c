/* SPDX-License-Identifier: Apache-2.0 */
/* Cells are kept as printable text, each behind its length. */
#include "src/cli/inspect/table.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/printable.h"
#include "base/text.h"
#include "proto/json/json_value.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#define UNBOUNDED (SIZE_MAX / 4)
#define PRINTF_BYTES_MAX 4096
#define GAP 2

struct table {
    size_t column_count;
    size_t column; /* of the next cell */
    size_t widths[TABLE_COLUMNS_MAX];
    bool right[TABLE_COLUMNS_MAX];
    struct buffer cells;
    size_t titles_len; /* in `cells` */
};

/* The columns that a code point takes in most terminals (UAX #11, in short). */
static size_t width_of_point(uint32_t c)
{
    if (c >= 0x300 && c <= 0x36f) {
        return 0;
    }
    return (c >= 0x1100 && c <= 0x115f) || (c >= 0x2e80 && c <= 0xa4cf) ||
                   (c >= 0xac00 && c <= 0xd7a3) ||
                   (c >= 0xf900 && c <= 0xfaff) ||
                   (c >= 0xff00 && c <= 0xff60) ||
                   (c >= 0x1f300 && c <= 0x1faff) || c >= 0x20000
               ? 2
               : 1;
}

static size_t width_of(struct bytes text)
{
    size_t width = 0;

    while (text.len > 0) {
        size_t len = larger(text_utf8_len(text), 1);
        uint32_t point = text.data[0] & (len == 1 ? 0xffU : 0x7fU >> len);

        for (size_t i = 1; i < len; i++) {
            point = point << 6 | (text.data[i] & 0x3fU);
        }
        width += width_of_point(point);
        text = bytes_from(text, len);
    }
    return width;
}

struct table *table_new(const char *const *titles)
{
    struct table *t = alloc_zero(sizeof(*t));
    bool titled = false;

    buffer_init(&t->cells, UNBOUNDED);
    for (size_t i = 0; titles[i] != NULL; i++) {
        check(i < TABLE_COLUMNS_MAX);
        t->right[i] = titles[i][0] == '>';
        titled |= titles[i][t->right[i]] != '\0';
        t->column_count++;
    }
    check(t->column_count > 0);
    for (size_t i = 0; titled && i < t->column_count; i++) {
        table_text(t, bytes_text(titles[i] + t->right[i]));
    }
    t->titles_len = t->cells.len;
    return t;
}

struct table *table_of_list(const char *const *titles,
                            struct bytes list,
                            void (*add)(struct table *t, struct bytes item))
{
    struct table *t = table_new(titles);
    struct bytes item;
    struct json j;

    for (json_value_items(&j, list); json_value_item(&j, &item);) {
        add(t, item);
    }
    return t;
}

void table_free(struct table *t)
{
    buffer_done(&t->cells);
    free(t);
}

void table_text(struct table *t, struct bytes text)
{
    CLEANUP(buffer_done) struct buffer cell = {.cap = UNBOUNDED};

    printable_text(text.len > 0 ? text : bytes_text("-"), &cell);
    buffer_blob(&t->cells, buffer_view(&cell));
    t->widths[t->column] =
        larger(t->widths[t->column], width_of(buffer_view(&cell)));
    t->column = (t->column + 1) % t->column_count;
}

void table_printf(struct table *t, const char *format, ...)
{
    char text[PRINTF_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    table_text(t, bytes_text(text));
}

static void append_value(struct bytes value, struct buffer *out)
{
    if (json_value_given(value) && !json_value_text(value, out)) {
        buffer_append(out, value);
    }
}

void table_value(struct table *t, struct bytes value)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = UNBOUNDED};
    struct bytes item;
    struct json j;

    if (!json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        append_value(value, &text);
    } else {
        while (json_value_item(&j, &item)) {
            buffer_text(&text, text.len > 0 ? "," : "");
            append_value(item, &text);
        }
    }
    table_text(t, buffer_view(&text));
}

void table_member(struct table *t, struct bytes object, const char *name)
{
    table_value(t, json_value_find(object, name));
}

const char *table_size_text(uint64_t bytes, char room[TABLE_WORD_BYTES])
{
    const char *unit = "BKMGTPE";
    uint64_t tenths = 0;

    for (; bytes >= 1024; unit++) {
        tenths = bytes % 1024 * 10 / 1024;
        bytes /= 1024;
    }
    if (bytes < 10 && *unit != 'B') {
        (void)snprintf(room,
                       TABLE_WORD_BYTES,
                       "%u.%u%c",
                       (unsigned)bytes,
                       (unsigned)tenths,
                       *unit);
    } else {
        (void)snprintf(room, TABLE_WORD_BYTES, "%u%c", (unsigned)bytes, *unit);
    }
    return room;
}

static const char *two_units(uint64_t count,
                             unsigned per,
                             const char *units,
                             char room[TABLE_WORD_BYTES])
{
    (void)snprintf(room,
                   TABLE_WORD_BYTES,
                   "%" PRIu64 "%c%02u%c",
                   count / per,
                   units[0],
                   (unsigned)(count % per % 100),
                   units[1]);
    return room;
}

const char *table_duration_text(uint64_t ms, char room[TABLE_WORD_BYTES])
{
    uint64_t s = ms / 1000;

    if (s >= 86400) {
        return two_units(s / 3600, 24, "dh", room);
    }
    if (s >= 60) {
        return s >= 3600 ? two_units(s / 60, 60, "hm", room)
                         : two_units(s, 60, "ms", room);
    }
    if (s >= 10) {
        (void)snprintf(room, TABLE_WORD_BYTES, "%us", (unsigned)s);
    } else if (s > 0) {
        (void)snprintf(room,
                       TABLE_WORD_BYTES,
                       "%u.%us",
                       (unsigned)s,
                       (unsigned)(ms % 1000 / 100));
    } else {
        (void)snprintf(room, TABLE_WORD_BYTES, "%ums", (unsigned)ms);
    }
    return room;
}

/* If it is no whole number, it becomes a cell as it is. */
static bool take_number(struct table *t, struct bytes value, uint64_t *ret)
{
    AUTO_FREE char *word = json_value_word(value);

    if (word != NULL && text_decimal(bytes_text(word), ret)) {
        return true;
    }
    table_value(t, value);
    return false;
}

void table_size(struct table *t, struct bytes bytes)
{
    char room[TABLE_WORD_BYTES];
    uint64_t n;

    if (take_number(t, bytes, &n)) {
        table_text(t, bytes_text(table_size_text(n, room)));
    }
}

void table_duration(struct table *t, struct bytes ms)
{
    char room[TABLE_WORD_BYTES];
    uint64_t n;

    if (take_number(t, ms, &n)) {
        table_text(t, bytes_text(table_duration_text(n, room)));
    }
}

void table_time(struct table *t, struct bytes unix_ms)
{
    char room[TEXT_TIME_LEN];
    uint64_t n;

    if (take_number(t, unix_ms, &n)) {
        text_time(n, room);
        table_text(t, bytes_of(room, sizeof(room)));
    }
}

void table_age(struct table *t, struct bytes unix_ms, uint64_t now_ms)
{
    char room[TABLE_WORD_BYTES];
    uint64_t n;

    if (take_number(t, unix_ms, &n)) {
        table_text(
            t,
            bytes_text(table_duration_text(now_ms - smaller(n, now_ms), room)));
    }
}

static void pad(size_t count, struct buffer *out)
{
    buffer_printf(out, "%*s", (int)count, "");
}

void table_render(const struct table *t, struct buffer *out)
{
    struct bytes rest = buffer_view(&t->cells);
    struct bytes cell;

    check(t->column == 0);
    for (size_t i = 0; bytes_take_blob(&rest, &cell);
         i = (i + 1) % t->column_count) {
        size_t spare = t->widths[i] - width_of(cell);

        pad(t->right[i] ? spare : 0, out);
        buffer_append(out, cell);
        if (i + 1 == t->column_count) {
            buffer_u8(out, '\n');
        } else {
            pad((t->right[i] ? 0 : spare) + GAP, out);
        }
    }
}

void table_end(struct table *t, const char *empty)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = UNBOUNDED};

    if (t->cells.len > t->titles_len) {
        table_render(t, &out);
        (void)fwrite(out.data, 1, out.len, stdout);
    } else if (empty != NULL) {
        (void)puts(empty);
    }
    table_free(t);
}

void table_end_section(struct table *t)
{
    if (t->cells.len > t->titles_len) {
        (void)putchar('\n');
    }
    table_end(t, NULL);
}
