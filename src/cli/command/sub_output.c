/* SPDX-License-Identifier: Apache-2.0 */
/* Writes no more at a time than a pipe takes without blocking once poll() said
 * that it takes any. */
#include "src/cli/command/sub_output.h"

#include "base/printable.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <unistd.h>

/* One event with its names, all of it escaped, and what was gathered before. */
#define LINES_BYTES_MAX (64 * 1024 * 1024)

void sub_output_init(struct sub_output *o, int fd, int signal_fd)
{
    *o = (struct sub_output){.fd = fd, .signal_fd = signal_fd};
    buffer_init(&o->lines, LINES_BYTES_MAX);
}

void sub_output_done(struct sub_output *o)
{
    buffer_done(&o->lines);
}

static void member_write(const char *begin,
                         struct bytes text,
                         struct buffer *out)
{
    buffer_text(out, begin);
    if (text.data == NULL) {
        buffer_text(out, "null");
    } else {
        say_quote(text, out);
    }
}

static void line_end(const struct server_msg *msg, struct buffer *out)
{
    member_write(",\"cursor\":", msg->cursor, out);
    buffer_text(out, msg->end ? ",\"end\":true}\n" : "}\n");
}

int sub_output_event(struct sub_output *o,
                     struct bytes channel,
                     const struct server_msg *msg)
{
    if (!json_valid(msg->event)) {
        return RC_MALFORMED;
    }
    if (o->raw) {
        printable_json(msg->event, &o->lines);
        buffer_text(&o->lines, "\n");
        return 0;
    }
    member_write("{\"channel\":", channel, &o->lines);
    buffer_text(&o->lines, o->batch ? ",\"events\":[" : ",\"event\":");
    printable_json(msg->event, &o->lines);
    if (o->batch) {
        buffer_text(&o->lines, "]");
    } else {
        member_write(",\"time\":", msg->time, &o->lines);
        member_write(",\"identifier\":", msg->identifier, &o->lines);
    }
    line_end(msg, &o->lines);
    return 0;
}

void sub_output_batch(struct sub_output *o,
                      struct bytes channel,
                      const struct server_msg *msg)
{
    struct bytes event;
    struct json j;

    if (!o->raw) {
        member_write("{\"channel\":", channel, &o->lines);
        buffer_text(&o->lines, ",\"events\":");
        printable_json(msg->events, &o->lines);
        line_end(msg, &o->lines);
        return;
    }
    json_value_items(&j, msg->events);
    while (server_msg_payload(&j, json_next(&j), &event)) {
        printable_json(event, &o->lines);
        buffer_text(&o->lines, "\n");
    }
}

void sub_output_error(const struct server_msg *msg, const char *what)
{
    say_line("weir",
             "%s: %.*s%s%.*s",
             what,
             (int)msg->error_type.len,
             (const char *)msg->error_type.data,
             msg->error_message.len > 0 ? ": " : "",
             (int)msg->error_message.len,
             (const char *)msg->error_message.data);
}

/* One line, on standard error: whoever reads the events expects only those. */
void sub_output_gap(const struct server_msg *msg, struct bytes channel)
{
    char count[40] = "events";

    if (bytes_equal_text(msg->reason, "reset")) {
        say_line("weir",
                 "reset of %.*s: discard its earlier values; the current ones "
                 "follow",
                 (int)channel.len,
                 (const char *)channel.data);
        return;
    }
    if (msg->missed != SERVER_MSG_MISSED_UNKNOWN) {
        (void)snprintf(count,
                       sizeof(count),
                       "%" PRIu64 " event%s",
                       msg->missed,
                       msg->missed == 1 ? "" : "s");
    }
    say_line(
        "weir",
        "gap in %.*s: %s can no longer be had (%.*s), after %.*s up to %.*s",
        (int)channel.len,
        (const char *)channel.data,
        count,
        (int)msg->reason.len,
        (const char *)msg->reason.data,
        (int)msg->from.len,
        (const char *)msg->from.data,
        (int)msg->to.len,
        (const char *)msg->to.data);
}

/* Wait until some can be written. */
static int output_wait(const struct sub_output *o)
{
    struct pollfd fds[2] = {
        {.fd = o->fd, .events = POLLOUT},
        {.fd = o->signal_fd, .events = POLLIN},
    };

    for (;;) {
        if (poll(fds, 2, -1) < 0) {
            if (errno != EINTR) {
                return RC_IO;
            }
        } else if ((fds[0].revents & (POLLERR | POLLHUP | POLLNVAL)) != 0) {
            return RC_CLOSED;
        } else if ((fds[0].revents & POLLOUT) != 0) {
            return 0;
        } else if (fds[1].revents != 0) {
            return RC_EXPIRED;
        }
    }
}

int sub_output_flush(struct sub_output *o)
{
    struct bytes rest = buffer_view(&o->lines);

    while (rest.len > 0) {
        int rc = output_wait(o);
        ssize_t n;

        if (rc != 0) {
            return rc;
        }
        n = write(o->fd, rest.data, rest.len < PIPE_BUF ? rest.len : PIPE_BUF);
        if (n >= 0) {
            rest = bytes_from(rest, (size_t)n);
        } else if (errno == EPIPE) {
            return RC_CLOSED;
        } else if (errno != EINTR && errno != EAGAIN) {
            return RC_IO;
        }
    }
    buffer_clear(&o->lines);
    return 0;
}
