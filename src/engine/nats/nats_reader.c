/* SPDX-License-Identifier: Apache-2.0 */
/* A partition is allocated when the node first names it, and is kept. */
#include "src/engine/nats/nats_reader.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/nats/nats_read.h"

/* An ASK, and the inspection that it waits for. */
struct ask {
    uint64_t inspection;
    uint32_t serial;
};

struct find {
    bool active;
    uint32_t serial;
    uint64_t time_ms;
    uint64_t inspection;
    struct nats_consumer consumer; /* only its start is used */
};

struct partition {
    struct list link;
    struct nats_stream stream;
    struct nats_read read;
    struct find find;

    /* For the running inspection and the next. A server that is slower than the
     * node's ASKs would otherwise never produce BOUNDS. */
    struct ask asks[2];
};

static struct nats_topic *topic;
static bool takes_publishes;
static struct partition *partitions[NATS_TOPIC_PARTITIONS_MAX];
static struct list all = {&all, &all};

/* The newest ASK. */
static struct nats_topic_waiter ask_waiter;
static uint32_t ask_serial;
static struct buffer ask_body;

static void report(uint32_t partition, uint32_t serial, const char *text)
{
    engine_program_report(ENGINE_FRAME_TROUBLE, partition, serial, "%s", text);
}

static void on_found(struct nats_consumer *consumer, const char *failure)
{
    struct partition *p = list_entry(consumer, struct partition, find.consumer);

    p->find.active = false;
    if (failure != NULL) {
        engine_program_report(ENGINE_FRAME_TROUBLE,
                              p->stream.partition,
                              p->find.serial,
                              "cannot create a consumer of the stream %s: %s",
                              p->stream.name,
                              failure);
    } else {
        engine_program_send(&(struct engine_frame){
            .kind = ENGINE_FRAME_FOUND,
            .partition = p->stream.partition,
            .serial = p->find.serial,
            .number = larger(consumer->start, p->stream.state.first)});
    }
    nats_consumer_delete(consumer);
}

static void on_inspected(struct nats_stream *stream,
                         uint64_t inspection,
                         struct bytes config)
{
    struct partition *p = list_entry(stream, struct partition, stream);
    const struct ask *ask = &p->asks[inspection % 2];
    bool good = config.len > 0;

    /* All channels then share a subject, so no record stands for another. */
    if (takes_publishes && stream->state.missing == ENGINE_FRAME_SUPERSEDED) {
        stream->state.missing = ENGINE_FRAME_DELETED;
    }
    if (ask->inspection == inspection && good) {
        nats_stream_tell_compaction(topic, ask->serial);
        engine_program_send(
            &(struct engine_frame){.kind = ENGINE_FRAME_BOUNDS,
                                   .partition = stream->partition,
                                   .serial = ask->serial,
                                   .number = stream->state.first,
                                   .last = stream->state.last});
    } else if (ask->inspection == inspection) {
        report(stream->partition, ask->serial, stream->trouble.text);
    }
    if (p->find.inspection == inspection && good) {
        nats_consumer_create(&p->find.consumer, stream, 0, p->find.time_ms);
    } else if (p->find.inspection == inspection) {
        p->find.active = false;
        report(stream->partition, p->find.serial, stream->trouble.text);
    }
    nats_read_inspected(&p->read, inspection, good);
}

static struct partition *partition_of(uint32_t index)
{
    struct partition *p = partitions[index];

    if (p == NULL) {
        p = partitions[index] = alloc_zero(sizeof(*p));
        p->stream.topic = topic;
        p->stream.partition = index;
        p->stream.on_inspected = on_inspected;
        p->find.consumer.on_created = on_found;
        nats_stream_init(&p->stream);
        nats_read_init(&p->read, &p->stream);
        list_push_back(&all, &p->link);
    }
    return p;
}

static void ask_partition(uint32_t index)
{
    struct partition *p;
    uint64_t inspection;

    if (index >= topic->count) {
        engine_program_report(ENGINE_FRAME_TROUBLE,
                              index,
                              ask_serial,
                              "the topic has no partition %" PRIu32,
                              index);
        return;
    }
    p = partition_of(index);
    inspection = nats_stream_inspect(&p->stream);
    p->asks[inspection % 2] = (struct ask){inspection, ask_serial};
}

static void respond_to_ask(struct nats_topic_waiter *waiter)
{
    const struct nats_link_state *link = nats_call_link();
    struct bytes rest = buffer_view(&ask_body);
    uint32_t index;

    list_remove(&waiter->link);
    nats_topic_keep(topic);
    if (link->connection != 0 && topic->found > 0) {
        engine_program_send(
            &(struct engine_frame){.kind = ENGINE_FRAME_PARTITIONS,
                                   .serial = ask_serial,
                                   .number = topic->found});
    }
    if (link->connection == 0 || topic->count == 0) {
        report(ENGINE_FRAME_NO_PARTITION,
               ask_serial,
               topic->count == 0 ? topic->trouble.text : link->trouble.text);
        return;
    }
    for (index = 0; ask_body.len == 0 && index < topic->count; index++) {
        ask_partition(index);
    }
    while (bytes_take_u32(&rest, &index)) {
        ask_partition(index);
    }
}

static void on_ask(const struct engine_frame *frame)
{
    ask_serial = frame->serial;
    buffer_clear(&ask_body);
    buffer_append(&ask_body, frame->body);
    if (topic->count == 0) {
        nats_topic_await(topic, &ask_waiter);
    } else {
        nats_topic_refresh(topic);
        respond_to_ask(&ask_waiter);
    }
}

static void on_find(struct partition *p, const struct engine_frame *frame)
{
    p->find.serial = frame->serial;
    if (!p->find.active || p->find.time_ms != frame->number) {
        nats_consumer_delete(&p->find.consumer);
        p->find.active = true;
        p->find.time_ms = frame->number;
        p->find.inspection = nats_stream_inspect(&p->stream);
    }
}

void nats_reader_start(const struct engine_open *open,
                       const struct nats_options *options)
{
    topic = nats_topic_new(bytes_text(open->topic),
                           open->partition_count,
                           open->create,
                           open->retention_ms,
                           options);
    takes_publishes = open->outbox.segments > 0;
    list_init(&ask_waiter.link);
    ask_waiter.on_listed = respond_to_ask;
    buffer_init(&ask_body, ENGINE_FRAME_BODY_BYTES_MAX);
}

void nats_reader_frame(const struct engine_frame *frame)
{
    if (frame->kind == ENGINE_FRAME_ASK) {
        on_ask(frame);
    } else if (frame->partition >= NATS_TOPIC_PARTITIONS_MAX) {
        engine_program_report(frame->kind == ENGINE_FRAME_READ
                                  ? ENGINE_FRAME_ENDED
                                  : ENGINE_FRAME_TROUBLE,
                              frame->partition,
                              frame->serial,
                              "the topic has no partition %" PRIu32,
                              frame->partition);
    } else if (frame->kind == ENGINE_FRAME_FIND) {
        on_find(partition_of(frame->partition), frame);
    } else if (frame->kind == ENGINE_FRAME_READ) {
        nats_read_start(&partition_of(frame->partition)->read,
                        frame->serial,
                        frame->number);
    } else if (frame->kind == ENGINE_FRAME_STOP) {
        nats_read_stop(&partition_of(frame->partition)->read);
    }
}

void nats_reader_message(natsMsg *message)
{
    struct nats_message parsed;
    uint64_t index = nats_message_parse(message, &parsed)
                         ? nats_consumer_partition(parsed.consumer)
                         : UINT64_MAX;

    if (index < NATS_TOPIC_PARTITIONS_MAX && partitions[index] != NULL) {
        nats_read_deliver(&partitions[index]->read, message, &parsed);
    } else {
        natsMsg_Destroy(message);
    }
}

void nats_reader_tick(void)
{
    nats_topic_tick(topic);
    list_each(node, &all)
    {
        struct partition *p = list_entry(node, struct partition, link);

        nats_stream_tick(&p->stream);
        nats_read_tick(&p->read);
    }
}
