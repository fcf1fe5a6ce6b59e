/* SPDX-License-Identifier: Apache-2.0 */
/* Serves ASK and FIND with ListOffsets. Each leader has at most one job, which
 * covers all of its partitions, so the number of requests does not grow with
 * the partitions, and a silent leader delays no other. */
#ifndef ENGINE_KAFKA_KAFKA_OFFSETS_H
#define ENGINE_KAFKA_KAFKA_OFFSETS_H

#include "proto/engine/engine_frame.h"
#include "src/engine/kafka/kafka_topic.h"

/* Takes the leaders of a successful lookup, and its client and topic. */
void kafka_offsets_update(struct kafka_topic_lookup *lookup,
                          uint64_t timeout_ms);

/* Both note a request for kafka_offsets_serve(). `partitions` is the body of an
 * ASK. A FIND for a partition that no lookup has shown is ignored. */
void kafka_offsets_ask(uint32_t serial, struct bytes partitions);
void kafka_offsets_find(const struct engine_frame *frame);

void kafka_offsets_serve(void);

/* After kafka_offsets_serve(): whether no request needs the lookup's client. */
bool kafka_offsets_is_idle(void);

#endif
