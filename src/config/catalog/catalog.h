/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog: all resources of a cluster, as its registry had them at one
 * moment, to be looked at and changed; then the changes go back as one.
 *
 * Each resource is a key of the registry that is whole (registry.h), so what
 * was changed apart merges by resource, and nobody ever has half of a change.
 * A merge can leave an orphan: a resource whose API is gone, or whose stack
 * does not list it. Orphans are hidden.
 *
 * The default API is always there, and has the namespace "default" while it has
 * no other.
 *
 * The key "=format/N" says that the catalog has format N. The highest such key
 * counts, so an older node cannot lower it; without one the format is 1. */
#ifndef CONFIG_CATALOG_CATALOG_H
#define CONFIG_CATALOG_CATALOG_H

#include "base/container/map.h"
#include "cluster/shared/registry.h"
#include "src/config/catalog/catalog_list.h"

#define CATALOG_PREFIX "="
#define CATALOG_FORMAT 1
#define CATALOG_FORMAT_PREFIX CATALOG_PREFIX "format/"
#define CATALOG_KEPT_BYTES_MAX (4 * SHAPE_BYTES_MAX)

/* That changes may bring it to. */
#define CATALOG_BYTES_MAX ((size_t)16 << 20)

/* Zeroed, it is empty. Resources are borrowed until catalog_follow() or
 * catalog_done(), also those that were replaced or removed. */
struct catalog {
    struct catalog_list all;     /* by resource_compare() */
    struct catalog_list changed; /* those of `all` that were put, in order */
    struct catalog_list former;  /* replaced or removed */
    size_t bytes;                /* of `spec` and `made` in `all` */
    size_t unread;   /* entries that this weir does not understand; they stay */
    uint64_t format; /* as stored; 0: no key says it */
    uint64_t sum;    /* the same on all nodes that have the same */

    /* The sinks that POST /sinks stored. They cannot be edited here. Each has
     * "NAME/" as its name and its stored definition as its spec. */
    struct catalog_list added_sinks;
    uint64_t added_sinks_revision; /* changes with them */

    struct bytes undeclared; /* records of src/node/config/undeclared.h */

    /* Private. */
    struct buffer own_undeclared; /* empty in a draft */
    struct map records;           /* the decoded registry */
    uint64_t edition;             /* of the registry */
    uint64_t added_sinks_edition; /* 0 in a draft, which borrows them */
    struct catalog_list orphans;
    struct catalog_list owned; /* resources that belong to no record */
    bool shared;               /* all.items is the array of a draft's base */
};

/* Bring `c`, which is zeroed at first, up to date, decoding only the resources
 * that changed. It must not have been edited, and must have no draft. */
void catalog_follow(struct catalog *c, struct registry *registry);

/* Start a catalog that borrows the resources of `base` and
 * can be edited without affecting it. */
void catalog_draft(struct catalog *c, const struct catalog *base);

void catalog_done(struct catalog *c);

/* Add what is implied; and take it away where it no longer is. */
void catalog_imply(struct catalog *c);

/* The default API of a catalog that defines none. */
const struct resource *catalog_implied_api(void);

/* NULL: there is none. `api` counts only for what is in one. */
const struct resource *catalog_find(const struct catalog *c,
                                    enum resource_kind kind,
                                    const char *api,
                                    const char *name);
const struct resource *catalog_same(const struct catalog *c,
                                    const struct resource *r);

/* The namespace with that scoped name; NULL: there is none. */
const struct resource *catalog_namespace(const struct catalog *c,
                                         struct bytes scoped);

/* The first of that kind and API; `api` NULL: of any. NULL: there is none. */
const struct resource *catalog_first(const struct catalog *c,
                                     enum resource_kind kind,
                                     const char *api);

/* All such, or those whose names sort behind `after`. The catalog must not
 * change during the loop. */
#define catalog_each(r, c, kind, api) catalog_each_after(r, c, kind, api, "")
#define catalog_each_after(r, c, kind, api, after)                            \
    for (const struct resource *r,                                            \
             *const *r##_at = catalog_list_seek(&(c)->all, kind, api, after); \
         (r = catalog_list_next(&(c)->all, &r##_at, kind, api)) != NULL;)

/* A copy of `r` is there from now on, in the place of the same one. */
const struct resource *catalog_put(struct catalog *c, const struct resource *r);

/* With an API goes all that is of it; but not with the default one. */
void catalog_remove(struct catalog *c, const struct resource *r);

/* Append what was put and removed, for registry_put_all(), and with it the
 * format's key if the catalog has none. */
void catalog_changes(const struct catalog *c, struct buffer *out);

/* What the registry keys of a resource begin with. */
void catalog_changes_prefix(const struct resource *r,
                            char ret[REGISTRY_KEY_BYTES_MAX]);

#endif
