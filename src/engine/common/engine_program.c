/* SPDX-License-Identifier: Apache-2.0 */
/* The socket is blocking, which is the reader's flow control. */
#include "src/engine/common/engine_program.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define READ_BYTES ((size_t)64 << 10)
#define FLUSH_BYTES ((size_t)128 << 10)
#define BUFFER_BYTES_MAX (2 * ENGINE_FRAME_BODY_BYTES_MAX)
#define SENTENCE_BYTES_MAX 512

static struct engine_open opened;
static struct buffer input;
static size_t input_used;
static pthread_mutex_t output_lock = PTHREAD_MUTEX_INITIALIZER;
static struct buffer output;
static struct buffer body; /* under output_lock */

/* A library's threads may still run, so exit handlers must not. */
static _Noreturn void leave(void)
{
    _exit(0);
}

static void flush_locked(void)
{
    for (size_t sent = 0; sent < output.len;) {
        ssize_t n = TEMP_FAILURE_RETRY(send(ENGINE_PROGRAM_FD,
                                            output.data + sent,
                                            output.len - sent,
                                            MSG_NOSIGNAL));

        if (n <= 0) {
            leave();
        }
        sent += (size_t)n;
    }
    buffer_clear(&output);
}

static void send_locked(const struct engine_frame *frame)
{
    engine_frame_put(&output, frame);
    check(!output.overflowed);
    if (output.len >= FLUSH_BYTES) {
        flush_locked();
    }
}

void engine_program_send(const struct engine_frame *frame)
{
    pthread_mutex_lock(&output_lock);
    send_locked(frame);
    pthread_mutex_unlock(&output_lock);
}

void engine_program_flush(void)
{
    pthread_mutex_lock(&output_lock);
    flush_locked();
    pthread_mutex_unlock(&output_lock);
}

void engine_program_record(uint32_t partition,
                           uint32_t serial,
                           uint64_t number,
                           const struct engine_record *record)
{
    const struct engine_record dropped = {.time_ms = record->time_ms,
                                          .too_large = true};
    size_t bytes = record->key.len + record->subject.len + record->headers.len +
                   record->value.len;

    pthread_mutex_lock(&output_lock);
    buffer_clear(&body);
    engine_record_put(&body,
                      bytes > ENGINE_RECORD_BYTES_MAX ? &dropped : record);
    send_locked(&(struct engine_frame){.kind = ENGINE_FRAME_RECORD,
                                       .partition = partition,
                                       .serial = serial,
                                       .number = number,
                                       .body = buffer_view(&body)});
    pthread_mutex_unlock(&output_lock);
}

/* The mask has a fixed length, so that it does not reveal the password's. */
static void put_masked(struct buffer *out, const char *text)
{
    const char *password = opened.settings.password;
    const char *at;

    while (password != NULL && (at = strstr(text, password)) != NULL) {
        buffer_append(out, bytes_of(text, (size_t)(at - text)));
        buffer_text(out, "***");
        text = at + strlen(password);
    }
    buffer_text(out, text);
}

void engine_program_written(uint32_t serial,
                            const char *reason,
                            const struct engine_write_result *results,
                            size_t count)
{
    CLEANUP(buffer_done) struct buffer masked = {.cap = SENTENCE_BYTES_MAX};

    put_masked(&masked, reason != NULL ? reason : "");
    pthread_mutex_lock(&output_lock);
    buffer_clear(&body);
    engine_write_put_results(&body, buffer_view(&masked), results, count);
    send_locked(&(struct engine_frame){.kind = ENGINE_FRAME_WRITTEN,
                                       .serial = serial,
                                       .body = buffer_view(&body)});
    pthread_mutex_unlock(&output_lock);
}

void engine_program_report(enum engine_frame_kind kind,
                           uint32_t partition,
                           uint32_t serial,
                           const char *format,
                           ...)
{
    CLEANUP(buffer_done)
    struct buffer masked = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    AUTO_FREE char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    check(vasprintf(&text, format, arguments) >= 0);
    va_end(arguments);
    put_masked(&masked, text);
    engine_program_send(&(struct engine_frame){
        .kind = (uint8_t)kind,
        .partition = partition,
        .serial = serial,
        .body =
            bytes_of(masked.data, smaller(masked.len, SENTENCE_BYTES_MAX))});
    engine_program_flush();
}

uint64_t engine_program_now_ms(void)
{
    struct timespec now;

    check(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static bool read_more(int wait_ms)
{
    struct pollfd node = {.fd = ENGINE_PROGRAM_FD, .events = POLLIN};
    uint8_t *at;
    ssize_t n;

    if (wait_ms != 0) {
        engine_program_flush();
    }
    if (TEMP_FAILURE_RETRY(poll(&node, 1, wait_ms)) <= 0) {
        return false;
    }
    buffer_consume(&input, input_used);
    input_used = 0;
    at = buffer_reserve(&input, READ_BYTES);
    check(at != NULL);
    n = TEMP_FAILURE_RETRY(read(ENGINE_PROGRAM_FD, at, READ_BYTES));
    if (n <= 0) {
        leave();
    }
    buffer_advance(&input, (size_t)n);
    return true;
}

bool engine_program_receive(int wait_ms, struct engine_frame *ret)
{
    do {
        struct bytes rest = bytes_from(buffer_view(&input), input_used);
        int rc = engine_frame_take(&rest, ret);

        check(rc >= 0);
        if (rc > 0) {
            input_used = input.len - rest.len;
            return true;
        }
    } while (read_more(wait_ms));
    return false;
}

static void check_command_line(int argc, char **argv, const char *program)
{
    bool help = argc == 2 && strcmp(argv[1], "--help") == 0;
    struct stat status;

    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        exit(printf("%s %s\n", program, PACKAGE_VERSION) < 0);
    }
    if (argc != 1 || fstat(ENGINE_PROGRAM_FD, &status) != 0 ||
        !S_ISSOCK(status.st_mode)) {
        (void)fprintf(help ? stdout : stderr,
                      "weir serve starts %s for each engine that needs it. "
                      "See %s(1).\n",
                      program,
                      program);
        exit(help ? 0 : 2);
    }
}

const struct engine_open *engine_program_open(int argc,
                                              char **argv,
                                              enum engine_kind kind)
{
    const char *program = engine_settings_program(kind);
    struct engine_frame frame;

    check_command_line(argc, argv, program);

    /* A terminal or a service manager signals the whole group, but the node
     * needs its engines until it has drained. */
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGTERM, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    buffer_init(&input, BUFFER_BYTES_MAX);
    buffer_init(&output, BUFFER_BYTES_MAX);
    buffer_init(&body, BUFFER_BYTES_MAX);
    if (!engine_program_receive(-1, &frame) ||
        frame.kind != ENGINE_FRAME_OPEN ||
        !engine_settings_parse_open(frame.body, &opened)) {
        engine_program_tell(ENGINE_FRAME_TROUBLE,
                            "%s %s does not match the version of weir",
                            program,
                            PACKAGE_VERSION);
        exit(1);
    }
    return &opened;
}
