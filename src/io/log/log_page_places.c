/* SPDX-License-Identifier: Apache-2.0 */
/* The index knows no stand-ins, so what it says that a reader misses is
 * completed here from the log's own records of loss. */
#include "src/io/log/log_page_places.h"

#include "base/larger.h"
#include "src/node/delivery/subscription.h"
#include "src/node/scope/scope.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_loss.h"
#include "storage/upkeep/log_dropped.h"

/* Add what a full log has dropped of the channel before its first event that
 * is retained, or without history, that the reader gets. */
static int add_dropped(struct log *log,
                       const struct log_reader *reader,
                       uint64_t before,
                       struct log_page_missed *missed,
                       struct why *why)
{
    uint64_t place =
        log_loss_report(log, reader->channel, reader->after).dropped_place;
    uint64_t first;
    int rc;

    if (place == 0) {
        return 0;
    }
    first = index_nth_last(log_index(log), reader->channel, UINT64_MAX);
    place = smaller(place, (first > 0 ? smaller(first, before) : before) - 1);
    if (missed->count == 0) {
        vector_copy(&missed->to, reader->after);
        missed->place = 0;
    }
    rc = log_dropped_missed(log, reader, place, &missed->to, why);
    if (rc > 0) {
        missed->earlier = missed->count++ == 0 && place < reader->from;
        missed->exact = false;
        missed->place = larger(missed->place, place);
    }
    return rc > 0 ? 0 : rc;
}

struct unread_reading {
    const struct log_page_request *request;
    struct log_page_places *places;
    struct log_page_missed *missed;
};

static void add_unread(void *context, const struct log_dropped_unread *u)
{
    struct unread_reading *r = context;
    struct log_page_missed *missed = r->missed;

    if (!scope_meets(r->request->subscription->scope,
                     u->origin,
                     u->engine ? EVENT_ENGINE_BIT : 0)) {
        return;
    }
    while (r->places->count > 1 &&
           r->places->list[r->places->count - 1] > u->next_place) {
        r->places->count--;
        r->places->more = true;
    }
    /* The next page begins with that gap, even if no event follows it. */
    r->places->more |=
        r->places->count > 0 && u->next_place <= r->request->until;
    if (u->sequence > vector_get(r->request->at, u->origin)) {
        if (missed->count++ == 0) {
            vector_copy(&missed->to, r->request->at);
            missed->place = 0;
        }
        (void)vector_raise(&missed->to, u->origin, u->sequence);
        missed->place = larger(missed->place, u->place);
        missed->exact = missed->earlier = false;
    }
}

/* Add to `missed` what the stand-ins before
 * the first of `places` mean for the channel, and end `places` where the next
 * page must tell of another. RC_IO. */
static int channel_lacks(struct log *log,
                         const struct log_page_request *request,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why)
{
    struct log_reader reader = {.channel =
                                    subscription_channel(request->subscription),
                                .from = request->position.place,
                                .after = request->at};
    uint64_t before = smaller(places->count > 0 ? places->list[0] : UINT64_MAX,
                              request->until + 1);
    int rc = add_dropped(log, &reader, before, missed, why);

    /* A seek can pass the place of a stand-in that has joined a later one. A
     * reader of only retained events misses what a peer has evicted between
     * those, but not what had expired. */
    reader.from = request->position.only_retained
                      ? larger(reader.from, request->position.since_place + 1)
                      : 0;
    log_dropped_unread(log,
                       &reader,
                       reader.from > 0 ? request->position.place : 0,
                       before,
                       add_unread,
                       &(struct unread_reading){request, places, missed});
    return rc;
}

int log_page_places_channel(struct log *log,
                            const struct log_page_request *request,
                            size_t count_max,
                            struct log_page_places *ret,
                            struct log_page_missed *ret_missed,
                            struct why *why)
{
    const struct bytes channel = subscription_channel(request->subscription);
    const struct replay_wait wait = request->position.wait;
    const struct index_range range = {
        .after = request->position.place - 1,
        .since = request->position.since_place,
        .until = replay_wait_covers(wait, request->until) ? wait.from - 1
                                                          : request->until};
    const struct log_reader reader = {.channel = channel,
                                      .from = request->position.place,
                                      .after = request->at};
    struct index_lost lost;
    struct log_missed missed;
    int rc;

    ret->count = index_read(
        log_index(log), channel, &range, ret->list, count_max, &lost);
    ret->more = ret->count == count_max;
    rc = lost.count > 0 ? log_window_missed(log, &reader, &lost, &missed, why)
                        : 0;
    if (rc == 0 && lost.count > 0 && missed.count > 0) {
        *ret_missed = (struct log_page_missed){.count = missed.count,
                                               .exact = missed.exact,
                                               .place = lost.place,
                                               .to = missed.to};
    }
    return rc != 0 ? rc : channel_lacks(log, request, ret, ret_missed, why);
}

void log_page_places_latest(struct index *index,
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
