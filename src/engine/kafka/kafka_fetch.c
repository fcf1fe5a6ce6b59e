/* SPDX-License-Identifier: Apache-2.0 */
/* All records of one READ come over one connection to one broker. */
#include "src/engine/kafka/kafka_fetch.h"

#include "base/alloc.h"
#include "proto/engine/engine_options.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_gate.h"

#include <inttypes.h>

#define PARTITIONS_MAX 1000000 /* librdkafka's own limit is lower */

/* After this much, the node's frames get their turn. */
#define TURN_BYTES ((size_t)256 << 10)
#define MESSAGE_OVERHEAD_BYTES 64

#define METADATA_REFRESH_MS 1000
#define METADATA_AGE_MS_MAX 900000
#define UNKNOWN_BROKER (-1)

#define BLOCKED_MS 10000
#define WARN_AGAIN_MS 60000

struct read {
    bool active;
    uint32_t serial;
    uint64_t started_ms;
    uint64_t interruptions; /* kafka_gate_interruptions() at the start */
    int32_t broker;         /* of the first message */
    int32_t leader;         /* that broker, or else from the first lookup */
    uint64_t passed;        /* the last number that the node was given */
    bool at_end;            /* of what may be read */
    uint64_t blocked_ms;    /* since when records wait behind that end; or 0 */
};

static const char *topic_name;
static struct kafka_client client;
static rd_kafka_topic_t *topic;
static rd_kafka_queue_t *queue;
static struct read *reads; /* by partition */
static uint32_t read_count;
static uint32_t active_count;
static uint64_t handled_interruptions;
static bool topic_vanished;
static bool reads_followers;
static bool met_compaction;
static uint64_t warn_ms; /* no WARNING is sent earlier */
static struct buffer headers;

void kafka_fetch_init(const struct engine_open *open)
{
    topic_name = open->topic;
    client.settings = &open->settings;
    reads_followers = engine_options_has(client.settings, "client.rack=");
    buffer_init(&headers, ENGINE_FRAME_BODY_BYTES_MAX);
}

/* The library reports here, in order with the records, that partitions have
 * gone. It does not say which. */
static void on_queue_error(rd_kafka_t *handle,
                           int error,
                           const char *reason,
                           void *context)
{
    (void)handle, (void)error, (void)reason, (void)context;
    topic_vanished = true;
}

/* The first READ starts the client, so that it cannot remember the topic as
 * missing from before its creation. */
static bool start(struct why *why)
{
    rd_kafka_conf_t *conf;

    if (client.handle == NULL) {
        conf = kafka_client_conf(client.settings, RD_KAFKA_CONSUMER, why);
        if (conf == NULL) {
            return false;
        }
        kafka_client_set_number(
            conf, "topic.metadata.refresh.interval.ms", METADATA_REFRESH_MS);
        kafka_client_set_number(
            conf, "metadata.max.age.ms", METADATA_AGE_MS_MAX);
        rd_kafka_conf_set_error_cb(conf, on_queue_error);
        kafka_gate_install(conf);
        if (!kafka_client_start(&client, conf, RD_KAFKA_CONSUMER, why)) {
            return false;
        }
        queue = kafka_gate_queue(client.handle);
    }
    if (topic == NULL) {
        topic = kafka_topic_open(client.handle, topic_name, why);
    }
    return topic != NULL;
}

/* The library then discards what it has queued of the partition. */
void kafka_fetch_stop(uint32_t partition)
{
    if (partition < read_count && reads[partition].active) {
        reads[partition].active = false;
        active_count--;
        (void)rd_kafka_consume_stop(topic, (int32_t)partition);
    }
}

static void end(uint32_t partition, const char *reason)
{
    if (reads[partition].active) {
        kafka_fetch_stop(partition);
        engine_program_report(ENGINE_FRAME_ENDED,
                              partition,
                              reads[partition].serial,
                              "%s",
                              reason);
    }
}

void kafka_fetch_reset(void)
{
    if (client.handle == NULL) {
        return;
    }
    for (uint32_t p = 0; p < read_count; p++) {
        end(p, "the topic was replaced, or a broker's metadata is outdated");
    }
    kafka_gate_destroy_queue(queue);
    kafka_client_stop(&client, topic);
    queue = NULL;
    topic = NULL;
}

static bool may_read(const struct engine_frame *frame, struct why *why)
{
    if (frame->partition >= PARTITIONS_MAX || frame->number == 0 ||
        frame->number > INT64_MAX) {
        (void)why_set(why, RC_MALFORMED, "Kafka has no such position");
        return false;
    }
    return start(why);
}

void kafka_fetch_read(const struct engine_frame *frame)
{
    uint32_t partition = frame->partition;
    struct why why;

    kafka_fetch_stop(partition);
    if (!may_read(frame, &why)) {
        engine_program_report(
            ENGINE_FRAME_ENDED, partition, frame->serial, "%s", why.text);
        return;
    }
    if (partition >= read_count) {
        reads = alloc_array_resize(reads, partition + 1, sizeof(*reads));
        while (read_count <= partition) {
            reads[read_count++].active = false;
        }
    }
    reads[partition] =
        (struct read){.active = true,
                      .serial = frame->serial,
                      .started_ms = engine_program_now_ms(),
                      .interruptions = kafka_gate_interruptions(),
                      .broker = UNKNOWN_BROKER,
                      .leader = KAFKA_TOPIC_NO_LEADER,
                      .passed = frame->number - 1};
    active_count++;
    (void)kafka_gate_accounts_for(partition, UINT64_MAX); /* of the last READ */
    if (rd_kafka_consume_start_queue(
            topic, (int32_t)partition, (int64_t)frame->number - 1, queue) !=
        0) {
        end(partition, rd_kafka_err2str(rd_kafka_last_error()));
    }
}

bool kafka_fetch_is_reading(void)
{
    return active_count > 0;
}

bool kafka_fetch_met_compaction(void)
{
    return met_compaction;
}

static void check_leader(uint32_t partition, int32_t leader)
{
    struct read *read = &reads[partition];

    if (leader == KAFKA_TOPIC_NO_LEADER) {
        end(partition, "the partition has no leader");
    } else if (read->leader == KAFKA_TOPIC_NO_LEADER) {
        read->leader = leader;
    } else if (read->leader != leader) {
        end(partition, "the partition's leader changed");
    }
}

/* Only committed records are read, so the readable end stays before the first
 * open transaction, while the high watermark moves on. */
static void check_transaction(uint32_t partition)
{
    struct read *read = &reads[partition];
    uint64_t now_ms = engine_program_now_ms();
    int64_t low;
    int64_t high;

    if (!read->active || !read->at_end ||
        rd_kafka_get_watermark_offsets(
            client.handle, topic_name, (int32_t)partition, &low, &high) != 0 ||
        high <= (int64_t)read->passed) {
        return;
    }
    read->blocked_ms = read->blocked_ms > 0 ? read->blocked_ms : now_ms;
    if (now_ms - read->blocked_ms >= BLOCKED_MS && now_ms >= warn_ms) {
        warn_ms = now_ms + WARN_AGAIN_MS;
        engine_program_tell(ENGINE_FRAME_WARNING,
                            "an open transaction at offset %" PRIu64
                            " has held back partition %" PRIu32
                            " of '%s' for %" PRIu64 " s",
                            read->passed,
                            partition,
                            topic_name,
                            (now_ms - read->blocked_ms) / 1000);
    }
}

void kafka_fetch_check(const struct kafka_topic_lookup *lookup,
                       uint64_t started_ms)
{
    /* Silence says nothing about the connections that fetch. */
    for (uint32_t p = 0; p < read_count && !lookup->silent; p++) {
        if (!reads[p].active || reads[p].started_ms > started_ms) {
            continue;
        }
        if (lookup->count == 0) {
            end(p, lookup->why.text);
        } else if (p >= lookup->count) {
            end(p, "the topic has no such partition");
        } else {
            check_leader(p, lookup->leaders[p]);
            check_transaction(p);
        }
    }
}

static void check_connection(uint32_t partition)
{
    const struct read *read = &reads[partition];

    if (read->active && read->broker != UNKNOWN_BROKER &&
        kafka_gate_interrupted(read->broker, read->interruptions)) {
        end(partition, "the connection to the broker was interrupted");
    }
}

static void check_all(void)
{
    uint64_t interruptions = kafka_gate_interruptions();

    if (!topic_vanished && interruptions == handled_interruptions) {
        return;
    }
    for (uint32_t p = 0; p < read_count; p++) {
        if (topic_vanished) {
            end(p, "the topic or some of its partitions vanished");
        }
        check_connection(p);
    }
    topic_vanished = false;
    handled_interruptions = interruptions;
}

/* False: the headers cannot be parsed. */
static bool take_headers(const rd_kafka_message_t *message)
{
    rd_kafka_headers_t *list;
    rd_kafka_resp_err_t error = rd_kafka_message_headers(message, &list);
    const void *value;
    const char *name;
    size_t len;

    buffer_clear(&headers);
    if (error != 0) {
        return error == RD_KAFKA_RESP_ERR__NOENT;
    }
    for (size_t i = 0;
         rd_kafka_header_get_all(list, i, &name, &value, &len) == 0;
         i++) {
        engine_record_add_header(
            &headers, bytes_text(name), bytes_of(value, len));
    }
    return true;
}

static void send_record(const rd_kafka_message_t *message, uint32_t serial)
{
    int64_t time_ms = rd_kafka_message_timestamp(message, NULL);
    struct engine_record record = {.time_ms =
                                       time_ms > 0 ? (uint64_t)time_ms : 0};

    /* The library gives up on a record with more than 100,000 headers. The
     * node must still count it, and go on. */
    if (!take_headers(message) || headers.overflowed) {
        record.too_large = true;
    } else {
        record.key = bytes_of(message->key, message->key_len);
        record.headers = buffer_view(&headers);
        record.value = bytes_of(message->payload, message->len);
    }
    engine_program_record((uint32_t)message->partition,
                          serial,
                          (uint64_t)message->offset + 1,
                          &record);
}

static void end_with_error(const rd_kafka_message_t *message)
{
    struct why why;

    if (message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET) {
        (void)why_set(&why,
                      RC_NOT_FOUND,
                      "offset %" PRId64 " is trimmed or beyond the end",
                      message->offset);
    } else {
        (void)why_set(&why, RC_IO, "%s", rd_kafka_message_errstr(message));
    }
    end((uint32_t)message->partition, why.text);
}

static void send_passed(uint32_t partition, enum engine_frame_passed what)
{
    engine_program_send(
        &(struct engine_frame){.kind = ENGINE_FRAME_PASSED,
                               .partition = partition,
                               .serial = reads[partition].serial,
                               .number = reads[partition].passed,
                               .last = what});
}

/* The library does not tell how far it has got in an aborted transaction. So
 * the last number is repeated, and the node sees that the READ is alive. */
static void report_aborted(void)
{
    for (uint32_t p = 0; p < read_count; p++) {
        if (kafka_gate_aborted(p) && reads[p].active) {
            reads[p].blocked_ms = 0;
            send_passed(p, ENGINE_FRAME_HOLES);
        }
    }
}

/* Kafka leaves out an offset only for a transaction, or after compaction. This
 * needs no permission, and also holds after the topic's policy has changed. */
static void pass_holes(uint32_t partition, uint64_t last)
{
    struct read *read = &reads[partition];

    if (last > read->passed &&
        !kafka_gate_accounts_for(partition, last - read->passed)) {
        met_compaction = true;
        read->passed = last;
        send_passed(partition, ENGINE_FRAME_SUPERSEDED);
    }
}

static void take(const rd_kafka_message_t *message)
{
    uint32_t partition = (uint32_t)message->partition;
    int32_t broker = rd_kafka_message_broker_id(message);
    struct read *read;

    if (partition >= read_count) {
        return;
    }
    if (message->err != 0 && message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        end_with_error(message);
        return;
    }
    read = &reads[partition];
    if (read->broker == UNKNOWN_BROKER) {
        read->broker = broker;
        read->leader = reads_followers ? read->leader : broker;
        if (!kafka_gate_watches(broker)) {
            end(partition, "weir-kafka cannot use this version of librdkafka");
        }
    } else if (read->broker != broker) {
        end(partition, "the partition's leader changed");
    }
    check_connection(partition);
    if (!read->active) {
        return;
    }

    /* An offset, also that of the end, is the number of what precedes it. */
    pass_holes(partition, (uint64_t)message->offset);
    read->at_end = message->err != 0;
    read->passed = (uint64_t)message->offset + !read->at_end;
    read->blocked_ms = 0;
    if (read->at_end) {
        send_passed(partition, ENGINE_FRAME_HOLES);
    } else {
        send_record(message, read->serial);
    }
}

bool kafka_fetch_serve(void)
{
    if (client.stale) {
        kafka_fetch_reset();
    }
    if (queue == NULL) {
        return false;
    }
    (void)kafka_client_poll(&client);
    if (kafka_gate_any_aborted()) {
        report_aborted();
    }
    for (size_t bytes = 0; bytes < TURN_BYTES;) {
        rd_kafka_message_t *message = kafka_gate_next(queue);

        check_all();
        if (message == NULL) {
            return false;
        }
        take(message);
        bytes += MESSAGE_OVERHEAD_BYTES + message->key_len + headers.len +
                 message->len;
        rd_kafka_message_destroy(message);
    }
    return true;
}
