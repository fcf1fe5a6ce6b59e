/* SPDX-License-Identifier: Apache-2.0 */
/* What a server says, as text: the answers of AppSync Events, on a WebSocket
 * and over HTTP, and what weir adds for those who asked for cursors
 * (doc/reference/replay.md). What clients say is client_msg's.
 *
 * Each function appends text to `out`, without a frame or a head around it. An
 * `id` is one that client_msg_parse() returned, so it needs no escapes. */
#ifndef PROTO_APPSYNC_ANSWER_H
#define PROTO_APPSYNC_ANSWER_H

#include "base/buffer.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/cursor.h"
#include "proto/appsync/problem.h"

/* `type`: "subscribe_success", "unsubscribe_success". */
void answer_success(struct buffer *out, const char *type, struct bytes id);

/* `type`: "connection_error", "subscribe_error", "unsubscribe_error",
 * "publish_error", "error", "broadcast_error". connection_error carries the
 * numeric errorCode. An empty `id` is left out. `words`, when not NULL, takes
 * the place of the problem's message (problem.h). */
void answer_error(struct buffer *out,
                  const char *type,
                  struct bytes id,
                  enum problem problem,
                  const struct problem_words *words);

/* The HTTP body {"errors":[...]}; `words` likewise. An empty message is left
 * out. */
void answer_http_error(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words);

/* The same for a line of an NDJSON request, with its status as errorCode. */
void answer_line_error(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words);

/* One event's fate in the answer to a publish. */
struct answer_outcome {
    uint8_t identifier[16];      /* event_uuid() */
    enum problem problem;        /* PROBLEM_NONE: successful */
    struct problem_words *words; /* of its problem; may be NULL */
};

/* The answer to a publish of `count` events, in their order: those that were
 * taken and those that were not, in two arrays. With `id`, the WebSocket's
 * "publish_success", also when all have failed; without (data NULL), the HTTP
 * body. */
void answer_publish_result(struct buffer *out,
                           struct bytes id,
                           const struct answer_outcome *outcomes,
                           size_t count);

/* A data frame's text is two parts: this, which names the subscription, and a
 * suffix that all receivers share, so that a fan-out builds that once. */
void answer_data_begin(struct buffer *out, struct bytes id);

/* The suffix for plain subscribers. `event` is its JSON text, which stands in
 * the frame as a string. */
void answer_data_suffix(struct buffer *out, struct bytes event);

/* "subscribe_success" for those who asked for cursors: `from` is where they
 * begin. */
void answer_subscribed(struct buffer *out,
                       struct bytes id,
                       const struct cursor *from);

/* Add a member to the "subscribe_success" that `out` ends with. `value` is
 * JSON. */
void answer_add_member(struct buffer *out,
                       const char *name,
                       struct bytes value);
void answer_add_interval(struct buffer *out, uint64_t ms);

/* An event, for those who asked for cursors: they are also told when it was
 * accepted, and the identifier that its publisher was answered with. */
struct answer_event {
    struct bytes content; /* its JSON text */
    struct bytes channel;
    uint64_t origin;
    uint64_t sequence;
    uint64_t time_ms;            /* see event_time_ms() */
    const struct cursor *cursor; /* behind it; only for clients' formats */
    uint64_t key_digest;         /* in a page of the log; only sinks use it */
    bool end;                    /* as in struct event */
};

/* The suffix for the same. */
void answer_data_suffix_cursor(struct buffer *out,
                               const struct answer_event *event);

/* What is known of the stream of a reader with until=end
 * (doc/reference/streams.md). */
enum answer_stream {
    ANSWER_STREAM_OPEN,
    ANSWER_STREAM_FINISHED,
    ANSWER_STREAM_ABANDONED,

    /* The node has no event of the channel. It is sent as "abandoned" with one
     * more member, as older clients take any other reason for "finished". */
    ANSWER_STREAM_EMPTY,
};

/* The messages "progress", "live" and "end". */
void answer_progress(struct buffer *out,
                     struct bytes id,
                     const struct cursor *at);
void answer_live(struct buffer *out, struct bytes id, const struct cursor *at);
void answer_finished(struct buffer *out,
                     struct bytes id,
                     const struct cursor *at,
                     enum answer_stream outcome);

/* A batch of one event is followed by its seam, which is not sent. Batches with
 * the same text before their values join into one: the first up to its value's
 * end, a comma and the value of each other one, and the rest of the last. */
struct answer_seam {
    uint32_t value_begin; /* offsets in the batch */
    uint32_t value_end;
    uint32_t end; /* as in struct event: no later batch joins it */
};

/* The two parts of an "events" frame, as of a data frame. */
void answer_batch_begin(struct buffer *out, struct bytes id);
void answer_batch_frame(struct buffer *out, const struct answer_event *event);

/* Events after `from` up to `to` that can no longer be had. */
struct answer_gap {
    const char *reason; /* "retention", "slow", "corrupt" */
    struct cursor from;
    struct cursor to;
    bool counted;
    uint64_t missed; /* when counted */
};

/* The frame that tells a subscriber of a gap. */
void answer_gap(struct buffer *out,
                struct bytes id,
                const struct answer_gap *gap);

/* Server-Sent Events (HTML standard, 9.2) are the same for who reads by HTTP,
 * in lines instead of frames; a browser comes back with the last cursor that it
 * had. First, the place where a stream begins: a cursor without an event.
 *
 * Firefox, WebKit and npm's eventsource ignore an id without data, so `message`
 * adds empty data. That line has no colon, which hides it from readers that
 * look for "data:". No raw stream can give the message's name to its events. */
void answer_stream_begin(struct buffer *out,
                         const struct cursor *from,
                         bool message);

void answer_stream_event(struct buffer *out, const struct answer_event *event);

/* Only the event: a string as its text, and any other value as JSON. The second
 * names the message after the event's channel. */
void answer_stream_raw(struct buffer *out, const struct answer_event *event);
void answer_stream_raw_channel(struct buffer *out,
                               const struct answer_event *event);

/* The line that names the next message. */
void answer_stream_name(struct buffer *out, struct bytes name);

void answer_batch_stream(struct buffer *out, const struct answer_event *event);
void answer_stream_live(struct buffer *out, const struct cursor *at);

/* Its id is the cursor with this suffix, by which a reconnect is recognized. */
#define ANSWER_STREAM_ENDED ".end"
void answer_stream_finished(struct buffer *out,
                            const struct cursor *at,
                            enum answer_stream outcome);

void answer_stream_gap(struct buffer *out, const struct answer_gap *gap);

/* A comment, which readers skip: it shows that the connection is alive. */
void answer_stream_alive(struct buffer *out);

/* Why the server ends the stream. */
void answer_stream_end(struct buffer *out,
                       enum problem problem,
                       const struct problem_words *words);

/* A page of history is begin, items with a comma between them, end. */
void answer_history_begin(struct buffer *out, bool batches);

void answer_history_event(struct buffer *out, const struct answer_event *event);
void answer_batch_item(struct buffer *out, const struct answer_event *event);

struct answer_page {
    const struct cursor *next;     /* where the page after this one begins */
    const struct cursor *previous; /* NULL: no older event is retained */
    const struct answer_gap *gap;  /* what it is missing; NULL: nothing */
    bool more;                     /* events or a gap follow it */
    enum answer_stream outcome;
};

void answer_history_end(struct buffer *out, const struct answer_page *page);

/* An event without its cursor, and a gap, as objects on one line. */
void answer_event_object(struct buffer *out, const struct answer_event *event);
void answer_gap_object(struct buffer *out, const struct answer_gap *gap);

/* Who is on a channel, an object on one line (doc/reference/presence.md): as a
 * frame, and in a stream. */
void answer_presence(struct buffer *out,
                     struct bytes id,
                     struct bytes presence);
void answer_stream_presence(struct buffer *out, struct bytes presence);

#define ANSWER_CONTROL_BYTES_MAX ((size_t)48 << 20) /* of the control plane */

/* The body of an error of the control plane, whose type is in a header. */
void answer_control_error(struct buffer *out, const char *message);

#endif
