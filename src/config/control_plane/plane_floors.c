/* SPDX-License-Identifier: Apache-2.0 */
/* Only the catalog says whether a namespace is deleted: a snapshot also lacks
 * one that cannot be compiled. */
#include "src/config/control_plane/plane_floors.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/os/clock.h"
#include "src/node/config/apis.h"
#include "src/node/config/source_rules.h"
#include "src/node/config/undeclared.h"
#include "src/node/erasure/floor.h"
#include "storage/upkeep/log_floor.h"

#include <stdio.h>

#define DAY_MS UINT64_C(86400000)

/* A namespace that the change may affect. */
struct floors_item {
    const struct log_window *old;
    const struct log_window *next; /* NULL: it has none */
    const struct resource *former; /* NULL: it was undeclared */
    struct undeclared record;      /* then */
    enum { FLOORS_DECLARED, FLOORS_UNDECLARED, FLOORS_DELETED } outcome;
};

/* The same on every node that has this definition. */
static uint64_t version_of(struct registry *registry,
                           const struct resource *r,
                           uint64_t now_ms)
{
    char prefix[REGISTRY_KEY_BYTES_MAX];
    char key[2 * REGISTRY_KEY_BYTES_MAX];

    catalog_changes_prefix(r, prefix);
    (void)snprintf(key, sizeof(key), "%s00", prefix);
    return r->implied ? now_ms : registry_get(registry, key, NULL);
}

static bool keeps_values(const void *config, struct bytes name_space)
{
    const struct log_window *w = apis_window(config, name_space);

    return w != NULL && w->channel.latest;
}

static bool has_api(const struct catalog *c, struct bytes scoped)
{
    size_t len = scoped.len - channel_name_without_api(scoped).len;
    AUTO_FREE char *id = texts_string(bytes_of(scoped.data, len - (len > 0)));

    return len == 0 || catalog_find(c, RESOURCE_API, "", id) != NULL;
}

/* A development node serves any name. */
static void classify(const struct plane_floors *f, struct floors_item *item)
{
    struct bytes name = item->old->name_space;
    const struct resource *now = catalog_namespace(f->draft, name);
    bool deleted = f->deletes && item->former != NULL;

    item->next = apis_window(f->after, name);
    if (now == NULL &&
        (f->after == NULL || apis_namespace(f->after, name) == NULL)) {
        item->outcome = deleted || !has_api(f->draft, name) ? FLOORS_DELETED
                                                            : FLOORS_UNDECLARED;
    } else if (now != NULL && now->implied && !deleted && item->next != NULL &&
               window_shortened_by(item->old, item->next) != NULL) {
        item->outcome = FLOORS_UNDECLARED;
    }
}

typedef void floors_visit(const struct plane_floors *f,
                          const struct floors_item *item,
                          void *context);

static void each_item(const struct plane_floors *f,
                      floors_visit *visit,
                      void *context)
{
    const struct config_snapshot *before = f->before;
    struct bytes records = f->draft->undeclared;

    for (size_t i = 0; i < f->draft->former.count; i++) {
        struct floors_item item = {.former = f->draft->former.items[i]};
        char room[RESOURCE_SCOPED_NAME_BYTES_MAX];

        if (item.former->kind == RESOURCE_NAMESPACE && !item.former->changed) {
            item.old =
                apis_window(before, resource_scoped_name(item.former, room));
        }
        if (item.old != NULL) {
            classify(f, &item);
            visit(f, &item, context);
        }
    }
    /* The snapshot has them in the order of their records. */
    for (size_t i = 0; i < before->undeclared_count; i++) {
        struct floors_item item = {.old = &before->unserved[i]};

        while (
            undeclared_next(&records, &item.record) &&
            !bytes_equal(item.record.window.name_space, item.old->name_space)) {
        }
        classify(f, &item);
        visit(f, &item, context);
    }
}

struct floors_work {
    struct buffer *changes;
    uint64_t now_ms;
    uint64_t trimmed_ms; /* no log has earlier events, other than values */
    bool any;
};

static void undeclare(const struct plane_floors *f,
                      struct undeclared u,
                      struct buffer *changes)
{
    CLEANUP(buffer_done) struct buffer origins = {.cap = SIZE_MAX / 4};
    const struct namespace_rules *rules =
        apis_namespace(f->before, u.window.name_space);
    const struct source_rules *source =
        rules != NULL && u.window.channel.latest ? rules->source : NULL;

    for (size_t i = 0; source != NULL && i < source->count; i++) {
        if (source->partitions[i].taken) {
            buffer_u64(&origins, source->partitions[i].origin);
        }
    }
    u.partitions = buffer_view(&origins);
    undeclared_put(&u, changes);
}

static void put_floor(const struct plane_floors *f,
                      const struct floors_item *item,
                      uint64_t version,
                      uint64_t now_ms)
{
    static const struct log_window unbounded = {
        .channel = {.events_max = UINT64_MAX, .bytes_max = UINT64_MAX},
        .age_max_ms = UINT64_MAX};
    const struct log_window *next =
        item->next != NULL ? item->next : &unbounded;
    CLEANUP(buffer_done) struct buffer room = {.cap = SIZE_MAX / 4};
    struct log_window ended = *item->old;
    const struct namespace_rules *rules =
        apis_namespace(f->before, ended.name_space);
    struct log_floor_ends ends;

    /* Values outlive log.age_max, which has bounded this window so far. */
    if (next->channel.latest && !ended.channel.latest) {
        ended.age_max_ms = smaller(ended.age_max_ms, f->before->retention_ms);
    }
    ends = log_floor_find_ends(
        f->log, &ended, rules != NULL && rules->source != NULL, now_ms, &room);
    floor_put(f->registry,
              now_ms,
              version,
              &ended,
              ends,
              item->outcome == FLOORS_DELETED ? NULL : next);
}

static void put_item(const struct plane_floors *f,
                     const struct floors_item *item,
                     void *context)
{
    struct floors_work *w = context;
    struct bytes name = item->old->name_space;
    const struct resource *now = catalog_namespace(f->draft, name);
    struct undeclared u = {
        .window = *item->old,
        .since_ms = w->now_ms,
        .version = item->former != NULL
                       ? version_of(f->registry, item->former, w->now_ms)
                       : item->record.version};

    if (item->outcome != FLOORS_UNDECLARED) {
        put_floor(f, item, u.version, w->now_ms);
        if (now != NULL && !now->implied) {
            floor_close(f->registry, w->now_ms, u.version, name);
        }
        w->any = true;

        /* An implicit namespace inherits the record's window. */
        if ((now == NULL || !now->implied) &&
            undeclared_find(f->draft->undeclared, name, &u)) {
            undeclared_remove(name, w->changes);
        }
    } else if (item->former != NULL) {
        undeclare(f, u, w->changes);
    } else if (!item->old->channel.latest &&
               item->record.since_ms < w->trimmed_ms) {
        undeclared_remove(name, w->changes);
    }
}

void plane_floors_put(const struct plane_floors *f, struct buffer *changes)
{
    struct floors_work w = {.changes = changes, .now_ms = clock_now().wall_ms};

    w.trimmed_ms =
        w.now_ms - smaller(w.now_ms, f->before->retention_ms + DAY_MS);
    each_item(f, put_item, &w);
    if (w.any && f->after != NULL) {
        floor_sweep(
            f->registry, w.now_ms, w.trimmed_ms, keeps_values, f->after);
    }
}

static void warn_item(const struct plane_floors *f,
                      const struct floors_item *item,
                      void *warnings)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SIZE_MAX / 4};
    struct bytes name = item->old->name_space;
    const char *setting =
        item->next != NULL ? window_shortened_by(item->old, item->next) : NULL;

    buffer_printf(
        &text, "namespace \"%.*s\" ", (int)name.len, (const char *)name.data);
    if (item->outcome == FLOORS_DELETED) {
        buffer_text(&text, "is deleted, and loses all its events for good");
    } else if (item->outcome == FLOORS_DECLARED && setting != NULL) {
        buffer_printf(&text,
                      "gets a shorter window (%s), and every node loses the "
                      "events outside it for good",
                      setting);
    } else if (item->outcome == FLOORS_UNDECLARED && item->former != NULL) {
        buffer_text(&text,
                    catalog_namespace(f->draft, name) != NULL
                        ? "becomes implicit, and keeps its window"
                        : "is no longer declared, so no node serves it; its "
                          "events stay for their window");
    } else {
        return;
    }
    texts_add(warnings, buffer_view(&text));
}

void plane_floors_warn(const struct plane_floors *f, struct texts *ret)
{
    each_item(f, warn_item, ret);
}

static void spare_item(const struct plane_floors *f,
                       const struct floors_item *item,
                       void *change)
{
    const struct namespace_rules *rules =
        apis_namespace(f->before, item->old->name_space);

    if (item->outcome == FLOORS_DELETED && item->former != NULL &&
        rules != NULL && rules->history && !rules->hides_past) {
        (void)change_refuse(
            change,
            CHANGE_BAD,
            "this would delete the API %s, and the stored events of its "
            "namespace %s; check the API's logical ID, --stack and "
            "--parameter. To delete them, use 'weir apply --delete', or first "
            "apply the template without the namespace",
            item->former->api,
            item->former->name);
    }
}

bool plane_floors_spare(const struct plane_floors *f, struct change *c)
{
    c->error = CHANGE_OK;
    each_item(f, spare_item, c);
    return c->error == CHANGE_OK;
}

void plane_floors_note(struct registry *registry,
                       const struct config_snapshot *config)
{
    for (size_t i = 0; i < config->api_count; i++) {
        const struct namespace_table *t = apis_at(config, i)->namespaces;

        for (size_t k = 0; k < t->count; k++) {
            const struct log_window *w = &t->items[k]->window;

            if (w->channel.latest) {
                floor_note_latest(registry, clock_now().wall_ms, w->name_space);
            }
        }
    }
}
