/* SPDX-License-Identifier: Apache-2.0 */
/* A topic can have 100,000 readers, so the index's lock is held only while the
 * topics are collected. */
#include "src/node/replay/replay_wake.h"

#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/replay/replay_state.h"

/* In one look. */
#define VALUES_MAX 4096
#define TOPICS_MAX 128

struct wakeup {
    struct fanout *fanout;
    bool only_incomplete;
    bool full;
    uint64_t stamp; /* of the last value */
    size_t value_count;
    size_t count;
    struct topic *topics[TOPICS_MAX + SUBSCRIPTION_TOPICS_MAX];
};

static void wake(const struct wakeup *w, const struct topic *topic)
{
    struct replay_start start;

    for (uint32_t i = topic->live_count; i-- > 0;) {
        struct subscription *s = topic->links[i]->subscription;

        if (s->latest && client_subscribes(s->client) &&
            (s->incomplete || !w->only_incomplete)) {
            replay_find_clear(&start);
            start.position.place = w->fanout->place + 1;
            vector_copy(&start.at, &w->fanout->vector);
            replay_begin(s, &start);
        }
    }
}

static void wake_node(struct map_node *node, void *context)
{
    wake(context, map_entry(node, struct topic, node));
}

static bool collect(void *context, const struct ended_value *value)
{
    struct wakeup *w = context;
    size_t end = w->count + subscription_topics(&w->fanout->subscriptions,
                                                value->channel,
                                                w->topics + w->count);

    for (size_t i = w->count; i < end; i++) {
        size_t at = 0;

        while (w->topics[at] != w->topics[i]) {
            at++;
        }
        if (at >= w->count) {
            w->topics[w->count++] = w->topics[i];
        }
    }
    w->stamp = value->stamp;
    w->full = ++w->value_count == VALUES_MAX || w->count >= TOPICS_MAX;
    return !w->full;
}

void replay_wake_tick(struct shard *shard)
{
    struct fanout *f = shard->fanout;
    struct replays *all = shard->replays;
    struct wakeup w;
    struct ended_query query = {.after = all->ended.log.stamp,
                                .until = UINT64_MAX,
                                .visit = collect,
                                .context = &w};
    uint64_t behind_ms;

    if (shard->now.mono_ms < replay_ended_due_ms(shard)) {
        return;
    }
    w = (struct wakeup){.fanout = f};
    behind_ms = replay_ended_look(shard, &query);
    while (w.count > 0) {
        wake(&w, w.topics[--w.count]);
    }

    /* The channel of a value that the log has forgotten is not known. */
    w.only_incomplete = query.state.forgotten <= query.after;
    if (!w.only_incomplete || (all->ended.log.damage != 0 &&
                               all->ended.log.damage != query.state.damage)) {
        map_each(&f->subscriptions.exact, wake_node, &w);
        map_each(&f->subscriptions.wildcard, wake_node, &w);
    }
    if (w.full && all->ended.behind_ms > 0) {
        behind_ms = all->ended.behind_ms; /* until readers have all `null`s */
    }
    replay_ended_follow(shard, &query.state, behind_ms);
    if (w.full) {
        all->ended.log.stamp = w.stamp;
        all->ended.due_ms = shard->now.mono_ms;
    }
}
