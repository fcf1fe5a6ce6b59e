/* SPDX-License-Identifier: Apache-2.0 */
/* The sources of all APIs, which share limits and so cannot be checked one by
 * one. */
#ifndef CONFIG_COMPILE_COMPILE_SOURCES_H
#define CONFIG_COMPILE_COMPILE_SOURCES_H

#include "base/event/vector.h"
#include "src/config/compile/config_compile.h"

/* Fill `s->sources` from the snapshot's APIs. A source that conflicts with
 * earlier ones is an error of the snapshot and is not listed, so it is not
 * read. Its namespace still serves the events that it has. A sink that feeds
 * its own source is an error too. These errors are appended to `s->errors`, and
 * the caller frees each one with its resource. */
void compile_sources_list(struct config_snapshot *s,
                          const struct catalog *catalog);

/* The namespace whose channels `next` moves to other partitions while their
 * events keep their names; NULL: there is none. Such a change would reorder
 * events and mislead cursors. `catalog` is that of `next`. */
const struct resource *compile_sources_find_moved(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    struct why *why);

/* The namespace of values that `next` returns to a partition that it has left,
 * and whose position the log still has in `read`; NULL: there is none. The log
 * drops the values of such a partition, and the source would not read them
 * again. */
const struct resource *compile_sources_find_returned(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    const struct vector *read,
    struct why *why);

/* The namespace whose change of `keep` or retention would stop an added sink;
 * NULL: there is none. For a sink of the catalog, `next` has an error instead.
 */
const struct resource *compile_sources_find_mixed(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    struct why *why);

#endif
