/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers of 64 bits are hexadecimal strings, and bounds and dates are cursors.
 */
#include "src/node/erasure/erasure_text.h"

#include "base/event/event.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <inttypes.h>

#define ROOM_BYTES ((size_t)32 << 10)

static void print_names(struct bytes names, bool keys, struct buffer *out)
{
    struct vector_entry name;

    json_edit_open(out, keys ? "keys" : "identifiers", '[');
    while (vector_take_entry(&names, &name)) {
        char text[TEXT_UUID_LEN];
        uint8_t id[16];

        if (name.origin == ERASURE_NAME_KEY && keys) {
            json_edit_item_hex(out, name.sequence);
        } else if (name.origin != ERASURE_NAME_KEY && !keys) {
            event_uuid(name.origin & EVENT_ORIGIN_MAX, name.sequence, id);
            text_uuid(id, text);
            json_edit_item_string(out, bytes_of(text, sizeof(text)));
        }
    }
    buffer_u8(out, ']');
}

static void print_pairs(const char *name,
                        struct bytes pairs,
                        struct buffer *out)
{
    struct vector all = {0};
    struct vector_entry pair;

    while (vector_take_entry(&pairs, &pair)) {
        (void)vector_set(&all, pair.origin, pair.sequence);
    }
    json_edit_open(out, name, '"');
    cursor_print(&all, out);
    buffer_u8(out, '"');
}

static void print_scope(const struct erasure *e, struct buffer *out)
{
    struct bytes rest = e->nodes;
    uint64_t node;

    print_names(e->names, true, out);
    json_edit_open(out, "nodes", '[');
    while (bytes_take_u64(&rest, &node)) {
        json_edit_item_hex(out, node);
    }
    buffer_u8(out, ']');
    print_pairs("cursor", e->bounds, out);
    if (e->dates.len > 0) {
        print_pairs("dates", e->dates, out);
    }
    if (e->foreign) {
        json_edit_flag(out, "foreign", true);
    }
}

void erasure_text_print(const struct erasure *e, bool whole, struct buffer *out)
{
    struct bytes api = channel_name_api(event_namespace(e->pattern));
    char time[TEXT_TIME_LEN];

    json_edit_hex(out, "id", e->id);
    if (api.len > 0) {
        json_edit_string(out, "api", api);
    }
    buffer_text(out, ",\"channel\":\"");
    channel_name_print(e->pattern, out);
    buffer_u8(out, '"');
    print_names(e->names, false, out);
    text_time(e->time_ms, time);
    json_edit_string(out, "time", bytes_of(time, sizeof(time)));
    if (whole) {
        print_scope(e, out);
    }
}

bool erasure_text_identifier(struct bytes text, struct vector_entry *ret)
{
    uint8_t id[16];

    return text_uuid_parse(text, id) &&
           event_from_uuid(id, &ret->origin, &ret->sequence) &&
           ret->origin != ERASURE_NAME_KEY;
}

static struct bytes text_at(struct bytes object, const char *name)
{
    return json_value_inside(json_value_find(object, name));
}

bool erasure_text_pattern(struct bytes object, struct buffer *out)
{
    struct bytes api = text_at(object, "api");
    char id[API_ID_LEN + 1] = "";
    struct channel_name name;

    if (api.len == API_ID_LEN && text_is_word(api, "")) {
        memcpy(id, api.data, api.len);
    } else if (json_value_find(object, "api").len > 0) {
        return false;
    }
    if (channel_name_parse_pattern(text_at(object, "channel"), &name) != 0 ||
        !channel_name_scope(&name, id)) {
        return false;
    }
    buffer_append(out, channel_name_view(&name));
    return true;
}

enum item { ITEM_IDENTIFIER, ITEM_KEY, ITEM_NODE };

static bool read_items(struct bytes array, enum item kind, struct buffer *out)
{
    struct bytes item;
    struct json j;

    if (!json_value_open(&j, array, JSON_ARRAY_BEGIN)) {
        return false;
    }
    while (json_value_item(&j, &item)) {
        struct vector_entry name = {.origin = ERASURE_NAME_KEY};

        item = json_value_inside(item);
        if (kind == ITEM_IDENTIFIER ? !erasure_text_identifier(item, &name)
                                    : !text_hex_u64(item, &name.sequence)) {
            return false;
        }
        if (kind != ITEM_NODE) {
            buffer_u64(out, name.origin);
        }
        buffer_u64(out, name.sequence);
    }
    return !out->overflowed;
}

static bool read_pairs(struct bytes text, struct buffer *out)
{
    struct vector all;

    if (cursor_parse(text, &all) != 0) {
        return false;
    }
    vector_put_entries(out, all.entries, all.count);
    return true;
}

/* What was appended to `room` since `*from`, which moves on. */
static struct bytes take_view(const struct buffer *room, size_t *from)
{
    struct bytes view = bytes_from(buffer_view(room), *from);

    *from = room->len;
    return view;
}

const char *erasure_text_read(struct bytes object,
                              struct buffer *room,
                              struct erasure *ret)
{
    size_t at = 0;

    buffer_init(room, ROOM_BYTES);
    (void)buffer_reserve(room, ROOM_BYTES); /* so that no view moves */
    if (!text_hex_u64(text_at(object, "id"), &ret->id)) {
        return "id";
    }
    if (!text_time_parse(text_at(object, "time"), &ret->time_ms)) {
        return "time";
    }
    if (!erasure_text_pattern(object, room)) {
        return "channel";
    }
    ret->pattern = take_view(room, &at);
    if (!read_items(
            json_value_find(object, "identifiers"), ITEM_IDENTIFIER, room)) {
        return "identifiers";
    }
    if (!read_items(json_value_find(object, "keys"), ITEM_KEY, room)) {
        return "keys";
    }
    ret->names = take_view(room, &at);
    if (!read_items(json_value_find(object, "nodes"), ITEM_NODE, room)) {
        return "nodes";
    }
    ret->nodes = take_view(room, &at);
    if (!read_pairs(text_at(object, "cursor"), room)) {
        return "cursor";
    }
    ret->bounds = take_view(room, &at);
    if (json_value_find(object, "dates").len > 0 &&
        !read_pairs(text_at(object, "dates"), room)) {
        return "dates";
    }
    ret->dates = take_view(room, &at);
    ret->foreign = json_value_true(json_value_find(object, "foreign"));
    return room->overflowed ? "cursor" : NULL;
}
