/* SPDX-License-Identifier: Apache-2.0 */
/* A namespace is examined where the list first has it. Only live cells count,
 * because a silent one may have been retired. */
#include "src/node/cell/cell_report.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/common/metrics.h"

#define TEXT_BYTES_MAX ((size_t)32 << 10)
#define SHOWN(text) (int)(text).len, (const char *)(text).data

static bool find_source(const struct cell *cell,
                        struct bytes name_space,
                        struct cell_source *ret)
{
    for (struct bytes rest = cell->sources;
         cell_list_next_source(&rest, ret);) {
        if (bytes_equal(ret->name_space, name_space)) {
            return true;
        }
    }
    return false;
}

static bool next_setting(struct bytes *rest,
                         struct bytes *ret_name,
                         struct bytes *ret_value)
{
    return bytes_take_blob(rest, ret_name) && bytes_take_blob(rest, ret_value);
}

/* As in source.take: "0-3,7". */
static void print_ranges(const struct cell_source *s, struct buffer *out)
{
    const char *comma = "";

    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t first = i;

        if (!cell_list_takes(s, i)) {
            continue;
        }
        while (i + 1 < s->count && cell_list_takes(s, i + 1)) {
            i++;
        }
        buffer_printf(out, "%s%u", comma, first);
        if (i > first) {
            buffer_printf(out, "-%u", i);
        }
        comma = ",";
    }
}

static void print_source(const struct cell_source *s, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer take = {.cap = TEXT_BYTES_MAX};
    struct bytes name;
    struct bytes value;
    uint32_t taken = 0;

    while (taken < s->count && cell_list_takes(s, taken)) {
        taken++;
    }
    if (taken == s->count) {
        buffer_text(&take, "all");
    } else {
        print_ranges(s, &take);
    }
    json_edit_item_object(out);
    json_edit_string(out, "namespace", s->name_space);
    json_edit_string(out, "take", buffer_view(&take));
    json_edit_open(out, "settings", '{');
    for (struct bytes rest = s->settings; next_setting(&rest, &name, &value);) {
        json_edit_name(out, name);
        json_value_quote(value, out);
    }
    buffer_text(out, "}}");
}

static void print_cell(const struct cell *c,
                       uint64_t wall_ms,
                       struct buffer *out)
{
    struct cell_source source;
    struct bytes url;

    json_edit_item_object(out);
    json_edit_string(out, "name", c->name);
    json_edit_text(out, "state", c->live ? "live" : "silent");
    json_edit_number(out, "age_ms", wall_ms - smaller(wall_ms, c->time_ms));
    json_edit_flag(out, "catalog", c->catalog);
    json_edit_open(out, "urls", '[');
    for (struct bytes rest = c->urls;
         rest.len > 0 && bytes_split(&rest, ' ', &url);) {
        json_edit_item_string(out, url);
    }
    buffer_u8(out, ']');
    json_edit_open(out, "sources", '[');
    for (struct bytes rest = c->sources;
         cell_list_next_source(&rest, &source);) {
        print_source(&source, out);
    }
    buffer_text(out, "]}");
}

/* Takes its message from `text`, which it empties. */
static void add_problem(const char *code,
                        struct buffer *text,
                        struct buffer *out)
{
    json_edit_item_object(out);
    json_edit_text(out, "code", code);
    json_edit_string(out, "message", buffer_view(text));
    buffer_u8(out, '}');
    buffer_clear(text);
}

static void compare_settings(const struct cell *a,
                             const struct cell_source *of_a,
                             const struct cell *b,
                             const struct cell_source *of_b,
                             struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = TEXT_BYTES_MAX};
    struct bytes names[2];
    struct bytes values[2];

    for (struct bytes rest = of_a->settings;
         next_setting(&rest, &names[0], &values[0]);) {
        for (struct bytes other = of_b->settings;
             next_setting(&other, &names[1], &values[1]);) {
            if (bytes_equal(names[0], names[1]) &&
                !bytes_equal(values[0], values[1])) {
                buffer_printf(&text,
                              "Namespace %.*s: %.*s is '%.*s' in cell %.*s, "
                              "but '%.*s' in cell %.*s.",
                              SHOWN(of_a->name_space),
                              SHOWN(names[0]),
                              SHOWN(values[0]),
                              SHOWN(a->name),
                              SHOWN(values[1]),
                              SHOWN(b->name));
                add_problem("settings_differ", &text, out);
            }
        }
    }
}

/* Compares the live cells with the first of them. A cell with another layout
 * takes none of its partitions. */
static void check_namespace(const struct cell_list *list,
                            const struct cell_source *first,
                            struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = TEXT_BYTES_MAX};
    uint8_t left[SOURCE_RULES_PARTITIONS_MAX / 8];
    struct cell_source model = *first;
    const struct cell *model_cell = NULL;
    struct cell_source s;

    memset(left, UINT8_MAX, sizeof(left));
    for (size_t i = 0; i < list->count; i++) {
        const struct cell *c = &list->cells[i];

        if (!c->live || !find_source(c, first->name_space, &s)) {
            continue;
        }
        if (model_cell == NULL) {
            model_cell = c;
            model = s;
        }
        compare_settings(model_cell, &model, c, &s, out);
        for (size_t k = 0;
             s.layout == model.layout && k < smaller(s.taken.len, sizeof(left));
             k++) {
            left[k] &= (uint8_t)~s.taken.data[k];
        }
    }
    model.taken = bytes_of(left, sizeof(left));
    buffer_printf(
        &text, "Namespace %.*s: no live cell takes ", SHOWN(first->name_space));
    buffer_text(&text, model_cell != NULL ? "these partitions: " : "it.");
    if (model_cell != NULL) {
        size_t before = text.len;

        print_ranges(&model, &text);
        if (text.len == before) {
            return;
        }
        buffer_u8(&text, '.');
    }
    add_problem("partitions_not_taken", &text, out);
}

static void check_cell(const struct cell_list *list,
                       size_t index,
                       struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = TEXT_BYTES_MAX};
    const struct cell *c = &list->cells[index];
    struct cell_source source;
    struct cell_source other;

    if (!c->live) {
        buffer_printf(
            &text, "Cell %.*s has stopped announcing itself.", SHOWN(c->name));
        add_problem("cell_silent", &text, out);
    }
    for (struct bytes rest = c->sources;
         cell_list_next_source(&rest, &source);) {
        size_t first = 0;

        while (first < index &&
               !find_source(&list->cells[first], source.name_space, &other)) {
            first++;
        }
        if (first == index) {
            check_namespace(list, &source, out);
        }
    }
}

void cell_report_json(const struct cell_status *own,
                      const struct cell_list *list,
                      uint64_t wall_ms,
                      struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = TEXT_BYTES_MAX};

    buffer_u8(out, '{');
    if (own->name[0] != '\0') {
        json_edit_text(out, "name", own->name);
        json_edit_number(out, "rejected_records", own->rejected);
    }
    json_edit_open(out, "cells", '[');
    for (size_t i = 0; i < list->count; i++) {
        print_cell(&list->cells[i], wall_ms, out);
    }
    buffer_u8(out, ']');
    json_edit_open(out, "problems", '[');
    if (own->name[0] != '\0' && !own->up) {
        buffer_printf(&text,
                      "This node cannot use the control topic: %s.",
                      own->reason[0] != '\0' ? own->reason
                                             : "it has not read all of it yet");
        add_problem("control_topic_down", &text, out);
    }
    for (size_t i = 0; i < list->count; i++) {
        check_cell(list, i, out);
    }
    buffer_text(out, "]}");
}

void cell_report_metrics(const struct cell_status *own, struct buffer *out)
{
    metrics_family(out, METRICS_TOLD_cell_up);
    if (own->name[0] != '\0') {
        metrics_sample(out, METRICS_TOLD_cell_up, NULL, NULL, own->up);
    }
    metrics_family(out, METRICS_TOLD_cell_rejected_records);
    if (own->name[0] != '\0') {
        metrics_sample(
            out, METRICS_TOLD_cell_rejected_records, NULL, NULL, own->rejected);
    }
}
