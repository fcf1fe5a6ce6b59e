/* SPDX-License-Identifier: Apache-2.0 */
/* A client on a WebSocket, which may be compressed: all of its subscriptions,
 * and its publishes. */
#include "base/check.h"
#include "proto/ws/ws_deflate.h"
#include "proto/ws/ws_frame.h"
#include "tests/sim/cluster_access.h"
#include "tests/sim/cluster_client.h"
#include "tests/sim/cluster_excuse.h"

#include <inttypes.h>
#include <stdio.h>

#define COMPRESSED 0x40 /* in the first byte of a frame (RFC 7692, 6) */

static struct client_request_identity identity(const struct sim_client *c)
{
    return (struct client_request_identity){
        .api_key = bytes_text(c->all->world->key), .host = bytes_text("h")};
}

/* Send `text`, and be done with it. */
static void write_text(struct sim_client *c, struct buffer *text)
{
    struct buffer *frame = &c->all->out;
    struct buffer deflated;

    buffer_init(&deflated, CLIENT_OUT_BYTES_MAX);
    if (c->compresses) {
        ws_deflate_suffix(c->all->deflate, buffer_view(text), &deflated);
    }
    check(!text->overflowed && !deflated.overflowed);
    ws_frame_append(frame,
                    WS_FRAME_TEXT,
                    buffer_view(c->compresses ? &deflated : text),
                    &c->mask);
    frame->data[0] |= c->compresses ? COMPRESSED : 0;
    sim_client_write(c);
    buffer_done(&deflated);
    buffer_done(text);
}

static void upgrade(struct sim_client *c)
{
    const struct client_request_identity who = identity(c);
    struct buffer *out = &c->all->out;

    buffer_text(out,
                "GET /event/realtime HTTP/1.1\r\n"
                "Host: h\r\n"
                "Connection: Upgrade\r\n"
                "Upgrade: websocket\r\n"
                "Sec-WebSocket-Version: 13\r\n"
                "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                "Sec-WebSocket-Protocol: ");
    client_request_subprotocols(&who, out);
    if (c->compresses) {
        buffer_text(out, "\r\nSec-WebSocket-Extensions: permessage-deflate");
    }
    buffer_text(out, "\r\n\r\n");
    sim_client_write(c);
}

static void greet(struct sim_client *c)
{
    struct buffer out;

    buffer_init(&out, CLIENT_OUT_BYTES_MAX);
    client_request_connection_init(&out);
    write_text(c, &out);
}

static void subscribe(struct sim_client *c, struct sim_subscription *s)
{
    struct client_request_identity who = identity(c);
    struct buffer credential = {.cap = CLIENT_OUT_BYTES_MAX};
    char id[16];
    struct buffer begin;
    struct buffer out;

    sim_client_credential(c, &credential);
    who.api_key = buffer_view(&credential);
    s->name = ++c->names;
    sim_client_asks(c, s);
    snprintf(id, sizeof(id), "s%u", s->name);
    buffer_init(&begin, CLIENT_OUT_BYTES_MAX);
    if (s->cursor_len > 0) {
        buffer_text(&begin, "\"replay\":{\"after\":\"");
        buffer_append(&begin, bytes_of(s->cursor, s->cursor_len));
        buffer_text(&begin, "\"}");
    } else {
        buffer_text(&begin, s->begin->member);
    }
    buffer_text(&begin, begin.len > 0 ? ",\"progress\":true" : "");
    sim_filter_print_member(&s->view->filter, begin.len > 0 ? "," : "", &begin);
    buffer_init(&out, CLIENT_OUT_BYTES_MAX);
    client_request_subscribe(&who,
                             bytes_text(id),
                             bytes_text(s->view->pattern),
                             buffer_view(&begin),
                             &out);
    write_text(c, &out);
    buffer_done(&begin);
    buffer_done(&credential);
}

static void unsubscribe(struct sim_client *c, struct sim_subscription *s)
{
    struct buffer out;

    buffer_init(&out, CLIENT_OUT_BYTES_MAX);
    buffer_printf(&out, "{\"type\":\"unsubscribe\",\"id\":\"s%u\"}", s->name);
    write_text(c, &out);
}

static void renew(struct sim_client *c, struct sim_subscription *s)
{
    unsubscribe(c, s);
    sim_client_choose(c, s);
    subscribe(c, s);
}

static void publish(struct sim_client *c,
                    struct sim_sent *s,
                    const struct client_request_events *events)
{
    const struct client_request_identity who = identity(c);
    char id[32];
    struct buffer out;

    snprintf(id, sizeof(id), "p%" PRIu64, s->number);
    buffer_init(&out, CLIENT_OUT_BYTES_MAX);
    client_request_publish(&who,
                           bytes_text(id),
                           bytes_text(world_channels[s->channel]),
                           events,
                           &out);
    write_text(c, &out);
}

/* What is for a subscription that was given up finds none. */
static void take_for_subscription(struct sim_client *c, const struct message *m)
{
    uint64_t name = check_number(bytes_from(m->id, 1));
    bool refused = bytes_equal_text(m->type, "subscribe_error");
    struct sim_subscription *s = NULL;

    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        if (c->subscriptions[i].name == name) {
            s = &c->subscriptions[i];
        }
    }
    if (s == NULL || !s->asked) {
        c->refused += refused;
    } else if (refused && sim_access_is_denial(c, m->text)) {
        sim_client_choose(c, s); /* its other subscriptions continue */
        subscribe(c, s);
    } else if (refused) {
        sim_client_refused(c, s, m);
    } else if (bytes_equal_text(m->type, "subscribe_success")) {
        sim_client_subscribed(c, s, m->cursor);
    } else if (bytes_equal_text(m->type, "progress")) {
        sim_client_given(c, s, &(struct message){.next = m->cursor});
    } else {
        sim_client_given(c, s, m);
    }
}

static void take_answer(struct sim_client *c, const struct message *m)
{
    uint64_t number = check_number(bytes_from(m->id, 1));

    for (size_t i = 0; number > 0 && i < CLIENT_SENT_MAX; i++) {
        if (c->sent[i].number == number && c->sent[i].asked) {
            sim_client_answered(c,
                                &c->sent[i],
                                bytes_equal_text(m->type, "publish_success"),
                                m);
            return;
        }
    }
    sim_client_wrong(c, "an answer to nothing", m->text);
}

static void take_ack(struct sim_client *c)
{
    if (c->state == SIM_CLIENT_GREETS) {
        for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
            subscribe(c, &c->subscriptions[i]);
        }
        sim_client_open(c);
    }
}

/* There was nothing to unsubscribe: it was refused before, or the node stops
 * and had let the subscribe be. */
static bool is_let_be(struct sim_client *c)
{
    if (c->refused > 0) {
        c->refused--;
        return true;
    }
    return c->all->world->nodes[c->node].drains;
}

static void take_text(struct sim_client *c, struct bytes text)
{
    struct message m;

    message_read(text, &m);
    if (bytes_equal_text(m.type, "connection_ack")) {
        take_ack(c);
    } else if (bytes_starts_with(m.type, bytes_text("publish_"))) {
        take_answer(c, &m);
    } else if (bytes_equal_text(m.type, "data") ||
               bytes_equal_text(m.type, "gap") ||
               bytes_equal_text(m.type, "progress") ||
               bytes_starts_with(m.type, bytes_text("subscribe_"))) {
        take_for_subscription(c, &m);
    } else if (!bytes_equal_text(m.type, "ka") &&
               !bytes_equal_text(m.type, "unsubscribe_success") &&
               !(bytes_equal_text(m.type, "unsubscribe_error") &&
                 is_let_be(c))) {
        sim_client_wrong(c, "what is that", text);
    }
}

static void take_compressed(struct sim_client *c, struct bytes payload)
{
    struct buffer text;

    buffer_init(&text, CLIENT_IN_BYTES_MAX);
    if (c->compresses &&
        ws_deflate_inflate(
            c->all->deflate, payload, CLIENT_IN_BYTES_MAX, &text) == 0) {
        take_text(c, buffer_view(&text));
    } else {
        sim_client_wrong(c, "cannot inflate", bytes_text("a frame"));
    }
    buffer_done(&text);
}

/* Whether a subscription without cursors may have missed an event. As for a
 * gap, the node may know only the namespace of a deleted one. */
static bool may_have_missed(const struct sim_client *c, size_t channel)
{
    const struct check *check = c->all->check;
    const struct world_namespace *space =
        world_rules_of(world_channels[channel]);

    for (size_t i = check->event_count; i-- > 0;) {
        const struct check_event *e = &check->events[i];

        if (e->sequence > vector_get(&c->shown, e->origin) &&
            world_rules_of(world_channels[check->facts[e->number].channel]) ==
                space &&
            (space->window_max != INDEX_UNLIMITED || e->left != 0 ||
             check_has_left(check, c->node, e))) {
            return true;
        }
    }
    return false;
}

static bool may_close_for_gap(const struct sim_client *c)
{
    for (size_t i = 0; i < WORLD_CHANNELS; i++) {
        if ((c->plain_channels >> i & 1) != 0 && may_have_missed(c, i)) {
            return true;
        }
    }
    return c->plain_channels != 0 &&
           excuse_caution_at(c->all->check, 1u << c->node);
}

/* 1001: the node stops; 1013: events were missed, for one that knows no gaps.
 */
static void take_close(struct sim_client *c, struct bytes reason)
{
    unsigned code =
        reason.len < 2 ? 0 : (unsigned)reason.data[0] << 8 | reason.data[1];

    if (code != 1001 && !sim_access_is_denial(c, reason) &&
        !(code == 1013 && may_close_for_gap(c))) {
        sim_client_wrong(
            c, "is closed", bytes_from(reason, reason.len < 2 ? 0 : 2));
    }
    /* The close can precede the pong that would confirm its last events. */
    for (uint64_t n = 1; n <= c->all->check->fact_count; n++) {
        c->all->check->facts[n].prompt &= ~(1u << c->index);
    }
    sim_client_disconnect(c, false);
}

/* A whole frame at the begin of `in`, which is not masked; its length, or 0. */
static size_t frame_len(struct bytes in, size_t *ret_head)
{
    uint64_t len;

    if (in.len < 2) {
        return 0;
    }
    len = in.data[1];
    *ret_head = 2;
    if (len == 126 && in.len >= 4) {
        *ret_head = 4;
        len = (uint64_t)in.data[2] << 8 | in.data[3];
    } else if (len >= 126) {
        return 0; /* none is longer */
    }
    return in.len < *ret_head + len ? 0 : *ret_head + len;
}

bool sim_way_ws_frame(struct bytes *in, uint8_t *ret_first, struct bytes *ret)
{
    size_t head = 0;
    size_t len = frame_len(*in, &head);
    struct bytes frame;

    if (len == 0 || !bytes_take(in, len, &frame)) {
        return false;
    }
    *ret_first = frame.data[0];
    *ret = bytes_from(frame, head);
    return true;
}

static bool take_frame(struct sim_client *c, struct bytes *in)
{
    struct bytes payload;
    uint8_t first;

    if (!sim_way_ws_frame(in, &first, &payload)) {
        return false;
    }
    if ((first & 0x0f) == WS_FRAME_CLOSE) {
        take_close(c, payload);
    } else if ((first & 0x0f) == WS_FRAME_PING) {
        ws_frame_append(&c->all->out, WS_FRAME_PONG, payload, &c->mask);
        sim_client_write(c);
    } else if ((first & COMPRESSED) != 0) {
        take_compressed(c, payload);
    } else {
        take_text(c, payload);
    }
    return true;
}

static bool take(struct sim_client *c, struct bytes *in)
{
    struct bytes head;

    if (c->state != SIM_CLIENT_BEGINS) {
        return take_frame(c, in);
    }
    if (!message_split(in, "\r\n\r\n", &head)) {
        return false;
    }
    if (!bytes_starts_with(head, bytes_text("HTTP/1.1 101 "))) {
        sim_client_wrong(c, "no WebSocket", head);
    }
    c->state = SIM_CLIENT_GREETS;
    greet(c);
    return true;
}

const struct sim_way sim_way_ws = {
    .name = "a WebSocket",
    .deaf_ms = 3 * WORLD_KEEPALIVE_MS,
    .begin = upgrade,
    .take = take,
    .publish = publish,
    .renew = renew,
};
