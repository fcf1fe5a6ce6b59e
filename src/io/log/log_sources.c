/* SPDX-License-Identifier: Apache-2.0 */
/* From a snapshot's sources to the log's partitions. */
#include "src/io/log/log_sources.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/io/os/logger.h"
#include "src/node/config/namespace.h"
#include "src/node/config/source_rules.h"
#include "storage/upkeep/log_partition.h"

#include <stdlib.h>

void log_sources_configure(struct log *log,
                           const struct config_snapshot *config)
{
    AUTO_FREE uint64_t *origins = NULL;
    struct bytes undeclared = buffer_view(&config->undeclared_partitions);
    size_t count = 0;
    uint64_t origin;

    for (size_t i = 0; i < config->source_count; i++) {
        const struct source_rules *source = config->sources[i]->source;

        origins = alloc_array_resize(
            origins, count + source->count, sizeof(origins[0]));
        for (size_t p = 0; p < source->count; p++) {
            if (source->partitions[p].taken) {
                origins[count++] = source->partitions[p].origin;
            }
        }
    }
    /* A retired partition gives no values. Served sources come first. */
    while (count < SOURCE_RULES_TAKEN_MAX &&
           bytes_take_u64(&undeclared, &origin)) {
        origins = alloc_array_resize(origins, count + 1, sizeof(origins[0]));
        origins[count++] = origin;
    }
    log_partition_set(log, origins, count);
}

static void tell_crowded(struct log_sources *s, struct log *log)
{
    if (!s->crowded) {
        logger_line(LOGGER_LOG_PARTITIONS,
                    "count=%zu reason=\"the log has no room for further "
                    "partitions\" action=\"events of removed sources and "
                    "earlier generations are deleted early\"",
                    log_partition_count(log));
    }
    s->crowded = true;
}

bool log_sources_admit(struct log_sources *s, struct log *log, uint64_t origin)
{
    if (log_partition_admit(log, origin)) {
        return true;
    }
    tell_crowded(s, log);
    return false;
}

int log_sources_retire(struct log_sources *s, struct log *log, struct why *why)
{
    struct log_retired retired;
    int rc = log_partition_retire(log, &retired, why);

    if (retired.deleted > 0) {
        tell_crowded(s, log);
    }
    s->deleting = retired.more;
    if (retired.forgotten > 0 && !retired.more) {
        s->crowded = false;
    }
    return rc == RC_IO || retired.forgotten == 0 ? rc : (int)retired.forgotten;
}
