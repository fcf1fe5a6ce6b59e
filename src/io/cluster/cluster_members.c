/* SPDX-License-Identifier: Apache-2.0 */
/* Others read a copy behind a lock: the hub has none.
 *
 * Four times a second, a node compares what each member has announced with what
 * its own log held at the previous comparison, so events in transit are no lag.
 * The lag is the age of the first event that the member lacks, and the backlog
 * is the number of records from there on (storage/log/log_lag). An engine's
 * event counts from when this node stored it. */
#include "src/io/cluster/cluster_members.h"

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/hub/absence.h"
#include "cluster/shared/registry_key.h"
#include "src/io/log/log_crowd.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "src/node/config/rollout.h"
#include "src/node/scope/downtime.h"
#include "src/node/scope/origin_table.h"
#include "storage/index/index_latest.h"

#include <stdlib.h>

#define PRUNE_INTERVAL_MS 60000
#define TABLE_INTERVAL_MS 1000

/* A joining node gets the registry before it knows all members. */
#define AGREEMENT_MS 2000

/* Who has left has handed all on. */
static void prune(const struct cluster_members *m,
                  const struct membership *members)
{
    const struct gossip_member *at;
    uint64_t *nodes = alloc_array(MEMBERSHIP_TABLE_MAX, sizeof(nodes[0]));
    size_t count = 0;

    for (size_t i = 0; (at = membership_at(members, i)) != NULL; i++) {
        if (at->state != GOSSIP_LEFT && at->state != GOSSIP_FORGOTTEN) {
            nodes[count++] = at->id;
        }
    }
    log_inbox_prune(m->inbox, nodes, count);
}

static void tell_origins(const struct cluster_members *m)
{
    struct vector have;

    log_seek_vector(m->log, &have);
    metrics_set(m->metrics, cluster_origins, have.count);
    if (have.count > REPLICATION_ORIGINS_MAX) {
        logger_line(LOGGER_CLUSTER_ORIGINS,
                    "count=%zu reason=\"too many nodes joined and left within "
                    "an hour; events from further new nodes are refused\"",
                    have.count);
    }
}

static bool keeps_values(const struct cluster_members *m)
{
    return log_inbox_is_behind(m->inbox) || index_latest_any(log_index(m->log));
}

void cluster_members_settle(const struct cluster_members *m,
                            const struct hub *hub)
{
    struct vector settled;

    hub_values_settled(hub, &settled);
    m->inbox->removals_from = log_seek(m->log, &settled);
    log_crowd_set_complete(m->inbox, hub_values_complete(hub));
}

/* Returns whether all members agree that the upgrade is final. A member that is
 * down may return with another release. */
static bool note_releases(const struct hub *hub, struct registry *registry)
{
    const struct membership *members = hub_membership(hub);
    const struct gossip_member *at;
    struct hub_link_stat stat;
    bool agreed = true;

    for (size_t i = 0; (at = membership_at(members, i)) != NULL; i++) {
        hub_link_stat(hub, at->id, &stat);
        if (at->state != GOSSIP_FORGOTTEN) {
            rollout_note_member(registry, clock_now().wall_ms, at->id);
        }
        agreed &= at->state == GOSSIP_FORGOTTEN ||
                  ((stat.open || at->id == hub_identity(hub)) &&
                   rollout_agrees(registry, at->id));
    }
    return agreed;
}

/* A new node that has met no other may yet join an older cluster. */
static void follow_upgrade(struct cluster_members *m,
                           const struct hub *hub,
                           struct registry *registry)
{
    struct moment now = clock_now();

    if (!note_releases(hub, registry) ||
        (!hub_met(hub) && rollout_formats(registry) == RELEASE_CURRENT)) {
        m->final_ms = 0;
    } else if (m->final_ms == 0) {
        m->final_ms = now.mono_ms + AGREEMENT_MS;
    } else if (now.mono_ms >= m->final_ms) {
        rollout_finalize(registry, now.wall_ms);
    }
}

/* Delete this node's copies of the keys of former members. */
static void prune_keys(struct log *log, struct hub *hub, struct registry *r)
{
    const struct membership *members = hub_membership(hub);

    absence_prune(members, r);
    for (uint64_t id = 0; registry_key_next(r, DOWNTIME_PREFIX, &id);) {
        if (!log_seek_knows(log, id) && hub_values_complete(hub)) {
            registry_forget(r, REGISTRY_KEY(DOWNTIME_PREFIX, id));
        }
    }
    for (uint64_t id = 0; rollout_next_member(r, &id);) {
        const struct gossip_member *m = membership_find(members, id);

        if (m == NULL || m->state == GOSSIP_FORGOTTEN) {
            rollout_forget(r, id);
        }
    }
}

static bool is_live(const struct gossip_member *member)
{
    return member != NULL &&
           (member->state == GOSSIP_ALIVE || member->state == GOSSIP_SUSPECT);
}

/* The linked node with the lowest ID writes the tables for cursors. */
static bool writes_tables(const struct hub *hub)
{
    const struct gossip_member *at;
    struct hub_link_stat stat;

    for (size_t i = 0; (at = membership_at(hub_membership(hub), i)) != NULL &&
                       at->id < hub_identity(hub);
         i++) {
        hub_link_stat(hub, at->id, &stat);
        if (stat.open) {
            return false;
        }
    }
    return hub_values_complete(hub);
}

/* A cluster that has replaced few nodes needs no table. */
static void renew_table(const struct hub *hub, struct registry *registry)
{
    struct vector have;
    size_t retired = 0;

    hub_have(hub, &have);
    vector_remove_partitions(&have);
    for (size_t i = 0; i < have.count; i++) {
        retired += !is_live(membership_find(
            hub_membership(hub), event_origin_node(have.entries[i].origin)));
    }
    if (retired >= ORIGIN_TABLE_STEP && writes_tables(hub)) {
        origin_table_renew(registry,
                           clock_now().wall_ms,
                           &have,
                           hub_values_member_absent(hub));
    }
}

/* A node that is not among its stored members and meets none of them was
 * restored with its whole cluster. They may only be out of reach, so it forgets
 * them only when other nodes have all of their addresses. */
static void follow_lost(struct cluster_members *m,
                        struct hub *hub,
                        struct registry *registry)
{
    struct membership *members = hub_membership_mutable(hub);
    bool absent = hub_values_member_absent(hub);
    bool restored =
        m->former.count > 0 && !vector_knows(&m->former, hub_identity(hub));
    bool due = !m->noted && hub_values_complete(hub) && (!absent || restored);
    const struct gossip_member *at;
    struct hub_link_stat stat;

    m->noted |= due;
    for (size_t i = 0; (at = membership_at(members, i)) != NULL; i++) {
        hub_link_stat(hub, at->id, &stat);
        if (stat.open && vector_knows(&m->former, at->id)) {
            m->former.count = 0;
        } else if (due && !stat.open && at->id != hub_identity(hub)) {
            downtime_note(registry, clock_now().wall_ms, at->id, &m->due);
        }
    }
    for (size_t i = 0; restored && !absent && i < m->former.count; i++) {
        (void)membership_forget(
            members, clock_now().mono_ms, m->former.entries[i].origin);
    }
}

void cluster_members_look(struct cluster_members *m,
                          struct hub *hub,
                          struct registry *registry)
{
    const struct membership *members = hub_membership(hub);
    uint64_t now_ms = clock_now().mono_ms;
    const struct gossip_member *at;

    pthread_mutex_lock(&m->lock);
    m->known_count = 0;
    for (size_t i = 0; (at = membership_at(members, i)) != NULL; i++) {
        if (at->state != GOSSIP_FORGOTTEN) {
            m->known[m->known_count++] = (struct cluster_member){
                .node = at->id,
                .gone = at->state == GOSSIP_DEAD || at->state == GOSSIP_LEFT,
            };
        }
    }
    pthread_mutex_unlock(&m->lock);
    if (registry != NULL) {
        follow_upgrade(m, hub, registry);
        follow_lost(m, hub, registry);
        absence_sync(
            hub_membership_mutable(hub), registry, clock_now().wall_ms, false);
    }
    if (registry != NULL && now_ms >= m->table_due_ms) {
        m->table_due_ms = now_ms + TABLE_INTERVAL_MS;
        renew_table(hub, registry);
    }
    cluster_members_settle(m, hub);
    if (now_ms >= m->prune_due_ms) {
        m->prune_due_ms = now_ms + PRUNE_INTERVAL_MS;
        if (!keeps_values(m) || hub_values_complete(hub)) {
            prune(m, members);
        }
        if (registry != NULL) {
            prune_keys(m->log, hub, registry);
        }
        tell_origins(m);
    }
}

/* A member has its own events, also those that came through another node. */
static void add_own(const struct vector *due,
                    uint64_t node,
                    struct vector *have)
{
    for (size_t i = 0; i < due->count; i++) {
        const struct vector_entry *e = &due->entries[i];

        if (event_same_node(e->origin, node)) {
            (void)vector_raise(have, e->origin, e->sequence);
        }
    }
}

static enum cluster_basis find_have(const struct cluster_members *m,
                                    const struct hub *hub,
                                    const struct gossip_member *member,
                                    struct hub_link_stat *ret)
{
    const struct vector *parted = hub_link_parted_have(hub, member->id);

    hub_link_stat(hub, member->id, ret);
    if (member->id == hub_identity(hub) || member->state == GOSSIP_LEFT ||
        member->state == GOSSIP_FORGOTTEN) {
        return CLUSTER_BASIS_NONE;
    }
    if (ret->open) {
        return CLUSTER_BASIS_LINK;
    }
    if (parted == NULL && member->state == GOSSIP_ALIVE) {
        return CLUSTER_BASIS_NONE;
    }
    vector_copy(&ret->have, parted != NULL ? parted : &m->at_start);
    add_own(&m->due, member->id, &ret->have);
    return parted != NULL ? CLUSTER_BASIS_LAST_LINK : CLUSTER_BASIS_START;
}

static struct cluster_lag measure(const struct cluster_members *m,
                                  const struct hub *hub,
                                  const struct gossip_member *member)
{
    struct hub_link_stat stat;
    struct cluster_lag ret = {.node = member->id,
                              .dead = member->state == GOSSIP_DEAD,
                              .basis = find_have(m, hub, member, &stat)};
    struct why why;

    for (size_t i = 0; i < m->lag_count; i++) {
        const struct cluster_lag *last = &m->lags[i];

        /* A new link may show that the member lacks older events. */
        if (last->node == ret.node &&
            (last->basis == ret.basis || last->basis == CLUSTER_BASIS_LINK)) {
            ret.lag = last->lag;
        }
    }
    if (ret.basis != CLUSTER_BASIS_NONE &&
        log_lag_update(m->log, &m->due, &stat.have, &ret.lag, &why) != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
        ret.basis = CLUSTER_BASIS_NONE;
    }
    return ret;
}

/* The first place that a member lacks; 0: there is none. A dead member does
 * not count: if it returns, its readers get a gap for what has expired. */
static uint64_t first_lacked(const struct cluster_members *m, bool linked)
{
    uint64_t first = 0;

    for (size_t i = 0; i < m->lag_count; i++) {
        const struct cluster_lag *l = &m->lags[i];

        if (l->basis != CLUSTER_BASIS_NONE &&
            (l->basis == CLUSTER_BASIS_LINK || (!linked && !l->dead)) &&
            l->lag.place > 0 && (first == 0 || l->lag.place < first)) {
            first = l->lag.place;
        }
    }
    return first;
}

void cluster_members_measure(struct cluster_members *m, const struct hub *hub)
{
    const struct membership *members = hub_membership(hub);
    struct cluster_lag *lags;
    size_t count = 0;

    while (membership_at(members, count) != NULL) {
        count++;
    }
    lags = alloc_array(count, sizeof(lags[0]));
    for (size_t i = 0; i < count; i++) {
        lags[i] = measure(m, hub, membership_at(members, i));
    }
    free(m->lags);
    m->lags = lags;
    m->lag_count = count;
    hub_have(hub, &m->due);
    m->inbox->linked_from = first_lacked(m, true);
    m->inbox->any_from = first_lacked(m, false);
}

enum problem cluster_members_forgettable(struct cluster_members *m,
                                         uint64_t node)
{
    enum problem problem = PROBLEM_MEMBER_UNKNOWN;

    pthread_mutex_lock(&m->lock);
    for (size_t i = 0; i < m->known_count; i++) {
        if (m->known[i].node == node) {
            problem = m->known[i].gone ? PROBLEM_NONE : PROBLEM_MEMBER_LIVES;
        }
    }
    pthread_mutex_unlock(&m->lock);
    return problem;
}

void cluster_members_begin(struct cluster_members *m)
{
    uint64_t now = event_sequence_next(0, clock_now().wall_ms);

    check(pthread_mutex_init(&m->lock, NULL) == 0);
    log_seek_vector(m->log, &m->at_start);
    (void)vector_raise(&m->at_start, VECTOR_FLOOR, now);
    for (size_t i = 0; i < m->at_start.count; i++) {
        (void)vector_raise(&m->at_start, m->at_start.entries[i].origin, now);
    }
}

static void add_former(void *former, const struct gossip_member *member)
{
    (void)vector_set(former, member->id, 0);
}

void cluster_members_restore(struct cluster_members *m,
                             struct hub *hub,
                             struct bytes table)
{
    (void)gossip_table_read(table, add_former, &m->former);
    absence_sync(hub_membership_mutable(hub),
                 m->inbox->registry,
                 clock_now().wall_ms,
                 true);
}

void cluster_members_done(struct cluster_members *m)
{
    free(m->lags);
    pthread_mutex_destroy(&m->lock);
}
