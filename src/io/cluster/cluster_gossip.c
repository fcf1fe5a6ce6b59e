/* SPDX-License-Identifier: Apache-2.0 */
/* Between libuv's datagrams and the hub's. */
#include "src/io/cluster/cluster_gossip.h"

#include "base/check.h"
#include "src/io/cluster/cluster_address.h"

static void on_allocate(uv_handle_t *handle, size_t wanted, uv_buf_t *ret)
{
    struct cluster_gossip *g = handle->data;

    (void)wanted;
    *ret = uv_buf_init((char *)g->received, sizeof(g->received));
}

static void on_datagram(uv_udp_t *udp,
                        ssize_t count,
                        const uv_buf_t *data,
                        const struct sockaddr *from,
                        unsigned flags)
{
    const struct cluster_gossip *g = udp->data;
    struct hub_input in = {.kind = HUB_INPUT_DATAGRAM};

    (void)flags;
    if (count > 0 && from != NULL) {
        in.bytes = bytes_of((const uint8_t *)data->base, (size_t)count);
        in.source = cluster_address_of(from);
        cluster_inlet_step(g->inlet, &in);
    }
}

void cluster_gossip_begin(struct cluster_gossip *g, uv_loop_t *loop)
{
    buffer_init(&g->sent, GOSSIP_DATAGRAM_BYTES_MAX);
    check(uv_udp_init(loop, &g->udp) == 0);
    g->udp.data = g;
}

int cluster_gossip_listen(struct cluster_gossip *g,
                          int links_fd,
                          struct why *why)
{
    struct sockaddr_storage at;
    struct gossip_address address;
    char text[CLUSTER_ADDRESS_TEXT_BYTES];
    socklen_t len = sizeof(at);
    int error;

    if (getsockname(links_fd, (struct sockaddr *)&at, &len) != 0) {
        return why_set(why, RC_IO, "cannot read the cluster address");
    }
    error = uv_udp_bind(&g->udp, (const struct sockaddr *)&at, 0);
    if (error == 0) {
        error = uv_udp_recv_start(&g->udp, on_allocate, on_datagram);
    }
    if (error != 0) {
        address = cluster_address_of((const struct sockaddr *)&at);
        cluster_address_print(&address, text);
        return why_set(why,
                       error == UV_EADDRINUSE ? RC_BUSY : RC_IO,
                       "cannot listen for cluster datagrams (UDP) on %s: %s",
                       text,
                       uv_strerror(error));
    }
    return 0;
}

void cluster_gossip_send(struct cluster_gossip *g)
{
    struct gossip_address to;

    buffer_clear(&g->sent);
    while (hub_next_datagram(g->inlet->hub, &to, &g->sent)) {
        uv_buf_t piece =
            uv_buf_init((char *)g->sent.data, (unsigned)g->sent.len);
        struct sockaddr_storage address;

        (void)cluster_address_to(&to, &address);
        (void)uv_udp_try_send(
            &g->udp, &piece, 1, (const struct sockaddr *)&address);
        buffer_clear(&g->sent);
    }
}

void cluster_gossip_end(struct cluster_gossip *g)
{
    uv_close((uv_handle_t *)&g->udp, NULL);
}

void cluster_gossip_done(struct cluster_gossip *g)
{
    buffer_done(&g->sent);
}
