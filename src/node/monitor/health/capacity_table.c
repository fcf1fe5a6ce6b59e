/* SPDX-License-Identifier: Apache-2.0 */
/* Any thread measures, whenever a report is asked for. */
#include "src/node/monitor/health/capacity_table.h"

#include "base/event/vector.h"
#include "base/larger.h"
#include "cluster/resume/resume_store.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/node/auth/authority.h"
#include "src/node/auth/recheck_log.h"
#include "src/node/auth/revocation.h"
#include "src/node/client/owner.h"
#include "src/node/common/intake.h"
#include "src/node/config/apis.h"
#include "src/node/config/source_rules.h"
#include "src/node/delivery/confirm.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/mode/keys_in_use.h"
#include "src/node/sink/sink_record.h"

/* The most that the log leaves free on its volume for the other files. */
#define VOLUME_RESERVE_BYTES (UINT64_C(64) << 20)

/* With an archive of this size, reading the control topic takes about as long
 * as a starting node waits for it (CELL_START_MS). */
#define CELL_ARCHIVE_BYTES (UINT64_C(256) << 20)

#define GAUGE(name) METRICS_SUM(in->metrics, in->metrics_count, name)
#define LIMITS (in->config->apis->limits)

#define MEASURE(resource)                                            \
    static void measure_##resource(const struct capacity_inputs *in, \
                                   struct capacity_list *list)

/* A resource with one entry, whose fields follow from `used` on. */
#define SINGLE(resource, ...)                                              \
    MEASURE(resource)                                                      \
    {                                                                      \
        capacity_add(list, &(struct capacity_entry){.used = __VA_ARGS__}); \
    }

static void add_named(struct capacity_list *list,
                      struct bytes name,
                      uint64_t used,
                      uint64_t limit)
{
    struct capacity_entry e = {.used = used, .limit = limit};

    memcpy(e.name, name.data, smaller(name.len, sizeof(e.name) - 1));
    capacity_add(list, &e);
}

/* One key or user is refused at three quarters of the setting. */
MEASURE(resume)
{
    struct resume_store_stat stat = {.open_bytes = GAUGE(resume_open_bytes)};

    if (in->resumes != NULL) {
        stat = resume_store_stat(in->resumes);
    }
    capacity_add(
        list,
        &(struct capacity_entry){.used = stat.open_bytes,
                                 .limit = GAUGE(resume_bytes_max) / 4 * 3,
                                 .refused = stat.evicted});
}

/* Each shard has its own table, and the list keeps the fullest. */
MEASURE(confirmations)
{
    for (size_t i = 0; i < in->metrics_count; i++) {
        add_named(list,
                  bytes_text(""),
                  METRICS_SUM(&in->metrics[i], 1, confirmations_held),
                  CONFIRM_EVENTS_MAX);
    }
}

MEASURE(volume)
{
    uint64_t size = GAUGE(disk_size_bytes);
    uint64_t left = smaller(size, GAUGE(disk_free_bytes));
    uint64_t max = GAUGE(log_window_bytes_max);
    uint64_t needed = max - smaller(max, in->window_bytes) +
                      smaller(size / 8, VOLUME_RESERVE_BYTES);
    uint64_t fit = GAUGE(log_window_bytes_fit);

    /* The log deletes events before the volume is full. */
    if (fit > 0 && fit < max && in->window_bytes >= fit - fit / 5) {
        add_named(list, bytes_text(""), smaller(in->window_bytes, fit), fit);
        return;
    }
    capacity_add(list,
                 &(struct capacity_entry){.used = size - left,
                                          .limit = size,
                                          .sufficient = left >= needed});
}

/* Expired events make room when it is needed, so only the others count. */
MEASURE(log)
{
    uint64_t all = larger(in->record_bytes, 1);
    uint64_t retained = 0;
    double part;

    for (size_t i = 0; i < in->namespace_count; i++) {
        retained += in->namespaces[i].retained_bytes;
    }
    part = (double)smaller(retained, all) / (double)all;
    add_named(list,
              bytes_text(""),
              (uint64_t)(part * (double)in->window_bytes),
              GAUGE(log_window_bytes_max));
}

MEASURE(index)
{
    uint64_t used = in->values.memory;

    for (size_t i = 0; i < in->namespace_count; i++) {
        used += in->namespaces[i].retained_memory;
    }
    add_named(list, bytes_text(""), used, GAUGE(log_index_bytes_max));
}

/* An entry lasts until the newest evicted event would have expired. */
MEASURE(retention)
{
    for (size_t i = 0; i < in->namespace_count; i++) {
        const struct usage_namespace *u = &in->namespaces[i];
        const struct namespace_rules *r = apis_namespace(in->config, u->name);
        uint64_t kept_ms = in->now_ms - smaller(in->now_ms, u->evicted_ms);
        uint64_t age_ms =
            r != NULL && r->history && r->keep == NAMESPACE_KEEP_ALL
                ? smaller(r->window.age_max_ms, in->config->retention_ms)
                : 0;

        if (u->evicted_ms > 0 && kept_ms < age_ms) {
            add_named(list, u->name, age_ms / 1000, larger(kept_ms / 1000, 1));
        }
    }
}

MEASURE(retention_age)
{
    for (size_t i = 0; i < in->config->api_count; i++) {
        const struct namespace_table *t = in->config->apis[i].namespaces;

        for (size_t k = 0; k < t->count; k++) {
            const struct namespace_rules *r = t->items[k];

            if (r->history && r->stated_age_ms > in->config->retention_ms) {
                add_named(list,
                          r->window.name_space,
                          r->stated_age_ms / 1000,
                          in->config->retention_ms / 1000);
            }
        }
    }
}

/* The row's kind selects the quota. */
MEASURE(namespace)
{
    for (size_t i = 0; i < in->namespace_count; i++) {
        const struct usage_namespace *u = &in->namespaces[i];
        const struct namespace_rules *r = apis_namespace(in->config, u->name);

        if (r != NULL && list->row->kind == CAPACITY_BYTES) {
            add_named(list, u->name, u->bytes, r->log_bytes_max);
        } else if (r != NULL) {
            add_named(list, u->name, u->channels, r->channels_max);
        }
    }
}

MEASURE(resources)
{
    for (size_t i = 0; i < CONFIG_SNAPSHOT_QUOTAS; i++) {
        const struct config_quota *q = &in->config->quotas[i];

        add_named(list, bytes_text(q->name), q->used, q->limit);
    }
}

/* Where the engine sets the number, the partitions with records count. */
MEASURE(partitions)
{
    uint64_t used = 0;

    for (size_t i = 0; i < in->config->source_count; i++) {
        const struct source_rules *s = in->config->sources[i]->source;

        for (size_t p = 0; p < s->count; p++) {
            used += s->partitions[p].taken &&
                    (s->options.partitions > 0 ||
                     vector_knows(in->have, s->partitions[p].origin));
        }
    }
    add_named(list, bytes_text(""), used, SOURCE_RULES_TAKEN_MAX);
}

MEASURE(key)
{
    struct keys_in_use_entry keys[KEYS_IN_USE_MAX];
    size_t count = keys_in_use_list(in->keys, in->now_ms, keys);

    for (size_t i = 0; i < count; i++) {
        struct capacity_entry e =
            capacity_of_expiry(keys[i].issued_ms, keys[i].end_ms, in->now_ms);

        memcpy(e.name, keys[i].id, sizeof(keys[i].id));
        capacity_add(list, &e);
    }
}

MEASURE(certificate)
{
    struct capacity_entry e =
        capacity_of_expiry(GAUGE(certificate_start_s) * 1000,
                           GAUGE(certificate_expiry_timestamp_seconds) * 1000,
                           in->now_ms);

    capacity_add(list, &e);
}

MEASURE(other_certificate)
{
    for (size_t i = 0; i < in->certificate_count; i++) {
        const struct capacity_certificate *c = &in->certificates[i];
        struct capacity_entry e = capacity_of_expiry(
            c->start_s * 1000, c->expiry_s * 1000, in->now_ms);

        memcpy(e.name, c->name, sizeof(e.name));
        capacity_add(list, &e);
    }
}

/* clang-format off */
SINGLE(connections, in->connections, LIMITS->connections_max)
SINGLE(descriptors, GAUGE(process_open_fds), GAUGE(process_max_fds))
SINGLE(queue, in->queue->bytes, in->queue->bytes_max,
       .refused = in->queue->refused)
SINGLE(unfinished, in->unfinished->bytes, in->unfinished->bytes_max,
       .refused = in->unfinished->refused)
SINGLE(responses, in->responses->bytes,
       OWNER_BUDGET_BYTES(in->unfinished->bytes_max),
       .refused = in->responses->refused)
SINGLE(presence, roster_bytes(in->roster), LIMITS->presence_bytes_max)
SINGLE(values, in->values.bytes,
       USAGE_VALUES_BYTES_MAX(GAUGE(log_window_bytes_max)))
SINGLE(value_index, in->values.memory,
       USAGE_VALUES_MEMORY_MAX(GAUGE(log_index_bytes_max)))
SINGLE(control_topic, erasure_archive_usage(in->registry).used,
       in->config->cell_name != NULL ? CELL_ARCHIVE_BYTES : 0)
SINGLE(erasures, in->erasure_bytes, ERASURE_TABLE_BYTES_MAX)
SINGLE(erasure_archive, erasure_archive_usage(in->registry).used,
       erasure_archive_usage(in->registry).limit)
SINGLE(revocations, registry_usage(in->registry, REVOCATION_PREFIX).count,
       LIMITS->revocations_max)
SINGLE(rechecks, registry_usage(in->registry, RECHECK_LOG_PREFIX).count,
       RECHECK_LOG_ENTRIES_MAX, .sufficient = true)
SINGLE(parked, registry_usage(in->registry, SINK_RECORD_PARKED "/").bytes,
       SINK_RECORD_BYTES_MAX)
SINGLE(catalog, in->config->size.used, in->config->size.limit)
SINGLE(issuers, in->issuers, AUTHORITY_ISSUERS_MAX)
SINGLE(members, in->members, in->members_max)
SINGLE(origins, in->origins, in->origins_max)

static const struct capacity_row rows[] = {
    {"connections", CAPACITY_COUNT, measure_connections,
     "The connection limit",
     "Raise limits.connections_max and the open-file limit, or add nodes",
     .setting = "limits.connections_max"},
    {"descriptors", CAPACITY_COUNT, measure_descriptors, "The open-file limit",
     "Raise it (LimitNOFILE, ulimit -n), or add nodes",
     .setting = "LimitNOFILE"},
    {"queue", CAPACITY_BYTES, measure_queue, "The publish queue",
     "Use a faster disk, or raise limits.queue_bytes_max",
     .setting = "limits.queue_bytes_max"},
    {"unfinished", CAPACITY_BYTES, measure_unfinished, "The request memory",
     "Look for clients that send slowly, or raise limits.unfinished_bytes_max",
     .setting = "limits.unfinished_bytes_max"},
    {"responses", CAPACITY_BYTES, measure_responses, "The response memory",
     "Look for clients that read slowly, or raise limits.unfinished_bytes_max",
     .setting = "limits.unfinished_bytes_max"},
    {"presence", CAPACITY_BYTES, measure_presence, "The presence memory",
     "Raise limits.presence_bytes_max, or add nodes",
     .setting = "limits.presence_bytes_max"},
    {"resume", CAPACITY_BYTES, measure_resume, "The resume state",
     "Raise limits.resume_bytes_max, or add nodes",
     "limits.resume_bytes_max", .code = "resume_full"},
    {"confirmations", CAPACITY_COUNT, measure_confirmations,
     "The table of confirmed events",
     "Shorten the sinks' unconfirmed_after, or add nodes",
     .setting = "unconfirmed_after"},
    {"volume", CAPACITY_BYTES, measure_volume, "The disk",
     "Free or enlarge it, or lower log.bytes_max until the log fits",
     "data_dir", .code = "disk_low"},
    {"log", CAPACITY_BYTES, measure_log, "The space for unexpired events",
     "Raise log.bytes_max, or shorten the retention of a busy namespace",
     "log.bytes_max", .evicts = true},
    {"index", CAPACITY_BYTES, measure_index, "The index memory",
     "Raise log.index_bytes_max, or shorten the retention of a busy namespace",
     "log.index_bytes_max", .evicts = true},
    {"values", CAPACITY_BYTES, measure_values, "The value quota",
     "Remove values, forget nodes that are gone for good, or raise "
     "log.bytes_max",
     "log.bytes_max", .code = "values_full"},
    {"value_index", CAPACITY_BYTES, measure_value_index, "The value index",
     "Remove values, forget nodes that are gone for good, or raise "
     "log.index_bytes_max",
     "log.index_bytes_max", .code = "values_full"},
    {"retention", CAPACITY_RETENTION, measure_retention, "Namespace",
     "Raise log.bytes_max, log.index_bytes_max or the namespace's log_share, "
     "free disk space, or lower its age_max",
     "age_max", "retention_short", .shared = true},
    {"retention_age", CAPACITY_RETENTION, measure_retention_age, "Namespace",
     "Raise log.age_max on every node, or lower the namespace's age_max",
     "log.age_max", "retention_short", .shared = true},
    {"control_topic", CAPACITY_BYTES, measure_control_topic,
     "The control topic's budget for erasures",
     "Lower log.age_max in every cell, or erase less often; otherwise "
     "revocations reach a restarted node late", "log.age_max", .shared = true},
    {"namespace_bytes", CAPACITY_BYTES, measure_namespace,
     "The disk quota of namespace", "Raise its log_bytes_max",
     "log_bytes_max", .shared = true},
    {"namespace_channels", CAPACITY_COUNT, measure_namespace,
     "The channel quota of namespace", "Raise its channels_max",
     "channels_max", .shared = true},
    {"erasures", CAPACITY_BYTES, measure_erasures, "The list of erasures",
     "Finalize a pending upgrade, and look for log.scrub_failed and "
     "log.archive_failed", .shared = true},
    {"erasure_archive", CAPACITY_BYTES, measure_erasure_archive,
     "The archive of erasures",
     "Enlarge the volume, or look in the audit log for who erases so much",
     .shared = false},
    {"revocations", CAPACITY_COUNT, measure_revocations,
     "The list of revocations",
     "Raise limits.revocations_max, and revoke users with --until",
     "limits.revocations_max", .shared = true},
    {"rechecks", CAPACITY_COUNT, measure_rechecks, "The log of rechecks",
     "Nothing is needed: the oldest make room", .shared = true},
    {"parked", CAPACITY_BYTES, measure_parked, "The memory for parked events",
     "Retry or drop them with 'weir sink'", .shared = true},
    {"catalog", CAPACITY_BYTES, measure_catalog, "The catalog",
     "Delete unused resources, or shrink handler code", .shared = true},
    {"resources", CAPACITY_COUNT, measure_resources, "The quota for",
     "Delete unused resources of this type", .shared = true},
    {"issuers", CAPACITY_COUNT, measure_issuers, "The list of trusted issuers",
     "Remove unused issuers from keys.issuers and keys.issuer_files; for one "
     "that only a former node listed, first add it and reload",
     "keys.issuers", .shared = true},
    {"members", CAPACITY_COUNT, measure_members, "The limit on live nodes",
     "Use larger nodes, or divide the cluster into cells", .shared = true},
    {"origins", CAPACITY_COUNT, measure_origins, "The table of event origins",
     "Keep a node's data_dir when you replace it, forget former nodes, and "
     "publish their values again", .shared = true},
    {"partitions", CAPACITY_COUNT, measure_partitions,
     "The limit on partitions",
     "Divide the partitions among clusters with source.take", .shared = true},
    {"key", CAPACITY_EXPIRY, measure_key, "The credential",
     "Give its clients a new one", .code = "key_expiring", .shared = true},
    {"certificate", CAPACITY_EXPIRY, measure_certificate, "The TLS certificate",
     "Renew it, and reload the node",
     "tls.certificate", "certificate_expiring",
     .fatal = true},
    {"other_certificate", CAPACITY_EXPIRY, measure_other_certificate,
     "The certificate",
     "Renew it, or remove it from its file if it is unused, and reload the "
     "node", .code = "certificate_expiring"},
    {0},
};
/* clang-format on */

void capacity_table_measure(const struct capacity_inputs *in,
                            struct capacity_list *list)
{
    for (list->row = rows; list->row->resource != NULL; list->row++) {
        list->row->measure(in, list);
    }
}

const struct capacity_row *capacity_table_find(struct bytes resource)
{
    for (const struct capacity_row *r = rows; r->resource != NULL; r++) {
        if (bytes_equal_text(resource, r->resource)) {
            return r;
        }
    }
    return NULL;
}
