/* SPDX-License-Identifier: Apache-2.0 */
/* How long each dead or departed member has been gone. The time is in the
 * registry, so it survives the restart and the replacement of other nodes:
 *
 *     "gone/" and the member's ID, in hex
 *         u64 incarnation, u64 milliseconds gone, u64 Unix time of the entry
 *
 * Only time in which a node runs counts, on its monotonic clock. A start adds
 * the wall time since the entry, but at most ABSENCE_SAVE_MS. So neither a
 * wrong clock nor a long shutdown makes a cluster forget a member. */
#ifndef CLUSTER_HUB_ABSENCE_H
#define CLUSTER_HUB_ABSENCE_H

#include "cluster/membership/membership.h"
#include "cluster/shared/registry.h"

#define ABSENCE_PREFIX "gone/"
#define ABSENCE_SAVE_MS (UINT64_C(10) * 60 * 1000)

/* Adopt the stored times that are longer than those of `m`, and renew those
 * that are ABSENCE_SAVE_MS behind. `starting` marks a process's first call. */
void absence_sync(struct membership *m,
                  struct registry *r,
                  uint64_t wall_ms,
                  bool starting);

/* Delete this node's entries of members that are back or forgotten. */
void absence_prune(const struct membership *m, struct registry *r);

#endif
