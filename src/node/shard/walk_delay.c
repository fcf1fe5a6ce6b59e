/* SPDX-License-Identifier: Apache-2.0 */
/* A client stays in the heap if other output sends its events early, so that
 * the code that sends needs no knowledge of delays. */
#include "src/node/shard/walk_delay.h"

#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"

/* Room for a few small events, so that the buffer need not grow for each. */
#define FIRST_BYTES 2048

/* The shortest delay of the client's notes. */
static uint64_t delay_of(const struct delivery_arena *a, const struct client *c)
{
    uint64_t ms = NAMESPACE_WRITE_DELAY_MS_MAX;

    for (uint32_t i = c->first_delivery; i != 0 && ms > 0;
         i = a->list[i - 1].next) {
        const struct subscription *s = a->list[i - 1].subscription;

        for (size_t k = 0; k < s->link_count; k++) {
            ms = smaller(ms, s->links[k].topic->write_delay_ms);
        }
    }
    return ms;
}

/* A replay gets its next page only when the output buffer is empty. */
static bool can_wait(const struct client *c)
{
    return client_delays_writes(c) && list_empty(&c->replays) &&
           c->out.len + c->delivery_bytes <=
               smaller(WALK_DELAY_BYTES_MAX,
                       c->shard->options.rules.limits->send_buffer_max);
}

/* False: the client stays in the chunk. */
static bool hold(struct shard *shard, struct client *c, uint64_t delay_ms)
{
    struct heap *delays = &shard->queues.write_delays;
    struct client_rare *rare = client_rare(c);
    struct heap_node *node = &rare->delay_node;
    uint64_t now_ms = shard->now.mono_ms;
    bool waits = now_ms < rare->event_ms + delay_ms && can_wait(c);

    rare->event_ms = now_ms;
    if (!waits || c->out.len == 0 || now_ms + delay_ms < node->due) {
        heap_remove(delays, node);
    }
    if (!waits) {
        return false;
    }
    if (node->slot == HEAP_NO_SLOT) {
        heap_insert(delays, node, now_ms + delay_ms);
        (void)buffer_reserve(&c->out, FIRST_BYTES);
    }
    list_remove(&c->send_node);
    delivery_render(c);
    return true;
}

/* Clients are queued in the order of their first notes. */
size_t walk_delay_hold(struct shard *shard, uint32_t note_count)
{
    struct delivery_arena *a = &shard->fanout->deliveries;
    size_t held = 0;

    for (struct list *node = a->clients.prev; node != &a->clients;) {
        struct client *c = list_entry(node, struct client, send_node);
        uint64_t delay_ms;

        if (c->first_delivery <= note_count) {
            break;
        }
        node = node->prev;
        delay_ms = delay_of(a, c);
        held += delay_ms > 0 && hold(shard, c, delay_ms);
    }
    return held;
}

static void release(struct shard *shard, struct client *c)
{
    if (c->out.len == 0 || c->aborted || !list_empty(&c->send_node)) {
        return;
    }
    if (client_subscribes(c) && c->subscription_count > 0) {
        delivery_queue(&shard->fanout->deliveries, c);
    } else {
        client_send(c);
    }
}

uint64_t walk_delay_release(struct shard *shard)
{
    struct heap *delays = &shard->queues.write_delays;
    struct heap_node *node;

    while ((node = heap_first(delays)) != NULL &&
           node->due <= shard->now.mono_ms) {
        heap_remove(delays, node);
        release(shard,
                list_entry(node, struct client_rare, delay_node)->client);
    }
    return node != NULL ? node->due : MOMENT_NEVER;
}
