/* SPDX-License-Identifier: Apache-2.0 */
/* What a peer sent, as batches for the committer. */
#ifndef IO_LOG_PEER_BATCH_H
#define IO_LOG_PEER_BATCH_H

#include "base/event/order.h"
#include "proto/peer/peer_events.h"
#include "src/node/commit/batch.h"

/* The events of one EVENTS frame, checked record by record: whole, of the
 * frame's origin, in their order. NULL: one is not. What they take is charged
 * to the intake, beyond its bound if need be: the link bounds it. */
struct batch *peer_batch_new(struct intake *intake,
                             uint32_t shard_count,
                             const struct peer_events *events);

/* The other way: encode the eager events of a commit. The caller frees them. */
struct order_eager *peer_batch_encode(const struct batch *own,
                                      const struct vector *after,
                                      const struct vector *holders);

#endif
