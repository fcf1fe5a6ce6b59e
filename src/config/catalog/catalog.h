/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog: all resources of a cluster, as its registry had them at one
 * moment, to be looked at and changed; then the changes go back as one.
 *
 * Each resource is a key of the registry that is whole (registry.h), so what
 * was changed apart merges by resource, and nobody ever has half of a change.
 * What may be left without its ground by that is as if it were not there: a
 * resource whose API is gone, or whose stack does not list it.
 *
 * The default API is always there, and has the namespace "default" while it has
 * no other.
 *
 * The key "=format/N" says that the catalog has format N. The highest such key
 * counts, so an older node cannot lower it; without one the format is 1. */
#ifndef CONFIG_CATALOG_CATALOG_H
#define CONFIG_CATALOG_CATALOG_H

#include "cluster/shared/registry.h"
#include "src/config/catalog/resource.h"

#define CATALOG_PREFIX "="
#define CATALOG_FORMAT 1

/* That changes may bring it to. */
#define CATALOG_BYTES_MAX ((size_t)16 << 20)

struct catalog_list {
    struct resource **items;
    size_t count;
};

/* Zeroed, it is empty. Resources are borrowed until catalog_done(), also those
 * that were replaced or removed. */
struct catalog {
    struct catalog_list all; /* by resource_compare() */
    struct catalog_list former;
    size_t unread;   /* entries that this weir does not understand; they stay */
    uint64_t format; /* as stored; 0: no key says it */
    uint64_t sum;    /* the same on all nodes that have the same */
};

void catalog_read(struct catalog *c, struct registry *registry);
void catalog_done(struct catalog *c);

/* Add what is implied; and take it away where it no longer is. */
void catalog_imply(struct catalog *c);

/* NULL: there is none. `api` counts only for what is in one. */
const struct resource *catalog_find(const struct catalog *c,
                                    enum resource_kind kind,
                                    const char *api,
                                    const char *name);
const struct resource *catalog_same(const struct catalog *c,
                                    const struct resource *r);

/* The first of that kind and API; `api` NULL: of any. NULL: there is none. */
const struct resource *catalog_first(const struct catalog *c,
                                     enum resource_kind kind,
                                     const char *api);

/* The next such behind `r`, which need not be there. */
const struct resource *catalog_next(const struct catalog *c,
                                    const struct resource *r,
                                    const char *api);

#define catalog_each(r, c, kind, api)                                       \
    for (const struct resource *r = catalog_first(c, kind, api); r != NULL; \
         r = catalog_next(c, r, api))

/* A copy of `r` is there from now on, in the place of the same one. */
const struct resource *catalog_put(struct catalog *c, const struct resource *r);

/* With an API goes all that is of it; but not with the default one. */
void catalog_remove(struct catalog *c, const struct resource *r);

/* Append what was put and removed, for registry_put_all(), and with it the
 * format's key if the catalog has none. */
void catalog_changes(const struct catalog *c, struct buffer *out);

#endif
