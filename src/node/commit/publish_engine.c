/* SPDX-License-Identifier: Apache-2.0 */
/* An item keeps its event until its outcome is known. These events never enter
 * the log, so `place` holds the index of the event's record in the write, and
 * `duplicate` says that an earlier event of the write owns that record. */
#include "src/node/commit/publish_engine.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "src/node/commit/repeats.h"
#include "src/node/common/engine_call.h"
#include "src/node/config/apis.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/config/shard_options.h"
#include "src/node/config/source_rules.h"

#include <stdio.h>
#include <stdlib.h>

#define REASON_CHANGED "the namespace no longer publishes to it"
#define REASON_BEHIND "an earlier publish to this channel failed"
#define REASON_NAMELESS "it gave the event no position"
#define REASON_REUSED \
    "it has lost or replaced records, so source.generation must be raised"
#define REASON_UNCONFIRMED "it may have lost records, which weir is checking"

struct engine_lane {
    struct map_node node;
    struct list in_ready;
    struct publish_engine *engine;
    struct channel_name channel;
    struct backend *backend; /* of the latest rules that publish */
    struct list waiting;
    struct list sent; /* in the write that is under way */
    uint64_t origin;  /* of that write's partition, */
    uint64_t had;     /* and its last sequence in the log before the write */
    bool stops;       /* on_divergence = stop */
};

void publish_engine_init(struct publish_engine *e,
                         const struct shard_options *options)
{
    e->options = options;
    e->random = hash_seeded(bytes_text("engine"), options->random_seed);
    e->unique_prefix = splitmix_next(&e->random) ^ options->node;
    map_init(&e->lanes, options->seed);
    list_init(&e->ready);
    list_init(&e->ended);
}

static void free_lane(struct map_node *node, void *context)
{
    struct engine_lane *lane = map_entry(node, struct engine_lane, node);
    struct publish_engine *e = context;

    publish_free_all(&lane->sent, e->options->intake);
    publish_free_all(&lane->waiting, e->options->intake);
    backend_unref(lane->backend);
    map_delete(&e->lanes, node);
}

void publish_engine_done(struct publish_engine *e)
{
    map_each(&e->lanes, free_lane, e);
    map_done(&e->lanes);
}

enum problem publish_engine_permits(const struct namespace_rules *rules)
{
    return rules->source != NULL && !rules->source->options.publish
               ? PROBLEM_READ_ONLY
               : PROBLEM_NONE;
}

/* NULL: the namespace takes no publishes through an engine. */
static const struct source_rules *source_of(const struct publish_engine *e,
                                            struct bytes channel)
{
    const struct namespace_rules *rules =
        apis_namespace(e->options->config, event_namespace(channel));

    return rules != NULL && publish_engine_permits(rules) == PROBLEM_NONE
               ? rules->source
               : NULL;
}

/* An engine that is down must leave room for the other namespaces. It must not
 * slow the user's publishes to them either, so it has separate shares. */
static bool charge(struct intake *intake, struct publish *p)
{
    size_t all = atomic_load(&intake->bytes_max);
    size_t max = smaller(all, larger(all - all / 4, PUBLISH_BYTES_MAX));

    p->user = ~p->user;
    if (!intake_charge(intake, p->user, 0, p->bytes, max)) {
        return false;
    }
    p->shares = &intake->shares;
    return true;
}

enum problem publish_engine_queue(struct publish_engine *e, struct publish *p)
{
    struct bytes channel = publish_channel(p);
    const struct source_rules *source = source_of(e, channel);
    uint8_t text[sizeof(p->client_id) + CHANNEL_NAME_BYTES_MAX];
    struct bytes key = bytes_of(text, sizeof(p->client_id) + channel.len);
    struct engine_lane *lane;

    if (source == NULL) {
        return PROBLEM_READ_ONLY;
    }
    if (!charge(e->options->intake, p)) {
        return PROBLEM_BUSY;
    }
    memcpy(text, &p->client_id, sizeof(p->client_id));
    memcpy(text + sizeof(p->client_id), channel.data, channel.len);
    lane = (void *)map_find(&e->lanes, key);
    if (lane == NULL) {
        lane = map_add(&e->lanes, sizeof(*lane), key);
        lane->engine = e;
        lane->backend = backend_ref(source->backend);
        channel_name_of(channel, &lane->channel);
        list_init(&lane->waiting);
        list_init(&lane->sent);
        list_push_back(&e->ready, &lane->in_ready);
    }
    list_push_back(&lane->waiting, &p->node);
    return PROBLEM_NONE;
}

static struct publish *publish_at(struct list *node)
{
    return list_entry(node, struct publish, node);
}

static void acknowledge(const struct engine_lane *lane,
                        struct publish_item *item,
                        struct vector_entry name,
                        bool repeated)
{
    const struct shard_options *o = lane->engine->options;

    event_uuid(name.origin, name.sequence, item->outcome.identifier);
    (void)vector_raise(&lane->engine->written, name.origin, name.sequence);
    metrics_add(o->metrics, events, !repeated);
    metrics_add(o->metrics, events_repeated, repeated);
    if (repeated) {
        item->handled = PUBLISH_UNHANDLED;
    } else {
        namespace_metrics_accepted(o, item->event);
    }
    publish_drop(item);
}

static void fail(const struct engine_lane *lane,
                 struct publish_item *item,
                 enum problem problem,
                 struct bytes reason)
{
    struct problem_words *words = alloc_zero(sizeof(*words));

    (void)snprintf(words->message,
                   sizeof(words->message),
                   "Engine %s: %.*s: %s",
                   lane->backend->options.engine,
                   (int)smaller(reason.len, CALL_FAILURE_BYTES_MAX),
                   (const char *)reason.data,
                   problem == PROBLEM_QUORUM_TIMEOUT
                       ? "the event may or may not be published"
                   : problem == PROBLEM_QUORUM
                       ? "nothing was published, try again later"
                       : "nothing was published");
    item->outcome.problem = problem;
    item->outcome.words = words;
    splitmix_uuid(&lane->engine->random, item->outcome.identifier);
    publish_drop(item);
}

static void refuse_all(struct engine_lane *lane, const char *reason)
{
    list_splice_back(&lane->sent, &lane->waiting);
    list_each(node, &lane->sent)
    {
        struct publish *p = publish_at(node);

        for (size_t i = 0; i < p->count; i++) {
            if (p->items[i].event != NULL) {
                fail(lane, &p->items[i], PROBLEM_QUORUM, bytes_text(reason));
            }
        }
    }
}

/* A publish of which the engine took nothing fails as a whole, so that a client
 * that looks only at the status retries it. An event that a handler has dropped
 * has no problem either, but its identifier is random. */
static void summarize(struct publish *p)
{
    const struct answer_outcome *worst = NULL;

    for (size_t i = 0; i < p->count; i++) {
        const struct answer_outcome *o = &p->items[i].outcome;
        uint64_t origin;
        uint64_t sequence;

        if (o->problem == PROBLEM_NONE &&
            event_from_uuid(o->identifier, &origin, &sequence)) {
            return;
        }
        if (o->problem == PROBLEM_QUORUM_TIMEOUT ||
            (o->problem == PROBLEM_QUORUM && worst == NULL)) {
            worst = o;
        }
    }
    if (worst != NULL) {
        p->problem = worst->problem;
        chain_refused(p->chain, CHAIN_QUEUE, p->problem);
        p->words = alloc_raw(sizeof(*p->words));
        *p->words = *worst->words;
    }
}

/* Publishes that still have events go to the front of the next write. */
static void end_write(struct engine_lane *lane)
{
    struct publish_engine *e = lane->engine;

    list_each_safe(node, &lane->sent)
    {
        struct publish *p = publish_at(node);

        if (publish_event_count(p) == 0) {
            summarize(p);
            intake_release(e->options->intake, p->bytes);
            list_remove(node);
            list_push_back(&e->ended, node);
        }
    }
    list_splice_back(&lane->sent, &lane->waiting);
    list_splice_back(&lane->waiting, &lane->sent);
    if (list_empty(&lane->waiting)) {
        free_lane(&lane->node, e);
    } else {
        list_push_back(&e->ready, &lane->in_ready);
    }
}

static bool is_stopped(const struct engine_lane *lane)
{
    const struct shard_cluster *cluster = &lane->engine->options->cluster;

    return cluster->stopped != NULL &&
           cluster->stopped(cluster->context, lane->origin);
}

/* A new record with a number that the log has already belongs to the next
 * epoch, unless the source stops instead. Returns NULL, or why it fails. */
static const char *name_record(const struct engine_lane *lane,
                               uint64_t number,
                               bool repeated,
                               uint64_t *ret)
{
    bool reused = !repeated && number <= event_number(lane->had);

    if (number == 0 || number > EVENT_NUMBER_MAX) {
        return REASON_NAMELESS;
    }
    if (is_stopped(lane)) {
        return lane->stops ? REASON_REUSED : REASON_UNCONFIRMED;
    }
    if (reused && lane->stops) {
        shard_options_tell(
            lane->engine->options,
            SHARD_ENGINE_REUSED,
            lane->backend->options.engine,
            "a new record has a number that the log has already");
        return REASON_REUSED;
    }
    *ret = event_engine_sequence(event_epoch(lane->had) + reused, number);
    return NULL;
}

static bool find_key(const struct engine_lane *lane,
                     const struct event *event,
                     struct vector_entry *ret)
{
    const struct shard_lookup *log = &lane->engine->options->lookup;

    return event->key.len > 0 &&
           log->find_key(log->context, event->channel, event->key, ret) &&
           ret->origin == lane->origin;
}

/* False: the event has failed in a way that later ones must not overtake. */
static bool settle(const struct engine_lane *lane,
                   struct publish_item *item,
                   struct engine_write_result result,
                   struct bytes reason)
{
    /* Without a key, the program has repeated its own attempt. */
    bool repeated =
        result.outcome == ENGINE_WRITE_REPEATED && item->event->key.len > 0;
    struct vector_entry name = {.origin = lane->origin};
    struct vector_entry first;
    const char *fault;

    if (result.outcome == ENGINE_WRITE_TOO_LARGE) {
        fail(lane,
             item,
             PROBLEM_EVENT_TOO_LARGE,
             bytes_text("the event is larger than it accepts"));
        return true;
    }
    if (result.outcome >= ENGINE_WRITE_REFUSED) {
        fail(lane,
             item,
             result.outcome == ENGINE_WRITE_REFUSED ? PROBLEM_QUORUM
                                                    : PROBLEM_QUORUM_TIMEOUT,
             reason);
        return false;
    }
    fault = name_record(lane, result.number, repeated, &name.sequence);
    if (fault != NULL) {
        fail(lane, item, PROBLEM_QUORUM_TIMEOUT, bytes_text(fault));
        return false;
    }
    if (repeated && find_key(lane, item->event, &first)) {
        name = first; /* which can be of an earlier epoch */
    }
    acknowledge(lane, item, name, repeated || item->event->duplicate);
    return true;
}

static void on_written(void *owner, const struct call *call)
{
    struct engine_lane *lane = owner;
    struct bytes reason;
    AUTO_FREE struct engine_write_result *results =
        engine_call_results(call, &reason);
    bool again = engine_call_writes_again(call, results);
    bool good = true;

    list_each(node, &lane->sent)
    {
        struct publish *p = publish_at(node);

        for (size_t i = 0; i < p->count; i++) {
            const struct event *event = p->items[i].event;

            if (event != NULL && (!again || results[event->place].outcome !=
                                                ENGINE_WRITE_REFUSED)) {
                good &=
                    settle(lane, &p->items[i], results[event->place], reason);
            }
        }
    }
    if (!good) {
        refuse_all(lane, REASON_BEHIND);
    }
    end_write(lane);
}

/* A write that is being filled. */
struct lane_write {
    struct engine_lane *lane;
    struct call *call;
    struct bytes channel; /* without the API's ID */
    struct bytes key;     /* of its records */
    bool deletes;         /* `null` is a tombstone */
    struct repeats repeats;
    struct buffer headers;
    struct buffer unique;
};

/* Kafka recognizes no repeats, and JetStream only for a while. The engine may
 * have lost an event of an earlier epoch, so that one is written again. */
static bool find_in_log(const struct engine_lane *lane,
                        struct publish_item *item)
{
    struct vector_entry name;

    if (!find_key(lane, item->event, &name) ||
        event_epoch(name.sequence) < event_epoch(lane->had)) {
        return false;
    }
    acknowledge(lane, item, name, true);
    return true;
}

static void add_event(struct lane_write *w, struct event *event)
{
    const struct event *first = repeats_find(&w->repeats, event);
    struct engine_record record = {.key = w->key, .value = event->content};

    event->duplicate = first != NULL;
    event->place = first != NULL ? first->place : w->call->record_count;
    if (first != NULL) {
        return;
    }
    repeats_add(&w->repeats, event);
    buffer_clear(&w->headers);
    buffer_clear(&w->unique);
    engine_record_add_header(
        &w->headers, bytes_text(ENGINE_RECORD_CHANNEL), w->channel);
    if (event->end) {
        engine_record_add_header(
            &w->headers, bytes_text(ENGINE_RECORD_END), bytes_text("true"));
    }
    if (event->key.len > 0) {
        engine_record_add_header(
            &w->headers, bytes_text(ENGINE_RECORD_IDEMPOTENCY), event->key);
        buffer_append(&w->unique, w->channel);
        buffer_u8(&w->unique, ' '); /* which neither part contains */
        buffer_append(&w->unique, event->key);
    } else {
        /* It lets the program retry after a change of leader. */
        buffer_decimal(&w->unique, w->lane->engine->unique_prefix);
        buffer_u8(&w->unique, '-');
        buffer_decimal(&w->unique, ++w->lane->engine->unique_count);
    }
    record.unique = buffer_view(&w->unique);
    record.headers = buffer_view(&w->headers);
    record.tombstone = w->deletes && event_removes(event->content, false);
    engine_call_add(w->call, &record);
}

static void fill(struct lane_write *w)
{
    struct engine_lane *lane = w->lane;

    repeats_init(&w->repeats, lane->engine->options->seed);
    buffer_init(&w->headers, CALL_FIELDS_BYTES_MAX);
    buffer_init(&w->unique, CALL_FIELDS_BYTES_MAX);
    while (!list_empty(&lane->waiting) &&
           w->call->body.len < PUBLISH_ENGINE_WRITE_BYTES &&
           w->call->record_count < PUBLISH_ENGINE_WRITE_RECORDS) {
        struct publish *p = publish_at(list_pop_front(&lane->waiting));

        list_push_back(&lane->sent, &p->node);
        for (size_t i = 0; i < p->count; i++) {
            if (p->items[i].event != NULL && !find_in_log(lane, &p->items[i])) {
                add_event(w, p->items[i].event);
            }
        }
    }
    repeats_done(&w->repeats);
    buffer_done(&w->headers);
    buffer_done(&w->unique);
}

/* A lane with nothing to write makes an empty call, because clients are
 * answered only when a call returns. */
static void begin_write(struct engine_lane *lane,
                        struct call_table *calls,
                        const struct vector *had)
{
    const struct source_rules *source =
        source_of(lane->engine, channel_name_view(&lane->channel));
    struct lane_write w = {.lane = lane};
    struct channel_name room;

    if (source != NULL) {
        backend_unref(lane->backend);
        lane->backend = backend_ref(source->backend);
    }
    w.call = call_new(calls, lane->backend, on_written, lane);
    w.call->is_write = true;
    if (source == NULL) {
        refuse_all(lane, REASON_CHANGED);
        return;
    }
    w.channel = channel_name_view(channel_name_unscoped(&lane->channel, &room));
    w.key = source_rules_key(source, w.channel);
    w.deletes = source->options.latest && w.key.len == w.channel.len;
    lane->origin =
        source->partitions[source_rules_partition(source, w.channel)].origin;
    lane->had = vector_get(had, lane->origin);
    lane->stops = source->options.on_divergence == SOURCE_DIVERGENCE_STOP;
    if (is_stopped(lane)) {
        refuse_all(lane, lane->stops ? REASON_REUSED : REASON_UNCONFIRMED);
    } else {
        fill(&w);
    }
}

void publish_engine_write(struct publish_engine *e,
                          struct call_table *calls,
                          const struct vector *had)
{
    struct list *node;

    while ((node = list_pop_front(&e->ready)) != NULL) {
        begin_write(list_entry(node, struct engine_lane, in_ready), calls, had);
    }
}
