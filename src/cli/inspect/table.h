/* SPDX-License-Identifier: Apache-2.0 */
/* Aligned columns for a terminal. Cells are added from left to right, and a row
 * ends with its last column. An empty cell is printed as "-". Control
 * characters, including line breaks and tabs, are printed as escapes. */
#ifndef CLI_INSPECT_TABLE_H
#define CLI_INSPECT_TABLE_H

#include "base/buffer.h"

#include <stdio.h>

#define TABLE_COLUMNS_MAX 16
#define TABLE_WORD_BYTES 32

struct table;

/* `titles` ends with NULL. A title that starts with '>' aligns its column to
 * the right. If all are "", there is no title row, as for names and values. */
struct table *table_new(const char *const *titles);

/* A new table with the rows that `add` makes of each item of a JSON array. */
struct table *table_of_list(const char *const *titles,
                            struct bytes list,
                            void (*add)(struct table *t, struct bytes item));
void table_free(struct table *t);

/* Each of these adds one cell. */
void table_text(struct table *t, struct bytes text);
void table_printf(struct table *t, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* These take a JSON value, which may be absent or null. table_value() prints a
 * string without its quotes, and an array as its items with commas between. */
void table_value(struct table *t, struct bytes value);
void table_size(struct table *t, struct bytes bytes);
void table_duration(struct table *t, struct bytes ms);
void table_time(struct table *t, struct bytes unix_ms);
void table_age(struct table *t, struct bytes unix_ms, uint64_t now_ms);

/* table_value() of a member of a JSON object. */
void table_member(struct table *t, struct bytes object, const char *name);

/* Append the table, with a line break after each row. */
void table_render(const struct table *t, struct buffer *out);

/* Print the table on standard output, and free it. If it has no rows, print the
 * line `empty` instead, unless that is NULL. */
void table_end(struct table *t, const char *empty);

/* The same after a blank line; a table without rows prints nothing. */
void table_end_section(struct table *t);

/* For sentences: "512B", "1.5K", "20M"; "250ms", "1.2s", "3m05s", "2d04h". Both
 * return `room`. */
const char *table_size_text(uint64_t bytes, char room[TABLE_WORD_BYTES]);
const char *table_duration_text(uint64_t ms, char room[TABLE_WORD_BYTES]);

#endif
