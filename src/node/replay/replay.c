/* SPDX-License-Identifier: Apache-2.0 */
/* One subscription that reads the log. */
#include "src/node/replay/replay.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/replay/replay_ended.h"
#include "src/node/replay/replay_page.h"
#include "src/node/replay/replay_queue.h"
#include "src/node/replay/replay_state.h"

#include <stdlib.h>

const struct vector *replay_at(const struct subscription *subscription)
{
    return subscription->replay != NULL ? subscription->replay->at : NULL;
}

void replay_narrow(const struct replay *replay, struct vector *at)
{
    const struct subscription *s = replay->subscription;
    const struct shard *shard = s->client->shard;

    if (s->format->unscoped) {
        scope_shed(shard->options.config, &shard->fanout->vector, at);
    } else {
        scope_narrow(s->scope, &shard->fanout->vector, at, at);
    }
    if (replay->before != NULL) {
        vector_limit(at, replay->before);
        scope_narrow(s->scope, &shard->fanout->vector, at, at);
    }
}

bool replay_lacks_forgotten(const struct replay *replay,
                            const struct vector *start)
{
    const struct fanout *f = replay->subscription->client->shard->fanout;

    for (size_t i = 0; i < start->count; i++) {
        struct vector_entry e = start->entries[i];
        uint64_t end = vector_get(&f->forgotten, e.origin);

        if (!vector_knows(replay->at, e.origin) &&
            (end == 0 || e.sequence < end)) {
            return true;
        }
    }
    return false;
}

/* A start does not know whether its subscription reads values. */
static struct replay_position first_position(const struct subscription *s,
                                             struct replay_position p)
{
    if (s->latest) {
        p.mode = REPLAY_MODE_VALUES;
        return p;
    }
    p.latest = (struct replay_latest){0};
    if (p.mode == REPLAY_MODE_LAST) {
        p.back.first_place = p.place + 1;
    } else if (p.back.probes > 0) {
        p.mode = REPLAY_MODE_PROBE;
        p.back.first_place = p.place;
        p.place = 0;
    }
    return p;
}

/* Patterns can have different age limits, so the strictest counts. */
struct replay_wait replay_wait_now(const struct subscription *s,
                                   uint64_t stored_place)
{
    const struct shard *shard = s->client->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct replay_wait wait = {1, larger(shard->fanout->place, stored_place)};
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    for (size_t i = s->latest ? 0 : subscription_patterns(s, patterns);
         i-- > 0;) {
        wait.from = larger(
            wait.from, lookup->retained_from(lookup->context, &patterns[i], 1));
    }
    wait.from = smaller(wait.from, wait.place + 1);
    return wait;
}

/* A cursor from another node may cover a value, but not an older one that was
 * superseded here. Its reader gets only the newest values. So does one after a
 * recheck, which can take long, and one that is paced. */
void replay_note_wait(struct replay *replay)
{
    const struct subscription *s = replay->subscription;
    struct replay_position *p = &replay->position;

    if (s->latest &&
        (p->latest.from_cursor || (s->suspended & SUSPEND_RECHECK) ||
         subscription_interval_ms(s) > 0)) {
        p->wait = (struct replay_wait){0};
    } else if (p->wait.from == 0) {
        p->wait = replay_wait_now(s, replay->stored_place);
    }
    replay->continued_at = s->client->shard->fanout->place;
    replay->continued_from = p->place;
}

void replay_count_slow(const struct client *client)
{
    list_each(node, &client->replays)
    {
        struct replay *r = list_entry(node, struct replay, node);

        if (r->uncounted && r->position.place > r->stored_place) {
            r->uncounted = false;
            shard_count(client->shard, catchup_begun, 1);
        }
    }
}

bool replay_was_blocked(const struct replay *replay)
{
    const struct client_rare *rare = replay->subscription->client->rare;

    return rare != NULL && rare->unblocked_ms >= replay->began_ms;
}

/* Whether its own socket keeps it behind, rather than its wait: it has had the
 * events of that wait, and the log has since grown by more than it has read. */
static bool is_slow(const struct replay *r)
{
    const struct subscription *s = r->subscription;

    return replay_was_blocked(r) &&
           (s->latest || (r->position.place > r->continued_at &&
                          s->client->shard->fanout->place + r->continued_from >
                              r->position.place + r->continued_at));
}

/* Whether a replay would send nothing before it turns live. A cursor that is
 * ahead of the shard needs one, which waits for the shard. */
static bool is_needless(const struct subscription *s,
                        const struct replay_start *start)
{
    const struct shard *shard = s->client->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct bytes channel = subscription_channel(s);

    return s->replay == NULL && s->scope == NULL && channel.len > 0 &&
           !s->latest && !s->until_end && !start->tells_live &&
           start->position.mode == REPLAY_MODE_FORWARD &&
           lookup->is_quiet != NULL &&
           vector_covers(&shard->fanout->vector, &start->at) &&
           lookup->is_quiet(
               lookup->context, channel, start->position.place, &start->at);
}

void replay_begin(struct subscription *subscription, struct replay_start *start)
{
    struct shard *shard = subscription->client->shard;
    struct replay *replay;
    struct vector at;

    check(start->snapshot.count == 0 || subscription->latest);
    if (start->first || subscription_interval_ms(subscription) == 0) {
        shard_count(shard, replays_begun, 1);
    }
    if (start->first && subscription->format->live) {
        reader_trace_found(subscription, start->position.place, &start->at);
        reader_trace_start(subscription,
                           start->position.mode == REPLAY_MODE_LAST,
                           start->resumed);
        if (is_needless(subscription, start)) {
            metrics_took(&shard->options.metrics->replay_ms, 0);
            subscription->after_place =
                larger(subscription->after_place, shard->fanout->place);
            subscription->replayed = true;
            vector_copy(&start->at, &shard->fanout->vector);
            return;
        }
    }
    replay = alloc_zero(sizeof(*replay));
    list_init(&replay->node);
    list_init(&replay->wait_node);
    heap_node_init(&replay->rest);
    replay->subscription = subscription;
    replay->began_ms = shard->now.mono_ms;
    replay->position = first_position(subscription, start->position);
    if (subscription->latest) {
        replay_ended_start(subscription, start, &replay->position.latest);
    }
    replay_position_check(&replay->position);
    replay->resumed = start->resumed;
    replay->uncounted = subscription->suspended && subscription->format->live;
    replay->before =
        start->before != NULL ? vector_compact(start->before) : NULL;
    vector_copy(&at, &start->at);
    replay_narrow(replay, &at);
    replay->at = cursor_compact(&at, &start->snapshot, &replay->snapshot);
    replay->ahead = start->ended != NULL && replay_queue_is_ahead(replay);
    replay->tells_live = start->tells_live;
    replay->stored_place = start->stored_place;
    if (subscription->suspended || subscription->client->saving) {
        uint64_t place = start->position.place;

        if (!start->first) { /* it was live, and is due every later event */
            replay->position.wait = (struct replay_wait){place, place - 1};
        }
        replay_note_wait(replay);
    }
    if (subscription->replay != NULL) {
        replay_end(subscription->replay);
        subscription->replay = replay;
    } else {
        subscription_replay(subscription, replay);
    }
    replay_queue_begin(replay);
}

void replay_advance(struct replay *replay, const struct replay_page *page)
{
    check(page->snapshot.count == 0 || page->next.mode == REPLAY_MODE_VALUES);
    replay_position_check(&page->next);
    replay->position = page->next;
    if (is_slow(replay)) {
        replay->position.wait = (struct replay_wait){0};
    }
    free(replay->at);
    replay->at = cursor_compact(&page->at, &page->snapshot, &replay->snapshot);
}

void replay_end_round_at(struct replay *replay, uint64_t place)
{
    struct replay_position *p = &replay->position;

    if (p->mode == REPLAY_MODE_VALUES && p->horizon < p->place &&
        p->place <= place) {
        p->horizon = place;
        replay_queue_regroup(replay);
    }
}

void replay_rewind(struct replay *replay,
                   struct vector_entry missing,
                   uint64_t place)
{
    const struct subscription *s = replay->subscription;

    if (replay->position.mode != REPLAY_MODE_FORWARD || s->latest ||
        s->finished || replay->position.place <= place ||
        replay->before != NULL || subscription_channel(s).len == 0 ||
        !scope_meets(s->scope, missing.origin, missing.sequence) ||
        vector_get(replay->at, missing.origin) >= missing.sequence) {
        return;
    }
    replay->position.place = place;
    replay_queue_regroup(replay);
}

void replay_end(struct replay *replay)
{
    struct shard *shard = replay->subscription->client->shard;

    replay_queue_leave(replay);
    list_push_back(&shard->fanout->ended_replays, &replay->node);
    replay->subscription->replay = NULL;
}

void replay_free(struct replay *replay)
{
    free(replay->at);
    free(replay->before);
    free(replay);
}
