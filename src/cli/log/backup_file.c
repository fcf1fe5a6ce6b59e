/* SPDX-License-Identifier: Apache-2.0 */
/* Read and written by the megabyte. */
#include "src/cli/log/backup_file.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/cli/log/backup_erasures.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define PART_BYTES ((size_t)1 << 20)

struct backup_file {
    const char *path; /* borrowed */
    int fd;
};

static int take(void *file, struct bytes part, struct why *why)
{
    struct backup_file *f = file;

    return file_write_fd(f->fd, part) != 0 ? file_failed(why, "write", f->path)
                                           : 0;
}

static int add_to_sum(void *sum, struct bytes part, struct why *why)
{
    (void)why;
    crypto_hash_sha256_update(sum, part.data, part.len);
    return 0;
}

static int read_all(int from_fd,
                    const char *from,
                    int (*each)(void *context,
                                struct bytes part,
                                struct why *why),
                    void *context,
                    struct why *why)
{
    AUTO_FREE uint8_t *part = alloc_raw(PART_BYTES);

    for (;;) {
        ssize_t n = TEMP_FAILURE_RETRY(read(from_fd, part, PART_BYTES));
        int rc;

        if (n <= 0) {
            return n == 0 ? 0 : file_failed(why, "read", from);
        }
        rc = each(context, bytes_of(part, (size_t)n), why);
        if (rc != 0) {
            return rc;
        }
    }
}

int backup_file_read(const char *path,
                     int (*each)(void *context, struct bytes, struct why *),
                     void *context,
                     struct why *why)
{
    CLEANUP(file_close) int fd = open(path, O_RDONLY | O_CLOEXEC);

    return fd < 0 ? file_failed(why, "open", path)
                  : read_all(fd, path, each, context, why);
}

int backup_file_sum(const char *path,
                    uint8_t ret[BACKUP_FILE_SUM_BYTES],
                    struct why *why)
{
    crypto_hash_sha256_state sum;
    int rc;

    crypto_hash_sha256_init(&sum);
    rc = backup_file_read(path, add_to_sum, &sum, why);
    crypto_hash_sha256_final(&sum, ret);
    return rc;
}

int backup_file_copy(const char *from,
                     const char *path,
                     uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                     struct why *why)
{
    CLEANUP(file_close) int from_fd = open(from, O_RDONLY | O_CLOEXEC);
    struct backup_file f = {.path = path};
    int rc;

    if (from_fd < 0) {
        return file_failed(why, "open", from);
    }
    f.fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (f.fd < 0) {
        return file_failed(why, "make", path);
    }
    rc = read_all(from_fd, from, take, &f, why);
    if (rc == 0 && fsync(f.fd) != 0) {
        rc = file_failed(why, "write", path);
    }
    close(f.fd);
    return rc != 0 ? rc : backup_file_sum(path, ret_sum, why);
}

int backup_file_copy_erasures(const char *dir,
                              const char *path,
                              uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                              struct why *why)
{
    CLEANUP(file_close)
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct backup_file f = {path, fd};
    int rc = fd < 0 ? file_failed(why, "create", path)
                    : backup_erasures_read(dir, take, &f, why);

    if (rc == 0 && fsync(fd) != 0) {
        rc = file_failed(why, "write", path);
    }
    return rc != 0 ? rc : backup_file_sum(path, ret_sum, why);
}
