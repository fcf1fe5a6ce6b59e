/* SPDX-License-Identifier: Apache-2.0 */
/* Entries are in the order of both their stamps and their settled times. A
 * winner keeps the index of its entry in place of a hint. */
#include "storage/index/index_ended.h"

#include "base/alloc.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/index/index_winner.h"

#define ENTRY_HINT 1
#define KEEP_MS_MIN 2000 /* shards look twice a second */
#define TICK_MS_MAX 5000 /* a longer step is a correction of the clock */

static struct index_ended *ended_of(const struct index_channel *c)
{
    return &c->space->index->latest.ended;
}

static struct index_ended_entry *entry_of(const struct index_channel *c)
{
    return c != NULL && c->winner != NULL && c->winner->ended
               ? &ended_of(c)->entries[c->winner->hints[ENTRY_HINT]]
               : NULL;
}

static void resize(struct index_ended *e)
{
    e->capacity = 2 * e->count + 16;
    e->entries =
        alloc_array_resize(e->entries, e->capacity, sizeof(*e->entries));
}

static void compact(struct index_ended *e)
{
    size_t count = e->count;

    e->count = e->dropped_count = e->settled_count = 0;
    for (size_t n = 0; n < count; n++) {
        struct index_ended_entry entry = e->entries[n];

        if (entry.channel != NULL) {
            entry.channel->winner->hints[ENTRY_HINT] = (uint32_t)e->count;
            e->entries[e->count++] = entry;
            e->settled_count += entry.settled_ms != UINT64_MAX;
        }
    }
    resize(e);
}

void index_ended_add(struct index_channel *c, uint64_t sequence)
{
    struct index_ended *e = ended_of(c);

    if (e->count == e->capacity) {
        resize(e);
    }
    c->winner->ended = e->state.any = true;
    c->winner->hints[ENTRY_HINT] = (uint32_t)e->count;
    e->entries[e->count++] =
        (struct index_ended_entry){++e->state.stamp, UINT64_MAX, sequence, c};
}

void index_ended_drop(struct index_channel *c, bool forgotten)
{
    struct index_ended_entry *entry = entry_of(c);
    struct index_ended *e = ended_of(c);
    struct latest_marks *marks = &c->space->values->marks;

    if (entry == NULL) {
        return;
    }
    if (forgotten) {
        e->state.forgotten = larger(e->state.forgotten, entry->stamp);
        marks->ended = larger(marks->ended, entry->stamp);
        marks->ended_ms = larger(
            marks->ended_ms,
            smaller(entry->settled_ms, event_sequence_ms(e->state.stamp)));
        e->forgotten_ms = larger(e->forgotten_ms, marks->ended_ms);
    }
    entry->channel = NULL;
    c->winner->ended = false;
    if (++e->dropped_count > e->count / 2) {
        compact(e);
    }
}

bool index_ended_holds(const struct index_channel *c)
{
    const struct index_ended_entry *entry = entry_of(c);
    const struct index_ended *e = ended_of(c);

    return e->state.opened_ms > 0 &&
           (c->winner->bytes > 0 ||
            (entry != NULL && entry->settled_ms > e->held_after_ms));
}

void index_ended_tick(struct index *i, struct index_ended_time time)
{
    INDEX_HOLD(i);
    struct index_ended *e = &i->latest.ended;
    struct ended_state *s = &e->state;
    uint64_t keep_ms = larger(time.keep_ms, KEEP_MS_MIN);
    uint64_t now_ms;

    if (time.complete) {
        s->partial_ms = 0;
    } else if (s->partial_ms == 0) {
        s->partial_ms = larger(e->wall_ms, 1);
    }

    /* After the clock was set back, the stamps still follow its pace. */
    if (event_sequence_ms(s->stamp) > time.wall_ms &&
        time.wall_ms > e->wall_ms) {
        s->stamp += smaller(time.wall_ms - e->wall_ms, TICK_MS_MAX) << 16;
    }
    e->wall_ms = time.wall_ms;
    s->stamp = larger(s->stamp, time.wall_ms << 16);
    now_ms = event_sequence_ms(s->stamp);
    if (s->opened_ms == 0) {
        /* A clock that was far ahead must not reset readers for as long. Older
         * releases save no time. */
        e->forgotten_ms = smaller(e->forgotten_ms, now_ms + keep_ms);
        s->prior_ms =
            larger(e->forgotten_ms, now_ms - smaller(now_ms, keep_ms));
        s->opened_ms = now_ms;
    }
    s->lag_ms = smaller(keep_ms / 2, ENDED_LAG_MS);
    keep_ms = time.doubted ? now_ms : keep_ms;
    e->held_after_ms =
        now_ms - smaller(now_ms, time.crowded ? KEEP_MS_MIN : keep_ms);
    while ((time.complete || time.crowded) && e->settled_count < e->count) {
        e->entries[e->settled_count++].settled_ms = now_ms;
    }
}

uint64_t index_ended_forgotten(struct index *i, uint64_t at_least_ms)
{
    INDEX_HOLD(i);
    struct index_ended *e = &i->latest.ended;

    e->forgotten_ms = larger(e->forgotten_ms, at_least_ms);
    return e->forgotten_ms;
}

static bool visit(const struct index_ended_entry *entry,
                  const struct ended_query *q)
{
    const struct index_winner *w;
    uint64_t version;

    if (entry->channel == NULL) {
        return true;
    }
    w = entry->channel->winner;
    version = w->version != entry->sequence ? w->version : 0;
    return q->visit(
        q->context,
        &(struct ended_value){
            .stamp = entry->stamp,
            .origin = w->origin,
            .sequence = entry->sequence,
            .time_ms = w->engine ? event_sequence_ms(w->version) : version,
            .channel = entry->channel->node.key});
}

void index_ended_find(struct index *i, struct ended_query *query)
{
    INDEX_HOLD(i);
    const struct index_ended *e = &i->latest.ended;
    const struct index_ended_entry *list = e->entries;
    struct ended_query *q = query;
    size_t count = e->count;
    uint64_t settled_ms = q->told_ms - smaller(q->told_ms, e->state.lag_ms);
    size_t at;

    if (q->channel.len > 0) {
        list = entry_of((void *)map_find(&i->channels, q->channel));
        count = list != NULL;
        settled_ms = 0;
    }
    q->state = e->state;
    q->count = 0;
    if (count == 0) {
        return;
    }
    at = larger(RANK_OF(list, count, stamp, q->after + 1),
                RANK_OF(list, count, settled_ms, settled_ms));
    q->count = count - at;
    while (q->visit != NULL && at < count && list[at].stamp <= q->until &&
           visit(&list[at], q)) {
        at++;
    }
}
