/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's members, for those who are not of its thread: who may be
 * forgotten, and whose events may yet come. */
#ifndef IO_CLUSTER_CLUSTER_MEMBERS_H
#define IO_CLUSTER_CLUSTER_MEMBERS_H

#include "cluster/hub/hub.h"
#include "proto/appsync/problem.h"
#include "src/io/log/log_inbox.h"
#include "src/node/common/metrics.h"

#include <pthread.h>

struct cluster_members {
    struct log *log;
    struct log_inbox *inbox;
    struct metrics *metrics;
    uint64_t prune_due_ms;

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

/* Take in what the hub knows now; once a minute, have the log forget origins
 * that will send nothing more. From the cluster's thread, a few times a second.
 */
void cluster_members_look(struct cluster_members *m, const struct hub *hub);

/* Whether a member may be forgotten, as of the last look: it is dead or has
 * left; or PROBLEM_MEMBER_UNKNOWN or _LIVES. Any thread. */
enum problem cluster_members_forgettable(struct cluster_members *m,
                                         uint64_t node);

#endif
