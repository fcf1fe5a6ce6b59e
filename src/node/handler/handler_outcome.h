/* SPDX-License-Identifier: Apache-2.0 */
/* What onPublish handlers did to a shard's latest events, by identifier. The
 * log cannot tell: it has only the result, and nothing of a dropped event.
 *
 * Events that were stored and events that were not have a ring each, so that a
 * busy handler does not push out its rare drops. A ring is allocated with its
 * first record. It holds no payload and none of the handler's text. */
#ifndef NODE_HANDLER_HANDLER_OUTCOME_H
#define NODE_HANDLER_HANDLER_OUTCOME_H

#include "base/bytes.h"
#include "src/node/commit/publish.h"

struct handlers;

#define HANDLER_OUTCOME_STORED_MAX 16384  /* 640 KB */
#define HANDLER_OUTCOME_UNSTORED_MAX 2048 /* 80 KB, and their channels */

struct handler_outcome {
    uint8_t identifier[16];
    uint64_t time_ms; /* Unix time */
    char *channel;    /* scoped; NULL for a stored event */
    uint32_t bytes;   /* of the event as it was published */
    enum publish_handled handled;
};

/* Zeroed, it is empty. */
struct handler_outcome_ring {
    struct handler_outcome *records;
    uint64_t added;
    uint64_t forgotten_ms; /* the time of the newest record that is gone */
};

/* Record an item that will not be stored, and still has its event. */
void handler_outcome_unstored(struct handlers *all,
                              const struct publish_item *item,
                              uint64_t now_ms);

/* Record the events of a publish that a handler has let through, once they have
 * their identifiers. */
void handler_outcome_stored(struct handlers *all,
                            const struct publish *p,
                            uint64_t now_ms);

/* NULL: there is no record of it. Valid until the next one is added. */
const struct handler_outcome *handler_outcome_find(
    const struct handlers *all, const uint8_t identifier[16]);

void handler_outcome_done(struct handlers *all);

#endif
