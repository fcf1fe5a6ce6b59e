/* SPDX-License-Identifier: Apache-2.0 */
/* A compaction that a power cut or an error interrupts at each of its syncs.
 * After a cut, a file that was not synced is empty, and a directory that was
 * not synced has either its new names or its old ones. */
#include "storage/upkeep/log_compact.h"

#include "storage/log/log_state.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_child.h"
#include "tests/lib/log_fixture.h"

#include <errno.h>

#define SYNCS_MAX 24
#define PATH_BYTES 400
#define AWAY_NAME "weir-compact-0000000000001230"

enum fault { CUT_WITH_NEW_NAMES, CUT_WITH_OLD_NAMES, SYNC_ERROR, FAULTS };

static struct {
    struct log_compact job;
    enum fault fault;
    unsigned syncs_left; /* before the fault */
    bool armed;
    ino_t synced[SYNCS_MAX];
    size_t synced_count;
    char data[PATH_BYTES];
    char fresh[PATH_BYTES];
    char durable[PATH_BYTES]; /* what data.mdb was at the directory's sync */
    char marker[PATH_BYTES];
    char durable_marker[PATH_BYTES];
    char durable_copy[PATH_BYTES]; /* away_data at its directory's sync */
    char away[PATH_BYTES];
    char away_data[PATH_BYTES];
} world;

static bool is_synced(const char *path)
{
    struct stat file;
    bool found = stat(path, &file) != 0;

    for (size_t n = 0; !found && n < world.synced_count; n++) {
        found = world.synced[n] == file.st_ino;
    }
    return found;
}

static void cut_power(void)
{
    const char *const files[] = {world.data, world.fresh, world.away_data};

    for (size_t n = 0; n < 3; n++) {
        require(is_synced(files[n]) || truncate(files[n], 0) == 0);
    }
    if (world.job.via != NULL &&
        !(is_synced(world.job.via) && is_synced(world.away))) {
        (void)unlink(world.away_data);
    }
    if (world.fault == CUT_WITH_OLD_NAMES) {
        require(rename(world.durable, world.data) == 0);
        (void)unlink(world.marker);
        (void)rename(world.durable_marker, world.marker);
    } else if (access(world.durable_copy, F_OK) == 0) {
        (void)mkdir(world.away, 0700);
        require(rename(world.durable_copy, world.away_data) == 0);
    }
    _exit(0);
}

/* The descriptor stays open, so that no later file gets the inode. */
static void note_sync(int fd)
{
    struct stat file;
    struct stat dir;

    require(fstat(dup(fd), &file) == 0 && stat(world.job.dir, &dir) == 0);
    require(world.synced_count < SYNCS_MAX);
    world.synced[world.synced_count++] = file.st_ino;
    if (file.st_ino == dir.st_ino) {
        (void)unlink(world.durable);
        require(link(world.data, world.durable) == 0);
        (void)unlink(world.durable_marker);
        require(link(world.marker, world.durable_marker) == 0 ||
                errno == ENOENT);
    } else if (stat(world.away, &dir) == 0 && file.st_ino == dir.st_ino) {
        (void)unlink(world.durable_copy);
        require(link(world.away_data, world.durable_copy) == 0 ||
                errno == ENOENT);
    }
}

int fsync(int fd)
{
    if (!world.armed) {
        return 0;
    }
    if (world.syncs_left-- != 0) {
        note_sync(fd);
        return 0;
    }
    if (world.fault != SYNC_ERROR) {
        cut_power();
    }
    errno = EIO;
    return -1;
}

static unsigned sync_count(void)
{
    return world.job.via != NULL ? 11 : 2;
}

static void compact_until_fault(const char *dir)
{
    const bool completes = world.syncs_left == sync_count();

    note_sync(open(world.data, O_RDONLY));
    note_sync(open(dir, O_RDONLY));
    world.armed = true;
    require(log_compact(&world.job, NULL) == (completes ? 0 : RC_IO));
    require(!completes || world.syncs_left == 0);
    cut_power();
}

/* It leaves free pages, ten events in LMDB, and two in the journal. */
static void fill_and_crash(const char *dir)
{
    struct log *log = fixture_open(dir);

    fixture_append(log, 991, 10, 30000);
    (void)fixture_trim_all(log, UINT64_MAX);
    fixture_append(log, 1001, 10, 100);
    require(log_flush_journal(log) == 0);
    fixture_append(log, 1011, 2, 100);
    require(log_append_waits(log));
}

/* No node may start while the other volume has a copy. */
static void expect_whole(void)
{
    struct log_options options = fixture_options(world.job.dir);
    struct fixture_found found;
    struct stat marker;
    struct log *log;

    options.new_origin = 8;
    if (lstat(world.marker, &marker) == 0) {
        fixture_open_fails(&options, RC_BUSY, "repeat 'weir log compact'");
        tap_equal(log_compact(&(struct log_compact){.dir = options.dir}, NULL),
                  0);
    }
    tap_check(access(world.away_data, F_OK) != 0);
    log = fixture_open_with(&options);
    found = fixture_read_all(log);
    tap_equal(found.count, 11);
    tap_equal(found.wrong, 0);
    tap_equal(found.last_place, 22);
    tap_equal(log_corrupt_next(log, 0, false), 15);
    tap_equal(fixture_stat(log).origin, FIXTURE_ORIGIN);
    tap_check(access(world.fresh, F_OK) != 0);
    fixture_close(log);
}

static void prepare(bool with_via)
{
    const char *dir = fixture_dir();
    const char *via = fixture_dir();

    world.job = (struct log_compact){.dir = dir, .via = with_via ? via : NULL};
    tap_equal(mkdir(via, 0700), 0);
    snprintf(world.data, PATH_BYTES, "%s/data.mdb", dir);
    snprintf(world.fresh, PATH_BYTES, "%s/" LOG_COMPACT_NAME, dir);
    snprintf(world.durable, PATH_BYTES, "%s/durable", dir);
    snprintf(world.marker, PATH_BYTES, "%s/" LOG_VIA_NAME, dir);
    snprintf(world.durable_marker, PATH_BYTES, "%s/durable-via", dir);
    snprintf(world.durable_copy, PATH_BYTES, "%s/durable", via);
    snprintf(world.away, PATH_BYTES, "%s/" AWAY_NAME, via);
    snprintf(world.away_data, PATH_BYTES, "%s/" AWAY_NAME "/data.mdb", via);
    log_child(fill_and_crash, dir);
    tap_check(damage_flip(dir, "1005:", 8) > 0);
}

static void interrupt_everywhere(bool with_via)
{
    for (unsigned n = 0; n == 0 || n / FAULTS <= sync_count(); n++) {
        struct stat file;

        prepare(with_via);
        world.fault = n % FAULTS;
        world.syncs_left = n / FAULTS;
        log_child(compact_until_fault, world.job.dir);
        expect_whole();
        tap_equal(log_compact(&world.job, NULL), 0);
        tap_equal(lstat(world.data, &file), 0);
        tap_check(S_ISREG(file.st_mode));
        tap_check(file.st_size < 20 * sysconf(_SC_PAGESIZE));
        tap_check(access(world.away, F_OK) != 0);
        expect_whole();
    }
}

TAP_CASE(an_interrupted_compaction_loses_nothing_and_can_be_repeated)
{
    interrupt_everywhere(false);
}

TAP_CASE(an_interrupted_compaction_through_another_volume_loses_nothing)
{
    interrupt_everywhere(true);
}

TAP_CASE(a_copy_on_a_volume_that_is_missing_is_not_forgotten)
{
    const char *unmounted = fixture_dir();
    struct why why;

    prepare(true);
    world.fault = CUT_WITH_NEW_NAMES;
    world.syncs_left = sync_count() - 3;
    log_child(compact_until_fault, world.job.dir);
    tap_equal(access(world.away_data, F_OK), 0);
    tap_equal(rename(world.job.via, unmounted), 0);
    tap_check(log_compact(&world.job, &why) != 0);
    tap_check(strstr(why.text, "cannot remove the copy") != NULL);
    tap_equal(rename(unmounted, world.job.via), 0);
    expect_whole();
}

static void expect_busy(const char *dir)
{
    require(log_compact(&(struct log_compact){.dir = dir}, NULL) == RC_BUSY);
}

TAP_CASE(a_log_that_is_being_read_or_linked_or_truncated_is_refused)
{
    struct log *log;

    prepare(false);
    log = fixture_open_with(
        &(struct log_options){.dir = world.job.dir, .read_only = true});
    log_child(expect_busy, world.job.dir);
    log_close(log);
    tap_equal(rename(world.data, world.durable), 0);
    tap_equal(log_compact(&world.job, NULL), RC_NOT_FOUND);
    tap_equal(symlink("durable", world.data), 0);
    tap_equal(log_compact(&world.job, NULL), RC_UNSUPPORTED);
    tap_equal(truncate(world.data, 3 * sysconf(_SC_PAGESIZE)), 0);
    tap_equal(log_compact(&world.job, NULL), RC_CORRUPT);
}

TAP_MAIN()
