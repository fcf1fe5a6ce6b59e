/* SPDX-License-Identifier: Apache-2.0 */
/* A map grows only by splitting slots. So a node's slot number, modulo the size
 * at the scan's first step, never changes. */
#include "base/container/map_scan.h"

/* A scan of a large map is all cache misses, and may hold a lock. */
#define AHEAD_SLOTS 8

static void prefetch(const struct map *m, size_t slot)
{
    if (slot + 2 * AHEAD_SLOTS < m->slot_count) {
        const struct map_node *near = m->slots[slot + AHEAD_SLOTS];

        __builtin_prefetch(m->slots[slot + 2 * AHEAD_SLOTS]);
        if (near != NULL) {
            __builtin_prefetch(near->key.data);
            __builtin_prefetch(near->next);
        }
    }
}

bool map_scan_step(struct map_scan *scan,
                   const struct map *m,
                   size_t slots,
                   void (*visit)(struct map_node *node, void *context),
                   void *context)
{
    size_t done = 0;

    if (scan->slot_count == 0) {
        scan->slot_count =
            m->slot_count > m->mask ? m->slot_count : (m->mask + 1) / 2;
    }
    for (; scan->next < scan->slot_count && done < slots; scan->next++) {
        for (size_t i = scan->next; i < m->slot_count; i += scan->slot_count) {
            prefetch(m, i);
            for (struct map_node *n = m->slots[i]; n != NULL; n = n->next) {
                visit(n, context);
            }
            done++;
        }
    }
    return scan->next == scan->slot_count;
}
