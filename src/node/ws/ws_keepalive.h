/* SPDX-License-Identifier: Apache-2.0 */
/* A WebSocket's "ka" messages, and its one timer, which also retries a delayed
 * publish (pace.h) and closes after an outage (ws_end.h).
 *
 * A windowed client takes a few seconds of silence after a probe for a dead
 * node. While a probe might not be read, it therefore gets a "ka" every
 * WS_KEEPALIVE_BUSY_MS. */
#ifndef NODE_WS_WS_KEEPALIVE_H
#define NODE_WS_WS_KEEPALIVE_H

#include "base/bytes.h"
#include "base/moment.h"

struct client;

#define WS_KEEPALIVE_BUSY_MS 2000

/* Send one now, and schedule the next. */
void ws_keepalive_send(struct client *c, struct moment now);

/* Tell the client that its publish `id` has just been delayed. Repeats of that
 * notice take the place of keep-alives. */
void ws_keepalive_delayed(struct client *c, struct bytes id);

/* Bring the next one forward if the connection is now busy, or if it is more
 * than `ms_max` away. */
void ws_keepalive_hasten(struct client *c, struct moment now, uint64_t ms_max);

/* The protocol's `timer` and `isolation`. */
void ws_keepalive_timer(struct client *client, struct moment now);
void ws_keepalive_isolation(struct client *c);

#endif
