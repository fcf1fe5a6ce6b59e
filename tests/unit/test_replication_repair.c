/* SPDX-License-Identifier: Apache-2.0 */
/* What a node cannot read is asked for, of one peer after the other. */
#include "tests/lib/replication_world.h"

#define ORIGIN UINT64_C(0x10)
#define LAST 20
#define TICK_MS 500

static struct world w;

/* `count` nodes that have the origin's events 1 to LAST, at places of the same
 * number; the first is linked to all others and lacks those from `first` to
 * `last`. */
static void begin_without(uint64_t first, uint64_t last, size_t count)
{
    begin(&w, count);
    for (size_t i = 0; i < count; i++) {
        append_all(&w.nodes[i], ORIGIN, 1, LAST);
        replication_committed(w.nodes[i].replication, w.now_ms);
    }
    for (size_t i = 1; i < count; i++) {
        plug(&w, 0, i);
    }
    w.nodes[0].hole = (struct hole){.origin = ORIGIN,
                                    .after = first - 1,
                                    .until = last,
                                    .after_place = first - 1,
                                    .until_place = last + 1};
    w.nodes[0].hole_count = 1;
    run(&w);
}

/* All have all: nothing was streamed or given up. */
static void done(void)
{
    for (size_t i = 0; i < w.count; i++) {
        tap_equal(w.nodes[i].received, 0);
        tap_equal(w.nodes[i].skipped_to, 0);
        tap_equal(w.nodes[i].forked_to, 0);
    }
    end(&w);
}

static void lose(size_t node, uint64_t sequence)
{
    *lost(&w.nodes[node], ORIGIN, sequence) = true;
}

static void tick(void)
{
    pass(&w, TICK_MS);
}

/* How often the second node and the third were asked so far. */
static void expect_asked(unsigned second, unsigned third)
{
    tap_equal(w.nodes[1].fetches, second);
    tap_equal(w.nodes[2].fetches, third);
}

/* What the first has got: `count` events from `first` on. */
static void expect_got(uint64_t first, size_t count)
{
    tap_equal(w.nodes[0].got_count, count);
    for (size_t i = 0; i < count; i++) {
        tap_equal(w.nodes[0].got[i], first + i);
    }
}

TAP_CASE(what_is_missing_comes_from_a_peer)
{
    begin_without(5, 7, 3);
    tick();
    expect_got(5, 3);
    expect_asked(1, 0);
    tick();
    expect_asked(1, 0);
    done();
}

TAP_CASE(who_has_nothing_of_it_is_passed_over)
{
    begin_without(5, 5, 4);
    lose(1, 5);
    lose(2, 5);
    tick();
    expect_asked(1, 1);
    expect_got(5, 1);
    done();
}

TAP_CASE(who_does_not_answer_is_not_waited_for_long)
{
    begin_without(5, 5, 3);
    w.nodes[1].deaf = true;
    tick();
    expect_asked(1, 0);
    for (unsigned i = 0; i < REPLICATION_RETRY_MS / TICK_MS; i++) {
        expect_got(5, 0);
        tick();
    }
    expect_got(5, 1);
    done();
}

TAP_CASE(who_goes_away_is_not_waited_for)
{
    begin_without(5, 5, 3);
    w.nodes[1].deaf = true;
    tick();
    unplug(&w, 0, 1);
    tick();
    expect_got(5, 1);
    done();
}

TAP_CASE(what_nobody_has_is_given_up_until_it_is_named_again)
{
    begin_without(5, 5, 3);
    lose(1, 5);
    lose(2, 5);
    for (unsigned i = 0; i < 10; i++) {
        tick();
    }
    expect_got(5, 0);
    expect_asked(1, 1);
    *lost(&w.nodes[2], ORIGIN, 5) = false;
    w.nodes[0].hole_count = 1;
    tick();
    expect_asked(1, 2);
    expect_got(5, 1);
    done();
}

TAP_CASE(a_part_of_it_is_better_than_nothing)
{
    begin_without(5, 8, 2);
    lose(1, 5);
    lose(1, 7);
    lose(1, 8);
    tick();
    expect_got(6, 1);
    done();
}

/* What the one has may be of no use here. */
TAP_CASE(a_hole_that_is_named_again_is_asked_of_another_first)
{
    begin_without(5, 6, 3);
    lose(1, 5);
    for (unsigned round = 0; round < 4; round++) {
        w.nodes[0].hole_count = 1;
        w.nodes[0].got_count = 0;
        tick();
        expect_got(6 - round % 2, 1 + round % 2);
    }
    done();
}

TAP_CASE(without_peers_nobody_asks)
{
    begin_without(5, 8, 1);
    tick();
    tap_equal(w.nodes[0].hole_count, 1);
    done();
}

TAP_MAIN()
