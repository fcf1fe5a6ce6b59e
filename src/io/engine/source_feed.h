/* SPDX-License-Identifier: Apache-2.0 */
/* One source at work: its reader (src/node/source), between an engine program
 * and the log. A program that exits or hangs is replaced after a growing pause.
 * For the sources' thread only. */
#ifndef IO_ENGINE_SOURCE_FEED_H
#define IO_ENGINE_SOURCE_FEED_H

#include "src/io/engine/engine_link.h"
#include "src/io/engine/engine_topics.h"
#include "src/io/log/log_inbox.h"
#include "src/node/source/source_reader.h"
#include "storage/log/log.h"

/* What the feeds of a node share. It outlives them and their batches. */
struct source_feed_shared {
    uv_loop_t uv;
    struct log *log;
    struct log_inbox *inbox;
    struct registry *registry;
    uint32_t shard_count;
    struct intake intake; /* programs are not read while it is full */
    struct source_members members;
    size_t taken;
    struct engine_topics topics;
};

struct source_feed;

/* The rules are borrowed until the next source_feed_follow() that succeeds. */
struct source_feed *source_feed_new(struct source_feed_shared *shared,
                                    const struct namespace_rules *rules);
void source_feed_free(struct source_feed *f);

/* As source_reader_follow(). */
bool source_feed_follow(struct source_feed *f,
                        const struct namespace_rules *rules);

/* Copies the engine's settings, and replaces the program if they have changed.
 * NULL: the node's file has no such engine. */
void source_feed_engine(struct source_feed *f,
                        const struct engine_settings *settings);

void source_feed_tick(struct source_feed *f, struct moment now);

/* Why the source is stopped or down, as last logged. Empty if it is neither. */
const char *source_feed_reason(const struct source_feed *f,
                               const struct source_stat *stat);

/* Copies why publishes to the source fail on this node, or an empty text. */
void source_feed_publish_failure(const struct source_feed *f,
                                 char ret[CALL_FAILURE_BYTES_MAX]);

struct source_reader *source_feed_reader(const struct source_feed *f);
const struct source_rules *source_feed_rules(const struct source_feed *f);

#endif
