/* SPDX-License-Identifier: Apache-2.0 */
/* Sections are indexed once; values are read where they stand. */
#include "src/config/template/template.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/input/meant.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define DEPTH_MAX 200
#define WORK_BYTES_MAX ((size_t)256 << 20)
#define WORK_BYTES_MIN 256 /* of one step, however short it is */
#define NOTES_BYTES_MAX ((size_t)8 << 20)
#define ID_BYTES_MAX 255

static const char *const section_names[] = {"Parameters",
                                            "Mappings",
                                            "Conditions",
                                            "Resources",
                                            "Outputs",
                                            "AWSTemplateFormatVersion",
                                            "Description",
                                            "Metadata",
                                            "Rules",
                                            NULL};

static uint64_t line_of(const struct template *t, struct bytes at)
{
    size_t offset = (uintptr_t)at.data - (uintptr_t)t->text.data;
    size_t low = 0;
    size_t high = t->line_ends.len / sizeof(uint32_t);

    if (at.len == 0 || offset >= t->text.len) {
        return t->current != NULL ? line_of(t, t->current->body)
                                  : t->first_line;
    }
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        struct bytes rest =
            bytes_from(buffer_view(&t->line_ends), middle * sizeof(uint32_t));
        uint32_t end;

        if (bytes_take_u32(&rest, &end) && end < offset) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return t->first_line + low;
}

bool template_fail(struct template *t, struct bytes at, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(t->why.text, sizeof(t->why.text), format, arguments);
    va_end(arguments);
    if (t->current != NULL) {
        (void)why_wrap(&t->why, RC_MALFORMED, "%.100s", t->current->id);
    }
    if (t->file[0] != '\0') {
        (void)why_wrap(
            &t->why, RC_MALFORMED, "%.150s:%" PRIu64, t->file, line_of(t, at));
    }
    return false;
}

void template_note(struct template *t, struct bytes at, const char *format, ...)
{
    va_list arguments;
    struct why why;

    va_start(arguments, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, arguments);
    va_end(arguments);
    json_edit_next(&t->notes);
    buffer_u8(&t->notes, '{');
    if (t->current != NULL) {
        json_edit_text(&t->notes, "logicalId", t->current->id);
    }
    if (t->file[0] != '\0') {
        json_edit_number(&t->notes, "line", line_of(t, at));
    }
    json_edit_text(&t->notes, "message", why.text);
    buffer_u8(&t->notes, '}');
}

static struct bytes step_into(struct bytes value, struct bytes step)
{
    struct json_token name;
    struct bytes inner;
    uint64_t index;
    struct json j;

    if (json_value_open(&j, value, JSON_ARRAY_BEGIN) &&
        text_decimal(step, &index)) {
        while (json_value_item(&j, &inner)) {
            if (index-- == 0) {
                return inner;
            }
        }
    } else if (json_value_open(&j, value, JSON_OBJECT_BEGIN)) {
        while (json_value_member(&j, &name, &inner)) {
            if (bytes_alike(name.raw, step)) {
                return inner;
            }
        }
    }
    return value;
}

struct bytes template_follow(struct bytes value, const char *sentence)
{
    const char *from = sentence;

    for (const char *at = sentence; *at != '\0' && *at != ' '; at++) {
        if (strchr(".[]:", *at) != NULL) {
            value = step_into(value, bytes_of(from, (size_t)(at - from)));
            from = at + 1;
        }
    }
    return value;
}

bool template_enter(struct template *t, struct bytes at)
{
    t->work_bytes += WORK_BYTES_MIN + at.len;
    if (t->work_bytes > WORK_BYTES_MAX) {
        return template_fail(t, at, "the template is too complex to evaluate");
    }
    if (t->depth == DEPTH_MAX) {
        return template_fail(
            t,
            at,
            "values and references are nested more than %d levels deep",
            DEPTH_MAX);
    }
    t->depth++;
    return true;
}

bool template_leave(struct template *t, bool result)
{
    t->depth--;
    return result;
}

struct template_entry *template_find(const struct template *t,
                                     enum template_section section,
                                     const char *id)
{
    return (void *)map_find(&t->sections[section].by_id, bytes_text(id));
}

static bool read_section(struct template *t,
                         enum template_section section,
                         struct bytes object)
{
    struct template_list *list = &t->sections[section];
    const char *title = section_names[section];
    JSON_WALK(m, object);

    if (list->items != NULL || !m.is_object) {
        return template_fail(t, object, "%s: expected a single object", title);
    }
    list->items = alloc_raw(TEMPLATE_ENTRIES_MAX * sizeof(*list->items));
    while (json_walk_next(&m)) {
        struct template_entry *e = &list->items[list->count];

        if (list->count == TEMPLATE_ENTRIES_MAX) {
            return template_fail(t,
                                 m.value,
                                 "%s: at most %d entries are allowed",
                                 title,
                                 TEMPLATE_ENTRIES_MAX);
        }
        *e = (struct template_entry){.id = alloc_text(m.name), .body = m.value};
        list->count++;
        if (e->id[0] == '\0' || strlen(e->id) > ID_BYTES_MAX ||
            template_find(t, section, e->id) != NULL) {
            return template_fail(
                t,
                m.value,
                "%s: '%.100s' is a duplicate or an invalid logical ID",
                title,
                e->id);
        }
        map_insert(&list->by_id, &e->node, bytes_text(e->id));
    }
    return true;
}

static bool read_part(struct template *t, const char *name, struct bytes value)
{
    const char *meant = meant_near_miss(bytes_text(name), section_names);

    if (meant != NULL) {
        return template_fail(
            t,
            value,
            "unknown template section '%.100s'; did you mean '%s'?",
            name,
            meant);
    }
    for (size_t i = 0; section_names[i] != NULL; i++) {
        if (strcmp(name, section_names[i]) != 0) {
            continue;
        }
        if (strcmp(name, "Rules") == 0) {
            template_note(t, value, "Rules are not checked");
        }
        return i >= TEMPLATE_SECTIONS ||
               read_section(t, (enum template_section)i, value);
    }
    return strcmp(name, "Transform") == 0 || strcmp(name, "Hooks") == 0
               ? template_fail(t, value, "%s: not supported", name)
               : template_fail(
                     t, value, "unknown template section '%.100s'", name);
}

bool template_open(struct template *t)
{
    JSON_WALK(m, t->text);

    buffer_init(&t->notes, NOTES_BYTES_MAX);
    buffer_init(&t->line_ends, sizeof(uint32_t) * TEMPLATE_BYTES_MAX);
    for (size_t i = 0; i < TEMPLATE_SECTIONS; i++) {
        map_init(&t->sections[i].by_id, 0);
    }
    if (t->text.len > TEMPLATE_BYTES_MAX || !m.is_object) {
        return template_fail(
            t, t->text, "a template must be an object of at most 4M");
    }
    for (uint32_t i = 0; i < t->text.len; i++) {
        if (t->text.data[i] == '\n') {
            buffer_u32(&t->line_ends, i);
        }
    }
    while (json_walk_next(&m)) {
        if (!read_part(t, m.name, m.value)) {
            return false;
        }
    }
    return t->sections[TEMPLATE_RESOURCES].items != NULL ||
           template_fail(t, t->text, "a template needs Resources");
}

void template_done(struct template *t)
{
    for (size_t i = 0; i < TEMPLATE_SECTIONS; i++) {
        for (size_t k = 0; k < t->sections[i].count; k++) {
            free(t->sections[i].items[k].id);
            free(t->sections[i].items[k].made);
        }
        free(t->sections[i].items);
        map_done(&t->sections[i].by_id);
    }
    buffer_done(&t->notes);
    buffer_done(&t->line_ends);
}

bool template_visit(struct template *t,
                    struct template_entry *resource,
                    struct bytes at)
{
    const struct template_entry *asking = t->current;
    bool good;

    if (resource->state == TEMPLATE_BEGUN) {
        return template_fail(
            t, at, "circular dependency with %.100s", resource->id);
    }
    if (resource->state != TEMPLATE_FRESH) {
        return true;
    }
    if (!template_enter(t, resource->body)) {
        return false;
    }
    resource->state = TEMPLATE_BEGUN;
    t->current = resource;
    good = t->host.visit(t->host.context, resource);
    t->current = asking;
    return template_leave(t, good);
}
