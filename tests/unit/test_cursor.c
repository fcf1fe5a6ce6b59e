/* SPDX-License-Identifier: Apache-2.0 */
/* Cursors come back as they went out, and nothing else is taken for one. */
#include "proto/appsync/cursor.h"

#include "base/event/event.h"
#include "tests/lib/cursor_check.h"
#include "tests/lib/tap.h"

static struct vector vector_of_three(void)
{
    struct vector v = {0};

    (void)vector_raise(&v, 1, 2);
    (void)vector_raise(&v, 99, UINT64_MAX);
    (void)vector_raise(&v, EVENT_ORIGIN_MAX, 1);
    return v;
}

static struct bytes print(const struct vector *v, struct buffer *out)
{
    buffer_init(out, CURSOR_TEXT_MAX);
    cursor_print(v, out);
    tap_check(!out->overflowed);
    return buffer_view(out);
}

TAP_CASE(what_was_printed_is_read_back)
{
    struct vector v = vector_of_three();
    struct vector back;
    struct buffer text;

    tap_equal(cursor_parse(print(&v, &text), &back), 0);
    tap_check(vector_equal(&v, &back));
    buffer_done(&text);
}

static uint64_t stamp_of(const struct cursor *c, uint64_t process)
{
    for (size_t i = 0; i < c->ended.count; i++) {
        if (c->ended.stamps[i].process == process) {
            return c->ended.stamps[i].stamp;
        }
    }
    return 0;
}

TAP_CASE(stamps_travel_beside_the_vector_and_the_oldest_gives_way)
{
    struct cursor c = {.at = {1, {{8, 9}}}, .ended.incomplete = 1};
    struct buffer text = {.cap = CURSOR_TEXT_MAX};
    struct cursor back;

    for (uint64_t n = 1; n <= CURSOR_ENDED_MAX; n++) {
        cursor_set_stamp(&c.ended, 100 + n, 1000 + n);
    }
    cursor_set_stamp(&c.ended, 103, 0);
    cursor_set_stamp(&c.ended, 104, 2000);
    cursor_check(&c);
    cursor_encode(&c, &text);
    tap_equal(cursor_decode(buffer_view(&text), &back), 0);
    tap_check(back.at.count == 1 && vector_equal(&back.at, &c.at));
    tap_equal(cursor_ended_size(&back.ended), CURSOR_ENDED_MAX - 1);
    tap_equal(back.ended.incomplete, 1);
    tap_equal(stamp_of(&back, 101), 0);
    tap_equal(stamp_of(&back, 102), 1002);
    tap_equal(stamp_of(&back, 103), 0);
    tap_equal(stamp_of(&back, 104), 2000);
    buffer_done(&text);
}

/* Clients keep these entries across upgrades. */
TAP_CASE(each_member_has_its_reserved_origin)
{
    const struct vector entries = {7,
                                   {{1, EVENT_ENGINE_BIT | 1},
                                    {2, EVENT_ENGINE_BIT | 2},
                                    {3, EVENT_ENGINE_BIT | 3},
                                    {0x3ffffffffffff01, EVENT_ENGINE_BIT | 4},
                                    {0x800000000000000, 5},
                                    {0x800000000000001, 6 << 16},
                                    {0x800000000000007, 8}}};
    struct buffer again = {.cap = CURSOR_TEXT_MAX};
    struct buffer text;
    struct cursor c;

    tap_equal(cursor_decode(print(&entries, &text), &c), 0);
    cursor_check(&c);
    tap_equal(c.at.count, 3);
    tap_check(c.checks[0] == 0 && c.checks[1] == 0 && c.checks[2] == 4);
    tap_equal(c.ended.incomplete, 5);
    tap_equal(c.ended.told_ms, 6);
    tap_equal(stamp_of(&c, 7), 8);
    cursor_encode(&c, &again);
    tap_check(bytes_equal(buffer_view(&again), buffer_view(&text)));
    buffer_done(&again);
    buffer_done(&text);
}

/* Clients and resume records hold these entries. */
TAP_CASE(a_snapshot_follows_the_position_with_a_bit_in_its_origins)
{
    const struct vector entries = {4,
                                   {{8, 1},
                                    {0x400000000000000, 2},
                                    {0x400000000000008, 3},
                                    {0x800000000000000, 5}}};
    struct buffer again = {.cap = CURSOR_TEXT_MAX};
    struct buffer text;
    struct cursor c;

    tap_equal(cursor_decode(print(&entries, &text), &c), 0);
    cursor_check(&c);
    tap_check(c.at.count == 1 && vector_get(&c.at, 8) == 1);
    tap_equal(c.snapshot.count, 2);
    tap_equal(vector_get(&c.snapshot, VECTOR_FLOOR), 2);
    tap_equal(vector_get(&c.snapshot, 8), 3);
    cursor_encode(&c, &again);
    tap_check(bytes_equal(buffer_view(&again), buffer_view(&text)));
    buffer_done(&again);
    buffer_done(&text);
}

TAP_CASE(a_snapshot_gives_up_the_room_that_its_position_needs)
{
    struct vector at = {0};
    struct vector list;
    struct vector snapshot;

    for (uint64_t origin = 1; origin < VECTOR_ORIGINS_MAX; origin++) {
        (void)vector_set(&at, origin, 7);
    }
    cursor_join(&at, &at, &list);
    cursor_split(&list, &snapshot);
    tap_check(vector_equal(&list, &at));
    tap_check(snapshot.count == 1 && vector_get(&snapshot, 1) == 7);
}

TAP_CASE(nothing_seen_is_a_cursor_too)
{
    struct vector v = {0};
    struct vector back = vector_of_three();
    struct buffer text;

    tap_equal(cursor_parse(print(&v, &text), &back), 0);
    tap_equal(back.count, 0);
    buffer_done(&text);
}

TAP_CASE(a_floor_and_what_is_below_it_come_back)
{
    struct vector v = vector_of_three();
    struct vector back;
    struct buffer text;

    (void)vector_raise(&v, VECTOR_FLOOR, 50);
    tap_equal(cursor_parse(print(&v, &text), &back), 0);
    tap_equal(back.count, 4);
    tap_equal(vector_get(&back, 1), 2);
    tap_equal(vector_get(&back, 3), 50);
    buffer_done(&text);
}

TAP_CASE(the_largest_fits)
{
    struct vector v = {0};
    struct vector back;
    struct buffer text;

    for (uint64_t i = 0; i < VECTOR_ORIGINS_MAX; i++) {
        (void)vector_raise(&v, EVENT_ORIGIN_MAX - i, UINT64_MAX - i);
    }
    tap_equal(print(&v, &text).len, CURSOR_TEXT_MAX);
    tap_equal(cursor_parse(buffer_view(&text), &back), 0);
    tap_check(vector_equal(&v, &back));
    buffer_done(&text);
}

TAP_CASE(a_text_has_only_characters_that_a_url_may_hold)
{
    struct vector v = vector_of_three();
    struct buffer text;
    struct bytes view = print(&v, &text);

    for (size_t i = 0; i < view.len; i++) {
        uint8_t c = view.data[i];

        tap_check((c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') ||
                  (c >= 'a' && c <= 'z') || c == '-' || c == '_');
    }
    buffer_done(&text);
}

TAP_CASE(every_change_of_one_character_is_noticed)
{
    struct vector v = vector_of_three();
    struct vector back;
    struct buffer text;

    (void)print(&v, &text);
    for (size_t i = 0; i < text.len; i++) {
        uint8_t before = text.data[i];

        text.data[i] = before == 'A' ? 'B' : 'A';
        tap_check(cursor_parse(buffer_view(&text), &back) != 0);
        text.data[i] = before;
    }
    buffer_done(&text);
}

TAP_CASE(every_shorter_and_longer_text_is_refused)
{
    struct vector v = vector_of_three();
    struct vector back;
    struct buffer text;
    struct bytes view = print(&v, &text);

    for (size_t len = 0; len < view.len; len++) {
        tap_check(cursor_parse(bytes_of(view.data, len), &back) != 0);
    }
    text.cap += 8;
    buffer_text(&text, "AAAA");
    tap_equal(cursor_parse(buffer_view(&text), &back), RC_MALFORMED);
    buffer_done(&text);
}

TAP_CASE(words_are_no_cursor)
{
    static const char *const texts[] = {"", "now", "0", "%00", "-----", "null"};
    struct vector back;

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        tap_equal(cursor_parse(bytes_text(texts[i]), &back), RC_MALFORMED);
    }
}

TAP_MAIN()
