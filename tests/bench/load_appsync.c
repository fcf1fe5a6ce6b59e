/* SPDX-License-Identifier: Apache-2.0 */
/* AppSync Events for the load generator. */
#include "tests/bench/load.h"

#include "base/cleanup.h"

static void authorization(const struct load_client *c, struct buffer *out)
{
    buffer_text(out, "{\"host\":\"127.0.0.1:");
    buffer_decimal(out, c->port);
    if (c->role == LOAD_SUBSCRIBER && c->load->secret[0] != '\0') {
        buffer_text(out, "\",\"Authorization\":\"");
        load_traffic_token(c, out);
    } else {
        buffer_text(out, "\",\"x-api-key\":\"");
        buffer_text(out, c->load->key);
    }
    buffer_text(out, "\"}");
}

static void on_open(struct load_client *c)
{
    CLEANUP(buffer_done) struct buffer header = {.cap = LOAD_BUFFER_MAX};
    CLEANUP(buffer_done) struct buffer fields = {.cap = LOAD_BUFFER_MAX};

    if (c->role == LOAD_PUBLISHER && !c->load->websocket) {
        load_traffic_ready(c);
        return;
    }
    authorization(c, &header);
    buffer_text(&fields,
                "Sec-WebSocket-Protocol: aws-appsync-event-ws, header-");
    buffer_base64url(&fields, buffer_view(&header));
    buffer_text(&fields, "\r\n");
    buffer_u8(&fields, 0);
    load_socket_upgrade(c, "/event/realtime", (const char *)fields.data);
}

static void on_upgrade(struct load_client *c)
{
    buffer_text(&c->load->message, "{\"type\":\"connection_init\"}");
    load_socket_send(c);
}

void load_appsync_send(struct load_client *c)
{
    struct buffer *m = &c->load->message;

    buffer_text(m, ",\"authorization\":");
    authorization(c, m);
    buffer_text(m, "}");
    load_socket_send(c);
}

/* weir keeps a resume record for a subscription whose ID is a UUID. */
static void subscribe(struct load_client *c)
{
    struct buffer *m = &c->load->message;

    buffer_text(m, "{\"type\":\"subscribe\",\"id\":");
    if (c->load->resumable) {
        buffer_printf(m, "\"00000000-0000-4000-8000-%012u\"", c->index);
    } else {
        buffer_printf(m, "\"s%u\"", c->index);
    }
    buffer_printf(m, ",\"channel\":\"/default/room-%u\"", c->channel);
    if (c->role == LOAD_READER) {
        buffer_text(m, ",\"replay\":{\"all\":true}");
    }
    load_appsync_send(c);
}

static void on_result(struct load_client *c, struct bytes result)
{
    if (!bytes_contain_text(result, "\"failed\":[]")) {
        load_socket_unexpected(result);
    }
    load_traffic_acknowledged(c);
}

#define HAS_TYPE(message, type) \
    bytes_starts_with(message, bytes_text("{\"type\":\"" type "\""))

static void on_frame(struct load_client *c, struct bytes message)
{
    if (HAS_TYPE(message, "data")) {
        load_traffic_delivered(c, message);
    } else if (HAS_TYPE(message, "publish_success")) {
        on_result(c, message);
    } else if (HAS_TYPE(message, "subscribe_success")) {
        load_traffic_ready(c);
    } else if (HAS_TYPE(message, "connection_ack")) {
        if (c->role == LOAD_PUBLISHER) {
            load_traffic_ready(c);
        } else {
            subscribe(c);
        }
    } else if (!HAS_TYPE(message, "ka")) {
        load_socket_unexpected(message);
    }
}

static bool parse(struct load_client *c, struct bytes *rest)
{
    struct bytes body;

    if (!load_socket_response(rest, &body)) {
        return false;
    }
    on_result(c, body);
    return true;
}

void load_appsync_post(struct load_client *c, const char *fields)
{
    buffer_printf(&c->out,
                  "POST /event HTTP/1.1\r\nHost: 127.0.0.1:%u\r\n"
                  "Content-Type: application/json\r\nx-api-key: %s\r\n"
                  "Content-Length: %zu\r\n%s\r\n",
                  c->port,
                  c->load->key,
                  c->load->message.len,
                  fields);
    load_socket_send(c);
}

static void publish(struct load_client *c, unsigned channel, struct bytes event)
{
    struct buffer *m = &c->load->message;

    buffer_text(m, "{");
    if (c->websocket) {
        buffer_text(m, "\"type\":\"publish\",\"id\":\"p");
        buffer_decimal(m, c->sent);
        buffer_text(m, "\",");
    }
    buffer_text(m, "\"channel\":\"/default/room-");
    buffer_decimal(m, channel);
    buffer_text(m, "\",\"events\":[\"");
    buffer_append(m, event);
    buffer_text(m, "\"]");
    if (c->websocket) {
        load_appsync_send(c);
        return;
    }
    buffer_text(m, "}");
    load_appsync_post(c, "");
}

const struct load_protocol load_appsync = {.name = "appsync",
                                           .escapes_events = true,
                                           .on_open = on_open,
                                           .on_upgrade = on_upgrade,
                                           .on_frame = on_frame,
                                           .parse = parse,
                                           .publish = publish};
