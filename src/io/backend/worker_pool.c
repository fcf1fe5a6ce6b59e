/* SPDX-License-Identifier: Apache-2.0 */
/* A batch is one write, and as a rule its answers are one read. */
#include "src/io/backend/worker_pool.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/list.h"
#include "base/texts.h"
#include "base/why.h"
#include "proto/bridge/worker_frame.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "src/node/common/backend.h"
#include "src/node/common/call.h"

#include <stdlib.h>

#define BATCH_CALLS_MAX 128
#define BATCH_BYTES_MAX ((size_t)128 << 10)
#define READ_BYTES 65536
#define KEPT_BYTES_MAX (4 * BATCH_BYTES_MAX)
#define LOG_LINES_PER_SECOND 100

struct worker_pool {
    uv_loop_t *uv;
    const struct worker_options *options;
    struct metrics *metrics;
    struct list hands;
    uint64_t log_second;
    unsigned log_count;
};

/* One worker and what it is at. */
struct worker_hand {
    struct list node;
    struct worker_pool *pool;
    struct worker worker;
    uv_pipe_t pipe;
    uv_timer_t silence;
    struct buffer in;
    struct backend *code; /* that it uses */
    bool loads;           /* the next answer is to that */
    struct backend_line *line;
    struct list calls;
};

struct worker_write {
    uv_write_t request;
    struct buffer bytes;
};

struct worker_pool *worker_pool_new(uv_loop_t *uv,
                                    const struct worker_options *options,
                                    struct metrics *metrics)
{
    struct worker_pool *pool = alloc_zero(sizeof(*pool));

    *pool =
        (struct worker_pool){.uv = uv, .options = options, .metrics = metrics};
    list_init(&pool->hands);
    return pool;
}

static void on_timer_closed(uv_handle_t *timer)
{
    free(timer->data);
}

static void on_pipe_closed(uv_handle_t *pipe)
{
    struct worker_hand *h = pipe->data;

    buffer_done(&h->in);
    backend_unref(h->code);
    uv_close((uv_handle_t *)&h->silence, on_timer_closed);
}

static void dismiss(struct worker_hand *h)
{
    list_remove(&h->node);
    (void)uv_timer_stop(&h->silence);
    uv_close((uv_handle_t *)&h->pipe, on_pipe_closed);
    worker_end(&h->worker);
}

void worker_pool_close(struct worker_pool *pool)
{
    list_each_safe(node, &pool->hands)
    {
        dismiss(list_entry(node, struct worker_hand, node));
    }
    free(pool);
}

/* `named`: it is the first call's fault. */
static void lose(struct worker_hand *h, const char *reason, bool named)
{
    metrics_add(h->pool->metrics, workers_ended, 1);
    logger_flood(LOGGER_FLOOD_WORKERS,
                 1,
                 "code=%s reason=\"%s\"",
                 h->code->name,
                 reason);
    while (!list_empty(&h->calls)) {
        struct call *call = list_entry(h->calls.prev, struct call, node);

        if (call->again || (named && h->calls.next == &call->node)) {
            call_fail(call, reason);
            backend_line_end(h->line, call);
        } else {
            if (!named) {
                call->again = true;
                call->deadline_ms =
                    uv_now(h->pool->uv) + call->backend->options.timeout_ms;
            }
            backend_line_return(h->line, call);
        }
    }
    dismiss(h);
}

static void on_silence(uv_timer_t *timer)
{
    lose(timer->data, "the JavaScript worker is not responding", false);
}

static void await_answers(struct worker_hand *h)
{
    if (list_empty(&h->calls)) {
        (void)uv_timer_stop(&h->silence);
    } else {
        (void)uv_timer_start(&h->silence,
                             on_silence,
                             h->pool->options->time_ms_max + WORKER_SILENCE_MS,
                             0);
    }
}

static void log_line(struct worker_hand *h, struct bytes text)
{
    struct worker_pool *pool = h->pool;
    uint64_t second = uv_now(pool->uv) / 1000;

    pool->log_count = second == pool->log_second ? pool->log_count + 1 : 0;
    pool->log_second = second;
    if (pool->log_count == LOG_LINES_PER_SECOND) {
        text =
            bytes_text("\"further console lines are dropped for this second\"");
    }
    if (pool->log_count <= LOG_LINES_PER_SECOND) {
        logger_line(LOGGER_HANDLER_CONSOLE,
                    "code=%s text=%.*s",
                    h->code->name,
                    (int)text.len,
                    (const char *)text.data);
    }
}

/* False: the worker is lost with it. */
static bool take_frame(struct worker_hand *h, uint8_t kind, struct bytes text)
{
    struct call *call;

    if (kind == WORKER_FRAME_LOG) {
        log_line(h, text);
    } else if (kind != WORKER_FRAME_ANSWER || list_empty(&h->calls)) {
        AUTO_FREE char *reason = texts_string(text);

        lose(h,
             kind == WORKER_FRAME_LIMIT
                 ? reason
                 : "the JavaScript worker sent an invalid message",
             true);
        return false;
    } else if (h->loads) {
        h->loads = false;
    } else {
        call = list_entry(h->calls.next, struct call, node);
        call->status = 200;
        buffer_append(&call->answer, text);
        if (call->answer.overflowed) {
            call_fail(call, "the response is too large");
        }
        backend_line_end(h->line, call);
    }
    return true;
}

static void on_room(uv_handle_t *pipe, size_t wanted, uv_buf_t *ret)
{
    struct worker_hand *h = pipe->data;

    (void)wanted;
    *ret = uv_buf_init((char *)buffer_reserve(&h->in, READ_BYTES), READ_BYTES);
}

static void on_read(uv_stream_t *pipe, ssize_t len, const uv_buf_t *room)
{
    struct worker_hand *h = pipe->data;
    struct bytes rest;
    struct bytes text;
    uint8_t kind;

    (void)room;
    if (len < 0) {
        lose(h,
             len == UV_ENOBUFS ? "the response is too large"
                               : "the JavaScript worker exited",
             len == UV_ENOBUFS);
        return;
    }
    buffer_advance(&h->in, (size_t)len);
    for (rest = buffer_view(&h->in); worker_frame_take(&rest, &kind, &text);) {
        if (!take_frame(h, kind, text)) {
            return;
        }
    }
    if (rest.len == 0) {
        buffer_trim(&h->in, KEPT_BYTES_MAX);
    } else {
        buffer_consume(&h->in, h->in.len - rest.len);
    }
    await_answers(h);
}

static struct worker_hand *hire(struct worker_pool *pool, struct why *why)
{
    struct worker_hand *h;
    struct worker worker;

    if (worker_start(pool->options, &worker, why) != 0) {
        return NULL;
    }
    h = alloc_zero(sizeof(*h));
    h->pool = pool;
    h->worker = (struct worker){.pid = worker.pid, .fd = -1};
    buffer_init(&h->in, WORKER_FRAME_BYTES_MAX);
    list_init(&h->calls);
    list_push_back(&pool->hands, &h->node);
    check(uv_timer_init(pool->uv, &h->silence) == 0 &&
          uv_pipe_init(pool->uv, &h->pipe, 0) == 0 &&
          uv_pipe_open(&h->pipe, worker.fd) == 0);
    h->pipe.data = h->silence.data = h;
    check(uv_read_start((uv_stream_t *)&h->pipe, on_room, on_read) == 0);
    return h;
}

/* A write that fails shows as the end of what is read. */
static void on_written(uv_write_t *request, int status)
{
    struct worker_write *w = list_entry(request, struct worker_write, request);

    (void)status;
    buffer_done(&w->bytes);
    free(w);
}

static void give(struct worker_hand *h,
                 struct backend_line *line,
                 struct call *call)
{
    struct worker_write *w = alloc_zero(sizeof(*w));
    size_t room = call->again ? 1 : BATCH_CALLS_MAX;
    uv_buf_t bytes;

    buffer_init(&w->bytes, 3 * WORKER_FRAME_BYTES_MAX);
    if (h->code != call->backend) {
        backend_unref(h->code);
        h->code = backend_ref(call->backend);
        h->loads = true;
        worker_frame_put(
            &w->bytes, WORKER_FRAME_USE, bytes_text(h->code->options.code));
    }
    h->line = line;
    do {
        backend_line_begin(line, call);
        list_push_back(&h->calls, &call->node);
        worker_frame_put(&w->bytes, WORKER_FRAME_RUN, buffer_view(&call->body));
    } while (--room > 0 && w->bytes.len < BATCH_BYTES_MAX &&
             (call = backend_line_next(line)) != NULL &&
             call->backend == h->code && !call->again);
    worker_frame_put(&w->bytes, WORKER_FRAME_END, bytes_of(NULL, 0));
    bytes = uv_buf_init((char *)w->bytes.data, (unsigned)w->bytes.len);
    if (uv_write(&w->request, (uv_stream_t *)&h->pipe, &bytes, 1, on_written) !=
        0) {
        on_written(&w->request, 0);
    }
    await_answers(h);
}

/* Whether the line may have one more: `*ret`, or a new one where that is NULL.
 */
static bool choose(const struct worker_pool *pool,
                   const struct backend_line *line,
                   struct worker_hand **ret)
{
    unsigned count = 0;
    unsigned its = 0;

    *ret = NULL;
    list_each(node, &pool->hands)
    {
        struct worker_hand *h = list_entry(node, struct worker_hand, node);

        count++;
        if (!list_empty(&h->calls)) {
            its += h->line == line;
        } else if (*ret == NULL || h->line == line) {
            *ret = h;
        }
    }
    return (its == 0 || its + 1 < pool->options->count) &&
           (*ret != NULL || count < pool->options->count);
}

bool worker_pool_serve(struct worker_pool *pool, struct backend_line *line)
{
    struct worker_hand *h;
    bool served = false;
    struct call *call;
    struct why why;

    while ((call = backend_line_next(line)) != NULL && choose(pool, line, &h)) {
        if (h != NULL || (h = hire(pool, &why)) != NULL) {
            give(h, line, call);
            served = true;
        } else {
            backend_line_begin(line, call);
            call_fail(call, why.text);
            backend_line_end(line, call);
        }
    }
    return served;
}
