/* SPDX-License-Identifier: Apache-2.0 */
/* The rings of what handlers did: their bounds, and what they leave out. */
#include "src/node/handler/handler_outcome.h"

#include "src/node/handler/handler_state.h"
#include "tests/lib/tap.h"

#define ORIGIN 8

static struct publish *publish_of(uint64_t n, enum publish_handled handled)
{
    struct publish *p = publish_new(0, 0, bytes_of(NULL, 0), 1);

    publish_add(p,
                bytes_text("/a/b"),
                bytes_text("1"),
                bytes_of(NULL, 0),
                PROBLEM_NONE,
                NULL);
    event_uuid(ORIGIN, n, p->items[0].outcome.identifier);
    p->items[0].handled = handled;
    p->items[0].published_bytes = 1;
    return p;
}

/* Event number `n`, at the time `n`. */
static void note(struct handlers *all, uint64_t n, enum publish_handled handled)
{
    struct publish *p = publish_of(n, handled);

    if (handled == PUBLISH_DROPPED) {
        handler_outcome_unstored(all, &p->items[0], n);
    } else {
        handler_outcome_stored(all, p, n);
    }
    publish_free(p);
}

static const struct handler_outcome *find(const struct handlers *all,
                                          uint64_t n)
{
    uint8_t id[16];

    event_uuid(ORIGIN, n, id);
    return handler_outcome_find(all, id);
}

TAP_CASE(a_repeat_leaves_no_record_and_allocates_nothing)
{
    struct handlers all = {0};

    note(&all, 1, PUBLISH_UNHANDLED);
    tap_check(find(&all, 1) == NULL);
    tap_check(all.stored.records == NULL && all.unstored.records == NULL);
}

TAP_CASE(stored_events_push_out_their_oldest_and_no_drop)
{
    struct handlers all = {0};

    note(&all, 1, PUBLISH_DROPPED);
    for (uint64_t n = 0; n < HANDLER_OUTCOME_STORED_MAX; n++) {
        note(&all, 2 + n, PUBLISH_CHANGED);
    }
    tap_equal(all.stored.forgotten_ms, 0);
    tap_equal(find(&all, 2)->handled, PUBLISH_CHANGED);
    note(&all, 2 + HANDLER_OUTCOME_STORED_MAX, PUBLISH_PASSED);
    tap_equal(all.stored.forgotten_ms, 2);
    tap_check(find(&all, 2) == NULL && find(&all, 3) != NULL);
    tap_check(strcmp(find(&all, 1)->channel, "/a/b") == 0);
    handler_outcome_done(&all);
}

TAP_CASE(drops_are_bounded_too)
{
    struct handlers all = {0};

    for (uint64_t n = 1; n <= HANDLER_OUTCOME_UNSTORED_MAX + 5; n++) {
        note(&all, n, PUBLISH_DROPPED);
    }
    tap_equal(all.unstored.forgotten_ms, 5);
    tap_check(find(&all, 5) == NULL && find(&all, 6) != NULL);
    handler_outcome_done(&all);
}

TAP_MAIN()
