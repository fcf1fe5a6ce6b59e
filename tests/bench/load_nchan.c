/* SPDX-License-Identifier: Apache-2.0 */
/* nchan for the load generator, at the locations that compare configures. */
#include "tests/bench/load.h"

#include <stdio.h>

static void on_open(struct load_client *c)
{
    static const char *const locations[] = {[LOAD_PUBLISHER] = "publish",
                                            [LOAD_SUBSCRIBER] = "subscribe",
                                            [LOAD_READER] = "replay"};
    char path[64];

    if (c->role == LOAD_PUBLISHER && !c->load->websocket) {
        load_traffic_ready(c);
        return;
    }
    (void)snprintf(
        path, sizeof(path), "/%s?id=room-%u", locations[c->role], c->channel);
    load_socket_upgrade(c, path, "");
}

/* The response to a publish describes the channel. */
static void on_result(struct load_client *c, struct bytes result)
{
    if (!bytes_starts_with(result, bytes_text("queued messages"))) {
        load_socket_unexpected(result);
    }
    load_traffic_acknowledged(c);
}

static void on_frame(struct load_client *c, struct bytes message)
{
    if (c->role == LOAD_PUBLISHER) {
        on_result(c, message);
    } else {
        load_traffic_delivered(c, message);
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

static void publish(struct load_client *c, unsigned channel, struct bytes event)
{
    if (!c->websocket) {
        buffer_printf(&c->out,
                      "POST /publish?id=room-%u HTTP/1.1\r\n"
                      "Host: 127.0.0.1:%u\r\n"
                      "Content-Type: application/json\r\n"
                      "Content-Length: %zu\r\n\r\n",
                      channel,
                      c->port,
                      event.len);
    }
    buffer_append(&c->load->message, event);
    load_socket_send(c);
}

const struct load_protocol load_nchan = {.name = "nchan",
                                         .binds_channel = true,
                                         .on_open = on_open,
                                         .on_upgrade = load_traffic_ready,
                                         .on_frame = on_frame,
                                         .parse = parse,
                                         .publish = publish};
