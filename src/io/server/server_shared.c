/* SPDX-License-Identifier: Apache-2.0 */
/* What changes during one sync is the next. */
#include "src/io/server/server_shared.h"

#include "base/check.h"
#include "base/guard.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/os/logger_flood.h"
#include "src/node/common/limiter.h"
#include "src/node/mode/key_store.h"

#include <sodium.h>

#define AGAIN_MS 2000

static void lock_registry(void *context)
{
    pthread_mutex_lock(&((struct server_shared *)context)->registry_lock);
}

static void announce(struct server_shared *s, bool changed)
{
    if (changed && s->cluster != NULL) {
        cluster_loop_wake(s->cluster);
    }
    if (changed && s->server != NULL && !atomic_exchange(&s->told, true)) {
        mailbox_post(s->server, &(struct mail){.kind = MAIL_SHARED}, 1);
    }
}

static void unlock_registry(void *context, bool changed)
{
    pthread_mutex_unlock(&((struct server_shared *)context)->registry_lock);
    announce(context, changed);
}

static void lock_resumes(void *context)
{
    pthread_mutex_lock(&((struct server_shared *)context)->resumes_lock);
}

static void unlock_resumes(void *context, bool changed)
{
    pthread_mutex_unlock(&((struct server_shared *)context)->resumes_lock);
    announce(context, changed);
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

static void lock_keys(void *context)
{
    pthread_mutex_lock(&((struct server_shared *)context)->keys_lock);
}

static void unlock_keys(void *context, bool changed)
{
    pthread_mutex_unlock(&((struct server_shared *)context)->keys_lock);
    announce(context, changed);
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
    int rc;

    randombytes_buf(random, sizeof(random));
    check(pthread_mutex_init(&s->registry_lock, NULL) == 0 &&
          pthread_mutex_init(&s->roster_lock, NULL) == 0 &&
          pthread_mutex_init(&s->resumes_lock, NULL) == 0 &&
          pthread_mutex_init(&s->keys_lock, NULL) == 0 &&
          pthread_mutex_init(&s->limiter_lock, NULL) == 0);
    s->registry =
        registry_new(node, (struct guard){s, lock_registry, unlock_registry});
    s->resumes =
        registry_new(node, (struct guard){s, lock_resumes, unlock_resumes});
    s->roster = roster_new(
        random[0], random[1], (struct guard){s, lock_roster, unlock_roster});
    s->limiter = limiter_new(
        random[2],
        (struct guard){&s->limiter_lock, lock_limiter, unlock_limiter});
    s->keys = key_store_new((struct guard){s, lock_keys, unlock_keys});
    rc = registry_file_open(
        &s->file, &registry_file_main, data_dir, s->registry, why);
    return rc != 0 ? rc
                   : registry_file_open(&s->resumes_file,
                                        &registry_file_resume,
                                        data_dir,
                                        s->resumes,
                                        why);
}

void server_shared_close(struct server_shared *s)
{
    if (s->registry != NULL) {
        registry_free(s->registry);
        registry_free(s->resumes);
        roster_free(s->roster);
        limiter_free(s->limiter);
        key_store_free(s->keys);
        pthread_mutex_destroy(&s->keys_lock);
        pthread_mutex_destroy(&s->limiter_lock);
        pthread_mutex_destroy(&s->registry_lock);
        pthread_mutex_destroy(&s->roster_lock);
        pthread_mutex_destroy(&s->resumes_lock);
    }
}

void server_shared_watch(struct server_shared *s,
                         uv_loop_t *loop,
                         struct mailbox *server)
{
    s->server = server;
    check(uv_timer_init(loop, &s->again) == 0);
    check(uv_timer_init(loop, &s->resumes_again) == 0);
    s->again.data = s->resumes_again.data = s;
}

void server_shared_unwatch(struct server_shared *s)
{
    (void)uv_timer_stop(&s->again);
    (void)uv_timer_stop(&s->resumes_again);
    server_shared_save(s);
    uv_close((uv_handle_t *)&s->again, NULL);
    uv_close((uv_handle_t *)&s->resumes_again, NULL);
}

static void on_again(uv_timer_t *timer)
{
    server_shared_save(timer->data);
}

static void save(struct registry_file *file,
                 uv_timer_t *again,
                 enum logger_flood_kind failure)
{
    struct why why;

    if (!uv_is_active((uv_handle_t *)again) &&
        registry_file_save(file, &why) != 0) {
        logger_flood(failure, 1, "reason=\"%s\"", why.text);
        (void)uv_timer_start(again, on_again, AGAIN_MS, 0);
    }
}

void server_shared_save(struct server_shared *s)
{
    uint64_t before = s->file.edition;

    atomic_store(&s->told, false);
    save(&s->file, &s->again, LOGGER_FLOOD_REGISTRY);
    if (s->file.edition != before && s->cluster != NULL) {
        cluster_loop_wake(s->cluster); /* a peer may await the confirmation */
    }
    save(&s->resumes_file, &s->resumes_again, LOGGER_FLOOD_RESUME_FILE);
}

bool server_shared_save_now(struct server_shared *s)
{
    uint64_t edition = registry_edition(s->registry);

    (void)uv_timer_stop(&s->again);
    server_shared_save(s);
    return registry_is_kept(s->registry, edition);
}
