/* SPDX-License-Identifier: Apache-2.0 */
/* A real shard with one sink, and a model of its receiver, in simulated time.
 * The receiver checks on every request that the sink keeps the order of each
 * channel, its concurrency and its memory bound. */
#ifndef TESTS_LIB_SINK_MODEL_H
#define TESTS_LIB_SINK_MODEL_H

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/sink/sink_admin.h"
#include "src/node/sink/sink_queue.h"
#include "src/node/sink/sink_record.h"
#include "tests/lib/shard_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MODEL_EVENTS_MAX 20000
#define MODEL_CHANNELS_MAX 1024
#define MODEL_BATCH_MAX 100
#define MODEL_TIMEOUT_MS 2000
#define MODEL_BYTES_MAX \
    (SINK_QUEUE_BYTES_MAX + SINK_QUEUE_REFILL_BYTES_MAX + ((size_t)1 << 20))

/* Faults are these, or a status. */
enum { MODEL_WELL, MODEL_HANG, MODEL_RESET, MODEL_CRASH };

struct model_event {
    int fault; /* of any request that has it */
    size_t channel;
    size_t before; /* the channel's previous event; 0: none */
    unsigned taken;
    unsigned crashes; /* requests with it that got status 500 */
    unsigned outages; /* with status 500 that it has met */
    size_t successes; /* of the receiver, when it met the last */
    struct vector_entry name;
    char id[TEXT_UUID_LEN + 1];
};

struct model_request {
    struct list node;
    struct call *call;
    uint64_t end_ms;
    bool gap;
    bool accepted;
    size_t count;
    size_t events[MODEL_BATCH_MAX];
};

struct model {
    struct shard_world *w;
    struct sink_record record;
    size_t concurrency;
    size_t bytes_max; /* that the sink may hold */
    uint64_t random;
    bool unordered; /* the test drops or rewinds, which excuses any order */
    void (*survey)(struct model *m, struct call *call); /* responds to one */

    /* The receiver's behavior. */
    int outage; /* the fault of all requests */
    int gap_fault;
    unsigned flakes; /* in a hundred requests */
    uint64_t request_ms;
    uint64_t event_ms;
    uint64_t retry_after_ms;

    struct list requests;
    size_t open_count;
    size_t request_count;
    size_t successes;
    size_t last_size; /* of a request */
    size_t gaps;
    size_t empties; /* empty batches that were accepted */
    size_t count;   /* of events, which are numbered from 1 */
    struct model_event events[MODEL_EVENTS_MAX];
    size_t last[MODEL_CHANNELS_MAX];
    bool busy[MODEL_CHANNELS_MAX];
};

/* Returns the problem; the response is in the shard's `text`. */
static enum problem model_admin(struct model *m, const char *action)
{
    struct problem_words words = {0};
    char request[128];

    (void)snprintf(request, sizeof(request), "{\"name\":\"s\",%s}", action);
    buffer_clear(&m->w->shard->text);
    return sink_admin(
        m->w->shard, bytes_text(request), true, &m->w->shard->text, &words);
}

static struct model *model_new(size_t concurrency, unsigned requests_per_s)
{
    struct model *m = alloc_zero(sizeof(*m));
    char definition[512];

    (void)snprintf(
        definition,
        sizeof(definition),
        "{\"name\":\"s\",\"url\":\"http://receiver\",\"format\":\"json\","
        "\"channels\":[\"/default/*\"],\"headers\":[],\"secrets\":[],"
        "\"timeout_ms\":%d,\"concurrency_max\":%zu,\"batch_events_max\":%d,"
        "\"batch_bytes_max\":98304,\"batch_wait_ms\":10,\"retry_min_ms\":250,"
        "\"retry_max_ms\":30000,\"tries_max\":5,\"parked_max\":1000,"
        "\"requests_per_second\":%u}",
        MODEL_TIMEOUT_MS,
        concurrency,
        MODEL_BATCH_MAX,
        requests_per_s);
    m->w = shard_world_new(NULL);
    m->record = (struct sink_record){.shard = m->w->shard, .name = "s"};
    m->concurrency = concurrency;
    m->bytes_max = MODEL_BYTES_MAX;
    m->request_ms = 5;
    list_init(&m->requests);
    m->w->catalog_sink =
        config_sink_parse(bytes_text("s"), bytes_text(definition));
    m->w->catalog_sink->added = false;
    shard_world_compile_sinks(m->w);
    shard_world_step(m->w, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    shard_world_settle(m->w);
    return m;
}

static void model_free(struct model *m)
{
    list_each_safe(node, &m->requests)
    {
        free(list_entry(node, struct model_request, node));
    }
    shard_world_free(m->w);
    free(m);
}

/* Returns the event's number. */
static size_t model_publish(struct model *m,
                            size_t channel,
                            int fault,
                            size_t padding)
{
    AUTO_FREE char *content = alloc_raw(padding + 32);
    size_t n = ++m->count;
    char name[32];

    tap_check(n < MODEL_EVENTS_MAX && channel < MODEL_CHANNELS_MAX);
    m->events[n] = (struct model_event){
        .fault = fault, .channel = channel, .before = m->last[channel]};
    m->last[channel] = n;
    (void)snprintf(name, sizeof(name), "/default/c%zu", channel);
    (void)snprintf(content,
                   padding + 32,
                   "{\"n\":%zu,\"p\":\"%*s\"}",
                   n,
                   (int)padding,
                   "");
    shard_world_publish(m->w, name, content);
    shard_world_settle(m->w);
    sink_record_id(m->w->log[n - 1], m->events[n].id);
    m->events[n].name = (struct vector_entry){m->w->log[n - 1]->origin,
                                              m->w->log[n - 1]->sequence};
    return n;
}

static bool model_parked(const struct model *m, size_t n)
{
    return sink_record_get(
               &m->record, SINK_RECORD_PARKED, m->events[n].id, NULL) != 0;
}

static size_t model_parked_count(const struct model *m)
{
    return sink_record_count(&m->record, SINK_RECORD_PARKED);
}

static size_t model_taken_count(const struct model *m)
{
    size_t count = 0;

    for (size_t n = 1; n <= m->count; n++) {
        count += m->events[n].taken > 0;
    }
    return count;
}

static int model_fault(struct model *m, const struct model_request *r)
{
    static const int flakes[] = {503, 502, 429, 404, MODEL_RESET, MODEL_HANG};
    int fault = r->gap ? m->gap_fault : MODEL_WELL;

    for (size_t i = 0; i < r->count && fault == MODEL_WELL; i++) {
        fault = m->events[r->events[i]].fault;
    }
    if (splitmix_below(&m->random, 100) < m->flakes) {
        fault = flakes[splitmix_below(&m->random, 6)];
    }
    if (m->request_ms + r->count * m->event_ms > MODEL_TIMEOUT_MS) {
        fault = MODEL_HANG;
    }
    return m->outage != MODEL_WELL ? m->outage : fault;
}

/* Whether the sink may test the receiver with the event behind this one. */
static bool model_looks_ahead(const struct model *m, size_t n)
{
    return m->empties > 0 && m->events[n].crashes > 5 &&
           model_taken_count(m) == 0;
}

/* An event may come only after its predecessor is delivered, parked, or
 * reported as lost, or directly after it in the same request. */
static void model_read(struct model *m, struct model_request *r)
{
    struct bytes body = buffer_view(&r->call->body);
    struct bytes item;
    struct json j;
    uint64_t n;

    r->gap = json_value_find(body, "gap").len > 0;
    tap_check(
        json_value_open(&j, json_value_find(body, "events"), JSON_ARRAY_BEGIN));
    while (json_value_item(&j, &item)) {
        size_t before;

        tap_check(r->count < MODEL_BATCH_MAX);
        tap_check(text_decimal(
            json_value_find(json_value_find(item, "event"), "n"), &n));
        before = m->events[n].before;
        tap_check(m->unordered || before == 0 || m->events[before].taken > 0 ||
                  (r->count > 0 && r->events[r->count - 1] == before) ||
                  model_parked(m, before) || model_looks_ahead(m, before) ||
                  (before < m->w->first_place &&
                   (m->gaps > 0 || m->gap_fault != MODEL_WELL)));
        tap_check(!m->busy[m->events[n].channel]);
        r->events[r->count++] = n;
    }
}

static void model_begin(struct model *m, struct call *call)
{
    struct model_request *r = alloc_zero(sizeof(*r));
    int fault;

    r->call = call;
    list_push_back(&m->requests, &r->node);
    model_read(m, r);
    fault = model_fault(m, r);
    for (size_t i = 0; i < r->count; i++) {
        struct model_event *e = &m->events[r->events[i]];

        m->busy[e->channel] = true;
        e->crashes += fault == 500;
        if (m->outage == 500) {
            e->outages += e->outages == 0 || e->successes != m->successes;
            e->successes = m->successes;
        }
    }
    r->accepted = fault == MODEL_WELL;
    m->successes += r->accepted;
    r->end_ms = m->w->now.mono_ms +
                (fault == MODEL_HANG ? MODEL_TIMEOUT_MS
                                     : m->request_ms + r->count * m->event_ms);
    if (fault == MODEL_HANG || fault == MODEL_RESET) {
        call_fail(call, "no response");
    } else if (fault == MODEL_CRASH) {
        call->status = 200;
        buffer_append(&call->answer_fields,
                      bytes_text("X-Amz-Function-Error: Unhandled\r\n"));
    } else {
        call->status = fault == MODEL_WELL ? 200 : fault;
        call->retry_after_ms = fault == 429 ? m->retry_after_ms : 0;
    }
    m->request_count++;
    m->last_size = r->count;
    tap_check(++m->open_count <= m->concurrency);
}

static void model_end(struct model *m, struct model_request *r)
{
    for (size_t i = 0; i < r->count; i++) {
        m->busy[m->events[r->events[i]].channel] = false;
        m->events[r->events[i]].taken += r->accepted;
    }
    m->gaps += r->gap && r->accepted;
    m->empties += r->count == 0 && !r->gap && r->accepted;
    m->open_count--;
    shard_world_step(
        m->w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = r->call});
    list_remove(&r->node);
    free(r);
}

/* Returns the request that ends first, or NULL. */
static struct model_request *model_accept(struct model *m)
{
    struct model_request *first = NULL;
    struct list calls;
    struct list *call;

    shard_world_settle(m->w);
    tap_check(m->w->metrics.sink_queue_bytes <= m->bytes_max);
    list_init(&calls);
    shard_take_calls(m->w->shard, &calls);
    while ((call = list_pop_front(&calls)) != NULL) {
        struct call *c = list_entry(call, struct call, node);

        (c->survey != NULL ? m->survey : model_begin)(m, c);
        shard_take_calls(m->w->shard, &calls);
    }
    list_each(node, &m->requests)
    {
        struct model_request *r = list_entry(node, struct model_request, node);

        first = first == NULL || r->end_ms < first->end_ms ? r : first;
    }
    return first;
}

static void model_run(struct model *m, uint64_t ms)
{
    struct moment *now = &m->w->now;
    uint64_t until_ms = now->mono_ms + ms;

    while (now->mono_ms < until_ms) {
        struct model_request *r = model_accept(m);
        uint64_t next_ms = smaller(until_ms, shard_deadline_ms(m->w->shard));

        next_ms = larger(smaller(next_ms, r != NULL ? r->end_ms : next_ms),
                         now->mono_ms);
        now->wall_ms += next_ms - now->mono_ms;
        now->mono_ms = next_ms;
        if (r != NULL && r->end_ms <= next_ms) {
            model_end(m, r);
        } else {
            shard_world_step(m->w,
                             &(struct shard_input){.kind = SHARD_INPUT_TICK});
            tap_check(shard_deadline_ms(m->w->shard) > next_ms);
        }
    }
}

#endif
