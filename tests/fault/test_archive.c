/* SPDX-License-Identifier: Apache-2.0 */
/* The archive's file after power cuts, failed writes and damage. Item n has the
 * ID n, a term that it shares with a neighbor, and a time of n minutes. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "storage/archive/archive_file.h"
#include "tests/lib/fault_io.h"
#include "tests/lib/tap.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECTOR 512
#define MINUTE_MS 60000
#define FILE_BYTES ((size_t)1 << 20)

struct range {
    uint64_t from;
    uint64_t until;
};

static struct {
    char dir[300];
    uint8_t durable[FILE_BYTES];
    struct range before, after; /* the change in progress */
    unsigned lost, kept, failed_reads;
    uint64_t random;
    bool checking;
} world;

static uint64_t term_of(uint64_t n)
{
    return splitmix_next(&(uint64_t){n / 2});
}

static uint64_t describe(struct bytes item, struct buffer *keys)
{
    uint64_t n = 0;

    (void)bytes_take_u64(&item, &n);
    if (keys != NULL) {
        buffer_u64(keys, n);
        buffer_u64(keys, term_of(n));
    }
    return n * MINUTE_MS;
}

static void on_failed_read(const char *reason)
{
    tap_check(strstr(reason, "cannot read") != NULL);
    world.failed_reads++;
}

static void begin(void)
{
    memset(&world, 0, sizeof(world));
    (void)snprintf(world.dir, sizeof(world.dir), "%s", tap_temp_dir());
}

static struct archive *open_archive(const char *name)
{
    const struct archive_file_options o = {
        world.dir, name, false, describe, .on_failed_read = on_failed_read};
    struct archive *a = NULL;

    tap_equal(archive_file_open(&o, &a, NULL), 0);
    return a;
}

static int open_file(const char *name, int flags)
{
    char path[400];

    (void)snprintf(path, sizeof(path), "%s/%s", world.dir, name);
    return open(path, flags | O_CLOEXEC, 0600);
}

static int add(struct archive *a, uint64_t from, uint64_t until)
{
    CLEANUP(buffer_done) struct buffer items = {.cap = SIZE_MAX / 4};

    for (uint64_t n = from; n < until; n++) {
        buffer_u32(&items, 208);
        buffer_u64(&items, n);
        buffer_printf(&items, "%199u.", (unsigned)n);
    }
    return a->add(a, buffer_view(&items), NULL);
}

static bool is_item(void *n, struct bytes item)
{
    return describe(item, NULL) == *(uint64_t *)n * MINUTE_MS;
}

static bool finds(struct archive *a, uint64_t n)
{
    bool found =
        a->search(a, &(struct archive_search){ARCHIVE_ID, n, 0, is_item, &n});

    tap_equal(
        a->search(a,
                  &(struct archive_search){
                      ARCHIVE_TERM, term_of(n), n * MINUTE_MS, is_item, &n}),
        found);
    return found;
}

static bool holds(struct archive *a, struct range r)
{
    uint64_t id = 0;

    for (uint64_t n = r.from; n < r.until; n++, id++) {
        if (a->next_id(a, &id) != 0 || id != n || !finds(a, n)) {
            return false;
        }
    }
    return a->next_id(a, &id) == RC_NOT_FOUND;
}

/* Each sector that is not durable survives with a chance of `percent`. */
static void cut_power(const uint8_t *now, size_t len, unsigned percent)
{
    int fd = open_file("cut", O_WRONLY | O_CREAT | O_TRUNC);
    struct archive *a;
    bool kept;

    for (size_t at = 0; at < len; at += SECTOR) {
        bool survives = splitmix_next(&world.random) % 100 < percent;

        tap_equal(write(fd, (survives ? now : world.durable) + at, SECTOR),
                  SECTOR);
    }
    close(fd);
    a = open_archive("cut");
    kept = holds(a, world.after);
    tap_check(kept || holds(a, world.before));
    world.kept += kept;
    world.lost += !kept;
    archive_file_close(a);
}

static void on_sync(int synced, off_t at, size_t len)
{
    static uint8_t now[FILE_BYTES];
    struct stat file;
    ssize_t size;
    bool named;
    int fd;

    if (world.checking) {
        return;
    }
    world.checking = true;
    fd = open_file("power", O_RDONLY);
    named = fd >= 0;
    fd = named ? fd : open_file("power-new", O_RDONLY);
    size = read(fd, now, sizeof(now));
    close(fd);
    tap_check(size > 0);
    for (unsigned percent = 0; named && percent <= 100; percent += 50) {
        cut_power(now, (size_t)size, percent);
    }
    if (fstat(synced, &file) == 0 && S_ISREG(file.st_mode)) {
        memcpy(world.durable + at, now + at, len > 0 ? len : (size_t)size);
    }
    world.checking = false;
}

TAP_CASE(a_power_cut_leaves_each_change_whole_or_undone)
{
    struct archive *a;

    begin();
    a = open_archive("power");
    fault_io_watch(on_sync);
    for (int n = 0; n < 8; n++) {
        world.after.until += 60;
        tap_equal(add(a, world.before.until, world.after.until), 0);
        world.before = world.after;
        world.after.from += 25;
        tap_equal(a->forget(a, world.after.from * MINUTE_MS, NULL, NULL, NULL),
                  25);
        world.before = world.after;
    }
    fault_io_watch(NULL);
    tap_check(world.kept >= 16 && world.lost >= 16);
    archive_file_close(a);
}

TAP_CASE(a_write_that_failed_at_any_call_can_be_repeated)
{
    bool struck = true;

    begin();
    for (unsigned skip = 0; struck; skip++) {
        struct archive *a;
        char name[32];
        int rc;

        (void)snprintf(name, sizeof(name), "fails-%u", skip);
        a = open_archive(name);
        fault_io_arm(&(struct fault){.skip = skip, .error = ENOSPC});
        rc = add(a, 0, 40);
        rc = rc != 0 ? rc : add(a, 40, 80);
        struck = fault_io_struck();
        fault_io_disarm();
        tap_equal(rc, struck ? RC_NO_SPACE : 0);
        tap_equal(add(a, 0, 80), 0);
        tap_check(holds(a, (struct range){0, 80}));
        archive_file_close(a);
    }
}

/* Returns how many items were sent. */
static size_t fetch(struct archive *to, struct archive *from)
{
    struct archive_position at = {to->forgotten_ms, 0};
    size_t bytes = 0;

    while (at.time_ms <= ARCHIVE_TIME_MAX) {
        CLEANUP(buffer_done)
        struct buffer summary = {.cap = ARCHIVE_SUMMARY_BYTES_MAX};
        CLEANUP(buffer_done)
        struct buffer items = {.cap = ARCHIVE_PAGE_BYTES_MAX};

        to->summarize(to, at, &summary);
        tap_equal(from->compare(from, buffer_view(&summary), &items, &at), 0);
        tap_check(!summary.overflowed && !items.overflowed);
        tap_equal(to->add(to, buffer_view(&items), NULL), 0);
        bytes += items.len;
    }
    return bytes / 212;
}

TAP_CASE(a_comparison_sends_what_is_lacking_and_nothing_that_was_forgotten)
{
    struct archive *a;
    struct archive *b;

    begin();
    a = open_archive("a");
    b = open_archive("b");
    tap_equal(add(a, 0, 6000) | add(b, 1000, 3000) | add(b, 3001, 7000), 0);
    tap_check(fetch(b, a) < 1020 && fetch(a, b) < 1020);
    tap_check(holds(a, (struct range){0, 7000}));
    tap_equal(b->forget(b, UINT64_C(100) * MINUTE_MS, NULL, NULL, NULL), 100);
    tap_check(fetch(b, a) < 5);
    tap_check(holds(b, (struct range){100, 7000}));
    tap_equal(a->compare(a,
                         bytes_text("this is no summary of an archive"),
                         &(struct buffer){0},
                         &(struct archive_position){0}),
              RC_MALFORMED);
    archive_file_close(a);
    archive_file_close(b);
}

TAP_CASE(the_file_levels_off_while_items_come_and_go)
{
    off_t sizes[2] = {0};
    struct archive *a;

    begin();
    a = open_archive("steady");
    for (uint64_t n = 0; n < 60; n++) {
        int fd;

        tap_equal(add(a, n * 500, n * 500 + 500), 0);
        tap_check(n < 8 ||
                  a->forget(a, (n - 7) * 500 * MINUTE_MS, NULL, NULL, NULL) ==
                      500);
        fd = open_file("steady", O_RDONLY);
        sizes[n >= 20] = lseek(fd, 0, SEEK_END);
        close(fd);
    }
    tap_check(holds(a, (struct range){26000, 30000}));
    tap_check(sizes[1] <= sizes[0] + sizes[0] / 10);
    archive_file_close(a);
}

TAP_CASE(a_damaged_item_is_reported_and_never_used)
{
    const uint8_t *found;
    struct archive *a;
    uint64_t id = 0;
    int fd;

    begin();
    a = open_archive("damaged");
    tap_equal(add(a, 0, 9), 0);
    fd = open_file("damaged", O_RDWR);
    tap_check(read(fd, world.durable, FILE_BYTES) > 0);
    found = memmem(world.durable, FILE_BYTES, "   5.", 5);
    tap_equal(pwrite(fd, "x", 1, found - world.durable), 1);
    close(fd);
    tap_check(!finds(a, 5) && finds(a, 4) && world.failed_reads > 0);
    while (a->next_id(a, &id) == 0) {
        id++;
    }
    tap_equal(a->next_id(a, &id), RC_IO);
    tap_equal(add(a, 5, 6), 0);
    tap_check(holds(a, (struct range){0, 9}));
    archive_file_close(a);
}

TAP_MAIN()
