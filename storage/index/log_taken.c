/* SPDX-License-Identifier: Apache-2.0 */
/* A clock that counts the time that passes, and the marks it leaves in the log.
 */
#include "storage/index/log_taken.h"

#include "base/event/rank.h"
#include "base/larger.h"

#include <stdlib.h>
#include <string.h>

static void hold(struct log_taken *t, struct log_taken_hold h)
{
    struct log_taken_hold *last;

    if (t->hold_count < LOG_TAKEN_HOLDS_MAX) {
        t->holds[t->hold_count++] = (struct log_taken_hold){0};
    }
    last = &t->holds[t->hold_count - 1];
    last->held_ms += h.held_ms;
    last->moved_ms += h.moved_ms;
    last->after_ms = larger(last->after_ms, h.after_ms);
    last->left_ms = larger(last->left_ms, h.left_ms);
    last->doubted |= h.doubted;
    t->due |= h.moved_ms >= LOG_TAKEN_NOTABLE_MS;
}

static void doubt(struct log_taken *t, uint64_t after_ms, uint64_t ms)
{
    if (ms >= LOG_TAKEN_NOTABLE_MS) {
        hold(t,
             (struct log_taken_hold){.moved_ms = ms,
                                     .after_ms = after_ms,
                                     .left_ms = LOG_TAKEN_DOUBT_MS,
                                     .doubted = true});
    }
}

/* The step first makes up for the time by which the wall clock was behind the
 * log's. */
static void step_forward(struct log_taken *t, uint64_t ms)
{
    uint64_t move_ms = ms - smaller(ms, t->ahead_ms);

    for (size_t n = 0; n < t->count; n++) {
        t->marks[n].ms += t->marks[n].ms > t->sure_ms ? move_ms : 0;
    }
    t->clock_ms += move_ms;
    doubt(t, t->sure_ms, t->sure_ms > 0 ? move_ms : 0);
    hold(t,
         (struct log_taken_hold){.held_ms = ms,
                                 .moved_ms = t->sure_ms > 0 ? 0 : move_ms,
                                 .left_ms = LOG_TAKEN_HOLD_MS});
}

/* The marks stay in order, or the next start would refuse them. */
static void move_back(struct log_taken *t, uint64_t after_ms, uint64_t ms)
{
    uint64_t next_ms;

    t->clock_ms -= smaller(ms, t->clock_ms);
    next_ms = t->clock_ms + LOG_TAKEN_STEP_MS;
    for (size_t n = t->count; ms > 0 && n-- > 0;) {
        uint64_t at = t->marks[n].ms;

        at -= at > after_ms ? smaller(ms, at - LOG_TAKEN_STEP_MS) : 0;
        t->marks[n].ms = next_ms = smaller(at, next_ms);
    }
}

/* The step only takes back earlier moves, because marks that were saved by a
 * slow clock would be too old at the next start. */
static void step_back(struct log_taken *t, uint64_t ms)
{
    uint64_t unheld_ms = 0;
    uint64_t moved_ms = 0;

    for (size_t n = t->hold_count; n-- > 0;) {
        struct log_taken_hold *h = &t->holds[n];
        uint64_t held_ms = smaller(h->held_ms, ms - unheld_ms);
        uint64_t move_ms = smaller(h->moved_ms, ms - moved_ms);

        move_back(t, h->after_ms, move_ms);
        h->held_ms -= held_ms;
        h->moved_ms -= move_ms;
        unheld_ms += held_ms;
        moved_ms += move_ms;
    }
    t->corrections += moved_ms >= LOG_TAKEN_NOTABLE_MS;
    t->due |= moved_ms >= LOG_TAKEN_NOTABLE_MS;
}

/* Compare the first reading with the time at which the log was last written. */
static void start_clock(struct log_taken *t, uint64_t wall_ms)
{
    uint64_t last_ms = log_taken_last_ms(t);
    uint64_t behind_ms = t->clock_ms - smaller(t->clock_ms, wall_ms);

    if (behind_ms > t->doubted_ms + LOG_TAKEN_NOTABLE_MS) {
        t->sure_ms = t->clock_ms = last_ms;
    } else if (behind_ms > 0) {
        step_back(t, behind_ms);
        t->stepped = t->hold_count > 0;
    } else if (last_ms > 0) {
        doubt(t, last_ms, wall_ms - smaller(wall_ms, last_ms));
    }
}

/* Count the holds down, and add up what remains. A notable hold is saved once a
 * minute, so that it also ends on a node that keeps restarting. */
static void run_holds(struct log_taken *t, uint64_t passed_ms)
{
    size_t kept = 0;

    t->held_ms = t->doubted_ms = 0;
    for (size_t n = 0; n < t->hold_count; n++) {
        struct log_taken_hold h = t->holds[n];

        t->due |= h.moved_ms >= LOG_TAKEN_NOTABLE_MS &&
                  passed_ms > (h.left_ms - 1) % LOG_TAKEN_NOTABLE_MS;
        h.left_ms -= smaller(h.left_ms, passed_ms);
        if (h.left_ms > 0 && h.held_ms + h.moved_ms > 0) {
            t->holds[kept++] = h;
            t->held_ms += h.held_ms;
            t->doubted_ms += h.doubted ? h.moved_ms : 0;
        }
    }
    t->hold_count = kept;
}

/* True: the wall clock was set. That it is read to a millisecond, at another
 * moment than the other, is not. */
static bool run_clock(struct log_taken *t, struct moment now)
{
    uint64_t passed_ms = t->runs ? now.mono_ms - t->now.mono_ms : 0;
    int64_t step_ms = (int64_t)(now.wall_ms - t->now.wall_ms - passed_ms);
    uint64_t held_ms = t->held_ms + t->doubted_ms;
    uint64_t ahead_ms;

    run_holds(t, passed_ms);
    if (!t->runs) {
        start_clock(t, now.wall_ms);
    } else if (llabs(step_ms) >= LOG_TAKEN_STEP_MS) {
        (step_ms > 0 ? step_forward : step_back)(t, (uint64_t)llabs(step_ms));
        t->stepped_ms += step_ms;
        t->sure_ms = 0;
        t->stepped = true;
    }
    run_holds(t, 0);
    t->stepped |= t->due;
    t->saved &= !t->stepped;
    t->clock_ms = larger(t->clock_ms + passed_ms, now.wall_ms);
    t->now = now;
    t->runs = true;
    ahead_ms = t->clock_ms - now.wall_ms;
    if (larger(ahead_ms, t->ahead_ms) - smaller(ahead_ms, t->ahead_ms) <
        LOG_TAKEN_STEP_MS) {
        return held_ms != t->held_ms + t->doubted_ms;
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

void log_taken_load_hold(struct log_taken *t, struct log_taken_hold h)
{
    h.doubted = true;
    hold(t, h);
    run_holds(t, 0);
    t->due = false;
}
