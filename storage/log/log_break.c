/* SPDX-License-Identifier: Apache-2.0 */
/* Each origin has an array of its breaks, ordered by their sequences. */
#include "storage/log/log_break.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/array.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

/* The index of the first break that ends at `sequence` or later. */
static size_t rank_of(const struct log_origin *o, uint64_t sequence)
{
    return RANK_OF(o->breaks, o->break_count, until, sequence);
}

/* The first break that a cursor has not passed; NULL: there is none. */
static const struct log_break *next_of(const struct log_origin *o,
                                       const struct vector *at)
{
    uint64_t had = o->break_count > 0 ? vector_get(at, o->origin) : UINT64_MAX;
    size_t n = had < UINT64_MAX ? rank_of(o, had + 1) : o->break_count;

    return n < o->break_count ? &o->breaks[n] : NULL;
}

bool log_break_next(struct log *log,
                    const struct vector *at,
                    const struct vector *visible,
                    struct log_break *ret)
{
    HOLD(&log->known_lock);

    *ret = (struct log_break){.place = UINT64_MAX};
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_break *b = next_of(&log->origins[n], at);

        if (b != NULL && b->place < ret->place &&
            vector_get(visible, b->origin) >
                larger(b->after, vector_get(at, b->origin))) {
            *ret = *b;
            ret->until = smaller(b->until, vector_get(visible, b->origin));
        }
    }
    return ret->until > 0;
}

void log_break_limit(struct log *log,
                     const struct vector *at,
                     struct vector *to)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_break *b = next_of(&log->origins[n], at);

        if (b != NULL && vector_get(to, b->origin) > b->after) {
            (void)vector_set(
                to, b->origin, larger(b->after, vector_get(at, b->origin)));
        }
    }
}

uint64_t log_break_find(const struct log_origin *o, uint64_t sequence)
{
    size_t at = rank_of(o, sequence);

    if (sequence <= o->low) {
        return o->low;
    }
    return at < o->break_count && o->breaks[at].after < sequence
               ? o->breaks[at].until
               : 0;
}

uint64_t log_break_lost_until(struct log *log, struct vector_entry event)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, event.origin);

    return o != NULL ? log_break_find(o, event.sequence) : 0;
}

uint64_t log_break_passed(const struct log_origin *o, uint64_t place)
{
    size_t n = RANK_OF(o->breaks, o->break_count, place, place + 1);

    return n > 0 ? o->breaks[n - 1].until : 0;
}

struct log_forks log_break_forks(struct log *log)
{
    HOLD(&log->known_lock);

    return log->forks;
}

void log_break_remove(struct log *log, struct log_origin *o, uint64_t until)
{
    size_t at = rank_of(o, until);

    if (at < o->break_count && o->breaks[at].until == until) {
        log->forks.count -= o->breaks[at].fork;
        ARRAY_REMOVE(o->breaks, o->break_count--, at);
    }
}

bool log_break_add(struct log *log,
                   struct log_origin *o,
                   const struct log_break *b)
{
    size_t at = rank_of(o, b->until);

    check(b->origin == o->origin && b->after < b->until);
    if (b->until <= o->low ||
        (at < o->break_count && o->breaks[at].until == b->until)) {
        return false;
    }
    o->breaks = alloc_array_resize(o->breaks, o->break_count + 1, sizeof(*b));
    ARRAY_OPEN(o->breaks, o->break_count++, at);
    o->breaks[at] = *b;
    log->forks.count += b->fork;
    return true;
}

bool log_break_add_fork(struct log *log,
                        struct log_origin *o,
                        const struct log_break *b)
{
    check(b->fork && b->until <= o->sequence);
    if (!log_break_add(log, o, b)) {
        return false;
    }
    log_loss_break(log, o, b->until, false);
    log->forks.found_count++;
    log->forks.last = *b;
    return true;
}

void log_break_follow(struct log_origin *o, uint64_t sequence, uint64_t place)
{
    for (size_t n = rank_of(o, sequence); n < o->break_count; n++) {
        struct log_break *b = &o->breaks[n];

        b->after = larger(b->after, sequence);
        b->place = larger(b->place, place);
    }
}

/* A damaged record may be the last before a break. Nothing else would note its
 * loss once the low-water mark has passed it. */
static void pass_first(struct log *log, struct log_origin *o)
{
    uint64_t until = o->breaks[0].until;

    if (log->damage.count > 0) {
        log_loss_unknown(log, 0, (struct vector_entry){o->origin, until});
    }
    o->low = larger(o->low, until);
    o->loss.noted = larger(o->loss.noted, until);
    log_break_remove(log, o, until);
}

void log_break_settle(struct log *log, struct log_origin *o)
{
    while (o->break_count > 0 && o->breaks[0].after <= o->low) {
        pass_first(log, o);
    }
}

void log_break_tidy(struct log *log, struct log_origin *o)
{
    for (size_t n = o->break_count; n-- > 0;) {
        const struct log_break *b = &o->breaks[n];

        if (b->after == b->until ||
            (!b->fork && n + 1 < o->break_count && b[1].after == b->after)) {
            log_break_remove(log, o, b->until);
        }
    }
    log_break_settle(log, o);
}

void log_break_print(struct log *log, bool forks, struct buffer *out)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        for (size_t k = 0; k < o->break_count; k++) {
            if (o->breaks[k].fork == forks &&
                (forks || k + LOG_BREAKS_STORED_MAX >= o->break_count)) {
                buffer_u64(out, o->origin);
                buffer_u64(out, o->breaks[k].until);
            }
        }
    }
}

/* An origin that was pruned since has no entry. */
void log_break_load(struct log *log, bool forks, struct bytes list)
{
    struct log_break b = {.fork = forks};

    while (bytes_take_u64(&list, &b.origin) &&
           bytes_take_u64(&list, &b.until)) {
        struct log_origin *o = log_origin_find(log, b.origin);

        if (o != NULL && b.until > 0 && log_break_add(log, o, &b)) {
            o->sequence = larger(o->sequence, b.until);
            log_loss_break(log, o, b.until, log->losses.loaded && !forks);
        }
    }
}
