/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever the answer holds reaches the terminal by way of say.h. */
#include "src/cli/sink/sink_print.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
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

void sink_print_table(struct bytes answer)
{
    struct bytes cells[COLUMNS];
    size_t widths[COLUMNS] = {0};
    struct bytes sink;
    struct json j;

    for (size_t i = 0; i < COLUMNS - 1; i++) {
        widths[i] = strlen(titles[i]) + 2;
        for (json_value_items(&j, json_value_find(answer, "sinks"));
             json_value_item(&j, &sink);) {
            widths[i] =
                larger(widths[i], json_value_find(sink, members[i]).len + 1);
        }
    }
    for (size_t i = 0; i < COLUMNS; i++) {
        print_cell(bytes_text(titles[i]), widths[i]);
    }
    for (json_value_items(&j, json_value_find(answer, "sinks"));
         json_value_item(&j, &sink);) {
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

    json_value_items(&j, array);
    while (json_value_item(&j, &item)) {
        print_cell(name, NAME_WIDTH);
        print_cell(item, 0);
    }
}

/* False: the value is not a time. */
static bool time_text(struct bytes unix_ms, char ret[TEXT_TIME_LEN + 1])
{
    uint64_t ms;

    if (!text_decimal(unix_ms, &ms)) {
        return false;
    }
    text_time(ms, ret);
    ret[TEXT_TIME_LEN] = '\0';
    return true;
}

/* The member's name loses its "_ms". */
static void print_time(struct bytes name, struct bytes unix_ms)
{
    char time[TEXT_TIME_LEN + 1];

    if (time_text(unix_ms, time)) {
        print_cell(bytes_of(name.data, name.len - strlen("_ms")), NAME_WIDTH);
        print_cell(bytes_text(time), 0);
    }
}

/* The definition repeats these. */
static bool is_summary(struct json_token name)
{
    return json_equal_text(name, "definition") ||
           json_equal_text(name, "api") || json_equal_text(name, "channels") ||
           json_equal_text(name, "target");
}

static bool is_name(struct json_token name)
{
    return json_equal_text(name, "name");
}

static void print_members(struct bytes object,
                          bool (*omits)(struct json_token name))
{
    struct json_token name;
    struct bytes value;
    struct json j;

    (void)json_value_open(&j, object, JSON_OBJECT_BEGIN);
    while (json_value_member(&j, &name, &value)) {
        if (json_equal_text(name, "blocking")) {
            print_each(name.raw, value);
        } else if (json_equal_text(name, "last_success_ms") ||
                   json_equal_text(name, "next_try_at_ms")) {
            print_time(name.raw, value);
        } else if (!omits(name)) {
            print_cell(name.raw, NAME_WIDTH);
            print_cell(value, 0);
        }
    }
}

void sink_print_one(struct bytes answer)
{
    struct bytes sink;
    struct json j;

    for (json_value_items(&j, json_value_find(answer, "sinks"));
         json_value_item(&j, &sink);) {
        print_members(sink, is_summary);
        print_members(json_value_find(sink, "definition"), is_name);
    }
}

bool sink_print_parked(struct bytes answer, char after[TEXT_UUID_LEN + 1])
{
    struct bytes event;
    bool more = false;
    struct json j;

    for (json_value_items(&j, json_value_find(answer, "parked"));
         json_value_item(&j, &event);) {
        AUTO_FREE char *id =
            json_value_string(json_value_find(event, "identifier"));

        say_json_line(event);
        more =
            id != NULL && strlen(id) == TEXT_UUID_LEN && strcmp(id, after) > 0;
        if (more) {
            memcpy(after, id, TEXT_UUID_LEN);
        }
    }
    return more;
}

void sink_print_rewind(const char *name, struct bytes answer)
{
    char oldest[TEXT_TIME_LEN + 1];
    char wanted[TEXT_TIME_LEN + 1];

    printf("%s: rewound\n", name);
    (void)fflush(stdout);
    if (json_value_type(json_value_find(answer, "moved")) == JSON_FALSE) {
        say_line("weir sink rewind",
                 "the sink's cursor is not past that time, so the sink "
                 "continues from its cursor");
    }
    if (json_value_type(json_value_find(answer, "reaches")) != JSON_FALSE ||
        !time_text(json_value_find(answer, "time_ms"), wanted)) {
        return;
    }
    if (time_text(json_value_find(answer, "oldest_ms"), oldest)) {
        say_line("weir sink rewind",
                 "warning: the log reaches back only to %s, not to %s. Earlier "
                 "events are not resent, and the endpoint gets no gap for them",
                 oldest,
                 wanted);
    } else {
        say_line("weir sink rewind",
                 "warning: the log retains no event of the sink's channels");
    }
}
