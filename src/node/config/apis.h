/* SPDX-License-Identifier: Apache-2.0 */
/* Lookups across the APIs of a snapshot. An API's number is its index there,
 * and may differ in the next snapshot. The default API is always 0. */
#ifndef NODE_CONFIG_APIS_H
#define NODE_CONFIG_APIS_H

#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "src/node/config/config_snapshot.h"

#define APIS_NONE UINT16_MAX

/* APIS_NONE stands for an API that was deleted. */
static inline const struct shard_rules *apis_at(
    const struct config_snapshot *all, size_t number)
{
    return &all->apis[number != APIS_NONE ? number : all->api_count];
}

/* Both return its number, or APIS_NONE. A Host means the API whose id it begins
 * with, or whose domain it is; else the default one. */
uint16_t apis_find(const struct config_snapshot *all, struct bytes id);
uint16_t apis_of_host(const struct config_snapshot *all, struct bytes host);

/* Whether the host is a domain name in the catalog that belongs to no API. */
bool apis_unassociated(const struct config_snapshot *all, struct bytes host);

/* As auth_rules_serve(); the domains of APIs are served, too. */
bool apis_serve(const struct config_snapshot *all, struct bytes host);

/* As namespace_table_find(), with a name that may be scoped. */
const struct namespace_rules *apis_namespace(const struct config_snapshot *all,
                                             struct bytes name);

/* Of any API: a provider with that `source` or `keys_source`, and the rules
 * with that authorizer. NULL: there is none. */
const struct auth_provider *apis_provider(const struct config_snapshot *all,
                                          uint64_t source);
const struct auth_rules *apis_authorizer(const struct config_snapshot *all,
                                         uint64_t source);

/* Whether the namespace has `keep = latest`; `name` may be scoped. */
bool apis_keeps_values(const struct config_snapshot *config, struct bytes name);

/* False: the namespace, served or not, keeps events only for delivery. */
bool apis_has_history(const struct config_snapshot *config, struct bytes name);

/* The namespaces with a shorter window in `next`, for free(). It borrows their
 * names from `next`. `now` may be NULL. */
struct bytes *apis_shortened(const struct config_snapshot *now,
                             const struct config_snapshot *next,
                             size_t *ret_count);

/* Whether both have the same namespaces, with the same retention. */
bool apis_same_windows(const struct config_snapshot *a,
                       const struct config_snapshot *b);

/* The window that the log applies to a namespace, served or not. NULL: it has
 * none of its own, or `config` is NULL. */
const struct log_window *apis_window(const struct config_snapshot *config,
                                     struct bytes name);

/* How many of the patterns are in namespaces with `keep = latest`. */
size_t apis_count_latest(const struct config_snapshot *config,
                         const struct channel_name *patterns,
                         size_t pattern_count);

#endif
