/* SPDX-License-Identifier: Apache-2.0 */
/* The node opens a second environment with a new lock file, and then renames
 * that file to lock.mdb. So lock.mdb always exists and is initialized, a reader
 * that opens meanwhile gets either table, and a failure changes nothing. */
#include "storage/log/log_readers.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/log/log_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Clearing up after readers that were killed, once in so many steps. */
#define READER_CHECK_STEPS 64

/* The name that LMDB gives to the lock file with MDB_NOSUBDIR. */
#define NEW_TABLE_NAME "data.mdb-lock"

/* Enough for the table on a file system with large blocks. */
#define RELEASED_BYTES (UINT64_C(128) << 10)

/* Space at the end of the file that readers may not use up. */
#define SPARE_BYTES (LOG_BATCH_BYTES_MAX / 2)

uint64_t log_readers_oldest(struct log *log)
{
    int dead;

    if (log_grow_oldest_reader(log, getpid()) == UINT64_MAX) {
        return UINT64_MAX;
    }
    (void)mdb_reader_check(log->env, &dead);
    return log_grow_oldest_reader(log, getpid());
}

/* LMDB numbers databases in the order in which they are opened. */
static int open_databases(const struct log *log, MDB_env *env)
{
    MDB_dbi meta;
    MDB_dbi events;
    MDB_txn *txn;
    int error = log_txn_read(env, &txn);

    if (error != 0) {
        return error;
    }
    error = log_meta_open(txn, 0, &meta, &events);
    check(error != 0 || (meta == log->meta && events == log->events));
    return log_txn_end(txn, error);
}

/* The caller closes `*ret`, also after an error. */
static int replace_table(struct log *log, const char *path, MDB_env **ret)
{
    AUTO_FREE char *data = log_directory_path(log, "data.mdb");
    AUTO_FREE char *table = log_directory_path(log, LOG_TABLE_NAME);
    int error;

    (void)unlink(path); /* a crash may have left it */
    error = log_directory_allocate_table(path, LOG_TABLE_BYTES, NULL);
    if (log_error_rc(error) == RC_NO_SPACE &&
        log_grow_release(log, RELEASED_BYTES)) {
        error = log_directory_allocate_table(path, LOG_TABLE_BYTES, NULL);
    }
    if (error == 0) {
        error = log_directory_open_env(data, MDB_NOSUBDIR | log->flags, ret);
    }
    if (error == 0) {
        error = open_databases(log, *ret);
    }
    return error == 0 && rename(path, table) != 0 ? errno : error;
}

static void set_table_fd(struct log *log, int fd)
{
    if (log->readers.table_fd >= 0) {
        close(log->readers.table_fd);
    }
    log->readers.table_fd = fd;
}

static void switch_env(struct log *log, MDB_env *env)
{
    pthread_rwlock_wrlock(&log->map_lock);
    log_read_close(log);
    mdb_env_close(log->env);
    set_table_fd(log, -1);
    log->env = env;
    log_grow_remap(log, log->room.limit_bytes);
    pthread_rwlock_unlock(&log->map_lock);
}

/* LMDB locks two bytes of lock.mdb: the first, so that no process resets the
 * table, and the one at its process ID, to show that its readers are alive.
 * Closing any descriptor of the file releases both locks, and neither stops a
 * second environment of the same process. A lock of an open file description
 * has neither weakness, so one guards the first byte from here on.
 *
 * ENOTSUP: the system has no such locks, or lock.mdb is no longer the table of
 * log->env. */
static int open_second_env(struct log *log, MDB_env **ret)
{
    AUTO_FREE char *path = log_directory_path(log, LOG_TABLE_NAME);
    struct flock in_use = {.l_type = F_RDLCK, .l_len = 1};
    struct flock alive = {.l_type = F_WRLCK, .l_start = getpid(), .l_len = 1};
    struct flock found = alive;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool guarded;
    int error;

    if (fd < 0) {
        return errno == ENOENT ? ENOTSUP : errno;
    }
    guarded = fcntl(fd, F_OFD_GETLK, &found) == 0 && found.l_type != F_UNLCK &&
              fcntl(fd, F_OFD_SETLK, &in_use) == 0;
    set_table_fd(log, fd);
    error =
        guarded ? log_directory_open_env(log->dir, log->flags, ret) : ENOTSUP;
    if (error != 0) {
        mdb_env_close(*ret);
        *ret = NULL;
        (void)fcntl(fd, F_SETLK, &alive);
    }
    return error;
}

/* `env` NULL: open the new one after the old one is closed. Its first
 * transaction locks the process ID again. */
static void replace_env(struct log *log, MDB_env *env)
{
    struct why why;
    int error = 0;

    mdb_env_close(log->env);
    log->env = env;
    if (env == NULL) {
        error = log_directory_open_env(log->dir, log->flags, &log->env);
    }
    error = error != 0 ? error : open_databases(log, log->env);
    if (error != 0) {
        log_error_why(log, error, "cannot reopen the log", &why);
        fprintf(stderr, "weir: %s\n", why.text);
        _exit(EXIT_FAILURE);
    }
    log_grow_remap(log, log->room.limit_bytes);
}

/* A client could take any descriptor that the old environment gives up. */
int log_readers_reopen(struct log *log, struct why *why)
{
    MDB_env *env = NULL;
    bool replaces;
    int error;

    pthread_rwlock_wrlock(&log->map_lock);
    log_read_close(log);
    error = log_watch_is_displaced(log) ? ESTALE : open_second_env(log, &env);
    replaces = error == 0 || error == ENOTSUP || error == ENOMEM;
    if (replaces) {
        replace_env(log, env);
    }
    pthread_rwlock_unlock(&log->map_lock);
    if (!replaces) {
        log_error_why(log, error, "cannot reopen the log", why);
    }
    return replaces ? 0 : RC_AGAIN;
}

/* A failure is reported once, until a detachment succeeds. */
static void report(struct log *log, const char *reason, const struct why *error)
{
    struct log_readers *r = &log->readers;

    if (r->on_detach != NULL && (error == NULL || !r->failing)) {
        r->on_detach(reason, error, r->context);
    }
    r->failing = error != NULL;
}

int log_readers_detach(struct log *log, const char *reason, struct why *why)
{
    AUTO_FREE char *path = log_directory_path(log, NEW_TABLE_NAME);
    MDB_env *env = NULL;
    struct why failure;
    int error;

    check(!log->read_only);
    error =
        log_watch_is_displaced(log) ? ESTALE : replace_table(log, path, &env);
    if (error == 0) {
        switch_env(log, env);
        report(log, reason, NULL);
        return 0;
    }
    mdb_env_close(env);
    if (error != ESTALE) {
        (void)unlink(path);
    }
    log_error_why(log, error, "cannot replace lock.mdb of the log", &failure);
    report(log, reason, &failure);
    return why_set(why, log_error_rc(error), "%s", failure.text);
}

void log_readers_clear_dead(struct log *log)
{
    int dead;

    if (log->budget.pressed ||
        ++log->budget.trim_steps % READER_CHECK_STEPS == 0) {
        (void)mdb_reader_check(log->env, &dead);
    }
}

/* A reader of the last transaction keeps only pages that LMDB keeps anyway. */
bool log_readers_make_room(struct log *log)
{
    MDB_envinfo info;

    mdb_env_info(log->env, &info);
    return log_readers_oldest(log) < info.me_last_txnid &&
           log_readers_detach(log, "the node needs the space", NULL) == 0;
}

void log_readers_watch(struct log *log)
{
    uint64_t before = log->readers.used_bytes;
    uint64_t used = log_grow_used(log);

    log->readers.used_bytes = used;
    if (before > 0 && used > before &&
        used + SPARE_BYTES > log->room.map_bytes) {
        (void)log_readers_make_room(log);
    }
}
