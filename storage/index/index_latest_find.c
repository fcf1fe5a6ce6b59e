/* SPDX-License-Identifier: Apache-2.0 */
/* Finding a pattern's winners as of a horizon. */
#include "base/larger.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_winner.h"

struct winner_search {
    const struct index_latest_query *query;
    const struct index_values *values;
    uint64_t *places;
    size_t count;
    size_t max;
};

/* False: there is no room for it, or for any later place. */
static bool offer(struct winner_search *s, uint64_t place)
{
    size_t at = s->count;

    while (at > 0 && s->places[at - 1] > place) {
        at--;
    }
    if (at == s->max || place > s->query->until) {
        return false;
    }
    if (place >= s->query->from && (at == 0 || s->places[at - 1] != place)) {
        s->count += s->count < s->max;
        memmove(s->places + at + 1,
                s->places + at,
                (s->count - 1 - at) * sizeof(place));
        s->places[at] = place;
    }
    return true;
}

static void search_list(struct winner_search *s,
                        const struct span_list *l,
                        uint64_t from)
{
    size_t at = span_list_rank(l, larger(from, s->query->from));

    while ((at = span_list_next(l, at, s->query->horizon)) < l->count &&
           offer(s, l->places[at])) {
        at++;
    }
}

static void search_spans(struct winner_search *s,
                         const struct index_spans *spans)
{
    uint64_t removals_from = s->query->removals_from;

    search_list(
        s,
        &spans->lists[false],
        smaller(removals_from, index_winner_expired_before(s->values->space)));
    search_list(s, &spans->lists[true], removals_from);
}

/* The ring also has the events that lost, which are in no list. */
static void search_channel(void *context, struct index_channel *c)
{
    struct winner_search *s = context;
    uint64_t horizon = s->query->horizon;

    if (c == NULL || c->winner == NULL) {
        return;
    }
    if (c->winner->place <= horizon) {
        (void)offer(s, c->winner->place);
        return;
    }
    for (uint32_t rank = index_channel_rank(c, horizon); rank-- > 0;) {
        uint64_t place = index_channel_place(c, rank);
        uint64_t end = index_winner_end(s->values, place);

        if (end > horizon) {
            (void)offer(s, place);
        }
        if (end != 0 || place < s->query->from) {
            return;
        }
    }
}

size_t index_latest_find(struct index *i,
                         struct bytes pattern,
                         const struct index_latest_query *query,
                         uint64_t *places,
                         size_t count,
                         size_t max)
{
    INDEX_HOLD(i);
    struct winner_search s = {
        query, index_winner_values(i, pattern), NULL, count, max};

    s.places = places;
    if (s.values == NULL) {
        return count;
    }
    if (pattern.data[pattern.len - 1] != '/') {
        search_channel(&s, (void *)map_find(&i->channels, pattern));
    } else if (pattern.len == s.values->space->node.key.len + 2) {
        search_spans(&s, &s.values->spans);
    } else {
        const struct index_prefix *p =
            index_prefix_groups(i, pattern, search_channel, &s);

        if (p != NULL && p->spans != NULL) {
            search_spans(&s, p->spans);
        }
    }
    return s.count;
}
