/* SPDX-License-Identifier: Apache-2.0 */
/* GET /metrics, for admins, and what monitors and proxies ask. */
#include "src/node/api/http_admin.h"

#include "cluster/resume/resume_store.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "config.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/metrics.h"
#include "src/node/config/apis.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/http/http_answer.h"
#include "src/node/monitor/health/backend_report.h"
#include "src/node/monitor/health/readiness.h"
#include "src/node/sink/sink_status.h"

#include <stddef.h>

static void tell(struct buffer *out, enum metrics_told metric, uint64_t value)
{
    metrics_family(out, metric);
    metrics_sample(out, metric, NULL, NULL, value);
}

static void tell_apis(struct buffer *out,
                      enum metrics_told metric,
                      const struct config_snapshot *all)
{
    metrics_family(out, metric);
    for (size_t i = 0; i < all->api_count; i++) {
        const struct api *api = &apis_at(all, i)->api;

        if (api->metrics != NULL) {
            metrics_sample(out,
                           metric,
                           "api",
                           api_shown_id(api),
                           metrics_api_sum(api->metrics, metric));
        }
    }
}

enum problem http_admin_metrics(struct client *client, struct moment now)
{
    const struct shard_options *options = &client->shard->options;
    struct buffer *text = &client->shard->text;
    struct fitness f = shard_fitness(client->shard);

    buffer_clear(text);
    metrics_print(options->all_metrics, options->all_metrics_count, text);
    metrics_family(text, METRICS_TOLD_build_info);
    metrics_sample(
        text, METRICS_TOLD_build_info, "version", PACKAGE_VERSION, 1);
    tell(text,
         METRICS_TOLD_ready,
         readiness_of(client->shard, false).message == NULL);
    tell(text, METRICS_TOLD_disk_stalled, f.stalled);
    metrics_family(text, METRICS_TOLD_unfit);
    metrics_sample(
        text, METRICS_TOLD_unfit, "cause", "behind", f.fault == FITNESS_BEHIND);
    metrics_sample(
        text, METRICS_TOLD_unfit, "cause", "clock", f.fault == FITNESS_CLOCK);
    metrics_sample(text, METRICS_TOLD_unfit, "cause", "disk", f.disk);
    metrics_sample(
        text, METRICS_TOLD_unfit, "cause", "links", f.fault == FITNESS_LINKS);
    tell(text, METRICS_TOLD_presence_bytes, roster_bytes(options->roster));
    tell(text,
         METRICS_TOLD_presence_bytes_max,
         options->rules.limits->presence_bytes_max);
    tell(text,
         METRICS_TOLD_resume_bytes,
         resume_store_stat(options->resumes).bytes);
    tell(text, METRICS_TOLD_registry_bytes, registry_bytes(options->registry));
#define X(name, kind, help) \
    tell_apis(text, METRICS_TOLD_##name, options->config);
    METRICS_API_MAP(X)
#undef X
    namespace_metrics_print(options, text);
    backend_report_metrics(options->backends, now.mono_ms, text);
    sink_status_metrics(client->shard, text);
    options->cluster.show(
        options->cluster.context, SHARD_CLUSTER_METRICS, text);
    http_answer(
        client, now, 200, "text/plain; version=0.0.4", buffer_view(text));
    return PROBLEM_NONE;
}

enum problem http_admin_live(struct client *client, struct moment now)
{
    return http_answer_json(client, now, bytes_text("{\"status\":\"ok\"}\n"));
}

static enum problem answer(struct client *client,
                           struct moment now,
                           bool publishes)
{
    struct readiness r = readiness_of(client->shard, publishes);
    struct buffer *text = &client->shard->text;

    if (r.message == NULL) {
        return http_admin_live(client, now);
    }
    buffer_clear(text);
    buffer_printf(
        text, "{\"status\":\"%s\",\"message\":\"%s\"}\n", r.status, r.message);
    http_answer(client, now, 503, "application/json", buffer_view(text));
    return PROBLEM_NONE;
}

enum problem http_admin_ready(struct client *client, struct moment now)
{
    return answer(client, now, false);
}

enum problem http_admin_publishes(struct client *client, struct moment now)
{
    return answer(client, now, true);
}
