/* SPDX-License-Identifier: Apache-2.0 */
/* A time in the metrics may be later than the reader's `now_ms`. */
#include "src/node/common/fitness.h"

static bool has_lasted(uint64_t since_ms, uint64_t span_ms, uint64_t now_ms)
{
    return since_ms != 0 && now_ms >= since_ms + span_ms;
}

void fitness_note_failure(struct metrics *metrics, uint64_t now_ms)
{
    if (metrics->full_ms == 0 || now_ms >= metrics->full_ms + FITNESS_FULL_MS) {
        metrics_set(metrics, full_since_ms, now_ms);
    }
    metrics_set(metrics, full_ms, now_ms);
}

struct fitness fitness_of(struct metrics *const *sets,
                          size_t count,
                          uint64_t now_ms)
{
#define SUM(name) METRICS_SUM(sets, count, name)
    uint64_t turn_ms = SUM(log_since_ms);
    uint64_t full_ms = SUM(full_ms);
    uint64_t behind_ms = SUM(behind_since_ms);
    bool full = full_ms != 0 && now_ms < full_ms + FITNESS_FULL_MS;
    bool fit_peer = SUM(fit_peers) > 0;
    bool waits = has_lasted(turn_ms, FITNESS_WAIT_MS, now_ms);
    bool needed = false;
    bool cut_off =
        has_lasted(SUM(cut_off_since_ms), FITNESS_TROUBLE_MS, now_ms);
    struct fitness f = {.fault = FITNESS_FIT};

    for (size_t i = 0; i < count; i++) {
        f.blocked |=
            has_lasted(sets[i]->file_since_ms, FITNESS_STALL_MS, now_ms);
    }
    f.stalled = f.blocked || has_lasted(turn_ms, FITNESS_STALL_MS, now_ms);

    /* The disk comes first, because a node with a full queue stops reading its
     * links. The other threads do not carry events, so they get more time. */
    if (f.blocked || has_lasted(turn_ms, FITNESS_TROUBLE_MS, now_ms)) {
        f.fault = FITNESS_DISK_STALLED;
    } else if (full &&
               has_lasted(SUM(full_since_ms), FITNESS_TROUBLE_MS, full_ms)) {
        f.fault = FITNESS_DISK_FULL;
    } else if (cut_off) {
        f.fault = FITNESS_LINKS;
    } else if (SUM(cluster_clock_wrong) > 0) {
        f.fault = FITNESS_CLOCK;
    } else if (fit_peer && has_lasted(behind_ms, FITNESS_TROUBLE_MS, now_ms)) {
        f.fault = SUM(disk_slow) > 0 ? FITNESS_DISK_SLOW : FITNESS_BEHIND;
        needed = SUM(cluster_links_open) < SUM(copies_needed);
    }
    f.slow = waits || f.blocked || SUM(disk_slow) > 0;
#undef SUM
    f.disk = f.fault >= FITNESS_DISK_STALLED && f.fault <= FITNESS_DISK_FULL;
    f.gives_way = f.fault != FITNESS_FIT && fit_peer;
    f.leaves = (f.gives_way && !needed) || cut_off;
    f.doubtful = f.fault != FITNESS_FIT || full || behind_ms != 0 || waits;
    return f;
}

const char *fitness_reason(enum fitness_fault fault)
{
    static const char *const reasons[] = {
        [FITNESS_FIT] = "this node can show new events",
        [FITNESS_DISK_STALLED] = "this node's disk has stopped responding",
        [FITNESS_DISK_SLOW] = "this node's disk is too slow",
        [FITNESS_DISK_FULL] = "this node's disk is full",
        [FITNESS_LINKS] = "this node hears too few of its peers",
        [FITNESS_CLOCK] = "this node's clock differs from the other nodes",
        [FITNESS_BEHIND] = "this node is behind its peers",
    };

    return reasons[fault];
}
