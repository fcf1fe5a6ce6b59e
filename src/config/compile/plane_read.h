/* SPDX-License-Identifier: Apache-2.0 */
/* One resource as settings. All return 0, or any error with a sentence. */
#ifndef CONFIG_COMPILE_PLANE_READ_H
#define CONFIG_COMPILE_PLANE_READ_H

#include "src/config/catalog/catalog.h"
#include "src/config/settings/settings.h"
#include "src/config/settings/settings_json.h"

struct plane_reading {
    const struct catalog *catalog;
    const struct settings *node;
    struct why why;
};

/* What it says in weir's words, by `settings` and by tags. */
int plane_read_own(const struct settings_table *table,
                   const struct resource *r,
                   void *target,
                   struct why *why);

/* For struct change_world. */
int plane_read_tag(enum resource_kind kind, const char *name, struct why *why);

int plane_read_api(struct plane_reading *m,
                   const struct resource *r,
                   struct settings *s);

/* `s` is its API's. */
int plane_read_namespace(struct plane_reading *m,
                         const struct resource *r,
                         const struct settings *s,
                         struct server_namespace *n);

/* Where the calls of one of a namespace's hooks go. */
int plane_read_source(struct plane_reading *m,
                      const struct resource *source,
                      size_t operation,
                      struct server_namespace *n);

#endif
