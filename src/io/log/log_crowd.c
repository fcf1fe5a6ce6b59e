/* SPDX-License-Identifier: Apache-2.0 */
/* An origin can be forgotten only when the log has none of its events. */
#include "src/io/log/log_crowd.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "storage/upkeep/log_partition.h"
#include "storage/upkeep/log_prune.h"

#include <stdlib.h>

#define SHARED_KEY "origins-forgotten"

/* A node whose clock is behind by so much would not be heard. */
#define PRUNE_AGE_MS (UINT64_C(24) * 3600 * 1000)

/* The same while origins are so many that room must be made for others. */
#define PRUNE_AGE_CROWDED_MS (UINT64_C(3600) * 1000)

/* Forget origins while there are more than `kept`. */
static int prune_to(struct log *log,
                    const struct log_nodes *nodes,
                    size_t kept,
                    uint64_t age_ms,
                    struct why *why)
{
    uint64_t wall_ms = clock_now().wall_ms;
    int count = wall_ms < age_ms
                    ? 0
                    : log_prune(log, nodes, kept, wall_ms - age_ms, why);

    return count > 0 || count == RC_IO ? count : 0;
}

static int prune_own(struct log *log,
                     const struct log_nodes *nodes,
                     uint64_t *crowd_ms,
                     struct why *why)
{
    const uint64_t wall_ms = clock_now().wall_ms;
    const bool was_crowded = *crowd_ms > 0;
    int old = prune_to(log, nodes, LOG_ORIGINS_KEPT, PRUNE_AGE_MS, why);
    size_t kept = LOG_ORIGINS_CROWDED(log_partition_count(log));
    int recent =
        old < 0 ? old : prune_to(log, nodes, kept, PRUNE_AGE_CROWDED_MS, why);

    if (recent < 0) {
        return recent;
    }
    /* The events of the last hour stay in any case. */
    *crowd_ms = smaller(log_prune_crowd_ms(log, nodes, kept),
                        wall_ms - PRUNE_AGE_CROWDED_MS);
    if (*crowd_ms > 0 && !was_crowded) {
        logger_line(LOGGER_LOG_CROWDED,
                    "hours=%llu reason=\"too many nodes joined and left; older "
                    "events are deleted early to make room for new nodes\"",
                    (unsigned long long)((wall_ms - *crowd_ms) / 3600000));
    }
    return old + recent;
}

void log_crowd_set_complete(struct log_inbox *inbox, bool complete)
{
    if (complete && inbox->registry != NULL) {
        inbox->forgotten_version =
            registry_get(inbox->registry, SHARED_KEY, NULL);
    }
    inbox->complete = complete;
}

static int share(struct log_crowd *c, struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};
    const uint64_t wall_ms = clock_now().wall_ms;
    struct log_pruned shared = {0};
    int count;

    c->version = registry_get(c->inbox->registry, SHARED_KEY, &value);
    if (c->version != c->inbox->forgotten_version) {
        c->version = 0;
        return 0;
    }
    if (!log_pruned_read(&shared, buffer_view(&value))) {
        return 0; /* a later release's format */
    }
    count = log_prune_import(
        c->log, &shared, wall_ms - smaller(wall_ms, PRUNE_AGE_CROWDED_MS), why);
    if (count == RC_BUSY) {
        c->version = 0;
    }
    if (log_prune_export(c->log, &shared)) {
        buffer_clear(&value);
        log_pruned_write(&shared, &value);
        registry_put(
            c->inbox->registry, wall_ms, SHARED_KEY, buffer_view(&value));
    }
    return count > 0 || count == RC_IO ? count : 0;
}

int log_crowd_prune(struct log_crowd *c, struct log_work *work, struct why *why)
{
    const struct log_nodes nodes = {work->nodes, work->node_count};
    struct registry *registry = c->inbox->registry;
    bool asked = nodes.list != NULL;
    int own = asked ? prune_own(c->log, &nodes, c->trim_before_ms, why) : 0;
    int shared;

    free(work->nodes);
    work->nodes = NULL;
    if (own < 0 || registry == NULL || !c->inbox->complete ||
        (!asked && c->version == registry_get(registry, SHARED_KEY, NULL))) {
        return own;
    }
    shared = share(c, why);
    return shared < 0 ? shared : own + shared;
}
