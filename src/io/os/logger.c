/* SPDX-License-Identifier: Apache-2.0 */
/* A line is put together on the stack of its thread; what is told to it cannot
 * break it into two. Before logger_init() lines go to standard error. */
#include "src/io/os/logger.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/io/os/clock.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* With its newline; a longer one is cut. Up to PIPE_BUF a write stays whole. */
#define LOGGER_LINE_BYTES_MAX 2048

/* Of the fields before times=, so that the count is never cut off. */
#define COUNTED_BYTES_MAX 1024

/* A JSON line stays below PIPE_BUF by cutting its longest values. */
#define JSON_LINE_BYTES_MAX 4096
#define JSON_VALUE_BYTES_MAX 2048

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
static atomic_int line_format = LOGGER_TEXT;

struct logger_entry {
    enum logger_level level;
    enum logger_event event;
    uint64_t times; /* 0: the line has no count */
    char time[TIMESTAMP_TEXT_BYTES_MAX];
};

/* A JSON line while it is written. */
struct logger_json {
    struct buffer out;
    const struct logger_entry *entry;
    size_t value_bytes_max;
    bool truncated;
};

void logger_init(int fd, enum logger_level least)
{
    atomic_store(&target, fd);
    atomic_store(&least_level, (int)least);
}

void logger_use(enum logger_format format)
{
    atomic_store(&line_format, (int)format);
}

bool logger_writes_json(void)
{
    return atomic_load(&line_format) == LOGGER_JSON;
}

static void put(struct bytes line)
{
    /* Nobody is left to tell when this fails. */
    if (write(atomic_load(&target), line.data, line.len) < 0) {
        return;
    }
}

/* Nothing that is told can break the line or reach a terminal's controls; what
 * is too long is cut, between two characters. */
static size_t one_line(const char *text, char ret[LOGGER_LINE_BYTES_MAX])
{
    CLEANUP(buffer_done)
    struct buffer shown = {.cap = PRINTABLE_FACTOR * LOGGER_LINE_BYTES_MAX};
    size_t len;

    printable_text(bytes_text(text), &shown);
    len = smaller(shown.len, LOGGER_LINE_BYTES_MAX - 1);
    while (len < shown.len && len > 0 && (shown.data[len] & 0xc0) == 0x80) {
        len--;
    }
    memcpy(ret, shown.data, len);
    ret[len++] = '\n';
    return len;
}

__attribute__((format(printf, 2, 0))) static void write_text(
    const struct logger_entry *e, const char *format, va_list arguments)
{
    char line[LOGGER_LINE_BYTES_MAX];
    char shown[LOGGER_LINE_BYTES_MAX];
    size_t len = (size_t)snprintf(line,
                                  sizeof(line),
                                  "%s %s %s ",
                                  e->time,
                                  levels[e->level],
                                  events[e->event].name);

    check(len < sizeof(line) / 4);
    vsnprintf(line + len,
              e->times > 0 ? COUNTED_BYTES_MAX : sizeof(line) - len,
              format,
              arguments);
    if (e->times > 0) {
        len = strlen(line);
        (void)snprintf(
            line + len, sizeof(line) - len, " times=%" PRIu64, e->times);
    }
    put(bytes_of(shown, one_line(line, shown)));
}

/* The text that the first `len` bytes of `format` make, for free(). They end
 * between two conversions, so they use the first few arguments. The compiler
 * has checked the whole format at the caller of logger_line(). */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
#pragma GCC diagnostic ignored "-Wmissing-format-attribute"
static char *expand(const char *format, size_t len, va_list arguments)
{
    AUTO_FREE char *start = texts_string(bytes_of(format, len));
    va_list copy;
    char *text;
    int printed;

    va_copy(copy, arguments);
    printed = vasprintf(&text, start, copy);
    va_end(copy);
    check(printed >= 0);
    return text;
}
#pragma GCC diagnostic pop

/* The length of "key=" at `at`, or 0. */
static size_t key_len(const char *at)
{
    size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789_.");

    return len > 0 && at[len] == '=' ? len + 1 : 0;
}

/* The length of the conversion at `at`, which is a '%'. */
static size_t conversion_len(const char *at)
{
    return 2 + strspn(at + 1, "0123456789.*-+#lzhjt");
}

/* Whether a value of a format ends at `at`: before another field, or before a
 * "%s" that adds some. */
static bool ends_value(const char *at)
{
    return *at == '\0' || strncmp(at, "%s", 2) == 0 ||
           (*at == ' ' && key_len(at + 1) > 0);
}

/* The length of the value at `at` in a format, with its quotes. */
static size_t value_len(const char *at)
{
    bool quoted = at[0] == '"';
    size_t len = 0;

    while (at[len] != '\0') {
        bool converts = at[len] == '%';
        bool closes = at[len] == '"' && len > 0;

        len += converts ? conversion_len(at + len) : 1;
        if (quoted ? closes && ends_value(at + len)
                   : (converts || at[len] != '%') && ends_value(at + len)) {
            break;
        }
    }
    return len;
}

/* The format decides a value's type, so that a field has the same type in every
 * line: a node ID or a name may consist of digits. */
static bool is_number(struct bytes pattern)
{
    const char *at = (const char *)pattern.data;
    uint64_t number;

    return text_decimal(pattern, &number) ||
           (pattern.len > 1 && at[0] == '%' &&
            strspn(at + 1, "lzhjt") == pattern.len - 2 &&
            strchr("diu", at[pattern.len - 1]) != NULL);
}

static void add_string(struct logger_json *j, struct bytes value)
{
    CLEANUP(buffer_done) struct buffer quoted = {.cap = SIZE_MAX / 4};
    size_t len = smaller(value.len, j->value_bytes_max);

    for (int i = 0; i < 3 && len > 0 && len < value.len &&
                    (value.data[len] & 0xc0) == 0x80;
         i++) {
        len--;
    }
    j->truncated |= len < value.len;
    json_value_quote(bytes_of(value.data, len), &quoted);
    printable_json(buffer_view(&quoted), &j->out);
}

/* `value` is what `pattern`, a part of the format, has become. */
static void add_field(struct logger_json *j,
                      struct bytes key,
                      struct bytes pattern,
                      struct bytes value)
{
    AUTO_FREE char *decoded = NULL;

    json_edit_name(&j->out, key);
    if (is_number(pattern)) {
        buffer_append(&j->out, value);
    } else if (bytes_equal_text(pattern, "yes") ||
               bytes_equal_text(pattern, "no")) {
        buffer_text(&j->out, pattern.data[0] == 'y' ? "true" : "false");
    } else if (pattern.len > 1 && pattern.data[0] == '"') {
        add_string(j, bytes_of(value.data + 1, value.len - 2));
    } else {
        /* weir-js has quoted a handler's text already. */
        if (j->entry->event == LOGGER_HANDLER_CONSOLE &&
            bytes_equal_text(key, "text") && json_valid(value)) {
            decoded = json_value_string(value);
        }
        add_string(j, decoded != NULL ? bytes_text(decoded) : value);
    }
}

/* Of a "%s" without a key: optional fields, such as " offset=7". */
static void add_optional(struct logger_json *j, struct bytes text)
{
    struct bytes key;

    for (struct bytes word; bytes_split(&text, ' ', &word);) {
        if (word.len > 0 && bytes_split(&word, '=', &key)) {
            add_field(j, key, word, word);
        }
    }
}

/* Only the format is searched for fields, so no value can end one or add one.
 */
static void add_fields(struct logger_json *j,
                       const char *format,
                       va_list arguments)
{
    size_t at = strspn(format, " ");

    while (format[at] != '\0') {
        size_t key = key_len(format + at);
        bool optional = strncmp(format + at, "%s", 2) == 0;
        size_t len = optional ? 2 : value_len(format + at + key);
        AUTO_FREE char *before = expand(format, at + key, arguments);
        AUTO_FREE char *with = expand(format, at + key + len, arguments);
        struct bytes value = bytes_text(with + strlen(before));

        if (optional) {
            add_optional(j, value);
        } else {
            add_field(j,
                      key > 0 ? bytes_of(format + at, key - 1)
                              : bytes_text("message"),
                      bytes_of(format + at + key, len),
                      value);
        }
        at += key + len;
        at += strspn(format + at, " ");
    }
}

static void write_json(const struct logger_entry *e,
                       const char *format,
                       va_list arguments)
{
    for (size_t most = JSON_VALUE_BYTES_MAX; most > 0; most /= 2) {
        struct logger_json j = {{.cap = JSON_LINE_BYTES_MAX}, e, most, false};

        buffer_u8(&j.out, '{');
        json_edit_text(&j.out, "time", e->time);
        json_edit_text(&j.out, "level", levels[e->level]);
        json_edit_text(&j.out, "event", events[e->event].name);
        add_fields(&j, format, arguments);
        if (e->times > 0) {
            json_edit_number(&j.out, "times", e->times);
        }
        buffer_text(&j.out, j.truncated ? ",\"truncated\":true}\n" : "}\n");
        if (!j.out.overflowed) {
            put(buffer_view(&j.out));
            buffer_done(&j.out);
            return;
        }
        buffer_done(&j.out);
    }
}

__attribute__((format(printf, 2, 0))) static void write_line(
    struct logger_entry e, const char *format, va_list arguments)
{
    if ((int)e.level < atomic_load(&least_level)) {
        return;
    }
    timestamp_print_ms(clock_now().wall_ms, e.time);
    if (logger_writes_json()) {
        write_json(&e, format, arguments);
    } else {
        write_text(&e, format, arguments);
    }
}

void logger_line_counted(enum logger_event event,
                         uint64_t times,
                         const char *format,
                         va_list arguments)
{
    write_line((struct logger_entry){.level = events[event].level,
                                     .event = event,
                                     .times = times},
               format,
               arguments);
}

void logger_line(enum logger_event event, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    logger_line_counted(event, 0, format, arguments);
    va_end(arguments);
}

void logger_line_at(enum logger_level level,
                    enum logger_event event,
                    const char *format,
                    ...)
{
    va_list arguments;

    va_start(arguments, format);
    write_line((struct logger_entry){.level = level, .event = event},
               format,
               arguments);
    va_end(arguments);
}
