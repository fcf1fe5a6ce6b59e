/* SPDX-License-Identifier: Apache-2.0 */
/* Serves READ and STOP, without a consumer group or stored offsets. The client
 * is not the one for ASK and FIND, because a broker responds in order, and they
 * would wait behind a fetch. */
#ifndef ENGINE_KAFKA_KAFKA_FETCH_H
#define ENGINE_KAFKA_KAFKA_FETCH_H

#include "proto/engine/engine_frame.h"
#include "src/engine/kafka/kafka_topic.h"

void kafka_fetch_init(const struct engine_open *open);

void kafka_fetch_read(const struct engine_frame *frame);
void kafka_fetch_stop(uint32_t partition);
bool kafka_fetch_is_reading(void);

/* Ends all READs and drops the client. The next READ starts a new one. */
void kafka_fetch_reset(void);

/* Whether any READ has passed offsets that no transaction accounts for. */
bool kafka_fetch_met_compaction(void);

/* Ends the READs whose partition has gone or has another leader. A READ that
 * started after `started_ms`, when the lookup began, is not judged by it. */
void kafka_fetch_check(const struct kafka_topic_lookup *lookup,
                       uint64_t started_ms);

/* Sends some of what has arrived. True: more is waiting. */
bool kafka_fetch_serve(void);

#endif
