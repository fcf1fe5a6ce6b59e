/* SPDX-License-Identifier: Apache-2.0 */
/* The control plane of a node that runs: it answers SDKs and `weir apply`, puts
 * what the node's file says into the catalog, and makes of the catalog what the
 * server works with. Of the main thread, which may wait. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_H
#define CONFIG_CONTROL_PLANE_PLANE_H

#include "src/config/compile/plane_rules.h"
#include "src/config/settings/settings.h"
#include "src/io/server/server.h"

struct plane {
    const struct settings *file; /* in force; borrowed */
    struct registry *registry;
    uint8_t *issuer;        /* of listed keys: alloc_secret() */
    struct address clients; /* where they come in */
    struct catalog catalog; /* follows the registry */
    struct plane_rules rules;
    uint64_t sinks_edition;
    uint64_t sum;      /* of the catalog that the rules are made of */
    uint64_t seen_sum; /* of the catalog that was last examined */
    bool stale;        /* the rules are of another file */
};

/* `file` has been made (settings_bridge.h, settings_auth.h). */
void plane_init(struct plane *p, const struct settings *file);
void plane_done(struct plane *p);

struct server_plane plane_view(struct plane *p);

/* The node serves, and has what the others have. */
void plane_ready(struct plane *p, const struct address at[SERVER_PORTS]);

/* The file is `next` now, which is borrowed in the other's place. RC_MALFORMED:
 * it does not go with what others have made, and all stays as it was. */
int plane_take_file(struct plane *p,
                    const struct settings *next,
                    enum server_reload cause,
                    struct why *why);

#endif
