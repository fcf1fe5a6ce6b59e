/* SPDX-License-Identifier: Apache-2.0 */
/* The control plane of a node that runs: it answers SDKs and `weir apply`, puts
 * what the node's file says into the catalog, and makes of the catalog what the
 * server works with. Of the main thread, which may wait.
 *
 * For an admin request, the main thread edits a draft of the catalog and
 * compiles it. Unless the snapshot has a new error, it writes the change under
 * one timestamp, syncs, and waits for the other copies. Shards write sinks and
 * revocations themselves, and join this path at the sync. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_H
#define CONFIG_CONTROL_PLANE_PLANE_H

#include "src/config/compile/config_compile.h"
#include "src/config/settings/settings.h"
#include "src/io/server/server.h"

/* A configuration file after settings_load(). Both are borrowed. */
struct plane_source {
    const struct settings *settings;
    const struct catalog *declared;
};

struct plane {
    struct plane_source file; /* in effect */
    struct config_node node;  /* from that file */
    bool has_cluster;
    struct registry *registry;
    struct log *log;
    uint8_t *issuer;        /* of listed keys: alloc_secret() */
    struct address clients; /* where they come in */
    struct catalog catalog; /* follows the registry */
    struct config_snapshot *config;
    uint64_t config_inputs; /* a hash of what it was compiled from */
    /* The snapshot that validated the latest change, until the next compile
     * reuses its parts; else NULL. */
    struct config_snapshot *validated;
    uint64_t logged_sum;    /* of the catalog */
    struct texts *warnings; /* if set, a file only adds to these */
    struct server_node server;
    bool ready;

    /* While the node starts or is cut off, an edit of the file is tentative: it
     * gives way to the peers' changes, and is merged with them afterwards. */
    struct buffer unsettled; /* what the last such edit has stored */
    uint64_t cut_off_ms;     /* when the node was last cut off */
    uint64_t hold_grounds;   /* when a shorter retention was last judged */
    bool has_caught_up; /* with its peers, at this very moment of its start */
    bool has_written;   /* the catalog's latest change is this node's */
};

void plane_init(struct plane *p, struct plane_source file);
void plane_done(struct plane *p);

struct server_plane plane_view(struct plane *p);

/* The node serves, and has what the others have. */
void plane_ready(struct plane *p, const struct address at[SERVER_PORTS]);

/* The file is `next` now, which is borrowed in the other's place. RC_MALFORMED:
 * it does not go with what others have made, and all stays as it was.
 * RC_EXISTS: the same, because an edit conflicts with the cluster's. A file
 * that was merely saved is taken despite a conflict (plane_file_follow()),
 * because its other edits may withdraw a credential. */
int plane_take_file(struct plane *p,
                    struct plane_source next,
                    enum server_reload cause,
                    struct why *why);

#endif
