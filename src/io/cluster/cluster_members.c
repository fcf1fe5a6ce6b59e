/* SPDX-License-Identifier: Apache-2.0 */
/* Others read a copy behind a lock: the hub has none. */
#include "src/io/cluster/cluster_members.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"

#define PRUNE_INTERVAL_MS 60000

/* Who has left has handed all on. */
static void prune(const struct cluster_members *m,
                  const struct membership *members)
{
    const struct gossip_member *at;
    uint64_t *nodes = alloc_raw(MEMBERSHIP_TABLE_MAX * sizeof(nodes[0]));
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

void cluster_members_look(struct cluster_members *m, const struct hub *hub)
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
    if (now_ms >= m->prune_due_ms) {
        m->prune_due_ms = now_ms + PRUNE_INTERVAL_MS;
        prune(m, members);
        tell_origins(m);
    }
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
    check(pthread_mutex_init(&m->lock, NULL) == 0);
}

void cluster_members_done(struct cluster_members *m)
{
    pthread_mutex_destroy(&m->lock);
}
