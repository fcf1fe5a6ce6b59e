/* SPDX-License-Identifier: Apache-2.0 */
/* The replacements get their names by assembler labels, because the C library's
 * headers rename or inline some of the originals. */
#include "tests/sim/cluster_volume.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define DESCRIPTORS_MAX 1024

#define REPLACES(name, function)                             \
    extern __typeof__(function) volume_##name __asm__(#name) \
        __attribute__((alias(#function)))

static const char *const paths[VOLUME_FILES] = {VOLUME_DIR "/data.mdb",
                                                VOLUME_DIR "/journal",
                                                VOLUME_DIR "/retries",
                                                VOLUME_DIR "/lock.mdb",
                                                VOLUME_DIR "/lock"};

static struct volume *mounted;
static enum disk_fault *mounted_fault = &(enum disk_fault){DISK_GOOD};
static bool syncs_writes[DESCRIPTORS_MAX]; /* it was opened with O_DSYNC */

void volume_mount(struct volume *v, enum disk_fault *fault)
{
    mounted = v;
    mounted_fault = fault;
}

static int create_file(void)
{
    int fd = memfd_create("weir_sim", MFD_CLOEXEC);

    check(fd >= 0);
    return fd > 0 ? fd : dup(fd);
}

static void remove_file(int *file)
{
    check(*file == 0 || close(*file) == 0);
    *file = 0;
}

void volume_done(struct volume *v)
{
    for (size_t i = 0; i < VOLUME_FILES; i++) {
        remove_file(&v->fds[i]);
    }
}

size_t volume_replace_in(uint8_t *data,
                         size_t len,
                         struct bytes old,
                         const uint8_t *with)
{
    size_t count = 0;

    for (uint8_t *at = data;
         (at = memmem(at, len - (size_t)(at - data), old.data, old.len)) !=
         NULL;
         at += old.len, count++) {
        memcpy(at, with, old.len);
    }
    return count;
}

/* Most of a file is holes, which this skips. `old` may be empty. */
static size_t transfer(int to, int from, struct bytes old, const uint8_t *with)
{
    size_t count = 0;

    for (off_t at = 0; (at = lseek(from, at, SEEK_DATA)) >= 0;) {
        off_t len = lseek(from, at, SEEK_HOLE) - at;
        AUTO_FREE uint8_t *data = alloc_raw((size_t)len);

        check(pread(from, data, (size_t)len, at) == len);
        if (old.len > 0) {
            count += volume_replace_in(data, (size_t)len, old, with);
        }
        check(syscall(SYS_pwrite64, to, data, len, at) == len);
        at += len;
    }
    return count;
}

void volume_copy(struct volume *to, const struct volume *from)
{
    *to = (struct volume){0};
    for (size_t i = 0; i < VOLUME_FILES; i++) {
        if (from->fds[i] != 0) {
            to->fds[i] = create_file();
            check(ftruncate(to->fds[i], lseek(from->fds[i], 0, SEEK_END)) == 0);
            (void)transfer(to->fds[i], from->fds[i], bytes_of(NULL, 0), NULL);
        }
    }
}

size_t volume_replace(struct volume *v, struct bytes old, const uint8_t *with)
{
    size_t count = 0;

    for (size_t i = 0; i < VOLUME_FILES; i++) {
        count += v->fds[i] != 0 ? transfer(v->fds[i], v->fds[i], old, with) : 0;
    }
    return count;
}

/* NULL: the path is not on the volume. */
static int *find_file(const char *path)
{
    for (size_t i = 0; mounted != NULL && i < VOLUME_FILES; i++) {
        if (strcmp(path, paths[i]) == 0) {
            return &mounted->fds[i];
        }
    }
    return NULL;
}

static int fail(int error)
{
    errno = error;
    return -1;
}

static int open_file(const char *path, int flags, mode_t mode)
{
    int *file = find_file(path);
    char name[sizeof(VOLUME_DIR) + 16];
    int fd;

    if (file == NULL) {
        return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
    }
    if (*file == 0 ? (flags & O_CREAT) == 0 : (flags & O_EXCL) != 0) {
        return fail(*file == 0 ? ENOENT : EEXIST);
    }
    *file = *file != 0 ? *file : create_file();
    snprintf(name, sizeof(name), VOLUME_DIR "/%d", *file);
    fd = (int)syscall(SYS_openat, AT_FDCWD, name, flags & ~O_EXCL, mode);
    check(fd >= 0 && fd < DESCRIPTORS_MAX);
    syncs_writes[fd] = (flags & O_DSYNC) != 0;
    return fd;
}

static int unlink_file(const char *path)
{
    int *file = find_file(path);

    if (file == NULL) {
        return unlinkat(AT_FDCWD, path, 0);
    }
    remove_file(file);
    return 0;
}

static int write_error(void)
{
    if (*mounted_fault == DISK_FULL) {
        return ENOSPC;
    }
    return *mounted_fault == DISK_FAILS_BEFORE ? EIO : 0;
}

/* After a failure, LMDB must not succeed in taking its commit back. */
static int sync_file(int fd)
{
    (void)fd;
    if (*mounted_fault == DISK_FAILS_AFTER && mounted->good_syncs-- == 0) {
        *mounted_fault = DISK_FAILS_BEFORE;
    }
    return *mounted_fault == DISK_FAILS_BEFORE ? fail(EIO) : 0;
}

static ssize_t write_at(int fd, const void *data, size_t len, off_t at)
{
    if (write_error() != 0) {
        return fail(write_error());
    }
    ssize_t written = syscall(SYS_pwrite64, fd, data, len, at);

    return syncs_writes[fd] && sync_file(fd) != 0 ? -1 : written;
}

static ssize_t write_parts(int fd, const struct iovec *parts, int count)
{
    return write_error() != 0 ? fail(write_error())
                              : syscall(SYS_writev, fd, parts, count);
}

/* The file stays sparse, because the log never uses most of its reserve. */
static int allocate(int fd, off_t from, off_t len)
{
    if (write_error() == 0 && lseek(fd, 0, SEEK_END) < from + len) {
        check(ftruncate(fd, from + len) == 0);
    }
    return write_error();
}

/* The volume reports no size, so a run does not depend on free memory. */
static int measure(int fd, struct statvfs *ret)
{
    (void)fd;
    *ret = (struct statvfs){0};
    return 0;
}

REPLACES(open, open_file);
REPLACES(open64, open_file);
REPLACES(__open_2, open_file); /* in fortified builds */
REPLACES(__open64_2, open_file);
REPLACES(unlink, unlink_file);
REPLACES(fsync, sync_file);
REPLACES(fdatasync, sync_file);
REPLACES(pwrite, write_at);
REPLACES(pwrite64, write_at);
REPLACES(writev, write_parts);
REPLACES(posix_fallocate, allocate);
REPLACES(posix_fallocate64, allocate);
REPLACES(fstatvfs, measure);
REPLACES(fstatvfs64, measure);
