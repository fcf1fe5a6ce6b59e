/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's parsed copy of the keys of one issuer. Keys at a URL come from the
 * node's store (key_store.h). They are fetched for the first token, every
 * refresh_ms, and for a token that none of them verifies, though not twice
 * within refresh_min_ms. While fetches fail, the old keys stay. */
#ifndef NODE_MODE_KEY_SET_H
#define NODE_MODE_KEY_SET_H

#include "base/container/list.h"
#include "src/node/control/auth_rules.h"
#include "src/node/mode/key_store.h"
#include "src/node/mode/mode.h"

struct key_set {
    struct list node;
    struct modes *modes;
    uint64_t source;   /* its providers' keys_source */
    char *issuer;      /* where the keys are found, unless jwks is set */
    struct jwks *keys; /* NULL: none were fetched yet */
    struct key_store_entry *entry; /* NULL: the keys are in the settings */
    struct key_store_view view;
    bool fetching; /* this shard is */
    struct list waiters;
};

/* The keys for tokens of `issuer`, which the caller has found acceptable to
 * `provider`. A provider with jwks has one set for all of its issuers. The set
 * is borrowed for the step. */
struct key_set *key_set_of(struct modes *m,
                           const struct auth_provider *provider,
                           const char *issuer);

/* No key of the set verifies `token`: decide as key_store_miss() does, and
 * begin a fetch if one is allowed. With KEY_STORE_WAIT the request belongs in
 * `waiters`. */
enum key_store_verdict key_set_miss(struct key_set *set,
                                    struct bytes token,
                                    uint32_t *fetch);

/* Whether the provider still has that key (jwks_verify()). Keys that have moved
 * to another URL are trusted until they have been fetched from there. */
bool key_set_has_signer(struct modes *m,
                        const struct auth_provider *provider,
                        uint64_t signer);

/* Take over what any shard has fetched. Locks only if a fetch has ended. */
void key_set_follow(struct modes *m);

void key_set_tick(struct modes *m);
uint64_t key_set_due_ms(const struct modes *m);
void key_set_free_all(struct modes *m);

#endif
