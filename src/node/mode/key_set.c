/* SPDX-License-Identifier: Apache-2.0 */
/* OpenID Connect Discovery 1.0, 4. The calls are shared (call.h), so that a
 * provider is asked once for all shards. */
#include "src/node/mode/key_set.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/moment.h"
#include "proto/auth/jwks.h"
#include "proto/json/json_value.h"
#include "src/node/control/backend.h"
#include "src/node/control/call.h"
#include "src/node/control/metrics.h"
#include "src/node/control/shard_options.h"

#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 10000

/* NULL: the settings have none any more. */
static const struct auth_provider *provider_of(const struct key_set *set)
{
    return apis_provider(&set->modes->options->rules, set->source);
}

struct key_set *key_set_of(struct modes *m,
                           const struct auth_provider *provider)
{
    struct key_set *set;

    list_each(node, &m->key_sets)
    {
        set = list_entry(node, struct key_set, node);
        if (set->source == provider->keys_source) {
            return set;
        }
    }
    set = alloc_zero(sizeof(*set));
    set->modes = m;
    set->source = provider->keys_source;
    set->refresh_ms = MOMENT_NEVER;
    if (provider->jwks_text != NULL) {
        set->keys = jwks_parse(bytes_text(provider->jwks_text));
        set->quiet_ms = MOMENT_NEVER;
    }
    list_init(&set->waiters);
    list_push_back(&m->key_sets, &set->node);
    return set;
}

static void finish(struct key_set *set,
                   const struct call *call,
                   const char *failure)
{
    const struct auth_provider *p = provider_of(set);
    struct modes *m = set->modes;
    uint64_t again_ms =
        m->now->mono_ms + larger(call->lasts_ms - call->age_ms, 1);

    set->fetching = false;
    set->failed = failure != NULL;

    list_splice_back(&m->woken, &set->waiters);

    if (p == NULL) {
        return;
    }
    if (set->for_token || failure != NULL) {
        set->quiet_ms = again_ms;
    }
    set->refresh_ms =
        failure != NULL ? again_ms : m->now->mono_ms + p->refresh_ms;
    if (failure != NULL) {
        metrics_add(m->options->metrics, provider_failures, 1);
        shard_options_tell(m->options, SHARD_AUTH_FAILED, p->name, failure);
    }
}

static void on_keys(void *owner, const struct call *call)
{
    struct bytes text = buffer_view(&call->answer);
    struct key_set *set = owner;
    uint64_t sent_ms = set->modes->now->mono_ms - call->age_ms;
    char failure[CALL_FAILURE_BYTES_MAX];
    struct jwks *keys;

    if (!call_succeeded(call, failure)) {
        finish(set, call, failure);
        return;
    }
    keys = jwks_parse(text);
    finish(set, call, keys == NULL ? "the response is not a JWK Set" : NULL);
    if (keys == NULL || sent_ms < set->sent_ms) {
        jwks_free(keys);
        return;
    }
    jwks_free(set->keys);
    set->modes->edition += set->text_name != hash_name(text);
    set->text_name = hash_name(text);
    set->keys = keys;
    set->sent_ms = sent_ms;
}

static void get(struct key_set *set,
                const char *url,
                const char *path,
                call_done *done)
{
    const struct backend_options options = {.url = url,
                                            .timeout_ms = TIMEOUT_MS,
                                            .concurrency_max = 4,
                                            .idempotent = true};
    const struct auth_provider *p = provider_of(set);
    struct backend *backend = backend_new(p->name, "keys", &options);
    struct call *call = call_new(set->modes->calls, backend, done, set);
    const uint64_t what[] = {
        set->source, hash_name(bytes_text(url)), set->for_token};

    call->method = alloc_text("GET");
    call->path = path != NULL ? alloc_text(path) : NULL;
    call_share(call, bytes_of(what, sizeof(what)), p->refresh_min_ms, NULL);
    backend_unref(backend);
}

static void on_configuration(void *owner, const struct call *call)
{
    struct bytes text = buffer_view(&call->answer);
    const struct auth_provider *p = provider_of(owner);
    AUTO_FREE char *url = json_value_string(json_value_find(text, "jwks_uri"));
    char failure[CALL_FAILURE_BYTES_MAX] = "";

    if (p == NULL || !call_succeeded(call, failure)) {
        finish(owner, call, failure);
    } else if (!json_value_is(json_value_find(text, "issuer"), p->issuer)) {
        finish(owner,
               call,
               "the provider's openid-configuration has a different issuer");
    } else if (!backend_url_valid(url) ||
               (strncmp(p->issuer, "https", 5) == 0 &&
                strncmp(url, "https", 5) != 0)) {
        finish(owner,
               call,
               "the provider's jwks_uri is not a URL, or is less secure than "
               "the issuer URL");
    } else {
        get(owner, url, NULL, on_keys);
    }
}

static void fetch(struct key_set *set, bool for_token)
{
    const struct auth_provider *p = provider_of(set);

    set->fetching = true;
    set->for_token = for_token;
    set->refresh_ms = MOMENT_NEVER;
    if (p->jwks != NULL) {
        get(set, p->jwks, NULL, on_keys);
    } else if (p->mode == AUTH_AMAZON_COGNITO_USER_POOLS) {
        get(set, p->issuer, "/.well-known/jwks.json", on_keys);
    } else {
        get(set,
            p->issuer,
            "/.well-known/openid-configuration",
            on_configuration);
    }
}

bool key_set_want(struct key_set *set)
{
    if (!set->fetching && set->modes->now->mono_ms >= set->quiet_ms) {
        fetch(set, set->keys != NULL);
    }
    return set->fetching;
}

static void free_set(struct key_set *set)
{
    list_splice_back(&set->modes->woken, &set->waiters);
    list_remove(&set->node);
    jwks_free(set->keys);
    free(set);
}

void key_set_tick(struct modes *m)
{
    list_each_safe(node, &m->key_sets)
    {
        struct key_set *set = list_entry(node, struct key_set, node);

        if (!set->fetching && provider_of(set) == NULL) {
            free_set(set);
        } else if (set->refresh_ms <= m->now->mono_ms) {
            fetch(set, false);
        }
    }
}

uint64_t key_set_due_ms(const struct modes *m)
{
    uint64_t due_ms = MOMENT_NEVER;

    list_each(node, &m->key_sets)
    {
        due_ms =
            smaller(due_ms, list_entry(node, struct key_set, node)->refresh_ms);
    }
    return due_ms;
}

void key_set_free_all(struct modes *m)
{
    list_each_safe(node, &m->key_sets)
    {
        free_set(list_entry(node, struct key_set, node));
    }
}
