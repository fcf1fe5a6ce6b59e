/* SPDX-License-Identifier: Apache-2.0 */
/* OPENID_CONNECT, AMAZON_COGNITO_USER_POOLS and the tokens of AWS_IAM: a JSON
 * Web Token, of the first provider that has its issuer and no objection. What
 * is cheap to refuse is refused before the signature is looked at.
 *
 * A node accepts both of a user pool's issuers, cognito-idp and
 * issuer-cognito-idp. It fetches keys only for a pool whose ID begins with a
 * region and an underscore. */
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/texts.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/jwks.h"
#include "proto/auth/jwt.h"
#include "proto/auth/jwt_secret.h"
#include "proto/auth/regex.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/auth/iam_token.h"
#include "src/node/auth/tenant.h"
#include "src/node/config/auth_rules.h"
#include "src/node/mode/key_set.h"
#include "src/node/mode/mode.h"
#include "src/node/mode/user_pool.h"

#include <string.h>

#define AUDIENCES_MAX 256

/* grant_terms.issuer of a development token. */
#define ISSUER_DEV 1

static bool matches(const struct regex *regex, struct bytes value)
{
    AUTO_FREE char *text = json_value_string(value);

    return text != NULL && regex_matches(regex, bytes_text(text));
}

static bool is_for_client(const struct regex *client, const struct jwt *t)
{
    bool found = client == NULL || matches(client, t->aud) ||
                 matches(client, t->azp) || matches(client, t->client_id);
    struct bytes item;
    struct json j;

    json_value_items(&j, t->aud);
    for (int i = 0; !found && i < AUDIENCES_MAX && json_value_item(&j, &item);
         i++) {
        found = matches(client, item);
    }
    return found;
}

/* Where none is wanted, any will do. */
static bool has_one(struct bytes value, const struct texts *wanted)
{
    for (size_t i = 0; i < wanted->count; i++) {
        if (json_value_has(value, wanted->items[i])) {
            return true;
        }
    }
    return wanted->count == 0;
}

static const char *objection(const struct auth_provider *p,
                             const struct api *api,
                             const struct jwt *t)
{
    bool pool = p->mode == AUTH_AMAZON_COGNITO_USER_POOLS;
    bool id =
        p->token_use != AUTH_TOKEN_ACCESS && json_value_is(t->token_use, "id");
    bool access =
        p->token_use != AUTH_TOKEN_ID && json_value_is(t->token_use, "access");

    if (jwt_secret_applies(t) && p->secrets.count == 0) {
        return "the token's alg is not accepted: it needs a shared secret, and "
               "the provider has no secret_files";
    }
    if (!jwt_secret_applies(t) && !auth_rules_has_keys(p)) {
        return "the token's alg is not accepted: the provider has a shared "
               "secret and no jwks";
    }
    if (user_pool_is_placeholder(p) && !user_pool_is_dev_token(t)) {
        return "the user pool's ID is a placeholder: configure a real pool, or "
               "use 'weir dev token' with a development node";
    }
    if (t->exp_ms == 0) {
        return "the token has no exp claim";
    }
    if (p->iat_ttl_ms > 0 && t->iat_ms == 0) {
        return "the token has no numeric iat claim, which iat_ttl requires";
    }
    if (p->auth_ttl_ms > 0 && t->auth_time_ms == 0) {
        return "the token has no numeric auth_time claim, which auth_ttl "
               "requires";
    }
    if ((!is_for_client(p->client_regex, t) ||
         !has_one(t->aud, &p->audiences)) &&
        !user_pool_is_for_any_client(t)) {
        return "the token is for another client or audience";
    }
    if ((pool || p->token_use != AUTH_TOKEN_ANY) && !id && !access) {
        return "the token has the wrong token_use";
    }
    if (p->groups.count > 0 &&
        !has_one(pool ? t->groups : json_value_find(t->claims, "groups"),
                 &p->groups)) {
        return "the token has none of the required groups";
    }
    return p->mode == AUTH_AWS_IAM ? iam_token_objection(p, api, t) : NULL;
}

/* "REGION.amazonaws.com/POOL" of an issuer of Amazon Cognito, or else NULL. */
static const char *pool_of(const char *issuer)
{
    static const char *const prefixes[] = {"https://cognito-idp.",
                                           "https://issuer-cognito-idp."};

    for (size_t i = 0; issuer != NULL && i < 2; i++) {
        if (strncmp(issuer, prefixes[i], strlen(prefixes[i])) == 0) {
            return issuer + strlen(prefixes[i]);
        }
    }
    return NULL;
}

/* A user pool signs as either of its two issuers, depending on its type. Keys
 * are fetched from the token's issuer, so both must be hosts of AWS, and not
 * patterns. */
static bool is_same_pool(const struct auth_provider *p, const char *issuer)
{
    const char *own = pool_of(p->issuer);
    const char *other = pool_of(issuer);
    const char *domain = own != NULL ? strchr(own, '.') : NULL;

    return p->mode == AUTH_AMAZON_COGNITO_USER_POOLS && other != NULL &&
           domain != NULL && strcmp(own, other) == 0 &&
           strchr(own, '{') == NULL &&
           bytes_starts_with(bytes_text(domain), bytes_text(".amazonaws.com/"));
}

/* Without one, there is a reason if any has its issuer. */
static const struct auth_provider *provider_of(const struct shard_rules *rules,
                                               unsigned modes,
                                               const struct jwt *t,
                                               const char **ret_reason)
{
    AUTO_FREE char *issuer = json_value_string(t->iss);
    bool dev = user_pool_is_dev_token(t);
    struct bytes tenant = {0};
    const struct auth_provider *p;

    for (size_t i = 0; (p = auth_rules_provider(rules->auth, i)) != NULL; i++) {
        const char *reason;

        if ((modes & AUTH_BIT(p->mode)) == 0 ||
            !(dev ? user_pool_has_stand_in(p)
                  : tenant_match(p, issuer, &tenant) ||
                        is_same_pool(p, issuer))) {
            continue;
        }
        /* A provider that has the token's tenant knows the better reason. */
        reason = tenant_objection(p, tenant);
        if (reason != NULL) {
            *ret_reason = *ret_reason != NULL ? *ret_reason : reason;
        } else if ((*ret_reason = objection(p, &rules->api, t)) == NULL) {
            return p;
        }
    }
    return NULL;
}

/* No known key verifies the token. The provider may have published a key since
 * the last fetch, under a new ID or under an old one. */
static bool refuse(int rc,
                   bool expired,
                   struct key_set *set,
                   const struct mode_ask *ask,
                   struct mode_answer *ret)
{
    if (rc == RC_UNSUPPORTED) {
        return mode_refuse(
            ret, PROBLEM_UNAUTHORIZED, "the token's alg is not accepted");
    }
    ret->checked = rc != RC_NOT_FOUND;
    if (expired && set->keys != NULL) { /* no new key would help */
        return mode_refuse(ret,
                           PROBLEM_UNAUTHORIZED,
                           "the token has expired, and none of the provider's "
                           "keys verifies it");
    }
    ret->key_fetch = ask->key_fetch;
    switch (key_set_miss(set, ask->shown.authorization, &ret->key_fetch)) {
    case KEY_STORE_WAIT:
        ret->waiters = &set->waiters;
        /* An NDJSON request gets its status before its body is read. */
        return (ask->early && !ask->streamed) ||
               mode_refuse(ret, PROBLEM_PENDING, NULL);
    case KEY_STORE_UNREACHABLE:
        return mode_refuse(
            ret, PROBLEM_AUTHORIZER, "the provider's keys are unavailable");
    case KEY_STORE_TOO_SOON:
        return mode_refuse(ret,
                           PROBLEM_AUTHORIZER,
                           "no known key verifies the token, and "
                           "jwks_refresh_min does not allow another fetch yet");
    case KEY_STORE_INVALID:
        break;
    }
    return mode_refuse(
        ret,
        PROBLEM_UNAUTHORIZED,
        rc == RC_DENIED
            ? "the token is not signed by any of the provider's keys"
        : rc == RC_TOO_LARGE
            ? "the provider has too many keys to try: the token needs a kid "
              "that selects one"
            : "the provider has no supported signing key for the token's kid "
              "and alg");
}

/* Both return false, and have filled in `ret`, unless the signature is good. */
static bool verify_by_secret(const struct auth_provider *p,
                             const struct jwt *token,
                             uint64_t *ret_signer,
                             struct mode_answer *ret)
{
    const char *reason = jwt_secret_verify(&p->secrets, token, ret_signer);

    ret->checked = reason != NULL;
    return reason == NULL || !mode_refuse(ret, PROBLEM_UNAUTHORIZED, reason);
}

static bool verify_by_key(struct modes *m,
                          const struct mode_ask *ask,
                          const struct auth_provider *p,
                          const struct jwt *token,
                          uint64_t *ret_signer,
                          struct mode_answer *ret)
{
    AUTO_FREE char *issuer = json_value_string(token->iss);
    struct key_set *set = key_set_of(m, p, issuer);
    uint64_t end_ms = token->exp_ms + p->expiry_leeway_ms;
    int rc;

    if (set == NULL) {
        ret->checked = true;
        return !mode_refuse(ret,
                            PROBLEM_AUTHORIZER,
                            "too many tenants that are not listed by name are "
                            "in use or being looked up");
    }
    rc = jwks_verify(set->keys, token, ret_signer);
    if (rc != 0) {
        return !refuse(rc, end_ms <= m->now->wall_ms, set, ask, ret);
    }
    if (p->tenants.count > 0 && !tenant_has_own_keys(p) &&
        !jwks_signs_for(set->keys, *ret_signer, issuer)) {
        ret->checked = true;
        return !mode_refuse(ret,
                            PROBLEM_UNAUTHORIZED,
                            "the provider publishes the token's signing key "
                            "for another tenant");
    }
    key_set_keep(set, end_ms);
    return true;
}

static bool verify(struct modes *m,
                   const struct mode_ask *ask,
                   const struct auth_provider *p,
                   const struct jwt *token,
                   uint64_t *ret_signer,
                   struct mode_answer *ret)
{
    if (user_pool_is_dev_token(token)) {
        ret->checked =
            !user_pool_verify(m->options->authority, token, ret_signer);
        return !ret->checked ||
               !mode_refuse(ret,
                            PROBLEM_UNAUTHORIZED,
                            "the token is not signed by this development node: "
                            "pass the node's --dir to 'weir dev token'");
    }
    return jwt_secret_applies(token)
               ? verify_by_secret(p, token, ret_signer, ret)
               : verify_by_key(m, ask, p, token, ret_signer, ret);
}

/* `entry` is the token's cached grant, or NULL. It is kept, because an earlier
 * channel of the same request may have borrowed it. */
static bool believe(struct modes *m,
                    const struct mode_ask *ask,
                    const struct grant_cache_key *key,
                    struct grant_cache_entry *entry,
                    struct mode_answer *ret)
{
    const struct auth_provider *p;
    const char *reason = NULL;
    struct grant grant;
    struct jwt token;
    uint64_t signer;

    if (!jwt_parse(key->text, &token) ||
        (user_pool_is_dev_token(&token) && !m->options->development)) {
        return false;
    }
    p = provider_of(mode_api(m, ask), ask->modes, &token, &reason);
    if (p == NULL) {
        return reason != NULL && mode_refuse(ret, PROBLEM_UNAUTHORIZED, reason);
    }
    if (ask->limited) {
        return mode_refuse_limited(ret);
    }
    if (!verify(m, ask, p, &token, &signer, ret)) {
        return true;
    }
    if (entry == NULL) {
        grant_of_token(&grant, p, &token);
        grant.terms.signer = signer;
        grant.terms.by_secret = jwt_secret_applies(&token);
        if (user_pool_is_dev_token(&token)) {
            grant.terms.issuer = ISSUER_DEV;
        }
        entry = grant_cache_add(&m->grants, key, &grant, sizeof(*entry));
    }
    ret->grant = &entry->grant;
    return true;
}

static bool vouches(struct modes *m, const struct grant_terms *terms)
{
    const struct auth_provider *p =
        apis_provider(m->options->config, terms->source);

    if (p != NULL && terms->by_secret) {
        return jwt_secret_has(&p->secrets, terms->signer);
    }
    if (p != NULL && terms->issuer == ISSUER_DEV) {
        return user_pool_has_stand_in(p) &&
               authority_vouches(m->options->authority, terms->signer);
    }
    return p != NULL && auth_rules_has_keys(p) &&
           !user_pool_is_placeholder(p) && key_set_has_signer(m, p, terms);
}

static bool check_token(struct modes *m,
                        const struct mode_ask *ask,
                        struct mode_answer *ret)
{
    struct bytes text = credentials_bearer(ask->shown.authorization);
    unsigned modes = AUTH_JWT_MODES;
    struct grant_cache_entry *entry;
    struct grant_cache_key key;

    if (text.len == 0 || memchr(text.data, '.', text.len) == NULL) {
        return false;
    }
    if (m->options->rules.auth->iam_provider_count > 0) {
        modes |= AUTH_BIT(AUTH_AWS_IAM);
    }
    key = grant_cache_key_signed(
        &m->grants,
        mode_kind(AUTH_OPENID_CONNECT, ask->api, ask->modes & modes),
        text);
    entry = grant_cache_find(&m->grants, &key);
    key_set_follow(m);

    /* The fetch that dropped a cached token's key may have read a stale copy of
     * the set, so that token gets another fetch like any other. */
    if (entry == NULL || (entry->grant.edition != m->edition &&
                          !vouches(m, &entry->grant.terms))) {
        return believe(m, ask, &key, entry, ret);
    }
    ret->grant = &entry->grant;
    return true;
}

const struct mode mode_jwt = {check_token, vouches};
