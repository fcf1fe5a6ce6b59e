/* SPDX-License-Identifier: Apache-2.0 */
/* A compiled sink: immutable, and shared between threads by reference count.
 * It comes from the catalog, or from the registry key sink/NAME/ that POST
 * /sinks writes. A list of sinks has the catalog's first, then the added ones,
 * which is the order of GET /sinks. */
#ifndef NODE_CONFIG_CONFIG_SINK_H
#define NODE_CONFIG_CONFIG_SINK_H

#include "src/node/config/sink_options.h"

#include <stdatomic.h>

#define CONFIG_SINK_PREFIX "sink/"

struct config_sink {
    atomic_uint refs;
    bool added;          /* from sink/NAME/ */
    uint64_t hash;       /* hash_name() of the definition */
    uint64_t created_ms; /* Unix time at which the catalog got it; 0: unknown */
    /* NULL, or why this release cannot read the stored definition. `options`
     * is then incomplete and unchecked, but has the name. */
    char *error;
    struct sink_options options;
};

/* A sink of the catalog, with one reference. It takes over what `checked`
 * owns, and zeroes it. */
struct config_sink *config_sink_new(struct sink_options *checked);

/* An added sink, with one reference. `name` may end in its key's slash. */
struct config_sink *config_sink_parse(struct bytes name,
                                      struct bytes definition);

struct config_sink *config_sink_ref(struct config_sink *s);
void config_sink_unref(struct config_sink *s); /* accepts NULL */

/* Returns NULL if the list has no sink of that name. */
struct config_sink *config_sink_find(struct config_sink *const *list,
                                     size_t count,
                                     const char *name);

#endif
