/* SPDX-License-Identifier: Apache-2.0 */
/* Lines come out as they went in, and similar ones take little memory. */
#include "base/splitmix.h"
#include "src/node/http/line_queue.h"
#include "tests/lib/tap.h"

#include <stdio.h>

/* Mostly 'a', so that long stretches equal those of the line before. */
static struct bytes random_line(uint64_t *state, uint8_t room[2000])
{
    size_t len = (size_t)splitmix_below(state, 1999);
    uint64_t rarity = UINT64_C(1) << splitmix_below(state, 12);

    for (size_t i = 0; i < len; i++) {
        room[i] = splitmix_below(state, rarity) == 0
                      ? (uint8_t)('b' + splitmix_below(state, 100))
                      : 'a';
    }
    room[len] = '\n';
    return bytes_of(room, len + 1);
}

TAP_CASE(lines_of_any_length_and_likeness_come_out_unchanged)
{
    uint64_t writer = 1;
    uint64_t reader = 1;
    uint8_t room[2000];
    struct line_queue q;

    line_queue_init(&q);
    for (int round = 0; round < 100; round++) {
        for (int i = 0; i < round; i++) {
            line_queue_push(&q, random_line(&writer, room));
        }
        for (int i = 0; i < round; i++) {
            tap_check(
                bytes_equal(line_queue_pop(&q), random_line(&reader, room)));
        }
        tap_equal(line_queue_pop(&q).len, 0);
        tap_equal(q.bytes, 0);
    }
    line_queue_done(&q);
}

TAP_CASE(a_line_that_differs_in_a_counter_takes_under_four_bytes)
{
    struct line_queue q;
    char line[128];

    line_queue_init(&q);
    for (unsigned i = 0; i < 100000; i++) {
        (void)snprintf(line, sizeof(line), "%050d%08x%040d\n", 0, i, 0);
        line_queue_push(&q, bytes_text(line));
    }
    tap_check(q.bytes < 400000);
    line_queue_done(&q);
}

TAP_MAIN()
