/* SPDX-License-Identifier: Apache-2.0 */
/* A check is an extra request that shows whether a sink's receiver works, when
 * no other channel has traffic to show it. It repeats the event that was
 * delivered last, which cannot disturb any channel's order.
 *
 * A sink that has delivered nothing sends an empty batch instead. A receiver
 * whose database is down accepts that too, so it is not enough to park an
 * event. If the event then fails again, the sink *looks ahead*: it sends the
 * next event of the channel, and parks the first only if that is accepted.
 *
 * A sink makes a check after tries_max failures. If it has delivered nothing
 * and its format has no batches, it waits for another channel's success or for
 * an operator to skip the event. */
#ifndef NODE_SINK_SINK_CHECK_H
#define NODE_SINK_SINK_CHECK_H

#include "src/node/common/call.h"
#include "src/node/config/sink_options.h"
#include "src/node/sink/sink_batch.h"

enum sink_check_state { SINK_CHECK_NONE, SINK_CHECK_WANTED, SINK_CHECK_SENT };

/* Begins zeroed. It owns a reference to each event. */
struct sink_check {
    enum sink_check_state state;
    struct event *sample; /* NULL: nothing was delivered yet */
    struct event *ahead;  /* not NULL: this check looks ahead */
    bool empty;           /* the check in flight has no event */
    bool empty_accepted;
    uint64_t sent_ms;
    struct event *sent;  /* its event: `sample` may change meanwhile */
    unsigned unanswered; /* the sum of sink_blame_node() for recent failures */
    uint64_t reached_ms; /* until then, no status adds to it */
};

void sink_check_done(struct sink_check *c);

/* The event that the wanted check sends; NULL: an empty batch. */
struct event *sink_check_event(const struct sink_check *c);

/* A batch has failed, and only evidence is missing to park its event. */
void sink_check_want(struct sink_check *c,
                     const struct sink_batch *b,
                     const struct sink_options *options);

/* A batch that a check was wanted for has failed again. */
void sink_check_look_ahead(struct sink_check *c, const struct sink_batch *b);

/* Count a failure against this node, and want a check once they add up: another
 * node would do no better with a bad event or a batch that is too large. */
void sink_check_suspect_node(struct sink_check *c,
                             const struct sink_batch *b,
                             const struct call *call,
                             uint64_t now_ms);

/* Forget the erased events, and drop a wanted check that would send one. */
void sink_check_erase(struct sink_check *c,
                      const struct erasure_table *erasures);

/* The wanted check is sent now. */
void sink_check_sent(struct sink_check *c, uint64_t now_ms);

/* The check has its response, or is dropped if `call` is NULL. */
void sink_check_end(struct sink_check *c,
                    const struct call *call,
                    bool accepted,
                    uint64_t now_ms);

#endif
