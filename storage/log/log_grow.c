/* SPDX-License-Identifier: Apache-2.0 */
/* Room on disk: the file is made long enough before LMDB writes to it, so that
 * a full disk is met here, where it harms nothing, and not in a commit.
 *
 *     | used | free | reserve |
 *
 * Appends may use the file up to the reserve; trims, which need a few new pages
 * in order to free many, all of it. */
#include "base/check.h"
#include "base/larger.h"
#include "storage/log/log_state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define GROW_STEP_BYTES (UINT64_C(1) << 20)
#define GROW_AHEAD_BYTES (UINT64_C(8) << 20)

_Static_assert(LOG_RECORD_BYTES_MAX <= GROW_STEP_BYTES,
               "a reader of a wrong length stays within the reserve");

/* More than making a log takes. */
#define FIRST_PAGES 64

/* LMDB's list of free pages takes 1/512 of what it lists. */
#define RESERVE_BYTES(bytes_max) (GROW_STEP_BYTES + (bytes_max) / 256)

static int data_fd(const struct log *log)
{
    int fd = -1;

    check(mdb_env_get_fd(log->env, &fd) == 0);
    return fd;
}

static uint64_t file_bytes_now(const struct log *log)
{
    struct stat file;

    return fstat(data_fd(log), &file) == 0 ? (uint64_t)file.st_size : 0;
}

uint64_t log_grow_used(struct log *log)
{
    MDB_envinfo info;

    mdb_env_info(log->env, &info);
    return (info.me_last_pgno + 1) * log->page_bytes;
}

uint64_t log_grow_window(struct log *log, MDB_txn *txn)
{
    MDB_stat stat;

    if (mdb_stat(txn, log->events, &stat) != 0) {
        return 0;
    }
    return (stat.ms_branch_pages + stat.ms_leaf_pages +
            stat.ms_overflow_pages) *
           log->page_bytes;
}

static uint64_t round_up(uint64_t bytes, uint64_t unit)
{
    return (bytes + unit - 1) / unit * unit;
}

void log_grow_remap(struct log *log, uint64_t bytes)
{
    int error = mdb_env_set_mapsize(log->env, bytes);
    struct why why;

    if (error != 0) {
        (void)log_error_map(log, error, &why);
        fprintf(stderr, "weir: %s\n", why.text);
        _exit(EXIT_FAILURE);
    }
}

/* Whether the system would let the map grow to `bytes`: 0, or an errno. LMDB
 * gives up the old map first, so only the difference must be free. */
static int probe_map(struct log *log, uint64_t bytes)
{
    MDB_envinfo info;
    size_t more;
    void *probe;

    mdb_env_info(log->env, &info);
    if (bytes <= info.me_mapsize) {
        return 0;
    }
    if (bytes > SIZE_MAX) {
        return ENOMEM;
    }
    more = (size_t)bytes - info.me_mapsize;
    probe = mmap(NULL, more, PROT_READ, MAP_SHARED, data_fd(log), 0);
    if (probe == MAP_FAILED) {
        return errno;
    }
    check(munmap(probe, more) == 0);
    return 0;
}

/* Tell LMDB where the file ends for it. Never below what is in use. False: the
 * system refuses a map of that size, and the old one stays. */
static bool set_limit(struct log *log, uint64_t bytes)
{
    bytes = round_up(larger(bytes, log_grow_used(log)), log->page_bytes);
    log->room.map_error =
        bytes == log->room.limit_bytes ? 0 : probe_map(log, bytes);
    if (bytes != log->room.limit_bytes && log->room.map_error == 0) {
        pthread_rwlock_wrlock(&log->map_lock);
        log_grow_remap(log, bytes);
        log->room.limit_bytes = bytes;
        pthread_rwlock_unlock(&log->map_lock);
    }
    return log->room.map_error == 0;
}

/* Bytes that are used once LMDB has the journal's records, at most. */
static uint64_t promised(struct log *log)
{
    return log_grow_used(log) + log->journaling.pages * log->page_bytes;
}

/* Where the file may end at most: a log whose budget was cut is longer than its
 * new map. */
static uint64_t end_max(struct log *log)
{
    return larger(log->room.map_bytes, promised(log)) + log->room.reserve_bytes;
}

/* A window within its budget may lie scattered, and grows by a batch before it
 * is trimmed. */
int log_grow_init(struct log *log, struct why *why)
{
    uint64_t bytes =
        log->budget.bytes_max + log->budget.bytes_max / 4 + LOG_BATCH_BYTES_MAX;
    int error;

    log->room.reserve_bytes =
        round_up(RESERVE_BYTES(log->budget.bytes_max), log->page_bytes);
    log->room.map_bytes = round_up(bytes, log->page_bytes);
    log->room.file_bytes = file_bytes_now(log);
    error = probe_map(log, end_max(log));
    if (error != 0) {
        return log_error_map(log, error, why);
    }
    (void)log_grow_prepare(log, FIRST_PAGES);
    return 0;
}

static void allocate(struct log *log, uint64_t end)
{
    if (end > log->room.file_bytes) {
        (void)posix_fallocate(data_fd(log),
                              (off_t)log->room.file_bytes,
                              (off_t)(end - log->room.file_bytes));
        log->room.file_bytes = file_bytes_now(log);
    }
}

/* In steps, since each costs the file system a transaction; when a step does
 * not fit, what is needed may. */
static void extend(struct log *log, uint64_t end)
{
    if (end > log->room.file_bytes) {
        allocate(log, smaller(round_up(end, GROW_STEP_BYTES), end_max(log)));
        allocate(log, end);
    }
}

bool log_grow_prepare(struct log *log, uint64_t pages)
{
    uint64_t used = log_grow_used(log);
    uint64_t wanted = used + pages * log->page_bytes;
    uint64_t room;

    extend(log, smaller(wanted + log->room.reserve_bytes, end_max(log)));
    room = log->room.file_bytes > log->room.reserve_bytes
               ? log->room.file_bytes - log->room.reserve_bytes
               : 0;
    room = smaller(room, log->room.map_bytes);
    if (wanted > room) {
        (void)set_limit(log, room);
    } else if (!set_limit(log, end_max(log))) {
        /* The system may still grant a map that grows in steps. */
        uint64_t ahead = round_up(wanted, GROW_AHEAD_BYTES) + GROW_AHEAD_BYTES;

        (void)set_limit(log, smaller(ahead, room));
    }
    return wanted <= smaller(room, log->room.limit_bytes);
}

bool log_grow_use_reserve(struct log *log)
{
    uint64_t before = log->room.limit_bytes;

    extend(log, smaller(promised(log) + log->room.reserve_bytes, end_max(log)));
    (void)set_limit(log, smaller(log->room.file_bytes, end_max(log)));
    return log->room.limit_bytes > before;
}

bool log_grow_release(struct log *log, uint64_t bytes)
{
    if (log->room.file_bytes < promised(log) + bytes ||
        ftruncate(data_fd(log), (off_t)(log->room.file_bytes - bytes)) != 0) {
        return false;
    }
    log->room.file_bytes -= bytes;
    (void)set_limit(log, smaller(log->room.limit_bytes, log->room.file_bytes));
    return true;
}
