/* SPDX-License-Identifier: Apache-2.0 */
/* The history of the nodes' wall clocks, and what it can do to an event's age.
 * A log counts that from the event's own time, and from its arrival on a clock
 * that follows only the jumps ahead (storage/log/log_window.h). */
#include "base/alloc.h"
#include "tests/sim/cluster_world.h"

/* A log notices a jump only to a second, and its own clock may be fast. */
#define STEP_MS 1000
#define DRIFT_PART 100

struct offsets {
    int64_t low;
    int64_t high;
    bool was_set; /* at any time */
};

void world_set_clock(struct world *w, size_t node, int64_t offset_ms)
{
    struct world_node *n = &w->nodes[node];

    if (offset_ms != n->wall_offset_ms) {
        w->clocks = alloc_resize(w->clocks,
                                 (w->clock_count + 1) * sizeof(w->clocks[0]));
        w->clocks[w->clock_count++] =
            (struct world_clock){node, n->wall_offset_ms, w->now_ms};
        n->wall_offset_ms = offset_ms;
    }
}

static struct offsets offsets_since(const struct world *w,
                                    size_t node,
                                    uint64_t since_ms)
{
    int64_t now = w->nodes[node].wall_offset_ms;
    struct offsets o = {.low = now, .high = now};

    for (size_t i = 0; i < w->clock_count; i++) {
        const struct world_clock *k = &w->clocks[i];

        o.was_set |= k->node == node;
        if (k->node == node && k->until_ms >= since_ms) {
            o.low = k->offset_ms < o.low ? k->offset_ms : o.low;
            o.high = k->offset_ms > o.high ? k->offset_ms : o.high;
        }
    }
    return o;
}

/* By how much the age since an arrival can be too high. */
static uint64_t gain_ms(const struct world *w,
                        struct offsets o,
                        uint64_t since_ms)
{
    return o.was_set ? (uint64_t)(o.high - o.low) + STEP_MS +
                           (w->now_ms - since_ms) / DRIFT_PART
                     : 0;
}

uint64_t world_earliest_date(const struct world *w,
                             size_t node,
                             uint64_t since_ms)
{
    struct offsets o = offsets_since(w, node, since_ms);

    return WORLD_WALL_MS + since_ms + (uint64_t)o.low - gain_ms(w, o, since_ms);
}

bool world_seems_aged(const struct world *w,
                      size_t node,
                      uint64_t since_ms,
                      uint64_t date_ms,
                      uint64_t age_ms)
{
    struct offsets o = offsets_since(w, node, since_ms);

    return w->now_ms + gain_ms(w, o, since_ms) >= since_ms + age_ms ||
           WORLD_WALL_MS + w->now_ms + (uint64_t)o.high >= date_ms + age_ms;
}
