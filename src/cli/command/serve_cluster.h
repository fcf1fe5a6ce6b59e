/* SPDX-License-Identifier: Apache-2.0 */
/* The settings of a node's cluster, as the server wants them: its files read,
 * its texts taken apart. */
#ifndef CLI_COMMAND_SERVE_CLUSTER_H
#define CLI_COMMAND_SERVE_CLUSTER_H

#include "proto/peer/cluster_secret.h"
#include "src/config/settings/settings.h"
#include "src/io/cluster/cluster_loop.h"
#include "src/io/os/file.h"
#include "src/io/server/server.h"

struct serve_cluster {
    struct server_cluster server; /* points to what stands below */
    struct address seeds[CLUSTER_SEEDS_MAX];
    uint8_t *secret; /* alloc_secret() */
    char urls[GOSSIP_URLS_BYTES_MAX + 1];
    char table_file[FILE_PATH_BYTES_MAX];
};

/* Whether the node is to be in a cluster. */
bool serve_cluster_wanted(const struct settings *s);

/* Read the secret's file and what the settings say, which are borrowed. Any
 * error, with a sentence that names the setting or the file. In either case
 * serve_cluster_done() has to wipe the secret. */
int serve_cluster_read(const struct settings *s,
                       struct serve_cluster *ret,
                       struct why *why);
void serve_cluster_done(struct serve_cluster *c);

#endif
