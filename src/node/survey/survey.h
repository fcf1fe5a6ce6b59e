/* SPDX-License-Identifier: Apache-2.0 */
/* A survey asks every shard of every node the same question, and merges what
 * they respond. It is how one node answers an operator for the whole cluster.
 *
 *     route --survey_ask()--> main thread --> its shards      step(), merge()
 *                                         --> each peer --> its shards
 *
 * A topic defines one kind of survey. Its question and its parts are JSON
 * objects, and they travel between releases: a reader skips unknown members,
 * and must not trust a member to exist or to have the expected type.
 *
 * A node of the previous release reports a topic that it does not know as
 * "unsupported". So a new form of a question needs a new topic.
 *
 * A shard works on surveys for at most a millisecond per turn, and for about a
 * third of its time while it is busy.
 *
 * Questions travel over the links, because a client cannot always reach every
 * node, and nodes then need no credentials for each other. Replicating lists of
 * connections would cost traffic while nobody looks. The cost is that a frozen
 * node delays a response until the timeout. */
#ifndef NODE_SURVEY_SURVEY_H
#define NODE_SURVEY_SURVEY_H

#include "base/buffer.h"
#include "proto/json/json_value.h"

#define SURVEY_QUESTION_BYTES_MAX ((size_t)16 << 10)

/* Of a shard's part and of every merge. A node's part fits one peer frame. A
 * node whose part overflows is reported as missing. */
#define SURVEY_PART_BYTES_MAX ((size_t)240 << 10)

struct shard;
struct survey_topic;

/* One shard's work on a survey. */
struct survey_part {
    const struct survey_topic *topic;
    struct bytes question;
    void *state;       /* topic->state_bytes, zeroed before the first step */
    struct buffer out; /* empty at the end: this shard has nothing to add */
};

struct survey_topic {
    const char *name; /* peers know it by this, so it never changes */

    /* Only the first shard of each node is asked. It also runs the sinks. */
    bool per_node;
    size_t state_bytes;
    uint64_t timeout_ms; /* for the nodes to respond; 0: the default */

    /* Do well under a millisecond of the work, in the shard's thread. True:
     * `out` is complete. Clients come and go between two steps, so the state
     * must not point to any. */
    bool (*step)(struct shard *shard, struct survey_part *part);

    /* Free what the state holds, finished or not, in any thread. May be NULL.
     */
    void (*release)(void *state);

    /* Append one object that stands for all `parts`, which are valid JSON
     * objects; `count` may be 0. The main thread merges the parts of its
     * shards, and then those results from all nodes, so a result must be a
     * part again. */
    void (*merge)(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out);
};

/* Whether the text may be given to a topic, as a question or a part. */
static inline bool survey_is_object(struct bytes text)
{
    return json_valid(text) && json_value_type(text) == JSON_OBJECT_BEGIN;
}

#endif
