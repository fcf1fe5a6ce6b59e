/* SPDX-License-Identifier: Apache-2.0 */
/* A busy namespace keeps the log full, and eviction scatters the free pages
 * between the events of a quiet one. No append may fail, and the quiet
 * namespace may lose nothing. */
#include "storage/log/log_split.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/index/index_usage.h"
#include "storage/log/log_budget.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "tests/lib/log_child.h"
#include "tests/lib/log_scrubbing.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

#define MB (UINT64_C(1) << 20)
#define TRIM_EVENTS 4096

struct aging {
    const char *dir;
    uint64_t bytes_max;
    bool one_namespace;
    unsigned seed;

    struct log *log;
    struct event *batch[FIXTURE_BATCH_MAX];
    size_t count;
    uint64_t batch_bytes;
    uint64_t untrimmed_bytes;
    uint64_t sequence;
    uint64_t quiet_bytes;
};

static unsigned any(struct aging *a, unsigned below)
{
    a->seed = a->seed * 1103515245 + 12345;
    return (a->seed >> 8) % below;
}

static void open_log(struct aging *a)
{
    struct log_options options = fixture_options(a->dir);
    const struct log_window quiet = {.name_space = bytes_text("quiet"),
                                     .age_max_ms = INDEX_UNLIMITED,
                                     .channel = {.events_max = INDEX_UNLIMITED,
                                                 .bytes_max = INDEX_UNLIMITED,
                                                 .share = 9}};

    options.bytes_max = a->bytes_max;
    options.windows = &quiet;
    options.window_count = 1;
    a->log = fixture_open_with(&options);
    log_budget_configure(a->log, 0);
    require(mdb_env_set_flags(a->log->env, MDB_NOSYNC, 1) == 0);
}

static void trim(struct aging *a)
{
    int count;

    do {
        count = log_trim(a->log, 0, TRIM_EVENTS, NULL);
        require(count >= 0);
    } while (count == TRIM_EVENTS);
    a->untrimmed_bytes = 0;
}

static void commit(struct aging *a)
{
    require(a->count == 0 || log_append(a->log, a->batch, a->count, NULL) == 0);
    while (a->count > 0) {
        event_unref(a->batch[--a->count]);
    }
    a->untrimmed_bytes += a->batch_bytes;
    a->batch_bytes = 0;
    if (a->untrimmed_bytes >= smaller(MB, log_budget_trim_interval(a->log))) {
        trim(a);
    }
}

static void publish(struct aging *a, bool quiet, size_t len)
{
    AUTO_FREE char *content = memset(alloc_raw(len), 'x', len);
    const char *busy = a->one_namespace ? "/quiet/busy" : "/busy/a";
    struct event *event = event_new(bytes_text(quiet ? "/quiet/a" : busy),
                                    bytes_of(content, len));

    event->origin = FIXTURE_ORIGIN;
    event->predecessor = a->sequence++;
    event->sequence = a->sequence;
    a->quiet_bytes += quiet ? record_len(event) : 0;
    a->batch_bytes += record_len(event);
    a->batch[a->count++] = event;
    if (a->count == FIXTURE_BATCH_MAX || a->batch_bytes > MB / 4) {
        commit(a);
    }
}

/* log_check() compares the index with the records. */
static struct log_stat close_log(struct aging *a)
{
    struct log_stat stat;

    commit(a);
    trim(a);
    log_check(a->log);
    stat = fixture_stat(a->log);
    require(stat.corrupt_count == 0);
    require(index_usage_channel(log_index(a->log), bytes_text("/quiet/a"), 0)
                .disk_bytes == a->quiet_bytes);
    log_close(a->log);
    return stat;
}

static void grow_sizes(struct aging *a)
{
    for (size_t n = 0; n < a->bytes_max / 4096; n++) {
        publish(a, n % 16 == 0, 3000);
    }
    for (size_t n = 0; n < a->bytes_max * 5 / 4 / 200000; n++) {
        publish(a, n % 4 == 0, 200000);
    }
}

TAP_CASE(large_events_use_the_scattered_pages_of_an_old_log)
{
    struct aging a = {.dir = fixture_dir(), .bytes_max = 32 * MB};
    struct log_stat stat;

    open_log(&a);
    grow_sizes(&a);
    tap_check(log_split_handle(a.log->env) != 0);
    stat = close_log(&a);
    tap_check(stat.file_bytes < LOG_MAP_BYTES(a.bytes_max));
    tap_check(stat.window_bytes > a.bytes_max / 16 * 15);
}

/* Half-empty pages would hold too few of the quiet events. */
TAP_CASE(small_events_between_evicted_ones_fill_their_pages)
{
    struct aging a = {.dir = fixture_dir(), .bytes_max = 8 * MB};

    open_log(&a);
    for (size_t n = 0; a.quiet_bytes < a.bytes_max / 100 * 55; n++) {
        publish(&a, n % 10 < 4, 150 + any(&a, 100));
    }
    tap_check(close_log(&a).evicted_count > 0);
}

static void mount_volume(const char *dir)
{
    require(mkdir(dir, 0700) == 0);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", dir, "tmpfs", 0, "size=16m") != 0) {
        _exit(LOG_CHILD_LEFT_OUT);
    }
}

static uint64_t free_bytes(const char *dir)
{
    struct statvfs disk;

    require(statvfs(dir, &disk) == 0);
    return (uint64_t)disk.f_bavail * disk.f_frsize;
}

/* Each round has its own range of sizes, and ends with a restart. */
static void mix_sizes(const char *dir)
{
    const char *wanted = getenv("ROUNDS");
    unsigned long rounds = wanted != NULL ? strtoul(wanted, NULL, 10) : 10;
    struct aging a = {.dir = dir, .bytes_max = 64 * MB};

    mount_volume(dir);
    for (unsigned long round = 1; round <= rounds; round++) {
        unsigned len_max = 512U << (round * 7 % 10);
        struct log_stat stat;

        open_log(&a);
        for (uint64_t bytes = 0; bytes < 8 * MB;) {
            size_t len = 1 + any(&a, any(&a, 4) == 0 ? 5000 : len_max);

            publish(&a,
                    a.quiet_bytes < 3 * MB * round / rounds && any(&a, 16) == 0,
                    len);
            bytes += len;
        }
        require(free_bytes(dir) > 3 * MB / 2);
        stat = close_log(&a);
        require(stat.window_bytes > 7 * MB && stat.bytes_fit < 9 * MB);
    }
}

TAP_CASE(a_small_volume_takes_any_mix_of_sizes_and_keeps_free_space)
{
    log_child(mix_sizes, fixture_dir());
}

static void flood_a_channel(const char *dir)
{
    struct aging a = {.dir = dir, .bytes_max = 64 * MB, .one_namespace = true};

    mount_volume(dir);
    open_log(&a);
    for (unsigned n = 0; n < 20000; n++) {
        publish(&a, n % 50 == 0, n > 10000 && n % 100 == 1 ? 200000 : 1000);
    }
    require(close_log(&a).evicted_count > 0);
}

TAP_CASE(a_channel_that_fills_a_small_volume_costs_a_quiet_one_nothing)
{
    log_child(flood_a_channel, fixture_dir());
}

static void fill_for_a_moment(const char *dir)
{
    struct aging a = {.dir = dir, .bytes_max = 7 * MB};
    char path[320];
    int fd;

    mount_volume(dir);
    open_log(&a);
    while (a.quiet_bytes < 6 * MB) {
        publish(&a, true, 300000);
    }
    (void)snprintf(path, sizeof(path), "%s/filler", dir);
    fd = open(path, O_RDWR | O_CREAT, 0600);
    require(fd >= 0 && posix_fallocate(fd, 0, (off_t)free_bytes(dir)) == 0);
    for (unsigned n = 0; n < 10; n++) {
        trim(&a);
    }
    require(fixture_stat(a.log).bytes_fit < a.bytes_max);
    require(ftruncate(fd, 0) == 0 && close(fd) == 0);
    require(close_log(&a).bytes_fit == a.bytes_max);
}

TAP_CASE(a_volume_that_is_full_for_a_moment_costs_no_event)
{
    log_child(fill_for_a_moment, fixture_dir());
}

static struct log *open_split(const char *dir)
{
    struct log *log = fixture_open(dir);

    tap_equal(log_flush_split(log), 0);
    return log;
}

static void expect_events(struct log *log, size_t count)
{
    struct fixture_found found = fixture_read_all(log);

    require(found.count == count && found.wrong + found.gaps == 0);
}

TAP_CASE(records_of_every_length_around_a_part_are_read_whole)
{
    const char *dir = fixture_dir();
    struct log *log = open_split(dir);
    uint64_t count = 0;

    fixture_append(log, ++count, 1, LOG_RECORD_BYTES_MAX - 50);
    for (size_t parts = 1; parts <= 2; parts++) {
        for (size_t less = 48; less <= 52; less++) {
            fixture_append(log, ++count, 1, parts * LOG_SPLIT_BYTES - less);
        }
    }
    fixture_close(log);
    log = fixture_open(dir);
    expect_events(log, count);
    tap_equal(log_readers_detach(log, "a test", NULL), 0);
    expect_events(log, count);
    tap_equal(fixture_trim_all(log, UINT64_MAX), count);
    tap_equal(fixture_stat(log).window_bytes, 0);
    fixture_close(log);
}

static void append_split(const char *dir)
{
    struct log *log = open_split(dir);

    fixture_append(log, 1011, 40, 10000);
    fixture_close(log);
}

TAP_CASE(a_reader_that_opened_before_the_first_split_record_reads_it)
{
    struct log_options options = fixture_options(fixture_of_ten());
    struct log *reader;

    options.read_only = true;
    reader = fixture_open_with(&options);
    log_child(append_split, options.dir);
    expect_events(reader, 50);
    log_close(reader);
}

TAP_CASE(no_part_of_an_erased_record_stays_in_the_files)
{
    const char *dir = fixture_dir();
    struct log *log = open_split(dir);
    struct log_wipe wipe = {0};
    static char content[12000];

    for (uint64_t n = 1; n <= 90; n++) {
        struct event *event;

        memset(content, n % FIXTURE_CHANNELS == 0 ? 'E' : 'k', sizeof(content));
        event = event_new(fixture_channel(n), bytes_of(content, 4100 + n * 83));
        event->origin = FIXTURE_ORIGIN;
        event->predecessor = n - 1;
        event->sequence = n;
        fixture_put(log, event);
        if (n % 45 == 0) {
            tap_check(scrubbing_finds(dir, "EEEEEEEE"));
            tap_equal(scrubbing_pass(log, &wipe, n, NULL), 15);
            tap_check(!scrubbing_finds(dir, "EEEEEEEE"));
        }
    }
    tap_equal(fixture_stat(log).corrupt_count, 0);
    fixture_close(log);
}

/* The last length is written without splitting, as in a restored backup. */
TAP_CASE(a_value_of_meta_replaces_one_of_any_other_length)
{
    static const size_t lengths[] = {
        16384, 8160, 4081, 4080, 4079, 0, 9000, 4080};
    const size_t count = sizeof(lengths) / sizeof(lengths[0]);
    struct log *log = open_split(fixture_dir());
    static char text[17000];
    MDB_txn *txn;

    (void)fixture_content(1, sizeof(text), text);
    tap_equal(log_flush_begin(log, &txn), 0);
    for (size_t n = 0; n < count; n++) {
        MDB_val key = log_txn_key("test");
        struct bytes found = {0};
        MDB_val first;

        if (n == count - 1) {
            log_split_set_handle(log->env, 0);
        }
        tap_equal(log_txn_put_key(txn, log->meta, "test", text + n, lengths[n]),
                  0);
        tap_check(log_txn_get_key(txn, log->meta, "test", &found));
        tap_check(bytes_equal(found, bytes_of(text + n, lengths[n])));
        tap_equal(mdb_get(txn, log->meta, &key, &first), 0);
        tap_check(first.mv_size <= LOG_SPLIT_BYTES);
    }
    mdb_txn_abort(txn);
    fixture_close(log);
}

TAP_MAIN()
