/* SPDX-License-Identifier: Apache-2.0 */
/* The publishes of `weir pub` that have no answer yet, oldest first, and what
 * the answers say to a person. Each is kept as it is sent, and may be sent
 * again. */
#ifndef CLI_COMMAND_PUB_BATCH_H
#define CLI_COMMAND_PUB_BATCH_H

#include "base/buffer.h"
#include "base/why.h"
#include "proto/appsync/client_request.h"
#include "proto/appsync/server_msg.h"
#include "src/cli/command/pub_source.h"

#define PUB_BATCH_WAITING_MAX 16
#define PUB_BATCH_BYTES_MAX \
    (1024 * 1024) /* that wait; the last may exceed it */

struct pub_batch {
    uint64_t first; /* number of its first event, counted from 1 */
    size_t count;
};

struct pub_batches {
    struct pub_batch items[PUB_BATCH_WAITING_MAX];
    struct buffer requests[PUB_BATCH_WAITING_MAX];
    uint64_t taken; /* events, so far */
    uint64_t added; /* requests */
    uint64_t sent;  /* on this connection, and all that were answered before */
    uint64_t answered;
    size_t bytes; /* of all that have no answer */
};

/* Accepts a zeroed one; it is zeroed then. */
void pub_batch_done(struct pub_batches *b);

/* Whether another request has to wait for an answer. */
bool pub_batch_full(const struct pub_batches *b);

/* Whether all have been answered. */
bool pub_batch_none(const struct pub_batches *b);

/* A request of the next `count` events, whose text is copied. Not when full. */
void pub_batch_add(struct pub_batches *b, size_t count, struct bytes request);

/* What requests are made of, besides their events. */
struct pub_batch_form {
    const struct client_request_identity *who; /* NULL: bodies for HTTP */
    const char *channel;
    const char *key; /* the Nth event's is KEY-N; NULL: they have none */
};

/* Add a request of up to five events, as many as there are now. One that is not
 * JSON is told and ends the source, which then has failed. RC_AGAIN: there
 * is none; RC_TOO_LARGE: they fit into none, and are lost. Not when full. */
int pub_batch_gather(struct pub_batches *b,
                     struct pub_source *source,
                     const struct pub_batch_form *form);

/* The text of the next request to be sent, which counts as sent then; borrowed
 * until it is answered. False: all have been. */
bool pub_batch_send(struct pub_batches *b, struct bytes *ret);

/* Whether one was sent that has no answer: only then may one come. */
bool pub_batch_awaits(const struct pub_batches *b);

/* All without an answer are to be sent again. */
void pub_batch_send_again(struct pub_batches *b);

/* Take out the oldest, which was answered; not without pub_batch_awaits(). */
struct pub_batch pub_batch_take(struct pub_batches *b);

/* The first event that has no answer, or will be the next to be taken. */
uint64_t pub_batch_first(const struct pub_batches *b);

/* Judge an answer. 0: every event was taken. Else a sentence that names the
 * events and gives the server's reason: RC_DENIED, the whole request was
 * refused; RC_TOO_LARGE, some of its events were. RC_MALFORMED: the answer does
 * not say what became of each event. RC_NOT_FOUND: a handler dropped the end of
 * the stream. */
int pub_batch_judge(struct pub_batch batch,
                    const struct server_msg *answer,
                    struct why *why);

/* Whether the whole request was refused for a reason that passes: it may be
 * sent again. */
bool pub_batch_refused_for_now(const struct server_msg *answer);

/* Append a line for each identifier, in the order of the events. */
void pub_batch_identifiers(const struct server_msg *answer, struct buffer *out);

#endif
