/* SPDX-License-Identifier: Apache-2.0 */
/* A map only doubles. So the nodes of slot n of the first step are later in the
 * slots whose number is n modulo the first size. */
#include "base/container/map_scan.h"

bool map_scan_step(struct map_scan *scan,
                   const struct map *m,
                   size_t slots,
                   void (*visit)(struct map_node *node, void *context),
                   void *context)
{
    size_t done = 0;

    if (scan->slot_count == 0) {
        scan->slot_count = m->slot_count;
    }
    for (; scan->next < scan->slot_count && done < slots; scan->next++) {
        for (size_t i = scan->next; i < m->slot_count; i += scan->slot_count) {
            for (struct map_node *n = m->slots[i]; n != NULL; n = n->next) {
                visit(n, context);
            }
            done++;
        }
    }
    return scan->next == scan->slot_count;
}
