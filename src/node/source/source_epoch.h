/* SPDX-License-Identifier: Apache-2.0 */
/* Continues a partition whose history in the engine has diverged from the log,
 * as after a failover that lost records or when a topic was recreated.
 *
 * A *search* reads the engine's records before the log's position and compares
 * them with the log's. It starts at that position, and goes further back until
 * it finds a record that both have. The next epoch (base/event/event.h) then
 * begins with a stand-in that has the number of the last such record. Readers
 * get a gap when they pass it, and the earlier events stay in the log. A
 * damaged record counts as a lost one.
 *
 * Every node also searches once after its start and after a failure of the
 * engine. Otherwise a peer that never had the lost records could append the new
 * history to them unnoticed. If the log's record compares equal, the search
 * continues through the *copies*: the events that peers have appended since.
 * The node that read them may be gone before it has compared them. The epoch
 * begins before the first lost record, so the copies after that come again.
 *
 * The registry has the highest epoch of each partition. A cell that learns of a
 * higher one adopts it, so that its readers get the gap too, and all cells name
 * later events alike. If two nodes have begun one epoch at different records,
 * the next epoch begins at the earlier one.
 *
 * Comparing records works with every engine. Debian 12's librdkafka exposes
 * neither leader epochs nor topic IDs.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - A loss goes unnoticed if there is no record to compare, and readers then
 *   miss the new records at the reused offsets. That can happen if the node
 *   that read the lost records loses its disk before a peer has compared them,
 *   or if a cursor names a record that its cell does not have.
 * - Without a control topic, a cell that had read none of the lost records does
 *   not learn of the loss. It reports a gap only to readers with a cursor from
 *   another cell. A cell that knows of the loss reports a gap to each reader
 *   that comes from such a cell.
 * - Compaction can look like a loss, and readers then get a gap and repeated
 *   events. That happens if it removes the last record that a node has read,
 *   the earlier records have left that node's log, and one of them has a later
 *   time than the removed one. */
#ifndef NODE_SOURCE_SOURCE_EPOCH_H
#define NODE_SOURCE_SOURCE_EPOCH_H

#include "src/node/source/source_state.h"

/* The log has begun the epoch of `sequence`, whichever node found it. */
void source_epoch_enter(struct source_reader *r,
                        struct source_part *p,
                        uint64_t sequence);

/* Continues a comparison that was due from that number in an earlier epoch. */
void source_epoch_inherit(struct source_reader *r,
                          struct source_part *p,
                          uint64_t due);

/* Compares the epoch with the registry's, and raises the lower one. Also
 * compares the log with the record that a peer has shared (source_digest.h). */
void source_epoch_follow(struct source_reader *r, struct source_part *p);

/* Starts the search that is due. The bounds are fresh, and no READ runs. */
void source_epoch_search(struct source_reader *r, struct source_part *p);

/* RECORD or PASSED of a search's READ. */
void source_epoch_frame(struct source_reader *r,
                        struct source_part *p,
                        const struct engine_frame *frame);

#endif
