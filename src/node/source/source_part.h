/* SPDX-License-Identifier: Apache-2.0 */
/* One partition over time: what the log and the engine have of it, and whether
 * this node reads it. */
#ifndef NODE_SOURCE_SOURCE_PART_H
#define NODE_SOURCE_SOURCE_PART_H

#include "src/node/source/source_state.h"

/* Looks at the log. */
void source_part_sample(struct source_reader *r, struct source_part *p);

/* The engine's response to the current ASK, or to a FIND. */
void source_part_bounds(struct source_reader *r,
                        struct source_part *p,
                        uint64_t first,
                        uint64_t last);
void source_part_found(struct source_reader *r,
                       struct source_part *p,
                       uint64_t number);

/* False: a READ was ended because it had stalled. */
bool source_part_tick(struct source_reader *r, struct source_part *p);

/* Whether the log lacks something that the engine had at the start. */
bool source_part_awaited(const struct source_part *p);

#endif
