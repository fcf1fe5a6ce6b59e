/* SPDX-License-Identifier: Apache-2.0 */
/* Made by one thread, freed by any. */
#include "src/io/server/loop_rules.h"

#include "base/alloc.h"

#include <stdlib.h>

struct loop_rules *loop_rules_new(const struct shard_limits *limits,
                                  const struct bytes *origins,
                                  size_t origin_count,
                                  uint64_t seed)
{
    struct loop_rules *r = alloc_zero(sizeof(*r));
    struct bytes text;
    size_t text_len = 0;

    for (size_t i = 0; i < origin_count; i++) {
        text_len += origins[i].len;
    }
    atomic_init(&r->refs, 1);
    r->limits = *limits;
    namespace_table_init(&r->namespaces, seed);
    buffer_init(&r->origin_text, text_len + 1);
    for (size_t i = 0; i < origin_count; i++) {
        buffer_append(&r->origin_text, origins[i]);
    }
    text = buffer_view(&r->origin_text);
    r->origins = alloc_zero((origin_count + 1) * sizeof(*r->origins));
    for (size_t i = 0; i < origin_count; i++) {
        (void)bytes_take(&text, origins[i].len, &r->origins[i]);
    }
    r->shard = (struct shard_rules){.limits = &r->limits,
                                    .namespaces = &r->namespaces,
                                    .allowed_origins = r->origins,
                                    .allowed_origins_count = origin_count};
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
    buffer_done(&r->origin_text);
    free(r->origins);
    free(r->sinks);
    free(r);
}
