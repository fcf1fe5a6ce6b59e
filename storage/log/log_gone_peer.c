/* SPDX-License-Identifier: Apache-2.0 */
/* What nodes tell each other about deleted events (log_gone.h). The index is
 * never called under known_lock. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_window.h"
#include "storage/log/log_gone.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

struct log_gone_told {
    uint64_t origin;
    uint64_t until; /* a peer has described the events up to here */
    struct gone_spaces spaces;
    struct gone_table_run run; /* the last that was named for a peer */
};

/* Nodes can have different records under a partition's numbers. */
void log_gone_peer_describe(struct log *log,
                            const struct hole *range,
                            struct gone_spaces *ret)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, range->origin);

    ret->count = 0;
    ret->others = 0;
    if (o != NULL && range->until <= o->low && !log_origin_is_partition(o)) {
        ret->others = log_gone_unnamed(log, o);
        gone_table_list(&log->gone, range, ret);
    }
}

static struct log_gone_told *told_of(struct log *log, uint64_t origin)
{
    for (size_t n = 0; n < log->told_count; n++) {
        if (log->told[n].origin == origin) {
            return &log->told[n];
        }
    }
    log->told_count %= VECTOR_ORIGINS_MAX; /* a full list starts again */
    log->told = alloc_resize(log->told, ++log->told_count * sizeof(*log->told));
    log->told[log->told_count - 1] = (struct log_gone_told){.origin = origin};
    return &log->told[log->told_count - 1];
}

/* Use the origin's last run, or with `names` a new one. False: it does not
 * apply. One run serves the holes between many values. */
static bool name_run(struct log *log,
                     const struct bytes *names,
                     size_t count,
                     struct gone_table_run *run)
{
    HOLD(&log->known_lock);
    const struct hole range = run->range;
    const struct log_origin *o = log_origin_find(log, range.origin);
    struct gone_table_run *last = &told_of(log, range.origin)->run;

    if (o == NULL || range.until > o->low || log_origin_is_partition(o)) {
        *run = (struct gone_table_run){range, 1, EVENT_GONE_ANY};
        return true;
    }
    if (names != NULL) {
        last->range = range;
        last->range.until = o->low;
        gone_table_name(
            &log->gone, names, count, log_gone_unnamed(log, o), last);
    } else if (range.after < last->range.after ||
               range.after >= last->range.until) {
        return false;
    }
    *run = *last;
    run->range.after = range.after;
    run->range.until = smaller(range.until, last->range.until);
    return true;
}

void log_gone_peer_name(struct log *log, struct gone_table_run *run)
{
    if (!name_run(log, NULL, 0, run)) {
        size_t count;
        struct bytes *names = index_window_names(log->index, &count);

        (void)name_run(log, names, count, run);
        free(names);
    }
}

void log_gone_peer_narrow(struct log *log,
                          struct bytes names,
                          struct gone_table_run *run)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, run->range.origin);

    if (o == NULL || log_gone_unnamed(log, o) > run->range.after ||
        !gone_table_narrow(&log->gone, names, run)) {
        memcpy(run->channel, names.data, names.len);
        run->len = names.len;
    }
}

void log_gone_peer_expect(struct log *log,
                          const struct hole *range,
                          const struct gone_spaces *spaces)
{
    HOLD(&log->known_lock);
    struct log_gone_told *told = told_of(log, range->origin);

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
    const struct log_gone_told *told = told_of(log, origin);

    if (sequence > told->until) {
        return 0;
    }
    o->unnamed = log_gone_unnamed(log, o);
    o->named_low = larger(o->named_low, sequence);
    if (told->spaces.others > o->sequence) {
        o->unnamed = larger(o->unnamed, smaller(told->spaces.others, sequence));
    }
    for (size_t n = 0; n < told->spaces.count; n++) {
        const struct vector_entry last = {
            origin, smaller(told->spaces.lasts[n], sequence)};

        if (last.sequence > o->sequence) {
            log_gone_raise_unnamed(
                log,
                gone_table_note_space(&log->gone, told->spaces.keys[n], last));
        }
    }
    if (o->low < o->sequence && (o->last.sequence < o->sequence ||
                                 log_corrupt_between(log, 0, UINT64_MAX))) {
        o->unnamed = larger(o->unnamed, o->sequence);
    }
    return larger(o->low, o->unnamed) < o->sequence ? o->last.place : 0;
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
    uint64_t key = gone_table_space_key(name, origin);

    if (last.sequence > o->low) {
        log_gone_raise_unnamed(log,
                               gone_table_note_space(&log->gone, key, last));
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
        r->sequence > log_origin_find(log, r->origin)->low) {
        log_gone_raise_unnamed(
            log,
            gone_table_note_space(
                &log->gone,
                gone_table_space_key(event_namespace(r->channel), r->origin),
                (struct vector_entry){r->origin, r->sequence}));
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

/* The low-water mark also passes the origin's stored events. After a fork the
 * peer does not know those, and reading them all would take too long. So the
 * log reads the newest, which live readers may still lack, and the index tells
 * how far each namespace reaches before them. */
void log_gone_peer_skip(struct log *log, uint64_t origin, uint64_t sequence)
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
