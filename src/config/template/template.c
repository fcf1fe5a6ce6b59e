/* SPDX-License-Identifier: Apache-2.0 */
/* Sections are indexed once; values are read where they stand. */
#include "src/config/template/template.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/rank.h"
#include "base/input/meant.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/migration/sam.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define DEPTH_MAX 200
#define WORK_BYTES_MAX ((size_t)256 << 20)
#define WORK_BYTES_MIN 256  /* of one step, however short it is */
#define PLACEHOLDERS_MAX 16 /* that are reported for one resource */

static const char *const section_names[] = {"Parameters",
                                            "Mappings",
                                            "Conditions",
                                            "Resources",
                                            "Outputs",
                                            "AWSTemplateFormatVersion",
                                            "Description",
                                            "Metadata",
                                            "Rules",
                                            "Transform",
                                            "Globals",
                                            NULL};

static uint64_t line_of(const struct template *t, struct bytes at)
{
    size_t offset = (uintptr_t)at.data - (uintptr_t)t->text.data;
    size_t count = t->line_ends.len / sizeof(uint64_t);

    if (at.len == 0 || offset >= t->text.len) {
        return t->current != NULL && t->current->body.data != at.data
                   ? line_of(t, t->current->body)
                   : t->first_line;
    }
    return t->first_line +
           rank_find(t->line_ends.data, count, sizeof(uint64_t), 0, offset);
}

bool template_fail(struct template *t, struct bytes at, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(t->why.text, sizeof(t->why.text), format, arguments);
    va_end(arguments);
    t->unknown = false;
    if (t->current != NULL) {
        (void)why_wrap(&t->why, RC_MALFORMED, "%.100s", t->current->id);
    }
    if (t->file[0] != '\0') {
        (void)why_wrap(
            &t->why, RC_MALFORMED, "%.150s:%" PRIu64, t->file, line_of(t, at));
    }
    return false;
}

bool template_lack(struct template *t, struct bytes at, const char *format, ...)
{
    va_list arguments;
    struct why why;

    va_start(arguments, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, arguments);
    va_end(arguments);
    (void)template_fail(t, at, "%s", why.text);
    t->unknown = true;
    return false;
}

static void add_note(struct template *t,
                     struct bytes at,
                     const char *message,
                     bool action)
{
    struct buffer *out =
        action ? &t->host.notes->actions : &t->host.notes->others;

    json_edit_item_object(out);
    if (t->current != NULL) {
        json_edit_text(out, "logicalId", t->current->id);
    }
    if (t->host.names_file) {
        json_edit_text(out, "file", t->file);
    }
    if (t->file[0] != '\0') {
        json_edit_number(out, "line", line_of(t, at));
    }
    json_edit_text(out, "message", message);
    buffer_text(out, action ? ",\"action\":true}" : "}");
}

void template_note(struct template *t, struct bytes at, const char *format, ...)
{
    va_list arguments;
    struct why why;

    va_start(arguments, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, arguments);
    va_end(arguments);
    add_note(t, at, why.text, false);
}

void template_warn(struct template *t, struct bytes at, const char *format, ...)
{
    va_list arguments;
    struct why why;

    va_start(arguments, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, arguments);
    va_end(arguments);
    add_note(t, at, why.text, true);
}

void template_use_placeholder(struct template *t, const char *path)
{
    if (t->placeholders.count < PLACEHOLDERS_MAX &&
        !texts_has(&t->placeholders, bytes_text(path))) {
        texts_add(&t->placeholders, bytes_text(path));
    }
}

/* Prepare for another member. The caller closes the object again. */
static struct buffer *reopen(struct buffer *object)
{
    if (object->len == 0) {
        object->cap = TEMPLATE_BYTES_MAX;
        buffer_u8(object, '{');
    } else {
        object->len--;
    }
    return object;
}

bool template_values_add(struct template *t,
                         struct template_values *v,
                         const char *name,
                         const char *value)
{
    if (value == NULL) {
        json_edit_open(reopen(&v->caveats), name, '{');
        json_edit_text(&v->caveats, "why", t->why.text);
        buffer_text(&v->caveats, "}}");
    } else {
        json_edit_text(reopen(&v->values), name, value);
        buffer_u8(&v->values, '}');
    }
    if (value != NULL && t->placeholders.count > 0) {
        json_edit_text(reopen(&v->caveats), name, t->placeholders.items[0]);
        buffer_u8(&v->caveats, '}');
    }
    return !(v->values.overflowed || v->caveats.overflowed) ||
           template_fail(t, t->text, "the outputs or parameters are too large");
}

void template_values_done(struct template_values *v)
{
    buffer_wipe(&v->values);
    buffer_done(&v->caveats);
}

bool template_inherit(struct template *t,
                      struct bytes caveats,
                      const char *name,
                      struct bytes at)
{
    struct bytes caveat = json_value_find(caveats, name);
    AUTO_FREE char *path = json_value_string(caveat);
    AUTO_FREE char *why = json_value_string(json_value_find(caveat, "why"));

    t->work_bytes += caveats.len;
    if (path != NULL) {
        template_use_placeholder(t, path);
    }
    return why == NULL || template_lack(t, at, "depends on %s", why);
}

char *template_join(const char *a, const char *b, const char *c)
{
    size_t size = strlen(a) + strlen(b) + strlen(c) + 1;
    char *text = alloc_raw(size);

    (void)snprintf(text, size, "%s%s%s", a, b, c);
    return text;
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

struct template_entry template_entry_of(const struct template *t,
                                        const char *id,
                                        struct bytes body)
{
    const char *prefix = t->host.prefix != NULL ? t->host.prefix : "";

    return (struct template_entry){.id = alloc_text(id),
                                   .path = template_join(prefix, id, ""),
                                   .body = body};
}

void template_entry_done(struct template_entry *e)
{
    free(e->id);
    free(e->path);
    free(e->variables);
    free(e->made);
}

struct template_entry *template_add(struct template *t,
                                    enum template_section section,
                                    const char *id,
                                    struct bytes body)
{
    struct template_list *list = &t->sections[section];
    struct template_entry *e = &list->items[list->count];
    const char *title = section_names[section];

    if (list->count == TEMPLATE_ENTRIES_MAX) {
        (void)template_fail(t,
                            body,
                            "%s: at most %d entries are allowed",
                            title,
                            TEMPLATE_ENTRIES_MAX);
        return NULL;
    }
    if (id[0] == '\0' || strlen(id) > TEMPLATE_ID_BYTES_MAX ||
        template_find(t, section, id) != NULL) {
        (void)template_fail(
            t,
            body,
            "%s: '%.100s' is a duplicate or an invalid logical ID",
            title,
            id);
        return NULL;
    }
    *e = template_entry_of(t, id, body);
    list->count++;
    t->work_bytes += sizeof(*e) + strlen(e->path);
    map_insert(&list->by_id, &e->node, bytes_text(e->id));
    return e;
}

/* Loops are left to entry_expand(), since they need the parameters. */
static bool read_section(struct template *t,
                         enum template_section section,
                         struct bytes object)
{
    struct template_list *list = &t->sections[section];
    bool loops = t->uses_extensions && section >= TEMPLATE_CONDITIONS;
    size_t most = loops || object.len / 4 > TEMPLATE_ENTRIES_MAX
                      ? TEMPLATE_ENTRIES_MAX
                      : object.len / 4; /* no member is shorter */
    JSON_WALK(m, object);

    if (list->items != NULL || !m.is_object) {
        return template_fail(
            t, object, "%s: repeated or not an object", section_names[section]);
    }
    list->items = alloc_array(most, sizeof(*list->items));
    list->text = object;
    while (json_walk_next(&m)) {
        if (!bytes_starts_with(bytes_text(m.name), bytes_text(TEMPLATE_LOOP))) {
            if (template_add(t, section, m.name, m.value) == NULL) {
                return false;
            }
        } else if (!loops) {
            return template_fail(
                t,
                m.value,
                "Fn::ForEach needs Transform: AWS::LanguageExtensions, and "
                "works in Conditions, Resources and Outputs");
        }
    }
    return true;
}

/* Any other macro could add or change a part of an Event API. */
static bool read_transform(struct template *t, struct bytes value)
{
    struct bytes named = json_value_find(value, "Name");
    struct bytes name = json_value_inside(named.len > 0 ? named : value);
    struct json j;

    if (json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        while (json_value_item(&j, &value)) {
            if (!read_transform(t, value)) {
                return false;
            }
        }
    } else if (bytes_equal_text(name, SAM_TRANSFORM)) {
        t->uses_sam = true;
    } else if (bytes_equal_text(name, "AWS::LanguageExtensions")) {
        t->uses_extensions = true;
    } else if (value.len > 0 &&
               !bytes_starts_with(name, bytes_text("AWS::SecretsManager-"))) {
        return template_fail(
            t,
            value,
            "Transform: weir cannot run the macro '%.*s'; apply the processed "
            "template from 'aws cloudformation get-template'",
            name.len < 100 ? (int)name.len : 100,
            (const char *)name.data);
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
        if (strcmp(name, "Globals") == 0) {
            t->globals = value;
        }
        if (strcmp(name, "Rules") == 0 &&
            json_value_only(value, "CheckBootstrapVersion").len == 0) {
            template_note(t, value, "Rules are not checked");
        }
        return i >= TEMPLATE_SECTIONS ||
               read_section(t, (enum template_section)i, value);
    }
    return strcmp(name, "Hooks") == 0
               ? template_fail(
                     t, value, "Hooks: not supported; remove the section")
               : template_fail(
                     t, value, "unknown template section '%.100s'", name);
}

bool template_open(struct template *t)
{
    JSON_WALK(m, t->text);

    buffer_init(&t->line_ends, sizeof(uint64_t) * TEMPLATE_BYTES_MAX);
    for (size_t i = 0; i < TEMPLATE_SECTIONS; i++) {
        map_init(&t->sections[i].by_id, 0);
    }
    if (t->text.len > TEMPLATE_BYTES_MAX || !m.is_object) {
        return template_fail(
            t, t->text, "a template must be an object of at most 4M");
    }
    for (uint64_t i = 0; i < t->text.len; i++) {
        if (t->text.data[i] == '\n') {
            buffer_append(&t->line_ends, bytes_of(&i, sizeof(i)));
        }
    }
    if (!read_transform(t, json_value_find(t->text, "Transform"))) {
        return false;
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
            template_entry_done(&t->sections[i].items[k]);
        }
        free(t->sections[i].items);
        map_done(&t->sections[i].by_id);
    }
    texts_done(&t->placeholders);
    buffer_done(&t->line_ends);
}

bool template_visit(struct template *t,
                    struct template_entry *resource,
                    struct bytes at)
{
    const struct template_entry *asking = t->current;
    struct texts placeholders = t->placeholders;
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
    t->placeholders = (struct texts){0};
    good = t->host.visit(t->host.context, resource);
    texts_done(&t->placeholders);
    t->placeholders = placeholders;
    t->unknown = false; /* no caller may continue without the resource */
    t->current = asking;
    return template_leave(t, good);
}
