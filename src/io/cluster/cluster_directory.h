/* SPDX-License-Identifier: Apache-2.0 */
/* Whose the data directory is. The node's own registry key ".cluster" holds a
 * key derived from the cluster secret with which the directory was last
 * accepted. Another secret means a rotation or another cluster, which
 * cluster/hub/hub_quarantine.c tells apart. */
#ifndef IO_CLUSTER_CLUSTER_DIRECTORY_H
#define IO_CLUSTER_CLUSTER_DIRECTORY_H

#include "cluster/hub/hub.h"

struct cluster_directory {
    struct registry *registry; /* NULL once it has the mark */
    uint8_t mark[CLUSTER_SECRET_KEY_BYTES];
};

/* Set `directory` and `links_from_ms` from the other options. With `merge`,
 * any directory is accepted. */
void cluster_directory_open(struct cluster_directory *d,
                            struct hub_options *options,
                            bool merge);

/* After each step of the hub: mark the directory once it is accepted. */
void cluster_directory_follow(struct cluster_directory *d,
                              const struct hub *hub);

#endif
