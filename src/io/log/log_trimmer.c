/* SPDX-License-Identifier: Apache-2.0 */
/* A deletion that only lacks room on the disk is tried again in the next turn.
 */
#include "src/io/log/log_trimmer.h"

#include "base/larger.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"
#include "storage/index/log_taken.h"
#include "storage/log/log_budget.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_retries.h"
#include "storage/upkeep/log_latest.h"
#include "storage/upkeep/log_stale.h"

#include <stdlib.h>
#include <string.h>

#define TRIM_EVENTS_MAX 4096

/* A damaged value stays for log.age_max, but at least until the peers have been
 * asked for it twice (src/io/cluster/cluster_repair.c). */
#define DAMAGED_MS_MIN 25000

/* The shortest downtime that is reported. */
#define DOWNTIME_MS_MIN (UINT64_C(3600) * 1000)

bool log_trimmer_lacks_catalog(struct log_trimmer *t)
{
    return t->joining || log_inbox_is_behind(t->inbox);
}

static bool is_complete(const struct log_trimmer *t)
{
    return t->inbox->registry == NULL || t->inbox->complete;
}

/* Ended values count in the quota while they are kept, and must not fill it. */
static void tick(struct log_trimmer *t)
{
    struct index *index = log_index(t->log);
    struct usage_values usage =
        index_latest_usage(index, bytes_of(NULL, 0), NULL);
    struct log_window_clock clock = log_window_clock(t->log);
    struct log_stat stat;

    if (t->inbox->clock_unchecked) {
        return;
    }
    log_stat(t->log, &stat);
    index_ended_tick(
        index,
        (struct index_ended_time){
            .wall_ms = clock_now().wall_ms,
            .keep_ms = t->age_max_ms > 0 ? smaller(t->age_max_ms, ENDED_KEEP_MS)
                                         : ENDED_KEEP_MS,
            .crowded =
                usage.bytes > USAGE_VALUES_BYTES_MAX(stat.bytes_max) / 4 * 3 ||
                (stat.index_bytes_max > 0 &&
                 usage.memory >
                     USAGE_VALUES_MEMORY_MAX(stat.index_bytes_max) / 4 * 3),
            .doubted = clock.downtime_ms > 0 ||
                       (clock.step_ms > 0 && log_window_hides(t->log)),
            .complete = is_complete(t)});
}

/* The time before which events are too old, if `doubted_ms` has not passed. */
static uint64_t older_than_ms(struct log_trimmer *t, uint64_t doubted_ms)
{
    uint64_t wall_ms = log_window_wall_ms(t->log);
    uint64_t ms = t->age_max_ms == 0 || t->age_max_ms > wall_ms
                      ? t->crowd_ms
                      : larger(t->crowd_ms, wall_ms - t->age_max_ms);

    return log_trimmer_lacks_catalog(t) ? 0 : ms - smaller(ms, doubted_ms);
}

/* Only the trim enforces log.age_max. It spares what a doubted downtime has
 * expired, and needs many runs after that or a burst of events. Readers must
 * not get those events meanwhile. */
static int hide_backlog(struct log_trimmer *t, struct why *why)
{
    bool lags = t->backlog || log_window_clock(t->log).downtime_ms > 0;
    uint64_t before_ms = lags ? older_than_ms(t, 0) : 0;

    return before_ms > 0 ? log_window_expire_all(t->log, before_ms, why) : 0;
}

static uint64_t swept_place(struct log_trimmer *t)
{
    uint64_t wall_ms = log_window_wall_ms(t->log);
    uint64_t ms = t->sweep_ms + log_window_clock(t->log).downtime_ms;

    return t->sweep_ms == 0 || log_trimmer_lacks_catalog(t)
               ? 0
               : log_window_taken_before(t->log,
                                         wall_ms - smaller(wall_ms, ms));
}

/* A short downtime, or one that has expired nothing, needs no operator. */
static void report_clock(struct log_trimmer *t)
{
    struct log_window_clock c = log_window_clock(t->log);
    int64_t step_ms = c.stepped_ms - t->stepped_ms;
    bool hides = c.downtime_ms >= DOWNTIME_MS_MIN && log_window_hides(t->log);

    if (llabs(step_ms) >= LOG_TAKEN_NOTABLE_MS) {
        logger_line(
            LOGGER_LOG_CLOCK_STEP,
            "seconds=%lld held_seconds=%llu minutes_left=%llu action=\"if the "
            "clock is wrong now, correct it\"",
            (long long)(step_ms / 1000),
            (unsigned long long)(c.step_ms / 1000),
            (unsigned long long)(c.left_ms / 60000));
    }
    if (hides && !t->hides) {
        logger_line(
            LOGGER_LOG_DOWNTIME,
            "seconds=%llu minutes_left=%llu action=\"if the node was not "
            "down for so long, correct the clock, and the expired "
            "events return\"",
            (unsigned long long)(c.downtime_ms / 1000),
            (unsigned long long)(c.left_ms / 60000));
    }
    t->stepped_ms = c.stepped_ms;
    t->hides = hides;
    metrics_set(t->metrics, log_clock_step_ms, c.step_ms);
    metrics_set(t->metrics, log_clock_downtime_ms, c.downtime_ms);
    metrics_set(
        t->metrics, log_clock_grace_ms, hides || c.step_ms > 0 ? c.left_ms : 0);
}

void log_trimmer_start(struct log_trimmer *t)
{
    struct why why;

    t->backlog = true;
    tick(t);
    (void)hide_backlog(t, &why); /* the first review repeats a failed read */
    report_clock(t);
}

int log_trimmer_review(struct log_trimmer *t, struct why *why)
{
    const struct log_inbox *in = t->inbox;

    tick(t);
    if (log_trimmer_lacks_catalog(t)) {
        return log_scrubber_review(t->scrubber, 1, 1, 1, why);
    }
    /* A starting node has expired nothing while its clock was unchecked. */
    if (log_window_expire(t->log, log_window_wall_ms(t->log), why) != 0 ||
        log_scrubber_share_aged(t->scrubber, why) != 0 ||
        hide_backlog(t, why) != 0) {
        return RC_IO;
    }
    return log_scrubber_review(
        t->scrubber, in->linked_from, in->any_from, in->removals_from, why);
}

static int count_trimmed(struct log_trimmer *t, int count)
{
    uint64_t kept = log_latest_take_kept(t->log);

    if (count > 0) {
        metrics_add(t->metrics, log_trimmed, (uint64_t)count - kept);
    }
    return count;
}

static int give_up(struct log_trimmer *t, struct why *why)
{
    bool may_lose = t->age_max_ms > 0 && is_complete(t);
    int count = log_latest_give_up(
        t->log,
        clock_now().mono_ms,
        may_lose ? larger(t->age_max_ms, DAMAGED_MS_MIN) : UINT64_MAX,
        why);

    if (count > 0) {
        logger_line(LOGGER_LOG_UNREPAIRED,
                    "records=%d reason=\"corrupt records among the values were "
                    "superseded or not repaired in time\" action=\"the node "
                    "has deleted them\"",
                    count);
    }
    return count;
}

/* After a failed write, the next trim ends the process. */
bool log_trimmer_drop_stale(struct log_trimmer *t, struct log_work *work)
{
    struct why why;
    int count;

    if (work->stale == NULL) {
        return false;
    }
    count = log_stale_drop(t->log, work->stale, work->stale_count, &why);
    free(work->stale);
    work->stale = NULL;
    if (count > 0) {
        logger_line(LOGGER_CLUSTER_STALE,
                    "values=%d reason=\"the cluster removed them while this "
                    "node was absent\" action=\"the node has dropped them\"",
                    count);
    } else if (count < 0) {
        logger_flood(LOGGER_FLOOD_STALE, 1, "reason=\"%s\"", why.text);
    }
    return count > 0;
}

static void report_lost_keys(struct log_trimmer *t)
{
    int error;
    uint64_t count = log_retries_take_lost(t->log, &error);

    if (count > 0) {
        logger_flood(LOGGER_FLOOD_RETRIES,
                     count,
                     "reason=\"%s\"",
                     error != 0 ? strerror(error) : "the file is full");
    }
}

/* The registry's file grows to twice its content, and is then written again
 * beside the old one. */
void log_trimmer_configure(struct log_trimmer *t)
{
    struct registry *registry =
        t->scrubber != NULL ? log_scrubber_registry(t->scrubber) : NULL;

    if (registry != NULL) {
        log_budget_configure(t->log, 2 * (uint64_t)registry_bytes(registry));
    }
}

int log_trimmer_run(struct log_trimmer *t,
                    size_t appended,
                    bool refusing,
                    struct why *why)
{
    uint64_t before_ms = older_than_ms(t, log_window_clock(t->log).downtime_ms);
    uint64_t overrun = log_budget_overrun(t->log);
    size_t rounds = 0;
    int count;

    log_trimmer_configure(t);
    if (log_window_expire(t->log, log_window_wall_ms(t->log), why) != 0 ||
        log_latest_expire(t->log, why) != 0) {
        return RC_IO;
    }
    report_clock(t);

    /* The new windows come within moments, but publishers cannot wait. */
    if (log_inbox_is_behind(t->inbox) && (t->joining || !refusing)) {
        return 0;
    }
    if (log_inbox_is_behind(t->inbox)) {
        log_loss_note(t->log, &(struct log_loss){.kind = LOG_LOSS_VALUES});
    }
    if (count_trimmed(t, log_latest_sweep(t->log, why)) == RC_IO ||
        give_up(t, why) == RC_IO) {
        return RC_IO;
    }
    log_trim_sweep(t->log, swept_place(t));
    do {
        count =
            count_trimmed(t, log_trim(t->log, before_ms, TRIM_EVENTS_MAX, why));
    } while (count == TRIM_EVENTS_MAX &&
             (rounds++ < appended / TRIM_EVENTS_MAX ||
              log_budget_overrun(t->log) > overrun));
    report_lost_keys(t);
    t->backlog = count == TRIM_EVENTS_MAX || (t->backlog && before_ms == 0);
    return count == RC_IO ? RC_IO : hide_backlog(t, why);
}
