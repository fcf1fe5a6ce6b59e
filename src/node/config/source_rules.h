/* SPDX-License-Identifier: Apache-2.0 */
/* The source of a namespace: the topic of an engine that holds its events.
 *
 * A partition is an origin, and a record's number is its sequence
 * (base/event/event.h). Nothing about the node or its cluster goes into those
 * names, so all clusters that read a topic name its events alike. */
#ifndef NODE_CONFIG_SOURCE_RULES_H
#define NODE_CONFIG_SOURCE_RULES_H

#include "base/texts.h"
#include "base/why.h"
#include "proto/engine/engine_outbox.h"
#include "src/node/common/backend.h"

#define SOURCE_RULES_PARTITIONS_MAX 4096 /* of a topic */
#define SOURCE_RULES_TAKEN_MAX 256       /* of all sources of a cluster */

enum source_begin {
    SOURCE_BEGIN_WINDOW,
    SOURCE_BEGIN_NOW,
};

enum source_divergence {
    SOURCE_DIVERGENCE_CONTINUE,
    SOURCE_DIVERGENCE_STOP,
};

/* The settings. A text that is not set is NULL. */
struct source_options {
    const char *engine; /* its name in the node's file */
    const char *topic;
    const char *channel;  /* a pattern; NULL: the header weir-channel */
    struct texts columns; /* of an outbox, as FIELD=COLUMN */
    bool publish;
    bool latest;         /* the namespace has `keep = latest` */
    uint64_t partitions; /* 0: ask the engine */
    uint64_t segments;
    struct texts take; /* numbers and ranges; none: all */
    enum source_begin begin;
    enum source_divergence on_divergence;
    uint64_t generation;
    uint64_t retention_ms; /* of the streams and tables that weir creates */
};

struct source_partition {
    uint64_t origin;
    bool taken; /* this cluster reads it */
};

/* Immutable. The compiled namespace owns it. */
struct source_rules {
    struct source_options options;
    char *name_space;        /* scoped by its API, as channels are in the log */
    struct backend *backend; /* for publishes; NULL without `publish` */

    /* With `partitions` = 0 there are SOURCE_RULES_TAKEN_MAX, of which the
     * engine may have fewer. */
    size_t count;
    struct source_partition partitions[];
};

/* Copies the options. RC_MALFORMED: they cannot be used. */
int source_rules_new(struct bytes name_space,
                     const struct source_options *options,
                     struct source_rules **ret,
                     struct why *why);
void source_rules_free(struct source_rules *s); /* accepts NULL */

/* For the reader of a PostgreSQL outbox, as views into `s`. */
struct engine_outbox source_rules_outbox(const struct source_rules *s);

/* For a source with `publish`: the record key of a canonical channel without
 * its API's ID, as a view into it, and the partition that this key selects. */
struct bytes source_rules_key(const struct source_rules *s,
                              struct bytes channel);
uint32_t source_rules_partition(const struct source_rules *s,
                                struct bytes channel);

#endif
