/* SPDX-License-Identifier: Apache-2.0 */
/* The log's files: their names, opening them, and making a new name durable. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define DATABASE_COUNT 4 /* with those of log_repair.c and log_split.c */

char *log_directory_path(const struct log *log, const char *name)
{
    size_t size = strlen(log->dir) + strlen(name) + 2;
    char *path = alloc_raw(size);

    snprintf(path, size, "%s/%s", log->dir, name);
    return path;
}

/* LMDB would create the file, and takes an empty one for new. */
bool log_directory_lacks_log(const struct log *log)
{
    AUTO_FREE char *path = log_directory_path(log, "data.mdb");
    struct stat file;

    return lstat(path, &file) != 0 ? errno == ENOENT : file.st_size == 0;
}

int log_directory_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = fd >= 0 && fsync(fd) == 0 ? 0 : errno;

    if (fd >= 0) {
        close(fd);
    }
    return error;
}

/* LMDB maps its table of readers; a page of it that the disk cannot hold would
 * end the process with a signal. */
int log_directory_allocate_table(const char *path, int bytes, const char *data)
{
    int flags = O_RDWR | O_CREAT | O_CLOEXEC | (data != NULL ? O_EXCL : 0);
    int fd = open(path, flags, 0600);
    struct stat owner;
    int error;

    if (fd < 0) {
        return errno == EEXIST || (data != NULL && errno == EROFS) ? 0 : errno;
    }
    /* ENOSYS: the caller is a node in its sandbox, and keeps the file. */
    error = data != NULL && stat(data, &owner) == 0 && geteuid() == 0 &&
                    owner.st_uid != 0 &&
                    fchown(fd, owner.st_uid, owner.st_gid) != 0 &&
                    errno != ENOSYS
                ? errno
                : posix_fallocate(fd, 0, bytes);
    if (error != 0 && data != NULL) {
        (void)unlink(path);
    }
    close(fd);
    return error;
}

int log_directory_open_env(const char *path, unsigned flags, MDB_env **ret)
{
    int error = mdb_env_create(ret);

    if (error == 0) {
        (void)mdb_env_set_assert(*ret, log_trap_assertion);
        error = mdb_env_set_maxdbs(*ret, DATABASE_COUNT);
    }
    /* LMDB would begin with the largest map that the log has ever had. */
    if (error == 0 && (flags & MDB_RDONLY) == 0) {
        error = mdb_env_set_mapsize(*ret, LOG_BYTES_MIN);
    }
    return error != 0 ? error
                      : mdb_env_open(*ret, path, flags | MDB_NOTLS, 0600);
}

/* The open descriptor keeps a later table from getting the same inode. */
bool log_directory_is_detached(const struct log *log)
{
    AUTO_FREE char *path = NULL;
    struct stat opened;
    struct stat named;

    if (!log->read_only || log->readers.table_fd < 0) {
        return false;
    }
    path = log_directory_path(log, LOG_TABLE_NAME);
    return fstat(log->readers.table_fd, &opened) != 0 ||
           stat(path, &named) != 0 || opened.st_ino != named.st_ino;
}

/* The wipe knows only the pages of LMDB 0.9. Version 0.9.90 is the preview of
 * 1.0, which has another file format. */
int log_directory_check_lmdb(struct why *why)
{
    int major;
    int minor;
    int patch;

    (void)mdb_version(&major, &minor, &patch);
    if (major == 0 && minor == 9 && patch < 90) {
        return 0;
    }
    return why_set(why,
                   RC_UNSUPPORTED,
                   "LMDB %d.%d.%d is not supported: weir cannot wipe erased "
                   "events from its pages; install LMDB 0.9 (before 0.9.90), "
                   "or run the bundle or the container image",
                   major,
                   minor,
                   patch);
}
