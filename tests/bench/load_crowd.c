/* SPDX-License-Identifier: Apache-2.0 */
/* The crowd's loop, commands and backend. */
#include "tests/bench/load_crowd.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/larger.h"
#include "base/splitmix.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#define PUBLISHERS 63
#define STORM_PUBLISHERS 500 /* keep the rate while responses are late */
#define TURN_EVENTS_MAX 256
#define TURN_MS 5
#define RETRY_NS 50000000
#define BACKLOG_S_MAX 0.5 /* a rate does not make up for a longer stall */

/* An HTTP connection with at most one event in flight. */
struct publisher {
    struct load_client client;
    bool connected;
    unsigned number;   /* of the event, on client.channel */
    uint64_t began_ns; /* 0 if it has no event */
    uint64_t retry_ns;
};

struct pace {
    double rate;
    double owed;
};

struct loop {
    struct crowd *all;
    struct crowd_user *users;
    unsigned joined;
    struct publisher publishers[STORM_PUBLISHERS];
    unsigned publisher_count;
    unsigned next_publisher;
    unsigned long nodes;
    bool hold;
    struct pace join, publish, tabs;
    uint64_t now_ns;
};

/* The same choice gives the same port while `nodes` is unchanged. */
static unsigned choose_port(const struct loop *loop, uint64_t choice)
{
    unsigned long nodes = loop->nodes;

    for (choice %= (unsigned)__builtin_popcountl(nodes); choice > 0; choice--) {
        nodes &= nodes - 1;
    }
    return loop->all->ports[__builtin_ctzl(nodes)];
}

static void post(struct load_client *c)
{
    const struct publisher *p = list_entry(c, struct publisher, client);
    const struct crowd *all = list_entry(c->load, struct crowd, load);
    struct buffer *m = &c->load->message;
    char fields[64];

    buffer_text(m, "{\"channel\":\"");
    load_user_channel(all, c->channel, m);
    buffer_text(m, "\",\"events\":[\"");
    load_user_event(all, c->channel, p->number, m);
    buffer_text(m, "\"]}");
    (void)snprintf(fields,
                   sizeof(fields),
                   "Idempotency-Key: %u-%u-%u\r\n",
                   all->first_user,
                   c->channel,
                   p->number);
    load_appsync_post(c, fields);
}

static void on_open(struct load_client *c)
{
    if (c->role == LOAD_PUBLISHER) {
        post(c);
    } else {
        load_appsync.on_open(c);
    }
}

static bool parse(struct load_client *c, struct bytes *rest)
{
    struct publisher *p = list_entry(c, struct publisher, client);
    struct bytes body;

    if (load_socket_retries(c, *rest) || !load_socket_response(rest, &body)) {
        return false;
    }
    if (p->began_ns == 0 || !bytes_contain_text(body, "\"failed\":[]")) {
        load_socket_unexpected(body);
    }
    histogram_add(&c->load->ack_ns, c->load->now_ns - p->began_ns);
    c->load->acknowledged++;
    p->began_ns = 0;
    return true;
}

/* One event in five goes to a room, and fewer do if rooms are large. */
static unsigned choose_channel(struct crowd *all)
{
    unsigned rooms = all->rooms * all->room_count;

    if (all->readers > 0) {
        return (unsigned)splitmix_below(&all->random, all->readers);
    }
    if (splitmix_below(&all->random, larger(5, all->room_size / 2)) == 0) {
        return all->load.subscribers +
               (unsigned)splitmix_below(&all->random, rooms);
    }
    return (unsigned)splitmix_below(&all->random, all->load.subscribers);
}

static bool publish(struct loop *loop)
{
    struct publisher *p =
        &loop->publishers[loop->next_publisher++ % loop->publisher_count];
    struct load_client *c = &p->client;
    struct crowd *all = loop->all;

    if (p->began_ns != 0) {
        return false;
    }
    c->channel = choose_channel(all);
    p->number = all->channels[c->channel].sent++;
    p->began_ns = loop->now_ns;
    all->due += all->channels[c->channel].listeners;
    all->load.sent++;
    if (p->connected && c->port == choose_port(loop, c->index)) {
        post(c);
        load_socket_flush(c);
    } else if (p->connected) {
        load_socket_close(c);
        p->connected = false;
    }
    return true;
}

static bool join(struct loop *loop)
{
    if (loop->joined == loop->all->load.subscribers) {
        return false;
    }
    load_user_init(loop->all, &loop->users[loop->joined], loop->joined);
    loop->joined++;
    return true;
}

static bool close_tab(struct loop *loop)
{
    return loop->joined > 0 &&
           load_user_close_tab(
               &loop->users[splitmix_below(&loop->all->random, loop->joined)]);
}

/* An action that returns false is tried again in the next tick. */
static void keep_pace(struct loop *loop,
                      struct pace *pace,
                      double seconds,
                      bool (*action)(struct loop *loop))
{
    double owed_max = 1 + pace->rate * BACKLOG_S_MAX;

    pace->owed += pace->rate * seconds;
    if (pace->owed > owed_max) {
        pace->owed = owed_max;
    }
    while (pace->owed >= 1 && action(loop)) {
        pace->owed--;
    }
}

static void tick(struct loop *loop, double seconds)
{
    struct crowd *all = loop->all;
    struct heap_node *first;

    keep_pace(loop, &loop->join, seconds, join);
    keep_pace(loop, &loop->publish, seconds, publish);
    keep_pace(loop, &loop->tabs, seconds, close_tab);
    while (!loop->hold && (first = heap_first(&all->away)) != NULL &&
           first->due <= loop->now_ns) {
        struct crowd_user *u = list_entry(first, struct crowd_user, away);

        heap_remove(&all->away, first);
        u->client.port = choose_port(loop, splitmix_next(&all->random));
        load_socket_connect(&u->client);
    }
    for (unsigned i = 0; i < loop->publisher_count; i++) {
        struct publisher *p = &loop->publishers[i];

        if (p->began_ns != 0 && !p->connected && p->retry_ns <= loop->now_ns) {
            p->client.load = &all->load;
            p->client.index = i;
            p->client.port = choose_port(loop, i);
            p->connected = true;
            load_socket_connect(&p->client);
        }
    }
}

static void serve(const struct loop *loop, struct load_client *c)
{
    load_socket_serve(c);
    if (!c->ended) {
        return;
    }
    load_socket_close(c);
    if (c->role == LOAD_PUBLISHER) {
        struct publisher *p = list_entry(c, struct publisher, client);

        p->connected = false;
        p->retry_ns = loop->now_ns + RETRY_NS;
    } else {
        load_user_disconnected(list_entry(c, struct crowd_user, client), 0);
    }
}

/* Closing takes a while, so the absences begin after the last close. */
static void drop(struct loop *loop, double seconds)
{
    if (loop->all->online != loop->joined) {
        load_socket_fail("drop needs all users online");
    }
    for (unsigned i = 0; i < loop->joined; i++) {
        load_socket_close(&loop->users[i].client);
    }
    for (unsigned i = 0; i < loop->joined; i++) {
        load_user_disconnected(&loop->users[i], (uint64_t)(seconds * 1e9));
    }
}

static void report(const struct crowd *all)
{
    const struct load *l = &all->load;

    printf("{\"online\":%u,\"tabs\":%" PRIu64 ",\"published\":%" PRIu64
           ",\"unacknowledged\":%" PRIu64 ",\"due\":%" PRIu64
           ",\"missed\":%" PRIu64 ",\"repeated\":%" PRIu64 ",\"gaps\":%" PRIu64
           ",\"errors\":%" PRIu64 ",\"presences\":%" PRIu64
           ",\"ack_p99_ms\":%.1f}\n",
           all->online,
           all->tabs,
           l->acknowledged,
           l->sent - l->acknowledged,
           all->due,
           all->due - l->delivered,
           all->repeated,
           all->gaps,
           all->errors,
           all->presences,
           (double)histogram_quantile(&l->ack_ns, 0.99) / 1e6);
    check(fflush(stdout) == 0);
}

/* The driver awaits each response, so stdio never holds a second line. */
static void read_command(struct loop *loop)
{
    char line[256];
    struct bytes rest, word, name;

    if (fgets(line, sizeof(line), stdin) == NULL) {
        _exit(0);
    }
    rest = bytes_chomp(bytes_text(line));
    while (bytes_split(&rest, ' ', &word) && bytes_split(&word, '=', &name)) {
        double value = word.len > 0 ? strtod((const char *)word.data, NULL) : 0;

        if (bytes_equal_text(name, "nodes")) {
            loop->nodes = load_socket_number(word);
            check(loop->nodes >> loop->all->port_count == 0);
        } else if (bytes_equal_text(name, "hold")) {
            loop->hold = value > 0;
        } else if (bytes_equal_text(name, "drop")) {
            drop(loop, value);
        } else if (bytes_equal_text(name, "join")) {
            loop->join = (struct pace){.rate = value};
        } else if (bytes_equal_text(name, "tabs")) {
            loop->tabs = (struct pace){.rate = value};
        } else if (bytes_equal_text(name, "publish")) {
            loop->publish = (struct pace){.rate = value};
            if (value > 0) {
                memset(&loop->all->load.ack_ns, 0, sizeof(struct histogram));
            }
        } else {
            load_socket_fail("unknown command: %s", line);
        }
    }
    report(loop->all);
}

void load_crowd_run(struct crowd *all)
{
    static struct load_protocol protocol = {.reconnects = true,
                                            .on_open = on_open,
                                            .on_frame = load_user_frame,
                                            .parse = parse};
    static struct loop loop;
    struct epoll_event events[TURN_EVENTS_MAX] = {{.events = EPOLLIN}};
    size_t users = all->load.subscribers;

    if (all->rooms == 0 || all->rooms > LOAD_CROWD_ROOMS_MAX ||
        all->room_size == 0 || all->load.protocol != &load_appsync ||
        all->readers > users * (1 + LOAD_CROWD_ROOMS_MAX) ||
        (all->readers > 0 && all->readers < users)) {
        load_socket_fail("invalid options; see tests/bench/load.c");
    }
    protocol.on_upgrade = load_appsync.on_upgrade;
    all->load.protocol = &protocol;
    all->random = all->first_user;
    all->room_count = (unsigned)((users + all->room_size - 1) / all->room_size);
    all->channels = alloc_zero(
        larger(all->readers, users + (size_t)all->rooms * all->room_count) *
        sizeof(all->channels[0]));
    heap_init(&all->away);
    loop.all = all;
    loop.publisher_count = all->readers > 0 ? STORM_PUBLISHERS : PUBLISHERS;
    loop.users = alloc_zero(users * sizeof(loop.users[0]));
    loop.now_ns = load_socket_now_ns();
    check(epoll_ctl(all->load.epoll, EPOLL_CTL_ADD, STDIN_FILENO, events) == 0);
    for (;;) {
        int count =
            epoll_wait(all->load.epoll, events, TURN_EVENTS_MAX, TURN_MS);
        bool has_command = false;
        uint64_t passed_ns;

        for (int i = 0; i < count; i++) {
            if (events[i].data.ptr == NULL) {
                has_command = true;
            } else {
                serve(&loop, events[i].data.ptr);
            }
        }
        if (has_command) { /* it may close clients that are in `events` */
            read_command(&loop);
        }
        passed_ns = load_socket_now_ns() - loop.now_ns;
        if (loop.nodes != 0 && passed_ns / 1000000 >= TURN_MS) {
            loop.now_ns += passed_ns;
            tick(&loop, (double)passed_ns / 1e9);
        }
    }
}
