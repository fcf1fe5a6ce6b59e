/* SPDX-License-Identifier: Apache-2.0 */
/* A payload has a prefix, because a client may send pongs of its own. */
#include "src/node/client/ping.h"

#include "base/alloc.h"
#include "base/check.h"
#include "proto/ws/ws_frame.h"

#include <stdlib.h>

#define PREFIX "weir"
#define PREFIX_LEN (sizeof(PREFIX) - 1)

uint32_t ping_send(struct client *c, struct buffer *out)
{
    uint8_t payload[PREFIX_LEN + sizeof(c->last_ping)] = PREFIX;

    check(client_is_ws(c));
    c->last_ping++;
    memcpy(payload + PREFIX_LEN, &c->last_ping, sizeof(c->last_ping));
    ws_frame_append(
        out, WS_FRAME_PING, bytes_of(payload, sizeof(payload)), NULL);
    return c->last_ping;
}

bool ping_parse(const struct client *c, struct bytes payload, uint32_t *ret)
{
    if (payload.len != PREFIX_LEN + sizeof(*ret) ||
        !bytes_starts_with(payload, bytes_text(PREFIX))) {
        return false;
    }
    memcpy(ret, payload.data + PREFIX_LEN, sizeof(*ret));
    return ping_covers(c->last_ping, *ret);
}

struct ping_waiters *ping_waiters(struct client *c)
{
    check(client_is_ws(c));
    if (!c->has_waiters) {
        c->has_waiters = true;
        c->waiters = alloc_zero(sizeof(*c->waiters));
        list_init(&c->waiters->pauses);
        list_init(&c->waiters->receipts);
    }
    return c->waiters;
}

void ping_release(struct client *c)
{
    check(c->has_waiters);
    if (list_empty(&c->waiters->pauses) && list_empty(&c->waiters->receipts)) {
        check(c->waiters->event_count == 0);
        free(c->waiters);
        c->waiters = NULL;
        c->has_waiters = false;
    }
}
