/* SPDX-License-Identifier: Apache-2.0 */
/* Pages skip the runs of storage/index/index_erased.h. On the way forward, a
 * run becomes one gap with the count that its records would have given. */
#include "src/io/log/log_page_erased.h"

#include "base/larger.h"
#include "src/node/delivery/subscription.h"
#include "src/node/scope/scope.h"
#include "storage/index/index_erased.h"
#include "storage/upkeep/log_dropped.h"
#include "storage/upkeep/log_latest.h"

uint64_t log_page_erased_nearest(struct index *index,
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

/* An attempt to skip the run of one pattern. */
struct erased_skip {
    struct log *log;
    const struct log_page_request *request;
    const struct vector *visible;
    struct bytes pattern;
    bool scan;
    uint64_t from;
    uint64_t until;
};

static void end_at_unread(void *context, const struct log_dropped_unread *u)
{
    struct erased_skip *s = context;

    s->until = smaller(s->until, u->next_place - 1);
}

/* End before a record that is damaged, stands for unread events, is pending,
 * or belongs to a later page. */
static void limit(struct erased_skip *s, const struct vector *wanted)
{
    const struct log_page_request *q = s->request;
    struct vector stored;
    struct vector wide;

    vector_copy(&wide, wanted);
    log_seek_vector(s->log, &stored);
    scope_widen(q->subscription->scope, &stored, &wide);
    s->until = smaller(s->until, log_seek(s->log, &wide) - 1);
    s->until = smaller(s->until,
                       log_corrupt_next(s->log, q->position.place, false) - 1);
    log_dropped_unread(s->log,
                       &(struct log_reader){.channel = s->pattern},
                       0,
                       s->from,
                       end_at_unread,
                       s);
}

/* Whether the reader's cursor may cover an event of the origin in the run. */
static bool covers_some(const struct erased_skip *s,
                        uint64_t origin,
                        uint64_t before)
{
    struct vector at;

    at.count = 1;
    at.entries[0] =
        (struct vector_entry){origin, vector_get(s->request->at, origin)};
    return at.entries[0].sequence > before &&
           larger(log_seek_covered(s->log, &at), log_latest_base_end(s->log)) >=
               s->from;
}

/* Raise `at` by an origin's events after `before`, up to `last`. False: the gap
 * would count too many, or would hide a hole or a new epoch. */
static bool advance(const struct erased_skip *s,
                    const struct vector *wanted,
                    uint64_t before,
                    struct vector_entry last,
                    struct vector *at)
{
    const bool engine = event_is_engine(last.sequence);
    const bool counted = index_erased_may_have(
        log_index(s->log), s->pattern, engine ? last.origin : 0);
    const uint64_t had = vector_get(at, last.origin);
    const uint64_t to = smaller(last.sequence, vector_get(wanted, last.origin));

    if (counted &&
        (to < last.sequence || covers_some(s, last.origin, before))) {
        return false;
    }
    if (to <= had || (!counted && !s->scan)) {
        return true;
    }
    return (!s->scan || had >= before) &&
           (!engine || event_epoch(to) == event_epoch(had)) &&
           vector_raise(at, last.origin, to);
}

static struct index_lost count_run(const struct erased_skip *s)
{
    struct index *index = log_index(s->log);

    return s->scan ? index_erased_sum(index, s->pattern, s->from, s->until)
                   : index_erased_count(index,
                                        s->pattern,
                                        s->from,
                                        s->until,
                                        s->request->subscription->until_end);
}

static int skip_run(struct erased_skip *s,
                    struct log_page_missed *missed,
                    struct why *why)
{
    struct index_lost run;
    struct vector wanted;
    struct vector begin;
    struct vector end;
    int rc;

    vector_copy(&wanted, s->visible);
    vector_limit(&wanted, s->request->until_at);
    limit(s, &wanted);
    run = count_run(s);
    if (run.count < INDEX_ERASED_RUN_MIN) {
        return 0;
    }
    rc = log_seek_passed(s->log, s->from - 1, &begin, why);
    rc = rc != 0 ? rc : log_seek_passed(s->log, run.place, &end, why);
    if (rc != 0) {
        return rc;
    }
    vector_copy(&missed->to, s->request->at);
    for (size_t n = 0; n < end.count; n++) {
        const uint64_t before = vector_get(&begin, end.entries[n].origin);

        if (end.entries[n].sequence > before &&
            !advance(s, &wanted, before, end.entries[n], &missed->to)) {
            return 0;
        }
    }
    missed->count = run.count;
    missed->place = run.place;
    missed->exact = missed->erased = true;
    return 0;
}

int log_page_erased_skip(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why)
{
    struct erased_skip s = {.log = log,
                            .request = request,
                            .visible = visible,
                            .pattern =
                                subscription_channel(request->subscription),
                            .from = places->list[0],
                            .until = request->until};
    int rc;

    if (!places->more || missed->count > 0 ||
        count_run(&s).count < INDEX_ERASED_RUN_MIN) {
        return 0;
    }
    rc = skip_run(&s, missed, why);
    if (missed->count > 0) {
        /* The page ends with the run, whose last record the gap covers. */
        places->list[0] = missed->place;
        places->count = 1;
    }
    return rc;
}

int log_page_erased_scan(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page *page,
                         struct why *why)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const size_t count = subscription_patterns(request->subscription, patterns);
    struct index *index = log_index(log);
    struct erased_skip s = {.log = log,
                            .request = request,
                            .visible = visible,
                            .scan = true,
                            .from = request->position.place,
                            .until = request->until};
    size_t found = count;

    for (size_t n = 0; n < count; n++) {
        s.pattern = channel_name_prefix(&patterns[n]);
        page->run_place = smaller(page->run_place,
                                  index_erased_next(index, s.pattern, s.from));
        found = count_run(&s).count >= INDEX_ERASED_RUN_MIN ? n : found;
    }
    if (found == count) {
        return 0;
    }
    for (size_t n = 0; n < count; n++) {
        if (n != found) {
            s.pattern = channel_name_prefix(&patterns[n]);
            s.until = smaller(
                s.until,
                index_prefix_nearest(index, s.pattern, s.from, false) - 1);
        }
    }
    s.pattern = channel_name_prefix(&patterns[found]);
    return skip_run(&s, &page->missed, why);
}
