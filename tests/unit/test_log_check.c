/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of the whole log and of its index find what is wrong in them: each
 * case damages one thing that memory knows. */
#include "storage/index/index_channel.h"
#include "storage/log/log_state.h"
#include "tests/lib/child.h"
#include "tests/lib/log_check.h"
#include "tests/lib/log_fixture.h"

static const char *dir;
static void (*damage)(struct log *log);

/* A log of twenty events, of which the first ten have left. */
static void check_damaged(void)
{
    struct log *log = fixture_open(dir);

    fixture_append(log, 1, 20, 30);
    tap_equal(log_trim(log, UINT64_MAX, 10, NULL), 10);
    fixture_check(log);
    damage(log);
    log_check(log);
}

/* The check that fails names its condition. */
static void finds(void (*what)(struct log *log), const char *condition)
{
    char said[512];
    int status;

    dir = fixture_dir();
    damage = what;
    status = child_status(check_damaged, said, sizeof(said));
    tap_check(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
    tap_check(strstr(said, condition) != NULL);
}

static void count_one_more(struct log *log)
{
    log->index->count++;
}

static void swap_places(struct log *log)
{
    struct map_node *node = map_find(&log->index->channels, fixture_channel(1));
    struct index_channel *c = map_entry(node, struct index_channel, node);
    uint32_t first = c->words.ring[c->head];

    c->words.ring[c->head] = c->words.ring[c->head + 1];
    c->words.ring[c->head + 1] = first;
}

TAP_CASE(index_check_finds_a_wrong_count_and_a_wrong_order)
{
    finds(count_one_more, "sum.count == i->count");
    finds(swap_places, "index_channel_place(c, n - 1) <");
}

static void lose_a_place(struct log *log)
{
    struct event *event = fixture_event(15, 30);

    index_remove(log->index, event->channel, 15, record_len(event));
    event_unref(event);
}

TAP_CASE(log_check_finds_an_event_that_is_not_in_the_index)
{
    finds(lose_a_place, "index_has(");
}

static void claim_that_nothing_is_gone(struct log *log)
{
    log->origins[0].low = 0;
}

TAP_CASE(log_check_finds_events_that_are_missing_and_not_known_to_be_gone)
{
    finds(claim_that_nothing_is_gone, "log_break_find(o, event->predecessor)");
}

static void forget_marks(struct log *log)
{
    log->origins[0].mark_begin = log->origins[0].mark_end;
}

TAP_CASE(log_check_finds_an_origin_whose_events_nobody_would_find)
{
    finds(forget_marks, "mark != NULL");
}

static void note_damage(struct log *log)
{
    log_corrupt_note(log, 12);
}

TAP_CASE(log_check_finds_a_whole_record_that_counts_as_damaged)
{
    finds(note_damage, "records == c.passed");
}

TAP_MAIN()
