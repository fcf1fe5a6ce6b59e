/* SPDX-License-Identifier: Apache-2.0 */
/* Damaged records are found out from what stands around them, and made whole
 * where they are. */
#include "base/event/event.h"
#include "base/event/hole.h"
#include "base/event/vector.h"
#include "storage/log/log.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_state.h"
#include "storage/log/log_visible.h"
#include "storage/log/log_window.h"
#include "storage/upkeep/log_repair.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/log_holes.h"
#include "tests/lib/log_scrubbing.h"
#include "tests/lib/tap.h"

#include <fcntl.h>
#include <lmdb.h>
#include <sys/stat.h>

#define OTHER_ORIGIN UINT64_C(0x2468)

static void flip_near(const char *dir, const char *needle, int offset)
{
    tap_check(damage_flip(dir, needle, offset) > 0);
}

static void flip(const char *dir, uint64_t sequence)
{
    char needle[32];

    snprintf(needle, sizeof(needle), "\"%llu:", (unsigned long long)sequence);
    flip_near(dir, needle, 8); /* behind the number: it can be found again */
}

/* The content follows the head and the channel: back to the sequence. */
static void flip_name(const char *dir, uint64_t sequence)
{
    char needle[32];

    snprintf(needle, sizeof(needle), "\"%llu:", (unsigned long long)sequence);
    flip_near(dir, needle, -(int)fixture_channel(sequence).len - 16);
}

/* All ten are there, in order, and every table knows them. */
static void expect_whole(struct log *log, size_t count)
{
    struct fixture_found found = fixture_read_all(log);
    uint64_t places[64];
    size_t indexed = 0;

    tap_equal(found.count, count);
    tap_equal(found.wrong, 0);
    tap_equal(found.gaps, 0);
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_equal(fixture_stat(log).event_count, count);
    for (uint64_t n = 0; n < FIXTURE_CHANNELS; n++) {
        size_t got =
            index_after(log_index(log), fixture_channel(n), 0, places, 64);

        for (size_t i = 1; i < got; i++) {
            tap_check(places[i - 1] < places[i]);
        }
        indexed += got;
    }
    tap_equal(indexed, count);
    tap_equal(find_holes(log).count, 0);
}

static size_t set_aside_count(const char *dir)
{
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    MDB_stat stat = {0};

    tap_equal(mdb_env_create(&env), 0);
    tap_equal(mdb_env_set_maxdbs(env, 3), 0);
    tap_equal(mdb_env_open(env, dir, MDB_RDONLY, 0600), 0);
    tap_equal(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn), 0);
    if (mdb_dbi_open(txn, "damaged", MDB_INTEGERKEY, &dbi) == 0) {
        tap_equal(mdb_stat(txn, dbi, &stat), 0);
    }
    mdb_txn_abort(txn);
    mdb_env_close(env);
    return stat.ms_entries;
}

TAP_CASE(what_is_pending_is_not_repaired_before_it_has_its_place)
{
    const char *dir = fixture_of_ten();
    struct log_visible visible = {.place = 10};
    struct log *log;

    flip(dir, 1005);
    log = fixture_open(dir);
    (void)vector_raise(&visible.vector, FIXTURE_ORIGIN, 1003);
    log_visible_set(log, &visible);
    tap_equal(find_holes(log).count, 0);
    (void)vector_raise(&visible.vector, FIXTURE_ORIGIN, 1010);
    log_visible_set(log, &visible);
    tap_equal(find_holes(log).count, 1);
    fixture_close(log);
}

TAP_CASE(a_hole_is_found_and_its_record_put_back)
{
    const char *dir = fixture_of_ten();
    struct log *log;
    struct holes holes;

    flip(dir, 1005);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(holes.all[0].origin, FIXTURE_ORIGIN);
    tap_equal(holes.all[0].after, 1004);
    tap_equal(holes.all[0].until, 1005);
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 100), 1);
    expect_whole(log, 10);
    fixture_append(log, 1011, 1, 100);
    fixture_close(log);
    log = fixture_open(dir);
    expect_whole(log, 11);
    fixture_close(log);
    tap_equal(set_aside_count(dir), 1);
}

TAP_CASE(neighbours_are_put_back_in_order_also_in_parts)
{
    const char *dir = fixture_of_ten();
    struct log *log;
    struct holes holes;

    flip(dir, 1004);
    flip(dir, 1005);
    flip(dir, 1006);
    flip(dir, 1009);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 2);
    tap_equal(holes.all[0].after, 1003);
    tap_equal(holes.all[0].until, 1006);
    tap_equal(holes.all[1].after, 1008);
    tap_equal(holes.all[1].until, 1009);
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 100), 1);
    tap_equal(repair_with(log, &holes.all[1], 1009, 1, 100), 1);
    holes = find_holes(log);
    tap_equal(holes.count, 2);
    tap_equal(holes.all[0].until, 1004);
    tap_equal(holes.all[1].after, 1005);
    tap_equal(repair_with(log, &holes.all[1], 1006, 1, 100), 1);
    tap_equal(repair_with(log, &holes.all[0], 1004, 1, 100), 1);
    expect_whole(log, 10);
    fixture_close(log);
}

static int repair_with_blank(struct log *log,
                             const struct hole *hole,
                             uint64_t sequence)
{
    struct event *event = fixture_event(sequence, 100);
    uint8_t bytes[RECORD_BLANK_BYTES_MAX];
    struct bytes record;

    event_make_blank(event, EVENT_BLANK_ERASED);
    record = bytes_of(bytes, record_len(event));
    record_encode(event, bytes);
    event_unref(event);
    return log_repair(log, hole, &record, 1, NULL);
}

TAP_CASE(a_blank_copy_repairs_a_record_whose_name_is_damaged)
{
    for (int field = 1; field <= 3; field++) {
        const char *dir = fixture_of_ten();
        struct log *log;
        struct hole hole;

        flip_near(dir, "\"1005:", -(int)fixture_channel(1005).len - 8 * field);
        log = fixture_open(dir);
        hole = find_holes(log).all[0];
        hole.after = 1000;
        tap_equal(repair_with_blank(log, &hole, 1002), 0);
        tap_equal(repair_with_blank(log, &hole, 1005), 1);
        tap_equal(fixture_stat(log).corrupt_count, 0);
        fixture_close(log);
    }
}

TAP_CASE(a_name_that_is_damaged_does_not_matter)
{
    const char *dir = fixture_of_ten();
    struct log *log;
    struct holes holes;

    flip_name(dir, 1005);
    log = fixture_open(dir);
    tap_equal(fixture_stat(log).corrupt_count, 1);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 100), 1);
    expect_whole(log, 10);
    fixture_close(log);
}

TAP_CASE(the_first_record_of_a_log_is_found_by_its_name)
{
    const char *dir = fixture_of_ten();
    const struct vector none = {0};
    struct vector low;
    struct log *log;
    struct holes holes;

    flip(dir, 1001);
    flip(dir, 1002);
    log = fixture_open(dir);
    for (uint64_t sequence = 1002; sequence > 1000; sequence--) {
        holes = find_holes(log);
        tap_equal(holes.count, 1);
        tap_equal(holes.all[0].until, sequence);
        tap_equal(repair_with(log, &holes.all[0], sequence, 1, 100), 1);
    }
    expect_whole(log, 10);
    log_seek_low_water(log, bytes_of(NULL, 0), &low);
    tap_equal(vector_get(&low, FIXTURE_ORIGIN), 1000);
    tap_equal(log_seek(log, &none), 1);
    fixture_close(log);
}

TAP_CASE(the_only_record_of_an_origin_is_its_last_again)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct holes holes;
    struct why why;

    fixture_put_of(log, OTHER_ORIGIN, 0, 2000, 100);
    tap_equal(log_trim(log, 1000, 1, &why), 1); /* notes what came last */
    fixture_close(log);
    flip(dir, 2000);
    log = fixture_open(dir);
    tap_equal(log_seek_last(log, OTHER_ORIGIN), 2000);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 2000, 1, 100), 1);
    tap_equal(fixture_stat(log).corrupt_count, 0);
    fixture_close(log); /* checks its tables */
}

static void clears_last_record(int damaged_offset)
{
    const char *dir = fixture_of_ten();
    struct log *log;
    struct holes holes;

    flip_near(dir, "\"1010:", damaged_offset);
    log = fixture_open(dir);
    tap_equal(find_holes(log).count, 0);
    tap_equal(log_seek_last(log, FIXTURE_ORIGIN), 1009);
    fixture_append(log, 1010, 1, 100);
    tap_equal(fixture_read_all(log).last_place, 11);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(holes.all[0].whole_place, 11);
    tap_equal(log_repair(log, &holes.all[0], NULL, 0, NULL), 1);
    expect_whole(log, 10);
    fixture_close(log);
    log = fixture_open(dir);
    expect_whole(log, 10);
    fixture_close(log);
    tap_equal(set_aside_count(dir), 1);
}

TAP_CASE(a_last_record_that_came_again_is_cleared)
{
    clears_last_record(8);
}

TAP_CASE(a_copy_with_a_damaged_predecessor_is_cleared)
{
    clears_last_record(-(int)fixture_channel(1010).len - 8);
}

TAP_CASE(a_record_that_damage_gave_a_later_name_is_not_cleared)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct holes holes;

    fixture_append(log, 1023, 40, 100);
    fixture_close(log);
    flip_name(dir, 1024);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 2);
    tap_check(holes.all[1].whole_place != 0);
    tap_equal(log_repair(log, &holes.all[1], NULL, 0, NULL), 0);
    tap_equal(repair_with(log, &holes.all[0], 1024, 1, 100), 1);
    expect_whole(log, 40);
    fixture_close(log);
}

TAP_CASE(what_goes_bad_while_the_log_is_open_is_put_back)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct holes holes;

    flip(dir, 1010);
    tap_equal(fixture_read_all(log).count, 9);
    fixture_append(log, 1011, 1, 100);
    flip(dir, 1005);
    tap_equal(fixture_read_all(log).count, 9);
    holes = find_holes(log);
    tap_equal(holes.count, 2);
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 100), 1);
    tap_equal(repair_with(log, &holes.all[1], 1010, 1, 100), 1);
    expect_whole(log, 11);
    fixture_close(log);
}

TAP_CASE(what_does_not_belong_is_not_put_there)
{
    const char *dir = fixture_of_ten();
    struct log *log;
    struct holes holes;
    struct hole wrong;
    uint8_t record[512];
    struct bytes bytes;
    struct event *event = fixture_event(1005, 100);

    flip(dir, 1005);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(repair_with(log, &holes.all[0], 1004, 1, 100), 0);
    tap_equal(repair_with(log, &holes.all[0], 1006, 1, 100), 0);
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 101), 0);
    wrong = holes.all[0];
    wrong.origin = OTHER_ORIGIN;
    tap_equal(repair_with(log, &wrong, 1005, 1, 100), 0);
    record_encode(event, record);
    bytes = bytes_of(record, record_len(event));
    record[50] ^= 1;
    tap_equal(log_repair(log, &holes.all[0], &bytes, 1, NULL), 0);
    tap_equal(fixture_stat(log).corrupt_count, 1);
    tap_equal(fixture_read_all(log).count, 9);

    /* A second time there is no hole any more. */
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 100), 1);
    tap_equal(repair_with(log, &holes.all[0], 1005, 1, 100), 0);
    expect_whole(log, 10);
    event_unref(event);
    fixture_close(log);
}

/* Events of two origins by turns, at places 1 to 20. */
static const char *log_of_two(void)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    for (uint64_t n = 1; n <= 10; n++) {
        fixture_append(log, 1000 + n, 1, 100);
        fixture_put_of(log, OTHER_ORIGIN, 1999 + n, 2000 + n, 100);
    }
    fixture_close(log);
    return dir;
}

TAP_CASE(two_origins_share_a_damaged_stretch)
{
    const char *dir = log_of_two();
    struct log *log;
    struct holes holes;
    struct why why = {0};
    struct vector at;

    flip(dir, 1005);
    flip(dir, 2005);
    flip(dir, 1006);
    flip(dir, 2006);
    log = fixture_open(dir);
    tap_equal(fixture_stat(log).corrupt_count, 4);
    holes = find_holes(log);
    tap_equal(holes.count, 2);
    for (size_t n = 0; n < 2; n++) {
        uint64_t first = holes.all[n].origin == OTHER_ORIGIN ? 2005 : 1005;

        tap_equal(holes.all[n].after, first - 1);
        tap_equal(holes.all[n].until, first + 1);
        tap_equal(repair_with(log, &holes.all[n], first, 2, 100), 2);
    }
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_equal(fixture_stat(log).event_count, 20);
    tap_equal(log_seek_vector_at(log, 10, &at, &why), 0);
    tap_equal(vector_get(&at, FIXTURE_ORIGIN), 1005);
    tap_equal(vector_get(&at, OTHER_ORIGIN), 2005);
    fixture_close(log);
}

/* Its holes take in both places, and neither record says any more which it was:
 * in the other's place, one would leave the other none. */
TAP_CASE(each_goes_where_the_damaged_bytes_are_most_like_it)
{
    const char *dir = log_of_two();
    struct log *log;
    struct holes holes;
    struct why why = {0};
    struct vector at;

    flip_name(dir, 2005);
    flip_name(dir, 1006);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 2);
    for (size_t n = 2; n-- > 0;) { /* not in the order in which they stand */
        tap_equal(repair_with(log, &holes.all[n], holes.all[n].until, 1, 100),
                  1);
    }
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_equal(log_seek_vector_at(log, 10, &at, &why), 0);
    tap_equal(vector_get(&at, FIXTURE_ORIGIN), 1005);
    tap_equal(vector_get(&at, OTHER_ORIGIN), 2005);
    fixture_close(log);
}

/* What comes first of what a peer sends would fit there, too. */
TAP_CASE(a_record_whose_place_has_left_takes_no_others)
{
    const char *dir = fixture_of_ten();
    struct log *log;
    struct holes holes;
    struct why why;

    flip(dir, 1002);
    flip(dir, 1003);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(log_trim(log, 1000, 2, &why), 2);
    tap_equal(repair_with(log, &holes.all[0], 1002, 2, 100), 1);
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_equal(fixture_read_all(log).gaps, 0);
    tap_equal(fixture_read_all(log).count, 8);
    tap_equal(find_holes(log).count, 0);
    fixture_close(log);
}

/* As when it was damaged while it was pending, and stayed behind. */
TAP_CASE(a_record_without_a_place_does_not_take_that_of_another_origin)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct holes holes;

    fixture_put_of(log, OTHER_ORIGIN, 0, 2000, 100);
    fixture_append(log, 1012, 1, 100);
    fixture_close(log);
    flip(dir, 2000);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1011, 1, 100), 0);
    tap_equal(fixture_stat(log).corrupt_count, 1);
    fixture_close(log);
}

/* 1002 is damaged and leaves; so many of another origin stand before 1003. */
static void expect_told(uint64_t between, bool one_is_damaged)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event **others = calloc(between, sizeof(others[0]));
    struct vector low;
    struct why why;

    fixture_append(log, 1001, 2, 100);
    for (uint64_t n = 0; n < between; n++) {
        others[n] = fixture_event(2000 + n, 100);
        others[n]->origin = OTHER_ORIGIN;
    }
    tap_equal(log_append(log, others, between, &why), 0);
    fixture_append(log, 1003, 1, 100);
    fixture_close(log);
    flip(dir, 1002);
    if (one_is_damaged) {
        flip(dir, 2001);
    }
    log = fixture_open(dir);
    tap_equal(log_trim(log, 1000, 2, &why), 2);
    log_seek_low_water(log, bytes_of(NULL, 0), &low);
    tap_equal(vector_get(&low, FIXTURE_ORIGIN), 1002);
    tap_equal(vector_get(&low, OTHER_ORIGIN), 1999);
    fixture_close(log);
    for (uint64_t n = 0; n < between; n++) {
        event_unref(others[n]);
    }
    free(others);
}

TAP_CASE(a_damaged_record_that_leaves_is_told_although_another_stays)
{
    expect_told(3, false);
    expect_told(3, true);
}

TAP_CASE(a_damaged_record_that_leaves_is_told_however_far_the_next_one_is)
{
    expect_told(5000, false);
}

/* In the content, and in each field of the head that identifies the event. */
TAP_CASE(a_damaged_event_moves_with_its_neighbours_and_is_repaired)
{
    static const int offsets[] = {8, -18, -26, -34};

    for (size_t n = 0; n < 8; n++) {
        const char *dir = fixture_of_ten();
        struct event *moved[] = {fixture_event(1008, 100),
                                 fixture_event(1010, 100)};
        struct holes holes;
        struct log *log;

        moved[0]->place = 8;
        moved[1]->place = 10;
        flip_near(dir, "\"1009:", offsets[n / 2]);
        log = fixture_open(dir);
        tap_equal(log_move(log, moved, 2, NULL), 0);
        tap_equal(log_move(log, moved, 2, NULL), 0);
        tap_equal(log_corrupt_next(log, 0, true), 15);
        fixture_append(log, 1011, 1, 100);
        if (n % 2 == 1) {
            fixture_close(log);
            log = fixture_open(dir);
        }
        holes = find_holes(log);
        tap_equal(holes.count, 1);
        tap_equal(repair_with(log, &holes.all[0], 1009, 1, 100), 1);
        expect_whole(log, 11);
        event_unref(moved[0]);
        event_unref(moved[1]);
        fixture_close(log);
    }
}

TAP_CASE(a_damaged_last_event_moves_with_the_earlier_ones)
{
    const char *dir = fixture_of_ten();
    struct event *moved = fixture_event(1009, 100);
    struct log *log = fixture_open(dir);
    struct holes holes;

    tap_equal(log_flush_origins(log, NULL), 0); /* as any trim does */
    fixture_close(log);
    flip(dir, 1010);
    log = fixture_open(dir);
    moved->place = 9;
    tap_equal(log_move(log, &moved, 1, NULL), 0);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1010, 1, 100), 1);
    expect_whole(log, 10);
    event_unref(moved);
    fixture_close(log);
}

/* A move cannot identify a record whose origin and sequence are both damaged.
 */
static void flip_whole_name(const char *dir, uint64_t sequence)
{
    char needle[32];

    snprintf(needle, sizeof(needle), "\"%llu:", (unsigned long long)sequence);
    flip_near(dir, needle, -(int)fixture_channel(sequence).len - 24);
    flip_name(dir, sequence);
}

/* 1009 stays behind when its neighbours move. */
TAP_CASE(an_event_is_not_put_back_before_an_older_one)
{
    const char *dir = fixture_of_ten();
    struct event *pending[] = {fixture_event(1008, 100),
                               fixture_event(1010, 100)};
    const struct hole stale = {.origin = FIXTURE_ORIGIN,
                               .after = 1008,
                               .until = 1009,
                               .after_place = 8,
                               .until_place = 10};
    struct log *log;

    flip_whole_name(dir, 1009);
    log = fixture_open(dir);
    pending[0]->place = 8;
    pending[1]->place = 10;
    tap_equal(log_move(log, pending, 2, NULL), 0);
    tap_equal(find_holes(log).count, 0);
    tap_equal(repair_with(log, &stale, 1009, 1, 100), 0);
    event_unref(pending[0]);
    event_unref(pending[1]);
    fixture_close(log);
}

/* Both were damaged when the log opened, and the later one is put back first.
 */
TAP_CASE(an_event_is_not_put_back_behind_a_later_one)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *pending = fixture_event(1001, 100);
    const struct hole behind = {.origin = FIXTURE_ORIGIN,
                                .after = 1000,
                                .until = 1001,
                                .after_place = 2,
                                .until_place = 4};
    struct holes holes;

    tap_equal(log_append(log, &pending, 1, NULL), 0);
    fixture_append(log, 1002, 1, 100);
    tap_equal(log_append_skip(log, OTHER_ORIGIN, 1, NULL), 0); /* saves all */
    fixture_close(log);
    flip_whole_name(dir, 1002); /* so that it stays behind */
    log = fixture_open(dir);
    tap_equal(log_move(log, &pending, 1, NULL), 0);
    fixture_close(log);
    flip_whole_name(dir, 1002); /* the name is readable again */
    flip(dir, 1002);
    flip(dir, 1001);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(repair_with(log, &holes.all[0], 1002, 1, 100), 1);
    tap_equal(find_holes(log).count, 0);
    tap_equal(repair_with(log, &behind, 1001, 1, 100), 0);
    event_unref(pending);
    fixture_close(log);
}

TAP_CASE(what_was_skipped_is_gone_again_when_damage_beside_it_is_repaired)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct vector has = {0};
    struct holes holes;

    fixture_put_of(log, OTHER_ORIGIN, 0, 1, 50);
    fixture_append(log, 1001, 3, 100);
    tap_equal(log_append_skip(log, OTHER_ORIGIN, 5, NULL), 0);
    fixture_put_of(log, OTHER_ORIGIN, 5, 6, 50);
    fixture_close(log);
    flip(dir, 1002);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(repair_with(log, &holes.all[0], 1002, 1, 100), 1);
    (void)vector_raise(&has, FIXTURE_ORIGIN, 1003);
    (void)vector_raise(&has, OTHER_ORIGIN, 1);
    tap_check(log_check_lacks(log, fixture_channel(2), &has));
    fixture_close(log);
}

TAP_CASE(a_skip_beside_a_damaged_record_is_a_gap_after_a_restart)
{
    for (int round = 0; round < 4; round++) {
        const bool followed = round % 2 == 1;
        const char *dir = fixture_dir();
        struct log *log = fixture_open(dir);
        struct vector has = {0};
        struct event *first = event_new(bytes_text("/other"), bytes_text(""));

        first->origin = OTHER_ORIGIN;
        first->sequence = 1;
        first->gone = round >= 2; /* then the skip raises the low-water mark */
        fixture_put(log, first);
        fixture_append(log, 1001, 3, 100);
        tap_equal(log_append_skip(log, OTHER_ORIGIN, 5, NULL), 0);
        if (followed) {
            fixture_put_of(log, OTHER_ORIGIN, 5, 6, 50);
        }
        fixture_close(log);
        flip(dir, 1002);
        log = fixture_open(dir);
        (void)vector_raise(&has, FIXTURE_ORIGIN, 1001);
        (void)vector_raise(&has, OTHER_ORIGIN, 4);
        tap_check(log_check_lacks(log, fixture_channel(2), &has));
        (void)vector_raise(&has, OTHER_ORIGIN, 5);
        tap_check(!log_check_lacks(log, fixture_channel(2), &has));
        fixture_close(log);
    }
}

TAP_CASE(a_damaged_record_after_a_skip_is_repaired_after_a_restart)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct holes holes;

    tap_equal(log_append_skip(log, FIXTURE_ORIGIN, 1020, NULL), 0);
    fixture_append(log, 1021, 2, 100);
    fixture_close(log);
    flip(dir, 1021);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.all[0].after, 1020);
    tap_equal(repair_with(log, &holes.all[0], 1021, 1, 100), 1);
    fixture_close(log);
}

TAP_CASE(a_skip_does_not_hide_an_event_that_was_repaired)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct vector_entry event = {OTHER_ORIGIN, 2000};
    struct holes holes;

    fixture_put_of(log, OTHER_ORIGIN, 0, 2000, 100);
    tap_equal(log_trim(log, 1000, 1, NULL), 1); /* notes what came last */
    fixture_close(log);
    flip(dir, 2000);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(repair_with(log, &holes.all[0], 2000, 1, 100), 1);
    tap_equal(log_append_skip(log, OTHER_ORIGIN, 2005, NULL), 0);
    tap_equal(log_break_lost_until(log, event), 0);
    event.sequence++;
    tap_equal(log_break_lost_until(log, event), 2005);
    fixture_close(log);
}

TAP_CASE(a_damaged_event_is_gone_only_if_an_earlier_one_moves_past_it)
{
    for (size_t count = 1; count <= 2; count++) {
        const char *dir = fixture_of_ten();
        struct event *moved[] = {fixture_event(1008, 100),
                                 fixture_event(1010, 100)};
        struct vector has = {0};
        struct log *log;

        moved[0]->place = 8;
        moved[1]->place = 10;
        flip_whole_name(dir, 1009);
        log = fixture_open(dir);
        tap_equal(log_move(log, moved + 2 - count, count, NULL), 0);
        (void)vector_raise(&has, FIXTURE_ORIGIN, 1008);
        tap_equal(log_check_lacks(log, fixture_channel(0), &has), count == 2);
        tap_check(count == 2 || log_seek(log, &has) <= 9);
        event_unref(moved[0]);
        event_unref(moved[1]);
        fixture_close(log);
    }
}

TAP_CASE(a_last_event_that_was_shown_is_known_and_put_back)
{
    const char *dir = fixture_of_ten();
    struct log_visible visible = {.place = 10};
    struct log *log = fixture_open(dir);
    struct holes holes;

    (void)vector_raise(&visible.vector, FIXTURE_ORIGIN, 1010);
    log_visible_set(log, &visible);
    tap_equal(log_visible_save(log, NULL), 0);
    fixture_close(log);
    flip_name(dir, 1010);
    log = fixture_open(dir);
    tap_equal(log_seek_last(log, FIXTURE_ORIGIN), 1010);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1010, 1, 100), 1);
    expect_whole(log, 10);
    fixture_close(log);
}

TAP_CASE(a_last_record_that_goes_bad_does_not_wait_for_the_next)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct holes holes;

    flip(dir, 1010);
    tap_equal(fixture_read_all(log).count, 9);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1010, 1, 100), 1);
    expect_whole(log, 10);
    fixture_close(log);
}

TAP_CASE(a_repair_does_not_wait_for_a_last_record_that_no_peer_has)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);
    struct holes holes;

    flip(dir, 1009);
    flip(dir, 1010);
    tap_equal(fixture_read_all(log).count, 8);
    holes = find_holes(log);
    tap_equal(repair_with(log, &holes.all[0], 1009, 1, 100), 1);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1010, 1, 100), 1);
    expect_whole(log, 10);
    fixture_close(log);
}

TAP_CASE(a_key_is_found_again)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *event = event_new_keyed(
        bytes_text("/default/a"), bytes_text("\"needle\""), bytes_text("k"));
    uint8_t record[128];
    struct bytes bytes = bytes_of(record, record_len(event));
    struct holes holes;
    uint64_t origin;
    uint64_t sequence = 0;

    event->origin = FIXTURE_ORIGIN;
    event->sequence = 1001;
    event->predecessor = 1000;
    record_encode(event, record);
    tap_equal(log_append(log, &event, 1, NULL), 0);
    fixture_append(log, 1002, 3, 100);
    fixture_close(log);
    flip_near(dir, "\"needle\"", 2);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(log_repair(log, &holes.all[0], &bytes, 1, NULL), 1);
    tap_equal(
        log_find_key(log, event->channel, event->key, &origin, &sequence, NULL),
        0);
    tap_equal(sequence, 1001);
    event_unref(event);
    fixture_close(log);
}

TAP_CASE(a_long_walk_goes_page_by_page)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct log_hole_walk walk = {0};
    struct hole hole = {0};
    struct why why = {0};
    size_t count = 0;
    unsigned steps = 0;

    fixture_put_of(log, OTHER_ORIGIN, 2000, 2001, 100);
    fixture_put_of(log, OTHER_ORIGIN, 2001, 2002, 100);
    for (uint64_t n = 0; n < 40; n++) {
        fixture_append(log, 10000 + 16 * n, 16, 8000);
    }
    fixture_put_of(log, OTHER_ORIGIN, 2002, 2003, 100);
    fixture_close(log);
    flip(dir, 2002);
    log = fixture_open(dir);
    while (count == 0) {
        tap_check(log_hole_find(log, &walk, &hole, 1, &count, &why) >= 0);
        tap_check(++steps < 100);
    }
    tap_check(steps > 10);
    tap_equal(hole.origin, OTHER_ORIGIN);
    tap_equal(hole.after, 2001);
    tap_equal(hole.until, 2002);
    fixture_close(log);
}

/* What is set aside stays within its bound, the newest of it. */
TAP_CASE(what_is_set_aside_is_bounded)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct holes holes;
    enum { LONG = 900000 };

    for (uint64_t n = 0; n < 12; n++) {
        fixture_append(log, 1001 + n, 1, LONG);
    }
    fixture_close(log);
    for (uint64_t n = 2; n < 12; n++) {
        flip(dir, 1000 + n);
    }
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, &holes.all[0], 1002, 10, LONG), 10);
    expect_whole(log, 12);
    fixture_close(log);
    tap_equal(set_aside_count(dir), 4);
}

/* This node got the event without its mark, from a peer of an older release. */
TAP_CASE(a_repair_that_brings_the_first_end_mark_raises_the_format)
{
    const char *dir = fixture_of_ten();
    struct event *event = fixture_event(1005, 100);
    uint8_t bytes[256];
    const struct bytes record = bytes_of(bytes, record_len(event));
    struct holes holes;
    struct log *log;

    event->end = true;
    record_encode(event, bytes);
    event_unref(event);
    flip(dir, 1005);
    log = fixture_open(dir);
    holes = find_holes(log);
    tap_equal(log_repair(log, &holes.all[0], &record, 1, NULL), 1);
    fixture_close(log);
    log = fixture_open(dir);
    expect_whole(log, 10);
    fixture_close(log);
}

/* The trim keeps 1002 because it may be a value. 1005 has the same channel. */
TAP_CASE(a_repair_deletes_an_ordinary_event_that_a_trim_has_passed)
{
    const struct log_window window = {.name_space = bytes_text("values"),
                                      .channel = {.events_max = INDEX_UNLIMITED,
                                                  .bytes_max = INDEX_UNLIMITED,
                                                  .latest = true},
                                      .age_max_ms = INDEX_UNLIMITED};
    const char *dir = fixture_of_ten();
    struct log_wipe wipe = {0};
    struct holes holes;
    struct log *log;

    flip(dir, 1002);
    log = fixture_open(dir);
    tap_equal(log_window_change(log, &window, 1, 0, NULL), 0);
    tap_check(log_trim(log, 1000, 3, NULL) > 0);
    tap_equal(log->base_end, 3);
    holes = find_holes(log);
    tap_equal(repair_with(log, &holes.all[0], 1002, 1, 100), 1);
    tap_check(log_trim(log, 1000, 3, NULL) > 0);
    tap_check(!index_has(log_index(log), fixture_channel(1002), 2));
    tap_equal(scrubbing_pass(log, &wipe, 0, NULL), 0);
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_check(!scrubbing_finds(dir, "1002:"));
    fixture_close(log);
}

static void evict_one(struct log *log)
{
    uint64_t before = fixture_stat(log).evicted_count;

    log->budget.bytes_max = 1;
    tap_equal(log_trim(log, 0, 1, NULL), 1);
    tap_equal(fixture_stat(log).evicted_count, before + 1);
}

TAP_CASE(an_eviction_keeps_a_damaged_event_that_it_passes_in_the_index)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    /* 1001 is another namespace's. 1002 and 1005 share a channel. */
    fixture_append(log, 1001, 30, 100);
    tap_equal(log_finish(log, NULL), 0);
    tap_check(damage_flip(dir, "\"1002:", 8) > 0);
    evict_one(log);
    evict_one(log);
    tap_check(!index_has(log_index(log), fixture_channel(1005), 5));
    tap_check(index_has(log_index(log), fixture_channel(1002), 2));
    fixture_close(log);
}

TAP_CASE(a_record_with_a_damaged_part_is_repaired)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct holes holes;

    tap_equal(log_flush_split(log), 0);
    fixture_append(log, 1001, 10, 10000);
    fixture_close(log);
    flip(dir, 1004);
    flip_name(dir, 1005);
    log = fixture_open(dir);
    tap_equal(fixture_stat(log).corrupt_count, 2);
    holes = find_holes(log);
    tap_equal(holes.count, 1);
    tap_equal(repair_with(log, holes.all, 1004, 2, 10000), 2);
    expect_whole(log, 10);
    fixture_close(log);
}

TAP_MAIN()
