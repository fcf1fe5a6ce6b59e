/* SPDX-License-Identifier: Apache-2.0 */
/* A full disk: said in a sentence, nothing acknowledged is lost, and the log
 * goes on by giving up its oldest events or once there is space again. The disk
 * is a small tmpfs where mounts are allowed, and a limit on the size of files
 * everywhere. */
#include "storage/log/log.h"

#include "storage/upkeep/log_edit.h"
#include "storage/upkeep/log_partition.h"
#include "tests/lib/log_child.h"
#include "tests/lib/log_edit_check.h"
#include "tests/lib/log_fixture.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>

#define BATCH 8

static void limit_files(rlim_t bytes)
{
    struct rlimit limit = {.rlim_cur = bytes, .rlim_max = RLIM_INFINITY};

    signal(SIGXFSZ, SIG_IGN);
    require(getrlimit(RLIMIT_FSIZE, &limit) == 0);
    limit.rlim_cur = bytes;
    require(setrlimit(RLIMIT_FSIZE, &limit) == 0);
}

static void mount_small(const char *dir, const char *options)
{
    require(mkdir(dir, 0700) == 0);
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", dir, "tmpfs", 0, options) != 0) {
        _exit(LOG_CHILD_LEFT_OUT);
    }
}

/* Append until there is no room; returns the sequence that did not fit. */
static uint64_t fill(struct log *log, uint64_t sequence)
{
    struct why why = {0};
    int rc;

    while ((rc = fixture_try_append(log, sequence, BATCH, 20000, &why)) == 0) {
        sequence += BATCH;
        require(sequence < 10000);
    }
    require(rc == RC_NO_SPACE);
    require(strstr(why.text, "no space") != NULL);
    return sequence;
}

static void require_whole(struct log *log, uint64_t from, uint64_t to)
{
    struct fixture_found found = fixture_read_all(log);

    require(found.wrong == 0 && found.gaps == 0);
    require(found.first_sequence == from && found.last_sequence == to);
    require(fixture_stat(log).corrupt_count == 0);
}

/* Full, reopened, still full, trimmed although the budget is far, going on. */
static void live_through_a_full_disk(const char *dir)
{
    struct log *log = fixture_open(dir);
    uint64_t next = fill(log, 1);
    uint64_t first;

    require(next > BATCH);
    require_whole(log, 1, next - 1);
    require(fixture_try_append(log, next, BATCH, 20000, NULL) == RC_NO_SPACE);
    fixture_close(log);

    log = fixture_open(dir);
    next = fill(log, next); /* the space that the journal had */
    fixture_close(log);

    log = fixture_open(dir);
    require_whole(log, 1, next - 1);
    require(fixture_trim_all(log, 0) == 0);
    require(fixture_try_append(log, next, BATCH, 20000, NULL) == RC_NO_SPACE);
    for (unsigned round = 0; round < 50; round++) {
        if (fixture_try_append(log, next, BATCH, 20000, NULL) != 0) {
            require(fixture_trim_all(log, 0) > 0);
            fixture_append(log, next, BATCH, 20000);
        }
        next += BATCH;
    }
    first = fixture_read_all(log).first_sequence;
    require(first > 1);
    require_whole(log, first, next - 1);
    require(fixture_stat(log).event_count > 3 * BATCH);
    fixture_close(log);

    log = fixture_open(dir);
    require_whole(log, first, next - 1);
    fixture_close(log);
}

static void limited(const char *dir)
{
    limit_files(12 << 20);
    live_through_a_full_disk(dir);
}

TAP_CASE(log_lives_through_a_limit_on_the_size_of_files)
{
    log_child(limited, fixture_dir());
}

/* One transaction for all its records would copy more than the reserve. */
static void retire_scattered(const char *dir)
{
    enum { COUNT = 1000, PARTITION = 0x100000 };
    struct log_retired retired = {.more = true};
    struct event *events[3 * COUNT];
    uint64_t origin = PARTITION;
    size_t deleted = 0;
    struct log *log;
    uint64_t next = 1;

    limit_files(12 << 20);
    log = fixture_open(dir);
    while (log_partition_admit(log, origin)) {
        origin += EVENT_COPIES_MAX;
    }
    for (size_t n = 0; n < 3 * COUNT; n++) {
        events[n] =
            n % 3 > 0 ? fixture_event(next++, 1800)
                      : fixture_event(event_engine_sequence(0, 1 + n / 3), 50);
        events[n]->origin = n % 3 > 0 ? FIXTURE_ORIGIN : PARTITION;
    }
    require(log_append(log, events, 3 * COUNT, NULL) == 0);
    for (size_t n = 0; n < 3 * COUNT; n++) {
        event_unref(events[n]);
    }
    next = fill(log, next);
    log_partition_set(log, NULL, 0);
    while (retired.more) {
        require(log_partition_retire(log, &retired, NULL) == 0);
        require(retired.deleted < COUNT);
        deleted += retired.deleted;
        log_edit_check(log);
    }
    require(deleted == COUNT);
    require_whole(log, 1, next - 1);
    fixture_close(log);
}

TAP_CASE(a_full_disk_retires_a_partition_in_small_steps)
{
    log_child(retire_scattered, fixture_dir());
}

static void mounted(const char *dir)
{
    mount_small(dir, "size=12m");
    live_through_a_full_disk(dir);
}

TAP_CASE(log_lives_through_a_full_disk)
{
    log_child(mounted, fixture_dir());
}

/* A full disk on which somebody else makes and takes space. */
static void shared(const char *dir)
{
    char path[320];
    struct log *log;
    uint64_t next;
    int fd;

    mount_small(dir, "size=16m");
    snprintf(path, sizeof(path), "%s/ballast", dir);
    fd = open(path, O_RDWR | O_CREAT, 0600);
    require(fd >= 0 && posix_fallocate(fd, 0, 8 << 20) == 0);

    log = fixture_open(dir);
    next = fill(log, 1);
    require(ftruncate(fd, 0) == 0);
    fixture_append(log, next, BATCH, 20000);
    require_whole(log, 1, next + BATCH - 1);
    next = fill(log, next + BATCH);
    require_whole(log, 1, next - 1);
    fixture_close(log);
}

TAP_CASE(log_goes_on_without_a_trim_when_the_disk_has_space_again)
{
    log_child(shared, fixture_dir());
}

static void no_room_to_start(const char *dir)
{
    static const char *const sizes[] = {
        "size=4k", "size=8k", "size=16k", "size=32k", "size=64k", "size=1m"};

    for (size_t n = 0; n < sizeof(sizes) / sizeof(sizes[0]); n++) {
        char path[320];
        struct log_options options = fixture_options(path);
        struct log *log = NULL;
        struct why why = {0};

        snprintf(path, sizeof(path), "%s%zu", dir, n);
        mount_small(path, sizes[n]);
        require(log_open(&log, &options, &why) == RC_NO_SPACE);
        require(strstr(why.text, "at least") != NULL);
    }
}

TAP_CASE(log_is_not_made_on_a_full_disk_and_says_what_it_needs)
{
    log_child(no_room_to_start, fixture_dir());
}

static void room_later(const char *dir)
{
    struct log_options options = fixture_options(dir);
    struct log *log = NULL;

    mount_small(dir, "size=64k");
    require(log_open(&log, &options, NULL) == RC_NO_SPACE);
    require(mount("tmpfs", dir, "tmpfs", MS_REMOUNT, "size=16m") == 0);
    log = fixture_open(dir);
    fixture_append(log, 1, BATCH, 1000);
    fixture_close(log);
}

TAP_CASE(log_whose_making_found_a_full_disk_is_made_at_the_next_start)
{
    log_child(room_later, fixture_dir());
}

#define HUGE_BUDGET (UINT64_C(2) << 30)

/* Allow `bytes` beyond the address space in use, which sanitizers make vast. */
static void limit_addresses(rlim_t bytes)
{
    FILE *statm = fopen("/proc/self/statm", "r");
    char text[128] = "";
    struct rlimit limit;

    require(statm != NULL && fgets(text, sizeof(text), statm) != NULL);
    require(fclose(statm) == 0 && getrlimit(RLIMIT_AS, &limit) == 0);
    limit.rlim_cur = strtoull(text, NULL, 10) * (rlim_t)getpagesize() + bytes;
    require(setrlimit(RLIMIT_AS, &limit) == 0);
}

static void map_refused_at_open(const char *dir)
{
    struct log_options options = fixture_options(dir);
    struct log *log;
    struct why why = {0};

    options.bytes_max = HUGE_BUDGET;
    log = fixture_open_with(&options);
    fixture_append(log, 1, BATCH, 1000);
    fixture_close(log);
    limit_addresses(HUGE_BUDGET / 2);
    require(log_open(&log, &options, &why) == RC_NO_SPACE);
    require(strstr(why.text, "lower log.bytes_max") != NULL);
    options.read_only = true;
    require(log_open(&log, &options, &why) == RC_NO_SPACE);
    require(strstr(why.text, "address space") != NULL);
    log = fixture_open(dir);
    require_whole(log, 1, BATCH);
    fixture_close(log);
}

TAP_CASE(log_whose_map_is_refused_says_so_and_opens_with_a_lower_budget)
{
    log_child(map_refused_at_open, fixture_dir());
}

/* A full disk shrinks the map, which has to grow once there is space again. */
static void map_refused_later(const char *dir)
{
    struct log_options options = fixture_options(dir);
    struct why why = {0};
    struct log *log;
    char data[320];
    uint64_t next;
    uint64_t first;

    options.bytes_max = HUGE_BUDGET;
    limit_files(12 << 20);
    log = fixture_open_with(&options);
    next = fill(log, 1);
    require(fixture_trim_all(log, 0) > 0);
    first = fixture_read_all(log).first_sequence;
    limit_files(RLIM_INFINITY);
    snprintf(data, sizeof(data), "%s/data.mdb", dir);
    require(truncate(data, 64 << 20) == 0);
    limit_addresses(HUGE_BUDGET / 2);
    for (unsigned round = 0; round < 20; round++, next += BATCH) {
        fixture_append(log, next, BATCH, 20000);
    }
    limit_addresses(6 << 20);
    while (fixture_try_append(log, next, BATCH, 20000, &why) == 0) {
        next += BATCH;
        require(next < 10000);
    }
    require(strstr(why.text, "address space") != NULL);
    limit_addresses(2 * HUGE_BUDGET);
    require(fixture_trim_all(log, 0) == 0);
    fixture_append(log, next, BATCH, 20000);
    require_whole(log, first, next + BATCH - 1);
    fixture_close(log);
}

TAP_CASE(log_whose_map_cannot_grow_loses_nothing_and_goes_on_later)
{
    log_child(map_refused_later, fixture_dir());
}

TAP_MAIN()
