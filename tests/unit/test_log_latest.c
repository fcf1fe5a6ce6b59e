/* SPDX-License-Identifier: Apache-2.0 */
/* Values in a real log, against a model that remembers every winner. */
#include "storage/upkeep/log_latest.h"

#include "base/cleanup.h"
#include "base/event/value_verdict.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"
#include "storage/index/span_list.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retries.h"
#include "storage/log/log_start.h"
#include "storage/upkeep/log_stale.h"
#include "tests/lib/log_fixture.h"

#include <inttypes.h>

enum { ORIGINS = 3, CHANNELS = 400, PLACES = 24000, PAGE = 50 };

#define ORIGIN(n) (FIXTURE_ORIGIN + 8 * (uint64_t)(n) + 1)

struct model_event {
    uint64_t origin;
    uint64_t sequence;
    uint64_t version;
    uint64_t end; /* as in span_list.h; 0: it never won */
    unsigned channel;
    bool removal;
    bool on_disk;
};

struct model {
    struct log *log;
    struct log_options options;
    struct log_window window;
    uint64_t random;
    uint64_t last;
    uint64_t clocks[ORIGINS];
    uint64_t previous[ORIGINS];
    uint64_t winners[CHANNELS];
    char names[CHANNELS][32];
    struct model_event events[PLACES + FIXTURE_BATCH_MAX];
};

/* The first 100 are of an ordinary namespace. "/v/big/" has more channels than
 * a group, and "/v/big/7/" has few. */
static bool keeps(unsigned channel)
{
    return channel >= 100;
}

static void name_channels(struct model *m)
{
    for (unsigned n = 0; n < CHANNELS; n++) {
        (void)snprintf(m->names[n],
                       sizeof(m->names[n]),
                       "%s/%u/%u",
                       !keeps(n)    ? "/plain"
                       : n % 2 == 0 ? "/v"
                                    : "/v/big",
                       n % 11,
                       n);
    }
}

static void open_model(struct model *m)
{
    struct why why;

    m->log = fixture_open_with(&m->options);
    tap_equal(log_window_change(m->log, &m->window, 1, 0, &why), 0);
    tap_equal(log_latest_elect(m->log, &why), 0);
}

static struct model *new_model(uint64_t seed)
{
    struct model *m = alloc_zero(sizeof(*m));

    m->random = seed;
    m->options = fixture_options(fixture_dir());
    m->options.bytes_max = LOG_BYTES_MIN;
    m->window = (struct log_window){.name_space = bytes_text("v"),
                                    .channel = {.events_max = 1,
                                                .bytes_max = INDEX_UNLIMITED,
                                                .latest = true},
                                    .age_max_ms = INDEX_UNLIMITED};
    name_channels(m);
    open_model(m);
    return m;
}

static void elect(struct model *m, uint64_t place)
{
    struct model_event *e = &m->events[place];
    struct model_event *old = &m->events[m->winners[e->channel]];

    if (keeps(e->channel) &&
        (e->version != old->version ? e->version > old->version
                                    : e->origin >= old->origin)) {
        old->end = m->winners[e->channel] != 0 ? place : 0;
        e->end = SPAN_OPEN;
        m->winners[e->channel] = place;
    }
}

/* Most events go to few channels, so the others' values grow old. */
static struct event *next_event(struct model *m, unsigned origin)
{
    unsigned channel = (unsigned)splitmix_below(
        &m->random, splitmix_below(&m->random, 20) == 0 ? CHANNELS : 130);
    bool removal = splitmix_below(&m->random, 6) == 0;
    char content[256];
    struct event *e = event_new(
        bytes_text(m->names[channel]),
        removal ? bytes_text(" null")
                : bytes_of(content, fixture_content(m->last, 200, content)));

    m->clocks[origin] = larger(m->clocks[origin] + 1,
                               m->last * 4 + splitmix_below(&m->random, 200));
    e->origin = ORIGIN(origin);
    e->predecessor = m->previous[origin];
    e->sequence = m->previous[origin] = m->clocks[origin];
    e->version = splitmix_below(&m->random, 9) == 0 ? e->sequence + 300 : 0;
    m->events[++m->last] = (struct model_event){.origin = e->origin,
                                                .sequence = e->sequence,
                                                .version = event_version(e),
                                                .channel = channel,
                                                .removal = removal};
    return e;
}

static void append(struct model *m)
{
    unsigned origin = (unsigned)splitmix_below(&m->random, ORIGINS);
    size_t count = 1 + splitmix_below(&m->random, FIXTURE_BATCH_MAX - 1);
    struct event *events[FIXTURE_BATCH_MAX];
    struct why why;

    for (size_t n = 0; n < count; n++) {
        events[n] = next_event(m, origin);
        elect(m, m->last);
    }
    tap_equal(log_append(m->log, events, count, &why), 0);
    index_latest_mark(log_index(m->log), events, count);
    for (size_t n = 0; n < count; n++) {
        const struct model_event *e = &m->events[events[n]->place];

        tap_equal(events[n]->duplicate, keeps(e->channel) && e->end == 0);
        event_unref(events[n]);
    }
}

struct listing {
    struct model *model;
    uint64_t next;
};

static bool note(uint64_t place, const struct record *record, void *context)
{
    struct listing *l = context;

    l->model->events[place].on_disk = !record->gone;
    l->next = place + 1;
    return true;
}

/* A value is always there. A removal may have left, as its channel's last. */
static void check_disk(struct model *m)
{
    struct listing l = {m, 1};
    uint64_t count = 0;
    struct why why;

    for (uint64_t place = 1; place <= m->last; place++) {
        m->events[place].on_disk = false;
    }
    for (uint64_t from = 0; from < l.next;) {
        from = l.next;
        tap_equal(log_read(m->log, from, LOG_PAGE_BYTES_MAX, note, &l, &why),
                  0);
    }
    for (unsigned n = 0; n < CHANNELS; n++) {
        const struct model_event *e = &m->events[m->winners[n]];

        if (m->winners[n] != 0 && !e->on_disk) {
            const struct vector none = {0};

            tap_check(e->removal);
            tap_equal(index_before(log_index(m->log),
                                   bytes_text(m->names[n]),
                                   m->winners[n]),
                      0);
            tap_check(log_loss_report(m->log, bytes_text("/v"), &none).removal);
            m->winners[n] = 0;
        }
        count += m->winners[n] != 0 && !e->removal;
    }
    tap_equal(
        index_latest_usage(log_index(m->log), bytes_text("/v"), NULL).count,
        count);
    log_check(m->log);
}

static void check_find(struct model *m, const char *pattern, uint64_t horizon)
{
    struct index_latest_query query = {
        .from = 1, .until = horizon, .horizon = horizon};
    bool wildcard = pattern[strlen(pattern) - 1] == '/';
    uint64_t places[PAGE];
    size_t count = 0;
    size_t at = 0;

    for (uint64_t place = 1; place <= horizon + 1; place++) {
        const struct model_event *e = &m->events[place];

        if (place <= horizon && (!e->on_disk || e->end <= horizon ||
                                 strncmp(m->names[e->channel],
                                         pattern,
                                         strlen(pattern) + !wildcard) != 0)) {
            continue;
        }
        if (at == count) {
            count = index_latest_find(log_index(m->log),
                                      bytes_text(pattern),
                                      &query,
                                      places,
                                      0,
                                      PAGE);
            at = 0;
        }
        tap_equal(at < count ? places[at++] : horizon + 1, place);
        query.from = place + 1;
    }
}

/* A reader that has passed `place` finds the records behind it, and no more
 * than a few before it. */
static void check_seek(struct model *m, uint64_t place)
{
    struct vector at;
    struct why why;
    uint64_t from;
    size_t again = 0;

    tap_equal(log_seek_passed(m->log, place, &at, &why), 0);
    from = log_seek(m->log, &at);
    for (uint64_t n = 1; n <= m->last; n++) {
        const struct model_event *e = &m->events[n];

        if (e->on_disk) {
            tap_equal(vector_get(&at, e->origin) >= e->sequence, n <= place);
            tap_check(n <= place || n >= from);
            again += n <= place && n >= from;
        }
    }
    tap_check(again <= LOG_SEEK_SLACK);
}

/* After a start, the winners that were superseded are not the same, as the
 * events that beat some of them have left. */
static void run(uint64_t seed)
{
    struct model *m = new_model(seed);
    uint64_t opened = 0;
    struct why why;

    for (unsigned step = 1; m->last < PLACES; step++) {
        append(m);
        tap_check(log_latest_sweep(m->log, &why) >= 0);
        tap_check(log_trim(m->log, 0, 200, &why) >= 0);
        check_disk(m);
        if (step % 250 == 0) {
            fixture_close(m->log);
            open_model(m);
            opened = m->last;
        }
        if (step % 5 == 0) {
            uint64_t horizon =
                m->last -
                splitmix_below(&m->random, smaller(m->last - opened, 3000) + 1);

            check_find(m, "/v/", horizon);
            check_find(m, "/v/big/", horizon);
            check_find(m, "/v/big/7/", horizon);
            check_find(m, m->names[100 + step % 40], horizon);
            check_seek(m, splitmix_below(&m->random, m->last));
        }
    }
    tap_check(log_latest_base_end(m->log) > 0);
    fixture_close(m->log);
    free(m);
}

TAP_CASE(a_full_log_keeps_every_value_and_finds_it_as_of_any_place)
{
    run(1);
}

static uint64_t held_bytes(const struct model *m)
{
    struct index *index = log_index(m->log);

    return index_latest_usage(index, bytes_text(""), NULL).bytes -
           index_latest_usage(index, bytes_text("/v"), NULL).bytes;
}

TAP_CASE(a_removal_stays_while_a_member_may_need_it)
{
    struct model *m = new_model(2);
    struct why why;

    log_window_owe(m->log, &(struct log_owed){.removals_from = 1});
    while (m->last < 2000) {
        append(m);
    }
    tap_equal(log_latest_expire(m->log, &why), 0);
    tap_check(held_bytes(m) > 0);
    while (log_trim(m->log, UINT64_MAX, 1000, &why) > 0) {
    }
    tap_equal(log_latest_sweep(m->log, &why), 0);
    for (unsigned n = 0; n < CHANNELS; n++) {
        tap_equal(index_before(
                      log_index(m->log), bytes_text(m->names[n]), UINT64_MAX),
                  m->winners[n]);
    }
    /* The node's quota counts them meanwhile. */
    tap_equal(index_latest_usage(log_index(m->log), bytes_text(""), NULL).bytes,
              index_bytes(log_index(m->log)));
    log_window_owe(m->log, &(struct log_owed){0});
    tap_equal(log_latest_expire(m->log, &why), 0);
    tap_equal(held_bytes(m), 0);
    for (unsigned n = 0; n < 4; n++) {
        tap_check(log_latest_sweep(m->log, &why) >= 0);
    }
    check_disk(m);
    tap_equal(
        index_count(log_index(m->log)),
        index_latest_usage(log_index(m->log), bytes_text(""), NULL).count);
    fixture_close(m->log);
    free(m);
}

static uint64_t sweep_round(struct log *log)
{
    MDB_envinfo info;
    struct why why;

    for (unsigned n = 0; n < 16; n++) {
        tap_equal(log_latest_sweep(log, &why), 0);
    }
    tap_equal(mdb_env_info(log->env, &info), 0);
    return info.me_last_txnid;
}

/* One event in 20 is a value. */
static void check_packed(size_t content_bytes, uint64_t batch_count)
{
    struct model *m = new_model(5);
    uint64_t count = batch_count * FIXTURE_BATCH_MAX;
    uint64_t transaction;
    struct event *events[FIXTURE_BATCH_MAX];
    struct log_stat stat;
    struct why why;

    for (uint64_t sequence = 1; sequence < count;) {
        for (size_t n = 0; n < FIXTURE_BATCH_MAX; n++, sequence++) {
            char name[32];
            char content[2048];

            (void)snprintf(name,
                           sizeof(name),
                           "/%s/%" PRIu64,
                           sequence % 20 == 0 ? "v" : "plain",
                           sequence);
            events[n] = event_new(
                bytes_text(name),
                bytes_of(content,
                         fixture_content(sequence, content_bytes, content)));
            events[n]->origin = ORIGIN(0);
            events[n]->sequence = sequence;
            events[n]->predecessor = sequence - 1;
        }
        tap_equal(log_append(m->log, events, FIXTURE_BATCH_MAX, &why), 0);
        for (size_t n = 0; n < FIXTURE_BATCH_MAX; n++) {
            event_unref(events[n]);
        }
        tap_check(log_latest_sweep(m->log, &why) >= 0);
        tap_check(log_trim(m->log, 0, 4096, &why) >= 0);
    }
    while (log_trim(m->log, UINT64_MAX, 4096, &why) > 0) {
    }
    transaction = sweep_round(m->log);
    tap_equal(sweep_round(m->log), transaction);
    log_stat(m->log, &stat);
    tap_equal(stat.event_count, count / 20);
    tap_check(stat.window_bytes < 5 * stat.record_bytes / 2);
    fixture_close(m->log);
    free(m);
}

/* LMDB lets a page stay a quarter full, and the quota counts only records. */
TAP_CASE(values_that_a_trim_has_passed_are_packed_once)
{
    check_packed(10, 600);
    check_packed(100, 400);
    check_packed(950, 70);
    check_packed(1250, 50);
    check_packed(1700, 40);
}

static struct event *value_of(uint64_t origin, uint64_t sequence)
{
    struct event *e = event_new(bytes_text("/v/a"), bytes_text("1"));

    e->origin = origin;
    e->sequence = sequence;
    return e;
}

TAP_CASE(an_event_wins_once_it_is_visible_and_beats_a_clock_that_is_ahead)
{
    struct model *m = new_model(3);
    struct index *index = log_index(m->log);
    struct event *events[] = {value_of(ORIGIN(1), 9000),
                              value_of(ORIGIN(0), 5)};
    struct log_visible visible = {0};
    struct why why;

    log_visible_set(m->log, &visible);
    index_latest_stamp(index, events, 2, 1);
    tap_equal(events[0]->version, 0);
    tap_equal(events[1]->version, 9001);
    tap_equal(log_append(m->log, events, 2, &why), 0);
    tap_equal(log_trim(m->log, UINT64_MAX, 10, &why), 0);
    for (uint64_t n = 0; n < 2; n++) {
        tap_equal(index_latest_role(index, events[n]->channel, n + 1),
                  INDEX_CANDIDATE);
        visible.place = n + 1;
        tap_check(vector_raise(
            &visible.vector, events[n]->origin, events[n]->sequence));
        log_visible_set(m->log, &visible);
        tap_equal(index_latest_role(index, events[n]->channel, n + 1),
                  INDEX_VALUE);
    }
    tap_equal(index_latest_role(index, events[0]->channel, 1), INDEX_OUTDATED);
    event_unref(events[0]);
    event_unref(events[1]);
    fixture_close(m->log);
    free(m);
}

TAP_CASE(a_write_wins_over_events_that_the_log_has_only_heard_of)
{
    struct model *m = new_model(6);
    struct event *e = value_of(ORIGIN(0), 5);
    struct why why;

    tap_equal(log_append_skip(m->log, ORIGIN(1), 9000, &why), 0);
    index_latest_stamp(log_index(m->log), &e, 1, 1);
    tap_equal(e->version, 9001);
    event_unref(e);
    fixture_close(m->log);
    free(m);
}

TAP_CASE(an_event_that_has_lost_does_not_reopen_a_stream)
{
    struct model *m = new_model(7);
    struct event *events[] = {value_of(ORIGIN(1), 9), value_of(ORIGIN(0), 5)};
    struct why why;
    uint64_t place;
    bool end;

    events[0]->end = true;
    tap_equal(log_append(m->log, events, 2, &why), 0);
    tap_equal(log_start_newest(m->log, events[0]->channel, &place, &end, &why),
              0);
    tap_check(place == 1 && end);
    event_unref(events[0]);
    event_unref(events[1]);
    fixture_close(m->log);
    free(m);
}

/* The index lists a removal until the commit that deletes it has ended. */
TAP_CASE(a_reader_of_one_channel_lacks_a_removal_only_if_that_has_no_winner)
{
    struct model *m = new_model(8);
    struct index *index = log_index(m->log);
    struct event *events[] = {event_new(bytes_text("/v/b"), bytes_text("null")),
                              value_of(ORIGIN(0), 5)};
    const char *const patterns[] = {"/v/a", "/v/b", "/v/c", "/v/*"};
    struct why why;

    events[0]->origin = ORIGIN(1);
    events[0]->sequence = 9;
    tap_equal(log_append(m->log, events, 2, &why), 0);
    tap_check(index_latest_has_winner(index, events[0]->channel));
    index_latest_forget(index, events[0]->channel, 1);
    for (size_t n = 0; n < 4; n++) {
        struct latest_marks marks = {0};

        index_latest_marks(index, bytes_text(patterns[n]), &marks);
        tap_equal(marks.forgotten, n > 0);
        tap_equal(index_latest_has_winner(index, bytes_text(patterns[n])),
                  n == 0);
    }
    event_unref(events[0]);
    event_unref(events[1]);
    fixture_close(m->log);
    free(m);
}

/* Appends the next event of the first origin. */
static void put(struct model *m,
                const char *channel,
                const char *content,
                const char *key)
{
    struct event *e = event_new_keyed(
        bytes_text(channel), bytes_text(content), bytes_text(key));
    struct why why;

    e->origin = ORIGIN(0);
    e->predecessor = m->last;
    e->sequence = ++m->last;
    tap_equal(log_append(m->log, &e, 1, &why), 0);
    event_unref(e);
}

static void trim_and_sweep(struct model *m)
{
    struct why why;

    while (log_trim(m->log, UINT64_MAX, 1000, &why) > 0) {
    }
    for (unsigned n = 0; n < 2; n++) {
        tap_check(log_latest_sweep(m->log, &why) >= 0);
    }
}

static void reopen(struct model *m)
{
    log_close(m->log);
    open_model(m);
}

static void end_model(struct model *m)
{
    fixture_close(m->log);
    free(m);
}

struct asking {
    struct log *log;
    struct buffer question;
};

static bool describe(uint64_t place, const struct record *record, void *context)
{
    struct asking *a = context;

    log_stale_describe(
        log_index(a->log), place, record->whole, false, &a->question);
    return true;
}

/* `wanted` has the first letter of the verdict on each value of `stale`. */
static void check_verdicts(struct model *stale,
                           struct model *peer,
                           const char *wanted)
{
    struct asking a = {stale->log, {.cap = 4096}};
    CLEANUP(buffer_done) struct buffer verdicts = {.cap = 64};
    struct why why;

    tap_equal(log_read(stale->log, 1, LOG_PAGE_BYTES_MAX, describe, &a, &why),
              0);
    log_stale_judge(peer->log, buffer_view(&a.question), &verdicts);
    tap_equal(verdicts.len, strlen(wanted));
    for (size_t n = 0; n < verdicts.len; n++) {
        tap_equal("UAKR"[buffer_view(&verdicts).data[n]], wanted[n]);
    }
    buffer_done(&a.question);
}

static void put_four(struct model *m)
{
    put(m, "/v/forgotten", "1", "");
    put(m, "/v/kept", "1", "");
    put(m, "/v/changed", "1", "");
    put(m, "/v/removed", "1", "");
}

TAP_CASE(a_log_tells_a_removed_value_from_one_that_it_lacks_or_has_lost)
{
    struct model *stale = new_model(9);
    struct model *peer = new_model(9);
    const struct vector none = {0};
    struct vector forgotten;
    struct why why;

    put_four(stale);
    check_verdicts(stale, peer, "UUUU");
    put_four(peer);
    put(peer, "/v/forgotten", "null", "");
    trim_and_sweep(peer);
    put(peer, "/v/changed", "2", "");
    put(peer, "/v/removed", "null", "");
    stale->last = peer->last + 1;
    put(stale, "/v/later", "1", "");
    reopen(peer);
    log_loss_forgotten(peer->log, &none, &forgotten);
    tap_equal(vector_get(&forgotten, ORIGIN(0)), 5);
    check_verdicts(stale, peer, "AKKRU");

    log_loss_note(peer->log, &(struct log_loss){.kind = LOG_LOSS_VALUES});
    put(peer, "/plain/a", "1", "");
    reopen(peer);
    check_verdicts(stale, peer, "KKKRU");
    tap_equal(log_window_change(peer->log, NULL, 0, 0, &why), 0);
    check_verdicts(stale, peer, "UUUUU");
    end_model(stale);
    end_model(peer);
}

TAP_CASE(a_dropped_value_stays_ended_and_defeats_no_later_write)
{
    struct model *m = new_model(10);
    uint64_t places[] = {9, 1, 2};
    struct why why;

    put(m, "/v/a", "1", "");
    put(m, "/plain/a", "1", "");
    put(m, "/v/b", "1", "");
    tap_equal(log_stale_drop(m->log, places, 3, &why), 1);
    check_verdicts(m, m, "K");
    reopen(m);
    check_verdicts(m, m, "K");
    put(m, "/v/a", "2", "");
    check_verdicts(m, m, "KK");
    end_model(m);
}

static void set_minute(struct model *m, uint64_t minute)
{
    uint64_t ms = (1000 + minute) * 60000;

    log_window_now(m->log, (struct moment){.mono_ms = ms, .wall_ms = ms});
}

/* The sequence; 0: the key is unknown. */
static uint64_t find(struct model *m, const char *channel, const char *key)
{
    uint64_t origin = ORIGIN(0);
    uint64_t sequence = 0;
    struct why why;
    int rc = log_find_key(
        m->log, bytes_text(channel), bytes_text(key), &origin, &sequence, &why);

    tap_equal(rc, sequence > 0 ? 0 : RC_NOT_FOUND);
    tap_equal(origin, ORIGIN(0));
    return sequence;
}

TAP_CASE(the_key_of_a_superseded_value_outlives_its_record_for_ten_minutes)
{
    struct model *m = new_model(11);

    set_minute(m, 0);
    put(m, "/v/a", "1", "swept");
    trim_and_sweep(m);
    put(m, "/v/a", "2", "trimmed");
    put(m, "/v/a", "null", "forgotten");
    put(m, "/plain/a", "1", "ordinary");
    set_minute(m, 1);
    trim_and_sweep(m);
    tap_equal(fixture_stat(m->log).event_count, 0);
    reopen(m);
    set_minute(m, 9);
    tap_equal(find(m, "/v/a", "swept"), 1);
    tap_equal(find(m, "/v/a", "trimmed"), 2);
    tap_equal(find(m, "/v/a", "forgotten"), 3);
    tap_equal(find(m, "/v/b", "trimmed"), 0);
    tap_equal(find(m, "/plain/a", "ordinary"), 0);
    set_minute(m, 11);
    tap_equal(find(m, "/v/a", "trimmed"), 0);
    end_model(m);
}

/* A starting node can trim before its peers have confirmed its clock. */
TAP_CASE(a_key_also_outlives_a_record_that_leaves_before_the_clock_runs)
{
    struct model *m = new_model(11);

    set_minute(m, 0);
    put(m, "/v/a", "1", "early");
    put(m, "/v/a", "2", "");
    reopen(m);
    trim_and_sweep(m);
    tap_equal(fixture_stat(m->log).event_count, 1);
    set_minute(m, 9);
    tap_equal(find(m, "/v/a", "early"), 1);
    set_minute(m, 11);
    tap_equal(find(m, "/v/a", "early"), 0);
    end_model(m);
}

TAP_CASE(a_full_bucket_of_keys_gives_up_its_oldest_and_counts_it)
{
    enum { SLOTS = 32, BUCKETS = LOG_RETRIES_BYTES / SLOTS / 32 };
    struct model *m = new_model(12);
    struct record record = {.origin = ORIGIN(0), .channel = bytes_text("/v/a")};
    struct vector_entry name;
    int error;

    for (uint64_t n = 1; n <= SLOTS + 1; n++) {
        set_minute(m, n > 1);
        put(m, "/v/a", "1", "");
        record.key_digest = n * BUCKETS;
        log_retries_keep(m->log, n, &record);
        tap_equal(log_retries_take_lost(m->log, &error), n > SLOTS);
    }
    tap_equal(error, 0);
    for (uint64_t n = 1; n <= SLOTS + 1; n++) {
        tap_equal(
            log_retries_find(m->log, record.channel, n * BUCKETS, &name, NULL),
            n > 1 ? 0 : RC_NOT_FOUND);
    }
    end_model(m);
}

static bool note_ended(void *sum, const struct ended_value *value)
{
    *(uint64_t *)sum = *(uint64_t *)sum * 10 + value->sequence;
    return true;
}

/* The sequences that a reader gets, as digits. */
static uint64_t ended_since(struct index *index, uint64_t told_ms)
{
    uint64_t digits = 0;

    index_ended_find(index,
                     &(struct ended_query){.until = UINT64_MAX,
                                           .told_ms = told_ms,
                                           .visit = note_ended,
                                           .context = &digits});
    return digits;
}

static void append_value(struct log *log, struct bytes name, uint64_t sequence)
{
    struct event *e = event_new(name, bytes_text("1"));
    struct why why;

    e->origin = ORIGIN(0);
    e->sequence = sequence;
    e->predecessor = sequence - 1;
    tap_equal(log_append(log, &e, 1, &why), 0);
    event_unref(e);
}

TAP_CASE(an_ended_value_is_listed_and_kept_until_all_members_can_have_told_it)
{
    struct model *m = new_model(9);
    struct index *index = log_index(m->log);
    const struct bytes names[] = {
        BYTES_LITERAL("/v/a"), BYTES_LITERAL("/v/b"), BYTES_LITERAL("/v/c")};
    struct index_ended_time time = {.wall_ms = 1000, .keep_ms = ENDED_KEEP_MS};
    struct latest_marks marks = {0};

    index_ended_tick(index, time);
    for (uint64_t n = 1; n <= 3; n++) {
        append_value(m->log, names[n - 1], n);
    }
    for (uint64_t n = 3; n >= 1; n--) {
        index_latest_release(index, names[n - 1], n, n, 0);
    }
    tap_equal(ended_since(index, 0), 321);
    append_value(m->log, names[2], 4);
    append_value(m->log, names[1], 5);

    time.wall_ms += 2 * ENDED_KEEP_MS; /* while a member is away */
    index_ended_tick(index, time);
    tap_equal(ended_since(index, time.wall_ms), 1);
    tap_equal(index_latest_role(index, names[0], 1), INDEX_REMOVAL);

    time.complete = true;
    index_ended_tick(index, time);
    tap_equal(ended_since(index, time.wall_ms + ENDED_LAG_MS), 1);
    tap_equal(ended_since(index, time.wall_ms + ENDED_LAG_MS + 1), 0);
    time.wall_ms += ENDED_KEEP_MS - 1;
    index_ended_tick(index, time);
    tap_equal(index_latest_role(index, names[0], 1), INDEX_REMOVAL);
    time.crowded = true;
    index_ended_tick(index, time);
    tap_equal(index_latest_role(index, names[0], 1), INDEX_LAST_REMOVAL);

    index_latest_forget(index, names[0], 1);
    index_latest_marks(index, bytes_text("/v/*"), &marks);
    tap_equal(marks.ended_ms, 1000 + 2 * ENDED_KEEP_MS);
    tap_equal(ended_since(index, 0), 0);
    fixture_close(m->log);
    free(m);
}

static struct ended_state tick_at(struct index *index, uint64_t wall_ms)
{
    struct ended_query query = {0};

    index_ended_tick(index,
                     (struct index_ended_time){.wall_ms = wall_ms,
                                               .keep_ms = ENDED_KEEP_MS});
    index_ended_find(index, &query);
    return query.state;
}

TAP_CASE(a_clock_that_was_wrong_has_no_lasting_effect_on_ended_values)
{
    const uint64_t now_ms = 10 * ENDED_KEEP_MS;
    struct model *m = new_model(9);
    struct index *index = log_index(m->log);

    (void)index_ended_forgotten(index, 100 * now_ms);
    tap_equal(tick_at(index, now_ms).prior_ms, now_ms + ENDED_KEEP_MS);
    (void)tick_at(index, 1000);
    tap_equal(event_sequence_ms(tick_at(index, 2000).stamp), now_ms + 1000);
    tap_equal(event_sequence_ms(tick_at(index, now_ms).stamp), now_ms + 6000);
    fixture_close(m->log);
    free(m);
}

TAP_CASE(a_list_of_spans_finds_what_a_plain_search_finds)
{
    enum { COUNT = 6000 };
    static uint64_t ends[COUNT + 1];
    struct span_list list = {0};
    uint64_t random = 4;

    for (uint64_t now = 1; now <= COUNT; now++) {
        uint64_t place = 1 + splitmix_below(&random, now);
        uint64_t horizon = splitmix_below(&random, 2 * now);
        size_t at;

        span_list_add(&list, now);
        ends[now] = SPAN_OPEN;
        if (ends[place] == 0 && now % 50 == 0) {
            span_list_add(&list, place);
            ends[place] = SPAN_OPEN;
        }
        for (uint64_t n = place; n < now && n < place + 40; n++) {
            uint64_t end = ends[n] == SPAN_OPEN ? now : ends[n] * (n % 3 != 0);

            tap_equal(span_list_close(&list, n, end, n - 1), ends[n]);
            ends[n] = end;
        }
        place = 1 + splitmix_below(&random, now);
        at = span_list_next(&list, span_list_rank(&list, place), horizon);
        while (ends[place] <= horizon) {
            place++;
        }
        tap_equal(list.places[at], place);
    }
    span_list_done(&list);
}

TAP_MAIN()
