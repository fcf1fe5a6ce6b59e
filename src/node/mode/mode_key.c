/* SPDX-License-Identifier: Apache-2.0 */
/* API_KEY: a key that an issuer has signed (authority.h). */
#include "base/rc.h"
#include "src/node/auth/authority.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/mode/mode.h"

static bool refuse(int rc, struct mode_answer *ret)
{
    if (rc == RC_BUSY) {
        return mode_refuse_limited(ret);
    }
    return mode_refuse(
        ret,
        PROBLEM_UNAUTHORIZED,
        rc == RC_DENIED ? "no issuer that is believed here has signed the key"
                        : "what is shown as a key is none");
}

static bool check_key(struct modes *m,
                      const struct mode_ask *ask,
                      struct mode_answer *ret)
{
    struct authority_cost cost = {.limited = ask->limited};
    struct grant_cache_entry *entry;
    struct grant_cache_key key;

    if (ask->shown.api_key.len == 0) {
        return false;
    }
    key = grant_cache_key_signed(
        &m->grants, mode_kind(AUTH_API_KEY, 0), ask->shown.api_key);
    entry = grant_cache_find(&m->grants, &key);
    if (entry == NULL) {
        struct authority_key found;
        struct grant grant;
        int rc =
            authority_check(m->options->authority, key.text, &cost, &found);

        ret->checked = cost.checked;
        ret->known = cost.known;
        if (rc != 0 || found.key->is_warrant) {
            return refuse(rc, ret);
        }
        grant_of_key(&grant, found.key, found.warrant);
        entry = grant_cache_add(&m->grants, &key, &grant, sizeof(*entry));
    }
    ret->grant = &entry->grant;
    return true;
}

static bool vouches(struct modes *m, const struct grant_terms *terms)
{
    return authority_vouches(m->options->authority, terms->source);
}

const struct mode mode_key = {check_key, vouches};
