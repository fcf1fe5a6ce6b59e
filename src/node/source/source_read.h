/* SPDX-License-Identifier: Apache-2.0 */
/* One READ of a partition: where it starts, the comparison of its first record
 * with the log, and the batches that its records make. */
#ifndef NODE_SOURCE_SOURCE_READ_H
#define NODE_SOURCE_SOURCE_READ_H

#include "src/node/source/source_state.h"

/* A READ that ends later than this did not fail to start. */
#define SOURCE_READ_LASTED_MS 2000

/* Starts at the log's position, after a skip if the engine has trimmed what
 * follows. The bounds are fresh, and no batch is on its way. */
void source_read_start(struct source_reader *r, struct source_part *p);

/* Starts a READ that resumes a stopped partition if its record is back. */
void source_read_recheck(struct source_reader *r, struct source_part *p);

/* Only sends a READ, which replaces the current one. */
void source_read_from(struct source_reader *r,
                      struct source_part *p,
                      uint64_t number);

/* Ends the READ, if there is one. */
void source_read_end(struct source_reader *r, struct source_part *p);

/* RECORD or PASSED of the current READ. */
void source_read_frame(struct source_reader *r,
                       struct source_part *p,
                       const struct engine_frame *frame);

/* Hands the events that have gathered to the log. */
void source_read_flush(struct source_reader *r, struct source_part *p);

void source_read_store(struct source_reader *r, struct batch *batch);

/* The engine ends before the log does: the partition stops, or is searched. */
void source_read_lost(struct source_reader *r, struct source_part *p);

#endif
