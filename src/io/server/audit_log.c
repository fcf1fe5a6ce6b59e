/* SPDX-License-Identifier: Apache-2.0 */
/* What a full disk does not take is tried again, from where it ended. */
#include "src/io/server/audit_log.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/io/os/clock.h"
#include "src/io/os/file.h"
#include "src/io/os/logger_flood.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FLUSH_MS 100
#define BYTES_MAX ((size_t)9 << 20)

/* Up to which a line of each cause is taken. */
static const size_t room[] = {
    [SHARD_AUDIT_STRANGER] = 64 << 10,
    [SHARD_AUDIT_CLIENT] = 4 << 20,
    [SHARD_AUDIT_ADMIN] = 8 << 20,
};

/* Standard output or error, if `path` names it; else -1. */
static int find_standard(const char *path)
{
    struct stat named;
    struct stat own;

    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
        if (stat(path, &named) == 0 && fstat(fd, &own) == 0 &&
            named.st_dev == own.st_dev && named.st_ino == own.st_ino) {
            return fd;
        }
    }
    return -1;
}

/* /dev/stdout cannot be opened if it is a socket, as for systemd's journal, or
 * belongs to another user. Opening a file again would give it a second offset,
 * and the node's other output would overwrite audit lines. */
static int open_file(struct audit_log *a, struct why *why)
{
    int flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK;
    int standard = find_standard(a->path);
    int fd = standard >= 0 ? fcntl(standard, F_DUPFD_CLOEXEC, 0)
                           : open(a->path, flags, 0600);

    if (fd < 0) {
        return file_failed(why, "open the audit log", a->path);
    }
    if (a->fd >= 0) {
        close(a->fd);
    }
    a->fd = fd;
    a->shared = standard >= 0;
    return 0;
}

int audit_log_open(struct audit_log *a, const char *path, struct why *why)
{
    *a = (struct audit_log){
        .path = path, .fd = -1, .lock = PTHREAD_MUTEX_INITIALIZER};
    buffer_init(&a->lines, BYTES_MAX);
    buffer_init(&a->unwritten, BYTES_MAX);
    return path != NULL ? open_file(a, why) : 0;
}

static void add(void *context, struct bytes line, enum shard_audit_cause cause)
{
    struct audit_log *a = context;

    pthread_mutex_lock(&a->lock);
    if (a->lines.len < room[cause]) {
        buffer_append(&a->lines, line);
    } else {
        a->lost++;
    }
    pthread_mutex_unlock(&a->lock);
}

struct shard_audit audit_log_view(struct audit_log *a)
{
    return (struct shard_audit){a, a->path != NULL ? add : NULL};
}

static void begin_line(const char *event, struct buffer *out)
{
    char time[TEXT_TIME_LEN];

    text_time(clock_now().wall_ms, time);
    buffer_printf(out,
                  "{\"time\":\"%.*s\",\"event\":\"%s\",",
                  TEXT_TIME_LEN,
                  time,
                  event);
}

void audit_log_note(struct audit_log *a, const char *operation)
{
    CLEANUP(buffer_done) struct buffer line = {.cap = BYTES_MAX};

    if (a->path != NULL) {
        begin_line("administered", &line);
        buffer_printf(&line, "\"operation\":\"%s\"}\n", operation);
        add(a, buffer_view(&line), SHARD_AUDIT_ADMIN);
    }
}

/* Others rely on a shared descriptor to block, so its flags stay. One that is
 * writable takes PIPE_BUF bytes at once; whole lines keep the node's log from
 * landing inside an audit line. */
static ssize_t write_shared(int fd, struct bytes lines)
{
    struct pollfd out = {.fd = fd, .events = POLLOUT};
    size_t len = smaller(lines.len, (size_t)PIPE_BUF);
    const uint8_t *last = memrchr(lines.data, '\n', len);

    if (poll(&out, 1, 0) != 1) {
        errno = EAGAIN;
        return -1;
    }
    return write(
        fd, lines.data, last != NULL ? (size_t)(last - lines.data) + 1 : len);
}

static bool write_out(struct audit_log *a)
{
    struct bytes rest = buffer_view(&a->unwritten);

    while (rest.len > 0) {
        ssize_t n = a->shared ? write_shared(a->fd, rest)
                              : write(a->fd, rest.data, rest.len);

        if (n <= 0) {
            logger_flood(
                LOGGER_FLOOD_AUDIT, 1, "reason=\"%s\"", strerror(errno));
            buffer_consume(&a->unwritten, a->unwritten.len - rest.len);
            return false;
        }
        rest = bytes_from(rest, (size_t)n);
    }
    buffer_done(&a->unwritten);
    return true;
}

static void flush(struct audit_log *a)
{
    uint64_t lost;

    if (!write_out(a)) {
        return;
    }
    pthread_mutex_lock(&a->lock);
    a->unwritten = a->lines;
    buffer_init(&a->lines, BYTES_MAX);
    lost = a->lost;
    a->lost = 0;
    pthread_mutex_unlock(&a->lock);
    if (lost > 0) {
        metrics_add(a->metrics, audit_lines_lost, lost);
        begin_line("lost", &a->unwritten);
        buffer_printf(&a->unwritten, "\"lines\":%" PRIu64 "}\n", lost);
    }
    (void)write_out(a);
}

static void on_timer(uv_timer_t *timer)
{
    flush(timer->data);
}

void audit_log_watch(struct audit_log *a,
                     uv_loop_t *loop,
                     struct metrics *metrics)
{
    a->metrics = metrics;
    check(uv_timer_init(loop, &a->timer) == 0);
    a->timer.data = a;
    if (a->path != NULL) {
        check(uv_timer_start(&a->timer, on_timer, FLUSH_MS, FLUSH_MS) == 0);
    }
}

void audit_log_unwatch(struct audit_log *a)
{
    uv_close((uv_handle_t *)&a->timer, NULL);
}

void audit_log_reopen(struct audit_log *a)
{
    struct why why;

    flush(a);
    if (a->path != NULL && open_file(a, &why) != 0) {
        logger_flood(LOGGER_FLOOD_AUDIT, 1, "reason=\"%s\"", why.text);
    }
}

void audit_log_done(struct audit_log *a)
{
    if (a->fd >= 0) {
        flush(a);
        close(a->fd);
    }
    buffer_done(&a->unwritten);
    buffer_done(&a->lines);
}
