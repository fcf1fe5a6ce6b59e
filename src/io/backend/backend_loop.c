/* SPDX-License-Identifier: Apache-2.0 */
/* What a turn has brought is begun, and what it has ended is sent back, before
 * the loop sleeps: so workers and shards are woken once for many calls. */
#include "src/io/backend/backend_loop.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/io/backend/backend_aws.h"
#include "src/io/backend/backend_lambda.h"
#include "src/io/backend/backend_line.h"
#include "src/io/backend/backend_oauth.h"
#include "src/io/backend/backend_share.h"
#include "src/io/backend/worker_pool.h"
#include "src/io/engine/engine_writer.h"
#include "src/io/os/machine.h"
#include "src/node/common/aws_call.h"
#include "src/node/common/call.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#define LETTERS_MAX 128

struct backend_loop {
    struct backend_loop_options options;
    pthread_t thread;
    uv_loop_t uv;
    uv_prepare_t turn_end;
    struct mailbox mailbox;
    struct backend_lines lines;
    struct backend_share share;
    struct list answered;        /* calls, for their shards */
    struct backend_http *http;   /* NULL until it is needed */
    struct backend_oauth *oauth; /* likewise */
    struct backend_aws *aws;     /* NULL until an AWS service is called */
    struct worker_pool *workers;
    struct engine_writers *engines;
};

/* Those of the first one's shard, or some of them. */
static void post_some(struct mailbox *to, struct list *calls)
{
    uint32_t shard = list_entry(calls->next, struct call, node)->shard;
    struct mail mail[LETTERS_MAX];
    size_t count = 0;

    list_each_safe(node, calls)
    {
        struct call *call = list_entry(node, struct call, node);

        if (count == LETTERS_MAX) {
            break;
        }
        if (call->shard == shard) {
            list_remove(node);
            mail[count++] = (struct mail){.kind = MAIL_CALL, .content = call};
        }
    }
    mailbox_post(to, mail, count);
}

void backend_loop_call(struct backend_loop *loop, struct list *calls)
{
    while (!list_empty(calls)) {
        post_some(&loop->mailbox, calls);
    }
}

void backend_loop_renew(struct backend_loop *loop)
{
    mailbox_post(&loop->mailbox, &(struct mail){.kind = MAIL_TLS}, 1);
}

void backend_loop_engines(struct backend_loop *loop,
                          const struct engine_settings *engines,
                          size_t count)
{
    const struct mail mail = {.kind = MAIL_RULES,
                              .content = engine_list_new(engines, count)};

    mailbox_post(&loop->mailbox, &mail, 1);
}

static bool uses_oauth(const struct call *call)
{
    return call->backend->options.auth.oauth.token_url != NULL;
}

static bool uses_aws(const struct call *call)
{
    return call->backend->options.aws != NULL && !call->emulated &&
           !uses_oauth(call);
}

/* libcurl reports that as a failure to resolve or to connect. */
static bool lacks_descriptors(const struct backend_loop *loop)
{
    int fd = fcntl(uv_backend_fd(&loop->uv), F_DUPFD_CLOEXEC, 0);

    return fd < 0 || close(fd) != 0;
}

/* Other calls than those to AWS get a second try if they cannot have reached
 * the backend, or if it is idempotent. */
static void on_done(void *context,
                    struct backend_line *line,
                    struct call *call,
                    enum backend_http_loss loss)
{
    struct backend_loop *loop = context;
    bool safe =
        loss == BACKEND_HTTP_UNSENT ||
        (loss == BACKEND_HTTP_BROKEN && call->backend->options.idempotent);

    aws_call_read_error(call);
    call->unsent = loss == BACKEND_HTTP_UNSENT;
    if (call->unsent && lacks_descriptors(loop)) {
        call_fail(call, "the node is out of file descriptors");
        call->unrelated = true;
        backend_line_abandon(line, call);
    } else if (uses_aws(call)) {
        backend_aws_done(loop->aws, line, call, loss);
    } else if (safe && !call->again) {
        call->again = true;
        backend_line_return(line, call);
    } else if (uses_oauth(call) && backend_oauth_retries(loop->oauth, call)) {
        backend_line_return(line, call);
    } else {
        backend_line_end(line, call);
    }
}

static void send_http(struct backend_loop *loop,
                      struct backend_line *line,
                      struct call *call)
{
    if (loop->http == NULL) {
        loop->http =
            backend_http_new(&loop->uv, &loop->options.http, on_done, loop);
        loop->oauth = backend_oauth_new(&loop->lines, loop->http);
    }
    if (loop->aws == NULL && call->backend->options.aws != NULL) {
        loop->aws =
            backend_aws_new(&loop->lines, loop->http, &loop->options.http);
    }
    if (uses_oauth(call)) {
        backend_oauth_send(loop->oauth, line, call);
    } else if (uses_aws(call)) {
        backend_aws_send(loop->aws, line, call);
    } else {
        backend_http_send(loop->http, line, call, NULL);
    }
}

/* Whether it has had a worker. */
static bool serve(struct backend_loop *loop, struct backend_line *line)
{
    struct call *call;

    while ((call = backend_line_next(line)) != NULL) {
        if (call->backend->options.code != NULL) {
            return worker_pool_serve(loop->workers, line);
        }
        backend_line_begin(line, call);
        send_http(loop, line, call);
    }
    return false;
}

/* Who has had a worker stands behind those who wait for one. */
static void serve_all(struct backend_loop *loop)
{
    struct list served;

    list_init(&served);
    list_each_safe(node, &loop->lines.busy)
    {
        struct backend_line *line =
            list_entry(node, struct backend_line, in_busy);
        bool had_worker = serve(loop, line);

        if (had_worker || list_empty(&line->waiting)) {
            list_remove(node);
        }
        if (had_worker) {
            list_push_back(&served, node);
        }
    }
    list_splice_back(&loop->lines.busy, &served);
}

static void on_turn_end(uv_prepare_t *handle)
{
    struct backend_loop *loop = handle->data;
    struct list *ended = &loop->answered;

    backend_aws_turn(loop->aws);
    do {
        serve_all(loop);
    } while (backend_oauth_turn(loop->oauth) ||
             (loop->aws != NULL && backend_lambda_turn(&loop->lines)));
    engine_writer_turn(loop->engines);
    metrics_set(
        loop->options.metrics, backend_requests_open, loop->lines.open_count);
    list_each_safe(node, &loop->lines.ended)
    {
        struct call *call = list_entry(node, struct call, node);

        list_remove(node);
        call->took_ms = uv_now(&loop->uv) - call->added_ms;
        backend_share_end(&loop->share, call, uv_now(&loop->uv), ended);
    }
    while (!list_empty(ended)) {
        uint32_t shard = list_entry(ended->next, struct call, node)->shard;

        post_some(loop->options.shards[shard], ended);
    }
}

static void take_call(struct backend_loop *loop, struct call *call)
{
    const struct backend_options *o = &call->backend->options;

    call->added_ms = uv_now(&loop->uv);
    if (o->engine != NULL) {
        engine_writer_add(loop->engines, call);
    } else if (o->url == NULL && o->code == NULL) {
        call_fail(call,
                  aws_services[backend_service(call->backend)].no_endpoint);
        list_push_back(&loop->answered, &call->node);
    } else if (!backend_share_take(
                   &loop->share, call, uv_now(&loop->uv), &loop->answered)) {
        backend_line_add(&loop->lines, call);
    }
}

static void on_mail(void *context)
{
    struct backend_loop *loop = context;
    const struct mail *mail;
    size_t count = mailbox_take(&loop->mailbox, &mail);

    for (size_t i = 0; i < count; i++) {
        if (mail[i].kind == MAIL_CALL) {
            take_call(loop, mail[i].content);
        } else if (mail[i].kind == MAIL_TLS) {
            backend_http_renew(loop->http);
            backend_aws_renew(loop->aws);
        } else if (mail[i].kind == MAIL_RULES) {
            engine_writer_configure(loop->engines, mail[i].content);
        } else {
            check(mail[i].kind == MAIL_LEAVE);
            backend_http_close(loop->http);
            backend_oauth_close(loop->oauth);
            backend_aws_close(loop->aws);
            worker_pool_close(loop->workers);
            engine_writer_close(loop->engines);
            uv_close((uv_handle_t *)&loop->turn_end, NULL);
            mailbox_close(&loop->mailbox);
        }
    }
}

static void *run(void *argument)
{
    struct backend_loop *loop = argument;

    uv_run(&loop->uv, UV_RUN_DEFAULT);
    return NULL;
}

struct backend_loop *backend_loop_start(
    const struct backend_loop_options *options)
{
    struct backend_loop *loop = alloc_zero(sizeof(*loop));

    loop->options = *options;
    check(uv_loop_init(&loop->uv) == 0);
    check(uv_prepare_init(&loop->uv, &loop->turn_end) == 0);
    loop->turn_end.data = loop;
    check(uv_prepare_start(&loop->turn_end, on_turn_end) == 0);
    check(mailbox_init(&loop->mailbox, &loop->uv, on_mail, loop) == 0);
    backend_line_init_all(&loop->lines, &loop->uv, options->metrics);
    backend_share_init(&loop->share, randombytes_random());
    list_init(&loop->answered);
    loop->workers =
        worker_pool_new(&loop->uv, &loop->options.workers, options->metrics);
    loop->engines = engine_writer_open(
        &loop->uv, options->metrics, options->topics, &loop->lines.ended);
    machine_start_thread(&loop->thread, "weir backends", run, loop);
    return loop;
}

void backend_loop_stop(struct backend_loop *loop)
{
    if (loop == NULL) {
        return;
    }
    mailbox_post(&loop->mailbox, &(struct mail){.kind = MAIL_LEAVE}, 1);
    check(pthread_join(loop->thread, NULL) == 0);
    check(uv_loop_close(&loop->uv) == 0);
    mailbox_done(&loop->mailbox);
    backend_line_free_all(&loop->lines);
    backend_share_done(&loop->share);
    backend_aws_free(loop->aws);
    free(loop->oauth);
    free(loop->http);
    free(loop);
}
