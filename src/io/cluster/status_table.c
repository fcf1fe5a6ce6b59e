/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers are copied from the JSON as text. */
#include "src/io/cluster/status_table.h"

#include "proto/json/json_value.h"

#include <inttypes.h>
#include <stdio.h>

struct bytes status_table_value(struct bytes member, const char *name)
{
    struct bytes value = json_value_find(member, name);
    bool self = json_value_true(json_value_find(member, "self"));
    bool applies = json_value_is(json_value_find(member, "state"), "alive");

    if (strcmp(name, "link") == 0 && self) {
        value = bytes_text("\"self\"");
    } else if (strcmp(name, "lag_ms") == 0) {
        applies = json_value_is(json_value_find(member, "link"), "open");
        value.len = applies ? value.len : 0;
    } else if (strcmp(name, "behind_ms") == 0) {
        applies = !self;
    } else if (strcmp(name, "behind_events") == 0) {
        applies = applies && !self;
    } else if (strcmp(name, "clock_ms") == 0) {
        applies = true;
    }
    return value.len > 0 ? value : bytes_text(applies ? "\"?\"" : "\"-\"");
}

/* A number is in milliseconds. A negative width aligns to the left. */
static void write_cell(struct bytes member,
                       const char *name,
                       int width,
                       struct buffer *out)
{
    struct bytes value = status_table_value(member, name);
    char text[64];

    if (json_value_type(value) == JSON_NUMBER) {
        bool plus = strcmp(name, "clock_ms") == 0 && value.data[0] != '-';

        (void)snprintf(text,
                       sizeof(text),
                       "%s%.*s ms",
                       plus ? "+" : "",
                       (int)value.len,
                       (const char *)value.data);
        value = bytes_text(text);
    } else {
        value = json_value_inside(value);
    }
    buffer_printf(
        out, "%*.*s", width, (int)value.len, (const char *)value.data);
}

void status_table_heading(struct buffer *out)
{
    buffer_text(out,
                "node              state          for  link       lag  "
                "    behind         clock  address  urls");
}

void status_table_row(struct bytes member, struct buffer *out)
{
    struct bytes url;
    struct json j;

    write_cell(member, "node", -18, out);
    write_cell(member, "state", -10, out);
    buffer_printf(out,
                  "%7" PRIu64 " s  ",
                  json_value_number_at(member, "since_ms") / 1000);
    write_cell(member, "link", -5, out);
    write_cell(member, "lag_ms", 9, out);
    buffer_text(out, "  ");
    write_cell(member, "behind_ms", 10, out);
    buffer_text(out, "  ");
    write_cell(member, "clock_ms", 12, out);
    buffer_text(out, "  ");
    write_cell(member, "address", 0, out);
    json_value_items(&j, json_value_find(member, "urls"));
    for (size_t i = 0; json_value_item(&j, &url); i++) {
        buffer_text(out, i == 0 ? "  " : " ");
        (void)json_value_text(url, out);
    }
}
