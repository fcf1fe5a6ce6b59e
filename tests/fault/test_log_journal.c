/* SPDX-License-Identifier: Apache-2.0 */
/* Events that are only in the journal: readers and copies see them, and they
 * survive a crash with the state of their appends. Damage is never hidden. */
#include "storage/journal/journal_layout.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_copy.h"
#include "tests/lib/fault_io.h"
#include "tests/lib/log_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define BATCH 4
#define LEN 100
#define SECOND_MS UINT64_C(1000)

static const char *path_in(const char *dir, const char *name)
{
    static char path[320];

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return path;
}

/* The first batch goes to LMDB; batch n after it is block n - 1 of the journal.
 */
static void append_batches(struct log *log, unsigned count)
{
    for (unsigned n = 0; n < count; n++) {
        fixture_append(log, fixture_stat(log).last_sequence + 1, BATCH, LEN);
    }
}

static void append_five(struct log *log)
{
    append_batches(log, 5);
}

/* The directory of a process that did `work` and ended without closing. */
static const char *crashed(void (*work)(struct log *log))
{
    const char *dir = fixture_dir();
    pid_t child = fork();
    int status;

    if (child == 0) {
        struct log *log = fixture_open(dir);

        work(log);
        _exit(log_append_waits(log) ? 0 : 1);
    }
    tap_equal(waitpid(child, &status, 0), child);
    tap_equal(status, 0);
    return dir;
}

static struct log *open_read_only(const char *dir)
{
    return fixture_open_with(
        &(struct log_options){.dir = dir, .read_only = true});
}

static void expect_events(struct log *log, size_t count, size_t corrupt)
{
    struct fixture_found found = fixture_read_all(log);

    tap_equal(found.count, count);
    tap_equal(found.wrong, 0);
    tap_equal(fixture_stat(log).corrupt_count, corrupt);
    tap_equal(fixture_stat(log).last_place, count + corrupt);
}

/* The same for a reader, for the node, and for the node's next start. */
static void expect_recovered(const char *dir, size_t count, size_t corrupt)
{
    for (unsigned n = 0; n < 3; n++) {
        struct log *log = n == 0 ? open_read_only(dir) : fixture_open(dir);

        expect_events(log, count, corrupt);
        log_close(log);
    }
}

static unsigned syncs;

static void count_sync(int fd, off_t at, size_t len)
{
    (void)fd;
    (void)at;
    (void)len;
    syncs++;
}

TAP_CASE(an_append_takes_one_sync)
{
    struct log *log = fixture_open(fixture_dir());

    append_batches(log, 1);
    fault_io_watch(count_sync);
    append_batches(log, 100);
    fault_io_watch(NULL);
    tap_equal(syncs, 100);
    fixture_close(log);
}

struct places {
    uint64_t list[32];
    size_t count;
};

static bool note(uint64_t place, const struct record *record, void *context)
{
    struct places *p = context;

    tap_equal(record->sequence, place);
    p->list[p->count++] = place;
    return true;
}

TAP_CASE(every_read_crosses_from_lmdb_to_the_journal)
{
    struct log *log = fixture_open(fixture_dir());
    const uint64_t some[] = {2, 5, 20, 21};
    struct places p;

    append_five(log);
    for (uint64_t from = 0; from <= 22; from++) {
        uint64_t last = from < 20 ? from : 20;

        p.count = 0;
        tap_equal(log_read(log, from, 65536, note, &p, NULL), 0);
        tap_equal(p.count, from == 0 ? 20 : from > 20 ? 0 : 21 - from);
        tap_check(p.count == 0 || p.list[p.count - 1] == 20);
        p.count = 0;
        tap_equal(log_read_back(log, from, 65536, note, &p, NULL), 0);
        tap_equal(p.count, last);
        for (size_t n = 0; n < p.count; n++) {
            tap_equal(p.list[n], last - n);
        }
    }
    p.count = 0;
    tap_equal(log_read_places(log, some, 4, note, &p, NULL), 0);
    tap_equal(p.count, 3);

    tap_equal(log_trim(log, UINT64_MAX, 100, NULL), 20);
    append_batches(log, 1);
    tap_equal(fixture_stat(log).first_place, 21);
    p.count = 0;
    tap_equal(log_read_back(log, UINT64_MAX, 65536, note, &p, NULL), 0);
    tap_equal(p.count, BATCH);
    fixture_close(log);
}

static atomic_bool done;

/* Follows the end of the log, as replication does. */
static void *follow(void *log)
{
    struct fixture_found found = {0};
    bool last;

    do {
        size_t before = found.count;

        last = atomic_load(&done);
        tap_equal(
            log_read(
                log, found.last_place + 1, 65536, fixture_visit, &found, NULL),
            0);
        last &= found.count == before;
    } while (!last);
    tap_equal(found.wrong + found.gaps, 0);
    tap_equal(found.last_sequence, fixture_stat(log).last_sequence);
    return NULL;
}

TAP_CASE(a_reader_misses_nothing_while_records_move_to_lmdb)
{
    struct log *log = fixture_open_small(fixture_dir());
    pthread_t thread;

    tap_equal(pthread_create(&thread, NULL, follow, log), 0);
    for (uint64_t n = 0; n < 300; n++) {
        fixture_append(log, 1 + n * BATCH, BATCH, n % 23 == 0 ? 5000 : LEN);
    }
    atomic_store(&done, true);
    pthread_join(thread, NULL);
    fixture_close(log);
}

TAP_CASE(a_closed_log_has_no_journal_and_the_format_of_earlier_releases)
{
    const char *dir = crashed(append_five);
    struct log *log = open_read_only(dir);

    tap_check(log->format.journal);
    log_close(log);
    log = fixture_open(dir);
    append_five(log);
    tap_equal(access(path_in(dir, "journal"), F_OK), 0);
    fixture_close(log);
    tap_check(access(path_in(dir, "journal"), F_OK) != 0);
    log = open_read_only(dir);
    tap_check(!log->format.journal);
    tap_equal(fixture_stat(log).opened_format, LOG_FORMAT_VERSION);
    expect_events(log, 10 * BATCH, 0);
    log_close(log);
}

static void append_with_state(struct log *log)
{
    struct log_visible visible = {.place = 6};

    for (uint64_t n = 1; n <= 3; n++) {
        log_window_now(log,
                       (struct moment){.wall_ms = n * 100 * SECOND_MS,
                                       .mono_ms = n * 100 * SECOND_MS});
        if (n == 3) {
            (void)vector_set(&visible.vector, FIXTURE_ORIGIN + 1, 6);
            log_visible_set(log, &visible);
            log_reserve(log, 777);
        }
        append_batches(log, 1);
    }
}

#define NOON_MS (1000000 * SECOND_MS)

static void append_around_a_step(struct log *log)
{
    log_window_now(log, (struct moment){SECOND_MS, NOON_MS});
    append_batches(log, 2);
    tap_equal(log_flush_journal(log), 0);
    log_window_now(log, (struct moment){3 * SECOND_MS, 2 * NOON_MS});
    append_batches(log, 3);
}

TAP_CASE(a_crash_right_after_a_clock_step_makes_no_event_old)
{
    struct log *log = fixture_open(crashed(append_around_a_step));

    log_window_now(log, (struct moment){SECOND_MS, NOON_MS + 9 * SECOND_MS});
    tap_equal(log_window_taken_before(log, NOON_MS), 0);
    fixture_close(log);
}

TAP_CASE(the_state_of_an_append_survives_a_crash)
{
    const char *dir = crashed(append_with_state);

    for (unsigned n = 0; n < 3; n++) {
        struct log *log = n == 0 ? open_read_only(dir) : fixture_open(dir);
        struct log_visible visible;

        log_visible_now(log, &visible);
        tap_check(!visible.all);
        tap_equal(vector_get(&visible.vector, FIXTURE_ORIGIN + 1), 6);
        tap_equal(vector_get(&visible.vector, FIXTURE_ORIGIN), 3 * BATCH);
        tap_equal(log_reserved(log), 777);
        for (uint64_t place = 1; place <= 3 * BATCH; place++) {
            tap_equal(log_taken_ms(&log->taken, place),
                      ((place - 1) / BATCH * 100 + 101) * SECOND_MS);
        }
        log_close(log);
    }
}

static const char *flipped(size_t block, off_t offset)
{
    const char *dir = crashed(append_five);
    int fd = open(path_in(dir, "journal"), O_RDWR);
    off_t at = (off_t)(block * JOURNAL_BLOCK_BYTES) + offset;
    uint8_t byte;

    tap_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 0x20;
    tap_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
    return dir;
}

TAP_CASE(a_damaged_record_in_any_entry_is_kept_and_counted)
{
    expect_recovered(flipped(0, 200), 5 * BATCH - 1, 1);
    expect_recovered(flipped(2, 200), 5 * BATCH - 1, 1);
    expect_recovered(flipped(3, 200), 5 * BATCH - 1, 1);
    expect_recovered(flipped(3, 600), 5 * BATCH - 1, 1);
}

TAP_CASE(a_damaged_head_before_the_last_entry_counts_all_of_its_records)
{
    expect_recovered(flipped(0, 16), 4 * BATCH, BATCH);
    expect_recovered(flipped(2, 0), 4 * BATCH, BATCH);
}

TAP_CASE(a_damaged_head_of_the_last_entry_counts_as_one_record)
{
    const off_t offsets[] = {0, 16, 24, 28, 40, 72, 80};

    for (size_t n = 0; n < sizeof(offsets) / sizeof(offsets[0]); n++) {
        expect_recovered(flipped(3, offsets[n]), 4 * BATCH, 1);
    }
}

TAP_CASE(whole_records_of_another_entry_do_not_count)
{
    const char *dir = crashed(append_five);
    int fd = open(path_in(dir, "journal"), O_RDWR);
    uint8_t block[JOURNAL_BLOCK_BYTES];
    const uint8_t *first;
    off_t at;

    /* The first and the last entry have records of the same lengths. */
    tap_equal(pread(fd, block, sizeof(block), 0), sizeof(block));
    first = memmem(block, sizeof(block), "/other", strlen("/other"));
    at = first - block - RECORD_HEAD_BYTES;
    tap_equal(pwrite(fd,
                     block + at,
                     sizeof(block) - (size_t)at,
                     3 * (off_t)sizeof(block) + at),
              (off_t)sizeof(block) - at);
    close(fd);
    expect_recovered(dir, 4 * BATCH, BATCH);
}

TAP_CASE(a_torn_last_entry_is_left_out_as_a_whole)
{
    static const uint8_t unwritten[512];

    for (off_t sector = 0; sector < 2; sector++) {
        const char *dir = crashed(append_five);
        int fd = open(path_in(dir, "journal"), O_WRONLY);
        off_t at = 3 * (off_t)JOURNAL_BLOCK_BYTES + sector * 512;

        tap_equal(pwrite(fd, unwritten, sizeof(unwritten), at), 512);
        close(fd);
        expect_recovered(dir, 4 * BATCH, 0);
    }
}

static void append_spaces(struct log *log)
{
    char spaces[2000];
    struct event *event;

    append_batches(log, 1);
    memset(spaces, ' ', sizeof(spaces));
    event = event_new(bytes_text("/a/b"), bytes_of(spaces, sizeof(spaces)));
    event->origin = FIXTURE_ORIGIN;
    event->sequence = BATCH + 1;
    event->predecessor = BATCH;
    tap_equal(log_append(log, &event, 1, NULL), 0);
    event_unref(event);
}

TAP_CASE(a_damaged_sector_with_the_sum_of_an_unwritten_one_is_counted)
{
    const char *dir = crashed(append_spaces);
    int fd = open(path_in(dir, "journal"), O_RDWR);
    uint8_t sector[JOURNAL_SECTOR_BYTES];

    tap_equal(pread(fd, sector, sizeof(sector), 512), 512);
    sector[0] ^= 0x08;
    tap_equal(journal_layout_sum(sector), 0);
    tap_equal(pwrite(fd, sector, sizeof(sector), 512), 512);
    close(fd);
    expect_recovered(dir, BATCH, 1);
}

TAP_CASE(a_missing_journal_is_reported_and_an_unreadable_one_refused)
{
    const char *dir = crashed(append_five);
    struct log_options options = fixture_options(dir);
    struct log *log;

    tap_equal(unlink(path_in(dir, "journal")), 0);
    tap_equal(mkdir(path_in(dir, "journal"), 0700), 0);
    fixture_open_fails(&options, RC_IO, "cannot read the journal");
    tap_equal(rmdir(path_in(dir, "journal")), 0);
    log = fixture_open(dir);
    tap_check(fixture_stat(log).journal_lost);
    tap_equal(fixture_stat(log).journal_error, 0);
    expect_events(log, BATCH, 0);
    fixture_close(log);
}

TAP_CASE(a_journal_that_was_cut_short_is_reported)
{
    for (size_t blocks = 0; blocks < 3; blocks++) {
        const char *dir = crashed(append_five);
        struct log *log = open_read_only(dir);

        tap_check(!fixture_stat(log).journal_lost);
        log_close(log);
        tap_equal(truncate(path_in(dir, "journal"),
                           (off_t)(blocks * JOURNAL_BLOCK_BYTES)),
                  0);
        for (unsigned n = 0; n < 2; n++) {
            log = n == 0 ? open_read_only(dir) : fixture_open(dir);
            tap_check(fixture_stat(log).journal_lost);
            expect_events(log, (1 + blocks) * BATCH, 0);
            log_close(log);
        }
    }
}

static void append_on(struct log *log)
{
    append_batches(log, 2);
    tap_equal(log_trim(log, 0, 1, NULL), 0); /* begins a generation */
    append_batches(log, 1);
}

TAP_CASE(a_journal_that_is_newer_than_the_log_is_reported)
{
    const char *dir = crashed(append_five);
    char newer[320];
    struct log *log;

    snprintf(newer, sizeof(newer), "%s/journal", crashed(append_on));
    tap_equal(rename(newer, path_in(dir, "journal")), 0);
    log = fixture_open(dir);
    tap_check(fixture_stat(log).journal_lost);
    expect_events(log, BATCH, 0);
    fixture_close(log);
}

static void append_and_flush(struct log *log)
{
    append_five(log);
    tap_equal(log_trim(log, 0, 1, NULL), 0);
    _exit(0);
}

TAP_CASE(a_journal_that_lmdb_has_taken_is_not_lost)
{
    struct log *log = fixture_open(crashed(append_and_flush));

    tap_check(!fixture_stat(log).journal_lost);
    expect_events(log, 5 * BATCH, 0);
    fixture_close(log);
}

/* Each of these records takes a page of twice its length. */
#define WASTEFUL_LEN 2000

static void outgrow_the_smallest_budget(struct log *log)
{
    uint64_t next = 1;

    while (log_grow_used(log) < 20 * LOG_BYTES_MIN) {
        fixture_append(log, next, FIXTURE_BATCH_MAX, 20 * WASTEFUL_LEN);
        next += FIXTURE_BATCH_MAX;
    }
    for (unsigned n = 0; n < 7; n++, next += FIXTURE_BATCH_MAX) {
        fixture_append(log, next, FIXTURE_BATCH_MAX, WASTEFUL_LEN);
    }
}

TAP_CASE(a_full_journal_fits_into_a_log_whose_budget_was_cut)
{
    struct log *log = fixture_open_small(crashed(outgrow_the_smallest_budget));
    struct log_stat before = fixture_stat(log);

    tap_check(!log_append_waits(log));
    expect_events(log, before.last_place, 0);
    tap_check(fixture_trim_all(log, 0) > 0);
    append_five(log);
    fixture_close(log);
}

/* A file system that copies on write may be full although the file has its
 * blocks. Returns the result of an append that meets this half-way. */
static int append_to_full_disk(struct log *log, size_t len)
{
    int rc;

    fault_io_arm(&(struct fault){.error = ENOSPC, .stays = true, .room = 4096});
    rc = fixture_try_append(
        log, fixture_stat(log).last_sequence + 1, BATCH, len, NULL);
    fault_io_disarm();
    return rc;
}

static void be_refused_twice(struct log *log)
{
    append_five(log);
    tap_equal(append_to_full_disk(log, 1700), RC_NO_SPACE);
    tap_equal(append_to_full_disk(log, 1600), RC_NO_SPACE);
}

TAP_CASE(a_refused_batch_stays_away_after_a_crash)
{
    expect_recovered(crashed(be_refused_twice), 5 * BATCH, 0);
}

TAP_CASE(a_batch_that_may_be_in_the_journal_is_not_called_refused)
{
    struct log *log = fixture_open(fixture_dir());

    append_five(log);
    fault_io_arm(&(struct fault){.error = ENOSPC, .stays = true, .room = 2048});
    tap_equal(fixture_try_append(log, 5 * BATCH + 1, BATCH, LEN, NULL), RC_IO);
    fault_io_disarm();
    log_close(log);
}

TAP_CASE(the_journal_is_used_again_after_a_full_disk)
{
    struct log *log = fixture_open(fixture_dir());

    be_refused_twice(log);
    append_five(log);
    tap_check(log_append_waits(log));
    expect_events(log, 10 * BATCH, 0);
    fixture_close(log);
}

TAP_CASE(a_journal_that_stays_at_the_end_is_reported)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct why why;

    append_five(log);
    fault_io_arm(&(struct fault){.error = ENOSPC, .stays = true});
    tap_equal(log_finish(log, &why), RC_NO_SPACE);
    tap_check(strstr(why.text, "cannot empty the journal") != NULL);
    log_close(log);
    fault_io_disarm();
    expect_recovered(dir, 5 * BATCH, 0);
}

TAP_CASE(a_new_log_reports_nothing_about_its_journal)
{
    struct log *log = fixture_open(fixture_dir());

    tap_equal(fixture_stat(log).journal_error, 0);
    tap_check(!fixture_stat(log).journal_lost);
    fixture_close(log);
}

TAP_CASE(a_log_that_cannot_have_a_journal_works_without_one)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    tap_equal(mkdir(path_in(dir, "journal"), 0700), 0);
    append_five(log);
    tap_check(!log_append_waits(log));
    tap_equal(fixture_stat(log).journal_error, EISDIR);
    fixture_close(log);
    expect_recovered(dir, 5 * BATCH, 0);
}

TAP_CASE(recovery_loses_nothing_whichever_write_or_sync_fails)
{
    const int errors[] = {EIO, ENOSPC};

    for (size_t n = 0; n < 2; n++) {
        bool struck = true;

        for (unsigned skip = 0; struck; skip++) {
            struct log_options options = fixture_options(crashed(append_five));
            struct log *log = NULL;

            fault_io_arm(&(struct fault){
                .skip = skip, .error = errors[n], .stays = true});
            if (log_open(&log, &options, NULL) == 0) {
                expect_events(log, 5 * BATCH, 0);
            }
            struck = fault_io_struck();
            log_close(log);
            fault_io_disarm();
            expect_recovered(options.dir, 5 * BATCH, 0);
        }
    }
}

static enum event_blank keep(void *context,
                             uint64_t place,
                             const struct record *record)
{
    (void)context;
    (void)place;
    (void)record;
    return EVENT_NOT_BLANK;
}

/* Closes `log`, and opens a copy of it. */
static struct log *copy_of(struct log *log)
{
    const char *copy = fixture_dir();

    tap_equal(mkdir(copy, 0700), 0);
    tap_equal(log_copy(log,
                       &(struct log_copy){.filter = keep,
                                          .path = path_in(copy, "data.mdb")},
                       NULL),
              0);
    log_close(log);
    return open_read_only(copy);
}

TAP_CASE(a_copy_has_the_events_of_the_journal_and_needs_none)
{
    struct log *log = copy_of(open_read_only(crashed(append_with_state)));

    tap_check(!log->format.journal && !log->visible.all);
    expect_events(log, 3 * BATCH, 0);
    log_close(log);
}

/* Stops with an empty journal, and then changes `meta` alone. */
static _Noreturn void hide_events_later(const char *dir)
{
    struct log *log = fixture_open(dir);

    append_batches(log, 1);
    raise(SIGSTOP);
    log_visible_set(log, &(struct log_visible){.all = false});
    _exit(log_visible_save(log, NULL) == 0 ? 0 : 1);
}

TAP_CASE(a_copy_keeps_state_that_is_newer_than_an_empty_journal)
{
    const char *dir = fixture_dir();
    pid_t child = fork();
    struct log *log;
    int status;

    if (child == 0) {
        hide_events_later(dir);
    }
    tap_equal(waitpid(child, &status, WUNTRACED), child);
    log = open_read_only(dir);
    tap_equal(kill(child, SIGCONT), 0);
    tap_equal(waitpid(child, &status, 0), child);
    tap_equal(status, 0);
    log = copy_of(log);
    tap_check(!log->format.journal && !log->visible.all);
    log_close(log);
}

TAP_MAIN()
