/* SPDX-License-Identifier: Apache-2.0 */
/* NATS for the load generator. The JetStream stream "events" stores the
 * subjects room.*, and acknowledges publishes. Subscribers use plain
 * subscriptions, which cost the server less than a consumer each. Readers use
 * an ephemeral push consumer without acknowledgements. */
#include "tests/bench/load.h"

#include <stdio.h>

/* The IDs of a connection's subscriptions. */
#define EVENTS "1"
#define RESPONSES "2"

static void create_consumer(struct load_client *c)
{
    char request[256];
    int len = snprintf(request,
                       sizeof(request),
                       "{\"stream_name\":\"events\",\"config\":{"
                       "\"deliver_subject\":\"out.%u\","
                       "\"filter_subject\":\"room.%u\","
                       "\"deliver_policy\":\"all\",\"ack_policy\":\"none\","
                       "\"mem_storage\":true,\"num_replicas\":1}}",
                       c->index,
                       c->channel);

    buffer_printf(&c->load->message,
                  "SUB out.%u " EVENTS "\r\n"
                  "PUB $JS.API.CONSUMER.CREATE.events in.%u %d\r\n%s\r\n",
                  c->index,
                  c->index,
                  len,
                  request);
}

static void greet(struct load_client *c)
{
    struct buffer *m = &c->load->message;

    buffer_text(m, "CONNECT {\"verbose\":false,\"pedantic\":false}\r\n");
    if (c->role == LOAD_SUBSCRIBER) {
        buffer_printf(m, "SUB room.%u " EVENTS "\r\n", c->channel);
    } else {
        buffer_printf(m, "SUB in.%u " RESPONSES "\r\n", c->index);
    }
    if (c->role == LOAD_READER) {
        create_consumer(c);
    }
    buffer_text(m, "PING\r\n");
    load_socket_send(c);
}

static void on_open(struct load_client *c)
{
    if (c->role == LOAD_PUBLISHER && !c->load->websocket) {
        greet(c);
    } else {
        load_socket_upgrade(c, "/", "");
    }
}

/* `line` is "MSG SUBJECT ID [REPLY] BYTES". */
static bool take_message(struct load_client *c,
                         struct bytes line,
                         struct bytes *rest)
{
    struct bytes word = {0}, id = {0}, payload;

    for (int number = 0; bytes_split(&line, ' ', &word); number++) {
        id = number == 2 ? word : id;
    }
    if (!bytes_take(rest, load_socket_number(word) + 2, &payload)) {
        return false;
    }
    if (bytes_equal_text(id, EVENTS)) {
        load_traffic_delivered(c, payload);
    } else if (bytes_contain_text(payload, "\"error\"")) {
        load_socket_unexpected(payload);
    } else if (c->role == LOAD_PUBLISHER) {
        load_traffic_acknowledged(c);
    }
    return true;
}

static bool parse(struct load_client *c, struct bytes *rest)
{
    struct bytes after = *rest;
    struct bytes line;

    if (!load_socket_line(&after, &line)) {
        return false;
    }
    if (bytes_starts_with(line, bytes_text("MSG "))) {
        if (!take_message(c, line, &after)) {
            return false;
        }
    } else if (bytes_equal_text(line, "PONG")) {
        load_traffic_ready(c);
    } else if (bytes_equal_text(line, "PING")) {
        buffer_text(&c->load->message, "PONG\r\n");
        load_socket_send(c);
    } else if (!bytes_starts_with(line, bytes_text("INFO "))) {
        load_socket_unexpected(line);
    }
    *rest = after;
    return true;
}

static void publish(struct load_client *c, unsigned channel, struct bytes event)
{
    struct buffer *m = &c->load->message;

    buffer_printf(m, "PUB room.%u in.%u %zu\r\n", channel, c->index, event.len);
    buffer_append(m, event);
    buffer_text(m, "\r\n");
    load_socket_send(c);
}

const struct load_protocol load_nats = {.name = "nats",
                                        .greets_publishers = true,
                                        .on_open = on_open,
                                        .on_upgrade = greet,
                                        .on_frame = load_socket_parse,
                                        .parse = parse,
                                        .publish = publish};
