/* SPDX-License-Identifier: Apache-2.0 */
/* The cells that have announced themselves on the control topic, including this
 * one. Each has a fleeting entry in the registry:
 *
 *     "~cell/" and its name   u64 time_ms, u64 node, u8 catalog, blob urls,
 *                             blob sources
 *     each source, a blob     blob namespace, u64 layout, u32 partitions,
 *                             blob taken, blob settings
 *
 * A later release may append to either. Without a control topic the list is
 * empty. */
#ifndef NODE_CONFIG_CELL_LIST_H
#define NODE_CONFIG_CELL_LIST_H

#include "base/buffer.h"
#include "src/node/config/source_rules.h"

#define CELL_LIST_PREFIX "~cell/"
#define CELL_LIST_ANNOUNCE_MS 10000
#define CELL_LIST_SILENCE_MS 30000 /* after which a cell is not live */

struct registry;

/* The views in these two are into the list. */
struct cell {
    struct bytes name;
    uint64_t time_ms; /* of the announcement, in Unix time */
    uint64_t node;    /* that wrote it */
    bool catalog;
    bool live;
    struct bytes urls; /* separated by spaces */
    struct bytes sources;
};

struct cell_source {
    struct bytes name_space; /* scoped by its API */
    uint64_t layout;         /* see cell_list_layout() */
    uint32_t count;          /* of partitions */
    struct bytes taken;      /* a bit for each partition */
    struct bytes settings;   /* pairs of blobs: name and value */
};

struct cell_list {
    struct buffer copy;
    size_t count;
    struct cell *cells; /* in the order of their names */
};

/* `r` may be NULL. If all cells fall silent, as when the engine is down, those
 * that were live stay so. */
struct cell_list cell_list_read(struct registry *r, uint64_t wall_ms);
void cell_list_done(struct cell_list *list);

/* Splits one source off the front of a cell's `sources`. */
bool cell_list_next_source(struct bytes *rest, struct cell_source *ret);
bool cell_list_takes(const struct cell_source *source, uint32_t partition);

/* Equal for sources that name their events and partition their channels alike.
 */
uint64_t cell_list_layout(const struct source_rules *source);

/* Whether the cell is live, has the same source, and takes all of these
 * partitions. */
bool cell_list_serves(const struct cell *cell,
                      const struct source_rules *source,
                      const uint32_t *partitions,
                      size_t count);

#endif
