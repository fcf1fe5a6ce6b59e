/* SPDX-License-Identifier: Apache-2.0 */
/* Centrifugo's JSON protocol for the load generator. Every WebSocket connects
 * with a JWT, and HTTP publishers use the API key. A reader receives the stored
 * events by recovery from the start of its channel. */
#include "tests/bench/load.h"

static void on_open(struct load_client *c)
{
    if (c->role == LOAD_PUBLISHER && !c->load->websocket) {
        load_traffic_ready(c);
    } else {
        load_socket_upgrade(c, "/connection/websocket", "");
    }
}

static void on_upgrade(struct load_client *c)
{
    struct buffer *m = &c->load->message;

    buffer_text(m, "{\"id\":1,\"connect\":{\"token\":\"");
    load_traffic_token(c, m);
    buffer_text(m, "\"}}");
    load_socket_send(c);
}

static void subscribe(struct load_client *c)
{
    bool reads = c->role == LOAD_READER;

    buffer_printf(&c->load->message,
                  "{\"id\":2,\"subscribe\":{\"channel\":\"room-%u\"%s%s}}",
                  c->channel,
                  reads || c->load->resumable ? ",\"recoverable\":true" : "",
                  reads ? ",\"recover\":true" : "");
    load_socket_send(c);
}

/* Only a generated event contains the key "pad". */
static void take_recovered(struct load_client *c, struct bytes reply)
{
    struct bytes part;

    while (bytes_split(&reply, '{', &part)) {
        if (bytes_contain_text(part, "\"pad\"")) {
            /* The split took the brace that the event starts with. */
            load_traffic_delivered(c, bytes_of(part.data - 1, part.len + 1));
        }
    }
}

static void on_line(struct load_client *c, struct bytes line)
{
    if (bytes_starts_with(line, bytes_text("{\"push\":"))) {
        load_traffic_delivered(c, line);
    } else if (bytes_equal_text(line, "{}")) {
        buffer_text(&c->load->message, "{}"); /* the response to a ping */
        load_socket_send(c);
    } else if (bytes_contain_text(line, ",\"publish\":")) {
        load_traffic_acknowledged(c);
    } else if (bytes_contain_text(line, ",\"subscribe\":")) {
        load_traffic_ready(c);
        take_recovered(c, line);
    } else if (!bytes_contain_text(line, ",\"connect\":")) {
        load_socket_unexpected(line);
    } else if (c->role == LOAD_PUBLISHER) {
        load_traffic_ready(c);
    } else {
        subscribe(c);
    }
}

static void on_frame(struct load_client *c, struct bytes frame)
{
    struct bytes line;

    while (bytes_split(&frame, '\n', &line)) {
        on_line(c, line);
    }
}

/* The status is 200 for a rejected publish too. */
static bool parse(struct load_client *c, struct bytes *rest)
{
    struct bytes body;

    if (!load_socket_response(rest, &body)) {
        return false;
    }
    if (!bytes_starts_with(body, bytes_text("{\"result\":"))) {
        load_socket_unexpected(body);
    }
    load_traffic_acknowledged(c);
    return true;
}

static void publish(struct load_client *c, unsigned channel, struct bytes event)
{
    struct buffer *m = &c->load->message;

    if (c->websocket) {
        buffer_text(m, "{\"id\":");
        buffer_decimal(m, c->sent + 2);
        buffer_text(m, ",\"publish\":");
    }
    buffer_printf(m, "{\"channel\":\"room-%u\",\"data\":", channel);
    buffer_append(m, event);
    buffer_text(m, c->websocket ? "}}" : "}");
    if (!c->websocket) {
        buffer_printf(&c->out,
                      "POST /api/publish HTTP/1.1\r\nHost: 127.0.0.1:%u\r\n"
                      "Content-Type: application/json\r\nX-API-Key: %s\r\n"
                      "Content-Length: %zu\r\n\r\n",
                      c->port,
                      c->load->key,
                      m->len);
    }
    load_socket_send(c);
}

const struct load_protocol load_centrifugo = {.name = "centrifugo",
                                              .on_open = on_open,
                                              .on_upgrade = on_upgrade,
                                              .on_frame = on_frame,
                                              .parse = parse,
                                              .publish = publish};
