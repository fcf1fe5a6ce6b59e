/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the place of the simulation, so that the same steps and users reach
 * real nodes over loopback. MILLION_PORTS has the nodes' ports. Each peer's
 * users are clients in a child process, because descriptors are scarce. */
#include "tests/bench/million.h"

#include "base/check.h"
#include "base/larger.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define EVENTS_MAX 256
#define BYTES_MAX 65536

uint64_t million_backend_calls;

static int poller;
static uint16_t ports[MILLION_NODES];
static int children[MILLION_NODES]; /* pipes for the numbers of new users */
static struct million_node *served; /* in a child */

/* What a client sends at once arrives at once, as in the simulation. */
static struct buffer output = {.cap = BYTES_MAX};
static int output_fd;

static void flush(void)
{
    if (output.len > 0 && send(output_fd, output.data, output.len, 0) < 0) {
        million_cluster_fail("cannot send: %s", strerror(errno));
    }
    buffer_clear(&output);
}

static void watch(struct million_client *c)
{
    struct epoll_event event = {EPOLLIN, {.ptr = c}};

    check(epoll_ctl(poller, EPOLL_CTL_ADD, c->fd, &event) == 0);
}

void million_sockets_connect(struct million_client *c,
                             struct million_node *n,
                             unsigned shard)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(ports[n->index]),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_in from = {.sin_family = AF_INET,
                               .sin_addr.s_addr =
                                   htonl(INADDR_LOOPBACK + shard)};
    int on = 1;

    c->fd = socket(AF_INET, SOCK_STREAM, 0);
    if (c->fd < 0 ||
        setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
        bind(c->fd, (struct sockaddr *)&from, sizeof(from)) != 0 ||
        connect(c->fd, (struct sockaddr *)&to, sizeof(to)) != 0) {
        million_cluster_fail("cannot connect: %s", strerror(errno));
    }
    watch(c);
}

void million_sockets_send(const struct million_client *c, struct bytes bytes)
{
    if (c->fd != output_fd) {
        flush();
    }
    output_fd = c->fd;
    buffer_append(&output, bytes);
}

void million_sockets_close(struct million_client *c)
{
    flush();
    close(c->fd);
    c->fd = 0;
}

uint64_t million_threads_now_ms(void)
{
    struct timespec t;

    check(clock_gettime(CLOCK_MONOTONIC, &t) == 0);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / MILLION_NS_PER_MS;
}

void million_threads_run(uint64_t wait_ms)
{
    static uint8_t input[BYTES_MAX];
    struct epoll_event ready[EVENTS_MAX];
    int count;

    flush();
    count = epoll_wait(poller, ready, EVENTS_MAX, (int)smaller(wait_ms, 1000));
    for (int i = 0; i < count; i++) {
        struct million_client *c = ready[i].data.ptr;
        ssize_t len = read(c->fd, input, sizeof(input));

        if (len > 0) {
            c->on_bytes(c, bytes_of(input, (size_t)len));
        } else {
            million_sockets_close(c);
            c->on_closed(c);
        }
    }
    flush();
}

void million_nodes_start(struct million_node *n,
                         const struct million_node *seed)
{
    char *rest = getenv("MILLION_PORTS");

    check(rest != NULL && n->index < MILLION_NODES);
    if (seed == NULL) {
        poller = epoll_create1(0);
    }
    for (unsigned i = 0; i <= n->index; i++) {
        ports[i] = (uint16_t)strtoul(rest, &rest, 10);
    }
}

void million_nodes_signal(const struct million_node *n, int number)
{
    million_cluster_fail("real node %u cannot get signal %d", n->index, number);
}

void million_nodes_kill(struct million_node *n)
{
    million_cluster_fail("real node %u cannot be killed", n->index);
}

static void on_users(struct million_client *c, struct bytes bytes)
{
    unsigned user;

    (void)c;
    for (size_t at = 0; at < bytes.len; at += sizeof(user)) {
        memcpy(&user, bytes.data + at, sizeof(user));
        million_users_connect(user, served);
    }
}

static void on_parent_ended(struct million_client *c)
{
    (void)c;
    _exit(0);
}

static _Noreturn void run_child(struct million_node *n, int fd)
{
    struct million_client parent = {
        STDERR_FILENO + 1, on_users, on_parent_ended};

    check(dup2(fd, parent.fd) == parent.fd);
    closefrom(parent.fd + 1);
    poller = epoll_create1(0);
    served = n;
    watch(&parent);
    for (;;) {
        million_threads_run(UINT64_MAX);
    }
}

void million_remote_add(struct million_node *n, unsigned user)
{
    int ends[2];

    if (children[n->index] == 0) {
        flush();
        check(pipe(ends) == 0);
        if (fork() == 0) {
            run_child(n, ends[0]);
        }
        close(ends[0]);
        children[n->index] = ends[1];
    }
    check(write(children[n->index], &user, sizeof(user)) == sizeof(user));
}

void million_remote_renew(const struct million_node *n)
{
    (void)n;
}
