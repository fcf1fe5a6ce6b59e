/* SPDX-License-Identifier: Apache-2.0 */
/* Which members honor `keep = latest`. Each that does has a key in the shared
 * registry, so a node also knows it at its start, and of members that are down:
 *
 *     "latest/" and its ID, in hex     u8 1
 *
 * A member writes its own key. Its peers remove it after a rollback. */
#ifndef IO_CLUSTER_CLUSTER_LATEST_H
#define IO_CLUSTER_CLUSTER_LATEST_H

#include "base/why.h"
#include "cluster/hub/hub.h"

void cluster_latest_note(struct registry *r, uint64_t node, bool honors);

/* Delete this node's copy of the keys of nodes that are no members. */
void cluster_latest_prune(struct registry *r, const struct membership *members);

/* RC_UNSUPPORTED, and a sentence that names it: a member in `table_file` that
 * is not forgotten has no key. Other errors as cluster_table_read(). */
int cluster_latest_check(struct registry *r,
                         const char *table_file,
                         struct why *why);

#endif
