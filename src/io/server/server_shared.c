/* SPDX-License-Identifier: Apache-2.0 */
/* What changes during one sync is the next. */
#include "src/io/server/server_shared.h"

#include "base/check.h"
#include "base/guard.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/os/logger_flood.h"
#include "src/node/control/limiter.h"

#include <sodium.h>

#define AGAIN_MS 2000

static void lock_registry(void *context)
{
    pthread_mutex_lock(&((struct server_shared *)context)->registry_lock);
}

static void unlock_registry(void *context, bool changed)
{
    struct server_shared *s = context;

    pthread_mutex_unlock(&s->registry_lock);
    if (changed && s->cluster != NULL) {
        cluster_loop_wake(s->cluster);
    }
    if (changed && s->server != NULL && !atomic_exchange(&s->told, true)) {
        mailbox_post(s->server, &(struct mail){.kind = MAIL_SHARED}, 1);
    }
}

static void lock_roster(void *context)
{
    pthread_mutex_lock(&((struct server_shared *)context)->roster_lock);
}

static void unlock_roster(void *context, bool changed)
{
    struct server_shared *s = context;

    pthread_mutex_unlock(&s->roster_lock);
    if (changed && s->cluster != NULL) {
        cluster_loop_wake(s->cluster);
    }
}

static void lock_limiter(void *lock)
{
    pthread_mutex_lock(lock);
}

static void unlock_limiter(void *lock, bool changed)
{
    (void)changed;
    pthread_mutex_unlock(lock);
}

int server_shared_open(struct server_shared *s,
                       uint64_t node,
                       const char *data_dir,
                       struct why *why)
{
    uint64_t random[3];

    randombytes_buf(random, sizeof(random));
    check(pthread_mutex_init(&s->registry_lock, NULL) == 0 &&
          pthread_mutex_init(&s->roster_lock, NULL) == 0 &&
          pthread_mutex_init(&s->limiter_lock, NULL) == 0);
    s->registry =
        registry_new(node, (struct guard){s, lock_registry, unlock_registry});
    s->roster = roster_new(
        random[0], random[1], (struct guard){s, lock_roster, unlock_roster});
    s->limiter = limiter_new(
        random[2],
        (struct guard){&s->limiter_lock, lock_limiter, unlock_limiter});
    return registry_file_open(&s->file, data_dir, s->registry, why);
}

void server_shared_close(struct server_shared *s)
{
    if (s->registry != NULL) {
        registry_free(s->registry);
        roster_free(s->roster);
        limiter_free(s->limiter);
        pthread_mutex_destroy(&s->limiter_lock);
        pthread_mutex_destroy(&s->registry_lock);
        pthread_mutex_destroy(&s->roster_lock);
    }
}

void server_shared_watch(struct server_shared *s,
                         uv_loop_t *loop,
                         struct mailbox *server)
{
    s->server = server;
    check(uv_timer_init(loop, &s->again) == 0);
    s->again.data = s;
}

void server_shared_unwatch(struct server_shared *s)
{
    (void)uv_timer_stop(&s->again);
    server_shared_save(s);
    uv_close((uv_handle_t *)&s->again, NULL);
}

static void on_again(uv_timer_t *timer)
{
    server_shared_save(timer->data);
}

void server_shared_save(struct server_shared *s)
{
    struct why why;

    atomic_store(&s->told, false);
    if (!uv_is_active((uv_handle_t *)&s->again) &&
        registry_file_save(&s->file, &why) != 0) {
        logger_flood(LOGGER_FLOOD_REGISTRY, 1, "reason=\"%s\"", why.text);
        (void)uv_timer_start(&s->again, on_again, AGAIN_MS, 0);
    }
}
