/* SPDX-License-Identifier: Apache-2.0 */
/* Only a new key or a deleted one moves the entries of the array. */
#include "cluster/shared/registry_table.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"

#include <stdlib.h>
#include <string.h>

size_t registry_table_rank(const struct registry *r, struct bytes key)
{
    size_t low = 0;
    size_t high = r->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_compare(r->entries[middle]->key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct registry_entry *registry_table_find(const struct registry *r,
                                           struct bytes key)
{
    size_t at = registry_table_rank(r, key);

    return at < r->count && bytes_equal(r->entries[at]->key, key)
               ? r->entries[at]
               : NULL;
}

static void release(struct registry *r, struct registry_entry *e)
{
    r->bytes -= registry_table_size_of(e);
    r->live_bytes -= e->value.len > 0 ? registry_table_size_of(e) : 0;
    r->removals[registry_table_is_whole(e)].count -= e->value.len == 0;
    list_remove(&e->by_edition);
    list_remove(&e->removal);
    free(e);
}

void registry_table_delete(struct registry *r, struct registry_entry *e)
{
    size_t at = registry_table_rank(r, e->key);

    r->deleted_edition = larger(r->deleted_edition, e->edition);
    r->count--;
    memmove(r->entries + at,
            r->entries + at + 1,
            (r->count - at) * sizeof(struct registry_entry *));
    release(r, e);
}

static void remember_removal(struct registry *r, struct registry_entry *e)
{
    struct registry_removals *all = &r->removals[registry_table_is_whole(e)];

    list_push_back(&all->entries, &e->removal);
    if (++all->count > REGISTRY_REMOVALS_MAX) {
        e = list_entry(all->entries.next, struct registry_entry, removal);
        all->forgotten_stamp = larger(all->forgotten_stamp, e->stamp);
        registry_table_delete(r, e);
    }
}

void registry_table_replace(struct registry *r,
                            struct registry_entry *old,
                            const struct registry_entry *given)
{
    struct registry_entry *e = alloc_raw(registry_table_size_of(given));
    uint8_t *behind = (uint8_t *)(e + 1);
    size_t at = registry_table_rank(r, given->key);

    *e = *given;
    e->key = bytes_keep(&behind, given->key);
    e->value = bytes_keep(&behind, given->value);
    e->edition = ++r->edition;
    if (old != NULL) {
        release(r, old);
    } else {
        if (r->count == r->capacity) {
            r->capacity = r->capacity * 2 + 16;
            r->entries = alloc_resize(
                r->entries, r->capacity * sizeof(struct registry_entry *));
        }
        memmove(r->entries + at + 1,
                r->entries + at,
                (r->count - at) * sizeof(struct registry_entry *));
        r->count++;
    }
    r->entries[at] = e;
    r->bytes += registry_table_size_of(e);
    list_push_back(&r->editions, &e->by_edition);
    list_init(&e->removal);
    if (e->value.len == 0) {
        remember_removal(r, e);
    } else {
        r->live_bytes += registry_table_size_of(e);
    }
}
