/* SPDX-License-Identifier: Apache-2.0 */
/* A pull consumer that needs no acknowledgements, in one server's memory. It
 * never resets itself, unlike libnats' ordered consumer. The server removes it
 * soon after this program has stopped pulling. */
#ifndef ENGINE_NATS_NATS_CONSUMER_H
#define ENGINE_NATS_NATS_CONSUMER_H

#include "src/engine/nats/nats_stream.h"

#define NATS_CONSUMER_NAME_BYTES 64

/* Zeroed, there is none. */
struct nats_consumer {
    /* `failure` is NULL if the consumer exists. */
    void (*on_created)(struct nats_consumer *consumer, const char *failure);

    char stream[NATS_TOPIC_STREAM_BYTES];
    char name[NATS_CONSUMER_NAME_BYTES]; /* empty: it is deleted */
    uint64_t start;                      /* where the server placed it */
    uint64_t batch_max;                  /* the server's limit, or 0 */

    /* Private. */
    struct nats_call call;
    uint32_t partition;
    uint64_t number;
    uint64_t time_ms;
    unsigned attempts;
};

/* Replaces the consumer with one that starts at `number`, or at `time_ms` if
 * that number is 0. The server may move the start in either direction. */
void nats_consumer_create(struct nats_consumer *consumer,
                          const struct nats_stream *stream,
                          uint64_t number,
                          uint64_t time_ms);

/* No callback follows. Without a connection, the next creation deletes it. */
void nats_consumer_delete(struct nats_consumer *consumer);

/* The partition in a consumer's name, or UINT64_MAX. */
uint64_t nats_consumer_partition(struct bytes name);

#endif
