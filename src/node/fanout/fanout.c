/* SPDX-License-Identifier: Apache-2.0 */
/* Walking events past the subscriptions. */
#include "src/node/fanout/fanout.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/replay.h"

#include <stdlib.h>

/* More than there are. */
#define FORMATS_MAX 8

struct fanout *fanout_new(const struct shard_options *options)
{
    struct fanout *f = alloc_zero(sizeof(*f));

    subscription_table_init(&f->subscriptions, options->seed);
    delivery_arena_init(&f->deliveries, options->rules.limits->send_buffer_max);
    replay_queue_init(&f->queue, options->seed);
    list_init(&f->ended_subscriptions);
    list_init(&f->ended_replays);
    f->place = options->last_place;
    if (options->lookup.vector != NULL) {
        (void)options->lookup.vector(options->lookup.context, &f->vector);
    }
    return f;
}

void fanout_free_ended(struct fanout *fanout)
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
    replay_queue_done(&fanout->queue);
    delivery_arena_done(&fanout->deliveries);
    free(fanout);
}

/* An event that is walked, and its suffixes, of each format that is wanted. */
struct walked {
    const struct event *event;
    uint64_t sequence_before; /* its origin's last */
    size_t suffix_count;
    const struct format *formats[FORMATS_MAX];
    uint32_t suffixes[FORMATS_MAX];
};

static uint32_t tail_of(struct fanout *f,
                        struct walked *walked,
                        const struct format *format)
{
    const struct event *event = walked->event;
    size_t i = 0;

    while (i < walked->suffix_count && walked->formats[i] != format) {
        i++;
    }
    if (i == walked->suffix_count) {
        check(i < FORMATS_MAX);
        walked->formats[i] = format;
        walked->suffixes[i] =
            delivery_suffix(&f->deliveries,
                            format,
                            &(struct answer_event){.content = event->content,
                                                   .channel = event->channel,
                                                   .origin = event->origin,
                                                   .sequence = event->sequence,
                                                   .time_ms = event->time_ms,
                                                   .cursor = &f->vector});
        walked->suffix_count++;
    }
    return walked->suffixes[i];
}

/* Whether it gets events live: above its send buffer a client is only a place
 * in the log. */
static bool is_live(const struct subscription *s, size_t send_buffer_max)
{
    const struct client *c = s->client;

    return s->format->live && c->out.len + c->delivery_bytes <= send_buffer_max;
}

/* It replays from the event on, for which it has no room, or waited. */
static void fall_behind(struct shard *shard,
                        struct subscription *s,
                        const struct walked *walked)
{
    const struct event *event = walked->event;
    struct replay_start start = {.place = event->place,
                                 .at = shard->fanout->vector};

    (void)vector_set(&start.at, event->origin, walked->sequence_before);
    if (s->format->live && s->format->cursors &&
        !replay_find_retained(&shard->options, s)) {
        start.since_place = REPLAY_SLOW;
    }
    shard_count(shard, catchup_begun, s->format->live);
    replay_begin(s, &start);
}

/* From the back, because one that falls behind changes places with the last
 * live one. */
static void walk_topic(struct shard *shard,
                       const struct topic *topic,
                       struct walked *walked)
{
    struct fanout *f = shard->fanout;
    size_t send_buffer_max = shard->options.rules.limits->send_buffer_max;

    for (uint32_t i = topic->live_count; i-- > 0;) {
        struct subscription *s = topic->links[i]->subscription;

        if (walked->event->place <= s->after_place ||
            !client_subscribes(s->client)) {
            continue;
        }
        if (is_live(s, send_buffer_max)) {
            delivery_note(&f->deliveries, s, tail_of(f, walked, s->format));
            s->after_place = walked->event->place;
            client_send(s->client);
        } else if (s->format->take != NULL &&
                   s->format->take(s->client, walked->event)) {
            s->after_place = walked->event->place;
        } else {
            fall_behind(shard, s, walked);
        }
    }
}

/* Who began where the shard has yet to walk to began behind what is skipped
 * now, too. */
static void replay_topic(struct map_node *node, void *context)
{
    struct topic *topic = map_entry(node, struct topic, node);
    struct shard *shard = context;
    const struct fanout *f = shard->fanout;
    const struct replay_start start = {.place = f->place + 1, .at = f->vector};

    for (uint32_t i = topic->live_count; i-- > 0;) {
        struct subscription *s = topic->links[i]->subscription;

        if (client_subscribes(s->client) && s->after_place <= f->place) {
            replay_begin(s, &start);
        }
    }
}

struct gone {
    struct shard *shard;
    struct bytes channels; /* see event_gone_of() */
};

static void replay_gone(struct map_node *node, void *context)
{
    const struct gone *gone = context;

    if (event_gone_of(gone->channels, node->key)) {
        replay_topic(node, gone->shard);
    }
}

/* What stands for events that are gone: whoever may have had one is told. */
static void walk_gone(struct shard *shard, const struct event *event)
{
    struct fanout *f = shard->fanout;
    struct gone gone = {.shard = shard, .channels = event->channel};

    map_each(&f->subscriptions.exact, replay_gone, &gone);
    map_each(&f->subscriptions.wildcard, replay_gone, &gone);
    (void)vector_raise(&f->vector, event->origin, event->sequence);
    f->place = event->place;
}

void fanout_walk(struct shard *shard, const struct event *event)
{
    struct fanout *f = shard->fanout;
    struct topic *topics[SUBSCRIPTION_TOPICS_MAX];
    struct walked walked;
    size_t count;

    check(event->place > f->place);
    if (event->gone) {
        walk_gone(shard, event);
        return;
    }
    walked.event = event;
    walked.sequence_before = vector_get(&f->vector, event->origin);
    walked.suffix_count = 0;
    (void)vector_raise(&f->vector, event->origin, event->sequence);
    count =
        event->duplicate
            ? 0
            : subscription_topics(&f->subscriptions, event->channel, topics);
    for (size_t i = 0; i < count; i++) {
        walk_topic(shard, topics[i], &walked);
    }
    f->place = event->place;
}

void fanout_skip(struct shard *shard, uint64_t origin, uint64_t sequence)
{
    struct fanout *f = shard->fanout;

    map_each(&f->subscriptions.exact, replay_topic, shard);
    map_each(&f->subscriptions.wildcard, replay_topic, shard);
    (void)vector_raise(&f->vector, origin, sequence);
}
