/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever the answer holds reaches the terminal by way of say.h. */
#include "src/cli/sink/sink_print.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"

#include <stdio.h>
#include <string.h>

static const char *const members[] = {"name",
                                      "state",
                                      "node",
                                      "lag_ms",
                                      "delivered",
                                      "parked",
                                      "gaps",
                                      "reason",
                                      NULL};
static const char *const titles[] = {
    "NAME", "STATE", "NODE", "LAG/ms", "DELIVERED", "PARKED", "GAPS", "REASON"};
#define COLUMNS (sizeof(titles) / sizeof(titles[0]))
#define NAME_WIDTH sizeof("requests_per_second ")

/* A string without its quotes, in a column of that width; 0: at the end. */
static void print_cell(struct bytes value, size_t width)
{
    AUTO_FREE char *string = json_value_string(value);
    struct bytes text = string != NULL ? bytes_text(string) : value;

    text = text.len > 0 ? text : bytes_text("-");
    say_text(stdout, text);
    printf("%*s",
           (int)(width > text.len ? width - text.len : 1),
           width > 0 ? "" : "\n");
}

static void open_array(struct json *j, struct bytes answer, const char *name)
{
    (void)json_value_open(j, json_value_find(answer, name), JSON_ARRAY_BEGIN);
}

void sink_print_table(struct bytes answer)
{
    struct bytes cells[COLUMNS];
    size_t widths[COLUMNS] = {0};
    struct bytes sink;
    struct json j;

    for (size_t i = 0; i < COLUMNS - 1; i++) {
        widths[i] = strlen(titles[i]) + 2;
        for (open_array(&j, answer, "sinks"); json_value_item(&j, &sink);) {
            widths[i] =
                larger(widths[i], json_value_find(sink, members[i]).len + 1);
        }
    }
    for (size_t i = 0; i < COLUMNS; i++) {
        print_cell(bytes_text(titles[i]), widths[i]);
    }
    for (open_array(&j, answer, "sinks"); json_value_item(&j, &sink);) {
        (void)json_value_pick(sink, members, cells);
        for (size_t i = 0; i < COLUMNS; i++) {
            print_cell(cells[i], widths[i]);
        }
    }
}

static void print_each(struct bytes name, struct bytes array)
{
    struct bytes item;
    struct json j;

    (void)json_value_open(&j, array, JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &item)) {
        print_cell(name, NAME_WIDTH);
        print_cell(item, 0);
    }
}

static void print_members(struct bytes object, const char *but)
{
    struct json_token name;
    struct bytes value;
    struct json j;

    (void)json_value_open(&j, object, JSON_OBJECT_BEGIN);
    while (json_value_member(&j, &name, &value)) {
        if (json_equal_text(name, "blocking")) {
            print_each(name.raw, value);
        } else if (!json_equal_text(name, but)) {
            print_cell(name.raw, NAME_WIDTH);
            print_cell(value, 0);
        }
    }
}

void sink_print_one(struct bytes answer)
{
    struct bytes sink;
    struct json j;

    for (open_array(&j, answer, "sinks"); json_value_item(&j, &sink);) {
        print_members(sink, "definition");
        print_members(json_value_find(sink, "definition"), "name");
    }
}

bool sink_print_parked(struct bytes answer, char after[TEXT_UUID_LEN + 1])
{
    struct bytes event;
    bool more = false;
    struct json j;

    for (open_array(&j, answer, "parked"); json_value_item(&j, &event);) {
        AUTO_FREE char *id =
            json_value_string(json_value_find(event, "identifier"));

        say_json(stdout, event);
        printf("\n");
        more =
            id != NULL && strlen(id) == TEXT_UUID_LEN && strcmp(id, after) > 0;
        if (more) {
            memcpy(after, id, TEXT_UUID_LEN);
        }
    }
    return more;
}
