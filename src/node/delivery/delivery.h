/* SPDX-License-Identifier: Apache-2.0 */
/* How events leave: of a chunk of them it is noted who gets what (fanout.h);
 * then each client's notes are rendered into one piece of bytes and leave in
 * one write. The part that all subscribers share (the escaped event) is built
 * once.
 *
 * A client's notes refer to its subscriptions, so whoever drops one, or answers
 * the client, renders them first: delivery_render(), delivery_output(). That
 * also moves the client ahead of those that wait only for their notes. */
#ifndef NODE_DELIVERY_DELIVERY_H
#define NODE_DELIVERY_DELIVERY_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "src/node/scope/origin_table.h"

struct answer_event;
struct client;
struct confirm_table;
struct format;
struct shard_options;
struct subscription;

/* A chunk ends after this many notes, not counting each client's first, or this
 * many bytes of suffixes, so that its memory is bounded and no client is given
 * more than its send buffer before the socket was tried. */
#define DELIVERY_CHUNK_COUNT_MAX 65536
#define DELIVERY_CHUNK_BYTES_MAX (32 * 1024)

/* The shared part of one event's data frames. */
struct delivery_suffix {
    uint32_t offset; /* into the arena's text */
    uint32_t len;
    uint32_t deflated_offset; /* into the arena's deflated; made when needed */
    uint32_t deflated_len;    /* 0: not made yet */

    /* For confirm.h. The origin is 0 if no pong is to confirm the event. */
    struct vector_entry event;
};

/* A note: `count` events for one subscription, whose suffixes are evenly
 * spaced. So a busy channel needs one note for each subscriber and chunk. */
struct delivery {
    struct subscription *subscription;
    uint32_t last;  /* suffix */
    uint32_t step;  /* from one suffix to the next, modulo 2^32 */
    uint32_t count; /* 0 only from delivery_queue() */
    uint32_t next;  /* of the same client: index + 1; 0: the last */
};

/* The first events of a note, joined into one message (format.batch). It is
 * kept for other subscriptions with the same note. */
struct delivery_batch {
    uint64_t edition; /* of the arena; any other: this is unused */
    struct delivery note;
    uint32_t count; /* of the events in `suffix` */
    struct delivery_suffix suffix;
};

#define DELIVERY_BATCHES_MAX 64

/* The notes and suffixes of one chunk. */
struct delivery_arena {
    struct delivery *list;
    uint32_t count;
    uint32_t capacity;
    uint32_t first_count; /* notes that were the first of their client */
    uint32_t queued; /* clients with notes, and any that aborted with some */
    struct list clients; /* that have nothing to send but notes; send_node */
    struct delivery_suffix *suffixes;
    uint32_t suffix_count;
    uint32_t suffix_capacity;
    struct buffer text;
    size_t text_max; /* the chunk ends at this length */
    struct buffer deflated;
    struct buffer rendered; /* one client's bytes, between pull and sent */
    struct buffer begin;    /* of one subscription's batches */
    struct ws_deflate *deflate;
    uint64_t edition; /* changes when suffixes are forgotten */
    struct delivery_batch batches[DELIVERY_BATCHES_MAX];
    struct origin_table origins;    /* folds the cursors */
    struct confirm_table *confirms; /* confirm.h; may be NULL */
};

/* A client is given not much more than send_buffer_max at once. */
void delivery_arena_init(struct delivery_arena *a,
                         const struct shard_options *o);
void delivery_arena_done(struct delivery_arena *a);

/* Begin another chunk; no client may have notes of the last. */
void delivery_arena_clear(struct delivery_arena *a);

/* Whether the chunk is to end before another event. */
static inline bool delivery_arena_full(const struct delivery_arena *a)
{
    return a->count - a->first_count >= DELIVERY_CHUNK_COUNT_MAX ||
           a->text.len >= a->text_max;
}

/* Whether no client is still queued for one of the first `count` notes. */
bool delivery_arena_sent(const struct delivery_arena *a, uint32_t count);

/* Make an event's suffix, in one format. Returns its index, for
 * delivery_note(), which is good until the chunk ends. */
uint32_t delivery_suffix(struct delivery_arena *a,
                         const struct format *format,
                         const struct answer_event *event);

/* The subscription gets the event of this suffix, behind all that was noted for
 * its client before. The client is queued for sending. */
void delivery_note(struct delivery_arena *a,
                   struct subscription *subscription,
                   uint32_t suffix);

/* Queue the output of a client as part of this chunk, behind all responses. The
 * client must have a subscription, and must not be queued. */
void delivery_queue(struct delivery_arena *a, struct client *client);

/* Move a client's notes, rendered, to the end of its output buffer. Nothing
 * happens when it has none. */
void delivery_render(struct client *client);

/* The same, and append to that: client_output() behind what was to be delivered
 * before. */
struct buffer *delivery_output(struct client *client);

/* All that the client is to be sent: its output buffer, or, when nothing waits
 * there, the arena's own, which saves a copy for a socket that takes all of it.
 * Valid until the next client's is asked for. */
struct buffer *delivery_rendered(struct client *client);

/* A page of replays is made of suffixes like a chunk's, which no note refers
 * to: those that were added behind a mark, until the arena is cut off there. */
struct delivery_mark {
    uint32_t suffix_count;
    size_t text_len;
    size_t deflated_len;
};

/* Where a page begins that is made next. */
struct delivery_mark delivery_mark(const struct delivery_arena *a);

/* Forget the suffixes behind the mark. */
void delivery_truncate(struct delivery_arena *a, struct delivery_mark mark);

/* Add an event to the page. Returns how many bytes it adds to an output, about.
 */
size_t delivery_page_add(struct delivery_arena *a,
                         const struct subscription *subscription,
                         const struct answer_event *event);

/* How many bytes any event adds beside its content, at least: by this the
 * reader of the log knows when a page is full. Its cursor lists `origins`. */
size_t delivery_page_overhead(const struct subscription *subscription,
                              size_t origins);

/* Give the page, all suffixes behind the mark, to a subscription: to its
 * format's `add`, or into its client's output. `bytes` estimates its size. */
void delivery_page_give(struct subscription *subscription,
                        struct delivery_mark mark,
                        size_t bytes);

#endif
