/* SPDX-License-Identifier: Apache-2.0 */
/* The histories in which a namespace has read a topic. Each names the topic's
 * partitions with other origins, so an erasure needs this list to recognize a
 * record that is read again. An entry of the registry describes one:
 *
 *     "history/TOPIC/ID", hashes in hex     blobs namespace, topic and channel,
 *                                           u8 flags, u64 generation, u32 count
 *
 * With a partition in place of the count, that value is the text that is hashed
 * into the partition's origin. Entries never change, and cells share them. */
#ifndef NODE_CONFIG_SOURCE_HISTORY_H
#define NODE_CONFIG_SOURCE_HISTORY_H

#include "base/buffer.h"

#define SOURCE_HISTORY_PREFIX "history/"

struct registry;
struct source_rules;

struct source_history {
    uint64_t topic; /* a hash of the namespace and the topic */
    char *name_space;
    char *channel; /* the pattern; "": none */
    size_t count;
    uint64_t *origins; /* by partition */
};

/* Only the histories of topics that have several. Zeroed, it is empty. */
struct source_history_list {
    struct source_history *items;
    size_t count;
    uint64_t edition; /* of the registry */
};

uint64_t source_history_origin(const struct source_rules *s,
                               uint32_t partition);

/* Record the source's history, unless the registry has it. */
void source_history_put(struct registry *r,
                        uint64_t wall_ms,
                        const struct source_rules *s);

/* Append a blob with the namespace of each history that keeps values. Such a
 * history reads records of any age. */
void source_history_of_values(struct registry *r, struct buffer *out);

/* Returns whether the list has changed. */
bool source_history_follow(struct source_history_list *l, struct registry *r);
void source_history_list_done(struct source_history_list *l);

/* The history of the namespace that has this origin, or NULL. */
const struct source_history *source_history_find(
    const struct source_history_list *l,
    struct bytes name_space,
    uint64_t origin,
    size_t *ret_partition);

#endif
