/* SPDX-License-Identifier: Apache-2.0 */
/* From HTTP to WebSocket: the handshake and its credentials. */
#include "src/node/http/upgrade.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/credentials.h"
#include "proto/http/http_reply.h"
#include "proto/ws/ws_accept.h"
#include "proto/ws/ws_deflate.h"
#include "src/node/client/api_choice.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"
#include "src/node/mode/mode.h"
#include "src/node/ws/ws_session.h"

/* Our answer to an offer to compress. */
#define EXTENSION_BYTES_MAX 256

/* A list may stand in several fields of one name (RFC 9110, 5.3): all of it,
 * in the shard's text. */
static struct bytes field_list(struct client *c, const char *name)
{
    struct buffer *text = &c->shard->text;
    const struct http_head *head = http_request_head(c->request);
    struct bytes value;

    buffer_clear(text);
    for (size_t i = 0; http_head_next(head, bytes_text(name), &i, &value);) {
        buffer_append(text, value);
        buffer_text(text, ",");
    }
    return text->overflowed ? bytes_of(NULL, 0) : buffer_view(text);
}

static enum problem refuse(const struct client *c,
                           enum problem problem,
                           const struct grant *grant)
{
    return client_record_refusal(
        c,
        &(struct client_refusal){
            .right = RIGHT_CONNECT, .problem = problem, .grant = grant});
}

/* What the credentials of an upgrade are worth. */
static enum problem admit(struct client *c,
                          bool *ret_offered,
                          struct authorization *auth)
{
    struct bytes offers = field_list(c, "sec-websocket-protocol");
    struct mode_ask ask = {.right = RIGHT_CONNECT};

    buffer_clear(&c->shard->scratch);
    if (credentials_from_subprotocols(
            offers, &c->shard->scratch, ret_offered, &ask.shown) != 0) {
        return authorize_refuse(c,
                                RIGHT_CONNECT,
                                PROBLEM_UNAUTHORIZED,
                                "the header- subprotocol is too long, or is "
                                "not one base64url JSON object of strings");
    }
    if (!*ret_offered) {
        return refuse(c, PROBLEM_SUBPROTOCOL, NULL);
    }
    api_choice_follow_key(c, ask.shown.api_key);
    return authorize_ask(c, &ask, auth);
}

/* Whether to compress; the answer to the offer is in the shard's text. */
static bool choose_deflate(struct client *c)
{
    CLEANUP(buffer_done) struct buffer answer = {.cap = EXTENSION_BYTES_MAX};
    bool chosen;

    if (!c->shard->options.compression) {
        return false;
    }
    chosen = ws_deflate_negotiate(field_list(c, "sec-websocket-extensions"),
                                  &answer);
    buffer_clear(&c->shard->text);
    buffer_append(&c->shard->text, buffer_view(&answer));
    return chosen && !answer.overflowed;
}

/* AWS's Android library does not answer a close frame, and OkHttp stops reading
 * after one. The library would then wait for its five-minute timeout, whereas
 * it reports a dropped connection at once. */
static bool is_android(const struct client *c)
{
    return bytes_starts_with(http_request_field(c->request, "x-amz-user-agent"),
                             bytes_text("aws-appsync-events-android"));
}

/* A connection from loopback can come through a proxy or a tunnel. */
static bool is_remote(const struct client *c)
{
    return c->secure || c->proxied || !ip_is_loopback(&c->address) ||
           http_request_field(c->request, "x-forwarded-for").len > 0;
}

/* GET /event/realtime: RFC 6455, 4.2, and the credentials, whose fault is told
 * on the WebSocket. */
enum problem upgrade_accept(struct client *c, struct moment now)
{
    struct shard *shard = c->shard;
    struct bytes key = http_request_field(c->request, "sec-websocket-key");
    char accept[WS_ACCEPT_LEN];
    bool offered = false;
    struct authorization auth = {0};
    enum problem problem = admit(c, &offered, &auth);
    bool deflate = choose_deflate(c);
    struct buffer *out;

    /* This comes first, so that one user cannot use up the API's rate. It is
     * reported on the WebSocket, because a page cannot read an HTTP status. */
    if (problem == PROBLEM_NONE) {
        problem = refuse(
            c, limit_enter_user(c, auth.grant, LIMIT_SOCKET), auth.grant);
    }
    if (problem == PROBLEM_NONE) {
        problem = limit_subscribes(c, auth.grant, 1, NULL, LIMIT_ONLY_DELAY);
    }
    if (problem == PROBLEM_PENDING) {
        return problem;
    }
    if (problem == PROBLEM_NONE && limit_websocket(c) != PROBLEM_NONE) {
        limit_leave_user(c);
        return refuse(c, PROBLEM_LIMIT_WEBSOCKETS, auth.grant);
    }
    ws_accept_reply(key, accept);
    out = client_output(c);
    buffer_text(out,
                "HTTP/1.1 101 Switching Protocols\r\n"
                "upgrade: websocket\r\nconnection: Upgrade\r\n");
    http_reply_field(
        out, "sec-websocket-accept", bytes_of(accept, sizeof(accept)));
    if (offered) {
        buffer_text(out, "sec-websocket-protocol: aws-appsync-event-ws\r\n");
    }
    if (deflate) {
        http_reply_field(
            out, "sec-websocket-extensions", buffer_view(&shard->text));
    }
    http_reply_end(out);
    shard_count(shard, http_requests, 1);
    c->ignores_close = is_android(c);
    c->remote = is_remote(c);
    http_request_free(c->request);
    c->request = NULL;
    ws_stream_init(&c->ws, deflate);
    ws_session_begin(c, now, problem, auth.grant);
    return PROBLEM_NONE;
}
