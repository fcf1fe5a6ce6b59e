/* SPDX-License-Identifier: Apache-2.0 */
/* No thread is there yet, or any more. */
#include "src/io/server/server_common.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/texts.h"
#include "src/io/backend/worker.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/machine.h"
#include "src/node/config/apis.h"
#include "storage/log/log.h"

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
    CLEANUP(buffer_done) struct buffer issuers;
    int rc = cluster_issuers_open(&c->issuers, o->log.dir, o->issuers, why);

    buffer_init(&issuers, SERVER_ISSUERS_BYTES_MAX);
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
        LOGGER_LOG_MIGRATING, "from=%u to=%d", format, LOG_FORMAT_VERSION);
}

static void tell_opened(struct log *log)
{
    struct log_stat stat;

    log_stat(log, &stat);
    if (stat.opened_format < LOG_FORMAT_VERSION) {
        logger_line(LOGGER_LOG_MIGRATED,
                    "from=%u to=%d events=%llu",
                    stat.opened_format,
                    LOG_FORMAT_VERSION,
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

struct log_window *server_common_windows(const struct server_common *c,
                                         size_t *ret_count)
{
    struct log_window *ret =
        alloc_zero((c->catalog->resource_count + 1) * sizeof(*ret));

    *ret_count = 0;
    for (size_t i = 0; i < c->catalog->api_count; i++) {
        const struct server_api *api = &c->catalog->apis[i];

        for (size_t k = 0; k < api->namespace_count; k++) {
            ret[(*ret_count)++] = api->namespaces[k].window;
        }
    }
    return ret;
}

static int open_log(struct server_common *c, struct why *why)
{
    struct log_options options = c->options->log;
    int rc;

    options.index_seed = server_common_random();
    options.new_origin = event_origin_new(server_common_random());
    options.on_progress = on_progress;
    options.on_migration = on_migration;
    rc = log_open(&c->log, &options, why);
    if (rc == 0) {
        tell_opened(c->log);
    }
    return rc;
}

/* Returns the most copies that one of its namespaces needs. */
static uint64_t add_api(const struct server_common *c,
                        const struct server_api *api,
                        struct loop_rules *r)
{
    const struct server_cluster *cluster = c->options->cluster;
    const struct shard_rules like = {
        .api = api->api, .limits = &api->limits, .origins = api->origins};
    struct namespace_table *table =
        loop_rules_add(r, &like, api->auth, server_common_random());
    uint16_t before =
        c->rules == NULL
            ? APIS_NONE
            : apis_find(c->rules->shard, bytes_text(api_shown_id(&api->api)));
    uint64_t copies = 1;

    r->shard[r->count - 1].api.metrics =
        before != APIS_NONE
            ? metrics_api_ref(c->rules->shard[before].api.metrics)
            : metrics_api_new(c->shard_count);
    for (size_t i = 0; i < api->namespace_count; i++) {
        const struct server_namespace *n = &api->namespaces[i];
        struct namespace_rules rules = n->rules;

        if (rules.copies == 0 && cluster != NULL) {
            rules.copies = cluster->copies;
        }
        namespace_table_add(table, n->window.name_space, &rules);
        if (c->options->any_namespace &&
            bytes_equal(n->window.name_space, bytes_text("default"))) {
            namespace_table_add_all(table, &rules);
        }
        copies = larger(copies, namespace_copies(&rules));
    }
    return copies;
}

/* For the clients of an API that is deleted, until they have gone. */
static void add_gone(const struct server_options *o, struct loop_rules *r)
{
    struct shard_rules like = {.limits = &o->limits};
    struct auth_rules *nobody = auth_rules_new();

    api_init(&like.api, API_ID_PREFIX "0000000000000000000000", "");
    auth_rules_inherit(nobody, o->auth);
    (void)loop_rules_add(r, &like, nobody, 0);
    auth_rules_unref(nobody);
    api_done(&like.api);
}

static bool has_code(const struct server_catalog *catalog)
{
    for (size_t i = 0; i < catalog->api_count; i++) {
        const struct server_api *api = &catalog->apis[i];

        for (size_t k = 0; k < api->namespace_count; k++) {
            if (api->namespaces[k].code != NULL) {
                return true;
            }
        }
    }
    return false;
}

void server_common_check_javascript(struct server_common *c)
{
    bool missing = has_code(c->catalog) && !worker_is_installed();

    if (missing && c->server_metrics->javascript_missing == 0) {
        logger_line(LOGGER_HANDLER_UNAVAILABLE,
                    "program=%s action=\"the node is not ready\"",
                    WORKER_FRAME_PROGRAM);
    }
    metrics_set(c->server_metrics, javascript_missing, missing);
}

bool server_common_follow(struct server_common *c)
{
    const struct server_plane *plane = &c->options->plane;
    const struct server_catalog *catalog = plane->follow(plane->context);
    const struct server_options *next = c->in_force;
    struct loop_rules *r;
    uint64_t copies = 1;

    if (catalog == NULL) {
        return false;
    }
    c->catalog = catalog;
    server_common_check_javascript(c);
    r = loop_rules_new(catalog->api_count, catalog->sinks, catalog->sink_count);
    r->connections_max = next->connections_max;
    r->socket_limits = next->socket_limits;
    for (size_t i = 0; i < catalog->api_count; i++) {
        copies = larger(copies, add_api(c, &catalog->apis[i], r));
    }
    add_gone(next, r);
    metrics_set(c->cluster_metrics, copies_needed, copies);
    metrics_set(c->server_metrics, catalog_resources, catalog->resource_count);
    metrics_set(c->server_metrics, catalog_faults, catalog->fault_count);
    metrics_set(c->server_metrics, connections_max, next->connections_max);
    metrics_set(c->server_metrics, queue_bytes_max, next->queue_bytes_max);
    metrics_set(
        c->server_metrics, unfinished_bytes_max, next->unfinished_bytes_max);
    c->intake.bytes_max = next->queue_bytes_max;
    c->unfinished.bytes_max = next->unfinished_bytes_max;
    c->peer_intake.bytes_max = next->queue_bytes_max;
    loop_rules_unref(c->rules);
    c->rules = r;
    return true;
}

/* The catalog is in the log's directory, whose lock is the log's: so that is
 * opened before its windows are known. */
static int open_catalog(struct server_common *c, struct why *why)
{
    const struct server_plane *plane = &c->options->plane;
    AUTO_FREE struct log_window *windows = NULL;
    struct moment now = clock_now();
    size_t count;
    int rc =
        plane->open(plane->context, c->shared.registry, c->token_secret, why);

    if (rc != 0) {
        return rc;
    }
    check(server_common_follow(c));
    windows = server_common_windows(c, &count);
    log_window_now(c->log, now);
    rc = log_window_change(c->log, windows, count, now.wall_ms, why);
    return rc != 0 ? rc : log_window_expire(c->log, now.wall_ms, why);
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
        struct log_stat stat;

        log_stat(c->log, &stat);
        c->node = stat.origin;
        rc = server_shared_open(&c->shared, c->node, options->log.dir, why);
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
    log_close(c->log);
    for (unsigned i = 0; i < c->shard_count; i++) {
        authority_free(c->authorities[i]);
    }
    for (size_t i = 0; i < c->all_metrics_count; i++) {
        free(c->all_metrics[i]);
    }
    loop_rules_unref(c->rules);
    cluster_status_done(&c->status);
}
