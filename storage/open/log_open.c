/* SPDX-License-Identifier: Apache-2.0 */
/* Opening the log: take the directory, open or make the database and learn who
 * we are. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "storage/log/log_retries.h"
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"
#include "storage/log/log_txn.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* What a new log takes beside its reserve. */
#define ROOM_BYTES (UINT64_C(1) << 20)

/* Such a file is read too soon to be worth opening twice. */
#define SMALL_BYTES (8 << 20)

static int make_dir(const struct log *log, struct why *why)
{
    struct stat found;
    AUTO_FREE char *parent = log_directory_path(log, "..");

    if (mkdir(log->dir, 0700) == 0) {
        (void)log_directory_sync(parent);
        return 0;
    }
    if (errno != EEXIST) {
        int error = errno;

        log_error_why(log, error, "cannot create the log directory", why);
        return error == ENOENT ? RC_NOT_FOUND : (int)log_error_rc(error);
    }
    if (stat(log->dir, &found) != 0 || !S_ISDIR(found.st_mode)) {
        return why_set(why, RC_CORRUPT, "'%s' is not a directory", log->dir);
    }
    return 0;
}

static int lock_failed(const struct log *log, int error, struct why *why)
{
    if (log_error_rc(error) == RC_DENIED) {
        return why_set(why,
                       RC_DENIED,
                       "cannot write to the log directory '%s': %s; fix its "
                       "permissions or use another directory",
                       log->dir,
                       strerror(error));
    }
    return log_error_why(log, error, "cannot lock the log", why);
}

static int busy(const struct log *log, int fd, struct why *why)
{
    char text[24] = "";

    if (flock(fd, LOCK_SH | LOCK_NB) == 0) {
        return why_set(why,
                       RC_BUSY,
                       "the log '%s' is being read through a read-only mount; "
                       "wait until that 'weir log' command has ended",
                       log->dir);
    }
    if (pread(fd, text, sizeof(text) - 1, 0) <= 0) {
        text[0] = '\0';
    }
    return why_set(why,
                   RC_BUSY,
                   "the log '%s' is in use by process %d; stop that process or "
                   "choose another directory",
                   log->dir,
                   atoi(text));
}

/* One weir a directory, for as long as it lives. The number in the file is for
 * people. */
static int take_lock(struct log *log, struct why *why)
{
    AUTO_FREE char *path = log_directory_path(log, "lock");
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0) {
        return lock_failed(log, errno, why);
    }
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        int error = errno;
        int rc = error == EWOULDBLOCK ? busy(log, fd, why)
                                      : lock_failed(log, error, why);

        close(fd);
        return rc;
    }
    log->lock_fd = fd;
    if (ftruncate(fd, 0) == 0) {
        (void)dprintf(fd, "%d\n", (int)getpid());
    }
    return 0;
}

/* A reader that cannot write to LMDB's table of readers goes on without it, and
 * a node would overwrite the pages that it reads. So the two exclude each
 * other. A directory without the lock file has never had a node. */
static int exclude_node(struct log *log, struct why *why)
{
    AUTO_FREE char *readers = log_directory_path(log, LOG_TABLE_NAME);
    AUTO_FREE char *path = log_directory_path(log, "lock");
    struct statvfs disk;

    if ((statvfs(readers, &disk) != 0 && statvfs(log->dir, &disk) != 0) ||
        (disk.f_flag & ST_RDONLY) == 0) {
        return 0;
    }
    log->lock_fd = open(path, O_RDONLY | O_CLOEXEC);
    if (log->lock_fd < 0 ? errno == ENOENT
                         : flock(log->lock_fd, LOCK_SH | LOCK_NB) == 0) {
        return 0;
    }
    if (errno != EWOULDBLOCK) {
        return log_error_why(log, errno, "cannot lock the log", why);
    }
    return why_set(why,
                   RC_BUSY,
                   "cannot read the log '%s' of a running node through a "
                   "read-only mount, because a reader must register in "
                   "lock.mdb; mount the volume writable in this container, or "
                   "stop the node",
                   log->dir);
}

static int no_space(const struct log *log, struct why *why)
{
    return why_set(
        why,
        RC_NO_SPACE,
        "no space for the log '%s': free at least %llu bytes on its disk",
        log->dir,
        (unsigned long long)(log->room.reserve_bytes + ROOM_BYTES));
}

static int hold_readers(const struct log *log, struct why *why)
{
    AUTO_FREE char *path = log_directory_path(log, LOG_TABLE_NAME);
    AUTO_FREE char *unfinished = log_directory_path(log, LOG_COMPACT_NAME);
    AUTO_FREE char *via = log_directory_path(log, LOG_VIA_NAME);
    struct stat link;
    int error;

    if (lstat(via, &link) == 0 && S_ISLNK(link.st_mode)) {
        return why_set(why,
                       RC_BUSY,
                       "a compaction of the log '%s' was interrupted, and may "
                       "have left a copy on another volume; repeat 'weir log "
                       "compact'",
                       log->dir);
    }
    (void)unlink(unfinished); /* it takes space, and no erasure reaches it */
    error = log_directory_allocate_table(path, LOG_TABLE_BYTES, NULL);
    if (error == 0) {
        return 0;
    }
    return log_error_rc(error) == RC_NO_SPACE ? no_space(log, why)
                                              : lock_failed(log, error, why);
}

static int open_failed(const struct log *log, int error, struct why *why)
{
    AUTO_FREE char *data = log_directory_path(log, "data.mdb");
    struct stat file;

    if (lstat(data, &file) == 0 && S_ISLNK(file.st_mode)) {
        return why_set(why,
                       log_error_rc(error),
                       "cannot open the symbolic link '%s': %s; if 'weir log "
                       "compact' was interrupted, run it again",
                       data,
                       mdb_strerror(error));
    }
    if (log->read_only && log_directory_lacks_log(log)) {
        return why_set(why, RC_NOT_FOUND, "there is no log in '%s'", log->dir);
    }
    if (error == ENOMEM) {
        return log_error_map(log, error, why);
    }
    if (log_error_rc(error) == RC_NO_SPACE) {
        return no_space(log, why);
    }
    if (log_error_rc(error) == RC_CORRUPT) {
        return why_set(why,
                       RC_CORRUPT,
                       "'%s/data.mdb' is not a log (%s); repeat an interrupted "
                       "restore, or " LOG_TRAP_REMEDY,
                       log->dir,
                       mdb_strerror(error));
    }
    return log_error_why(log, error, "cannot open the log", why);
}

/* A reader opens the table before LMDB does, so that it notices every later
 * replacement. Closing the descriptor would release LMDB's locks, so it stays
 * open. A read-only mount may have no table, but then it has no node either. */
static int open_table(struct log *log)
{
    AUTO_FREE char *data = log_directory_path(log, "data.mdb");
    AUTO_FREE char *path = log_directory_path(log, LOG_TABLE_NAME);
    int error = access(data, R_OK) != 0
                    ? errno
                    : log_directory_allocate_table(path, LOG_TABLE_BYTES, data);

    if (error != 0) {
        return error;
    }
    log->readers.table_fd = open(path, O_RDONLY | O_CLOEXEC);
    return log->readers.table_fd >= 0 || errno == ENOENT ||
                   log_error_rc(errno) == RC_DENIED
               ? 0
               : errno;
}

/* LMDB would run past the end of a file that was cut short, and die of it. */
static int measure(struct log *log, struct why *why)
{
    MDB_stat stat;
    struct stat file;
    uint64_t used;
    int fd;

    mdb_env_stat(log->env, &stat);
    log->page_bytes = stat.ms_psize;
    used = log_grow_used(log);
    if (mdb_env_get_fd(log->env, &fd) != 0 || fstat(fd, &file) != 0) {
        return log_error_why(log, errno, "cannot open the log", why);
    }
    if ((uint64_t)file.st_size < used) {
        return why_set(why,
                       RC_CORRUPT,
                       "'%s/data.mdb' is truncated: it has %lld of %llu bytes; "
                       "restore it from a backup, or use another directory",
                       log->dir,
                       (long long)file.st_size,
                       (unsigned long long)used);
    }
    return 0;
}

static int open_env(struct log *log, struct why *why)
{
    AUTO_FREE char *data = log_directory_path(log, "data.mdb");
    int error = log->read_only ? open_table(log) : 0;
    struct stat file;

    /* A large log keeps the kernel's read-ahead until log_scan() ends. */
    if (stat(data, &file) == 0 && file.st_size > SMALL_BYTES) {
        log->flags &= ~(unsigned)MDB_NORDAHEAD;
    }
    if (error == 0) {
        error = log_directory_open_env(log->dir, log->flags, &log->env);
    }
    return error == 0 ? measure(log, why) : open_failed(log, error, why);
}

/* Identity and databases come in one transaction: a log has all of it, or is
 * empty and will be made again. */
static int create(struct log *log, uint64_t new_origin, struct why *why)
{
    MDB_txn *txn;
    int error = mdb_txn_begin(log->env, NULL, 0, &txn);

    if (error != 0) {
        return log_error_why(log, error, "cannot create the log", why);
    }
    error = log_meta_open(txn, MDB_CREATE, &log->meta, &log->events);
    if (error == 0) {
        error = log_meta_create(log, txn, new_origin);
    }
    error = log_txn_end(txn, error);
    if (error != 0) {
        return log_error_rc(error) == RC_NO_SPACE
                   ? no_space(log, why)
                   : log_error_why(log, error, "cannot create the log", why);
    }
    (void)log_directory_sync(log->dir);
    return 0;
}

/* Databases are opened for good by a commit, also one that only read. */
static int load(struct log *log, bool *ret_empty, struct why *why)
{
    MDB_stat stat;
    MDB_txn *txn;
    int rc;
    int journal_error = log_journal_load(log);
    int error = log_txn_read(log->env, &txn);

    /* LMDB locks the byte of lock.mdb that has the number of the process. */
    if (error == EAGAIN) {
        return why_set(why,
                       RC_EXISTS,
                       "the log '%s' is in use by a process in another "
                       "container (PID namespace) that also has the ID %d; try "
                       "again when that process has ended",
                       log->dir,
                       (int)getpid());
    }
    if (error != 0) {
        return log_error_why(log, error, "cannot open the log", why);
    }
    error = log_meta_open(txn, 0, &log->meta, &log->events);
    if (error == 0) {
        rc = log_meta_load(log, txn, why);
        error = mdb_txn_commit(txn);
        *ret_empty = false;
        if (rc == 0 && error != 0) {
            rc = log_error_why(log, error, "cannot open the log", why);
        }
        return rc != 0 ? rc : log_journal_recover(log, journal_error, why);
    }
    mdb_txn_abort(txn);
    mdb_env_stat(log->env, &stat);
    if (error == MDB_NOTFOUND && stat.ms_entries == 0) {
        *ret_empty = true;
        return 0;
    }
    if (error == MDB_NOTFOUND || error == MDB_INCOMPATIBLE) {
        return why_set(why, RC_CORRUPT, LOG_TRAP_NO_LOG, log->dir);
    }
    return log_error_why(log, error, "cannot open the log", why);
}

static struct log *new_log(const struct log_options *options)
{
    struct log *log = alloc_zero(sizeof(*log));
    pthread_rwlockattr_t attr;

    log->dir = alloc_text(options->dir);
    log->read_only = options->read_only;
    log->flags = options->read_only ? MDB_RDONLY : MDB_NORDAHEAD;
    log->format.opened = LOG_FORMAT_VERSION;
    log->lock_fd = -1;
    log->readers = (struct log_readers){.on_detach = options->on_detach,
                                        .context = options->context,
                                        .table_fd = -1};
    log->visible.all = true;
    log->budget.trim_floor = UINT64_MAX;
    log->index = index_new(options->index_seed);
    log->keys.seed = options->index_seed;
    log->keys.retries_fd = -1;
    buffer_init(&log->keys.shared_hashes, SIZE_MAX / 4);
    log_window_init(log, options);
    journal_init(&log->journal);
    pthread_mutex_init(&log->keys.lock, NULL);
    pthread_mutex_init(&log->known_lock, NULL);

    /* Readers follow one another without a pause; a writer must not starve. */
    pthread_rwlockattr_init(&attr);
    pthread_rwlockattr_setkind_np(&attr,
                                  PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
    pthread_rwlock_init(&log->map_lock, &attr);
    pthread_rwlockattr_destroy(&attr);
    return log;
}

static int open_beside(struct log *log,
                       const struct log_options *options,
                       struct why *why)
{
    bool empty = false;
    int rc = exclude_node(log, why);

    if (rc == 0) {
        rc = open_env(log, why);
    }
    if (rc == 0) {
        rc = load(log, &empty, why);
    }
    if (rc == 0 && empty) {
        rc = why_set(why, RC_NOT_FOUND, "there is no log in '%s'", log->dir);
    }
    return rc != 0 || options->skips_scan ? rc : log_scan(log, options, why);
}

static int open_owned(struct log *log,
                      const struct log_options *options,
                      struct why *why)
{
    bool empty = false;
    bool unchecked = options->on_found != NULL;
    int dead;
    int rc = make_dir(log, why);

    if (rc == 0) {
        rc = take_lock(log, why);
    }
    if (rc == 0) {
        rc = hold_readers(log, why);
    }
    if (rc == 0 && unchecked && log_directory_lacks_log(log)) {
        rc = options->on_found(NULL, options->context, why);
        unchecked = false;
    }
    if (rc == 0) {
        rc = open_env(log, why);
    }
    if (rc == 0) {
        rc = load(log, &empty, why);
    }
    if (rc == 0 && unchecked) {
        rc = options->on_found(empty ? NULL : log, options->context, why);
    }
    if (rc != 0) {
        return rc;
    }
    (void)mdb_reader_check(log->env, &dead);
    rc = log_grow_init(log, why);
    if (rc != 0) {
        return rc;
    }
    if (empty) {
        rc = create(log, options->new_origin, why);
    } else if (log->format.opened < LOG_FORMAT_VERSION &&
               options->on_migration != NULL) {
        options->on_migration(log->format.opened, options->context);
    }
    log_retries_open(log);
    return rc != 0 ? rc : log_scan(log, options, why);
}

/* What a crash has left in the journal goes to LMDB, and an older log gets the
 * current format. A full disk is no reason not to start: the events stay
 * readable, and the next append tries again. */
static int close_journal(struct log *log, struct why *why)
{
    int error = log_flush_close(log);

    return error == 0 ||
                   log_error_end(log, error, "cannot open the log", why) ==
                       RC_NO_SPACE
               ? 0
               : RC_IO;
}

int log_open(struct log **ret,
             const struct log_options *options,
             struct why *why)
{
    struct log *log;
    int rc = log_directory_check_lmdb(why);

    if (rc != 0) {
        return rc;
    }
    if (!options->read_only && options->bytes_max < LOG_BYTES_MIN) {
        return why_set(
            why,
            RC_MALFORMED,
            "the log size of %llu bytes is below the minimum of %llu",
            (unsigned long long)options->bytes_max,
            (unsigned long long)LOG_BYTES_MIN);
    }
    log = new_log(options);
    rc = options->read_only ? open_beside(log, options, why)
                            : open_owned(log, options, why);
    if (rc == 0) {
        rc = log_migrate(log, why);
    }
    if (rc == 0 && !options->read_only) {
        rc = close_journal(log, why);
    }
    if (log_error_detached(log, why) != 0) {
        rc = RC_IO; /* this also explains any other error */
    }
    if (rc != 0) {
        log_close(log);
        return rc;
    }
    *ret = log;
    return 0;
}
