/* SPDX-License-Identifier: Apache-2.0 */
/* A reader whose namespace has `abandon_after` looks at the log periodically.
 */
#include "src/node/stream/stream_end.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_state.h"

#include <stdlib.h>

#define CHECKS_PER_SILENCE 16
#define CHECK_MS_MIN 250

struct stream_watches {
    struct map by_subscription;
    struct heap timers;
};

struct stream_watch {
    struct map_node node;
    struct heap_node timer;
    struct subscription *subscription;
    uint64_t began_ms;
};

static uint64_t abandon_ms_of(const struct subscription *s)
{
    const struct namespace_rules *rules =
        apis_namespace(s->client->shard->options.config,
                       event_namespace(subscription_channel(s)));

    return rules != NULL ? rules->abandon_ms : 0;
}

static struct bytes key_of(const uintptr_t *address)
{
    return bytes_of(address, sizeof(*address));
}

static void schedule(struct stream_watch *w, uint64_t abandon_ms)
{
    struct shard *shard = w->subscription->client->shard;

    heap_remove(&shard->streams->timers, &w->timer);
    heap_insert(&shard->streams->timers,
                &w->timer,
                shard->now.mono_ms +
                    larger(abandon_ms / CHECKS_PER_SILENCE, CHECK_MS_MIN));
}

void stream_end_begin(struct subscription *s)
{
    struct shard *shard = s->client->shard;
    uint64_t abandon_ms = abandon_ms_of(s);
    uintptr_t address = (uintptr_t)s;
    struct stream_watch *w;

    s->until_end = true;
    if (abandon_ms == 0) {
        return;
    }
    if (shard->streams == NULL) {
        shard->streams = alloc_zero(sizeof(*shard->streams));
        map_init(&shard->streams->by_subscription, shard->options.seed);
        heap_init(&shard->streams->timers);
    }
    w = map_add(&shard->streams->by_subscription, sizeof(*w), key_of(&address));
    w->subscription = s;
    w->began_ms = shard->now.mono_ms;
    heap_node_init(&w->timer);
    schedule(w, abandon_ms);
}

void stream_end_drop(struct subscription *s)
{
    struct stream_watches *all = s->client->shard->streams;
    uintptr_t address = (uintptr_t)s;
    struct stream_watch *w =
        s->until_end && all != NULL
            ? (void *)map_find(&all->by_subscription, key_of(&address))
            : NULL;

    if (w != NULL) {
        heap_remove(&all->timers, &w->timer);
        map_delete(&all->by_subscription, &w->node);
    }
}

/* For a reader that has all events up to the place `had`. `waited`: it began
 * `abandon_after` ago. A log that cannot be read leaves the stream open. */
static enum answer_stream outcome_of(const struct subscription *s,
                                     uint64_t had,
                                     bool waited)
{
    const struct shard *shard = s->client->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    uint64_t abandon_ms = abandon_ms_of(s);
    uint64_t place;
    bool end;

    if (lookup->newest(
            lookup->context, subscription_channel(s), &place, &end) != 0 ||
        place > had) {
        return ANSWER_STREAM_OPEN;
    }
    /* A deleted end stops only a reader that missed its stream. Others wait for
     * the channel's next one. */
    if (end && (place > 0 || s->gapped)) {
        return ANSWER_STREAM_FINISHED;
    }
    if (abandon_ms == 0 || abandon_ms > shard->now.wall_ms) {
        return ANSWER_STREAM_OPEN;
    }
    if (place == 0 && waited) {
        return s->gapped ? ANSWER_STREAM_ABANDONED : ANSWER_STREAM_EMPTY;
    }
    return place > 0 && place <= lookup->taken_before(lookup->context,
                                                      shard->now.wall_ms -
                                                          abandon_ms)
               ? ANSWER_STREAM_ABANDONED
               : ANSWER_STREAM_OPEN;
}

static void finish_unless_open(struct subscription *s,
                               enum answer_stream outcome)
{
    if (outcome != ANSWER_STREAM_OPEN) {
        s->finished = true;
        s->format->finish(s, s->client->shard->now, outcome);
    }
}

bool stream_end_page(struct subscription *s,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome)
{
    const struct fanout *f = s->client->shard->fanout;

    s->gapped |= page->gapped;
    if (page->finished) {
        *ret_outcome = ANSWER_STREAM_FINISHED;
    } else if (s->until_end && present &&
               scope_covers(s->scope, &f->vector, &page->at)) {
        *ret_outcome = outcome_of(s, f->place, false);
    }
    s->finished = *ret_outcome != ANSWER_STREAM_OPEN;
    if (s->finished) {
        /* Its last cursor and `weir explain` go by the replay's position. */
        replay_advance(s->replay, page);
    }
    return !s->finished;
}

uint64_t stream_end_due_ms(const struct shard *shard)
{
    const struct heap_node *first =
        shard->streams != NULL ? heap_first(&shard->streams->timers) : NULL;

    return first != NULL ? first->due : MOMENT_NEVER;
}

/* A replay that has read the whole log waits for events that its cursor covers.
 * Those may be lost with their node, so it does not wait for ever. */
static void check_watch(struct stream_watch *w)
{
    struct subscription *s = w->subscription;
    const struct shard *shard = s->client->shard;
    const struct replay *replay = s->replay;
    uint64_t abandon_ms = abandon_ms_of(s);
    bool waited = shard->now.mono_ms - w->began_ms >= abandon_ms;

    schedule(w, abandon_ms);
    if (!client_subscribes(s->client)) {
        return;
    }
    if (replay == NULL) {
        finish_unless_open(s, outcome_of(s, shard->fanout->place, waited));
    } else if (waited && !replay_mode_is_back(replay->position.mode) &&
               !replay->tells_live) {
        finish_unless_open(s, outcome_of(s, replay->position.place - 1, true));
    }
}

void stream_end_tick(struct shard *shard)
{
    while (stream_end_due_ms(shard) <= shard->now.mono_ms) {
        check_watch(list_entry(
            heap_first(&shard->streams->timers), struct stream_watch, timer));
    }
}

void stream_end_free(struct shard *shard)
{
    if (shard->streams != NULL) {
        map_done(&shard->streams->by_subscription);
        heap_done(&shard->streams->timers);
        free(shard->streams);
    }
}
