/* SPDX-License-Identifier: Apache-2.0 */
/* An empty partition leaves no trace in the log. So the registry records that
 * `begin = now` was applied; from then on such a partition is read whole. */
#ifndef NODE_SOURCE_SOURCE_BEGIN_H
#define NODE_SOURCE_SOURCE_BEGIN_H

#include "src/node/source/source_state.h"

/* Sets `begun` from the registry, or in it once every partition has begun. */
void source_begin_follow(struct source_reader *r);

/* Removes that entry. */
void source_begin_retire(const struct source_reader *r, uint64_t wall_ms);

#endif
