/* SPDX-License-Identifier: Apache-2.0 */
/* The resume file: cut short, lost while the node runs, and used for long. */
#include "src/io/server/resume_file.h"

#include "tests/lib/resume_world.h"

#include <fcntl.h>
#include <unistd.h>

#define CLIENTS 5000
#define LARGE 100000

static struct homes h;
static struct resume_file file;
static struct manifest manifest;

static size_t reopen(const char *dir)
{
    resume_store_free(h.nodes[0].store);
    h.nodes[0].store =
        resume_store_new(8, ++h.nodes[0].owner, (struct guard){0});
    tap_equal(resume_file_open(&file, dir, h.nodes[0].store, &manifest, NULL),
              0);
    return resume_store_stat(file.store).records;
}

static void save_all(enum resume_record_state state, uint64_t sequence)
{
    for (uint64_t i = 0; i < CLIENTS; i++) {
        homes_put(&h, 0, i, state, sequence);
    }
    tap_equal(resume_file_save(&file, NULL), 0);
}

TAP_CASE(a_torn_save_has_no_mark_without_its_records)
{
    const char *dir = tap_temp_dir();

    tap_equal(reopen(dir), 0);
    save_all(RESUME_RECORD_FOLLOWS, 5);
    homes_mark(&h, 0, 9);
    save_all(RESUME_RECORD_LAGS, 6);
    tap_equal(truncate(file.path, (off_t)(file.bytes / 4 * 3)), 0);
    tap_equal(reopen(dir), CLIENTS);
    tap_equal(homes_held(&h, 0, 0), 6);
    tap_equal(homes_held(&h, 0, CLIENTS - 1), 5);
    tap_equal(unlink(file.path), 0);
}

TAP_CASE(a_save_that_has_lost_its_first_page_is_passed_over)
{
    static const uint8_t zeros[4096];
    const char *dir = tap_temp_dir();
    size_t at;
    int fd;

    tap_equal(reopen(dir), 0);
    save_all(RESUME_RECORD_LAGS, 5);
    at = file.bytes;
    save_all(RESUME_RECORD_LAGS, 6);
    fd = open(file.path, O_WRONLY | O_CLOEXEC);
    tap_check(pwrite(fd, zeros, 4096 - at % 4096, (off_t)at) > 0);
    tap_equal(close(fd), 0);
    tap_equal(reopen(dir), CLIENTS);
    tap_equal(homes_held(&h, 0, CLIENTS - 1), 5);
    tap_equal(unlink(file.path), 0);
}

TAP_CASE(the_file_stays_small_and_returns_after_it_was_deleted)
{
    const char *dir = tap_temp_dir();

    tap_equal(reopen(dir), 0);
    for (uint64_t i = 1; i <= 20; i++) {
        save_all(RESUME_RECORD_ENDED, i);
        tap_check(file.bytes < 4 << 20);
    }
    tap_equal(unlink(file.path), 0);
    homes_put(&h, 0, CLIENTS, RESUME_RECORD_ENDED, 1);
    tap_equal(resume_file_save(&file, NULL), 0);
    tap_equal(reopen(dir), CLIENTS + 1);
    tap_equal(homes_held(&h, 0, 0), 20);
    tap_equal(unlink(file.path), 0);
}

/* Begin a save that needs several steps. */
static void begin_large_save(uint64_t sequence)
{
    for (uint64_t i = 0; i < LARGE; i++) {
        homes_put(&h, 0, i, RESUME_RECORD_LAGS, sequence);
    }
    tap_equal(resume_file_step(&file, NULL), 0);
    tap_check(file.unfinished);
}

TAP_CASE(a_save_in_steps_has_the_changes_between_them)
{
    const char *dir = tap_temp_dir();

    tap_equal(reopen(dir), 0);
    for (uint64_t sequence = 5; sequence <= 7; sequence += 2) {
        begin_large_save(sequence); /* a new file, and then an append */
        homes_put(&h, 0, 0, RESUME_RECORD_LAGS, sequence + 1);
        tap_equal(resume_file_save(&file, NULL), 0);
    }
    tap_equal(reopen(dir), LARGE);
    tap_equal(homes_held(&h, 0, 0), 8);
    tap_equal(homes_held(&h, 0, LARGE - 1), 7);
    tap_equal(unlink(file.path), 0);
}

TAP_CASE(a_crash_between_steps_leaves_the_earlier_save)
{
    const char *dir = tap_temp_dir();

    tap_equal(reopen(dir), 0);
    save_all(RESUME_RECORD_LAGS, 5);
    tap_equal(reopen(dir), CLIENTS);
    file.bytes = SIZE_MAX; /* so that it is written anew */
    begin_large_save(6);
    tap_equal(close(file.draft.fd), 0);
    tap_equal(reopen(dir), CLIENTS);
    tap_equal(homes_held(&h, 0, 0), 5);
    tap_equal(unlink(file.path), 0);
}

TAP_MAIN()
