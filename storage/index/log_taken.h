/* SPDX-License-Identifier: Apache-2.0 */
/* When this node took what stands where, by its own clock: an origin that named
 * an event an hour ahead does not make it young.
 *
 * A step of the wall clock changes no age. Where that clock is set back, the
 * log's clock goes on from where it was. Where it is set forward, the marks
 * move with it, and they return if the step is taken back.
 *
 * The times in sequences cannot move, so expiry adds `held_ms` to them. Each
 * step is held for LOG_TAKEN_HOLD_MS and no longer, because it can be right: it
 * is all that a virtual machine may see of a pause.
 *
 * Only the wall clock knows how long a node was down, and it may be wrong. So a
 * downtime does age events, but it is *doubted* for LOG_TAKEN_DOUBT_MS: what it
 * expires is hidden, and stays on disk. A restart turns each held step into
 * such a downtime. The holds count running time only, so neither a restart nor
 * another step shortens one. A clock that goes back, also between two runs,
 * takes back the newest holds first.
 *
 * If the clock starts further behind the log than that, its first step is its
 * correction, which reveals the downtime.
 *
 * A plain value; a log's is under its known_lock. Only storage/log*.c include
 * this.
 *
 * The times are marks in the log and not fields of its records, so a record is
 * identical on every node. */
#ifndef STORAGE_INDEX_LOG_TAKEN_H
#define STORAGE_INDEX_LOG_TAKEN_H

#include "base/moment.h"

#include <stdbool.h>
#include <stddef.h>

/* What comes within so long shares a mark, and it is longer for what is old: a
 * sixteenth of its age. */
#define LOG_TAKEN_STEP_MS 1000
#define LOG_TAKEN_AGE_PART 16

/* An operator has so long to correct a clock that has stepped forward. */
#define LOG_TAKEN_HOLD_MS (UINT64_C(24) * 3600 * 1000)

/* The same for a clock that was ahead at the start. It is shorter, because the
 * content of expired events stays on disk meanwhile. */
#define LOG_TAKEN_DOUBT_MS (UINT64_C(3600) * 1000)

/* A shorter step or downtime is neither reported nor saved. */
#define LOG_TAKEN_NOTABLE_MS 60000

/* Further steps join the last hold, and extend it. */
#define LOG_TAKEN_HOLDS_MAX 32

/* More than those steps are in a hundred years. */
#define LOG_TAKEN_MARKS_MAX 1024

/* What is up to `place`, and behind the mark before, was taken before `ms`. The
 * last mark has the place UINT64_MAX: it is for what comes. */
struct log_taken_mark {
    uint64_t place;
    uint64_t ms;
    bool pinned; /* see log_taken_pin(); it is not saved */
};

/* A forward step or a downtime that can still be taken back. */
struct log_taken_hold {
    uint64_t held_ms;  /* its part of the log's `held_ms` */
    uint64_t moved_ms; /* how far the marks can go back */
    uint64_t after_ms; /* only the marks after this time; 0: all */
    uint64_t left_ms;  /* until it counts for good */
    bool doubted;      /* `moved_ms` has aged events */
};

struct log_taken {
    struct log_taken_mark marks[LOG_TAKEN_MARKS_MAX]; /* ascending */
    size_t count;
    uint64_t clock_ms; /* the clock of the marks */
    uint64_t ahead_ms; /* by so much it is ahead of the wall clock, about */
    struct moment now; /* when it was read */
    struct log_taken_hold holds[LOG_TAKEN_HOLDS_MAX]; /* the oldest first */
    size_t hold_count;
    uint64_t held_ms;     /* forward steps that have not aged events */
    uint64_t doubted_ms;  /* downtimes that have, and may be wrong */
    uint64_t corrections; /* how often a notable hold was taken back */
    int64_t stepped_ms;   /* the sum of all steps since the start */
    uint64_t sure_ms;     /* the marks up to this one precede a slow start */
    bool runs;            /* it was read since the start */
    bool saved;           /* the marks are on disk as they are here */
    bool stepped;         /* they may have moved since they were saved */
    bool due;             /* a notable hold has changed since then */
    bool paused;          /* see log_window_pause() */
};

/* It is `now`, and the log ends at `last_place`: before events come, as they
 * belong to the last mark. True: what log_taken_ms() says has changed, or
 * `held_ms`. */
bool log_taken_now(struct log_taken *t, struct moment now, uint64_t last_place);

/* Before when the event at `place` was taken, as the wall clock that is right
 * now would have had it; UINT64_MAX: it is not known. */
uint64_t log_taken_ms(const struct log_taken *t, uint64_t place);

/* A place up to which all was taken before `ms`, of the same clock; 0: none is
 * known. It may be behind the log's last. */
uint64_t log_taken_before(const struct log_taken *t, uint64_t ms);

/* The events up to `place` must not seem younger, however old they get. Keep
 * their mark until log_taken_unpin_all(), or until the marks have no room left.
 * Only the log thread, which needs no lock. */
void log_taken_pin(struct log_taken *t, uint64_t place);
void log_taken_unpin_all(struct log_taken *t);

/* The time of the mark for events that come now; 0: there is none. */
uint64_t log_taken_last_ms(const struct log_taken *t);

/* The events after `last_place` came when log_taken_last_ms() was `ms`. */
void log_taken_replay(struct log_taken *t, uint64_t last_place, uint64_t ms);

/* A mark that was on disk; in their order. False: it is none. */
bool log_taken_load(struct log_taken *t, struct log_taken_mark mark);

/* The same for a saved hold, which is doubted from now on. */
void log_taken_load_hold(struct log_taken *t, struct log_taken_hold hold);

#endif
