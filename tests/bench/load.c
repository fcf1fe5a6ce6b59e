/* SPDX-License-Identifier: Apache-2.0 */
/* Runs one load for tests/bench/compare, and prints its figures as JSON:
 *
 *     load protocol=appsync|redis|nats|nchan|centrifugo mode=MODE NAME=VALUE...
 *
 * Modes, and the operation that the figures refer to:
 *     publish   a publish; afterwards a reader checks one channel
 *     fanout    a delivery from one publisher to one of `subscribers`
 *     replay    a delivery of one of `events` stored events to a new reader
 *     idle      a connection with a subscription to a channel of its own
 *     crowd     none; see load_crowd.h
 *
 * Other names:
 *     publish_port, ports   loopback ports; subscribers are spread over `ports`
 *     pids                  the server's processes, separated by commas
 *     key                   the API key of weir or Centrifugo
 *     secret                signs a JWT for each subscriber, with HS256
 *     bytes                 the size of an event
 *     publishers, channels  the second is a multiple of the first
 *     window                events in flight for each publisher
 *     rate                  events a second; 0 saturates the server
 *     warmup_ms, ms         time before and of the measurement
 *     patience_ms           the run fails after this long without progress
 *     websocket=1           publishers use WebSockets
 *     tls=1                 connections use TLS 1.3
 *     resumable=1           subscribers ask for resume or recovery
 *
 * For a crowd of `subscribers` users:
 *     first_user            the number of the first user in this process
 *     rooms, room_size      the rooms of a user, and the users of a room
 *     presence=1, watch=1   the first room has presence, and users watch it
 *     cursors=1             users reconnect with cursors
 *     readers               they share this many readers, and have no rooms
 *     filters=1             each reader filters one wildcard for its channel */
#include "tests/bench/load.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/cli/bench/bench_event.h"
#include "tests/bench/load_crowd.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define LIST_MAX 32
#define CONNECTING_MAX 64
#define TURN_EVENTS_MAX 256
#define TURN_MS_MAX 10
#define MS UINT64_C(1000000)

struct numbers {
    unsigned values[LIST_MAX];
    unsigned count;
};

struct run {
    struct load load;
    char **arguments;
    struct numbers ports;
    struct numbers pids;
    struct load_client *clients; /* publishers first */
    unsigned client_count;
    int timer;
    uint64_t patience_ns;
};

struct sample {
    uint64_t wall_ns;
    uint64_t cpu_ns; /* of the server */
    uint64_t own_cpu_ns;
    uint64_t memory;
    uint64_t operations;
};

static const char *text_option(const struct run *r, const char *name)
{
    size_t len = strlen(name);

    for (char **word = r->arguments; *word != NULL; word++) {
        if (strncmp(*word, name, len) == 0 && (*word)[len] == '=') {
            return *word + len + 1;
        }
    }
    return "";
}

static struct numbers list_option(const struct run *r, const char *name)
{
    struct bytes rest = bytes_text(text_option(r, name));
    struct numbers list = {0};
    struct bytes item;

    while (bytes_split(&rest, ',', &item)) {
        if (list.count == LIST_MAX) {
            load_socket_fail("%s has more than %d items", name, LIST_MAX);
        }
        list.values[list.count++] = (unsigned)load_socket_number(item);
    }
    return list;
}

static unsigned option(const struct run *r, const char *name, unsigned preset)
{
    struct numbers list = list_option(r, name);

    return list.count == 0 ? preset : list.values[0];
}

/* The clock of a process counts all its threads, in nanoseconds. */
static uint64_t cpu_ns(unsigned pid)
{
    struct timespec t;
    clockid_t clock;

    if (clock_getcpuclockid((pid_t)pid, &clock) != 0 ||
        clock_gettime(clock, &t) != 0) {
        load_socket_fail("process %u has ended", pid);
    }
    return (uint64_t)t.tv_sec * 1000 * MS + (uint64_t)t.tv_nsec;
}

/* Resident memory without mapped files. nchan keeps its channels in shared
 * memory. */
static uint64_t memory(unsigned pid)
{
    char text[256];
    uint64_t kilobytes = 0;
    FILE *status;

    (void)snprintf(text, sizeof(text), "/proc/%u/status", pid);
    status = fopen(text, "r");
    if (status == NULL) {
        load_socket_fail("cannot read %s: %s", text, strerror(errno));
    }
    while (fgets(text, sizeof(text), status) != NULL) {
        struct bytes line = bytes_text(text);
        struct bytes name;

        if (bytes_split(&line, ':', &name) &&
            (bytes_equal_text(name, "RssAnon") ||
             bytes_equal_text(name, "RssShmem"))) {
            kilobytes += load_socket_number(bytes_trim(line));
        }
    }
    fclose(status);
    return kilobytes * 1024;
}

static struct sample sample(const struct run *r, uint64_t operations)
{
    struct sample s = {.operations = operations};

    for (unsigned i = 0; i < r->pids.count; i++) {
        s.cpu_ns += cpu_ns(r->pids.values[i]);
    }
    s.own_cpu_ns = cpu_ns(0);
    s.wall_ns = load_socket_now_ns();
    for (unsigned i = 0; i < r->pids.count; i++) {
        s.memory += memory(r->pids.values[i]);
    }
    return s;
}

static void publish(struct run *r)
{
    for (unsigned i = 0; i < r->load.publishers; i++) {
        load_traffic_publish(&r->clients[i]);
    }
}

static void turn(struct run *r)
{
    struct epoll_event events[TURN_EVENTS_MAX];
    struct load *l = &r->load;
    int count = epoll_wait(l->epoll, events, TURN_EVENTS_MAX, TURN_MS_MAX);

    for (int i = 0; i < count; i++) {
        struct load_client *c = events[i].data.ptr;
        uint64_t ticks;

        if (c != NULL) {
            load_socket_serve(c);
        } else if (read(r->timer, &ticks, sizeof(ticks)) > 0) {
            l->publish_max += ticks;
        }
    }
    publish(r);
}

static void run_for(struct run *r, unsigned ms)
{
    uint64_t end_ns = load_socket_now_ns() + ms * MS;

    while (load_socket_now_ns() < end_ns) {
        turn(r);
    }
}

/* Runs until a counter reaches `wanted`. */
static void await(struct run *r,
                  const uint64_t *count,
                  uint64_t wanted,
                  const char *what)
{
    uint64_t progress_ns = load_socket_now_ns();

    while (*count < wanted) {
        uint64_t before = *count;

        turn(r);
        if (*count != before) {
            progress_ns = load_socket_now_ns();
        } else if (load_socket_now_ns() - progress_ns > r->patience_ns) {
            load_socket_fail("%" PRIu64 " of %" PRIu64 " %s are missing",
                             wanted - *count,
                             wanted,
                             what);
        }
    }
}

/* Client number n of these gets channel n modulo `channels`. */
static void add_clients(struct run *r,
                        enum load_role role,
                        unsigned count,
                        unsigned channels)
{
    struct load *l = &r->load;

    for (unsigned i = 0; i < count; i++) {
        unsigned index = r->client_count++;
        struct load_client *c = &r->clients[index];

        c->load = l;
        c->role = role;
        c->index = index;
        c->channel = i % channels;
        c->port = role == LOAD_PUBLISHER
                      ? option(r, "publish_port", 0)
                      : r->ports.values[(i + 1) % r->ports.count];
        load_socket_connect(c);
        if (index >= CONNECTING_MAX) {
            await(r, &l->ready, index + 1 - CONNECTING_MAX, "connections");
        }
    }
    await(r, &l->ready, r->client_count, "connections");
}

/* Redis and NATS confirm a subscription before other nodes know of it, and
 * nchan does not confirm it. */
static void probe(struct run *r)
{
    struct load *l = &r->load;
    uint64_t end_ns = load_socket_now_ns() + r->patience_ns;

    while (l->probed < l->subscribers) {
        if (load_socket_now_ns() > end_ns) {
            load_socket_fail("%" PRIu64 " subscribers receive nothing",
                             l->subscribers - l->probed);
        }
        load_traffic_probe(&r->clients[0]);
        await(r, &l->acknowledged, l->sent, "acknowledgements");
        run_for(r, TURN_MS_MAX);
    }
}

static void start_publishing(struct run *r)
{
    struct epoll_event event = {.events = EPOLLIN};
    struct itimerspec every = {0};
    unsigned rate = option(r, "rate", 0);
    uint64_t interval_ns = rate == 0 ? 0 : 1000 * MS / rate;

    r->load.publish_max = rate == 0 ? UINT64_MAX : r->load.sent + 1;
    every.it_interval.tv_sec = (time_t)(interval_ns / (1000 * MS));
    every.it_interval.tv_nsec = (long)(interval_ns % (1000 * MS));
    every.it_value = every.it_interval;
    r->timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
    check(timerfd_settime(r->timer, 0, &every, NULL) == 0);
    check(epoll_ctl(r->load.epoll, EPOLL_CTL_ADD, r->timer, &event) == 0);
    publish(r);
}

static void stop_publishing(struct run *r)
{
    struct load *l = &r->load;

    check(close(r->timer) == 0);
    l->publish_max = 0;
    await(r, &l->acknowledged, l->sent, "acknowledgements");
    await(r, &l->delivered, l->sequences[0] * l->listeners, "deliveries");
}

/* Both samples are taken with nothing in flight. Otherwise a window of events
 * to thousands of subscribers would be counted on one side only. */
static void measure_traffic(struct run *r,
                            const uint64_t *operations,
                            struct sample ret[2])
{
    struct load *l = &r->load;

    start_publishing(r);
    run_for(r, option(r, "warmup_ms", 200));
    stop_publishing(r);
    memset(&l->ack_ns, 0, sizeof(l->ack_ns));
    memset(&l->delivery_ns, 0, sizeof(l->delivery_ns));
    ret[0] = sample(r, *operations);
    start_publishing(r);
    run_for(r, option(r, "ms", 1000));
    stop_publishing(r);
    ret[1] = sample(r, *operations);
}

static void read_back(struct run *r, unsigned readers)
{
    struct load *l = &r->load;

    add_clients(r, LOAD_READER, readers, 1);
    await(r, &l->delivered, l->sequences[0] * readers, "stored events");
}

static void run_publish(struct run *r, struct sample ret[2])
{
    r->load.reads_back = true;
    add_clients(r, LOAD_PUBLISHER, r->load.publishers, r->load.channels);
    measure_traffic(r, &r->load.acknowledged, ret);
    read_back(r, 1);
}

static void run_fanout(struct run *r, struct sample ret[2])
{
    struct load *l = &r->load;

    check(l->publishers == 1 && l->channels == 1);
    add_clients(r, LOAD_PUBLISHER, 1, 1);
    add_clients(r, LOAD_SUBSCRIBER, l->subscribers, 1);
    probe(r);
    l->listeners = l->subscribers;
    measure_traffic(r, &l->delivered, ret);
}

static void run_replay(struct run *r, struct sample ret[2])
{
    struct load *l = &r->load;

    check(l->publishers == 1 && l->channels == 1);
    l->reads_back = true;
    add_clients(r, LOAD_PUBLISHER, 1, 1);
    l->publish_max = option(r, "events", 1000);
    await(r, &l->acknowledged, l->publish_max, "acknowledgements");
    run_for(r, option(r, "warmup_ms", 200));
    ret[0] = sample(r, 0);
    read_back(r, l->subscribers);
    ret[1] = sample(r, l->delivered);
}

/* A first connection makes the server set up what all of them share. Work that
 * the server defers counts if it falls into the pause. */
static void run_idle(struct run *r, struct sample ret[2])
{
    struct load *l = &r->load;
    uint64_t connected_ns;

    l->publishers = 0;
    add_clients(r, LOAD_SUBSCRIBER, 1, 1);
    ret[0] = sample(r, 0);
    add_clients(r, LOAD_SUBSCRIBER, l->subscribers, l->subscribers);
    connected_ns = load_socket_now_ns();
    run_for(r, option(r, "ms", 1000));
    ret[1] = sample(r, l->subscribers);
    ret[1].wall_ns = connected_ns;
}

static _Noreturn void run_crowd(const struct run *r)
{
    static struct crowd all;

    all.load = r->load;
    all.ports = r->ports.values;
    all.port_count = r->ports.count;
    all.first_user = option(r, "first_user", 0);
    all.rooms = option(r, "rooms", 3);
    all.room_size = option(r, "room_size", 10);
    all.presence = option(r, "presence", 0) != 0;
    all.watch = option(r, "watch", 0) != 0;
    all.cursors = option(r, "cursors", 0) != 0;
    all.readers = option(r, "readers", 0);
    all.filters = option(r, "filters", 0) != 0;
    load_crowd_run(&all);
}

static void configure(struct run *r)
{
    static const struct load_protocol *const protocols[] = {
        &load_appsync, &load_redis, &load_nats, &load_nchan, &load_centrifugo};
    struct load *l = &r->load;

    for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++) {
        if (strcmp(protocols[i]->name, text_option(r, "protocol")) == 0) {
            l->protocol = protocols[i];
        }
    }
    r->ports = list_option(r, "ports");
    r->pids = list_option(r, "pids");
    r->patience_ns = option(r, "patience_ms", 30000) * MS;
    l->key = text_option(r, "key");
    l->secret = text_option(r, "secret");
    l->event_bytes = option(r, "bytes", 128);
    l->publishers = option(r, "publishers", 1);
    l->subscribers = option(r, "subscribers", 1);
    l->channels = option(r, "channels", 1);
    l->window = option(r, "window", 1);
    l->websocket = option(r, "websocket", 0) != 0;
    l->tls = option(r, "tls", 0) != 0;
    l->resumable = option(r, "resumable", 0) != 0;
    l->replicated = r->ports.count > 1;
    if (l->protocol == NULL || r->ports.count == 0 || l->publishers == 0 ||
        l->subscribers == 0 || l->channels == 0 ||
        l->channels % l->publishers != 0 || l->window == 0 ||
        l->window > LOAD_WINDOW_MAX || l->event_bytes < BENCH_EVENT_BYTES_MIN ||
        l->event_bytes > BENCH_EVENT_BYTES_MAX) {
        load_socket_fail("invalid options; see tests/bench/load.c");
    }
    l->epoll = epoll_create1(0);
    l->mask_state = 1;
    l->sequences = alloc_zero(l->channels * sizeof(l->sequences[0]));
    r->clients = alloc_zero((l->publishers + l->subscribers + 1) *
                            sizeof(r->clients[0]));
    buffer_init(&l->message, LOAD_BUFFER_MAX);
    buffer_init(&l->event, LOAD_BUFFER_MAX);
    bench_event_blank(l->event_bytes,
                      l->protocol->escapes_events,
                      &l->event,
                      &l->event_digits);
}

static void report(const struct load *l, const struct sample s[2])
{
    double operations = (double)(s[1].operations - s[0].operations);
    double wall_ns = (double)(s[1].wall_ns - s[0].wall_ns);

    printf("{\"operations\":%.0f,\"rate\":%.1f,\"cpu_us\":%.4f,"
           "\"generator_cpu_us\":%.4f,\"bytes\":%.0f,"
           "\"ack_ms\":%.4f,\"ack_p99_ms\":%.4f,"
           "\"delivery_ms\":%.4f,\"delivery_p99_ms\":%.4f}\n",
           operations,
           operations / wall_ns * 1e9,
           (double)(s[1].cpu_ns - s[0].cpu_ns) / operations / 1e3,
           (double)(s[1].own_cpu_ns - s[0].own_cpu_ns) / operations / 1e3,
           ((double)s[1].memory - (double)s[0].memory) / operations,
           (double)histogram_quantile(&l->ack_ns, 0.5) / 1e6,
           (double)histogram_quantile(&l->ack_ns, 0.99) / 1e6,
           (double)histogram_quantile(&l->delivery_ns, 0.5) / 1e6,
           (double)histogram_quantile(&l->delivery_ns, 0.99) / 1e6);
}

int main(int argc, char **argv)
{
    static struct run r;
    struct sample samples[2];
    const char *mode;

    (void)argc;
    (void)signal(SIGPIPE, SIG_IGN);
    r.arguments = argv;
    configure(&r);
    mode = text_option(&r, "mode");
    if (strcmp(mode, "publish") == 0) {
        run_publish(&r, samples);
    } else if (strcmp(mode, "fanout") == 0) {
        run_fanout(&r, samples);
    } else if (strcmp(mode, "replay") == 0) {
        run_replay(&r, samples);
    } else if (strcmp(mode, "idle") == 0) {
        run_idle(&r, samples);
    } else if (strcmp(mode, "crowd") == 0) {
        run_crowd(&r);
    } else {
        load_socket_fail("unknown mode '%s'", mode);
    }
    report(&r.load, samples);
    return 0;
}
