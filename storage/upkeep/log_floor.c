/* SPDX-License-Identifier: Apache-2.0 */
/* The index recomputes its channels only when a floor's places have changed. */
#include "storage/upkeep/log_floor.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_partition.h"

#include <stdlib.h>

static void put_end(struct log *log,
                    const struct vector *v,
                    uint64_t ms,
                    struct buffer *out)
{
    for (size_t i = 0; i < v->count; i++) {
        ms = larger(ms, log_partition_dated_ms(log, v->entries[i].origin));
    }
    buffer_u64(out, ms + 1);
    for (size_t i = 0; i < v->count; i++) {
        if (event_is_engine(v->entries[i].sequence)) {
            buffer_u64(out, v->entries[i].origin);
            buffer_u64(out, v->entries[i].sequence);
        }
    }
}

struct log_floor_ends log_floor_find_ends(struct log *log,
                                          const struct log_window *w,
                                          bool has_source,
                                          uint64_t now_ms,
                                          struct buffer *room)
{
    uint64_t old_ms = now_ms - smaller(now_ms, w->age_max_ms);
    struct vector v;
    size_t len;

    if (!has_source &&
        index_window_first_engine(log->index, w->name_space) == UINT64_MAX) {
        return (struct log_floor_ends){0};
    }
    log_seek_vector(log, &v);
    put_end(log, &v, now_ms, room);
    len = room->len;

    /* After an error, the floor's time still applies. The log thread reads the
     * same place when it applies the floor, and reports the error. */
    if (log_seek_passed(log, log_window_taken_before(log, old_ms), &v, NULL) ==
        0) {
        put_end(log, &v, now_ms, room);
    }
    return (struct log_floor_ends){bytes_of(room->data, len),
                                   bytes_from(buffer_view(room), len)};
}

/* The first record that counts since `ms`, and the first such one of a node. */
struct boundary {
    uint64_t ms;
    uint64_t any;
    uint64_t of_node;
    uint64_t place; /* the first that is too new for the last floor */
};

struct floor_search {
    struct bytes name_space;
    struct vector passed; /* records that do not end the floor */
    uint64_t next;        /* the first place that was not read */
    uint64_t found;       /* the place that ends the floor */
};

/* A partition belongs to one namespace, which a stand-in may not name. */
static bool pass(uint64_t place, const struct record *record, void *context)
{
    struct floor_search *s = context;

    s->next = place + 1;
    if (record->sequence <= vector_get(&s->passed, record->origin)) {
        return true;
    }
    if (!record->gone &&
        bytes_equal(event_namespace(record->channel), s->name_space)) {
        s->found = smaller(s->found, place);
    }
    (void)vector_set(&s->passed,
                     record->origin,
                     record->gone ? record->sequence : UINT64_MAX);
    return false;
}

/* One change may delete thousands of namespaces, so `b` keeps the last result.
 */
static int locate_time(struct log *log,
                       uint64_t ms,
                       struct boundary *b,
                       struct why *why)
{
    int rc;

    if (ms == b->ms) {
        return 0;
    }
    *b = (struct boundary){.ms = ms};
    if (ms == 0) {
        return 0;
    }
    rc = log_window_first_since(log, ms, false, &b->any, why);
    return rc != 0 ? rc
                   : log_window_first_since(log, ms, true, &b->of_node, why);
}

static int locate(struct log *log,
                  struct bytes name_space,
                  uint64_t ms,
                  struct bytes end,
                  struct boundary *b,
                  struct why *why)
{
    int rc = locate_time(log, ms, b, why);
    struct floor_search s = {.name_space = name_space, .found = b->of_node};

    s.next = index_window_first_engine(log->index, name_space);
    if (rc == 0 && s.next < s.found) {
        uint64_t end_ms;

        log_seek_vector(log, &s.passed);
        vector_remove_partitions(&s.passed);
        end_ms = window_read_end(end, &s.passed);
        rc = log_seek_since(log, end_ms, &s.passed, why);

        /* With coarser marks, the next start would find an earlier place. */
        log_taken_pin(&log->taken, log_window_taken_before(log, ms));
        log_taken_pin(&log->taken, log_window_taken_before(log, end_ms));
    }
    /* A read that finds no record leaves `next` as it was, which ends this. */
    for (uint64_t from = 0; rc == 0 && from < s.next && s.next < s.found;) {
        from = larger(s.next, log_seek(log, &s.passed));
        rc = log_read(log, from, LOG_PAGE_BYTES_MAX, pass, &s, why);
    }
    b->place = larger(b->any, s.found);
    return rc;
}

/* A number that changes with each record that can extend a floor. A source that
 * is beyond all floors does not change it. */
static uint64_t progress_of(const struct log *log, const struct vector *ends)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];

        sum += event_is_engine(o->sequence)
                   ? smaller(o->sequence, vector_get(ends, o->origin))
                   : o->last.place;
    }
    return sum;
}

static uint64_t add_to_digest(uint64_t digest, const struct index_floor *f)
{
    const uint64_t words[] = {digest,
                              hash_checksum(f->name_space),
                              f->window.events_max,
                              f->window.bytes_max,
                              f->last_place,
                              f->expired_before};

    return hash_checksum(bytes_of(words, sizeof(words)));
}

int log_floor_apply(struct log *log,
                    struct log_floor_state *state,
                    const struct log_floor *floors,
                    size_t count,
                    bool changed,
                    struct why *why)
{
    AUTO_FREE struct index_floor *located = NULL;
    struct boundary end = {0};
    struct boundary aged = {0};
    uint64_t digest = 0;

    if (!changed &&
        (!state->open || state->progress == progress_of(log, &state->ends))) {
        return 0;
    }
    located = alloc_zero((count + 1) * sizeof(*located));
    state->open = false;
    state->ends.count = 0;
    log_taken_unpin_all(&log->taken);
    for (size_t n = 0; n < count; n++) {
        const struct log_floor *f = &floors[n];
        const struct log_window *w = &f->window;
        uint64_t old_ms = f->until_ms - smaller(f->until_ms, w->age_max_ms);
        int rc =
            locate(log, w->name_space, f->until_ms, f->ends.last, &end, why);

        if (rc == 0) {
            rc = locate(log, w->name_space, old_ms, f->ends.aged, &aged, why);
        }
        if (rc != 0) {
            return rc;
        }
        located[n] =
            (struct index_floor){.name_space = w->name_space,
                                 .window = w->channel,
                                 .last_place = larger(end.place, 1) - 1,
                                 .expired_before = aged.place};
        (void)window_read_end(f->ends.last, &state->ends);
        state->open |= located[n].last_place >= log->last_place;
        digest = add_to_digest(digest, &located[n]);
    }
    state->progress = progress_of(log, &state->ends);
    if (digest != state->digest) {
        state->digest = digest;
        index_window_floors(log->index, located, count);
    }
    return 0;
}
