/* SPDX-License-Identifier: Apache-2.0 */
/* A source covers the rows of a settings table, so a new row changes it unless
 * is_in_source() leaves that row out while it is unset. */
#include "src/config/compile/compile_auth.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "proto/auth/jwks.h"
#include "proto/auth/jwt_secret.h"
#include "proto/auth/regex.h"
#include "proto/json/json.h"
#include "src/config/settings/settings_auth.h"
#include "src/node/auth/tenant.h"

static uint64_t mix(uint64_t source, struct bytes more)
{
    const uint64_t both[] = {source, hash_name(more)};

    return hash_name(bytes_of(both, sizeof(both)));
}

static uint64_t mix_text(uint64_t source, const char *text)
{
    return mix(source, bytes_text(text != NULL ? text : ""));
}

/* Keys and secrets can change without ending anything. Roles, tenants, erase,
 * recheck, cookie and monitor count only where they are set, because stored
 * resume records depend on the sources that earlier releases computed. */
static bool is_in_source(const struct settings_entry *e, const void *field)
{
    if (strcmp(e->name, "tenants") == 0) {
        return ((const struct texts *)field)->count > 0;
    }
    if (strcmp(e->name, "erase") == 0 || strcmp(e->name, "recheck") == 0) {
        return texts_given(field);
    }
    if (strcmp(e->name, "erase_claim") == 0 || strcmp(e->name, "cookie") == 0 ||
        strcmp(e->name, "recheck_claim") == 0) {
        return *(const char *const *)field != NULL;
    }
    if (strcmp(e->name, "monitor") == 0) {
        return *(const bool *)field;
    }
    return strncmp(e->name, "jwks", strlen("jwks")) != 0 &&
           strncmp(e->name, "secret", strlen("secret")) != 0 &&
           strcmp(e->name, "common_ids") != 0;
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

int compile_auth_check_keys(const struct auth_provider *p, struct why *why)
{
    struct jwks *keys;
    int rc = 0;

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

/* Files configure only the default API, so the others keep AWS's rules. A file
 * needs a way to accept every token, even one that names no client. */
static int make_client(struct auth_provider *p,
                       const char *api,
                       struct why *why)
{
    AUTO_FREE char *exact = NULL;

    if (p->client_id == NULL || api[0] != '\0') {
        return make_regex("client_id", p->client_id, &p->client_regex, why);
    }
    exact = regex_escape_dots(p->client_id);
    return strcmp(exact, ".*") == 0
               ? 0
               : make_regex("client_id", exact, &p->client_regex, why);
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
                           "subscribe, history, presence, erase or recheck",
                           role->name);
        }
        p->source +=
            mix_text(source_of(&settings_titled_role, role), role->name);
    }
    return 0;
}

int compile_auth_check_provider(const struct auth_provider *p, struct why *why)
{
    const char *fault;

    for (size_t i = 0; i < p->secrets.count; i++) {
        fault = jwt_secret_fault(bytes_text(p->secrets.items[i]));

        if (fault != NULL) {
            return why_set(
                why, RC_MALFORMED, "secrets: item %zu: %s", i + 1, fault);
        }
    }
    fault = p->issuer == NULL || (p->jwks == NULL && auth_rules_has_keys(p) &&
                                  !backend_url_valid(p->issuer))
                ? "needs issuer, and also jwks or secret_files unless issuer "
                  "is a URL"
                : tenant_settings_fault(p);
    return fault == NULL ? 0 : why_set(why, RC_MALFORMED, "%s", fault);
}

static int make_keys(struct auth_provider *p, struct why *why)
{
    int rc = compile_auth_check_provider(p, why);

    if (rc == 0 && p->jwks != NULL && !backend_url_valid(p->jwks)) {
        rc = compile_auth_check_keys(p, why);
    }
    p->keys_source =
        mix_text(mix_text(mix_text(p->mode, p->issuer), p->jwks), p->jwks_text);
    for (size_t i = 0; tenant_has_own_keys(p) && i < p->tenants.count; i++) {
        p->keys_source = mix_text(p->keys_source, p->tenants.items[i]);
    }
    p->keys_source += !auth_rules_has_keys(p); /* ends the refreshes */
    return rc;
}

int compile_auth_provider(struct auth_provider *p,
                          const char *api,
                          struct why *why)
{
    const struct settings_table *table = settings_auth_table(p->mode);
    int rc = make_client(p, api, why);

    p->source = mix_text(source_of(table, p), api);
    rc = rc == 0 ? make_keys(p, why) : rc;
    rc = rc == 0 ? make_roles(p, why) : rc;
    return rc == 0 ? 0 : why_wrap(why, rc, "%s \"%s\"", table->of, p->name);
}

int compile_auth_lambda(struct settings_api *s,
                        const char *api,
                        struct why *why)
{
    struct auth_rules *r = s->rules;

    s->lambda.idempotent = true;
    r->lambda =
        backend_new(api[0] != '\0' ? api : "auth", "lambda", &s->lambda);
    r->lambda_source =
        mix_text(mix_text(mix_text(0, api), s->lambda.url), s->lambda_token);
    return make_regex("token", s->lambda_token, &r->lambda_token, why);
}

void compile_auth_accounts(struct auth_accounts *all)
{
    for (size_t i = 0; i < all->count; i++) {
        struct auth_account *a = &all->items[i];
        uint64_t rights = source_of(&settings_titled_certificate, a);

        a->source = mix(mix(mix_text(rights + a->expires_ms, a->id), a->secret),
                        a->session_token);
    }
}
