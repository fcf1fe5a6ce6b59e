/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up a topic's partitions and leaders, and creates a missing topic on
 * request. Brokers are never allowed to create one automatically. */
#ifndef ENGINE_KAFKA_KAFKA_TOPIC_H
#define ENGINE_KAFKA_KAFKA_TOPIC_H

#include "src/engine/kafka/kafka_client.h"

#define KAFKA_TOPIC_NO_LEADER (-1)

struct kafka_topic_lookup {
    /* The request. */
    rd_kafka_t *handle;
    rd_kafka_topic_t *topic;
    uint64_t until_ms;
    uint32_t create_count; /* the partitions of a new topic; 0: create none */
    uint64_t retention_ms; /* 0: the broker's default */
    bool may_compact;      /* the cleanup policy is the broker's default */

    /* The result. */
    uint32_t count;   /* of partitions; 0: `why` has the failure */
    int32_t *leaders; /* broker IDs by partition, for free() */
    int replicas;     /* of the partition that has the fewest */
    bool silent;      /* no broker responded */
    bool has_controller;
    struct why why;
};

/* The library's handle of a topic. NULL: Kafka does not allow the name. */
rd_kafka_topic_t *kafka_topic_open(rd_kafka_t *handle,
                                   const char *name,
                                   struct why *why);

/* Blocks, as the work of kafka_loop_job(), on a struct kafka_topic_lookup. */
void kafka_topic_look_up(void *lookup);

/* Sends a WARNING, and returns true, if the lookup found a single replica. */
bool kafka_topic_warn(const struct kafka_topic_lookup *lookup);

#endif
