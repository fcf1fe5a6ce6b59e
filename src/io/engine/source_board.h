/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a node's sources for other threads: metrics, `weir status`, and
 * the state of each partition. The sources' thread writes it. */
#ifndef IO_ENGINE_SOURCE_BOARD_H
#define IO_ENGINE_SOURCE_BOARD_H

#include "src/node/common/call.h"
#include "src/node/config/shard_options.h"
#include "src/node/source/source_reader.h"

#include <pthread.h>

struct source_board_row {
    char name_space[CHANNEL_NAME_NAMESPACE_BYTES_MAX + 1]; /* scoped */
    struct source_stat stat;
    char reason[CALL_FAILURE_BYTES_MAX]; /* why it is not up, in ASCII */
    char publish_failure[CALL_FAILURE_BYTES_MAX]; /* empty if there is none */
};

struct source_board {
    pthread_mutex_t lock;
    struct source_board_row *rows;
    size_t row_count;
    atomic_size_t stopped_count;
    size_t end_count;
    struct source_end ends[SOURCE_RULES_TAKEN_MAX];
};

void source_board_init(struct source_board *b);
void source_board_done(struct source_board *b);

/* Takes over `rows`. `ends` has as many partitions as their stats count. */
void source_board_write(struct source_board *b,
                        struct source_board_row *rows,
                        size_t row_count,
                        const struct source_end *ends);

/* Adds the sources, if there are any, to the cluster's form that ends `out`. */
void source_board_show(struct source_board *b,
                       enum shard_cluster_form form,
                       struct buffer *out);

/* It takes no lock while nothing is stopped. */
bool source_board_stopped(struct source_board *b, uint64_t origin);

/* See shard_cluster.ends_before. */
bool source_board_ends_before(struct source_board *b,
                              struct vector_entry record,
                              uint64_t mono_ms);

#endif
