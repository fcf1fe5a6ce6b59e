/* SPDX-License-Identifier: Apache-2.0 */
/* Pages skip the runs of storage/index/index_erased.h. On the way forward, a
 * run becomes one gap with the count that its records would have given. */
#include "base/larger.h"
#include "src/io/log/log_view.h"
#include "src/node/fanout/subscription.h"
#include "src/node/scope/scope.h"
#include "storage/index/index_erased.h"

/* Finding the vectors of a shorter run reads more records than the run has. */
#define RUN_MIN (UINT64_C(2) * LOG_SEEK_SLACK)

uint64_t log_view_erased_nearest(struct index *index,
                                 struct bytes pattern,
                                 uint64_t from,
                                 bool back)
{
    uint64_t place = index_prefix_nearest(index, pattern, from, back);
    struct index_erased_run run;

    while (back && place > 0 &&
           index_erased_find(index, pattern, place, &run)) {
        place = run.first == 0
                    ? 0
                    : index_prefix_nearest(index, pattern, run.first - 1, true);
    }
    return place;
}

/* Up to this place, no record is damaged, and no event of a node is pending or
 * belongs to a later page. */
static uint64_t last_plain_place(struct log *log,
                                 const struct log_page_request *q,
                                 const struct vector *visible)
{
    struct vector stored;
    struct vector wanted;

    vector_copy(&wanted, visible);
    vector_limit(&wanted, q->until_at);
    log_seek_vector(log, &stored);
    scope_widen(NULL, &stored, &wanted);
    return smaller(log_seek(log, &wanted),
                   log_corrupt_next(log, q->position.place, false)) -
           1;
}

/* Raise the cursor `at` by the nodes' events between two vectors. False: it
 * covers some of them already, so the gap would count too many. */
static bool advance(struct vector *at,
                    const struct vector *begin,
                    const struct vector *end)
{
    for (size_t n = 0; n < end->count; n++) {
        const struct vector_entry e = end->entries[n];
        const uint64_t before = vector_get(begin, e.origin);

        if (!event_is_engine(e.sequence) && e.sequence > before &&
            (vector_get(at, e.origin) > before ||
             !vector_raise(at, e.origin, e.sequence))) {
            return false;
        }
    }
    return true;
}

static struct index_lost count_run(struct log *log,
                                   const struct log_page_request *q,
                                   uint64_t from,
                                   uint64_t until)
{
    return index_erased_count(log_index(log),
                              subscription_channel(q->subscription),
                              from,
                              smaller(until, q->until),
                              q->subscription->until_end);
}

int log_view_erased_skip(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why)
{
    const struct log_page_request *q = request;
    struct index_lost run;
    struct vector begin;
    struct vector end;
    int rc;

    if (!places->more || missed->count > 0 || q->subscription->scope != NULL ||
        count_run(log, q, places->list[0], UINT64_MAX).count < RUN_MIN) {
        return 0;
    }
    run = count_run(log, q, places->list[0], last_plain_place(log, q, visible));
    if (run.count < RUN_MIN) {
        return 0;
    }
    rc = log_seek_passed(log, places->list[0] - 1, &begin, why);
    rc = rc != 0 ? rc : log_seek_passed(log, run.place, &end, why);
    vector_copy(&missed->to, q->at);
    if (rc == 0 && advance(&missed->to, &begin, &end)) {
        missed->count = run.count;
        missed->place = run.place;
        missed->exact = missed->erased = true;
        /* The page ends with the run, whose last record the gap covers. */
        places->list[0] = run.place;
        places->count = 1;
    }
    return rc;
}
