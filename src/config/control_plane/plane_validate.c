/* SPDX-License-Identifier: Apache-2.0 */
/* Only what the change introduces counts, so an old error blocks nothing. */
#include "src/config/control_plane/plane_validate.h"

#include "src/config/compile/compile_sources.h"
#include "src/io/cluster/cluster_table.h"
#include "src/node/config/apis.h"

/* The first namespace that keeps values in `next`, and not in `before`. */
static const struct resource *find_new_latest(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *c)
{
    for (size_t i = 0; i < next->api_count; i++) {
        const struct shard_rules *api = apis_at(next, i);

        for (size_t k = 0; k < api->namespaces->count; k++) {
            const struct log_window *w = &api->namespaces->items[k]->window;

            if (w->channel.latest &&
                !apis_keeps_values(before, w->name_space)) {
                return catalog_namespace(c, w->name_space);
            }
        }
    }
    return NULL;
}

/* The namespace that a member could not serve; NULL: there is none. */
static const struct resource *check_members(const struct plane *p,
                                            const struct config_snapshot *next,
                                            const struct catalog *c,
                                            struct why *why)
{
    const struct resource *r =
        p->members_file != NULL ? find_new_latest(next, p->config, c) : NULL;

    if (r == NULL ||
        cluster_table_check_latest(p->registry, p->members_file, why) == 0) {
        return NULL;
    }
    (void)why_wrap(why, RC_UNSUPPORTED, "keep = latest");
    return r;
}

const struct resource *plane_validate(const struct plane *p,
                                      const struct catalog *c,
                                      const struct config_snapshot *next,
                                      bool strict,
                                      struct why *why)
{
    const struct config_error *error =
        config_compile_new_error(next, p->config, strict);
    const struct resource *r;

    if (error != NULL) {
        *why = error->why;
        return catalog_same(c, error->resource);
    }
    r = compile_sources_find_moved(next, p->config, c, why);
    if (r == NULL) {
        r = compile_sources_find_mixed(next, p->config, c, why);
    }
    return r != NULL ? r : check_members(p, next, c, why);
}
