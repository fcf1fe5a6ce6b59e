/* SPDX-License-Identifier: Apache-2.0 */
/* The writing half of cell_topic: entries that the topic lacks, and the cell's
 * announcement. */
#ifndef NODE_CELL_CELL_WRITE_H
#define NODE_CELL_CELL_WRITE_H

#include "src/node/cell/cell_state.h"

/* Sends the next WRITE, if one is due. */
void cell_write_turn(struct cell_topic *t);

/* Takes the body of its WRITTEN. */
void cell_write_written(struct cell_topic *t, struct bytes body);

/* Forgets the WRITE and the rest of its group. */
void cell_write_end(struct cell_topic *t);

#endif
