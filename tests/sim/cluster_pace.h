/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold for a paced reader of values: on one subscription, its node
 * produces two updates of a channel at least the interval apart.
 *
 * Buffers can delay one update more than the next, so arrival times say too
 * little. The checker instead keeps the earliest time at which the node can
 * have produced each update: after the event was published, and an interval
 * after the channel's previous update. No update may arrive before that time.
 *
 * A channel may repeat sooner with the `null` for an expired or erased value,
 * after a reset, and after an incomplete round (replay_latest.h). The reader
 * cannot see rounds, and a plain one is not told of resets, so the checker
 * infers both from the pages that the reader's shard reads. */
#ifndef TESTS_SIM_CLUSTER_PACE_H
#define TESTS_SIM_CLUSTER_PACE_H

#include "tests/sim/cluster_check.h"

/* Of one subscription. */
struct sim_pace {
    struct check *check;
    const char *pattern;
    size_t node;
    size_t shard;
    uint64_t interval_ms; /* 0: it is not paced */
    uint64_t asked_ms;

    /* A round is incomplete if it ends before the place that the node had
     * stored at the subscribe. `stored_place` is at least that place, and is 0
     * until the reader has the response. */
    uint64_t stored_place;
    uint64_t first_until; /* the end of its first page's round, or UINT64_MAX */

    uint64_t irregular_ms; /* of the last reset or incomplete round; or 0 */
    uint64_t earliest_ms[WORLD_ALL_CHANNELS]; /* of the last update; 0: none */
};

/* The reader subscribes with `asked_interval_ms`, which may be 0. The
 * namespace's update_interval applies if it is longer. */
void sim_pace_begin(struct sim_pace *p,
                    struct check *c,
                    const struct net_socket *server,
                    const char *pattern,
                    uint64_t asked_interval_ms);
void sim_pace_subscribed(struct sim_pace *p);

/* A shard of `node` has read a page, for any reader. */
void sim_pace_page(struct sim_pace *p,
                   size_t node,
                   const struct log_page_request *request,
                   const struct log_page *page);

/* The reader gets that event; 0 is the `null` of an expired or erased value. */
void sim_pace_given(struct sim_pace *p, uint64_t number);

#endif
