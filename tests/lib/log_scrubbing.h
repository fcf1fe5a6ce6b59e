/* SPDX-License-Identifier: Apache-2.0 */
/* A whole pass of scrubbing and wiping, and a search of the log's files. */
#ifndef TESTS_LIB_LOG_SCRUBBING_H
#define TESTS_LIB_LOG_SCRUBBING_H

#include "storage/index/index_window.h"
#include "storage/upkeep/log_scrub.h"
#include "storage/upkeep/log_wipe.h"
#include "tests/lib/log_fixture.h"

#include <fcntl.h>
#include <sys/stat.h>

/* The events of fixture_channel(0) up to the sequence in `context`. */
static inline bool scrubbing_is_erased(void *context,
                                       const struct record *record)
{
    return record->sequence <= *(const uint64_t *)context &&
           bytes_equal(record->channel, fixture_channel(0));
}

/* `between` may be NULL; it is called after each step. Returns how many records
 * became blank. */
static inline uint64_t scrubbing_pass(struct log *log,
                                      struct log_wipe *wipe,
                                      uint64_t erased_until,
                                      void (*between)(struct log *log))
{
    struct log_scrub pass = {.is_erased = scrubbing_is_erased,
                             .context = &erased_until,
                             .expired_before_ms = UINT64_MAX,
                             .until = fixture_stat(log).last_place + 1};
    bool wiping = false;

    index_window_mark_pattern(
        log_index(log), INDEX_TO_SCRUB, fixture_channel(0), 1);
    while (!wiping || wipe->phase != LOG_WIPE_DONE) {
        struct why why = {0};
        int rc = wiping ? log_wipe_step(log, wipe, &why)
                        : log_scrub_step(log, &pass, &why);

        if (rc != 0) {
            tap_fail("pass", rc, why.text);
        }
        if (!wiping && pass.from == UINT64_MAX) {
            log_wipe_begin(log, wipe);
            wiping = true;
        }
        if (between != NULL) {
            between(log);
        }
    }
    tap_equal(wipe->damaged_count, 0);
    log_check(log);
    return pass.count;
}

/* Whether data.mdb or the journal has `text` anywhere. */
static inline bool scrubbing_finds(const char *dir, const char *text)
{
    static const char *const names[] = {"data.mdb", "journal"};
    bool found = false;

    for (size_t n = 0; n < 2; n++) {
        char path[320];
        struct stat file;
        char *bytes;
        int fd;

        snprintf(path, sizeof(path), "%s/%s", dir, names[n]);
        fd = open(path, O_RDONLY);
        if (fd < 0) {
            tap_check(n > 0);
            continue;
        }
        tap_equal(fstat(fd, &file), 0);
        bytes = alloc_raw((size_t)file.st_size + 1);
        tap_equal(read(fd, bytes, (size_t)file.st_size), file.st_size);
        found |= memmem(bytes, (size_t)file.st_size, text, strlen(text)) != 0;
        free(bytes);
        close(fd);
    }
    return found;
}

#endif
