/* SPDX-License-Identifier: Apache-2.0 */
/* The streams of a topic: TOPIC if that exists, else TOPIC-0, TOPIC-1 and so
 * on. They are found in the account's list of names, which needs no stream's
 * leader.
 *
 * Missing streams are created from the last to the first. So the last one fixes
 * the count for a racing creator, and a topic whose first stream exists is
 * complete. */
#ifndef ENGINE_NATS_NATS_TOPIC_H
#define ENGINE_NATS_NATS_TOPIC_H

#include "src/engine/nats/nats_call.h"

#define NATS_TOPIC_PARTITIONS_MAX 4096
#define NATS_TOPIC_STREAM_BYTES 256

struct nats_topic_waiter {
    struct list link; /* list_remove() cancels the wait */
    void (*on_listed)(struct nats_topic_waiter *waiter);
};

struct nats_topic {
    uint32_t count; /* 0: it cannot be used, and `trouble` says why */
    uint32_t found; /* the count, even if it is the wrong one */
    bool lasting;   /* the trouble is not an outage */
    bool warned;    /* of a single replica */
    bool compacted; /* the last inspected stream has one message a subject */
    struct why trouble; /* empty if the last listing succeeded */
};

/* The parameters are as in struct engine_write. A topic lives as long as the
 * process. */
struct nats_topic *nats_topic_new(struct bytes name,
                                  uint32_t partition_count,
                                  bool create,
                                  uint64_t retention_ms,
                                  const struct nats_options *options);

/* Lists the streams, creates missing ones, and later calls the waiter. */
void nats_topic_await(struct nats_topic *topic,
                      struct nats_topic_waiter *waiter);

/* Does the same without a waiter, if the list is some seconds old. */
void nats_topic_refresh(struct nats_topic *topic);

/* If the topic is complete, no stream is created for it from now on. */
void nats_topic_keep(struct nats_topic *topic);

void nats_topic_tick(struct nats_topic *topic);

void nats_topic_stream(const struct nats_topic *topic,
                       uint32_t partition,
                       char ret[NATS_TOPIC_STREAM_BYTES]);

#endif
