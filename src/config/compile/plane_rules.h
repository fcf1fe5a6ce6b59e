/* SPDX-License-Identifier: Apache-2.0 */
/* From a catalog to what a server works with. AWS's words become settings, and
 * those are made as a file's are. What cannot be used is left out, so that
 * nobody gets in by it, and all else goes on. */
#ifndef CONFIG_COMPILE_PLANE_RULES_H
#define CONFIG_COMPILE_PLANE_RULES_H

#include "src/config/catalog/catalog.h"
#include "src/config/settings/settings.h"
#include "src/io/server/server.h"

struct plane_fault {
    const struct resource *resource; /* of the catalog */
    struct why why;
};

/* It owns all that it points to, but for the faults' resources. */
struct plane_rules {
    struct server_catalog served;
    struct plane_fault *faults; /* as many as that says */
    struct server_api *apis;
    struct settings *settings; /* of each */
};

/* `node` has what is the node's own; its auth rules are made. `strict` is for
 * judging a change: it adds the faults that stored resources may keep. */
void plane_rules_make(struct plane_rules *ret,
                      const struct catalog *c,
                      const struct settings *node,
                      bool strict);
void plane_rules_done(struct plane_rules *r); /* accepts a zeroed one */

#endif
