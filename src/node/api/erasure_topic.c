/* SPDX-License-Identifier: Apache-2.0 */
/* Every shard gives its scope, as each knows what it has written to engines. */
#include "src/node/api/erasure_topic.h"

#include "base/archive.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json_edit.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/config/apis.h"
#include "src/node/config/usage_lookup.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/erasure/erasure_text.h"
#include "src/node/scope/scope.h"

#include <inttypes.h>

/* Well within the survey's own time limit. */
#define AWAIT_MS 2000

/* Beyond these limits, an erasure is stored even if it might be a repeat. */
#define REPEAT_WAIT_MS 500
#define REPEAT_READS_MAX 1024

static void print_vector(const char *name,
                         const struct vector *v,
                         struct buffer *out)
{
    json_edit_open(out, name, '"');
    cursor_print(v, out);
    buffer_u8(out, '"');
}

/* Raises `dates` to the times of the identified records. */
static void print_keys(const struct shard_lookup *lookup,
                       struct bytes question,
                       struct vector *dates,
                       struct buffer *out)
{
    struct event_location location;
    struct vector_entry name;
    struct bytes item;
    struct json j;

    json_edit_open(out, "keys", '[');
    json_value_items(&j, json_value_find(question, "identifiers"));
    while (json_value_item(&j, &item) &&
           erasure_text_identifier(json_value_inside(item), &name)) {
        lookup->locate(lookup->context, name, &location);
        if (location.key_digest != 0) {
            json_edit_item_hex(out, location.key_digest);
        }
        if (event_is_engine(name.sequence) && location.time_ms != 0) {
            json_edit_item_hex(out, erasure_record_digest(name, 0));
            json_edit_item_hex(out,
                               erasure_record_digest(name, location.time_ms));
            (void)vector_raise(dates, name.origin, location.time_ms);
        }
    }
    buffer_u8(out, ']');
}

/* The erasure's time suits all partitions but two kinds: those with records
 * that are dated later, and retired ones, whose topic may have been recreated.
 */
static void print_dates(const struct shard_options *o,
                        const struct vector *have,
                        struct bytes question,
                        const struct vector *named,
                        struct buffer *out)
{
    struct vector current;
    struct vector dates = {0};
    uint64_t time_ms = 0;

    (void)text_time_parse(json_value_inside(json_value_find(question, "time")),
                          &time_ms);
    vector_copy(&current, have);
    scope_remove_retired(o->config, &current);
    for (size_t n = 0; n < have->count; n++) {
        uint64_t origin = have->entries[n].origin;
        uint64_t ms =
            larger(o->lookup.usage->dated_ms(o->lookup.context, origin),
                   vector_get(named, origin));

        if (ms > time_ms || !vector_knows(&current, origin)) {
            (void)vector_set(&dates, origin, larger(ms, 1));
        }
    }
    print_vector("dates", &dates, out);
}

/* What the node has stored, acknowledged or sent. */
static void read_existing(const struct shard *shard,
                          bool of_engines,
                          struct vector *ret)
{
    const struct shard_options *o = &shard->options;

    /* First, because the commit that follows takes it into the log. */
    uint64_t acknowledged = o->progress != NULL ? o->progress->acknowledged : 0;
    uint64_t doubted = o->progress != NULL ? o->progress->doubted : 0;

    o->lookup.stored(o->lookup.context, ret);
    (void)vector_raise(ret, o->node, acknowledged);
    if (doubted > 0) {
        (void)vector_raise(ret, event_origin_of(o->node, 2), doubted);
        (void)vector_raise(ret, event_origin_spare(o->node), 0);
    }
    if (of_engines) {
        vector_merge(ret, &shard->publishes->engine.written);
    }
    vector_remove(ret, VECTOR_FLOOR);
}

/* Leaves the object open. */
static void print_scope(const struct shard *shard,
                        struct bytes question,
                        bool with_keys,
                        struct buffer *out)
{
    const struct shard_options *o = &shard->options;
    struct vector named = {0};
    struct vector have;

    read_existing(shard, true, &have);
    buffer_u8(out, '{');
    print_vector("cursor", &have, out);
    if (with_keys) {
        print_keys(&o->lookup, question, &named, out);
    }
    print_dates(o, &have, question, &named, out);
}

void erasure_topic_own_scope(const struct shard *shard,
                             struct bytes question,
                             struct buffer *out)
{
    print_scope(shard, question, true, out);
    buffer_u8(out, '}');
}

/* Whether the log has had no event of the pattern that `e` does not cover. One
 * that has left the log counts, because a sink may still hold it. */
static bool covers_log(const struct shard_lookup *lookup,
                       const struct erasure *e)
{
    const uint64_t by_time = e->time_ms << 16 | UINT16_MAX;
    struct channel_name pattern;
    struct usage_event event;
    struct vector covered;
    uint64_t place;

    channel_name_of(e->pattern, &pattern);
    lookup->stored(lookup->context, &covered);
    for (size_t n = 0; n < covered.count; n++) {
        struct vector_entry *v = &covered.entries[n];

        if (!erasure_existed(e, v->origin, v->sequence)) {
            v->sequence = erasure_find_pair(e->bounds, v->origin, 1);
        }
    }
    (void)vector_set(&covered, VECTOR_FLOOR, by_time);
    place = lookup->seek(lookup->context, &covered);
    for (size_t n = 0; n < REPEAT_READS_MAX; n++, place++) {
        place = lookup->usage->next(lookup->context, &pattern, place);
        if (place == UINT64_MAX) {
            return !lookup->lost(lookup->context, erasure_prefix(e), &covered)
                        .any;
        }
        if (!lookup->usage->event(lookup->context, place, &event) ||
            (channel_name_covers(e->pattern,
                                 channel_name_view(&event.channel)) &&
             !erasure_existed(e, event.name.origin, event.name.sequence))) {
            break;
        }
    }
    return false;
}

struct scope_state {
    uint64_t until_ms;
    bool may_repeat;
    uint64_t id; /* of the pattern's newest erasure */
    struct vector existing;
};

static bool take_newest(void *context, const struct erasure *e)
{
    struct scope_state *s = context;

    s->id = e->id;
    s->may_repeat = !e->foreign && e->names.len == 0 && e->nodes.len > 0;
    return true;
}

/* Other cells and histories may have events that this cluster has not seen. */
static void begin_scope(const struct shard *shard,
                        struct bytes question,
                        struct scope_state *s)
{
    CLEANUP(buffer_done)
    struct buffer pattern = {.cap = CHANNEL_NAME_BYTES_MAX};
    const struct shard_options *o = &shard->options;
    const struct log_window *w;
    struct erasure e = {0};

    s->until_ms = shard->now.mono_ms + REPEAT_WAIT_MS;
    if (o->config->cell_name != NULL ||
        !bytes_equal_text(json_value_find(question, "identifiers"), "[]") ||
        !erasure_text_pattern(question, &pattern)) {
        return;
    }
    e.pattern = buffer_view(&pattern);
    w = apis_window(o->config, event_namespace(e.pattern));
    read_existing(shard, w != NULL && w->channel.source != 0, &s->existing);
    erasure_table_follow(o->erasures, o->registry);
    erasure_table_search(o->erasures, erasure_prefix(&e), take_newest, s);
    for (size_t i = 0; i < o->erasures->histories.count; i++) {
        s->may_repeat &=
            !bytes_equal_text(event_namespace(e.pattern),
                              o->erasures->histories.items[i].name_space);
    }
}

/* An acknowledged event shows its channel only when it reaches the log. */
static bool step_scope(struct shard *shard, struct survey_part *part)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    const struct shard_options *o = &shard->options;
    struct scope_state *s = part->state;
    struct erasure e = {0};
    struct vector stored;

    if (s->until_ms == 0) {
        begin_scope(shard, part->question, s);
    }
    o->lookup.stored(o->lookup.context, &stored);
    if (s->may_repeat && vector_covers(&stored, &s->existing)) {
        e = erasure_table_get(o->erasures, s->id, &room);
    } else if (s->may_repeat && shard->now.mono_ms < s->until_ms) {
        return false;
    }
    print_scope(shard, part->question, o->index == 0, &part->out);
    if (e.pattern.len > 0 && covers_log(&o->lookup, &e)) {
        json_edit_hex(&part->out, "repeats", e.id);
    }
    buffer_u8(&part->out, '}');
    return true;
}

/* Append the array `name`, with each string of the parts' arrays once. */
static void merge_lists(const char *name,
                        const struct bytes *parts,
                        size_t count,
                        struct buffer *out)
{
    size_t begin;

    json_edit_open(out, name, '[');
    begin = out->len;
    for (size_t n = 0; n < count; n++) {
        struct bytes item;
        struct json j;

        json_value_items(&j, json_value_find(parts[n], name));
        while (json_value_item(&j, &item) && !out->overflowed) {
            if (memmem(
                    out->data + begin, out->len - begin, item.data, item.len) ==
                NULL) {
                json_edit_item(out, item);
            }
        }
    }
    buffer_u8(out, ']');
}

static void merge_vectors(const char *name,
                          const struct bytes *parts,
                          size_t count,
                          struct buffer *out)
{
    struct vector all = {0};
    struct vector part;

    for (size_t n = 0; n < count; n++) {
        if (cursor_parse(json_value_inside(json_value_find(parts[n], name)),
                         &part) == 0) {
            vector_remove(&part, VECTOR_FLOOR);
            vector_merge(&all, &part);
        }
    }
    print_vector(name, &all, out);
}

static void merge_scope(struct bytes question,
                        const struct bytes *parts,
                        size_t count,
                        struct buffer *out)
{
    struct bytes repeats = {0};

    (void)question;
    for (size_t n = 0; n < count; n++) {
        struct bytes id = json_value_find(parts[n], "repeats");

        repeats = n == 0 || bytes_equal(id, repeats) ? id : bytes_of(NULL, 0);
    }
    buffer_u8(out, '{');
    json_edit_value(out, "repeats", repeats);
    merge_vectors("cursor", parts, count, out);
    merge_vectors("dates", parts, count, out);
    merge_lists("keys", parts, count, out);
    buffer_u8(out, '}');
}

const struct survey_topic erasure_topic_scope = {
    .name = "erasure.scope",
    .state_bytes = sizeof(struct scope_state),
    .step = step_scope,
    .merge = merge_scope,
};

/* Whether a named event is acknowledged, but has not reached this log yet. */
static bool expects_event(const struct shard_lookup *lookup,
                          const struct erasure *e)
{
    struct vector bounds = {0};
    struct vector_entry pair;
    struct vector have;

    lookup->stored(lookup->context, &have);
    for (struct bytes rest = e->bounds; vector_take_entry(&rest, &pair);) {
        (void)vector_set(&bounds, pair.origin, pair.sequence);
    }
    for (struct bytes rest = e->names; vector_take_entry(&rest, &pair);) {
        if (pair.origin != ERASURE_NAME_KEY &&
            pair.sequence > vector_get(&have, pair.origin) &&
            pair.sequence <= vector_get(&bounds, pair.origin)) {
            return true;
        }
    }
    return false;
}

/* An erased record keeps its channel, so a retry finds the same events. */
static void print_found(const struct shard_lookup *lookup,
                        const struct erasure *e,
                        struct buffer *out)
{
    struct vector_entry name;

    json_edit_open(out, "found", '[');
    for (struct bytes rest = e->names; vector_take_entry(&rest, &name);) {
        struct event_location at = {0};
        uint8_t id[16];

        if (name.origin != ERASURE_NAME_KEY) {
            lookup->locate(lookup->context, name, &at);
        }
        if (at.channel_len > 0 &&
            channel_name_covers(e->pattern,
                                bytes_of(at.channel, at.channel_len))) {
            event_uuid(name.origin, name.sequence, id);
            json_edit_next(out);
            buffer_u8(out, '"');
            buffer_uuid(out, id);
            buffer_u8(out, '"');
        }
    }
    buffer_u8(out, ']');
}

static bool step_status(struct shard *shard, struct survey_part *part)
{
    const struct shard_options *o = &shard->options;
    CLEANUP(buffer_done) struct buffer room = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    const struct erasure_entry *entry = NULL; /* none if it is archived */
    struct erasure e = {0};
    bool lacks;
    uint64_t *until_ms = part->state;
    bool locates = json_value_true(json_value_find(part->question, "locate"));
    uint64_t id;

    erasure_table_follow(o->erasures, o->registry);
    if (text_hex_u64(json_value_inside(json_value_find(part->question, "id")),
                     &id) &&
        erasure_table_recall(
            o->erasures, o->registry, id, shard->now.wall_ms)) {
        entry = erasure_table_find(o->erasures, id);
        e = erasure_table_get(o->erasures, id, &room);
    }
    /* Its form from after the survey may have yet to arrive. */
    lacks = e.pattern.len == 0 || (locates && e.nodes.len == 0);
    *until_ms = *until_ms != 0 ? *until_ms : shard->now.mono_ms + AWAIT_MS;
    if ((lacks || (locates && expects_event(&o->lookup, &e))) &&
        shard->now.mono_ms < *until_ms &&
        json_value_true(json_value_find(part->question, "await"))) {
        return false;
    }
    buffer_u8(&part->out, '{');
    if (lacks || (entry != NULL &&
                  (o->progress == NULL || o->progress->wiped < entry->edition ||
                   o->progress->swept < entry->edition))) {
        buffer_printf(&part->out,
                      "\"%s\":[\"%016" PRIx64 "\"]",
                      lacks ? "lacking" : "scrubbing",
                      o->node);
    }
    if (!lacks && locates) {
        print_found(&o->lookup, &e, &part->out);
    }
    buffer_u8(&part->out, '}');
    return true;
}

static void merge_status(struct bytes question,
                         const struct bytes *parts,
                         size_t count,
                         struct buffer *out)
{
    (void)question;
    buffer_u8(out, '{');
    merge_lists("found", parts, count, out);
    merge_lists("lacking", parts, count, out);
    merge_lists("scrubbing", parts, count, out);
    buffer_u8(out, '}');
}

const struct survey_topic erasure_topic_status = {
    .name = "erasure.status",
    .per_node = true,
    .state_bytes = sizeof(uint64_t),
    .step = step_status,
    .merge = merge_status,
};
