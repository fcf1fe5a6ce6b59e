/* SPDX-License-Identifier: Apache-2.0 */
/* Events named by their numbers, on channels of one letter; '-' is a gap. */
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "src/node/config/shard_options.h"
#include "src/node/sink/sink_queue.h"
#include "tests/lib/no_log.h"
#include "tests/lib/tap.h"

static struct sink_item *taken[10];

static void fill(struct sink_queue *q, const char *channels)
{
    struct vector at = {0};

    sink_queue_init(q, &at, 1);
    for (size_t i = 0; channels[i] != '\0'; i++) {
        bool gap = channels[i] == '-';
        struct event *e =
            event_new(bytes_of(channels + i, !gap), bytes_text("1"));

        e->origin = 8;
        e->sequence = i + 1;
        (void)vector_raise(&at, 8, e->sequence);
        sink_queue_add(q, 0, e, gap ? &at : NULL);
    }
}

/* Their numbers, as the digits of one. */
static uint64_t take(struct sink_queue *q, size_t count_max)
{
    struct sink_item *items[9];
    size_t count = sink_queue_take(q, count_max, SIZE_MAX, items);
    uint64_t digits = 0;

    for (size_t i = 0; i < count; i++) {
        taken[items[i]->number] = items[i];
        digits = digits * 10 + items[i]->number;
    }
    return digits;
}

/* Returns where the cursor is then. */
static uint64_t finish(struct sink_queue *q, size_t number)
{
    sink_queue_finish(q, taken[number]);
    return vector_get(sink_queue_cursor(q), 8);
}

TAP_CASE(channels_overtake_each_other_and_the_cursor_waits_for_the_last)
{
    CLEANUP(sink_queue_done) struct sink_queue q;

    fill(&q, "abab");
    tap_equal(take(&q, 1), 1);
    tap_equal(take(&q, 9), 24);
    tap_equal(take(&q, 9), 0);
    tap_equal(finish(&q, 2), 0);
    tap_equal(finish(&q, 4), 0);
    tap_equal(finish(&q, 1), 2);
    tap_equal(take(&q, 9), 3);
    tap_equal(finish(&q, 3), 4);
    tap_equal(q.bytes + q.waiting_bytes + q.lanes.count, 0);
}

TAP_CASE(what_is_returned_is_free_unless_its_channel_is_still_out)
{
    CLEANUP(sink_queue_done) struct sink_queue q;

    fill(&q, "aab");
    tap_equal(take(&q, 9), 123);
    sink_queue_return(&q, taken[3]);
    sink_queue_return(&q, taken[2]);
    tap_equal(take(&q, 9), 3);
}

TAP_CASE(nothing_passes_a_gap_and_it_passes_nothing)
{
    CLEANUP(sink_queue_done) struct sink_queue q;

    fill(&q, "a--b");
    for (size_t i = 1; i <= 4; i++) {
        tap_equal(take(&q, 9), i);
        tap_equal(take(&q, 9), 0);
        tap_equal(finish(&q, i), i);
    }
}

TAP_CASE(one_that_closes_only_catches_up_with_what_it_has_sent)
{
    CLEANUP(sink_queue_done) struct sink_queue q;

    fill(&q, "ababc");
    tap_equal(take(&q, 2), 13);
    q.closing = true;
    tap_equal(take(&q, 9), 2);
    tap_equal(take(&q, 9), 0);
}

TAP_CASE(cursors_behind_an_event_that_is_stuck_take_no_memory)
{
    CLEANUP(sink_queue_done) struct sink_queue q;
    struct vector at = {0};

    fill(&q, "a");
    for (uint64_t i = 2; i <= 1000; i++) {
        (void)vector_raise(&at, 8, i);
        sink_queue_add(&q, 0, NULL, &at);
    }
    tap_check(q.bytes < 1000 && take(&q, 9) == 1);
    tap_equal(finish(&q, 1), 1000);
}

static struct event *null_of(uint64_t sequence)
{
    struct event *e = event_new(bytes_text("a"), bytes_text("null"));

    e->origin = 8;
    e->sequence = sequence;
    return e;
}

TAP_CASE(the_null_of_an_ended_value_follows_it_and_holds_the_whole_cursor)
{
    CLEANUP(sink_queue_done) struct sink_queue q;
    const struct vector later = {2, {{8, 9}, {16, 9}}};

    fill(&q, "a");
    tap_equal(take(&q, 9), 1);
    sink_queue_add(&q, 0, null_of(1), NULL);
    sink_queue_add(&q, 0, NULL, &later);
    tap_equal(take(&q, 9), 0);
    tap_equal(finish(&q, 1), 0);
    tap_equal(vector_get(&q.cursor, 16), 0);
    tap_equal(take(&q, 9), 2);
    tap_equal(finish(&q, 2), 9);
    tap_equal(vector_get(&q.cursor, 16), 9);
}

TAP_CASE(a_shed_lane_is_refilled_from_before_the_null_that_it_freed)
{
    CLEANUP(sink_queue_done) struct sink_queue q;
    const struct vector later = {2, {{8, 9}, {16, 9}}};
    struct sink_lane *lane;

    fill(&q, "aa");
    tap_equal(take(&q, 1), 1);
    lane = taken[1]->lane;
    sink_queue_add(&q, 0, null_of(2), NULL);
    sink_queue_add(&q, 0, NULL, &later);
    sink_queue_shed(&q, lane);
    tap_equal(finish(&q, 1), 1);
    tap_equal(take(&q, 9), 2);
    tap_equal(finish(&q, 2), 1);
    tap_check(sink_queue_drained(&q) == lane && vector_get(lane->had, 16) == 0);
    tap_check(sink_queue_refill(&q, lane, 0, null_of(2)));
    sink_queue_refilled(&q, lane, NULL, 0);
    tap_equal(take(&q, 9), 4);
    tap_equal(finish(&q, 4), 9);
}

static size_t second_copy(void *context,
                          uint64_t key_digest,
                          struct vector_entry name,
                          size_t count_max,
                          struct vector_entry *ret)
{
    (void)context, (void)key_digest, (void)count_max;
    ret[0] = name;
    ret[1] = (struct vector_entry){16, 5};
    return 2;
}

TAP_CASE(the_cursor_stays_before_copies_that_the_log_has_trimmed)
{
    CLEANUP(sink_queue_done) struct sink_queue q;
    struct shard_lookup log = {.copies = second_copy};
    struct event *e = event_new(bytes_text("a"), bytes_text("1"));
    const struct vector at = {2, {{8, 9}, {16, 9}}};

    fill(&q, "");
    q.log = &log;
    e->origin = 8;
    e->sequence = 7;
    e->key_digest = 1;
    sink_queue_add(&q, 0, e, NULL);
    sink_queue_add(&q, 0, NULL, &at);
    log.copies = no_log_copies;
    tap_equal(vector_get(sink_queue_cursor(&q), 16), 4);

    /* As sink_call_name() gives it the name of the oldest copy. */
    e->origin = 16;
    e->sequence = 5;
    tap_equal(vector_get(sink_queue_cursor(&q), 8), 6);
    tap_equal(take(&q, 9), 1);
    tap_equal(finish(&q, 1), 9);
    tap_equal(vector_get(sink_queue_cursor(&q), 16), 9);
}

/* A copy that arrives blank has no key, so only the log links it. */
TAP_CASE(the_cursor_stays_before_a_later_copy_that_only_the_log_knows)
{
    CLEANUP(sink_queue_done) struct sink_queue q;
    struct shard_lookup log = {.copies = no_log_copies};
    struct event *e = event_new(bytes_text("a"), bytes_text("1"));
    const struct vector at = {2, {{8, 9}, {16, 9}}};

    fill(&q, "");
    q.log = &log;
    e->origin = 8;
    e->sequence = 7;
    e->key_digest = 1;
    sink_queue_add(&q, 0, e, NULL);
    sink_queue_add(&q, 0, NULL, &at);
    log.copies = second_copy;
    tap_equal(vector_get(sink_queue_cursor(&q), 16), 4);
}

TAP_MAIN()
