/* SPDX-License-Identifier: Apache-2.0 */
/* The keys of a provider, as a shard has them. Those at a URL are fetched for
 * the first token, again every refresh_ms, and for a token that names an
 * unknown one, though not twice within refresh_min_ms. While that fails, those
 * that were had stay. */
#ifndef NODE_MODE_KEY_SET_H
#define NODE_MODE_KEY_SET_H

#include "base/container/list.h"
#include "src/node/control/auth_rules.h"
#include "src/node/mode/mode.h"

struct key_set {
    struct list node;
    struct modes *modes;
    uint64_t source;    /* its providers' keys_source */
    struct jwks *keys;  /* NULL: none were had yet */
    uint64_t text_name; /* of what they were read from */
    uint64_t sent_ms;   /* by the provider; monotonic, as the next two */
    uint64_t refresh_ms;
    uint64_t quiet_ms; /* until then no token has them fetched */
    bool fetching;
    bool failed; /* the last fetch did */
    bool for_token;
    struct list waiters;
};

/* Borrowed for the step. */
struct key_set *key_set_of(struct modes *m,
                           const struct auth_provider *provider);

/* A token needs a key that is not there: whether newer ones are on their way.
 */
bool key_set_want(struct key_set *set);

void key_set_tick(struct modes *m);
uint64_t key_set_due_ms(const struct modes *m);
void key_set_free_all(struct modes *m);

#endif
