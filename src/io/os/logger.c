/* SPDX-License-Identifier: Apache-2.0 */
/* A line is put together on the stack of its thread; what is told to it cannot
 * break it into two. Before logger_init() lines go to standard error. */
#include "src/io/os/logger.h"

#include "base/check.h"
#include "base/input/timestamp.h"
#include "base/printable.h"
#include "src/io/os/clock.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* With its newline; a longer one is cut. Up to PIPE_BUF a write stays whole. */
#define LOGGER_LINE_BYTES_MAX 2048

static const struct {
    enum logger_level level;
    const char *name;
} events[] = {
#define X(id, level, name, text) {LOGGER_##level, name},
    LOGGER_EVENT_MAP(X)
#undef X
};

static const char *const levels[] = {
    [LOGGER_DEBUG] = "debug",
    [LOGGER_INFO] = "info",
    [LOGGER_WARN] = "warn",
    [LOGGER_ERROR] = "error",
};

static atomic_int target = STDERR_FILENO;
static atomic_int least_level = LOGGER_INFO;

void logger_init(int fd, enum logger_level least)
{
    atomic_store(&target, fd);
    atomic_store(&least_level, (int)least);
}

/* Nothing that is told can break the line or reach a terminal's controls; what
 * is too long is cut, between two characters. */
static size_t one_line(const char *text, char ret[LOGGER_LINE_BYTES_MAX])
{
    struct buffer shown;
    size_t len;

    buffer_init(&shown, PRINTABLE_FACTOR * LOGGER_LINE_BYTES_MAX);
    printable_text(bytes_text(text), &shown);
    len = shown.len < LOGGER_LINE_BYTES_MAX ? shown.len
                                            : LOGGER_LINE_BYTES_MAX - 1;
    while (len < shown.len && len > 0 && (shown.data[len] & 0xc0) == 0x80) {
        len--;
    }
    memcpy(ret, shown.data, len);
    ret[len++] = '\n';
    buffer_done(&shown);
    return len;
}

__attribute__((format(printf, 3, 0))) static void write_line(
    enum logger_level level,
    enum logger_event event,
    const char *format,
    va_list arguments)
{
    char line[LOGGER_LINE_BYTES_MAX];
    char shown[LOGGER_LINE_BYTES_MAX];
    char time[TIMESTAMP_TEXT_BYTES_MAX];
    size_t len;

    if ((int)level < atomic_load(&least_level)) {
        return;
    }
    timestamp_print_ms(clock_now().wall_ms, time);
    len = (size_t)snprintf(line,
                           sizeof(line),
                           "%s %s %s ",
                           time,
                           levels[level],
                           events[event].name);
    check(len < sizeof(line) / 2);
    vsnprintf(line + len, sizeof(line) - len, format, arguments);
    len = one_line(line, shown);

    /* Nobody is left to tell when this fails. */
    if (write(atomic_load(&target), shown, len) < 0) {
        return;
    }
}

void logger_line(enum logger_event event, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    write_line(events[event].level, event, format, arguments);
    va_end(arguments);
}

void logger_line_at(enum logger_level level,
                    enum logger_event event,
                    const char *format,
                    ...)
{
    va_list arguments;

    va_start(arguments, format);
    write_line(level, event, format, arguments);
    va_end(arguments);
}
