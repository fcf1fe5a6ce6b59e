/* SPDX-License-Identifier: Apache-2.0 */
/* The part of log_view.h for namespaces with `keep = latest`. */
#include "base/larger.h"
#include "src/io/log/log_view.h"
#include "src/node/fanout/subscription.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"

/* With so many damaged records, one is taken to hide a value. */
#define DAMAGED_CHECKED_MAX 64

void log_view_latest_places(struct index *index,
                            const struct log_page_request *request,
                            size_t count_max,
                            struct log_page_places *ret)
{
    const struct replay_position *p = &request->position;
    const struct index_latest_query query = {
        .from = p->place,
        .until = request->until,
        .horizon =
            p->wait.from != 0 ? smaller(p->wait.place, p->horizon) : p->horizon,
        .removals_from = p->latest.removals_from};
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(request->subscription, patterns);

    ret->count = 0;
    for (size_t i = 0; i < count; i++) {
        ret->count = index_latest_find(index,
                                       channel_name_prefix(&patterns[i]),
                                       &query,
                                       ret->list,
                                       ret->count,
                                       count_max);
    }
    ret->more = ret->count == count_max;
}

void log_view_latest_marks(struct index *index,
                           const struct subscription *subscription,
                           struct latest_marks *marks)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(subscription, patterns);

    for (size_t i = 0; i < count; i++) {
        index_latest_marks(index, channel_name_view(&patterns[i]), marks);
    }
}

void log_view_latest_ended(void *log, struct ended_query *query)
{
    uint64_t place = 0;
    struct log_stat stat;

    index_ended_find(log_index(log), query);
    for (size_t n = 1;
         (place = log_corrupt_next(log, place + 1, false)) != UINT64_MAX;
         n++) {
        if (n == DAMAGED_CHECKED_MAX ||
            log_corrupt_next(log, place, true) == place ||
            index_latest_has(log_index(log), place)) {
            log_stat(log, &stat);
            query->state.damage = place + stat.corrupt_count * 257;
            return;
        }
    }
}
