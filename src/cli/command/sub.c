/* SPDX-License-Identifier: Apache-2.0 */
/* `weir sub`: prints a line for each event until it has seen enough, is asked
 * to end, or its reader goes away. Signals are blocked and read as a
 * descriptor, so that one is noticed while the output is stuck, too. */
#include "src/cli/command/sub.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/client/endpoint_links.h"
#include "src/cli/command/sub_channels.h"
#include "src/cli/command/sub_output.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define CHANNEL_BYTES_MAX 1024
#define REQUEST_BYTES_MAX 65536

struct sub {
    uv_loop_t loop;
    struct endpoint_list servers;
    struct endpoint_links links;
    uv_poll_t signals;
    uv_poll_t reader; /* tells when the reader of a pipe went away */
    uv_check_t turn;  /* writes what a turn of the loop gathered */
    int signal_fd;
    bool watches_reader;
    int output_flags; /* standard output's, to be restored */
    struct sub_output output;
    struct sub_channels channels;
    struct sub_settings settings;
    uint64_t printed;
    bool replays; /* something of the past was asked for */
    bool partial; /* the output lacks events, or a stream is not whole */
    bool ending;
    const struct endpoint *denied_by; /* NULL: the key was not refused */
    size_t denied_channel; /* its index; SIZE_MAX: the connection itself */
    int status;
};

static void end(struct sub *s, int status)
{
    if (s->ending) {
        return;
    }
    s->ending = true;
    s->status = status;
    endpoint_links_close(&s->links);
    uv_close((uv_handle_t *)&s->signals, NULL);
    uv_close((uv_handle_t *)&s->turn, NULL);
    if (s->watches_reader) {
        uv_close((uv_handle_t *)&s->reader, NULL);
    }
}

/* A signal is the usual end of a command that follows. Any other has left its
 * output incomplete, which a script must not take for a success. */
static void interrupt(struct sub *s)
{
    bool early = !s->ending && (!s->settings.follow || s->settings.until_end);

    if (early) {
        say_line("weir", "interrupted before the last event");
    }
    end(s, early ? 1 : 0);
}

static void flush(struct sub *s)
{
    int rc = sub_output_flush(&s->output);

    if (rc == RC_IO) {
        say_line(
            "weir", "cannot write to standard output: %s", strerror(errno));
        end(s, 1);
    } else if (rc == RC_EXPIRED) {
        interrupt(s);
    } else if (rc != 0) { /* the reader went away */
        end(s, 0);
    }
}

static void on_failed(void *context, const struct endpoint *denied_by)
{
    struct sub *s = context;

    s->denied_by = denied_by;
    s->denied_channel = SIZE_MAX;
    end(s, 1);
}

static void on_subscribe(void *context,
                         struct endpoint_link *link,
                         size_t index)
{
    struct sub *s = context;
    struct ws_client_options options = endpoint_ws_options(&link->server);
    CLEANUP(buffer_done) struct buffer text = {.cap = REQUEST_BYTES_MAX};

    sub_channels_request(&s->channels, index, &options.who, &text);
    (void)ws_client_send(link->ws, buffer_view(&text));
}

static void event_print(struct sub *s,
                        const struct server_msg *msg,
                        struct bytes subscribed)
{
    struct bytes channel =
        msg->channel.data != NULL ? msg->channel : subscribed;

    if (s->printed == s->settings.count || s->ending) {
        return;
    }
    if (msg->type == SERVER_MSG_EVENTS) {
        sub_output_batch(&s->output, channel, msg);
    } else if (sub_output_event(&s->output, channel, msg) != 0) {
        say_line("weir", "ignoring an event that is not JSON");
        s->partial = true;
        return;
    }
    s->printed++;
    if (s->printed == s->settings.count ||
        s->output.lines.len >= SUB_OUTPUT_GATHER_BYTES) {
        flush(s);
    }
    if (s->printed == s->settings.count) {
        end(s, s->partial ? 1 : 0);
    }
}

/* AWS ignores weir's options. The command would then wait for a message that
 * never comes, or print events that the filter excludes. */
static void lacks(struct sub *s, const char *option)
{
    flush(s);
    say_line("weir", "the server does not support %s", option);
    end(s, 1);
}

static void finish(struct sub *s, size_t index)
{
    s->channels.channels[index].finished = true;
    endpoint_links_finish(&s->links, index);
    if (++s->channels.finished == s->channels.count && !s->ending) {
        flush(s);
        end(s, s->partial ? 1 : 0);
    }
}

static void stream_ended(struct sub *s,
                         const struct server_msg *msg,
                         size_t index,
                         struct bytes channel)
{
    if (msg->empty) {
        s->partial = true;
        say_line("weir",
                 "%.*s has no events: its stream never began, or expired long "
                 "ago",
                 (int)channel.len,
                 (const char *)channel.data);
    } else if (bytes_equal_text(msg->reason, "abandoned")) {
        s->partial = true;
        flush(s);
        say_line("weir",
                 "the stream of %.*s was abandoned without an end; to wait "
                 "longer, use --after %.*s",
                 (int)channel.len,
                 (const char *)channel.data,
                 (int)msg->cursor.len,
                 (const char *)msg->cursor.data);
    }
    finish(s, index);
}

static void subscribed(struct sub *s,
                       const struct server_msg *msg,
                       size_t index,
                       struct bytes channel)
{
    bool first = !s->channels.channels[index].subscribed;

    endpoint_links_served(&s->links, index);
    sub_channels_subscribed(&s->channels, index, msg->cursor);
    say_line("weir",
             "subscribed to %.*s",
             (int)channel.len,
             (const char *)channel.data);
    if (s->settings.filter_text.len > 0 && !msg->filtered) {
        lacks(s, "--filter");
    } else if ((s->channels.options.live || s->settings.until_end) &&
               msg->cursor.data == NULL) {
        lacks(s, s->settings.follow ? "--until" : "--no-follow");
    } else if (first && s->replays && msg->cursor.data == NULL) {
        say_line(
            "weir",
            "the server does not support replay: only new events will arrive");
    }
}

static void refused(struct sub *s,
                    struct endpoint_link *link,
                    const struct server_msg *msg)
{
    bool cursor = bytes_equal_text(msg->error_type, "InvalidCursorError") ||
                  bytes_equal_text(msg->error_type, "UnknownCursorError");
    struct why why;
    size_t index;

    if (sub_channels_find(&s->channels, msg->id, &index) &&
        (s->channels.channels[index].finished ||
         endpoint_links_follow(&s->links, index, msg))) {
        return;
    }
    if (bytes_equal_text(msg->error_type, "ServiceUnavailable")) {
        int rc = why_set(&why,
                         RC_BUSY,
                         "%.*s",
                         (int)msg->error_message.len,
                         (const char *)msg->error_message.data);

        endpoint_links_drop(link, rc, &why);
        return;
    }
    sub_output_error(
        msg, cursor ? "the server refused the cursor" : "cannot subscribe");
    if (bytes_equal_text(msg->error_type, "UnauthorizedException") &&
        sub_channels_find(&s->channels, msg->id, &s->denied_channel)) {
        s->denied_by = &link->server;
    }
    end(s, 1);
}

/* What comes for one of our subscriptions. */
static void on_subscription(struct sub *s,
                            const struct server_msg *msg,
                            size_t index)
{
    CLEANUP(buffer_done) struct buffer channel = {.cap = CHANNEL_BYTES_MAX};

    endpoint_channel(s->channels.names[index], &channel);
    if (msg->type == SERVER_MSG_SUBSCRIBE_SUCCESS) {
        subscribed(s, msg, index, buffer_view(&channel));
    } else if (msg->type == SERVER_MSG_LIVE) {
        if (!s->settings.follow) {
            finish(s, index);
        }
    } else if (msg->type == SERVER_MSG_PROGRESS) {
        sub_channels_reached(&s->channels, index, msg->cursor);
    } else if (msg->type == SERVER_MSG_END) {
        stream_ended(s, msg, index, buffer_view(&channel));
    } else if (msg->type != SERVER_MSG_GAP) {
        sub_channels_reached(&s->channels, index, msg->cursor);
        event_print(s, msg, buffer_view(&channel));
        /* After a reconnect, the next stream could follow instead of "end". */
        if (msg->end && s->settings.until_end) {
            finish(s, index);
        }
    } else {
        sub_channels_reached(&s->channels, index, msg->to);
        flush(s); /* whoever reads both finds the events before the gap */
        sub_output_gap(msg, buffer_view(&channel));
        /* An erasure is deliberate, but leaves a hole in a stream. */
        s->partial |= !bytes_equal_text(
            msg->reason, s->settings.until_end ? "reset" : "erased");
    }
}

static void on_message(void *context,
                       struct endpoint_link *link,
                       const struct server_msg *msg)
{
    struct sub *s = context;
    size_t index;

    switch (msg->type) {
    case SERVER_MSG_SUBSCRIBE_SUCCESS:
    case SERVER_MSG_DATA:
    case SERVER_MSG_GAP:
    case SERVER_MSG_EVENTS:
    case SERVER_MSG_LIVE:
    case SERVER_MSG_PROGRESS:
    case SERVER_MSG_END:
        if (sub_channels_find(&s->channels, msg->id, &index) &&
            !s->channels.channels[index].finished) {
            on_subscription(s, msg, index);
        }
        break;
    case SERVER_MSG_SUBSCRIBE_ERROR:
        refused(s, link, msg);
        break;
    case SERVER_MSG_BROADCAST_ERROR:
    case SERVER_MSG_ERROR:
    case SERVER_MSG_CONNECTION_ERROR:
        sub_output_error(msg, "server error");
        s->partial |= msg->type == SERVER_MSG_BROADCAST_ERROR;
        break;
    case SERVER_MSG_NONE:
    case SERVER_MSG_CONNECTION_ACK:
    case SERVER_MSG_KA:
    case SERVER_MSG_UNSUBSCRIBE_SUCCESS:
    case SERVER_MSG_UNSUBSCRIBE_ERROR:
    case SERVER_MSG_PUBLISH_SUCCESS:
    case SERVER_MSG_PUBLISH_ERROR:
    case SERVER_MSG_OTHER:
        break;
    }
}

static const struct endpoint_links_events link_events = {
    .subscribe = on_subscribe,
    .message = on_message,
    .failed = on_failed,
};

static void on_turn(uv_check_t *turn)
{
    flush(turn->data);
}

static void on_signal(uv_poll_t *poll, int status, int events)
{
    struct sub *s = poll->data;

    (void)status;
    (void)events;
    flush(s);
    interrupt(s);
}

static void on_reader(uv_poll_t *poll, int status, int events)
{
    struct sub *s = poll->data;

    if (status < 0 || (events & UV_DISCONNECT) != 0) {
        end(s, 0);
    }
}

static void watch(struct sub *s)
{
    uv_handle_type type = uv_guess_handle(STDOUT_FILENO);
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGINT);
    (void)sigaddset(&set, SIGTERM);
    check(sigprocmask(SIG_BLOCK, &set, NULL) == 0);
    s->signal_fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    check(s->signal_fd >= 0);
    check(uv_poll_init(&s->loop, &s->signals, s->signal_fd) == 0);
    s->signals.data = s;
    check(uv_poll_start(&s->signals, UV_READABLE, on_signal) == 0);
    check(uv_check_init(&s->loop, &s->turn) == 0);
    s->turn.data = s;
    check(uv_check_start(&s->turn, on_turn) == 0);
    /* A terminal is shared with others, whom non-blocking mode would harm. */
    s->output_flags = fcntl(STDOUT_FILENO, F_GETFL);
    s->watches_reader = (type == UV_NAMED_PIPE || type == UV_TCP) &&
                        uv_poll_init(&s->loop, &s->reader, STDOUT_FILENO) == 0;
    if (s->watches_reader) {
        s->reader.data = s;
        check(uv_poll_start(&s->reader, UV_DISCONNECT, on_reader) == 0);
    }
}

/* A replay, and resuming after a reconnect, also need the history permission.
 */
static void explain_denial(const struct sub *s)
{
    size_t i = s->denied_channel;
    sigset_t none;

    /* Nothing reads the signal descriptor now, and the server may be slow. */
    (void)sigemptyset(&none);
    check(sigprocmask(SIG_SETMASK, &none, NULL) == 0);
    if (i == SIZE_MAX) {
        (void)endpoint_ask_explain(s->denied_by, RIGHT_CONNECT, NULL);
    } else if (!endpoint_ask_explain(
                   s->denied_by, RIGHT_SUBSCRIBE, s->channels.names[i]) &&
               (s->replays || s->channels.channels[i].subscribed)) {
        (void)endpoint_ask_explain(
            s->denied_by, RIGHT_HISTORY, s->channels.names[i]);
    }
}

static int subscribe(struct sub *s)
{
    check(uv_loop_init(&s->loop) == 0);
    watch(s);
    sub_output_init(&s->output, STDOUT_FILENO, s->signal_fd);
    s->output.raw = s->settings.raw;
    s->output.batch = s->settings.batch;
    s->links = (struct endpoint_links){.servers = &s->servers,
                                       .events = &link_events,
                                       .context = s,
                                       .count = s->channels.count,
                                       .reconnect = s->settings.reconnect};
    endpoint_links_start(&s->links, &s->loop);
    (void)uv_run(&s->loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&s->loop) == 0);
    sub_output_done(&s->output);
    if (s->watches_reader && s->output_flags >= 0) {
        (void)fcntl(STDOUT_FILENO, F_SETFL, s->output_flags);
    }
    (void)close(s->signal_fd);
    if (s->denied_by != NULL) {
        explain_denial(s);
    }
    for (size_t i = 0; s->status != 0 && i < s->channels.count; i++) {
        endpoint_ask_explain_name(RIGHT_SUBSCRIBE, s->channels.names[i]);
    }
    sub_channels_done(&s->channels);
    endpoint_links_done(&s->links);
    endpoint_list_done(&s->servers);
    return s->status;
}

int sub_run(const struct options *o, const struct sub_settings *settings)
{
    static struct sub s;
    struct endpoint_arguments arguments = endpoint_arguments(o);
    struct why why;

    s.settings = *settings;
    s.replays = strcmp(settings->begin, SUB_BEGIN_NOW) != 0;
    sub_channels_init(
        &s.channels, o->operands, o->operand_count, s.settings.begin);
    s.channels.options = (struct reader_options){
        .live = !settings->follow,
        .until_end = settings->until_end,
        .batch = settings->batch,
        .observes = !settings->confirm || !settings->follow,
        .interval_ms = settings->interval_ms,
        .filter = settings->filter_text,
    };
    if (endpoint_list_init(&s.servers, &arguments, &why) != 0) {
        return options_complain(o->command, "%s", why.text);
    }
    return subscribe(&s);
}
