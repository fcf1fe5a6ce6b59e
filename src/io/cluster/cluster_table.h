/* SPDX-License-Identifier: Apache-2.0 */
/* The file that holds what was last known of the cluster's members. Without it,
 * a node that starts again would take itself for all there is.
 *
 * The file is a table of member records (proto/peer/gossip.h). The first record
 * is a header with the text "weir members 1" and no state.
 * A file without a header has version 1. */
#ifndef IO_CLUSTER_CLUSTER_TABLE_H
#define IO_CLUSTER_CLUSTER_TABLE_H

#include "base/why.h"
#include "cluster/hub/hub.h"
#include "src/node/common/metrics.h"

#define CLUSTER_TABLE_FILE "members" /* in the data directory */
#define CLUSTER_TABLE_BYTES_MAX ((size_t)1 << 20)

struct cluster_table {
    const char *path;
    struct metrics *metrics;
    uint64_t digest;      /* of what is in the file; 0: none */
    uint64_t save_due_ms; /* not before */
};

/* Read the file into `ret`, which stays empty when there is none. RC_CORRUPT,
 * RC_UNSUPPORTED (a newer version), or as file_read(), with a sentence. */
int cluster_table_read(const char *path, struct buffer *ret, struct why *why);

/* Write it anew when the hub knows something else. What fails is logged, and
 * tried again some seconds later. */
void cluster_table_save(struct cluster_table *t, const struct hub *hub);

#endif
