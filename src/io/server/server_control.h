/* SPDX-License-Identifier: Apache-2.0 */
/* What changes while the node serves, by its file, by an admin or by another
 * node, goes to the threads that it is for: to each shard and to the log as one
 * letter, so that none ever sees half of it. Of the main thread. */
#ifndef IO_SERVER_SERVER_CONTROL_H
#define IO_SERVER_SERVER_CONTROL_H

#include "src/io/os/file_watch.h"
#include "src/io/server/server_cluster.h"
#include "src/node/common/call.h"

struct server_control {
    struct server_threads *threads;
    struct file_watch files;
    bool stopping; /* no file is read any more */
};

/* Watch the files that the settings name, until file_watch_close(). */
void server_control_init(struct server_control *c,
                         uv_loop_t *loop,
                         struct server_threads *threads);

/* Put in force what the catalog says, if that has changed. */
void server_control_follow(const struct server_control *c);

/* Read settings and certificate again. Of the settings, the catalog, issuers,
 * limits and queue bounds are taken over, and nothing else. */
void server_control_reload(struct server_control *c);

/* Answer a call for the control plane (control_api.h): behind the rules that
 * follow from it, and once what it has changed is on disk. The cluster's thread
 * waits for the other copies and then responds. */
void server_control_answer(struct server_control *c, struct call *call);

/* Give the sources the snapshot and the engines that are in force. */
void server_control_tell_sources(const struct server_control *c);

#endif
