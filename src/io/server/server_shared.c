/* SPDX-License-Identifier: Apache-2.0 */
/* What changes during one sync is the next. */
#include "src/io/server/server_shared.h"

#include "base/check.h"
#include "base/guard.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger_flood.h"
#include "src/node/common/limiter.h"
#include "src/node/mode/key_store.h"
#include "src/node/resume/resume_record.h"

#include <sodium.h>

#define AGAIN_MS 2000

static void lock(void *context)
{
    pthread_mutex_lock(&((struct server_lock *)context)->mutex);
}

static void unlock(void *context, bool changed)
{
    (void)changed;
    pthread_mutex_unlock(&((struct server_lock *)context)->mutex);
}

static void unlock_wake_cluster(void *context, bool changed)
{
    struct server_lock *l = context;

    pthread_mutex_unlock(&l->mutex);
    if (changed && l->shared->cluster != NULL) {
        cluster_loop_wake(l->shared->cluster);
    }
}

static void unlock_wake_all(void *context, bool changed)
{
    struct server_shared *s = ((struct server_lock *)context)->shared;

    unlock_wake_cluster(context, changed);
    if (changed && s->server != NULL && !atomic_exchange(&s->told, true)) {
        mailbox_post(s->server, &(struct mail){.kind = MAIL_SHARED}, 1);
    }
}

static struct guard new_guard(struct server_shared *s,
                              void (*release)(void *context, bool changed))
{
    struct server_lock *l = &s->locks[s->lock_count];

    check(s->lock_count++ < SERVER_SHARED_LOCKS);
    check(pthread_mutex_init(&l->mutex, NULL) == 0);
    l->shared = s;
    return (struct guard){l, lock, release};
}

int server_shared_open(struct server_shared *s,
                       uint64_t node,
                       const char *data_dir,
                       struct erasure_progress *progress,
                       struct why *why)
{
    uint64_t random[4];
    int rc;

    randombytes_buf(random, sizeof(random));
    s->registry = registry_new(node, new_guard(s, unlock_wake_all));
    s->resumes = registry_new(node, new_guard(s, unlock_wake_all));
    s->roster =
        roster_new(random[0], random[1], new_guard(s, unlock_wake_cluster));
    s->limiter = limiter_new(random[2], new_guard(s, unlock));
    s->keys = key_store_new(new_guard(s, unlock_wake_all));
    s->sweep.erasures = erasure_table_new(random[3]);
    s->progress = progress;
    rc = registry_file_open(
        &s->file, &registry_file_main, data_dir, s->registry, why);
    s->sweep.in_file = s->file.edition > 0;
    if (rc == 0) {
        rc = file_remove_temporaries(data_dir, REGISTRY_FILE_NAME, why);
    }
    if (rc == 0) {
        rc = registry_file_open(
            &s->resumes_file, &registry_file_resume, data_dir, s->resumes, why);
    }
    return rc == 0 && resume_record_format(s->resumes) > RESUME_RECORD_FORMAT
               ? file_too_new(why, s->resumes_file.path)
               : rc;
}

void server_shared_close(struct server_shared *s)
{
    if (s->registry != NULL) {
        registry_free(s->registry);
        registry_free(s->resumes);
        roster_free(s->roster);
        limiter_free(s->limiter);
        key_store_free(s->keys);
        erasure_table_free(s->sweep.erasures);
    }
    for (size_t i = 0; i < s->lock_count; i++) {
        pthread_mutex_destroy(&s->locks[i].mutex);
    }
}

void server_shared_watch(struct server_shared *s,
                         uv_loop_t *loop,
                         struct mailbox *server,
                         struct metrics *metrics)
{
    s->server = server;
    s->metrics = metrics;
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

static void save_registry(struct server_shared *s)
{
    struct sink_parked_sweep *sweep = &s->sweep;

    sink_parked_sweep(sweep, s->registry, clock_now().wall_ms, s->file.edition);
    if (sweep->rewrite) {
        s->file.rewrite = true;
        sweep->rewrite = sweep->in_file = false;
    }
    save(&s->file, &s->again, LOGGER_FLOOD_REGISTRY);
    if (!s->file.rewrite) {
        s->progress->swept = sweep->edition;
    }
}

void server_shared_save(struct server_shared *s)
{
    uint64_t before = s->file.edition;

    atomic_store(&s->told, false);
    metrics_set(s->metrics, file_since_ms, clock_now().mono_ms);
    save_registry(s);
    if (s->file.edition != before && s->cluster != NULL) {
        cluster_loop_wake(s->cluster); /* a peer may await the confirmation */
    }
    save(&s->resumes_file, &s->resumes_again, LOGGER_FLOOD_RESUME_FILE);
    metrics_set(s->metrics, file_since_ms, 0);
}

bool server_shared_save_now(struct server_shared *s)
{
    uint64_t edition = registry_edition(s->registry);

    (void)uv_timer_stop(&s->again);
    server_shared_save(s);
    return registry_is_kept(s->registry, edition);
}
