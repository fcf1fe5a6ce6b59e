/* SPDX-License-Identifier: Apache-2.0 */
/* A tick visits only a part of the clients, so that a large shard does not
 * pause for long. */
#include "src/node/shard/limit_timer.h"

#include "src/node/client/limit.h"
#include "src/node/client/pending.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/presence/connection_record.h"

#include <assert.h>

#define TICK_MS UINT64_C(250)
#define PARTS 4 /* ticks in which each client is visited once */
#define ROUND_MS (PARTS * TICK_MS)

#define PONG_MS 2500

/* A younger stream is taken to be alive, so a burst of streams meets the limit.
 */
#define STREAM_AGE_MS 30000

static_assert(3 * ROUND_MS + PONG_MS + TICK_MS < LIMIT_WAIT_MS,
              "a dead connection gives way before the new one is refused");

static bool is_probing(const struct shard *shard)
{
    return limiter_is_wanted(shard->options.limiter, shard->now, 0);
}

uint64_t limit_timer_due_ms(const struct shard *shard)
{
    const struct client_queues *q = &shard->queues;
    bool counts = shard->options.rules.limits->user_connections_max > 0;

    if (!list_empty(&q->limited) || (counts && is_probing(shard))) {
        return q->limited_tick_ms + TICK_MS;
    }
    return counts ? q->limited_tick_ms + ROUND_MS : MOMENT_NEVER;
}

/* A probe begins again if it belongs to an earlier request, or if the node
 * would not have read the pong. A client that is only slow learns why it is
 * closed, and its place is free at once. */
static void probe(struct client *c, struct moment now)
{
    uint64_t *due_ms = &c->rare->probe_due_ms;

    if (!client_is_ws(c)) {
        if (c->state == CLIENT_STREAM &&
            now.wall_ms - c->opened_ms >= STREAM_AGE_MS) {
            limit_set_aside(c);
        }
    } else if (*due_ms == 0 || now.mono_ms > *due_ms + LIMIT_WAIT_MS ||
               !(c->blocked || client_wants_read(c))) {
        *due_ms = now.mono_ms + PONG_MS;
        (void)ping_send(c, delivery_output(c));
    } else if (now.mono_ms >= *due_ms) {
        connection_record_end(c, CONNECTION_END_REPLACED, 0);
        limit_leave_user(c);
        c->protocol->expire(c, now, PROBLEM_LIMIT_USER_CONNECTIONS);
    }
}

static void probe_part(struct shard *shard)
{
    const struct client_table *t = &shard->clients;

    for (size_t i = shard->queues.probed_parts++ % PARTS; i < t->slot_count;
         i += PARTS) {
        struct client *c = t->slots[i];

        if (c != NULL && c->listed && c->state != CLIENT_CLOSING &&
            c->rare != NULL && c->rare->counted_user != 0 &&
            limiter_is_wanted(
                shard->options.limiter, shard->now, c->rare->counted_user)) {
            probe(c, shard->now);
        }
    }
}

/* A request that must wait again joins the list anew, so the loop has a list of
 * its own. */
void limit_timer_retry(struct shard *shard)
{
    struct list waiting;
    struct list *node;

    list_init(&waiting);
    list_splice_back(&waiting, &shard->queues.limited);
    while ((node = list_pop_front(&waiting)) != NULL) {
        struct pending_request *p =
            list_entry(node, struct pending_request, node);

        if (p->client == NULL || shard->draining || limit_ends_wait(p)) {
            pending_continue(p);
        } else {
            list_push_back(&shard->queues.limited, node);
        }
    }
}

void limit_timer_tick(struct shard *shard)
{
    if (limit_timer_due_ms(shard) <= shard->now.mono_ms) {
        shard->queues.limited_tick_ms = shard->now.mono_ms;
        limit_timer_retry(shard);
        if (is_probing(shard)) {
            probe_part(shard);
        }
    }
}
