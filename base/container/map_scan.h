/* SPDX-License-Identifier: Apache-2.0 */
/* A visit of a map in steps, between which the map may change. A node that is
 * in the map from the first step to the last is visited exactly once, and any
 * other key at most once. */
#ifndef BASE_CONTAINER_MAP_SCAN_H
#define BASE_CONTAINER_MAP_SCAN_H

#include "base/container/map.h"

/* Zeroed, it is at the beginning. */
struct map_scan {
    size_t slot_count; /* a power of two that the map had at the first step */
    size_t next;
};

/* Visit the nodes of about `slots` slots, which hold at most one each on
 * average. The visitor must not change the map. True: the scan is complete. */
bool map_scan_step(struct map_scan *scan,
                   const struct map *m,
                   size_t slots,
                   void (*visit)(struct map_node *node, void *context),
                   void *context);

#endif
