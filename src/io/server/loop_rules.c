/* SPDX-License-Identifier: Apache-2.0 */
/* Made by one thread, freed by any. */
#include "src/io/server/loop_rules.h"

#include "base/alloc.h"

#include <stdlib.h>

struct loop_rules *loop_rules_new(const struct shard_limits *limits,
                                  struct auth_rules *auth,
                                  const struct texts *origins,
                                  uint64_t seed)
{
    struct loop_rules *r = alloc_zero(sizeof(*r));

    atomic_init(&r->refs, 1);
    r->limits = *limits;
    namespace_table_init(&r->namespaces, seed);
    r->auth = auth_rules_ref(auth);
    r->shard = (struct shard_rules){.limits = &r->limits,
                                    .namespaces = &r->namespaces,
                                    .auth = auth,
                                    .origins = texts_copy(origins)};
    return r;
}

struct loop_rules *loop_rules_ref(struct loop_rules *r)
{
    atomic_fetch_add(&r->refs, 1);
    return r;
}

void loop_rules_unref(struct loop_rules *r)
{
    if (r == NULL || atomic_fetch_sub(&r->refs, 1) > 1) {
        return;
    }
    namespace_table_done(&r->namespaces);
    auth_rules_unref(r->auth);
    texts_done(&r->shard.origins);
    free(r->sinks);
    free(r);
}
