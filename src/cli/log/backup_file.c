/* SPDX-License-Identifier: Apache-2.0 */
/* Read and written by the megabyte. */
#include "src/cli/log/backup_file.h"

#include "base/alloc.h"
#include "base/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define PART_BYTES ((size_t)1 << 20)

int backup_file_begin(struct backup_file *f, const char *path, struct why *why)
{
    f->path = path;
    f->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    crypto_hash_sha256_init(&f->sum);
    return f->fd < 0 ? file_failed(why, "make", path) : 0;
}

int backup_file_take(void *file, struct bytes part, struct why *why)
{
    struct backup_file *f = file;

    crypto_hash_sha256_update(&f->sum, part.data, part.len);
    return file_write_fd(f->fd, part) != 0 ? file_failed(why, "write", f->path)
                                           : 0;
}

int backup_file_end(struct backup_file *f,
                    int rc,
                    uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                    struct why *why)
{
    if (rc == 0 && fsync(f->fd) != 0) {
        rc = file_failed(why, "write", f->path);
    }
    close(f->fd);
    crypto_hash_sha256_final(&f->sum, ret_sum);
    return rc;
}

static int take_all(struct backup_file *f,
                    int from_fd,
                    const char *from,
                    struct why *why)
{
    AUTO_FREE uint8_t *part = alloc_raw(PART_BYTES);

    for (;;) {
        ssize_t n = read(from_fd, part, PART_BYTES);
        int rc;

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return n == 0 ? 0 : file_failed(why, "read", from);
        }
        rc = backup_file_take(f, bytes_of(part, (size_t)n), why);
        if (rc != 0) {
            return rc;
        }
    }
}

int backup_file_copy(const char *from,
                     const char *path,
                     uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                     struct why *why)
{
    struct backup_file f;
    int fd = open(from, O_RDONLY | O_CLOEXEC);
    int rc = fd < 0 ? file_failed(why, "open", from) : 0;

    if (rc == 0) {
        rc = backup_file_begin(&f, path, why);
    }
    if (rc == 0) {
        rc = backup_file_end(&f, take_all(&f, fd, from, why), ret_sum, why);
    }
    if (fd >= 0) {
        close(fd);
    }
    return rc;
}
