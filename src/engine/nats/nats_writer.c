/* SPDX-License-Identifier: Apache-2.0 */
/* A write is one allocation for its records and one for its copy of the frame.
 * Its deadline uses the real clock, because the node's does. */
#include "src/engine/nats/nats_writer.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/nats/nats_publish.h"

#include <sys/random.h>

#define HELD_BYTES_MAX ((size_t)16 << 20)
#define MARGIN_MS_MAX 50
#define PAUSE_MS 100

/* A topic with the parameters of its writes. */
struct destination {
    struct map_node node;
    struct nats_topic *topic;
    struct nats_publish_target **targets; /* by partition; NULL: not used yet */
    uint32_t target_count;
};

struct item {
    struct nats_publish publish;
    struct write *write;
    struct item *follower; /* the next record with the same key */
    struct map_node node;  /* while it is the last one with its key */
    bool started;          /* and not done */
};

struct write {
    struct list link;
    struct nats_topic_waiter waiter;
    struct destination *destination;
    uint32_t serial;
    uint32_t partition_count; /* 0: the topic is not known yet */
    uint64_t deadline_ms;
    uint64_t retry_ms; /* of the topic's listing, or UINT64_MAX */
    size_t bytes;
    uint8_t *copy;
    char *reason;
    struct engine_write_result *results;
    size_t running;
    size_t count;
    struct item items[];
};

static const struct nats_options *options;
static uint64_t seed;
static struct map destinations;
static struct list writes = {&writes, &writes};
static size_t held_bytes;
static uint64_t earliest_ms; /* no deadline or retry is due before */

static void note_failure(struct write *w, const char *reason)
{
    if (w->reason == NULL) {
        w->reason = alloc_text(reason);
    }
}

/* Records that were never started keep their first outcome, REFUSED. */
static void finish(struct write *w)
{
    nats_stream_tell_compaction(w->destination->topic, w->serial);
    engine_program_written(w->serial, w->reason, w->results, w->count);
    list_remove(&w->link);
    list_remove(&w->waiter.link);
    held_bytes -= w->bytes;
    free(w->reason);
    free(w->results);
    free(w->copy);
    free(w);
}

static void start_item(struct item *item)
{
    struct write *w = item->write;
    struct destination *d = w->destination;
    uint32_t partition =
        engine_record_partition(item->publish.record.key, w->partition_count);

    if (d->target_count < w->partition_count) {
        d->targets =
            alloc_array_resize(d->targets, w->partition_count, sizeof(void *));
        while (d->target_count < w->partition_count) {
            d->targets[d->target_count++] = NULL;
        }
    }
    if (d->targets[partition] == NULL) {
        d->targets[partition] = nats_publish_target(d->topic, partition);
    }
    item->started = true;
    w->running++;
    nats_publish_start(&item->publish, d->targets[partition]);
}

static void on_done(struct nats_publish *publish,
                    struct engine_write_result result,
                    const char *reason)
{
    struct item *item = list_entry(publish, struct item, publish);
    struct write *w = item->write;

    item->started = false;
    w->results[item - w->items] = result;
    if (result.outcome != ENGINE_WRITE_STORED &&
        result.outcome != ENGINE_WRITE_REPEATED) {
        note_failure(w, reason);
    } else if (item->follower != NULL) {
        start_item(item->follower);
    }
    if (--w->running == 0) {
        finish(w);
    }
}

/* Starts the first record of each key, and chains the others behind it. */
static void start_items(struct write *w)
{
    struct map last;

    w->partition_count = w->destination->topic->count;
    map_init(&last, seed);
    for (size_t i = 0; i < w->count; i++) {
        struct item *item = &w->items[i];
        struct map_node *node = map_find(&last, item->publish.record.key);

        if (node != NULL) {
            map_entry(node, struct item, node)->follower = item;
            map_remove(&last, node);
        } else {
            start_item(item);
        }
        if (i + 1 < w->count) {
            map_insert(&last, &item->node, item->publish.record.key);
        }
    }
    map_done(&last);
    if (w->count == 0) {
        finish(w);
    }
}

static void on_listed(struct nats_topic_waiter *waiter)
{
    struct write *w = list_entry(waiter, struct write, waiter);
    const struct nats_topic *topic = w->destination->topic;

    if (topic->count > 0) {
        start_items(w);
    } else if (topic->lasting) {
        note_failure(w, topic->trouble.text);
        finish(w);
    } else {
        w->retry_ms = engine_program_now_ms() + PAUSE_MS;
        earliest_ms = smaller(earliest_ms, w->retry_ms);
    }
}

static struct destination *destination_of(const struct engine_write *write)
{
    static struct buffer key = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    struct map_node *node;
    struct destination *d;

    buffer_clear(&key);
    buffer_u32(&key, write->partition_count);
    buffer_u8(&key, write->create);
    buffer_u64(&key, write->retention_ms);
    buffer_append(&key, write->topic);
    node = map_find(&destinations, buffer_view(&key));
    if (node != NULL) {
        return map_entry(node, struct destination, node);
    }
    d = map_add(&destinations, sizeof(*d), buffer_view(&key));
    d->topic = nats_topic_new(write->topic,
                              write->partition_count,
                              write->create,
                              write->retention_ms,
                              options);
    return d;
}

static struct write *write_new(const struct engine_write *write)
{
    size_t size = sizeof(struct write) + write->count * sizeof(struct item);
    struct write *w = alloc_zero(size);
    uint8_t *at = w->copy = alloc_raw(write->records.len);
    struct bytes rest = bytes_keep(&at, write->records);
    uint64_t timeout_ms = smaller(write->timeout_ms, UINT32_MAX);

    w->destination = destination_of(write);
    w->deadline_ms = engine_program_now_ms() + timeout_ms -
                     smaller(timeout_ms / 4, MARGIN_MS_MAX);
    w->bytes = size + write->records.len;
    w->retry_ms = UINT64_MAX;
    w->count = write->count;
    w->results = alloc_array_zero(w->count, sizeof(*w->results));
    for (size_t i = 0; i < w->count; i++) {
        check(engine_record_take(&rest, &w->items[i].publish.record));
        w->items[i].publish.on_done = on_done;
        w->items[i].write = w;
        w->results[i].outcome = ENGINE_WRITE_REFUSED;
    }
    list_init(&w->waiter.link);
    w->waiter.on_listed = on_listed;
    return w;
}

void nats_writer_frame(const struct engine_frame *frame)
{
    struct engine_write write;
    struct write *w;

    check(frame->kind == ENGINE_FRAME_WRITE &&
          engine_write_parse(frame->body, &write));
    w = write_new(&write);
    w->serial = frame->serial;
    held_bytes += w->bytes;
    earliest_ms = smaller(earliest_ms, w->deadline_ms);
    list_push_back(&writes, &w->link);
    if (w->destination->topic->count > 0) {
        nats_topic_refresh(w->destination->topic);
        start_items(w);
    } else {
        nats_topic_await(w->destination->topic, &w->waiter);
    }
}

static void expire(struct write *w)
{
    const char *trouble = w->destination->topic->trouble.text;

    for (size_t i = 0; i < w->count; i++) {
        struct why why;

        if (w->items[i].started) {
            w->results[i].outcome =
                nats_publish_cancel(&w->items[i].publish, &why);
            note_failure(w, why.text);
        }
    }
    note_failure(w, trouble[0] != '\0' ? trouble : nats_call_silence());
    finish(w);
}

static void tick_destination(struct map_node *node, void *context)
{
    (void)context;
    nats_topic_tick(map_entry(node, struct destination, node)->topic);
}

static void tick_writes(uint64_t now_ms)
{
    earliest_ms = UINT64_MAX;
    list_each_safe(node, &writes)
    {
        struct write *w = list_entry(node, struct write, link);

        if (now_ms >= w->deadline_ms) {
            expire(w);
            continue;
        }
        if (now_ms >= w->retry_ms) {
            w->retry_ms = UINT64_MAX;
            nats_topic_await(w->destination->topic, &w->waiter);
        }
        earliest_ms =
            smaller(earliest_ms, smaller(w->deadline_ms, w->retry_ms));
    }
}

void nats_writer_tick(void)
{
    uint64_t now_ms = engine_program_now_ms();

    if (now_ms >= earliest_ms) {
        tick_writes(now_ms);
    }
    map_each(&destinations, tick_destination, NULL);
    nats_publish_tick();
}

void nats_writer_start(const struct nats_options *given)
{
    options = given;
    check(getrandom(&seed, sizeof(seed), 0) == sizeof(seed));
    map_init(&destinations, seed);
}

bool nats_writer_busy(void)
{
    return !list_empty(&writes);
}

bool nats_writer_full(void)
{
    return held_bytes > HELD_BYTES_MAX || nats_link_unsent() > HELD_BYTES_MAX;
}
