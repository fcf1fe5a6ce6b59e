/* SPDX-License-Identifier: Apache-2.0 */
/* Between replication's functions and the log's. */
#include "src/io/cluster/cluster_log.h"

#include "src/io/log/peer_batch.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_break.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_placeholder.h"
#include "storage/upkeep/log_latest.h"
#include "storage/upkeep/log_partition.h"
#include "storage/upkeep/log_stale.h"

/* Peers that keep up get every update. It is well below the time for which a
 * removal outlives its last announcement (hub_values_settled()). */
#define RECENT_MS 2000

static void store(void *context, const struct peer_events *events)
{
    struct cluster_log *l = context;
    struct batch *batch;

    if (intake_over(l->intake, 2) || l->inbox->clock_unchecked) {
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

static struct order_request request(void *context,
                                    struct order_eager **ret_eager)
{
    const struct cluster_log *l = context;

    return log_inbox_request(l->inbox, ret_eager);
}

static bool holders(void *context, struct vector *ret)
{
    return log_holders(((struct cluster_log *)context)->log, ret);
}

/* The inbox is read first, because it forgets what the log has stored. A floor
 * is no event. */
static uint64_t received(void *context, uint64_t origin)
{
    const struct cluster_log *l = context;
    uint64_t waiting = log_inbox_received(l->inbox, origin);
    uint64_t stored = log_seek_last(l->log, origin);

    return stored > waiting && stored != log_seek_last(l->log, VECTOR_FLOOR)
               ? stored
               : waiting;
}

static void find_damaged(void *context, struct peer_gap *gap)
{
    const struct cluster_log *l = context;
    const struct hole range = {
        .origin = gap->origin, .after = gap->from, .until = gap->to};

    log_placeholder_find(l->log, &range, &gap->damaged);
    log_loss_peer_describe(l->log, &range, &gap->spaces);
}

static void note_damaged(void *context, const struct peer_gap *gap)
{
    const struct cluster_log *l = context;
    const struct hole range = {
        .origin = gap->origin, .after = gap->from, .until = gap->to};

    log_placeholder_note(l->log, gap->origin, &gap->damaged);
    log_loss_peer_expect(l->log, &range, &gap->spaces);
}

static void skip(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    struct cluster_log *l = context;
    struct batch *batch =
        batch_new_skip(l->intake, l->shard_count, origin, from, to);

    /* A source begins a partition with a skip of what is before its window. */
    batch->warns = event_is_engine(from) == event_is_engine(to);
    log_inbox_store(l->inbox, batch);
}

static void forked(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    struct cluster_log *l = context;

    if (log_break_lost_until(l->log, (struct vector_entry){origin, to}) == 0) {
        log_inbox_store(
            l->inbox,
            batch_new_fork(l->intake, l->shard_count, origin, from, to));
    }
}

static bool wants_partition(void *context, uint64_t origin)
{
    const struct cluster_log *l = context;

    return log_partition_is_configured(l->log, origin);
}

static void opened(void *context, uint64_t node, const struct vector *have)
{
    const struct cluster_log *l = context;

    if (log_latest_outlived(l->log, have)) {
        logger_line(
            LOGGER_CLUSTER_STALE,
            "node=%016llx reason=\"it lacks removals that this node has "
            "forgotten\" action=\"it drops the removed values\"",
            (unsigned long long)node);
    }
}

static void forgotten(void *context,
                      const struct vector *heard,
                      struct vector *ret)
{
    const struct cluster_log *l = context;

    log_loss_forgotten(l->log, heard, ret);
}

static bool describe(void *context,
                     const struct replication_record *record,
                     bool pending,
                     struct buffer *question)
{
    const struct cluster_log *l = context;
    bool behind = log_inbox_is_behind(l->inbox);

    log_stale_describe(
        log_index(l->log), record->place, record->bytes, pending, question);
    return !behind;
}

static bool judge(void *context, struct bytes question, struct buffer *verdicts)
{
    const struct cluster_log *l = context;
    bool behind = log_inbox_is_behind(l->inbox);

    log_stale_judge(l->log, question, verdicts);
    return !behind;
}

static void drop(void *context, const uint64_t *places, size_t count)
{
    const struct cluster_log *l = context;

    log_inbox_stale(l->inbox, places, count);
}

static void base(void *context, struct vector *ret)
{
    const struct cluster_log *l = context;

    log_seek_base(l->log, ret);
}

static struct bytes stand_in(void *context,
                             struct replication_record *hole,
                             uint8_t room[REPLICATION_STAND_IN_BYTES_MAX])
{
    const struct cluster_log *l = context;
    struct log_loss_run run = {.range = {.origin = hole->origin,
                                         .after = hole->predecessor,
                                         .until = hole->sequence}};
    struct event event = {
        .origin = hole->origin, .predecessor = hole->predecessor, .gone = true};

    if (log_hole_in_base(
            l->log, hole->origin, hole->predecessor, hole->place)) {
        return bytes_of(NULL, 0);
    }
    log_loss_peer_name(l->log, &run);
    event.sequence = hole->sequence = run.range.until;
    event.channel = bytes_of(run.channel, run.len);
    record_encode(&event, room);
    return bytes_of(room, record_len(&event));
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
    struct log *log;
    uint64_t old_place; /* later ones are recent; 0: the log has no values */
};

/* Another peer may have forgotten the removal that superseded such a value, and
 * a new node would then keep it. A peer would also keep an expired value, as
 * expiry goes by its own order of places. A blank record counts as a removal.
 */
static bool is_removed(const struct peer_visit *r,
                       uint64_t place,
                       const struct record *record)
{
    struct index *index = log_index(r->log);
    uint64_t value_bytes = 0;
    enum index_role role;

    if (!index_latest_any(index) || record->gone ||
        record->blank != EVENT_NOT_BLANK) {
        return false;
    }
    role = index_latest_role(index, record->channel, place);
    if (role == INDEX_REMOVAL || role == INDEX_LAST_REMOVAL) {
        return index_state(index, record->channel, place, 0) != EVENT_RETAINED;
    }
    if (role != INDEX_OUTDATED || place > r->old_place) {
        return false;
    }
    (void)index_latest_usage(index, record->channel, &value_bytes);
    return value_bytes == 0;
}

static bool give(uint64_t place, const struct record *record, void *context)
{
    const struct peer_visit *r = context;
    uint8_t blank[RECORD_BLANK_BYTES_MAX];
    struct replication_record given = {.place = place,
                                       .origin = record->origin,
                                       .sequence = record->sequence,
                                       .predecessor = record->predecessor,
                                       .gone = record->gone,
                                       .base =
                                           place < log_latest_base_end(r->log),
                                       .bytes = record->whole};

    if (is_removed(r, place, record)) {
        given.bytes = record_encode_blank(record, EVENT_BLANK_EXPIRED, blank);
    }
    return r->visit(r->visitor, &given);
}

/* A peer assumes that each namespace of a stand-in has lost events up to its
 * end. So it gets a stand-in in parts, which end where a namespace does. */
static bool give_parts(uint64_t place,
                       const struct record *record,
                       void *context)
{
    const struct peer_visit *r = context;
    bool more = true;

    if (!record->gone || event_is_engine(record->sequence)) {
        return give(place, record, context);
    }
    for (uint64_t at = record->predecessor; more && at < record->sequence;) {
        struct log_loss_run run = {.range = {.origin = record->origin,
                                             .after = at,
                                             .until = record->sequence}};
        struct event event = {.origin = record->origin,
                              .predecessor = at,
                              .blank = record->blank,
                              .gone = true};
        uint8_t room[RECORD_BLANK_BYTES_MAX];
        struct record part;

        log_loss_peer_narrow(r->log, record->channel, &run);
        event.sequence = at = run.range.until;
        event.channel = bytes_of(run.channel, run.len);
        record_encode(&event, room);
        part = record_of(&event);
        part.whole = bytes_of(room, record_len(&event));
        more = give(place, &part, context);
    }
    return more;
}

static uint64_t old_place(struct log *log)
{
    return index_latest_any(log_index(log))
               ? log_window_taken_before(log, clock_now().wall_ms - RECENT_MS)
               : 0;
}

static int read_log(void *context,
                    uint64_t from,
                    size_t bytes_max,
                    bool (*visit)(void *visitor,
                                  const struct replication_record *r),
                    void *visitor)
{
    const struct cluster_log *l = context;
    struct peer_visit r = {visit, visitor, l->log, old_place(l->log)};
    struct why why;
    int rc = log_read(l->log,
                      from,
                      bytes_max < LOG_PAGE_BYTES_MAX ? bytes_max
                                                     : LOG_PAGE_BYTES_MAX,
                      give_parts,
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
                                        .stand_in = stand_in,
                                        .base = base,
                                        .store = store,
                                        .request = request,
                                        .holders = holders,
                                        .received = received,
                                        .skip = skip,
                                        .find_damaged = find_damaged,
                                        .note_damaged = note_damaged,
                                        .forked = forked,
                                        .wants_partition = wants_partition,
                                        .opened = opened,
                                        .forgotten = forgotten,
                                        .describe = describe,
                                        .judge = judge,
                                        .drop = drop,
                                        .holes = holes,
                                        .repair = repair};
}
