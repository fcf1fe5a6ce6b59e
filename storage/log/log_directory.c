/* SPDX-License-Identifier: Apache-2.0 */
/* The names of the log's files, and making a new name durable. */
#include "base/alloc.h"
#include "storage/log/log_state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

char *log_directory_path(const struct log *log, const char *name)
{
    size_t size = strlen(log->dir) + strlen(name) + 2;
    char *path = alloc_raw(size);

    snprintf(path, size, "%s/%s", log->dir, name);
    return path;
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
