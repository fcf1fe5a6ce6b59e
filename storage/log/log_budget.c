/* SPDX-License-Identifier: Apache-2.0 */
/* The space that the log's file and the volume's free blocks have together:
 *
 *     | budget | slack | reserve | left for other files | */
#include "storage/log/log_budget.h"

#include "base/larger.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_parts.h"
#include "storage/log/log_retries.h"

#include <sys/statvfs.h>

/* The margin for the growth of other files. */
#define MARGIN_PART 8
#define MARGIN_BYTES_MAX (UINT64_C(256) << 20)

/* A volume without room for this budget is full, and the log refuses events. */
#define FIT_BYTES_MIN (UINT64_C(4) << 20)

/* No trim deletes values, and their pages may be less than half full. */
#define VALUES_FACTOR 3

/* A trim goes below the budget by this part, so that not every commit trims. */
#define TRIMMED_PART 64

void log_budget_configure(struct log *log, uint64_t other_bytes)
{
    log->room.other_bytes = other_bytes;
}

void log_budget_limit(struct log *log,
                      uint64_t bytes_max,
                      uint64_t index_bytes_max)
{
    struct log_budget *b = &log->budget;

    if (bytes_max == 0) {
        return;
    }
    b->index_bytes_max = index_bytes_max;
    if (bytes_max != b->bytes_max) {
        b->bytes_fit = b->bytes_max = bytes_max;
        log->room.map_bytes = larger(log->room.map_bytes,
                                     LOG_MAP_BYTES(bytes_max) /
                                         log->page_bytes * log->page_bytes);
        log_budget_review(log, b->window_bytes);
    }
}

uint64_t log_budget_overrun(const struct log *log)
{
    const struct log_budget *b = &log->budget;

    return b->window_bytes - smaller(b->window_bytes, b->bytes_fit);
}

uint64_t log_budget_trim_interval(const struct log *log)
{
    return smaller(LOG_BATCH_BYTES_MAX / 4, log->room.volume_bytes / 32);
}

/* A file system that reports no size sets no limit. */
uint64_t log_budget_file_max(struct log *log)
{
    struct statvfs disk;
    uint64_t all;
    uint64_t left;
    int fd;

    if (mdb_env_get_fd(log->env, &fd) != 0 || fstatvfs(fd, &disk) != 0 ||
        disk.f_blocks == 0) {
        return UINT64_MAX;
    }
    all = log->room.file_bytes + (uint64_t)disk.f_bavail * disk.f_frsize;
    /* The result must not depend on whether the journal exists yet. */
    all += log->journal.fd >= 0 ? log->journal.bytes : 0;
    all -= smaller(all, JOURNAL_BYTES_MAX);
    left = smaller(all / MARGIN_PART, MARGIN_BYTES_MAX) + log->room.other_bytes;
    if (log->spaces.latest && log->keys.retries_fd < 0) {
        left += LOG_RETRIES_BYTES;
    }
    return larger(
        all - smaller(left, all / 2),
        larger(log->room.file_bytes, log->room.reserve_bytes + LOG_BYTES_MIN));
}

/* The budget falls below what the log holds only as fast as new events arrive,
 * so a program that fills the volume for a moment deletes little history. */
static uint64_t lowest_next(const struct log_budget *b, uint64_t window)
{
    uint64_t fit = b->bytes_fit;

    if (window > fit && b->trim_floor == UINT64_MAX) {
        return fit - fit / TRIMMED_PART / 2;
    }
    return smaller(fit, window + window / TRIMMED_PART);
}

void log_budget_review(struct log *log, uint64_t window)
{
    struct log_budget *b = &log->budget;
    uint64_t room = log_budget_file_max(log) - log->room.reserve_bytes;
    uint64_t slack = smaller(room / 3, room / 16 + LOG_BATCH_BYTES_MAX);
    uint64_t held = lowest_next(b, window);
    uint64_t values =
        index_latest_usage(log->index, bytes_of(NULL, 0), NULL).bytes;
    uint64_t least = larger(held, FIT_BYTES_MIN + VALUES_FACTOR * values);

    log->room.volume_bytes = room;
    b->window_bytes = window;
    b->bytes_fit = smaller(b->bytes_max, larger(room - slack, least));
    /* Half of the slack stays unused: the journal needs room at the end. */
    log->room.split_bytes =
        (b->bytes_fit + smaller(LOG_MAP_BYTES(b->bytes_max), room)) / 2;
}

uint64_t log_budget_excess(struct log *log, uint64_t window)
{
    struct log_budget *b = &log->budget;
    uint64_t fit = b->bytes_fit;

    if (window > fit) {
        b->trim_floor = smaller(b->trim_floor, fit - fit / TRIMMED_PART);
    }
    b->window_bytes = window;
    return window - smaller(window, b->trim_floor);
}

size_t log_budget_memory_quota(struct log *log)
{
    uint64_t memory =
        index_memory(log->index) + log_origin_partition_bytes(log);
    uint64_t low =
        log->budget.index_bytes_max - log->budget.index_bytes_max / 64;
    double part;

    if (log->budget.index_bytes_max == 0 ||
        memory <= log->budget.index_bytes_max) {
        return 0;
    }
    part = (double)(memory - low) / (double)memory;
    return (size_t)(part * (double)index_count(log->index)) + 1;
}
