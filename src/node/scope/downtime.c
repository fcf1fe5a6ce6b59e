/* SPDX-License-Identifier: Apache-2.0 */
/* A node can return with events that were taken for lost, so the log decides.
 */
#include "src/node/scope/downtime.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"

#define ROW_BYTES ((EVENT_COPIES_MAX + 1) * sizeof(uint64_t))
#define ROWS_BYTES_MAX (64 * ROW_BYTES)

static void note(struct registry *r,
                 uint64_t wall_ms,
                 uint64_t node,
                 const struct vector *have)
{
    CLEANUP(buffer_done) struct buffer old = {.cap = ROWS_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer rows = {.cap = ROWS_BYTES_MAX};
    const char *key = REGISTRY_KEY(DOWNTIME_PREFIX, node);
    struct bytes rest;

    for (unsigned i = 0; i < EVENT_COPIES_MAX; i++) {
        buffer_u64(&rows, vector_get(have, node + i));
    }
    (void)registry_get(r, key, &old);
    rest = bytes_of(old.data, smaller(old.len, ROWS_BYTES_MAX - ROW_BYTES));
    if (bytes_starts_with(rest, buffer_view(&rows))) { /* no event since then */
        rest = bytes_from(buffer_view(&old), smaller(old.len, ROW_BYTES));
    }
    buffer_u64(&rows, event_sequence_next(0, wall_ms));
    buffer_append(&rows, rest);
    registry_put(r, wall_ms, key, buffer_view(&rows));
}

void downtime_note(struct registry *r,
                   uint64_t wall_ms,
                   uint64_t node,
                   const struct vector *have)
{
    if (event_origin_node(node) != node) {
        return; /* the ID that an upgraded member had in 0.1.0 */
    }
    note(r, wall_ms, node, have);
    note(r, wall_ms, event_origin_node(event_origin_spare(node)), have);
}

void downtime_correct(struct registry *r,
                      uint64_t wall_ms,
                      struct vector_entry last,
                      uint64_t next)
{
    CLEANUP(buffer_done) struct buffer old = {.cap = ROWS_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer rows = {.cap = ROWS_BYTES_MAX};
    uint64_t node = event_origin_node(last.origin);
    uint64_t row[EVENT_COPIES_MAX + 1];
    uint64_t *from = &row[last.origin - node];

    (void)registry_get(r, REGISTRY_KEY(DOWNTIME_PREFIX, node), &old);
    for (struct bytes rest = buffer_view(&old);
         bytes_take_copy(&rest, sizeof(row), row);) {
        *from = *from == DOWNTIME_UNKNOWN ? htole64(last.sequence) : *from;
        if (next > le64toh(*from) && next < le64toh(row[EVENT_COPIES_MAX])) {
            row[EVENT_COPIES_MAX] = htole64(next);
        }
        buffer_append(&rows, bytes_of(row, sizeof(row)));
    }
    if (!bytes_equal(buffer_view(&rows), buffer_view(&old))) {
        registry_put(r,
                     wall_ms,
                     REGISTRY_KEY(DOWNTIME_PREFIX, node),
                     buffer_view(&rows));
    }
}

static bool was_down(struct registry *r, struct vector_entry e)
{
    CLEANUP(buffer_done) struct buffer rows = {.cap = ROWS_BYTES_MAX};
    uint64_t node = event_origin_node(e.origin);
    uint64_t row[EVENT_COPIES_MAX + 1];
    bool down = false;

    (void)registry_get(r, REGISTRY_KEY(DOWNTIME_PREFIX, node), &rows);
    for (struct bytes rest = buffer_view(&rows);
         bytes_take_copy(&rest, sizeof(row), row);) {
        down |= e.sequence > le64toh(row[e.origin - node]) &&
                e.sequence < le64toh(row[EVENT_COPIES_MAX]);
    }
    return down;
}

bool downtime_covers(const struct shard_options *o,
                     const struct vector *have,
                     const struct vector *at,
                     const struct vector *snapshot)
{
    uint64_t floor =
        larger(vector_get(have, VECTOR_FLOOR), vector_get(at, VECTOR_FLOOR));
    size_t count = at->count + snapshot->count;
    struct event_location found;
    bool lost = false;

    for (size_t i = 0; o->registry != NULL && !lost && i < count; i++) {
        struct vector_entry e =
            i < at->count ? at->entries[i] : snapshot->entries[i - at->count];

        /* A floor names no event. Nor does the millisecond's end of `since`. */
        if (e.sequence > floor && e.sequence != vector_get(have, e.origin) &&
            (uint16_t)e.sequence != UINT16_MAX && was_down(o->registry, e)) {
            o->lookup.locate(o->lookup.context, e, &found);
            lost = found.place == 0 && e.sequence != found.lost_until;
        }
    }
    return lost;
}
