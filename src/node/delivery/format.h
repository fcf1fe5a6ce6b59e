/* SPDX-License-Identifier: Apache-2.0 */
/* The ways in which a subscription gets its events: as WebSocket messages, as
 * an event stream, in a history response, or in a sink's requests. Each format
 * is a constant table beside its protocol's code. The code that delivers only
 * calls the table, and never asks which format it has. */
#ifndef NODE_DELIVERY_FORMAT_H
#define NODE_DELIVERY_FORMAT_H

#include "base/buffer.h"
#include "base/event/vector.h"
#include "base/moment.h"
#include "proto/appsync/answer.h"

struct client;
struct event;
struct replay_page;
struct subscription;

/* Functions are called for clients that subscribe (client_subscribes()). */
struct format {
    /* Append what all who are given an event so have in common, made once for
     * them all. */
    void (*print)(struct buffer *out, const struct answer_event *event);

    bool framed;  /* that is the suffix of a data frame on a WebSocket, behind
                     the subscription's own prefix */
    bool live;    /* it is sent events as they come; the others read them from
                     the log */
    bool cursors; /* they come with them: it is told what it misses, and goes on
                     behind that */
    bool batch;   /* `print` ends with an answer_seam, and delivery joins the
                     events that are ready together */
    bool unscoped; /* it keeps its own position of all origins, and so also gets
                      what its channels had before their source changed */

    /* Offer an event as it comes to a format that is not `live`. False, or
     * NULL: the subscription reads it from the log. */
    bool (*take)(struct client *client, const struct event *event);

    /* Take an event of a page of the log, as it was printed. NULL: it goes into
     * the client's output. */
    void (*add)(struct client *client, struct bytes text);

    /* How much more it takes of a page: one event beyond the bytes, none beyond
     * the count. NULL: what any page may have. */
    void (*room)(const struct client *client,
                 uint64_t *ret_bytes,
                 uint64_t *ret_count);

    /* Confirm to the client that it begins at the position `at`, and within
     * that snapshot of values unless `snapshot` is empty. May be NULL. */
    void (*begun)(struct subscription *subscription,
                  const struct vector *at,
                  const struct vector *snapshot);

    /* With this page, the backward search for its start has ended. False: its
     * replay was replaced, or it has ended. NULL: it accepts any start. */
    bool (*found)(struct subscription *subscription,
                  const struct replay_page *page);

    /* Events that `at` covers are still retained (REPLAY_MODE_PROBE). */
    void (*older)(struct subscription *subscription, const struct vector *at);

    /* It has all that was stored when it began (replay_start.tells_live). */
    void (*caught_up)(struct subscription *subscription,
                      const struct cursor *cursor);

    /* Give it a newer cursor (progress.h). NULL: it cannot ask for one. */
    void (*progress)(struct subscription *subscription,
                     const struct cursor *cursor);

    /* End it: its stream has finished or is abandoned (stream_end.h), or
     * `page_end` has said that it is complete. */
    void (*finish)(struct subscription *subscription,
                   struct moment now,
                   enum answer_stream outcome);

    /* Tell it what it can no longer have. False: it has ended instead. */
    bool (*gap)(struct subscription *subscription,
                struct moment now,
                const struct answer_gap *gap);

    /* Whether it must not go live, nor end, before its shard has walked on.
     * NULL: never. */
    bool (*lags)(const struct subscription *subscription);

    /* Count the page that it has just been given. `present`: no event follows
     * for now. It must not end the subscription. If it returns false, `finish`
     * follows with `ret_outcome`, which is ANSWER_STREAM_OPEN unless it is set
     * here. May be NULL. */
    bool (*page_end)(struct subscription *subscription,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome);

    /* Its key has ended (PROBLEM_KEY_ENDED), its namespace is gone
     * (PROBLEM_NAMESPACE_UNKNOWN), or the log cannot be read
     * (PROBLEM_STORAGE_READ): so does it, or its client. */
    void (*end)(struct subscription *subscription,
                struct moment now,
                enum problem problem);

    /* Tell it who is on its channel (presence_text.h). NULL: it cannot ask. */
    void (*presence)(struct subscription *subscription, struct bytes json);

    /* It has been dropped: free what is its own. NULL: nothing is. */
    void (*dropped)(struct subscription *subscription);
};

#endif
