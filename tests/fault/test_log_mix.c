/* SPDX-License-Identifier: Apache-2.0 */
/* Seeded mixes of event sizes, batch sizes, erasures, values and a stalled
 * backup in a full log, which is trimmed as by the log thread. A quiet
 * namespace within its share loses nothing, and no append fails unless the disk
 * is full. MIXES=100 runs more seeds, and MIX=7 only that one. */
#include "storage/log/log_budget.h"

#include "base/larger.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_compact.h"
#include "storage/upkeep/log_latest.h"
#include "tests/lib/log_reader.h"
#include "tests/lib/log_scrubbing.h"

#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>

#define MB (UINT64_C(1) << 20)
#define TRIM_EVENTS 4096
#define BATCH_EVENTS 4096
#define EVENT_BYTES_MAX 240000
#define QUIET_BYTES (2 * MB)
#define PHASES 6

static struct mix {
    unsigned seed;
    const char *dir;
    uint64_t bytes_max;
    uint64_t batch_bytes_max;
    bool disk_is_full;

    struct log *log;
    struct reader backup;
    uint64_t untrimmed_bytes;
    uint64_t quiet_bytes;
    uint64_t quiet_bytes_max;
    unsigned refusals; /* in a row */

    /* Of the phase. */
    unsigned busy_len;
    unsigned quiet_len;
    unsigned quiet_odds;
    unsigned value_odds;
    unsigned channels;
} m;

static unsigned any(uint64_t below)
{
    m.seed = m.seed * 1103515245 + 12345;
    return (unsigned)((m.seed >> 8) % below);
}

int fdatasync(int fd)
{
    (void)fd;
    return 0;
}

static void open_log(void)
{
    struct log_options options = fixture_options(m.dir);
    const struct log_window windows[] = {
        {.name_space = bytes_text("quiet"),
         .age_max_ms = INDEX_UNLIMITED,
         .channel = {.events_max = INDEX_UNLIMITED,
                     .bytes_max = INDEX_UNLIMITED,
                     .share = 9}},
        {.name_space = bytes_text("v"),
         .age_max_ms = INDEX_UNLIMITED,
         .channel = {
             .events_max = 1, .bytes_max = INDEX_UNLIMITED, .latest = true}}};

    options.bytes_max = m.bytes_max;
    options.windows = windows;
    options.window_count = 2;
    m.log = fixture_open_with(&options);
    log_budget_configure(m.log, 0);
    require(log_latest_elect(m.log, NULL) == 0);
}

static uint64_t held(const char *channel)
{
    uint64_t channels;

    return index_share_held(log_index(m.log), bytes_text(channel), &channels);
}

static void trim(void)
{
    int count = log_latest_sweep(m.log, NULL);

    require(count >= 0 || m.disk_is_full);
    do {
        count = log_trim(m.log, 0, TRIM_EVENTS, NULL);
    } while (count == TRIM_EVENTS);
    require(count >= 0 || m.disk_is_full);
    require(held("/quiet/a") == m.quiet_bytes);
    m.untrimmed_bytes = 0;
}

static struct event *new_event(uint64_t *quiet_bytes)
{
    static const char content[EVENT_BYTES_MAX];
    bool quiet = *quiet_bytes < m.quiet_bytes_max && any(m.quiet_odds) == 0;
    unsigned len = quiet ? m.quiet_len : m.busy_len;
    char channel[32] = "/quiet/a";
    struct event *event;

    if (!quiet && any(m.value_odds) == 0) {
        len = 1 + any(20000);
        (void)snprintf(
            channel, sizeof(channel), "/v/%u", any(any(8) == 0 ? 100 : 1));
    } else if (!quiet) {
        (void)snprintf(channel, sizeof(channel), "/busy/%u", any(m.channels));
    }
    event = event_new(bytes_text(channel),
                      bytes_of(content, len - any(len / 8 + 1)));
    *quiet_bytes += quiet ? record_len(event) : 0;
    return event;
}

/* Returns the size of the batch. */
static uint64_t publish(uint64_t bytes_max)
{
    static struct event *batch[BATCH_EVENTS];
    uint64_t sequence = log_seek_last(m.log, FIXTURE_ORIGIN);
    uint64_t quiet_bytes = m.quiet_bytes;
    uint64_t bytes = 0;
    size_t count = 0;
    int rc;

    for (; count < BATCH_EVENTS && bytes <= bytes_max; count++) {
        batch[count] = new_event(&quiet_bytes);
        batch[count]->origin = FIXTURE_ORIGIN;
        batch[count]->predecessor = sequence++;
        batch[count]->sequence = sequence;
        bytes += record_len(batch[count]);
    }
    rc = log_append(m.log, batch, count, NULL);
    require(rc == 0 || (rc == RC_NO_SPACE && m.disk_is_full));
    m.refusals = rc == 0 ? 0 : m.refusals + 1;
    require(m.refusals < 8);
    m.quiet_bytes = rc == 0 ? quiet_bytes : m.quiet_bytes;
    m.untrimmed_bytes += bytes;
    while (count > 0) {
        event_unref(batch[--count]);
    }
    if (rc != 0 || (!log_append_waits(m.log) &&
                    m.untrimmed_bytes >= log_budget_trim_interval(m.log))) {
        trim();
    }
    return bytes;
}

static bool is_erased(void *context, const struct record *record)
{
    return record->channel.data[1] == 'b' &&
           record->sequence % *(unsigned *)context == 0;
}

static void erase(unsigned odds, uint64_t from)
{
    struct log_scrub pass = {.is_erased = is_erased,
                             .context = &odds,
                             .from = from - from % BLOCK_SET_PLACES,
                             .until = m.log->last_place + 1};

    index_window_mark_pattern(
        log_index(m.log), INDEX_TO_SCRUB, bytes_text("/busy/*"), 1);
    require(log_scrub_step(m.log, &pass, NULL) == 0 || m.disk_is_full);
}

static void stall_backup(bool stalls)
{
    if (m.backup.pid != 0) {
        end_reader(m.backup);
    }
    m.backup = stalls ? start_reader(m.dir) : (struct reader){0};
}

/* The lengths are around those at which LMDB changes a record's layout. */
static void run_phase(uint64_t bytes)
{
    static const unsigned lengths[] = {
        200, 1400, 1950, 2300, 4600, 9000, 60000, EVENT_BYTES_MAX};
    uint64_t batch_bytes = m.batch_bytes_max >> any(3) * 2;

    m.busy_len = lengths[any(8)];
    m.quiet_len = lengths[any(6)];
    m.quiet_odds = 2U << any(6);
    m.value_odds = 1U << any(4) * 3;
    m.log->expiry.owed.linked_from = any(2); /* a sink that is stuck */
    m.channels = any(2) == 0 ? 3 : 100000;
    m.quiet_bytes_max =
        smaller(QUIET_BYTES, m.quiet_bytes_max + QUIET_BYTES / PHASES);
    while (bytes > 0) {
        bytes -= smaller(bytes,
                         publish(any(2) == 0 ? batch_bytes : any(batch_bytes)));
        if (any(8 * MB) < batch_bytes) {
            erase(2 + any(40), any(m.log->last_place));
        }
        if (any(16 * MB) < batch_bytes) {
            stall_backup(any(2) == 0);
        }
    }
}

static void close_log(void)
{
    stall_backup(false);
    trim();
    fixture_close(m.log);
}

static void run_phases(unsigned count)
{
    while (count-- > 0) {
        run_phase(12 * MB);
    }
}

static void run_seeds(void (*body)(const char *dir))
{
    const char *one = getenv("MIX");
    const char *last = one != NULL ? one : getenv("MIXES");
    unsigned end = last != NULL ? (unsigned)strtoul(last, NULL, 10) : 1;

    for (unsigned seed = one != NULL ? end : 1; seed <= end; seed++) {
        printf("# MIX=%u\n", seed);
        (void)fflush(stdout);
        m = (struct mix){.seed = seed * 2654435761U,
                         .dir = fixture_dir(),
                         .bytes_max = 16 * MB,
                         .batch_bytes_max = 6 * MB};
        log_child(body, m.dir);
    }
}

static void on_a_large_volume(const char *dir)
{
    (void)dir;
    open_log();
    run_phases(PHASES);
    close_log();
}

TAP_CASE(no_mix_fails_an_append_or_costs_a_quiet_event)
{
    run_seeds(on_a_large_volume);
}

static void on_a_small_volume(const char *dir)
{
    require(mkdir(dir, 0700) == 0);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", dir, "tmpfs", 0, "size=32m") != 0) {
        _exit(LOG_CHILD_LEFT_OUT);
    }
    m.bytes_max = 64 * MB;
    m.batch_bytes_max = 2 * MB;
    open_log();
    run_phases(PHASES / 2);

    /* The batches need the pages that a killed backup still holds. */
    stall_backup(true);
    stall_backup(false);
    for (unsigned n = 0; n < 4; n++) {
        (void)publish(m.batch_bytes_max);
    }
    close_log();
}

TAP_CASE(no_mix_fails_on_a_volume_that_is_smaller_than_the_budget)
{
    run_seeds(on_a_small_volume);
}

/* The log cannot see a quota coming, and cannot renew its reserve. */
static void within_a_quota(const char *dir)
{
    const struct rlimit quota = {16 * MB, 16 * MB};

    (void)dir;
    require(signal(SIGXFSZ, SIG_IGN) != SIG_ERR &&
            setrlimit(RLIMIT_FSIZE, &quota) == 0);
    m.bytes_max = 64 * MB;
    m.batch_bytes_max = MB;
    m.disk_is_full = true;
    open_log();
    run_phases(PHASES);
    close_log();
}

TAP_CASE(no_mix_costs_a_quiet_event_on_a_full_disk)
{
    run_seeds(within_a_quota);
}

static void with_a_lowered_budget(const char *dir)
{
    m.bytes_max = 64 * MB;
    open_log();
    run_phases(3);
    close_log();
    require(log_compact(&(struct log_compact){.dir = dir}, NULL) == 0);
    m.bytes_max = 8 * MB;
    open_log();
    run_phases(2);
    require(fixture_stat(m.log).window_bytes < LOG_MAP_BYTES(m.bytes_max));
    close_log();
}

TAP_CASE(a_compacted_log_far_above_a_lowered_budget_takes_every_append)
{
    run_seeds(with_a_lowered_budget);
}

TAP_CASE(a_lowered_budget_is_divided_by_the_shares)
{
    m = (struct mix){.dir = fixture_dir(), .bytes_max = 64 * MB};
    open_log();
    for (uint64_t n = 0; n < 6; n++) {
        fixture_append(m.log, 1 + n * 60, 60, 60000);
    }
    log_close(m.log);
    m.bytes_max = 8 * MB;
    open_log();
    trim();
    tap_check(held("/default/a") > 3 * MB && held("/other/a") > 3 * MB);
    fixture_close(m.log);
}

/* Eviction passes values, which may be superseded afterwards. */
static void with_a_stuck_sink(const char *dir)
{
    m = (struct mix){.dir = dir,
                     .bytes_max = 4 * MB,
                     .quiet_bytes_max = MB / 8,
                     .quiet_len = 200,
                     .quiet_odds = 1,
                     .value_odds = 1};
    open_log();
    m.log->expiry.owed.linked_from = 1;
    for (unsigned n = 0; n < 120; n++) {
        (void)publish(MB / 2);
    }
    close_log();
}

TAP_CASE(superseded_values_are_evicted_before_a_quiet_event)
{
    log_child(with_a_stuck_sink, fixture_dir());
}

static int append(const char *channel, size_t count, size_t len)
{
    static const char content[EVENT_BYTES_MAX];
    static struct event *batch[BATCH_EVENTS];
    uint64_t sequence = log_seek_last(m.log, FIXTURE_ORIGIN);
    int rc;

    for (size_t n = 0; n < count; n++) {
        batch[n] = event_new(bytes_text(channel), bytes_of(content, len));
        batch[n]->origin = FIXTURE_ORIGIN;
        batch[n]->predecessor = sequence++;
        batch[n]->sequence = sequence;
    }
    rc = log_append(m.log, batch, count, NULL);
    while (count > 0) {
        event_unref(batch[--count]);
    }
    return rc;
}

/* The quiet events among 16 large ones do not fit in the reserve. */
static void with_large_among_small(const char *dir)
{
    const struct rlimit quota = {16 * MB, 16 * MB};
    int rc = 0;

    require(signal(SIGXFSZ, SIG_IGN) != SIG_ERR &&
            setrlimit(RLIMIT_FSIZE, &quota) == 0);
    m = (struct mix){.dir = dir, .bytes_max = 64 * MB};
    open_log();
    while (rc == 0) {
        rc = append("/quiet/a", 150, 900);
        rc = rc != 0 ? rc : append("/busy/a", 1, 60000);
    }
    require(rc == RC_NO_SPACE);
    m.quiet_bytes = held("/quiet/a");
    trim();
    require(append("/busy/a", 1, 60000) == 0);
    log_close(m.log);
    m.bytes_max = 8192 * (uint64_t)MB; /* its reserve exceeds the quota */
    open_log();
    require(append("/busy/a", 1, 60000) == 0);
    close_log();
}

TAP_CASE(a_full_disk_evicts_large_events_among_small_ones)
{
    log_child(with_large_among_small, fixture_dir());
}

static void set_values(size_t len)
{
    for (char name[] = "/v/a"; name[3] < 'q'; name[3]++) {
        tap_equal(append(name, 1, len), 0);
    }
}

/* Only the sweep deletes superseded values that the head has passed. */
TAP_CASE(a_walk_that_found_nothing_is_not_repeated_by_each_trim)
{
    m = (struct mix){.dir = fixture_dir(), .bytes_max = 4 * MB};
    open_log();
    set_values(100000);
    tap_equal(append("/quiet/a", 100, 60000), 0);
    tap_check(fixture_trim_all(m.log, 0) > 0);
    set_values(10);
    tap_equal(append("/quiet/a", 100, 60000), 0);
    tap_check(fixture_trim_all(m.log, 0) > 0);
    tap_equal(append("/quiet/a", 8, 60000), 0);
    tap_check(log_trim(m.log, 0, TRIM_EVENTS, NULL) > 0);
    fixture_close(m.log);
}

TAP_MAIN()
