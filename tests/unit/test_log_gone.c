/* SPDX-License-Identifier: Apache-2.0 */
/* Whom the log reports deleted events to: always their own readers, and no
 * others while it can tell. */
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "tests/lib/log_fixture.h"

#define A FIXTURE_ORIGIN
#define B (FIXTURE_ORIGIN + 8)

static void put(struct log *log, uint64_t origin, const char *channel)
{
    struct event *event = event_new(bytes_text(channel), bytes_text("1"));

    event->origin = origin;
    event->predecessor = log_seek_last(log, origin);
    event->sequence = event->predecessor + 1;
    fixture_put(log, event);
}

static bool lacks(struct log *log, const char *text, uint64_t a, uint64_t b)
{
    struct bytes name = bytes_text(text);
    struct vector at = {.count = 2, .entries = {{A, a}, {B, b}}};

    return bytes_ends_with(name, bytes_text("/"))
               ? log_gone_at_head(log, name, &at)
               : log_window_gone(log, name, &at);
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
        "vector", "gone", "gone/s/0", "gone/c/0"};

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

    log_gone_peer_describe(peer, &range, &spaces);
    log_gone_peer_expect(log, &range, &spaces);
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

/* The peer has never had these events, as after a fork. */
TAP_CASE(stored_events_before_a_skip_count_only_for_their_namespaces)
{
    const struct hole range = {.origin = B, .after = 4, .until = 9};
    const struct gone_spaces spaces = {
        .count = 1,
        .keys = {gone_table_space_key(bytes_text("busy"), B)},
        .lasts = {9}};
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct why why;

    put(log, B, "/expired/a");
    put(log, B, "/bare");
    /* The skip reads only the records after this one. */
    fixture_put_of(log, A, 0, 1, LOG_PAGE_BYTES_MAX);
    put(log, B, "/busy/a");
    put(log, A, "/between/a");
    put(log, B, "/recent/a");
    put(log, A, "/later/a");
    index_expire_before(log->index, bytes_text("expired"), 2);
    log_gone_peer_expect(log, &range, &spaces);
    tap_equal(log_append_skip(log, B, 9, &why), 0);
    for (int n = 0; n < 2; n++) {
        tap_check(lacks(log, "/expired/", 0, 0));
        tap_check(!lacks(log, "/expired/", 0, 1));
        tap_check(lacks(log, "/bare", 0, 1) && !lacks(log, "/bare", 0, 2));
        tap_check(lacks(log, "/busy/b", 0, 8));
        tap_check(lacks(log, "/recent/", 0, 3) &&
                  !lacks(log, "/recent/", 0, 4));
        tap_check(!lacks(log, "/between/", 0, 0));
        tap_check(!lacks(log, "/later/", 0, 0) && !lacks(log, "/never/", 0, 0));
        log = reopen(log, dir);
    }
    fixture_close(log);
}

/* Whether the stand-in for A's events in (after, 3] ends at `until`, and has
 * one of the two channels. */
static bool is_named(struct log *log,
                     uint64_t after,
                     uint64_t until,
                     const char *one,
                     const char *other)
{
    struct gone_table_run run = {
        .range = {.origin = A, .after = after, .until = 3}};

    log_gone_peer_name(log, &run);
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
        struct gone_table_run run = {
            .range = {.origin = A, .after = n, .until = COUNT}};

        log_gone_peer_name(log, &run);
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
    tap_equal(log->gone.names.count, log->gone.names.count_max);
    tap_equal(log->gone.spaces.count, log->gone.spaces.count_max);
    for (int dropped = 0; dropped < 2; dropped++) {
        for (unsigned n = 0; n < COUNT; n++) {
            tap_check(
                log_gone_after(log,
                               name_of(spaces[n], n * n % CHANNELS + n / 8),
                               (struct vector_entry){A, n}));
        }
        tap_check(!lacks(log, "/never/a", 400, 0));
        tap_equal(lacks(log, "/s0/never", COUNT - 200, 0), dropped);
        log_gone_committed(log, false);
    }
    fixture_close(log);
}

TAP_CASE(a_quiet_channel_is_known_beside_200000_deleted_ones)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log;

    options.bytes_max = UINT64_C(1) << 30;
    log = fixture_open_with(&options);
    for (unsigned n = 0; n < 300000; n++) {
        (void)gone_table_note(&log->gone,
                              name_of(0, n),
                              (struct vector_entry){A, n + 1},
                              UINT64_MAX);
        if (n == 200000) {
            tap_equal(gone_table_last(&log->gone, name_of(0, 0), A), 1);
        }
    }
    tap_equal(log->gone.names.count, 250000);
    tap_equal(gone_table_last(&log->gone, name_of(0, 0), A), 50000);
    tap_equal(gone_table_last(&log->gone, name_of(1, 0), A), 0);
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
            tap_check(log_window_gone(log, bytes_text("/q/b"), &at));
            tap_equal(log_move(log, events + first - 1, 8 - first, NULL), 0);
            tap_check(!log_window_gone(log, bytes_text("/q/b"), &at));
            tap_check(log_window_gone(log, bytes_text("/r/a"), &at));
            tap_equal(log_window_gone(log, bytes_text("/q/a/x"), &at),
                      first > 4);
            tap_equal(log_gone_at_head(log, bytes_text("/q/a/"), &at),
                      first > 4);
            tap_equal(log_gone_at_head(log, bytes_text("/q/"), &at), first > 4);
        }
        for (size_t n = 0; n < 7; n++) {
            event_unref(events[n]);
        }
        fixture_close(log);
    }
}

TAP_MAIN()
