/* SPDX-License-Identifier: Apache-2.0 */
/* The index recomputes its channels only when a floor's places have changed. */
#include "storage/upkeep/log_floor.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

/* The first record that counts since `ms`, and the first such one of a node. */
struct boundary {
    uint64_t ms;
    uint64_t any;
    uint64_t of_node;
};

/* One change may delete thousands of namespaces, so `b` keeps the last result.
 */
static int locate(struct log *log,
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

static uint64_t place_for(struct log *log,
                          struct bytes name_space,
                          const struct boundary *b)
{
    uint64_t own = index_window_first_engine(log->index, name_space);

    return larger(b->any, smaller(own, b->of_node));
}

/* An engine's record counts from its arrival, so it extends no floor. */
static uint64_t last_of_nodes(const struct log *log)
{
    uint64_t place = 0;

    for (size_t i = 0; i < log->origin_count; i++) {
        if (!event_is_engine(log->origins[i].sequence)) {
            place = larger(place, log->origins[i].last.place);
        }
    }
    return place;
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

    if (!changed && (!state->open || state->last_place == last_of_nodes(log))) {
        return 0;
    }
    located = alloc_zero((count + 1) * sizeof(*located));
    state->last_place = last_of_nodes(log);
    state->open = false;
    for (size_t n = 0; n < count; n++) {
        const struct log_window *w = &floors[n].window;
        uint64_t ms = floors[n].until_ms;
        int rc = locate(log, ms, &end, why);

        if (rc == 0) {
            rc = locate(log, ms - smaller(ms, w->age_max_ms), &aged, why);
        }
        if (rc != 0) {
            return rc;
        }
        located[n] = (struct index_floor){
            .name_space = w->name_space,
            .window = w->channel,
            .last_place = larger(place_for(log, w->name_space, &end), 1) - 1,
            .expired_before = place_for(log, w->name_space, &aged)};
        state->open |= located[n].last_place >= log->last_place;
        digest = add_to_digest(digest, &located[n]);
    }
    if (digest != state->digest) {
        state->digest = digest;
        index_window_floors(log->index, located, count);
    }
    return 0;
}
