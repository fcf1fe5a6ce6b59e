/* SPDX-License-Identifier: Apache-2.0 */
/* A pool's sockets are in an epoll of their own, which the loop watches.
 * libcurl releases a socket after every request and soon asks for it again, so
 * a connection stays in the epoll until it closes or has an event while idle.
 * Other descriptors, such as the resolver's, close without notice and must
 * leave at once. */
#include "src/io/backend/backend_pool.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/texts.h"
#include "src/node/common/backend.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#define EVENTS_MAX 256
#define CONNECTIONS_KEPT_MAX 1024L
#define SWEEP_MS 1000

/* A new pool reads the CA certificates again, which takes tens of milliseconds.
 * A server that hangs may not cause that more often than this. */
#define SEPARATE_AGE_MS_MIN 500

/* An origin returns to the shared pool after this much idle time. Its dead
 * connection there has then been idle for too long to be reused. */
#define SEPARATE_IDLE_MS_MAX ((uint64_t)2 * BACKEND_TIMEOUT_MS_MAX)

/* From libcurl 8.20 a multi handle waits for its name lookups unless this
 * option is set. Older versions reject it. It is given by number because the
 * library may be newer than the headers. */
#define MULTI_QUICK_EXIT ((CURLMoption)21)

struct backend_pool {
    struct list node;
    struct backend_pools *all;
    char *origin; /* NULL: it is or was the shared pool */
    size_t request_count;
    uint64_t created_ms;
    uint64_t used_ms;
    CURLM *multi;
    int epoll_fd;
    uv_poll_t poll;
    uv_timer_t timer;
};

struct backend_pool_socket {
    bool connection; /* it ends in on_close() */
    bool idle;       /* libcurl has released it */
    uint32_t events; /* with which it is in the epoll; 0: it is not there */
    int epoll_fd;
};

static struct backend_pool_socket *socket_at(struct backend_pools *all, int fd)
{
    size_t count = all->socket_count;

    if ((size_t)fd >= count) {
        all->socket_count = 2 * (size_t)fd + 1;
        all->sockets = alloc_array_resize(
            all->sockets, all->socket_count, sizeof(*all->sockets));
        memset(all->sockets + count,
               0,
               (all->socket_count - count) * sizeof(*all->sockets));
    }
    return &all->sockets[fd];
}

static void unwatch(struct backend_pool_socket *s, int fd)
{
    if (s->events != 0) {
        (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
        s->events = 0;
    }
}

/* Only a connection that has carried a response is sure to end in on_close():
 * libcurl 7.88 closes an abandoned attempt to connect without the callback. */
static void note_connection(struct backend_pools *all, const CURLMsg *done)
{
    CURL *easy = done->easy_handle;
    curl_socket_t fd = CURL_SOCKET_BAD;
    long opened = 0;

    (void)curl_easy_getinfo(easy, CURLINFO_NUM_CONNECTS, &opened);
    if (opened > 0 && done->data.result == CURLE_OK) {
        (void)curl_easy_getinfo(easy, CURLINFO_ACTIVESOCKET, &fd);
    }
    if (fd != CURL_SOCKET_BAD) {
        socket_at(all, fd)->connection = true;
    }
}

static int on_close(void *context, curl_socket_t fd)
{
    struct backend_pool_socket *s = socket_at(context, fd);

    unwatch(s, fd);
    s->connection = false;
    return close(fd);
}

static void act(struct backend_pool *pool, curl_socket_t fd, int events)
{
    const CURLMsg *message;
    int count;

    (void)curl_multi_socket_action(pool->multi, fd, events, &count);
    while ((message = curl_multi_info_read(pool->multi, &count)) != NULL) {
        note_connection(pool->all, message);
        pool->all->done(message->easy_handle, message->data.result);
    }
}

static void on_ready(uv_poll_t *poll, int status, int readable)
{
    struct backend_pool *pool = poll->data;
    struct epoll_event ready[EVENTS_MAX];
    int count = epoll_wait(pool->epoll_fd, ready, EVENTS_MAX, 0);

    (void)status;
    (void)readable;
    for (int i = 0; i < count; i++) {
        uint32_t events = ready[i].events;
        int fd = ready[i].data.fd;
        struct backend_pool_socket *s = socket_at(pool->all, fd);

        if (s->idle) {
            unwatch(s, fd);
            continue;
        }
        act(pool,
            fd,
            (events & EPOLLOUT ? CURL_CSELECT_OUT : 0) |
                (events & ~EPOLLOUT ? CURL_CSELECT_IN : 0));
    }
}

/* What cannot be watched ends with its time. */
static int on_socket(
    CURL *easy, curl_socket_t fd, int what, void *context, void *own)
{
    const struct backend_pool *pool = context;
    struct backend_pool_socket *s = socket_at(pool->all, fd);
    struct epoll_event event = {.events = EPOLLERR |
                                          (what & CURL_POLL_IN ? EPOLLIN : 0) |
                                          (what & CURL_POLL_OUT ? EPOLLOUT : 0),
                                .data.fd = fd};

    (void)easy;
    (void)own;
    s->idle = what == CURL_POLL_REMOVE;
    if (s->idle) {
        if (!s->connection) {
            unwatch(s, fd);
        }
    } else if ((!s->connection || s->events != event.events) &&
               (epoll_ctl(pool->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0 ||
                epoll_ctl(pool->epoll_fd, EPOLL_CTL_MOD, fd, &event) == 0)) {
        s->events = event.events;
        s->epoll_fd = pool->epoll_fd;
    }
    return 0;
}

static int on_timeout_change(CURLM *multi, long ms, void *context);

/* The loop's clock is coarser than libcurl's, which does not say again what it
 * has said: a timer that came early would be the last. */
static void on_timer(uv_timer_t *timer)
{
    struct backend_pool *pool = timer->data;
    long ms = -1;

    act(pool, CURL_SOCKET_TIMEOUT, 0);
    (void)curl_multi_timeout(pool->multi, &ms);
    (void)on_timeout_change(pool->multi, ms == 0 ? 1 : ms, pool);
}

static int on_timeout_change(CURLM *multi, long ms, void *context)
{
    struct backend_pool *pool = context;

    (void)multi;
    if (ms < 0) {
        (void)uv_timer_stop(&pool->timer);
    } else {
        (void)uv_timer_start(&pool->timer, on_timer, (uint64_t)ms, 0);
    }
    return 0;
}

static uint64_t now_ms(const struct backend_pools *all)
{
    return uv_now(all->sweep.loop);
}

static struct backend_pool *pool_at(struct list *node)
{
    return list_entry(node, struct backend_pool, node);
}

/* NULL: the process is out of descriptors. */
static struct backend_pool *new_pool(struct backend_pools *all)
{
    int epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    CURLM *multi = epoll_fd >= 0 ? curl_multi_init() : NULL;
    struct backend_pool *pool;

    if (multi == NULL) {
        if (epoll_fd >= 0) {
            close(epoll_fd);
        }
        return NULL;
    }
    pool = alloc_zero(sizeof(*pool));
    list_init(&pool->node);
    pool->all = all;
    pool->created_ms = pool->used_ms = now_ms(all);
    pool->multi = multi;
    pool->epoll_fd = epoll_fd;
    check(uv_timer_init(all->sweep.loop, &pool->timer) == 0);
    check(uv_poll_init(all->sweep.loop, &pool->poll, epoll_fd) == 0);
    pool->timer.data = pool->poll.data = pool;
    check(uv_poll_start(&pool->poll, UV_READABLE, on_ready) == 0);
    curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, pool);
    curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, on_timeout_change);
    curl_multi_setopt(multi, CURLMOPT_TIMERDATA, pool);
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, CONNECTIONS_KEPT_MAX);
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange) */
    curl_multi_setopt(multi, MULTI_QUICK_EXIT, 1L);
    return pool;
}

static void on_timer_closed(uv_handle_t *timer)
{
    struct backend_pool *pool = timer->data;

    free(pool->origin);
    free(pool);
}

static void on_poll_closed(uv_handle_t *poll)
{
    struct backend_pool *pool = poll->data;

    uv_close((uv_handle_t *)&pool->timer, on_timer_closed);
}

static void close_pool(struct backend_pool *pool)
{
    list_remove(&pool->node);
    curl_multi_cleanup(pool->multi);
    (void)uv_timer_stop(&pool->timer);
    uv_close((uv_handle_t *)&pool->poll, on_poll_closed);
    close(pool->epoll_fd);
}

/* A pool cannot be closed when its last request ends: act() is still in it. */
static void on_sweep(uv_timer_t *timer)
{
    struct backend_pools *all = timer->data;

    list_each_safe(node, &all->separate)
    {
        if (pool_at(node)->request_count == 0 &&
            now_ms(all) - pool_at(node)->used_ms >= SEPARATE_IDLE_MS_MAX) {
            close_pool(pool_at(node));
        }
    }
    list_each_safe(node, &all->retired)
    {
        if (pool_at(node)->request_count == 0) {
            close_pool(pool_at(node));
        }
    }
    if (list_empty(&all->separate) && list_empty(&all->retired)) {
        (void)uv_timer_stop(timer);
    }
}

static void move_to(struct list *list, struct backend_pool *pool)
{
    struct backend_pools *all = pool->all;

    list_remove(&pool->node);
    list_push_back(list, &pool->node);
    (void)uv_timer_start(&all->sweep, on_sweep, 0, SWEEP_MS);
}

void backend_pool_init_all(struct backend_pools *all,
                           uv_loop_t *uv,
                           backend_pool_done *done)
{
    *all = (struct backend_pools){.done = done};
    check(uv_timer_init(uv, &all->sweep) == 0);
    all->sweep.data = all;
    list_init(&all->separate);
    list_init(&all->retired);
}

void backend_pool_retire_all(struct backend_pools *all)
{
    list_each_safe(node, &all->separate)
    {
        move_to(&all->retired, pool_at(node));
    }
    if (all->shared != NULL) {
        move_to(&all->retired, all->shared);
        all->shared = NULL;
    }
}

void backend_pool_close_all(struct backend_pools *all)
{
    backend_pool_retire_all(all);
    on_sweep(&all->sweep);
    uv_close((uv_handle_t *)&all->sweep, NULL);
    free(all->sockets);
}

static struct bytes origin_of(const char *url)
{
    const char *host = strchr(url, '/') + 2;

    return bytes_of(url, (size_t)(host - url) + strcspn(host, "/?#"));
}

static struct backend_pool *find(struct backend_pools *all, const char *url)
{
    list_each(node, &all->separate)
    {
        if (bytes_equal_text(origin_of(url), pool_at(node)->origin)) {
            return pool_at(node);
        }
    }
    return all->shared;
}

struct backend_pool *backend_pool_add(struct backend_pools *all,
                                      const char *url,
                                      CURL *easy)
{
    struct backend_pool *pool = find(all, url);

    if (pool == NULL) {
        pool = all->shared = new_pool(all);
    }
    (void)curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, on_close);
    (void)curl_easy_setopt(easy, CURLOPT_CLOSESOCKETDATA, all);
    if (pool == NULL || curl_multi_add_handle(pool->multi, easy) != CURLM_OK) {
        return NULL;
    }
    pool->request_count++;
    return pool;
}

void backend_pool_remove(struct backend_pool *pool, CURL *easy)
{
    (void)curl_multi_remove_handle(pool->multi, easy);
    pool->request_count--;
    pool->used_ms = now_ms(pool->all);
}

void backend_pool_avoid(struct backend_pool *pool, const char *url)
{
    struct backend_pools *all = pool->all;
    bool separate = pool->origin != NULL;
    struct backend_pool *next;

    if (find(all, url) != pool ||
        (separate && now_ms(all) - pool->created_ms < SEPARATE_AGE_MS_MIN) ||
        (next = new_pool(all)) == NULL) {
        return;
    }
    next->origin = texts_string(origin_of(url));
    move_to(&all->separate, next);
    if (separate) {
        move_to(&all->retired, pool);
    }
}
