/* SPDX-License-Identifier: Apache-2.0 */
/* At most one write is under way; what is sent meanwhile forms the next. */
#include "src/io/engine/engine_link.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "src/io/os/logger.h"
#include "src/io/program/program.h"
#include "src/node/common/engine_call.h"

#include <errno.h>
#include <stdlib.h>

#define READ_BYTES ((size_t)256 << 10)
#define KEPT_BYTES_MAX ((size_t)1 << 20)

struct engine_link {
    struct engine_link_owner owner;
    char engine[ENGINE_SETTINGS_NAME_BYTES_MAX + 1];
    const char *program;
    pid_t pid;
    uv_pipe_t pipe;
    uv_write_t write;
    struct buffer input;
    struct buffer queued;
    struct buffer writing; /* empty unless `write` is under way */
    bool held;
    bool over; /* lost or closed */
};

static void lose(struct engine_link *link, const char *what)
{
    char reason[128];

    if (link->over) {
        return;
    }
    link->over = true;
    (void)uv_read_stop((uv_stream_t *)&link->pipe);
    (void)snprintf(reason, sizeof(reason), "%s %s", link->program, what);
    link->owner.on_lost(link->owner.context, reason);
}

static void on_room(uv_handle_t *pipe, size_t wanted, uv_buf_t *ret)
{
    struct engine_link *link = pipe->data;

    (void)wanted;
    *ret = uv_buf_init((char *)buffer_reserve(&link->input, READ_BYTES),
                       READ_BYTES);
}

static void take(struct engine_link *link, const struct engine_frame *frame)
{
    char text[CALL_FAILURE_BYTES_MAX];

    if (frame->kind == ENGINE_FRAME_CREATED) {
        engine_call_clean(frame->body, text);
        logger_line(
            LOGGER_ENGINE_CREATED, "engine=%s what=\"%s\"", link->engine, text);
    } else if (frame->kind == ENGINE_FRAME_WARNING) {
        engine_call_clean(frame->body, text);
        logger_line(LOGGER_ENGINE_WARNING,
                    "engine=%s reason=\"%s\"",
                    link->engine,
                    text);
    } else {
        link->owner.on_frame(link->owner.context, frame);
    }
}

static void on_read(uv_stream_t *pipe, ssize_t len, const uv_buf_t *room)
{
    struct engine_link *link = pipe->data;
    struct engine_frame frame;
    struct bytes rest;
    int rc = 0;

    (void)room;
    if (len < 0) {
        lose(link, "has exited");
        return;
    }
    buffer_advance(&link->input, (size_t)len);
    rest = buffer_view(&link->input);
    while (!link->over && (rc = engine_frame_take(&rest, &frame)) > 0) {
        take(link, &frame);
    }
    buffer_consume(&link->input, link->input.len - rest.len);
    if (!link->over && link->owner.on_pause != NULL) {
        link->owner.on_pause(link->owner.context);
    }
    if (rc < 0) {
        lose(link, "sent an invalid frame");
    }
}

void engine_link_hold(struct engine_link *link, bool held)
{
    uv_stream_t *pipe = (uv_stream_t *)&link->pipe;

    if (!link->over && held != link->held) {
        link->held = held;
        (void)(held ? uv_read_stop(pipe)
                    : uv_read_start(pipe, on_room, on_read));
    }
}

/* A failed write means that the program has exited, which the read reports
 * after the program's last frames. */
static void on_written(uv_write_t *write, int status)
{
    struct engine_link *link = write->handle->data;

    (void)status;
    buffer_trim(&link->writing, KEPT_BYTES_MAX);
    engine_link_flush(link);
}

void engine_link_flush(struct engine_link *link)
{
    struct buffer spare = link->writing;
    uv_buf_t part;

    if (link->over || link->writing.len > 0 || link->queued.len == 0) {
        return;
    }
    link->writing = link->queued;
    link->queued = spare;
    part = uv_buf_init((char *)link->writing.data, (unsigned)link->writing.len);
    if (uv_write(
            &link->write, (uv_stream_t *)&link->pipe, &part, 1, on_written) !=
        0) {
        buffer_clear(&link->writing);
    }
}

void engine_link_send(struct engine_link *link,
                      const struct engine_frame *frame)
{
    engine_frame_put(&link->queued, frame);
    check(!link->queued.overflowed);
}

size_t engine_link_unsent(const struct engine_link *link)
{
    return link->queued.len + link->writing.len;
}

static void send_open(struct engine_link *link, const struct engine_open *open)
{
    CLEANUP(buffer_wipe)
    struct buffer body = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};

    engine_settings_put_open(&body, open);
    engine_link_send(link,
                     &(struct engine_frame){.kind = ENGINE_FRAME_OPEN,
                                            .body = buffer_view(&body)});
    engine_link_flush(link);
}

int engine_link_start(uv_loop_t *uv,
                      const struct engine_open *open,
                      const struct engine_link_owner *owner,
                      struct engine_link **ret,
                      struct why *why)
{
    const char *program = engine_settings_program(open->settings.kind);
    struct engine_link *link;
    pid_t pid;
    int fd;

    errno = program_start(program, (char *[]){NULL}, &pid, &fd);
    if (errno == ENOENT) {
        return why_set(why,
                       RC_NOT_FOUND,
                       "the program %s is missing: install the %s package, or "
                       "rebuild after contrib/setup --engines",
                       program,
                       program);
    }
    if (errno != 0) {
        return file_failed(why, "start", program);
    }
    link = alloc_zero(sizeof(*link));
    *link = (struct engine_link){
        .owner = *owner, .program = program, .pid = pid, .held = true};
    memcpy(link->engine, open->settings.name, sizeof(link->engine));
    buffer_init(&link->input, 2 * ENGINE_FRAME_BODY_BYTES_MAX);
    buffer_init(&link->queued, UINT32_MAX);
    buffer_init(&link->writing, UINT32_MAX);
    check(uv_pipe_init(uv, &link->pipe, 0) == 0 &&
          uv_pipe_open(&link->pipe, fd) == 0);
    link->pipe.data = link;
    engine_link_hold(link, false);
    send_open(link, open);
    *ret = link;
    return 0;
}

static void on_closed(uv_handle_t *pipe)
{
    struct engine_link *link = pipe->data;

    buffer_done(&link->input);
    buffer_wipe(&link->queued);
    buffer_wipe(&link->writing);
    free(link);
}

void engine_link_close(struct engine_link *link)
{
    if (link == NULL) {
        return;
    }
    link->over = true;
    uv_close((uv_handle_t *)&link->pipe, on_closed);
    program_end(link->pid);
}
