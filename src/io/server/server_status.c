/* SPDX-License-Identifier: Apache-2.0 */
/* The text has lines only for what differs from a new cluster. */
#include "src/io/server/server_status.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "src/io/server/server_limits.h"
#include "storage/index/index_usage.h"

static enum compatibility read_config(struct server_common *c,
                                      struct texts *ret_undeclared)
{
    struct config_snapshot *config;
    enum compatibility level;

    pthread_mutex_lock(&c->status.lock);
    config = config_snapshot_ref(c->config);
    pthread_mutex_unlock(&c->status.lock);
    for (size_t i = 0; i < config->undeclared_count; i++) {
        struct bytes name = config->unserved[i].name_space;

        if (index_usage_retains(log_index(c->log), name)) {
            texts_add(ret_undeclared, name);
        }
    }
    level = config->compatibility;
    config_snapshot_unref(config);
    return level;
}

static void write_json(struct server_common *c, struct buffer *out)
{
    CLEANUP(texts_done) struct texts undeclared = {0};
    CLEANUP(capacity_list_done) struct capacity_list capacity = {0};
    enum compatibility level = read_config(c, &undeclared);

    out->len--;
    json_edit_text(out, "compatibility", rollout_compatibility_name(level));
    rollout_write_json(c->shared.registry, out);
    json_edit_name(out, bytes_text("undeclared"));
    json_edit_texts(out, &undeclared);
    server_limits_measure(c, &capacity);
    capacity_write_json(&capacity, out);
    buffer_u8(out, '}');
}

static void write_text(struct server_common *c, struct buffer *out)
{
    CLEANUP(texts_done) struct texts undeclared = {0};

    if (read_config(c, &undeclared) == COMPATIBILITY_0_9) {
        buffer_text(out, "compatibility  0.9\n");
    }
    rollout_write_text(c->shared.registry, out);
    for (size_t i = 0; i < undeclared.count; i++) {
        buffer_printf(out,
                      "undeclared  namespace \"%s\" is not served; its events "
                      "return if you declare it again\n",
                      undeclared.items[i]);
    }
}

void server_status_show(struct server_common *c,
                        enum shard_cluster_form form,
                        struct buffer *out)
{
    if (form == SHARD_CLUSTER_TEXT) {
        write_text(c, out);
    } else if (form == SHARD_CLUSTER_METRICS) {
        CLEANUP(capacity_list_done) struct capacity_list capacity = {0};

        server_limits_measure(c, &capacity);
        capacity_write_metrics(&capacity, out);
    } else if (form == SHARD_CLUSTER_JSON &&
               bytes_ends_with(buffer_view(out), bytes_text("}"))) {
        write_json(c, out);
    }
}
