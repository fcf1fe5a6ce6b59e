/* SPDX-License-Identifier: Apache-2.0 */
/* Counters that are there anyway, looked at now and then. */
#include "src/io/server/server_limits.h"

#include "base/check.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"

#include <inttypes.h>

/* From where on the log's oldest events are let go: it is never quite full. */
#define FULL(max) ((max) / 20 * 19)

/* One as it is now. */
struct use {
    const char *setting;
    uint64_t used;
    uint64_t max;
    size_t refused; /* so far */
    bool lets_go;   /* the oldest, when it is full */
};

bool server_limits_changed(struct server_limit *limit,
                           uint64_t now_ms,
                           uint64_t used,
                           uint64_t max,
                           bool holds)
{
    enum server_limits_state state =
        used >= max / 5 * 4 ? SERVER_LIMITS_NEAR : SERVER_LIMITS_FAR;

    if (max == 0) {
        return false;
    }
    if (holds || used >= max / 10 * 7) {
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

static void tell(const struct use *use, enum server_limits_state state)
{
    if (state == SERVER_LIMITS_FAR) {
        logger_line_at(LOGGER_INFO,
                       LOGGER_LIMIT_NEAR,
                       "setting=%s over=yes",
                       use->setting);
        return;
    }
    logger_line(state == SERVER_LIMITS_HOLDS ? LOGGER_LIMIT_HOLDS
                                             : LOGGER_LIMIT_NEAR,
                "setting=%s used=%" PRIu64 " max=%" PRIu64,
                use->setting,
                use->used,
                use->max);
}

static void look(struct server_limits *l,
                 struct server_limit *limit,
                 const struct use *use)
{
    bool holds = use->refused != limit->refused ||
                 (use->lets_go && use->used >= FULL(use->max));

    limit->refused = use->refused;
    if (server_limits_changed(
            limit, uv_now(l->timer.loop), use->used, use->max, holds)) {
        tell(use, limit->told);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct server_limits *l = timer->data;
    struct server_common *c = l->common;
    const struct metrics *log = c->log_metrics;
    struct resume_store_stat resumes = resume_store_stat(c->shared.resumes);
    const struct use uses[SERVER_LIMITS_COUNT] = {
        {.setting = "limits.connections_max", /* accept.refused: it holds */
         .used = c->connections,
         .max = c->config->apis->limits->connections_max},
        {.setting = "limits.queue_bytes_max",
         .used = c->intake.bytes,
         .max = c->intake.bytes_max,
         .refused = c->intake.refused},
        {.setting = "limits.unfinished_bytes_max",
         .used = c->unfinished.bytes,
         .max = c->unfinished.bytes_max,
         .refused = c->unfinished.refused},
        {.setting = "limits.resume_bytes_max",
         .used = resumes.bytes,
         .max = c->config->apis->limits->resume_bytes_max,
         .refused = resumes.evicted},
        {.setting = "log.bytes_max",
         .used = log->log_window_bytes,
         .max = log->log_window_bytes_max,
         .lets_go = true},
        {.setting = "log.index_bytes_max",
         .used = log->log_index_bytes,
         .max = log->log_index_bytes_max,
         .lets_go = true},
    };

    for (size_t i = 0; i < SERVER_LIMITS_COUNT; i++) {
        look(l, &l->limits[i], &uses[i]);
    }
    metrics_set(c->server_metrics, queue_bytes, c->intake.bytes);
    metrics_set(c->server_metrics, cluster_queue_bytes, c->peer_intake.bytes);
    metrics_set(c->server_metrics, resume_open_bytes, resumes.open_bytes);
    metrics_set(c->server_metrics, resume_evicted, resumes.evicted);
    server_common_check_javascript(c);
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
}
