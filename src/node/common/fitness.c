/* SPDX-License-Identifier: Apache-2.0 */
/* A time in the metrics may be later than the reader's `now_ms`. */
#include "src/node/common/fitness.h"

static bool has_lasted(uint64_t since_ms, uint64_t span_ms, uint64_t now_ms)
{
    return since_ms != 0 && now_ms >= since_ms + span_ms;
}

static void note_setback(struct metrics *metrics,
                         enum fitness_fault fault,
                         uint64_t began_ms,
                         uint64_t now_ms)
{
    if (metrics->setback_ms == 0 ||
        began_ms >= metrics->setback_ms + FITNESS_SETBACK_MS) {
        metrics_set(metrics, setbacks_since_ms, now_ms);
    }
    metrics_set(metrics, setback_fault, fault);
    metrics_set(metrics, setback_ms, now_ms);
}

void fitness_note_failure(struct metrics *metrics, uint64_t now_ms)
{
    note_setback(metrics, FITNESS_DISK_FULL, now_ms, now_ms);
}

void fitness_end_turn(struct metrics *metrics, uint64_t now_ms)
{
    if (now_ms >= metrics->log_since_ms + FITNESS_SLOW_MS) {
        note_setback(metrics, FITNESS_DISK_SLOW, metrics->log_since_ms, now_ms);
    }
    metrics_set(metrics, log_since_ms, 0);
}

struct fitness fitness_of(struct metrics *const *sets,
                          size_t count,
                          uint64_t now_ms)
{
    uint64_t turn_ms = METRICS_SUM(sets, count, log_since_ms);
    uint64_t setback_ms = METRICS_SUM(sets, count, setback_ms);
    uint64_t series_ms = METRICS_SUM(sets, count, setbacks_since_ms);
    uint64_t cut_off_ms = METRICS_SUM(sets, count, cut_off_since_ms);
    bool full = METRICS_SUM(sets, count, setback_fault) == FITNESS_DISK_FULL;
    bool set_back =
        setback_ms != 0 &&
        now_ms < setback_ms + (full ? FITNESS_SETBACK_MS : FITNESS_TROUBLE_MS);
    bool cut_off = has_lasted(cut_off_ms, FITNESS_TROUBLE_MS, now_ms);
    struct fitness f = {.fault = cut_off ? FITNESS_LINKS : FITNESS_FIT};

    for (size_t i = 0; i < count; i++) {
        f.blocked |=
            has_lasted(sets[i]->file_since_ms, FITNESS_STALL_MS, now_ms);
    }
    f.stalled = f.blocked || has_lasted(turn_ms, FITNESS_STALL_MS, now_ms);

    /* The disk comes first, because a node with a full queue stops reading its
     * links. The other threads do not carry events, so they get more time. */
    if (f.blocked || has_lasted(turn_ms, FITNESS_TROUBLE_MS, now_ms)) {
        f.fault = FITNESS_DISK_STALLED;
    } else if (set_back &&
               has_lasted(series_ms, FITNESS_TROUBLE_MS, setback_ms)) {
        f.fault = (enum fitness_fault)METRICS_SUM(sets, count, setback_fault);
    } else if (!cut_off && METRICS_SUM(sets, count, cluster_clock_wrong) > 0) {
        f.fault = FITNESS_CLOCK;
    }
    f.disk = f.fault >= FITNESS_DISK_STALLED && f.fault <= FITNESS_DISK_FULL;
    f.gives_way =
        f.fault != FITNESS_FIT && METRICS_SUM(sets, count, fit_peers) > 0;
    f.leaves = f.gives_way || cut_off;
    f.doubtful = f.fault != FITNESS_FIT || set_back ||
                 has_lasted(turn_ms, FITNESS_SLOW_MS, now_ms);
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
    };

    return reasons[fault];
}
