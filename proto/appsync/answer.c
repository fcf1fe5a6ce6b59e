/* SPDX-License-Identifier: Apache-2.0 */
/* Answers are built left to right into a buffer: no tree, no copy. */
#include "proto/appsync/answer.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/inlining.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <stdio.h>

/* Open an object with its type and, when there is one, its id. */
static inline __attribute__((always_inline)) void begin(struct buffer *out,
                                                        const char *type,
                                                        struct bytes id)
{
    buffer_text(out, "{\"type\":\"");
    buffer_text(out, type);
    if (id.len > 0) {
        check(id.len <= CLIENT_MSG_ID_BYTES_MAX);
        buffer_text(out, "\",\"id\":\"");
        buffer_append(out, id);
    }
    buffer_text(out, "\"");
}

void answer_success(struct buffer *out, const char *type, struct bytes id)
{
    begin(out, type, id);
    buffer_text(out, "}");
}

/* The member errors with one error in it; `code` 0: without a number. */
static void errors(struct buffer *out,
                   const char *name,
                   const char *message,
                   const struct problem_words *words,
                   int code)
{
    if (words != NULL) {
        name = words->name[0] != '\0' ? words->name : name;
        message = words->message[0] != '\0' ? words->message : message;
    }
    buffer_text(out, "\"errors\":[{\"errorType\":\"");
    buffer_text(out, name);
    if (message[0] != '\0') {
        buffer_text(out, "\",\"message\":\"");
        json_escape(bytes_text(message), out);
    }
    buffer_text(out, "\"");
    if (words != NULL && words->urls != NULL) {
        buffer_text(out, ",\"urls\":");
        buffer_text(out, words->urls);
    }
    if (code != 0) {
        buffer_text(out, ",\"errorCode\":");
        buffer_decimal(out, (uint64_t)code);
    }
    buffer_text(out, "}]}");
}

void answer_error(struct buffer *out,
                  const char *type,
                  struct bytes id,
                  enum problem problem,
                  const struct problem_words *words)
{
    bool numbered = strcmp(type, "connection_error") == 0;

    check(problem != PROBLEM_NONE);
    begin(out, type, id);
    buffer_text(out, ",");
    errors(out,
           problem_name_ws(problem),
           problem_message_ws(problem),
           words,
           numbered ? problem_status(problem) : 0);
}

static void http_error(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words,
                       int code)
{
    check(problem != PROBLEM_NONE);
    buffer_text(out, "{");
    errors(out,
           problem_name_http(problem),
           problem_message_http(problem),
           words,
           code);
}

void answer_http_error(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words)
{
    http_error(out, problem, words, 0);
}

void answer_line_error(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words)
{
    http_error(out, problem, words, problem_status(problem));
}

void answer_control_error(struct buffer *out, const char *message)
{
    buffer_text(out, "{\"message\":");
    json_value_quote(bytes_text(message), out);
    buffer_text(out, "}");
}

static void outcome_code(struct buffer *out, enum problem problem)
{
    buffer_text(out, "{\"code\":\"");
    buffer_text(out, problem_name_http(problem));
    buffer_text(out, "\",\"identifier\":\"");
}

static void outcome_message(struct buffer *out,
                            const struct answer_outcome *outcome)
{
    const char *message =
        outcome->words != NULL && (outcome->words->message[0] != 0 ||
                                   outcome->problem == PROBLEM_HANDLER_REFUSED)
            ? outcome->words->message
            : problem_message_http(outcome->problem);

    if (message[0] != '\0') {
        buffer_text(out, ",\"message\":\"");
        json_escape(bytes_text(message), out);
        buffer_text(out, "\"");
    }
}

/* The items of an array: the outcomes that failed, or those that did not. */
static void outcome_items(struct buffer *out,
                          const struct answer_outcome *outcomes,
                          size_t count,
                          bool failed)
{
    bool first = true;

    for (size_t i = 0; i < count; i++) {
        const struct answer_outcome *outcome = &outcomes[i];

        if ((outcome->problem != PROBLEM_NONE) != failed) {
            continue;
        }
        if (!first) {
            buffer_text(out, ",");
        }
        first = false;
        if (failed) {
            outcome_code(out, outcome->problem);
        } else {
            buffer_text(out, "{\"identifier\":\"");
        }
        buffer_uuid(out, outcome->identifier);
        buffer_text(out, "\",\"index\":");
        buffer_decimal(out, i);
        if (failed || outcome->words != NULL) {
            outcome_message(out, outcome);
        }
        buffer_text(out, "}");
    }
}

INLINE_CALLS void answer_publish_result(struct buffer *out,
                                        struct bytes id,
                                        const struct answer_outcome *outcomes,
                                        size_t count)
{
    if (id.data == NULL) {
        buffer_text(out, "{\"failed\":[");
        outcome_items(out, outcomes, count, true);
        buffer_text(out, "],\"successful\":[");
        outcome_items(out, outcomes, count, false);
    } else {
        begin(out, "publish_success", id);
        buffer_text(out, ",\"successful\":[");
        outcome_items(out, outcomes, count, false);
        buffer_text(out, "],\"failed\":[");
        outcome_items(out, outcomes, count, true);
    }
    buffer_text(out, "]}");
}

void answer_data_begin(struct buffer *out, struct bytes id)
{
    static const struct bytes before =
        BYTES_LITERAL("{\"type\":\"data\",\"id\":\"");
    static const struct bytes behind = BYTES_LITERAL("\",\"event\":");

    check(id.len > 0 && id.len <= CLIENT_MSG_ID_BYTES_MAX);
    buffer_append(out, before);
    buffer_append(out, id);
    buffer_append(out, behind);
}

void answer_data_suffix(struct buffer *out, struct bytes event)
{
    buffer_text(out, "\"");
    json_escape(event, out);
    buffer_text(out, "\"}");
}

static void cursor_member(struct buffer *out,
                          const char *name,
                          const struct cursor *cursor)
{
    buffer_text(out, ",\"");
    buffer_text(out, name);
    buffer_text(out, "\":\"");
    cursor_encode(cursor, out);
    buffer_text(out, "\"");
}

/* Channel names need no escapes. */
static void channel_member(struct buffer *out, struct bytes channel)
{
    buffer_text(out, "\"channel\":\"");
    channel_name_print(channel, out);
    buffer_text(out, "\"");
}

void answer_subscribed(struct buffer *out,
                       struct bytes id,
                       const struct cursor *from)
{
    begin(out, "subscribe_success", id);
    cursor_member(out, "cursor", from);
    buffer_text(out, "}");
}

/* When, and which: a comma before each. Written in place, as there is one for
 * every event. */
static void acceptance_members(struct buffer *out,
                               const struct answer_event *event)
{
    static const char form[] = ",\"time\":\"2026-01-31T12:00:00.000Z\","
                               "\"identifier\":\"00000000-0000-7000-8000-"
                               "000000000000\"";
    enum {
        TIME = sizeof(",\"time\":\"") - 1,
        IDENTIFIER = TIME + TEXT_TIME_LEN + sizeof("\",\"identifier\":\"") - 1
    };
    char *at = (char *)buffer_reserve(out, sizeof(form));
    uint8_t id[16];

    if (at == NULL) {
        return;
    }
    memcpy(at, form, sizeof(form));
    text_time(event_time_ms(event->sequence, event->time_ms), at + TIME);
    event_uuid(event->origin, event->sequence, id);
    text_uuid(id, at + IDENTIFIER);
    buffer_advance(out, sizeof(form) - 1);
    if (event->end) {
        buffer_text(out, ",\"end\":true");
    }
}

void answer_data_suffix_cursor(struct buffer *out,
                               const struct answer_event *event)
{
    buffer_text(out, "\"");
    json_escape(event->content, out);
    buffer_text(out, "\",\"cursor\":\"");
    cursor_encode(event->cursor, out);
    buffer_text(out, "\",\"channel\":\"");
    channel_name_print(event->channel, out);
    buffer_text(out, "\"");
    acceptance_members(out, event);
    buffer_text(out, "}");
}

void answer_live(struct buffer *out, struct bytes id, const struct cursor *at)
{
    begin(out, "live", id);
    cursor_member(out, "cursor", at);
    buffer_text(out, "}");
}

void answer_progress(struct buffer *out,
                     struct bytes id,
                     const struct cursor *at)
{
    begin(out, "progress", id);
    cursor_member(out, "cursor", at);
    buffer_text(out, "}");
}

static void empty_member(struct buffer *out, enum answer_stream outcome)
{
    buffer_text(out, outcome == ANSWER_STREAM_EMPTY ? ",\"empty\":true" : "");
}

static void outcome_members(struct buffer *out,
                            const struct cursor *at,
                            enum answer_stream outcome)
{
    buffer_text(out,
                outcome == ANSWER_STREAM_FINISHED ? "\"reason\":\"finished\""
                                                  : "\"reason\":\"abandoned\"");
    empty_member(out, outcome);
    cursor_member(out, "cursor", at);
}

void answer_finished(struct buffer *out,
                     struct bytes id,
                     const struct cursor *at,
                     enum answer_stream outcome)
{
    begin(out, "end", id);
    buffer_text(out, ",");
    outcome_members(out, at, outcome);
    buffer_text(out, "}");
}

void answer_batch_begin(struct buffer *out, struct bytes id)
{
    begin(out, "events", id);
    buffer_text(out, ",");
}

static void gap_members(struct buffer *out, const struct answer_gap *gap)
{
    buffer_text(out, "\"reason\":\"");
    buffer_text(out, gap->reason);
    buffer_text(out, "\"");
    cursor_member(out, "from", &gap->from);
    cursor_member(out, "to", &gap->to);
    if (gap->counted) {
        buffer_text(out, ",\"missed\":");
        buffer_decimal(out, gap->missed);
    }
}

void answer_gap(struct buffer *out,
                struct bytes id,
                const struct answer_gap *gap)
{
    begin(out, "gap", id);
    buffer_text(out, ",");
    gap_members(out, gap);
    buffer_text(out, "}");
}

static void stream_id(struct buffer *out, const struct cursor *cursor)
{
    buffer_text(out, "id: ");
    cursor_encode(cursor, out);
    buffer_text(out, "\n");
}

static void event_members(struct buffer *out, const struct answer_event *event)
{
    buffer_text(out, "{");
    channel_member(out, event->channel);
    buffer_text(out, ",\"event\":");
    json_value_line(event->content, out);
    acceptance_members(out, event);
}

void answer_event_object(struct buffer *out, const struct answer_event *event)
{
    event_members(out, event);
    buffer_text(out, "}");
}

void answer_gap_object(struct buffer *out, const struct answer_gap *gap)
{
    buffer_text(out, "{");
    gap_members(out, gap);
    buffer_text(out, "}");
}

void answer_stream_begin(struct buffer *out,
                         const struct cursor *from,
                         bool message)
{
    stream_id(out, from);
    buffer_text(out, message ? "event: weir/cursor\ndata\n\n" : "\n");
}

void answer_stream_event(struct buffer *out, const struct answer_event *event)
{
    stream_id(out, event->cursor);
    buffer_text(out, "data: ");
    event_members(out, event);
    buffer_text(out, "}\n\n");
}

/* A reader ends a line at CR, LF or both. Each starts a new data field, so the
 * text cannot forge another field. Half a surrogate pair becomes U+FFFD. */
static void stream_lines(struct buffer *out, struct bytes text)
{
    size_t at = 0;

    while (at < text.len) {
        struct bytes rest = bytes_from(text, at);
        bool half = rest.len > 2 && rest.data[0] == 0xed && rest.data[1] > 0x9f;

        if (half || rest.data[0] == '\r' || rest.data[0] == '\n') {
            bool both = bytes_starts_with(rest, bytes_text("\r\n"));

            buffer_append(out, bytes_of(text.data, at));
            buffer_text(out, half ? "\xef\xbf\xbd" : "\ndata: ");
            text = bytes_from(rest, half ? 3 : both ? 2 : 1);
            at = 0;
        } else {
            at++;
        }
    }
    buffer_append(out, text);
}

void answer_stream_raw(struct buffer *out, const struct answer_event *event)
{
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, event->content.len);
    stream_id(out, event->cursor);
    buffer_text(out, "data: ");
    if (json_value_text(event->content, &text)) {
        stream_lines(out, buffer_view(&text));
    } else {
        json_value_line(event->content, out);
    }
    buffer_text(out, "\n\n");
}

void answer_stream_raw_channel(struct buffer *out,
                               const struct answer_event *event)
{
    buffer_text(out, "event: ");
    channel_name_print(event->channel, out);
    buffer_text(out, "\n");
    answer_stream_raw(out, event);
}

void answer_stream_name(struct buffer *out, struct bytes name)
{
    buffer_text(out, "event: ");
    buffer_append(out, name);
    buffer_text(out, "\n");
}

void answer_stream_live(struct buffer *out, const struct cursor *at)
{
    buffer_text(out, "event: live\ndata: {\"cursor\":\"");
    cursor_encode(at, out);
    buffer_text(out, "\"}\n\n");
}

void answer_stream_finished(struct buffer *out,
                            const struct cursor *at,
                            enum answer_stream outcome)
{
    buffer_text(out, "event: end\nid: ");
    cursor_encode(at, out);
    buffer_text(out, ANSWER_STREAM_ENDED "\ndata: {");
    outcome_members(out, at, outcome);
    buffer_text(out, "}\n\n");
}

void answer_stream_gap(struct buffer *out, const struct answer_gap *gap)
{
    buffer_text(out, "event: gap\n");
    stream_id(out, &gap->to);
    buffer_text(out, "data: {");
    gap_members(out, gap);
    buffer_text(out, "}\n\n");
}

void answer_stream_end(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words)
{
    buffer_text(out, "event: end\ndata: ");
    answer_http_error(out, problem, words);
    buffer_text(out, "\n\n");
}

void answer_stream_alive(struct buffer *out)
{
    buffer_text(out, ":\n\n");
}

void answer_history_begin(struct buffer *out, bool batches)
{
    buffer_text(out,
                batches ? "{\"events\":[],\"batches\":[" : "{\"events\":[");
}

void answer_history_event(struct buffer *out, const struct answer_event *event)
{
    event_members(out, event);
    cursor_member(out, "cursor", event->cursor);
    buffer_text(out, "}");
}

void answer_history_end(struct buffer *out, const struct answer_page *page)
{
    buffer_text(out, page->more ? "],\"more\":true" : "]");
    if (page->outcome != ANSWER_STREAM_OPEN) {
        buffer_text(out,
                    page->outcome == ANSWER_STREAM_FINISHED
                        ? ",\"end\":true"
                        : ",\"abandoned\":true");
        empty_member(out, page->outcome);
    }
    if (page->previous != NULL) {
        cursor_member(out, "previous", page->previous);
    }
    cursor_member(out, "next", page->next);
    if (page->gap != NULL) {
        buffer_text(out, ",\"gap\":{");
        gap_members(out, page->gap);
        buffer_text(out, "}");
    }
    buffer_text(out, "}");
}

void answer_presence(struct buffer *out, struct bytes id, struct bytes presence)
{
    begin(out, "presence", id);
    buffer_text(out, ",");
    buffer_append(out, bytes_from(presence, 1));
}

void answer_add_member(struct buffer *out, const char *name, struct bytes value)
{
    check(bytes_ends_with(buffer_view(out), bytes_text("}")));
    out->len--;
    buffer_printf(out, ",\"%s\":", name);
    buffer_append(out, value);
    buffer_text(out, "}");
}

void answer_add_interval(struct buffer *out, uint64_t ms)
{
    char text[sizeof("18446744073709551615")];

    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)ms);
    answer_add_member(out, "intervalMs", bytes_text(text));
}

void answer_stream_presence(struct buffer *out, struct bytes presence)
{
    buffer_text(out, "event: presence\ndata: ");
    buffer_append(out, presence);
    buffer_text(out, "\n\n");
}
