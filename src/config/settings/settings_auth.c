/* SPDX-License-Identifier: Apache-2.0 */
/* A source is a hash of settings: what was allowed by others ends on a reload,
 * and what was allowed by the same goes on. */
#include "src/config/settings/settings_auth.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/input/plain_text.h"
#include "base/rc.h"
#include "proto/auth/jwks.h"
#include "proto/auth/jwt_secret.h"
#include "proto/auth/regex.h"
#include "proto/json/json.h"
#include "proto/proxy/ip.h"
#include "src/config/settings/access_keys.h"
#include "src/config/settings/settings_bridge.h"
#include "src/config/settings/settings_value.h"
#include "src/io/os/file.h"
#include "src/node/auth/tenant.h"
#include "src/node/common/backend.h"
#include "src/node/config/auth_rules.h"

#include <string.h>

#define TITLE_BYTES_MAX 255

static struct auth_provider *add_provider(struct auth_rules *r,
                                          enum auth_mode mode,
                                          struct bytes title)
{
    for (size_t i = 0; i < r->provider_count; i++) {
        if (i + 1 == AUTH_PROVIDERS_MAX ||
            (r->providers[i].mode == mode &&
             bytes_equal_text(title, r->providers[i].name))) {
            return NULL;
        }
    }
    r->providers = alloc_resize(
        r->providers, (r->provider_count + 1) * sizeof(r->providers[0]));
    r->providers[r->provider_count] =
        (struct auth_provider){.mode = mode, .name = texts_string(title)};
    return &r->providers[r->provider_count++];
}

static struct auth_account *add_name(struct auth_accounts *all,
                                     struct bytes title)
{
    struct auth_account *a = auth_rules_account(all, title) == NULL
                                 ? auth_rules_add_account(all)
                                 : NULL;

    if (a != NULL) {
        a->id = texts_string(title);
    }
    return a;
}

int settings_auth_add(struct settings *s,
                      const struct settings_table *table,
                      struct bytes title,
                      void **ret,
                      struct why *why)
{
    struct auth_rules *r = s->server.auth;

    if (title.len == 0 || title.len > TITLE_BYTES_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s: the name must be 1 to %d bytes",
                       table->of,
                       TITLE_BYTES_MAX);
    }
    if (table == &settings_titled_certificate) {
        *ret = add_name(&r->certificates, title);
    } else {
        *ret = add_provider(r,
                            table == &settings_titled_oidc
                                ? AUTH_OPENID_CONNECT
                                : AUTH_AMAZON_COGNITO_USER_POOLS,
                            title);
    }
    if (*ret == NULL) {
        return why_set(
            why,
            RC_EXISTS,
            "%s '%.*s' is defined twice, or there are too many such sections",
            table->of,
            (int)title.len,
            (const char *)title.data);
    }
    settings_value_begin(table, *ret);
    return 0;
}

int settings_auth_add_role(struct auth_provider *p,
                           struct bytes title,
                           void **ret,
                           struct why *why)
{
    if (title.len == 0 || title.len > TITLE_BYTES_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "role: the name must be 1 to %d bytes",
                       TITLE_BYTES_MAX);
    }
    if (p->role_count == AUTH_ROLES_MAX) {
        return why_set(why,
                       RC_TOO_LARGE,
                       "a provider can have at most %d roles",
                       AUTH_ROLES_MAX);
    }
    for (size_t i = 0; i < p->role_count; i++) {
        if (bytes_equal_text(title, p->roles[i].name)) {
            return why_set(
                why, RC_EXISTS, "role '%s' is defined twice", p->roles[i].name);
        }
    }
    p->roles = alloc_resize(p->roles, (p->role_count + 1) * sizeof(*p->roles));
    p->roles[p->role_count] = (struct auth_role){.name = texts_string(title)};
    *ret = &p->roles[p->role_count++];
    settings_value_begin(&settings_titled_role, *ret);
    return 0;
}

static uint64_t mix(uint64_t source, struct bytes more)
{
    const uint64_t both[] = {source, hash_name(more)};

    return hash_name(bytes_of(both, sizeof(both)));
}

static uint64_t mix_text(uint64_t source, const char *text)
{
    return mix(source, bytes_text(text != NULL ? text : ""));
}

/* Keys and secrets can change without ending anything. Roles and tenants count
 * only where there are some, because stored resume records depend on the
 * sources that earlier releases computed. */
static bool is_in_source(const struct settings_entry *e, const void *field)
{
    if (strcmp(e->name, "tenants") == 0) {
        return ((const struct texts *)field)->count > 0;
    }
    return strncmp(e->name, "jwks", strlen("jwks")) != 0 &&
           strncmp(e->name, "secret", strlen("secret")) != 0;
}

static uint64_t source_of(const struct settings_table *table,
                          const void *target)
{
    uint64_t source = mix_text(0, table->of);

    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *e = &table->entries[i];
        const void *field = (const char *)target + e->offset;
        const struct texts *list = field;

        if (!is_in_source(e, field)) {
            continue;
        }
        if (e->type == SETTINGS_TEXT) {
            source = mix_text(source, *(const char *const *)field);
        } else if (e->type != SETTINGS_LIST) {
            source = mix(source, bytes_of(field, e->size));
        } else {
            source = mix_text(source + list->count + texts_given(list), "");
            for (size_t k = 0; k < list->count; k++) {
                source = mix_text(source, list->items[k]);
            }
        }
    }
    return source;
}

static int read_keys(struct auth_provider *p, struct why *why)
{
    CLEANUP(buffer_done) struct buffer text;
    struct jwks *keys;
    int rc = 0;

    buffer_init(&text, JWKS_BYTES_MAX);
    if (p->jwks_text == NULL) {
        rc = file_read_text(p->jwks, &text, why);
        if (rc != 0) {
            return rc;
        }
        p->jwks_text = texts_string(buffer_view(&text));
    }
    if (!json_valid(bytes_text(p->jwks_text))) {
        return why_set(why,
                       RC_MALFORMED,
                       "'%s' is not a JWK Set: it is not valid JSON",
                       p->jwks);
    }
    keys = jwks_parse(bytes_text(p->jwks_text));
    if (jwks_count(keys) == 0) {
        rc = why_set(
            why,
            RC_MALFORMED,
            "'%s' is not a JWK Set with a supported public signing key: RSA of "
            "2048 bits or more, P-256, P-384, P-521 or Ed25519",
            p->jwks);
    }
    jwks_free(keys);
    return rc;
}

static int make_regex(const char *name,
                      const char *pattern,
                      struct regex **ret,
                      struct why *why)
{
    int rc = pattern != NULL ? regex_new(pattern, ret, why) : 0;

    return rc == 0 ? 0 : why_wrap(why, rc, "%s", name);
}

static int make_roles(struct auth_provider *p, struct why *why)
{
    for (size_t i = 0; i < p->role_count; i++) {
        const struct auth_role *role = &p->roles[i];
        size_t patterns = 0;

        for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
            patterns += role->patterns[right].count;
        }
        if (patterns == 0) {
            return why_set(why,
                           RC_MALFORMED,
                           "role \"%s\": needs a channel in publish, "
                           "subscribe, history or presence",
                           role->name);
        }
        p->source +=
            mix_text(source_of(&settings_titled_role, role), role->name);
    }
    return 0;
}

static int read_secret(const char *path, struct texts *secrets, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = JWKS_BYTES_MAX};
    int rc = file_read_text(path, &text, why);
    struct bytes secret = plain_text_trim(buffer_view(&text));
    const char *fault = jwt_secret_fault(secret);

    if (rc != 0) {
        return rc;
    }
    if (fault != NULL) {
        return why_set(why, RC_MALFORMED, "'%s': %s", path, fault);
    }
    texts_add(secrets, secret);
    return 0;
}

static int read_secrets(struct auth_provider *p, struct why *why)
{
    if (p->secrets.count + p->secret_files.count > JWT_SECRET_COUNT_MAX) {
        return why_set(
            why,
            RC_TOO_LARGE,
            "secrets and secret_files together exceed the limit of %d",
            JWT_SECRET_COUNT_MAX);
    }
    for (size_t i = 0; i < p->secrets.count; i++) {
        const char *fault = jwt_secret_fault(bytes_text(p->secrets.items[i]));

        if (fault != NULL) {
            return why_set(
                why, RC_MALFORMED, "secrets: item %zu: %s", i + 1, fault);
        }
    }
    for (size_t i = 0; i < p->secret_files.count; i++) {
        int rc = read_secret(p->secret_files.items[i], &p->secrets, why);

        if (rc != 0) {
            return why_wrap(why, rc, "secret_files");
        }
    }
    return 0;
}

static int make_keys(struct auth_provider *p, struct why *why)
{
    int rc = read_secrets(p, why);
    const char *fault =
        p->issuer == NULL || (p->jwks == NULL && auth_rules_has_keys(p) &&
                              !backend_url_valid(p->issuer))
            ? "needs issuer, and also jwks or secret_files unless issuer is a "
              "URL"
            : tenant_settings_fault(p);

    if (rc == 0 && fault != NULL) {
        rc = why_set(why, RC_MALFORMED, "%s", fault);
    }
    if (rc == 0 && p->jwks != NULL && !backend_url_valid(p->jwks)) {
        rc = read_keys(p, why);
    }
    p->keys_source =
        mix_text(mix_text(mix_text(p->mode, p->issuer), p->jwks), p->jwks_text);
    for (size_t i = 0; tenant_has_own_keys(p) && i < p->tenants.count; i++) {
        p->keys_source = mix_text(p->keys_source, p->tenants.items[i]);
    }
    p->keys_source += !auth_rules_has_keys(p); /* ends the refreshes */
    return rc;
}

static int make_provider(struct auth_provider *p,
                         const char *api,
                         struct why *why)
{
    const struct settings_table *table = p->mode == AUTH_OPENID_CONNECT
                                             ? &settings_titled_oidc
                                             : &settings_titled_user_pool;
    int rc = make_regex("client_id", p->client_id, &p->client_regex, why);

    p->source = mix_text(source_of(table, p), api);
    rc = rc == 0 ? make_keys(p, why) : rc;
    rc = rc == 0 ? make_roles(p, why) : rc;
    return rc == 0 ? 0 : why_wrap(why, rc, "%s \"%s\"", table->of, p->name);
}

static void name_accounts(struct auth_accounts *all)
{
    for (size_t i = 0; i < all->count; i++) {
        struct auth_account *a = &all->items[i];
        uint64_t rights = source_of(&settings_titled_certificate, a);

        a->source = mix(mix(mix_text(rights + a->expires_ms, a->id), a->secret),
                        a->session_token);
    }
}

static int read_access_keys(const char *path,
                            struct auth_rules *r,
                            struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text;
    uint8_t *locked;
    int rc;

    buffer_init(&text, ACCESS_KEYS_BYTES_MAX);
    rc = file_read_text(path, &text, why);
    if (rc == 0) {
        r->credentials = locked = alloc_secret(text.len);
        rc = access_keys_parse(
            bytes_keep(&locked, buffer_view(&text)), &r->access_keys, why);
    }
    if (rc != 0) {
        return why_wrap(why, rc, "auth.iam.credentials_file");
    }
    name_accounts(&r->access_keys);
    return 0;
}

static int make_lambda(struct settings *s,
                       struct auth_rules *r,
                       struct why *why)
{
    int rc = settings_bridge_secrets(&s->lambda, why);

    if (rc == 0 && (s->lambda.url != NULL || !s->lambda_unknown)) {
        rc = backend_check(&s->lambda, why);
    }
    if (rc == 0) {
        rc = make_regex("token", s->lambda_token, &r->lambda_token, why);
    }
    s->lambda.idempotent = true;
    r->lambda =
        backend_new(s->api[0] != '\0' ? s->api : "auth", "lambda", &s->lambda);
    r->lambda_source =
        mix_text(mix_text(mix_text(0, s->api), s->lambda.url), s->lambda_token);
    return rc == 0 ? 0 : why_wrap(why, rc, "auth.lambda");
}

static int make_arrival(const struct settings *s,
                        struct auth_rules *r,
                        struct why *why)
{
    r->hosts = texts_copy(&s->hosts);
    for (size_t i = 0; i < s->hosts.count; i++) {
        const char *host = s->hosts.items[i];

        if (strpbrk(host + (strncmp(host, "*.", 2) == 0), "*:/ ") != NULL) {
            return why_set(why,
                           RC_MALFORMED,
                           "hosts: '%s' is not NAME or *.NAME, without a port",
                           host);
        }
    }
    for (; r->proxy_count < s->proxies.count; r->proxy_count++) {
        const char *text = s->proxies.items[r->proxy_count];

        if (!ip_network_parse(bytes_text(text), &r->proxies[r->proxy_count])) {
            return why_set(why,
                           RC_MALFORMED,
                           "proxies.trusted: '%s' is not an IP address or a "
                           "network such as 10.0.0.0/8",
                           text);
        }
    }
    if (s->auth.proxy_protocol && r->proxy_count == 0) {
        return why_set(
            why, RC_MALFORMED, "proxies.protocol: needs proxies.trusted");
    }
    if (s->tls.context.client_ca_file == NULL &&
        (r->certificates.count > 0 || s->tls.context.client_required)) {
        return why_set(
            why, RC_MALFORMED, "client certificates need tls.client_ca");
    }
    return 0;
}

int settings_auth_api(struct settings *s, struct why *why)
{
    struct auth_rules *r = s->server.auth;
    int rc = 0;

    r->options = s->auth;
    for (size_t i = 0; rc == 0 && i < r->provider_count; i++) {
        rc = make_provider(&r->providers[i], s->api, why);
    }
    if (rc == 0 && (s->lambda.url != NULL || s->lambda_token != NULL ||
                    s->lambda_unknown)) {
        rc = make_lambda(s, r, why);
    }
    return rc;
}

int settings_auth_make(struct settings *s, struct why *why)
{
    struct auth_rules *r = s->server.auth;
    int rc = make_arrival(s, r, why);

    name_accounts(&r->certificates);
    if (rc == 0 && s->credentials_file != NULL) {
        rc = read_access_keys(s->credentials_file, r, why);
    }
    return rc != 0 ? rc : settings_auth_api(s, why);
}

void settings_auth_files(const struct settings *s, struct texts *files)
{
    const struct auth_rules *r = s->server.auth;

    for (size_t i = 0; i < r->provider_count; i++) {
        if (r->providers[i].jwks_text != NULL) {
            texts_add(files, bytes_text(r->providers[i].jwks));
        }
        texts_add_all(files, &r->providers[i].secret_files);
    }
    if (s->credentials_file != NULL) {
        texts_add(files, bytes_text(s->credentials_file));
    }
}
