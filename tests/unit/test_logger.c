/* SPDX-License-Identifier: Apache-2.0 */
/* Log lines: their form, their least level, and that nothing breaks a line. */
#include "proto/json/json.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "tests/lib/tap.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static char said[1 << 17];
static int log_fd = -1;

static void begin(enum logger_level least)
{
    char path[600];

    snprintf(path, sizeof(path), "%s/log", tap_temp_dir());
    if (log_fd >= 0) {
        close(log_fd);
    }
    log_fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND, 0600);
    tap_check(log_fd >= 0);
    logger_init(log_fd, least);
}

static struct bytes all_said(void)
{
    ssize_t len = pread(log_fd, said, sizeof(said), 0);

    tap_check(len >= 0);
    return bytes_of(said, (size_t)len);
}

TAP_CASE(a_line_has_time_level_event_and_values)
{
    const char form[] = "dddd-dd-ddTdd:dd:dd.dddZ warn log.opened path=a n=3\n";
    struct bytes line;

    begin(LOGGER_INFO);
    logger_line_at(LOGGER_WARN, LOGGER_LOG_OPENED, "path=%s n=%d", "a", 3);

    line = all_said();
    tap_equal(line.len, sizeof(form) - 1);
    for (size_t i = 0; i < line.len; i++) {
        if (i < 24 && form[i] == 'd') {
            tap_check(line.data[i] >= '0' && line.data[i] <= '9');
        } else {
            tap_equal(line.data[i], form[i]);
        }
    }
}

TAP_CASE(lines_below_the_least_level_are_not_written)
{
    begin(LOGGER_WARN);
    logger_line_at(LOGGER_DEBUG, LOGGER_LOG_OPENED, "n=%d", 1);
    logger_line_at(LOGGER_INFO, LOGGER_LOG_OPENED, "n=%d", 2);
    tap_equal(all_said().len, 0);

    logger_line_at(LOGGER_WARN, LOGGER_LOG_OPENED, "n=%d", 3);
    tap_check(strstr((const char *)all_said().data, " warn log.opened n=3") !=
              NULL);
    logger_line_at(LOGGER_ERROR, LOGGER_LOG_OPENED, "n=%d", 4);
    tap_check(strstr((const char *)all_said().data, " error log.opened n=4") !=
              NULL);
}

TAP_CASE(an_event_has_its_level_and_its_name)
{
    begin(LOGGER_WARN);
    logger_line(LOGGER_LOG_OPENED, "n=%d", 1);
    tap_equal(all_said().len, 0);

    logger_line(LOGGER_LOG_REFUSES, "n=%d", 2);
    tap_check(strstr((const char *)all_said().data, " error log.refuses n=2"));
}

static bool ends_with(struct bytes line, const char *end)
{
    return line.len >= strlen(end) &&
           bytes_equal_text(bytes_from(line, line.len - strlen(end)), end);
}

TAP_CASE(what_is_told_cannot_write_to_a_terminal)
{
    struct bytes rest;
    struct bytes line;

    begin(LOGGER_DEBUG);
    logger_line_at(LOGGER_DEBUG,
                   LOGGER_LOG_OPENED,
                   "name=%s",
                   "\x9b"
                   "31m \xc2\x9b \xe2\x80\xae");

    rest = all_said();
    tap_check(bytes_split(&rest, '\n', &line));
    tap_check(ends_with(line, " name=\\x9b31m \\u009b \\u202e"));
}

TAP_CASE(what_is_told_cannot_break_a_line)
{
    struct bytes rest;
    struct bytes line;

    begin(LOGGER_DEBUG);
    logger_line_at(
        LOGGER_DEBUG, LOGGER_LOG_OPENED, "name=%s", "x\ny\rz\x1b[2J\x7f");

    rest = all_said();
    tap_check(bytes_split(&rest, '\n', &line));
    tap_equal(rest.len, 0);
    tap_check(ends_with(line, " name=x\\u000ay\\u000dz\\u001b[2J\\u007f"));
}

TAP_CASE(a_line_that_is_too_long_is_cut_and_still_ends)
{
    struct bytes all;

    begin(LOGGER_INFO);
    logger_line_at(LOGGER_INFO, LOGGER_LOG_OPENED, "n=%05000d", 1);

    all = all_said();
    tap_check(all.len > 1000 && all.len < 4096);
    tap_equal(all.data[all.len - 1], '\n');
}

static void *write_lines(void *letter)
{
    for (int i = 0; i < 200; i++) {
        logger_line_at(
            LOGGER_INFO, LOGGER_LOG_OPENED, "is=%s", (const char *)letter);
    }
    return NULL;
}

TAP_CASE(threads_do_not_mix_their_lines)
{
    static char as[] = "aaaaaaaa";
    static char bs[] = "bbbbbbbb";
    pthread_t other;
    struct bytes rest;
    struct bytes line;
    int count = 0;

    begin(LOGGER_INFO);
    tap_equal(pthread_create(&other, NULL, write_lines, as), 0);
    write_lines(bs);
    pthread_join(other, NULL);

    rest = all_said();
    while (bytes_split(&rest, '\n', &line)) {
        struct bytes tail = bytes_from(line, line.len - 8);

        tap_check(bytes_equal_text(tail, as) || bytes_equal_text(tail, bs));
        count++;
    }
    tap_equal(count, 400);
}

/* The only line, which must be JSON, from its level on. */
static struct bytes json_said(void)
{
    struct bytes line = all_said();

    logger_use(LOGGER_TEXT);
    tap_check(json_valid(line));
    tap_check(line.len <= 4096);
    tap_check(memchr(line.data, '\n', line.len) == line.data + line.len - 1);
    tap_check(bytes_starts_with(line, bytes_text("{\"time\":\"20")));
    return bytes_from(line, strlen("{\"time\":\"2026-01-31T12:00:00.000Z\","));
}

static void begin_json(void)
{
    begin(LOGGER_INFO);
    logger_use(LOGGER_JSON);
}

TAP_CASE(json_fields_get_their_types_from_the_format)
{
    begin_json();
    logger_line(
        LOGGER_LOG_OPENED,
        "node=%016llx name=%s n=%zu ahead_ms=%lld over=yes at=%s:%u empty=%s "
        "reason=\"100%% of \"a\" or b=%d\" channel=%.*s",
        0x12ULL,
        "34",
        (size_t)5,
        -6LL,
        "h",
        7U,
        "",
        8,
        2,
        "/abc");
    tap_equal_text(
        json_said(),
        "\"level\":\"info\",\"event\":\"log.opened\",\"node\":"
        "\"0000000000000012\",\"name\":\"34\",\"n\":5,\"ahead_ms\":-6,"
        "\"over\":true,\"at\":\"h:7\",\"empty\":\"\",\"reason\":\"100% of "
        "\\\"a\\\" or b=8\",\"channel\":\"/a\"}\n");
}

TAP_CASE(no_value_ends_a_json_field_or_adds_one)
{
    begin_json();
    logger_line(LOGGER_LOG_OPENED,
                "name=%s reason=\"%s\"",
                "a level=error",
                "\" x=\"\\\n\x1b\xff\xc2\x9b%s");
    tap_equal_text(
        json_said(),
        "\"level\":\"info\",\"event\":\"log.opened\",\"name\":\"a "
        "level=error\","
        "\"reason\":\"\\\" x=\\\"\\\\\\n\\u001b\xef\xbf\xbd\\u009b%s\"}\n");
}

TAP_CASE(optional_fields_are_members_too)
{
    begin_json();
    logger_line(LOGGER_LOG_OPENED,
                "topic=%s%s reason=\"%s\"%s n=%d%s",
                "1",
                " partition=2 offset=3",
                "r",
                " summarized=4",
                5,
                "");
    tap_equal_text(json_said(),
                   "\"level\":\"info\",\"event\":\"log.opened\",\"topic\":"
                   "\"1\",\"partition\":2,\"offset\":3,\"reason\":\"r\","
                   "\"summarized\":4,\"n\":5}\n");
}

TAP_CASE(a_counted_json_line_keeps_its_fields_apart)
{
    begin_json();
    logger_flood(LOGGER_FLOOD_AUTH, 3, "name=%s", "a b=c");
    tap_equal_text(json_said(),
                   "\"level\":\"warn\",\"event\":\"auth.failed\",\"name\":\"a "
                   "b=c\",\"times\":3}\n");
}

TAP_CASE(the_text_of_a_handler_is_not_quoted_twice)
{
    begin_json();
    logger_line_at(LOGGER_INFO,
                   LOGGER_HANDLER_CONSOLE,
                   "code=%s text=%s",
                   "c",
                   "\"a\\tb\"");
    tap_equal_text(json_said(),
                   "\"level\":\"info\",\"event\":\"handler.console\",\"code\":"
                   "\"c\",\"text\":\"a\\tb\"}\n");
}

TAP_CASE(a_long_json_line_loses_no_field)
{
    static char value[20000];

    for (int byte = 1; byte < 256; byte++) {
        memset(value, byte, sizeof(value) - 1);
        begin_json();
        logger_line(LOGGER_LOG_OPENED, "a=%s b=\"%s\" n=%d", value, value, 1);
        tap_check(bytes_ends_with(
            json_said(), bytes_text("\",\"n\":1,\"truncated\":true}\n")));
    }
}

TAP_MAIN()
