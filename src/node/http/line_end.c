/* SPDX-License-Identifier: Apache-2.0 */
/* The confirmation has the members of a result, so that a client can check all
 * lines of the response in the same way. */
#include "src/node/http/line_end.h"

#include "base/check.h"
#include "src/node/client/unfinished.h"
#include "src/node/commit/publish.h"

void line_end_init(struct line_end *end, bool requested, size_t line_bytes_max)
{
    *end =
        (struct line_end){.state = requested ? LINE_END_WAITING : LINE_END_NONE,
                          .due_ms = MOMENT_NEVER};
    buffer_init(&end->line, line_bytes_max);
}

void line_end_done(struct line_end *end)
{
    buffer_done(&end->line);
    end->state = LINE_END_NONE;
    end->due_ms = MOMENT_NEVER;
}

void line_end_hold(struct line_end *end, struct bytes line, struct moment now)
{
    check(end->line.len == 0);
    buffer_append(&end->line, line);
    check(!end->line.overflowed);
    end->due_ms = now.mono_ms + LINE_END_HOLD_MS;
}

void line_end_release(struct line_end *end)
{
    buffer_trim(&end->line, UNFINISHED_SMALL_BYTES / 4);
    end->due_ms = MOMENT_NEVER;
}

/* The rule of handler_publish.c, applied to all lines of the request. */
static bool handler_permits(const struct line_end *end)
{
    return end->passed && !end->value_dropped;
}

struct bytes line_end_last(const struct line_end *end,
                           bool first,
                           enum line_mark *ret_mark)
{
    if (end->failed || end->line.len > 0) {
        *ret_mark = end->failed ? LINE_EARLIER : LINE_MARKED;
        return buffer_view(&end->line);
    }
    if (!first && !handler_permits(end)) {
        *ret_mark = LINE_EARLIER;
        return bytes_of(NULL, 0);
    }
    /* A handler must be able to refuse a request that only ends a stream. */
    *ret_mark = first ? LINE_MARKED : LINE_CLOSING;
    return bytes_text("null");
}

void line_end_sent(struct line_end *end, enum line_mark mark)
{
    end->state = mark != LINE_EARLIER && end->line.len == 0 ? LINE_END_NULL
                                                            : LINE_END_LINE;
    line_end_release(end);
}

void line_end_result(struct line_end *end,
                     const struct publish *publish,
                     bool newest,
                     struct buffer *out)
{
    bool dropped =
        publish->handled && publish->items[0].handled == PUBLISH_DROPPED;

    end->passed |= !dropped;
    if (newest) {
        end->value_dropped = dropped && publish->latest;
    }
    if (dropped && end->state == LINE_END_LINE) {
        end->state = LINE_END_WAITING; /* a closing null may carry the mark */
    }
    end->failed |= publish->problem != PROBLEM_NONE ||
                   publish->items[0].outcome.problem != PROBLEM_NONE;
    if (end->state == LINE_END_NULL && !end->failed) {
        line_end_report(end, out);
    } else if (publish->problem != PROBLEM_NONE) {
        struct problem_words words;

        answer_line_error(
            out, publish->problem, publish_words(publish, &words));
    } else if (end->state != LINE_END_NONE) { /* the report tells of the end */
        answer_publish_result(
            out, bytes_of(NULL, 0), &publish->items[0].outcome, 1);
    } else {
        publish_print(publish, bytes_of(NULL, 0), out);
    }
}

void line_end_report(struct line_end *end, struct buffer *out)
{
    /* A last line that timed out may still be stored, with the mark. */
    static const struct problem_words failed = {
        .message = "The end of the stream is not confirmed, because a line "
                   "failed"};
    static const struct problem_words dropped = {
        .message = "The stream has not ended, because the onPublish handler "
                   "dropped the events that would end it"};

    if (end->failed || !handler_permits(end)) {
        answer_http_error(
            out, PROBLEM_END_MALFORMED, end->failed ? &failed : &dropped);
    } else {
        buffer_text(out, "{\"failed\":[],\"successful\":[],\"end\":true}");
    }
    end->state = LINE_END_NONE;
}
