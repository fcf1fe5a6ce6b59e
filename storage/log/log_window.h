/* SPDX-License-Identifier: Apache-2.0 */
/* The windows of channels, as those who read the log see them: what has
 * expired, and what of it somebody misses. The index (storage/index/index.h)
 * bounds a window by count and bytes as events come; time is applied here. */
#ifndef STORAGE_LOG_LOG_WINDOW_H
#define STORAGE_LOG_LOG_WINDOW_H

#include "base/event/vector.h"
#include "base/moment.h"
#include "base/why.h"
#include "storage/index/index.h"

struct log;
struct record;

/* An event's age counts from when it happened, by its origin's clock, or from
 * when this node took it, by its own, whichever is earlier: a clock that was
 * ahead makes nothing young, and a copy that came late is as old as the others.
 * What was taken is known to a second, and of what is older, to a sixteenth of
 * its age. An engine's event counts from when this node took it, so a
 * producer's wrong clock neither expires it nor keeps it.
 *
 * A node can take such an event long after its peers. So once the event has
 * aged out on any node (struct log_owed), it counts from the engine's time if
 * that is earlier. Both must agree, so neither a peer's clock or window nor a
 * producer's clock can expire it alone.
 *
 * The events of a namespace expire in the order of their places. Those of other
 * namespaces do not hold them up. */

/* Say what time it is: before each append, so that its events are taken then.
 * Ages follow `now.mono_ms`, whatever steps the wall clock makes
 * (storage/index/log_taken.h). Only the log thread, or before it runs. */
void log_window_now(struct log *log, struct moment now);

/* The wall time that the log has last accepted, or 0. Expire and trim by this:
 * a later reading can include a step that the log has not seen. Same thread. */
uint64_t log_window_wall_ms(const struct log *log);

/* The wall time that may not have passed (storage/index/log_taken.h). */
struct log_window_clock {
    uint64_t step_ms;     /* notable forward steps, which expire nothing yet */
    uint64_t downtime_ms; /* what this expires is hidden, but must stay */
    uint64_t left_ms;     /* until the first of them counts for good; or 0 */
    uint64_t corrections; /* when this changes, call log_window_revive() */
    int64_t stepped_ms;   /* the sum of all steps since the start */
};

/* Any thread. */
struct log_window_clock log_window_clock(struct log *log);

/* Whether the log has events that a correction of the clock may return. */
bool log_window_hides(struct log *log);

/* Find the expired events anew, as a start would, and then call
 * log_latest_elect(). Only the log thread. RC_IO. */
[[nodiscard]] int log_window_revive(struct log *log, struct why *why);

/* While `paused`, the time that the functions here are given may be far ahead,
 * so no event ages by it. Append nothing meanwhile. Only the log thread, or
 * before it runs. */
void log_window_pause(struct log *log, bool paused);

/* A place up to which all was taken before `ms` (Unix time); 0: none is known.
 * Any thread. */
uint64_t log_window_taken_before(struct log *log, uint64_t ms);

/* Let what is older than its namespace's age_max_ms expire, as of `now_ms`
 * (Unix time): cheap when nothing does. Only the log thread, or before it runs.
 * RC_IO.
 */
[[nodiscard]] int log_window_expire(struct log *log,
                                    uint64_t now_ms,
                                    struct why *why);

/* The same for what is older than `before_ms` in any namespace, except values.
 * It hides the events that log_trim() has yet to delete for their age. */
[[nodiscard]] int log_window_expire_all(struct log *log,
                                        uint64_t before_ms,
                                        struct why *why);

/* These are the namespaces' windows from now on, as if the log had been opened
 * with them: what is on disk is in its window again where that has grown,
 * unless a floor keeps it expired (storage/upkeep/log_floor.h), and a namespace
 * that is not named has no bounds of its own. A window that is unchanged and in
 * the same order as last time costs one comparison. Only the log thread. RC_IO.
 */
[[nodiscard]] int log_window_change(struct log *log,
                                    const struct log_window *windows,
                                    size_t count,
                                    uint64_t now_ms,
                                    struct why *why);

/* What expiry must know of peers and sinks. Zeroed, no expired event must keep
 * its content, and none has aged out elsewhere. */
struct log_owed {
    uint64_t linked_from; /* the first place that a linked peer lacks; or 0 */
    uint64_t any_from;    /* the same for any member */

    /* Removals from this place on must stay: a member may lack them, or have an
     * event that loses against them and that this node lacks. 0: none must. */
    uint64_t removals_from;

    /* Whether a sink still needs an event of a namespace without history. */
    bool (*to_sink)(void *context, const struct record *record);

    /* The last sequence of a partition that has aged out on any node; or 0. */
    uint64_t (*aged)(void *context, uint64_t origin);
    void *context;
};

void log_window_owe(struct log *log, const struct log_owed *owed);

/* Who reads `channel` from the place `from` on, and has what `after` covers. */
struct log_reader {
    struct bytes channel;
    uint64_t from;
    const struct vector *after;
};

struct log_missed {
    struct vector to; /* covers all that the reader has, and all that expired */
    uint64_t count;   /* 0: nothing that `after` does not cover */
    bool exact;       /* otherwise there may be fewer */
};

/* What the reader misses of what index_read() says is lost to it, on disk but
 * expired. What is pending is not missed: it comes yet, at another place. Reads
 * a few records. Any thread. RC_IO. */
[[nodiscard]] int log_window_missed(struct log *log,
                                    const struct log_reader *reader,
                                    const struct index_lost *lost,
                                    struct log_missed *ret,
                                    struct why *why);

#endif
