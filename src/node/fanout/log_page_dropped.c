/* SPDX-License-Identifier: Apache-2.0 */
/* A stand-in does not say when its events expired. A reader that asked only for
 * what was retained misses none of them if all had expired when it began. */
#include "base/larger.h"
#include "src/node/fanout/log_page.h"
#include "src/node/fanout/subscription.h"

bool log_page_dropped_matter(const struct log_page_source *source,
                             const struct log_page_request *request,
                             uint64_t from,
                             uint64_t to)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = source->dropped == NULL
                       ? 0
                       : subscription_patterns(request->subscription, patterns);

    for (size_t i = 0; i < count; i++) {
        struct log_page_dropped d =
            source->dropped(source->context, channel_name_prefix(&patterns[i]));

        if (from <= d.place &&
            (!request->only_retained || from < d.aged_before ||
             larger(d.since, smaller(to, d.place)) > request->since)) {
            return true;
        }
    }
    return false;
}
