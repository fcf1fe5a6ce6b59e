/* SPDX-License-Identifier: Apache-2.0 */
/* A resource that others have changed or taken over outlives its section. */
#include "src/config/control_plane/plane_file.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "src/config/catalog/member.h"
#include "src/config/settings/settings_value.h"
#include "src/io/os/clock.h"
#include "src/node/cell/cell_entry.h"
#include "src/node/config/namespace.h"
#include "src/node/config/undeclared.h"
#include "src/node/erasure/floor.h"

#include <stdio.h>

/* In the registry: a u64 for each limit of plane_file_limits(). */
#define LIMITS_KEY ".log-limits"

/* The resource of `now` that goes with the member `old`, or NULL. */
static const struct resource *dropped(const struct catalog *now,
                                      const struct member_entry *old,
                                      const struct catalog *said)
{
    const struct resource *there = catalog_same(now, &old->resource);

    return catalog_same(said, &old->resource) == NULL &&
                   member_stands(old, there) && there->stack[0] == '\0' &&
                   !there->implied
               ? there
               : NULL;
}

/* The implicit namespace "default", if `said` would displace it; or NULL. */
static const struct resource *displaced(const struct catalog *now,
                                        const struct catalog *said)
{
    const struct resource *implicit =
        catalog_find(now, RESOURCE_NAMESPACE, API_ID_DEFAULT, "default");

    if (implicit == NULL || !implicit->implied ||
        catalog_same(said, implicit) != NULL) {
        return NULL;
    }
    catalog_each(r, said, RESOURCE_NAMESPACE, API_ID_DEFAULT)
    {
        if (strcmp(r->name, NAMESPACE_SYSTEM) != 0) {
            return implicit;
        }
    }
    return NULL;
}

void plane_file_retain(const struct catalog *now,
                       struct bytes before,
                       struct catalog *said,
                       void (*tell)(const struct resource *r))
{
    const struct resource *r = displaced(now, said);
    size_t declared = said->all.count;
    struct member_entry old;

    if (r != NULL) {
        tell(catalog_put(said, r));
    }
    for (struct bytes rest = before; member_next(&rest, &old);) {
        r = dropped(now, &old, said);
        if (r != NULL && plane_file_is_protected(r)) {
            tell(catalog_put(said, r));
        }
    }
    /* A retained namespace may call a function that was removed with it. */
    while (said->all.count > declared && member_next(&before, &old)) {
        r = dropped(now, &old, said);
        if (r != NULL && r->kind == RESOURCE_FUNCTION) {
            tell(catalog_put(said, r));
        }
    }
}

bool plane_file_follow(struct change *c,
                       struct bytes before,
                       const struct catalog *said,
                       struct buffer *ret)
{
    CLEANUP(catalog_list_free) struct catalog_list index = {0};
    struct member_entry old;

    member_index(before, &index);
    for (size_t i = 0; i < said->all.count; i++) {
        struct member_entry m = {.resource = *said->all.items[i],
                                 .logical_id = ""};
        const struct resource *there = catalog_same(&c->catalog, &m.resource);
        const struct member_entry *previous = member_find(&index, &m.resource);

        m.sum = hash_name(m.resource.spec);
        member_put(&m, ret);
        if ((previous != NULL && member_stands(previous, &m.resource)) ||
            (member_stands(&m, there) && !there->implied)) {
            continue;
        }
        m.resource.stack = there != NULL ? there->stack : "";
        if (change_put(c, &m.resource) == NULL) {
            c->culprit = said->all.items[i];
            return false;
        }
    }
    while (member_next(&before, &old)) {
        const struct resource *there = dropped(&c->catalog, &old, said);

        if (there != NULL) {
            catalog_remove(&c->catalog, there);
        }
    }
    return true;
}

static void mark(struct registry *registry,
                 uint64_t wall_ms,
                 const struct resource *r,
                 bool own)
{
    char prefix[REGISTRY_KEY_BYTES_MAX];

    catalog_changes_prefix(r, prefix);
    cell_entry_mark(registry, wall_ms, prefix, own);
    for (size_t i = 0; r->kind == RESOURCE_NAMESPACE && i < 2; i++) {
        char room[RESOURCE_SCOPED_NAME_BYTES_MAX];
        struct bytes name = resource_scoped_name(r, room);

        (void)snprintf(prefix,
                       sizeof(prefix),
                       "%s%.*s/",
                       i == 0 ? FLOOR_PREFIX : UNDECLARED_PREFIX,
                       (int)name.len,
                       (const char *)name.data);
        cell_entry_mark(registry, wall_ms, prefix, own);
    }
}

void plane_file_mark(struct registry *registry,
                     uint64_t wall_ms,
                     struct bytes members)
{
    struct member_entry m;

    while (member_next(&members, &m)) {
        mark(registry, wall_ms, &m.resource, true);
    }
}

void plane_file_release(struct registry *registry,
                        uint64_t wall_ms,
                        struct bytes before,
                        const struct catalog *said)
{
    struct member_entry m;

    while (member_next(&before, &m)) {
        if (catalog_same(said, &m.resource) == NULL) {
            mark(registry, wall_ms, &m.resource, false);
        }
    }
}

void plane_file_limits(struct registry *registry,
                       const struct settings *s,
                       struct texts *warnings)
{
    static const char *const names[] = {
        "log.age_max", "log.bytes_max", "log.index_bytes_max", NULL};
    CLEANUP(buffer_done) struct buffer old = {.cap = REGISTRY_VALUE_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer now = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct bytes rest;

    (void)registry_get(registry, LIMITS_KEY, &old);
    rest = buffer_view(&old);
    for (const char *const *name = names; *name != NULL; name++) {
        uint64_t limit = settings_value_number(
            settings_table_find(&settings_table_node, *name), s);
        char text[WHY_BYTES_MAX];
        uint64_t before;

        buffer_u64(&now, limit);
        if (warnings != NULL && bytes_take_u64(&rest, &before) &&
            limit < before) {
            (void)snprintf(text,
                           sizeof(text),
                           "%s is lower than at the last start, so this node "
                           "loses the events beyond it in every namespace",
                           *name);
            texts_add(warnings, bytes_text(text));
        }
    }
    if (!bytes_equal(buffer_view(&old), buffer_view(&now))) {
        registry_put(
            registry, clock_now().wall_ms, LIMITS_KEY, buffer_view(&now));
    }
}
