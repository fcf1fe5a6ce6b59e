/* SPDX-License-Identifier: Apache-2.0 */
/* Connections are taken from a listening socket, also after a time without
 * descriptors. */
#include "src/io/net/acceptor.h"

#include "src/io/net/listener.h"
#include "src/io/net/socket.h"
#include "src/io/os/logger.h"
#include "tests/lib/peer.h"
#include "tests/lib/tap.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECTIONS_MAX 200

struct door {
    uv_loop_t loop;
    struct acceptor acceptor;
    struct address address;
    int accepted[CONNECTIONS_MAX];
    size_t count;
    size_t expected; /* stop then */
    size_t refused;
    bool arrived;
    bool inherited; /* of the last one */
};

static void on_accepted(void *context, struct acceptor *acceptor, int fd)
{
    struct door *d = context;

    tap_check(acceptor == &d->acceptor);
    tap_check(d->count < CONNECTIONS_MAX);
    d->accepted[d->count++] = fd;
    d->arrived = true;
    d->inherited = acceptor->inherited;
    if (d->count == d->expected) {
        acceptor_stop(acceptor);
    }
}

static void on_refused(void *context)
{
    struct door *d = context;

    d->refused++;
}

static void door_init(struct door *d, size_t expected)
{
    int fd;

    *d = (struct door){.expected = expected};
    snprintf(d->address.host, sizeof(d->address.host), "127.0.0.1");
    tap_equal(uv_loop_init(&d->loop), 0);
    tap_equal(listener_open(&d->address, &fd, 1, NULL), 0);
    acceptor_start(&d->acceptor, &d->loop, fd, on_accepted, d);
}

static void door_done(struct door *d)
{
    acceptor_stop(&d->acceptor);
    uv_run(&d->loop, UV_RUN_DEFAULT);
    tap_equal(uv_loop_close(&d->loop), 0);
    for (size_t i = 0; i < d->count; i++) {
        close(d->accepted[i]);
    }
}

static int connect_to(const struct door *d)
{
    return peer_connect(d->address.port);
}

static void connect_all(const struct door *d, int *ret_fds, int count)
{
    for (int i = 0; i < count; i++) {
        ret_fds[i] = connect_to(d);
        tap_check(ret_fds[i] >= 0);
    }
}

static void close_all(const int *fds, int count)
{
    for (int i = 0; i < count; i++) {
        close(fds[i]);
    }
}

TAP_CASE(a_connection_is_taken_as_a_descriptor_that_does_not_block)
{
    struct door d;
    char byte;
    int fd;

    door_init(&d, 1);
    fd = connect_to(&d);
    uv_run(&d.loop, UV_RUN_DEFAULT);

    tap_equal(d.count, 1);
    tap_equal(read(d.accepted[0], &byte, 1), -1);
    tap_equal(errno, EAGAIN);
    tap_check((fcntl(d.accepted[0], F_GETFD) & FD_CLOEXEC) != 0);
    tap_equal(write(fd, "x", 1), 1);
    close(fd);
    door_done(&d);
}

static void accept_one(struct door *d)
{
    d->arrived = false;
    tap_check(peer_await(&d->loop, &d->arrived));
}

TAP_CASE(the_address_of_the_peer_comes_with_the_connection)
{
    struct door d;
    struct ip loopback;
    int fd;

    door_init(&d, 0);
    fd = connect_to(&d);
    accept_one(&d);
    tap_check(ip_parse(bytes_text("127.0.0.1"), &loopback));
    tap_equal(memcmp(&d.acceptor.peer, &loopback, sizeof(loopback)), 0);
    close(fd);
    door_done(&d);
}

static int option(int fd, int level, int name)
{
    int value = 0;
    socklen_t len = sizeof(value);

    tap_equal(getsockopt(fd, level, name, &value, &len), 0);
    return value;
}

/* Accept connections until one is said to have inherited `limits`. */
static void check_inherited(struct door *d, const struct socket_limits *limits)
{
    int fd;

    do {
        usleep(20000);
        close(connect_to(d));
        accept_one(d);
    } while (!d->inherited);
    fd = d->accepted[d->count - 1];
    tap_equal(option(fd, IPPROTO_TCP, TCP_NODELAY), 1);
    tap_equal(option(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
    tap_equal(option(fd, IPPROTO_TCP, TCP_KEEPIDLE), 60);
    tap_equal(option(fd, IPPROTO_TCP, TCP_KEEPINTVL), 15);
    tap_equal(option(fd, IPPROTO_TCP, TCP_KEEPCNT), 4);
    tap_equal(option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT), limits->silence_ms);
    tap_equal(option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT),
              limits->unsent_bytes_max);
    tap_equal(option(fd, SOL_SOCKET, SO_RCVBUF), 2 * limits->receive_bytes_max);
}

TAP_CASE(connections_inherit_options_unless_they_came_before_the_change)
{
    const struct socket_limits limits[] = {{32768, 16384, 90000},
                                           {65536, 32768, 30000}};
    struct door d;

    door_init(&d, 0);
    for (size_t i = 0; i < 2; i++) {
        int early = connect_to(&d);

        socket_configure(d.acceptor.fd, &limits[i]);
        acceptor_changed(&d.acceptor);
        usleep(150000);
        accept_one(&d);
        tap_check(!d.inherited);
        check_inherited(&d, &limits[i]);
        close(early);
    }
    door_done(&d);
}

TAP_CASE(connections_that_came_together_are_all_taken)
{
    int fds[150];
    struct door d;

    door_init(&d, 150);
    connect_all(&d, fds, 150);
    uv_run(&d.loop, UV_RUN_DEFAULT);

    tap_equal(d.count, 150);
    close_all(fds, 150);
    door_done(&d);
}

TAP_CASE(one_turn_takes_a_small_group_only)
{
    int fds[100];
    struct door d;

    door_init(&d, 0);
    connect_all(&d, fds, 100);
    uv_run(&d.loop, UV_RUN_ONCE);
    tap_equal(d.count, 64);
    uv_run(&d.loop, UV_RUN_ONCE);
    tap_equal(d.count, 100);
    close_all(fds, 100);
    door_done(&d);
}

TAP_CASE(after_it_is_stopped_nobody_can_connect)
{
    struct door d;

    door_init(&d, 0);
    acceptor_stop(&d.acceptor);
    uv_run(&d.loop, UV_RUN_DEFAULT);
    tap_equal(connect_to(&d), -1);
    acceptor_stop(&d.acceptor);
    door_done(&d);
}

TAP_CASE(without_a_descriptor_there_is_nothing_to_start_or_stop)
{
    struct door d = {.count = 0};

    tap_equal(uv_loop_init(&d.loop), 0);
    acceptor_start(&d.acceptor, &d.loop, -1, on_accepted, &d);
    tap_equal(uv_run(&d.loop, UV_RUN_NOWAIT), 0);
    door_done(&d);
}

static void limit_descriptors(rlim_t count)
{
    struct rlimit limit;

    tap_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = count;
    tap_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

TAP_CASE(without_descriptors_it_pauses_and_then_takes_who_waited)
{
    struct rlimit before;
    struct door d;
    uint64_t paused_ms;
    int silent = open("/dev/null", O_WRONLY);
    int fd;

    tap_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    logger_init(silent, LOGGER_INFO);
    door_init(&d, 1);
    fd = connect_to(&d);
    limit_descriptors(1);
    uv_run(&d.loop, UV_RUN_ONCE);
    uv_update_time(&d.loop);
    paused_ms = uv_now(&d.loop);
    tap_equal(d.count, 0);
    limit_descriptors(before.rlim_cur);

    /* It looks again by itself, and not at once. */
    uv_run(&d.loop, UV_RUN_DEFAULT);
    tap_equal(d.count, 1);
    tap_check(uv_now(&d.loop) - paused_ms >= 50);
    logger_init(STDERR_FILENO, LOGGER_INFO);
    close(silent);
    close(fd);
    door_done(&d);
}

TAP_CASE(it_can_be_stopped_while_it_pauses)
{
    struct rlimit before;
    struct door d;
    int silent = open("/dev/null", O_WRONLY);
    int fd;

    tap_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    logger_init(silent, LOGGER_INFO);
    door_init(&d, 1);
    fd = connect_to(&d);
    limit_descriptors(1);
    uv_run(&d.loop, UV_RUN_ONCE);
    limit_descriptors(before.rlim_cur);
    logger_init(STDERR_FILENO, LOGGER_INFO);
    close(silent);
    close(fd);
    door_done(&d);
    tap_equal(d.count, 0);
}

/* Take all descriptors but the last `left`. */
static size_t fill_descriptors(int *fds, size_t most, size_t left)
{
    size_t count = 0;

    limit_descriptors(most / 2);
    while (count < most && (fds[count] = dup(STDERR_FILENO)) >= 0) {
        count++;
    }
    tap_check(count > left && count < most);
    while (left-- > 0) {
        close(fds[--count]);
    }
    return count;
}

TAP_CASE(who_comes_when_there_is_no_descriptor_is_turned_away)
{
    struct timeval patience = {.tv_sec = tap_response_ms() / 1000};
    struct rlimit before;
    struct door d;
    int silent = open("/dev/null", O_WRONLY);
    int fds[512];
    size_t filled;
    int guests[3];
    char byte;

    tap_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    logger_init(silent, LOGGER_INFO);
    door_init(&d, 0);
    filled = fill_descriptors(fds, 512, 3);
    for (int i = 0; i < 3; i++) {
        guests[i] = connect_to(&d);
        tap_check(guests[i] >= 0);
        tap_equal(setsockopt(guests[i],
                             SOL_SOCKET,
                             SO_RCVTIMEO,
                             &patience,
                             sizeof(patience)),
                  0);
    }
    uv_run(&d.loop, UV_RUN_ONCE);
    tap_equal(d.count, 0);
    for (int i = 0; i < 3; i++) {
        tap_equal(recv(guests[i], &byte, 1, 0), 0); /* and no EAGAIN */
        close(guests[i]);
    }

    /* With descriptors again, the next is taken. */
    while (filled > 0) {
        close(fds[--filled]);
    }
    tap_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    guests[0] = connect_to(&d);
    d.expected = 1;
    uv_run(&d.loop, UV_RUN_DEFAULT);
    tap_equal(d.count, 1);
    logger_init(STDERR_FILENO, LOGGER_INFO);
    close(silent);
    close(guests[0]);
    door_done(&d);
}

TAP_CASE(one_that_is_refused_is_told_so_closed_and_counted)
{
    struct door d;
    int silent = open("/dev/null", O_WRONLY);
    int fd;
    char bytes[8];

    logger_init(silent, LOGGER_INFO);
    door_init(&d, 0);
    d.acceptor.on_refused = on_refused;
    d.acceptor.farewell = bytes_text("later");
    fd = connect_to(&d);
    tap_equal(send(fd, "hello", 5, 0), 5);
    uv_run(&d.loop, UV_RUN_ONCE);
    acceptor_refuse(&d.acceptor, d.accepted[--d.count]);
    tap_equal(d.refused, 1);
    tap_equal(recv(fd, bytes, sizeof(bytes), MSG_WAITALL), 5);
    tap_equal(recv(fd, bytes, 1, 0), 0);
    logger_init(STDERR_FILENO, LOGGER_INFO);
    close(silent);
    close(fd);
    door_done(&d);
}

TAP_MAIN()
