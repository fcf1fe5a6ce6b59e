/* SPDX-License-Identifier: Apache-2.0 */
/* Counters that are there anyway, looked at now and then. */
#include "src/io/server/server_limits.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/membership/membership.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/node/monitor/health/capacity_table.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_usage.h"
#include "storage/log/log.h"

#include <inttypes.h>
#include <stdlib.h>

/* From where on the log's oldest events are let go: it is never quite full. */
#define FULL(max) ((max) / 20 * 19)

static void copy_usage(const struct usage_namespace *usage, void *context)
{
    buffer_append(context, bytes_of(usage, sizeof(*usage)));
}

/* log_stat() reads pages, and a report must not wait for a stalled disk. So
 * this adds the index's growth to the last gauge. */
static void measure_log(struct server_common *c, struct capacity_inputs *in)
{
    struct index *index = log_index(c->log);
    uint64_t window = c->log_metrics->log_window_bytes;
    uint64_t records = c->log_metrics->log_record_bytes;

    in->values = index_latest_usage(index, bytes_of(NULL, 0), NULL);
    in->record_bytes = index_bytes(index);
    in->window_bytes = in->record_bytes + window - smaller(window, records);
}

void server_limits_measure(struct server_common *c, struct capacity_list *ret)
{
    CLEANUP(buffer_done) struct buffer usage = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer certificates = {.cap = SIZE_MAX / 4};
    struct config_snapshot *config;
    struct vector have;
    struct capacity_inputs in = {.now_ms = clock_now().wall_ms,
                                 .metrics = c->all_metrics,
                                 .metrics_count = c->all_metrics_count,
                                 .registry = c->shared.registry,
                                 .roster = c->shared.roster,
                                 .resumes = c->shared.resumes,
                                 .keys = &c->shared.keys_in_use,
                                 .queue = &c->intake,
                                 .unfinished = &c->unfinished,
                                 .responses = &c->responses,
                                 .have = &have,
                                 .connections = c->connections,
                                 .erasure_bytes = c->erasure_bytes,
                                 .members_max =
                                     membership_settings_default.members_max};

    pthread_mutex_lock(&c->status.lock);
    in.config = config = config_snapshot_ref(c->config);
    in.issuers = c->status.issuer_count;
    in.members = c->status.live_count;
    for (size_t i = 0; i < SERVER_CERTIFICATES_COUNT; i++) {
        buffer_append(&certificates, buffer_view(&c->certificates[i]));
    }
    pthread_mutex_unlock(&c->status.lock);
    in.certificates = (const void *)certificates.data;
    in.certificate_count = certificates.len / sizeof(*in.certificates);
    index_usage_namespaces(log_index(c->log), copy_usage, &usage);
    in.namespaces = (const void *)usage.data;
    in.namespace_count = usage.len / sizeof(*in.namespaces);
    measure_log(c, &in);
    log_seek_vector(c->log, &have);
    for (size_t i = 0; i < have.count; i++) {
        in.origins += !event_is_engine(have.entries[i].sequence);
    }
    in.origins_max = LOG_ORIGINS_CROWDED(have.count - in.origins);
    capacity_table_measure(&in, ret);
    config_snapshot_unref(config);
}

bool server_limits_changed(struct server_limit *limit,
                           uint64_t now_ms,
                           uint64_t used,
                           uint64_t max,
                           bool holds)
{
    enum server_limits_state state =
        capacity_is_low(used, max) ? SERVER_LIMITS_NEAR : SERVER_LIMITS_FAR;

    if (max == 0) {
        return false;
    }
    if (holds || (double)used * 10 >= (double)max * 7) {
        limit->near_ms = now_ms;
    }
    state = holds ? SERVER_LIMITS_HOLDS : state;
    if (state <= limit->told &&
        (limit->told == SERVER_LIMITS_FAR ||
         now_ms - limit->near_ms < SERVER_LIMITS_CALM_MS)) {
        return false;
    }
    limit->told = state;
    return true;
}

static void tell(const struct capacity_entry *e, enum server_limits_state state)
{
    const struct capacity_row *row = e->row;
    const char *setting = row->setting != NULL ? row->setting : "none";
    const char *named = e->name[0] != '\0' ? " name=" : "";
    enum logger_event event =
        state == SERVER_LIMITS_HOLDS ? LOGGER_LIMIT_HOLDS : LOGGER_LIMIT_NEAR;
    char reason[CAPACITY_TEXT_BYTES];

    event = row->kind == CAPACITY_EXPIRY ? LOGGER_LIMIT_EXPIRING : event;
    if (state == SERVER_LIMITS_FAR) {
        logger_line_at(LOGGER_INFO,
                       event,
                       "setting=%s over=yes resource=%s%s%s",
                       setting,
                       row->resource,
                       named,
                       e->name);
        return;
    }
    capacity_describe(e, NULL, reason);
    logger_line(event,
                "setting=%s used=%" PRIu64 " max=%" PRIu64
                " resource=%s%s%s reason=\"%s\" action=\"%s\"",
                setting,
                e->used,
                e->limit,
                row->resource,
                named,
                e->name,
                reason,
                row->remedy);
}

static void look(struct server_limit *limit, uint64_t now_ms)
{
    const struct capacity_entry *e = &limit->entry;
    bool timed =
        e->row->kind == CAPACITY_EXPIRY || e->row->kind == CAPACITY_RETENTION;
    bool holds = e->refused != limit->refused ||
                 (timed && e->used >= e->limit) ||
                 (e->row->evicts && e->used >= FULL(e->limit));

    limit->refused = e->refused;
    if (server_limits_changed(
            limit, now_ms, e->sufficient ? 0 : e->used, e->limit, holds)) {
        tell(e, limit->told);
    }
}

static void update(struct server_limits *l, const struct capacity_entry *e)
{
    for (size_t i = 0; i < l->count; i++) {
        struct capacity_entry *known = &l->limits[i].entry;

        if (known->row == e->row && strcmp(known->name, e->name) == 0) {
            *known = *e;
            return;
        }
    }
    if (capacity_warns(e) || e->refused > 0) {
        l->limits =
            alloc_array_resize(l->limits, l->count + 1, sizeof(*l->limits));
        l->limits[l->count++] = (struct server_limit){.entry = *e};
    }
}

/* An entry that is no longer measured counts as unused, and is forgotten when
 * its warning is over. */
static void look_at_all(struct server_limits *l)
{
    CLEANUP(capacity_list_done) struct capacity_list list = {0};

    server_limits_measure(l->common, &list);
    for (size_t i = 0; i < list.count; i++) {
        update(l, &list.entries[i]);
    }
    for (size_t i = l->count; i-- > 0;) {
        struct server_limit *limit = &l->limits[i];

        look(limit, uv_now(l->timer.loop));
        limit->entry.used = 0;
        if (limit->told == SERVER_LIMITS_FAR && limit->refused == 0) {
            *limit = l->limits[--l->count];
        }
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct server_limits *l = timer->data;
    struct server_common *c = l->common;
    struct resume_store_stat resumes = resume_store_stat(c->shared.resumes);

    c->erasure_bytes = c->shared.sweep.erasures->bytes;
    look_at_all(l);
    metrics_set(c->server_metrics, queue_bytes, c->intake.bytes);
    metrics_set(c->server_metrics, cluster_queue_bytes, c->peer_intake.bytes);
    metrics_set(c->server_metrics, resume_open_bytes, resumes.open_bytes);
    metrics_set(c->server_metrics, resume_evicted, resumes.evicted);
    server_common_check_javascript(c);
    server_shared_check(&c->shared);
    c->options->plane.tick(c->options->plane.context);
}

void server_limits_watch(struct server_limits *l,
                         uv_loop_t *loop,
                         struct server_common *common)
{
    *l = (struct server_limits){.common = common};
    check(uv_timer_init(loop, &l->timer) == 0);
    l->timer.data = l;
    check(uv_timer_start(&l->timer,
                         on_timer,
                         SERVER_LIMITS_LOOK_MS,
                         SERVER_LIMITS_LOOK_MS) == 0);
}

void server_limits_close(struct server_limits *l)
{
    uv_close((uv_handle_t *)&l->timer, NULL);
    free(l->limits);
}
