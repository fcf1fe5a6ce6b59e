/* SPDX-License-Identifier: Apache-2.0 */
/* The index recomputes its channels only when a floor's places have changed. */
#include "storage/upkeep/log_floor.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

static int locate(struct log *log,
                  const struct log_floor *floor,
                  struct index_floor *ret,
                  struct why *why)
{
    uint64_t age_ms = floor->window.age_max_ms;
    int rc =
        log_window_first_since(log, floor->until_ms, &ret->last_place, why);

    ret->last_place -= ret->last_place > 0;
    return rc != 0 || age_ms >= floor->until_ms
               ? rc
               : log_window_first_since(
                     log, floor->until_ms - age_ms, &ret->expired_before, why);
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
    uint64_t digest = 0;

    if (!changed && (!state->open || state->last_place == log->last_place)) {
        return 0;
    }
    located = alloc_zero((count + 1) * sizeof(*located));
    state->last_place = log->last_place;
    state->open = false;
    for (size_t n = 0; n < count; n++) {
        int rc = 0;

        /* One change may delete thousands of namespaces. */
        if (n > 0 && floors[n].until_ms == floors[n - 1].until_ms &&
            floors[n].window.age_max_ms == floors[n - 1].window.age_max_ms) {
            located[n] = located[n - 1];
        } else {
            rc = locate(log, &floors[n], &located[n], why);
        }
        located[n].name_space = floors[n].window.name_space;
        located[n].window = floors[n].window.channel;
        if (rc != 0) {
            return rc;
        }
        state->open |= located[n].last_place >= log->last_place;
        digest = add_to_digest(digest, &located[n]);
    }
    if (digest != state->digest) {
        state->digest = digest;
        index_window_floors(log->index, located, count);
    }
    return 0;
}
