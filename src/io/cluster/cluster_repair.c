/* SPDX-License-Identifier: Apache-2.0 */
/* The log is walked some pages at a time, and from the start again as long as
 * that makes anything whole. */
#include "src/io/cluster/cluster_repair.h"

#include "src/io/log/log_mend.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"

/* How much of the log is looked over in one go. */
#define PAGES_MAX 16

/* After a walk that could change nothing. */
#define PAUSE_MS 10000

/* All that the walk found was filled or given up. */
static void end_walk(struct cluster_repair *r)
{
    uint64_t mended = atomic_load(&r->inbox->mended);

    if (mended == r->mended_before) {
        r->due_ms = clock_now().mono_ms + PAUSE_MS;
        metrics_set(r->metrics, repairs_wanted, r->holes_found);
        if (r->holes_found > 0 && r->holes_found != r->holes_told) {
            logger_line(
                LOGGER_LOG_UNREPAIRED,
                "holes=%zu reason=\"no reachable node has an intact copy of "
                "these events\" action=\"the node requests them again\"",
                r->holes_found);
        }
        r->holes_told = r->holes_found;
    }
    r->mended_before = mended;
    r->holes_found = 0;
    r->walk_ends = false;
}

/* What needs no peer is done; returns how many are left. */
static size_t sort(struct cluster_repair *r, struct hole *holes, size_t count)
{
    size_t left = 0;

    for (size_t i = 0; i < count; i++) {
        if (holes[i].whole_place != 0) {
            cluster_repair_fill(r, &holes[i], NULL);
        } else {
            holes[left++] = holes[i];
        }
    }
    return left;
}

size_t cluster_repair_holes(struct cluster_repair *r,
                            struct hole *ret,
                            size_t max)
{
    struct log *log = r->log;
    size_t found = 0;
    struct why why;
    int rc = 1;

    /* What is being put back must not be found missing. */
    if (atomic_load(&r->inbox->mending) > 0) {
        return 0;
    }
    if (r->walk_ends) {
        end_walk(r);
    }
    if (log_corrupt_next(log, 1, false) == UINT64_MAX) {
        metrics_set(r->metrics, repairs_wanted, 0);
        r->holes_told = 0;
        return 0;
    }
    if (clock_now().mono_ms < r->due_ms) {
        return 0;
    }
    for (size_t n = 0; n < PAGES_MAX && rc == 1 && found == 0; n++) {
        rc = log_hole_find(log, &r->walk, ret, max, &found, &why);
    }
    if (rc < 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
        return 0;
    }
    found = sort(r, ret, found);
    r->holes_found += found;
    r->walk_ends = rc == 0;
    return found;
}

void cluster_repair_fill(struct cluster_repair *r,
                         const struct hole *hole,
                         const struct peer_events *events)
{
    log_inbox_mend(r->inbox, log_mend_new(hole, events));
}
