/* SPDX-License-Identifier: Apache-2.0 */
/* A repeated `null` is harmless, so a reader gets one whenever it may lack it.
 */
#include "src/node/replay/replay_ended.h"

#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay_state.h"
#define LOOK_MS 500
#define SYNC_WAIT_MS 2000

/* In the damage: that wait was in vain. */
#define UNSYNCED (UINT64_C(1) << 63)
#define COPIED_MAX 32

/* A returning reader with cursors gets a snapshot rather than more `null`s. */
#define REPEATS_MAX 4096

static void find(const struct shard *shard, struct ended_query *query)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct replay_ended *e = &shard->replays->ended;

    lookup->ended(lookup->context, query);
    if (e->sync_late &&
        !registry_is_kept(shard->options.registry, e->sync_edition)) {
        query->state.damage |= UNSYNCED;
    }
}

bool replay_ended_awaits_sync(struct shard *shard)
{
    const struct shard_options *o = &shard->options;
    struct replay_ended *e = &shard->replays->ended;

    if (registry_is_kept(o->registry, e->sync_edition)) {
        e->sync_edition = o->erasures->added_edition;
        e->sync_due_ms = shard->now.mono_ms + SYNC_WAIT_MS;
    }
    e->sync_late = shard->now.mono_ms >= e->sync_due_ms;
    return !e->sync_late;
}

/* Of two times, where 0 is none. */
static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > 0 && b_ms > 0 ? smaller(a_ms, b_ms) : larger(a_ms, b_ms);
}

/* The progress is read first, so the result has the stamps of all erasures that
 * count as applied. */
uint64_t replay_ended_look(struct shard *shard, struct ended_query *query)
{
    const struct shard_options *o = &shard->options;
    uint64_t blanked = o->progress != NULL ? o->progress->blanked : UINT64_MAX;
    uint64_t ms = UINT64_MAX;

    find(shard, query);
    if (o->erasures != NULL) {
        erasure_table_follow(o->erasures, o->registry);
        ms = erasure_table_oldest_ms(o->erasures, blanked);
    }
    if (o->clustered) {
        ms = earlier(ms, query->state.partial_ms);
    }
    return ms < event_sequence_ms(query->state.stamp) ? ms : 0;
}

void replay_ended_follow(struct shard *shard,
                         const struct ended_state *log,
                         uint64_t behind_ms)
{
    const struct shard_options *o = &shard->options;
    struct replay_ended *e = &shard->replays->ended;
    uint64_t process = (o->node ^ log->opened_ms << 8) & EVENT_ORIGIN_MAX;

    e->log = *log;
    e->behind_ms = behind_ms;
    e->in_cursors |= log->any || log->damage != 0 || behind_ms > 0;
    e->process = larger(process, CURSOR_PROCESS_MIN);
    e->due_ms = shard->now.mono_ms + LOOK_MS;
}

void replay_ended_enter(struct subscription *s,
                        const struct cursor_ended *ended)
{
    struct shard *shard = s->client->shard;
    struct replay_ended *e = &shard->replays->ended;
    struct ended_query query = {0};

    if (e->reader_count++ == 0) {
        replay_ended_follow(
            shard, &query.state, replay_ended_look(shard, &query));
    }
    e->entered = s;
    e->entered_ms = ended != NULL ? ended->told_ms : 0;
    if (ended != NULL && cursor_ended_size(ended) > 0) {
        s->incomplete |= ended->incomplete != 0;
        e->in_cursors = true;
    }
}

uint64_t replay_ended_due_ms(const struct shard *shard)
{
    const struct replay_ended *e = &shard->replays->ended;

    return e->reader_count > 0 ? e->due_ms : MOMENT_NEVER;
}

/* It is 0 or above 1, and as a sequence its time is 0. */
static uint64_t damage_of(const struct replay_ended *e)
{
    return e->log.damage != 0 ? 2 + (e->process ^ e->log.damage) % 65521 : 0;
}

static uint64_t newest_ms(const struct vector *v)
{
    uint64_t sequence = 0;

    for (size_t i = 0; i < v->count; i++) {
        if (!event_is_engine(v->entries[i].sequence)) {
            sequence = larger(sequence, v->entries[i].sequence);
        }
    }
    return event_sequence_ms(sequence);
}

/* A node's fast clock must not make the cursor look recent. */
static uint64_t cursor_ms(const struct shard *shard,
                          const struct vector *at,
                          const struct vector *snapshot)
{
    uint64_t log_ms = newest_ms(&shard->fanout->vector);
    uint64_t ahead_ms = log_ms - smaller(log_ms, shard->now.wall_ms);
    uint64_t ms = larger(newest_ms(at), newest_ms(snapshot));

    return ms - smaller(ms, ahead_ms);
}

void replay_ended_start(const struct subscription *s,
                        const struct replay_start *start,
                        struct replay_latest *latest)
{
    const struct shard *shard = s->client->shard;
    const struct replay_ended *e = &shard->replays->ended;
    const struct cursor_ended *ended = start->ended;
    bool polls = !s->format->live && !s->format->unscoped;
    uint64_t told_ms = 0;

    latest->incomplete = s->incomplete ? larger(damage_of(e), 1) : 0;

    /* A plain `null` names no channel, and a poll without a stamp would get it
     * again at once. */
    if (!latest->from_cursor || (polls && e->process == 0) ||
        (!s->format->cursors && subscription_channel(s).len == 0)) {
        latest->ended = latest->told_ms > 0 ? 0 : e->log.stamp;
        latest->told_ms = larger(latest->told_ms, e->behind_ms);
        return;
    }
    for (size_t i = 0; ended != NULL && i < ended->count; i++) {
        struct cursor_stamp c = ended->stamps[i];

        latest->ended = c.process == e->process ? c.stamp : latest->ended;
        told_ms = larger(told_ms, event_sequence_ms(c.stamp));
    }
    if (ended != NULL && ended->incomplete != 0) {
        latest->incomplete = ended->incomplete;
    }
    told_ms = ended != NULL && ended->told_ms > 0 ? ended->told_ms : told_ms;
    told_ms =
        told_ms > 0 ? told_ms : cursor_ms(shard, &start->at, &start->snapshot);

    /* One of the two clocks is wrong, so the reader may lack any `null`. */
    if (told_ms > shard->now.wall_ms + e->log.lag_ms) {
        told_ms = 0;
    }
    latest->told_ms = larger(smaller(told_ms, shard->now.wall_ms), 1);
}

/* `latest` is NULL for a reader that is live. */
static void set_own(const struct replay_ended *e,
                    const struct replay_latest *latest,
                    struct cursor_ended *ended)
{
    const struct replay_latest live = {.ended = e->log.stamp,
                                       .told_ms = e->behind_ms,
                                       .incomplete = damage_of(e)};

    if (!e->in_cursors || e->process == 0) {
        ended->incomplete = ended->told_ms = ended->count = 0;
        return;
    }
    latest = latest != NULL ? latest : &live;
    ended->incomplete = latest->incomplete;
    ended->told_ms =
        latest->told_ms > 0 ? earlier(latest->told_ms, e->behind_ms) : 0;
    cursor_set_stamp(ended, e->process, latest->ended);
}

void replay_ended_stamp(const struct subscription *s, struct cursor *cursor)
{
    const struct replays *all = s->client->shard->replays;
    struct replay_latest unknown = {.incomplete = s->incomplete};
    bool paging =
        all->page.group != NULL && all->page.representative == s->replay;
    uint64_t behind_ms =
        earlier(all->ended.behind_ms,
                s == all->ended.entered ? all->ended.entered_ms : 0);

    if (s->replay == NULL && behind_ms > 0) {
        unknown.told_ms = smaller(
            behind_ms,
            cursor_ms(s->client->shard, &cursor->at, &cursor->snapshot));
    }
    set_own(&all->ended,
            s->replay == NULL ? &unknown
            : paging          ? &all->page.next.latest
                              : &s->replay->position.latest,
            &cursor->ended);
}

/* Another node may have ended a value before its stamp that this one still
 * delivers. */
void replay_ended_update(const struct replay_ended *e,
                         const struct replay_page *page,
                         struct cursor_ended *ended)
{
    for (size_t i = ended->count;
         page != NULL && !page->nulls_left && i-- > 0;) {
        struct cursor_stamp c = ended->stamps[i];

        if (event_sequence_ms(c.stamp) > page->oldest_ms) {
            cursor_set_stamp(ended, c.process, 0);
        }
    }
    set_own(e, page != NULL ? &page->next.latest : NULL, ended);
}

static struct ended_query query_of(const struct shard *shard,
                                   const struct replay_page *page)
{
    return (struct ended_query){
        .channel = subscription_channel(page->representative->subscription),
        .after = page->next.latest.ended,
        .until = shard->replays->ended.log.stamp,
        .told_ms = page->next.latest.told_ms};
}

/* An earlier process may have deleted values that ended after the reader was
 * last told. */
static bool predates_process(const struct shard *shard,
                             const struct replay_page *page,
                             const struct latest_marks *marks)
{
    const struct ended_state *log = &shard->replays->ended.log;
    const struct replay_latest *l = &page->next.latest;
    const struct erasure_table *t = shard->options.erasures;
    struct bytes channel =
        subscription_channel(page->representative->subscription);

    return l->from_cursor && l->ended == 0 &&
           (log->opened_ms == 0 || l->told_ms < log->prior_ms + log->lag_ms) &&
           (marks->expired_before > 0 ||
            (channel.len > 0 ? erasure_table_concerns(t, channel)
                             : t != NULL && t->any));
}

/* A reader that `has_values` may be past the damaged record, where others get
 * their gap. It must be told before it gets what that record had replaced. */
static void make_incomplete(const struct replay_ended *e,
                            struct replay_page *page,
                            bool has_values)
{
    const struct format *format = page->representative->subscription->format;

    page->next.latest.incomplete = damage_of(e);
    if (has_values && (e->log.damage & ~UNSYNCED) != 0 && format->cursors &&
        !format->unscoped) {
        page->corrupt = true;
    }
}

bool replay_ended_lost(struct shard *shard,
                       struct replay_page *page,
                       const struct latest_marks *marks,
                       bool has_deleted)
{
    struct replay_ended *e = &shard->replays->ended;
    struct replay_latest *l = &page->next.latest;
    struct ended_query query = query_of(shard, page);
    const struct format *format = page->representative->subscription->format;
    bool polls = !format->live && !format->unscoped;
    bool lost;

    /* The read of this page may have found the damage. */
    find(shard, &query);
    e->log.damage = e->log.damage != 0 ? e->log.damage : query.state.damage;

    /* Polls that alternate between nodes must still complete a snapshot, and
     * are not affected by damage while they get only new events. */
    if (l->incomplete == 0 && (!polls || page->oldest_ms < e->log.opened_ms)) {
        make_incomplete(e, page, l->from_cursor);
    }
    lost = (l->incomplete != 0 && l->incomplete != damage_of(e) &&
            !(polls && page->snapshot.count > 0)) ||
           (marks->ended > l->ended &&
            marks->ended_ms + e->log.lag_ms > l->told_ms) ||
           (has_deleted && predates_process(shard, page, marks)) ||
           (l->from_cursor && query.count > REPEATS_MAX && format->live);
    e->in_cursors |= lost || e->log.damage != 0;
    return lost;
}

/* Rendering may ask the log, so the values are copied out first. */
struct copies {
    const struct replay_page *page;
    size_t count;
    struct ended_value list[COPIED_MAX];
    uint8_t channels[COPIED_MAX][UINT8_MAX];
};

static bool copy(void *context, const struct ended_value *value)
{
    struct copies *c = context;
    const struct subscription *s = c->page->representative->subscription;
    const struct eligibility_event event = {
        value->channel, event_time_ms(value->sequence, value->time_ms), NULL};

    if (vector_get(&c->page->at, value->origin) >= value->sequence &&
        subscription_hides(s, event) == ELIGIBILITY_VISIBLE) {
        c->list[c->count] = *value;
        c->list[c->count].channel.data = memcpy(
            c->channels[c->count], value->channel.data, value->channel.len);
        c->count++;
    }
    return c->count < COPIED_MAX;
}

bool replay_ended_add(struct shard *shard,
                      struct replay_page *page,
                      replay_ended_add_null *add)
{
    struct replay_latest *l = &page->next.latest;
    struct ended_query query = query_of(shard, page);
    struct copies c;

    /* A reader that is ahead may have newer values. One that takes a snapshot
     * from several nodes would get the same `null`s with each page. */
    if (l->ended >= query.until ||
        replay_queue_is_ahead(page->representative) ||
        (l->ended == 0 && !page->representative->subscription->format->live &&
         page->snapshot.count > 0)) {
        return true;
    }
    c.page = page;
    query.visit = copy;
    query.context = &c;
    do {
        c.count = 0;
        query.after = l->ended;
        find(shard, &query);
        /* A damaged record may be the value that has replaced an ended one. */
        if (c.count > 0 && l->incomplete == 0) {
            make_incomplete(&shard->replays->ended, page, true);
        }
        for (size_t i = 0; i < c.count; i++) {
            if (!add(shard, page, &c.list[i])) {
                page->nulls_left = true;
                return false;
            }
        }
    } while (c.count == COPIED_MAX);
    l->ended = query.until;
    l->told_ms = shard->replays->ended.behind_ms;
    return true;
}
