/* SPDX-License-Identifier: Apache-2.0 */
/* Two nodes' rosters, and a link between them that is slow and breaks. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/guard.h"
#include "base/splitmix.h"
#include "base/step.h"
#include "cluster/shared/roster.h"
#include "cluster/shared/seats.h"
#include "tests/lib/tap.h"

enum { HERE = 8, THERE = 16 };

#define SEAT_BYTES (ROSTER_TEXT_BYTES_MAX + 39) /* of enter(), on a link */

static struct roster *here;
static struct roster *there;
static size_t told_bytes; /* on this link */

static bool tell_some(void)
{
    CLEANUP(buffer_done) struct buffer news;

    buffer_init(&news, ROSTER_NEWS_BYTES_MAX);
    if (roster_news(here, THERE, &news)) {
        tap_equal(roster_merge(there, HERE, buffer_view(&news)), 0);
    }
    told_bytes += news.len;
    return news.len > 0;
}

static void link_anew(void)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = ROSTER_NEWS_BYTES_MAX};

    told_bytes = 0;
    roster_linked(here, THERE);
    roster_linked(there, HERE);
    tap_check(roster_news(there, HERE, &news));
    tap_equal(roster_merge(here, THERE, buffer_view(&news)), 0);
    (void)tell_some();
    roster_greeted(there, HERE);
}

static void begin(void)
{
    roster_free(here);
    roster_free(there);
    here = roster_new(1, 1000, (struct guard){0});
    there = roster_new(2, 2000, (struct guard){0});
    link_anew();
}

static uint64_t enter(struct roster *r, uint64_t member)
{
    static const uint8_t text[ROSTER_TEXT_BYTES_MAX];

    return roster_enter(
        r,
        &(struct roster_claim){.channel = bytes_text("/a"),
                               .member = bytes_of(&member, sizeof(member)),
                               .text = bytes_of(text, sizeof(text))},
        SIZE_MAX);
}

static size_t count(struct roster *r)
{
    struct roster_view view = {0};

    (void)roster_look(r, bytes_text("/a"), 0, 0, &view);
    return view.count;
}

TAP_CASE(seats_come_and_go_before_behind_and_at_what_is_being_told)
{
    uint64_t seats[600] = {0};
    uint64_t random = 1;

    begin();
    for (size_t i = 1; i <= 30000; i++) {
        size_t n = splitmix_below(&random, 600);

        if (seats[n] != 0) {
            roster_leave(here, seats[n]);
        }
        seats[n] = seats[n] == 0 ? enter(here, n) : 0;
        if (i % 700 == 0) {
            link_anew();
        } else if (i % 90 == 0) {
            (void)tell_some();
        }
        if (i % 1000 == 0) {
            while (tell_some()) {
            }
            tap_equal(count(there), count(here));
        }
    }
}

/* Returns the number of whole seats that a new link carries. */
static size_t relink(void)
{
    link_anew();
    while (tell_some()) {
    }
    tap_equal(count(there), count(here));
    return told_bytes / SEAT_BYTES;
}

static uint64_t enter_many(uint64_t total)
{
    uint64_t last = 0;

    while (total > 0) {
        last = enter(here, total--);
    }
    return last;
}

TAP_CASE(a_new_link_continues_where_the_last_one_broke)
{
    uint64_t last;
    size_t lacking;

    begin();
    last = enter_many(200);
    (void)tell_some();
    lacking = 200 - count(there);
    tap_check(lacking > 0 && lacking < 200);
    tap_equal(relink(), lacking);
    roster_leave(here, last);
    roster_leave(here, last - 100);
    (void)enter(here, 0);
    tap_equal(relink(), 1);
    tap_equal(relink(), 0);
    tap_equal(told_bytes, 9 + 4 * 17 + 1);
}

TAP_CASE(all_seats_are_sent_after_expiry_and_after_a_restart)
{
    static const uint64_t runs[] = {9000, 5000};

    begin();
    (void)enter_many(10);
    tap_equal(relink(), 10);
    roster_unlinked(there, HERE, 1);
    roster_expire(there, 1);
    tap_equal(relink(), 10);
    for (size_t i = 0; i < 2; i++) {
        roster_free(here);
        here = roster_new(1, runs[i], (struct guard){0});
        (void)enter_many(5);
        tap_equal(relink(), 5);
        tap_equal(relink(), 0);
    }
}

TAP_CASE(a_confirmation_of_an_unknown_seat_makes_the_next_link_send_all)
{
    begin();
    (void)enter_many(3);
    (void)tell_some();
    tap_check(roster_merge(there, HERE, bytes_text("=1234567812345678")) != 0);
    tap_equal(relink(), 3);
}

static void count_watch(struct roster_watch *w, void *total)
{
    (void)w;
    ++*(int *)total;
}

static int take_changed(struct list *changed)
{
    int total = 0;

    roster_take_changed(there, changed, count_watch, &total);
    return total;
}

TAP_CASE(each_watch_of_a_channel_is_marked_once_and_outlasts_its_members)
{
    struct roster_watch watches[3];
    struct list changed;

    begin();
    list_init(&changed);
    for (size_t i = 0; i < 3; i++) {
        roster_watch(
            there, bytes_text(i < 2 ? "/a" : "/b"), &changed, &watches[i]);
    }
    roster_leave(there, enter(there, 1));
    tap_equal(take_changed(&changed), 2);
    tap_equal(take_changed(&changed), 0);
    (void)enter(here, 1);
    (void)tell_some();
    roster_unwatch(there, &watches[0]);
    tap_equal(take_changed(&changed), 1);
    roster_unwatch(there, &watches[1]);
    roster_unwatch(there, &watches[2]);
}

TAP_CASE(neither_a_new_link_nor_another_node_is_a_change_of_members)
{
    struct roster_watch watch;
    struct list changed;
    uint64_t seat;

    begin();
    seat = enter(here, 1);
    (void)tell_some();
    list_init(&changed);
    roster_watch(there, bytes_text("/a"), &changed, &watch);
    link_anew();
    (void)enter(there, 1);
    roster_leave(here, seat);
    (void)tell_some();
    tap_equal(take_changed(&changed), 0);
    roster_unwatch(there, &watch);
    tap_equal(roster_bytes(here), 0);
}

TAP_CASE(seats_outlast_their_link_for_a_while)
{
    begin();
    (void)enter(here, 1);
    (void)tell_some();
    roster_limit(there, HERE, 0); /* it is heard from */
    roster_expire(there, 10);
    roster_unlinked(there, HERE, 100);
    roster_limit(there, HERE, 50);
    roster_expire(there, 49);
    tap_equal(count(there), 1);
    roster_expire(there, 50);
    tap_equal(count(there), 0);
}

TAP_CASE(the_seats_of_a_large_node_end_in_steps)
{
    begin();
    for (uint64_t i = 0; i < STEP_ROSTER_REMOVALS + 10; i++) {
        (void)enter(here, i);
    }
    while (tell_some()) {
    }
    roster_unlinked(there, HERE, 100);
    roster_expire(there, 100);
    tap_equal(count(there), 10);
    link_anew(); /* the node returns before its old seats have gone */
    while (tell_some()) {
    }
    roster_expire(there, 200);
    tap_equal(count(there), STEP_ROSTER_REMOVALS + 10);
}

static struct seat *add_since(struct seats *all, uint64_t since_ms)
{
    return seats_add(all,
                     &(struct roster_claim){.channel = bytes_text("/a"),
                                            .member = bytes_text("m"),
                                            .text = bytes_text("t"),
                                            .since_ms = since_ms},
                     false);
}

TAP_CASE(a_run_of_old_seats_does_not_walk_over_the_newer_ones_again)
{
    struct seats all = {0};
    struct seat *seats[5];

    map_init(&all.channels, 1);
    for (size_t i = 0; i < 3; i++) {
        seats[i] = add_since(&all, 100 + i);
    }
    seats[3] = add_since(&all, 1);
    seats[1]->since_ms = 0; /* a walk from the newest seat would stop here */
    seats[4] = add_since(&all, 2);
    tap_check(seats[3]->in_member.next == &seats[4]->in_member);
    for (size_t i = 0; i < 5; i++) {
        seats_remove(&all, seats[i]);
    }
    map_done(&all.channels);
}

TAP_CASE(a_member_has_the_text_of_its_newest_seat_in_any_order_of_arrival)
{
    struct roster_view view = {.members.cap = 100};
    struct seat *seats[12] = {0};
    struct seats all = {0};
    uint64_t random = 1;

    map_init(&all.channels, 1);
    for (size_t i = 0; i < 5000; i++) {
        uint8_t n = (uint8_t)splitmix_below(&random, 12);
        const struct roster_claim claim = {.channel = bytes_text("/a"),
                                           .member = bytes_text("m"),
                                           .text = bytes_of(&n, 1),
                                           .since_ms = n / 2};
        size_t newest = 11;

        if (seats[n] != NULL) {
            seats_remove(&all, seats[n]);
        }
        seats[n] = seats[n] == NULL ? seats_add(&all, &claim, false) : NULL;
        if (seats_look(&all, claim.channel, 0, 1, &view)) {
            while (newest > 0 && seats[newest] == NULL) {
                newest--;
            }
            tap_equal(view.members.data[view.members.len - 1], newest);
        }
    }
    for (size_t n = 0; n < 12; n++) {
        if (seats[n] != NULL) {
            seats_remove(&all, seats[n]);
        }
    }
    map_done(&all.channels);
    buffer_done(&view.members);
}

TAP_CASE(the_later_of_two_seats_wins_although_the_clock_has_not_advanced)
{
    struct roster_view view = {.members.cap = 100};

    begin();
    for (uint8_t n = 9; n > 0; n--) {
        const struct roster_claim claim = {.channel = bytes_text("/a"),
                                           .member = bytes_text("m"),
                                           .text = bytes_of(&n, 1),
                                           .since_ms = n / 2};

        tap_check(roster_enter(here, &claim, SIZE_MAX) != 0 && tell_some());
        for (size_t i = 0; i < 2; i++) {
            tap_check(
                roster_look(i == 0 ? here : there, claim.channel, 0, 1, &view));
            tap_equal(view.members.data[view.members.len - 1], n);
        }
    }
    buffer_done(&view.members);
}

TAP_MAIN()
