/* SPDX-License-Identifier: Apache-2.0 */
/* What changes during one sync is the next. */
#include "src/io/server/server_shared.h"

#include "base/check.h"
#include "base/guard.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "src/io/server/server.h"
#include "src/node/common/limiter.h"
#include "src/node/mode/key_store.h"
#include "src/node/scope/downtime.h"
#include "storage/archive/archive_file.h"
#include "storage/log/log_watch.h"

#include <sodium.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define AGAIN_MS 2000

/* No file keeps this key, so it proves that a peer has sent an intact registry.
 */
#define INTACT_KEY "~intact"

/* Saves of the resume state that a subscribe awaits are this far apart on
 * average, and unused time is kept for a burst. Other changes wait longer. */
#define RESUMES_AWAITED_MS 40
#define RESUMES_BURST_MS 400
#define RESUMES_CHANGED_MS 900

static void lock(void *context)
{
    pthread_mutex_lock(&((struct server_lock *)context)->mutex);
}

static void unlock(void *context, bool changed)
{
    (void)changed;
    pthread_mutex_unlock(&((struct server_lock *)context)->mutex);
}

/* The wake-ups that this thread's changes still require. */
static _Thread_local struct {
    bool deferred;
    struct cluster_loop *cluster;
    struct server_shared *server;
} owed;

void server_shared_defer_wakes(void)
{
    owed.deferred = true;
}

void server_shared_wake(void)
{
    struct server_shared *s = owed.server;

    if (owed.cluster != NULL) {
        cluster_loop_wake(owed.cluster);
    }
    if (s != NULL && s->server != NULL && !atomic_exchange(&s->told, true)) {
        mailbox_post(s->server, &(struct mail){.kind = MAIL_SHARED}, 1);
    }
    memset(&owed, 0, sizeof(owed));
}

static void unlock_wake_cluster(void *context, bool changed)
{
    struct server_lock *l = context;

    pthread_mutex_unlock(&l->mutex);
    if (changed) {
        owed.cluster = l->shared->cluster;
        if (!owed.deferred) {
            server_shared_wake();
        }
    }
}

static void unlock_wake_all(void *context, bool changed)
{
    if (changed) {
        owed.server = ((struct server_lock *)context)->shared;
    }
    unlock_wake_cluster(context, changed);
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

static void on_archive_failure(const char *reason)
{
    logger_flood(LOGGER_FLOOD_ARCHIVE, 1, "reason=\"%s\"", reason);
}

/* What the archive could take without costing a full log any event. */
static uint64_t spare_bytes(const struct server_shared *s)
{
    const struct log_options *log = &s->options->log;
    char path[FILE_PATH_BYTES_MAX];
    struct statvfs disk;
    struct stat file;
    uint64_t bytes;

    if (file_join(log->dir, "data.mdb", path, NULL) != 0 ||
        stat(path, &file) != 0 || statvfs(path, &disk) != 0) {
        return s->retire.spare_bytes;
    }
    bytes = (uint64_t)disk.f_bavail * disk.f_frsize + s->archive.items->bytes +
            (uint64_t)file.st_size;
    return bytes -
           smaller(bytes,
                   larger((uint64_t)file.st_size, log->bytes_max / 4 * 5));
}

static int open_archive(struct server_shared *s,
                        const struct server_options *options,
                        struct why *why)
{
    const struct archive_file_options file = {
        .dir = options->log.dir,
        .name = ERASURE_ARCHIVE_NAME,
        .describe = erasure_archive_describe,
        .on_failed_read = on_archive_failure,
        .manifest = &s->dir.manifest};
    struct archive *items;
    int rc = archive_file_open(&file, &items, why);

    if (rc != 0) {
        return rc;
    }
    erasure_archive_attach(s->registry, items, &s->archive);
    /* The first review lowers this limit, once the retention is known. */
    erasure_archive_limit(&s->archive, ARCHIVE_TIME_MAX, spare_bytes(s));
    s->retire = (struct erasure_retire){.registry = s->registry,
                                        .table = s->sweep.erasures,
                                        .progress = s->progress};
    return 0;
}

int server_shared_open(struct server_shared *s,
                       uint64_t node,
                       const struct server_options *options,
                       struct config_snapshot *const *config,
                       struct erasure_progress *progress,
                       struct why *why)
{
    const char *data_dir = options->log.dir;
    uint64_t random[5];
    int rc;

    randombytes_buf(random, sizeof(random));
    s->registry = registry_new(node, new_guard(s, unlock_wake_all));
    s->resumes =
        resume_store_new(node, random[4], new_guard(s, unlock_wake_all));
    s->roster =
        roster_new(random[0], random[1], new_guard(s, unlock_wake_cluster));
    s->keys_in_use.guard = new_guard(s, unlock);
    s->backends.guard = new_guard(s, unlock);
    s->limiter = limiter_new(random[2], new_guard(s, unlock));
    s->keys = key_store_new(new_guard(s, unlock_wake_all));
    s->sweep.erasures = erasure_table_new(random[3]);
    s->progress = progress;
    s->config = config;
    s->options = options;
    s->dir.manifest.node = node;
    rc = open_archive(s, options, why);
    if (rc == 0) {
        rc = registry_file_open(&s->file, data_dir, s->registry, why);
    }
    s->file.manifest = s->dir.refusal.text[0] ? NULL : &s->dir.manifest;
    s->sweep.in_file = s->file.edition > 0;
    if (rc == 0) {
        rc = file_remove_temporaries(data_dir, REGISTRY_FILE_NAME, why);
    }
    return rc != 0 ? rc
                   : resume_file_open(&s->resumes_file,
                                      data_dir,
                                      s->resumes,
                                      &s->dir.manifest,
                                      why);
}

void server_shared_close(struct server_shared *s)
{
    if (s->registry != NULL) {
        registry_free(s->registry);
        resume_store_free(s->resumes);
        roster_free(s->roster);
        limiter_free(s->limiter);
        key_store_free(s->keys);
        erasure_table_free(s->sweep.erasures);
        archive_file_close(s->archive.items);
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
    check(uv_timer_init(loop, &s->resumes_timer) == 0);
    check(uv_timer_init(loop, &s->retire_timer) == 0);
    s->again.data = s->retire_timer.data = s->resumes_timer.data = s;
}

void server_shared_unwatch(struct server_shared *s)
{
    (void)uv_timer_stop(&s->again);
    s->resumes_saved_ms = 0;
    s->resumes_file.closing = true;
    server_shared_check(s);
    server_shared_save(s);
    uv_close((uv_handle_t *)&s->again, NULL);
    uv_close((uv_handle_t *)&s->retire_timer, NULL);
    uv_close((uv_handle_t *)&s->resumes_timer, NULL);
}

/* After a failure, the earlier count is still true. */
static void count_log_writes(struct server_shared *s)
{
    struct manifest stored;

    if (log_manifest_read(s->log, &stored, NULL) == 0) {
        s->dir.manifest.writes[MANIFEST_LOG] = stored.writes[MANIFEST_LOG];
    }
}

void server_shared_touch(struct server_shared *s)
{
    struct why why;

    count_log_writes(s);
    s->file.touch = true;
    if (!log_watch_is_displaced(s->log) &&
        registry_file_save(&s->file, &why) != 0) {
        logger_flood(LOGGER_FLOOD_REGISTRY, 1, "reason=\"%s\"", why.text);
    }
}

/* The log comes after the others, because only its old manifest shows that the
 * files of a restored directory belong together. On a full disk it keeps that
 * manifest until the next start. */
void server_shared_begin(struct server_shared *s)
{
    struct archive *archive = s->archive.items;
    char accept[FILE_PATH_BYTES_MAX];
    struct why why;
    int rc = file_join(s->dir.path, DATA_DIR_ACCEPT_NAME, accept, &why);

    if (s->file.manifest != NULL) {
        registry_put(s->registry, 1, INTACT_KEY, bytes_text("1"));
    }
    s->file.touch = true;
    server_shared_save(s);
    rc = rc != 0 ? rc : registry_file_save(&s->file, &why);
    rc = rc != 0 ? rc : archive->add(archive, bytes_of(NULL, 0), &why);
    if (rc == 0 && file_exists(s->resumes_file.path)) {
        rc = resume_file_save(&s->resumes_file, &why);
    }
    rc = rc != 0 ? rc : log_manifest_attach(s->log, &s->dir.manifest, &why);
    if (rc == 0 && file_exists(accept) && unlink(accept) != 0) {
        rc = file_failed(&why, "remove", accept);
    }
    if (rc != 0) {
        logger_flood(LOGGER_FLOOD_REGISTRY, 1, "reason=\"%s\"", why.text);
    }
    server_shared_touch(s);
    server_shared_check(s);
}

int server_shared_ready(struct server_shared *s, struct why *why)
{
    uint64_t wall_ms = clock_now().wall_ms;
    bool in_doubt = s->progress->doubted > 0; /* before `have` is read */
    struct vector have;

    if (s->file.manifest == NULL &&
        !registry_get(s->registry, INTACT_KEY, NULL)) {
        return why_set(why, RC_CORRUPT, "%s", s->dir.refusal.text);
    }
    s->file.manifest = &s->dir.manifest;
    log_seek_vector(s->log, &have);
    if (in_doubt) {
        (void)vector_set(
            &have, event_origin_of(s->dir.manifest.node, 2), DOWNTIME_UNKNOWN);
    }
    downtime_note(s->registry, wall_ms, s->dir.manifest.node, &have);
    return 0;
}

static void on_again(uv_timer_t *timer)
{
    server_shared_save(timer->data);
}

static void save_resumes(struct server_shared *s)
{
    enum resume_store_unsaved unsaved = resume_store_unsaved(s->resumes);
    uint64_t now_ms = clock_now().mono_ms;
    uint64_t due_ms = s->resumes_saved_ms + (s->resumes_failed ? AGAIN_MS
                                             : unsaved == RESUME_STORE_AWAITED
                                                 ? RESUMES_AWAITED_MS
                                                 : RESUMES_CHANGED_MS);
    struct why why;

    if (unsaved == RESUME_STORE_SAVED && !s->resumes_failed &&
        !s->resumes_file.unfinished) {
        return;
    }
    if (now_ms >= due_ms || s->resumes_file.unfinished) {
        s->resumes_failed = resume_file_step(&s->resumes_file, &why) != 0;
        if (s->resumes_file.unfinished) {
            /* With 0 ms, libuv would run the next step before any input. */
            (void)uv_timer_start(&s->resumes_timer, on_again, 1, 0);
            return;
        }
        s->resumes_saved_ms =
            s->resumes_failed
                ? now_ms
                : larger(s->resumes_saved_ms + RESUMES_AWAITED_MS +
                             RESUMES_BURST_MS,
                         now_ms) -
                      RESUMES_BURST_MS;
        if (!s->resumes_failed) {
            return;
        }
        logger_flood(LOGGER_FLOOD_RESUME_FILE, 1, "reason=\"%s\"", why.text);
        due_ms = now_ms + AGAIN_MS;
    }
    (void)uv_timer_start(&s->resumes_timer, on_again, due_ms - now_ms, 0);
}

static void save_registry(struct server_shared *s)
{
    struct sink_parked_sweep *sweep = &s->sweep;
    struct why why;

    sink_parked_sweep(sweep, s->registry, clock_now().wall_ms, s->file.edition);
    if (sweep->rewrite) {
        s->file.rewrite = true;
        sweep->rewrite = sweep->in_file = false;
    }
    if (!uv_is_active((uv_handle_t *)&s->again) &&
        registry_file_save(&s->file, &why) != 0) {
        logger_flood(LOGGER_FLOOD_REGISTRY, 1, "reason=\"%s\"", why.text);
        (void)uv_timer_start(&s->again, on_again, AGAIN_MS, 0);
    }
    if (!s->file.rewrite) {
        s->progress->swept = sweep->edition;
    }
}

static void on_retire(uv_timer_t *timer)
{
    struct server_shared *s = timer->data;
    struct log_window_clock clock = log_window_clock(s->log);
    struct moment now = clock_now();
    uint64_t wait_ms = AGAIN_MS;
    struct why why;

    /* An erasure must outlast the events that a correction would return. */
    now.wall_ms -= smaller(now.wall_ms, clock.step_ms + clock.downtime_ms);
    if (now.mono_ms >= s->retire.review_ms) {
        s->retire.spare_bytes = spare_bytes(s);
    }
    count_log_writes(s);
    if (!log_watch_is_displaced(s->log) &&
        erasure_retire_step(&s->retire, *s->config, now, &wait_ms, &why) != 0) {
        on_archive_failure(why.text);
    }
    (void)uv_timer_start(timer, on_retire, wait_ms, 0);
}

void server_shared_save(struct server_shared *s)
{
    uint64_t before = s->file.edition;

    atomic_store(&s->told, false);
    metrics_set(s->metrics, file_since_ms, clock_now().mono_ms);
    if (log_watch_is_displaced(s->log)) {
        /* The log thread ends the node, unless this passes. */
        (void)uv_timer_start(&s->resumes_timer, on_again, AGAIN_MS, 0);
        metrics_set(s->metrics, file_since_ms, 0);
        return;
    }
    count_log_writes(s);
    save_registry(s);
    if (s->file.edition != before && s->cluster != NULL) {
        cluster_loop_wake(s->cluster); /* a peer may await the confirmation */
    }
    save_resumes(s);
    if (s->sweep.erasures->any) {
        (void)uv_timer_start(&s->retire_timer, on_retire, 0, 0);
    }
    metrics_set(s->metrics, file_since_ms, 0);
}

void server_shared_check(struct server_shared *s)
{
    struct stat file;
    size_t bytes;

    metrics_set(s->metrics, file_since_ms, clock_now().mono_ms);
    bytes = stat(s->file.path, &file) == 0 ? (size_t)file.st_size : 0;
    metrics_set(s->metrics, file_since_ms, 0);
    s->file_bytes = s->file.bytes > 0 ? s->file.bytes : s->file_bytes;
    if (s->file_bytes > 0 && bytes != s->file_bytes &&
        !log_watch_is_displaced(s->log)) {
        logger_flood(LOGGER_FLOOD_REGISTRY, 1, "reason=\"its file changed\"");
        s->file.rewrite = true;
    }
    s->file_bytes = bytes;
    if (s->file.rewrite) {
        server_shared_save(s);
    }
}

bool server_shared_save_now(struct server_shared *s)
{
    uint64_t edition = registry_edition(s->registry);

    (void)uv_timer_stop(&s->again);
    server_shared_save(s);
    return registry_is_kept(s->registry, edition);
}
