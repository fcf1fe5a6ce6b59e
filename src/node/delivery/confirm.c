/* SPDX-License-Identifier: Apache-2.0 */
/* A client has state here only while a ping awaits its pong.
 *
 * A stopping shard stores its table in the registry, under the keys
 * "confirmed/NODE/SHARD/N". Each has up to 15,000 events: origin and
 * sequence, 8 bytes each. */
#include "src/node/delivery/confirm.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/share.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/config_sink.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/reader_trace.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Entries expire together, so that they wake the shard once a second. */
#define EXPIRY_STEP_MS 1000

#define HANDED_PREFIX "confirmed/"
#define HANDED_KEY HANDED_PREFIX "%016" PRIx64 "/%u/%zu"
#define HANDED_BYTES_MAX (15000 * sizeof(struct vector_entry))
#define HANDED_EVERY_MS 1000 /* less than a sink waits for a stopping node */
#define HANDED_KEEP_MS 60000

struct pattern {
    struct map_node node; /* by channel_name_prefix() */
    uint32_t delay_ms;
};

/* Events that await a pong. */
struct receipt {
    struct list node; /* in struct ping_waiters */
    uint32_t ping;
    struct subscription *subscription; /* NULL: it has ended */
    uint32_t delay_ms;
    uint32_t count;
    struct vector_entry events[];
};

struct confirmation {
    struct map_node node; /* by its vector_entry */
    struct heap_node expiry;
    uint32_t user; /* who confirmed it */
};

struct confirm_table {
    struct map patterns;
    uint64_t delay_ms;  /* the longest that any has had */
    size_t event_count; /* of all receipts */

    struct map confirmations; /* each is in one of the heaps */
    struct heap needed;
    struct heap spare;
    struct shares shares; /* of `needed` */

    bool changed;       /* since it was handed over, */
    uint64_t handed_ms; /* at this time */
    uint64_t edition;   /* of the registry, as taken over */
    uint64_t remove_ms; /* when to remove those keys; 0: never */
};

static struct confirm_table *table_of(const struct shard *shard)
{
    return shard->fanout->deliveries.confirms;
}

static struct confirm_table *table_new(uint64_t seed)
{
    struct confirm_table *t = alloc_zero(sizeof(*t));

    map_init(&t->patterns, seed);
    map_init(&t->confirmations, seed);
    heap_init(&t->needed);
    heap_init(&t->spare);
    return t;
}

void confirm_free(struct confirm_table *t)
{
    if (t == NULL) {
        return;
    }
    heap_done(&t->needed);
    heap_done(&t->spare);
    map_delete_all(&t->patterns);
    map_delete_all(&t->confirmations);
    check(t->event_count == 0);
    free(t);
}

static void add_patterns(struct confirm_table *t, const struct sink_options *o)
{
    struct channel_name names[SUBSCRIPTION_PATTERNS_MAX];

    sink_options_patterns(o, names);
    t->delay_ms = larger(t->delay_ms, o->unconfirmed_after_ms);
    for (size_t i = 0; i < o->channels.count; i++) {
        struct bytes key = channel_name_prefix(&names[i]);
        struct pattern *p = (void *)map_find(&t->patterns, key);

        if (p == NULL) {
            p = map_add(&t->patterns, sizeof(*p), key);
        }
        p->delay_ms = (uint32_t)larger(p->delay_ms, o->unconfirmed_after_ms);
    }
}

void confirm_configure(struct delivery_arena *a, const struct shard_options *o)
{
    if (a->confirms != NULL) {
        map_delete_all(&a->confirms->patterns);
    }
    for (size_t i = 0; i < o->config->sink_count; i++) {
        const struct config_sink *sink = o->config->sinks[i];

        if (sink->error != NULL || sink->options.unconfirmed_after_ms == 0) {
            continue;
        }
        if (a->confirms == NULL) {
            a->confirms = table_new(o->seed);
        }
        add_patterns(a->confirms, &sink->options);
    }
}

uint32_t confirm_delay_ms(const struct confirm_table *t, struct bytes channel)
{
    uint32_t ms = 0;

    for (size_t len = 2; len <= channel.len; len++) {
        if (len == channel.len || channel.data[len - 1] == '/') {
            const struct pattern *p =
                (void *)map_find(&t->patterns, bytes_of(channel.data, len));

            ms = p != NULL && p->delay_ms > ms ? p->delay_ms : ms;
        }
    }
    return ms;
}

static struct receipt *receipt_at(struct list *node)
{
    return list_entry(node, struct receipt, node);
}

/* How many more events may await the client's pongs. */
static size_t room_of(const struct client *c)
{
    size_t max = table_of(c->shard)->event_count < CONFIRM_SHARD_MAX
                     ? CONFIRM_CLIENT_MAX
                     : CONFIRM_CLIENT_MIN;

    return max - smaller(max, c->has_waiters ? c->waiters->event_count : 0);
}

/* Replays of old events must not fill the table. A producer can set the time of
 * an engine's event, so that does not tell its age. */
static bool is_wanted(struct vector_entry e, uint64_t delay_ms, uint64_t now_ms)
{
    return e.origin != 0 && (event_is_engine(e.sequence) ||
                             now_ms < event_sequence_ms(e.sequence) + delay_ms +
                                          CONFIRM_SPARE_MS);
}

static void count_awaited(const struct client *c, int64_t change)
{
    c->waiters->event_count += (size_t)change;
    check(c->waiters->event_count <= CONFIRM_CLIENT_MAX);
    table_of(c->shard)->event_count += (size_t)change;
    shard_count(c->shard, confirmations_awaited, change);
}

bool confirm_sent(const struct delivery *note)
{
    struct subscription *s = note->subscription;
    struct shard *shard = s->client->shard;
    const struct delivery_suffix *all = shard->fanout->deliveries.suffixes;
    uint64_t now_ms = shard->now.wall_ms;
    uint32_t wanted = 0;
    uint32_t delay_ms;
    size_t count;
    struct receipt *p;

    /* The null for a value that has ended has the identifier of that value. */
    if (note->count == 0 || all[note->last].event.origin == 0 || s->latest ||
        s->observes || subscription_channel(s).len == 0) {
        return false;
    }
    delay_ms = confirm_delay_ms(table_of(shard), subscription_channel(s));
    for (uint32_t i = 0; i < note->count; i++) {
        wanted +=
            is_wanted(all[note->last - i * note->step].event, delay_ms, now_ms);
    }
    count = smaller(wanted, room_of(s->client));
    shard_count(shard, confirmations_dropped, wanted - count);
    if (count == 0) {
        return false;
    }
    p = alloc_zero(alloc_size(sizeof(*p), count, sizeof(p->events[0])));
    p->subscription = s;
    p->delay_ms = delay_ms;
    for (uint32_t i = note->last; p->count < count; i -= note->step) {
        if (is_wanted(all[i].event, delay_ms, now_ms)) {
            p->events[p->count++] = all[i].event;
        }
    }
    p->ping = s->client->last_ping + 1;
    list_push_back(&ping_waiters(s->client)->receipts, &p->node);
    count_awaited(s->client, p->count);
    return true;
}

static void free_receipt(const struct client *c, struct receipt *p)
{
    count_awaited(c, -(int64_t)p->count);
    list_remove(&p->node);
    free(p);
}

static void evict_spare(struct confirm_table *t)
{
    struct heap_node *oldest = heap_first(&t->spare);

    heap_remove(&t->spare, oldest);
    map_delete(&t->confirmations,
               &list_entry(oldest, struct confirmation, expiry)->node);
}

/* A full table refuses the new event. If it evicted the oldest, then under a
 * steady overload none would last until its sink asks. */
static void store(struct shard *shard,
                  struct vector_entry event,
                  uint64_t delay_ms,
                  uint32_t user)
{
    bool spare = user == 0; /* another node has handed it over */
    struct confirm_table *t = table_of(shard);
    uint64_t due_ms = shard->now.mono_ms + delay_ms + CONFIRM_MARGIN_MS;
    struct confirmation *e;

    if (confirm_has(shard, event)) {
        return;
    }
    if (!share_allows(share_held(&t->shares, user),
                      t->needed.count + 1,
                      CONFIRM_EVENTS_MAX)) {
        shard_count(shard, confirmations_dropped, 1);
        return;
    }
    if (t->confirmations.count == CONFIRM_EVENTS_MAX) {
        evict_spare(t);
    }
    e = map_add(&t->confirmations, sizeof(*e), bytes_of(&event, sizeof(event)));
    e->user = user;
    share_add(&t->shares, user, !spare);
    heap_node_init(&e->expiry);
    heap_insert(spare ? &t->spare : &t->needed,
                &e->expiry,
                due_ms - due_ms % EXPIRY_STEP_MS);
    shard_count(shard, confirmations_held, !spare);
    t->changed |= !spare || !shard->draining;
}

/* The messages of a closing client are not read, and one may have been an
 * unsubscribe. If it has sent none, its pong counts at a node that stops. */
void confirm_pong(struct client *c, uint32_t pong)
{
    bool leaves = c->leaving && c->refusal == PROBLEM_NONE && !c->ws.skipped;

    if (!c->has_waiters ||
        !(client_subscribes(c) || (leaves && c->shard->draining))) {
        return;
    }
    list_each_safe(node, &c->waiters->receipts)
    {
        struct receipt *p = receipt_at(node);

        if (!ping_covers(pong, p->ping)) {
            break;
        }
        for (uint32_t i = 0; i < p->count; i++) {
            store(c->shard, p->events[i], p->delay_ms, c->user);
        }
        if (p->subscription != NULL) {
            reader_trace_receive(p->subscription, p->events, p->count);
        }
        free_receipt(c, p);
    }
    ping_release(c);
}

void confirm_cancel(struct client *c, const struct subscription *s)
{
    if (!c->has_waiters) {
        return;
    }
    list_each_safe(node, &c->waiters->receipts)
    {
        if (receipt_at(node)->subscription == s) {
            free_receipt(c, receipt_at(node));
        }
    }
    ping_release(c);
}

void confirm_drop(const struct subscription *s)
{
    if (!s->client->has_waiters) {
        return;
    }
    list_each(node, &s->client->waiters->receipts)
    {
        if (receipt_at(node)->subscription == s) {
            receipt_at(node)->subscription = NULL;
        }
    }
}

bool confirm_has(const struct shard *shard, struct vector_entry event)
{
    const struct confirm_table *t = table_of(shard);

    return t != NULL &&
           map_find(&t->confirmations, bytes_of(&event, sizeof(event))) != NULL;
}

uint64_t confirm_hand_over_ms(const struct shard *shard)
{
    const struct confirm_table *t = table_of(shard);

    return t != NULL && shard->draining && t->changed
               ? t->handed_ms + HANDED_EVERY_MS
               : MOMENT_NEVER;
}

void confirm_hand_over(struct shard *shard, const struct vector *decided)
{
    CLEANUP(buffer_done) struct buffer part = {.cap = HANDED_BYTES_MAX};
    const struct shard_options *o = &shard->options;
    struct confirm_table *t = table_of(shard);
    char key[REGISTRY_KEY_BYTES_MAX];
    struct vector_entry e;

    for (size_t i = t->confirmations.count, n = 0; i-- > 0;) {
        struct heap_node *node = i < t->spare.count
                                     ? t->spare.slots[i]
                                     : t->needed.slots[i - t->spare.count];
        struct confirmation *c = list_entry(node, struct confirmation, expiry);

        memcpy(&e, c->node.key.data, sizeof(e));
        if (vector_get(decided, e.origin) < e.sequence) {
            vector_put_entry(&part, e);
        }
        if (part.len == part.cap || (i == 0 && part.len > 0)) {
            (void)snprintf(
                key, sizeof(key), HANDED_KEY, o->node, o->index, n++);
            registry_put(
                o->registry, shard->now.wall_ms, key, buffer_view(&part));
            buffer_clear(&part);
        }
    }
    t->changed = false;
    t->handed_ms = shard->now.mono_ms;
}

void confirm_take_over(struct shard *shard)
{
    CLEANUP(buffer_done) struct buffer changes = {.cap = SIZE_MAX};
    struct registry *r = shard->options.registry;
    struct confirm_table *t = table_of(shard);
    char key[2 * REGISTRY_KEY_BYTES_MAX] = HANDED_PREFIX;
    struct vector_entry e;
    struct bytes name;
    struct bytes value;

    if (t == NULL) {
        return;
    }
    (void)registry_copy_since(r, HANDED_PREFIX, &t->edition, &changes);
    for (struct bytes rest = buffer_view(&changes);
         bytes_take_blob(&rest, &name) && bytes_take_blob(&rest, &value);) {
        t->remove_ms = shard->now.mono_ms + HANDED_KEEP_MS;
        while (vector_take_entry(&value, &e)) {
            store(shard, e, t->delay_ms + CONFIRM_SPARE_MS, 0);
        }
    }
    if (t->remove_ms != 0 && shard->now.mono_ms >= t->remove_ms &&
        !shard->draining) {
        t->remove_ms = 0;
        while (registry_next(r, HANDED_PREFIX, key + strlen(HANDED_PREFIX))) {
            registry_put(r, shard->now.wall_ms, key, bytes_of(NULL, 0));
        }
    }
}

static uint64_t first_ms(const struct heap *h)
{
    return h->count > 0 ? heap_first(h)->due : MOMENT_NEVER;
}

uint64_t confirm_due_ms(const struct shard *shard)
{
    const struct confirm_table *t = table_of(shard);

    return t != NULL ? smaller(first_ms(&t->needed), first_ms(&t->spare))
                     : MOMENT_NEVER;
}

void confirm_tick(struct shard *shard)
{
    struct confirm_table *t = table_of(shard);

    while (t != NULL && first_ms(&t->needed) <= shard->now.mono_ms) {
        struct heap_node *node = heap_first(&t->needed);

        share_release(
            &t->shares, list_entry(node, struct confirmation, expiry)->user, 1);
        heap_remove(&t->needed, node);
        heap_insert(&t->spare, node, node->due + CONFIRM_SPARE_MS);
        shard_count(shard, confirmations_held, -1);
    }
    while (t != NULL && first_ms(&t->spare) <= shard->now.mono_ms) {
        evict_spare(t);
    }
}
