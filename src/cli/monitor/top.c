/* SPDX-License-Identifier: Apache-2.0 */
/* `weir top`. A round asks for the statistics and then for the busiest
 * channels, on a loop that also hears keys and signals, so a node that hangs
 * does not hold the terminal. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/duration.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/monitor/top_sample.h"
#include "src/cli/monitor/top_view.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define UNBOUNDED (SIZE_MAX / 4)
#define INTERVAL_MS_DEFAULT 2000
#define INTERVAL_MS_MIN 100
#define INTERVAL_MS_MAX 3600000
#define TIMEOUT_MS 10000

/* A window shows as many channels as fit. */
#define CHANNELS_PATH "/channels?order=rate&limit=50"
#define CHANNELS_PLAIN_PATH "/channels?order=rate&limit=10"

static const int signal_numbers[] = {
    SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH, SIGTSTP};
#define SIGNALS (sizeof(signal_numbers) / sizeof(signal_numbers[0]))

/* The terminal on standard output while `weir top` has it: the alternate
 * screen, no cursor, and keys without echo. Ctrl-C and Ctrl-Z stay signals.
 * Control sequences of ECMA-48, and xterm's private modes 7 (wrap), 25 (cursor)
 * and 1049 (alternate screen). */

/* Zeroed, it is not entered. */
struct top_terminal {
    bool entered;
    bool has_modes;
    struct termios modes; /* to restore */
};

#define ENTER "\033[?1049h\033[?25l\033[?7l"
#define LEAVE "\033[?7h\033[?25h\033[?1049l"
#define ERASE_LINE "\033[2K"
#define ERASE_BELOW "\033[J"

/* Whether standard output is a terminal that can be redrawn. */
static bool top_terminal_usable(void)
{
    const char *kind = getenv("TERM");

    return isatty(STDOUT_FILENO) && (kind == NULL || strcmp(kind, "dumb") != 0);
}

/* A terminal that has gone also sends SIGHUP, which ends the command. */
static void send_bytes(struct bytes bytes)
{
    (void)fwrite(bytes.data, 1, bytes.len, stdout);
    (void)fflush(stdout);
}

/* Entering or leaving a second time does nothing. */
static void top_terminal_enter(struct top_terminal *t)
{
    if (t->entered) {
        return;
    }
    t->entered = true;
    t->has_modes = tcgetattr(STDIN_FILENO, &t->modes) == 0;
    if (t->has_modes) {
        struct termios modes = t->modes;

        modes.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        modes.c_cc[VMIN] = 1;
        modes.c_cc[VTIME] = 0;
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &modes);
    }
    send_bytes(bytes_text(ENTER));
}

static void top_terminal_leave(struct top_terminal *t)
{
    if (!t->entered) {
        return;
    }
    t->entered = false;
    send_bytes(bytes_text(LEAVE));
    if (t->has_modes) {
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &t->modes);
    }
}

static struct top_view_size top_terminal_size(void)
{
    struct winsize size;

    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 ||
        size.ws_row == 0) {
        return (struct top_view_size){.columns = 80, .rows = 24};
    }
    return (struct top_view_size){.columns = size.ws_col, .rows = size.ws_row};
}

/* Replace the screen with these lines, which fit it.
 * Each line is addressed, so a window that has just shrunk does not scroll. */
static void top_terminal_draw(struct bytes lines)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = SIZE_MAX / 4};
    struct bytes line;
    size_t row = 1;

    for (; bytes_split(&lines, '\n', &line); row++) {
        buffer_printf(&out, "\033[%zu;1H" ERASE_LINE, row);
        buffer_append(&out, line);
    }
    if (row <= top_terminal_size().rows) {
        buffer_printf(&out, "\033[%zu;1H" ERASE_BELOW, row);
    }
    send_bytes(buffer_view(&out));
}

struct top {
    const struct options *options;
    struct endpoint endpoint;
    uint64_t interval_ms;
    uint64_t samples_left;
    bool plain;
    int status; /* to exit with */

    uv_loop_t loop;
    uv_timer_t pace;
    uv_timer_t timeout;
    uv_signal_t signals[SIGNALS];
    uv_tty_t keys;
    char typed[64];
    struct top_terminal terminal;

    struct http_client *http; /* NULL: no request is open */
    bool asks_channels;
    bool stale;        /* the last round got no statistics */
    uint64_t round_ms; /* when the round began */
    struct buffer before;
    struct buffer stats;
    struct buffer sample;
    struct buffer failure; /* of the last request, as a sentence */
};

static const struct options_entry entries[] = {
    {"interval",
     "DURATION",
     "The time between two samples (default 2s).",
     false},
    {"count", "N", "Print N samples, one below the other, and exit.", false},
    {"json", NULL, "Print each sample as one line of JSON.", false},
    ENDPOINT_OPTIONS,
};

static int run(const struct options *o);

const struct command top_command = {
    .name = "weir top",
    .brief = "Show a cluster's rates, latencies and lag, live.",
    .operands = "[URL]",
    .url_operand = 1,
    .summary = "Show the rates, latencies and lag of all nodes, the busiest "
               "channels, the sinks and the sources. Press q to quit. If the "
               "output is not a terminal, the samples are printed one below "
               "the other. Requires a monitor or admin key.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static void close_handle(void *handle)
{
    if (((uv_handle_t *)handle)->loop != NULL && !uv_is_closing(handle)) {
        uv_close(handle, NULL);
    }
}

static void end_request(struct top *t)
{
    if (t->http != NULL) {
        http_client_close(t->http);
        t->http = NULL;
    }
    (void)uv_timer_stop(&t->timeout);
}

static void stop(struct top *t)
{
    top_terminal_leave(&t->terminal);
    end_request(t);
    close_handle(&t->pace);
    close_handle(&t->timeout);
    close_handle(&t->keys);
    for (size_t i = 0; i < SIGNALS; i++) {
        close_handle(&t->signals[i]);
    }
}

static void say_failure(struct top *t, const char *prefix)
{
    say_line(top_command.name,
             "%s%.*s",
             prefix,
             (int)t->failure.len,
             t->failure.len > 0 ? (const char *)t->failure.data : "");
}

static void draw(struct top *t)
{
    CLEANUP(buffer_done) struct buffer notice = {.cap = UNBOUNDED};
    CLEANUP(buffer_done) struct buffer lines = {.cap = UNBOUNDED};

    if (t->plain || t->sample.len == 0) {
        return;
    }
    if (t->failure.len > 0) {
        buffer_text(&notice,
                    t->stale ? "NOT CURRENT, retrying: " : "No channels: ");
        buffer_append(&notice, buffer_view(&t->failure));
    }
    top_terminal_enter(&t->terminal);
    top_view_write(buffer_view(&t->sample),
                   buffer_view(&notice),
                   top_terminal_size(),
                   &lines);
    top_terminal_draw(buffer_view(&lines));
}

/* False: the output takes no more. */
static bool print(struct top *t)
{
    const struct top_view_size any = {SIZE_MAX, SIZE_MAX};
    CLEANUP(buffer_done) struct buffer lines = {.cap = UNBOUNDED};

    if (t->failure.len > 0) {
        say_failure(t, "warning: no channels: ");
    }
    if (options_has(t->options, "json")) {
        say_json(stdout, buffer_view(&t->sample));
    } else {
        top_view_write(buffer_view(&t->sample), bytes_text(""), any, &lines);
        say_text(stdout, buffer_view(&lines));
    }
    printf("\n");
    if (fflush(stdout) == 0) {
        return true;
    }
    if (errno != EPIPE) {
        say_line(top_command.name, "cannot write: %s", strerror(errno));
        t->status = 1;
    }
    clearerr(stdout);
    return false;
}

static void on_pace(uv_timer_t *timer);

static void end_round(struct top *t, bool counts)
{
    uint64_t took_ms = uv_now(&t->loop) - t->round_ms;

    if (counts && --t->samples_left == 0) {
        stop(t);
        return;
    }
    draw(t);
    (void)uv_timer_start(&t->pace,
                         on_pace,
                         t->interval_ms - smaller(took_ms, t->interval_ms),
                         0);
}

/* The first round has no rates yet, so only a window shows it. */
static void take_channels(struct top *t, struct bytes channels)
{
    bool printed = t->plain && t->before.len > 0;

    t->stale = false;
    buffer_clear(&t->sample);
    top_sample_write(
        buffer_view(&t->before), buffer_view(&t->stats), channels, &t->sample);
    buffer_clear(&t->before);
    buffer_append(&t->before, buffer_view(&t->stats));
    if (printed && !print(t)) {
        stop(t);
    } else {
        end_round(t, printed);
    }
}

/* A node that has responded once may come back, but a refused key stays so. */
static void take_failure(struct top *t, int status)
{
    if (t->asks_channels) {
        take_channels(t, bytes_text(""));
    } else if (t->before.len == 0 || status == 401 || status == 403) {
        stop(t);
        say_failure(t, "");
        t->status = 1;
    } else {
        if (t->plain) {
            say_failure(t, "");
        }
        t->stale = true;
        t->status |= options_has(t->options, "count");
        end_round(t, true);
    }
}

static void ask(struct top *t, bool channels);

static void on_answer(void *context, int status, struct bytes body)
{
    struct top *t = context;
    const char *list = t->asks_channels ? "items" : "nodes";

    end_request(t);
    buffer_clear(&t->failure);
    if (status != 200) {
        endpoint_ask_refusal(status, body, &t->failure);
    } else if (!json_valid(body) || json_value_type(json_value_find(
                                        body, list)) != JSON_ARRAY_BEGIN) {
        buffer_text(&t->failure, "the server's response is not a list");
    } else if (t->asks_channels) {
        take_channels(t, body);
        return;
    } else {
        buffer_clear(&t->stats);
        buffer_append(&t->stats, body);
        ask(t, true);
        return;
    }
    take_failure(t, status);
}

static void on_closed(void *context, int rc, const struct why *why)
{
    struct top *t = context;

    (void)rc;
    t->http = NULL;
    end_request(t);
    buffer_clear(&t->failure);
    buffer_text(&t->failure, why->text);
    take_failure(t, 0);
}

static void on_timeout(uv_timer_t *timer)
{
    struct top *t = timer->data;

    end_request(t);
    buffer_clear(&t->failure);
    buffer_printf(
        &t->failure, "no response within %d seconds", TIMEOUT_MS / 1000);
    take_failure(t, 0);
}

static void ask(struct top *t, bool channels)
{
    static const struct http_client_events events = {.answered = on_answer,
                                                     .closed = on_closed};
    struct http_client_options options = endpoint_http_options(&t->endpoint);
    const char *channels_path = t->plain ? CHANNELS_PLAIN_PATH : CHANNELS_PATH;

    t->asks_channels = channels;
    options.path = channels ? channels_path : "/cluster/stats";
    options.method = "GET";
    check(uv_timer_start(&t->timeout, on_timeout, TIMEOUT_MS, 0) == 0);
    t->http = http_client_open(&t->loop, &options, &events, t);
    check(http_client_post(t->http, bytes_of(NULL, 0)) == 0);
}

static void on_pace(uv_timer_t *timer)
{
    struct top *t = timer->data;

    t->round_ms = uv_now(&t->loop);
    ask(t, false);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct top *t = handle->data;

    if (number == SIGTSTP) {
        top_terminal_leave(&t->terminal);
        (void)raise(SIGSTOP);
    }
    if (number == SIGTSTP || number == SIGWINCH) {
        draw(t);
    } else {
        stop(t);
    }
}

static void on_room(uv_handle_t *handle, size_t wanted, uv_buf_t *ret)
{
    struct top *t = handle->data;

    (void)wanted;
    *ret = uv_buf_init(t->typed, sizeof(t->typed));
}

static void on_keys(uv_stream_t *stream, ssize_t count, const uv_buf_t *typed)
{
    if (count < 0 || memchr(typed->base, 'q', (size_t)count) != NULL ||
        memchr(typed->base, 'Q', (size_t)count) != NULL) {
        stop(stream->data);
    }
}

/* Without a keyboard, signals still end the command. */
static void watch_terminal(struct top *t)
{
    for (size_t i = 0; i < SIGNALS; i++) {
        check(uv_signal_init(&t->loop, &t->signals[i]) == 0);
        t->signals[i].data = t;
        check(uv_signal_start(&t->signals[i], on_signal, signal_numbers[i]) ==
              0);
    }
    if (isatty(STDIN_FILENO) &&
        uv_tty_init(&t->loop, &t->keys, STDIN_FILENO, 1) == 0) {
        t->keys.data = t;
        (void)uv_read_start((uv_stream_t *)&t->keys, on_room, on_keys);
    } else {
        t->keys.loop = NULL;
    }
}

/* A number without a unit counts seconds, as for top(1). */
static bool read_interval(const char *text, uint64_t *ms)
{
    if (text_decimal(bytes_text(text), ms)) {
        *ms = smaller(*ms, INTERVAL_MS_MAX) * 1000;
    } else if (!duration_parse(bytes_text(text), ms)) {
        return false;
    }
    return *ms >= INTERVAL_MS_MIN && *ms <= INTERVAL_MS_MAX;
}

static int run(const struct options *o)
{
    const char *interval = options_value(o, "interval");
    struct top t = {.options = o,
                    .interval_ms = INTERVAL_MS_DEFAULT,
                    .samples_left = UINT64_MAX};

    if (interval != NULL && !read_interval(interval, &t.interval_ms)) {
        return options_complain(
            o->command,
            "--interval: '%s' is not a duration from 100ms to 1h",
            interval);
    }
    if (!option_number(o, "count", 1, UINT32_MAX, &t.samples_left)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (!endpoint_open(&t.endpoint, o)) {
        return OPTIONS_EXIT_USAGE;
    }
    t.plain = options_has(o, "json") || options_has(o, "count") ||
              !top_terminal_usable();
    t.before.cap = t.stats.cap = t.sample.cap = t.failure.cap = UNBOUNDED;
    check(uv_loop_init(&t.loop) == 0);
    check(uv_timer_init(&t.loop, &t.pace) == 0);
    check(uv_timer_init(&t.loop, &t.timeout) == 0);
    t.pace.data = t.timeout.data = &t;
    if (!t.plain) {
        watch_terminal(&t);
    }
    check(uv_timer_start(&t.pace, on_pace, 0, 0) == 0);
    uv_run(&t.loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&t.loop) == 0);
    endpoint_done(&t.endpoint);
    buffer_done(&t.before);
    buffer_done(&t.stats);
    buffer_done(&t.sample);
    buffer_done(&t.failure);
    return t.status;
}
