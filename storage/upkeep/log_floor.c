/* SPDX-License-Identifier: Apache-2.0 */
/* The index recomputes its channels only when a floor's places have changed. */
#include "storage/upkeep/log_floor.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/hold.h"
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
            vector_put_entry(out, v->entries[i]);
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

/* The first record of any namespace that counts since `ms`. One change may
 * delete thousands of namespaces, whose floors then share it. */
struct boundary {
    uint64_t ms;
    uint64_t place;
};

/* Raise `late->place` to the end of the namespace's records that precede
 * `late->ms`, or that `end` names. */
static int locate(struct log *log,
                  struct log_window_late *late,
                  struct bytes end,
                  struct boundary *b,
                  struct why *why)
{
    struct vector partitions;
    int rc = 0;

    if (late->ms == 0) {
        return 0;
    }
    if (late->ms != b->ms) {
        b->ms = late->ms;
        rc = log_window_first_since(log, b->ms, 0, &b->place, why);
    }
    partitions.count = 0;
    if (rc == 0 &&
        index_window_first_engine(log->index, late->name_space) != UINT64_MAX) {
        uint64_t end_ms = window_read_end(end, &partitions);

        rc = log_seek_since(log, end_ms, &partitions, why);

        /* With coarser marks, the next start would find an earlier place. */
        log_taken_pin(&log->taken, log_window_taken_before(log, late->ms));
        log_taken_pin(&log->taken, log_window_taken_before(log, end_ms));
    }
    late->place = larger(late->place, b->place);
    late->partitions = &partitions;
    rc = rc != 0 ? rc : log_window_pass_late(log, late, why);
    late->partitions = NULL;
    return rc;
}

/* `ms`, or about now if it is in the future. The log's clock does not follow a
 * wall clock that is set back, which would revive events. */
static uint64_t reached_ms(const struct log *log,
                           const struct log_floor_state *state,
                           uint64_t ms)
{
    uint64_t now_ms = larger(state->now_ms, log->taken.clock_ms);

    return state->now_ms > 0 ? smaller(ms, now_ms + LOG_TAKEN_STEP_MS) : ms;
}

/* A number that changes with each record that can extend a floor, and with the
 * time while a floor is in the future. An origin that is beyond all floors does
 * not change it, unless one of them is open. */
static uint64_t progress_of(struct log *log,
                            const struct log_floor_state *state)
{
    HOLD(&log->known_lock);
    /* A repair brings a record back. */
    uint64_t sum = log->damage.count + reached_ms(log, state, state->until_ms);

    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];

        if (event_is_engine(o->sequence)) {
            sum += smaller(o->sequence, vector_get(&state->ends, o->origin));
        } else {
            sum += state->open ? o->last.place
                               : smaller(o->sequence, state->until_ms << 16);
        }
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
        (count == 0 || state->progress == progress_of(log, state))) {
        return 0;
    }
    located = alloc_array_zero(count + 1, sizeof(*located));
    state->open = false;
    state->until_ms = 0;
    state->ends.count = 0;
    log_taken_unpin_all(&log->taken);
    for (size_t n = 0; n < count; n++) {
        const struct log_floor *f = &floors[n];
        const struct log_window *w = &f->window;
        struct log_window_late last = {.name_space = w->name_space,
                                       .ms = f->until_ms};
        uint64_t ms = reached_ms(log, state, f->until_ms);
        struct bytes too_old = ms == last.ms ? f->ends.aged : bytes_of(NULL, 0);
        struct log_window_late old = {.name_space = w->name_space,
                                      .ms = ms - smaller(ms, w->age_max_ms)};
        int rc;

        if (!changed) { /* a node that catches up reads each record only once */
            last.place = index_window_floor(log->index, n)->last_place + 1;
            old.place = index_window_floor(log->index, n)->expired_before;
        }
        rc = locate(log, &last, f->ends.last, &end, why);
        rc = rc != 0 ? rc : locate(log, &old, too_old, &aged, why);
        if (rc != 0) {
            return rc;
        }
        located[n] =
            (struct index_floor){.name_space = w->name_space,
                                 .window = w->channel,
                                 .last_place = larger(last.place, 1) - 1,
                                 .expired_before = old.place};
        (void)window_read_end(f->ends.last, &state->ends);
        state->open |= end.place > log->last_place;
        state->until_ms = larger(state->until_ms, f->until_ms);
        digest = add_to_digest(digest, &located[n]);
    }
    state->progress = progress_of(log, state);
    if (digest != state->digest) {
        state->digest = digest;
        index_window_floors(log->index, located, count);
    }
    return 0;
}
