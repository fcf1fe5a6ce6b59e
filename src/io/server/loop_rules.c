/* SPDX-License-Identifier: Apache-2.0 */
/* Made by one thread, freed by any. */
#include "src/io/server/loop_rules.h"

#include "base/alloc.h"
#include "src/node/config/config_sink.h"

#include <stdlib.h>

struct loop_rules *loop_rules_new(size_t api_count,
                                  struct config_sink *const *sinks,
                                  size_t sink_count)
{
    struct loop_rules *r = alloc_zero(sizeof(*r));

    atomic_init(&r->refs, 1);
    r->shard = alloc_zero((api_count + 1) * sizeof(*r->shard));
    r->apis = alloc_zero((api_count + 1) * sizeof(*r->apis));
    for (size_t i = 0; i < sink_count; i++) {
        config_sink_append(
            &r->sinks, &r->shard->sink_count, config_sink_ref(sinks[i]));
    }
    r->shard->sinks = r->sinks;
    r->shard->others = r->shard + 1;
    r->shard->other_count = api_count - 1;
    r->shard->gone = r->shard + api_count;
    return r;
}

struct namespace_table *loop_rules_add(struct loop_rules *r,
                                       const struct shard_rules *like,
                                       struct auth_rules *auth,
                                       uint64_t seed)
{
    struct loop_rules_api *own = &r->apis[r->count];
    struct shard_rules *rules = &r->shard[r->count++];

    own->limits = *like->limits;
    namespace_table_init(&own->namespaces, seed);
    own->auth = auth_rules_ref(auth);
    rules->api = api_copy(&like->api);
    rules->limits = &own->limits;
    rules->namespaces = &own->namespaces;
    rules->auth = auth;
    rules->origins = texts_copy(&like->origins);
    return &own->namespaces;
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
    for (size_t i = 0; i < r->count; i++) {
        namespace_table_done(&r->apis[i].namespaces);
        auth_rules_unref(r->apis[i].auth);
        api_done(&r->shard[i].api);
        texts_done(&r->shard[i].origins);
    }
    config_sink_free_list(r->sinks, r->shard->sink_count);
    free(r->shard);
    free(r->apis);
    free(r);
}
