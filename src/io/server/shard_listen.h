/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard's settings mean for its listening sockets. */
#ifndef IO_SERVER_SHARD_LISTEN_H
#define IO_SERVER_SHARD_LISTEN_H

#include "src/io/net/acceptor.h"
#include "src/io/server/shard_loop.h"

bool shard_listen_is_secure(const struct shard_loop_options *o, size_t port);

struct socket_limits shard_listen_bounds(const struct shard_loop_options *o);

/* The response to a connection beyond limits.connections_max. */
struct bytes shard_listen_farewell(const struct shard_loop_options *o,
                                   size_t port);

/* Connections inherit their options, which saves eight system calls each. */
void shard_listen_configure(const struct shard_loop_options *o,
                            struct acceptor acceptors[SERVER_PORTS]);

#endif
