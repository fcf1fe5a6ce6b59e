/* SPDX-License-Identifier: Apache-2.0 */
/* The program behind tests/bench/million. It runs `weir serve` several times in
 * one thread, and replaces the functions of the C library by which a node
 * reaches threads, clocks, memory and its clients' sockets. The links between
 * the nodes are real connections over loopback.
 *
 *     million_cluster   the steps, and a line of JSON for each
 *     million_users     the WebSocket clients, which check what they receive
 *     million_requests  the HTTP clients: publishers and the operator
 *     million_remote    users that exist only as the records of a peer
 *     million_nodes     starts, signals and kills nodes
 *     million_backend   an onSubscribe handler that allows everybody
 *     million_sockets   the clients' sockets, in memory
 *     million_threads   runs the threads in turns, and keeps the clock
 *     million_heap      gives the measured node its own heap, and counts it
 *
 * A second program has million_real in place of the last six.
 *
 * Any error, gap or stalled step ends the program with status 1. */
#ifndef TESTS_BENCH_MILLION_H
#define TESTS_BENCH_MILLION_H

#include "base/buffer.h"
#include "base/container/list.h"

#include <sys/epoll.h>

#define MILLION_NODES 5 /* at a time */
#define MILLION_SHARDS 2
#define MILLION_ROOM_SIZE 10
#define MILLION_RESUME_MS 120000 /* the namespaces' `resume` */
#define MILLION_NS_PER_MS UINT64_C(1000000)

/* The definition replaces the C library's function, for libuv too. */
#define MILLION_REPLACES(name) \
    __asm__(#name) __attribute__((used, visibility("default")))

enum million_role {
    MILLION_SHARD,
    MILLION_LOG,
    MILLION_CLUSTER,
    MILLION_MAIN,
    MILLION_ROLES,
};

struct million_cost {
    uint64_t cpu_ns;
    uint64_t longest_ns; /* of one turn */
};

/* What the kernel would keep for a shard. A descriptor is 0 until it is known.
 */
struct million_port {
    int listener;
    int poller;
    struct list backlog;
    struct list ready;
};

struct million_node {
    unsigned index;
    bool measured;
    bool ready;
    bool ended;
    int signal_fd;
    unsigned cluster_port;
    struct million_port ports[MILLION_SHARDS];
    unsigned port_count;
    struct million_cost costs[MILLION_ROLES];
    int64_t heap_bytes;

    /* For million_remote. */
    struct log *log;
    struct roster *roster;
    struct resume_store *resumes;
};

struct million_thread {
    struct million_node *node;
    enum million_role role;
    struct million_port *port; /* of a shard */
};

struct million_client {
    int fd; /* 0: not connected */
    void (*on_bytes)(struct million_client *c, struct bytes bytes);
    void (*on_closed)(struct million_client *c); /* by the node */
};

/* million_cluster.c */

_Noreturn void million_cluster_fail(const char *format, ...)
    __attribute__((format(printf, 1, 2)));

/* million_threads.c */

/* NULL outside the nodes. */
extern struct million_thread *million_threads_current;

uint64_t million_threads_now_ms(void);
void million_threads_start(struct million_node *n, void *(*run)(void *));

/* Gives a turn to each thread that has work. If none has, the clock advances,
 * by at most `wait_ms`. */
void million_threads_run(uint64_t wait_ms);

/* million_heap.c */

/* While it is set, allocations count for no node. */
extern bool million_heap_paused;

/* million_sockets.c */

void million_sockets_connect(struct million_client *c,
                             struct million_node *n,
                             unsigned shard);
void million_sockets_send(const struct million_client *c, struct bytes bytes);
void million_sockets_close(struct million_client *c);

/* Passes on what the nodes have sent or closed. False: there was nothing. */
bool million_sockets_deliver(void);

/* Closes every connection of the node, as the end of its process would. */
void million_sockets_kill(const struct million_node *n);

/* Whether the kernel holds back bytes of a link. */
bool million_sockets_links_wait(void);

/* These return the number of events: of a shard's loop, which are at most two,
 * and of its poller. */
int million_sockets_loop_events(const struct million_port *p,
                                struct epoll_event *ret);
int million_sockets_poll(struct million_port *p,
                         struct epoll_event *ret,
                         int count_max);

/* million_nodes.c */

/* Returns when it is ready. Its files are in the working directory. */
void million_nodes_start(struct million_node *n,
                         const struct million_node *seed);
void million_nodes_signal(const struct million_node *n, int number);
void million_nodes_kill(struct million_node *n);

/* million_backend.c */

extern uint64_t million_backend_calls;

/* million_remote.c */

/* Gives the node the seat and the resume records of that user. */
void million_remote_add(struct million_node *n, unsigned user);

/* Keeps the node's records from expiring. */
void million_remote_renew(const struct million_node *n);

/* million_requests.c */

struct million_requests {
    struct million_client client;
    struct million_node *node;
    const char *key;
    unsigned awaited;
    struct buffer input;
    struct buffer body; /* of the last response */
};

void million_requests_init(struct million_requests *r,
                           struct million_node *n,
                           const char *key);

/* A GET if `body` is NULL. The response must have status 200. */
void million_requests_send(struct million_requests *r,
                           const char *target,
                           const char *body);

/* million_users.c */

enum million_subscription {
    MILLION_INBOX,
    MILLION_CHAT, /* with presence */
    MILLION_ROOM,
    MILLION_NEWS, /* one channel for all, with onSubscribe */
    MILLION_SUBSCRIPTIONS,
};

struct million_counts {
    uint64_t connected;
    uint64_t online; /* with all subscriptions */
    uint64_t due;    /* deliveries */
    uint64_t delivered;
    uint64_t members; /* in the rooms, as told to each user who subscribes */
};

extern struct million_counts million_users_counts;

/* `total` users are in the cluster. */
void million_users_init(unsigned total);
void million_users_channel(unsigned user,
                           enum million_subscription kind,
                           struct buffer *out);

/* A user who has not left subscribes with the same IDs again, and must get the
 * events of the time between. */
void million_users_connect(unsigned user, struct million_node *n);
void million_users_leave(unsigned user);

/* From now on, nodes may end the user's connection. */
void million_users_expect_close(unsigned user);

/* Each channel always uses the same one of the two publishers. */
void million_users_publish(unsigned user,
                           enum million_subscription kind,
                           struct million_requests publishers[2]);

#endif
