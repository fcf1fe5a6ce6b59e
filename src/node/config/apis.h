/* SPDX-License-Identifier: Apache-2.0 */
/* The APIs of a node: the rules of the default one have those of the others.
 * Each has a number, the default one 0, for as long as these rules hold. */
#ifndef NODE_CONFIG_APIS_H
#define NODE_CONFIG_APIS_H

#include "base/bytes.h"
#include "src/node/config/shard_options.h"

#define APIS_NONE UINT16_MAX

static inline size_t apis_count(const struct shard_rules *all)
{
    return 1 + all->other_count;
}

/* APIS_NONE stands for one that is gone, if any is. */
static inline const struct shard_rules *apis_at(const struct shard_rules *all,
                                                size_t number)
{
    return number == 0           ? all
           : number != APIS_NONE ? &all->others[number - 1]
                                 : all->gone;
}

/* Both return its number, or APIS_NONE. A Host means the API whose id it begins
 * with, or whose domain it is; else the default one. */
uint16_t apis_find(const struct shard_rules *all, struct bytes id);
uint16_t apis_of_host(const struct shard_rules *all, struct bytes host);

/* Whether the host is a domain name in the catalog that belongs to no API. */
bool apis_unassociated(const struct shard_rules *all, struct bytes host);

/* As auth_rules_serve(); the domains of APIs are served, too. */
bool apis_serve(const struct shard_rules *all, struct bytes host);

/* As namespace_table_find(), with a name that may be scoped. */
const struct namespace_rules *apis_namespace(const struct shard_rules *all,
                                             struct bytes name);

/* Of any API: a provider with that `source` or `keys_source`, and the rules
 * with that authorizer. NULL: there is none. */
const struct auth_provider *apis_provider(const struct shard_rules *all,
                                          uint64_t source);
const struct auth_rules *apis_authorizer(const struct shard_rules *all,
                                         uint64_t source);

#endif
