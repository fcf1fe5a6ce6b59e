/* SPDX-License-Identifier: Apache-2.0 */
/* No thread is there yet, or any more. */
#include "src/io/server/server_common.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/backend/worker.h"
#include "src/io/log/log_scrubber.h"
#include "src/io/log/log_sources.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/machine.h"
#include "src/io/program/program.h"
#include "src/node/erasure/floor.h"
#include "storage/log/log.h"
#include "storage/log/log_trap.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>

static_assert(ISSUER_SET_BELIEVED_MAX <= AUTHORITY_ISSUERS_MAX &&
                  ISSUER_SET_KEY_BYTES == API_KEY_ISSUER_BYTES,
              "what a cluster believes, each shard can");

uint64_t server_common_random(void)
{
    return (uint64_t)randombytes_random() << 32 | randombytes_random();
}

static struct metrics *new_metrics(struct server_common *c)
{
    struct metrics *m = alloc_zero(sizeof(*m));

    c->all_metrics[c->all_metrics_count++] = m;
    return m;
}

static int make_authorities(struct server_common *c, struct why *why)
{
    const struct server_options *o = c->options;
    CLEANUP(buffer_done)
    struct buffer issuers = {.cap = SERVER_ISSUERS_BYTES_MAX};
    int rc = cluster_issuers_open(&c->issuers, o->log.dir, o->issuers, why);

    issuer_set_believed(&c->issuers.set, &issuers);
    for (unsigned i = 0; rc == 0 && i < c->shard_count; i++) {
        c->authorities[i] = authority_new(server_common_random());
        authority_trust_only(c->authorities[i], buffer_view(&issuers));
    }
    return rc;
}

static void on_progress(uint64_t done, uint64_t all, void *context)
{
    (void)context;
    logger_line(LOGGER_LOG_SCANNING,
                "events=%llu of=%llu",
                (unsigned long long)done,
                (unsigned long long)all);
}

static void on_migration(unsigned format, void *context)
{
    (void)context;
    logger_line(
        LOGGER_LOG_MIGRATING, "from=%u to=%d", format, LOG_FORMAT_CURRENT);
}

static void on_detach(const char *reason,
                      const struct why *error,
                      void *context)
{
    (void)context;
    if (error == NULL) {
        logger_line(LOGGER_LOG_DETACHED, "reason=\"%s\"", reason);
    } else {
        logger_line(LOGGER_LOG_DETACHED,
                    "reason=\"%s\" error=\"%s\"",
                    reason,
                    error->text);
    }
}

static void tell_opened(struct log *log)
{
    struct log_stat stat;

    log_stat(log, &stat);
    if (stat.opened_format < LOG_FORMAT_VERSION) {
        logger_line(LOGGER_LOG_MIGRATED,
                    "from=%u to=%d events=%llu",
                    stat.opened_format,
                    LOG_FORMAT_CURRENT,
                    (unsigned long long)stat.event_count);
    }
    logger_line(LOGGER_LOG_OPENED,
                "origin=%016llx events=%llu bytes=%llu corrupt=%llu",
                (unsigned long long)stat.origin,
                (unsigned long long)stat.event_count,
                (unsigned long long)stat.record_bytes,
                (unsigned long long)stat.corrupt_count);
    if (stat.corrupt_count > 0) {
        logger_line(LOGGER_LOG_CORRUPT,
                    "records=%llu action=\"the records are kept and skipped; "
                    "see weir log --check\"",
                    (unsigned long long)stat.corrupt_count);
    }
}

static void on_fault(const char *name, const char *fault)
{
    logger_line(strcmp(name, "journal") == 0 ? LOGGER_LOG_JOURNAL
                                             : LOGGER_LOG_INCOMPLETE,
                "reason=\"the file '%s' in data_dir %s\" action=\"the node "
                "starts; what it lacks is lost unless a peer has it\"",
                name,
                fault);
}

static int on_found(struct log *log, void *dir, struct why *why)
{
    return data_dir_check(dir, log, why);
}

static int open_log(struct server_common *c, struct why *why)
{
    struct log_options options = c->options->log;
    int rc;

    options.index_seed = server_common_random();
    options.new_origin = event_origin_new(server_common_random());
    options.windows_follow = true;
    options.on_progress = on_progress;
    options.on_migration = on_migration;
    options.on_detach = on_detach;
    options.on_found = on_found;
    options.context = &c->shared.dir;
    c->shared.dir = (struct data_dir){
        .path = options.dir,
        .use = c->options->cluster != NULL ? DATA_DIR_MEMBER : DATA_DIR_NODE,
        .warn = on_fault};
    log_trap_install(options.dir);
    rc = log_open(&c->log, &options, why);
    c->shared.log = c->log;
    if (rc == 0) {
        log_seek_vector(c->log, &c->inherited);
        tell_opened(c->log);
    }
    return rc;
}

void server_common_check_javascript(struct server_common *c)
{
    char program[FILE_PATH_BYTES_MAX];
    bool missing = false;

    for (size_t i = 0; i < c->config->api_count; i++) {
        missing |= c->config->apis[i].namespaces->has_code;
    }
    missing = missing && !program_find(WORKER_FRAME_PROGRAM, program);
    if (missing && c->server_metrics->javascript_missing == 0) {
        logger_line(LOGGER_HANDLER_UNAVAILABLE,
                    "program=%s action=\"the node is not ready\"",
                    WORKER_FRAME_PROGRAM);
    }
    metrics_set(c->server_metrics, javascript_missing, missing);
}

/* In a cluster, cluster_members.c makes the upgrade final. */
static void follow_upgrade(struct server_common *c,
                           const struct config_snapshot *config)
{
    struct registry *registry = c->shared.registry;
    uint64_t wall_ms = clock_now().wall_ms;
    unsigned formats;

    rollout_announce(registry, wall_ms, c->node, config->upgrade_hold);
    if (c->options->cluster == NULL && rollout_agrees(registry, c->node)) {
        rollout_finalize(registry, wall_ms);
    }
    formats = rollout_formats(registry);
    if (formats != c->formats ||
        (c->config == NULL && formats < RELEASE_CURRENT)) {
        logger_line(formats < RELEASE_CURRENT ? LOGGER_UPGRADE_PENDING
                                              : LOGGER_UPGRADE_FINAL,
                    "formats=0.%u",
                    formats);
    }
    c->formats = formats;
    if (!c->rollback_ended && rollout_has_ended(registry, c->node)) {
        c->rollback_ended = true;
        logger_line(LOGGER_UPGRADE_NO_ROLLBACK, "release=0.%u", formats);
    }
}

bool server_common_follow(struct server_common *c)
{
    const struct server_plane *plane = &c->options->plane;
    struct config_snapshot *config = plane->config(plane->context);
    const struct server_options *next = c->in_force;
    struct config_snapshot *old = c->config;
    uint64_t copies = 1;

    follow_upgrade(c, config);
    if (config == c->config) {
        return false;
    }
    pthread_mutex_lock(&c->status.lock);
    c->config = config_snapshot_ref(config);
    pthread_mutex_unlock(&c->status.lock);
    config_snapshot_unref(old);
    server_common_check_javascript(c);
    for (size_t i = 0; i < config->api_count; i++) {
        copies = larger(copies, config->apis[i].namespaces->copies);
    }
    metrics_set(c->cluster_metrics, copies_needed, copies);
    metrics_set(c->server_metrics, catalog_resources, config->resource_count);
    metrics_set(c->server_metrics, catalog_faults, config->unusable_count);
    metrics_set(c->server_metrics, retention_held, config->log.is_held);
    metrics_set(c->server_metrics,
                connections_max,
                config->apis->limits->connections_max);
    metrics_set(c->server_metrics,
                resume_bytes_max,
                config->apis->limits->resume_bytes_max);
    metrics_set(c->server_metrics, queue_bytes_max, next->queue_bytes_max);
    metrics_set(
        c->server_metrics, unfinished_bytes_max, next->unfinished_bytes_max);
    c->intake.bytes_max = next->queue_bytes_max;
    c->unfinished.bytes_max = next->unfinished_bytes_max;
    c->peer_intake.bytes_max = next->queue_bytes_max;
    return true;
}

static uint64_t newest_event_ms(const struct server_common *c)
{
    uint64_t newest_ms = 0;

    for (size_t i = 0; i < c->inherited.count; i++) {
        uint64_t sequence = c->inherited.entries[i].sequence;

        if (!event_is_engine(sequence)) {
            newest_ms = larger(newest_ms, event_sequence_ms(sequence));
        }
    }
    return newest_ms;
}

/* No peer has checked the clock yet, so the log waits. A floor in the future
 * would expire events on all nodes; if the clock is right, what expired in a
 * week without events has long left the disk. An implicit namespace has no
 * version that shows whether the cluster replaced it long ago, so its floor is
 * always dated back. */
static void distrust_clock(const struct server_common *c, uint64_t edition)
{
    const uint64_t week_ms = UINT64_C(7) * 24 * 3600 * 1000;
    uint64_t newest_ms = newest_event_ms(c);
    bool far = newest_ms > 0 && clock_now().wall_ms > newest_ms + week_ms;

    floor_backdate(c->shared.registry, edition, newest_ms, far);
    log_window_pause(c->log, true);
}

bool server_common_is_cut_off(void *common)
{
    const struct server_common *c = common;

    return atomic_load(&c->status.has_peers) &&
           METRICS_SUM(&c->cluster_metrics, 1, copies_in_reach) == 1;
}

/* The catalog is in the log's directory, whose lock is the log's: so that is
 * opened before its windows are known. */
static int open_catalog(struct server_common *c, struct why *why)
{
    const struct server_plane *plane = &c->options->plane;
    struct moment now = clock_since_boot();
    uint64_t edition = registry_edition(c->shared.registry);
    int rc = plane->open(
        plane->context,
        c->log,
        c->shared.registry,
        c->token_secret,
        (struct server_node){
            c->shard_count, server_common_is_cut_off, &c->status.has_all, c},
        why);

    if (rc != 0) {
        return rc;
    }
    check(server_common_follow(c));
    if (c->options->cluster != NULL) {
        distrust_clock(c, edition);
    }
    log_sources_configure(c->log, c->config);
    log_window_now(c->log, now);
    c->scrubber = log_scrubber_new(&(struct log_scrubber_options){
        .log = c->log,
        .registry = c->shared.registry,
        .progress = &c->progress,
        .metrics = c->log_metrics,
        .scrub_after_ms = c->options->log_thread.scrub_after_ms,
        .seed = server_common_random()});
    rc = log_scrubber_configure(c->scrubber, c->config, why);
    if (rc == 0 && !c->shared.dir.archive_is_applied) {
        rc = log_scrubber_erase_archived(c->scrubber, why);
    }
    return rc != 0 ? rc : log_window_expire(c->log, now.wall_ms, why);
}

static int open_shared(struct server_common *c, struct why *why)
{
    struct log_stat stat;
    int rc;

    log_stat(c->log, &stat);
    c->node = stat.origin;
    rc = server_shared_open(
        &c->shared, c->node, c->options, &c->config, &c->progress, why);
    if (rc == 0) {
        rollout_open(c->shared.registry, clock_now().wall_ms);
        c->formats = rollout_formats(c->shared.registry);
    }
    return rc;
}

int server_common_open(struct server_common *c,
                       const struct server_options *options,
                       struct why *why)
{
    unsigned shards =
        options->shards > 0 ? options->shards : machine_core_count();
    int rc;

    *c = (struct server_common){.options = options, .in_force = options};
    c->shard_count = shards < SERVER_SHARDS_MAX ? shards : SERVER_SHARDS_MAX;
    cluster_status_init(&c->status);
    c->log_metrics = new_metrics(c);
    c->cluster_metrics = new_metrics(c);
    c->backend_metrics = new_metrics(c);
    c->server_metrics = new_metrics(c);
    metrics_set(c->cluster_metrics, copies_in_reach, 1);
    for (unsigned i = 0; i < c->shard_count; i++) {
        c->shard_metrics[i] = new_metrics(c);
    }
    c->token_secret = alloc_secret(TOKEN_SECRET_BYTES);
    rc = audit_log_open(&c->audit, options->audit_file, why);
    if (rc == 0) {
        rc = open_log(c, why);
    }
    if (rc == 0) {
        rc = make_authorities(c, why);
    }
    if (rc == 0) {
        rc = open_shared(c, why);
    }
    if (rc == 0) {
        token_secret_find(options->cluster != NULL ? options->cluster->secret
                                                   : NULL,
                          options->log.dir,
                          c->token_secret);
        rc = open_catalog(c, why);
    }
    return rc;
}

void server_common_close(struct server_common *c)
{
    audit_log_done(&c->audit);
    alloc_secret_free(c->token_secret);
    server_shared_close(&c->shared);
    log_scrubber_free(c->scrubber);
    log_close(c->log);
    for (unsigned i = 0; i < c->shard_count; i++) {
        authority_free(c->authorities[i]);
    }
    for (size_t i = 0; i < c->all_metrics_count; i++) {
        free(c->all_metrics[i]);
    }
    for (size_t i = 0; i < SERVER_CERTIFICATES_COUNT; i++) {
        buffer_done(&c->certificates[i]);
    }
    config_snapshot_unref(c->config);
    cluster_status_done(&c->status);
}
