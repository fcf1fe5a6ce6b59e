/* SPDX-License-Identifier: Apache-2.0 */
/* Only the catalog says whether a namespace is deleted: a snapshot also lacks
 * one that cannot be compiled. */
#include "src/config/control_plane/plane_floors.h"

#include "base/larger.h"
#include "src/io/os/clock.h"
#include "src/node/config/apis.h"
#include "src/node/erasure/floor.h"

#include <stdio.h>

#define DAY_MS UINT64_C(86400000)

/* NULL: the snapshot has no window of its own for the namespace. */
static const struct log_window *window_of(const struct config_snapshot *s,
                                          struct bytes name)
{
    const struct namespace_rules *rules =
        s != NULL ? apis_namespace(s, name) : NULL;

    return rules != NULL && bytes_equal(rules->window.name_space, name)
               ? &rules->window
               : NULL;
}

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
    return apis_keeps_values(config, name_space);
}

void plane_floors_put(struct registry *registry,
                      const struct catalog *draft,
                      const struct config_snapshot *before,
                      const struct config_snapshot *after,
                      uint64_t log_age_max_ms)
{
    uint64_t now_ms = clock_now().wall_ms;
    bool any = false;

    for (size_t i = 0; i < draft->former.count; i++) {
        const struct resource *r = draft->former.items[i];
        char room[RESOURCE_SCOPED_NAME_BYTES_MAX];
        struct bytes name = resource_scoped_name(r, room);
        struct log_window unbounded = {
            .channel = {.events_max = UINT64_MAX, .bytes_max = UINT64_MAX},
            .age_max_ms = UINT64_MAX};
        const struct log_window *old;
        const struct log_window *next;
        struct log_window ended;

        old = r->kind == RESOURCE_NAMESPACE ? window_of(before, name) : NULL;
        if (old == NULL) {
            continue;
        }
        next = window_of(after, name);
        if (next == NULL &&
            (catalog_same(draft, r) != NULL ||
             (after != NULL && apis_namespace(after, name) != NULL))) {
            next = &unbounded;
        }
        ended = *old;

        /* Values outlive log.age_max, which has bounded this window so far. */
        if (next != NULL && next->channel.latest && !old->channel.latest) {
            ended.age_max_ms = smaller(old->age_max_ms, log_age_max_ms);
        }
        floor_put(
            registry, now_ms, version_of(registry, r, now_ms), &ended, next);
        any = true;
    }
    if (any && after != NULL) {
        floor_sweep(registry,
                    now_ms,
                    now_ms - smaller(now_ms, log_age_max_ms + DAY_MS),
                    keeps_values,
                    after);
    }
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
