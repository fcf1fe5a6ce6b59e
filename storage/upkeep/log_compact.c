/* SPDX-License-Identifier: Apache-2.0 */
/* The old file is opened without LMDB's table of readers, so that a full volume
 * is no obstacle. */
#include "storage/upkeep/log_compact.h"

#include "base/cleanup.h"
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"
#include "storage/log/log_txn.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define DATA_NAME "data.mdb"
#define AWAY_FORMAT "/weir-compact-%016" PRIx64
#define NAME_BYTES_MAX 64

/* From statfs(2). */
#define TMPFS_TYPE 0x01021994U
#define RAMFS_TYPE 0x858458f6U

struct compaction {
    struct log_compact *job;
    int dir_fd;
    int lock_fd;
    int table_fd;
    char data[PATH_MAX + NAME_BYTES_MAX];
    char away[PATH_MAX + NAME_BYTES_MAX]; /* the directory in `via`, or "" */
    bool linked;                          /* data.mdb leads there */
    struct stat file;
    MDB_env *env;
    uint64_t origin;
    uint64_t used_bytes;
    struct why *why;
};

static int failed(const struct compaction *c,
                  int error,
                  const char *what,
                  const char *path)
{
    if (error < 0 || error == EFAULT) { /* from LMDB, which only reads */
        return why_set(c->why, RC_CORRUPT, LOG_TRAP_NO_LOG, c->job->dir);
    }
    return why_set(c->why,
                   error == ENOENT ? RC_NOT_FOUND : log_error_rc(error),
                   "cannot %s '%s': %s",
                   what,
                   path,
                   mdb_strerror(error));
}

static void close_fd(const int *fd)
{
    if (*fd >= 0) {
        close(*fd);
    }
}

/* Give a new file the owner of the log. Returns an errno. */
static int set_owner(const struct compaction *c, int fd)
{
    struct stat now;

    if (fstat(fd, &now) == 0 && now.st_uid == c->file.st_uid &&
        now.st_gid == c->file.st_gid) {
        return 0;
    }
    return fchown(fd, c->file.st_uid, c->file.st_gid) == 0 ? 0 : errno;
}

static int open_lock(const struct compaction *c, const char *name, int *ret_fd)
{
    *ret_fd = openat(c->dir_fd, name, O_RDWR | O_CLOEXEC);
    if (*ret_fd >= 0 || errno != ENOENT) {
        return *ret_fd >= 0 ? 0 : errno;
    }
    *ret_fd =
        openat(c->dir_fd, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return *ret_fd >= 0 ? set_owner(c, *ret_fd) : errno;
}

/* Each user of LMDB has a shared lock on the first byte of its table. */
static int lock(struct compaction *c)
{
    struct flock alone = {.l_type = F_WRLCK, .l_len = 1};
    const char *dir = c->job->dir;
    int error;

    c->dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (c->dir_fd < 0 || stat(c->data, &c->file) != 0) {
        return failed(c, errno, "open the log", c->data);
    }
    error = open_lock(c, "lock", &c->lock_fd);
    if (error == 0 && flock(c->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        error = errno;
    }
    error = error != 0 ? error : open_lock(c, LOG_TABLE_NAME, &c->table_fd);
    if (error == 0 && fcntl(c->table_fd, F_SETLK, &alone) != 0) {
        error = errno;
    }
    if (error == EAGAIN) {
        return why_set(c->why,
                       RC_BUSY,
                       "the log '%s' is in use; stop its node, and wait until "
                       "other 'weir log' commands have ended",
                       dir);
    }
    if (error != 0) {
        return failed(c, error, "lock the log", dir);
    }
    if (ftruncate(c->lock_fd, 0) == 0) { /* for a node's error message */
        (void)dprintf(c->lock_fd, "%d\n", (int)getpid());
    }
    return 0;
}

static int read_origin(struct compaction *c)
{
    struct bytes value;
    MDB_dbi meta;
    MDB_txn *txn;
    int error = log_txn_read(c->env, &txn);

    if (error != 0) {
        return error;
    }
    if (mdb_dbi_open(txn, "meta", 0, &meta) != 0 ||
        !log_txn_get_key(txn, meta, "origin", &value) ||
        !bytes_take_u64(&value, &c->origin)) {
        error = MDB_INVALID;
    }
    mdb_txn_abort(txn);
    return error;
}

static int open_data(struct compaction *c)
{
    MDB_envinfo info;
    MDB_stat pages;
    int error;

    mdb_env_close(c->env);
    c->env = NULL;
    error = log_directory_open_env(
        c->data, MDB_RDONLY | MDB_NOSUBDIR | MDB_NOLOCK, &c->env);
    if (error != 0 || stat(c->data, &c->file) != 0) {
        return failed(c, error != 0 ? error : errno, "open the log", c->data);
    }
    mdb_env_info(c->env, &info);
    mdb_env_stat(c->env, &pages);
    c->used_bytes = (info.me_last_pgno + 1) * pages.ms_psize;
    if ((uint64_t)c->file.st_size < c->used_bytes) {
        return why_set(c->why,
                       RC_CORRUPT,
                       "'%s' is truncated; restore it from a backup",
                       c->data);
    }
    error = read_origin(c);
    return error == 0 ? 0 : failed(c, error, "open the log", c->data);
}

/* Set c->away from a link of an interrupted compaction. Returns 1, or 0 if
 * `name` is no link. */
static int read_link(struct compaction *c, const char *name)
{
    ssize_t len = readlinkat(c->dir_fd, name, c->away, sizeof(c->away) - 1);
    char end[NAME_BYTES_MAX];

    if (len < 0) {
        return errno == EINVAL || errno == ENOENT
                   ? 0
                   : failed(c, errno, "read a link in", c->job->dir);
    }
    (void)snprintf(end, sizeof(end), AWAY_FORMAT "/" DATA_NAME, c->origin);
    if (!bytes_ends_with(bytes_of(c->away, (size_t)len), bytes_text(end))) {
        return why_set(c->why,
                       RC_UNSUPPORTED,
                       "'%s/%s' is a symbolic link; keep the node stopped, and "
                       "compact the directory that has the file",
                       c->job->dir,
                       name);
    }
    c->away[(size_t)len - strlen("/" DATA_NAME)] = '\0';
    return 1;
}

/* Errors are LMDB's, and leave no file. */
static int write_copy(struct compaction *c, int dir_fd, const char *name)
{
    CLEANUP(close_fd) int fd = -1;
    struct stat copy = {0};
    int error;

    (void)unlinkat(dir_fd, name, 0);
    fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    error = fd < 0 ? errno : set_owner(c, fd);
    error = error != 0 ? error : mdb_env_copyfd2(c->env, fd, MDB_CP_COMPACT);
    if (error == 0 && (fchmod(fd, c->file.st_mode & ACCESSPERMS) != 0 ||
                       fsync(fd) != 0 || fstat(fd, &copy) != 0)) {
        error = errno;
    }
    if (error != 0) {
        (void)unlinkat(dir_fd, name, 0);
    }
    c->job->bytes_after = (uint64_t)copy.st_size;
    return error;
}

/* Rename the new file, or the new link, to data.mdb. */
static int replace_data(struct compaction *c, bool is_link)
{
    if (renameat(c->dir_fd, LOG_COMPACT_NAME, c->dir_fd, DATA_NAME) != 0) {
        return failed(c, errno, "replace", c->data);
    }
    c->linked = is_link;
    return fsync(c->dir_fd) == 0 ? 0 : failed(c, errno, "sync", c->job->dir);
}

static bool is_in_memory(const char *path)
{
    struct statfs volume;

    return statfs(path, &volume) == 0 &&
           ((uint32_t)volume.f_type == TMPFS_TYPE ||
            (uint32_t)volume.f_type == RAMFS_TYPE);
}

static int link_away(const struct compaction *c, const char *name)
{
    char target[sizeof(c->away) + NAME_BYTES_MAX];

    /* The link may need a block, and the file's reserve has no data. */
    (void)snprintf(target, sizeof(target), "%s/" DATA_NAME, c->away);
    (void)unlinkat(c->dir_fd, LOG_COMPACT_NAME, 0);
    return truncate(c->data, (off_t)c->used_bytes) == 0 &&
                   symlinkat(target, c->dir_fd, name) == 0 &&
                   fsync(c->dir_fd) == 0
               ? 0
               : failed(c, errno, "create a link in", c->job->dir);
}

/* The file gets a directory of its own. If the volume is missing later, LMDB
 * thus cannot create an empty log at the link's target. */
static int copy_away(struct compaction *c)
{
    CLEANUP(close_fd) int fd = -1;
    char given[PATH_MAX + NAME_BYTES_MAX];
    char via[PATH_MAX];
    int error;
    int rc;

    /* The suffix fails unless it is a directory that can be searched. */
    (void)snprintf(given, sizeof(given), "%s/.", c->job->via);
    if (access(given, W_OK) != 0 || realpath(c->job->via, via) == NULL) {
        return failed(c, errno, "use", c->job->via);
    }
    if (is_in_memory(via) && !is_in_memory(c->job->dir)) {
        return why_set(c->why,
                       RC_UNSUPPORTED,
                       "'%s' is in memory, so a power cut would lose the log; "
                       "use a directory on a disk",
                       c->job->via);
    }
    (void)snprintf(c->away, sizeof(c->away), "%s" AWAY_FORMAT, via, c->origin);
    rc = link_away(c, LOG_VIA_NAME);
    if (rc != 0) {
        return rc;
    }
    if (mkdir(c->away, 0700) != 0 && errno != EEXIST) {
        return failed(c, errno, "create", c->away);
    }
    fd = open(c->away, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    error = fd < 0 ? errno : set_owner(c, fd);
    error = error != 0 ? error : write_copy(c, fd, DATA_NAME);
    error = error != 0 ? error : log_directory_sync(c->away);
    error = error != 0 ? error : log_directory_sync(via);
    return error == 0 ? 0 : failed(c, error, "copy the log to", c->away);
}

/* Returns an errno. A missing parent may be a volume that is not mounted. */
static int remove_copy(const char *away)
{
    CLEANUP(close_fd)
    int fd = open(away, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int via_len = (int)(strlen(away) - strlen(basename(away)));
    char via[PATH_MAX + NAME_BYTES_MAX];

    if ((fd < 0 || unlinkat(fd, DATA_NAME, 0) != 0) && errno != ENOENT) {
        return errno;
    }
    if (fd >= 0 && fsync(fd) != 0) {
        return errno;
    }
    (void)rmdir(away);
    (void)snprintf(via, sizeof(via), "%.*s", via_len, away);
    return access(via, F_OK) == 0 ? 0 : errno;
}

/* The copy goes only when no power cut can bring back data.mdb as a link. */
static int remove_away(const struct compaction *c, struct why *why)
{
    int error = fsync(c->dir_fd) == 0 ? remove_copy(c->away) : errno;

    if (error == 0 &&
        ((unlinkat(c->dir_fd, LOG_VIA_NAME, 0) != 0 && errno != ENOENT) ||
         fsync(c->dir_fd) != 0)) {
        error = errno;
    }
    return error == 0
               ? 0
               : why_set(why,
                         log_error_rc(error),
                         "cannot remove the copy of the log in '%s': %s; "
                         "repeat the command when this is solved, or delete "
                         "'%s/" LOG_VIA_NAME "' if the copy no longer exists",
                         c->away,
                         strerror(error),
                         c->job->dir);
}

/* After an interruption, the other volume has the log or an unused copy. */
static int recover(struct compaction *c)
{
    int rc = read_link(c, DATA_NAME);

    c->linked = rc > 0;
    if (rc != 0) {
        return c->linked ? 0 : rc;
    }
    rc = read_link(c, LOG_VIA_NAME);
    rc = rc > 0 ? remove_away(c, c->why) : rc;
    c->away[0] = '\0';
    return rc;
}

static int move_away(struct compaction *c)
{
    int rc = copy_away(c);

    rc = rc != 0 ? rc : link_away(c, LOG_COMPACT_NAME);
    rc = rc != 0 ? rc : replace_data(c, true);
    if (!c->linked && c->away[0] != '\0') {
        (void)remove_away(c, NULL); /* the first error is reported */
    }
    return rc != 0 ? rc : open_data(c); /* this frees the old file's space */
}

static int compact(struct compaction *c)
{
    int rc = c->job->via != NULL && !c->linked ? move_away(c) : 0;
    int error = rc == 0 ? write_copy(c, c->dir_fd, LOG_COMPACT_NAME) : 0;

    if (error != 0) {
        rc = failed(c, error, "write a compacted log in", c->job->dir);
    }
    rc = rc != 0 ? rc : replace_data(c, false);
    if (rc == 0 && c->away[0] != '\0') {
        rc = remove_away(c, c->why);
    }
    /* A reader that waits for the table has opened the old file. */
    (void)unlinkat(c->dir_fd, LOG_TABLE_NAME, 0);
    if (c->linked) {
        why_wrap(c->why,
                 rc,
                 "the log is now in '%s'; keep that directory, and repeat the "
                 "command when this is solved",
                 c->away);
    }
    return rc;
}

int log_compact(struct log_compact *job, struct why *why)
{
    struct compaction c = {
        .job = job, .dir_fd = -1, .lock_fd = -1, .table_fd = -1, .why = why};
    char owner[sizeof(c.data)];
    char table[sizeof(c.data)];
    int rc;

    (void)snprintf(c.data, sizeof(c.data), "%s/" DATA_NAME, job->dir);
    (void)snprintf(table, sizeof(table), "%s/" LOG_TABLE_NAME, job->dir);
    (void)snprintf(owner, sizeof(owner), "%s/lock", job->dir);
    log_trap_install(job->dir);
    rc = lock(&c);
    rc = rc != 0 ? rc : open_data(&c);
    rc = rc != 0 ? rc : recover(&c);
    job->bytes_before = (uint64_t)c.file.st_size;
    rc = rc != 0 ? rc : compact(&c);
    mdb_env_close(c.env);
    close_fd(&c.table_fd);
    if (c.table_fd >= 0) { /* the volume may be full when the node starts */
        (void)log_directory_allocate_table(table, LOG_TABLE_BYTES, owner);
    }
    close_fd(&c.lock_fd);
    close_fd(&c.dir_fd);
    return rc;
}
