/* SPDX-License-Identifier: Apache-2.0 */
/* Between replication's functions and the log's. */
#include "src/io/cluster/cluster_log.h"

#include "src/io/log/peer_batch.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "storage/upkeep/log_partition.h"

static void store(void *context, const struct peer_events *events)
{
    struct cluster_log *l = context;
    struct batch *batch;

    if (intake_over(l->intake, 2)) {
        return; /* they are asked for again */
    }
    batch = peer_batch_new(l->intake, l->shard_count, events);
    if (batch == NULL) {
        metrics_add(l->metrics, peer_events_refused, 1);
        logger_line(LOGGER_CLUSTER_EVENTS,
                    "origin=%016llx reason=\"a record from a peer is corrupt\" "
                    "action=\"the node requests it again\"",
                    (unsigned long long)events->origin);
        return;
    }
    metrics_add(l->metrics, peer_events, batch->event_count);
    log_inbox_store(l->inbox, batch);
}

static struct order_request request(void *context)
{
    const struct cluster_log *l = context;

    return log_inbox_request(l->inbox);
}

static void skip(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    struct cluster_log *l = context;

    /* A source begins a partition with a skip of what is before its window. */
    if (event_is_engine(from) == event_is_engine(to)) {
        logger_line(
            LOGGER_CLUSTER_GAP,
            "origin=%016llx from=%016llx to=%016llx reason=\"no reachable "
            "node still has these events\"",
            (unsigned long long)origin,
            (unsigned long long)from,
            (unsigned long long)to);
    }
    log_inbox_store(
        l->inbox, batch_new_skip(l->intake, l->shard_count, origin, from, to));
}

static void forked(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    struct cluster_log *l = context;
    struct vector low;

    log_seek_low_water(l->log, bytes_of(NULL, 0), &low);
    if (vector_get(&low, origin) >= to) {
        return; /* it is known */
    }
    logger_line(
        LOGGER_CLUSTER_FORKED,
        "origin=%016llx from=%016llx to=%016llx reason=\"the origin node was "
        "reset to an older copy of its data and accepted events before it "
        "caught up\" action=\"these events are missing on this node and "
        "subscribers are told of the gap; to recover them, restart this node "
        "with an empty data directory\"",
        (unsigned long long)origin,
        (unsigned long long)from,
        (unsigned long long)to);
    metrics_add(l->metrics, cluster_forks, 1);
    log_seek_skip(l->log, origin, to);
    log_inbox_store(
        l->inbox, batch_new_fork(l->intake, l->shard_count, origin, from, to));
}

static bool wants_partition(void *context, uint64_t origin)
{
    const struct cluster_log *l = context;

    return log_partition_is_configured(l->log, origin);
}

static void outdated(void *context, uint64_t node)
{
    (void)context;
    logger_line(LOGGER_CLUSTER_OUTDATED,
                "node=%016llx reason=\"its release cannot store events from "
                "engines, so it gets only the others\" action=\"upgrade that "
                "node\"",
                (unsigned long long)node);
}

static void have(void *context, struct vector *ret)
{
    const struct cluster_log *l = context;

    log_seek_vector(l->log, ret);
}

static void low_water(void *context, struct vector *ret)
{
    const struct cluster_log *l = context;

    log_seek_low_water(l->log, bytes_of(NULL, 0), ret);
}

static void visible(void *context, struct vector *ret)
{
    const struct cluster_log *l = context;
    struct log_visible now;

    log_visible_now(l->log, &now);
    vector_copy(ret, &now.vector);
}

static uint64_t seek(void *context, const struct vector *after)
{
    const struct cluster_log *l = context;

    return log_seek(l->log, after);
}

struct peer_visit {
    bool (*visit)(void *visitor, const struct replication_record *r);
    void *visitor;
};

static bool give(uint64_t place, const struct record *record, void *context)
{
    const struct peer_visit *r = context;
    uint8_t room[RECORD_BLANK_BYTES_MAX];
    struct replication_record given = {.place = place,
                                       .origin = record->origin,
                                       .sequence = record->sequence,
                                       .predecessor = record->predecessor,
                                       .gone = record->gone,
                                       .bytes = record->whole};

    if (record->blank != EVENT_NOT_BLANK) {
        given.stand_in = record_encode_stand_in(record, room);
    }
    if (record->end) {
        given.remove_end = record_remove_end;
    }
    return r->visit(r->visitor, &given);
}

static int read_log(void *context,
                    uint64_t from,
                    size_t bytes_max,
                    bool (*visit)(void *visitor,
                                  const struct replication_record *r),
                    void *visitor)
{
    const struct cluster_log *l = context;
    struct peer_visit r = {.visit = visit, .visitor = visitor};
    struct why why;
    int rc = log_read(l->log,
                      from,
                      bytes_max < LOG_PAGE_BYTES_MAX ? bytes_max
                                                     : LOG_PAGE_BYTES_MAX,
                      give,
                      &r,
                      &why);

    if (rc != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
    }
    return rc;
}

static size_t holes(void *context, struct hole *ret, size_t max)
{
    struct cluster_log *l = context;

    return cluster_repair_holes(&l->repair, ret, max);
}

static void repair(void *context,
                   const struct hole *hole,
                   const struct peer_events *events)
{
    struct cluster_log *l = context;

    cluster_repair_fill(&l->repair, hole, events);
}

void cluster_log_tell_order(const struct cluster_log *l, struct hub *hub)
{
    struct order_state order;

    if (hub_next_order(hub, &order)) {
        log_inbox_order(l->inbox, &order);
    }
}

struct replication_options cluster_log_functions(struct cluster_log *l)
{
    return (struct replication_options){.context = l,
                                        .have = have,
                                        .low_water = low_water,
                                        .visible = visible,
                                        .seek = seek,
                                        .read = read_log,
                                        .store = store,
                                        .request = request,
                                        .skip = skip,
                                        .forked = forked,
                                        .wants_partition = wants_partition,
                                        .outdated = outdated,
                                        .holes = holes,
                                        .repair = repair};
}
