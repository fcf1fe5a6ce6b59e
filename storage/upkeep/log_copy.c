/* SPDX-License-Identifier: Apache-2.0 */
/* LMDB writes the copy to a pipe, so that each part can be looked at, and the
 * copy ended, while it is made. */
#include "storage/upkeep/log_copy.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define PART_BYTES ((size_t)1 << 20)

/* More than the pages of a full journal's records. */
#define FINISH_BYTES (4 * JOURNAL_BYTES_MAX)

struct copier {
    MDB_env *env;
    int fd; /* the pipe's end to write to */
    int error;
};

static void *write_copy(void *context)
{
    struct copier *c = context;

    c->error = mdb_env_copyfd2(c->env, c->fd, MDB_CP_COMPACT);
    close(c->fd);
    return NULL;
}

/* Up to PART_BYTES, fewer only at the end; -1: errno says why. */
static ssize_t read_part(int fd, uint8_t *part)
{
    size_t len = 0;

    while (len < PART_BYTES) {
        ssize_t n = read(fd, part + len, PART_BYTES - len);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return -1;
        }
        if (n == 0) {
            break;
        }
        len += (size_t)n;
    }
    return (ssize_t)len;
}

/* Free bytes on the log's disk. `ret_short`: they are too few for the file to
 * reach its full size. */
static uint64_t disk_room(struct log *log, bool *ret_short)
{
    MDB_envinfo info;
    struct statvfs disk;
    struct stat file;
    uint64_t room;
    int fd;

    *ret_short = false;
    if (mdb_env_get_fd(log->env, &fd) != 0 || fstat(fd, &file) != 0 ||
        fstatvfs(fd, &disk) != 0) {
        return 0;
    }
    mdb_env_info(log->env, &info);
    room = (uint64_t)disk.f_bavail * disk.f_frsize;
    *ret_short = (uint64_t)file.st_size + room < info.me_mapsize;
    return room;
}

static int crowded(const struct log *log, struct why *why)
{
    return why_set(why,
                   RC_NO_SPACE,
                   "copying the log '%s' was aborted because the running node "
                   "would have run out of space; copy to a faster or separate "
                   "disk, or free space on the node's disk",
                   log->dir);
}

static int take_parts(struct log *log,
                      int fd,
                      int (*take)(void *context,
                                  struct bytes part,
                                  struct why *why),
                      void *context,
                      struct why *why)
{
    AUTO_FREE uint8_t *part = alloc_raw(PART_BYTES);
    bool is_short;
    const uint64_t room_before = disk_room(log, &is_short);

    for (;;) {
        ssize_t len = read_part(fd, part);
        int rc;

        if (len < 0) {
            return log_error_why(log, errno, "cannot copy the log", why);
        }
        rc = log_error_detached(log, why);
        if (rc != 0 || len == 0) {
            return rc;
        }
        rc = take(context, bytes_of(part, (size_t)len), why);
        if (rc != 0) {
            return rc;
        }
        if (disk_room(log, &is_short) < room_before / 2 && is_short) {
            return crowded(log, why);
        }
    }
}

int log_copy(struct log *log,
             int (*take)(void *context, struct bytes part, struct why *why),
             void *context,
             struct why *why)
{
    struct copier copier = {.env = log->env};
    pthread_t thread;
    int ends[2];
    int rc;

    check(log->read_only); /* the map's size does not change under the thread */
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return log_error_why(log, errno, "cannot copy the log", why);
    }
    copier.fd = ends[1];
    check(pthread_create(&thread, NULL, write_copy, &copier) == 0);
    rc = take_parts(log, ends[0], take, context, why);
    close(ends[0]); /* ends the other side as well, should it still write */
    pthread_join(thread, NULL);
    if (rc == 0 && copier.error != 0) {
        rc = log_error_why(log, copier.error, "cannot copy the log", why);
    }
    return rc;
}

/* If the copy is of a later generation than the journal that `log` has loaded,
 * it has those events already. While the journal is empty, `meta` may change
 * within a generation, so the copy's state is the newer one then. */
static int finish(struct log *log, MDB_txn *txn)
{
    struct journal_start start;
    uint64_t format;
    MDB_dbi meta;
    MDB_dbi events;
    int error = log_meta_open(txn, 0, &meta, &events);

    if (error != 0) {
        return error;
    }
    /* LMDB numbers databases in the order in which they are opened. */
    check(meta == log->meta && events == log->events);
    if (!log_meta_format(log, txn, &format, &start)) {
        return MDB_INVALID;
    }
    if (start.place == 0) {
        return 0;
    }
    return journal_count(&log->journal) > 0 &&
                   start.generation == log->journal.start.generation
               ? log_flush_put(log, txn, &(struct log_flush){.closes = true})
               : log_meta_save_format(
                     log, txn, format == LOG_FORMAT_ENGINE, NULL);
}

int log_copy_finish(struct log *log, const char *path, struct why *why)
{
    MDB_env *env = NULL;
    MDB_txn *txn;
    struct stat file;
    int error = stat(path, &file) == 0 ? mdb_env_create(&env) : errno;

    if (error == 0) {
        error = mdb_env_set_maxdbs(env, 2);
    }
    if (error == 0) {
        error = mdb_env_set_mapsize(env, (size_t)file.st_size + FINISH_BYTES);
    }
    if (error == 0) {
        error = mdb_env_open(env, path, MDB_NOSUBDIR | MDB_NOLOCK, 0600);
    }
    if (error == 0) {
        error = mdb_txn_begin(env, NULL, 0, &txn);
    }
    if (error == 0) {
        error = log_txn_end(txn, finish(log, txn));
    }
    mdb_env_close(env);
    return error == 0 ? 0
                      : why_set(why,
                                log_error_rc(error),
                                "cannot write '%s': %s",
                                path,
                                mdb_strerror(error));
}

int log_copy_rename(struct log *log, uint64_t origin, struct why *why)
{
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error == 0) {
        error = log_txn_end(txn, log_meta_rename(log, txn, origin));
    }
    if (error == 0) {
        log->reserved = log->reserve_next = 0;
    }
    return error == 0
               ? 0
               : log_error_end(log, error, "cannot write to the log", why);
}
