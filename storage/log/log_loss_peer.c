/* SPDX-License-Identifier: Apache-2.0 */
/* What nodes tell each other about lost events (log_loss.h). The index is
 * never called under known_lock. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_window.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

struct log_loss_told {
    uint64_t origin;
    uint64_t until; /* a peer has described the events up to here */
    struct gone_spaces spaces;
    struct log_loss_run run; /* the last that was named for a peer */
};

/* Nodes can have different records under a partition's numbers. */
void log_loss_peer_describe(struct log *log,
                            const struct hole *range,
                            struct gone_spaces *ret)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, range->origin);
    const struct loss_rows *rows = &log->losses.table.spaces;

    ret->count = 0;
    ret->others = 0;
    if (o == NULL || log_origin_is_partition(o)) {
        return;
    }
    /* The record of losses does not have the events of damaged records. */
    if (range->until > o->low &&
        (log_break_find(o, range->until) == 0 || log->damage.count > 0)) {
        return;
    }
    ret->others = o->loss.all.last;

    /* The first pass is for the namespaces that may have events in the range.
     */
    for (size_t n = 0, count = rows->count; n < 2 * count; n++) {
        const struct loss_bounds *space =
            loss_table_row(rows, n < count ? n : n - count);

        if (space->origin != range->origin || space->last == 0 ||
            (space->last > range->after) != (n < count)) {
            continue;
        }
        if (ret->count == GONE_SPACES_MAX) {
            ret->others = larger(ret->others, space->last);
        } else {
            ret->keys[ret->count] = space->key;
            ret->lasts[ret->count++] = space->last;
        }
    }
}

static struct log_loss_told *told_of(struct log *log, uint64_t origin)
{
    struct log_losses *l = &log->losses;

    for (size_t n = 0; n < l->told_count; n++) {
        if (l->told[n].origin == origin) {
            return &l->told[n];
        }
    }
    l->told_count %= VECTOR_ORIGINS_MAX; /* a full list starts again */
    l->told = alloc_array_resize(l->told, ++l->told_count, sizeof(*l->told));
    l->told[l->told_count - 1] = (struct log_loss_told){.origin = origin};
    return &l->told[l->told_count - 1];
}

/* Whether events up to `last` reach into the run, which then ends no later. */
static bool reaches(struct log_loss_run *run, uint64_t last)
{
    if (last > run->range.after) {
        run->range.until = smaller(run->range.until, last);
    }
    return last > run->range.after;
}

/* False: the namespace has no event in the run, or does not fit. */
static bool add_name(struct log *log,
                     struct bytes name,
                     struct log_loss_run *run)
{
    const struct loss_bounds space = loss_table_find(
        &log->losses.table, name, bytes_of(NULL, 0), run->range.origin);

    if (name.len == 0 || !reaches(run, space.last) ||
        run->len + 1 + name.len > sizeof(run->channel)) {
        return false;
    }
    run->channel[run->len++] = '/';
    memcpy(run->channel + run->len, name.data, name.len);
    run->len += name.len;
    return true;
}

/* The table has only hashes. If `names` lacks one of the run's namespaces, the
 * run is for all. */
static void find_names(struct log *log,
                       const struct log_origin *o,
                       const struct bytes *names,
                       size_t count,
                       struct log_loss_run *run)
{
    const struct loss_rows *rows = &log->losses.table.spaces;
    size_t missing = reaches(run, o->loss.all.last);

    for (size_t n = 0; n < rows->count; n++) {
        const struct loss_bounds *space = loss_table_row(rows, n);

        missing += space->origin == o->origin && reaches(run, space->last);
    }
    run->len = 0;
    for (size_t n = 0; n < count; n++) {
        missing -= add_name(log, names[n], run);
    }
    if (missing > 0 || run->len == 0) {
        *run = (struct log_loss_run){run->range, 1, EVENT_GONE_ANY};
    }
}

/* Use the origin's last run, or with `names` a new one. False: it does not
 * apply. One run serves the holes between many values. */
static bool name_run(struct log *log,
                     const struct bytes *names,
                     size_t count,
                     struct log_loss_run *run)
{
    HOLD(&log->known_lock);
    const struct hole range = run->range;
    const struct log_origin *o = log_origin_find(log, range.origin);
    struct log_loss_run *last = &told_of(log, range.origin)->run;

    if (o == NULL || range.until > o->low || log_origin_is_partition(o)) {
        *run = (struct log_loss_run){range, 1, EVENT_GONE_ANY};
        return true;
    }
    if (names != NULL) {
        last->range = range;
        last->range.until = o->low;
        find_names(log, o, names, count, last);
    } else if (range.after < last->range.after ||
               range.after >= last->range.until) {
        return false;
    }
    *run = *last;
    run->range.after = range.after;
    run->range.until = smaller(range.until, last->range.until);
    return true;
}

void log_loss_peer_name(struct log *log, struct log_loss_run *run)
{
    if (!name_run(log, NULL, 0, run)) {
        size_t count;
        struct bytes *names = index_window_names(log->index, &count);

        (void)name_run(log, names, count, run);
        free(names);
    }
}

void log_loss_peer_narrow(struct log *log,
                          struct bytes names,
                          struct log_loss_run *run)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, run->range.origin);
    struct bytes rest = bytes_from(names, 1);
    struct bytes name;

    check(names.len <= sizeof(run->channel));
    run->len = 0;
    while (o != NULL && o->loss.all.last <= run->range.after &&
           bytes_split(&rest, '/', &name)) {
        (void)add_name(log, name, run);
    }
    if (run->len == 0) {
        memcpy(run->channel, names.data, names.len);
        run->len = names.len;
    }
}

void log_loss_peer_expect(struct log *log,
                          const struct hole *range,
                          const struct gone_spaces *spaces)
{
    HOLD(&log->known_lock);
    struct log_loss_told *told = told_of(log, range->origin);

    if (spaces->count > 0 && range->until >= told->until) {
        told->until = range->until;
        told->spaces = *spaces;
    }
}

void log_loss_peer_skip(struct log *log,
                        struct log_origin *o,
                        uint64_t sequence)
{
    const struct log_loss_told *told = told_of(log, o->origin);
    struct vector_entry last = {o->origin, sequence};

    log_loss_unread(log, o, sequence);
    if (sequence > told->until) {
        log_loss_unknown(log, 0, last);
        return;
    }
    for (size_t n = 0; n <= told->spaces.count; n++) {
        bool others = n == told->spaces.count;

        last.sequence = smaller(
            others ? told->spaces.others : told->spaces.lasts[n], sequence);
        if (last.sequence > o->sequence) {
            log_loss_unknown(log, others ? 0 : told->spaces.keys[n], last);
        }
    }
    /* A reader that passes the skip also passes the origin's damaged records.
     */
    if (o->low < o->sequence && log_corrupt_between(log, 0, UINT64_MAX)) {
        log_loss_unknown(log, 0, (struct vector_entry){o->origin, o->sequence});
    }
}
