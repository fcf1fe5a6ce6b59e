/* SPDX-License-Identifier: Apache-2.0 */
/* A client's socket has a descriptor above those of the kernel, and takes all
 * that it is sent. The clients read it between the nodes' turns. Calls with
 * other descriptors go to the kernel. */
#include "tests/bench/million.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"

#include <errno.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FIRST_FD 4096
#define BYTES_MAX ((size_t)1 << 30)

struct connection {
    struct list node; /* in its port's backlog, or among the ready ones */
    int fd;
    bool watched;
    struct epoll_event event;
    const struct million_node *server;
    struct million_port *port;
    struct million_client *client; /* NULL: it has closed */
    struct buffer input;
};

int million_sockets_accept(int fd, struct sockaddr *at, socklen_t *len, int how)
    MILLION_REPLACES(accept4);
int million_sockets_watch(int poller, int how, int fd, struct epoll_event *e)
    MILLION_REPLACES(epoll_ctl);
ssize_t million_sockets_read(int fd, void *ret, size_t len, int flags)
    MILLION_REPLACES(recv);
ssize_t million_sockets_read_checked(int fd,
                                     void *ret,
                                     size_t len,
                                     size_t room,
                                     int flags) MILLION_REPLACES(__recv_chk);
ssize_t million_sockets_write(int fd, const void *data, size_t len, int flags)
    MILLION_REPLACES(send);
int million_sockets_get(int fd, int level, int name, void *ret, socklen_t *len)
    MILLION_REPLACES(getsockopt);
int million_sockets_set(int fd,
                        int level,
                        int name,
                        const void *value,
                        socklen_t len) MILLION_REPLACES(setsockopt);
int million_sockets_shut(int fd, int how) MILLION_REPLACES(shutdown);
int million_sockets_release(int fd) MILLION_REPLACES(close);

static struct connection **connections; /* by descriptor; none is used twice */
static size_t connection_count;

/* For the clients: u32 descriptor, blob bytes. No bytes end the connection. */
static struct buffer output = {.cap = BYTES_MAX};

/* The owner of each real socket that listens or has sent. */
static const struct million_node *owners[FIRST_FD];
static int owned_end;
static bool may_wait[FIRST_FD]; /* it has sent since its queue was empty */

static struct connection *find(int fd)
{
    return fd >= FIRST_FD ? connections[fd - FIRST_FD] : NULL;
}

static void own(int fd)
{
    owners[fd] = million_threads_current->node;
    owned_end = fd < owned_end ? owned_end : fd + 1;
}

static void update_ready(struct connection *c)
{
    if (!c->watched) {
        return;
    }
    if (c->input.len == 0 && c->client != NULL) {
        list_remove(&c->node);
    } else if (list_empty(&c->node)) {
        list_push_back(&c->port->ready, &c->node);
    }
}

static void post(int fd, struct bytes bytes)
{
    million_heap_paused = true;
    buffer_u32(&output, (uint32_t)fd);
    buffer_blob(&output, bytes);
    check(!output.overflowed);
    million_heap_paused = false;
}

void million_sockets_connect(struct million_client *client,
                             struct million_node *n,
                             unsigned shard)
{
    struct connection *c = alloc_raw(sizeof(*c));

    if ((connection_count & (connection_count + 1)) == 0) {
        connections = alloc_resize(connections,
                                   2 * (connection_count + 1) * sizeof(void *));
    }
    client->fd = FIRST_FD + (int)connection_count;
    connections[connection_count++] = c;
    *c = (struct connection){.fd = client->fd,
                             .server = n,
                             .port = &n->ports[shard % n->port_count],
                             .client = client,
                             .input.cap = BYTES_MAX};
    list_push_back(&c->port->backlog, &c->node);
}

void million_sockets_send(const struct million_client *client,
                          struct bytes bytes)
{
    struct connection *c = find(client->fd);

    buffer_append(&c->input, bytes);
    update_ready(c);
}

/* Both sides must have closed it. */
static void discard(struct connection *c)
{
    connections[c->fd - FIRST_FD] = NULL;
    buffer_done(&c->input);
    free(c);
}

void million_sockets_close(struct million_client *client)
{
    struct connection *c = find(client->fd);

    client->fd = 0;
    c->client = NULL;
    update_ready(c);
}

static void deliver(struct connection *c, struct bytes bytes)
{
    struct million_client *client = c->client;

    if (client != NULL && bytes.len > 0) {
        client->on_bytes(client, bytes);
    } else if (client != NULL) {
        million_sockets_close(client);
        client->on_closed(client);
    }
    if (c->client == NULL && c->server == NULL) {
        discard(c);
    }
}

bool million_sockets_deliver(void)
{
    struct bytes rest = buffer_view(&output);
    bool any = rest.len > 0;
    struct bytes bytes;
    uint32_t fd;

    while (bytes_take_u32(&rest, &fd) && bytes_take_blob(&rest, &bytes)) {
        if (find((int)fd) != NULL) {
            deliver(find((int)fd), bytes);
        }
    }
    buffer_clear(&output);
    return any;
}

static void release(struct connection *c)
{
    list_remove(&c->node);
    c->watched = false;
    c->server = NULL;
    post(c->fd, bytes_of(NULL, 0));
}

void million_sockets_kill(const struct million_node *n)
{
    for (size_t i = 0; i < connection_count; i++) {
        if (connections[i] != NULL && connections[i]->server == n) {
            release(connections[i]);
        }
    }
    for (int fd = 0; fd < owned_end; fd++) {
        if (owners[fd] == n) {
            (void)million_sockets_shut(fd, SHUT_RDWR);
            owners[fd] = NULL;
        }
    }
}

bool million_sockets_links_wait(void)
{
    for (int fd = 0; fd < owned_end; fd++) {
        int unsent = 0;

        may_wait[fd] = may_wait[fd] && owners[fd] != NULL &&
                       ioctl(fd, SIOCOUTQNSD, &unsent) == 0 && unsent > 0;
        if (may_wait[fd]) {
            return true;
        }
    }
    return false;
}

int million_sockets_loop_events(const struct million_port *p,
                                struct epoll_event *ret)
{
    int count = 0;

    if (p->listener != 0 && !list_empty(&p->backlog)) {
        ret[count++] = (struct epoll_event){EPOLLIN, {.fd = p->listener}};
    }
    if (!list_empty(&p->ready)) {
        ret[count++] = (struct epoll_event){EPOLLIN, {.fd = p->poller}};
    }
    return count;
}

/* As in the kernel, a reported socket goes behind the others, or waits for new
 * input if it is polled by edges. */
int million_sockets_poll(struct million_port *p,
                         struct epoll_event *ret,
                         int count_max)
{
    struct list reported;
    int count = 0;

    list_init(&reported);
    while (count < count_max && !list_empty(&p->ready)) {
        struct list *node = list_pop_front(&p->ready);
        const struct connection *c = list_entry(node, struct connection, node);

        ret[count] = c->event;
        ret[count++].events &= EPOLLIN | (c->client == NULL ? EPOLLRDHUP : 0U);
        if ((c->event.events & EPOLLET) == 0) {
            list_push_back(&reported, node);
        }
    }
    list_splice_back(&p->ready, &reported);
    return count;
}

int million_sockets_accept(int fd, struct sockaddr *at, socklen_t *len, int how)
{
    struct million_port *p = million_threads_current->port;
    struct sockaddr_in from = {.sin_family = AF_INET};
    struct list *node;

    if (p == NULL) {
        return (int)syscall(SYS_accept4, fd, at, len, how);
    }
    node = list_pop_front(&p->backlog);
    if (node == NULL) {
        errno = EAGAIN;
        return -1;
    }
    fd = list_entry(node, struct connection, node)->fd;
    from.sin_addr.s_addr = htonl((UINT32_C(127) << 24) + (uint32_t)fd);
    memcpy(at, &from, sizeof(from));
    return fd;
}

/* A loop has begun to watch this real descriptor. */
static void note_listener(int fd)
{
    struct million_thread *t = million_threads_current;
    struct sockaddr_in at = {0};
    socklen_t len = sizeof(int);
    int listens = 0;

    (void)million_sockets_get(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &len);
    if (listens != 0 && t->port != NULL) {
        t->port->listener = fd;
    } else if (listens != 0) {
        len = sizeof(at);
        check(getsockname(fd, (struct sockaddr *)&at, &len) == 0);
        t->node->cluster_port = ntohs(at.sin_port);
        own(fd);
    }
}

int million_sockets_watch(int poller, int how, int fd, struct epoll_event *e)
{
    struct connection *c = find(fd);

    if (c == NULL) {
        note_listener(fd);
        return (int)syscall(SYS_epoll_ctl, poller, how, fd, e);
    }
    list_remove(&c->node);
    c->port->poller = poller;
    c->watched = how != EPOLL_CTL_DEL;
    if (c->watched) {
        check((e->events & (EPOLLIN | EPOLLOUT)) == EPOLLIN);
        c->event = *e;
    }
    update_ready(c);
    return 0;
}

ssize_t million_sockets_read(int fd, void *ret, size_t len, int flags)
{
    struct connection *c = find(fd);

    if (c == NULL) {
        return syscall(SYS_recvfrom, fd, ret, len, flags, NULL, NULL);
    }
    if (c->input.len == 0) {
        errno = EAGAIN;
        return c->client != NULL ? -1 : 0;
    }
    len = smaller(len, c->input.len);
    memcpy(ret, c->input.data, len);
    buffer_consume(&c->input, len);
    if (c->input.len == 0) {
        million_heap_paused = true;
        buffer_done(&c->input);
        million_heap_paused = false;
    }
    update_ready(c);
    return (ssize_t)len;
}

ssize_t million_sockets_read_checked(
    int fd, void *ret, size_t len, size_t room, int flags)
{
    check(len <= room);
    return million_sockets_read(fd, ret, len, flags);
}

ssize_t million_sockets_write(int fd, const void *data, size_t len, int flags)
{
    if (fd < FIRST_FD) {
        own(fd);
        may_wait[fd] = true;
        return syscall(SYS_sendto, fd, data, len, flags, NULL, 0);
    }
    post(fd, bytes_of(data, len));
    return (ssize_t)len;
}

int million_sockets_get(int fd, int level, int name, void *ret, socklen_t *len)
{
    if (fd < FIRST_FD) {
        return (int)syscall(SYS_getsockopt, fd, level, name, ret, len);
    }
    memset(ret, 0, *len);
    return 0;
}

int million_sockets_set(
    int fd, int level, int name, const void *value, socklen_t len)
{
    return fd < FIRST_FD
               ? (int)syscall(SYS_setsockopt, fd, level, name, value, len)
               : 0;
}

int million_sockets_shut(int fd, int how)
{
    if (fd < FIRST_FD) {
        return (int)syscall(SYS_shutdown, fd, how);
    }
    post(fd, bytes_of(NULL, 0));
    return 0;
}

int million_sockets_release(int fd)
{
    if (fd >= FIRST_FD) {
        release(find(fd));
        return 0;
    }
    if (fd >= 0) {
        owners[fd] = NULL;
    }
    return (int)syscall(SYS_close, fd);
}
