/* SPDX-License-Identifier: Apache-2.0 */
/* Walking events past the subscriptions. */
#include "src/node/fanout/fanout.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/inlining.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/fanout/progress.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_state.h"

#include <stdlib.h>

/* The formats whose suffixes a walk keeps. An event is rendered more often for
 * any further ones, like an event with many scopes. */
#define FORMATS_MAX 8

/* How much text a chunk may have before an event is rendered again for another
 * scope, or for the first time in another format. The arena then still has room
 * for the largest event. */
#define SCOPED_BYTES_MAX ((size_t)2 << 20)
#define FORMATS_BYTES_MAX ((size_t)6 << 20)

/* A reader of values is slow once its output has waited so long. */
#define BACKLOG_MS_MAX 500

/* How far one chunk may take such a reader beyond its send buffer. */
#define BURST_BYTES_MAX ((size_t)512 << 10)

void fanout_narrow(struct fanout *fanout)
{
    if (!fanout->narrows) {
        fanout->narrows = true;
        scope_narrow(NULL, &fanout->vector, &fanout->vector, &fanout->nodes);
    }
}

struct fanout *fanout_new(const struct shard_options *options)
{
    struct fanout *f = alloc_zero(sizeof(*f));

    subscription_table_init(&f->subscriptions, options->seed);
    delivery_arena_init(&f->deliveries, options);
    f->deliveries.origins.registry = options->registry;
    heap_init(&f->pauses);
    map_init(&f->scopes, options->seed);
    list_init(&f->ended_subscriptions);
    list_init(&f->ended_replays);
    f->place = options->last_place;
    (void)options->lookup.vector(options->lookup.context, &f->vector);
    for (size_t i = 0; i < f->vector.count; i++) {
        if (event_is_engine(f->vector.entries[i].sequence)) {
            fanout_narrow(f);
        }
    }
    return f;
}

INLINE_NEVER void fanout_free_ended(struct fanout *fanout)
{
    struct list *node;

    while ((node = list_pop_front(&fanout->ended_replays)) != NULL) {
        replay_free(list_entry(node, struct replay, node));
    }
    while ((node = list_pop_front(&fanout->ended_subscriptions)) != NULL) {
        subscription_free(list_entry(node, struct subscription, client_node));
    }
}

void fanout_free(struct fanout *fanout)
{
    fanout_free_ended(fanout);
    subscription_table_done(&fanout->subscriptions);
    check(fanout->scopes.count == 0);
    map_done(&fanout->scopes);
    heap_done(&fanout->pauses);
    delivery_arena_done(&fanout->deliveries);
    free(fanout->checks);
    free(fanout);
}

/* An event that is walked, and its suffixes, of each format that is wanted. */
struct walked {
    const struct event *event;
    uint64_t sequence_before; /* its origin's last */
    uint32_t hidden; /* so many of the current topic's first links hide it */
    size_t suffix_count;
    const struct format *formats[FORMATS_MAX];
    uint32_t suffixes[FORMATS_MAX];
};

static uint32_t render(struct fanout *f,
                       const struct event *event,
                       const struct subscription *s)
{
    const struct scope *scope = s->scope;
    struct cursor cursor;

    if (s->format->cursors && !s->format->unscoped) {
        if (scope != NULL) {
            scope_narrow(scope, &f->vector, &f->vector, &cursor.at);
        } else {
            vector_copy(&cursor.at, f->narrows ? &f->nodes : &f->vector);
        }
        origin_table_cursor(
            &f->deliveries.origins, &cursor_no_snapshot, &cursor);
        if (scope != NULL) {
            scope_check_add(
                &f->checks, &s->client->shard->options, scope, &cursor);
        }
        /* If one subscription to an event reads values, all do. */
        if (s->latest && s->client->shard->replays->ended.in_cursors) {
            replay_ended_update(
                &s->client->shard->replays->ended, NULL, &cursor.ended);
        }
    }
    return delivery_suffix(&f->deliveries,
                           s->format,
                           &(struct answer_event){.content = event->content,
                                                  .channel = event->channel,
                                                  .origin = event->origin,
                                                  .sequence = event->sequence,
                                                  .time_ms = event->time_ms,
                                                  .cursor = &cursor,
                                                  .end = event->end});
}

/* One suffix serves all subscriptions with the same format and scope. False:
 * the event has been rendered for so many scopes that the chunk has no room. */
static bool scoped_suffix(struct fanout *f,
                          const struct event *event,
                          const struct subscription *s,
                          uint32_t *ret)
{
    struct scope_suffix *last =
        s->scope != NULL ? s->scope->suffixes : f->suffixes;
    const struct scope_suffix *end = last + SCOPE_SUFFIXES_MAX - 1;

    while (last->format != s->format && last->place == event->place &&
           last < end) {
        last++;
    }
    if (last->place != event->place || last->format != s->format) {
        if (f->deliveries.text.len > SCOPED_BYTES_MAX) {
            return false;
        }
        *last = (struct scope_suffix){.place = event->place,
                                      .format = s->format,
                                      .index = render(f, event, s)};
    }
    *ret = last->index;
    return true;
}

/* A call would cost each delivery 7 % more instructions. */
static inline __attribute__((always_inline)) bool suffix_of(
    struct fanout *f,
    struct walked *walked,
    const struct subscription *s,
    uint32_t *ret)
{
    const struct format *format = s->format;
    size_t i = 0;

    while (i < walked->suffix_count && walked->formats[i] != format) {
        i++;
    }
    if (i == walked->suffix_count) {
        if ((f->narrows && format->cursors) || i == FORMATS_MAX ||
            f->deliveries.text.len > FORMATS_BYTES_MAX) {
            return scoped_suffix(f, walked->event, s, ret);
        }
        walked->formats[i] = format;
        walked->suffixes[i] = render(f, walked->event, s);
        walked->suffix_count++;
    }
    *ret = walked->suffixes[i];
    return true;
}

/* Whether it gets events live: above its send buffer a client is only a place
 * in the log. */
static bool is_live(const struct subscription *s, size_t send_buffer_max)
{
    const struct client *c = s->client;

    return s->takes_live && c->out.len + c->delivery_bytes <= send_buffer_max;
}

static void start_at(const struct fanout *f,
                     uint64_t place,
                     struct replay_start *ret)
{
    replay_find_clear(ret);
    ret->position.place = place;
    vector_copy(&ret->at, &f->vector);
}

/* It replays from the event on, for which it has no room, or waited. */
static void fall_behind(struct shard *shard,
                        struct subscription *s,
                        const struct walked *walked)
{
    const struct event *event = walked->event;
    struct replay_start start;

    start_at(shard->fanout, event->place, &start);
    (void)vector_set(&start.at, event->origin, walked->sequence_before);
    if (s->takes_live && !s->client->saving && s->format->cursors &&
        !is_live(s, shard->options.rules.limits->send_buffer_max) &&
        !replay_find_retained(&shard->options, s)) {
        start.position.since_place = REPLAY_SLOW;
    }
    shard_count(shard, catchup_begun, s->takes_live);
    replay_begin(s, &start);
}

void fanout_set_aside(struct subscription *s)
{
    const struct shard *shard = s->client->shard;
    struct replay_start start;
    bool crowded = false;

    for (size_t i = 0; i < s->link_count; i++) {
        crowded |= s->links[i].topic->count > shard_visits_max(shard);
    }
    if (crowded && s->replay == NULL && s->format->live &&
        s->after_place <= shard->fanout->place &&
        client_subscribes(s->client)) {
        start_at(shard->fanout, shard->fanout->place + 1, &start);
        replay_begin(s, &start);
    }
}

/* A reader of values skips updates when it falls behind. So a burst that fills
 * its send buffer ends the chunk instead, and its socket decides. The same
 * holds for a send buffer that a write delay has partly filled. */
static __attribute__((noinline, cold)) bool note_burst(struct shard *shard,
                                                       struct subscription *s,
                                                       struct walked *walked)
{
    size_t send_buffer_max = shard->options.rules.limits->send_buffer_max;
    struct fanout *f = shard->fanout;
    const struct client *c = s->client;
    bool bursts = s->latest || client_delays_writes(c);
    uint32_t suffix;

    if (c->blocked || !bursts ||
        !is_live(s, send_buffer_max + BURST_BYTES_MAX) ||
        c->out.len > send_buffer_max || !suffix_of(f, walked, s, &suffix)) {
        return false;
    }
    delivery_note(&f->deliveries, s, suffix);
    f->deliveries.text_max = 0;
    return true;
}

/* A send buffer holds many seconds of a slow reader's updates, which newer ones
 * have superseded by the time that it gets them. */
static __attribute__((noinline)) void shed(struct shard *shard,
                                           const struct topic *topic,
                                           const struct walked *walked)
{
    for (size_t i = topic->live_count; i > walked->hidden; i--) {
        struct subscription *s = topic->links[i - 1]->subscription;
        const struct client *c = s->client;

        if (c->blocked && s->latest &&
            shard->now.mono_ms >= c->rare->backlog_ms + BACKLOG_MS_MAX &&
            walked->event->place > s->after_place && client_subscribes(c)) {
            fall_behind(shard, s, walked);
        }
    }
}

/* From the back, because one that falls behind changes places with the last
 * live one. Returns how many got no note: counting those costs a delivery
 * nothing. */
static uint32_t walk_topic(struct shard *shard,
                           const struct topic *topic,
                           struct walked *walked)
{
    struct fanout *f = shard->fanout;
    size_t send_buffer_max = shard->options.rules.limits->send_buffer_max;
    uint32_t others = 0;

    for (size_t i = topic->live_count; i > walked->hidden; i--) {
        struct subscription *s = topic->links[i - 1]->subscription;
        uint32_t suffix;

        if (walked->event->place <= s->after_place ||
            !client_subscribes(s->client)) {
            others++;
            continue;
        }
        if (is_live(s, send_buffer_max) && suffix_of(f, walked, s, &suffix)) {
            delivery_note(&f->deliveries, s, suffix);
            s->after_place = walked->event->place;
        } else if (s->format->take != NULL &&
                   s->format->take(s->client, walked->event)) {
            others++;
            s->after_place = walked->event->place;
        } else if (note_burst(shard, s, walked)) {
            s->after_place = walked->event->place;
        } else {
            others++;
            fall_behind(shard, s, walked);
        }
    }
    return others;
}

/* The event is not delivered. A replay tells each subscription what it is due.
 */
static void withhold_topic(struct shard *shard,
                           const struct topic *topic,
                           const struct walked *walked)
{
    for (size_t i = topic->live_count; i > walked->hidden; i--) {
        struct subscription *s = topic->links[i - 1]->subscription;

        if (walked->event->place > s->after_place &&
            client_subscribes(s->client)) {
            fall_behind(shard, s, walked);
        }
    }
}

/* Returns how many of the topic's live links hide the event, which now come
 * first. So the walk itself needs no check. Most events pass the strictest
 * limits that a topic's readers can have. `content` is as in eligibility.h. */
static uint32_t apply_limits(const struct fanout *f,
                             struct topic *topic,
                             const struct event *e,
                             struct filter_event *content)
{
    const struct eligibility_event event = {
        e->channel, event_time_ms(e->sequence, e->time_ms), content};
    bool passes = !topic->filtered &&
                  eligibility_hides(
                      eligibility_limits_of(f->not_before_ms, topic->shallow),
                      topic->node.key.len,
                      event) == ELIGIBILITY_VISIBLE;

    return passes ? 0 : subscription_sort_out(&f->subscriptions, topic, event);
}

/* Those that stop at the end of a stream have had it, unless notBefore hides
 * it. They must not be dropped during a walk, so a replay ends them, and gives
 * them nothing. One of values that is paced or behind must not skip the end for
 * the channel's next value. */
static __attribute__((noinline)) void finish_topic(const struct fanout *f,
                                                   const struct topic *topic,
                                                   uint64_t place)
{
    struct replay_start start;

    for (size_t i = topic->live_count; i < topic->count; i++) {
        if (topic->links[i]->subscription->until_end) {
            replay_end_round_at(topic->links[i]->subscription->replay, place);
        }
    }
    start_at(f, place + 1, &start);
    for (size_t i = topic->live_count; i > 0; i--) {
        struct subscription *s = topic->links[i - 1]->subscription;

        if (s->until_end && s->after_place <= place &&
            client_subscribes(s->client)) {
            s->finished = true;
            replay_begin(s, &start);
        }
    }
}

/* Events of one origin that cannot be had. */
struct loss {
    struct shard *shard;
    uint64_t origin;
    uint64_t sequence;
    struct bytes channels; /* see event_gone_of() */
    uint64_t place;        /* damaged records lie from here on; 0: none */
};

/* Who began where the shard has yet to walk to began behind what is skipped
 * now, too. */
static void replay_topic(struct map_node *node, void *context)
{
    struct topic *topic = map_entry(node, struct topic, node);
    const struct loss *loss = context;
    const struct fanout *f = loss->shard->fanout;
    struct replay_start start;

    if (!event_gone_of(loss->channels, node->key)) {
        return;
    }
    for (uint32_t i = topic->live_count; i-- > 0;) {
        struct subscription *s = topic->links[i]->subscription;

        if (!scope_meets(s->scope, loss->origin, loss->sequence)) {
            continue;
        }
        if (client_subscribes(s->client) && s->after_place <= f->place) {
            start_at(f, f->place + 1, &start);
            replay_begin(s, &start);
        }
    }
    for (size_t i = topic->live_count; loss->place > 0 && i < topic->count;
         i++) {
        replay_rewind(topic->links[i]->subscription->replay,
                      (struct vector_entry){loss->origin, loss->sequence},
                      loss->place);
    }
}

static void advance(struct fanout *f,
                    uint64_t origin,
                    uint64_t sequence,
                    uint64_t time_ms)
{
    (void)vector_raise(&f->vector, origin, sequence);
    if (event_is_engine(sequence)) {
        fanout_narrow(f);
        scope_check_note(
            &f->checks, (struct vector_entry){origin, sequence}, time_ms);
    } else if (f->narrows) {
        (void)vector_raise(&f->nodes, origin, sequence);
    }
}

/* Whoever may have been due one of the events replays, and so is told. */
static void walk_loss(struct loss loss)
{
    struct fanout *f = loss.shard->fanout;

    map_each(&f->subscriptions.exact, replay_topic, &loss);
    map_each(&f->subscriptions.wildcard, replay_topic, &loss);
    advance(f, loss.origin, loss.sequence, 0);
}

static void walk_topics(struct shard *shard,
                        struct topic *const *topics,
                        size_t count,
                        enum event_state state,
                        struct walked *walked)
{
    const struct event *event = walked->event;
    struct filter_event content = {.content = event->content};
    bool filters = state == EVENT_RETAINED && !event->end;

    for (size_t i = 0; i < count; i++) {
        uint16_t slot = topics[i]->metrics_slot;

        walked->hidden = apply_limits(
            shard->fanout, topics[i], event, filters ? &content : NULL);
        if (state != EVENT_RETAINED) {
            withhold_topic(shard, topics[i], walked);
            continue;
        }
        if (topics[i]->latest && !list_empty(&shard->queues.blocked)) {
            shed(shard, topics[i], walked);
        }
        uint32_t noted = topics[i]->live_count - walked->hidden;
        noted -= walk_topic(shard, topics[i], walked);
        namespace_metrics_add(
            &shard->options, slot, namespace_deliveries, noted);
        if (event->end) {
            finish_topic(shard->fanout, topics[i], event->place);
        }
    }
    filter_event_done(&content);
}

void fanout_walk(struct shard *shard, const struct event *event)
{
    struct fanout *f = shard->fanout;
    struct topic *topics[SUBSCRIPTION_TOPICS_MAX];
    struct walked walked;
    enum event_state state;
    size_t count;

    check(event->place > f->place);
    if (event->gone) {
        bool diverged = event_epoch(event->sequence) >
                        event_epoch(vector_get(&f->vector, event->origin));

        walk_loss((struct loss){shard,
                                event->origin,
                                event->sequence,
                                diverged ? bytes_text(EVENT_GONE_ANY)
                                         : event->channel,
                                0});
        f->place = event->place;
        return;
    }
    walked.event = event;
    walked.sequence_before = vector_get(&f->vector, event->origin);
    walked.suffix_count = 0;
    advance(f, event->origin, event->sequence, event->time_ms);
    state = eligibility_live(shard->options.erasures, event);
    count =
        state == EVENT_OTHER
            ? 0
            : subscription_topics(&f->subscriptions, event->channel, topics);
    walk_topics(shard, topics, count, state, &walked);
    f->place = event->place;
    while (count-- > 0) {
        if (topics[count]->filtered) {
            progress_follow(shard, topics[count], event);
        }
    }
}

bool fanout_pass(struct fanout *fanout,
                 struct event *const *events,
                 size_t count)
{
    struct topic *topics[SUBSCRIPTION_TOPICS_MAX];

    /* A loss can concern any reader, sinks count duplicates, and writes to an
     * engine wait for its records. */
    for (size_t i = 0; i < count; i++) {
        const struct event *e = events[i];

        if (e->gone || e->duplicate || event_is_engine(e->sequence) ||
            subscription_topics(&fanout->subscriptions, e->channel, topics) >
                0) {
            return false;
        }
    }
    for (size_t i = 0; i < count; i++) {
        const struct event *e = events[i];

        check(e->place > fanout->place);
        advance(fanout, e->origin, e->sequence, e->time_ms);
        fanout->place = e->place;
    }
    return true;
}

void fanout_skip(struct shard *shard, uint64_t origin, uint64_t sequence)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct loss loss = {shard, origin, sequence, bytes_text(EVENT_GONE_ANY), 0};
    struct vector low;

    lookup->low_water(lookup->context, bytes_of(NULL, 0), &low);
    if (vector_get(&low, origin) < sequence) {
        loss.place = lookup->seek(lookup->context, &shard->fanout->vector);
    }
    walk_loss(loss);
}

void fanout_prune(struct fanout *fanout,
                  const struct vector *have,
                  struct vector *ret_forgotten)
{
    ret_forgotten->count = 0;
    for (size_t i = 0; i < fanout->vector.count; i++) {
        struct vector_entry e = fanout->vector.entries[i];

        if (event_is_engine(e.sequence) && !vector_knows(have, e.origin)) {
            ret_forgotten->entries[ret_forgotten->count++] = e;
        }
    }
    if (fanout->forgotten.count + ret_forgotten->count >= VECTOR_ORIGINS_MAX) {
        fanout->forgotten.count = 0;
    }
    vector_merge(&fanout->forgotten, ret_forgotten);
    vector_prune(&fanout->vector, have);
    scope_narrow(NULL, &fanout->vector, &fanout->vector, &fanout->nodes);
}
