/* SPDX-License-Identifier: Apache-2.0 */
/* The surveys of GET /channels and the search of GET /explain, in a shard with
 * a real log and a clock that the test sets. */
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/usage_lookup.h"
#include "src/node/monitor/explain/explain_topic.h"
#include "src/node/monitor/inspect/channel_list.h"
#include "src/node/monitor/inspect/channel_rate.h"
#include "src/node/shard/timers.h"
#include "src/node/survey/survey_keys.h"
#include "storage/index/index_channel.h"
#include "storage/index/index_usage.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/shard_world.h"

#include <inttypes.h>

#define T0 SHARD_WORLD_WALL_MS

static struct shard_world *w;
static struct log *the_log;
static struct buffer result;
static uint64_t sequence;
static size_t steps;

static void begin(const struct log_window *window)
{
    struct log_options options = fixture_options(fixture_dir());

    options.windows = window;
    options.window_count = window != NULL;
    the_log = fixture_open_with(&options);
    w = shard_world_over(the_log);
    buffer_init(&result, SURVEY_PART_BYTES_MAX);
    sequence = 0;
}

static void end(void)
{
    buffer_done(&result);
    shard_world_free(w);
    fixture_close(the_log);
}

static void set_time(uint64_t ms)
{
    w->shard->now = (struct moment){.wall_ms = ms, .mono_ms = ms - T0 + 1};
    log_window_now(the_log, w->shard->now);
}

struct traffic {
    const char *prefix;
    size_t channels;
    size_t count;
    size_t bytes;
    uint64_t ms; /* the events' own time */
};

static void append(struct traffic t)
{
    static char content[1000];
    struct event *events[FIXTURE_BATCH_MAX];
    size_t count = 0;

    for (size_t n = 0; n < t.count; n++) {
        char name[CHANNEL_NAME_BYTES_MAX];
        struct event *e;

        (void)snprintf(name, sizeof(name), "%s%05zu", t.prefix, n % t.channels);
        e = event_new(bytes_text(name), bytes_of(content, t.bytes));
        e->origin = FIXTURE_ORIGIN;
        e->predecessor = sequence;
        e->sequence = sequence = event_sequence_next(sequence, t.ms);
        events[count++] = e;
        if (count == FIXTURE_BATCH_MAX || n + 1 == t.count) {
            tap_equal(log_append(the_log, events, count, NULL), 0);
            while (count > 0) {
                event_unref(events[--count]);
            }
        }
    }
}

/* The shard's part, merged with that of an equal node. */
static void survey(const struct survey_topic *topic, const char *question)
{
    struct survey_part part = {.topic = topic,
                               .question = bytes_text(question),
                               .state = alloc_zero(topic->state_bytes)};

    buffer_init(&part.out, SURVEY_PART_BYTES_MAX);
    for (steps = 1; !topic->step(w->shard, &part); steps++) {
    }
    tap_check(!part.out.overflowed && json_valid(buffer_view(&part.out)));
    buffer_clear(&result);
    topic->merge(
        part.question,
        (struct bytes[]){buffer_view(&part.out), buffer_view(&part.out)},
        2,
        &result);
    tap_check(!result.overflowed && json_valid(buffer_view(&result)));
    topic->release(part.state);
    free(part.state);
    buffer_done(&part.out);
}

static void expect(const char *path, const char *value)
{
    struct bytes got = json_value_at(buffer_view(&result), path);

    tap_equal_text(got, value);
}

TAP_CASE(many_channels_are_listed_in_many_steps)
{
    begin(NULL);
    append((struct traffic){"/a/", 10000, 10000, 1, T0});
    survey(&channel_list_topic, "{\"limit\":2,\"after\":\"/a/00041\"}");
    tap_check(steps > 10000 / INDEX_USAGE_STEP_SLOTS);
    expect("items",
           "[{\"key\":\"/a/00042\",\"n\":[0,0,1,49,0,1,49,1700000000000]},"
           "{\"key\":\"/a/00043\",\"n\":[0,0,1,49,0,1,49,1700000000000]}]");
    expect("next", "\"/a/00043\"");
    expect("most.stored", "10000");
    end();
}

/* A page of 100 channels after the one with this number. */
static void page_after(size_t number)
{
    char question[64];

    (void)snprintf(question,
                   sizeof(question),
                   "{\"limit\":100,\"after\":\"/a/%05zu\"}",
                   number);
    survey(&channel_list_topic, question);
}

static void expect_next(size_t number)
{
    char next[32];

    (void)snprintf(next, sizeof(next), "\"/a/%05zu\"", number);
    expect("next", next);
}

TAP_CASE(only_the_first_two_pages_of_each_list_scan_the_channels)
{
    enum { COUNT = 10000, SCAN = COUNT / INDEX_USAGE_STEP_SLOTS, LEAD = 5 };

    begin(NULL);
    append((struct traffic){"/a/", COUNT, COUNT, 1, T0});
    for (size_t page = 0; page < COUNT / 100 - 1; page++) {
        page_after(100 * page);
        tap_equal(steps > SCAN, page < 2);
        expect_next(100 * page + 100);
        expect("most.stored", "10000");
        if (page >= LEAD) {
            page_after(100 * (page - LEAD));
            tap_equal(steps > SCAN, page - LEAD < 2);
            expect_next(100 * (page - LEAD) + 100);
        }
    }
    end();
}

TAP_CASE(a_repeated_page_a_new_list_and_a_pause_each_scan_again)
{
    begin(NULL);
    set_time(T0);
    append((struct traffic){"/a/", 500, 500, 1, T0});
    page_after(0);
    page_after(100);
    append((struct traffic){"/b/", 1, 1, 1, T0});
    page_after(200);
    expect("most.stored", "500");
    page_after(200);
    expect("most.stored", "501");

    append((struct traffic){"/c/", 1, 1, 1, T0});
    survey(&channel_list_topic, "{}");
    page_after(300);
    expect("most.stored", "502");

    tap_check(timers_due_ms(w->shard) <= 1 + SURVEY_KEYS_IDLE_MS);
    set_time(T0 + SURVEY_KEYS_IDLE_MS - 1);
    survey_keys_tick(w->shard);
    tap_check(!list_empty(&w->shard->survey_keys));
    set_time(T0 + SURVEY_KEYS_IDLE_MS);
    timers_tick(w->shard);
    tap_check(list_empty(&w->shard->survey_keys));
    end();
}

/* Returns the time of the page's first event, or 0. */
static uint64_t search(uint64_t since_ms, uint64_t until_ms)
{
    char question[128];
    struct bytes item = {0};
    struct json j;

    (void)snprintf(question,
                   sizeof(question),
                   "{\"channel\":\"/a/*\",\"limit\":10,\"since_ms\":%" PRIu64
                   ",\"until_ms\":%" PRIu64 "}",
                   since_ms,
                   until_ms);
    survey(&explain_topic, question);
    json_value_items(&j, json_value_find(buffer_view(&result), "items"));
    return json_value_item(&j, &item) ? json_value_number_at(item, "time_ms")
                                      : 0;
}

static bool has_next(void)
{
    return json_value_find(buffer_view(&result), "next").len > 0;
}

/* A step reads about 128 small records. */
TAP_CASE(a_search_by_time_reads_a_bounded_part_of_the_log)
{
    begin(NULL);
    append((struct traffic){"/a/", 3, 3, 1, T0});
    append((struct traffic){"/b/", 3, 2000, 1, T0 + 1});
    append((struct traffic){"/a/", 3, 25000, 1, T0 + 10000});
    append((struct traffic){"/a/", 3, 1, 1, T0 + 20000});
    tap_equal(search(T0, T0 + 1), T0);
    tap_check(steps < 6 && !has_next());
    tap_equal(search(T0 + 1, T0 + 5000), 0);
    tap_check(steps < 6 && !has_next());
    tap_equal(search(T0 + 10001, T0 + 20000), T0 + 20000);
    tap_check(steps < 6 && !has_next());
    tap_equal(search(T0 + 1, T0 + 20000), T0 + 10000);
    tap_check(steps < 140 && has_next());
    end();
}

TAP_CASE(a_scan_pauses_while_another_thread_waits_for_the_index)
{
    struct map_scan scan = {0};

    begin(NULL);
    append((struct traffic){"/a/", 1, 1, 1, T0});
    log_index(the_log)->waiting = 1;
    tap_check(!index_usage_names(log_index(the_log), &scan, &result));
    tap_equal(result.len, 0);
    log_index(the_log)->waiting = 0;
    tap_check(index_usage_names(log_index(the_log), &scan, &result));
    tap_check(bytes_ends_with(buffer_view(&result), bytes_text("/a/00000")));
    end();
}

TAP_CASE(a_page_of_long_names_ends_early_and_the_next_continues_it)
{
    char prefix[CHANNEL_NAME_BYTES_MAX] = "";
    char question[2 * CHANNEL_NAME_BYTES_MAX] = "{\"limit\":1000}";
    size_t count = 0;
    size_t pages = 0;
    struct bytes next;

    begin(NULL);
    (void)snprintf(prefix,
                   sizeof(prefix),
                   "/%050d/%050d/%050d/%050d/%045d",
                   1,
                   2,
                   3,
                   4,
                   5);
    append((struct traffic){prefix, 1000, 1000, 1, T0});
    do {
        struct bytes item;
        struct json j;

        survey(&channel_list_topic, question);
        tap_check(
            json_value_open(&j,
                            json_value_find(buffer_view(&result), "items"),
                            JSON_ARRAY_BEGIN));
        while (json_value_item(&j, &item)) {
            count++;
        }
        next = json_value_find(buffer_view(&result), "next");
        (void)snprintf(question,
                       sizeof(question),
                       "{\"limit\":1000,\"after\":%.*s}",
                       (int)next.len,
                       next.len > 0 ? (const char *)next.data : "");
        pages++;
    } while (next.len > 0);
    tap_equal(count, 1000);
    tap_equal(pages, 2);
    end();
}

static struct usage_channel after_two_sizes(uint64_t bytes_max)
{
    struct usage_channel u;

    begin(&(struct log_window){bytes_text("a"),
                               {.events_max = 2, .bytes_max = bytes_max},
                               INDEX_UNLIMITED});
    append((struct traffic){"/a/", 1, 2, 252, T0});
    append((struct traffic){"/a/", 1, 2, 52, T0});
    u = index_usage_channel(log_index(the_log), bytes_text("/a/00000"), 1);
    tap_check(u.events == 2 && u.disk_events == 4 && u.disk_bytes == 800);
    tap_check(u.last_place == 4 && u.recent == 3);
    end();
    return u;
}

TAP_CASE(retained_bytes_are_exact_or_marked_as_an_estimate)
{
    struct usage_channel u = after_two_sizes(10000);

    tap_check(u.bytes == 200 && !u.estimated);
    u = after_two_sizes(INDEX_UNLIMITED);
    tap_check(u.bytes == 400 && u.estimated);
}

static void keep_usage(const struct usage_namespace *usage, void *context)
{
    *(struct usage_namespace *)context = *usage;
}

TAP_CASE(a_namespace_counts_its_events_as_they_come_and_go)
{
    struct usage_namespace u = {0};

    begin(NULL);
    set_time(T0);
    append((struct traffic){"/a/", 5, 5, 52, T0});
    set_time(T0 + 60000);
    append((struct traffic){"/a/", 2, 3, 52, T0 + 60000});
    index_usage_namespaces(log_index(the_log), keep_usage, &u);
    tap_check(u.channels == 5 && u.events == 8 && u.bytes == 800);
    tap_equal(log_trim(the_log, T0 + 30000, 100, NULL), 5);
    index_usage_namespaces(log_index(the_log), keep_usage, &u);
    tap_check(u.channels == 2 && u.events == 3 && u.bytes == 300);
    end();
}

TAP_CASE(rates_count_only_the_events_of_the_window)
{
    begin(NULL);
    set_time(T0);
    append((struct traffic){"/a/old", 1, 500, 10, T0});
    set_time(T0 + 400);
    append((struct traffic){"/a/new", 2, 3, 10, T0 + 400});
    set_time(T0 + 10200);
    survey(&channel_rate_topic, "{}");
    expect("rates", "[[\"/a/new00000\",2,20],[\"/a/new00001\",1,10]]");
    expect("sampled", "false");
    set_time(T0 + 10500);
    survey(&channel_rate_topic, "{}");
    expect("rates", "[]");
    end();
}

TAP_CASE(old_events_that_a_node_fetches_are_no_traffic)
{
    begin(NULL);
    set_time(T0 + 60000);
    append((struct traffic){"/a/old", 1, 500, 10, T0});
    append((struct traffic){"/a/new", 1, 1, 10, T0 + 60000});
    survey(&channel_rate_topic, "{}");
    expect("rates", "[[\"/a/new00000\",1,10]]");
    end();
}

TAP_CASE(a_sample_finds_the_busiest_channels_and_their_exact_rates)
{
    begin(NULL);
    set_time(T0);
    append((struct traffic){"/a/first", 1, 3001, 10, T0});
    append((struct traffic){"/a/quiet", 9000, 9000, 10, T0});
    append((struct traffic){"/a/last", 2, 201, 100, T0});
    survey(&channel_rate_topic, "{\"limit\":3}");
    expect("rates",
           "[[\"/a/first00000\",3001,30010],[\"/a/last00000\",101,10100],"
           "[\"/a/last00001\",100,10000]]");
    expect("sampled", "true");
    tap_check(steps > 20);
    end();
}

TAP_CASE(a_log_that_is_shorter_than_the_window_shortens_it)
{
    begin(NULL);
    set_time(T0);
    append((struct traffic){"/a/", 1, 10, 1, T0});
    set_time(T0 + 4000);
    append((struct traffic){"/a/", 1, 10, 1, T0 + 4000});
    set_time(T0 + 6000);
    tap_equal(log_trim(the_log, T0 + 3000, 100, NULL), 10);
    survey(&channel_rate_topic, "{}");
    expect("window_ms", "2000");
    expect("rates", "[[\"/a/00000\",50,50]]");
    end();
}

TAP_CASE(parts_of_another_shape_are_skipped)
{
    const struct bytes parts[] = {
        bytes_text("{\"rates\":[1,[],[\"\\\"\",1,1],[\"/a\",2,3,4]],"
                   "\"items\":[1,{\"key\":\"\"},{\"key\":\"/a\",\"n\":[7]}]}"),
        bytes_text("{\"rates\":{},\"items\":[{\"key\":\"/a\",\"n\":1}]}")};
    struct buffer merged;

    buffer_init(&merged, SURVEY_PART_BYTES_MAX);
    buffer_init(&result, SURVEY_PART_BYTES_MAX);
    channel_rate_topic.merge(bytes_text("{}"), parts, 2, &result);
    expect("rates", "[[\"/a\",2,3]]");
    channel_list_topic.merge(bytes_text("{}"), parts, 2, &merged);
    buffer_clear(&result);
    (void)channel_list_show(
        NULL, bytes_text("{}"), buffer_view(&merged), &result);
    tap_check(json_valid(buffer_view(&result)));
    expect("total", "1");
    buffer_done(&merged);
    buffer_done(&result);
}

TAP_MAIN()
