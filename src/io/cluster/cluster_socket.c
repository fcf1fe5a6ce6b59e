/* SPDX-License-Identifier: Apache-2.0 */
/* Peers are read only while the node keeps up: what they send and the shards
 * have not walked is bounded by not reading more of it. Nothing tells when
 * there is less, so it is polled for. */
#include "src/io/cluster/cluster_socket.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/net/stream.h"

#include <stdlib.h>

/* How long nothing is read. What fills the node may stand behind events that
 * wait for a majority to have them, and that it has them must be read: from
 * then on as much again is taken, and further events are dropped. */
#define HELD_MS_MAX 500
#define HELD_POLL_MS 20

struct cluster_socket {
    struct stream stream;
    struct list node;
    struct cluster_sockets *all;
    uint64_t member;       /* whom we connect to; 0: it came to us */
    struct hub_link *link; /* NULL while it connects */
    uint64_t connect_by_ms;
    bool streaming; /* false: connecting failed at once */
};

static struct cluster_socket *socket_of(struct stream *s)
{
    return list_entry(s, struct cluster_socket, stream);
}

static void step(struct cluster_sockets *all, struct hub_input in)
{
    cluster_inlet_step(all->inlet, &in);
}

static void on_closed(struct stream *s)
{
    free(socket_of(s));
}

static void close_socket(void *socket)
{
    struct cluster_socket *s = socket;

    list_remove(&s->node);
    if (!s->streaming) {
        free(s);
    } else if (!s->stream.closed) {
        stream_close(&s->stream);
    }
}

static void on_timer(uv_timer_t *timer);

/* Have the timer run in so long, if not earlier. */
static void schedule(struct cluster_sockets *all, uint64_t in_ms)
{
    if (uv_is_active((uv_handle_t *)&all->timer) == 0 ||
        uv_timer_get_due_in(&all->timer) > in_ms) {
        (void)uv_timer_start(&all->timer, on_timer, in_ms, 0);
    }
}

static bool keeps_up(struct cluster_sockets *all)
{
    uint64_t now_ms = uv_now(all->timer.loop);

    if (!intake_over(all->intake, 1)) {
        all->held_since_ms = 0;
        return true;
    }
    all->held_since_ms = all->held_since_ms == 0 ? now_ms : all->held_since_ms;
    return now_ms - all->held_since_ms >= HELD_MS_MAX;
}

static bool wants_read(struct stream *s)
{
    struct cluster_sockets *all = socket_of(s)->all;
    bool wants = keeps_up(all);

    if (!wants) {
        schedule(all, HELD_POLL_MS);
    }
    return wants;
}

/* Its link is the hub's from now on, or it has none. */
static void begin_link(struct cluster_socket *s, enum hub_input_kind kind)
{
    struct hub_input in = {.kind = kind, .socket = s, .node = s->member};

    cluster_inlet_step(s->all->inlet, &in);
    s->link = in.link;
    if (s->link == NULL) {
        close_socket(s);
    }
}

static void on_opened(struct stream *s)
{
    begin_link(socket_of(s), HUB_INPUT_CONNECTED);
}

static void on_received(struct stream *stream, struct bytes bytes)
{
    const struct cluster_socket *s = socket_of(stream);

    step(s->all,
         (struct hub_input){
             .kind = HUB_INPUT_BYTES, .link = s->link, .bytes = bytes});
}

static void on_writable(struct stream *stream)
{
    const struct cluster_socket *s = socket_of(stream);

    hub_link_writable(s->link);
    step(s->all, (struct hub_input){.kind = HUB_INPUT_TICK});
}

static void end(struct cluster_socket *s)
{
    struct cluster_sockets *all = s->all;
    struct hub_input in = {.kind = HUB_INPUT_CLOSED, .link = s->link};

    if (s->link == NULL) {
        in.kind = HUB_INPUT_REFUSED;
        in.node = s->member;
    }
    close_socket(s);
    step(all, in);
}

static void on_ended(struct stream *s, int rc)
{
    (void)rc;
    end(socket_of(s));
}

static const struct stream_events events = {
    .read_bytes = STREAM_READ_BYTES_MAX,
    .opened = on_opened,
    .received = on_received,
    .wants_read = wants_read,
    .writable = on_writable,
    .ended = on_ended,
    .closed = on_closed,
};

static struct cluster_socket *find_late(const struct cluster_sockets *all,
                                        uint64_t now_ms)
{
    list_each(node, &all->list)
    {
        struct cluster_socket *s =
            list_entry(node, struct cluster_socket, node);

        if (s->link == NULL && now_ms >= s->connect_by_ms) {
            return s;
        }
    }
    return NULL;
}

/* The system tries to connect for minutes, less and less often: an address that
 * was cut off is found sooner by another try. */
static void on_timer(uv_timer_t *timer)
{
    struct cluster_sockets *all = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    struct cluster_socket *late;
    bool reads = keeps_up(all);

    while ((late = find_late(all, now_ms)) != NULL) {
        end(late);
    }
    list_each(node, &all->list)
    {
        struct cluster_socket *s =
            list_entry(node, struct cluster_socket, node);

        if (s->link == NULL) {
            schedule(all, s->connect_by_ms - now_ms);
        } else if (reads) {
            stream_read(&s->stream, true);
        } else {
            schedule(all, HELD_POLL_MS);
        }
    }
}

static struct cluster_socket *new_socket(struct cluster_sockets *all)
{
    struct cluster_socket *s = alloc_zero(sizeof(*s));

    s->all = all;
    list_push_back(&all->list, &s->node);
    return s;
}

void cluster_socket_accept(struct cluster_sockets *all, int fd)
{
    struct cluster_socket *s = new_socket(all);

    s->streaming = stream_accept(&s->stream, all->timer.loop, fd, &events);
    if (!s->streaming) {
        close_socket(s);
        return;
    }
    begin_link(s, HUB_INPUT_ACCEPTED);
    stream_read(&s->stream, true);
}

static void connect_member(struct cluster_sockets *all,
                           uint64_t node,
                           const struct gossip_address *address)
{
    struct cluster_socket *s = new_socket(all);
    struct sockaddr_storage to;
    socklen_t to_len = cluster_address_to(address, &to);
    uint64_t in_ms;

    s->member = node;
    s->streaming = stream_connect(&s->stream,
                                  all->timer.loop,
                                  (struct sockaddr *)&to,
                                  to_len,
                                  &events) == 0;
    in_ms = s->streaming ? all->connect_ms_max : 0;
    s->connect_by_ms = uv_now(all->timer.loop) + in_ms;
    schedule(all, in_ms);
}

void cluster_socket_begin(struct cluster_sockets *all, uv_loop_t *loop)
{
    list_init(&all->list);
    check(uv_timer_init(loop, &all->timer) == 0);
    all->timer.data = all;
}

void cluster_socket_end(struct cluster_sockets *all)
{
    list_each_safe(node, &all->list)
    {
        close_socket(list_entry(node, struct cluster_socket, node));
    }
    uv_close((uv_handle_t *)&all->timer, NULL);
}

void cluster_socket_flush(struct cluster_sockets *all)
{
    struct hub *hub = all->inlet->hub;
    struct gossip_address address;
    struct hub_link *link;
    struct bytes bytes;
    uint64_t node;
    void *socket;

    while (hub_link_next_output(hub, &link, &socket, &bytes)) {
        struct cluster_socket *s = socket;

        hub_link_sent(link, stream_send(&s->stream, bytes));
    }
    while (hub_link_next_close(hub, &socket)) {
        close_socket(socket);
    }
    while (hub_connect_next(hub, &node, &address)) {
        connect_member(all, node, &address);
    }
}
