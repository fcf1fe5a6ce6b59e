/* SPDX-License-Identifier: Apache-2.0 */
/* The records of a key are pipelined. If one fails for good, the gapless
 * guarantee stops the producer, and the later ones come back unsent. A broker
 * rejects those in flight by their sequence numbers, if it knows the producer.
 */
#include "src/engine/kafka/kafka_write.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/engine/common/engine_program.h"

/* Time for WRITTEN to reach the node, at most a tenth of the timeout. */
#define MARGIN_MS 20

enum state {
    WAITING,
    SENT,
    STORED,
    FAILED,
};

struct kafka_write_item {
    struct kafka_write *write;
    struct kafka_write_item *previous; /* with the same key */
    struct kafka_write_item *first;    /* with the same key */
    struct engine_record record;
    enum state state;
    bool doubted; /* an attempt may have stored it, whatever its report says */

    /* In the first item: the key's earliest failure, and its latest record that
     * may be stored. */
    const struct kafka_write_item *failed;
    const struct kafka_write_item *landed;
};

static void link_keys(struct kafka_write *write)
{
    uint32_t slots = 2 * write->request.count + 1;
    AUTO_FREE uint32_t *latest = alloc_array_zero(slots, sizeof(*latest));

    /* An open hash table of indexes plus one. */
    for (uint32_t i = 0; i < write->request.count; i++) {
        struct kafka_write_item *item = &write->items[i];
        uint32_t slot = engine_record_partition(item->record.key, slots);

        for (; latest[slot] != 0; slot = (slot + 1) % slots) {
            struct kafka_write_item *other = &write->items[latest[slot] - 1];

            if (bytes_equal(other->record.key, item->record.key)) {
                item->previous = other;
                break;
            }
        }
        item->first = item->previous != NULL ? item->previous->first : item;
        latest[slot] = i + 1;
    }
}

struct kafka_write *kafka_write_new(const struct engine_frame *frame)
{
    struct kafka_write *write = alloc_zero(sizeof(*write));
    const struct engine_write *request = &write->request;
    uint8_t *at = write->body = alloc_raw(frame->body.len);
    uint64_t margin_ms;
    struct bytes rest;

    if (!engine_write_parse(bytes_keep(&at, frame->body), &write->request)) {
        kafka_write_free(write);
        return NULL;
    }
    margin_ms = request->timeout_ms / 10 < MARGIN_MS ? request->timeout_ms / 10
                                                     : MARGIN_MS;
    write->serial = frame->serial;
    write->until_ms = engine_program_now_ms() + request->timeout_ms - margin_ms;
    write->waiting = request->count;
    write->items = alloc_array_zero(request->count, sizeof(*write->items));
    write->results = alloc_array_zero(request->count, sizeof(*write->results));
    rest = request->records;
    for (uint32_t i = 0; i < request->count; i++) {
        write->items[i].write = write;
        (void)engine_record_take(&rest, &write->items[i].record);
    }
    link_keys(write);
    return write;
}

void kafka_write_free(struct kafka_write *write)
{
    free(write->body);
    free(write->items);
    free(write->results);
    free(write);
}

static void move(struct kafka_write_item *item, enum state state)
{
    struct kafka_write *write = item->write;

    write->waiting += (state == WAITING) - (item->state == WAITING);
    write->sent += (state == SENT) - (item->state == SENT);
    item->state = state;
}

static void set_failure(struct kafka_write_item *item,
                        enum engine_write_outcome outcome,
                        const char *reason)
{
    struct kafka_write *write = item->write;

    write->results[item - write->items].outcome = outcome;
    if (write->reason.text[0] == '\0') {
        (void)why_set(&write->reason, RC_IO, "%s", reason);
    }
}

static void note_landing(struct kafka_write_item *item)
{
    if (item->first->landed == NULL || item->first->landed < item) {
        item->first->landed = item;
    }
}

static void fail(struct kafka_write_item *item,
                 enum engine_write_outcome outcome,
                 const char *reason)
{
    if (item->first->failed == NULL || item < item->first->failed) {
        item->first->failed = item;
    }
    if (outcome == ENGINE_WRITE_UNKNOWN) {
        note_landing(item);
    }
    set_failure(item, outcome, reason);
    move(item, FAILED);
}

static bool is_too_large(rd_kafka_resp_err_t error)
{
    return error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
           error == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
}

/* A user who may write to no topic at all does not even get a producer ID. */
bool kafka_write_is_forbidden(rd_kafka_resp_err_t error)
{
    return error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ||
           error == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED;
}

static void fail_with(struct kafka_write_item *item,
                      rd_kafka_resp_err_t error,
                      const char *cause,
                      bool may_be_stored)
{
    struct bytes topic = item->write->request.topic;
    enum engine_write_outcome outcome =
        is_too_large(error) ? ENGINE_WRITE_TOO_LARGE : ENGINE_WRITE_REFUSED;
    struct why why;

    (void)why_set(&why,
                  RC_IO,
                  "a write to the topic '%.*s' failed: %s",
                  (int)topic.len,
                  (const char *)topic.data,
                  kafka_write_is_forbidden(error) ? KAFKA_WRITE_FORBIDDEN
                                                  : cause);
    fail(item, may_be_stored ? ENGINE_WRITE_UNKNOWN : outcome, why.text);
}

static rd_kafka_headers_t *make_headers(struct bytes rest)
{
    rd_kafka_headers_t *headers = rd_kafka_headers_new(2);
    struct bytes name;
    struct bytes value;

    while (engine_record_next_header(&rest, &name, &value)) {
        (void)rd_kafka_header_add(headers,
                                  (const char *)name.data,
                                  (ssize_t)name.len,
                                  value.data,
                                  (ssize_t)value.len);
    }
    return headers;
}

/* The library borrows the value, which is never NULL and so no tombstone. */
static rd_kafka_resp_err_t produce(struct kafka_write_item *item,
                                   rd_kafka_topic_t *topic,
                                   rd_kafka_t *handle,
                                   uint32_t partition_count)
{
    const struct engine_record *record = &item->record;
    uint32_t partition = engine_record_partition(record->key, partition_count);
    rd_kafka_headers_t *headers = make_headers(record->headers);
    uint8_t *body = item->write->body; /* the library takes no const */
    uint8_t *key =
        record->key.len > 0 ? body + (record->key.data - body) : NULL;
    uint8_t *value =
        record->tombstone ? NULL : body + (record->value.data - body);
    size_t value_len = record->tombstone ? 0 : record->value.len;
    rd_kafka_resp_err_t error =
        rd_kafka_producev(handle,
                          RD_KAFKA_V_RKT(topic),
                          RD_KAFKA_V_PARTITION((int32_t)partition),
                          RD_KAFKA_V_KEY(key, record->key.len),
                          RD_KAFKA_V_VALUE(value, value_len),
                          RD_KAFKA_V_HEADERS(headers),
                          RD_KAFKA_V_OPAQUE(item),
                          RD_KAFKA_V_END);

    if (error != 0) {
        rd_kafka_headers_destroy(headers);
    }
    return error;
}

static bool holds_back(const struct kafka_write_item *item, size_t batch_bytes)
{
    const struct engine_record *record = &item->record;

    return item->state == WAITING ||
           (item->state == SENT &&
            record->key.len + record->headers.len + record->value.len >
                batch_bytes);
}

static bool would_break_order(const struct kafka_write_item *item)
{
    const struct kafka_write_item *first = item->first;

    return (first->failed != NULL && first->failed < item) ||
           (first->landed != NULL && item < first->landed);
}

void kafka_write_send(struct kafka_write *write,
                      rd_kafka_topic_t *topic,
                      rd_kafka_t *handle,
                      uint32_t partition_count,
                      size_t batch_bytes)
{
    for (uint32_t i = 0; i < write->request.count; i++) {
        struct kafka_write_item *item = &write->items[i];
        const struct kafka_write_item *previous = item->previous;
        rd_kafka_resp_err_t error;

        if (item->state != WAITING ||
            (previous != NULL && holds_back(previous, batch_bytes))) {
            continue;
        }
        if (would_break_order(item)) {
            fail(item,
                 ENGINE_WRITE_REFUSED,
                 "a retry would break the order of a key");
            continue;
        }
        error = produce(item, topic, handle, partition_count);
        if (error == RD_KAFKA_RESP_ERR__FATAL) {
            return; /* the next producer takes the rest */
        }
        if (error != 0) {
            fail_with(item, error, rd_kafka_err2str(error), false);
        } else {
            move(item, SENT);
        }
    }
}

void kafka_write_doubt(struct kafka_write *write)
{
    for (uint32_t i = 0; write->sent > 0 && i < write->request.count; i++) {
        write->items[i].doubted |= write->items[i].state == SENT;
    }
}

/* The library takes an unexplained server error for a refusal, but a broker
 * also gives it after it has appended the records. */
static bool may_be_stored(const rd_kafka_message_t *message)
{
    const struct kafka_write_item *item = message->_private;

    return item->doubted || message->err == RD_KAFKA_RESP_ERR_UNKNOWN ||
           rd_kafka_message_status(message) !=
               RD_KAFKA_MSG_STATUS_NOT_PERSISTED;
}

bool kafka_write_delivered(rd_kafka_event_t *report, const char *timeout_cause)
{
    bool several = rd_kafka_event_message_count(report) > 1;
    const rd_kafka_message_t *message;
    bool has_offsets = true;
    bool split = false;

    while ((message = rd_kafka_event_message_next(report)) != NULL) {
        struct kafka_write_item *item = message->_private;
        struct kafka_write *write = item->write;
        bool shared = several && is_too_large(message->err);

        /* If a broker recognizes a retry but has forgotten its offset, the
         * library numbers the batch from -1. */
        has_offsets = has_offsets && message->offset >= 0;
        if (message->err == 0) {
            write->results[item - write->items] = (struct engine_write_result){
                ENGINE_WRITE_STORED,
                has_offsets ? (uint64_t)message->offset + 1 : 0};
            note_landing(item);
            move(item, STORED);
        } else if (!may_be_stored(message) &&
                   (shared || message->err == RD_KAFKA_RESP_ERR__PURGE_QUEUE)) {
            split = split || shared;
            move(item, write->responded ? FAILED : WAITING);
        } else {
            fail_with(item,
                      message->err,
                      message->err == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT
                          ? timeout_cause
                          : rd_kafka_err2str(message->err),
                      may_be_stored(message));
        }
    }
    return split;
}

void kafka_write_refuse(struct kafka_write *write, const char *reason)
{
    for (uint32_t i = 0; i < write->request.count; i++) {
        if (write->items[i].state == WAITING) {
            fail(&write->items[i], ENGINE_WRITE_REFUSED, reason);
        }
    }
}

void kafka_write_respond(struct kafka_write *write, const char *timeout_cause)
{
    for (uint32_t i = 0; write->sent > 0 && i < write->request.count; i++) {
        if (write->items[i].state == SENT) {
            set_failure(&write->items[i], ENGINE_WRITE_UNKNOWN, timeout_cause);
        }
    }
    engine_program_written(write->serial,
                           write->reason.text,
                           write->results,
                           write->request.count);
    write->responded = true;
}
