/* SPDX-License-Identifier: Apache-2.0 */
/* Single events leave the files, although a wipe visits only the pages that
 * have changed. WIPES=N runs more seeds. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "tests/lib/log_scrubbing.h"

#include <errno.h>

#define SEEDS 4
#define ROUNDS 12
#define PLACES_MAX 65536
#define TAG_BYTES 8

/* An event's sequence is its place, and its content repeats a tag with that
 * number, so that a fragment identifies it. */
static struct {
    const char *dir;
    struct log *log;
    struct log_wipe wipe;
    uint64_t random;
    uint64_t last;
    bool erased[PLACES_MAX];
} world;

static uint64_t below(uint64_t bound)
{
    return splitmix_below(&world.random, bound);
}

static void begin(uint64_t seed, uint64_t bytes_max)
{
    struct log_options options = fixture_options(fixture_dir());

    memset(&world, 0, sizeof(world));
    options.bytes_max = bytes_max;
    world.dir = options.dir;
    world.log = fixture_open_with(&options);
    world.random = seed;
}

static void end(void)
{
    AUTO_FREE char *path = log_directory_path(world.log, "data.mdb");

    fixture_close(world.log);
    tap_equal(truncate(path, 0), 0);
}

static const char *tag_of(uint64_t place)
{
    static char tag[TAG_BYTES + 1];

    snprintf(tag, sizeof(tag), "#~%05u$", (unsigned)(uint16_t)place);
    return tag;
}

static void append(size_t count, size_t len)
{
    AUTO_FREE char *content = alloc_raw(len + TAG_BYTES);
    struct event *events[FIXTURE_BATCH_MAX];

    tap_check(world.last + count < PLACES_MAX);
    for (size_t n = 0; n < count; n++) {
        const char *tag = tag_of(++world.last);

        for (size_t at = 0; at < len; at += TAG_BYTES) {
            memcpy(content + at, tag, TAG_BYTES);
        }
        events[n] = event_new(fixture_channel(0), bytes_of(content, len));
        events[n]->origin = FIXTURE_ORIGIN;
        events[n]->sequence = world.last;
        events[n]->predecessor = world.last - 1;
    }
    tap_equal(log_append(world.log, events, count, NULL), 0);
    for (size_t n = 0; n < count; n++) {
        event_unref(events[n]);
    }
}

static bool is_erased(void *context, const struct record *record)
{
    (void)context;
    return world.erased[record->sequence];
}

static void erase(uint64_t place)
{
    struct log_scrub pass = {
        .task = INDEX_TO_ERASE, .is_erased = is_erased, .until = UINT64_MAX};

    world.erased[place] = true;
    index_window_mark(log_index(world.log), INDEX_TO_ERASE, place);
    while (pass.from != UINT64_MAX) {
        tap_equal(log_scrub_step(world.log, &pass, NULL), 0);
    }
}

static void wipe(void (*between)(void), uint64_t steps)
{
    log_wipe_begin(world.log, &world.wipe);
    while (world.wipe.phase != LOG_WIPE_DONE && steps-- > 0) {
        tap_equal(log_wipe_step(world.log, &world.wipe, NULL), 0);
        if (between != NULL) {
            between();
        }
    }
    tap_equal(world.wipe.damaged_count, 0);
}

/* A commit whose freed pages the log does not follow. */
static void commit_untracked(void)
{
    MDB_txn *txn;

    tap_equal(mdb_txn_begin(world.log->env, NULL, 0, &txn), 0);
    tap_equal(log_txn_end(txn, log_meta_save(world.log, txn)), 0);
}

/* Several commits, so that LMDB reuses pages and rewrites its free lists. */
static void churn(void)
{
    static const size_t lens_max[] = {30, 300, 2100, 5000, 90000};

    for (uint64_t n = below(4); n > 0; n--) {
        size_t len = 20 + below(lens_max[below(5)]);

        append(1 + below(len > 5000 ? 6 : FIXTURE_BATCH_MAX), len);
        tap_check(log_trim(world.log, 0, 4096, NULL) >= 0);
        tap_equal(log_flush_journal(world.log), 0);
    }
    if (below(60) == 0) {
        commit_untracked();
    }
}

/* Returns how many tags the file has. */
static size_t expect_no_trace(const char *name, uint64_t first_place)
{
    AUTO_FREE char *path = log_directory_path(world.log, name);
    AUTO_FREE char *bytes = NULL;
    int fd = open(path, O_RDONLY);
    struct stat file;
    size_t count = 0;

    tap_check(fd >= 0);
    tap_equal(fstat(fd, &file), 0);
    bytes = alloc_zero((size_t)file.st_size + 2 * (size_t)TAG_BYTES);
    tap_equal(read(fd, bytes, (size_t)file.st_size), file.st_size);
    close(fd);
    for (const char *at = bytes, *last = "-------";
         (at = memchr(at, '#', (size_t)(bytes + file.st_size - at))) != NULL;
         at++) {
        if (at[1] == '~' && at[TAG_BYTES - 1] == '$' &&
            memcmp(at, last, TAG_BYTES) != 0) {
            uint64_t place = strtoull(at + 2, NULL, 10);

            /* A gap may join the halves of two tags, but not twice in a row. */
            if (memcmp(at, at + TAG_BYTES, TAG_BYTES) == 0) {
                tap_check(place >= first_place && !world.erased[place]);
                last = at;
                count++;
            }
        }
    }
    return count;
}

static void run(uint64_t seed)
{
    printf("# seed %llu\n", (unsigned long long)seed);
    begin(seed, seed % 2 == 0 ? FIXTURE_BYTES : 2 * LOG_BYTES_MIN);
    for (int round = 0; round < ROUNDS; round++) {
        uint64_t first_place;

        for (uint64_t n = below(round % 6 == 0 ? 100 : 6); n > 0; n--) {
            churn();
        }
        if (below(6) == 0) {
            tap_check(log_trim(world.log, UINT64_MAX, 4096, NULL) >= 0);
        }
        if (below(3) == 0) {
            wipe(churn, below(6)); /* the next one takes its place */
        }
        append(10, 100);
        first_place = fixture_stat(world.log).first_place;
        for (uint64_t n = 1 + below(5); n > 0; n--) {
            erase(first_place + below(world.last + 1 - first_place));
        }
        wipe(below(3) > 0 ? churn : NULL, UINT64_MAX);
        tap_check(expect_no_trace("data.mdb", first_place) > 0);
        (void)expect_no_trace("journal", first_place);
    }
    log_check(world.log);
    tap_equal(fixture_stat(world.log).corrupt_count, 0);
    end();
}

TAP_CASE(no_fragment_of_single_erased_events_survives_many_wipes)
{
    const char *wanted = getenv("WIPES");
    uint64_t seeds = wanted != NULL ? strtoull(wanted, NULL, 10) : SEEDS;

    for (uint64_t seed = 1; seed <= seeds; seed++) {
        run(seed);
    }
}

static uint64_t bytes_read(void)
{
    char text[64] = "";
    int fd = open("/proc/self/io", O_RDONLY);

    if (fd < 0) {
        tap_skip("the kernel does not count a process's reads");
    }
    tap_check(read(fd, text, sizeof(text) - 1) > 0);
    close(fd);
    return strtoull(text + strlen("rchar:"), NULL, 10);
}

static uint64_t pages_to_erase(uint64_t place)
{
    uint64_t before = bytes_read();
    uint64_t pages;

    erase(place);
    wipe(NULL, UINT64_MAX);
    pages = (bytes_read() - before) / world.log->page_bytes;
    tap_check(!scrubbing_finds(world.dir, tag_of(place)));
    return pages;
}

TAP_CASE(an_erasure_reads_few_pages_of_a_full_or_an_emptied_file)
{
    enum { FEW = 64 };

    begin(1, FIXTURE_BYTES);
    while (!log_wipe_is_behind(world.log)) {
        append(FIXTURE_BATCH_MAX, below(2) == 0 ? 900 : 9000);
    }
    wipe(NULL, UINT64_MAX); /* although nothing was deleted */
    tap_check(!log_wipe_is_behind(world.log));
    tap_check(pages_to_erase(3) < FEW);
    tap_check(pages_to_erase(world.last / 2) < FEW);
    while (fixture_stat(world.log).event_count > 0) {
        tap_check(log_trim(world.log, UINT64_MAX, 500, NULL) > 0);
    }
    wipe(NULL, UINT64_MAX);
    tap_equal(expect_no_trace("data.mdb", world.last + 1), 0);
    append(1, 100);
    tap_check(pages_to_erase(world.last) < FEW);
    end();
}

TAP_CASE(what_a_refused_commit_wrote_to_unused_pages_is_wiped)
{
    int fd;

    begin(1, FIXTURE_BYTES);
    append(10, 100);
    erase(1);
    wipe(NULL, UINT64_MAX);
    tap_equal(mdb_env_get_fd(world.log->env, &fd), 0);
    tap_equal(pwrite(fd,
                     tag_of(2),
                     TAG_BYTES,
                     (off_t)world.log->room.file_bytes - TAG_BYTES),
              TAG_BYTES);
    tap_equal(log_append_failed(world.log, ENOSPC, 0, NULL), RC_NO_SPACE);
    erase(2);
    wipe(NULL, UINT64_MAX);
    tap_check(!scrubbing_finds(world.dir, tag_of(2)));
    end();
}

TAP_MAIN()
