/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's parsed copy of the keys of one issuer. Keys at a URL come from the
 * node's store (key_store.h). They are fetched for the first token, every
 * refresh_ms, and for a token that none of them verifies, though not twice
 * within refresh_min_ms. While fetches fail, the old keys stay.
 *
 * Where a provider allows any tenant (tenant.h), unverified tokens can name
 * sets at will. The store limits their number, and such a set is dropped when
 * it has verified nothing within refresh_min_ms of a fetch, or an hour after
 * its last token has expired. That also limits the rate of fetches. */
#ifndef NODE_MODE_KEY_SET_H
#define NODE_MODE_KEY_SET_H

#include "base/container/list.h"
#include "src/node/config/auth_rules.h"
#include "src/node/mode/key_store.h"
#include "src/node/mode/mode.h"

struct key_set {
    struct list node;
    struct modes *modes;
    uint64_t source;   /* its providers' keys_source */
    char *issuer;      /* where the keys are found, unless jwks is set */
    uint64_t name;     /* hash_name() of that */
    struct jwks *keys; /* NULL: none were fetched yet */
    struct key_store_entry *entry; /* NULL: the keys are in the settings */
    struct key_store_view view;
    bool fetching;    /* this shard is */
    bool unlisted;    /* of a tenant that only "*" allows */
    bool proven;      /* unlisted, and it has verified a token in this shard */
    uint64_t kept_ms; /* unlisted: until then, in monotonic time */
    struct list waiters;
    struct backend_watch_use use; /* of the fetch */
};

/* The keys for tokens of `issuer`, which the caller has found acceptable to
 * `provider`. All tenants share one set unless tenant_has_own_keys(). The set
 * is borrowed for the step. NULL: there are too many unlisted tenants. */
struct key_set *key_set_of(struct modes *m,
                           const struct auth_provider *provider,
                           const char *issuer);

/* The set has verified a token that ends at that wall time. */
void key_set_keep(struct key_set *set, uint64_t end_ms);

/* No key of the set verifies `token`: decide as key_store_miss() does, and
 * begin a fetch if one is allowed. With KEY_STORE_WAIT the request belongs in
 * `waiters`. */
enum key_store_verdict key_set_miss(struct key_set *set,
                                    struct bytes token,
                                    uint32_t *fetch);

/* Whether the provider still has the grant's signer. Keys that have moved
 * to another URL are trusted until they have been fetched from there. */
bool key_set_has_signer(struct modes *m,
                        const struct auth_provider *provider,
                        const struct grant_terms *terms);

/* Take over what any shard has fetched. Locks only if a fetch has ended. */
void key_set_follow(struct modes *m);

void key_set_tick(struct modes *m);
uint64_t key_set_due_ms(const struct modes *m);
void key_set_free_all(struct modes *m);

#endif
