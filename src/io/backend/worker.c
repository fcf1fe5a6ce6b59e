/* SPDX-License-Identifier: Apache-2.0 */
/* The socket has timeouts for callers without a loop. */
#include "src/io/backend/worker.h"

#include "base/cleanup.h"
#include "base/input/meant.h"
#include "base/rc.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_value.h"
#include "src/io/os/file.h"
#include "src/io/program/program.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define READ_BYTES 65536

int worker_start(const struct worker_options *options,
                 struct worker *ret,
                 struct why *why)
{
    const struct timeval patience = {
        .tv_sec =
            (time_t)(options->time_ms_max + 3 * WORKER_SILENCE_MS) / 1000};
    char time[24];
    char memory[24];
    int error;

    (void)snprintf(time, sizeof(time), "%" PRIu64, options->time_ms_max);
    (void)snprintf(
        memory, sizeof(memory), "%" PRIu64, options->memory_bytes_max);
    error = program_start(WORKER_FRAME_PROGRAM,
                          (char *[]){time, memory, NULL},
                          &ret->pid,
                          &ret->fd);
    if (error == 0) {
        (void)setsockopt(
            ret->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
        (void)setsockopt(
            ret->fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
        return 0;
    }
    ret->pid = 0;
    errno = error;
    return error != ENOENT
               ? file_failed(why, "start", WORKER_FRAME_PROGRAM)
               : why_set(why,
                         RC_NOT_FOUND,
                         "JavaScript handlers need the weir-js program, which "
                         "is missing: install the weir-js package, or rebuild "
                         "after contrib/setup --js");
}

void worker_end(struct worker *w)
{
    if (w->pid == 0) {
        return;
    }
    program_end(w->pid);
    if (w->fd >= 0) {
        close(w->fd);
    }
    w->pid = 0;
}

/* What is not taken shows as an answer that does not come. */
static void send_frame(int fd, enum worker_frame_kind kind, struct bytes text)
{
    CLEANUP(buffer_done)
    struct buffer out = {.cap = 2 * WORKER_FRAME_BYTES_MAX};
    ssize_t n;

    worker_frame_put(&out, kind, text);
    worker_frame_put(&out, WORKER_FRAME_END, bytes_of(NULL, 0));
    while (out.len > 0 &&
           (n = TEMP_FAILURE_RETRY(send(fd, out.data, out.len, MSG_NOSIGNAL))) >
               0) {
        buffer_consume(&out, (size_t)n);
    }
}

static bool read_more(int fd, struct buffer *in)
{
    uint8_t *at = buffer_reserve(in, READ_BYTES);
    ssize_t n = at != NULL ? TEMP_FAILURE_RETRY(read(fd, at, READ_BYTES)) : 0;

    if (n > 0) {
        buffer_advance(in, (size_t)n);
    }
    return n > 0;
}

int worker_ask(const struct worker *w,
               enum worker_frame_kind kind,
               struct bytes text,
               void (*log)(struct bytes line),
               struct buffer *ret,
               struct why *why)
{
    CLEANUP(buffer_done) struct buffer in = {.cap = WORKER_FRAME_BYTES_MAX};
    AUTO_FREE char *failed = NULL;
    uint8_t got = WORKER_FRAME_LOG;
    size_t used = 0;

    send_frame(w->fd, kind, text);
    while (got == WORKER_FRAME_LOG) {
        struct bytes rest = bytes_from(buffer_view(&in), used);

        if (worker_frame_take(&rest, &got, &text)) {
            used = in.len - rest.len;
            if (got == WORKER_FRAME_LOG && log != NULL) {
                log(text);
            }
        } else if (!read_more(w->fd, &in)) {
            return why_set(why, RC_IO, "weir-js did not respond");
        }
    }
    if (got != WORKER_FRAME_ANSWER) {
        return why_set(
            why, RC_IO, "%.*s", (int)text.len, (const char *)text.data);
    }
    buffer_clear(ret);
    buffer_append(ret, text);
    failed = json_value_string(json_value_find(text, "failed"));
    return failed == NULL ? 0 : why_set(why, RC_MALFORMED, "%s", failed);
}

static enum handler_kind kind_of(struct bytes answer, const char *name)
{
    struct bytes kind = json_value_find(answer, name);

    return json_value_is(kind, "function") ? HANDLER_FUNCTION
           : json_value_is(kind, "object") ? HANDLER_SOURCE
                                           : HANDLER_NONE;
}

/* A misspelled onSubscribe would let everyone subscribe. A name that is two
 * letters longer, such as onUnsubscribe or onPublished, is another word. */
static int check_exports(struct bytes response,
                         const char *hook,
                         struct why *why)
{
    struct bytes item;
    struct json j;

    if (kind_of(response, hook) != HANDLER_NONE) {
        return 0;
    }
    json_value_items(&j, json_value_find(response, "exports"));
    while (json_value_item(&j, &item)) {
        AUTO_FREE char *name = json_value_string(item);

        if (name != NULL && strlen(name) <= strlen(hook) + 1 &&
            strcmp(name, hook) != 0 && meant_is_near(bytes_text(name), hook)) {
            return why_set(why,
                           RC_MALFORMED,
                           "the code exports %s; did you mean '%s'?",
                           name,
                           hook);
        }
    }
    return 0;
}

int worker_try(const struct worker *w,
               const char *use,
               enum handler_kind ret[HANDLER_OPERATIONS],
               struct why *why)
{
    CLEANUP(buffer_done) struct buffer answer = {.cap = WORKER_CODE_BYTES_MAX};
    int rc =
        worker_ask(w, WORKER_FRAME_USE, bytes_text(use), NULL, &answer, why);

    ret[HANDLER_PUBLISH] = kind_of(buffer_view(&answer), "onPublish");
    ret[HANDLER_SUBSCRIBE] = kind_of(buffer_view(&answer), "onSubscribe");
    if (rc == 0) {
        rc = check_exports(buffer_view(&answer), "onPublish", why);
    }
    return rc != 0 ? rc
                   : check_exports(buffer_view(&answer), "onSubscribe", why);
}

int worker_load(const struct worker *w,
                const char *name,
                const char *path,
                bool any_syntax,
                struct worker_code *ret,
                struct why *why)
{
    CLEANUP(buffer_done) struct buffer text;
    AUTO_FREE char *use = NULL;
    int rc;

    buffer_init(&text,
                any_syntax ? WORKER_ANY_CODE_BYTES_MAX : WORKER_CODE_BYTES_MAX);
    rc = file_read_text(path, &text, why);
    if (rc == 0 && !text_utf8_valid(buffer_view(&text))) {
        rc = why_set(why,
                     RC_MALFORMED,
                     "'%s' is not UTF-8 text; save it as UTF-8",
                     path);
    }
    if (rc == 0) {
        use = handler_code_use(name, path, buffer_view(&text), any_syntax);
        rc = worker_try(w, use, ret->kinds, why);
    }
    if (rc == 0) {
        ret->text = texts_string(buffer_view(&text));
    }
    return rc;
}
