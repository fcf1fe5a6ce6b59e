/* SPDX-License-Identifier: Apache-2.0 */
/* A client's connection to the server: a stream whose buffers in the kernel are
 * bounded, and whose peer is watched (socket_watch.h).
 *
 * TCP_NOTSENT_LOWAT bounds the unsent bytes. A fixed SO_SNDBUF would also bound
 * the bytes in flight: 64 KB at a round trip of 100 ms is only 0.6 MB/s. */
#ifndef IO_NET_SOCKET_H
#define IO_NET_SOCKET_H

#include "base/container/list.h"
#include "src/io/net/liveness.h"
#include "src/io/net/stream.h"

struct client;

/* What the kernel may hold for one client, and how long it may be silent. */
struct socket_limits {
    size_t unsent_bytes_max;  /* given to the kernel, and not sent yet */
    size_t receive_bytes_max; /* sent by the peer, and not read yet */
    uint64_t silence_ms;
};

struct socket {
    struct stream stream;
    struct client *client; /* the shard's, set by who opened it */
    struct liveness liveness;
    struct list watch_node;
    uint64_t look_ms; /* when its liveness is looked at next */
};

/* Set the options of a client's connection. A listening socket passes them on
 * to the connections that arrive afterwards. */
void socket_configure(int fd, const struct socket_limits *limits);

/* Change `unsent_bytes_max` of one connection. */
void socket_limit_unsent(int fd, size_t bytes);

/* Take over an accepted descriptor that has the options for `limits`; NULL when
 * the system cannot watch it (the descriptor is closed). `tls_context` may be
 * NULL. Of `events`, `closed` is socket_free(). */
struct socket *socket_new(uv_loop_t *loop,
                          int fd,
                          const struct socket_limits *limits,
                          struct tls_context *tls_context,
                          const struct stream_events *events);

/* For the table of events only: to end a socket, socket_close(). */
void socket_free(struct stream *s);

/* Close, and be looked at no more; frees when the loop lets go of it. */
void socket_close(struct socket *s);

#endif
