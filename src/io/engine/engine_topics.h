/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's sources and writers, which have different threads, tell each
 * other about a topic: whether the cluster has read it, whether writes to it
 * fail, and whether its compaction loses events. Only topics that a source has
 * read or asked about, and those with such a warning, are kept. */
#ifndef IO_ENGINE_ENGINE_TOPICS_H
#define IO_ENGINE_ENGINE_TOPICS_H

#include "base/container/list.h"
#include "proto/engine/engine_frame.h"
#include "src/node/common/call.h"

#include <pthread.h>

/* A failure counts for this long even if other writes succeed, because they
 * may go to other partitions. */
#define ENGINE_TOPICS_CALM_MS 5000

/* Without another write, it counts for this long. */
#define ENGINE_TOPICS_IDLE_MS 60000

struct engine_topics {
    pthread_mutex_t lock;
    struct list topics;
};

struct engine_topics_name {
    const char *engine;
    const char *topic;
};

void engine_topics_init(struct engine_topics *all);
void engine_topics_done(struct engine_topics *all);

void engine_topics_set_read(struct engine_topics *all,
                            struct engine_topics_name name);
bool engine_topics_is_read(struct engine_topics *all,
                           struct engine_topics_name name);

/* Notes a write's outcome; `failure` is NULL for a success. Times are on the
 * monotonic clock. */
void engine_topics_wrote(struct engine_topics *all,
                         struct engine_topics_name name,
                         const char *failure,
                         uint64_t now_ms);

/* Copies the latest failure that still counts, or an empty text. */
void engine_topics_failure(struct engine_topics *all,
                           struct engine_topics_name name,
                           uint64_t now_ms,
                           char ret[CALL_FAILURE_BYTES_MAX]);

/* Notes that the topic compacts records that are all needed. That is logged at
 * most once an hour, and counts for `for_ms`. */
void engine_topics_compacted(struct engine_topics *all,
                             struct engine_topics_name name,
                             enum engine_frame_compaction how,
                             uint64_t now_ms,
                             uint64_t for_ms);

/* Adds the first such warning that still counts to the cluster's status, which
 * ends `out` as JSON or as text. */
void engine_topics_show(struct engine_topics *all,
                        bool json,
                        uint64_t now_ms,
                        struct buffer *out);

#endif
