/* SPDX-License-Identifier: Apache-2.0 */
/* The index counts events that readers do not get, so the search goes further
 * back by their number. */
#include "src/io/log/log_view.h"
#include "storage/index/index.h"

/* How many events of the channel after `place` readers do not get. */
static uint64_t count_hidden(const struct log_view_channel *c, uint64_t place)
{
    uint64_t places[LOG_PAGE_PLACES_MAX];
    uint64_t hidden = 0;
    size_t count;

    do {
        count = index_after(
            c->index, c->channel, place, places, LOG_PAGE_PLACES_MAX);
        for (size_t i = 0; i < count; i++) {
            place = places[i];
            hidden +=
                place > c->visible_place ||
                (c->is_duplicate != NULL && c->is_duplicate(c->context, place));
        }
    } while (count == LOG_PAGE_PLACES_MAX);
    return hidden;
}

uint64_t log_view_last(const struct log_view_channel *c, uint64_t count)
{
    uint64_t hidden = count_hidden(c, c->visible_place);
    uint64_t place = index_nth_last(c->index, c->channel, count + hidden);

    while (c->is_duplicate != NULL && place > 0) {
        uint64_t more = count_hidden(c, place - 1);

        if (more <= hidden) {
            break;
        }
        hidden = more;
        place = index_nth_last(c->index, c->channel, count + hidden);
    }
    return place <= c->visible_place ? place : 0;
}
