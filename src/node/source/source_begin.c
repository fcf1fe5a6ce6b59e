/* SPDX-License-Identifier: Apache-2.0 */
/* The key is named after the source's first partition. */
#include "src/node/source/source_begin.h"

#include "cluster/shared/registry.h"

#include <inttypes.h>
#include <stdio.h>

static void begun_key(const struct source_reader *r,
                      char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(ret,
                   REGISTRY_KEY_BYTES_MAX,
                   "source-begun/%016" PRIx64,
                   r->source->partitions[0].origin);
}

void source_begin_follow(struct source_reader *r)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    if (r->begun || r->source->options.begin != SOURCE_BEGIN_NOW) {
        return;
    }
    begun_key(r, key);
    r->begun = registry_get(r->options.registry, key, NULL) != 0;
    if (r->begun || r->count == 0) {
        return;
    }
    for (size_t i = 0; i < r->count; i++) {
        if (r->parts[i].stored == 0 && r->parts[i].begin != 1) {
            return;
        }
    }
    registry_put(r->options.registry, r->now.wall_ms, key, bytes_text("1"));
    r->begun = true;
}

void source_begin_retire(const struct source_reader *r, uint64_t wall_ms)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    begun_key(r, key);
    if (registry_get(r->options.registry, key, NULL) != 0) {
        registry_put(r->options.registry, wall_ms, key, bytes_of(NULL, 0));
    }
}
