/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing reports when the node stops reading from a client, so the wait for a
 * pong has steps, and one counts only if the node reads at its end. */
#include "src/node/fanout/delivery_pause.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/subscriber.h"

#include <stdlib.h>

#define PONG_STEP_MS 250
#define PONG_STEPS (DELIVERY_PAUSE_PONG_MS_MAX / PONG_STEP_MS)
#define UNWRITTEN_MS 25

/* No network delays the response to a client that is not `remote`. */
#define LOCAL_DIVISOR 4

struct pause {
    struct list node;       /* in struct ping_waiters */
    struct heap_node timer; /* in no heap until the response is written */
    struct subscription *subscription;
    uint32_t ping;
    uint32_t pong_steps; /* that are left; 0: it awaits no pong */
};

static struct pause *pause_at(struct list *node)
{
    return list_entry(node, struct pause, node);
}

static void start_timer(struct pause *p, uint64_t from_ms)
{
    const struct client *c = p->subscription->client;
    struct heap *timers = &c->shard->fanout->pauses;
    uint64_t ms = p->pong_steps > 0
                      ? PONG_STEP_MS
                      : c->shard->options.rules.limits->subscribe_pause_ms;

    heap_remove(timers, &p->timer);
    heap_insert(
        timers, &p->timer, from_ms + (c->remote ? ms : ms / LOCAL_DIVISOR));
}

static void free_pause(struct pause *p)
{
    struct client *c = p->subscription->client;

    check(p->subscription->suspended & SUSPEND_PAUSE);
    list_remove(&p->node);
    heap_remove(&c->shard->fanout->pauses, &p->timer);
    free(p);
    ping_release(c);
}

void delivery_pause_begin(struct subscription *s, bool pings)
{
    struct list *all = &ping_waiters(s->client)->pauses;
    struct pause *p = alloc_zero(sizeof(*p));

    check(!(s->suspended & SUSPEND_PAUSE) && s->client->out.len > 0);
    p->subscription = s;
    heap_node_init(&p->timer);
    if (pings) {
        bool awaits = !list_empty(all) && pause_at(all->prev)->pong_steps > 0;

        p->ping = awaits ? s->client->last_ping + 1
                         : ping_send(s->client, client_output(s->client));
        p->pong_steps = PONG_STEPS;
    }
    list_push_back(all, &p->node);
    subscriber_suspend(s, SUSPEND_PAUSE);
}

void delivery_pause_write(struct client *c)
{
    struct list *all = &c->waiters->pauses;

    for (struct list *node = all->prev;
         node != all && pause_at(node)->timer.slot == HEAP_NO_SLOT;
         node = node->prev) {
        start_timer(pause_at(node), c->shard->now.mono_ms);
    }
}

uint64_t delivery_pause_await(struct client *c, struct bytes channel)
{
    uint64_t now_ms = c->shard->now.mono_ms;
    uint64_t retry_ms = 0;

    check(c->has_waiters);
    list_each(node, &c->waiters->pauses)
    {
        struct pause *p = pause_at(node);
        bool written = p->timer.slot != HEAP_NO_SLOT;
        bool restarts = written && p->pong_steps > 0;

        if (subscription_matches(p->subscription, channel)) {
            p->pong_steps = 0;
            if (restarts) {
                start_timer(p, now_ms);
            }
            retry_ms = larger(retry_ms,
                              written ? larger(p->timer.due, now_ms) + 1
                                      : now_ms + UNWRITTEN_MS);
        }
    }
    return retry_ms;
}

void delivery_pause_pong(struct client *c, uint32_t pong)
{
    bool pings = false;

    if (!c->has_waiters) {
        return;
    }
    list_each(node, &c->waiters->pauses)
    {
        struct pause *p = pause_at(node);

        if (p->pong_steps > 0 && p->timer.slot != HEAP_NO_SLOT &&
            ping_covers(pong, p->ping)) {
            p->pong_steps = 0;
            start_timer(p, c->shard->now.mono_ms);
        } else if (p->pong_steps > 0 && p->ping == c->last_ping + 1) {
            p->pong_steps = PONG_STEPS;
            pings = true;
        }
    }
    if (pings && c->state == CLIENT_WS_OPEN) {
        (void)ping_send(c, delivery_output(c));
    }
}

void delivery_pause_drop(const struct subscription *s)
{
    if (!(s->suspended & SUSPEND_PAUSE)) {
        return;
    }
    list_each(node, &s->client->waiters->pauses)
    {
        if (pause_at(node)->subscription == s) {
            free_pause(pause_at(node));
            return;
        }
    }
    check_unreachable();
}

uint64_t delivery_pause_due_ms(const struct shard *shard)
{
    const struct heap *pauses = &shard->fanout->pauses;

    return pauses->count > 0 ? heap_first(pauses)->due : MOMENT_NEVER;
}

void delivery_pause_tick(struct shard *shard)
{
    while (delivery_pause_due_ms(shard) <= shard->now.mono_ms) {
        struct pause *p =
            list_entry(heap_first(&shard->fanout->pauses), struct pause, timer);
        struct subscription *s = p->subscription;

        p->pong_steps -= p->pong_steps > 0 && client_wants_read(s->client);
        if (p->pong_steps > 0) {
            start_timer(p, p->timer.due);
        } else {
            free_pause(p);
            subscriber_continue(s, SUSPEND_PAUSE);
        }
    }
}
