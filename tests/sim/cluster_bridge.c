/* SPDX-License-Identifier: Apache-2.0 */
/* The backend knows events by what is in its requests, and nothing else. */
#include "tests/sim/cluster_bridge.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/delivery/subscription.h"
#include "src/node/shard/shard.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_table.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_gone.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POISON_EVERY 211
#define UNSETTLED(...) (snprintf(ret, CHECK_TEXT_BYTES, __VA_ARGS__), false)

enum { AWAITED, REFUSED, TAKEN };

static const char definition[] =
    "{\"name\":\"s\",\"url\":\"http://backend\",\"format\":\"json\","
    "\"channels\":[\"/quorum/*\",\"/disk/a\"],\"headers\":[],\"secrets\":[],"
    "\"timeout_ms\":1000,\"concurrency_max\":3,\"batch_events_max\":12,"
    "\"batch_bytes_max\":8000,\"batch_wait_ms\":15,\"retry_min_ms\":10,"
    "\"retry_max_ms\":500,\"tries_max\":2,\"parked_max\":10000";

static bool is_for_it(size_t channel)
{
    return strncmp(world_channels[channel], "/quorum/", 8) == 0 ||
           strcmp(world_channels[channel], "/disk/a") == 0;
}

void bridge_init(struct sim_bridge *b,
                 struct check *c,
                 uint64_t seed,
                 bool on,
                 bool unconfirmed)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1024};

    *b = (struct sim_bridge){
        .check = c, .random = seed, .unconfirmed = unconfirmed};
    buffer_text(&text, definition);
    if (unconfirmed) {
        buffer_printf(
            &text, ",\"unconfirmed_after_ms\":%d", BRIDGE_UNCONFIRMED_MS);
    }
    buffer_u8(&text, '}');
    if (on) {
        b->fates = alloc_zero(c->event_max);
        c->world->sink = config_sink_parse(bytes_text("s"), buffer_view(&text));
        c->world->sink->added = false;
    }
}

void bridge_done(struct sim_bridge *b)
{
    config_sink_unref(b->check->world->sink);
    free(b->fates);
    free(b->gaps);
}

static bool is_told(const struct sim_bridge *b, const struct check_event *e)
{
    bool told = false;

    for (size_t i = 0; i < b->gap_count && !told; i += 2) {
        told = vector_get(&b->gaps[i], e->origin) < e->sequence &&
               e->sequence <= vector_get(&b->gaps[i + 1], e->origin);
    }
    return told;
}

static bool is_received(const struct sim_bridge *b, const struct check_event *e)
{
    return b->unconfirmed && b->check->facts[e->number].received;
}

/* Whether the sink may go without the event and its retries. */
static bool may_lack(const struct sim_bridge *b, const struct check_event *e)
{
    const struct check_fact *fact = &b->check->facts[e->number];
    bool told = !e->stored;
    bool erased = false;
    unsigned lost = 0;

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *name = &b->check->events[fact->names[i]];

        if (name->stored) {
            told |= is_told(b, name);
            erased |= gone_may_be_erased(b->check, name);
            lost |= name->holders == 0 ? name->broken : 0;
        }
    }
    return told || is_received(b, e) || erased ||
           excuse_harm(check_fault(b->check, e, FAULT_DATA_LOSS, lost),
                       lost != 0,
                       "every copy of an event was lost");
}

/* Whether neither the event nor a retry of it has had its turn. */
static bool is_awaited(const struct sim_bridge *b, const struct check_event *e)
{
    const struct check_fact *fact = &b->check->facts[e->number];

    for (size_t i = 0; i < fact->name_count; i++) {
        if (b->fates[fact->names[i]] != AWAITED) {
            return false;
        }
    }
    return !may_lack(b, e);
}

/* Its origin's previous event of the channel, if the sink lacks it; or NULL. */
static const struct check_event *awaited_before(const struct sim_bridge *b,
                                                const struct check_event *e)
{
    struct check *c = b->check;
    size_t first;
    size_t end;
    const struct check_origin *o =
        check_between(c, e->origin, 0, e->sequence - 1, &first, &end);

    while (end-- > first) {
        const struct check_event *older = &c->events[o->events[end]];

        if (c->facts[older->number].channel == c->facts[e->number].channel &&
            !is_received(b, older)) {
            return is_awaited(b, older) ? older : NULL;
        }
    }
    return NULL;
}

/* An event that several nodes stored has the position of the copy that the sink
 * read, which its identifier does not tell. */
static void check_order(struct sim_bridge *b, const struct check_event *e)
{
    const struct check_fact *fact = &b->check->facts[e->number];
    const struct check_event *older = awaited_before(b, e);

    for (size_t i = 0; older != NULL && i < fact->name_count; i++) {
        const struct check_event *copy = &b->check->events[fact->names[i]];

        if (copy->stored && awaited_before(b, copy) == NULL) {
            return;
        }
    }
    if (older != NULL) {
        check_wrong(b->check,
                    "the sink has event %" PRIu64 " before %" PRIu64,
                    e->number,
                    older->number);
    }
}

static size_t event_of(const struct sim_bridge *b, struct bytes item)
{
    const struct check *c = b->check;
    const struct check_fact *fact =
        &c->facts[check_number(json_value_find(item, "event"))];
    struct bytes identifier = json_value_find(item, "identifier");
    char id[TEXT_UUID_LEN + 1];

    check(is_for_it(fact->channel));
    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *e = &c->events[fact->names[i]];

        sink_record_id(
            &(struct event){.origin = e->origin, .sequence = e->sequence}, id);
        if (json_value_is(identifier, id)) {
            return fact->names[i];
        }
    }
    check_unreachable();
}

/* A node that took over would skip an event if the cursor covered any copy. */
static void check_cursor(struct sim_bridge *b,
                         size_t node,
                         const struct check_event *e)
{
    const struct check_fact *fact = &b->check->facts[e->number];
    const struct sink_record record = {
        .registry = b->check->world->nodes[node].registry, .name = "s"};
    struct sink_cursor cursor;

    if (!sink_record_cursor(&record, &cursor)) {
        return;
    }
    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *copy = &b->check->events[fact->names[i]];

        if (copy->stored &&
            vector_get(&cursor.at, copy->origin) >= copy->sequence &&
            is_awaited(b, e)) {
            check_wrong(b->check,
                        "the sink's cursor is past undelivered event %" PRIu64,
                        e->number);
        }
    }
}

static void take_event(struct sim_bridge *b, size_t node, size_t index)
{
    const struct check_event *e = &b->check->events[index];

    check_tell(b->check, node, "the sink has event %" PRIu64, e->number);
    check_order(b, e);
    if (b->check->facts[e->number].name_count > 1) {
        check_cursor(b, node, e);
    }
    if (b->fates[index] == TAKEN && b->once_from > 0 &&
        e->number >= b->once_from) {
        check_wrong(
            b->check, "the sink has event %" PRIu64 " twice", e->number);
    }
    if (b->unconfirmed && b->once_from > 0 && e->number >= b->once_from &&
        b->check->facts[e->number].prompt != 0) {
        check_wrong(b->check,
                    "the sink has event %" PRIu64 ", which was received",
                    e->number);
    }
    b->repeated += b->fates[index] == TAKEN;
    b->delivered++;
    b->fates[index] = TAKEN;
}

static void take_gap(struct sim_bridge *b, struct bytes gap)
{
    static const char *const ends[] = {"from", "to"};

    b->gaps = alloc_resize(b->gaps, (b->gap_count + 2) * sizeof(*b->gaps));
    for (size_t i = 0; i < 2; i++) {
        AUTO_FREE char *cursor =
            json_value_string(json_value_find(gap, ends[i]));

        check(cursor_parse(bytes_text(cursor), &b->gaps[b->gap_count++]) == 0);
    }
}

/* Returns the status. */
static int take_request(struct sim_bridge *b,
                        size_t node,
                        const struct call *call)
{
    struct bytes body = buffer_view(&call->body);
    size_t events[12];
    size_t count = 0;
    struct bytes item;
    struct json j;

    check(
        json_value_open(&j, json_value_find(body, "events"), JSON_ARRAY_BEGIN));
    while (json_value_item(&j, &item)) {
        check(count < 12);
        events[count++] = event_of(b, item);
    }
    for (size_t i = 0; i < count; i++) {
        const struct check_event *e = &b->check->events[events[i]];

        /* The identifier is the oldest copy's, whichever copy was read. */
        gone_delivered(b->check, node, e->number, NULL, call->deadline_ms);
        if (e->number % POISON_EVERY == 0) {
            b->fates[events[i]] |= count == 1 ? REFUSED : 0;
            return 422;
        }
    }
    for (size_t i = 0; i < count; i++) {
        take_event(b, node, events[i]);
    }
    if (count == 0) {
        take_gap(b, json_value_find(body, "gap"));
    }
    return 200;
}

static void answer(struct sim_bridge *b,
                   struct world_node *n,
                   struct call *call)
{
    uint64_t luck = b->calm ? 999 : splitmix_below(&b->random, 1000);

    if (luck < 4) {
        b->down_ms = n->world->now_ms + splitmix_below(&b->random, 6000);
    }
    if (luck < 40 || b->refuses ||
        (!b->calm && n->world->now_ms < b->down_ms)) {
        call->status = 503;
    } else {
        call->status = take_request(b, n->index, call);
    }
    if (luck % 50 == 0) {
        call_fail(call, "the answer is lost");
    }
    list_remove(&call->node);
    world_shard_step(
        n->world,
        n,
        0,
        &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
}

static void step_node(struct sim_bridge *b, struct world_node *n)
{
    if (n->ready && !n->works_sinks) {
        n->works_sinks = true;
        world_shard_step(
            n->world, n, 0, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    }
    list_each_safe(node, &n->calls)
    {
        if (splitmix_below(&b->random, 2) == 0) {
            answer(b, n, list_entry(node, struct call, node));
        }
    }
    if (splitmix_below(&b->random, 30) == 0) {
        world_node_keep(n);
    }
    if (n->has_news) {
        n->has_news = false;
        world_node_settle(n->world, n->index);
    }
}

void bridge_step(struct sim_bridge *b)
{
    struct world *w = b->check->world;

    for (size_t i = 0; b->fates != NULL && i < w->count; i++) {
        if (world_runs(w, i) && w->nodes[i].paused_until_ms <= w->now_ms) {
            step_node(b, &w->nodes[i]);
        }
    }
}

static bool is_parked(const struct world *w, const struct check_event *e)
{
    char key[REGISTRY_KEY_BYTES_MAX] = "parked/s/";
    bool all = true;

    sink_record_id(
        &(struct event){.origin = e->origin, .sequence = e->sequence},
        key + strlen(key));
    for (size_t i = 0; i < w->count; i++) {
        all &= registry_get(w->nodes[i].registry, key, NULL) != 0;
    }
    return all;
}

static size_t members(const struct world_node *n)
{
    size_t count = 0;

    for (size_t i = 0; i < WORLD_CHANNELS; i++) {
        struct roster_view view = {0};

        (void)roster_look(
            n->roster, bytes_text(world_channels[i]), 0, 0, &view);
        count += view.count;
    }
    return count;
}

/* Connections that are on that channel, by their subscriptions. */
static size_t subscribers(const struct shard *shard, const char *channel)
{
    size_t count = 0;

    for (uint32_t i = 0; i < shard->clients.slot_count; i++) {
        const struct client *c = shard->clients.slots[i];
        bool there = false;

        if (c == NULL || (!c->listed && c->history != NULL)) {
            continue;
        }
        list_each(node, &c->subscriptions)
        {
            there |=
                bytes_equal_text(subscription_channel(list_entry(
                                     node, struct subscription, client_node)),
                                 channel);
        }
        count += there;
    }
    return count;
}

static bool nodes_agree(const struct world *w, char ret[CHECK_TEXT_BYTES])
{
    size_t holders = 0;
    size_t present = 0;

    for (size_t i = 0; i < w->count; i++) {
        holders += !sink_table_idle(w->nodes[i].shards[0].shard);
        for (size_t k = 0; k < WORLD_SHARDS * WORLD_CHANNELS; k++) {
            present += subscribers(w->nodes[i].shards[k % WORLD_SHARDS].shard,
                                   world_channels[k / WORLD_SHARDS]);
        }
    }
    for (size_t i = 0; i < w->count; i++) {
        if (members(&w->nodes[i]) != present) {
            return UNSETTLED("node %zu counts %zu members of %zu",
                             i,
                             members(&w->nodes[i]),
                             present);
        }
    }
    return holders == 1 || UNSETTLED("%zu nodes have the lease", holders);
}

/* The event, or a retry of it, was taken, parked or reported as missed. */
static bool is_done(const struct sim_bridge *b, const struct check_event *e)
{
    const struct check *c = b->check;
    const struct check_fact *fact = &c->facts[e->number];

    for (size_t i = 0; i < fact->name_count; i++) {
        if (b->fates[fact->names[i]] == TAKEN ||
            is_parked(c->world, &c->events[fact->names[i]])) {
            return true;
        }
    }
    return may_lack(b, e);
}

bool bridge_settled(struct sim_bridge *b, char ret[CHECK_TEXT_BYTES])
{
    const struct check *c = b->check;

    for (size_t i = 0; b->fates != NULL && i < c->event_count; i++) {
        const struct check_event *e = &c->events[i];

        if (is_for_it(c->facts[e->number].channel) && !is_done(b, e)) {
            return UNSETTLED("the sink lacks event %" PRIu64 ", %" PRIx64
                             "/%" PRIx64,
                             e->number,
                             e->origin,
                             e->sequence);
        }
    }
    return b->fates == NULL || nodes_agree(c->world, ret);
}
