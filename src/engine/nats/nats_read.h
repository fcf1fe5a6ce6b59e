/* SPDX-License-Identifier: Apache-2.0 */
/* The READ of one partition: it sends RECORD, PASSED and ENDED.
 *
 * A consumer passes over trimmed and deleted messages alike, without notice.
 * After a jump, records are therefore held until the stream's leader shows that
 * an earlier message still exists. That proves a hole, which PASSED reports. */
#ifndef ENGINE_NATS_NATS_READ_H
#define ENGINE_NATS_NATS_READ_H

#include "src/engine/nats/nats_pull.h"

enum nats_read_step {
    NATS_READ_OFF,
    NATS_READ_CHECKING,   /* the position */
    NATS_READ_CREATING,   /* the consumer */
    NATS_READ_CONFIRMING, /* that the consumer belongs to the same stream */
    NATS_READ_RUNNING,
};

/* All fields are private. */
struct nats_read {
    struct nats_stream *stream;
    struct nats_consumer consumer;
    struct nats_pull pull;
    enum nats_read_step step;
    uint32_t serial;
    uint64_t next;
    uint64_t deliveries;
    uint64_t inspection; /* that the step or a proof waits for */
    struct nats_stream_state began;

    struct nats_link_batch held;
    size_t provable; /* how many were held when the proof was requested */

    /* A hole at the end of the stream. */
    struct nats_call probe;
    bool probing;
    uint64_t probed_last;
    bool probed_empty;
    unsigned idle_behind; /* heartbeats while the stream had more */
};

/* `read` is zeroed. */
void nats_read_init(struct nats_read *read, struct nats_stream *stream);

void nats_read_start(struct nats_read *read, uint32_t serial, uint64_t number);
void nats_read_stop(struct nats_read *read);

/* Takes over `message`, of which `parsed` is a view. */
void nats_read_deliver(struct nats_read *read,
                       natsMsg *message,
                       const struct nats_message *parsed);

/* Follows each inspection of the stream. */
void nats_read_inspected(struct nats_read *read,
                         uint64_t inspection,
                         bool good);

void nats_read_tick(struct nats_read *read);

#endif
