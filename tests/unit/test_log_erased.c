/* SPDX-License-Identifier: Apache-2.0 */
/* A shard, a scrubber and a real log: what an erasure reads, and what readers
 * of erased events read. */
#include "storage/log/log_erased.h"

#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/appsync/cursor.h"
#include "src/io/log/log_page_erased.h"
#include "src/io/log/log_page_read.h"
#include "src/io/log/log_scrubber.h"
#include "src/io/log/log_view.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/scope/origin_table.h"
#include "src/node/scope/scope.h"
#include "storage/index/index_erased.h"
#include "tests/lib/log_scrubbing.h"
#include "tests/lib/replay_world.h"

enum { PLACES = 6400, ORIGINS = 3, FEW = 900, TEXT_BYTES = 1024 };

/* An event's sequence is its place. */
static struct {
    const char *dir;
    struct log *log;
    struct shard_world *shards;
    uint64_t random;
    uint64_t origins[PLACES + 1];
    bool erased[PLACES + 1];
    size_t read_count;
    size_t seek_count; /* calls of shard_lookup.passed() */
} world;

static uint64_t below(uint64_t bound)
{
    return splitmix_below(&world.random, bound);
}

/* Half are of one channel, and a quarter of 100 channels of one prefix. */
static struct event *event_at(uint64_t place)
{
    char channel[32];
    char content[32];

    snprintf(
        channel, sizeof(channel), "/default/room/%u", (unsigned)place % 400);
    snprintf(content, sizeof(content), "\"text-%u\"", (unsigned)place);
    return event_new(bytes_text(place % 2 == 0   ? "/default/a"
                                : place % 4 == 1 ? channel
                                                 : "/default/b"),
                     bytes_text(content));
}

static void begin(uint64_t seed, struct event *(*make)(uint64_t place))
{
    uint64_t last[ORIGINS] = {0};

    memset(&world, 0, sizeof(world));
    world.random = seed;
    world.dir = fixture_dir();
    world.log = fixture_open(world.dir);
    world.shards = shard_world_new(NULL);
    for (uint64_t place = 1; place <= PLACES;) {
        struct event *events[PLACES / 10];

        for (size_t n = 0; n < PLACES / 10; n++, place++) {
            /* The last origin has events only in the middle. */
            size_t o = below(ORIGINS - (place / 100 != PLACES / 200));

            events[n] = make(place);
            if (events[n]->origin != 0) {
                continue;
            }
            events[n]->origin = world.origins[place] = FIXTURE_ORIGIN + 8 * o;
            events[n]->predecessor = last[o];
            events[n]->sequence = last[o] = place;
        }
        tap_equal(log_append(world.log, events, PLACES / 10, NULL), 0);
        for (size_t n = 0; n < PLACES / 10; n++) {
            event_unref(events[n]);
        }
    }
}

static void end(void)
{
    shard_world_free(world.shards);
    fixture_close(world.log);
}

static void restart(void)
{
    log_close(world.log);
    world.log = fixture_open(world.dir);
}

static bool is_erased(void *context, const struct record *record)
{
    (void)context;
    return world.erased[record->sequence];
}

/* All events in [from, until) but those of /default/b. */
static void erase(uint64_t from, uint64_t until)
{
    struct log_scrub pass = {
        .task = INDEX_TO_ERASE, .is_erased = is_erased, .until = UINT64_MAX};

    for (; from < until && from <= PLACES; from++) {
        world.erased[from] = from % 4 != 3;
        index_window_mark(log_index(world.log), INDEX_TO_ERASE, from);
    }
    while (pass.from != UINT64_MAX) {
        tap_equal(log_scrub_step(world.log, &pass, NULL), 0);
    }
}

static int passed(void *log, uint64_t place, struct vector *ret)
{
    world.seek_count++;
    return log_seek_passed(log, place, ret, NULL);
}

/* The response to a history request, which the caller frees. */
static char *history(const char *query, uint64_t jump_min)
{
    struct shard_world *w = world.shards;
    struct shard_options options = w->shard->options;
    struct shard_input in = {.kind = SHARD_INPUT_OPENED, .socket = w};
    struct log_page_request request;
    struct log_page page;
    struct bytes response;
    struct shard *shard;
    char text[2 * TEXT_BYTES];
    char *copy;

    options.lookup = log_view_lookup(world.log);
    options.lookup.passed = passed;
    options.last_place = PLACES;
    shard = shard_new(&options);
    shard_step(shard, w->now, &in);
    snprintf(text,
             sizeof(text),
             "GET /event?%s HTTP/1.1\r\nhost: h\r\nx-api-key: %s\r\n\r\n",
             query,
             w->key);
    in = (struct shard_input){.kind = SHARD_INPUT_BYTES,
                              .client = in.client,
                              .bytes = bytes_text(text)};
    shard_step(shard, w->now, &in);
    log_page_init(&page);
    for (world.read_count = 0; shard_next_page(shard, &request);) {
        log_page_read(world.log, LOG_PAGE_LIMITS(jump_min), &request, &page);
        world.read_count += page.read_count;
        (void)shard_page_read(shard, w->now, &page);
    }
    log_page_done(&page);
    tap_check(shard_next_send(shard, &in.client, &in.socket, &response));
    tap_check(bytes_starts_with(response, bytes_text("HTTP/1.1 200")));
    copy = memcpy(alloc_zero(response.len + 1), response.data, response.len);
    shard_free(shard);
    return copy;
}

/* Append the value of each member with this name. */
static void add_members(struct buffer *out, const char *text, const char *name)
{
    while ((text = strstr(text, name)) != NULL) {
        text += strlen(name);
        buffer_append(out, bytes_of(text, strcspn(text, ",}")));
    }
}

/* The events and gaps of a page and of the next, without their cursors. */
static void summarize(const char *channel,
                      const char *start,
                      uint64_t jump_min,
                      struct buffer *out)
{
    char query[TEXT_BYTES];
    size_t read_count = 0;

    snprintf(query, sizeof(query), "channel=%s&limit=20&%s", channel, start);
    for (int n = 0; n < 2; n++) {
        AUTO_FREE char *text = history(query, jump_min);
        const char *next = strstr(text, "\"next\":\"");

        read_count = n == 0 ? world.read_count : read_count;
        add_members(out, text, "\"event\":");
        add_members(out, text, "\"reason\":");
        add_members(out, text, "\"missed\":");
        tap_check(next != NULL);
        next += strlen("\"next\":\"");
        snprintf(query,
                 sizeof(query),
                 "channel=%s&limit=20&after=%.*s",
                 channel,
                 (int)strcspn(next, "\""),
                 next);
    }
    world.read_count = read_count;
}

/* Compare with a reader that skips nothing. Returns how many records the first
 * page has read. */
static size_t compare(const char *channel, const char *start)
{
    CLEANUP(buffer_done) struct buffer slow = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer fast = {.cap = SIZE_MAX / 4};

    summarize(channel, start, 0, &slow);
    summarize(channel, start, LOG_SEEK_SLACK, &fast);
    buffer_u8(&slow, 0);
    buffer_u8(&fast, 0);
    if (!bytes_equal(buffer_view(&slow), buffer_view(&fast))) {
        tap_fail((const char *)slow.data, 0, (const char *)fast.data);
    }
    return world.read_count;
}

/* A cursor at `place`, but for one origin, which is at `other`. */
static const char *cursor(const char *name, uint64_t place, uint64_t other)
{
    static char text[TEXT_BYTES / 2];
    CLEANUP(buffer_done) struct buffer out = {.cap = sizeof(text)};
    struct vector v = fixture_vector_at(world.log, place);
    const struct vector o = fixture_vector_at(world.log, other);

    tap_check(vector_set(&v, FIXTURE_ORIGIN, vector_get(&o, FIXTURE_ORIGIN)));
    cursor_print(&v, &out);
    snprintf(text,
             sizeof(text),
             "%s=%.*s",
             name,
             (int)out.len,
             (const char *)out.data);
    return text;
}

static void expect_few_reads(void)
{
    tap_check(compare("/default/a", cursor("after", 9, 9)) < FEW);
    tap_check(compare("/default/a", cursor("before", PLACES, PLACES)) < FEW);
    tap_check(compare("/default/room/*", "last=20") < FEW);
    tap_check(compare("/default/room/*", "all=true") < FEW);
    tap_check(compare("/default/room/*", cursor("after", 9, 9)) < PLACES / 2);
}

TAP_CASE(readers_skip_events_that_were_erased_in_any_order_also_after_a_restart)
{
    begin(1, event_at);
    for (uint64_t n = 0; n < 30; n++) {
        erase(1 + n * 7 % 30 * 213, 1 + (n * 7 % 30 + 1) * 213);
    }
    expect_few_reads();
    restart();
    expect_few_reads();
    end();
}

TAP_CASE(a_reader_of_scattered_erased_events_reads_few_records_twice)
{
    begin(1, event_at);
    for (uint64_t place = 1; place < PLACES; place += 40) {
        erase(place, place + 32);
    }
    free(history("channel=/default/a&limit=1000", LOG_SEEK_SLACK));
    tap_check(world.read_count <= PLACES / 2 + PLACES / 40);
    free(history("channel=/default/room/*&limit=1000", LOG_SEEK_SLACK));
    tap_check(world.read_count <= PLACES + PLACES / 40);
    end();
}

static struct event *mostly_blank(uint64_t place)
{
    struct event *event = event_at(place);

    event->end = place == PLACES / 2;
    if (place % 4 != 3 && place < PLACES - 10) {
        event_make_blank(event, EVENT_BLANK_ERASED);
    }
    return event;
}

TAP_CASE(
    readers_skip_events_that_arrived_erased_but_not_the_end_of_their_stream)
{
    begin(1, mostly_blank);
    tap_equal(log_erased_index(world.log, UINT64_MAX, NULL), 0);
    expect_few_reads();
    tap_equal(
        index_erased_count(
            log_index(world.log), bytes_text("/default/a"), 2, PLACES, true)
            .place,
        PLACES / 2 - 2);
    end();
}

TAP_CASE(a_repaired_event_splits_the_runs_of_its_channel_and_prefixes)
{
    const struct bytes prefix = bytes_text("/default/room/");
    struct index *index;

    begin(1, event_at);
    erase(1, PLACES);
    index = log_index(world.log);
    tap_equal(log_page_erased_nearest(index, prefix, 6000, true), 0);
    index_erased_forget(index, bytes_text("/default/room/1"), 4001);
    tap_equal(log_page_erased_nearest(index, prefix, 6000, true) /
                  BLOCK_SET_PLACES,
              4001 / BLOCK_SET_PLACES);
    tap_equal(log_page_erased_nearest(index, prefix, 3999, true), 0);
    end();
}

/* Some events have the same key. */
static struct event *with_retries(uint64_t place)
{
    return place % 2500 == 1000 ? event_new_keyed(bytes_text("/default/a"),
                                                  bytes_text("\"retry\""),
                                                  bytes_text("key"))
                                : event_at(place);
}

TAP_CASE(a_reader_that_skips_gets_the_same_events_and_gaps_from_any_cursor)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        begin(seed, with_retries);
        for (int n = 0; n < 4; n++) {
            uint64_t from = 1 + below(PLACES);

            erase(from, from + below(PLACES / 2));
        }
        for (int n = 0; n < 24; n++) {
            uint64_t place = 1 + below(PLACES);
            uint64_t other = below(2) == 0 ? place : 1 + below(PLACES);

            (void)compare(
                n % 3 > 0 ? "/default/a" : "/default/room/*",
                cursor(n % 2 == 0 ? "after" : "before", place, other));
        }
        end();
    }
}

static void set_window(uint64_t events_max)
{
    const struct log_window window = {.name_space = bytes_text("default"),
                                      .channel = {.events_max = events_max,
                                                  .bytes_max = INDEX_UNLIMITED,
                                                  .share = 1},
                                      .age_max_ms = INDEX_UNLIMITED};

    tap_equal(log_window_change(world.log, &window, 1, 0, NULL), 0);
}

TAP_CASE(a_wildcard_counts_no_event_that_has_expired_or_left_as_erased)
{
    begin(1, event_at);
    erase(1, PLACES);
    tap_equal(log_trim(world.log, UINT64_MAX, 100, NULL), 100);
    (void)compare("/default/room/*", "all=true");
    set_window(4);
    (void)compare("/default/room/*", "all=true");
    (void)compare("/default/room/*", cursor("after", 200, 200));
    end();
}

/* A new node has fetched 8 pairs of origins, the newest first. */
static struct event *caught_up(uint64_t place)
{
    struct event *event = event_at(place);
    const uint64_t age = (place - 1) / (PLACES / 8) * 2 + place % 2;
    const uint64_t number = (place - 1) % (PLACES / 8) / 2;

    event->origin = FIXTURE_ORIGIN + 8 * (age + 1);
    event->sequence = (16 - age) * PLACES + number;
    event->predecessor = number > 0 ? event->sequence - 1 : 0;
    if (place % 20 == 1) {
        event_make_blank(event, EVENT_BLANK_ERASED);
    }
    return event;
}

TAP_CASE(folding_cursors_does_not_read_the_log_for_each_page)
{
    struct origin_table table = {0};
    struct vector have;

    begin(1, caught_up);
    table.registry = world.shards->registry;
    log_seek_vector(world.log, &have);
    origin_table_renew(table.registry, 1, &have, false);
    origin_table_renew(table.registry, 2, &have, false);
    tap_check(origin_table_used(&table) != NULL);
    free(history("channel=/default/*&limit=600", LOG_SEEK_SLACK));
    tap_equal(world.seek_count, 0);
    end();
}

enum { PARTITION = 8000, CHANGE = 3001 };

/* Odd places are erased records of one partition, and even ones those of a
 * second. */
static struct event *of_engine(uint64_t place)
{
    struct event *event =
        event_new(bytes_text(place % 2 == 1 ? "/default/x/a" : "/default/y/a"),
                  bytes_text("1"));

    event_make_blank(event, EVENT_BLANK_ERASED);
    event->origin = PARTITION + (place % 2 == 1 ? 0 : 8);
    event->sequence = event_engine_sequence(0, place);
    event->predecessor = place > 2 ? event->sequence - 2 : 0;
    return event;
}

static struct event *with_epoch(uint64_t place)
{
    struct event *event = of_engine(place);

    event->sequence |= event_engine_sequence(place >= CHANGE, 0);
    event->predecessor |= place >= CHANGE + 2 ? event_engine_sequence(1, 0) : 0;
    return event;
}

static struct event *with_loss(uint64_t place)
{
    struct event *event = of_engine(place);
    struct event *lost;

    if (place != CHANGE) {
        return event;
    }
    lost =
        event_new(bytes_text("/default" EVENT_GONE_UNREAD), bytes_of(NULL, 0));
    lost->origin = event->origin;
    lost->sequence = event->sequence;
    lost->predecessor = event->predecessor;
    lost->gone = true;
    lost->blank = EVENT_BLANK_EXPIRED;
    event_unref(event);
    return lost;
}

struct tally {
    uint64_t erased;
    uint64_t read_count;
    bool met_change; /* the record at CHANGE was not skipped */
};

static void add_page(const struct log_page *page,
                     struct vector *at,
                     struct tally *t)
{
    tap_check(!page->failed);
    t->read_count += page->read_count;
    if (page->missed.count > 0) {
        t->erased += page->missed.erased ? page->missed.count : 0;
        t->met_change |= !page->missed.erased && page->missed.place == CHANGE;
        vector_merge(at, &page->missed.to);
    }
    for (size_t n = 0; n < page->count; n++) {
        const struct log_page_record *r = &page->records[n];

        if (vector_get(at, r->origin) < r->sequence) {
            t->erased += r->state == EVENT_ERASED;
            t->met_change |= r->place == CHANGE;
            tap_check(vector_raise(at, r->origin, r->sequence));
        }
    }
}

/* The scope has one partition for each pattern. `second` may be NULL. */
static struct tally read_source(const char *first, const char *second)
{
    const uint64_t partitions[] = {PARTITION, PARTITION + 8};
    struct scope scope = {.count = second == NULL ? 1 : 2,
                          .partitions = partitions};
    const struct vector have = fixture_vector_at(world.log, PLACES);
    struct vector at = {0};
    struct log_page_request q = {.cursors = true,
                                 .position.place = 1,
                                 .until = PLACES,
                                 .until_at = &have,
                                 .at = &at,
                                 .count_max = 1};
    struct channel_name names[2];
    struct subscription_table table;
    struct subscription *s;
    struct log_page page;
    struct tally t = {0};

    tap_equal(log_erased_index(world.log, UINT64_MAX, NULL), 0);
    for (size_t n = 0; n < scope.count; n++) {
        tap_equal(channel_name_parse_pattern(
                      bytes_text(n == 0 ? first : second), &names[n]),
                  0);
    }
    subscription_table_init(&table, 1);
    q.subscription = s = subscription_new(
        &table, NULL, bytes_of(NULL, 0), names, scope.count, 0);
    s->scope = &scope;
    scope_widen(&scope, &have, &at);
    log_page_init(&page);
    for (; q.position.place <= PLACES;
         q.position.place = page.covered_place + 1) {
        log_page_read(world.log, LOG_PAGE_LIMITS(LOG_SEEK_SLACK), &q, &page);
        add_page(&page, &at, &t);
    }
    log_page_done(&page);
    s->scope = NULL;
    subscription_end(&table, s);
    subscription_free(s);
    subscription_table_done(&table);
    return t;
}

TAP_CASE(readers_of_a_source_skip_erased_records_but_no_epoch_or_loss)
{
    struct event *(*const makers[])(uint64_t) = {
        of_engine, with_epoch, with_loss};

    for (size_t n = 0; n < 3; n++) {
        begin(1, makers[n]);
        for (int scan = 0; scan < 2; scan++) {
            struct tally t =
                read_source(scan ? "/default/x/*" : "/default/x/a", NULL);

            tap_equal(t.erased, PLACES / 2 - (makers[n] == with_loss));
            tap_check(n == 0 ? t.read_count < PLACES / 4 : t.met_change);
        }
        end();
    }
}

TAP_CASE(a_gap_counts_each_record_of_the_scope_and_patterns_once)
{
    begin(1, of_engine);
    tap_equal(read_source("/default/*", NULL).erased, PLACES / 2);
    tap_equal(read_source("/default/x/*", "/default/y/a").erased, PLACES);
    tap_equal(read_source("/default/x/*", "/default/*").erased, PLACES);
    tap_check(read_source("/default/x/*", "/default/z").read_count <
              PLACES / 4);
    index_erased_uncount(
        log_index(world.log), bytes_text("/default/x/a"), CHANGE);
    tap_check(read_source("/default/x/*", NULL).met_change);
    end();
}

/* Of one event, or with 0 of the whole channel. */
static void put_erasure(struct registry *r, uint64_t place)
{
    CLEANUP(buffer_done) struct buffer names = {.cap = TEXT_BYTES};

    if (place > 0) {
        vector_put_entry(&names,
                         (struct vector_entry){world.origins[place], place});
    }
    erasure_put(r,
                1,
                &(struct erasure){.id = place + 1,
                                  .time_ms = 1,
                                  .pattern = bytes_text("/default/a"),
                                  .names = buffer_view(&names)});
}

static size_t blocks_for(struct erasure_table *t,
                         struct registry *r,
                         uint64_t place)
{
    struct index *index = log_index(world.log);
    const uint64_t edition = t->edition;
    size_t count = 0;

    put_erasure(r, place);
    erasure_table_follow(t, r);
    log_scrubber_target(world.log, t, edition);
    for (uint64_t at = 0;
         (at = index_window_marked(index, INDEX_TO_ERASE, at)) != UINT64_MAX;
         at += BLOCK_SET_PLACES) {
        count++;
    }
    index_window_unmark(index, INDEX_TO_ERASE, 0, UINT64_MAX);
    return count;
}

TAP_CASE(an_erasure_reads_only_its_own_events_and_their_copies)
{
    struct erasure_table *t = erasure_table_new(1);
    struct registry *r = registry_new(FIXTURE_ORIGIN, (struct guard){0});

    begin(1, with_retries);
    tap_equal(blocks_for(t, r, 500), 1);
    tap_equal(blocks_for(t, r, 1000), 3);
    erase(1, 100);
    tap_equal(blocks_for(t, r, 0), PLACES / BLOCK_SET_PLACES + 1 - 3);
    erasure_table_free(t);
    registry_free(r);
    end();
}

TAP_CASE(a_pass_for_an_erasure_leaves_expired_events_to_the_regular_pass)
{
    struct registry *r = registry_new(FIXTURE_ORIGIN, (struct guard){0});
    struct erasure_progress progress = {0};
    struct log_scrubber *s;

    begin(1, with_retries);
    set_window(1000);
    s = log_scrubber_new(&(struct log_scrubber_options){
        .log = world.log,
        .registry = r,
        .progress = &progress,
        .metrics = world.shards->shard->options.metrics,
        .scrub_after_ms = 86400000});
    put_erasure(r, 6000);
    registry_kept(r, registry_edition(r));
    tap_equal(log_scrubber_follow(s, NULL), 0);
    for (int steps = 0; progress.wiped < registry_edition(r); steps++) {
        tap_check(steps < 100);
        tap_equal(log_scrubber_step(s, false, NULL), 0);
    }
    tap_check(!scrubbing_finds(world.dir, "\"retry\""));
    tap_check(scrubbing_finds(world.dir, "\"text-2\""));
    tap_equal(index_window_marked(log_index(world.log), INDEX_TO_SCRUB, 0), 0);
    log_scrubber_free(s);
    registry_free(r);
    end();
}

TAP_MAIN()
