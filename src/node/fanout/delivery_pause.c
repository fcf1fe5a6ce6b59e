/* SPDX-License-Identifier: Apache-2.0 */
/* Replays go on during a pause, because their events could expire. A client is
 * `sated` once its held output fills half a send buffer. */
#include "src/node/fanout/delivery_pause.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "proto/ws/ws_frame.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/confirm.h"
#include "src/node/fanout/fanout_state.h"

#include <stdio.h>
#include <stdlib.h>

#define NO_EVENT SIZE_MAX

/* Beyond the send buffer. Only a flood of requests gets there, and releases the
 * output, so that the node stops reading from that client. */
#define EXCESS_BYTES_MAX ((size_t)4 << 20)

/* How much one client can make holds_id() search until its output is released.
 */
#define SEARCHED_BYTES_MAX ((size_t)64 << 20)

/* No network delays the response to a client that is not `remote`. */
#define LOCAL_DIVISOR 4

/* Events may leave a smaller retention window during a pause. */
#define WINDOW_EVENTS_MIN 100000
#define WINDOW_BYTES_MIN ((uint64_t)64 << 20)
#define WINDOW_MS_MIN 10000

struct pause {
    struct list node;
    struct heap_node timer; /* in no heap until the response is written */
    const struct subscription *subscription;
    size_t first_event; /* its offset in `held` */
    uint64_t ping;      /* the payload of an unanswered one, or 0 */
};

struct delivery_pauses {
    struct list all; /* never empty, oldest first */
    struct buffer held;
    size_t page_bytes; /* of `held`; an estimate */
    size_t searched_bytes;
    bool holding;
    bool yields; /* see delivery_pause_yield() */
};

static struct pause *pause_at(struct list *node)
{
    return list_entry(node, struct pause, node);
}

static struct pause *find(const struct subscription *s)
{
    list_each(node, &s->client->paused->all)
    {
        if (pause_at(node)->subscription == s) {
            return pause_at(node);
        }
    }
    return NULL;
}

static void start_timer(struct client *c, struct pause *p)
{
    struct shard *shard = c->shard;
    uint64_t ms = p->ping != 0
                      ? DELIVERY_PAUSE_PONG_MS_MAX
                      : shard->options.rules.limits->subscribe_pause_ms;

    heap_remove(&shard->fanout->pauses, &p->timer);
    heap_insert(&shard->fanout->pauses,
                &p->timer,
                shard->now.mono_ms + (c->remote ? ms : ms / LOCAL_DIVISOR));
}

static void update_sated(struct client *c, size_t coming)
{
    c->sated = c->paused->held.len + coming >
               c->shard->options.rules.limits->send_buffer_max / 2;
}

/* Move the first `len` held bytes to the client's output. */
static void release(struct client *c, size_t len)
{
    struct buffer *held = &c->paused->held;
    size_t of_page = smaller(c->paused->page_bytes, len);

    buffer_append(&c->out, bytes_of(held->data, len));
    buffer_consume(held, len);
    c->delivery_bytes -= (uint32_t)smaller(c->delivery_bytes, len - of_page);
    c->paused->holding = held->len > 0;
    c->paused->page_bytes = smaller(c->paused->page_bytes - of_page, held->len);
    update_sated(c, 0);
    c->paused->searched_bytes = held->len > 0 ? c->paused->searched_bytes : 0;
    list_each(node, &c->paused->all)
    {
        size_t *first = &pause_at(node)->first_event;

        if (*first < len) {
            /* Its pause is cut short, so the client may lose the events. */
            confirm_cancel(c, pause_at(node)->subscription);
        }
        *first = held->len > 0 && *first != NO_EVENT ? *first - len : NO_EVENT;
    }
}

static void end(struct pause *p)
{
    struct client *c = p->subscription->client;
    size_t len = c->paused->held.len;

    list_remove(&p->node);
    heap_remove(&c->shard->fanout->pauses, &p->timer);
    if (p->first_event == 0) {
        list_each(node, &c->paused->all)
        {
            len = smaller(len, pause_at(node)->first_event);
        }
        release(c, len);
        if (!c->aborted) {
            client_send(c);
        }
    }
    free(p);
    if (list_empty(&c->paused->all)) {
        buffer_done(&c->paused->held);
        free(c->paused);
        c->paused = NULL;
        c->pausing = false;
    }
}

/* A response must not overtake the messages of an earlier use of its id. */
static bool holds_id(const struct client *c, struct bytes id)
{
    char member[UINT8_MAX + sizeof("\"id\":\"\"")];

    c->paused->searched_bytes += c->paused->held.len;
    if (c->paused->searched_bytes > SEARCHED_BYTES_MAX) {
        return true;
    }
    (void)snprintf(member,
                   sizeof(member),
                   "\"id\":\"%.*s\"",
                   (int)id.len,
                   (const char *)id.data);
    return bytes_contain_text(buffer_view(&c->paused->held), member);
}

void delivery_pause_begin(struct subscription *s,
                          struct bytes response,
                          bool pings)
{
    struct client *c = s->client;
    struct pause *p = alloc_raw(sizeof(*p));
    struct buffer *out = client_output(c);

    if (!c->pausing) {
        c->pausing = true;
        c->paused = alloc_zero(sizeof(*c->paused));
        list_init(&c->paused->all);
        buffer_init(&c->paused->held, out->cap);
    } else if (c->paused->holding && holds_id(c, subscription_id(s))) {
        out = &c->paused->held;
    }
    *p = (struct pause){.subscription = s, .first_event = NO_EVENT};
    heap_node_init(&p->timer);
    list_push_back(&c->paused->all, &p->node);
    ws_frame_append(out, WS_FRAME_TEXT, response, NULL);
    if (pings) {
        /* Its outer bytes are zero, unlike those of a ping for resume. */
        p->ping = ++c->shard->fanout->pause_pings << 8;
        ws_frame_append(
            out, WS_FRAME_PING, bytes_of(&p->ping, sizeof(p->ping)), NULL);
    }
}

void delivery_pause_pong(struct client *c, struct bytes payload)
{
    if (!c->pausing) {
        return;
    }
    list_each(node, &c->paused->all)
    {
        struct pause *p = pause_at(node);

        if (p->ping != 0 && p->timer.slot != HEAP_NO_SLOT &&
            bytes_equal(payload, bytes_of(&p->ping, sizeof(p->ping)))) {
            p->ping = 0;
            start_timer(c, p);
        }
    }
}

void delivery_pause_drop(const struct subscription *s)
{
    struct pause *p = s->client->pausing ? find(s) : NULL;

    if (p != NULL) {
        confirm_cancel(s->client, s);
        end(p);
    }
}

bool delivery_pause_awaits_pong(const struct subscription *s)
{
    const struct pause *p = s->client->pausing ? find(s) : NULL;

    return p != NULL && p->ping != 0;
}

struct buffer *delivery_pause_output(struct client *c,
                                     const struct subscription *s)
{
    struct buffer *held = &c->paused->held;
    struct pause *p = s != NULL ? find(s) : NULL;

    if (held->len >
        c->shard->options.rules.limits->send_buffer_max + EXCESS_BYTES_MAX) {
        release(c, held->len);
    }
    if (p != NULL) {
        p->first_event = smaller(p->first_event, held->len);
        c->paused->holding = true;
    }
    return c->paused->holding ? held : &c->out;
}

struct buffer *delivery_pause_page(const struct subscription *s, size_t bytes)
{
    struct client *c = s->client;
    struct buffer *out = delivery_pause_output(c, s);

    if (c->paused->holding) {
        c->paused->page_bytes += bytes;
        update_sated(c, bytes);
    }
    return out;
}

uint32_t delivery_pause_bytes(const struct client *c)
{
    size_t len = c->paused->held.len;

    return (uint32_t)(len - smaller(len, c->paused->page_bytes));
}

bool delivery_pause_yield(const struct subscription *s)
{
    const struct namespace_rules *rules;
    struct channel_name pattern;

    subscription_pattern(s, &pattern);
    rules = shard_rules_of(s->client->shard, &pattern);
    if (rules != NULL && rules->history && !s->latest &&
        rules->window.channel.events_max >= WINDOW_EVENTS_MIN &&
        rules->window.channel.bytes_max >= WINDOW_BYTES_MIN &&
        rules->window.age_max_ms >= WINDOW_MS_MIN) {
        return false;
    }
    s->client->paused->yields = true;
    return true;
}

void delivery_pause_write(struct client *c)
{
    struct list *all = &c->paused->all;

    if (c->paused->holding &&
        (c->state == CLIENT_CLOSING || c->paused->yields)) {
        release(c, c->paused->held.len);
    }
    c->paused->yields = false;
    update_sated(c, 0);
    c->delivery_bytes = delivery_pause_bytes(c);
    for (struct list *node = all->prev;
         node != all && pause_at(node)->timer.slot == HEAP_NO_SLOT;
         node = node->prev) {
        start_timer(c, pause_at(node));
    }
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

        if (p->ping != 0) {
            /* The events may arrive with the response, and be lost. */
            confirm_cancel(p->subscription->client, p->subscription);
        }
        end(p);
    }
}
