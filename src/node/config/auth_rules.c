/* SPDX-License-Identifier: Apache-2.0 */
/* Accounts are looked for one by one: what is found is remembered elsewhere. */
#include "src/node/config/auth_rules.h"

#include "base/alloc.h"
#include "proto/auth/regex.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

const struct auth_rules auth_rules_initial = {
    .options = {.connect_modes = AUTH_BIT(AUTH_API_KEY),
                .publish_modes = AUTH_BIT(AUTH_API_KEY),
                .subscribe_modes = AUTH_BIT(AUTH_API_KEY)},
};

struct auth_rules *auth_rules_new(void)
{
    struct auth_rules *r = alloc_zero(sizeof(*r));

    atomic_init(&r->refs, 1);
    return r;
}

static void free_role(struct auth_role *role)
{
    for (size_t i = 0; i < RIGHTS_OF_CHANNELS; i++) {
        texts_done(&role->patterns[i]);
    }
    free(role->name);
    free(role->claim);
    texts_done(&role->values);
}

static void free_provider(struct auth_provider *p)
{
    for (size_t i = 0; i < p->role_count; i++) {
        free_role(&p->roles[i]);
    }
    free(p->roles);
    for (size_t i = 0; i < RIGHTS_OF_CHANNELS; i++) {
        texts_done(&p->patterns[i]);
        free(p->claims[i]);
    }
    free(p->name);
    free(p->issuer);
    free(p->jwks);
    free(p->cookie);
    free(p->client_id);
    free(p->jwks_text);
    for (size_t i = 0; i < p->secrets.count; i++) {
        sodium_memzero(p->secrets.items[i], strlen(p->secrets.items[i]));
    }
    texts_done(&p->secrets);
    texts_done(&p->secret_files);
    texts_done(&p->tenants);
    texts_done(&p->audiences);
    texts_done(&p->groups);
    texts_done(&p->within);
    texts_done(&p->apis);
    regex_free(p->client_regex);
}

static void free_accounts(struct auth_accounts *all)
{
    for (size_t i = 0; i < all->count; i++) {
        for (size_t k = 0; k < RIGHTS_OF_CHANNELS; k++) {
            texts_done(&all->items[i].patterns[k]);
        }
        texts_done(&all->items[i].apis);
        free(all->items[i].id);
        free(all->items[i].profile);
    }
    free(all->items);
}

void auth_rules_unref(struct auth_rules *r)
{
    if (r == NULL || atomic_fetch_sub(&r->refs, 1) > 1) {
        return;
    }
    for (size_t i = 0; i < r->provider_count; i++) {
        free_provider(&r->providers[i]);
    }
    free(r->providers);
    backend_unref(r->lambda);
    regex_free(r->lambda_token);
    if (r->node == NULL) {
        for (size_t i = 0; i < r->iam_provider_count; i++) {
            free_provider(&r->iam_providers[i]);
        }
        free(r->iam_providers);
        free_accounts(&r->access_keys);
        free_accounts(&r->certificates);
        alloc_secret_free(r->credentials);
        texts_done(&r->hosts);
    }
    auth_rules_unref(r->node);
    free(r);
}

void auth_rules_inherit(struct auth_rules *r, struct auth_rules *node)
{
    atomic_fetch_add(&node->refs, 1);
    r->node = node;
    r->options.proxy_protocol = node->options.proxy_protocol;
    r->options.forwarded = node->options.forwarded;
    r->options.hsts_ms = node->options.hsts_ms;
    r->access_keys = node->access_keys;
    r->certificates = node->certificates;
    r->iam_providers = node->iam_providers;
    r->iam_provider_count = node->iam_provider_count;
    r->hosts = node->hosts;
    memcpy(r->proxies, node->proxies, sizeof(r->proxies));
    r->proxy_count = node->proxy_count;
}

const struct auth_provider *auth_rules_provider(const struct auth_rules *r,
                                                size_t index)
{
    if (index < r->provider_count) {
        return &r->providers[index];
    }
    index -= r->provider_count;
    return index < r->iam_provider_count ? &r->iam_providers[index] : NULL;
}

const char *auth_rules_mode_name(enum auth_mode mode)
{
    static const char *const names[] = {
#define X(name, row) #name,
        AUTH_MODE_MAP(X)
#undef X
    };

    return names[mode];
}

struct auth_account *auth_rules_add_account(struct auth_accounts *all)
{
    if (all->count == AUTH_ACCOUNTS_MAX) {
        return NULL;
    }
    all->items =
        alloc_array_resize(all->items, all->count + 1, sizeof(all->items[0]));
    all->items[all->count] = (struct auth_account){0};
    return &all->items[all->count++];
}

const struct auth_account *auth_rules_account(const struct auth_accounts *all,
                                              struct bytes id)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].id != NULL &&
            bytes_equal_text(id, all->items[i].id)) {
            return &all->items[i];
        }
    }
    return NULL;
}

const struct auth_account *auth_rules_account_of(
    const struct auth_accounts *all, uint64_t source)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].source == source) {
            return &all->items[i];
        }
    }
    return NULL;
}

bool auth_rules_lists_api(const struct texts *apis, const struct api *api)
{
    for (size_t i = 0; i < apis->count; i++) {
        const char *named = apis->items[i];

        if (strcmp(named, "*") == 0 || strcmp(named, api_shown_id(api)) == 0 ||
            (api->name != NULL && strcmp(named, api->name) == 0)) {
            return true;
        }
    }
    return !texts_given(apis) && api->id[0] == '\0';
}

bool auth_rules_opens(const struct auth_account *account, const struct api *api)
{
    return (account->admin && !texts_given(&account->apis)) ||
           auth_rules_lists_api(&account->apis, api);
}

bool auth_rules_serve(const struct auth_rules *r, struct bytes host)
{
    struct bytes name = ip_without_port(host);
    struct ip ip;

    name.len -= bytes_ends_with(name, bytes_text("."));
    for (size_t i = 0; i < r->hosts.count; i++) {
        const char *served = r->hosts.items[i];
        size_t len = strlen(served) - 1;

        if (served[0] == '*'
                ? name.len > len &&
                      bytes_equal_nocase(bytes_from(name, name.len - len),
                                         served + 1)
                : bytes_equal_nocase(name, served)) {
            return true;
        }
    }
    return r->hosts.count == 0 || ip_parse_authority(host, &ip);
}

bool auth_rules_trust(const struct auth_rules *r, const struct ip *proxy)
{
    return ip_within(proxy, r->proxies, r->proxy_count);
}
