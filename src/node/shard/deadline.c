/* SPDX-License-Identifier: Apache-2.0 */
/* Lists in the order of their deadlines, each looked at from its front. */
#include "src/node/shard/deadline.h"

#include "base/container/list.h"
#include "base/larger.h"
#include "src/node/auth/lease.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/presence/connection_record.h"
#include "src/node/presence/presence.h"
#include "src/node/shard/rules.h"

/* When the first wait of this kind ends; MOMENT_NEVER if there is none. */
static uint64_t wait_due_ms(const struct client_queues *queues, int wait)
{
    const struct list *list = &queues->waits[wait];

    if (list_empty(list)) {
        return MOMENT_NEVER;
    }
    return larger(
        list_entry(list->next, struct client, wait_node)->wait_deadline_ms,
        wait == CLIENT_WAIT_INFLATE ? queues->inflate_due_ms : 0);
}

static void expire_waits(struct shard *shard,
                         struct moment now,
                         enum client_wait wait)
{
    struct list *list = &shard->queues.waits[wait];

    while (wait_due_ms(&shard->queues, (int)wait) <= now.mono_ms) {
        struct client *c = list_entry(list->next, struct client, wait_node);

        client_wait_stop(c);
        if (wait == CLIENT_WAIT_IDLE && c->state == CLIENT_HTTP_IDLE &&
            c->blocked) {
            continue; /* the write timeout applies until client_unblock() */
        }
        if ((wait == CLIENT_WAIT_IDLE && !client_is_duplex(c)) ||
            wait == CLIENT_WAIT_CLOSE ||
            (c->unwelcome && c->state == CLIENT_CLOSING)) {
            client_abort(c);
        } else {
            c->protocol->timeout(c, now);
        }
    }
}

/* What an ended key allowed ends, each with its own error. */
static void expire_leases(struct shard *shard, struct moment now)
{
    struct lease_holder *h;
    enum lease_kind kind;
    enum problem problem;

    while ((h = lease_take_ended(&shard->leases, now, &kind, &problem)) !=
           NULL) {
        if (kind == LEASE_CLIENT) {
            struct client *c = list_entry(h, struct client, lease);

            if (c->state != CLIENT_CLOSING) {
                rules_end_client(c, problem);
            }
        } else if (kind == LEASE_PRESENCE) {
            presence_expire(shard, h);
        } else {
            struct subscription *s =
                kind == LEASE_FURTHER
                    ? list_entry(h, struct lease_further, holder)->subscription
                    : list_entry(h, struct subscription, lease);

            if (client_subscribes(s->client)) {
                rules_end_subscription(s, problem);
            }
        }
    }
}

/* Clients that connected together get their keep-alives together. */
static void expire_timers(struct shard *shard, struct moment now)
{
    struct heap_node *first;
    size_t left = shard_visits_max(shard);

    while ((first = heap_first(&shard->queues.timers)) != NULL &&
           first->due <= now.mono_ms && left-- > 0) {
        struct client *c = list_entry(first, struct client, timer);

        client_timer_stop(c);
        c->protocol->timer(c, now);
    }
}

/* A slow subscriber costs nothing and is waited for, unless what it sent waits
 * as well, at the cost of others (unfinished.h); it may come to that later. */
static bool may_stay_blocked(struct client *c, struct moment now)
{
    if (client_is_duplex(c) && c->state != CLIENT_CLOSING) {
        return c->protocol->duplex->stalled(c, now);
    }
    return client_subscribes(c) && c->state != CLIENT_HISTORY &&
           client_charged(c) == 0;
}

static void expire_write(struct client *c, struct moment now)
{
    struct shard *shard = c->shard;

    list_remove(&c->rare->write_node);
    if (may_stay_blocked(c, now)) {
        c->rare->write_deadline_ms =
            now.mono_ms + shard->options.rules.limits->write_timeout_ms;
        list_push_back(&shard->queues.blocked, &c->rare->write_node);
        return;
    }
    shard_count(shard, timeouts, 1);
    connection_record_end(c, CONNECTION_END_STALLED, 0);
    client_abort(c);
}

void deadline_expire(struct shard *shard)
{
    struct list *list = &shard->queues.held;

    expire_leases(shard, shard->now);
    for (int wait = CLIENT_WAIT_NONE + 1; wait < CLIENT_WAIT_COUNT; wait++) {
        expire_waits(shard, shard->now, (enum client_wait)wait);
    }
    expire_timers(shard, shard->now);
    while (!list_empty(list)) {
        struct client_rare *r =
            list_entry(list->next, struct client_rare, hold_node);

        if (r->hold_deadline_ms > shard->now.mono_ms) {
            break;
        }
        client_release(r->client, shard->now);
    }
    list = &shard->queues.blocked;
    while (!list_empty(list)) {
        struct client_rare *r =
            list_entry(list->next, struct client_rare, write_node);

        if (r->write_deadline_ms > shard->now.mono_ms) {
            break;
        }
        expire_write(r->client, shard->now);
    }
}

uint64_t deadline_next_ms(const struct shard *shard)
{
    const struct list *held = &shard->queues.held;
    const struct list *blocked = &shard->queues.blocked;
    const struct heap_node *timer = heap_first(&shard->queues.timers);
    uint64_t ms = moment_mono_ms(shard->now, lease_next_ms(&shard->leases));

    for (int wait = CLIENT_WAIT_NONE + 1; wait < CLIENT_WAIT_COUNT; wait++) {
        ms = smaller(ms, wait_due_ms(&shard->queues, wait));
    }
    if (!list_empty(held)) {
        ms = smaller(ms,
                     list_entry(held->next, struct client_rare, hold_node)
                         ->hold_deadline_ms);
    }
    if (!list_empty(blocked)) {
        ms = smaller(ms,
                     list_entry(blocked->next, struct client_rare, write_node)
                         ->write_deadline_ms);
    }
    return timer != NULL ? smaller(ms, timer->due) : ms;
}
