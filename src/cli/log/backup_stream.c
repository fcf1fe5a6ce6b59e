/* SPDX-License-Identifier: Apache-2.0 */
/* No frame is used before its hash is verified. */
#include "src/cli/log/backup_stream.h"

#include "base/check.h"
#include "base/hash.h"
#include "src/cli/log/backup_dir.h"
#include "storage/upkeep/log_build.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <unistd.h>

#define PREFIX "weir backup stream "
#define FIRST_LINE PREFIX "1\n"
#define HEAD_BYTES 5
#define HASH_BYTES 8
#define CONTENT_BYTES_MAX ((size_t)16 << 20)
#define FRAME_BYTES_MAX (HEAD_BYTES + CONTENT_BYTES_MAX + HASH_BYTES)

struct extraction {
    const char *dir;
    char path[FILE_PATH_BYTES_MAX];
    int fd; /* of `path`; -1: no file has begun */
    struct log_build build;
};

void backup_stream_done(struct backup_stream *s)
{
    buffer_wipe(&s->frame);
}

/* The parent process may have made the descriptor non-blocking. */
static bool may_retry(int fd, short events)
{
    struct pollfd wanted = {.fd = fd, .events = events};

    return (errno == EAGAIN && poll(&wanted, 1, -1) > 0) || errno == EINTR;
}

static int write_all(struct bytes rest, struct why *why)
{
    while (rest.len > 0) {
        ssize_t n = write(STDOUT_FILENO, rest.data, rest.len);

        if (n < 0 && !may_retry(STDOUT_FILENO, POLLOUT)) {
            return file_failed(why, "write to", "standard output");
        }
        rest = bytes_from(rest, n < 0 ? 0 : (size_t)n);
    }
    return 0;
}

int backup_stream_begin(struct backup_stream *s, struct why *why)
{
    *s = (struct backup_stream){.frame = {.cap = FRAME_BYTES_MAX}};
    return write_all(bytes_text(FIRST_LINE), why);
}

int backup_stream_write(struct backup_stream *s,
                        uint8_t kind,
                        struct bytes content,
                        struct why *why)
{
    buffer_clear(&s->frame);
    buffer_u8(&s->frame, kind);
    buffer_blob(&s->frame, content);
    s->hash = hash_seeded(buffer_view(&s->frame), s->hash);
    buffer_u64(&s->frame, s->hash);
    check(!s->frame.overflowed);
    return write_all(buffer_view(&s->frame), why);
}

int backup_stream_end(struct backup_stream *s, struct why *why)
{
    int rc = backup_stream_write(s, BACKUP_END, bytes_text(""), why);

    if (rc == 0 && fsync(STDOUT_FILENO) != 0 && errno != EINVAL &&
        errno != EROFS) {
        rc = file_failed(why, "write to", "standard output");
    }
    return rc;
}

/* Append `len` bytes to the frame. RC_CORRUPT: the input has ended. */
static int read_more(struct backup_stream *s, size_t len, struct why *why)
{
    while (len > 0) {
        ssize_t n = read(STDIN_FILENO, buffer_reserve(&s->frame, len), len);

        if (n > 0) {
            buffer_advance(&s->frame, (size_t)n);
            s->offset += (size_t)n;
            len -= (size_t)n;
        } else if (n == 0) {
            return why_set(why,
                           RC_CORRUPT,
                           "the backup on standard input is truncated after "
                           "%" PRIu64 " bytes; use another backup",
                           s->offset);
        } else if (!may_retry(STDIN_FILENO, POLLIN)) {
            return file_failed(why, "read", "standard input");
        }
    }
    return 0;
}

int backup_stream_open(struct backup_stream *s, struct why *why)
{
    int rc;

    *s = (struct backup_stream){.frame = {.cap = FRAME_BYTES_MAX}};
    rc = read_more(s, strlen(FIRST_LINE), why);
    if (rc != 0 || bytes_equal_text(buffer_view(&s->frame), FIRST_LINE)) {
        return rc;
    }
    if (file_names_newer_version(buffer_view(&s->frame), PREFIX, 1)) {
        return file_too_new(why, "standard input");
    }
    return why_set(why,
                   RC_CORRUPT,
                   "standard input is not a backup from 'weir log backup DIR "
                   "-'; if it is compressed, decompress it first");
}

static int damaged(const struct backup_stream *s, struct why *why)
{
    return why_set(why,
                   RC_CORRUPT,
                   "the backup on standard input is damaged after byte "
                   "%" PRIu64 "; use another backup",
                   s->offset - s->frame.len);
}

static int read_frame(struct backup_stream *s,
                      uint8_t *ret_kind,
                      struct bytes *ret_content,
                      struct why *why)
{
    struct bytes rest;
    uint64_t hash;
    uint32_t len;
    int rc;

    buffer_clear(&s->frame);
    rc = read_more(s, HEAD_BYTES, why);
    if (rc != 0) {
        return rc;
    }
    rest = buffer_view(&s->frame);
    if (!bytes_take_u8(&rest, ret_kind) || !bytes_take_u32(&rest, &len) ||
        len > CONTENT_BYTES_MAX) {
        return damaged(s, why);
    }
    rc = read_more(s, len + HASH_BYTES, why);
    if (rc != 0) {
        return rc;
    }
    s->hash = hash_seeded(bytes_of(s->frame.data, HEAD_BYTES + len), s->hash);
    rest = bytes_from(buffer_view(&s->frame), HEAD_BYTES);
    return bytes_take(&rest, len, ret_content) &&
                   bytes_take_u64(&rest, &hash) && hash == s->hash
               ? 0
               : damaged(s, why);
}

static int end_file(struct extraction *x, struct why *why)
{
    int rc = x->fd >= 0 && fsync(x->fd) != 0
                 ? file_failed(why, "write", x->path)
                 : 0;

    file_close(&x->fd);
    x->fd = -1;
    return rc;
}

static int begin_file(struct extraction *x, struct bytes name, struct why *why)
{
    size_t i = 1;
    int rc = end_file(x, why);

    while (i < BACKUP_DIR_FILES &&
           !bytes_equal_text(name, backup_dir_names[i])) {
        i++;
    }
    if (i == BACKUP_DIR_FILES) {
        return file_too_new(why, "standard input");
    }
    rc = rc != 0 ? rc : file_join(x->dir, backup_dir_names[i], x->path, why);
    if (rc != 0) {
        return rc;
    }
    x->fd = open(x->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return x->fd >= 0 ? 0 : file_failed(why, "create", x->path);
}

static int extract_frame(struct extraction *x,
                         uint8_t kind,
                         struct bytes content,
                         struct why *why)
{
    switch (kind) {
    case BACKUP_FILE:
        return begin_file(x, content, why);
    case BACKUP_DATA:
        return file_write_fd(x->fd, content) == 0
                   ? 0
                   : file_failed(why, "write", x->path);
    case LOG_PART_RECORDS:
    case LOG_PART_META:
        return log_build_add(&x->build, kind, content, why);
    case BACKUP_END:
        return end_file(x, why);
    default:
        return file_too_new(why, "standard input");
    }
}

/* A second backup that was appended to the file must not be ignored. */
static int expect_end(struct backup_stream *s, struct why *why)
{
    int rc;

    buffer_clear(&s->frame);
    rc = read_more(s, 1, why);
    if (rc == 0) {
        return why_set(why,
                       RC_CORRUPT,
                       "standard input has more data after the backup, which "
                       "has %" PRIu64 " bytes",
                       s->offset - 1);
    }
    return rc == RC_CORRUPT ? 0 : rc;
}

int backup_stream_extract(struct backup_stream *s,
                          const char *dir,
                          const char *log_path,
                          struct why *why)
{
    struct extraction x = {.dir = dir, .fd = -1};
    uint8_t kind = 0;
    int rc = log_build_begin(&x.build, log_path, why);

    while (rc == 0 && kind != BACKUP_END) {
        struct bytes content = {0};

        rc = read_frame(s, &kind, &content, why);
        rc = rc != 0 ? rc : extract_frame(&x, kind, content, why);
    }
    rc = rc != 0 ? rc : expect_end(s, why);
    rc = rc != 0 ? rc : log_build_sync(&x.build, why);
    file_close(&x.fd);
    log_build_done(&x.build);
    return rc;
}
