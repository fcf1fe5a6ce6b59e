/* SPDX-License-Identifier: Apache-2.0 */
/* A winner is in its namespace's lists, and in those of each longer prefix that
 * lists its channel's blocks (index_prefix.h). */
#include "storage/index/index_winner.h"

#include "base/alloc.h"
#include "base/event/rank.h"
#include "base/larger.h"

#include <stdlib.h>

/* What the index needs for a channel whose only event is its value, without
 * the channel's name. */
#define VALUE_MEMORY 240

/* Only the log thread writes, so this needs no atomic addition. */
static void add_to(_Atomic uint64_t *total, uint64_t more)
{
    atomic_store_explicit(total,
                          atomic_load_explicit(total, memory_order_relaxed) +
                              more,
                          memory_order_relaxed);
}

/* Add the channel's winner to the quotas, or with a `sign` of -1 take it out.
 */
static void count_winner(const struct index_channel *c, uint64_t sign)
{
    const struct index_winner *w = c->winner;
    struct index_latest *all = &c->space->index->latest;
    struct usage_values *usage = &c->space->values->usage;
    uint64_t count = sign * (w->bytes > 0);
    uint64_t bytes = w->bytes + (uint64_t)w->held_bytes;

    usage->count += count;
    usage->bytes += sign * w->bytes;
    add_to(&all->count, count);
    add_to(&all->bytes, sign * bytes);
    add_to(&all->memory,
           bytes > 0 ? sign * (VALUE_MEMORY + c->node.key.len) : 0);
}

static void charge(struct index_space *s, uint64_t bytes)
{
    s->index->memory += bytes;
    s->memory += bytes;
}

/* Add `place` with SPAN_OPEN; otherwise as span_list_close(). */
static uint64_t change_list(struct index_space *s,
                            struct span_list *l,
                            uint64_t place,
                            uint64_t end,
                            uint32_t *hint)
{
    uint64_t memory = span_list_memory(l);
    uint64_t before = SPAN_OPEN;

    if (end == SPAN_OPEN) {
        span_list_add(l, place);
        *hint = (uint32_t)(l->count - 1);
    } else {
        before = span_list_close(l, place, end, *hint);
    }
    charge(s, span_list_memory(l) - memory);
    return before;
}

static bool is_empty(const struct index_spans *spans)
{
    return spans->lists[0].count + spans->lists[1].count == 0;
}

static void free_spans(struct index_space *s, struct index_spans *spans)
{
    for (size_t n = 0; n < 2; n++) {
        charge(s, -span_list_memory(&spans->lists[n]));
        span_list_done(&spans->lists[n]);
    }
}

static void free_prefix_spans(struct index_space *s, struct index_prefix *p)
{
    if (p->spans != NULL) {
        free_spans(s, p->spans);
        charge(s, -sizeof(*p->spans));
        free(p->spans);
        p->spans = NULL;
    }
}

/* change_list() of all lists that have the channel's events. `hints` are
 * the event's, or zeros. */
static uint64_t change(struct index_channel *c,
                       bool removal,
                       uint64_t place,
                       uint64_t end,
                       uint32_t hints[INDEX_WINNER_HINTS])
{
    struct index_space *s = c->space;
    uint32_t none = 0;
    uint64_t before =
        change_list(s, &s->values->spans.lists[removal], place, end, &hints[0]);

    for (struct index_prefix *p = c->prefix;
         before != 0 && p != NULL && p->shorter != NULL;
         p = p->shorter) {
        if (p->spans == NULL) {
            p->spans = alloc_zero(sizeof(*p->spans));
            charge(s, sizeof(*p->spans));
        }
        (void)change_list(s,
                          &p->spans->lists[removal],
                          place,
                          end,
                          p == c->prefix ? &hints[1] : &none);
        if (is_empty(p->spans)) {
            free_prefix_spans(s, p);
        }
    }
    return before;
}

void index_winner_release(struct index_channel *c,
                          uint64_t sequence,
                          uint64_t held_bytes)
{
    if (c->winner->bytes > 0) {
        index_ended_add(c, sequence);
    }
    count_winner(c, -UINT64_C(1));
    c->winner->bytes = 0;
    c->winner->held_bytes = held_bytes & INDEX_HELD_MAX;
    count_winner(c, 1);
}

static void drop_winner(struct index_channel *c)
{
    index_ended_drop(c, true);
    count_winner(c, -UINT64_C(1));
    charge(c->space, -INDEX_WINNER_BYTES);
    free(c->winner);
    c->winner = NULL;
}

static void clear_channel(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);

    if (c->space != context) {
        return;
    }
    if (c->winner != NULL) {
        drop_winner(c);
    }
    for (struct index_prefix *p = c->prefix; p != NULL; p = p->shorter) {
        free_prefix_spans(c->space, p);
    }
}

void index_winner_clear(struct index_space *s)
{
    struct index *i = s->index;

    for (size_t n = 0; n < i->latest.candidate_count; n++) {
        struct index_candidate *candidate = &i->latest.candidates[n];

        if (candidate->channel != NULL && candidate->channel->space == s) {
            candidate->channel = NULL;
        }
    }
    if (s->channel_count > 0) {
        map_each(&i->channels, clear_channel, s);
    }
    free_spans(s, &s->values->spans);
    list_remove(&s->values->node);
    free(s->values);
    s->values = NULL;
    s->from = s->first_place;
    i->latest.any = !list_empty(&i->latest.spaces);
}

void index_winner_configure(struct index_space *s,
                            const struct index_window *window)
{
    if (s->values != NULL &&
        (!window->latest || window->source != s->window.source)) {
        index_winner_clear(s);
    }
    if (window->latest && s->values == NULL) {
        s->values = alloc_zero(sizeof(*s->values));
        s->values->space = s;
        s->values->marks.unready = s->channel_count > 0;
        list_push_back(&s->index->latest.spaces, &s->values->node);
        s->index->latest.any = true;
    }
}

/* A partition's records are in order, whatever times their producers set. */
static bool beats(const struct index_winner *a, const struct index_winner *b)
{
    if (a->origin == b->origin && (a->engine || a->version == b->version)) {
        return a->place > b->place;
    }
    return a->version != b->version ? a->version > b->version
                                    : a->origin > b->origin;
}

static void mark_outdated(struct index *i, uint64_t place)
{
    block_set_add(&i->marks[INDEX_TO_SCRUB], place);
    if (place < i->latest.base_end) {
        i->latest.base_outdated++;
    } else {
        block_set_add(&i->marks[INDEX_TO_DROP], place);
    }
}

void index_winner_prefetch(const struct index_channel *c)
{
    const struct index_winner *w = c != NULL ? c->winner : NULL;

    if (w == NULL) {
        return;
    }
    span_list_prefetch(&c->space->values->spans.lists[w->removal], w->hints[0]);
    if (c->prefix != NULL && c->prefix->spans != NULL) {
        span_list_prefetch(&c->prefix->spans->lists[w->removal], w->hints[1]);
    }
}

bool index_winner_elect(struct index_channel *c, const struct index_winner *w)
{
    struct index_space *s = c->space;
    struct index_winner *old = c->winner;

    /* Readers get no event from before the namespace's source changed. */
    if (w->engine != (s->window.source != 0) || w->retired ||
        (old != NULL && !beats(w, old))) {
        mark_outdated(s->index, w->place);
        return false;
    }
    if (old != NULL) {
        index_ended_drop(c, false);
        (void)change(c, old->removal, old->place, w->place, old->hints);
        mark_outdated(s->index, old->place);
        count_winner(c, -UINT64_C(1));
    } else {
        c->winner = alloc_raw(sizeof(*w));
        charge(s, INDEX_WINNER_BYTES);
    }
    *c->winner = *w;
    (void)change(c, w->removal, w->place, SPAN_OPEN, c->winner->hints);
    count_winner(c, 1);
    return true;
}

struct index_candidate *index_winner_candidate(const struct index *i,
                                               uint64_t place)
{
    struct index_candidate *list = i->latest.candidates;
    size_t count = i->latest.candidate_count;
    size_t at = count == 0 || place < list[0].winner.place
                    ? count
                    : RANK_OF(list, count, winner.place, place);

    return at < count && list[at].winner.place == place &&
                   list[at].channel != NULL
               ? &list[at]
               : NULL;
}

void index_winner_leave(struct index_channel *c, uint64_t place)
{
    struct latest_marks *marks = &c->space->values->marks;
    struct index_candidate *candidate =
        index_winner_candidate(c->space->index, place);
    uint32_t hints[INDEX_WINNER_HINTS] = {0};
    uint64_t end;

    if (candidate != NULL) {
        candidate->channel = NULL;
        return;
    }
    end = change(c, false, place, 0, hints);
    end = end != 0 ? end : change(c, true, place, 0, hints);
    if (end == SPAN_OPEN) {
        drop_winner(c);
    } else {
        marks->thinned = larger(marks->thinned, end);
        marks->thinned_place =
            larger(marks->thinned_place, end != 0 ? place : 0);
    }
}

uint64_t index_winner_end(const struct index_values *v, uint64_t place)
{
    uint64_t end = span_list_end(&v->spans.lists[false], place);

    return end != 0 ? end : span_list_end(&v->spans.lists[true], place);
}

struct index_values *index_winner_values(const struct index *i,
                                         struct bytes channel)
{
    const struct index_space *s =
        (void *)map_find(&i->spaces, event_namespace(channel));

    return s != NULL ? s->values : NULL;
}

/* A floor's limits of count and bytes go by the order of places, which differs
 * from node to node. So only its age applies, or that it kept nothing. */
uint64_t index_winner_expired_before(const struct index_space *s)
{
    uint64_t place = s->expired_before;

    for (size_t n = 0; n < s->floor_count; n++) {
        const struct index_floor *f = &s->floors[n];

        place = larger(place,
                       f->window.events_max == 0 ? f->last_place + 1
                                                 : f->expired_before);
    }
    return place;
}

enum index_role index_winner_role(struct index_channel *c, uint64_t place)
{
    const struct index_space *s = c->space;

    if (s->values == NULL) {
        return INDEX_ORDINARY;
    }
    if (c->winner == NULL || c->winner->place != place) {
        return s->values->marks.unready ||
                       index_winner_candidate(s->index, place)
                   ? INDEX_CANDIDATE
                   : INDEX_OUTDATED;
    }
    if (c->winner->bytes > 0 && place >= index_winner_expired_before(s)) {
        return INDEX_VALUE;
    }
    return c->count > 1 || index_ended_holds(c) ? INDEX_REMOVAL
                                                : INDEX_LAST_REMOVAL;
}

enum event_state index_winner_state(struct index_channel *c, uint64_t place)
{
    if (index_winner_role(c, place) == INDEX_OUTDATED) {
        return EVENT_OUTDATED;
    }
    return place < index_winner_expired_before(c->space) ? EVENT_EXPIRED_BEFORE
                                                         : EVENT_RETAINED;
}
