/* SPDX-License-Identifier: Apache-2.0 */
/* Keys are compared through a map, since a mapping can have very many. */
#include "src/cli/apply/mapping.h"

#include "base/container/map.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"

struct mapping_key {
    struct map_node node;
    size_t owner;
};

struct mapping_scan {
    struct json reader;
    size_t line;
    size_t counted; /* the offset that `line` belongs to */
    struct buffer *warnings;
};

/* Whether `owner` was the first to claim the key. */
static bool claim(struct map *keys, const char *name, size_t owner)
{
    struct mapping_key *key = (void *)map_find(keys, bytes_text(name));

    if (key == NULL) {
        key = map_add(keys, sizeof(*key), bytes_text(name));
        key->owner = owner;
    }
    return key->owner == owner;
}

void mapping_merge_done(struct mapping_merge *merge)
{
    buffer_wipe(&merge->sources);
}

/* A function's result is not known yet, so it cannot be merged. */
static bool can_merge(struct bytes value)
{
    JSON_WALK(m, value);

    if (!json_walk_next(&m)) {
        return m.is_object;
    }
    return (strcmp(m.name, "Ref") != 0 && strncmp(m.name, "Fn::", 4) != 0) ||
           json_walk_next(&m);
}

static void add_items(struct bytes array, struct buffer *out)
{
    if (array.len > 2) {
        json_edit_item(out, bytes_of(array.data + 1, array.len - 2));
    }
}

const char *mapping_merge_add(struct mapping_merge *merge, struct bytes value)
{
    CLEANUP(buffer_wipe) struct buffer earlier = merge->sources;
    CLEANUP(buffer_wipe) struct buffer list = {.cap = earlier.cap};
    bool is_list = json_value_type(value) == JSON_ARRAY_BEGIN;
    struct bytes item;
    struct json j;

    buffer_text(&list, is_list ? "" : "[");
    json_edit_compact(value, &list);
    buffer_text(&list, is_list ? "" : "]");
    buffer_init(&merge->sources, earlier.cap);
    buffer_u8(&merge->sources, '[');
    add_items(buffer_view(&list), &merge->sources);
    add_items(buffer_view(&earlier), &merge->sources);
    buffer_u8(&merge->sources, ']');
    if (list.overflowed || !json_valid(buffer_view(&merge->sources))) {
        return "the merged mappings are too large or nested too deeply";
    }
    for (json_value_items(&j, buffer_view(&list));
         json_value_item(&j, &item);) {
        if (!can_merge(item)) {
            return "a merge key (<<) needs a mapping or a list of mappings, "
                   "and cannot merge a function's result";
        }
    }
    return NULL;
}

static void print_line_breaks(size_t *count, struct buffer *out)
{
    for (; *count > 0; --*count) {
        buffer_u8(out, '\n');
    }
}

void mapping_merge_print(const struct mapping_merge *merge,
                         size_t start,
                         struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer after = {.cap = out->cap};
    CLEANUP(map_delete_all) struct map keys = {0};
    size_t line_breaks = merge->line_breaks;
    size_t comma = out->data[merge->offset] == ',';
    struct bytes item;
    struct json j;

    for (JSON_WALK(m, bytes_from(buffer_view(out), start));
         json_walk_next(&m);) {
        (void)claim(&keys, m.name, 0);
    }
    buffer_append(&after, bytes_from(buffer_view(out), merge->offset + comma));
    out->len = merge->offset;
    json_value_items(&j, buffer_view(&merge->sources));
    for (size_t source = 1; json_value_item(&j, &item); source++) {
        for (JSON_WALK(m, item); json_walk_next(&m);) {
            if (claim(&keys, m.name, source)) {
                json_edit_name(out, bytes_text(m.name));
                print_line_breaks(&line_breaks, out);
                buffer_append(out, m.value);
            }
        }
    }
    if (after.len > strlen("}")) {
        json_edit_next(out);
    }
    print_line_breaks(&line_breaks, out);
    buffer_append(out, buffer_view(&after));
}

/* Read the rest of the value whose first token has `type`. */
static void scan(struct mapping_scan *s, enum json_type type)
{
    CLEANUP(map_delete_all) struct map keys = {0};
    struct json_pair pair;

    while (type == JSON_ARRAY_BEGIN) {
        enum json_type item = json_next(&s->reader).type;

        if (item == JSON_ARRAY_END || item == JSON_INVALID) {
            return;
        }
        scan(s, item);
    }
    while (type == JSON_OBJECT_BEGIN && json_next_member(&s->reader, &pair)) {
        AUTO_FREE char *name = json_value_name(pair.name);

        for (; s->counted < json_mark(&s->reader); s->counted++) {
            s->line += s->reader.all.data[s->counted] == '\n';
        }
        if (!claim(&keys, name, s->counted)) {
            buffer_printf(s->warnings,
                          "%zu: the key '%.*s' is repeated; remove one\n",
                          s->line,
                          (int)smaller(pair.name.raw.len, 100),
                          (const char *)pair.name.raw.data);
        }
        scan(s, pair.value.type);
    }
}

void mapping_find_repeats(struct bytes json, struct buffer *warnings)
{
    struct mapping_scan s = {.line = 1, .warnings = warnings};

    json_init(&s.reader, json);
    scan(&s, json_next(&s.reader).type);
}
