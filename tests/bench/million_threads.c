/* SPDX-License-Identifier: Apache-2.0 */
/* Each thread of a node is a coroutine, and a turn lasts until it waits.
 *
 * The clock advances with the CPU time of the measured node, and jumps when all
 * threads wait. So other work on the machine causes no timeout. */
#include "tests/bench/million.h"

#include "base/check.h"
#include "base/larger.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#define THREADS_MAX 64
#define STACK_BYTES ((size_t)8 << 20)
#define NS_PER_S UINT64_C(1000000000)
#define PEER_TURN_NS 1000

/* Between two readings of the clock. Real threads run side by side, so a long
 * operation must not stall the others. It exceeds every time slice of a node.
 */
#define ADVANCE_NS_MAX (20 * MILLION_NS_PER_MS)

struct coroutine {
    struct million_thread thread;
    ucontext_t context;
    void *(*run)(void *);
    void *argument;
    int loop_fd; /* libuv's epoll instance; 0: none yet */
    bool done;

    /* What it waits for. */
    uint64_t until_ns;
    const void *object; /* a condition or a coroutine; NULL: its loop */
};

int million_threads_clock(clockid_t id, struct timespec *ret)
    MILLION_REPLACES(clock_gettime);
int million_threads_create(pthread_t *ret,
                           const pthread_attr_t *attributes,
                           void *(*run)(void *),
                           void *argument) MILLION_REPLACES(pthread_create);
int million_threads_name(pthread_t thread, const char *name)
    MILLION_REPLACES(pthread_setname_np);
int million_threads_join(pthread_t thread, void **ret)
    MILLION_REPLACES(pthread_join);
int million_threads_detach(pthread_t thread) MILLION_REPLACES(pthread_detach);
int million_threads_await(pthread_cond_t *condition,
                          pthread_mutex_t *mutex,
                          const struct timespec *until)
    MILLION_REPLACES(pthread_cond_timedwait);
int million_threads_signal(pthread_cond_t *condition)
    MILLION_REPLACES(pthread_cond_signal);
int million_threads_broadcast(pthread_cond_t *condition)
    MILLION_REPLACES(pthread_cond_broadcast);
int million_threads_epoll(int fd, struct epoll_event *ret, int max, int wait_ms)
    MILLION_REPLACES(epoll_wait);
int million_threads_epoll_masked(
    int fd, struct epoll_event *ret, int max, int wait_ms, const sigset_t *mask)
    MILLION_REPLACES(epoll_pwait);

struct million_thread *million_threads_current;

static struct coroutine all[THREADS_MAX];
static size_t all_count;
static ucontext_t scheduler;
static uint64_t clock_ns = 1000 * NS_PER_S;
static uint64_t clock_cpu_ns; /* the CPU time at its last reading */

static struct coroutine *current(void)
{
    check(million_threads_current != NULL);
    return list_entry(million_threads_current, struct coroutine, thread);
}

static uint64_t ns_of(const struct timespec *t)
{
    return (uint64_t)t->tv_sec * NS_PER_S + (uint64_t)t->tv_nsec;
}

static uint64_t system_ns(clockid_t id)
{
    struct timespec t;

    check(syscall(SYS_clock_gettime, id, &t) == 0);
    return ns_of(&t);
}

static void advance(void)
{
    uint64_t cpu_ns = system_ns(CLOCK_THREAD_CPUTIME_ID);

    clock_ns += smaller(cpu_ns - clock_cpu_ns, ADVANCE_NS_MAX);
    clock_cpu_ns = cpu_ns;
}

static uint64_t now_ns(void)
{
    const struct million_thread *t = million_threads_current;

    if (t != NULL && t->node->measured) {
        advance();
    }
    return clock_ns;
}

uint64_t million_threads_now_ms(void)
{
    return now_ns() / MILLION_NS_PER_MS;
}

int million_threads_clock(clockid_t id, struct timespec *ret)
{
    static uint64_t wall_offset_ns;
    uint64_t ns = now_ns();

    if (wall_offset_ns == 0) {
        wall_offset_ns = system_ns(CLOCK_REALTIME) / NS_PER_S * NS_PER_S -
                         ns / NS_PER_S * NS_PER_S + NS_PER_S;
    }
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE) {
        ns += wall_offset_ns;
    }
    *ret = (struct timespec){(time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S)};
    return 0;
}

static void await(const void *object, uint64_t until_ns)
{
    struct coroutine *c = current();

    c->object = object;
    c->until_ns = until_ns;
    check(swapcontext(&c->context, &scheduler) == 0);
}

static int wake(const void *object)
{
    for (size_t i = 0; i < all_count; i++) {
        if (all[i].object == object) {
            all[i].until_ns = 0;
        }
    }
    return 0;
}

static void enter(void)
{
    struct coroutine *c = current();

    (void)c->run(c->argument);
    c->done = true;
    (void)wake(c);
}

/* Lookups of names get threads too, whose places are used again. */
static size_t add(struct million_node *n, void *(*run)(void *), void *argument)
{
    size_t i = 0;
    void *stack;

    while (i < all_count && !(all[i].done && all[i].loop_fd == 0 &&
                              all[i].thread.role == MILLION_MAIN)) {
        i++;
    }
    check(i < THREADS_MAX);
    stack = i < all_count ? all[i].context.uc_stack.ss_sp
                          : mmap(NULL,
                                 STACK_BYTES,
                                 PROT_READ | PROT_WRITE,
                                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK,
                                 -1,
                                 0);
    all_count = larger(all_count, i + 1);
    all[i] = (struct coroutine){.thread = {.node = n, .role = MILLION_MAIN},
                                .context.uc_stack.ss_sp = stack,
                                .run = run,
                                .argument = argument};
    return i;
}

static void prepare(ucontext_t *context, void *stack)
{
    check(stack != MAP_FAILED && getcontext(context) == 0);
    context->uc_stack = (stack_t){.ss_sp = stack, .ss_size = STACK_BYTES};
    context->uc_link = &scheduler;
    makecontext(context, enter, 0);
}

static size_t start(struct million_node *n,
                    void *(*run)(void *),
                    void *argument)
{
    size_t i = add(n, run, argument);

    prepare(&all[i].context, all[i].context.uc_stack.ss_sp);
    return i;
}

void million_threads_start(struct million_node *n, void *(*run)(void *))
{
    (void)start(n, run, n);
}

int million_threads_create(pthread_t *ret,
                           const pthread_attr_t *attributes,
                           void *(*run)(void *),
                           void *argument)
{
    (void)attributes;
    *ret = start(current()->thread.node, run, argument);
    return 0;
}

int million_threads_name(pthread_t thread, const char *name)
{
    struct million_thread *t = &current()->thread;

    (void)thread;
    if (strcmp(name, "weir shard") == 0) {
        check(t->node->port_count < MILLION_SHARDS);
        t->role = MILLION_SHARD;
        t->port = &t->node->ports[t->node->port_count++];
        list_init(&t->port->backlog);
        list_init(&t->port->ready);
    } else {
        t->role = strcmp(name, "weir log") == 0 ? MILLION_LOG : MILLION_CLUSTER;
    }
    return 0;
}

int million_threads_join(pthread_t thread, void **ret)
{
    check(ret == NULL);
    while (!all[thread].done) {
        await(&all[thread], UINT64_MAX);
    }
    return 0;
}

/* All coroutines share one real thread, which can be detached only once. */
int million_threads_detach(pthread_t thread)
{
    (void)thread;
    return 0;
}

int million_threads_await(pthread_cond_t *condition,
                          pthread_mutex_t *mutex,
                          const struct timespec *until)
{
    pthread_mutex_unlock(mutex);
    await(condition, ns_of(until));
    pthread_mutex_lock(mutex);
    return current()->until_ns == 0 ? 0 : ETIMEDOUT;
}

int million_threads_signal(pthread_cond_t *condition)
{
    return wake(condition);
}

int million_threads_broadcast(pthread_cond_t *condition)
{
    return wake(condition);
}

/* A thread waits in its loop before it reads any other epoll instance. */
int million_threads_epoll(int fd, struct epoll_event *ret, int max, int wait_ms)
{
    struct coroutine *c = current();
    struct million_port *port = c->thread.port;
    int count = 0;
    long real;

    if (c->loop_fd == 0) {
        c->loop_fd = fd;
    }
    if (fd == c->loop_fd) {
        await(NULL,
              wait_ms < 0 ? UINT64_MAX
                          : now_ns() + (uint64_t)wait_ms * MILLION_NS_PER_MS);
        count = port != NULL ? million_sockets_loop_events(port, ret) : 0;
    } else if (port != NULL) {
        return million_sockets_poll(port, ret, max);
    }
    real = syscall(SYS_epoll_pwait, fd, ret + count, max - count, 0, NULL, 0);
    return real > 0 ? count + (int)real : count;
}

int million_threads_epoll_masked(
    int fd, struct epoll_event *ret, int max, int wait_ms, const sigset_t *mask)
{
    (void)mask;
    return million_threads_epoll(fd, ret, max, wait_ms);
}

/* The times are for `perf record -k mono` and `perf report --time`. */
static void trace(const struct million_thread *t, uint64_t ns, uint64_t from_ns)
{
    const char *limit_ms = getenv("MILLION_TRACE_MS");

    if (limit_ms != NULL &&
        ns >= strtoull(limit_ms, NULL, 10) * MILLION_NS_PER_MS) {
        fprintf(stderr,
                "turn role=%d ms=%.1f time=%.6f,%.6f\n",
                (int)t->role,
                (double)ns / 1e6,
                (double)from_ns / 1e9,
                (double)system_ns(CLOCK_MONOTONIC) / 1e9);
    }
}

static void resume(struct coroutine *c)
{
    million_threads_current = &c->thread;
    check(swapcontext(&scheduler, &c->context) == 0);
    million_threads_current = NULL;
}

/* Once its shards have ended, a node has no request that could wait for its
 * main thread. That thread then saves the node's files and frees its memory. */
static bool is_awaited(const struct million_thread *t)
{
    for (size_t i = 0; t->role == MILLION_MAIN && i < all_count; i++) {
        if (all[i].thread.node == t->node &&
            all[i].thread.role == MILLION_SHARD && !all[i].done) {
            return true;
        }
    }
    return t->role != MILLION_MAIN;
}

static void measure_turn(struct coroutine *c)
{
    uint64_t from_ns = system_ns(CLOCK_MONOTONIC);
    uint64_t from_cpu_ns = system_ns(CLOCK_THREAD_CPUTIME_ID);
    bool awaited = is_awaited(&c->thread);
    struct million_cost *cost;
    uint64_t ns;

    clock_cpu_ns = from_cpu_ns;
    resume(c);
    advance();
    ns = clock_cpu_ns - from_cpu_ns;
    if (awaited) {
        cost = &c->thread.node->costs[c->thread.role];
        cost->cpu_ns += ns;
        cost->longest_ns = larger(cost->longest_ns, ns);
        trace(&c->thread, ns, from_ns);
    }
}

static bool lives(const struct coroutine *c)
{
    return !c->done && !c->thread.node->ended;
}

static bool has_work(const struct coroutine *c, const struct pollfd *loop)
{
    struct epoll_event events[2];

    return lives(c) &&
           (c->until_ns <= clock_ns || loop->revents != 0 ||
            (c->object == NULL && c->thread.port != NULL &&
             million_sockets_loop_events(c->thread.port, events) > 0));
}

/* The kernel's timers follow the real clock, so a link may need real time. */
static void jump(uint64_t until_ns)
{
    if (million_sockets_links_wait()) {
        (void)usleep(1000);
        until_ns = smaller(until_ns, clock_ns + MILLION_NS_PER_MS);
    }
    clock_ns = larger(clock_ns, until_ns);
}

void million_threads_run(uint64_t wait_ms)
{
    struct pollfd loops[THREADS_MAX];
    uint64_t until_ns = clock_ns + wait_ms * MILLION_NS_PER_MS;
    size_t count = all_count;
    bool busy = million_sockets_deliver();

    for (size_t i = 0; i < count; i++) {
        const struct coroutine *c = &all[i];
        bool polls = lives(c) && c->object == NULL && c->loop_fd != 0;

        loops[i] = (struct pollfd){polls ? c->loop_fd : -1, POLLIN, 0};
    }
    check(poll(loops, count, 0) >= 0 || errno == EINTR);
    for (size_t i = 0; i < count; i++) {
        struct coroutine *c = &all[i];

        if (!has_work(c, &loops[i])) {
            until_ns = lives(c) ? smaller(until_ns, c->until_ns) : until_ns;
            continue;
        }
        busy = true;
        if (c->thread.node->measured) {
            measure_turn(c);
        } else {
            resume(c);
            clock_ns += PEER_TURN_NS;
        }
    }
    if (!busy) {
        jump(until_ns);
    }
}
