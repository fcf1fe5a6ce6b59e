/* SPDX-License-Identifier: Apache-2.0 */
/* Redis for the load generator, always over plain RESP. Events that will be
 * read back go to streams (XADD and XREAD). The others use PUBLISH and
 * SUBSCRIBE, which store nothing. */
#include "tests/bench/load.h"

/* Commands without an event are rare, so they use the inline syntax. */
static void read_page(struct load_client *c)
{
    buffer_printf(&c->out,
                  "XREAD COUNT 1000 BLOCK 0 STREAMS room-%05u %s\r\n",
                  c->channel,
                  c->entry_id[0] == '\0' ? "0" : c->entry_id);
}

static void on_open(struct load_client *c)
{
    if (c->role == LOAD_SUBSCRIBER) {
        buffer_printf(&c->out, "SUBSCRIBE room-%05u\r\n", c->channel);
        return;
    }
    if (c->role == LOAD_READER) {
        read_page(c);
    }
    load_traffic_ready(c);
}

static bool waits(const struct load *l)
{
    return l->replicated && l->reads_back;
}

static void on_string(struct load_client *c, struct bytes text)
{
    if (c->role == LOAD_PUBLISHER && waits(c->load)) {
        c->unconfirmed++;
    } else if (c->role == LOAD_PUBLISHER) {
        load_traffic_acknowledged(c);
    } else if (text.len >= sizeof(c->entry_id)) {
        load_traffic_delivered(c, text);
    } else if (c->role == LOAD_READER && load_socket_number(text) > 0) {
        memcpy(c->entry_id, text.data, text.len);
        c->entry_id[text.len] = '\0';
    }
}

/* The result of SUBSCRIBE, PUBLISH or WAIT. */
static void on_integer(struct load_client *c, size_t value)
{
    if (c->role != LOAD_PUBLISHER) {
        load_traffic_ready(c);
    } else if (!waits(c->load)) {
        load_traffic_acknowledged(c);
    } else if (value == 0) {
        load_socket_fail("no replica confirmed a write");
    }
    for (; c->unconfirmed > 0; c->unconfirmed--) {
        load_traffic_acknowledged(c);
    }
}

/* Takes one element. An array only announces further elements. */
static bool parse(struct load_client *c, struct bytes *rest)
{
    struct bytes after = *rest;
    struct bytes line, text;
    size_t number;

    if (!load_socket_line(&after, &line)) {
        return false;
    }
    if (line.len < 2 || line.data[1] == '-') {
        load_socket_unexpected(line);
    }
    number = load_socket_number(bytes_from(line, 1));
    if (line.data[0] == '$') {
        if (!bytes_take(&after, number + 2, &text)) {
            return false;
        }
        on_string(c, bytes_of(text.data, number));
    } else if (line.data[0] == ':') {
        on_integer(c, number);
    } else if (line.data[0] != '*') {
        load_socket_unexpected(line);
    }
    c->elements_left -= c->elements_left > 0;
    c->elements_left += line.data[0] == '*' ? number : 0;
    if (c->role == LOAD_READER && c->elements_left == 0) {
        read_page(c);
    }
    *rest = after;
    return true;
}

static void publish(struct load_client *c, unsigned channel, struct bytes event)
{
    if (c->load->reads_back) {
        buffer_printf(&c->out,
                      "*5\r\n$4\r\nXADD\r\n$10\r\nroom-%05u\r\n"
                      "$1\r\n*\r\n$1\r\ne\r\n$%zu\r\n",
                      channel,
                      event.len);
    } else {
        buffer_printf(&c->out,
                      "*3\r\n$7\r\nPUBLISH\r\n$10\r\nroom-%05u\r\n$%zu\r\n",
                      channel,
                      event.len);
    }
    buffer_append(&c->out, event);
    buffer_text(&c->out, "\r\n");
}

/* WAIT blocks its connection, so a pipeline shares one. One replica makes two
 * copies, which is weir's rule too. */
static void end_burst(struct load_client *c)
{
    if (waits(c->load)) {
        buffer_text(&c->out, "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$1\r\n0\r\n");
    }
}

const struct load_protocol load_redis = {.name = "redis",
                                         .on_open = on_open,
                                         .parse = parse,
                                         .publish = publish,
                                         .end_burst = end_burst};
