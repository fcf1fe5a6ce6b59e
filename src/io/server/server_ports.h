/* SPDX-License-Identifier: Apache-2.0 */
/* The listening sockets of a node, one a shard and port. They are opened early,
 * to find out whether they can be had, and given to the shards once clients may
 * come. Of the main thread. */
#ifndef IO_SERVER_SERVER_PORTS_H
#define IO_SERVER_SERVER_PORTS_H

#include "src/io/server/server_shards.h"

struct server_ports {
    struct address at[SERVER_PORTS]; /* with the ports that were found */
    unsigned count;                  /* of shards */
    int fds[SERVER_PORTS][SERVER_SHARDS_MAX]; /* -1: not open, or the shard's */
};

/* Nothing is open. */
void server_ports_init(struct server_ports *p,
                       const struct server_options *options,
                       unsigned count);

/* Open what is not open; on failure, listener_open()'s, close all. */
int server_ports_open(struct server_ports *p, struct why *why);
void server_ports_close(struct server_ports *p);

/* Give each shard its sockets, for it to accept connections. */
void server_ports_hand_over(struct server_ports *p,
                            const struct server_shards *shards);

#endif
