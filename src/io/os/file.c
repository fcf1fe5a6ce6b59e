/* SPDX-License-Identifier: Apache-2.0 */
/* Written through a temporary file beside the target, then renamed or linked
 * to its name: both put the finished file there in one step. */
#include "src/io/os/file.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define READ_BYTES 4096

static enum rc rc_of(int error)
{
    switch (error) {
    case ENOENT:
    case ENOTDIR:
        return RC_NOT_FOUND;
    case EACCES:
    case EPERM:
    case EROFS:
        return RC_DENIED;
    case ENOSPC:
    case EDQUOT:
        return RC_NO_SPACE;
    case EEXIST:
        return RC_EXISTS;
    default:
        return RC_IO;
    }
}

int file_failed(struct why *why, const char *what, const char *path)
{
    int error = errno;

    return why_set(
        why, rc_of(error), "cannot %s '%s': %s", what, path, strerror(error));
}

void file_close(int *fd)
{
    if (*fd >= 0) {
        close(*fd);
    }
}

static int read_all(int fd,
                    const char *name,
                    struct buffer *ret,
                    struct why *why)
{
    uint8_t some[READ_BYTES];
    ssize_t n;

    do {
        n = TEMP_FAILURE_RETRY(read(fd, some, sizeof(some)));
        buffer_append(ret, bytes_of(some, n > 0 ? (size_t)n : 0));
    } while (!ret->overflowed && n > 0);
    sodium_memzero(some, sizeof(some));
    if (ret->overflowed) {
        return RC_TOO_LARGE;
    }
    return n < 0 ? file_failed(why, "read", name) : 0;
}

static int too_large(struct why *why, const char *name, size_t cap)
{
    return why_set(
        why, RC_TOO_LARGE, "'%s' is larger than %zu bytes", name, cap);
}

int file_read(const char *path, struct buffer *ret, struct why *why)
{
    CLEANUP(file_close) int fd = open(path, O_RDONLY | O_CLOEXEC);
    int rc =
        fd < 0 ? file_failed(why, "open", path) : read_all(fd, path, ret, why);

    return rc == RC_TOO_LARGE ? too_large(why, path, ret->cap) : rc;
}

int file_read_text_fd(int fd,
                      const char *name,
                      struct buffer *ret,
                      struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer saved;
    struct stat found;
    int rc;

    /* A buffer that grows would leave copies of a secret in freed memory. */
    buffer_init(&saved, PLAIN_TEXT_SAVED_BYTES_MAX(ret->cap));
    if (fstat(fd, &found) == 0) {
        (void)buffer_reserve(
            &saved, smaller((size_t)found.st_size + READ_BYTES, saved.cap));
    }
    rc = read_all(fd, name, &saved, why);
    if (rc == 0) {
        rc = plain_text_decode(buffer_view(&saved), ret, why);
    }
    if (rc == RC_UNSUPPORTED) {
        return why_wrap(why, rc, "'%s'", name);
    }
    return rc == RC_TOO_LARGE ? too_large(why, name, ret->cap) : rc;
}

bool file_is_locked(const char *path)
{
    CLEANUP(file_close) int fd = open(path, O_RDONLY | O_CLOEXEC);

    return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
}

int file_read_text(const char *path, struct buffer *ret, struct why *why)
{
    CLEANUP(file_close) int fd = open(path, O_RDONLY | O_CLOEXEC);

    return fd < 0 ? file_failed(why, "open", path)
                  : file_read_text_fd(fd, path, ret, why);
}

int file_write_fd(int fd, struct bytes content)
{
    while (content.len > 0) {
        ssize_t n = TEMP_FAILURE_RETRY(write(fd, content.data, content.len));

        if (n < 0) {
            return -1;
        }
        content = bytes_from(content, (size_t)n);
    }
    return 0;
}

int file_sync_directory(const char *path, struct why *why)
{
    CLEANUP(file_close)
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return fd < 0 || fsync(fd) != 0 ? file_failed(why, "sync", path) : 0;
}

/* Make the file's name itself survive a crash. */
static int sync_name(const char *path, struct why *why)
{
    AUTO_FREE char *copy = alloc_text(path);

    return file_sync_directory(dirname(copy), why);
}

#define TEMPORARY ".tmp-"

int file_draft_open(struct file_draft *d, const char *path, struct why *why)
{
    int len = snprintf(d->path, sizeof(d->path), "%s" TEMPORARY "XXXXXX", path);

    d->fd = -1;
    if (len >= FILE_PATH_BYTES_MAX) {
        return why_set(why, RC_TOO_LARGE, "the path '%s' is too long", path);
    }
    d->fd = mkostemp(d->path, O_CLOEXEC);
    return d->fd < 0 ? file_failed(why, "write", path) : 0;
}

/* `put` gives the finished file its name, in one step. */
static int finish_by(int (*put)(const char *from, const char *to),
                     struct file_draft *d,
                     const char *path,
                     unsigned mode,
                     bool written,
                     struct why *why)
{
    int rc = 0;

    if (!written || fchmod(d->fd, (mode_t)mode) != 0 || fsync(d->fd) != 0) {
        rc = file_failed(why, "write", path);
    }
    file_close(&d->fd);
    d->fd = -1;
    if (rc == 0 && put(d->path, path) != 0) {
        rc = file_failed(why, put == link ? "make" : "write", path);
    }
    unlink(d->path); /* renamed, it is not there any more */
    return rc != 0 ? rc : sync_name(path, why);
}

int file_draft_finish(struct file_draft *d,
                      const char *path,
                      unsigned mode,
                      bool written,
                      struct why *why)
{
    return finish_by(rename, d, path, mode, written, why);
}

static int write_by(int (*put)(const char *from, const char *to),
                    const char *path,
                    unsigned mode,
                    struct bytes content,
                    struct why *why)
{
    struct file_draft d;
    int rc = file_draft_open(&d, path, why);

    if (rc != 0) {
        return rc;
    }
    return finish_by(
        put, &d, path, mode, file_write_fd(d.fd, content) == 0, why);
}

int file_write(const char *path,
               unsigned mode,
               struct bytes content,
               struct why *why)
{
    return write_by(rename, path, mode, content, why);
}

int file_create(const char *path,
                unsigned mode,
                struct bytes content,
                struct why *why)
{
    return write_by(link, path, mode, content, why);
}

int file_remove_temporaries(const char *directory,
                            const char *name,
                            struct why *why)
{
    DIR *dir = opendir(directory);
    char pattern[NAME_MAX + 1];
    const struct dirent *entry;
    int rc = 0;

    if (dir == NULL) {
        return file_failed(why, "read", directory);
    }
    (void)snprintf(pattern, sizeof(pattern), "%s" TEMPORARY "??????", name);
    while (rc == 0 && (entry = readdir(dir)) != NULL) {
        if (fnmatch(pattern, entry->d_name, 0) == 0 &&
            unlinkat(dirfd(dir), entry->d_name, 0) != 0) {
            rc = file_failed(why, "remove a temporary file from", directory);
        }
    }
    closedir(dir);
    return rc;
}

int file_make_directory(const char *path, struct why *why)
{
    struct stat stat_now;

    if (mkdir(path, 0700) == 0) {
        return 0;
    }
    if (errno != EEXIST) {
        return file_failed(why, "create directory", path);
    }
    if (stat(path, &stat_now) != 0) {
        return file_failed(why, "use", path);
    }
    if (!S_ISDIR(stat_now.st_mode)) {
        return why_set(why, RC_EXISTS, "'%s' is not a directory", path);
    }
    return 0;
}

bool file_names_newer_version(struct bytes content,
                              const char *name,
                              uint64_t known)
{
    struct bytes line;
    uint64_t version;

    return bytes_split(&content, '\n', &line) &&
           bytes_starts_with(line, bytes_text(name)) &&
           text_decimal(bytes_from(line, strlen(name)), &version) &&
           version > known;
}

int file_too_new(struct why *why, const char *path)
{
    return why_set(why,
                   RC_UNSUPPORTED,
                   "'%s' has a newer format than this release reads; run the "
                   "release that wrote it. The file was not changed",
                   path);
}

bool file_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

bool file_permits(const char *path, unsigned bits)
{
    struct stat found;

    return stat(path, &found) == 0 && (found.st_mode & bits) != 0;
}

int file_join(const char *directory,
              const char *name,
              char *ret,
              struct why *why)
{
    int len = snprintf(ret, FILE_PATH_BYTES_MAX, "%s/%s", directory, name);

    if (len < 0 || len >= FILE_PATH_BYTES_MAX) {
        return why_set(
            why, RC_TOO_LARGE, "the path '%s/%s' is too long", directory, name);
    }
    return 0;
}
