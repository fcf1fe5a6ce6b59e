/* SPDX-License-Identifier: Apache-2.0 */
/* Entries can come from other nodes, so the arithmetic accepts any figures. */
#include "src/node/monitor/health/capacity.h"

#include "base/alloc.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/common/metrics.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define HORIZON_S (UINT64_C(150) * 86400)
#define AMOUNT_BYTES 32

/* Each kind has its JSON unit, and its units for people, the largest first. */
struct capacity_units {
    const char *name;
    struct {
        double size;
        const char *suffix;
    } steps[4];
};

static const struct capacity_units *units_of(const struct capacity_row *row)
{
    static const struct capacity_units count = {"count", {{1, ""}}};
    static const struct capacity_units bytes = {
        "bytes",
        {{1 << 30, " GB"}, {1 << 20, " MB"}, {1 << 10, " KB"}, {1, " bytes"}}};
    static const struct capacity_units seconds = {
        "seconds",
        {{86400, " days"}, {3600, " hours"}, {60, " minutes"}, {1, " s"}}};

    if (row->kind == CAPACITY_COUNT) {
        return &count;
    }
    return row->kind == CAPACITY_BYTES ? &bytes : &seconds;
}

static const char *amount(const struct capacity_row *row,
                          uint64_t value,
                          char ret[AMOUNT_BYTES])
{
    const struct capacity_units *u = units_of(row);
    double least = row->kind == CAPACITY_BYTES ? 10 : 2;
    size_t i = 0;

    while (u->steps[i].size > 1 && (double)value < least * u->steps[i].size) {
        i++;
    }
    (void)snprintf(ret,
                   AMOUNT_BYTES,
                   "%.0f%s",
                   (double)value / u->steps[i].size,
                   u->steps[i].suffix);
    return ret;
}

static double share(const struct capacity_entry *e)
{
    return (double)e->used / (double)e->limit;
}

static bool is_fuller(const struct capacity_entry *a,
                      const struct capacity_entry *b)
{
    return a->used == 0 && b->used == 0 ? a->expires_ms < b->expires_ms
                                        : share(a) > share(b);
}

void capacity_list_done(struct capacity_list *list)
{
    free(list->entries);
}

/* The entry that `e` competes with; NULL: there is room for it. */
static struct capacity_entry *find_rival(const struct capacity_list *list,
                                         const struct capacity_entry *e)
{
    struct capacity_entry *least = NULL;
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        struct capacity_entry *at = &list->entries[i];

        if (at->row != list->row) {
            continue;
        }
        if (strcmp(at->name, e->name) == 0) {
            return at;
        }
        least = least == NULL || is_fuller(least, at) ? at : least;
        count++;
    }
    return count < CAPACITY_NAMES_MAX ? NULL : least;
}

void capacity_add(struct capacity_list *list, const struct capacity_entry *e)
{
    struct capacity_entry *at;

    if (e->limit == 0) {
        return;
    }
    at = find_rival(list, e);
    if (at == NULL) {
        list->entries =
            alloc_array_resize(list->entries, list->count + 1, sizeof(*e));
        at = &list->entries[list->count++];
    } else if (!is_fuller(e, at)) {
        return;
    }
    *at = *e;
    at->row = list->row;
}

struct capacity_entry capacity_of_expiry(uint64_t issued_ms,
                                         uint64_t expires_ms,
                                         uint64_t now_ms)
{
    uint64_t end_s = expires_ms / 1000;
    uint64_t left_s = end_s - smaller(end_s, now_ms / 1000);
    uint64_t lifetime_s = end_s - smaller(end_s, issued_ms / 1000);
    uint64_t limit = smaller(larger(lifetime_s, 1), HORIZON_S);

    return (struct capacity_entry){.used = limit - smaller(limit, left_s),
                                   .limit = expires_ms > 0 ? limit : 0,
                                   .expires_ms = expires_ms};
}

bool capacity_is_low(uint64_t used, uint64_t limit)
{
    return used >= limit - limit / 5;
}

bool capacity_warns(const struct capacity_entry *e)
{
    return !e->sufficient && capacity_is_low(e->used, e->limit);
}

static void describe_state(const struct capacity_entry *e, struct buffer *out)
{
    char date[TIMESTAMP_TEXT_BYTES_MAX];
    char first[AMOUNT_BYTES];
    char second[AMOUNT_BYTES];

    timestamp_print(e->expires_ms / 1000, date);
    if (e->row->kind == CAPACITY_RETENTION) {
        buffer_printf(out,
                      " keeps events for %s instead of %s",
                      amount(e->row, e->limit, first),
                      amount(e->row, e->used, second));
    } else if (e->row->kind != CAPACITY_EXPIRY) {
        buffer_printf(out,
                      " is %.0f%% used (%s of %s)",
                      100 * share(e),
                      amount(e->row, e->used, first),
                      amount(e->row, e->limit, second));
    } else if (e->used < e->limit) {
        buffer_printf(out,
                      " expires in %s (%s)",
                      amount(e->row, e->limit - e->used, first),
                      date);
    } else {
        buffer_printf(out, " has expired (%s)", date);
    }
}

void capacity_describe(const struct capacity_entry *e,
                       const char *node,
                       char ret[CAPACITY_TEXT_BYTES])
{
    struct buffer text = {.cap = CAPACITY_TEXT_BYTES};

    buffer_text(&text, e->row->subject);
    if (e->name[0] != '\0') {
        buffer_printf(&text, " %s", e->name);
    }
    if (node != NULL) {
        buffer_printf(&text, " of node %s", node);
    }
    describe_state(e, &text);
    text_copy(buffer_view(&text), ret, CAPACITY_TEXT_BYTES);
    buffer_done(&text);
}

static void write_entries(const struct capacity_list *list,
                          bool warning,
                          struct buffer *out)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct capacity_entry *e = &list->entries[i];

        if (capacity_warns(e) != warning) {
            continue;
        }
        json_edit_item_object(out);
        json_edit_text(out, "resource", e->row->resource);
        if (e->name[0] != '\0') {
            json_edit_text(out, "name", e->name);
        }
        json_edit_text(out, "unit", units_of(e->row)->name);
        json_edit_number(out, "used", e->used);
        json_edit_number(out, "limit", e->limit);
        if (e->expires_ms > 0) {
            json_edit_number(out, "expires_ms", e->expires_ms);
        }
        json_edit_flag(out, "warning", warning);
        buffer_u8(out, '}');
    }
}

void capacity_write_json(const struct capacity_list *list, struct buffer *out)
{
    json_edit_open(out, "capacity", '[');
    write_entries(list, true, out);
    write_entries(list, false, out);
    buffer_u8(out, ']');
}

struct capacity_entry capacity_read_json(struct bytes item)
{
    struct bytes name = json_value_inside(json_value_find(item, "name"));
    struct capacity_entry e = {
        .used = json_value_number_at(item, "used"),
        .limit = json_value_number_at(item, "limit"),
        .expires_ms = json_value_number_at(item, "expires_ms"),
        .sufficient = !json_value_true(json_value_find(item, "warning"))};

    for (size_t i = 0; i < name.len && i + 1 < sizeof(e.name); i++) {
        e.name[i] = (char)(name.data[i] < 0x7f ? name.data[i] : '?');
    }
    return e;
}

/* What is sufficient has no limit here, so that no alert fires for it. */
static void write_family(const struct capacity_list *list,
                         enum metrics_told family,
                         struct buffer *out)
{
    char labels[2 * CAPACITY_NAME_BYTES];

    metrics_family(out, family);
    for (size_t i = 0; i < list->count; i++) {
        const struct capacity_entry *e = &list->entries[i];

        (void)snprintf(labels,
                       sizeof(labels),
                       "resource=\"%s%s%s\"",
                       e->row->resource,
                       e->name[0] != '\0' ? "\",name=\"" : "",
                       e->name);
        if (family == METRICS_TOLD_capacity_used) {
            metrics_labeled(out, family, labels, e->used);
        } else if (!e->sufficient) {
            metrics_labeled(out, family, labels, e->limit);
        }
    }
}

void capacity_write_metrics(const struct capacity_list *list,
                            struct buffer *out)
{
    write_family(list, METRICS_TOLD_capacity_used, out);
    write_family(list, METRICS_TOLD_capacity_limit, out);
}
