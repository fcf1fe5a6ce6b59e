/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a connection that got the event can have been overlooked. Only if
 * none can is it certain that a user missed it. A shard's part has:
 *
 *     lost  [{"node", "restarted"}]: the node has lost records that matter
 *     gone  [{"node", "linked", "before"}]: a member that is dead, has left or
 *           is forgotten, and whether it already was before the event */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_DOUBT_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_DOUBT_H

#include "src/node/monitor/explain/explain_origin.h"
#include "src/node/monitor/explain/explain_subscription.h"

/* Append those members, after the user's connections have been visited. */
void explain_doubt_write(const struct explain_subject *subject,
                         struct bytes user,
                         struct buffer *out);

/* Append one array "gone" for several, with each node once. */
void explain_doubt_merge(const struct bytes *arrays,
                         size_t count,
                         struct buffer *out);

enum explain_doubt {
    EXPLAIN_DOUBT_NONE,
    EXPLAIN_DOUBT_CONNECTED, /* a node that lacks the event may have the user */
    EXPLAIN_DOUBT_SENT,
};

/* Unless there is no doubt, this adds a sentence with the reason to `v`. */
enum explain_doubt explain_doubt_judge(const struct explain_origin *o,
                                       struct explain_verdict *v);

#endif
