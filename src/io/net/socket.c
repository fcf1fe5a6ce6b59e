/* SPDX-License-Identifier: Apache-2.0 */
/* What the kernel is told about a client's connection. */
#include "src/io/net/socket.h"

#include "base/alloc.h"
#include "src/io/net/socket_option.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>

_Static_assert(sizeof(struct socket) <= 88,
               "every connection pays for a larger socket");

void socket_limit_unsent(int fd, size_t bytes)
{
    socket_option_set(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, (int)bytes);
}

/* The kernel's buffers grow with the speed of a peer, to megabytes. What has
 * been sent and not acknowledged is left to it, or a fast peer far away would
 * be slow, and has an end: a peer who acknowledges nothing is given up. What
 * waits to be sent is all that one who stopped reading leaves there, and is as
 * bounded as what we keep ourselves. */
static void bound_buffers(int fd, const struct socket_limits *limits)
{
    socket_limit_unsent(fd, limits->unsent_bytes_max);
    socket_option_set(
        fd, SOL_SOCKET, SO_RCVBUF, (int)limits->receive_bytes_max);
}

void socket_configure(int fd, const struct socket_limits *limits)
{
    socket_option_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    bound_buffers(fd, limits);
    liveness_keep_alive(fd);
    liveness_tell(fd, (uint32_t)limits->silence_ms);
}

struct socket *socket_new(uv_loop_t *loop,
                          int fd,
                          const struct socket_limits *limits,
                          struct tls_context *tls_context,
                          const struct stream_events *events)
{
    struct socket *s = alloc_zero(sizeof(*s));

    if (!stream_adopt(&s->stream, loop, fd, events)) {
        free(s);
        return NULL;
    }
    liveness_init(&s->liveness, uv_now(loop), limits->silence_ms);
    list_init(&s->watch_node);
    if (tls_context != NULL) {
        stream_encrypt(&s->stream, tls_context, NULL);
    }
    return s;
}

void socket_free(struct stream *s)
{
    free(list_entry(s, struct socket, stream));
}

void socket_close(struct socket *s)
{
    list_remove(&s->watch_node);
    stream_close(&s->stream);
}
