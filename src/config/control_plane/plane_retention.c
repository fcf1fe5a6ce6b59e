/* SPDX-License-Identifier: Apache-2.0 */
/* A shorter age counts as a loss as soon as a namespace has an event, because
 * `age_max = 6m` deletes the newest one within minutes. */
#include "src/config/control_plane/plane_retention.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "proto/appsync/api_id.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_types.h"
#include "src/io/os/clock.h"
#include "src/node/config/apis.h"
#include "src/node/config/undeclared.h"
#include "storage/index/index_usage.h"
#include "storage/log/log.h"

#include <inttypes.h>
#include <stdio.h>

#define LIMITS_KEY ".log-limits"

void plane_retention_recall(struct registry *registry, struct config_log *ret)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct bytes rest;

    (void)registry_get(registry, LIMITS_KEY, &value);
    rest = buffer_view(&value);
    if (bytes_take_u64(&rest, &ret->age_max_ms) &&
        bytes_take_u64(&rest, &ret->bytes_max) &&
        bytes_take_u64(&rest, &ret->index_bytes_max) &&
        !bytes_take_u64(&rest, &ret->default_age_ms)) {
        ret->default_age_ms = SETTINGS_TYPES_AGE_MS;
    }
}

void plane_retention_remember(struct registry *registry,
                              const struct config_log *limits)
{
    CLEANUP(buffer_done) struct buffer old = {.cap = REGISTRY_VALUE_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer now = {.cap = REGISTRY_VALUE_BYTES_MAX};

    buffer_u64(&now, limits->age_max_ms);
    buffer_u64(&now, limits->bytes_max);
    buffer_u64(&now, limits->index_bytes_max);
    buffer_u64(&now, limits->default_age_ms);
    (void)registry_get(registry, LIMITS_KEY, &old);
    if (!bytes_equal(buffer_view(&old), buffer_view(&now))) {
        registry_put(
            registry, clock_now().wall_ms, LIMITS_KEY, buffer_view(&now));
    }
}

void plane_retention_hold_sizes(const struct plane_retention *r,
                                struct config_log *next)
{
    const struct config_log *old = &r->before->log;
    struct log_stat stat = {.window_bytes = UINT64_MAX,
                            .index_bytes = UINT64_MAX};

    if (r->log != NULL) {
        log_stat(r->log, &stat);
    }
    if (next->bytes_max < smaller(old->bytes_max, stat.window_bytes)) {
        next->bytes_max = old->bytes_max;
        texts_add(r->held, bytes_text("log.bytes_max is lower than before"));
    }
    if (next->index_bytes_max <
        smaller(old->index_bytes_max, stat.index_bytes)) {
        next->index_bytes_max = old->index_bytes_max;
        texts_add(r->held,
                  bytes_text("log.index_bytes_max is lower than before"));
    }
}

static struct log_window within_log(const struct config_snapshot *config,
                                    struct log_window w)
{
    if (!w.channel.latest) {
        w.age_max_ms = w.age_max_ms == INDEX_UNLIMITED
                           ? config->retention_ms
                           : smaller(w.age_max_ms, config->log.age_max_ms);
    }
    return w;
}

/* No channel has more than its whole namespace. */
static void shrink_to_usage(const struct usage_namespace *usage, void *window)
{
    struct log_window *w = window;

    if (bytes_equal(usage->name, w->name_space)) {
        w->channel.events_max = smaller(w->channel.events_max, usage->events);
        w->channel.bytes_max = smaller(w->channel.bytes_max, usage->bytes);
    }
}

/* The setting by which `after` deletes stored events of a namespace, or NULL.
 * `ret` gets the part of the former window that holds them, and the next one.
 */
static const char *find_loss(const struct plane_retention *r,
                             const struct config_snapshot *after,
                             struct bytes name,
                             struct log_window ret[2])
{
    const struct log_window *old = apis_window(r->before, name);
    const struct log_window *next = apis_window(after, name);

    if (old == NULL) {
        return NULL;
    }
    ret[0] = within_log(r->before, *old);
    ret[1] = within_log(after, next != NULL ? *next : *old); /* undeclared */
    if (r->log != NULL && window_shortened_by(&ret[0], &ret[1]) != NULL) {
        if (!index_usage_retains(log_index(r->log), name)) {
            return NULL;
        }
        index_usage_namespaces(log_index(r->log), shrink_to_usage, &ret[0]);
    }
    return window_shortened_by(&ret[0], &ret[1]);
}

/* Append the settings that the namespace has had. An undeclared one has only a
 * window, in which no limit stands for the log's. */
static void print_former(const struct plane_retention *r,
                         const struct resource *section,
                         struct buffer *out)
{
    const struct resource *there = catalog_same(r->catalog, section);
    struct undeclared u;
    struct log_window w;

    if ((there != NULL && !there->implied) ||
        !undeclared_find(
            r->catalog->undeclared, bytes_text(section->name), &u)) {
        buffer_append(out,
                      there != NULL ? json_value_find(there->spec, "settings")
                                    : bytes_of(NULL, 0));
        return;
    }
    w = within_log(r->before, u.window);
    buffer_u8(out, '{');
    if (w.age_max_ms != INDEX_UNLIMITED) {
        buffer_printf(out, "\"age_max\":\"%" PRIu64 "ms\"", w.age_max_ms);
    }
    if (w.channel.latest) {
        json_edit_text(out, "keep", "latest");
    } else {
        json_edit_number(out, "events_max", w.channel.events_max);
        json_edit_number(
            out,
            "bytes_max",
            smaller(w.channel.bytes_max, r->before->log.bytes_max));
    }
    buffer_u8(out, '}');
}

/* Some settings exclude each other, so they go back together if the namespace
 * would become another kind. */
static bool is_held(const char *setting, const struct log_window w[2])
{
    const struct index_window *a = &w[0].channel;
    const struct index_window *b = &w[1].channel;
    bool all = a->latest != b->latest || b->events_max == 0;

    if (bytes_starts_with(bytes_text(setting), bytes_text("source."))) {
        return b->latest && window_swaps_source(a, b);
    }
    return strcmp(setting, "age_max") == 0
               ? all || w[1].age_max_ms < w[0].age_max_ms
           : strcmp(setting, "events_max") == 0
               ? all || b->events_max < a->events_max
           : strcmp(setting, "bytes_max") == 0
               ? all || b->bytes_max < a->bytes_max
               : all && (strcmp(setting, "history") == 0 ||
                         strcmp(setting, "keep") == 0 ||
                         strcmp(setting, "update_interval") == 0);
}

/* The settings stay in the order of their table. So an edit of nothing but the
 * retention yields the former definition, and the cluster sees no change. */
static void print_held(const struct plane_retention *r,
                       const struct resource *section,
                       const struct log_window w[2],
                       struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer former = {.cap = SHAPE_BYTES_MAX};
    struct bytes edited = json_value_find(section->spec, "settings");
    const struct settings_table *table = &settings_titled_namespace;
    size_t without;

    print_former(r, section, &former);
    buffer_u8(out, '{');
    json_edit_others(out, section->spec, (const char *[]){"settings", NULL});
    without = out->len;
    json_edit_open(out, "settings", '{');
    for (size_t i = 0; i < table->count; i++) {
        const char *name = table->entries[i].name;
        struct bytes from = is_held(name, w) ? buffer_view(&former) : edited;

        json_edit_value(out, name, json_value_find(from, name));
    }
    buffer_u8(out, '}');
    if (bytes_ends_with(buffer_view(out), bytes_text("{}"))) {
        out->len = without;
    }
    buffer_u8(out, '}');
}

bool plane_retention_hold_sections(const struct plane_retention *r,
                                   const struct catalog *draft,
                                   const struct config_snapshot *after,
                                   struct catalog *said)
{
    size_t count = r->held->count;

    for (size_t i = 0; i < draft->changed.count; i++) {
        CLEANUP(buffer_wipe) struct buffer spec = {.cap = SIZE_MAX / 4};
        const struct resource *s = catalog_same(said, draft->changed.items[i]);
        char text[WHY_BYTES_MAX];
        struct log_window w[2];
        const char *setting = s != NULL && s->kind == RESOURCE_NAMESPACE
                                  ? find_loss(r, after, bytes_text(s->name), w)
                                  : NULL;
        struct resource held;

        if (setting == NULL) {
            continue;
        }
        print_held(r, s, w, &spec);
        if (!bytes_equal(buffer_view(&spec), s->spec)) {
            (void)snprintf(text,
                           sizeof(text),
                           "namespace '%s' gets a shorter window (%s)",
                           s->name,
                           setting);
            texts_add(r->held, bytes_text(text));
            held = *s;
            held.spec = buffer_view(&spec);
            (void)catalog_put(said, &held);
        }
    }
    return r->held->count > count;
}

bool plane_retention_hold_age(const struct plane_retention *r,
                              const struct config_snapshot *after,
                              struct config_log *next)
{
    const struct config_log *old = &r->before->log;
    size_t count;
    AUTO_FREE struct log_window *all =
        config_snapshot_windows(r->before, &count);
    bool is_lower = next->age_max_ms < old->age_max_ms ||
                    next->default_age_ms < old->default_age_ms;
    struct log_window w[2];

    for (size_t i = 0; is_lower && i < count; i++) {
        if (find_loss(r, after, all[i].name_space, w) != NULL) {
            next->age_max_ms = larger(next->age_max_ms, old->age_max_ms);
            next->default_age_ms =
                larger(next->default_age_ms, old->default_age_ms);
            texts_add(r->held, bytes_text("log.age_max is lower than before"));
            return true;
        }
    }
    return false;
}
