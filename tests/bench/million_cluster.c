/* SPDX-License-Identifier: Apache-2.0 */
/* million_cluster USERS [tenth|sockets], in a directory that
 * tests/bench/million has prepared.
 *
 * Each of five nodes has that many users. Those of the first node are clients,
 * and so are a quarter of the second's, who later move to the first. The rates
 * of each step grow with the users, as far as the node keeps up.
 *
 *     tenth    users come and go as fast as with ten times as many. At a lower
 *              rate, fewer share a turn, and each costs up to twice as much
 *     sockets  only the steps that real nodes can take too */
#include "tests/bench/million.h"

#include "base/check.h"
#include "base/splitmix.h"

#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define JOIN_MS (20000 / haste)
#define JOINING_MAX 2000 /* users at once, except in the storm */
#define STORM_MS (1000 / haste)
#define TRAFFIC_MS 10000
#define BROADCASTS 20   /* enough for the kernel's coarse count of user time */
#define SETTLE_MS 10000 /* for the work that nodes defer */
#define IDLE_MS 60000
#define EXPIRY_MS (2 * MILLION_RESUME_MS + IDLE_MS)
#define STALL_MS 300000
#define RENEW_MS 10000

/* Each second, one in so many of the cluster's users causes an event. */
#define USERS_PER_EVENT 500

enum { MEASURED, DOOMED, PUBLISHING, NEWCOMER = MILLION_NODES };

static struct million_node nodes[MILLION_NODES + 1];
static struct million_requests publishers[2];
static struct million_requests admin;
static const struct million_counts *const counts = &million_users_counts;
static const char *step_name = "start";
static unsigned haste = 1;
static unsigned own;    /* users of each node */
static unsigned moving; /* the clients of the doomed node */

void million_cluster_fail(const char *format, ...)
{
    va_list arguments;

    fprintf(stderr, "million: %s: ", step_name);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fprintf(stderr, "\n");
    _exit(1);
}

static void run_once(uint64_t wait_ms)
{
    static uint64_t renew_ms;

    if (million_threads_now_ms() >= renew_ms) {
        renew_ms = million_threads_now_ms() + RENEW_MS;
        for (unsigned i = DOOMED; i <= NEWCOMER; i++) {
            if (nodes[i].ready && !nodes[i].ended) {
                million_remote_renew(&nodes[i]);
            }
        }
    }
    million_threads_run(wait_ms);
}

static void run_for(uint64_t ms)
{
    uint64_t until_ms = million_threads_now_ms() + ms;

    while (million_threads_now_ms() < until_ms) {
        run_once(until_ms - million_threads_now_ms());
    }
}

static void run_until(bool (*is_done)(void))
{
    uint64_t until_ms = million_threads_now_ms() + STALL_MS;

    while (!is_done()) {
        if (million_threads_now_ms() > until_ms) {
            million_cluster_fail(
                "it stalls with %llu users offline and %llu "
                "deliveries missing",
                (unsigned long long)(counts->connected - counts->online),
                (unsigned long long)(counts->due - counts->delivered));
        }
        run_once(1);
    }
}

static bool is_served(void)
{
    return counts->online == counts->connected &&
           counts->delivered == counts->due && admin.awaited == 0 &&
           publishers[0].awaited == 0 && publishers[1].awaited == 0;
}

static void settle(void)
{
    run_until(is_served);
    run_for(SETTLE_MS);
}

/* Calls `act` for each number below `count`, at an even rate. */
static void spread(unsigned count, uint64_t ms, void (*act)(unsigned number))
{
    uint64_t from_ms = million_threads_now_ms();

    for (unsigned i = 0; i < count; i++) {
        while (million_threads_now_ms() < from_ms + i * ms / count) {
            run_once(1);
        }
        act(i);
    }
}

static void publish_any(unsigned number)
{
    static uint64_t random = 3;

    million_users_publish(
        (unsigned)splitmix_below(&random, (uint64_t)own * MILLION_NODES),
        number % MILLION_NEWS,
        publishers);
}

static void add_remote(unsigned number)
{
    if (number < moving) {
        million_users_connect(own + number, &nodes[DOOMED]);
    }
    for (unsigned i = number < moving ? DOOMED + 1 : DOOMED; i < MILLION_NODES;
         i++) {
        million_remote_add(&nodes[i], i * own + number);
    }
}

static void peers_fill(void)
{
    spread(own, JOIN_MS, add_remote);
    settle();
}

static void connect_own(unsigned number)
{
    million_users_connect(number, &nodes[MEASURED]);
}

static bool has_room(void)
{
    return counts->connected - counts->online < JOINING_MAX;
}

static void join_own(unsigned number)
{
    run_until(has_room);
    connect_own(number);
}

static void join(void)
{
    uint64_t members = counts->members;

    spread(own, JOIN_MS, join_own);
    settle();
    if (counts->members - members < (uint64_t)own * (MILLION_ROOM_SIZE - 1)) {
        million_cluster_fail("the rooms lack the members of other nodes");
    }
}

static void idle(void)
{
    run_for(IDLE_MS);
}

static void short_idle(void)
{
    run_for(IDLE_MS / 4);
}

static void broadcast(void)
{
    million_users_publish(0, MILLION_NEWS, publishers);
    settle();
}

static void publish_news(unsigned number)
{
    (void)number;
    million_users_publish(0, MILLION_NEWS, publishers);
    run_until(is_served);
}

static void broadcasts(void)
{
    spread(BROADCASTS, TRAFFIC_MS, publish_news);
    settle();
}

static void traffic(void)
{
    spread(own * MILLION_NODES / USERS_PER_EVENT * (TRAFFIC_MS / 1000),
           TRAFFIC_MS,
           publish_any);
    settle();
}

static void move_user(unsigned number)
{
    connect_own(own + number);
    if (number % (USERS_PER_EVENT / MILLION_NODES / 4) == 0) {
        publish_any(number);
    }
}

/* Every user who moves has a broadcast to resume. */
static void storm(void)
{
    for (unsigned i = 0; i < moving; i++) {
        million_users_expect_close(own + i);
    }
    million_nodes_kill(&nodes[DOOMED]);
    run_once(1);
    million_users_publish(0, MILLION_NEWS, publishers);
    spread(moving, STORM_MS, move_user);
    settle();
    run_for(IDLE_MS);
}

static void add_to_newcomer(unsigned number)
{
    million_remote_add(&nodes[NEWCOMER], own + number);
}

static void node_joins(void)
{
    million_nodes_start(&nodes[NEWCOMER], &nodes[MEASURED]);
    spread(own, JOIN_MS, add_to_newcomer);
    run_for(IDLE_MS);
}

/* The response must contain `text`. */
static void ask(const char *target, const char *body, const char *text)
{
    million_requests_send(&admin, target, body);
    run_until(is_served);
    if (!bytes_contain_text(buffer_view(&admin.body), text)) {
        million_cluster_fail("the response to %s lacks %s: %.*s",
                             target,
                             text,
                             (int)admin.body.len,
                             (const char *)admin.body.data);
    }
}

static void status(void)
{
    ask("/cluster", NULL, "alive");
    ask("/cluster/stats", NULL, "\"missing\"");
    ask("/metrics", NULL, "\nweir_resume_unprotected 0\n");
    ask("/metrics", NULL, "\nweir_resumes_lost_total 0\n");
}

static void list_connections(void)
{
    ask("/connections", NULL, "user-");
    ask("/connections?user=user-0000001", NULL, "user-0000001");
    ask("/connections?channel=/news/0000000", NULL, "user-");
}

static void list_channels(void)
{
    ask("/channels", NULL, "/chat/");
    ask("/channels?order=rate", NULL, "\"items\"");
    ask("/channels?channel=/users/*", NULL, "/inbox");
}

static void explain(void)
{
    ask("/explain?channel=/news/0000000", NULL, "/news/");
    ask("/explain?user=user-0000001", NULL, "/news/");
}

static uint64_t calls_due;

static bool is_rechecked(void)
{
    return million_backend_calls >= calls_due;
}

static void recheck(void)
{
    calls_due = million_backend_calls + counts->online;
    ask("/event/recheck", "{\"channel\":\"/news/*\"}", "\"responded\"");
    million_users_publish(0, MILLION_NEWS, publishers);
    run_until(is_rechecked);
    settle();
}

static bool is_revoked(void)
{
    return counts->connected < own + moving;
}

static void revocation(void)
{
    char body[48];

    snprintf(body, sizeof(body), "{\"id\":\"user-%07u\"}", own);
    million_users_expect_close(own);
    ask("/revocations", body, "user-");
    run_until(is_revoked);
    million_users_leave(own);
    settle();
}

static void reload(void)
{
    check(rename("next.conf", "weir.conf") == 0);
    million_nodes_signal(&nodes[MEASURED], SIGHUP);
    settle();
    ask("/event", "{\"channel\":\"/added/a\",\"events\":[\"1\"]}", "\"index\"");
}

static void leave(void)
{
    spread(own + moving, JOIN_MS, million_users_leave);
    run_for(EXPIRY_MS);
}

static bool has_ended(void)
{
    return nodes[MEASURED].ended && counts->connected == 0;
}

static void drain(void)
{
    for (unsigned i = 0; i < own; i++) {
        million_users_expect_close(i);
    }
    million_nodes_signal(&nodes[MEASURED], SIGTERM);
    run_until(has_ended);
}

struct step {
    const char *name;
    void (*run)(void);
};

static const struct step all_steps[] = {
    {"empty", idle},
    {"peers fill", peers_fill},
    {"join", join},
    {"idle", idle},
    {"broadcast", broadcast},
    {"traffic", traffic},
    {"node dies", storm},
    {"node joins", node_joins},
    {"status", status},
    {"connections", list_connections},
    {"channels", list_channels},
    {"explain", explain},
    {"recheck", recheck},
    {"revocation", revocation},
    {"reload", reload},
    {"leave", leave},
    {"join again", join},
    {"drain", drain},
    {NULL, NULL},
};

static const struct step socket_steps[] = {
    {"empty", short_idle},
    {"peers fill", peers_fill},
    {"join", join},
    {"idle", short_idle},
    {"broadcasts", broadcasts},
    {"traffic", traffic},
    {NULL, NULL},
};

static void report(const struct million_node *n, uint64_t ms)
{
    static const char *const roles[] = {"shard", "log", "cluster", "main"};

    printf("{\"step\":\"%s\",\"ms\":%llu,\"heap_bytes\":%lld,"
           "\"delivered\":%llu,\"threads\":{",
           step_name,
           (unsigned long long)ms,
           (long long)n->heap_bytes,
           (unsigned long long)counts->delivered);
    for (size_t i = 0; i < MILLION_ROLES; i++) {
        printf("%s\"%s\":{\"cpu_ns\":%llu,\"longest_ns\":%llu}",
               i > 0 ? "," : "",
               roles[i],
               (unsigned long long)n->costs[i].cpu_ns,
               (unsigned long long)n->costs[i].longest_ns);
    }
    printf("}}\n");
    fflush(stdout);
    (void)getchar(); /* the script may have to read a real node's figures */
}

/* Positions list every origin that has events, so each node gets one. */
static void start_cluster(const char *key)
{
    for (unsigned i = 0; i <= NEWCOMER; i++) {
        nodes[i] = (struct million_node){.index = i, .measured = i == MEASURED};
    }
    for (unsigned i = 0; i < MILLION_NODES; i++) {
        million_nodes_start(&nodes[i], i > 0 ? &nodes[MEASURED] : NULL);
    }
    run_for(SETTLE_MS);
    for (unsigned i = 0; i < MILLION_NODES; i++) {
        million_requests_init(&admin, &nodes[i], key);
        ask("/event", "{\"channel\":\"/rooms/a\",\"events\":[\"1\"]}", "index");
        million_sockets_close(&admin.client);
    }
    million_requests_init(&admin, &nodes[MEASURED], key);
    million_requests_init(&publishers[0], &nodes[MEASURED], key);
    million_requests_init(&publishers[1], &nodes[PUBLISHING], key);
}

int main(int argc, char **argv)
{
    struct million_node *measured = &nodes[MEASURED];
    const char *mode = argc > 2 ? argv[2] : "";
    const struct step *steps =
        strcmp(mode, "sockets") == 0 ? socket_steps : all_steps;
    const char *key = getenv("WEIR_API_KEY");

    check(argc >= 2 && key != NULL && sodium_init() >= 0);
    own = (unsigned)strtoul(argv[1], NULL, 10);
    moving = own / 4;
    haste = strcmp(mode, "tenth") == 0 ? 10 : 1;
    million_users_init(own * MILLION_NODES);
    start_cluster(key);
    report(measured, 0);
    for (size_t i = 0; steps[i].name != NULL; i++) {
        uint64_t from_ms = million_threads_now_ms();

        step_name = steps[i].name;
        memset(measured->costs, 0, sizeof(measured->costs));
        steps[i].run();
        report(measured, million_threads_now_ms() - from_ms);
    }
    _exit(0); /* the peers still run */
}
