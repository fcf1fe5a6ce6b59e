/* SPDX-License-Identifier: Apache-2.0 */
/* The thread of a shard. */
#include "src/io/server/shard_loop.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "proto/proxy/ip.h"
#include "src/io/net/acceptor.h"
#include "src/io/net/socket_watch.h"
#include "src/io/net/stream.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/machine.h"
#include "src/io/server/newcomers.h"
#include "src/io/server/server_shared.h"
#include "src/io/server/shard_mail.h"
#include "src/io/server/shard_turn.h"
#include "src/io/survey/survey_task.h"
#include "src/node/config/auth_rules.h"
#include "src/node/shard/walk.h"

#include <errno.h>
#include <stdlib.h>

/* What one client may say in a turn. */
#define READ_BYTES (64 * 1024)

/* How long clients may take to leave once the last was sent away. */
#define LEAVE_TIMEOUT_MS 5000

struct shard_loop {
    struct shard_loop_options options;
    pthread_t thread;
    uv_loop_t uv;
    uv_prepare_t turn_end; /* runs before the loop sleeps */
    uv_idle_t again;       /* runs while a fan-out or a replay continues */
    uv_timer_t fitness_timer;
    uv_timer_t timer;
    uint64_t timer_at_ms; /* what the timer is set to; MOMENT_NEVER: off */
    uint64_t drain_until_ms;
    struct mailbox mailbox;
    struct acceptor acceptors[SERVER_PORTS];
    struct socket_watch watch;
    struct poller *poller; /* held, so that it outlasts each connection */
    struct shard *shard;
    struct moment now;
    uint64_t wall_offset_ms;
    struct log_page page;   /* while the shard is given it */
    uint64_t turn_began_ms; /* of its first input; MOMENT_NEVER: none yet */
    uint64_t turn_ended_ms;
    struct survey_task_queue surveys;
    struct newcomers newcomers;
    bool draining;
    bool drain_begins; /* at the end of this turn */
};

struct mailbox *shard_loop_mailbox(struct shard_loop *loop)
{
    return &loop->mailbox;
}

/* The loop's own clock, which is read right after it slept. */
static struct moment now(struct shard_loop *loop)
{
    loop->now.mono_ms = uv_now(&loop->uv);
    loop->now.wall_ms = loop->now.mono_ms + loop->wall_offset_ms;
    return loop->now;
}

static void step(struct shard_loop *loop, struct shard_input *in)
{
    mailbox_resume(&loop->mailbox);
    server_shared_defer_wakes();
    shard_step(loop->shard, now(loop), in);
    loop->turn_began_ms = smaller(loop->turn_began_ms, loop->now.mono_ms);
}

static struct socket *socket_of(struct stream *s)
{
    return list_entry(s, struct socket, stream);
}

static void step_socket(struct socket *s, struct shard_input *in)
{
    in->client = s->client;
    step(stream_loop(&s->stream)->data, in);
}

static void on_mail(void *context);

static void on_received(struct stream *s, struct bytes bytes)
{
    struct shard_loop *loop = stream_loop(s)->data;

    if (loop->mailbox.urgent) { /* the rules have changed during this turn */
        on_mail(loop);
    }
    step(loop,
         &(struct shard_input){.kind = SHARD_INPUT_BYTES,
                               .client = socket_of(s)->client,
                               .bytes = bytes});
    if (s->tls != NULL) {
        newcomers_note(socket_of(s));
    }
}

static void on_relayed(struct stream *s, const struct ip *source)
{
    step_socket(
        socket_of(s),
        &(struct shard_input){.kind = SHARD_INPUT_RELAYED, .address = *source});
}

static bool wants_read(struct stream *s)
{
    struct shard_loop *loop = stream_loop(s)->data;

    return !newcomers_shelve(&loop->newcomers, socket_of(s)) &&
           shard_wants_read(socket_of(s)->client);
}

static void on_writable(struct stream *s)
{
    step_socket(socket_of(s),
                &(struct shard_input){.kind = SHARD_INPUT_WRITABLE});
}

static void on_ended(struct stream *s, int rc)
{
    step_socket(socket_of(s),
                &(struct shard_input){.kind = SHARD_INPUT_EOF,
                                      .reset = rc != RC_CLOSED,
                                      .silent = rc == RC_EXPIRED ||
                                                s->error == ETIMEDOUT});
}

static const struct stream_events socket_events = {
    .read_bytes = READ_BYTES,
    .relayed = on_relayed,
    .received = on_received,
    .wants_read = wants_read,
    .writable = on_writable,
    .ended = on_ended,
    .closed = socket_free,
};

static void on_silent(struct socket *s)
{
    struct shard_loop *loop = stream_loop(&s->stream)->data;

    metrics_add(loop->options.shard.metrics, connections_silent, 1);
    on_ended(&s->stream, RC_EXPIRED);
}

static void on_fitness_timer(uv_timer_t *timer)
{
    step(timer->data, &(struct shard_input){.kind = SHARD_INPUT_FITNESS});
}

static void on_idle(uv_idle_t *handle)
{
    (void)handle; /* its being active is what keeps the loop from sleeping */
}

static void on_timer(uv_timer_t *timer);

static void set_timer(struct shard_loop *loop)
{
    uint64_t at_ms = shard_deadline_ms(loop->shard);

    if (loop->draining && loop->drain_until_ms < at_ms) {
        at_ms = loop->drain_until_ms;
    }
    if (at_ms == loop->timer_at_ms) {
        return;
    }
    loop->timer_at_ms = at_ms;
    if (at_ms == MOMENT_NEVER) {
        uv_timer_stop(&loop->timer);
    } else {
        uv_timer_start(&loop->timer,
                       on_timer,
                       at_ms > loop->now.mono_ms ? at_ms - loop->now.mono_ms
                                                 : 0,
                       0);
    }
}

/* Close what is left and let the loop run out. */
static void finish(struct shard_loop *loop)
{
    uv_close((uv_handle_t *)&loop->turn_end, NULL);
    uv_close((uv_handle_t *)&loop->again, NULL);
    uv_close((uv_handle_t *)&loop->timer, NULL);
    uv_close((uv_handle_t *)&loop->fitness_timer, NULL);
    newcomers_done(&loop->newcomers);
    socket_watch_stop(&loop->watch);
    mailbox_close(&loop->mailbox);
    poller_release(loop->poller);
}

/* Everything that this turn's inputs led to. */
static void end_turn(struct shard_loop *loop, uint64_t gap_ms)
{
    const struct shard_turn turn = {.options = &loop->options,
                                    .shard = loop->shard,
                                    .page = &loop->page,
                                    .now = now(loop),
                                    .gap_ms = gap_ms};

    if (survey_task_waits(&loop->surveys)) {
        survey_task_work(
            &loop->surveys, loop->shard, turn.now, loop->options.server);
    }
    if (shard_turn_end(&turn) || survey_task_waits(&loop->surveys) ||
        newcomers_wait(&loop->newcomers)) {
        uv_idle_start(&loop->again, on_idle);
    } else {
        uv_idle_stop(&loop->again);
    }
    set_timer(loop);
    if (loop->draining && (shard_idle(loop->shard) ||
                           loop->now.mono_ms >= loop->drain_until_ms)) {
        finish(loop);
    }
}

/* Wall time is the loop's time and this, which moves when the clock is set. */
static struct moment set_clock(struct shard_loop *loop)
{
    struct moment now = clock_now();

    loop->wall_offset_ms = now.wall_ms - now.mono_ms;
    return now;
}

static void on_turn_end(uv_prepare_t *handle)
{
    struct shard_loop *loop = handle->data;
    uint64_t now_ms = now(loop).mono_ms;
    uint64_t safe_ms;

    mailbox_resume(&loop->mailbox);
    loop->turn_began_ms = smaller(loop->turn_began_ms, now_ms);
    newcomers_read(&loop->newcomers, loop->turn_began_ms, now_ms);
    if (loop->drain_begins) {
        loop->drain_begins = false;
        newcomers_read_publishers(&loop->newcomers);
        step(loop,
             &(struct shard_input){.kind = SHARD_INPUT_DRAIN,
                                   .drain_ms = loop->options.drain_ms});
    }
    server_shared_wake();
    end_turn(loop, now_ms - smaller(now_ms, loop->turn_ended_ms));
    loop->turn_ended_ms = set_clock(loop).mono_ms;
    metrics_took(&loop->options.shard.metrics->turn_ms,
                 loop->turn_ended_ms - loop->turn_began_ms);
    loop->turn_began_ms = MOMENT_NEVER;
    safe_ms = shard_take_delivered(loop->shard);
    if (safe_ms != 0) {
        metrics_took(&loop->options.shard.metrics->deliver_ms,
                     loop->turn_ended_ms - safe_ms);
    }
    mailbox_lend(&loop->mailbox);
}

/* Runs in the log thread, between two turns of this loop. */
static bool on_offer(void *context, const struct mail *mail)
{
    const struct shard_loop *loop = context;

    return walk_pass(loop->shard, mail->content);
}

static void on_timer(uv_timer_t *timer)
{
    struct shard_loop *loop = timer->data;
    struct shard_input in = {.kind = SHARD_INPUT_TICK};

    loop->timer_at_ms = MOMENT_NEVER;
    step(loop, &in);
}

static void take_batches(struct shard_loop *loop, struct batch *batch)
{
    struct shard_input in = {.kind = SHARD_INPUT_BATCHES,
                             .batches = {.list = &batch, .count = 1}};

    step(loop, &in);
    batch_unref(batch);
}

static void begin_drain(struct shard_loop *loop)
{
    if (loop->draining) {
        loop->drain_until_ms = 0;
        return;
    }
    loop->draining = loop->drain_begins = true;
    loop->drain_until_ms =
        uv_now(&loop->uv) + loop->options.drain_ms + LEAVE_TIMEOUT_MS;
    for (size_t port = 0; port < SERVER_PORTS; port++) {
        acceptor_stop(&loop->acceptors[port]);
    }
}

/* What a shard's settings mean for its listening sockets.
 * The limits come from the current configuration, so a reload changes them. */

/* To a connection that is closed at once. TLS would need a handshake first. */
#define BUSY                               \
    "HTTP/1.1 503 Service Unavailable\r\n" \
    "Retry-After: 1\r\n"                   \
    "Content-Length: 0\r\n"                \
    "Connection: close\r\n\r\n"

static bool shard_listen_is_secure(const struct shard_loop_options *o,
                                   size_t port)
{
    return port == SERVER_TLS || (port == SERVER_ADMIN && o->admin_tls);
}

static struct socket_limits shard_listen_bounds(
    const struct shard_loop_options *o)
{
    const struct shard_limits *l = o->config->apis->limits;

    return (struct socket_limits){
        l->send_buffer_max, l->receive_buffer_max, l->silence_timeout_ms};
}

/* Connections inherit their options, which saves eight system calls each. */
static void shard_listen_configure(struct shard_loop *loop)
{
    const struct socket_limits bounds = shard_listen_bounds(&loop->options);

    for (size_t port = 0; port < SERVER_PORTS; port++) {
        if (loop->acceptors[port].fd >= 0) {
            socket_configure(loop->acceptors[port].fd, &bounds);
            acceptor_changed(&loop->acceptors[port]);
        }
    }
}

static bool take_slot(atomic_size_t *count, size_t max)
{
    if (atomic_fetch_add(count, 1) < max) {
        return true;
    }
    atomic_fetch_sub(count, 1);
    return false;
}

/* A full node reads the request of a few more connections, because it may be a
 * liveness probe, and a restart would only move the clients to other nodes. */
static void on_accepted(void *context, struct acceptor *acceptor, int fd)
{
    struct shard_loop *loop = context;
    struct shard_input in = {.kind = SHARD_INPUT_OPENED};
    const struct auth_rules *auth = loop->options.config->apis->auth;
    const struct shard_limits *limits = loop->options.config->apis->limits;
    const struct socket_limits bounds = shard_listen_bounds(&loop->options);
    size_t port = (size_t)(acceptor - loop->acceptors);
    bool tls = shard_listen_is_secure(&loop->options, port);
    atomic_size_t *count = loop->options.connections;
    struct socket *s;

    if (!take_slot(count, limits->connections_max)) {
        count = loop->options.surplus;
        in.surplus = take_slot(count, MACHINE_SURPLUS_CONNECTIONS);
        acceptor_refuse(acceptor, in.surplus ? -1 : fd);
        if (!in.surplus) {
            return;
        }
    }
    if (!acceptor->inherited) {
        socket_configure(fd, &bounds);
    }
    s = socket_new(&loop->uv,
                   fd,
                   &bounds,
                   tls ? loop->options.tls_context : NULL,
                   &socket_events);
    if (s == NULL) {
        atomic_fetch_sub(count, 1);
        return;
    }
    s->stream.surplus = in.surplus;
    in.socket = s;
    in.address = acceptor->peer;
    in.secure = tls;
    in.at_admin = port == SERVER_ADMIN;
    if (auth->options.proxy_protocol && auth_rules_trust(auth, &in.address)) {
        stream_expect_preface(&s->stream);
    }
    step(loop, &in);
    s->client = in.client;
    stream_read(&s->stream, true);
    socket_watch_add(&loop->watch, s);
}

static void on_refused(void *context)
{
    struct shard_loop *loop = context;

    metrics_add(loop->options.shard.metrics, connections_refused, 1);
}

static void begin_listening(struct shard_loop *loop,
                            struct shard_loop_ports *ports)
{
    if (loop->draining) {
        shard_mail_close_ports(ports);
        return;
    }
    for (size_t port = 0; port < SERVER_PORTS; port++) {
        struct acceptor *a = &loop->acceptors[port];

        acceptor_start(a, &loop->uv, ports->fds[port], on_accepted, loop);
        a->on_refused = on_refused;
        a->farewell = bytes_text(
            shard_listen_is_secure(&loop->options, port) ? "" : BUSY);
    }
    free(ports);
    shard_listen_configure(loop);
    if (loop->options.shard.index == SHARD_LOOP_OF_SINKS) {
        step(loop, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    }
}

static void take_issuers(struct shard_loop *loop, struct buffer *issuers)
{
    step(loop,
         &(struct shard_input){.kind = SHARD_INPUT_ISSUERS,
                               .bytes = buffer_view(issuers)});
    buffer_done(issuers);
    free(issuers);
}

static void take_config(struct shard_loop *loop, struct config_snapshot *config)
{
    struct config_snapshot *before = loop->options.config;

    loop->options.config = config;
    loop->watch.silence_ms = config->apis->limits->silence_timeout_ms;
    shard_listen_configure(loop);
    step(loop,
         &(struct shard_input){.kind = SHARD_INPUT_RULES, .config = config});
    config_snapshot_unref(before);
}

static void take_mail(struct shard_loop *loop, const struct mail *mail)
{
    switch (mail->kind) {
    case MAIL_BATCH:
        take_batches(loop, mail->content);
        break;
    case MAIL_CALL:
        step(loop,
             &(struct shard_input){.kind = SHARD_INPUT_CALL,
                                   .call = mail->content});
        break;
    case MAIL_SHARED:
        step(loop, &(struct shard_input){.kind = SHARD_INPUT_TICK});
        break;
    case MAIL_TLS:
        tls_context_unref(loop->options.tls_context);
        loop->options.tls_context = mail->content;
        break;
    case MAIL_ALIVE:
        mailbox_post(loop->options.server, mail, 1);
        break;
    case MAIL_TASK:
        survey_task_add(&loop->surveys, mail->content);
        break;
    case MAIL_DRAIN:
        begin_drain(loop);
        break;
    case MAIL_DISMISS:
        step(loop, &(struct shard_input){.kind = SHARD_INPUT_DISMISS});
        break;
    case MAIL_LISTEN:
        begin_listening(loop, mail->content);
        break;
    case MAIL_ISSUERS:
        take_issuers(loop, mail->content);
        break;
    case MAIL_RULES:
        take_config(loop, mail->content);
        break;
    case MAIL_STOPPED:
    case MAIL_SHOWN:
    case MAIL_CHANGE:
    case MAIL_SURVEY:
    case MAIL_HURRY:
    case MAIL_READY:
    case MAIL_CAUGHT_UP:
    case MAIL_DUPLICATE:
    case MAIL_FOREIGN:
    case MAIL_COMMITTED:
    case MAIL_FORGET:
    case MAIL_NAMED:
    case MAIL_LEAVE:
        check_unreachable();
    }
}

static void on_mail(void *context)
{
    struct shard_loop *loop = context;
    const struct mail *mail;
    size_t count = mailbox_take(&loop->mailbox, &mail);

    for (size_t i = 0; i < count; i++) {
        take_mail(loop, &mail[i]);
    }
}

static void *run(void *argument)
{
    struct shard_loop *loop = argument;
    const struct mail stopped = {.kind = MAIL_STOPPED, .content = loop};

    (void)set_clock(loop);
    uv_run(&loop->uv, UV_RUN_DEFAULT);
    server_shared_wake();
    mailbox_post(loop->options.server, &stopped, 1);
    return NULL;
}

struct shard_loop *shard_loop_start(const struct shard_loop_options *options)
{
    static atomic_size_t surplus; /* of the process, as descriptors are */
    struct shard_loop *loop = alloc_zero(sizeof(*loop));

    loop->options = *options;
    loop->options.surplus = &surplus;
    loop->options.shard.config = options->config;
    loop->timer_at_ms = loop->turn_began_ms = MOMENT_NEVER;
    log_page_init(&loop->page);
    list_init(&loop->surveys.tasks);
    newcomers_init(&loop->newcomers, &loop->watch);
    check(uv_loop_init(&loop->uv) == 0);
    loop->uv.data = loop;
    loop->poller = poller_hold(&loop->uv);
    check(loop->poller != NULL);
    check(uv_prepare_init(&loop->uv, &loop->turn_end) == 0);
    check(uv_idle_init(&loop->uv, &loop->again) == 0);
    check(uv_timer_init(&loop->uv, &loop->timer) == 0);
    check(mailbox_init(&loop->mailbox, &loop->uv, on_mail, loop) == 0);
    loop->mailbox.on_offer = on_offer;
    socket_watch_start(&loop->watch,
                       &loop->uv,
                       options->config->apis->limits->silence_timeout_ms,
                       on_silent);
    check(uv_timer_init(&loop->uv, &loop->fitness_timer) == 0);
    loop->turn_end.data = loop->timer.data = loop->fitness_timer.data = loop;
    if (options->shard.clustered) {
        check(uv_timer_start(&loop->fitness_timer,
                             on_fitness_timer,
                             DRAIN_LOOK_MS,
                             DRAIN_LOOK_MS) == 0);
    }
    check(uv_prepare_start(&loop->turn_end, on_turn_end) == 0);
    loop->shard = shard_new(&loop->options.shard);
    for (size_t port = 0; port < SERVER_PORTS; port++) {
        loop->acceptors[port].fd = -1;
    }
    machine_start_thread(&loop->thread, "weir shard", run, loop);
    return loop;
}

void shard_loop_join(struct shard_loop *loop)
{
    pthread_join(loop->thread, NULL);
}

void shard_loop_free(struct shard_loop *loop)
{
    if (loop == NULL) {
        return;
    }
    shard_mail_drop(&loop->mailbox);
    shard_free(loop->shard);
    check(uv_loop_close(&loop->uv) == 0);
    mailbox_done(&loop->mailbox);
    tls_context_unref(loop->options.tls_context);
    config_snapshot_unref(loop->options.config);
    log_page_done(&loop->page);
    free(loop);
}
