/* SPDX-License-Identifier: Apache-2.0 */
/* What is on disk and not to be seen yet, and what takes new places. */
#include "base/event/event.h"
#include "base/event/vector.h"
#include "storage/log/log.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_window.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

#define OTHER (FIXTURE_ORIGIN ^ 1)

static struct event *event_of(uint64_t origin, uint64_t sequence)
{
    struct event *event = fixture_event(sequence, 30);

    event->origin = origin;
    return event;
}

static void append(struct log *log, struct event *event)
{
    struct why why;

    tap_equal(log_append(log, &event, 1, &why), 0);
}

static struct log_visible visible(struct log *log)
{
    struct log_visible ret;

    log_visible_now(log, &ret);
    return ret;
}

static void hide_after(struct log *log, uint64_t place, uint64_t sequence)
{
    struct log_visible s = {.place = place};

    (void)vector_raise(&s.vector, FIXTURE_ORIGIN, sequence);
    log_visible_set(log, &s);
}

TAP_CASE(log_shows_everything_unless_it_is_told_otherwise)
{
    struct log *log = fixture_open(fixture_dir());
    struct log_visible s;

    fixture_append(log, 1, 5, 30);
    s = visible(log);
    tap_check(s.all);
    tap_equal(s.place, 5);
    tap_equal(vector_get(&s.vector, FIXTURE_ORIGIN), 5);
    tap_check(log_visible_covers(&s, 99, 99, 99));
    fixture_close(log);
}

TAP_CASE(log_hides_by_place_and_by_sequence)
{
    struct log *log = fixture_open(fixture_dir());
    struct log_visible s;

    fixture_append(log, 1, 5, 30);
    hide_after(log, 4, 3);
    s = visible(log);
    tap_check(log_visible_covers(&s, 3, FIXTURE_ORIGIN, 3));
    tap_check(!log_visible_covers(&s, 4, FIXTURE_ORIGIN, 4));
    tap_check(!log_visible_covers(&s, 5, FIXTURE_ORIGIN, 3));
    tap_check(!log_visible_covers(&s, 1, OTHER, 1));
    fixture_close(log);
}

/* At their own node, a start shows the fixture's events: they need no copies.
 */
static struct log *open_as_peer(const char *dir)
{
    struct log_options options = fixture_options(dir);

    options.new_origin += 8;
    return fixture_open_with(&options);
}

TAP_CASE(log_hides_again_after_a_start_what_was_pending_at_the_last_append)
{
    const char *dir = fixture_dir();
    struct log *log = open_as_peer(dir);
    struct log_visible s;

    fixture_append(log, 1, 2, 30);
    hide_after(log, 2, 2);
    fixture_append(log, 3, 2, 30);
    fixture_close(log);
    log = fixture_open(dir);
    s = visible(log);
    tap_check(!s.all);
    tap_equal(vector_get(&s.vector, FIXTURE_ORIGIN), 2);
    tap_equal(s.place, 4);

    log_visible_set(log, &(struct log_visible){.all = true});
    fixture_append(log, 5, 1, 30);
    fixture_close(log);
    log = fixture_open(dir);
    tap_check(visible(log).all);
    fixture_close(log);
}

TAP_CASE(log_shows_after_a_start_what_was_seen_when_that_was_saved)
{
    const char *dir = fixture_dir();
    struct log *log = open_as_peer(dir);
    struct log_visible s;

    hide_after(log, 0, 0);
    fixture_append(log, 1, 4, 30);
    hide_after(log, 3, 3);
    tap_equal(log_visible_save(log, NULL), 0);
    fixture_close(log);
    log = fixture_open(dir);
    s = visible(log);
    tap_equal(vector_get(&s.vector, FIXTURE_ORIGIN), 3);

    log_visible_set(log, &(struct log_visible){.all = true});
    tap_equal(log_visible_save(log, NULL), 0);
    fixture_close(log);
    log = fixture_open(dir);
    tap_check(visible(log).all);
    fixture_close(log);
}

static bool note_place(uint64_t place,
                       const struct record *record,
                       void *context)
{
    uint64_t *places = context;

    places[record->origin == FIXTURE_ORIGIN ? record->sequence : 0] = place;
    return true;
}

/* Three of one origin with one of another between them. */
static struct log *mixed(const char *dir, struct event *ret[3])
{
    struct log *log = fixture_open(dir);
    struct event *other = event_of(OTHER, 7);

    for (uint64_t n = 0; n < 3; n++) {
        ret[n] = event_of(FIXTURE_ORIGIN, n + 1);
        append(log, ret[n]);
        if (n == 0) {
            append(log, other);
        }
    }
    event_unref(other);
    return log;
}

static void places_are(struct log *log, uint64_t two, uint64_t three)
{
    uint64_t places[4] = {0};
    uint64_t of_channel[8];
    struct why why;
    struct vector v;

    tap_equal(log_read(log, 1, LOG_PAGE_BYTES_MAX, note_place, places, &why),
              0);
    tap_equal(places[0], 2);
    tap_equal(places[1], 1);
    tap_equal(places[2], two);
    tap_equal(places[3], three);
    for (uint64_t n = 1; n <= 3; n++) {
        size_t count = index_after(
            log_index(log), fixture_channel(n), places[n] - 1, of_channel, 8);

        tap_check(count > 0);
        tap_equal(of_channel[0], places[n]);
    }
    tap_equal(index_count(log_index(log)), 4);
    tap_equal(log_seek_vector_at(log, 4, &v, &why), 0);
    tap_equal(vector_get(&v, OTHER), 7);
    tap_equal(fixture_stat(log).last_place, three);
}

TAP_CASE(log_moves_events_to_the_end)
{
    const char *dir = fixture_dir();
    struct event *events[3];
    struct log *log = mixed(dir, events);
    struct vector after = {0};
    struct why why;

    places_are(log, 3, 4);
    tap_equal(log_move(log, events + 1, 2, &why), 0);
    tap_equal(events[1]->place, 5);
    tap_equal(events[2]->place, 6);
    places_are(log, 5, 6);
    (void)vector_raise(&after, FIXTURE_ORIGIN, 1);
    (void)vector_raise(&after, OTHER, 7);
    tap_check(log_seek(log, &after) <= 5);
    (void)vector_raise(&after, FIXTURE_ORIGIN, 2);
    tap_check(log_seek(log, &after) <= 6);
    fixture_close(log);
    log = fixture_open(dir);
    places_are(log, 5, 6);
    tap_equal(log_seek_last(log, FIXTURE_ORIGIN), 3);
    for (int n = 0; n < 3; n++) {
        event_unref(events[n]);
    }
    fixture_close(log);
}

/* They waited for so long that the window went over them. */
TAP_CASE(log_moves_what_was_trimmed_and_it_is_no_longer_gone)
{
    struct event *events[3];
    struct log *log = mixed(fixture_dir(), events);
    struct vector has = {0};
    struct why why;

    tap_check(vector_raise(&has, OTHER, 7));
    tap_equal(log_trim(log, 1, 4, &why), 4);
    tap_check(log_check_lacks(log, bytes_of(NULL, 0), &has));
    tap_equal(log_move(log, events + 1, 2, &why), 0);
    tap_check(log_check_lacks(log, bytes_of(NULL, 0), &has));
    tap_check(vector_raise(&has, FIXTURE_ORIGIN, 1));
    tap_check(!log_check_lacks(log, bytes_of(NULL, 0), &has));
    for (int n = 0; n < 3; n++) {
        event_unref(events[n]);
    }
    fixture_close(log);
}

/* Who goes on from the event that was moved no longer comes by the damage. */
TAP_CASE(log_move_past_a_damaged_last_event_counts_that_as_gone)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *pending = event_of(OTHER, 1);
    struct event *last =
        event_new(bytes_text("/default/a"), bytes_text("\"the last\""));
    struct vector has = {0};

    last->origin = OTHER;
    last->sequence = 2;
    last->predecessor = 1;
    fixture_append(log, 1, 1, 30);
    append(log, pending);
    append(log, last);
    tap_equal(log_trim(log, 1, 1, NULL), 1); /* which saves what was had */
    fixture_close(log);
    /* Its origin and sequence, so that the move cannot identify it. */
    tap_check(damage_flip(dir, "/default/a\"the last", -24) > 0);
    tap_check(damage_flip(dir, "/default/a\"the last", -16) > 0);
    log = fixture_open(dir);
    tap_check(vector_raise(&has, FIXTURE_ORIGIN, 1));
    tap_check(vector_raise(&has, OTHER, 1));
    tap_check(log_seek(log, &has) <= last->place);
    tap_check(!log_check_lacks(log, last->channel, &has));
    tap_equal(log_move(log, &pending, 1, NULL), 0);
    tap_check(log_check_lacks(log, last->channel, &has));
    event_unref(pending);
    event_unref(last);
    fixture_close(log);
}

TAP_CASE(log_move_keeps_what_is_reserved_on_disk)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *event = event_of(FIXTURE_ORIGIN, 1);
    struct why why;

    append(log, event);
    log_reserve(log, 1000);
    tap_equal(log_move(log, &event, 1, &why), 0);
    tap_equal(fixture_stat(log).reserved, 1000);
    fixture_close(log);
    log = fixture_open(dir);
    tap_equal(fixture_stat(log).reserved, 1000);
    event_unref(event);
    fixture_close(log);
}

TAP_CASE(log_moves_an_event_with_its_key)
{
    struct log *log = fixture_open(fixture_dir());
    struct event *event = event_new_keyed(
        bytes_text("/default/a"), bytes_text("1"), bytes_text("key"));
    uint64_t origin;
    uint64_t sequence;
    struct why why;

    event->origin = FIXTURE_ORIGIN;
    event->sequence = 8;
    append(log, event);
    tap_equal(log_move(log, &event, 1, &why), 0);
    tap_equal(event->place, 2);
    tap_equal(
        log_find_key(log, event->channel, event->key, &origin, &sequence, &why),
        0);
    tap_equal(sequence, 8);
    event_unref(event);
    fixture_close(log);
}

/* Of the other origin, up to 50 is missing; also after a restart. Closes it. */
static void misses_up_to_50(const char *dir, struct log *log, uint64_t last)
{
    struct vector low;

    for (int round = 0; round < 2; round++) {
        tap_equal(log_seek_last(log, OTHER), last);
        log_seek_low_water(log, bytes_of(NULL, 0), &low);
        tap_equal(vector_get(&low, OTHER), 50);
        tap_equal(vector_get(&low, FIXTURE_ORIGIN), 0);
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

TAP_CASE(log_skips_what_nobody_has)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct why why;

    fixture_append(log, 1, 3, 30);
    tap_equal(log_append_skip(log, OTHER, 50, &why), 0);
    misses_up_to_50(dir, log, 50);
}

TAP_MAIN()
