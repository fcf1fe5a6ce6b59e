/* SPDX-License-Identifier: Apache-2.0 */
/* The pings of a WebSocket have one sequence of numbers. A pong proves that the
 * client has received all that was sent before its ping, so it also stands for
 * the earlier pings, which a client need not respond to (RFC 6455, 5.5.3).
 * Whoever awaits a pong keeps only the number. */
#ifndef NODE_CLIENT_PING_H
#define NODE_CLIENT_PING_H

#include "src/node/client/client.h"

/* A client has this only while one of the lists, oldest first, has an entry. */
struct ping_waiters {
    struct list pauses;   /* src/node/fanout/delivery_pause.h */
    struct list receipts; /* src/node/delivery/confirm.h */
    size_t event_count;   /* of the receipts */
};

/* Append a ping to the client's output `out`, and return its number. */
uint32_t ping_send(struct client *c, struct buffer *out);

/* Read a pong's number. False: it responds to no ping of this connection. */
bool ping_parse(const struct client *c, struct bytes payload, uint32_t *ret);

/* Whether the pong stands for that ping. Numbers wrap around. */
static inline bool ping_covers(uint32_t pong, uint32_t ping)
{
    return pong - ping <= INT32_MAX;
}

/* Call the first to add an entry, and the second after removing any. */
struct ping_waiters *ping_waiters(struct client *c);
void ping_release(struct client *c);

#endif
