/* SPDX-License-Identifier: Apache-2.0 */
/* The thread and the loop each hold the lookup, and who is last frees it. */
#include "src/io/net/lookup.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/io/net/localhost.h"
#include "src/io/net/service.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

struct lookup {
    uv_async_t found_out;
    lookup_done *done;
    void *context;
    struct address at;
    int error;
    struct addrinfo *found;

    pthread_mutex_t lock; /* over the rest */
    bool wanted;          /* the loop still is */
    unsigned holders;
};

static void drop(struct lookup *l)
{
    bool last;

    pthread_mutex_lock(&l->lock);
    last = --l->holders == 0;
    pthread_mutex_unlock(&l->lock);
    if (last) {
        lookup_free(l->found);
        pthread_mutex_destroy(&l->lock);
        free(l);
    }
}

/* Put the addresses of `at` behind those that are there. */
static int find_host(const struct address *at, struct addrinfo **found)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC,
                                   .ai_socktype = SOCK_STREAM};
    char port[8];

    while (*found != NULL) {
        found = &(*found)->ai_next;
    }
    (void)snprintf(port, sizeof(port), "%u", at->port);
    return getaddrinfo(localhost_subdomain(at->host) ? "localhost" : at->host,
                       port,
                       &hints,
                       found);
}

/* One server that is known is enough. */
static int find_service(const char *name, struct addrinfo **found)
{
    struct address servers[SERVICE_SERVERS_MAX];
    size_t count;
    int error = service_find(name, servers, &count);

    for (size_t i = 0; i < count; i++) {
        error = find_host(&servers[i], found);
    }
    return *found != NULL ? 0 : error;
}

void lookup_free(struct addrinfo *found)
{
    while (found != NULL) {
        struct addrinfo *next = found->ai_next;

        found->ai_next = NULL; /* they may be of several answers */
        freeaddrinfo(found);
        found = next;
    }
}

static void *run(void *argument)
{
    struct lookup *l = argument;

    check(pthread_detach(pthread_self()) == 0);
    l->error = service_is(l->at.host) ? find_service(l->at.host, &l->found)
                                      : find_host(&l->at, &l->found);
    pthread_mutex_lock(&l->lock);
    if (l->wanted) {
        (void)uv_async_send(&l->found_out);
    }
    pthread_mutex_unlock(&l->lock);
    drop(l);
    return NULL;
}

static void on_closed(uv_handle_t *handle)
{
    drop(handle->data);
}

void lookup_end(struct lookup *l)
{
    pthread_mutex_lock(&l->lock);
    l->wanted = false;
    pthread_mutex_unlock(&l->lock);
    uv_close((uv_handle_t *)&l->found_out, on_closed);
}

static void on_found_out(uv_async_t *async)
{
    struct lookup *l = async->data;
    struct addrinfo *found;

    /* The thread's end of it, and the memory that it wrote: a loop that is
     * awake for something else may be here before its wakeup was sent. */
    pthread_mutex_lock(&l->lock);
    found = l->error == 0 ? l->found : NULL;
    l->found = NULL;
    pthread_mutex_unlock(&l->lock);
    lookup_end(l);
    l->done(l->context, l->error, found);
}

struct lookup *lookup_begin(uv_loop_t *loop,
                            const struct address *at,
                            lookup_done *done,
                            void *context)
{
    struct lookup *l = alloc_raw(sizeof(*l));
    pthread_t thread;

    *l = (struct lookup){.done = done,
                         .context = context,
                         .at = *at,
                         .wanted = true,
                         .holders = 2};
    check(pthread_mutex_init(&l->lock, NULL) == 0);
    check(uv_async_init(loop, &l->found_out, on_found_out) == 0);
    l->found_out.data = l;
    if (pthread_create(&thread, NULL, run, l) != 0) {
        drop(l);
        lookup_end(l);
        return NULL;
    }
    return l;
}
