/* SPDX-License-Identifier: Apache-2.0 */
/* The index has neither stand-ins nor visibility, so its answers about one
 * channel are corrected here. */
#include "base/larger.h"
#include "src/io/log/log_view.h"
#include "src/node/fanout/subscription.h"
#include "src/node/scope/scope.h"
#include "storage/index/index.h"
#include "storage/log/log_loss.h"
#include "storage/upkeep/log_dropped.h"

/* How many events of the channel after `place` readers do not get. */
static uint64_t count_hidden(struct log *log,
                             struct bytes channel,
                             uint64_t visible_place,
                             uint64_t place)
{
    uint64_t places[LOG_PAGE_PLACES_MAX];
    uint64_t hidden = 0;
    size_t count;

    do {
        count = index_after(
            log_index(log), channel, place, places, LOG_PAGE_PLACES_MAX);
        for (size_t i = 0; i < count; i++) {
            place = places[i];
            hidden += place > visible_place ||
                      log_find_is_duplicate(log, place, NULL);
        }
    } while (count == LOG_PAGE_PLACES_MAX);
    return hidden;
}

/* The search goes further back by the number of hidden events. */
uint64_t log_view_channel_last(void *log, struct bytes channel, uint64_t count)
{
    struct log_visible visible;
    uint64_t hidden;
    uint64_t place;

    log_visible_now(log, &visible);
    hidden = count_hidden(log, channel, visible.place, visible.place);
    place = index_nth_last(log_index(log), channel, count + hidden);
    while (place > 0 && log_find_any_duplicate(log)) {
        uint64_t more = count_hidden(log, channel, visible.place, place - 1);

        if (more <= hidden) {
            break;
        }
        hidden = more;
        place = index_nth_last(log_index(log), channel, count + hidden);
    }
    return place <= visible.place ? place : 0;
}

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

int log_view_channel_lacks(struct log *log,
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

    /* A seek can pass the place of a stand-in that has joined a later one. */
    reader.from = request->position.only_retained
                      ? larger(reader.from, request->position.since_place + 1)
                      : 0;
    log_dropped_unread(log,
                       &reader,
                       before,
                       add_unread,
                       &(struct unread_reading){request, places, missed});
    return rc;
}
