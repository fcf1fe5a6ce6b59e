/* SPDX-License-Identifier: Apache-2.0 */
/* The sources' thread, which has a feed for each source of the configuration.
 * It also serves the control topic, and exists only once it has work. The
 * functions are for the server's thread. */
#ifndef IO_ENGINE_SOURCE_LOOP_H
#define IO_ENGINE_SOURCE_LOOP_H

#include "proto/engine/engine_settings.h"
#include "src/io/engine/source_board.h"
#include "src/io/log/log_inbox.h"
#include "src/node/config/cell_options.h"

struct log;
struct source_loop;

struct source_loop_options {
    struct log *log;
    struct log_inbox *inbox;
    struct registry *registry;
    uint32_t shard_count;
    struct mailbox *server;

    /* Called in the sources' thread. */
    void (*members)(void *context, struct source_members *ret);
    void (*urls)(void *context, struct buffer *out); /* SHARD_CLUSTER_URLS */
    void *context;
};

struct source_loop *source_loop_new(const struct source_loop_options *options);

/* Only after all of its batches are freed. Accepts NULL. */
void source_loop_free(struct source_loop *loop);

/* The configuration from now on. It takes a reference and copies the rest.
 */
void source_loop_configure(struct source_loop *loop,
                           struct config_snapshot *config,
                           const struct cell_options *cell,
                           const struct engine_settings *engines,
                           size_t engine_count);

/* Reading may begin, since the node has what its peers have. False: there is no
 * source or control topic. Otherwise the server gets MAIL_CAUGHT_UP once all
 * are ready.
 */
bool source_loop_start(struct source_loop *loop);

/* Ends the thread and its programs for good. */
void source_loop_stop(struct source_loop *loop);

/* For any thread, until source_loop_free(). */
struct source_board *source_loop_board(struct source_loop *loop);
struct engine_topics *source_loop_topics(struct source_loop *loop);

/* Appends what that form says of the control topic, and the warning about any
 * topic. For any thread, too. */
void source_loop_show_cells(struct source_loop *loop,
                            enum shard_cluster_form form,
                            struct buffer *out);

#endif
