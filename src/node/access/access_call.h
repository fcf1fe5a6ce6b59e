/* SPDX-License-Identifier: Apache-2.0 */
/* Calls onSubscribe. A call belongs to the request of a new reader (pending.h),
 * or to the renewal or recheck of an open one (access_question.h). */
#ifndef NODE_ACCESS_ACCESS_CALL_H
#define NODE_ACCESS_ACCESS_CALL_H

#include "src/node/auth/access_scope.h"
#include "src/node/auth/recheck_log.h"
#include "src/node/client/pending.h"

struct handler_run;

/* Forget the last decision, and call `done` when the next one is complete. */
void access_call_reset(struct pending_call *call,
                       void (*done)(struct pending_call *call));

/* Start a run that handler_run_admit() has accepted, as part of the call. */
void access_call_add(struct pending_call *call, struct handler_run *run);

/* A request to read, which has just been authorized. */
struct access_request {
    const struct channel_name *patterns;
    const struct grant *const *grants; /* one for each */
    size_t count;
    const struct client_msg *msg; /* of a WebSocket, or NULL */
    bool retries; /* an outage gives PROBLEM_HANDLER_OUTAGE, not AWS's error */
    bool stream;  /* of Server-Sent Events */
};

/* Returns the handlers' decision, and records a refusal. After PROBLEM_PENDING,
 * the request runs again, and then gets the decision. A stream counts for
 * limit_subscribes() here, and so does an HTTP request that calls a handler.
 *
 * A decision that a recheck has voided is requested once more. If that one is
 * voided too, the request passes, so that rechecks cannot keep it out, and
 * access_call_is_void() says that its client must not be sent anything. */
enum problem access_call_ask(struct client *c, struct access_request request);
bool access_call_is_void(const struct client *c);

/* Void the decisions that requests await, and remember a requested recheck. */
void access_call_recheck(struct shard *shard,
                         const struct access_scope *scope,
                         const struct recheck *recheck);

/* How many readers a requested recheck has matched when it was last applied.
 * The count is complete when the shard's review is done. NULL: the shard has
 * forgotten it, or may have rechecked everything in its place. */
const uint64_t *access_call_matched(const struct shard *shard,
                                    const struct recheck *recheck);

/* Whether a requested recheck of the last week has covered the pattern, for
 * `user` or for the connection's. `unknown` is the result if there were too
 * many to tell. */
bool access_call_was_rechecked(const struct client *c,
                               uint32_t user,
                               const struct channel_name *pattern,
                               bool unknown);

#endif
