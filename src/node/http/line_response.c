/* SPDX-License-Identifier: Apache-2.0 */
/* Each line is one chunk. HTTP/1.0 has no chunks, and ends with a close. */
#include "src/node/http/line_response.h"

#include "base/larger.h"
#include "proto/http/http_reply.h"
#include "proto/http/http_request.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"

#define FRAMING_BYTES_MAX 32

void line_response_init(struct line_response *r)
{
    r->status = 200;
    r->started = false;
    line_queue_init(&r->queue);
    buffer_init(&r->chunk, LINE_QUEUE_LINE_BYTES_MAX + FRAMING_BYTES_MAX);
}

void line_response_done(struct line_response *r)
{
    line_queue_done(&r->queue);
    buffer_done(&r->chunk);
}

void line_response_start(struct line_response *r,
                         struct client *c,
                         struct moment now)
{
    struct buffer *out;

    if (r->started) {
        return;
    }
    r->started = true;
    out = http_answer_begin(c, now, r->status, "no-store, no-transform");
    http_reply_field(out, "content-type", bytes_text(LINE_RESPONSE_TYPE));
    http_reply_field(out, "x-accel-buffering", bytes_text("no"));
    if (!http_request_1_0(c->request)) {
        http_reply_field(out, "transfer-encoding", bytes_text("chunked"));
    }
    http_reply_end(out);
}

static void frame(const struct client *c, struct bytes line, struct buffer *out)
{
    bool chunked = !http_request_1_0(c->request);

    if (chunked) {
        buffer_printf(out, "%zx\r\n", line.len);
    }
    buffer_append(out, line);
    buffer_text(out, chunked ? "\r\n" : "");
}

/* The end of the body always fits behind this. */
static size_t room_of(const struct client *c)
{
    size_t max =
        c->shard->options.rules.limits->send_buffer_max - FRAMING_BYTES_MAX;

    return max - smaller(max, c->out.len);
}

void line_response_add(struct line_response *r,
                       struct client *c,
                       struct bytes line)
{
    if (line_response_flush(r, c) &&
        line.len + FRAMING_BYTES_MAX <= room_of(c)) {
        frame(c, line, client_output(c));
    } else {
        line_queue_push(&r->queue, line);
    }
}

bool line_response_flush(struct line_response *r, struct client *c)
{
    while (r->started && room_of(c) > 0) {
        size_t len;

        if (r->chunk.len == 0) {
            struct bytes line = line_queue_pop(&r->queue);

            if (line.len == 0) {
                break;
            }
            frame(c, line, &r->chunk);
        }
        len = smaller(r->chunk.len, room_of(c));
        buffer_append(client_output(c), bytes_of(r->chunk.data, len));
        buffer_consume(&r->chunk, len);
    }
    return r->started && r->chunk.len == 0 && r->queue.bytes == 0;
}

void line_response_end(struct client *c)
{
    frame(c, bytes_of(NULL, 0), client_output(c));
}
