/* SPDX-License-Identifier: Apache-2.0 */
/* The limits come from the current configuration, so a reload changes them. */
#include "src/io/server/shard_listen.h"

/* To one connection too many; over TLS it would take a handshake to say so. */
#define BUSY                               \
    "HTTP/1.1 503 Service Unavailable\r\n" \
    "Retry-After: 1\r\n"                   \
    "Content-Length: 0\r\n"                \
    "Connection: close\r\n\r\n"

bool shard_listen_is_secure(const struct shard_loop_options *o, size_t port)
{
    return port == SERVER_TLS || (port == SERVER_ADMIN && o->admin_tls);
}

struct socket_limits shard_listen_bounds(const struct shard_loop_options *o)
{
    const struct shard_limits *l = o->config->apis->limits;

    return (struct socket_limits){
        l->send_buffer_max, l->receive_buffer_max, l->silence_timeout_ms};
}

struct bytes shard_listen_farewell(const struct shard_loop_options *o,
                                   size_t port)
{
    return bytes_text(shard_listen_is_secure(o, port) ? "" : BUSY);
}

void shard_listen_configure(const struct shard_loop_options *o,
                            struct acceptor acceptors[SERVER_PORTS])
{
    const struct socket_limits bounds = shard_listen_bounds(o);

    for (size_t port = 0; port < SERVER_PORTS; port++) {
        if (acceptors[port].fd >= 0) {
            socket_configure(acceptors[port].fd, &bounds);
            acceptor_changed(&acceptors[port]);
        }
    }
}
