/* SPDX-License-Identifier: Apache-2.0 */
/* Whom the log reports deleted events to: always their own readers, and no
 * others while it can tell. */
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/splitmix.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_dropped.h"
#include "storage/upkeep/log_latest.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_check.h"
#include "tests/lib/log_fixture.h"

#define A FIXTURE_ORIGIN
#define B (FIXTURE_ORIGIN + 8)

static void put_text(struct log *log,
                     uint64_t origin,
                     const char *channel,
                     const char *text)
{
    struct event *event = event_new(bytes_text(channel), bytes_text(text));

    event->origin = origin;
    event->predecessor = log_seek_last(log, origin);
    event->sequence = event->predecessor + 1;
    fixture_put(log, event);
}

static void put(struct log *log, uint64_t origin, const char *channel)
{
    put_text(log, origin, channel, "1");
}

static bool lacks(struct log *log, const char *text, uint64_t a, uint64_t b)
{
    struct bytes name = bytes_text(text);
    struct vector at = {.count = 2, .entries = {{A, a}, {B, b}}};

    return bytes_ends_with(name, bytes_text("/"))
               ? log_loss_report(log, name, &at).trimmed
               : log_check_lacks(log, name, &at);
}

static struct log *reopen(struct log *log, const char *dir)
{
    fixture_close(log);
    return fixture_open(dir);
}

static struct log *open_trimmed(const char *dir)
{
    struct log *log = fixture_open(dir);

    put(log, A, "/inbox/ann/x");
    put(log, A, "/inbox/bob");
    put(log, A, "/other/a");
    put(log, B, "/inbox/ann/y");
    put(log, B, "/other/a");
    tap_equal(fixture_trim_all(log, UINT64_MAX), 5);
    return log;
}

TAP_CASE(only_the_readers_of_a_deleted_event_lack_it_after_restarts)
{
    const char *dir = fixture_dir();
    struct log *log = open_trimmed(dir);

    for (int n = 0; n < 3; n++) {
        tap_check(lacks(log, "/inbox/ann/x", 0, 2));
        tap_check(!lacks(log, "/inbox/ann/x", 1, 0));
        tap_check(lacks(log, "/inbox/ann/", 1, 0));
        tap_check(!lacks(log, "/inbox/ann/", 1, 1));
        tap_check(lacks(log, "/inbox/", 1, 1));
        tap_check(!lacks(log, "/inbox/", 2, 1));
        tap_check(!lacks(log, "/inbox/ann", 0, 0));
        tap_check(!lacks(log, "/never/", 0, 0));
        put(log, A, "/other/b");
        fixture_trim_all(log, UINT64_MAX);
        log = reopen(log, dir);
    }
    fixture_close(log);
}

/* Remove the last 16 bytes of a value in `meta`. */
static void shorten(struct log *log, const char *key)
{
    uint8_t copy[4096];
    struct bytes value = {0};
    MDB_txn *txn;

    tap_equal(log_flush_begin(log, &txn), 0);
    tap_check(log_txn_get_key(txn, log->meta, key, &value));
    memcpy(copy, value.data, value.len);
    tap_equal(log_txn_put_key(txn, log->meta, key, copy, value.len - 16), 0);
    tap_equal(mdb_txn_commit(txn), 0);
}

/* An older release writes `vector` without its last entry. */
TAP_CASE(an_outdated_or_damaged_table_counts_for_every_channel)
{
    static const char *const keys[] = {
        "vector", "gone", "gone/s/0", "gone/c/0", "removed/0"};

    for (size_t n = 0; n < sizeof(keys) / sizeof(keys[0]); n++) {
        const char *dir = fixture_dir();
        struct log *log = open_trimmed(dir);

        shorten(log, keys[n]);
        log = reopen(log, dir);
        tap_check(lacks(log, "/never/a", 2, 2));
        put(log, A, "/other/b");
        fixture_trim_all(log, UINT64_MAX);
        log = reopen(log, dir);
        tap_check(lacks(log, "/never/a", 2, 2) && lacks(log, "/never/", 3, 1));
        tap_check(!lacks(log, "/never/a", 3, 2));
        fixture_close(log);
    }
}

TAP_CASE(a_peers_stand_in_counts_for_its_namespaces_after_it_has_left)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *gone = event_new(bytes_text("/a/b"), bytes_of(NULL, 0));

    gone->gone = true;
    gone->origin = B;
    gone->sequence = 9;
    fixture_put(log, gone);
    log = reopen(log, dir);
    fixture_trim_all(log, UINT64_MAX);
    log = reopen(log, dir);
    tap_check(lacks(log, "/a/x", 0, 8) && lacks(log, "/b/x/", 0, 8));
    tap_check(!lacks(log, "/c/x", 0, 0));
    fixture_close(log);
}

/* `log` skips B's events up to `to`, of which `peer` describes (from, 2]. */
static void skip(struct log *log, struct log *peer, uint64_t from, uint64_t to)
{
    const struct hole range = {.origin = B, .after = from, .until = 2};
    struct gone_spaces spaces;
    struct why why;

    log_loss_peer_describe(peer, &range, &spaces);
    log_loss_peer_expect(log, &range, &spaces);
    tap_equal(log_append_skip(log, B, to, &why), 0);
}

TAP_CASE(a_skip_counts_for_the_namespaces_that_a_peer_names)
{
    const char *dir = fixture_dir();
    struct log *peer = open_trimmed(fixture_dir());
    struct log *log = fixture_open(dir);

    skip(log, peer, 0, 2);
    for (int n = 0; n < 2; n++) {
        tap_check(lacks(log, "/inbox/ann/y", 0, 0));
        tap_check(lacks(log, "/other/", 0, 1));
        tap_check(!lacks(log, "/inbox/ann/y", 0, 1));
        tap_check(!lacks(log, "/never/", 0, 0));
        log = reopen(log, dir);
    }
    fixture_close(log);
    fixture_close(peer);
}

TAP_CASE(a_skip_counts_for_all_where_the_peer_has_not_described_it)
{
    const char *dir = fixture_dir();
    struct log *peer = open_trimmed(fixture_dir());
    struct log *log = fixture_open(dir);

    skip(log, peer, 0, 3);
    tap_check(lacks(log, "/own/", 0, 0));
    log = reopen(log, dir);
    tap_check(lacks(log, "/own/", 0, 0));
    fixture_close(log);
    fixture_close(peer);
}

TAP_CASE(a_later_description_also_serves_an_earlier_skip)
{
    struct log *peer = open_trimmed(fixture_dir());
    struct log *log = fixture_open(fixture_dir());

    skip(log, peer, 1, 1);
    tap_check(lacks(log, "/inbox/ann/y", 0, 0));
    tap_check(!lacks(log, "/never/", 0, 0));
    fixture_close(log);
    fixture_close(peer);
}

/* Whether the stand-in for A's events in (after, 3] ends at `until`, and has
 * one of the two channels. */
static bool is_named(struct log *log,
                     uint64_t after,
                     uint64_t until,
                     const char *one,
                     const char *other)
{
    struct log_loss_run run = {
        .range = {.origin = A, .after = after, .until = 3}};

    log_loss_peer_name(log, &run);
    return run.range.after == after && run.range.until == until &&
           (bytes_equal_text(bytes_of(run.channel, run.len), one) ||
            bytes_equal_text(bytes_of(run.channel, run.len), other));
}

TAP_CASE(a_stand_in_names_a_namespace_only_up_to_its_last_event)
{
    const char *dir = fixture_dir();
    struct log *log = open_trimmed(dir);

    tap_check(is_named(log, 2, 3, "/other", ""));
    tap_check(is_named(log, 0, 2, "/inbox/other", "/other/inbox"));
    tap_check(is_named(log, 1, 2, "/inbox/other", "/other/inbox"));
    log = reopen(log, dir); /* it has only the hash of "inbox" now */
    put(log, A, "/other/a");
    tap_check(is_named(log, 0, 2, "/", ""));
    tap_check(is_named(log, 2, 3, "/other", ""));
    shorten(log, "gone");
    log = reopen(log, dir);
    fixture_trim_all(log, UINT64_MAX);
    tap_check(is_named(log, 2, 3, "/", ""));
    fixture_close(log);
}

static struct bytes name_of(unsigned name_space, unsigned number)
{
    static char name[32];

    (void)snprintf(name, sizeof(name), "/s%u/c%u", name_space, number);
    return bytes_text(name);
}

TAP_CASE(a_stand_in_is_for_all_namespaces_while_their_names_do_not_fit)
{
    enum { COUNT = 70, FIT = UINT8_MAX / 4 };
    struct log *log = fixture_open(fixture_dir());

    for (unsigned n = 0; n < COUNT; n++) {
        put(log, A, (const char *)name_of(10 + n, 0).data);
    }
    fixture_trim_all(log, UINT64_MAX);
    for (unsigned n = 0; n < COUNT; n++) {
        struct log_loss_run run = {
            .range = {.origin = A, .after = n, .until = COUNT}};

        log_loss_peer_name(log, &run);
        tap_equal(run.len, COUNT - n > FIT ? 1 : 4 * (COUNT - n));
        tap_check(
            event_gone_of(bytes_of(run.channel, run.len), name_of(10 + n, 0)));
    }
    fixture_close(log);
}

TAP_CASE(a_full_table_loses_no_gap_across_restarts)
{
    enum { COUNT = 3072, CHANNELS = 1100 };
    const char *dir = fixture_dir();
    struct event *events[FIXTURE_BATCH_MAX];
    struct log *log = fixture_open_small(dir);
    static unsigned spaces[COUNT];
    struct why why;

    for (unsigned n = 0; n < COUNT; n++) {
        struct event **e = &events[n % FIXTURE_BATCH_MAX];

        /* At first there are more namespaces than rows for them. */
        spaces[n] = n < 400 ? n : n % 2;
        *e = event_new(name_of(spaces[n], n * n % CHANNELS + n / 8),
                       bytes_text("1"));
        (*e)->origin = A;
        (*e)->predecessor = n;
        (*e)->sequence = n + 1;
        if ((n + 1) % FIXTURE_BATCH_MAX != 0) {
            continue;
        }
        tap_equal(log_append(log, events, FIXTURE_BATCH_MAX, &why), 0);
        for (size_t k = 0; k < FIXTURE_BATCH_MAX; k++) {
            event_unref(events[k]);
        }
        if ((n + 1) % 512 == 0) {
            fixture_trim_all(log, UINT64_MAX);
            fixture_close(log);
            log = fixture_open_small(dir);
        }
    }
    tap_equal(log->losses.table.names.count, log->losses.table.names.count_max);
    tap_equal(log->losses.table.spaces.count,
              log->losses.table.spaces.count_max);
    for (int dropped = 0; dropped < 2; dropped++) {
        for (unsigned n = 0; n < COUNT; n++) {
            tap_check(lacks(
                log,
                (const char *)name_of(spaces[n], n * n % CHANNELS + n / 8).data,
                n,
                0));
        }
        tap_check(!lacks(log, "/never/a", 400, 0));
        tap_equal(lacks(log, "/s0/never", COUNT - 200, 0), dropped);
        loss_table_shrink(&log->losses.table);
    }
    fixture_close(log);
}

static uint64_t last_of(struct log *log, struct bytes name)
{
    return log_loss_of(log, log_origin_get(log, A), name).last;
}

TAP_CASE(busy_channels_displace_no_quiet_one)
{
    struct log *log = fixture_open_small(fixture_dir());
    unsigned rows = (unsigned)log->losses.table.names.count_max;

    for (unsigned n = 1; n <= 10 * rows; n++) {
        const struct record r = {
            .origin = A,
            .sequence = n,
            .channel = name_of(0, n <= 10 ? n : 11 + n % (rows / 3))};

        log_loss_note(log, &(struct log_loss){LOG_LOSS_BASE, &r, n, 0});
        tap_equal(last_of(log, r.channel), n);
    }
    tap_equal(log->losses.table.names.count, rows);
    for (unsigned n = 0; n <= 10; n++) {
        tap_equal(last_of(log, name_of(0, n)), n);
    }
    fixture_close(log);
}

static void lose_any(struct loss_table *t, uint64_t sequence, uint64_t random)
{
    struct loss_bounds loss = {.origin = A, .last = sequence};
    struct loss_bounds displaced;
    char text[32];
    struct bytes channel;

    snprintf(text,
             sizeof(text),
             "/s%u/%u/x",
             (unsigned)(random % 20),
             (unsigned)(random >> 8) % 30);
    channel = bytes_text(text);
    loss.key = loss_table_key(event_namespace(channel), A);
    loss_table_cut(t, channel, (random >> 40) % 2 == 0);
    (void)loss_table_raise(t, &loss, channel, false, &displaced);
}

static void check_same_rows(const struct loss_rows *a,
                            const struct loss_rows *b)
{
    tap_equal(a->count, b->count);
    tap_equal(a->hand, b->hand);
    tap_equal(a->by_key.count, b->by_key.count);
    tap_check(memcmp(a->words,
                     b->words,
                     a->count * a->width * sizeof(uint64_t)) == 0);
}

/* The tables are so small that rows move and displace each other. */
TAP_CASE(a_failed_transaction_leaves_the_table_as_it_was)
{
    struct loss_table tried;
    struct loss_table plain;
    uint64_t state = 1;

    loss_table_init(&tried, 1, 64);
    loss_table_init(&plain, 1, 64);
    for (uint64_t sequence = 1; sequence <= 300; sequence++) {
        const struct loss_table before = tried;
        uint64_t random = splitmix_next(&state);

        loss_table_begin(&tried);
        for (uint64_t n = 0; n < random % 200; n++) {
            lose_any(&tried, sequence + n, splitmix_next(&state));
        }
        loss_table_end(&tried, &before);
        loss_table_begin(&tried);
        lose_any(&tried, sequence, random);
        loss_table_end(&tried, NULL);
        lose_any(&plain, sequence, random);

        loss_table_check(&tried);
        check_same_rows(&tried.spaces, &plain.spaces);
        check_same_rows(&tried.names, &plain.names);
        check_same_rows(&tried.streams, &plain.streams);
    }
    loss_table_done(&tried);
    loss_table_done(&plain);
}

TAP_CASE(a_million_lost_channels_take_a_bounded_number_of_rows)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log;

    options.bytes_max = UINT64_C(1) << 30;
    log = fixture_open_with(&options);
    for (unsigned n = 1; n <= 1000000; n++) {
        const struct record r = {
            .origin = A, .sequence = n, .channel = name_of(0, n)};

        index_add(log->index, r.channel, n, 1, false);
        log_loss_note(log, &(struct log_loss){LOG_LOSS_DELETED, &r, n, 0});
        index_drop_first(log->index, r.channel, n, 1);
        if (n == 200000) {
            tap_equal(last_of(log, name_of(0, 1)), 1);
        }
    }
    tap_equal(log->losses.table.names.count, 250000);
    tap_equal(log->losses.table.streams.count, LOSS_TABLE_UNPINNED_MAX);
    for (unsigned n = 1; n <= 1000000; n += 997) {
        tap_equal(last_of(log, name_of(0, n)), n > 750000 ? n : 750000);
    }
    tap_equal(last_of(log, name_of(1, 1)), 0);
    fixture_close(log);
}

/* Events 4 to 7 wait for a second copy until the log has trimmed them. Each
 * round brings back those from `first` on. */
TAP_CASE(a_pending_event_that_returns_causes_no_gap)
{
    static const char *const channels[] = {
        "/q/a/x", "/r/a", "/s/a", "/q/a/x", "/r/a", "/q/a/x", "/q/b"};
    const uint64_t origin = event_origin_of(A, 2);
    const struct log_visible visible = {
        .place = 3, .vector = {.count = 1, .entries = {{origin, 3}}}};

    for (size_t first = 4; first <= 5; first++) {
        struct log *log = fixture_open(fixture_dir());
        struct vector at = {.count = 1, .entries = {{origin, 1}}};
        struct event *events[7];

        for (size_t n = 0; n < 7; n++) {
            events[n] = event_new(bytes_text(channels[n]), bytes_text("1"));
            events[n]->origin = origin;
            events[n]->predecessor = n;
            events[n]->sequence = n + 1;
        }
        tap_equal(log_append(log, events, 7, NULL), 0);
        log_visible_set(log, &visible);
        for (int round = 0; round < 2; round++) {
            fixture_trim_all(log, UINT64_MAX);
            tap_check(log_check_lacks(log, bytes_text("/q/b"), &at));
            tap_equal(log_move(log, events + first - 1, 8 - first, NULL), 0);
            tap_check(!log_check_lacks(log, bytes_text("/q/b"), &at));
            tap_check(log_check_lacks(log, bytes_text("/r/a"), &at));
            tap_equal(log_check_lacks(log, bytes_text("/q/a/x"), &at),
                      first > 4);
            tap_equal(log_loss_report(log, bytes_text("/q/a/"), &at).trimmed,
                      first > 4);
            tap_equal(log_loss_report(log, bytes_text("/q/"), &at).trimmed,
                      first > 4);
        }
        for (size_t n = 0; n < 7; n++) {
            event_unref(events[n]);
        }
        fixture_close(log);
    }
}

/* In the second round, the first event is trimmed before the skip. */
TAP_CASE(a_skip_between_moved_events_keeps_its_namespaces)
{
    const uint64_t origin = event_origin_of(A, 2);
    const struct hole range = {.origin = origin, .after = 1, .until = 9};
    const struct gone_spaces spaces = {
        .count = 1,
        .keys = {loss_table_key(bytes_text("busy"), origin)},
        .lasts = {9}};
    const struct log_visible none = {0};

    for (int round = 0; round < 2; round++) {
        struct log *log = fixture_open(fixture_dir());
        struct event *events[2];

        for (size_t n = 0; n < 2; n++) {
            events[n] = event_new(bytes_text("/moved/a"), bytes_text("1"));
            events[n]->origin = origin;
            events[n]->predecessor = n * range.until;
            events[n]->sequence = events[n]->predecessor + 1;
        }
        log_visible_set(log, &none);
        tap_equal(log_append(log, events, 1, NULL), 0);
        if (round == 1) {
            tap_equal(fixture_trim_all(log, UINT64_MAX), 1);
        }
        log_loss_peer_expect(log, &range, &spaces);
        tap_equal(log_append_skip(log, origin, range.until, NULL), 0);
        tap_equal(log_append(log, events + 1, 1, NULL), 0);
        tap_equal(log_move(log, events, 2, NULL), 0);
        tap_equal(log_origin_low(log, origin), 0);
        tap_check(lacks(log, "/busy/a", 0, 0));
        tap_equal(lacks(log, "/moved/a", 0, 0), round == 1);
        tap_check(!lacks(log, "/never/a", 0, 0));
        event_unref(events[0]);
        event_unref(events[1]);
        fixture_close(log);
    }
}

static bool resets(struct log *log, const char *name, uint64_t a)
{
    const struct vector at = {.count = 1, .entries = {{A, a}}};

    return log_loss_report(log, bytes_text(name), &at).removal;
}

static struct log *open_values(const char *dir)
{
    const struct index_window values = {.events_max = INDEX_UNLIMITED,
                                        .bytes_max = INDEX_UNLIMITED,
                                        .latest = true};
    const struct log_window windows[] = {{.name_space = bytes_text("v"),
                                          .age_max_ms = UINT64_MAX,
                                          .channel = values},
                                         {.name_space = bytes_text("w"),
                                          .age_max_ms = UINT64_MAX,
                                          .channel = values}};
    struct log_options options = fixture_options(dir);
    struct log *log;

    options.windows = windows;
    options.window_count = 2;
    log = fixture_open_with(&options);
    tap_equal(log_latest_elect(log, NULL), 0);
    return log;
}

/* Event 3 is a removal in /w, which the log forgets. */
static struct log *open_forgotten(const char *dir)
{
    struct log *log = open_values(dir);

    put(log, A, "/v/a");
    put(log, A, "/v/a");
    put_text(log, A, "/w/a", "null");
    put(log, A, "/w/b");
    put(log, A, "/v/b");
    fixture_trim_all(log, UINT64_MAX);
    return log;
}

TAP_CASE(a_restart_resets_only_the_readers_that_lack_a_removal)
{
    const char *dir = fixture_dir();
    struct log *log = open_forgotten(dir);

    tap_check(lacks(log, "/v/", 4, 0)); /* a scan does not read the base */
    for (int n = 0; n < 3; n++) {
        tap_check(!resets(log, "/v/", 0));
        tap_check(resets(log, "/w/", 2) && resets(log, "/w/a", 2));
        tap_check(!resets(log, "/w/", 3) && !resets(log, "/w/b", 0));
        loss_table_shrink(&log->losses.table); /* as in a very large map */
        put(log, A, "/v/a");
        fixture_trim_all(log, UINT64_MAX);
        fixture_close(log);
        log = open_values(dir);
    }
    log_loss_note(log, &(struct log_loss){.kind = LOG_LOSS_VALUES});
    tap_check(resets(log, "/v/", 0));
    fixture_close(log);
}

/* 0.18.0 writes `gone` without its last word, and leaves `gone/r` as it is. */
static void save_as_older_release(struct log *log)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = 4096};
    struct bytes value = {0};
    MDB_txn *txn;

    tap_equal(log_flush_begin(log, &txn), 0);
    tap_check(log_txn_get_key(txn, log->meta, "gone", &value));
    buffer_append(&b, bytes_of(value.data, value.len - 16));
    buffer_u64(&b, hash_checksum(buffer_view(&b)));
    tap_equal(log_txn_put_key(txn, log->meta, "gone", b.data, b.len), 0);
    tap_equal(mdb_txn_commit(txn), 0);
}

TAP_CASE(without_current_removals_each_earlier_loss_may_be_one)
{
    for (int damaged = 0; damaged < 2; damaged++) {
        const char *dir = fixture_dir();
        struct log *log = open_forgotten(dir);

        if (damaged) {
            shorten(log, "gone/r/0");
        } else {
            save_as_older_release(log);
        }
        for (int n = 0; n < 2; n++) {
            fixture_close(log);
            log = open_values(dir);
            tap_check(resets(log, "/v/", 4) && !resets(log, "/v/", 5));
            tap_check(!lacks(log, "/v/never", 0, 0));
            put(log, A, "/v/a");
            fixture_trim_all(log, UINT64_MAX);
        }
        fixture_close(log);
    }
}

TAP_CASE(an_eviction_is_a_gap_only_in_its_channel_and_up_to_its_event)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct vector low;

    put(log, A, "/quiet/a");
    put(log, A, "/rooms/early");
    for (char name[] = "/rooms/busy/v"; name[12] <= 'z'; name[12]++) {
        put(log, A, name);
    }
    put(log, A, "/rooms/calm/x");
    log->budget.bytes_max = 1;
    tap_equal(log_trim(log, 0, 4, NULL), 4);
    for (int n = 0; n < 2; n++) {
        const struct vector none = {0};

        tap_check(lacks(log, "/rooms/busy/x", 4, 0));
        tap_check(!lacks(log, "/rooms/early", 2, 0));
        tap_check(!lacks(log, "/rooms/calm/x", 0, 0));
        tap_check(log_loss_report(log, bytes_text("/rooms/"), &none).evicted);
        tap_check(!log_loss_report(log, bytes_text("/rooms/calm/"), &none).any);
        tap_check(!resets(log, "/rooms/", 0));
        log_seek_low_water(log, bytes_text("/rooms/early"), &low);
        tap_equal(vector_get(&low, A), 2);
        log = reopen(log, dir);
    }
    fixture_close(log);
}

/* Nobody had the time to read it and be told that it is damaged. */
TAP_CASE(a_damaged_record_that_is_trimmed_is_gone_for_those_who_lack_it)
{
    for (uint64_t left = 4; left <= 5; left++) { /* the first that stays */
        const char *dir = fixture_dir();
        struct log *log = fixture_open(dir);
        struct vector has = {0};
        struct why why;

        fixture_append(log, 1, 6, 40);
        fixture_close(log);
        tap_equal(damage_flip(dir, "\"3:", 1), 1);
        log = fixture_open(dir);
        tap_equal(log_trim(log, 1, left - 1, &why), (int)left - 1);
        tap_check(vector_raise(&has, FIXTURE_ORIGIN, 2));
        tap_check(log_check_lacks(log, fixture_channel(3), &has));
        tap_check(vector_raise(&has, FIXTURE_ORIGIN, 3));
        tap_check(!log_check_lacks(log, fixture_channel(3), &has));
        fixture_close(log);
    }
}

/* Events 2 and 3 are dropped, and have one stand-in at place 3. */
static struct log *open_dropped(struct log_options *ret)
{
    static const char *const names[] = {"/k/a", "/x/a", "/y/a", "/x/a", "/y/a"};
    const struct index_window one = {.events_max = 1,
                                     .bytes_max = INDEX_UNLIMITED};
    static struct log_window windows[2];
    struct log_options options = fixture_options(fixture_dir());
    struct log *log;

    windows[0] = (struct log_window){bytes_text("x"), one, INDEX_UNLIMITED};
    windows[1] = (struct log_window){bytes_text("y"), one, INDEX_UNLIMITED};
    options.windows = windows;
    options.window_count = 2;
    log = fixture_open_with(&options);
    for (uint64_t n = 0; n < 5; n++) {
        struct event *event = event_new(bytes_text(names[n]), bytes_text("1"));

        event->origin = FIXTURE_ORIGIN;
        event->predecessor = n;
        event->sequence = n + 1;
        fixture_put(log, event);
    }
    fixture_append(log, 6, 40, 10);
    /* The event at place 2 is dropped, and then joined with that at 3. */
    for (int round = 0; round < 2; round++) {
        fixture_close(log);
        log = fixture_open_with(&options);
        log->budget.bytes_max = 1;
        tap_equal(log_trim(log, 0, 1, NULL), 1);
    }
    *ret = options;
    return log;
}

TAP_CASE(the_gap_for_dropped_events_covers_their_damaged_stand_in)
{
    struct log_options options;
    struct log *log = open_dropped(&options);
    const struct vector after = {.count = 1, .entries = {{FIXTURE_ORIGIN, 1}}};
    const struct log_reader reader = {bytes_text("/x/a"), 1, &after};
    struct vector to = {0};

    tap_check(damage_flip(options.dir, "/x/y", 1) > 0);
    tap_equal(log_dropped_missed(log, &reader, 2, &to, NULL), 1);
    tap_check(vector_get(&to, FIXTURE_ORIGIN) >= 2);
    tap_check(vector_get(&to, FIXTURE_ORIGIN) < 4);
    fixture_close(log);
}

TAP_CASE(dropped_events_are_found_where_their_stand_in_has_moved)
{
    struct log_options options;
    struct log *log = open_dropped(&options);
    const struct vector none = {0};

    tap_equal(log_loss_report(log, bytes_text("/x/a"), &none).dropped_place, 3);
    for (int round = 0; round < 2; round++) {
        struct log_reader reader = {bytes_text("/x/a"), 1, &none};
        struct vector to = {0};

        tap_equal(log_dropped_missed(log, &reader, 3, &to, NULL), 1);
        reader.channel = bytes_text("/x/quiet");
        tap_equal(log_dropped_missed(log, &reader, 3, &to, NULL), 0);
        fixture_close(log);
        log = fixture_open_with(&options);
    }
    fixture_close(log);
}

TAP_MAIN()
