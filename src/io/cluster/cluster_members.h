/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's members, for those who are not of its thread: who may be
 * forgotten, whose events may yet come, and how far each is behind. */
#ifndef IO_CLUSTER_CLUSTER_MEMBERS_H
#define IO_CLUSTER_CLUSTER_MEMBERS_H

#include "cluster/hub/hub.h"
#include "proto/appsync/problem.h"
#include "src/io/log/log_inbox.h"
#include "src/node/common/metrics.h"
#include "storage/log/log_lag.h"

#include <pthread.h>

/* How this node knows what a member has. */
enum cluster_basis {
    CLUSTER_BASIS_NONE,
    CLUSTER_BASIS_LINK,      /* the member reports it */
    CLUSTER_BASIS_LAST_LINK, /* it did until its link closed */
    CLUSTER_BASIS_START, /* it is assumed to have all from before our start */
};

struct cluster_lag {
    uint64_t node;
    bool dead;
    enum cluster_basis basis;
    struct log_lag lag;
};

struct cluster_members {
    struct log *log;
    struct log_inbox *inbox;
    struct metrics *metrics;
    uint64_t prune_due_ms;
    uint64_t table_due_ms;
    uint64_t final_ms; /* when the upgrade becomes final; 0: it must not */
    struct vector at_start;
    struct vector former;     /* the stored members, until one of them links */
    bool noted;               /* it has recorded the downtime of lost members */
    struct vector due;        /* what the log had at the last measurement */
    struct cluster_lag *lags; /* in the order of membership_at() */
    size_t lag_count;

    pthread_mutex_t lock; /* over the rest */
    struct cluster_member {
        uint64_t node;
        bool gone;                 /* dead, or has left */
    } known[MEMBERSHIP_TABLE_MAX]; /* none that is forgotten */
    size_t known_count;
};

/* The first three fields are set. */
void cluster_members_begin(struct cluster_members *m);
void cluster_members_done(struct cluster_members *m);

/* Tell a new hub how long the dead members of its table have been gone. */
void cluster_members_restore(struct cluster_members *m,
                             struct hub *hub,
                             struct bytes table);

/* Take in what the hub knows now; once a minute, have the log forget origins
 * that will send nothing more. From the cluster's thread, a few times a second.
 */
void cluster_members_look(struct cluster_members *m,
                          struct hub *hub,
                          struct registry *registry);

/* Update `lags`, from the cluster's thread. Events that came after the previous
 * call count as in transit, so members that keep up cost no read of the log. */
void cluster_members_measure(struct cluster_members *m, const struct hub *hub);

/* Whether a member may be forgotten, as of the last look: it is dead or has
 * left; or PROBLEM_MEMBER_UNKNOWN or _LIVES. Any thread. */
enum problem cluster_members_forgettable(struct cluster_members *m,
                                         uint64_t node);

/* The part of cluster_members_look() that tells the log thread how far the node
 * has caught up. */
void cluster_members_settle(const struct cluster_members *m,
                            const struct hub *hub);

#endif
