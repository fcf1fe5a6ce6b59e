/* SPDX-License-Identifier: Apache-2.0 */
/* Where each API has its own quota, the fullest one is reported. */
#include "src/config/compile/compile_quotas.h"

#include "base/larger.h"

#include <stdio.h>

_Static_assert(RESOURCE_KINDS == CONFIG_SNAPSHOT_QUOTAS, "one for each kind");

static void count_kind(const struct catalog *c,
                       enum resource_kind kind,
                       struct config_quota *q)
{
    const struct resource_type *type = &resource_types[kind];
    bool per_api = type->place == RESOURCE_IN_API && kind != RESOURCE_NAMESPACE;
    const char *fullest = "";
    const char *api = "";
    size_t count = 0;

    catalog_each(r, c, kind, NULL)
    {
        count = per_api && strcmp(api, r->api) != 0 ? 1 : count + 1;
        api = r->api;
        fullest = count > q->used ? api : fullest;
        q->used = larger(q->used, count);
    }
    if (kind == RESOURCE_SINK) { /* POST /sinks has an equal quota */
        q->used = larger(q->used, c->added_sinks.count);
    }
    q->limit = q->used > 0 ? type->count_max : 0;
    (void)snprintf(q->name,
                   sizeof(q->name),
                   "%s%s%s",
                   type->type != NULL ? type->type : type->word,
                   per_api ? "/" : "",
                   per_api ? fullest : "");
}

void compile_quotas_count(struct config_snapshot *s, const struct catalog *c)
{
    s->size.used = c->bytes;
    s->size.limit = CATALOG_BYTES_MAX;
    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        count_kind(c, kind, &s->quotas[kind]);
    }
}
