/* SPDX-License-Identifier: Apache-2.0 */
/* Discovery follows OpenID Connect Discovery 1.0, section 4. */
#include "src/node/mode/key_set.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/moment.h"
#include "proto/auth/jwks.h"
#include "proto/json/json_value.h"
#include "src/node/auth/tenant.h"
#include "src/node/common/aws_call.h"
#include "src/node/common/backend.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"
#include "src/node/config/shard_options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 10000
#define IDLE_MS UINT64_C(3600000)
#define NO_KEY "the JWK Set has no usable signing key"

/* NULL: the settings have none any more. */
static const struct auth_provider *provider_of(const struct key_set *set)
{
    return apis_provider(set->modes->options->config, set->source);
}

static void keep_for_a_retry(struct key_set *set)
{
    const struct auth_provider *p = set->unlisted ? provider_of(set) : NULL;

    if (p != NULL) {
        set->kept_ms =
            larger(set->kept_ms, set->modes->now->mono_ms + p->refresh_min_ms);
    }
}

static void follow(struct key_set *set)
{
    uint32_t finished = set->view.finished;
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, JWKS_BYTES_MAX);
    key_store_follow(set->entry, &set->view, &text);
    if (text.len > 0) {
        jwks_free(set->keys);
        set->keys = jwks_parse(buffer_view(&text));
        set->modes->edition += !set->unlisted || set->proven;
    }
    if (set->view.finished != finished && !list_empty(&set->waiters)) {
        keep_for_a_retry(set);
        list_splice_back(&set->modes->woken, &set->waiters);
    }
}

static bool is_behind(const struct modes *m)
{
    return !list_empty(&m->key_sets) &&
           m->keys_edition != key_store_edition(m->options->keys);
}

void key_set_follow(struct modes *m)
{
    if (!is_behind(m)) {
        return;
    }
    m->keys_edition = key_store_edition(m->options->keys);
    list_each(node, &m->key_sets)
    {
        struct key_set *set = list_entry(node, struct key_set, node);

        if (set->entry != NULL) {
            follow(set);
        }
    }
}

static struct key_set *find(struct modes *m, uint64_t source, uint64_t name)
{
    list_each(node, &m->key_sets)
    {
        struct key_set *set = list_entry(node, struct key_set, node);

        if (set->source == source && set->name == name) {
            return set;
        }
    }
    return NULL;
}

static struct key_set *add(struct modes *m,
                           const struct auth_provider *p,
                           const char *issuer,
                           uint64_t name)
{
    struct key_store_entry *entry = NULL;
    struct bytes tenant;
    bool unlisted = tenant_has_own_keys(p) &&
                    tenant_match(p, issuer, &tenant) &&
                    !tenant_is_listed(p, tenant);
    struct key_set *set;

    if (p->jwks_text == NULL) {
        entry = key_store_open_in(m->options->keys,
                                  unlisted ? p->keys_source : 0,
                                  p->keys_source ^ name);
        if (entry == NULL) {
            return NULL;
        }
    }
    set = alloc_zero(sizeof(*set));
    *set = (struct key_set){.modes = m,
                            .source = p->keys_source,
                            .issuer = alloc_text(issuer),
                            .name = name,
                            .entry = entry,
                            .unlisted = unlisted};
    list_init(&set->waiters);
    list_push_back(&m->key_sets, &set->node);
    if (entry == NULL) {
        set->keys = jwks_parse(bytes_text(p->jwks_text));
        set->view.due_ms = MOMENT_NEVER;
    } else {
        keep_for_a_retry(set);
        follow(set);
    }
    return set;
}

struct key_set *key_set_of(struct modes *m,
                           const struct auth_provider *provider,
                           const char *issuer)
{
    struct key_set *set;
    uint64_t name;

    key_set_follow(m);
    if (provider->jwks != NULL && !tenant_has_own_keys(provider)) {
        issuer = provider->issuer;
    }
    name = hash_name(bytes_text(issuer));
    set = find(m, provider->keys_source, name);
    return set != NULL ? set : add(m, provider, issuer, name);
}

void key_set_keep(struct key_set *set, uint64_t end_ms)
{
    const struct moment *now = set->modes->now;

    if (!set->unlisted) {
        return;
    }
    if (!set->proven) {
        set->proven = true;
        key_store_prove(set->entry);
    }
    end_ms = larger(end_ms, now->wall_ms) + IDLE_MS;
    set->kept_ms = larger(set->kept_ms, now->mono_ms + end_ms - now->wall_ms);
}

/* `failure` is NULL after a success. An empty `keys` keeps the known ones. */
static void finish(struct key_set *set,
                   const struct call *call,
                   struct bytes keys,
                   const char *failure)
{
    const struct shard_options *options = set->modes->options;
    const struct auth_provider *p = provider_of(set);
    struct key_store_result result = {.text = keys};
    char text[TENANT_BYTES_MAX + 2 * CALL_FAILURE_BYTES_MAX];
    struct bytes tenant;

    if (p != NULL) {
        result.refresh_ms = failure != NULL ? p->refresh_min_ms : p->refresh_ms;
        result.refresh_min_ms = p->refresh_min_ms;
        result.retry = set->keys != NULL || strcmp(set->issuer, p->issuer) == 0;
    }
    if (p != NULL && failure != NULL) {
        if (tenant_has_own_keys(p) && tenant_match(p, set->issuer, &tenant)) {
            (void)snprintf(text,
                           sizeof(text),
                           "tenant %.*s: %s",
                           (int)tenant.len,
                           (const char *)tenant.data,
                           failure);
            failure = text;
        }
        metrics_add(options->metrics, provider_failures, 1);
        shard_options_tell(options, SHARD_AUTH_FAILED, p->name, failure);
        /* Anybody may own an unlisted tenant, and delete it. */
        set->use.result = set->unlisted && !aws_call_is_outage(call)
                              ? BACKEND_WATCH_CALLER_FAILED
                              : BACKEND_WATCH_FAILED;
    }
    set->fetching = false;
    backend_watch_end(options->backends, &set->use, set->modes->now->mono_ms);
    key_store_finish(set->entry, &result, set->modes->now->mono_ms);
    key_set_follow(set->modes);
}

/* A set without a usable key is a failure, but it still replaces the known
 * keys, because the provider has withdrawn them. */
static void on_keys(void *owner, const struct call *call)
{
    struct bytes text = buffer_view(&call->answer);
    char failure[CALL_FAILURE_BYTES_MAX] = "the response is not a JWK Set";
    struct jwks *keys = call_succeeded(call, failure) ? jwks_parse(text) : NULL;

    if (keys == NULL) {
        finish(owner, call, bytes_of(NULL, 0), failure);
    } else {
        finish(owner, call, text, jwks_count(keys) == 0 ? NO_KEY : NULL);
        jwks_free(keys);
    }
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

    call->use = &set->use;
    call->method = alloc_text("GET");
    call->path = path != NULL ? alloc_text(path) : NULL;
    backend_unref(backend);
}

static void on_configuration(void *owner, const struct call *call)
{
    struct bytes text = plain_text_trim(buffer_view(&call->answer));
    struct key_set *set = owner;
    AUTO_FREE char *url = json_value_string(json_value_find(text, "jwks_uri"));
    char failure[CALL_FAILURE_BYTES_MAX] = "";
    const char *reason;

    if (provider_of(set) == NULL || !call_succeeded(call, failure)) {
        reason = failure;
    } else if (!json_value_is(json_value_find(text, "issuer"), set->issuer)) {
        reason = "the provider's openid-configuration has a different issuer";
    } else if (!backend_url_valid(url) ||
               (strncmp(set->issuer, "https", 5) == 0 &&
                strncmp(url, "https", 5) != 0)) {
        reason = "the provider's jwks_uri is not a URL, or is less secure than "
                 "the issuer URL";
    } else if (set->unlisted && !tenant_same_origin(url, set->issuer)) {
        reason = "its jwks_uri is on another host than its issuer; list the "
                 "tenant by name, or set jwks";
    } else {
        get(set, url, NULL, on_keys);
        return;
    }
    finish(set, call, bytes_of(NULL, 0), reason);
}

static void fetch_if_due(struct key_set *set)
{
    uint64_t now_ms = set->modes->now->mono_ms;
    const struct auth_provider *p;
    struct bytes tenant;
    bool configured;

    if (set->view.due_ms > now_ms ||
        !key_store_claim(set->entry, &set->view, now_ms)) {
        return;
    }
    p = provider_of(set);
    set->fetching = true;
    configured = tenant_match(p, set->issuer, &tenant) && !set->unlisted;
    /* Any token can name a tenant or a pool's other issuer that does not exist.
     */
    if (configured || (set->unlisted ? set->proven : set->keys != NULL)) {
        backend_watch_begin(set->modes->options->backends,
                            &set->use,
                            BACKEND_WATCH_PROVIDER,
                            p->name,
                            now_ms);
        set->use.caller = set->name;
    }
    if (p->jwks != NULL) {
        AUTO_FREE char *url = tenant_url(p->jwks, tenant);

        get(set, url, NULL, on_keys);
    } else if (p->mode == AUTH_AMAZON_COGNITO_USER_POOLS) {
        get(set, set->issuer, "/.well-known/jwks.json", on_keys);
    } else {
        get(set,
            set->issuer,
            "/.well-known/openid-configuration",
            on_configuration);
    }
}

enum key_store_verdict key_set_miss(struct key_set *set,
                                    struct bytes token,
                                    uint32_t *fetch)
{
    enum key_store_verdict verdict;

    if (set->entry == NULL) {
        return KEY_STORE_INVALID;
    }
    verdict = key_store_miss(set->entry,
                             &set->view,
                             hash_name(token),
                             fetch,
                             set->modes->now->mono_ms);
    fetch_if_due(set);
    return verdict;
}

bool key_set_has_signer(struct modes *m,
                        const struct auth_provider *provider,
                        const struct grant_terms *terms)
{
    uint64_t signer = terms->signer;
    bool fetched = false;
    struct key_set *set;

    /* Only a token can add a tenant's set: the terms do not have its name. */
    if (tenant_has_own_keys(provider)) {
        set = find(m, provider->keys_source, terms->issuer);
        return set == NULL || set->keys == NULL || jwks_has(set->keys, signer);
    }
    list_each(node, &m->key_sets)
    {
        set = list_entry(node, struct key_set, node);
        if (set->source == provider->keys_source) {
            if (jwks_has(set->keys, signer)) {
                return true;
            }
            fetched |= set->keys != NULL;
        }
    }
    if (fetched) {
        return false;
    }
    /* A new set is due at once, so the next tick fetches it. */
    set = key_set_of(m, provider, provider->issuer);
    return set->keys == NULL || jwks_has(set->keys, signer);
}

static uint64_t dropped_ms(const struct key_set *set)
{
    return set->unlisted && !set->fetching && list_empty(&set->waiters)
               ? set->kept_ms
               : MOMENT_NEVER;
}

static void free_set(struct key_set *set)
{
    list_splice_back(&set->modes->woken, &set->waiters);
    list_remove(&set->node);
    if (set->entry != NULL) {
        key_store_close(set->entry);
    }
    jwks_free(set->keys);
    free(set->issuer);
    free(set);
}

void key_set_tick(struct modes *m)
{
    list_each_safe(node, &m->key_sets)
    {
        struct key_set *set = list_entry(node, struct key_set, node);

        if (set->fetching) {
            continue;
        }
        if (provider_of(set) == NULL || dropped_ms(set) <= m->now->mono_ms) {
            free_set(set);
        } else {
            fetch_if_due(set);
        }
    }
}

uint64_t key_set_due_ms(const struct modes *m)
{
    uint64_t due_ms = is_behind(m) ? m->now->mono_ms : MOMENT_NEVER;

    list_each(node, &m->key_sets)
    {
        const struct key_set *set = list_entry(node, struct key_set, node);

        due_ms = smaller(due_ms, smaller(set->view.due_ms, dropped_ms(set)));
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
