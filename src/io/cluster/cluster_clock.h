/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a system clock that is far ahead from expiring anything.
 *
 * At the start, and after the clock has jumped forward, the time is unchecked:
 * the log neither ages nor stores events until the peers have told their time.
 * If they contradict the system's clock, the whole process uses their time
 * (clock_guard()) until that clock is corrected or they agree with it. A node
 * that reaches no peer has to trust its own clock. Even then, a jump does not
 * age the log's events (storage/index/log_taken.h).
 *
 * It belongs to the cluster thread. */
#ifndef IO_CLUSTER_CLUSTER_CLOCK_H
#define IO_CLUSTER_CLUSTER_CLOCK_H

#include "cluster/hub/hub.h"

enum cluster_clock_state {
    CLUSTER_CLOCK_STARTING,
    CLUSTER_CLOCK_JUMPED,
    CLUSTER_CLOCK_TRUSTED,
    CLUSTER_CLOCK_AHEAD,
};

/* Zeroed, with `apart_ms_max` set, it is that of a starting node. */
struct cluster_clock {
    uint64_t apart_ms_max; /* 0: the system's clock is always trusted */
    enum cluster_clock_state state;
    struct moment trusted;
    uint64_t since_ms; /* the start or the last jump */
    uint64_t due_ms;
    bool told_wrong;
};

/* After each step of the hub, with the clock_system() of that step. Returns
 * whether the time is unchecked. */
bool cluster_clock_check(struct cluster_clock *c,
                         struct hub *hub,
                         struct moment now);

/* How far the system's clock is ahead of the cluster's; below 0: behind. */
int64_t cluster_clock_ahead_ms(const struct hub *hub);

/* How far the fastest clock of this node and its peers is ahead of the slowest.
 */
uint64_t cluster_clock_spread_ms(const struct hub *hub);

/* Log a change of hub_clock_is_wrong(), and return whether there was one. */
bool cluster_clock_tell(struct cluster_clock *c, const struct hub *hub);

#endif
