/* SPDX-License-Identifier: Apache-2.0 */
/* The ways in which a subscription is given its events. Each is a const row
 * beside the code of those who speak it (ws_format, event_stream, history), and
 * whoever delivers asks the row, never which one it is: another way to deliver
 * is a file and a row. */
#ifndef NODE_DELIVERY_FORMAT_H
#define NODE_DELIVERY_FORMAT_H

#include "base/buffer.h"
#include "base/event/vector.h"
#include "base/moment.h"
#include "proto/appsync/answer.h"

struct client;
struct event;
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

    /* Tell it where it begins: at the position `at`, and within that snapshot
     * of values unless `snapshot` is empty. NULL: it does not ask. */
    void (*begun)(struct subscription *subscription,
                  const struct vector *at,
                  const struct vector *snapshot);

    /* Events that `at` covers are still retained (REPLAY_MODE_PROBE). */
    void (*older)(struct subscription *subscription, const struct vector *at);

    /* It has all that was stored when it began (replay_start.tells_live). */
    void (*caught_up)(struct subscription *subscription,
                      const struct cursor *cursor);

    /* Give it a newer cursor (progress.h). NULL: it cannot ask for one. */
    void (*progress)(struct subscription *subscription,
                     const struct cursor *cursor);

    /* Its stream has finished or is abandoned (stream_end.h). It ends where it
     * is: see replay_cursor_now(). */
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

    /* It was given a page, behind which it is at `at`; `present`: there is no
     * more. False: it has ended with that. NULL: it never does. */
    bool (*page_end)(struct subscription *subscription,
                     struct moment now,
                     const struct vector *at,
                     bool present);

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
