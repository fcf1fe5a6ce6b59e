/* SPDX-License-Identifier: Apache-2.0 */
/* A table also lists live nodes, whose rows are soon outdated and unused. */
#include "src/node/scope/origin_table.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "cluster/shared/registry_key.h"

#include <stdlib.h>

#define USED_KEY "origins-used"
#define HASH_RANGE (UINT64_C(1) << 40)

static uint64_t hash_of(const struct buffer *rows)
{
    return hash_checksum(buffer_view(rows)) % HASH_RANGE;
}

static bool load(struct registry *r, uint64_t id, struct cursor_table *ret)
{
    CLEANUP(buffer_done) struct buffer rows = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct vector_entry row;
    struct bytes rest;

    ret->id = ret->count = 0;
    if (registry_get(r, REGISTRY_KEY(ORIGIN_TABLE_PREFIX, id), &rows) == 0 ||
        hash_of(&rows) != id % HASH_RANGE) {
        return false;
    }
    rest = buffer_view(&rows);
    while (ret->count < VECTOR_ORIGINS_MAX && vector_take_entry(&rest, &row)) {
        ret->entries[ret->count++] = row;
    }
    ret->id = id;
    return true;
}

const struct cursor_table *origin_table_used(struct origin_table *t)
{
    struct registry *r = t->registry;

    if (r != NULL && t->edition != registry_edition(r)) {
        uint64_t id;

        t->edition = registry_edition(r);
        id = registry_get_u64(r, USED_KEY);
        if (id != t->used.id) {
            (void)load(r, id, &t->used);
        }
    }
    return t->used.id != 0 ? &t->used : NULL;
}

bool origin_table_expand(struct registry *r,
                         const struct cursor *cursor,
                         struct vector *ret_at,
                         struct vector *ret_snapshot)
{
    struct cursor_table table;

    vector_copy(ret_at, &cursor->at);
    vector_copy(ret_snapshot, &cursor->snapshot);
    return !cursor->folded ||
           (r != NULL && load(r, cursor->fold.table, &table) &&
            cursor_expand(&cursor->fold, &table, ret_at, ret_snapshot));
}

/* Remove the oldest tables beyond the limit. Returns the newest ID, or 0. */
static uint64_t trim(struct registry *r, uint64_t wall_ms)
{
    size_t count = registry_count(r, ORIGIN_TABLE_PREFIX);
    char name[REGISTRY_KEY_BYTES_MAX] = "";
    uint64_t id = 0;

    while (registry_next(r, ORIGIN_TABLE_PREFIX, name)) {
        if (text_hex_u64(bytes_text(name), &id) && count > ORIGIN_TABLE_KEPT) {
            registry_put(r,
                         wall_ms,
                         REGISTRY_KEY(ORIGIN_TABLE_PREFIX, id),
                         bytes_of(NULL, 0));
            count--;
        }
    }
    return id;
}

static int by_sequence(const void *a, const void *b)
{
    uint64_t x = ((const struct vector_entry *)a)->sequence;
    uint64_t y = ((const struct vector_entry *)b)->sequence;

    return (x > y) - (x < y);
}

static void list_rows(const struct vector *have, struct cursor_table *ret)
{
    ret->count = 0;
    for (size_t i = 0; i < have->count; i++) {
        struct vector_entry e = have->entries[i];

        if (e.origin != VECTOR_FLOOR && e.sequence > 0 &&
            !event_is_engine(e.sequence)) {
            ret->entries[ret->count++] = e;
        }
    }
    qsort(ret->entries, ret->count, sizeof(ret->entries[0]), by_sequence);
}

/* Whether a node has begun to publish since `old`, which is not empty. A member
 * that has been cut off for so long refuses new cursors anyway. */
static bool has_new_node(const struct cursor_table *old,
                         const struct cursor_table *now)
{
    for (size_t i = 0; i < now->count; i++) {
        struct vector_entry e = now->entries[i];
        bool is_new = e.sequence > old->entries[old->count - 1].sequence;

        for (size_t k = 0; is_new && k < old->count; k++) {
            is_new = !event_same_node(old->entries[k].origin, e.origin);
        }
        if (is_new) {
            return true;
        }
    }
    return false;
}

void origin_table_renew(struct registry *r,
                        uint64_t wall_ms,
                        const struct vector *have,
                        bool absent)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct cursor_table old;
    struct cursor_table now;
    uint64_t id = trim(r, wall_ms);
    size_t common = 0;

    list_rows(have, &now);
    if (load(r, id, &old) && old.count > 0 &&
        id != registry_get_u64(r, USED_KEY)) {
        if (!absent || has_new_node(&old, &now)) {
            registry_put_u64(r, wall_ms, USED_KEY, id);
        }
        return;
    }
    for (size_t i = 0; i < old.count; i++) {
        common += vector_knows(have, old.entries[i].origin);
    }
    if (old.count + now.count < 2 * common + ORIGIN_TABLE_STEP ||
        now.count == 0) {
        return;
    }
    vector_put_entries(&value, now.entries, now.count);
    id = (id / HASH_RANGE + 1) * HASH_RANGE + hash_of(&value);
    registry_put(
        r, wall_ms, REGISTRY_KEY(ORIGIN_TABLE_PREFIX, id), buffer_view(&value));
}
