/* SPDX-License-Identifier: Apache-2.0 */
/* The node's file is not known here. The log's limits are taken as unbounded,
 * so only the window of a namespace makes an event expire. */
#include "src/cli/log/log_rules.h"

#include "base/cleanup.h"
#include "src/config/control_plane/plane_retention.h"
#include "src/config/load/settings_load.h"
#include "src/io/cluster/registry_file.h"

int log_rules_read(struct log_rules *r,
                   const char *dir,
                   struct log *log,
                   struct why *why)
{
    struct registry_file file;
    int rc;

    r->registry = registry_new(0, (struct guard){0});
    r->scrubber = log_scrubber_new(
        &(struct log_scrubber_options){.log = log, .registry = r->registry});
    rc = registry_file_open(&file, dir, r->registry, why);
    return rc != 0 ? rc : log_scrubber_follow(r->scrubber, why);
}

int log_rules_expire(struct log_rules *r, struct why *why)
{
    CLEANUP(catalog_done) struct catalog catalog = {0};
    CLEANUP(settings_done) struct settings defaults;
    struct config_snapshot *config;
    struct config_node node;
    int rc;

    settings_init(&defaults);
    node = settings_load_node(&defaults);
    plane_retention_recall(r->registry, &node.log);
    node.log = (struct config_log){.age_max_ms = SETTINGS_UNSET - 1,
                                   .default_age_ms = node.log.default_age_ms};
    node.log_bytes_max = UINT64_MAX;
    node.retention_only = true;
    catalog_follow(&catalog, r->registry);

    /* Without a stored catalog, the implied namespace is only a guess. */
    if (catalog.format == 0 || catalog.format > CATALOG_FORMAT) {
        return 0;
    }
    config = config_compile(&catalog, &node, NULL);
    rc = log_scrubber_configure(r->scrubber, config, why);
    config_snapshot_unref(config);
    return rc;
}

void log_rules_done(struct log_rules *r)
{
    log_scrubber_free(r->scrubber);
    registry_free(r->registry);
}
