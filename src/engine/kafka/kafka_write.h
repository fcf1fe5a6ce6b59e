/* SPDX-License-Identifier: Apache-2.0 */
/* One WRITE: the state of each of its records, the order within a key, and the
 * WRITTEN. A write outlives its WRITTEN while the library holds its records. */
#ifndef ENGINE_KAFKA_KAFKA_WRITE_H
#define ENGINE_KAFKA_KAFKA_WRITE_H

#include "base/container/list.h"
#include "proto/engine/engine_frame.h"
#include "proto/engine/engine_write.h"
#include "src/engine/kafka/kafka_client.h"

#define KAFKA_WRITE_FORBIDDEN \
    "weir's user lacks the Write permission for the topic"

struct kafka_write {
    struct list link; /* for the owner */
    struct engine_write request;
    uint32_t serial;
    uint64_t until_ms;
    uint32_t waiting; /* records that the library does not have yet */
    uint32_t sent;    /* records that await a delivery report */
    bool responded;
    struct why reason; /* of the first failure */
    uint8_t *body;
    struct kafka_write_item *items;
    struct engine_write_result *results;
};

/* Copies the frame. NULL: its body is not a write. */
struct kafka_write *kafka_write_new(const struct engine_frame *frame);
void kafka_write_free(struct kafka_write *write);

/* Gives the library the waiting records that may begin. A record of more than
 * `batch_bytes` holds back the later ones of its key, because the broker may
 * find it too large. */
void kafka_write_send(struct kafka_write *write,
                      rd_kafka_topic_t *topic,
                      rd_kafka_t *handle,
                      uint32_t partition_count,
                      size_t batch_bytes);

/* The records that are now sent can only end as stored or unknown. */
void kafka_write_doubt(struct kafka_write *write);

/* Applies a delivery report, which covers records of any writes. True: the
 * broker found a batch of several records too large, and they wait again.
 * `timeout_cause` explains a record that has timed out. */
bool kafka_write_delivered(rd_kafka_event_t *report, const char *timeout_cause);

bool kafka_write_is_forbidden(rd_kafka_resp_err_t error);

/* Refuses the waiting records. */
void kafka_write_refuse(struct kafka_write *write, const char *reason);

/* Sends WRITTEN. The outcome of records that are still sent is unknown. */
void kafka_write_respond(struct kafka_write *write, const char *timeout_cause);

#endif
