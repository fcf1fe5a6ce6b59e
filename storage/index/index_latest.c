/* SPDX-License-Identifier: Apache-2.0 */
/* Versions are a Lamport clock that all namespaces share. It follows the
 * sequences, so it needs a field of the record only while another node's clock
 * is ahead, and that clock never enters this node's sequences. */
#include "storage/index/index_latest.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/larger.h"
#include "storage/index/index_winner.h"

/* With many channels, an election is mostly cache misses. */
#define PREFETCH_AHEAD 6

bool index_latest_any(const struct index *i)
{
    return atomic_load_explicit(&i->latest.any, memory_order_relaxed);
}

static bool keeps_values(struct index *i, struct bytes channel)
{
    return index_channel_space(i, event_namespace(channel))->values != NULL;
}

/* The channel, if it is known and its namespace keeps values. */
static struct index_channel *find(struct index *i, struct bytes channel)
{
    struct index_channel *c = index_channel_find(i, channel);

    return c != NULL && c->space->values != NULL ? c : NULL;
}

static void stamp(struct index *i,
                  struct event *const *events,
                  size_t count,
                  size_t own_count)
{
    INDEX_HOLD(i);

    for (size_t n = 0; n < count; n++) {
        struct event *e = events[n];

        if (e->gone || event_is_engine(e->sequence) ||
            !keeps_values(i, e->channel)) {
            continue;
        }
        if (n >= count - own_count && e->sequence <= i->latest.version) {
            e->version = i->latest.version + 1;
        }
        i->latest.version = larger(i->latest.version, event_version(e));
    }
}

void index_latest_stamp(struct index *i,
                        struct event *const *events,
                        size_t count,
                        size_t own_count)
{
    if (index_latest_any(i) && own_count > 0) {
        stamp(i, events, count, own_count);
    }
}

uint64_t index_latest_version(struct index *i, uint64_t at_least)
{
    i->latest.version = larger(i->latest.version, at_least);
    return i->latest.version;
}

/* Only a repaired event is not the newest. */
static struct index_candidate *add_candidate(struct index *i, uint64_t place)
{
    struct index_candidate *list = i->latest.candidates;
    size_t count = i->latest.candidate_count++;
    size_t at = count;

    if (count == i->latest.candidate_capacity) {
        i->latest.candidate_capacity = 2 * count + 64;
        list = i->latest.candidates = alloc_array_resize(
            list, i->latest.candidate_capacity, sizeof(*list));
    }
    for (; at > 0 && list[at - 1].winner.place >= place; at--) {
        list[at] = list[at - 1];
    }
    return &list[at];
}

void index_latest_add(struct index *i,
                      const struct event *event,
                      uint64_t record_bytes,
                      bool retired)
{
    INDEX_HOLD(i);
    struct index_channel *c = find(i, event->channel);
    bool engine = event_is_engine(event->sequence);
    bool removal;

    if (c == NULL || (i->latest.electing && !c->space->values->marks.unready)) {
        return;
    }
    __builtin_prefetch(c->winner); /* for index_winner_elect() */
    removal = event->blank != EVENT_NOT_BLANK ||
              event_removes(event->content, event->end);
    *add_candidate(i, event->place) = (struct index_candidate){
        .channel = c,
        .sequence = event->sequence,
        .winner = {.place = event->place,
                   .version = event_version(event),
                   .origin = event->origin,
                   .bytes = removal ? 0 : (uint32_t)record_bytes,
                   .held_bytes = removal ? record_bytes & INDEX_HELD_MAX : 0,
                   .removal = removal,
                   .ended = event->blank != EVENT_NOT_BLANK,
                   .engine = engine,
                   .retired = retired}};
    if (!engine) {
        i->latest.version = larger(i->latest.version, event_version(event));
    }
}

static void show(struct index *i, uint64_t place, const struct vector *visible)
{
    INDEX_HOLD(i);
    size_t left = 0;

    for (size_t n = 0; n < i->latest.candidate_count; n++) {
        struct index_candidate *c = &i->latest.candidates[n];

        if (n + PREFETCH_AHEAD < i->latest.candidate_count) {
            index_winner_prefetch(c[PREFETCH_AHEAD].channel);
        }
        if (c->channel == NULL) {
            continue;
        }
        if (visible != NULL &&
            (c->winner.place > place ||
             (c->sequence > vector_get(visible, c->winner.origin) &&
              event_origin_copies(c->winner.origin) > 1))) {
            i->latest.candidates[left++] = *c;
        } else if (!index_winner_elect(c->channel, &c->winner)) {
            i->latest.last_lost = larger(i->latest.last_lost, c->winner.place);
        } else if (c->winner.ended) {
            index_ended_add(c->channel, c->sequence);
        }
    }
    i->latest.candidate_count = left;
}

void index_latest_show(struct index *i,
                       uint64_t place,
                       const struct vector *visible)
{
    if (i->latest.candidate_count > 0) {
        show(i, place, visible);
    }
}

static void mark(struct index *i, struct event *e)
{
    INDEX_HOLD(i);
    const struct index_space *s =
        index_channel_space(i, event_namespace(e->channel));

    if (s->values != NULL) {
        e->duplicate = index_winner_end(s->values, e->place) == 0;
    }
}

/* A retry with the same idempotency key can be the winner, and a reader that
 * did not get it could keep the value that lay between the two. */
void index_latest_mark(struct index *i,
                       struct event *const *events,
                       size_t count)
{
    for (size_t n = 0; n < count && index_latest_any(i); n++) {
        struct event *e = events[n];

        if (!e->gone && (e->duplicate || e->place <= i->latest.last_lost)) {
            mark(i, e);
        }
    }
}

uint64_t index_latest_unready(struct index *i, uint64_t from)
{
    INDEX_HOLD(i);
    uint64_t place = UINT64_MAX;

    list_each(node, &i->latest.spaces)
    {
        struct index_values *v = list_entry(node, struct index_values, node);

        if (v->marks.unready && from <= v->space->last_place) {
            place = smaller(place, larger(from, v->space->first_place));
        }
    }
    i->latest.electing = place != UINT64_MAX;
    list_each(node, &i->latest.spaces)
    {
        list_entry(node, struct index_values, node)->marks.unready &=
            i->latest.electing;
    }
    return place;
}

void index_latest_release(struct index *i,
                          struct bytes channel,
                          uint64_t place,
                          uint64_t sequence,
                          uint64_t held_bytes)
{
    INDEX_HOLD(i);
    struct index_channel *c = find(i, channel);
    struct index_candidate *candidate = index_winner_candidate(i, place);

    if (candidate != NULL) {
        candidate->winner.ended |= candidate->winner.bytes > 0;
        candidate->winner.bytes = 0;
    } else if (c != NULL && c->winner != NULL && c->winner->place == place) {
        index_winner_release(c, sequence, held_bytes);
    }
}

struct due {
    uint64_t *places;
    size_t count;
    size_t max;
};

/* Add the list's open places in [*from, until), and move `from` past them. */
static void add_due(struct due *d,
                    const struct span_list *l,
                    uint64_t *from,
                    uint64_t until)
{
    size_t at = span_list_rank(l, *from);

    while (d->count < d->max && *from < until) {
        at = span_list_next(l, at, SPAN_OPEN - 1);
        if (at == l->count || l->places[at] >= until) {
            return;
        }
        d->places[d->count++] = l->places[at];
        *from = l->places[at++] + 1;
    }
}

size_t index_latest_due(struct index *i,
                        uint64_t held_from,
                        uint64_t *ret_places,
                        size_t max)
{
    INDEX_HOLD(i);
    struct due d = {.max = max};

    d.places = ret_places;
    list_each(node, &i->latest.spaces)
    {
        struct index_values *v = list_entry(node, struct index_values, node);
        const struct span_list *lists = v->spans.lists;
        uint64_t expired = index_winner_expired_before(v->space);

        add_due(&d,
                &lists[false],
                &v->freed_from[false],
                smaller(expired, held_from));
        v->expired_from = larger(v->expired_from, v->freed_from[false]);
        add_due(&d, &lists[false], &v->expired_from, expired);
        add_due(&d, &lists[true], &v->freed_from[true], held_from);
    }
    return d.count;
}

void index_latest_forget(struct index *i, struct bytes channel, uint64_t place)
{
    INDEX_HOLD(i);
    struct index_channel *c = find(i, channel);

    if (c != NULL) {
        struct latest_marks *marks = &c->space->values->marks;

        marks->forgotten = larger(marks->forgotten, place);
        if (c->winner != NULL && c->winner->place == place) {
            c->winner->forgotten = true;
            index_ended_drop(c, true);
        }
    }
}

uint64_t index_latest_base(struct index *i, uint64_t base_end)
{
    uint64_t count = i->latest.base_outdated;

    i->latest.base_end = base_end;
    i->latest.base_outdated = 0;
    return count;
}

enum index_role index_latest_role(struct index *i,
                                  struct bytes channel,
                                  uint64_t place)
{
    INDEX_HOLD(i);
    struct index_channel *c = index_channel_find(i, channel);

    return c == NULL ? INDEX_ORDINARY : index_winner_role(c, place);
}

bool index_latest_has(struct index *i, uint64_t place)
{
    INDEX_HOLD(i);
    bool found = false;

    list_each(node, &i->latest.spaces)
    {
        found |= index_winner_end(list_entry(node, struct index_values, node),
                                  place) == SPAN_OPEN;
    }
    return found;
}

struct owner {
    uint64_t place;
    struct bytes name;
};

static void find_owner(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);
    struct owner *o = context;
    uint32_t rank = index_channel_rank(c, o->place);

    if (rank > 0 && index_channel_place(c, rank - 1) == o->place) {
        o->name = node->key;
    }
}

size_t index_latest_channel(struct index *i,
                            uint64_t place,
                            uint8_t ret[UINT8_MAX])
{
    INDEX_HOLD(i);
    struct owner o = {.place = place};

    map_each(&i->channels, find_owner, &o);
    if (o.name.len > 0) {
        memcpy(ret, o.name.data, o.name.len);
    }
    return o.name.len;
}

static bool has_winner(const struct index *i, struct bytes channel)
{
    const struct index_channel *c = (void *)map_find(&i->channels, channel);

    return c != NULL && c->winner != NULL && !c->winner->forgotten;
}

bool index_latest_has_winner(struct index *i, struct bytes pattern)
{
    INDEX_HOLD(i);
    return has_winner(i, pattern);
}

void index_latest_marks(struct index *i,
                        struct bytes pattern,
                        struct latest_marks *marks)
{
    INDEX_HOLD(i);
    const struct index_values *v = index_winner_values(i, pattern);

    marks->unready |= v == NULL || v->marks.unready;
    if (v != NULL) {
        marks->expired_before = larger(marks->expired_before,
                                       index_winner_expired_before(v->space));
        marks->thinned = larger(marks->thinned, v->marks.thinned);
        marks->thinned_place =
            larger(marks->thinned_place, v->marks.thinned_place);
        if (!has_winner(i, pattern)) {
            marks->forgotten = larger(marks->forgotten, v->marks.forgotten);
            marks->ended = larger(marks->ended, v->marks.ended);
            marks->ended_ms = larger(marks->ended_ms, v->marks.ended_ms);
        }
    }
}

struct usage_values index_latest_usage(struct index *i,
                                       struct bytes channel,
                                       uint64_t *ret_own)
{
    if (channel.len == 0) {
        return (struct usage_values){
            i->latest.count, i->latest.bytes, i->latest.memory};
    }
    INDEX_HOLD(i);
    const struct index_values *v = index_winner_values(i, channel);
    const struct index_channel *c = (void *)map_find(&i->channels, channel);

    if (ret_own != NULL) {
        *ret_own = c != NULL && c->winner != NULL ? c->winner->bytes : 0;
    }
    return v != NULL ? v->usage : (struct usage_values){0};
}

/* Finding a pattern's winners as of a horizon. */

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
        ARRAY_OPEN(s->places, s->count - 1, at);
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
            break;
        }
    }
    for (uint32_t rank =
             index_channel_rank(c, larger(horizon + 1, s->query->from) - 1);
         rank < c->count;
         rank++) {
        uint64_t place = index_channel_place(c, rank);

        if (index_winner_end(s->values, place) != 0 && !offer(s, place)) {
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

/* Versions do not order the records of a partition, so no removal counts as
 * winning against an engine's value. */
enum value_verdict index_latest_judge(struct index *i,
                                      const struct event *value)
{
    INDEX_HOLD(i);
    const struct index_values *v = index_winner_values(i, value->channel);
    const struct index_channel *c = index_channel_find(i, value->channel);
    const struct index_winner *w = c != NULL ? c->winner : NULL;

    if (v == NULL || v->marks.unready) {
        return VALUE_UNKNOWN;
    }
    if (w != NULL && w->bytes > 0) {
        return VALUE_KEEP;
    }
    return w != NULL && !event_is_engine(value->sequence) &&
                   w->version > event_version(value)
               ? VALUE_REMOVED
               : VALUE_ABSENT;
}
