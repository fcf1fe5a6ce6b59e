/* SPDX-License-Identifier: Apache-2.0 */
/* A client's subscriptions: how they begin, with the lease of the key that
 * allowed them, and how they end, with all that hangs on them. */
#ifndef NODE_FANOUT_SUBSCRIBER_H
#define NODE_FANOUT_SUBSCRIBER_H

#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"

struct cursor_ended;
struct grant;

/* See subscription_new(). */
struct subscriber_params {
    const struct format *format;
    struct bytes id;
    const struct channel_name *patterns;
    size_t pattern_count;
    uint64_t after_place;             /* live events follow it */
    const struct cursor_ended *ended; /* of its client's cursor; may be NULL */
    uint16_t interval_ms;             /* its client's intervalMs, or 0 */
};

/* Subscribe the client for as long as `grant` lasts; that is NULL for the
 * node's own readers, such as sinks. Nothing is sent to the client. The
 * subscription ends by subscriber_drop(), or with the client. */
struct subscription *subscriber_add(struct client *client,
                                    const struct grant *grant,
                                    struct subscriber_params params);

/* After a change of the configuration: PROBLEM_NONE if its scope is the same.
 * Otherwise it must end, with PROBLEM_WRONG_CELL, PROBLEM_SOURCE_CHANGED or
 * PROBLEM_KEEP_CHANGED.
 * It follows the metrics and the update_interval of its namespaces as they are
 * now. */
enum problem subscriber_review(struct subscription *subscription);

/* The words for a subscription that ends with `problem`. They are in `room`,
 * which needs referral_done(). */
struct referral;
const struct problem_words *subscriber_referral(
    const struct subscription *subscription,
    enum problem problem,
    struct referral *room);

/* Add and remove a reason to wait; both accept a repeat. A subscription gets no
 * events while it has any. At its first event it becomes a replay, which gets
 * no page until then, and loses nothing to a window (struct replay_wait). */
void subscriber_suspend(struct subscription *s, enum suspend_reason reason);
void subscriber_continue(struct subscription *s, enum suspend_reason reason);

/* Withhold the events before these times, one for each pattern (eligibility.h).
 * A time only rises, so the order of a handler's responses does not matter. No
 * page of the log may be in progress. */
void subscriber_restrict(struct subscription *s, const uint64_t *not_before_ms);

/* Abort unless the invariants of suspension are true for the client. */
void subscriber_check(const struct client *client);

/* It is given nothing any more; its memory is there until the step ends. What
 * was noted for the client is rendered before (delivery.h), unless that goes as
 * well. */
void subscriber_drop(struct subscription *subscription);

/* The client goes: all of them. */
void subscriber_drop_all(struct client *client);

#endif
