/* SPDX-License-Identifier: Apache-2.0 */
/* libuv has no place for a loop's poller, so a list of the process finds it. */
#include "src/io/net/poller.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/step.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

/* A turn can end after each batch. The kernel then reports the others first. */
#define EVENTS_PER_BATCH 64
#define BATCHES_PER_TURN 16

/* A read stops before the end of the input, and before urgent data. */
#define READ_STOPS (EPOLLRDHUP | EPOLLPRI)

struct poller {
    struct list node; /* in `pollers` */
    uv_loop_t *loop;
    const struct poller_calls *calls;
    uv_poll_t poll;
    uv_idle_t reaper; /* never started: closing it schedules reap() */
    struct poller_entry *closed;
    size_t holds;   /* one for each entry, and those of poller_hold() */
    size_t waiting; /* entries that wait for something */
    int fd;
    bool has_more; /* its last batch was full */
};

static pthread_mutex_t pollers_lock = PTHREAD_MUTEX_INITIALIZER;
static struct list pollers = {&pollers, &pollers};

static unsigned events_of(const struct poller_entry *e, uint32_t reported)
{
    if (e->events == 0) {
        return 0; /* stopped or closed earlier in this turn */
    }
    if ((reported & EPOLLERR) != 0) {
        return POLLER_ERROR;
    }
    if ((reported & EPOLLHUP) != 0) {
        return e->events;
    }
    return e->events & (((reported & EPOLLIN) != 0 ? POLLER_READ : 0U) |
                        ((reported & EPOLLOUT) != 0 ? POLLER_WRITE : 0U) |
                        ((reported & READ_STOPS) != 0 ? POLLER_EDGE : 0U));
}

static bool is_late(const uv_loop_t *loop)
{
    return uv_hrtime() / 1000000 - uv_now(loop) >= STEP_INPUT_MS;
}

bool poller_is_behind(const struct poller_entry *e)
{
    return e->poller->has_more || is_late(e->poller->loop);
}

/* True: more entries may be ready. */
static bool serve_batch(struct poller *p)
{
    struct epoll_event ready[EVENTS_PER_BATCH];
    int count = epoll_wait(p->fd, ready, EVENTS_PER_BATCH, 0);

    check(count >= 0 || errno == EINTR);
    p->has_more = count == EVENTS_PER_BATCH;
    for (int i = 0; i < count; i++) {
        struct poller_entry *e = ready[i].data.ptr;
        unsigned occurred = events_of(e, ready[i].events);

        if (occurred != 0) {
            p->calls->ready(e, occurred);
        }
    }
    return p->has_more;
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    int batches = 0;

    (void)events;
    check(status == 0);
    while (serve_batch(poll->data) && ++batches < BATCHES_PER_TURN &&
           !is_late(poll->loop)) {
    }
}

static struct poller *find(const uv_loop_t *loop)
{
    struct poller *found = NULL;

    pthread_mutex_lock(&pollers_lock);
    list_each(node, &pollers)
    {
        struct poller *p = list_entry(node, struct poller, node);

        found = p->loop == loop ? p : found;
    }
    pthread_mutex_unlock(&pollers_lock);
    return found;
}

static struct poller *create(uv_loop_t *loop)
{
    int fd = epoll_create1(EPOLL_CLOEXEC);
    struct poller *p;
    int rc;

    if (fd < 0) {
        return NULL;
    }
    p = alloc_zero(sizeof(*p));
    rc = uv_poll_init(loop, &p->poll, fd);
    if (rc != 0) {
        free(p);
        close(fd);
        errno = -rc;
        return NULL;
    }
    p->loop = loop;
    p->fd = fd;
    p->poll.data = p;
    check(uv_poll_start(&p->poll, UV_READABLE, on_poll) == 0);
    uv_unref((uv_handle_t *)&p->poll);
    pthread_mutex_lock(&pollers_lock);
    list_push_back(&pollers, &p->node);
    pthread_mutex_unlock(&pollers_lock);
    return p;
}

struct poller *poller_hold(uv_loop_t *loop)
{
    struct poller *p = find(loop);

    if (p == NULL) {
        p = create(loop);
    }
    if (p != NULL) {
        p->holds++;
    }
    return p;
}

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void poller_release(struct poller *p)
{
    check(p->holds > 0);
    if (--p->holds > 0) {
        return;
    }
    pthread_mutex_lock(&pollers_lock);
    list_remove(&p->node);
    pthread_mutex_unlock(&pollers_lock);
    uv_close((uv_handle_t *)&p->poll, on_poll_closed);
    close(p->fd);
}

int poller_wait_for(struct poller_entry *e, unsigned events)
{
    struct poller *p = e->poller;
    struct epoll_event wanted = {.data.ptr = e};
    int operation = EPOLL_CTL_MOD;

    if (events == e->events) {
        return 0;
    }
    /* The kernel reports errors even to an entry that asks for nothing. */
    if (events == 0) {
        operation = EPOLL_CTL_DEL;
    } else if (e->events == 0) {
        operation = EPOLL_CTL_ADD;
    }
    wanted.events = ((events & POLLER_READ) != 0 ? EPOLLIN : 0U) |
                    ((events & POLLER_WRITE) != 0 ? EPOLLOUT : 0U) |
                    ((events & POLLER_EDGE) != 0 ? EPOLLET | READ_STOPS : 0U);
    if (epoll_ctl(p->fd, operation, e->fd, &wanted) != 0) {
        return errno;
    }
    e->events = (uint8_t)events;
    if (operation == EPOLL_CTL_ADD && p->waiting++ == 0) {
        uv_ref((uv_handle_t *)&p->poll);
    } else if (operation == EPOLL_CTL_DEL && --p->waiting == 0) {
        uv_unref((uv_handle_t *)&p->poll);
    }
    return 0;
}

int poller_open(struct poller_entry *e,
                uv_loop_t *loop,
                int fd,
                unsigned events,
                const struct poller_calls *calls)
{
    int error;

    *e = (struct poller_entry){.poller = poller_hold(loop), .fd = fd};
    if (e->poller == NULL) {
        return errno;
    }
    check(e->poller->calls == NULL || e->poller->calls == calls);
    e->poller->calls = calls;
    error = poller_wait_for(e, events);
    if (error != 0) {
        poller_release(e->poller);
    }
    return error;
}

static void reap(uv_handle_t *handle)
{
    struct poller *p = handle->data;
    struct poller_entry *next = p->closed;

    p->closed = NULL;
    while (next != NULL) {
        struct poller_entry *e = next;

        next = e->next_closed;
        p->calls->closed(e);
        poller_release(p);
    }
}

void poller_close(struct poller_entry *e)
{
    struct poller *p = e->poller;

    /* close() alone would not remove it while a forked child has a copy. */
    check(poller_wait_for(e, 0) == 0);
    close(e->fd);
    if (p->closed == NULL) {
        check(uv_idle_init(p->loop, &p->reaper) == 0);
        p->reaper.data = p;
        uv_close((uv_handle_t *)&p->reaper, reap);
    }
    e->next_closed = p->closed;
    p->closed = e;
}

uv_loop_t *poller_loop(const struct poller_entry *e)
{
    return e->poller->loop;
}
