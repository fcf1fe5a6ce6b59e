/* SPDX-License-Identifier: Apache-2.0 */
/* A user's connections in one shard, each with its verdict on the event. They
 * become these members of the shard's part:
 *
 *     connections  by "rank", the highest first; those of least rank are left
 *                  out when there are too many
 *     total        how many there were
 *     present      how many were open at the time of the event
 *     missed       how many were subscribed, and did not get it
 *     before_ms    when the last one opened, up to the time of the event
 *     after_ms     the same for those that opened after the event
 *
 * and those of explain_doubt.h.
 *
 * A refusal ranks last if the user connected again, at any node, on the same
 * side of the event. A refusal that can be outdated in this way has its own
 * time as a member before_ms or after_ms. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_USER_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_USER_H

#include "src/node/monitor/explain/explain_subscription.h"
#include "src/node/monitor/inspect/connection_walk.h"

#define EXPLAIN_USER_CONNECTIONS_MAX 100

/* The records that can name a user, for connection_filter.kinds. */
#define EXPLAIN_USER_KINDS                                   \
    (1U << CLIENT_RECORD_OPEN | 1U << CLIENT_RECORD_CLOSED | \
     1U << CLIENT_RECORD_UNSUBSCRIBED | 1U << CLIENT_RECORD_REFUSED)

struct explain_user_list {
    size_t count;
    struct {
        uint64_t rank;
        struct buffer json;
    } items[EXPLAIN_USER_CONNECTIONS_MAX]; /* the highest rank first */
};

/* Zeroed before the first step. */
struct explain_user {
    char *name;
    struct connection_walk walk;
    struct explain_user_list list;
    struct buffer text; /* of one item, while it is made */
    uint64_t total;
    uint64_t present;
    uint64_t missed;
    uint64_t opened_ms[2]; /* before_ms and after_ms */

    /* The last connections that had not ended before the event. */
    uint64_t lasting[EXPLAIN_USER_CONNECTIONS_MAX];
    size_t lasting_count;

    /* The last connections that had no unsent bytes, so they have sent all of
     * the subscriptions that ended before `began_ms`. */
    uint64_t began_ms;
    uint64_t drained[EXPLAIN_USER_CONNECTIONS_MAX];
    size_t drained_count;
};

/* One short step. True: it has appended its members to `out`. */
bool explain_user_step(struct explain_user *user,
                       struct bytes question,
                       const struct explain_subject *subject,
                       struct buffer *out);
void explain_user_done(struct explain_user *user);

/* Append the members connections, before_ms and after_ms for several parts. */
void explain_user_merge(const struct bytes *parts,
                        size_t count,
                        struct buffer *out);

#endif
