/* SPDX-License-Identifier: Apache-2.0 */
/* Goes through handshake, connection_init and connection_ack by itself; errors
 * on the way become the sentence of `closed`. */
#include "src/io/net/ws_client.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "proto/http/http_response.h"
#include "proto/ws/ws_accept.h"

#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define WS_PATH "/event/realtime"
#define HANDSHAKE_BYTES_MAX 65536
#define REFUSAL_BYTES_MAX 65536 /* of a body that comes in place of 101 */
#define SILENCE_TICKS 4         /* the promise is checked in so many steps */
#define CLOSE_NORMAL 1000

enum phase { PHASE_HANDSHAKE, PHASE_ACK, PHASE_OPEN };

struct ws_client {
    struct outbound *outbound;      /* NULL once it closed */
    struct http_response *response; /* during the handshake */
    struct ws_stream stream;
    struct ws_client_options options;
    const struct ws_client_events *events;
    void *context;
    uv_timer_t timer;
    uint64_t silence_ms;
    unsigned silent_ticks;
    enum phase phase;
    bool ended;
    char accept[WS_ACCEPT_LEN]; /* what the server must answer */
};

static void timer_closed(uv_handle_t *handle)
{
    struct ws_client *c = handle->data;

    http_response_free(c->response);
    ws_stream_done(&c->stream, c->options.pool);
    free(c);
}

static void end(struct ws_client *c)
{
    check(!c->ended);
    c->ended = true;
    if (c->outbound != NULL) {
        outbound_close(c->outbound);
    }
    uv_close((uv_handle_t *)&c->timer, timer_closed);
}

__attribute__((format(printf, 3, 4))) static void fail(struct ws_client *c,
                                                       int rc,
                                                       const char *format,
                                                       ...)
{
    va_list arguments;
    struct why why;

    va_start(arguments, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, arguments);
    va_end(arguments);
    end(c);
    c->events->closed(c->context, rc, &why);
}

/* Send what a callback of the stream, or one of ours, put into `out`. */
static int send_out(struct ws_client *c, const struct buffer *out)
{
    return out->overflowed ? RC_BUSY
                           : outbound_send(c->outbound, buffer_view(out));
}

int ws_client_send(struct ws_client *c, struct bytes text)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = OUTBOUND_QUEUE_BYTES_MAX};

    check(!c->ended && c->phase != PHASE_HANDSHAKE);
    ws_stream_send_text(&c->stream, c->options.pool, text, &out);
    return send_out(c, &out);
}

int ws_client_send_frames(struct ws_client *c, struct bytes frames)
{
    check(!c->ended && c->phase == PHASE_OPEN);
    return outbound_send(c->outbound, frames);
}

void ws_client_close(struct ws_client *c)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = OUTBOUND_QUEUE_BYTES_MAX};

    check(!c->ended);
    if (c->phase != PHASE_HANDSHAKE) {
        ws_stream_close(
            &c->stream, c->options.pool, CLOSE_NORMAL, bytes_of(NULL, 0), &out);
        (void)send_out(c, &out);
    }
    end(c);
}

static void on_timer(uv_timer_t *timer);

static void on_opened(void *context)
{
    struct ws_client *c = context;
    uint8_t nonce[16];
    char key[32];
    CLEANUP(buffer_done) struct buffer out = {.cap = HANDSHAKE_BYTES_MAX};

    randombytes_buf(nonce, sizeof(nonce));
    (void)sodium_bin2base64(
        key, sizeof(key), nonce, sizeof(nonce), sodium_base64_VARIANT_ORIGINAL);
    ws_accept_reply(bytes_text(key), c->accept);
    buffer_printf(&out,
                  "GET %s" WS_PATH " HTTP/1.1\r\nhost: ",
                  c->options.api_path != NULL ? c->options.api_path : "");
    buffer_append(&out, c->options.who.host);
    buffer_printf(&out,
                  "\r\nupgrade: websocket\r\nconnection: Upgrade\r\n"
                  "sec-websocket-version: 13\r\nsec-websocket-key: %s\r\n"
                  "sec-websocket-protocol: ",
                  key);
    client_request_subprotocols(&c->options.who, &out);
    buffer_text(&out, "\r\n\r\n");
    if (send_out(c, &out) != 0) {
        fail(c, RC_MALFORMED, "the API key is too long to send");
    }
}

/* What the messages of the server do while the connection opens. */
static void opening_message(struct ws_client *c, const struct server_msg *msg)
{
    if (msg->type == SERVER_MSG_CONNECTION_ACK) {
        c->phase = PHASE_OPEN;
        if (msg->timeout_ms > 0) {
            c->silence_ms = msg->timeout_ms;
        }
        (void)uv_timer_stop(&c->timer);
        if (c->events->received == NULL) {
            uint64_t tick_ms = c->silence_ms / SILENCE_TICKS + 1;

            (void)uv_timer_start(&c->timer, on_timer, tick_ms, tick_ms);
        }
        c->events->opened(c->context);
    } else if (msg->type == SERVER_MSG_CONNECTION_ERROR ||
               msg->type == SERVER_MSG_ERROR) {
        fail(c,
             bytes_equal_text(msg->error_type, "ServiceUnavailable")
                 ? RC_BUSY
                 : RC_DENIED,
             "%.*s: %.*s",
             (int)msg->error_type.len,
             (const char *)msg->error_type.data,
             (int)msg->error_message.len,
             (const char *)msg->error_message.data);
    }
}

static bool on_message(void *context,
                       enum ws_stream_kind kind,
                       struct bytes message)
{
    struct ws_client *c = context;
    struct server_msg msg;
    CLEANUP(buffer_done)
    struct buffer scratch = {.cap = WS_CLIENT_MESSAGE_BYTES_MAX};

    if (kind == WS_STREAM_PONG) {
        return true;
    }
    if (kind == WS_STREAM_BINARY ||
        server_msg_parse(message, &scratch, &msg) != 0) {
        fail(c,
             RC_MALFORMED,
             "the server sent an invalid AppSync Events message");
    } else if (c->phase == PHASE_OPEN) {
        c->events->message(c->context, &msg);
    } else {
        opening_message(c, &msg);
    }
    /* Who reads frames itself gets all that follows connection_ack. */
    return !c->ended &&
           !(c->phase == PHASE_OPEN && c->events->received != NULL);
}

static void stream_closed(struct ws_client *c)
{
    if (c->stream.close_code == 1005) {
        fail(c, RC_CLOSED, "the server closed the WebSocket");
    } else {
        fail(c,
             RC_CLOSED,
             "the WebSocket was closed with code %u",
             (unsigned)c->stream.close_code);
    }
}

/* Pass bytes through the WebSocket's stream; returns what it left. */
static struct bytes receive_frames(struct ws_client *c, struct bytes bytes)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = OUTBOUND_QUEUE_BYTES_MAX};
    size_t consumed;

    consumed = ws_stream_receive(
        &c->stream, c->options.pool, bytes, &out, on_message, c);
    if (!c->ended && out.len > 0) {
        (void)send_out(c, &out);
    }
    if (!c->ended && c->stream.closed) {
        stream_closed(c);
    }
    return bytes_from(bytes, consumed);
}

/* Check the server's half of the handshake; false when it did not agree. */
static bool handshake_agreed(struct ws_client *c)
{
    struct http_response *r = c->response;
    struct bytes accept = http_response_field(r, "sec-websocket-accept");
    struct bytes protocol = http_response_field(r, "sec-websocket-protocol");
    int status = http_response_status(r);

    if (status != 101) {
        fail(c,
             server_msg_classify(status, http_response_body(r)),
             "the server refused the WebSocket with HTTP status %d",
             status);
        return false;
    }
    if (!bytes_equal(accept, bytes_of(c->accept, WS_ACCEPT_LEN)) ||
        !bytes_equal_text(protocol, "aws-appsync-event-ws")) {
        fail(c,
             RC_MALFORMED,
             "the server's response is not an AppSync Events handshake");
        return false;
    }
    return true;
}

static struct bytes receive_handshake(struct ws_client *c, struct bytes bytes)
{
    size_t consumed = 0;
    int rc = http_response_receive(c->response, bytes, &consumed);
    CLEANUP(buffer_done) struct buffer init = {.cap = HANDSHAKE_BYTES_MAX};

    if (rc == RC_AGAIN) {
        return bytes_of(NULL, 0);
    }
    if (rc != 0) {
        fail(c, RC_MALFORMED, "the server's response is not HTTP");
        return bytes_of(NULL, 0);
    }
    if (!handshake_agreed(c)) {
        return bytes_of(NULL, 0);
    }
    c->phase = PHASE_ACK;
    http_response_free(c->response);
    c->response = NULL;
    client_request_connection_init(&init);
    (void)ws_client_send(c, buffer_view(&init));
    return bytes_from(bytes, consumed);
}

static void on_received(void *context, struct bytes bytes)
{
    struct ws_client *c = context;

    c->silent_ticks = 0;
    if (c->phase == PHASE_HANDSHAKE) {
        bytes = receive_handshake(c, bytes);
    }
    if (!c->ended && bytes.len > 0 &&
        !(c->phase == PHASE_OPEN && c->events->received != NULL)) {
        bytes = receive_frames(c, bytes);
    }
    if (!c->ended && bytes.len > 0) {
        check(c->phase == PHASE_OPEN && c->events->received != NULL);
        c->events->received(c->context, bytes);
    }
}

static void on_closed(void *context, int rc, const struct why *why)
{
    struct ws_client *c = context;

    c->outbound = NULL;
    fail(c, rc, "%s", why->text);
}

/* Before connection_ack this is its deadline. After it, silence is counted in
 * ticks and not read off a clock, so that a process that stood still for long
 * first reads what came meanwhile. */
static void on_timer(uv_timer_t *timer)
{
    struct ws_client *c = timer->data;

    if (c->phase != PHASE_OPEN) {
        fail(c,
             RC_EXPIRED,
             "the server did not respond within %d s",
             WS_CLIENT_ACK_MS_MAX / 1000);
    } else if (++c->silent_ticks > SILENCE_TICKS) {
        fail(c,
             RC_EXPIRED,
             "no data from the server for %llu s",
             (unsigned long long)c->silence_ms / 1000);
    }
}

static const struct outbound_events outbound_events = {
    .opened = on_opened,
    .received = on_received,
    .closed = on_closed,
};

struct ws_client *ws_client_open(uv_loop_t *loop,
                                 const struct ws_client_options *options,
                                 const struct ws_client_events *events,
                                 void *context)
{
    struct ws_client *c = alloc_zero(sizeof(*c));

    c->options = *options;
    c->events = events;
    c->context = context;
    c->silence_ms = WS_CLIENT_SILENCE_MS;
    c->response = http_response_new(REFUSAL_BYTES_MAX);
    ws_stream_init(&c->stream, /* deflate= */ false);
    check(uv_timer_init(loop, &c->timer) == 0);
    c->timer.data = c;
    (void)uv_timer_start(&c->timer, on_timer, WS_CLIENT_ACK_MS_MAX, 0);
    c->outbound = outbound_open(loop, &options->target, &outbound_events, c);
    return c;
}
