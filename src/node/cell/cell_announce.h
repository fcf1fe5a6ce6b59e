/* SPDX-License-Identifier: Apache-2.0 */
/* Writes what src/node/config/cell_list.h reads. */
#ifndef NODE_CELL_CELL_ANNOUNCE_H
#define NODE_CELL_CELL_ANNOUNCE_H

#include "base/buffer.h"
#include "src/node/config/cell_options.h"
#include "src/node/config/config_snapshot.h"

struct registry;

/* Appends an announcement without its time and node. `node_urls` is the JSON of
 * GET /cluster/urls, for a cell that sets no URLs. */
void cell_announce_describe(const struct cell_options *options,
                            const struct config_snapshot *config,
                            struct bytes node_urls,
                            struct buffer *out);

/* Removes the cells that have been silent for an hour from the list. */
void cell_announce_sweep(struct registry *r, uint64_t wall_ms);

/* Removes all, when the node leaves the control topic. They would otherwise
 * stay live, as during an outage. */
void cell_announce_forget(struct registry *r, uint64_t wall_ms);

#endif
