/* SPDX-License-Identifier: Apache-2.0 */
/* The server's dealings with the cluster's thread, where there is one: what its
 * shards ask of it, and what it tells them. */
#ifndef IO_SERVER_SERVER_CLUSTER_H
#define IO_SERVER_SERVER_CLUSTER_H

#include "src/io/cluster/cluster_loop.h"
#include "src/io/engine/source_loop.h"
#include "src/io/log/log_thread.h"
#include "src/io/server/server_ports.h"

struct server_threads {
    struct server_common *common;
    struct server_shards *shards;
    const struct server_ports *ports; /* where clients reach us */
    struct log_thread *log_thread;
    struct backend_loop *backends; /* NULL until the node has started */
    struct source_loop *sources;
    struct mailbox *server;
    struct survey_mail_inbox *surveys;
    struct cluster_loop *cluster; /* NULL: a node on its own */
};

/* The functions that shards ask; `threads` outlives them. */
struct shard_cluster server_cluster_view(struct server_threads *threads);

/* Set `threads->sources`, which reads nothing before source_loop_start(). */
void server_cluster_open_sources(struct server_threads *threads);

/* Open the port and make everything ready to start: sets `threads->cluster`,
 * also when it fails as cluster_loop_open() does. On a node on its own, only
 * note what there is to say of it. */
int server_cluster_open(struct server_threads *threads, struct why *why);

/* The configuration names these issuers now: tell the cluster or, on a node on
 * its own, the shards. */
void server_cluster_name_issuers(struct server_threads *threads,
                                 struct bytes named);

#endif
