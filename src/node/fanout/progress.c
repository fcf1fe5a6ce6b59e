/* SPDX-License-Identifier: Apache-2.0 */
/* A live subscription has all of its events up to the shard's place. */
#include "src/node/fanout/progress.h"

#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay_cursor.h"

/* A filtered reader gets so many cursors for each retention window. */
#define WINDOW_PARTS 2

/* These bound the cost for a crowd with a very small window, whose cursors then
 * lag further: the time between keep-alives, and the readers that one event
 * visits. */
#define INTERVAL_MS_MIN 500
#define VISITS_MAX 16

/* About what a record adds to its event's content. */
#define RECORD_BYTES 128

/* A replay ends at the shard's place, but its last cursor can be older. A
 * reader that stops at a stream's end must be able to resume before an erased
 * end. */
static bool is_due(const struct subscription *s, uint64_t place)
{
    return s->progress && s->replay == NULL && !s->until_end &&
           (s->after_place < place || (s->after_place == place && s->replayed));
}

static void send(struct subscription *s)
{
    const struct client *c = s->client;
    struct cursor cursor;

    if (client_subscribes(c) &&
        c->out.len + c->delivery_bytes <=
            c->shard->options.rules.limits->send_buffer_max / 2) {
        s->format->progress(s, replay_cursor_now(s, &cursor));
        s->after_place = c->shard->fanout->place;
        s->replayed = false;
    }
}

void progress_send(struct client *client)
{
    list_each(node, &client->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);

        if (is_due(s, client->shard->fanout->place)) {
            send(s);
        }
    }
}

/* NULL: the channel has no history. */
static const struct namespace_rules *rules_of(const struct shard *shard,
                                              struct bytes channel)
{
    const struct namespace_rules *rules =
        apis_namespace(shard->options.config, event_namespace(channel));

    return rules != NULL && rules->history ? rules : NULL;
}

static bool hides_events(const struct subscription *s)
{
    return s->progress && subscription_filter(s) != NULL;
}

uint64_t progress_interval_ms(const struct subscription *s)
{
    uint64_t ms = UINT64_MAX;

    for (size_t i = hides_events(s) && !s->until_end ? s->link_count : 0;
         i-- > 0;) {
        const struct namespace_rules *r =
            rules_of(s->client->shard, s->links[i].topic->node.key);

        ms = r != NULL ? smaller(ms, r->source_age_ms / WINDOW_PARTS) : ms;
    }
    return larger(ms, INTERVAL_MS_MIN);
}

uint64_t progress_keepalive_ms(const struct client *client, uint64_t ms)
{
    list_each(node, &client->subscriptions)
    {
        ms = smaller(ms,
                     progress_interval_ms(
                         list_entry(node, struct subscription, client_node)));
    }
    return ms;
}

/* A reader whose cursor lies before this place lacks a part of the window of
 * the event's channel. 0: the channel has too few events for that. */
static uint64_t stale_place(const struct shard *shard, const struct event *e)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct namespace_rules *r = rules_of(shard, e->channel);
    uint64_t count = r == NULL ? UINT64_MAX
                               : smaller(r->window.channel.events_max,
                                         r->window.channel.bytes_max /
                                             (e->content.len + RECORD_BYTES)) /
                                     WINDOW_PARTS;
    uint64_t place = count < e->place
                         ? lookup->last(lookup->context, e->channel, count + 1)
                         : 0;

    /* If the place is still ahead, a later event of the batch will do. */
    return place > 0 && place <= e->place &&
                   (count == 0 ||
                    place != lookup->last(lookup->context, e->channel, count))
               ? place
               : 0;
}

/* The cursor is the one that the event has for other readers, so it also suits
 * a reader that stops at a stream's end. */
void progress_follow(struct shard *shard,
                     struct topic *topic,
                     const struct event *event)
{
    uint64_t stale = stale_place(shard, event);

    for (size_t i = stale > 0 ? smaller(topic->live_count, VISITS_MAX) : 0;
         i > 0;
         i--) {
        struct subscription *s =
            topic->links[topic->visited++ % topic->live_count]->subscription;

        if (hides_events(s) &&
            s->after_place < (s->replayed ? event->place : stale)) {
            send(s);
        }
    }
}
