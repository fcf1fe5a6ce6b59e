/* SPDX-License-Identifier: Apache-2.0 */
/* What the log knows of the time before a channel's first retained event. */
#include "storage/log/log_parts.h"
#include "storage/log/log_start.h"
#include "storage/log/log_visible.h"
#include "tests/lib/log_meta.h"
#include "tests/lib/log_scrubbing.h"

#define STEP ((size_t)4096) /* events of one trim */
#define PEER UINT64_C(0x4560)
#define PARTITION UINT64_C(0x7890)

/* The event at place N has the time N. */
static struct event *event_at(uint64_t place, const char *channel, bool end)
{
    struct event *event = event_new(bytes_text(channel), bytes_text("1"));

    event->origin = FIXTURE_ORIGIN;
    event->sequence = place << 16;
    event->predecessor = (place - 1) << 16;
    event->end = end;
    return event;
}

static uint64_t next_place(struct log *log)
{
    return fixture_stat(log).last_place + 1;
}

static uint64_t put(struct log *log, const char *channel, bool end)
{
    uint64_t place = next_place(log);

    fixture_put(log, event_at(place, channel, end));
    return place;
}

/* One event for each of so many new channels. */
static void flood(struct log *log, size_t count, size_t len)
{
    enum { BATCH = 512 };
    static char content[1024];
    struct event *events[BATCH];

    memset(content, '1', sizeof(content));
    for (size_t done = 0; done < count; done += BATCH) {
        uint64_t place = next_place(log);

        for (size_t n = 0; n < BATCH; n++, place++) {
            char name[40];

            snprintf(name, sizeof(name), "/a/%llu", (unsigned long long)place);
            events[n] = event_new(bytes_text(name), bytes_of(content, len));
            events[n]->origin = FIXTURE_ORIGIN;
            events[n]->sequence = place << 16;
            events[n]->predecessor = (place - 1) << 16;
        }
        tap_equal(log_append(log, events, BATCH, NULL), 0);
        for (size_t n = 0; n < BATCH; n++) {
            event_unref(events[n]);
        }
    }
}

static void trim_before(struct log *log, uint64_t place)
{
    int count;

    do {
        count = log_trim(log, place, STEP, NULL);
        tap_check(count >= 0);
    } while (count > 0);
}

static struct channel_start start_of(struct log *log, const char *channel)
{
    struct channel_start start;
    struct vector origins;

    log_seek_vector(log, &origins);
    tap_equal(log_start_find(log,
                             bytes_text(channel),
                             next_place(log) - 1,
                             &origins,
                             &start,
                             NULL),
              0);
    return start;
}

static void expect(struct log *log,
                   const char *channel,
                   bool earlier,
                   bool open)
{
    struct channel_start start = start_of(log, channel);

    tap_equal(start.earlier, earlier);
    tap_equal(start.open, open);
    tap_equal(start.unread_ms, 0);
}

/* With another seed, as after a real restart. */
static struct log *reopen(struct log *log, struct log_options *options)
{
    log_close(log);
    options->index_seed++;
    return fixture_open_with(options);
}

static void put_beginnings(struct log *log)
{
    put(log, "/a/cut", false);
    put(log, "/a/paused", false);
    put(log, "/a/reused", false);
    put(log, "/a/reused", true);
    put(log, "/a/gone", true);
}

static void put_rests(struct log *log)
{
    put(log, "/a/cut", true);
    put(log, "/a/reused", true);
    put(log, "/a/whole", true);
}

static void expect_each(struct log *log)
{
    expect(log, "/a/cut", true, true);
    expect(log, "/a/paused", true, true);
    expect(log, "/a/reused", true, false);
    expect(log, "/a/gone", true, false);
    expect(log, "/a/whole", false, false);
    expect(log, "/a/new", false, false);
    tap_equal(start_of(log, "/a/gone").first_ms, 0);
    tap_check(start_of(log, "/a/cut").first_ms > 0);
}

TAP_CASE(trimmed_beginnings_are_known_after_a_restart)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log = fixture_open_with(&options);
    uint64_t rest;

    put_beginnings(log);
    rest = next_place(log);
    put_rests(log);
    trim_before(log, rest);
    expect_each(log);
    log = reopen(log, &options);
    expect_each(log);
    fixture_close(log);
}

TAP_CASE(a_pending_end_that_returns_still_lacks_its_beginning)
{
    const uint64_t origin = event_origin_of(PEER, 2);
    struct log_visible visible = {
        .place = 1, .vector = {.count = 1, .entries = {{origin, 1 << 16}}}};
    struct log *log = fixture_open(fixture_dir());
    struct event *events[] = {event_at(1, "/a/cut", false),
                              event_at(2, "/a/cut", true)};

    events[0]->origin = events[1]->origin = origin;
    tap_equal(log_append(log, events, 2, NULL), 0);
    log_visible_set(log, &visible);
    trim_before(log, UINT64_MAX);
    tap_equal(log_move(log, events + 1, 1, NULL), 0);
    visible.place = 3;
    tap_check(vector_raise(&visible.vector, origin, events[1]->sequence));
    log_visible_set(log, &visible);
    expect(log, "/a/cut", true, true);
    event_unref(events[0]);
    event_unref(events[1]);
    fixture_close(log);
}

TAP_CASE(evicted_beginnings_are_known_after_a_restart)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log;

    options.bytes_max = LOG_BYTES_MIN;
    log = fixture_open_with(&options);
    put(log, "/quiet/head", true);
    put_beginnings(log);
    for (size_t n = 0; n < 4; n++) {
        flood(log, 512, 1000);
        trim_before(log, 0);
    }
    put_rests(log);
    tap_equal(start_of(log, "/quiet/head").first_ms, 1);
    expect_each(log);
    log = reopen(log, &options);
    expect_each(log);
    fixture_close(log);
}

TAP_CASE(only_channels_without_events_are_forgotten)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log = fixture_open_with(&options);
    struct log_wipe wipe = {0};
    uint64_t rest;

    put(log, "/a/cut", false);
    put(log, "/a/old", false);
    flood(log, LOSS_TABLE_UNPINNED_MAX + 2 * STEP, 1);
    put(log, "/a/paused", false);
    flood(log, 1000, 1);
    rest = put(log, "/a/cut", true);
    trim_before(log, 3);
    log = reopen(log, &options);
    trim_before(log, rest);
    (void)scrubbing_pass(log, &wipe, 0, NULL);
    log = reopen(log, &options);
    expect(log, "/a/cut", true, true);
    expect(log, "/a/paused", true, true);
    expect(log, "/a/old", false, false);
    tap_check(log->losses.table.streams.count <=
              LOSS_TABLE_UNPINNED_MAX + STEP + 1);
    fixture_close(log);
}

TAP_CASE(what_an_older_release_has_trimmed_is_unread)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log = fixture_open_with(&options);
    uint64_t rest;

    put_beginnings(log);
    rest = next_place(log);
    put_rests(log);
    trim_before(log, rest);
    log_close(log);
    set_meta(options.dir, "removed", NULL, 0);
    log = fixture_open_with(&options);
    tap_equal(start_of(log, "/a/cut").unread_ms, rest - 1);

    /* Its own trims add nothing to that. */
    trim_before(log, rest + 1);
    log = reopen(log, &options);
    tap_equal(start_of(log, "/a/whole").unread_ms, rest - 1);
    fixture_close(log);
}

TAP_CASE(what_peers_had_deleted_is_unread_in_its_namespaces)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log = fixture_open_with(&options);
    struct event *stand_in = event_new(bytes_text("/b"), bytes_of(NULL, 0));

    tap_equal(log_append_skip(log, PEER, 50 << 16, NULL), 0);
    stand_in->gone = true;
    stand_in->origin = PEER;
    stand_in->predecessor = 50 << 16;
    stand_in->sequence = 70 << 16;
    fixture_put(log, stand_in);
    for (size_t run = 0; run < 2; run++) {
        tap_equal(start_of(log, "/a/x").unread_ms, 50);
        tap_equal(start_of(log, "/b/x").unread_ms, 70);
        log = reopen(log, &options);
    }
    fixture_close(log);
}

static void put_record(struct log *log,
                       const char *channel,
                       uint64_t number,
                       uint64_t time_ms)
{
    struct event *event = event_at(1, channel, false);

    event->origin = PARTITION;
    event->sequence = event_engine_sequence(0, number);
    event->predecessor = event->sequence - 1;
    event->time_ms = time_ms;
    event->gone = time_ms == 0;
    event->content.len = event->gone ? 0 : event->content.len;
    fixture_put(log, event);
}

TAP_CASE(unread_records_of_an_engine_are_no_later_than_the_next_one)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log = fixture_open_with(&options);

    log_window_now(log, (struct moment){.wall_ms = 900000, .mono_ms = 1});
    tap_equal(
        log_append_skip(log, PARTITION, event_engine_sequence(0, 9), NULL), 0);
    log = reopen(log, &options);
    log_window_now(log, (struct moment){.wall_ms = 900000, .mono_ms = 1});
    tap_check(start_of(log, "/a/x").unread_ms >= 900000);
    put_record(log, "/a/x", 10, 1000);
    tap_equal(start_of(log, "/a/x").unread_ms, 1000);

    /* A later loss is not the beginning of an earlier stream. */
    put_record(log, EVENT_GONE_EPOCH, 11, 0);
    put_record(log, "/a/y", 12, 5000);
    tap_equal(start_of(log, "/a/x").unread_ms, 1000);
    tap_equal(start_of(log, "/a/y").unread_ms, 5000);
    fixture_close(log);
}

TAP_MAIN()
