/* SPDX-License-Identifier: Apache-2.0 */
/* Events of a real log by their names, and why others are not there. */
#include "src/io/log/log_locate.h"

#include "tests/lib/log_fixture.h"

#define OTHER_ORIGIN UINT64_C(0x4560)

static struct event_location locate(struct log *log,
                                    uint64_t origin,
                                    uint64_t sequence)
{
    struct event_location location;

    log_locate(log, (struct vector_entry){origin, sequence}, &location);
    return location;
}

static enum event_location_state state(struct log *log, uint64_t sequence)
{
    return locate(log, FIXTURE_ORIGIN, sequence).state;
}

static struct log *log_of_ten(void)
{
    struct log *log = fixture_open(fixture_dir());

    fixture_append(log, 1, 10, 40);
    return log;
}

TAP_CASE(every_event_of_two_interleaved_origins_is_found)
{
    struct log *log = fixture_open(fixture_dir());

    for (uint64_t n = 0; n < 12; n++) {
        fixture_append(log, 1 + n * 50, 50, 6000);
        fixture_put_of(log, OTHER_ORIGIN, n * 10, n * 10 + 10, 40);
    }
    for (uint64_t sequence = 1; sequence <= 600; sequence++) {
        struct event_location l = locate(log, FIXTURE_ORIGIN, sequence);

        tap_equal(l.state, EVENT_LOCATION_RETAINED);
        tap_equal(l.place, sequence + (sequence - 1) / 50);
        tap_equal(l.bytes, 6000);
        tap_check(bytes_equal(bytes_of(l.channel, l.channel_len),
                              fixture_channel(sequence)));
    }
    for (uint64_t sequence = 1; sequence <= 120; sequence++) {
        tap_equal(locate(log, OTHER_ORIGIN, sequence).state,
                  sequence % 10 == 0 ? EVENT_LOCATION_RETAINED
                                     : EVENT_LOCATION_ABSENT);
    }
    tap_equal(state(log, 601), EVENT_LOCATION_AHEAD);
    tap_equal(state(log, 0), EVENT_LOCATION_FOREIGN);
    tap_equal(locate(log, 0x9990, 1).state, EVENT_LOCATION_FOREIGN);
    tap_equal(locate(log, VECTOR_FLOOR, 1).state, EVENT_LOCATION_FOREIGN);
    fixture_close(log);
}

TAP_CASE(an_event_that_is_not_visible_is_pending)
{
    struct log *log = log_of_ten();
    struct log_visible visible = {.place = 5};

    tap_check(vector_raise(&visible.vector, FIXTURE_ORIGIN, 5));
    log_visible_set(log, &visible);
    tap_equal(state(log, 5), EVENT_LOCATION_RETAINED);
    tap_equal(state(log, 6), EVENT_LOCATION_PENDING);
    fixture_close(log);
}

TAP_CASE(trimmed_and_skipped_events_are_not_said_to_be_absent)
{
    struct log *log = fixture_open_small(fixture_dir());
    uint64_t first;
    struct why why;

    for (uint64_t n = 0; n < 10; n++) {
        fixture_append(log, 1 + n * 50, 50, 3000);
        (void)fixture_trim_all(log, 0);
    }
    first = fixture_stat(log).first_place;
    tap_check(first > 1);
    tap_equal(state(log, first - 1), EVENT_LOCATION_TRIMMED);
    tap_equal(state(log, 500), EVENT_LOCATION_RETAINED);
    tap_equal(log_append_skip(log, OTHER_ORIGIN, 7, &why), 0);
    tap_equal(locate(log, OTHER_ORIGIN, 7).state, EVENT_LOCATION_TRIMMED);
    tap_equal(locate(log, OTHER_ORIGIN, 8).state, EVENT_LOCATION_AHEAD);
    fixture_close(log);
}

TAP_CASE(a_stand_in_covers_the_sequences_behind_its_predecessor)
{
    struct log *log = log_of_ten();
    struct event *gone = event_new(bytes_text("/default"), bytes_of(NULL, 0));

    gone->gone = true;
    gone->origin = FIXTURE_ORIGIN;
    gone->predecessor = 10;
    gone->sequence = 20;
    fixture_put(log, gone);
    tap_equal(state(log, 10), EVENT_LOCATION_RETAINED);
    tap_equal(state(log, 11), EVENT_LOCATION_EVICTED);
    tap_equal(state(log, 20), EVENT_LOCATION_EVICTED);
    fixture_close(log);
}

static void put_keyed(struct log *log, uint64_t origin)
{
    struct event *event = event_new_keyed(
        bytes_text("/default/a"), bytes_text("1"), bytes_text("key"));

    event->origin = origin;
    event->sequence = 5;
    fixture_put(log, event);
}

TAP_CASE(a_duplicate_names_the_event_that_readers_get)
{
    struct log *log = fixture_open(fixture_dir());
    struct event_location l;

    put_keyed(log, FIXTURE_ORIGIN);
    put_keyed(log, OTHER_ORIGIN);
    l = locate(log, FIXTURE_ORIGIN, 5);
    tap_check(l.keyed && !l.duplicate);
    l = locate(log, OTHER_ORIGIN, 5);
    tap_check(l.keyed && l.duplicate);
    tap_equal(l.first.origin, FIXTURE_ORIGIN);
    fixture_close(log);
}

TAP_MAIN()
