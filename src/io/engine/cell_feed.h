/* SPDX-License-Identifier: Apache-2.0 */
/* Connects a node's cell_topic to a reader and a writer program, and logs its
 * state. It belongs to the sources' thread. */
#ifndef IO_ENGINE_CELL_FEED_H
#define IO_ENGINE_CELL_FEED_H

#include "src/io/engine/engine_link.h"
#include "src/io/engine/engine_topics.h"
#include "src/node/cell/cell_report.h"
#include "src/node/cell/cell_topic.h"

struct cell_feed;

/* The pointers are borrowed for the feed's life. */
struct cell_feed_shared {
    uv_loop_t *uv;
    struct registry *registry;
    struct engine_topics *topics;
    const struct source_members *members;
};

/* It copies the settings, which must have been checked. */
struct cell_feed *cell_feed_new(struct cell_feed_shared shared,
                                const struct cell_options *options,
                                const struct engine_settings *engine);
void cell_feed_free(struct cell_feed *f); /* accepts NULL */

/* Whether a new feed with these settings would be the same. */
bool cell_feed_fits(const struct cell_feed *f,
                    const struct cell_options *options,
                    const struct engine_settings *engine);

/* Updates `status`, and adds to its count of rejected records. */
void cell_feed_tick(struct cell_feed *f,
                    struct moment now,
                    struct cell_status *status);

struct cell_topic *cell_feed_topic(const struct cell_feed *f);

#endif
