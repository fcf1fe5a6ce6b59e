/* SPDX-License-Identifier: Apache-2.0 */
/* Items collect unsorted. When there are two pages of them, they are sorted and
 * cut back to one, whose last key then excludes most later arrivals. */
#include "src/node/survey/survey_list.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <stdlib.h>

#define SUMS_MAX 16

struct list_item {
    uint8_t *owned;
    struct bytes json;
    struct bytes key; /* in `json`, without quotes */
    size_t arrival;
};

struct survey_list {
    const struct survey_list_kind *kind;
    struct bytes after; /* empty: the first page */
    size_t limit;
    struct list_item *items; /* room for two pages */
    size_t count;
    size_t bytes;
    size_t arrivals;
    bool more;          /* items follow `last` */
    struct buffer last; /* with `more`: the greatest key that can be listed */
};

struct survey_list *survey_list_new(const struct survey_list_kind *kind,
                                    struct bytes question)
{
    struct survey_list *list = alloc_zero(sizeof(*list));
    uint64_t limit = json_value_number_at(question, "limit");

    if (limit == 0) {
        limit = SURVEY_LIST_LIMIT_DEFAULT;
    }
    list->kind = kind;
    list->after = json_value_inside(json_value_find(question, "after"));
    list->limit = smaller(limit, SURVEY_LIST_LIMIT_MAX);
    list->items = alloc_array_zero(2 * list->limit, sizeof(*list->items));
    buffer_init(&list->last, SURVEY_PART_BYTES_MAX);
    return list;
}

void survey_list_free(struct survey_list *list)
{
    if (list == NULL) {
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i].owned);
    }
    free(list->items);
    buffer_done(&list->last);
    free(list);
}

bool survey_list_wants(struct survey_list *list, struct bytes key)
{
    return bytes_compare(key, list->after) > 0 &&
           (!list->more || bytes_compare(key, buffer_view(&list->last)) <= 0);
}

void survey_list_end_at(struct survey_list *list, struct bytes key)
{
    if (!list->more || bytes_compare(key, buffer_view(&list->last)) < 0) {
        buffer_clear(&list->last);
        buffer_append(&list->last, key);
    }
    list->more = true;
}

static struct list_item item_of(struct survey_list *list, struct bytes json)
{
    struct list_item item = {.owned = alloc_raw(json.len),
                             .arrival = list->arrivals++};

    memcpy(item.owned, json.data, json.len);
    item.json = bytes_of(item.owned, json.len);
    item.key = json_value_inside(json_value_find(item.json, list->kind->key));
    return item;
}

static int compare(const void *left, const void *right)
{
    const struct list_item *a = left;
    const struct list_item *b = right;
    int order = bytes_compare(a->key, b->key);

    return order != 0 ? order
                      : (a->arrival > b->arrival) - (a->arrival < b->arrival);
}

static void combine(struct survey_list *list,
                    struct list_item *into,
                    struct list_item b)
{
    if (list->kind->combine != NULL) {
        CLEANUP(buffer_done) struct buffer both;

        buffer_init(&both, SURVEY_LIST_BYTES_MAX);
        list->kind->combine(into->json, b.json, &both);
        if (!both.overflowed && both.len > 0) {
            size_t arrival = into->arrival;

            free(into->owned);
            *into = item_of(list, buffer_view(&both));
            into->arrival = arrival;
        }
    }
    free(b.owned);
}

/* Sort, combine, and keep one page. */
static void settle(struct survey_list *list)
{
    size_t distinct = 0;
    size_t kept = 0;

    qsort(list->items, list->count, sizeof(*list->items), compare);
    for (size_t i = 0; i < list->count; i++) {
        if (distinct > 0 &&
            bytes_equal(list->items[distinct - 1].key, list->items[i].key)) {
            combine(list, &list->items[distinct - 1], list->items[i]);
        } else {
            list->items[distinct++] = list->items[i];
        }
    }
    for (list->bytes = 0; kept < distinct; kept++) {
        const struct list_item *item = &list->items[kept];

        if (!survey_list_wants(list, item->key)) {
            break;
        }
        if (kept == list->limit || (kept > 0 && list->bytes + item->json.len >
                                                    SURVEY_LIST_BYTES_MAX)) {
            survey_list_end_at(list, list->items[kept - 1].key);
            break;
        }
        list->bytes += item->json.len + 1;
    }
    for (size_t i = kept; i < distinct; i++) {
        free(list->items[i].owned);
    }
    list->count = kept;
}

void survey_list_add(struct survey_list *list, struct bytes json)
{
    struct list_item item = item_of(list, json);

    if (!survey_list_wants(list, item.key)) {
        free(item.owned);
        return;
    }
    list->items[list->count++] = item;
    list->bytes += json.len + 1;
    if (list->count == 2 * list->limit ||
        list->bytes > 2 * SURVEY_LIST_BYTES_MAX) {
        settle(list);
    }
}

void survey_list_write(struct survey_list *list, struct buffer *out)
{
    settle(list);
    json_edit_open(out, "items", '[');
    for (size_t i = 0; i < list->count; i++) {
        json_edit_item(out, list->items[i].json);
    }
    buffer_u8(out, ']');
    if (list->more) {
        buffer_text(out, ",\"next\":\"");
        buffer_append(out, buffer_view(&list->last));
        buffer_u8(out, '"');
    }
}

struct sums {
    size_t count;
    char *names[SUMS_MAX];
    uint64_t values[SUMS_MAX];
};

static void add_numbers(struct sums *sums, struct bytes part)
{
    struct json_token token;
    struct bytes value;
    struct json j;
    uint64_t number;

    (void)json_value_open(&j, part, JSON_OBJECT_BEGIN);
    while (json_value_member(&j, &token, &value)) {
        size_t i = 0;

        if (!text_decimal(value, &number) || json_equal_text(token, "items") ||
            json_equal_text(token, "next")) {
            continue;
        }
        while (i < sums->count && !json_equal_text(token, sums->names[i])) {
            i++;
        }
        if (i == sums->count && i < SUMS_MAX) {
            sums->names[sums->count++] = json_value_name(token);
        }
        if (i < sums->count) {
            sums->values[i] += number;
        }
    }
}

static void add_items(struct survey_list *list, struct bytes part)
{
    static const char *const names[] = {"items", "next", NULL};
    struct bytes found[2];
    struct bytes item;
    struct json j;

    (void)json_value_pick(part, names, found);
    if (json_value_type(found[1]) == JSON_STRING) {
        survey_list_end_at(list, json_value_inside(found[1]));
    }
    for (json_value_items(&j, found[0]); json_value_item(&j, &item);) {
        survey_list_add(list, item);
    }
}

void survey_list_merge(const struct survey_list_kind *kind,
                       struct bytes question,
                       const struct bytes *parts,
                       size_t count,
                       struct buffer *out)
{
    struct survey_list *list = survey_list_new(kind, question);
    struct sums sums = {0};

    for (size_t i = 0; i < count; i++) {
        add_items(list, parts[i]);
        add_numbers(&sums, parts[i]);
    }
    buffer_u8(out, '{');
    survey_list_write(list, out);
    for (size_t i = 0; i < sums.count; i++) {
        json_edit_number(out, sums.names[i], sums.values[i]);
        free(sums.names[i]);
    }
    buffer_u8(out, '}');
    survey_list_free(list);
}
