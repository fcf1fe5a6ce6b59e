/* SPDX-License-Identifier: Apache-2.0 */
/* A slot never crosses a sector, and all zeros are a free one. So any mixture
 * of old and new sectors is a valid table. */
#include "storage/log/log_retries.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define BUCKET_SLOTS 32

/* Little-endian. */
struct retry_slot {
    uint64_t digest;
    uint64_t origin;
    uint64_t sequence;
    uint64_t until_ms;
};

#define BUCKET_BYTES (BUCKET_SLOTS * sizeof(struct retry_slot))

static int open_file(const struct log *log, int flags)
{
    AUTO_FREE char *path = log_directory_path(log, "retries");

    return open(path, flags | O_RDWR | O_CLOEXEC, 0600);
}

void log_retries_open(struct log *log)
{
    log->keys.retries_fd = open_file(log, 0);
}

void log_retries_close(struct log *log)
{
    if (log->keys.retries_fd >= 0) {
        close(log->keys.retries_fd);
    }
}

/* The blocks are allocated now, as a full disk is when keys are needed most.
 * Without room for all of them, the file grows as far as it can. */
static bool create(struct log *log)
{
    int fd = open_file(log, O_CREAT | O_EXCL);

    log->keys.retries_fd = fd >= 0 || errno != EEXIST ? fd : open_file(log, 0);
    return fd < 0 ? log->keys.retries_fd >= 0
                  : posix_fallocate(fd, 0, LOG_RETRIES_BYTES) == 0 ||
                        ftruncate(fd, 0) == 0;
}

static off_t offset_of(uint64_t digest)
{
    return (off_t)(digest % (LOG_RETRIES_BYTES / BUCKET_BYTES) * BUCKET_BYTES);
}

static bool read_bucket(struct log *log,
                        uint64_t digest,
                        struct retry_slot ret[BUCKET_SLOTS])
{
    HOLD(&log->keys.lock);

    memset(ret, 0, BUCKET_BYTES);
    return pread(log->keys.retries_fd, ret, BUCKET_BYTES, offset_of(digest)) >=
           0;
}

static bool write_slot(struct log *log, size_t at, struct retry_slot slot)
{
    HOLD(&log->keys.lock);
    off_t offset = offset_of(le64toh(slot.digest)) + (off_t)(at * sizeof(slot));

    return pwrite(log->keys.retries_fd, &slot, sizeof(slot), offset) >= 0;
}

/* Until the log has accepted a time, it has the last one that it saved. */
static uint64_t wall_ms(struct log *log)
{
    HOLD(&log->known_lock);

    return log->taken.runs ? log->taken.now.wall_ms - log->taken.held_ms
                           : log->taken.clock_ms;
}

static void note_lost(struct log *log, int error)
{
    log->keys.retries_lost++;
    log->keys.retries_error = error;
}

void log_retries_keep(struct log *log,
                      uint64_t place,
                      const struct record *record)
{
    struct retry_slot slots[BUCKET_SLOTS];
    uint64_t digest = record_key_digest(record);
    uint64_t until_ms;
    uint64_t now_ms;
    size_t oldest = 0;

    if (digest == 0) {
        return;
    }
    now_ms = wall_ms(log);
    until_ms =
        smaller(log_taken_ms(&log->taken, place), now_ms) + LOG_RETRIES_MS;
    if (until_ms <= now_ms) {
        return;
    }
    if ((log->keys.retries_fd < 0 && !create(log)) ||
        !read_bucket(log, digest, slots)) {
        note_lost(log, errno);
        return;
    }
    for (size_t n = 0; n < BUCKET_SLOTS; n++) {
        uint64_t ms = le64toh(slots[n].until_ms);

        if (le64toh(slots[n].digest) == digest && ms > now_ms) {
            return;
        }
        oldest = ms < le64toh(slots[oldest].until_ms) ? n : oldest;
    }
    if (!write_slot(log,
                    oldest,
                    (struct retry_slot){htole64(digest),
                                        htole64(record->origin),
                                        htole64(record->sequence),
                                        htole64(until_ms)})) {
        note_lost(log, errno);
    } else if (le64toh(slots[oldest].until_ms) > now_ms) {
        note_lost(log, 0);
    }
}

int log_retries_find(struct log *log,
                     struct bytes channel,
                     uint64_t digest,
                     struct vector_entry *ret,
                     struct why *why)
{
    struct retry_slot slots[BUCKET_SLOTS];
    struct latest_marks marks = {0};

    if (log->keys.retries_fd < 0) {
        return RC_NOT_FOUND;
    }
    index_latest_marks(log->index, channel, &marks);
    if (marks.unready) { /* the namespace keeps no values */
        return RC_NOT_FOUND;
    }
    if (!read_bucket(log, digest, slots)) {
        return why_set(why,
                       RC_IO,
                       "cannot read '%s/retries': %s",
                       log->dir,
                       strerror(errno));
    }
    for (size_t n = 0; n < BUCKET_SLOTS; n++) {
        if (le64toh(slots[n].digest) == digest &&
            le64toh(slots[n].until_ms) > wall_ms(log)) {
            *ret = (struct vector_entry){le64toh(slots[n].origin),
                                         le64toh(slots[n].sequence)};
            return 0;
        }
    }
    return RC_NOT_FOUND;
}

uint64_t log_retries_take_lost(struct log *log, int *ret_error)
{
    uint64_t count = log->keys.retries_lost;

    *ret_error = log->keys.retries_error;
    log->keys.retries_lost = 0;
    return count;
}
