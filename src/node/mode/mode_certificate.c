/* SPDX-License-Identifier: Apache-2.0 */
/* CLIENT_CERTIFICATE: who shows nothing else is the first name in its TLS
 * certificate that has an account. The world has checked the certificate. It is
 * for the default API only. */
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/config/auth_rules.h"
#include "src/node/mode/mode.h"

static const struct auth_account *account_of(const struct auth_accounts *all,
                                             struct bytes names)
{
    const struct auth_account *account = NULL;
    struct bytes name;

    while (account == NULL && bytes_take_blob(&names, &name)) {
        account = auth_rules_account(all, name);
    }
    return account;
}

static bool check_certificate(struct modes *m,
                              const struct mode_ask *ask,
                              struct mode_answer *ret)
{
    const struct auth_accounts *all = &m->options->rules.auth->certificates;
    struct grant_cache_entry *entry;
    struct grant_cache_key key;
    struct bytes names;
    uint64_t issued_ms;
    uint64_t end_ms;

    if (ask->shown.authorization.len > 0 || all->count == 0 || ask->api != 0) {
        return false;
    }
    names = m->options->certified(ask->socket);
    key = grant_cache_key(
        &m->grants, mode_kind(AUTH_CLIENT_CERTIFICATE, 0, 0), names);
    if (!bytes_take_u64(&names, &issued_ms) ||
        !bytes_take_u64(&names, &end_ms)) {
        return false;
    }
    entry = grant_cache_find(&m->grants, &key);
    if (entry == NULL) {
        const struct auth_account *account = account_of(all, names);
        struct grant grant;

        if (account == NULL) {
            return mode_refuse(
                ret,
                PROBLEM_UNAUTHORIZED,
                "no name in the client certificate is configured");
        }
        grant_of_account(&grant, AUTH_CLIENT_CERTIFICATE, account);
        grant.issued_ms = issued_ms;
        grant.terms.end_ms = end_ms;
        entry = grant_cache_add(&m->grants, &key, &grant, sizeof(*entry));
    }
    ret->grant = &entry->grant;
    return true;
}

static bool vouches(struct modes *m, const struct grant_terms *terms)
{
    return auth_rules_account_of(&m->options->rules.auth->certificates,
                                 terms->source) != NULL;
}

const struct mode mode_certificate = {check_certificate, vouches};
