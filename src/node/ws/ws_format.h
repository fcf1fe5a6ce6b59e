/* SPDX-License-Identifier: Apache-2.0 */
/* Events on a WebSocket: data frames as AWS's clients know them, and those with
 * cursor and channel, for who asked for cursors (doc/reference/replay.md).
 *
 * Which one a subscription has decides what becomes of it when events are lost:
 * with cursors it is told of a gap and goes on, without its connection is
 * closed, as its client would not understand. */
#ifndef NODE_WS_WS_FORMAT_H
#define NODE_WS_WS_FORMAT_H

#include "base/event/vector.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"

extern const struct format ws_format_plain;
extern const struct format ws_format_cursors;
extern const struct format ws_format_batches;

/* Confirm its filter and interval in the subscribe_success that `text` ends
 * with. A client that has asked for neither gets AWS's response. */
void ws_format_add_options(const struct subscription *s, struct buffer *text);

#endif
