/* SPDX-License-Identifier: Apache-2.0 */
/* A power cut at every sync and after every acknowledgement. The disk then has
 * what was synced, and any subset of the sectors that were written since. The
 * log on that disk must have every acknowledged event, and the batch in
 * progress either whole or not at all. */
#include "storage/log/log.h"

#include "base/buffer.h"
#include "storage/log/log_state.h"
#include "tests/lib/fault_io.h"
#include "tests/lib/log_scrubbing.h"

#include <fcntl.h>
#include <sys/stat.h>

#define SECTOR 512
#define FILES 2
#define APPENDS 70

static const char *const names[FILES] = {"data.mdb", "journal"};

static struct {
    char dir[300];
    char after[300]; /* the disk after a cut */
    struct buffer durable[FILES];
    uint64_t acknowledged;
    uint64_t in_progress;
    uint64_t trimmed_max;
    uint64_t erased_until;
    unsigned torn; /* cuts that lost the batch in progress */
    unsigned kept; /* and that kept it */
    unsigned seed;
    bool checking;
    bool wiped; /* up to erased_until */
} world;

static unsigned any(unsigned below)
{
    world.seed = world.seed * 1103515245 + 12345;
    return (world.seed >> 8) % below;
}

static const char *path_of(const char *dir, size_t file)
{
    static char path[320];

    snprintf(path, sizeof(path), "%s/%s", dir, names[file]);
    return path;
}

static void read_file(size_t file, struct buffer *to)
{
    int fd = open(path_of(world.dir, file), O_RDONLY);
    struct stat found;

    buffer_clear(to);
    if (fd >= 0) {
        tap_equal(fstat(fd, &found), 0);
        tap_equal(read(fd,
                       buffer_reserve(to, (size_t)found.st_size + 1),
                       (size_t)found.st_size),
                  found.st_size);
        buffer_advance(to, (size_t)found.st_size);
        close(fd);
    }
}

/* Each sector that is not durable survives with a chance of `percent`. */
static void write_after_cut(size_t file, unsigned percent)
{
    static const uint8_t zeros[SECTOR];
    const struct buffer *old = &world.durable[file];
    struct buffer now = {.cap = SIZE_MAX / 4};
    int fd;

    read_file(file, &now);
    for (size_t at = 0; at + SECTOR <= now.len; at += SECTOR) {
        if (any(100) >= percent) {
            memcpy(
                now.data + at, at < old->len ? old->data + at : zeros, SECTOR);
        }
    }
    (void)unlink(path_of(world.after, file));
    if (now.len > 0) {
        fd = open(path_of(world.after, file), O_WRONLY | O_CREAT, 0600);
        tap_equal(write(fd, now.data, now.len), (ssize_t)now.len);
        close(fd);
    }
    buffer_done(&now);
}

/* An erased event may be blank or not. */
static bool count_erased(uint64_t place, const struct record *r, void *context)
{
    (void)place;
    *(size_t *)context += r->blank == EVENT_BLANK_ERASED &&
                          scrubbing_is_erased(&world.erased_until, r);
    return true;
}

/* Exactly the channel of the last trimmed event lacks it. */
static void check_gap(struct log *log, uint64_t trimmed)
{
    const struct vector at = {.count = 1,
                              .entries = {{FIXTURE_ORIGIN, trimmed - 1}}};

    tap_check(log_check_lacks(log, fixture_channel(trimmed), &at));
    tap_check(!log_check_lacks(log, fixture_channel(trimmed + 1), &at));
}

/* A finished wipe is durable, and the next start completes any other. */
static void check_wipe(struct log *log)
{
    uint64_t last = world.erased_until - world.erased_until % FIXTURE_CHANNELS;
    char text[64] = {0};

    if (!world.wiped) {
        (void)scrubbing_pass(log, &(struct log_wipe){0}, last, NULL);
    }
    text[fixture_content(last, 0, text) - 1] = '\0';
    tap_check(!scrubbing_finds(world.after, text));
}

static void cut_power(unsigned percent)
{
    struct fixture_found found;
    size_t erased = 0;
    struct log *log;

    world.checking = true;
    for (size_t file = 0; file < FILES; file++) {
        write_after_cut(file, percent);
    }
    log = fixture_open_small(world.after);
    found = fixture_read_all(log);
    tap_equal(log_read(log, 1, LOG_PAGE_BYTES_MAX, count_erased, &erased, NULL),
              0);
    tap_equal(found.wrong, erased);
    tap_equal(found.gaps + fixture_stat(log).corrupt_count, 0);
    tap_check(found.first_sequence <= world.trimmed_max + 1);
    if (found.first_sequence > 1) {
        check_gap(log, found.first_sequence - 1);
    }
    tap_check(found.last_sequence == world.acknowledged ||
              found.last_sequence == world.in_progress);
    tap_equal(fixture_stat(log).last_place, found.last_sequence);
    if (world.in_progress > world.acknowledged) {
        world.torn += found.last_sequence == world.acknowledged;
        world.kept += found.last_sequence == world.in_progress;
    }
    if (world.erased_until > 0) {
        check_wipe(log);
    }
    fixture_close(log);
    world.checking = false;
}

static void on_sync(int fd, off_t at, size_t len)
{
    struct stat synced;
    struct stat data;
    size_t file;

    if (world.checking) {
        return;
    }
    cut_power(any(2) == 0 ? 50 : 90);
    tap_equal(fstat(fd, &synced), 0);
    tap_equal(stat(path_of(world.dir, 0), &data), 0);
    file = synced.st_ino == data.st_ino ? 0 : 1;
    if (len == 0) {
        read_file(file, &world.durable[file]);
    } else {
        tap_equal(pread(fd = open(path_of(world.dir, file), O_RDONLY),
                        world.durable[file].data + at,
                        len,
                        at),
                  (ssize_t)len);
        close(fd);
    }
}

static uint64_t erase(struct log *log, struct log_wipe *wipe)
{
    uint64_t count;

    world.erased_until = world.acknowledged;
    world.wiped = false;
    count = scrubbing_pass(log, wipe, world.erased_until, NULL);
    world.wiped = true;
    cut_power(0);
    return count;
}

/* With one size of event, what a generation leaves in the journal lies exactly
 * where the next one expects its own records. */
static void work(struct log *log, bool same_size, bool scrubs)
{
    struct log_wipe wipe = {0};

    for (unsigned n = 0; n < (scrubs ? APPENDS / 3 : APPENDS); n++) {
        size_t count = same_size ? 6 : 1 + any(20);
        size_t len = same_size ? 462 : any(12) == 0 ? 3000 : 1 + any(600);

        world.in_progress = world.acknowledged + count;
        fixture_append(log, world.acknowledged + 1, count, len);
        world.acknowledged = world.in_progress;
        cut_power(0);
        if (!same_size && any(16) == 0) {
            world.trimmed_max++;
            tap_equal(log_trim(log, UINT64_MAX, 1, NULL), 1);
        }
        if (scrubs && n % 5 == 4) {
            tap_check(erase(log, &wipe) > 0);
        }
    }
}

/* The journal has records when the log begins to split. */
static void work_in_parts(struct log *log)
{
    struct log_wipe wipe = {0};

    for (size_t n = 0; n < 6; n++) {
        world.in_progress = world.acknowledged + 2;
        fixture_append(log, world.acknowledged + 1, 2, 4100 + n * 1500);
        world.acknowledged = world.in_progress;
        cut_power(0);
        if (n == 1) {
            tap_check(log_append_waits(log));
            tap_equal(log_flush_split(log), 0);
        }
    }
    world.trimmed_max = 6;
    tap_equal(log_trim(log, UINT64_MAX, 6, NULL), 6);
    tap_equal(erase(log, &wipe), 2);
}

static void run(bool same_size, bool scrubs, bool splits)
{
    struct log *log;

    memset(&world, 0, sizeof(world));
    snprintf(world.dir, sizeof(world.dir), "%s", fixture_dir());
    snprintf(world.after, sizeof(world.after), "%s", fixture_dir());
    tap_equal(mkdir(world.after, 0700), 0);
    log = fixture_open_small(world.dir);
    for (size_t file = 0; file < FILES; file++) {
        buffer_init(&world.durable[file], SIZE_MAX / 4);
        read_file(file, &world.durable[file]);
    }
    fault_io_watch(on_sync);
    if (splits) {
        work_in_parts(log);
    } else {
        work(log, same_size, scrubs);
    }
    fixture_close(log);
    cut_power(0);
    fault_io_watch(NULL);
    tap_check(scrubs || (world.torn > 0 && world.kept > 0));
    for (size_t file = 0; file < FILES; file++) {
        buffer_done(&world.durable[file]);
    }
}

TAP_CASE(a_power_cut_loses_no_acknowledged_event)
{
    run(false, false, false);
}

TAP_CASE(a_power_cut_is_harmless_when_generations_have_the_same_layout)
{
    run(true, false, false);
}

TAP_CASE(a_power_cut_during_scrubbing_loses_no_other_event)
{
    run(false, true, false);
}

TAP_CASE(a_power_cut_leaves_all_parts_of_a_record_or_none)
{
    run(false, true, true);
}

TAP_MAIN()
