/* SPDX-License-Identifier: Apache-2.0 */
/* OPEN begins with a version, because the programs are separate packages. */
#include "proto/engine/engine_settings.h"

#include "base/cleanup.h"

#include <stdlib.h>
#include <string.h>

#define OPEN_VERSION 1

const char *engine_settings_program(enum engine_kind kind)
{
    static const char *const programs[ENGINE_KINDS] = {
        [ENGINE_KAFKA] = "weir-kafka",
        [ENGINE_NATS] = "weir-nats",
        [ENGINE_POSTGRES] = "weir-postgres",
    };

    return programs[kind];
}

static const char *copy_text(const char *text)
{
    return text != NULL ? texts_string(bytes_text(text)) : NULL;
}

static void free_text(const char *text)
{
    free((void *)(uintptr_t)text);
}

struct engine_settings engine_settings_copy(const struct engine_settings *s)
{
    struct engine_settings copy = *s;

    copy.servers = texts_copy(&s->servers);
    copy.ca_file = copy_text(s->ca_file);
    copy.user = copy_text(s->user);
    copy.password = copy_text(s->password);
    copy.password_file = NULL;
    copy.database = copy_text(s->database);
    copy.options = texts_copy(&s->options);
    return copy;
}

void engine_settings_done(struct engine_settings *s)
{
    texts_done(&s->servers);
    free_text(s->ca_file);
    free_text(s->user);
    free_text(s->password);
    free_text(s->password_file);
    free_text(s->database);
    texts_done(&s->options);
    *s = (struct engine_settings){0};
}

static void put_text(struct buffer *out, const char *text)
{
    buffer_blob(out, bytes_text(text != NULL ? text : ""));
}

static void put_texts(struct buffer *out, const struct texts *list)
{
    buffer_u32(out, (uint32_t)list->count);
    for (size_t i = 0; i < list->count; i++) {
        put_text(out, list->items[i]);
    }
}

static void put_settings(struct buffer *out, const struct engine_settings *s)
{
    put_text(out, s->name);
    buffer_u8(out, (uint8_t)s->kind);
    put_texts(out, &s->servers);
    buffer_u8(out, s->tls);
    put_text(out, s->ca_file);
    put_text(out, s->user);
    put_text(out, s->password);
    put_text(out, s->database);
    put_texts(out, &s->options);
    buffer_u64(out, s->timeout_ms);
}

bool engine_settings_equal(const struct engine_settings *a,
                           const struct engine_settings *b)
{
    CLEANUP(buffer_done) struct buffer first;
    CLEANUP(buffer_done) struct buffer second;

    buffer_init(&first, UINT32_MAX);
    buffer_init(&second, UINT32_MAX);
    put_settings(&first, a);
    put_settings(&second, b);
    return a->constraints == b->constraints &&
           bytes_equal(buffer_view(&first), buffer_view(&second));
}

void engine_settings_put_open(struct buffer *out,
                              const struct engine_open *open)
{
    buffer_u8(out, OPEN_VERSION);
    put_settings(out, &open->settings);
    put_text(out, open->topic);
    buffer_u32(out, open->partition_count);
    buffer_u8(out, open->create);
    buffer_u64(out, open->retention_ms);
    buffer_u8(out, open->was_read);
    put_text(out, open->outbox.name_space);
    put_text(out, open->outbox.channel);
    buffer_u8(out, open->outbox.segments);
    buffer_u8(out, open->outbox.latest);
    put_texts(out, &open->outbox.columns);
    if (open->settings.constraints != ENGINE_CONSTRAINTS_AUTO) {
        buffer_u8(out, open->settings.constraints == ENGINE_CONSTRAINTS_TRUE);
    }
}

static bool take_text(struct bytes *rest, const char **ret)
{
    struct bytes text;

    if (!bytes_take_blob(rest, &text)) {
        return false;
    }
    *ret = text.len > 0 ? texts_string(text) : NULL;
    return true;
}

static bool take_texts(struct bytes *rest, struct texts *ret)
{
    struct bytes text;
    uint32_t count;
    bool whole = bytes_take_u32(rest, &count);

    for (uint32_t i = 0; whole && i < count; i++) {
        whole = bytes_take_blob(rest, &text);
        if (whole) {
            texts_add(ret, text);
        }
    }
    return whole;
}

static bool take_flag(struct bytes *rest, bool *ret)
{
    uint8_t value = 0;
    bool whole = bytes_take_u8(rest, &value);

    *ret = value != 0;
    return whole;
}

static bool take_settings(struct bytes *rest, struct engine_settings *ret)
{
    struct bytes name;
    uint8_t kind;

    if (!bytes_take_blob(rest, &name) || name.len >= sizeof(ret->name) ||
        !bytes_take_u8(rest, &kind) || kind >= ENGINE_KINDS) {
        return false;
    }
    memcpy(ret->name, name.data, name.len);
    ret->kind = kind;
    return take_texts(rest, &ret->servers) && take_flag(rest, &ret->tls) &&
           take_text(rest, &ret->ca_file) && take_text(rest, &ret->user) &&
           take_text(rest, &ret->password) && take_text(rest, &ret->database) &&
           take_texts(rest, &ret->options) &&
           bytes_take_u64(rest, &ret->timeout_ms);
}

static bool take_outbox(struct bytes *rest, struct engine_outbox *ret)
{
    return take_text(rest, &ret->name_space) &&
           take_text(rest, &ret->channel) &&
           bytes_take_u8(rest, &ret->segments) &&
           take_flag(rest, &ret->latest) && take_texts(rest, &ret->columns);
}

static bool take_constraints(struct bytes *rest, enum engine_constraints *ret)
{
    bool wanted;
    bool whole = take_flag(rest, &wanted);

    *ret = wanted ? ENGINE_CONSTRAINTS_TRUE : ENGINE_CONSTRAINTS_FALSE;
    return whole;
}

bool engine_settings_parse_open(struct bytes body, struct engine_open *ret)
{
    uint8_t version;

    *ret = (struct engine_open){0};
    return bytes_take_u8(&body, &version) && version == OPEN_VERSION &&
           take_settings(&body, &ret->settings) &&
           take_text(&body, &ret->topic) &&
           bytes_take_u32(&body, &ret->partition_count) &&
           take_flag(&body, &ret->create) &&
           bytes_take_u64(&body, &ret->retention_ms) &&
           (body.len == 0 || take_flag(&body, &ret->was_read)) &&
           (body.len == 0 || take_outbox(&body, &ret->outbox)) &&
           (body.len == 0 ||
            take_constraints(&body, &ret->settings.constraints));
}
