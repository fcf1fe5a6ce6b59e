/* SPDX-License-Identifier: Apache-2.0 */
/* A call whose backend is an engine: one write of records to a topic.
 *
 * The call always returns with one result for each record. Its status is 200 if
 * the engine has every record, 413 if the first that failed is too large, and
 * otherwise 503. `failure` then names the engine and the cause. A call without
 * records succeeds at once. */
#ifndef NODE_COMMON_ENGINE_CALL_H
#define NODE_COMMON_ENGINE_CALL_H

#include "proto/engine/engine_write.h"
#include "src/node/common/call.h"

/* For the shard. */
void engine_call_add(struct call *call, const struct engine_record *record);

/* The results of a call that has returned, which the caller frees.
 * `ret_reason` is a view of the cause, in words that a publisher may see. */
struct engine_write_result *engine_call_results(const struct call *call,
                                                struct bytes *ret_reason);

/* For the world: append the body of the call's WRITE. */
void engine_call_put_write(const struct call *call,
                           uint64_t timeout_ms,
                           bool create,
                           struct buffer *out);

/* Ends the call with the body of its WRITTEN. False: the body is invalid. */
bool engine_call_written(struct call *call, struct bytes body);

/* Ends the call with one outcome for all records. Publishers see `reason`. */
void engine_call_fail(struct call *call,
                      enum engine_write_outcome outcome,
                      const char *reason);

/* Copies a program's sentence as printable ASCII without double quotes. */
void engine_call_clean(struct bytes text, char ret[CALL_FAILURE_BYTES_MAX]);

/* Behind a record that is too large, a program refuses the others untried. They
 * are written again, unless one of them was not refused. */
bool engine_call_writes_again(const struct call *call,
                              const struct engine_write_result *results);

#endif
