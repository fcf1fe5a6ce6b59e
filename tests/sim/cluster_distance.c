/* SPDX-License-Identifier: Apache-2.0 */
/* Layouts in which nodes use long leases, overlapping rounds, or neither. */
#include "tests/sim/cluster_distance.h"

#include "base/larger.h"

#define ONE_WAY_MS_MAX 80
#define MEASURED_MS 6000
#define SAMPLES_MIN 10

enum { NEAR, ANY, ONE_FAR, LAYOUTS = 8 }; /* the others are even */

void distance_choose(struct world *w)
{
    struct world_distance *d = &w->distance;
    uint64_t layout = world_below(w, LAYOUTS);
    uint64_t far_ms = 10 + world_below(w, ONE_WAY_MS_MAX - 10);

    d->stall_permille = (unsigned)world_below(w, 40);
    for (size_t a = 0; layout != NEAR && a < w->count; a++) {
        for (size_t b = 0; b < a; b++) {
            uint64_t ms = far_ms - world_below(w, far_ms / 2);

            if (layout == ANY) {
                ms = world_below(w, ONE_WAY_MS_MAX);
            } else if (layout == ONE_FAR && b != 0) {
                ms = 0;
            }
            d->one_way_ms[a][b] = d->one_way_ms[b][a] = ms;
        }
    }
}

void distance_set(struct world *w, uint64_t far_ms, uint64_t near_ms)
{
    w->distance.whole_writes = true;
    /* The simulator's small buffers would limit the rate. */
    w->settings.link = hub_settings_default().link;
    w->faults.socket_bytes_max = w->settings.link.inflight_bytes_max;
    for (size_t a = 0; a < w->count; a++) {
        for (size_t b = 0; b < a; b++) {
            w->distance.one_way_ms[a][b] = w->distance.one_way_ms[b][a] =
                (b == 0 ? far_ms : near_ms) / 2;
        }
    }
}

void distance_count(struct distance_times *t,
                    const struct world *w,
                    size_t node,
                    const struct batch *batch)
{
    uint64_t now_ms = world_moment(w, node).mono_ms;

    for (size_t i = 0; w->now_ms >= MEASURED_MS && i < WORLD_SHARDS; i++) {
        list_each(entry, &batch->answers[i])
        {
            const struct publish *p = list_entry(entry, struct publish, node);

            if (p->problem == PROBLEM_NONE) {
                t->counts[node]
                         [smaller(now_ms - p->taken_ms, DISTANCE_MS_MAX)]++;
            }
        }
    }
}

uint64_t distance_median_ms(const struct distance_times *t, size_t node)
{
    unsigned total = 0;
    unsigned sum = 0;
    uint64_t ms = 0;

    for (size_t i = 0; i <= DISTANCE_MS_MAX; i++) {
        total += t->counts[node][i];
    }
    if (total < SAMPLES_MIN) {
        return MOMENT_NEVER;
    }
    while ((sum += t->counts[node][ms]) <= total / 2) {
        ms++;
    }
    return ms;
}
