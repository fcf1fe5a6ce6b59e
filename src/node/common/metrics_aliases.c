/* SPDX-License-Identifier: Apache-2.0 */
/* The table is read only when /metrics is requested. */
#include "src/node/common/metrics_aliases.h"

#include <inttypes.h>
#include <stddef.h>

struct metrics_alias {
    const char *name;
    const char *counter;
    size_t offset; /* of the counter in struct metrics */
};

static const struct metrics_alias aliases[] = {
#define X(alias, counter) {#alias, #counter, offsetof(struct metrics, counter)},
    METRICS_ALIASES_MAP(X)
#undef X
};

void metrics_aliases_print(struct metrics *const *sets,
                           size_t count,
                           struct buffer *out)
{
    for (size_t i = 0; i < sizeof(aliases) / sizeof(aliases[0]); i++) {
        const struct metrics_alias *alias = &aliases[i];

        buffer_printf(out,
                      "# HELP weir_%s Deprecated: use weir_%s_total\n",
                      alias->name,
                      alias->counter);
        buffer_printf(out, "# TYPE weir_%s untyped\n", alias->name);
        buffer_printf(out,
                      "weir_%s %" PRIu64 "\n",
                      alias->name,
                      metrics_sum(sets, count, alias->offset));
    }
}
