/* SPDX-License-Identifier: Apache-2.0 */
/* Which of a peer's records wait for their sender's order. */
#include "src/node/commit/holdback.h"

#include "tests/lib/tap.h"

#define ORIGIN 8
#define OTHER 16

static uint64_t nothing(void *context, uint64_t origin)
{
    (void)context;
    (void)origin;
    return 0;
}

/* The record follows one of OTHER that the log lacks. Another peer has a gap up
 * to 3, and waits for this node to fill it. */
static bool is_taken(bool stand_in)
{
    const struct holdback_log log = {.position = nothing};
    struct event *event = event_new(bytes_text("/a"), bytes_of(NULL, 0));
    struct intake intake = {0};
    struct batch *batch = batch_new(&intake, 1);
    struct holdback holdback;
    bool taken;

    event->origin = batch->origin = ORIGIN;
    event->sequence = 5;
    event->gone = stand_in;
    batch_add_event(batch, event);
    batch->after =
        vector_compact(&(struct vector){.count = 1, .entries = {{OTHER, 10}}});
    batch->exempt_to = 3;
    holdback_init(&holdback);
    holdback_add(&holdback, batch);
    batch = holdback_take(&holdback, &log, 1);
    taken = batch != NULL;
    if (taken) {
        batch_unref(batch);
    }
    holdback_clear(&holdback);
    return taken;
}

TAP_CASE(a_stand_in_that_begins_within_a_peers_gap_does_not_wait)
{
    tap_check(is_taken(true));
    tap_check(!is_taken(false));
}

static uint64_t floor_of_3(void *context, uint64_t origin)
{
    (void)context;
    return origin == OTHER ? 4 : 3;
}

static uint64_t stored_predecessor(uint64_t origin)
{
    const struct holdback_log log = {.position = floor_of_3};
    struct event *event = event_new(bytes_text("/a"), bytes_of(NULL, 0));
    struct intake intake = {0};
    struct batch *batch = batch_new(&intake, 1);
    struct holdback holdback;
    uint64_t predecessor;

    event->origin = batch->origin = origin;
    event->sequence = 5;
    event->gone = true;
    batch_add_event(batch, event);
    holdback_init(&holdback);
    holdback_add(&holdback, batch);
    tap_check(holdback_take(&holdback, &log, 1) == batch);
    predecessor = event->predecessor;
    batch_unref(batch);
    holdback_clear(&holdback);
    return predecessor;
}

TAP_CASE(the_first_stand_in_of_an_unknown_origin_is_not_cut_at_the_floor)
{
    tap_equal(stored_predecessor(ORIGIN), 0);
    tap_equal(stored_predecessor(OTHER), 4);
}

TAP_MAIN()
