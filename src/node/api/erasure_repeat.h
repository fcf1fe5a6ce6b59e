/* SPDX-License-Identifier: Apache-2.0 */
/* A request *repeats* a stored erasure if both have the same channel and
 * identifiers, and the stored one covers every event that the request would.
 * It then stores nothing, and gets the stored erasure as its response.
 *
 * An erasure of a whole channel is no repeat if a new event cannot be ruled
 * out: a node does not respond, the cell has a control topic, or the source has
 * several generations. For a wildcard, that also holds once the log has deleted
 * later events of other channels. */
#ifndef NODE_API_ERASURE_REPEAT_H
#define NODE_API_ERASURE_REPEAT_H

#include "src/node/config/shard_options.h"
#include "src/node/erasure/erasure.h"

/* Give `e` the ID of the erasure that it repeats, if there is one.
 * `scope` is the result of the survey that made `e`, or empty. */
bool erasure_repeat_find(const struct shard_options *o,
                         struct erasure *e,
                         struct bytes scope);

#endif
