/* SPDX-License-Identifier: Apache-2.0 */
/* A clock that counts the time that passes, and the marks it leaves in the log.
 */
#include "storage/index/log_taken.h"

#include "base/event/rank.h"
#include "base/larger.h"

#include <stdlib.h>
#include <string.h>

/* A clock that starts so far behind the log is wrong, and will be corrected. */
#define SLOW_START_MS 60000

/* A forward step first makes up for the time by which the wall clock was behind
 * the log's. A backward step only takes back earlier moves, because marks that
 * were saved by a slow clock would be too old at the next start. */
static void follow_step(struct log_taken *t, int64_t step_ms, uint64_t mono_ms)
{
    uint64_t ms = (uint64_t)llabs(step_ms);
    uint64_t move_ms =
        step_ms > 0 ? ms - smaller(ms, t->ahead_ms) : -smaller(ms, t->moved_ms);

    for (size_t n = 0; n < t->count; n++) {
        t->marks[n].ms += t->marks[n].ms > t->sure_ms ? move_ms : 0;
    }
    t->clock_ms += move_ms;
    t->moved_ms += t->sure_ms == 0 ? move_ms : 0;
    t->sure_ms = 0;
    t->saved = false;
    t->stepped = true;
    t->since_ms = step_ms > (int64_t)t->held_ms ? mono_ms : t->since_ms;
    t->held_ms += step_ms > 0 ? ms : -smaller(ms, t->held_ms);
}

/* True: the wall clock was set. That it is read to a millisecond, at another
 * moment than the other, is not. */
static bool run_clock(struct log_taken *t, struct moment now)
{
    uint64_t passed_ms = t->runs ? now.mono_ms - t->now.mono_ms : 0;
    int64_t step_ms = (int64_t)(now.wall_ms - t->now.wall_ms - passed_ms);
    uint64_t held_ms = t->held_ms;
    uint64_t ahead_ms;

    if (t->runs && llabs(step_ms) >= LOG_TAKEN_STEP_MS) {
        follow_step(t, step_ms, now.mono_ms);
    } else if (!t->runs && t->clock_ms > now.wall_ms + SLOW_START_MS) {
        t->sure_ms = t->clock_ms = log_taken_last_ms(t);
        t->since_ms = now.mono_ms;
    } else if (now.mono_ms - t->since_ms >= LOG_TAKEN_HOLD_MS) {
        t->held_ms = t->moved_ms = t->sure_ms = 0;
    }
    t->clock_ms = larger(t->clock_ms + passed_ms, now.wall_ms);
    t->now = now;
    t->runs = true;
    ahead_ms = t->clock_ms - now.wall_ms;
    if (larger(ahead_ms, t->ahead_ms) - smaller(ahead_ms, t->ahead_ms) <
        LOG_TAKEN_STEP_MS) {
        return held_ms != t->held_ms;
    }
    t->ahead_ms = ahead_ms;
    return true;
}

/* Marks go that are nearer to each other than their age asks for: what they
 * were for belongs to the next, which says that it was taken a little later. */
static void thin(struct log_taken *t)
{
    size_t kept = 0;

    for (size_t n = 0; n < t->count; n++) {
        if (kept > 0 && n + 1 < t->count &&
            (!t->marks[n].pinned || t->count == LOG_TAKEN_MARKS_MAX) &&
            (t->marks[n + 1].ms - t->marks[kept - 1].ms) * LOG_TAKEN_AGE_PART <=
                t->clock_ms - t->marks[n + 1].ms) {
            continue;
        }
        t->marks[kept++] = t->marks[n];
    }
    t->count = kept;
}

static void add(struct log_taken *t, struct log_taken_mark mark)
{
    if (t->count == LOG_TAKEN_MARKS_MAX) {
        t->count--;
        memmove(t->marks, t->marks + 1, t->count * sizeof(t->marks[0]));
    }
    t->marks[t->count++] = mark;
}

/* Nothing more belongs to the last mark. */
static void end_last(struct log_taken *t, uint64_t last_place)
{
    uint64_t before = t->count > 1 ? t->marks[t->count - 2].place : 0;

    if (t->count == 0) {
        return;
    }
    if (before < last_place) {
        t->marks[t->count - 1].place = last_place;
    } else {
        t->count--;
    }
}

bool log_taken_now(struct log_taken *t, struct moment now, uint64_t last_place)
{
    bool ran = t->runs;
    bool was_set = run_clock(t, now);

    if (t->count > 0 && t->clock_ms < t->marks[t->count - 1].ms) {
        return was_set;
    }
    end_last(t, last_place);
    /* At a start, no mark is pinned yet. */
    if (ran || t->count == LOG_TAKEN_MARKS_MAX) {
        thin(t);
    }
    add(t,
        (struct log_taken_mark){.place = UINT64_MAX,
                                .ms = t->clock_ms + LOG_TAKEN_STEP_MS});
    t->saved = false;
    return was_set;
}

/* A moment of the log's clock on the wall clock that is right now. */
static uint64_t on_wall(const struct log_taken *t, uint64_t ms)
{
    return ms > t->ahead_ms ? ms - t->ahead_ms : 0;
}

uint64_t log_taken_ms(const struct log_taken *t, uint64_t place)
{
    size_t low = RANK_OF(t->marks, t->count, place, place);

    return low == t->count ? UINT64_MAX : on_wall(t, t->marks[low].ms);
}

uint64_t log_taken_before(const struct log_taken *t, uint64_t ms)
{
    size_t count = t->count;

    while (count > 0 && on_wall(t, t->marks[count - 1].ms) >= ms) {
        count--;
    }
    return count == 0 ? 0 : t->marks[count - 1].place;
}

void log_taken_pin(struct log_taken *t, uint64_t place)
{
    size_t at = RANK_OF(t->marks, t->count, place, place);

    if (at < t->count) {
        t->marks[at].pinned = true;
    }
}

void log_taken_unpin_all(struct log_taken *t)
{
    for (size_t n = 0; n < t->count; n++) {
        t->marks[n].pinned = false;
    }
}

uint64_t log_taken_last_ms(const struct log_taken *t)
{
    return t->count == 0 ? 0 : t->marks[t->count - 1].ms;
}

void log_taken_replay(struct log_taken *t, uint64_t last_place, uint64_t ms)
{
    if (ms <= log_taken_last_ms(t) || ms < LOG_TAKEN_STEP_MS) {
        return;
    }
    end_last(t, last_place);
    add(t, (struct log_taken_mark){.place = UINT64_MAX, .ms = ms});
    t->clock_ms = ms - LOG_TAKEN_STEP_MS;
    t->saved = false;
}

bool log_taken_load(struct log_taken *t, struct log_taken_mark mark)
{
    const struct log_taken_mark last =
        t->count == 0 ? (struct log_taken_mark){0} : t->marks[t->count - 1];

    if (mark.place <= last.place || mark.ms < last.ms ||
        mark.ms < LOG_TAKEN_STEP_MS) {
        return false;
    }
    add(t, (struct log_taken_mark){.place = mark.place, .ms = mark.ms});
    t->clock_ms = mark.ms - LOG_TAKEN_STEP_MS;
    t->saved = true;
    return true;
}
