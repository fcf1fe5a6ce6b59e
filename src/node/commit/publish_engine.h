/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes to a namespace with a source. They go to its engine and not to the
 * log, which gets their events from the source as in every other cell.
 *
 * The publishes of one connection and channel form a lane, which has one write
 * under way, so that none overtakes another. Those that arrive meanwhile form
 * the next write. If a write fails, those that wait behind it are refused. A
 * lane outlives its connection. */
#ifndef NODE_COMMIT_PUBLISH_ENGINE_H
#define NODE_COMMIT_PUBLISH_ENGINE_H

#include "base/container/map.h"
#include "base/event/vector.h"
#include "src/node/commit/publish.h"
#include "src/node/common/call.h"
#include "src/node/config/namespace.h"

/* A write takes no further publish above either of these. */
#define PUBLISH_ENGINE_WRITE_BYTES ((size_t)1 << 20)
#define PUBLISH_ENGINE_WRITE_RECORDS 2048

struct shard_options;

struct publish_engine {
    const struct shard_options *options;
    struct map lanes;
    struct list ready; /* lanes that can begin a write */
    struct list ended; /* publishes for the shard to answer and free */
    uint64_t random;
    uint64_t unique_prefix; /* random; with the count, it names records */
    uint64_t unique_count;
    struct vector written; /* covers the records that were acknowledged */
};

void publish_engine_init(struct publish_engine *e,
                         const struct shard_options *options);

/* Drops all publishes without a response. No call may return afterwards. */
void publish_engine_done(struct publish_engine *e);

/* PROBLEM_READ_ONLY if only others write to the namespace's source. */
enum problem publish_engine_permits(const struct namespace_rules *rules);

/* As publish_accept_queue(), for a publish with at least one event. */
enum problem publish_engine_queue(struct publish_engine *e, struct publish *p);

/* Begins the writes of the ready lanes. `had` is what the log has now. */
void publish_engine_write(struct publish_engine *e,
                          struct call_table *calls,
                          const struct vector *had);

#endif
