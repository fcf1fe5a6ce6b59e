/* SPDX-License-Identifier: Apache-2.0 */
/* Bytes count only if the reader is still attached after it has copied them. */
#include "storage/upkeep/log_live.h"

#include "base/check.h"
#include "base/larger.h"
#include "storage/log/log_trap.h"
#include "storage/upkeep/log_build.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

struct attempt {
    struct log_live *live;
    int (*step)(struct log *, MDB_cursor *, void *context);
    void *context;
    MDB_cursor *cursor;
    struct why *why;
    int result;
};

static void close_env(struct log *log)
{
    log_read_close(log);
    mdb_env_close(log->env);
    log->env = NULL;
    if (log->readers.table_fd >= 0) {
        close(log->readers.table_fd);
    }
    log->readers.table_fd = -1;
}

void log_live_init(struct log_live *l, struct log *indexed)
{
    *l = (struct log_live){
        .indexed = indexed, .part = {.cap = SIZE_MAX / 4}, .next = 1};
    close_env(indexed);
}

void log_live_done(struct log_live *l)
{
    log_close(l->log);
    buffer_done(&l->part);
}

struct log *log_live_release(struct log_live *l)
{
    struct log *log = l->log;

    if (log != NULL) {
        close_env(log);
    }
    l->log = NULL;
    return log;
}

static void open_step(void *context)
{
    struct attempt *a = context;
    const struct log_options options = {
        .dir = a->live->indexed->dir, .read_only = true, .skips_scan = true};

    a->result = log_open(&a->live->log, &options, a->why);
}

static int attach(struct log_live *l, struct why *why)
{
    struct attempt a = {.live = l, .why = why};

    while (log_trap_open(l->indexed->dir, open_step, &a) != LOG_TRAP_ATTACHED) {
        log_close(log_live_release(l));
    }
    if (a.result != 0) {
        return a.result;
    }
    check(l->log != NULL);
    if (event_origin_node(l->log->origin) !=
        event_origin_node(l->indexed->origin)) {
        return why_set(why,
                       RC_IO,
                       "the log '%s' was replaced by that of another node "
                       "while it was being copied",
                       l->indexed->dir);
    }
    return 0;
}

static void read_step(void *context)
{
    struct attempt *a = context;

    a->result = a->step(a->live->log, a->cursor, a->context);
}

/* The trap is inside the transaction, so that a crash leaks nothing. */
static int read_trapped(struct log *log, MDB_cursor *cursor, void *context)
{
    struct attempt *a = context;

    a->cursor = cursor;
    return log_trap(log->readers.table_fd, read_step, a) == LOG_TRAP_ATTACHED
               ? a->result
               : ESTALE;
}

/* Opening a cursor reads pages too. */
static void transaction_step(void *context)
{
    struct attempt *a = context;

    a->result = log_read_events(a->live->log, read_trapped, a);
}

int log_live_try(struct log_live *l,
                 int (*step)(struct log *, MDB_cursor *, void *context),
                 void *context,
                 struct why *why)
{
    struct attempt a = {.live = l, .step = step, .context = context};
    int rc = l->log == NULL ? attach(l, why) : 0;

    if (rc != 0) {
        return rc;
    }
    if (log_trap(l->log->readers.table_fd, transaction_step, &a) !=
            LOG_TRAP_ATTACHED ||
        log_directory_is_detached(l->log) || a.result == MDB_MAP_RESIZED) {
        log_close(log_live_release(l));
        return RC_AGAIN;
    }
    return a.result == 0
               ? 0
               : log_error_why(l->log, a.result, "cannot copy the log", why);
}

void log_live_append(struct buffer *part, uint64_t place, MDB_val value)
{
    /* A damaged page may name any length, and reach beyond the file. */
    size_t len = smaller(value.mv_size, LOG_RECORD_BYTES_MAX);

    buffer_u64(part, place);
    buffer_blob(part, bytes_of(value.mv_data, len));
}

static int read_part(struct log *log, MDB_cursor *cursor, void *context)
{
    struct log_live *l = context;
    struct log_walker w = {.log = log, .cursor = cursor, .place = l->next};
    int error = log_read_first(&w);

    while (error == 0 && !w.in_journal && l->part.len < LOG_PART_BYTES) {
        if (w.place < l->next || w.place == UINT64_MAX) {
            return MDB_CORRUPTED;
        }
        log_live_append(&l->part, w.place, w.value);
        l->next = w.place + 1;
        error = log_read_next(&w);
    }
    l->at_end = w.in_journal;
    return error == MDB_NOTFOUND ? 0 : error;
}

int log_live_read(struct log_live *l, struct why *why)
{
    const uint64_t from = l->next;
    int rc;

    do {
        l->next = from;
        buffer_clear(&l->part);
        rc = log_live_try(l, read_part, l, why);
    } while (rc == RC_AGAIN);
    return rc;
}

uint64_t log_live_room(const struct log_live *l, uint64_t *ret_growth)
{
    MDB_envinfo info;
    struct statvfs disk;
    struct stat file;
    int fd;

    *ret_growth = 0;
    if (l->log == NULL || mdb_env_get_fd(l->log->env, &fd) != 0 ||
        fstat(fd, &file) != 0 || fstatvfs(fd, &disk) != 0) {
        return 0;
    }
    mdb_env_info(l->log->env, &info);
    *ret_growth =
        info.me_mapsize - smaller(info.me_mapsize, (uint64_t)file.st_size);
    return (uint64_t)disk.f_bavail * disk.f_frsize;
}
