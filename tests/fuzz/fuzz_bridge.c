/* SPDX-License-Identifier: Apache-2.0 */
/* A shard with handlers, sinks and presence, between clients and backends that
 * say anything. The input is steps with '|' between them; the first byte of one
 * says what it is, and in the rest '$' is a key and '#' an event's id.
 *
 *     H  bytes over HTTP      P  PATH, fields, '^' and a body: a POST
 *     W  a WebSocket message  A  a digit for a status, and a backend's answer
 *     T  time passes          X  both connections end, and others begin
 *     B  sockets fill, or drain   D  the node stops */
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/list.h"
#include "proto/appsync/channel_name.h"
#include "proto/http/http_head.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/common/backend.h"
#include "src/node/common/call.h"
#include "src/node/config/handler.h"
#include "src/node/config/namespace.h"
#include "src/node/shard/shard.h"
#include "tests/lib/shard_world.h"

#define STEPS_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct stage {
    struct shard_world *w;
    struct shard_peer *http;
    struct shard_peer *ws;
    struct list calls;
    bool drains;
};

static void add_namespace(struct shard_world *w,
                          const char *name,
                          enum handler_kind kind)
{
    struct handler *h = handler_new(bytes_text(name), 16384);

    h->code = backend_new(name, "code", &(struct backend_options){.code = ""});
    for (int i = 0; i < HANDLER_OPERATIONS; i++) {
        h->hooks[i].kind = kind;
        h->hooks[i].backend =
            backend_new(name, "url", &(struct backend_options){.url = ""});
        check(channel_name_parse(bytes_text("/p"), &h->hooks[i].bus) == 0);
    }
    shard_world_namespace(w,
                          &w->namespaces,
                          name,
                          &(struct namespace_rules){.history = true,
                                                    .presence = true,
                                                    .presence_grace_ms = 500,
                                                    .presence_members_max = 2,
                                                    .handler = h});
    handler_unref(h);
}

static void expand(const struct stage *s,
                   struct bytes text,
                   struct bytes id,
                   struct buffer *out)
{
    for (size_t i = 0; i < text.len; i++) {
        buffer_append(out,
                      text.data[i] == '$'   ? bytes_text(s->w->key)
                      : text.data[i] == '#' ? id
                                            : bytes_of(text.data + i, 1));
    }
}

static void answer(struct stage *s, struct bytes text)
{
    static const int statuses[] = {200, 0, 403, 410, 422, 503, 200, 200};
    struct call *call =
        list_entry(list_pop_front(&s->calls), struct call, node);
    struct bytes fields = buffer_view(&call->fields);
    struct bytes event = {0};
    struct bytes line;
    struct json j;
    uint8_t digit = 0;

    while (bytes_split(&fields, '\n', &line)) {
        check(http_head_field_valid(line));
    }
    (void)json_value_open(&j,
                          json_value_find(buffer_view(&call->body), "events"),
                          JSON_ARRAY_BEGIN);
    (void)json_value_item(&j, &event);
    (void)bytes_take_u8(&text, &digit);
    call->status = statuses[digit % 8];
    expand(s, text, json_value_find(event, "id"), &call->answer);
    shard_world_step(
        s->w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
}

static void say(struct stage *s, uint8_t kind, struct bytes text)
{
    CLEANUP(buffer_done) struct buffer out;
    struct bytes head;

    buffer_init(&out, 1 << 16);
    if (kind == 'P' && bytes_split(&text, '^', &head)) {
        buffer_text(&out, "POST ");
        buffer_append(&out, head);
        buffer_printf(
            &out,
            "\r\nHost: h\r\nx-api-key: %s\r\nContent-Length: %zu\r\n\r\n",
            s->w->key,
            text.len);
    }
    expand(s, text, bytes_text("#"), &out);
    if (kind == 'W') {
        shard_peer_frame(s->ws, 1, buffer_view(&out));
    } else {
        shard_peer_send_bytes(s->http, buffer_view(&out));
    }
}

static void hang_up(struct shard_peer *p, bool reset)
{
    if (!p->closed) {
        shard_peer_end(p, reset);
    }
}

static void take_step(struct stage *s, uint8_t kind, struct bytes text)
{
    if (kind == 'A' && !list_empty(&s->calls)) {
        answer(s, text);
    } else if (kind == 'T') {
        shard_world_step(s->w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
        shard_world_wait(s->w, text.len > 0 ? 16000 : 300);
    } else if (kind == 'X' && !s->drains) {
        hang_up(s->http, text.len > 0);
        hang_up(s->ws, true);
        s->http = shard_world_connect(s->w);
        s->ws = shard_world_websocket(s->w);
    } else if (kind == 'B' && text.len > 0) {
        shard_peer_block(s->http);
    } else if (kind == 'B') {
        shard_peer_allow(s->http, SIZE_MAX);
    } else if (kind == 'D' && !s->drains) {
        s->drains = true;
        shard_world_step(s->w,
                         &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    } else if (kind == 'H' || kind == 'P' || kind == 'W') {
        say(s, kind, text);
    }
    shard_world_settle(s->w);
    shard_take_calls(s->w->shard, &s->calls);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct stage s = {.w = shard_world_new(NULL)};
    struct bytes rest = bytes_of(data, size);
    struct bytes step;
    uint8_t kind;

    list_init(&s.calls);
    s.w->key = shard_world_key(s.w, "/*", "/*", true, 0);
    add_namespace(s.w, "d", HANDLER_DIRECT);
    add_namespace(s.w, "s", HANDLER_SOURCE);
    add_namespace(s.w, "p", HANDLER_NONE);
    add_namespace(s.w, NAMESPACE_SYSTEM, HANDLER_NONE);
    shard_world_step(s.w, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    s.http = shard_world_connect(s.w);
    s.ws = shard_world_websocket(s.w);
    for (int i = 0; i < STEPS_MAX && bytes_split(&rest, '|', &step); i++) {
        if (bytes_take_u8(&step, &kind)) {
            take_step(&s, kind, step);
        }
    }
    for (size_t i = 0; i < s.w->log_count; i++) {
        check(json_valid(s.w->log[i]->content));
    }
    shard_world_free(s.w);
    return 0;
}
