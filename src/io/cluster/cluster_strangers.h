/* SPDX-License-Identifier: Apache-2.0 */
/* Those who knock at the cluster's port and are not let in. */
#ifndef IO_CLUSTER_CLUSTER_STRANGERS_H
#define IO_CLUSTER_CLUSTER_STRANGERS_H

#include "cluster/hub/hub.h"
#include "src/node/common/metrics.h"

/* Count them, and all that has knocked, in the metrics; tell of them now and
 * then. To be called a few times a second. `told`, 0 at first, is how many have
 * been passed on to the logger. */
void cluster_strangers_count(const struct hub *h,
                             struct metrics *metrics,
                             uint64_t *told);

#endif
