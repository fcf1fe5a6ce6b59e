/* SPDX-License-Identifier: Apache-2.0 */
/* Log lines for operators: `2026-01-31T12:00:00.000Z level event key=value`.
 * One line an occurrence, written by the program floor only; the cores count
 * or report instead. Never a secret, never a payload.
 *
 * Thread safe: a line leaves in one write. What could break it or move a
 * terminal's cursor is written out (base/printable.h), so names that strangers
 * chose may stand in it; what is over 2 KB is cut.
 *
 * With LOGGER_JSON a line is an object with "time", "level", "event" and one
 * member for each key=value of the format, so no key may have one of those
 * names. A decimal conversion is a number, and a literal yes or no a boolean. A
 * "%s" without a key adds optional fields, which must not hold users' text. */
#ifndef IO_OS_LOGGER_H
#define IO_OS_LOGGER_H

#include "src/io/os/logger_events.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>

enum logger_level {
    LOGGER_DEBUG,
    LOGGER_INFO,
    LOGGER_WARN,
    LOGGER_ERROR,
};

/* Where lines go, and from which level on: until it is called, to standard
 * error from LOGGER_INFO on. `fd` stays the caller's. */
void logger_init(int fd, enum logger_level least);

enum logger_format {
    LOGGER_TEXT, /* until logger_use() says otherwise */
    LOGGER_JSON,
};

void logger_use(enum logger_format format);
bool logger_writes_json(void);

enum logger_event {
#define X(id, level, name, text) LOGGER_##id,
    LOGGER_EVENT_MAP(X)
#undef X
};

/* Write a line at the event's own level. `format` makes the key=value rest;
 * what has spaces stands in quotes there: reason="...". */
void logger_line(enum logger_event event, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same at another level, such as the end of what was a warning. */
void logger_line_at(enum logger_level level,
                    enum logger_event event,
                    const char *format,
                    ...) __attribute__((format(printf, 3, 4)));

/* As logger_line(), with a last field times=, unless that is 0. */
void logger_line_counted(enum logger_event event,
                         uint64_t times,
                         const char *format,
                         va_list arguments)
    __attribute__((format(printf, 3, 0)));

#endif
