/* SPDX-License-Identifier: Apache-2.0 */
/* The others stand in the order of their ids. */
#include "src/node/config/apis.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/appsync/api_id.h"
#include "proto/appsync/channel_name.h"
#include "proto/proxy/ip.h"
#include "src/node/config/namespace.h"

#include <stdlib.h>

static int compare(const void *id, const void *rules)
{
    return memcmp(id, ((const struct shard_rules *)rules)->api.id, API_ID_LEN);
}

uint16_t apis_find(const struct config_snapshot *all, struct bytes id)
{
    const struct shard_rules *found;

    if (id.len != API_ID_LEN || all->api_count == 1) {
        return bytes_equal_text(id, API_ID_DEFAULT) ? 0 : APIS_NONE;
    }
    found = bsearch(
        id.data, all->apis + 1, all->api_count - 1, sizeof(*found), compare);
    return found != NULL ? (uint16_t)(found - all->apis) : APIS_NONE;
}

static bool lists(const struct texts *domains, struct bytes host)
{
    for (size_t i = 0; i < domains->count; i++) {
        struct bytes name = ip_without_port(host);

        name.len -= bytes_ends_with(name, bytes_text("."));
        if (bytes_equal_nocase(name, domains->items[i])) {
            return true;
        }
    }
    return false;
}

static uint16_t find_domain(const struct config_snapshot *all,
                            struct bytes host)
{
    for (uint16_t number = 0; number < all->api_count; number++) {
        if (lists(&apis_at(all, number)->api.domains, host)) {
            return number;
        }
    }
    return APIS_NONE;
}

bool apis_unassociated(const struct config_snapshot *all, struct bytes host)
{
    return lists(&all->apis->api.unassociated, host);
}

uint16_t apis_of_host(const struct config_snapshot *all, struct bytes host)
{
    char id[API_ID_LEN];
    uint16_t number;

    if (api_id_of_host(host, id)) {
        return apis_find(all, bytes_of(id, sizeof(id)));
    }
    number = find_domain(all, host);
    return number != APIS_NONE ? number : 0;
}

bool apis_serve(const struct config_snapshot *all, struct bytes host)
{
    return all->apis->auth->hosts.count == 0 ||
           auth_rules_serve(all->apis->auth, host) ||
           find_domain(all, host) != APIS_NONE;
}

const struct namespace_rules *apis_namespace(const struct config_snapshot *all,
                                             struct bytes name)
{
    struct bytes id = channel_name_api(name);
    uint16_t number = id.len > 0 ? apis_find(all, id) : 0;

    return number != APIS_NONE
               ? namespace_table_find(apis_at(all, number)->namespaces, name)
               : NULL;
}

const struct auth_provider *apis_provider(const struct config_snapshot *all,
                                          uint64_t source)
{
    for (size_t number = 0; number < all->api_count; number++) {
        const struct auth_rules *auth = apis_at(all, number)->auth;
        const struct auth_provider *p;

        for (size_t i = 0; (p = auth_rules_provider(auth, i)) != NULL; i++) {
            if (p->source == source || p->keys_source == source) {
                return p;
            }
        }
    }
    return NULL;
}

const struct auth_rules *apis_authorizer(const struct config_snapshot *all,
                                         uint64_t source)
{
    for (size_t number = 0; number < all->api_count; number++) {
        const struct auth_rules *auth = apis_at(all, number)->auth;

        if (auth->lambda != NULL && auth->lambda_source == source) {
            return auth;
        }
    }
    return NULL;
}

bool apis_keeps_values(const struct config_snapshot *config, struct bytes name)
{
    const struct namespace_rules *rules = apis_namespace(config, name);

    return rules != NULL && rules->window.channel.latest;
}

const struct log_window *apis_window(const struct config_snapshot *config,
                                     struct bytes name)
{
    const struct namespace_rules *rules =
        config != NULL ? apis_namespace(config, name) : NULL;

    if (rules != NULL && bytes_equal(rules->window.name_space, name)) {
        return &rules->window;
    }
    for (size_t i = 0; config != NULL && i < config->unserved_count; i++) {
        if (bytes_equal(config->unserved[i].name_space, name)) {
            return &config->unserved[i];
        }
    }
    return NULL;
}

bool apis_has_history(const struct config_snapshot *config, struct bytes name)
{
    const struct namespace_rules *rules = apis_namespace(config, name);
    const struct log_window *w;

    if (rules != NULL) {
        return rules->history;
    }
    w = apis_window(config, name);
    return w == NULL || w->channel.events_max > 0;
}

struct bytes *apis_shortened(const struct config_snapshot *now,
                             const struct config_snapshot *next,
                             size_t *ret_count)
{
    size_t count;
    AUTO_FREE struct log_window *windows =
        config_snapshot_windows(next, &count);
    struct bytes *names = alloc_array(count + 1, sizeof(*names));

    *ret_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct log_window *old = apis_window(now, windows[i].name_space);

        if (old != NULL && window_shortened_by(old, &windows[i]) != NULL) {
            names[(*ret_count)++] = windows[i].name_space;
        }
    }
    return names;
}

bool apis_same_windows(const struct config_snapshot *a,
                       const struct config_snapshot *b)
{
    size_t count;
    size_t other_count;
    AUTO_FREE struct log_window *x = config_snapshot_windows(a, &count);
    AUTO_FREE struct log_window *y = config_snapshot_windows(b, &other_count);
    bool same = count == other_count;

    for (size_t i = 0; same && i < count; i++) {
        same = bytes_equal(x[i].name_space, y[i].name_space) &&
               x[i].channel.source == y[i].channel.source &&
               window_shortened_by(&x[i], &y[i]) == NULL &&
               window_shortened_by(&y[i], &x[i]) == NULL;
    }
    return same;
}

size_t apis_count_latest(const struct config_snapshot *config,
                         const struct channel_name *patterns,
                         size_t pattern_count)
{
    size_t count = 0;

    for (size_t i = 0; i < pattern_count; i++) {
        count +=
            apis_keeps_values(config, channel_name_namespace(&patterns[i]));
    }
    return count;
}
