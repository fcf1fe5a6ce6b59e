/* SPDX-License-Identifier: Apache-2.0 */
/* Versions are ordered as in the registry, so a replayed record changes
 * nothing. */
#include "src/node/cell/cell_mirror.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/larger.h"

#include <stdlib.h>

/* Four times the catalog or the erasures at their limits. */
#define GROUP_BYTES_MAX ((size_t)64 << 20)

struct version {
    struct map_node by_key;
    uint64_t stamp;
    uint64_t node;
    uint64_t number;
    uint64_t horizon; /* that its group names */
    bool erasure;
};

struct trim {
    struct map *versions;
    uint64_t first;
    struct registry *registry;
};

void cell_mirror_init(struct cell_mirror *m, uint64_t seed)
{
    *m = (struct cell_mirror){.news = {.cap = SIZE_MAX / 4}};
    map_init(&m->versions, seed);
}

static void trim_version(struct map_node *node, void *context)
{
    const struct trim *trim = context;

    if (map_entry(node, struct version, by_key)->number < trim->first) {
        map_delete(trim->versions, node);
    }
}

bool cell_mirror_trim(struct cell_mirror *m, uint64_t first)
{
    size_t before = m->versions.count;

    map_each(
        &m->versions, trim_version, &(struct trim){&m->versions, first, NULL});
    return m->versions.count < before;
}

static void drop_archived(struct map_node *node, void *context)
{
    const struct trim *trim = context;
    char key[REGISTRY_KEY_BYTES_MAX] = "";

    memcpy(key, node->key.data, node->key.len);
    if (map_entry(node, struct version, by_key)->erasure &&
        registry_get(trim->registry, key, NULL) == 0) {
        map_delete(trim->versions, node);
    }
}

void cell_mirror_drop_archived(struct cell_mirror *m, struct registry *r)
{
    map_each(&m->versions, drop_archived, &(struct trim){&m->versions, 0, r});
}

static void end_group(struct cell_group *g)
{
    buffer_wipe(&g->entries);
    *g = (struct cell_group){.entries = {.cap = GROUP_BYTES_MAX}};
}

void cell_mirror_clear(struct cell_mirror *m)
{
    uint64_t seed = m->versions.seed;

    map_delete_all(&m->versions);
    for (size_t i = 0; i < CELL_MIRROR_GROUPS_MAX; i++) {
        end_group(&m->groups[i]);
    }
    buffer_wipe(&m->news);
    cell_mirror_init(m, seed);
}

/* Above 0 if the entry is later than the version, which may be NULL. */
static int compare(const struct cell_entry *e, const struct version *v)
{
    if (v == NULL) {
        return 1;
    }
    if (e->stamp != v->stamp) {
        return e->stamp > v->stamp ? 1 : -1;
    }
    return (e->node > v->node) - (e->node < v->node);
}

static bool is_outdated(const struct cell_mirror *m, const struct cell_entry *e)
{
    const struct version *v = (void *)map_find(&m->versions, e->key);

    return e->stamp <= m->horizon && cell_entry_is_guarded(e) &&
           (v == NULL || v->horizon < m->horizon);
}

/* All nodes make the same entry of a horizon, and the highest wins. */
static void put_horizon(struct buffer *out, uint64_t horizon)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = sizeof(horizon)};

    buffer_u64(&value, horizon);
    cell_entry_put(out,
                   &(struct cell_entry){.stamp = horizon,
                                        .key = bytes_text(CELL_ENTRY_HORIZON),
                                        .value = buffer_view(&value)});
}

static void add_entries(struct cell_mirror *m,
                        uint64_t number,
                        struct bytes entries)
{
    uint64_t horizon = 0;
    struct cell_entry e;

    while (cell_entry_take(&entries, &e)) {
        struct version *v = (void *)map_find(&m->versions, e.key);
        int order = compare(&e, v);

        if (bytes_equal_text(e.key, CELL_ENTRY_HORIZON)) {
            horizon = larger(horizon, e.stamp);
            m->horizon = larger(m->horizon, horizon);
        }
        if (order == 0) {
            order = (horizon > v->horizon) - (horizon < v->horizon);
        }
        if (order < 0) {
            continue;
        }
        v = v != NULL ? v : map_add(&m->versions, sizeof(*v), e.key);
        v->stamp = e.stamp;
        v->node = e.node;
        v->number =
            cell_entry_is_receipt(&e) ? smaller(e.stamp, number) : number;
        v->erasure = cell_entry_is_erasure(&e);
        v->horizon = horizon;
        if (order > 0) {
            cell_entry_put(&m->news, &e);
        }
    }
}

/* NULL: the group's beginning is gone. */
static struct cell_group *group_of(struct cell_mirror *m,
                                   uint64_t number,
                                   const struct cell_record *record)
{
    struct cell_group *oldest = m->groups;

    for (size_t i = 0; i < CELL_MIRROR_GROUPS_MAX; i++) {
        struct cell_group *g = &m->groups[i];

        if (g->number != 0 && g->id == record->group) {
            return g;
        }
        oldest = g->number < oldest->number ? g : oldest;
    }
    if (record->index > 0) {
        return NULL;
    }
    end_group(oldest);
    oldest->id = record->group;
    oldest->number = number;
    return oldest;
}

void cell_mirror_add(struct cell_mirror *m,
                     uint64_t number,
                     const struct cell_record *record)
{
    struct cell_group *g = group_of(m, number, record);

    if (g == NULL || record->index != g->count) {
        return;
    }
    g->count++;
    buffer_append(&g->entries, record->entries);
    if (record->last) {
        if (!g->entries.overflowed) {
            add_entries(m, g->number, buffer_view(&g->entries));
        }
        end_group(g);
    }
}

uint64_t cell_mirror_follow(struct cell_mirror *m,
                            struct registry *r,
                            uint64_t wall_ms)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = REGISTRY_VALUE_BYTES_MAX};
    uint64_t horizon = registry_get_u64(r, CELL_ENTRY_HORIZON);

    if (registry_forgot_since(r, CELL_ENTRY_HORIZON)) {
        horizon = event_sequence_next(horizon, wall_ms);
        put_horizon(&text, horizon);
        check(registry_merge(r, buffer_view(&text)) == 0);
    }
    m->horizon = larger(m->horizon, horizon);
    return m->horizon;
}

void cell_mirror_merge(struct cell_mirror *m, struct registry *r, bool catalog)
{
    CLEANUP(buffer_wipe) struct buffer news = {.cap = SIZE_MAX / 4};
    struct cell_entry e;

    for (struct bytes rest = buffer_view(&m->news);
         cell_entry_take(&rest, &e);) {
        if (cell_entry_applies(r, catalog, e.key) && !is_outdated(m, &e)) {
            cell_entry_put(&news, &e);
        }
    }
    if (news.len > 0) {
        check(registry_merge(r, buffer_view(&news)) == 0);
    }
    buffer_wipe(&m->news);
    buffer_init(&m->news, SIZE_MAX / 4);
}

static bool lacks(const struct cell_mirror *m, const struct cell_entry *e)
{
    int order = compare(e, (void *)map_find(&m->versions, e->key));

    if (m->backlog_node != 0 && e->node != m->backlog_node &&
        cell_entry_is_erasure(e)) {
        return false;
    }
    return order > 0 || (order == 0 && is_outdated(m, e));
}

void cell_mirror_lacking(const struct cell_mirror *m,
                         struct registry *r,
                         bool catalog,
                         uint64_t *edition,
                         struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer room = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct cell_entry e;
    uint64_t before;

    /* A piece is empty if it has only keys that are told to nobody. */
    do {
        before = *edition;
        (void)registry_news(r, edition, false, &news);
        for (struct bytes rest = buffer_view(&news);
             cell_entry_take(&rest, &e);) {
            if (!cell_entry_export(r, catalog, &e, &room) || !lacks(m, &e)) {
                continue;
            }
            if (out->len == 0 && m->horizon > 0) {
                put_horizon(out, m->horizon);
            }
            cell_entry_put(out, &e);
        }
    } while (*edition != before);
}
