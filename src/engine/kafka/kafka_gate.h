/* SPDX-License-Identifier: Apache-2.0 */
/* Flow control and continuity for the one fetching client.
 *
 * librdkafka's own queue limit ignores keys and headers, resumes up to a second
 * late, and then starts with the lowest partitions again, which starves the
 * others. So that limit is off, and a broker's thread instead waits here with
 * its next response, still compressed, until the queue has been emptied. The
 * queue thus holds at most one response of each broker.
 *
 * librdkafka also reconnects silently, and suppresses repeated errors. The gate
 * notes each lost connection before any record of the next can be queued. */
#ifndef ENGINE_KAFKA_KAFKA_GATE_H
#define ENGINE_KAFKA_KAFKA_GATE_H

#include <librdkafka/rdkafka.h>
#include <stdbool.h>

void kafka_gate_install(rd_kafka_conf_t *conf);

/* Makes the queue for all partitions. It wakes kafka_loop_wait(). */
rd_kafka_queue_t *kafka_gate_queue(rd_kafka_t *handle);

/* The brokers proceed, so that their threads can end. */
void kafka_gate_destroy_queue(rd_kafka_queue_t *queue);

/* The queue's next message. NULL: it is empty, and the brokers proceed. */
rd_kafka_message_t *kafka_gate_next(rd_kafka_queue_t *queue);

/* False after a message from this broker: the library bypasses the gate. */
bool kafka_gate_watches(int32_t broker);

/* Whether the library has passed over aborted records since the last call, in
 * any partition or in this one. It yields no message for those. */
bool kafka_gate_any_aborted(void);
bool kafka_gate_aborted(uint32_t partition);

/* Whether transactions account for `count` offsets without a message. The
 * library hides markers and aborted records, but logs their number before it
 * queues a response. The call uses up that many, or all. */
bool kafka_gate_accounts_for(uint32_t partition, uint64_t count);

/* The number of interruptions so far, and whether this broker had one after
 * that number was `since`. */
uint64_t kafka_gate_interruptions(void);
bool kafka_gate_interrupted(int32_t broker, uint64_t since);

#endif
