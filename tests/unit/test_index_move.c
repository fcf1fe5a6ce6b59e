/* SPDX-License-Identifier: Apache-2.0 */
/* A place leaves the middle of a channel's ring, and returns. */
#include "storage/index/index.h"
#include "storage/index/index_window.h"
#include "tests/lib/index_check.h"
#include "tests/lib/tap.h"

#define CHANNEL bytes_text("/default/1")

/* Each record has as many bytes as its place says. */
static void move_in_ring(uint64_t bytes_max, uint64_t first, uint64_t moved)
{
    const struct index_change change = {
        bytes_text("default"),
        .window = {.events_max = INDEX_UNLIMITED, .bytes_max = bytes_max}};
    struct index *i = index_new(7);
    uint64_t places[16];

    index_window_set(i, &change, 1);
    for (uint64_t place = 1; place < first + 7; place++) {
        index_add(i, CHANNEL, place, place, false);
        if (place > 7) {
            index_drop_first(i, CHANNEL, place - 7, place - 7);
        }
    }
    index_remove(i, CHANNEL, moved, moved);
    index_check(i);
    tap_equal(index_bytes(i), 7 * first + 21 - moved);
    index_add(i, CHANNEL, moved, moved, false);
    index_check(i);
    tap_equal(index_after(i, CHANNEL, 0, places, 16), 7);
    for (uint64_t n = 0; n < 7; n++) {
        tap_equal(places[n], first + n);
        tap_equal(index_bytes(i), (7 - n) * (2 * first + n + 6) / 2);
        index_drop_first(i, CHANNEL, first + n, first + n);
    }
    index_check(i);
    index_free(i);
}

TAP_CASE(index_moves_either_side_of_a_ring_that_wraps_around)
{
    for (uint64_t first = 1; first <= 16; first++) {
        for (uint64_t moved = first; moved < first + 7; moved++) {
            move_in_ring(INDEX_UNLIMITED, first, moved);
            move_in_ring(1000, first, moved);
        }
    }
}

TAP_MAIN()
