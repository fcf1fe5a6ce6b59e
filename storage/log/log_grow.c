/* SPDX-License-Identifier: Apache-2.0 */
/* Room on disk: the file is made long enough before LMDB writes to it, so that
 * a full disk is met here, where it harms nothing, and not in a commit.
 *
 *     | used | free | reserve |
 *
 * Appends may use the file up to the reserve; trims, which need a few new pages
 * in order to free many, all of it.
 *
 * The file may exceed bytes_max up to a limit. Halfway between the two, the
 * log begins to split long values (log_split.h), so that it can use every
 * free page. If format 8 would prevent a rollback, a fragmented file grows
 * beyond the limit instead. A log that opens above a lowered bytes_max has
 * the limit for its size at that time, and takes events while it is trimmed. */
#include "base/check.h"
#include "base/larger.h"
#include "storage/log/log_budget.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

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

/* A reader that is further behind keeps the file from exceeding its limit. */
#define STUCK_COMMITS 2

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

static uint64_t pages_of(MDB_txn *txn, MDB_dbi dbi)
{
    MDB_stat stat;

    if (dbi == 0 || mdb_stat(txn, dbi, &stat) != 0) {
        return 0;
    }
    return stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
}

uint64_t log_grow_window(struct log *log, MDB_txn *txn)
{
    return (pages_of(txn, log->events) +
            pages_of(txn, log_split_handle(log->env))) *
           log->page_bytes;
}

bool log_grow_keeps_reserve(struct log *log, MDB_txn *txn)
{
    uint64_t meta_bytes = pages_of(txn, log->meta) * log->page_bytes;
    uint64_t file = log->room.file_bytes;

    /* The budget may have been raised far beyond what the disk can hold. */
    return log_grow_window(log, txn) + meta_bytes +
               smaller(log->room.reserve_bytes, RESERVE_BYTES(file)) <=
           file;
}

/* The used part of the file, if no transaction can begin. */
static uint64_t window_now(struct log *log)
{
    uint64_t window = log_grow_used(log);
    MDB_txn *txn;

    if (log_txn_read(log->env, &txn) == 0) {
        window = log_grow_window(log, txn);
        mdb_txn_abort(txn);
    }
    return window;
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

int log_grow_init(struct log *log, struct why *why)
{
    uint64_t bytes = LOG_MAP_BYTES(log->budget.bytes_max);
    int error;

    log->room.reserve_bytes =
        round_up(RESERVE_BYTES(log->budget.bytes_max), log->page_bytes);
    log->room.map_bytes = round_up(bytes, log->page_bytes);
    log->room.file_bytes = file_bytes_now(log);
    log->room.opened_bytes = window_now(log);
    log->budget.bytes_fit = log->budget.bytes_max;
    log_budget_review(log, promised(log));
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
static void extend(struct log *log, uint64_t end, uint64_t limit)
{
    limit = smaller(limit - limit % log->page_bytes, end_max(log));
    if (end > log->room.file_bytes) {
        allocate(log, smaller(round_up(end, GROW_STEP_BYTES), limit));
        allocate(log, smaller(end, limit));
    }
}

struct reader_search {
    long except_pid;
    uint64_t oldest;
};

/* A line has a process, a thread and a transaction, or "-" for an idle reader.
 * Headings do not begin with a number. */
static int note_reader(const char *line, void *context)
{
    struct reader_search *s = context;
    char *end;
    long pid = strtol(line, &end, 10);
    const char *last = strrchr(line, ' ');

    if (end != line && pid != s->except_pid && last != NULL && last[1] != '-') {
        s->oldest = smaller(s->oldest, (uint64_t)strtoull(last, NULL, 10));
    }
    return 0;
}

uint64_t log_grow_oldest_reader(struct log *log, long except_pid)
{
    struct reader_search s = {.except_pid = except_pid, .oldest = UINT64_MAX};

    (void)mdb_reader_list(log->env, note_reader, &s);
    return s.oldest;
}

/* The lock outlasts the short reads of other threads. */
static bool has_stuck_reader(struct log *log)
{
    MDB_envinfo info;
    uint64_t oldest;

    pthread_rwlock_wrlock(&log->map_lock);
    oldest = log_grow_oldest_reader(log, 0);
    pthread_rwlock_unlock(&log->map_lock);
    mdb_env_info(log->env, &info);
    return oldest != UINT64_MAX && oldest + STUCK_COMMITS < info.me_last_txnid;
}

/* A file may reach its limit although the records leave room in it: its free
 * pages are scattered, or its budget was lowered. The limit then moves, unless
 * a reader holds those pages. Trims need time to reach a lowered budget, so
 * the room is measured from what the log had when it was opened. */
static void raise_limit(struct log *log, uint64_t more)
{
    uint64_t budget = larger(log->budget.bytes_max, log->room.opened_bytes);

    if (!has_stuck_reader(log) &&
        window_now(log) + more + 2 * GROW_STEP_BYTES <= LOG_MAP_BYTES(budget)) {
        log->room.map_bytes =
            round_up(log_grow_used(log) + more, GROW_STEP_BYTES);
    }
}

bool log_grow_prepare(struct log *log, uint64_t pages)
{
    uint64_t used = log_grow_used(log);
    uint64_t wanted = used + pages * log->page_bytes;
    uint64_t room;

    log->room.crowded = wanted > log->room.split_bytes;
    if (wanted > log->room.map_bytes) {
        raise_limit(log, wanted - used);
    }
    if (wanted + log->room.reserve_bytes > log->room.file_bytes) {
        extend(log, wanted + log->room.reserve_bytes, log_budget_file_max(log));
    }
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

    extend(log, promised(log) + log->room.reserve_bytes, UINT64_MAX);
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
