/* SPDX-License-Identifier: Apache-2.0 */
/* What nodes tell each other about lost events (log_loss.h). The index is
 * never called under known_lock. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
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
    if (o == NULL || range->until > o->low || log_origin_is_partition(o)) {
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
    l->told = alloc_resize(l->told, ++l->told_count * sizeof(*l->told));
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

/* Note the described events that the log never had. Returns the place of the
 * origin's last event if the stored ones have yet to be noted, or else 0. */
static uint64_t note_told(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);
    const struct log_loss_told *told = told_of(log, origin);
    struct vector_entry last = {origin, sequence};

    log_loss_unread(log, o, sequence);
    if (sequence > told->until) {
        log_loss_unknown(log, 0, last);
        return 0;
    }
    for (size_t n = 0; n <= told->spaces.count; n++) {
        bool others = n == told->spaces.count;

        last.sequence = smaller(
            others ? told->spaces.others : told->spaces.lasts[n], sequence);
        if (last.sequence > o->sequence) {
            log_loss_unknown(log, others ? 0 : told->spaces.keys[n], last);
        }
    }
    if (o->low < o->sequence && (o->last.sequence < o->sequence ||
                                 log_corrupt_between(log, 0, UINT64_MAX))) {
        log_loss_unknown(log, 0, (struct vector_entry){origin, o->sequence});
    }
    return larger(o->low, o->loss.all.last) < o->sequence ? o->last.place : 0;
}

/* The last place up to `end` that may have an event of the namespace, or 0. A
 * search backwards would pass over expired events. */
static uint64_t last_place(struct log *log, struct bytes name, uint64_t end)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    uint64_t found = 0;

    buffer_printf(&b, "/%.*s/", (int)name.len, (const char *)name.data);
    while (found < end) {
        uint64_t from = end - (end - found) / 2;
        uint64_t next = smaller(
            index_prefix_nearest(log->index, buffer_view(&b), from, false),
            index_prefix_nearest(
                log->index, bytes_of(b.data, b.len - 1), from, false));

        if (next <= end) {
            found = next;
        } else {
            end = from - 1;
        }
    }
    return found;
}

static void note_stored(struct log *log,
                        uint64_t origin,
                        struct bytes name,
                        uint64_t place)
{
    struct vector at;
    struct why why;
    bool known = log_seek_vector_at(log, place, &at, &why) == 0;
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_get(log, origin);
    const struct vector_entry last = {origin,
                                      known && log->damage.count == 0
                                          ? vector_get(&at, origin)
                                          : o->sequence};

    if (last.sequence > o->low) {
        log_loss_unknown(log, loss_table_key(name, origin), last);
    }
}

struct recent {
    struct log *log;
    uint64_t origin;
    uint64_t oldest; /* the last place that was read */
};

static bool note_recent(uint64_t place, const struct record *r, void *context)
{
    struct recent *recent = context;
    struct log *log = recent->log;
    HOLD(&log->known_lock);

    recent->oldest = place;
    if (r->origin == recent->origin && !r->gone &&
        r->sequence > log_origin_get(log, r->origin)->low) {
        log_loss_unknown(log,
                         loss_table_key(event_namespace(r->channel), r->origin),
                         (struct vector_entry){r->origin, r->sequence});
    }
    return true;
}

/* Note the origin's events in the page that ends at `end`. Returns the last
 * place that has yet to be noted. */
static uint64_t note_page(struct log *log, uint64_t origin, uint64_t end)
{
    struct recent recent = {log, origin, end + 1};
    struct why why;

    return end > 0 &&
                   log_read_back(log,
                                 end,
                                 LOG_PAGE_BYTES_MAX,
                                 note_recent,
                                 &recent,
                                 &why) == 0 &&
                   log_corrupt_next(log, 1, false) == UINT64_MAX
               ? recent.oldest - 1
               : end;
}

/* The low water also passes the origin's stored events. After a fork the
 * peer does not know those, and reading them all would take too long. So the
 * log reads the newest, which live readers may still lack, and the index tells
 * how far each namespace reaches before them. */
void log_loss_peer_skip(struct log *log, uint64_t origin, uint64_t sequence)
{
    uint64_t end = note_page(log, origin, note_told(log, origin, sequence));
    size_t count = 0;
    struct bytes *names =
        end > 0 ? index_window_names(log->index, &count) : NULL;

    for (size_t n = 0; n < count; n++) {
        uint64_t place = last_place(log, names[n], end);

        if (place > 0) {
            note_stored(log, origin, names[n], place);
        }
    }
    free(names);
}
