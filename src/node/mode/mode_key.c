/* SPDX-License-Identifier: Apache-2.0 */
/* The source of a listed key is its API's mark, and only it has a signer. */
#include "src/node/mode/mode_key.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/inlining.h"
#include "base/larger.h"
#include "base/rc.h"
#include "proto/auth/imported_key.h"
#include "src/node/auth/authority.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/mode/keys_in_use.h"

/* Keys of the control plane are signed by an issuer that nodes do not trust, so
 * one that was deleted looks like a key of an unknown issuer. */
static const char *reason_of(int rc,
                             const struct mode_ask *ask,
                             const struct api *api,
                             const struct authority_cost *cost)
{
    struct api_key key;

    if (rc == 0) {
        return "the credential is a warrant, which can only issue keys";
    }
    if (credentials_like_jwt(credentials_bearer(ask->shown.api_key))) {
        return "a JWT belongs in Authorization, not in x-api-key";
    }
    if (imported_key_valid(ask->shown.api_key)) {
        return IMPORTED_KEY_UNKNOWN;
    }
    if (rc != RC_DENIED || api_key_read(ask->shown.api_key, &key) != 0) {
        return "the credential is not a valid API key";
    }
    if (cost->checked || cost->known) {
        return "the signature of the key or of its warrant is wrong";
    }
    return strcmp(key.api, api->id) != 0
               ? "the key is for another API"
               : "the key is not signed by a trusted issuer, or was deleted";
}

/* An imported or static key states no permissions. As at AWS, it may publish
 * and subscribe wherever its API accepts keys. */
static void grant_of_plain(const struct api_listed_key *listed,
                           struct bytes text,
                           struct grant *ret)
{
    char id[GRANT_ID_BYTES_MAX + 1];
    struct channel_name all;

    grant_init(ret,
               AUTH_API_KEY,
               0,
               imported_key_valid(text)
                   ? bytes_text(imported_key_id(text, id))
                   : grant_id_of("static", api_number_of(listed), id));
    ret->terms.names[GRANT_CREDENTIAL] = hash_name(text);
    check(channel_name_parse_grant(bytes_text("*"), &all) == 0);
    for (enum right right = 0; right < RIGHT_ERASE; right++) {
        rights_add(&ret->rights, right, &all);
    }
}

static void grant_of_listed(const struct api *api,
                            const struct api_listed_key *listed,
                            struct bytes text,
                            struct grant *ret)
{
    struct api_key key;

    if (!bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX))) {
        grant_of_plain(listed, text, ret);
    } else {
        check(api_key_read(text, &key) == 0);
        grant_of_key(ret, &key, NULL);
    }
    ret->system = false;
    ret->terms.source = api->mark;
    ret->terms.signer = api_number_of(listed);
}

/* A warrant is in use even if all of its keys are short-lived. */
static void note_warrant(struct modes *m, const struct api_key *warrant)
{
    struct grant grant;

    grant_of_key(&grant, warrant, NULL);
    if (grant_untimely(&grant, m->now->wall_ms) == NULL &&
        !revocation_hits(&m->revocations, &grant.terms, m->now->wall_ms)) {
        keys_in_use_note(m, &grant, NULL);
    }
    grant_done(&grant);
}

/* False: it is refused. */
static bool believe(struct modes *m,
                    const struct mode_ask *ask,
                    struct grant *ret_grant,
                    struct mode_answer *ret)
{
    const struct api *api = &mode_api(m, ask)->api;
    const struct api_listed_key *listed = api_find_key(api, ask->shown.api_key);
    struct authority_cost cost = {.limited = ask->limited};
    struct authority_key found;
    int rc;

    if (listed != NULL) {
        grant_of_listed(api, listed, ask->shown.api_key, ret_grant);
        return true;
    }
    rc = authority_check(
        m->options->authority, ask->shown.api_key, &cost, &found);
    ret->checked = cost.checked;
    ret->known = cost.known;
    if (rc == RC_BUSY) {
        return !mode_refuse_limited(ret);
    }
    if (rc != 0 || found.key->is_warrant) {
        return !mode_refuse(
            ret, PROBLEM_UNAUTHORIZED, reason_of(rc, ask, api, &cost));
    }
    if (strcmp(found.key->api, api->id) != 0 ||
        (found.warrant != NULL && strcmp(found.warrant->api, api->id) != 0)) {
        return !mode_refuse(
            ret, PROBLEM_UNAUTHORIZED, "the key is for another API");
    }
    if (found.warrant != NULL) {
        note_warrant(m, found.warrant);
    }
    grant_of_key(ret_grant, found.key, found.warrant);
    return true;
}

static bool check_key(struct modes *m,
                      const struct mode_ask *ask,
                      struct mode_answer *ret)
{
    struct grant_cache_entry *entry;
    struct grant_cache_key key;
    struct grant grant;

    if (ask->shown.api_key.len == 0) {
        return false;
    }
    key = grant_cache_key_signed(
        &m->grants, mode_kind(AUTH_API_KEY, ask->api, 0), ask->shown.api_key);
    entry = grant_cache_find(&m->grants, &key);
    if (entry == NULL && believe(m, ask, &grant, ret)) {
        entry = grant_cache_add(&m->grants, &key, &grant, sizeof(*entry));
    }
    ret->grant = entry != NULL ? &entry->grant : NULL;
    return true;
}

static const struct api_listed_key *listed_of(const struct modes *m,
                                              const struct grant_terms *terms)
{
    const struct config_snapshot *all = m->options->config;

    for (size_t i = 0; i < all->api_count; i++) {
        if (apis_at(all, i)->api.mark == terms->source) {
            return api_find_number(&apis_at(all, i)->api, terms->signer);
        }
    }
    return NULL;
}

static bool vouches(struct modes *m, const struct grant_terms *terms)
{
    return terms->signer != 0
               ? listed_of(m, terms) != NULL
               : authority_vouches(m->options->authority, terms->source);
}

const struct api_listed_key *mode_key_listed(const struct modes *m,
                                             const struct grant_terms *terms)
{
    return terms->mode == AUTH_API_KEY && terms->signer != 0
               ? listed_of(m, terms)
               : NULL;
}

bool mode_key_ended(const struct modes *m, const struct grant_terms *terms)
{
    const struct api_listed_key *listed = mode_key_listed(m, terms);

    return listed != NULL && listed->end_ms <= m->now->wall_ms;
}

uint64_t mode_key_next_end_ms(const struct modes *m)
{
    const struct config_snapshot *all = m->options->config;
    uint64_t next_ms = MOMENT_NEVER;

    for (size_t i = 0; i < all->api_count; i++) {
        const struct api *api = &apis_at(all, i)->api;

        for (size_t k = 0; k < api->key_count; k++) {
            if (api->keys[k].end_ms > m->now->wall_ms) {
                next_ms = smaller(next_ms, api->keys[k].end_ms);
            }
        }
    }
    return next_ms;
}

INLINE_NEVER void mode_key_from_bearer(struct credentials *shown,
                                       const struct api *api)
{
    struct bytes text = credentials_bearer(shown->authorization);

    if (bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX)) ||
        (api != NULL && (api->has_static_keys || imported_key_valid(text)) &&
         api_find_key(api, text) != NULL)) {
        shown->api_key = text;
    }
}

const struct mode mode_key = {check_key, vouches};
